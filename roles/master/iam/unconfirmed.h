/* SPDX-License-Identifier: Apache-2.0 */
/*
 * DC/OS' clients change a password without giving the current one, so the thief of a login can too.
 * For a week, such a password does not enrol a second factor. Its time is in the key
 * dcos/logins/unconfirmed/UID, because masters of 0.4.0 would drop a field of the user's row.
 *
 * All functions concern the user in the request's path.
 */
#pragma once

#include "net/http/http.h"

/* Stores the time, or deletes it. Then calls `next`, or answers r with the failure. */
void unconfirmed_set(struct http_req *r, bool is_unconfirmed, void *arg,
		     void (*next)(struct http_req *r, void *arg));
/* E_CONFLICT during that week. */
int unconfirmed_check(struct http_req *r, struct err *e);
