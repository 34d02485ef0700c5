/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The users behind deploy tokens. A delegate has neither password nor key, and gets its token
 * when it is made. Its rights are a part of its maker's (roles/node/access/policy.h), and it is
 * deleted with its maker. Lists of users leave delegates out.
 */
#pragma once

#include "roles/master/iam/iam.h"

/* All delegates in the order of their uids, in the arena. */
int delegate_list(struct iam *iam, struct arena *a, iam_User **out, size_t *out_count,
		  struct err *e);
/* Stores the user, whose uid must last as long as r, and answers r with {"token"}. */
void delegate_create(struct iam *iam, struct http_req *r, iam_User *user);
/* Answers r with a further token of a delegate that only the leader uses. */
void delegate_renew(struct iam *iam, struct http_req *r, char *uid);
/* Answers r once the nodes refuse the token. */
void delegate_delete(struct iam *iam, struct http_req *r, char *uid);
/* Leader only, for a token that nobody holds any more. After a failure it is still listed. */
void delegate_drop(struct iam *iam, const char *uid);
