/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Marathon's identifiers: app paths, task ids, versions. Pure. Error texts follow the validation of
 * PathId in Marathon 1.5.
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/rnd.h"

/*
 * Resolves "x", "./x", "../x" or "/a/x/" against `base` ("/" or "/group"). The result is absolute
 * and has no trailing slash, except for the root "/".
 */
char *path_resolve(struct arena *a, const char *base, const char *id);
/* Returns why the resolved path is not a valid app id, or NULL. */
const char *path_fault(const char *path);
char *path_safe(struct arena *a, const char *path);       /* "/a/b" -> "a_b" */
char *path_hostname(struct arena *a, const char *path);   /* "/a/b" -> "b.a" */
char *path_parent(struct arena *a, const char *path);     /* "/a/b" -> "/a"; "/a" -> "/" */
char *path_top(struct arena *a, const char *path);        /* "/a/b/c" -> "/a"; "/" -> "/" */
char *path_of_task(struct arena *a, const char *task_id); /* "a_b.<uuid>" and Marathon's later forms -> "/a/b" */
int path_compare(const char *a, const char *b);           /* sorts each group's members together */
bool path_within(const char *path, const char *group);    /* in the group or below */

/* Version 1 UUIDs (RFC 9562 5.1) with a random node. The timestamp always increases. */
struct uuid1 {
	uint64_t last_ticks;
	uint16_t clock_seq;
	uint8_t node[6];
};
void uuid1_init(struct uuid1 *u, struct rnd *r);
void uuid1_next(struct uuid1 *u, int64_t unix_us, char out[37]);
