/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Access control for route tables: a token identifies the client, and the policy decides on the
 * route's permission. Each process has one `struct access`. Its policy comes from the replicated
 * state on masters and from the view elsewhere.
 *
 * Agents thus decide by themselves, also while no master answers. Each route's row names a
 * permission (permissions.h). A request that passes several route tables, as from Admin Router to
 * Marathon, is decided in each. The rows of RPC methods name permissions too, with fixed grants for
 * masters, nodes, local processes and strangers (callers.h).
 */
#pragma once

#include "net/http/http.h"
#include "roles/node/access/acls.h"
#include "roles/node/access/audit.h"
#include "roles/node/access/policy.h"
#include "roles/node/closed.h"
#include "roles/node/node.h"

#define AUTH_COOKIE "dcos-acs-auth-cookie"
#define INFO_COOKIE "dcos-acs-info-cookie"

/*
 * Directory where a master writes a root-only token file named after the cluster id, so that root's
 * `dcos` on that machine logs in automatically. The token's user exists in every cluster.
 */
#define LOCAL_TOKENS "/run/dcos/login"

/*
 * Return the "Authorization: …" header for HTTP requests between processes of one node, in the
 * arena. It is derived from the node's key, which only they can read. NULL if there is no key yet.
 */
const char *access_own_header(struct node *n, struct arena *a);

/*
 * Header on requests that Admin Router passes on for users who have access to some apps but not to
 * the whole service. The service authorizes these requests as in strict mode.
 */
#define ACCESS_LIMITED "DCOS-Limited"

struct access;
struct access *access_new(struct node *n);
void access_free(struct access *a);                  /* NULL ok */
/* Stage changes of the policy in these facts; access_commit puts them into effect together. */
struct fact_set *access_facts(struct access *a);
void access_commit(struct access *a);
iam_Mode access_mode(const struct access *a);
struct node *access_node(const struct access *a);
const struct policy *access_policy(const struct access *a);    /* NULL: not received yet */

/* Access control settings of one listener. */
struct access_door {
	struct access *access;
	const char *name;            /* "adminrouter", for the audit log */
	bool front;                  /* requires a login in permissive mode too */
	/*
	 * Optional. Returns the principal authenticated by other means than a token, or NULL. Such
	 * a client has all Mesos permissions.
	 */
	const char *(*principal)(void *principal_arg, struct http_req *r);
	void *principal_arg;
	uint16_t tls_port;           /* plain HTTP is redirected here; 0: there is no TLS */
	bool https_only;             /* redirects in permissive mode as in strict mode */
	/* Optional. Whether the address is that of a master, even one that the view lacks. */
	bool (*is_master)(const struct access_door *door, const char *address);
	const char *challenge;       /* WWW-Authenticate of a 401; NULL: DC/OS' own */
	/*
	 * Optional. Returns a route that shows only the client's own apps instead of the denied
	 * `row`, or NULL.
	 */
	const struct route *(*apps_only)(const struct route *row, const struct http_req *r);
};
/* Authorize all requests to rs from now on. The door is borrowed. */
void access_guard(struct http_routes *rs, const struct access_door *door);
/* The door that guards rs; NULL: none. */
const struct access_door *access_door_of(const struct http_routes *rs);
/* The mode is not `disabled`, or was not when the node last had a policy. door may be NULL. */
bool access_is_closed(const struct access_door *door);
/*
 * Like access_guard for processes other than masters, which get the policy from the view. The view
 * must be open. The door lives as long as the process.
 */
const struct access_door *access_attach(struct node *n, struct http_routes *rs, const char *name);
/*
 * Like access_attach, with an HTTP basic challenge for clients that support nothing else. The
 * password is a token.
 */
const struct access_door *access_attach_basic(struct node *n, struct http_routes *rs, const char *name);

/*
 * Check a permission that the route alone does not determine, and write an audit log line. If it is
 * denied, reply and return false.
 */
bool access_permits(const struct access_door *door, struct http_req *r, const char *rid, enum may may);
/* The same; a refusal also gives `reason`, which must not contain characters that are special in HTML. */
bool access_permits_because(const struct access_door *door, struct http_req *r, const char *rid,
			    enum may may, const char *reason);
/* Like access_permits, but without reply or log; for filtering lists. */
bool access_sees(const struct access_door *door, const struct http_req *r, const char *rid, enum may may);
/* Whether the client has a grant on anything below rid, such as the apps of one group. */
bool access_sees_some(const struct access_door *door, const struct http_req *r, const char *rid, enum may may);
/*
 * Like access_permits, for a named permission on a task; grants on the task's app count too.
 * task_id NULL means all tasks.
 */
bool access_permits_task(const struct access_door *door, struct http_req *r, const char *permission, const char *task_id);
/* Like access_permits_task, but without reply or log. */
bool access_sees_task(const struct access_door *door, struct http_req *r, const char *permission, const char *task_id);
/*
 * Return the decision that user `uid` would get, without serving the request. *out_rid is the
 * "RESOURCE ACTION" that was checked, in r's arena, or NULL.
 */
bool access_explain(const struct access_door *door, const char *uid, const struct route *row, struct http_req *r, const char **out_rid,
		    struct reason *out_why);
/* "disabled", "permissive", "strict". */
const char *access_mode_name(iam_Mode mode);
bool access_mode_of(struct str name, iam_Mode *out);
/*
 * For protocols other than HTTP. access_identify returns the token's uid in the arena, or NULL.
 * access_allows decides on line->uid in strict mode, and sets the line's result and reason.
 * access_audit logs a line unless --audit leaves it out; only --audit=all wants routine ones.
 */
const char *access_identify(struct access *a, struct arena *arena, struct str token);
bool access_allows(struct access *a, const char *permission, struct audit_line *line);
void access_audit(struct access *a, const struct audit_line *line, bool routine);
/* Whether this is a cross-site browser request that modifies something (CSRF). */
bool access_is_forged(const struct http_req *r);
/* Return a cookie's value; .p is NULL if it is absent. */
struct str access_cookie(const struct http_req *r, const char *name);
/* Return r's token from its header or cookie; .p is NULL if there is none. */
struct str access_token(struct http_req *r, bool *out_by_cookie);
/* Rewrite r's headers for an upstream service: put the token in a header and strip our cookies. */
void access_pass_on(struct http_req *r, struct str token, bool by_cookie);

/* ---- Mesos' actions on roles, users and principals ---- */

enum subject_kind {
	SUBJECT_CLIENT,              /* anonymous or logged in: needs grants where Mesos' permissions are enforced */
	SUBJECT_CREDENTIALS,         /* a principal of --credentials: only --acls limit it */
	SUBJECT_BUILTIN,             /* Marathon or Metronome: --acls limit the users of their tasks */
};

/* The client of a request. All pointers are borrowed. */
struct subject {
	const struct access_door *door;      /* NULL: there is no access control, as in tests */
	const char *principal;       /* for --acls; NULL: anonymous */
	const char *uid;             /* for grants; NULL: not logged in */
	enum subject_kind kind;
	bool limited;                /* see ACCESS_LIMITED */
};

/* The ACLs are borrowed; NULL: none. */
void access_use_acls(struct access *a, const struct acls *acls);
/* Set `tls_port` in the door of access_attach. */
void access_use_tls(struct access *a, uint16_t port);
/* Set `principal` and `principal_arg` in the door of access_attach. */
void access_use_principals(struct access *a, const char *(*principal)(void *arg, struct http_req *r),
			   void *arg);
struct subject access_subject(const struct access_door *door, struct http_req *r);
/* The ACLs that apply to the subject; NULL: none. Superusers are exempt. */
const struct acls *access_acls_for(const struct subject *who);
/*
 * Whether the subject needs grants for Mesos' actions: the mode enforces them, and it is not a
 * superuser.
 */
bool access_needs_grants(const struct subject *who);
/* Whether ACLs or grants can deny the subject anything. */
bool access_restricts(const struct subject *who);
/*
 * Whether both --acls and the grants allow the action. object NULL: any object. Does not log, so it
 * suits filtering lists.
 */
bool access_approves(const struct subject *who, enum mesos_action action, const char *object);
/* Like access_approves, with an audit log line. E_DENIED says what is missing. */
int access_approve(const struct subject *who, enum mesos_action action, const char *object, struct err *e);
/* Like access_approve for r's client. If denied, reply and return false. */
bool access_permits_action(const struct access_door *door, struct http_req *r, enum mesos_action action,
			   const char *object);
/*
 * Whether r's client has a grant on "rid:object" (rid if object is NULL) or needs none. No reply or
 * log.
 */
bool access_sees_object(const struct access_door *door, struct http_req *r, const char *rid, const char *object,
			enum may may);
