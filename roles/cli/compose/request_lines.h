/* SPDX-License-Identifier: Apache-2.0 */
/* Reads what the edges of all nodes have logged about apps: failures, and access logs. */
#pragma once

#include "roles/cli/cli.h"

struct request_lines {
	const char *of;             /* an app or group */
	int64_t since_us, until_us; /* wall clock; 0: no bound */
	int64_t limit;              /* only the newest so many lines */
	/* `text` is the line without its time and app. */
	void (*found)(void *arg, const char *time, const char *app, struct str text);
	void *arg;
	struct map newest; /* node -> the time of its last line that was found; owned */
};

/*
 * Calls `found` for each line that no earlier call has found, oldest first. Nodes that do not
 * answer are skipped silently: the search of the tasks' logs names them.
 */
void request_lines_read(struct cli *c, struct request_lines *l);
void request_lines_fini(struct request_lines *l);
