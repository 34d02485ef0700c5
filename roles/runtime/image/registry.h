/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Client for image registries: OCI distribution 1.0 and Docker Registry HTTP API v2. registry.c
 * parses names, challenges and credentials (pure). A struct registry_get downloads one document or
 * blob (registry_get.c); a struct registry_send is any other request.
 */
#pragma once

#include "net/http/http.h"
#include "net/json.h"
#include "net/tls/tls.h"
#include "roles/node/own_registry.h"

/* ---- names and credentials ---- */
struct registry_ref {
	char *host;                      /* "docker.io", "127.0.0.1:5000" */
	char *repo;                      /* "library/nginx" */
	char *version;                   /* tag, or "sha256:…" */
	bool pinned;                     /* version is a digest */
};
/* Splits a normalized reference into its parts. E_INVALID. */
int registry_ref_split(struct arena *a, const char *ref, struct registry_ref *out, struct err *e);

enum registry_auth { REGISTRY_ANONYMOUS, REGISTRY_BASIC, REGISTRY_BEARER };
struct registry_challenge {
	enum registry_auth auth;         /* REGISTRY_ANONYMOUS: no supported scheme */
	char *realm, *service, *scope;   /* "" if absent */
	bool out_of_scope;               /* the token is valid, but not for this repository */
};
/* Parses WWW-Authenticate. Prefers Bearer to Basic, which sends the password with each request. */
void registry_challenge_read(struct arena *a, struct str header, struct registry_challenge *out);

struct registry_login {
	char *basic;                     /* "user:password" in base64; NULL: none */
	char *identity_token;            /* to be exchanged for an access token; NULL: none */
	char *failure;                   /* of the credential helper; or NULL */
};
/* Looks up `host` in `auths` of Docker's config.json. All Docker Hub names are equivalent. */
bool registry_login_find(struct arena *a, yyjson_val *config, const char *host, struct registry_login *out);
/*
 * Like registry_is_own, but also matches its address on this node (own: "IP:PORT") or on a master
 * (masters: one IP per line). Both may be NULL.
 */
bool registry_leads_to_own(const char *host, const char *own, const char *masters);
/* Whether the list (HOST, HOST:PORT or CIDR, one per line) matches host. Loopback always does. */
bool registry_listed(const char *list, const char *host);

/* ---- one registry ---- */
struct registry {
	struct loop *loop;
	struct arena *arena;
	struct registry_ref ref;
	const char *host;                /* host to contact: the reference's or a mirror */
	const char *prefix;              /* a mirror's path before /v2; or NULL */
	struct tls_ctx *tls;             /* NULL: no CAs, so https is refused unless `insecure` */
	bool insecure;                   /* certificates are not verified, and plain HTTP is tried when HTTPS fails */
	struct registry_login login;
	struct registry *next;           /* what to try after this mirror; or NULL */
	/* Learned from the first requests. */
	bool reached, plain;
	char *authorization;             /* header answering the last challenge */
};

/* URL below /v2/REPO/, in r's arena */
char *registry_url(const struct registry *r, const char *path);
/* Whether url is on the registry itself. Redirect targets elsewhere get no credentials. */
bool registry_is_at(const struct registry *r, const char *url);
bool registry_is_redirect(int status);
/* If the registry redirects `from` to its HTTPS form, as a strict cluster's does, use that from now on. */
bool registry_follow_to_tls(struct registry *r, const char *from, const char *to);
/*
 * Wraps `why` with the registry's name and a hint on TLS problems. e may be why. Returns the code.
 */
int registry_failed(const struct registry *r, const struct err *why, struct err *e);
/* Turns an error response, {"errors":[{"message":…}]}, into *e. Returns the code. */
int registry_refusal(const struct registry *r, int status, struct str body, struct err *e);

/*
 * Answers a 401 with credentials or a token, which later requests reuse. Zeroed storage of the
 * caller. done runs asynchronously, once per start.
 */
struct registry_proof {
	struct err err;
	/* private */
	struct registry *registry;
	const char *actions;
	struct registry_challenge challenge;
	const char *url;                 /* of the token server */
	int logins, tries;
	struct http_call *call;
	struct loop_timer timer;
	void (*done)(struct registry_proof *a);
};
/* headers of the 401 */
void registry_proof_read(struct registry_proof *a, struct registry *r, const struct http_headers *headers);
/* actions: "pull" or "pull,push", used if the challenge has no scope. */
void registry_proof_start(struct registry_proof *a, struct registry *r, const char *actions, void (*done)(struct registry_proof *a));
void registry_proof_cancel(struct registry_proof *a);      /* no-op when idle */

/*
 * A GET below /v2/REPO/. The caller provides zeroed storage, which must stay valid until done(). An
 * interrupted download resumes where it stopped. A known digest is verified while receiving.
 *
 *   ASKING --401--> TOKEN --> ASKING       later requests reuse the token
 *      |--30x--> ASKING elsewhere          other servers get no credentials
 *      |--interrupted, 429, 5xx--> PAUSED --> ASKING
 *      '--complete or refused--> done
 */
struct registry_get {
	struct registry *registry;
	const char *path;                /* "manifests/latest" */
	const char *accept;              /* media types; NULL: any */
	const char *digest;              /* expected digest, 64 hex digits; NULL: unknown */
	int64_t bytes_max;
	bool head;                       /* send HEAD, to learn only named_digest */
	bool anywhere;                   /* after a failure, `registry` moves on to its `next` */
	int (*piece)(struct registry_get *g, struct str piece, struct err *e);     /* nonzero aborts */
	/* called once, last; the result is in g->err */
	void (*done)(struct registry_get *g);
	struct err err;
	int64_t bytes;                   /* so far; without `digest`, the caller may set where to begin */
	char *named_digest;              /* "sha256:…" according to the registry; or NULL */

	/* private */
	struct http_call *call;
	struct loop_timer timer;
	char *url;
	int status, tries, redirects;
	int64_t retry_after_us;          /* Retry-After of the last response; 0: none */
	int64_t skip;                    /* bytes of this response that we already have */
	char *location, *range;
	struct registry *guest;          /* a redirect's target that has asked for a token; in the arena */
	struct registry_proof proof;
	struct buf refusal;
	struct digest *sum;
};
void registry_get_start(struct registry_get *g);

/*
 * Any other request: a modification or an existence check. Storage as above. It is retried only to
 * authenticate; other retries are up to the caller.
 */
struct registry_send {
	struct registry *registry;
	enum http_method method;
	const char *url;                 /* whole */
	const char *headers[3];          /* "Name: value"; the rest NULL */
	struct str text;                 /* the body, or */
	int fd;                          /* a file's bytes from `from` to its size; -1: none */
	int64_t from, size;
	void (*sent)(struct registry_send *s, size_t bytes);     /* upload progress; may be NULL */
	void (*done)(struct registry_send *s);
	struct err err;                  /* no response, or authentication failed */
	int status;                      /* of the response */
	char *location, *range;          /* response headers (location is absolute); NULL: absent */
	struct str answer;

	/* private */
	struct http_call *call;
	struct registry_proof proof;
	struct loop_timer timer;
	int64_t at;
	bool ended;
};
void registry_send_start(struct registry_send *s);
