/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes access decisions from facts in memory. Anything not granted is denied. Pure.
 *
 * A grant also covers everything below its resource: "…:services:/dev" covers "…:services:/dev/web"
 * but not "…:services:/dev2", and "…:role" covers "…:role:web". A trailing slash, with or without a
 * star, makes no difference. Any action on "dcos:superuser" grants everything, as does membership
 * in the group "superusers".
 *
 * A delegate, the user of a deploy token, has each delegated right only while its maker has it too.
 */
#pragma once

#include "proto/iam.pb.h"
#include "roles/node/access/facts.h"
#include "roles/node/access/permissions.h"

#define SUPERUSER_RID "dcos:superuser"
#define SUPERUSERS "superusers"
#define LOCAL_ROOT "root@master"         /* uid of root on a master; a superuser without a row */
#define CLAIM_SINCE "ver"                /* token claim with the user's since_us; a new password invalidates old tokens */

struct policy;
struct policy *policy_new(void);                     /* empty */
/* Add the facts that these rows stand for to a list (facts.h). They contain no secrets. */
void policy_list_facts(const iam_Policy *part, struct buf *out);
/* Where changes are staged. They count from policy_commit on. */
struct fact_set *policy_facts(struct policy *p);
/* Returns the policy to use instead of p: p itself, or a copy if p is held. */
struct policy *policy_commit(struct policy *p);
void policy_free(struct policy *p);                  /* NULL ok */
/* Keep p unchanged until one more policy_free. Meanwhile other threads may call the policy_allows functions. */
struct policy *policy_hold(const struct policy *p);
iam_Mode policy_mode(const struct policy *p);

/*
 * The policy for RPC. Its users are these kinds of callers, and its grants are fixed, because nodes
 * get the other policy by RPC. Only for policy_allows.
 */
const struct policy *policy_of_callers(void);
#define CALLER_STRANGER "stranger"       /* without a certificate of this cluster */
#define CALLER_LOCAL "local"             /* on a Unix socket in the node's state directory */
#define CALLER_NODE "node"
#define CALLER_MASTER "master"

/* A human-readable reason for a decision. */
struct reason {
	const char *text;            /* "granted to the group", "nothing is granted" … */
	const char *rid, *gid;       /* the deciding grant and its group, or NULL; borrowed from the policy */
};
bool policy_allows(const struct policy *p, const char *uid, const char *rid, enum may action, struct reason *out);
/* Whether the action is granted on rid or on anything below it. */
bool policy_allows_some(const struct policy *p, const char *uid, const char *rid, enum may action);
bool policy_is_delegate(const struct policy *p, const char *uid);      /* either may be NULL */
/* Whether a grant on the app, or on its job, gives this permission. Allocates in the arena. */
bool policy_allows_app(const struct policy *p, struct arena *a, const char *uid,
		       const struct app_permission *of, const char *app, struct reason *out);

/* Whether the digest is that of a logged-out token or a removed node's public key. */
bool policy_revokes(const struct policy *p, const uint8_t digest[32]);
/* Like policy_identify, for the claims of a token that a master has verified. */
int policy_identify_claims(const struct policy *p, struct str claims, int64_t unix_us, const char **out_uid, struct err *e);

/*
 * Verify a token and return its user: it must be signed by a cluster key, unexpired and not
 * revoked, and the user must exist. *out_uid is borrowed from the policy. Results are cached until
 * the policy changes. E_UNAUTHORIZED.
 */
int policy_identify(struct policy *p, struct str token, int64_t unix_us, const char **out_uid, struct err *e);
/*
 * Verify a task's metrics token ("identity:metrics", roles/master/iam/workload.h). Returns its app
 * in the arena, or NULL for any other or invalid token.
 */
#define SCOPE_METRICS "metrics"          /* the claim "scope" */
const char *policy_reads_metrics(const struct policy *p, struct arena *a, struct str token, int64_t unix_us);
