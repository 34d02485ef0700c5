/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos backup list PROJECT`: all that a project can return to. */
#pragma once

#include "net/json.h"

struct timeline_entry {
	const char *kind;
	int64_t unix_us;
	int64_t until_us; /* 0: it is one instant */
	int64_t release;  /* that ran at unix_us; 0: unknown */
	const char *command;
};

struct timeline_entries {
	struct timeline_entry *rows; /* newest first */
	size_t count, cap;
};

/* The answers of the API. */
struct timeline_facts {
	const char *id, *command; /* "/shop", "dcos compose -p shop" */
	const char *store;        /* the flag --store with a space before it, or "" */
	yyjson_val *releases, *backups, *volumes; /* arrays */
	int64_t now_us;
};

struct timeline_entries timeline_of(struct arena *a, const struct timeline_facts *f); /* pure */

struct cli;
/* `backups` is the list of the store. */
int timeline_print(struct cli *c, const char *project, yyjson_val *backups, struct err *e);
