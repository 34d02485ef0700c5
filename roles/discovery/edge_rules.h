/* SPDX-License-Identifier: Apache-2.0 */
/* Access, routing and rate limits that the labels of a port set. Part of a service of the edge's table. Pure. */
#pragma once

#include <netinet/in.h>

#include "net/base/arena.h"

struct edge_service;

enum edge_balance { BALANCE_ROUND_ROBIN, BALANCE_LEAST, BALANCE_SOURCE };

enum edge_choice { EDGE_UNSET, EDGE_YES, EDGE_NO };

/* DEFAULTS: the proxy that the app was written for. dist/docs/edge-defaults.md has the differences. */
enum edge_defaults { EDGE_LIKE_MARATHON_LB, EDGE_LIKE_CADDY, EDGE_LIKE_TRAEFIK };

/* A network. IPv4 networks are stored in mapped form: 10.0.0.0/8 is ::ffff:10.0.0.0/104. */
struct edge_net { struct in6_addr ip; unsigned prefix; };
#define EDGE_MAPPED_PREFIX 96

/* Proxies in front of the edge, whose X-Forwarded-* fields are true. */
struct edge_proxies {
	bool given;                              /* if not, everybody's fields pass, and nobody's count */
	bool implied;                            /* `given` by a server's default, not by the user */
	const struct edge_net *nets;
	size_t count;
};
/* Parse networks separated by spaces or commas, or "none". */
bool edge_proxies_read(struct arena *a, struct str text, struct edge_proxies *out);
bool edge_proxies_have(const struct edge_proxies *p, const struct in6_addr *ip);

struct edge_rules {
	enum edge_defaults defaults;
	enum edge_balance balance;
	const char *realm, *users;               /* AUTH; users: "name:hash,name:hash"; realm NULL: no authentication */
	const struct edge_net *allowed;          /* BACKEND_NETWORK_ALLOWED_ACL */
	size_t allowed_count;                    /* 0: all clients are allowed */
	const char *host;                        /* first virtual host, sent as Host with `strip`; may be NULL */
	const char *strip;                       /* HTTP_BACKEND_PROXYPASS_PATH: prefix to remove; may be NULL */
	const char *below;                       /* HTTP_BACKEND_REVPROXY_PATH: prefix that clients see; may be NULL */
	const char *root;                        /* HTTP_BACKEND_REDIR: redirect target for "/" */
	const char *redirects, *rewrite;         /* REDIRECT_REGEX, REWRITE_PATH: edge_rewrite.h; may be NULL */
	const char *tls_file;                    /* SSL_CERT: certificate and key for the service port */
	uint32_t bind_ip4;                       /* BIND_ADDR; 0: the edge chooses */
	bool bind_all;                           /* BIND_ADDR is *: also the address of the virtual hosts */
	enum edge_choice acme;                   /* ACME: order certificates for its virtual hosts */
	bool accept_proxy;                       /* BIND_OPTIONS accept-proxy: expect a PROXY header */
	bool send_proxy;                         /* BACKEND_SEND_PROXY: send a PROXY header */
	uint32_t canary;                         /* CANARY: percentage taken from an older app's virtual host; 0: none */
	uint32_t rate;                           /* RATE_LIMIT: requests per second and address; 0: unlimited */
	const char *request_headers, *response_headers;  /* edge_headers.h; like all texts below, may be NULL */
	const char *canonical_host;              /* CANONICAL_HOST: its other virtual hosts redirect there */
	const char *moved_host;                  /* by a template: only this one does */
	const char *backend_ca;                  /* BACKEND_CA: PEM certificates that verify the servers */
	bool wants_https;                        /* a template has the line of REDIRECT_TO_HTTPS */
	const char *auth_app, *auth_path;        /* FORWARD_AUTH: the app that admits requests */
	const char *auth_headers;                /* FORWARD_AUTH_HEADERS: comma-separated fields of its answer */
	const char *maintenance_page, *error_page;       /* HTML */
	const char *copy_of;                     /* COPY_OF: comma-separated hosts to which no redirect may lead */
	struct edge_proxies proxies;             /* TRUSTED_PROXIES */
	uint64_t body_max;                       /* MAX_BODY, in bytes; 0: any */
	bool compresses, backend_tls, passes_tls, maintenance, logs_requests;
	int64_t server_us, tunnel_us;            /* `timeout server` and `timeout tunnel`; 0: the edge's own */
};

static inline bool edge_rules_are_modern(const struct edge_rules *r) { return r->defaults != EDGE_LIKE_MARATHON_LB; }
/* Whether the rules keep some clients or requests out. */
bool edge_rules_restrict(const struct edge_rules *r);
/* Copy the rules, with their strings, into the arena. */
struct edge_rules edge_rules_copy(struct arena *a, const struct edge_rules *from);
/* Return the hash of a user's password; p is NULL for an unknown user. */
struct str edge_rules_hash_of(const struct edge_rules *r, struct str user);
/* Whether the ACL allows a client with that address. 0.0.0.0/0 allows IPv6 clients too. */
bool edge_rules_allow(const struct edge_rules *r, const struct in6_addr *ip);

/* ---- labels ---- */

struct edge_label {
	const char *name;                        /* "VHOST" of HAPROXY_0_VHOST */
	/* Apply the value; returns false if it is invalid. NULL: the label is handled elsewhere. */
	bool (*take)(struct arena *a, struct edge_service *s, struct str value);
	bool closes;                             /* restricts access: an invalid value closes the port */
};
/* Return the label of that name, or NULL. */
const struct edge_label *edge_label_find(struct str name);
/* Whether the label is an HAProxy configuration template, which we do not support. */
bool edge_label_is_template(struct str name);
/* Whether the label holds raw HAProxy configuration that keeps out clients whom `r` admits. */
bool edge_template_restricts(const struct edge_rules *r, struct str name, struct str value);
/* Whether a template for the whole edge, such as HAPROXY_HEAD, keeps out clients. */
bool edge_global_template_restricts(struct str name, struct str value);
/* Whether the template replaces the client's address with `set-src`. */
bool edge_template_sets_source(struct str value);
struct edge_template_use {
	bool applied;                            /* some line is */
	bool protects;                           /* a line that cleans requests is not */
	struct str ignored;                      /* the keyword of the first line that is not; may be empty */
};
/* Apply the lines of a template that have an equivalent here. */
struct edge_template_use edge_template_apply(struct arena *a, struct edge_rules *r, struct str value);
/* Whether the value is "true", "t", "yes" or "y", ignoring case. */
bool edge_label_true(struct str value);
