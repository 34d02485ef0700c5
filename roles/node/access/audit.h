/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The audit lines of HTTP and ZooKeeper requests. Those of one turn of the loop are logged together,
 * before the turn's responses are sent.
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
	const char *action;          /* "GET", "setData" */
	struct str object;           /* a path */
	const char *from;            /* "ADDRESS:PORT" */
};

void audit_init(struct audit_log *log);
void audit_fini(struct audit_log *log);      /* logs what is left */
void audit_write(struct audit_log *log, struct loop *l, const struct audit_line *line);
