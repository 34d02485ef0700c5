/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Internal interface of the IAM: change.c applies changes, iam.c publishes the policy, login.c
 * handles logins, and api.c and api_groups.c serve HTTP.
 */
#pragma once

#include "net/json.h"
#include "net/jwt.h"
#include "net/tls/scram.h"
#include "net/tls/seal.h"
#include "proto/iam.pb.h"
#include "roles/master/iam/iam.h"
#include "roles/master/iam/in_effect.h"
#include "roles/master/iam/node_certs.h"
#include "roles/master/iam/policy_source.h"
#include "roles/master/iam/table.h"
#include "roles/node/access/typed_password.h"

#define IAM_PREFIX "/acs/api/v1"
/* The ?target= of a login through a provider that ends with a page that shows the token. */
#define CLI_TARGET "dcos:authenticationresponse:html"
#define TOKEN_LIFE_US (5 * DAY)          /* as in DC/OS; clients log in again on expiry or a 401 */
#define PASSWORD_CHARS_MIN 5
#define PASSWORD_CHARS_MAX 1024

struct logins;
struct signing_keys;

struct iam {
	struct master *master;           /* borrowed */
	struct access *access;           /* owned */
	struct access_door doors[IAM_PORTS];
	uint8_t key[SEAL_KEY_BYTES];     /* encrypts private keys; same on all masters */
	struct err trouble;              /* why `key` is unavailable; code 0: it is valid */
	struct policy_source source;
	struct policy_applier policy_applier;
	bool published;                  /* the view has the whole policy from this master's term */
	bool may_lag;                    /* the state may be from before the cluster was closed */
	struct store_fresh catch_up;     /* ends may_lag */
	struct loop_timer catch_up_again;
	struct list asks;                /* struct iam_ask */
	struct list foreign;             /* struct foreign: changes forwarded by other masters */
	struct logins *logins;           /* owned */
	struct signing_keys *keys;               /* owned */
	struct workloads *workloads;     /* owned */
	struct node_guard *nodes;             /* owned */
	struct node_certs certs;
	char *login_policy;              /* Content-Security-Policy of the login page */
	struct loop_timer authority;     /* creates the CA for services */
	struct iam_commit first_admin;   /* see first_admin.h */
	char first_password[TYPED_PASSWORD_TEXT];    /* until it is printed */
	void (*on_policy)(void *arg);    /* may be NULL */
	void *on_policy_arg;
};

/* ---- changes (change.c) ---- */

/*
 * A pending change, or a read waiting for this master to catch up. It belongs to an HTTP request
 * and is freed if the client disconnects.
 */
struct iam_ask {
	struct list link;
	struct iam *iam;
	struct http_req *req;
	struct iam_commit commit;
	struct rpc_call forward;
	struct store_fresh fresh;
	struct loop_timer poll;          /* for root's token, until until_us */
	int64_t until_us;
	void *arg;                       /* passed to done */
	void (*done)(struct http_req *r, void *arg, const struct err *e);
};
/*
 * Apply `c`, through the leader if necessary. done is called once `c` is in effect (in_effect.h).
 */
void iam_change(struct http_req *r, const iam_Change *c, void *arg, void (*done)(struct http_req *r, void *arg, const struct err *e));
/* Leader only. `req` gets the outcome, unless it is NULL. */
void iam_change_encoded(struct iam *iam, struct str change, struct rpc_req *req);
/* Call done once store_read reflects all changes acknowledged so far. */
void iam_freshen(struct http_req *r, void *arg, void (*done)(struct http_req *r, void *arg, const struct err *e));
/* Call done once root of this machine has a token, or will get none soon. */
void iam_await_root_token(struct http_req *r,
			  void (*done)(struct http_req *r, void *arg, const struct err *e));

/* Cancel all pending requests without replying. */
void iam_changes_cancel(struct iam *iam);
/* Once this master is up to date, reply with the JSON that `write` produces from the store. */
void iam_reply_read(struct http_req *r, int (*write)(struct http_req *r, struct kv_txn *txn, struct jw *w, struct err *e));

/* ---- the CA for services (ca.c) ---- */

/* Read the CA as PEM, in the arena. E_NOTFOUND if there is none yet. */
int ca_read_authority(struct iam *iam, struct arena *a, char **out_cert, char **out_key, struct err *e);
/*
 * Create a CA; the caller frees both PEM strings. `sealed` gets the encrypted key for replication.
 */
int ca_make_authority(struct iam *iam, char **out_cert, char **out_key, struct buf *sealed, struct err *e);

/* ---- keys (keys.c) ---- */

struct signing_keys *keys_new(struct iam *iam);
void keys_free(struct signing_keys *k);
/* Renew keys and root's token if needed. Call when the mode, the keys or the time has changed. */
void keys_check(struct signing_keys *k);
/* Whether root needs a token, and the first one is still being made. */
bool keys_root_token_pending(const struct signing_keys *k);
/* The monthly keys are removed in time. The lasting key signs tokens that would outlive them. */
enum key_use { KEY_MONTHLY, KEY_LASTING };
/* Get the newest such key as decrypted PEM, which the caller frees. E_NOTFOUND if there is none yet. */
int iam_signing_key(struct iam *iam, enum key_use use, char **out_pem, char **out_kid, struct err *e);
/* Build the replicated row for a new key, in the arena. */
int iam_key_seal(struct iam *iam, struct arena *a, enum key_use use, const char *kid,
		 const char *private_pem, char *public_pem, iam_Key *out, struct err *e);

/* ---- nodes that were removed (nodes.c) ---- */

struct node_guard *nodes_new(struct iam *iam);
void nodes_free(struct node_guard *n);
/* Recheck open connections against the revoked keys. */
void nodes_check(struct node_guard *n);

/* ---- logging in (login.c) ---- */

struct logins *logins_new(struct iam *iam);
void logins_free(struct logins *l);
void login_post(struct http_req *r);                     /* login_post.c */
/* Log in with {"uid", "password"}, or with {"uid", "token"} for a service account. */
void login_by_secret(struct http_req *r, yyjson_val *body);
iam_Verifier *login_verifier(struct arena *a, const struct scram_keys *keys);
void login_get(struct http_req *r);
/* Calls `confirmed` if this is the user's password, and otherwise replies. Guesses count as failed logins. */
void login_confirm(struct http_req *r, const char *uid, const char *password, void *arg,
		   void (*confirmed)(struct http_req *r, void *arg));
/* Call `turn` when r's address has its turn among the logins. If too many wait, reply instead. */
void login_in_turn(struct http_req *r, void *arg, void (*turn)(struct http_req *r, void *arg));
/* If r's address has failed too often, reply and return true. */
bool login_throttled(struct http_req *r, const char *uid);
/* Reply with 401, write an audit log line, and count a failure for r's address. */
void login_refuse(struct http_req *r, const char *uid, const char *how, const char *why);
/* Like login_refuse, with a message for the client. */
void login_refuse_saying(struct http_req *r, const char *uid, const char *how, const char *why,
			 const char *message);
/* Reply with a token for an authenticated user. info is the Authentication-Info header, or NULL. */
void login_proved(struct http_req *r, const char *uid, const char *info);
/*
 * Like login_proved, but redirect a browser to the path `target`. A "dcos:…" target shows the token
 * on a page; NULL replies with JSON.
 */
void login_proved_to(struct http_req *r, const char *uid, const char *target);
int login_user(struct iam *iam, struct arena *a, const char *uid, iam_User *out, struct err *e);      /* E_NOTFOUND */
/* Returns false if the user cannot log in with a password. */
bool login_read_keys(const iam_User *u, struct scram_keys *out);
void logout_get(struct http_req *r);
/*
 * Compute a password's verifier on a worker, store it in u->password, and call `after`. r's body
 * stays valid. As in PostgreSQL, a value that looks like a hash ("$6$…") is taken as the password's
 * hash.
 */
void login_hash(struct http_req *r, const char *password, iam_User *u, void (*after)(struct http_req *r, iam_User *u));

/* ---- logging in by SCRAM-SHA-256 (login_scram.c) ---- */

bool login_scram_wanted(const struct http_req *r);
void login_scram(struct http_req *r);

/* ---- logging in by OpenID Connect (oidc.c) ---- */

void oidc_login(struct http_req *r, const char *token);    /* an ID token */
void oidc_callback(struct http_req *r);
void oidc_list(struct http_req *r);
void oidc_get(struct http_req *r);
void oidc_put(struct http_req *r);
void oidc_patch(struct http_req *r);
void oidc_delete(struct http_req *r);

/* ---- quotas of groups of apps (quota.c) ---- */

void quota_put(struct http_req *r);
void quota_delete(struct http_req *r);

/* ---- responses (reply.c) ---- */

/*
 * Reply with {"title", "description", "code"}. The error text may start with its code:
 * "ERR_INVALID_DATA: …".
 */
void iam_reply_err(struct http_req *r, const struct err *e);
void iam_reply_fault(struct http_req *r, int status, const char *code, const char *fmt, ...) PRINTF(4, 5);
void iam_reply_json(struct http_req *r, int status, struct buf *json);
/* Callbacks for iam_change: reply with 201 or 204, or with the error. */
void iam_done_created(struct http_req *r, void *arg, const struct err *e);
void iam_done_changed(struct http_req *r, void *arg, const struct err *e);
struct str login_page(void);
void iam_write_user(struct jw *w, const char *key, const iam_User *u);
