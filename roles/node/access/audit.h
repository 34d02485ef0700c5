/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The audit lines of HTTP requests. Those of one turn of the loop are logged together, before the
 * turn's responses are sent.
 */
#pragma once

#include "roles/node/access/permissions.h"

struct audit_log {
	struct buf lines;            /* not logged yet */
	struct loop_defer flush;
};

struct audit_line {
	bool allowed;
	const char *uid;             /* NULL: anonymous */
	const char *rid;
	enum may may;
	const char *authorizer, *reason;
};

void audit_init(struct audit_log *log);
void audit_fini(struct audit_log *log);      /* logs what is left */
void audit_request(struct audit_log *log, const struct http_req *r, const struct audit_line *line);
