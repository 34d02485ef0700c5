/* SPDX-License-Identifier: Apache-2.0 */
/* For routes of Admin Router that only the leading master can answer. */
#pragma once

#include "net/http/http.h"
#include "roles/master/master.h"

/*
 * Returns true if this master leads. Otherwise r is taken over: it goes to the leader, or waits for
 * one and then comes to `handler` again.
 */
bool at_leader(struct master *m, struct http_req *r, void (*handler)(struct http_req *r));
bool at_leader_was_forwarded(const struct http_req *r);
