/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The ways in which apps may read the path of a request. The edge forwards a path unchanged, and
 * web servers disagree on what it means: nginx decodes %2F before it resolves "..", Tomcat drops
 * ";parameters", and Node's URL parser takes a backslash for a slash and "//x" for a host. An app
 * may also stand behind a proxy of its own, so these steps can come in any order, and repeatedly.
 * Pure.
 */
#pragma once

#include "net/base/arena.h"
#include "net/limits.h"

struct edge_readings {
	struct str paths[LIMIT_EDGE_PATH_READINGS]; /* distinct; the first is the path as written */
	size_t count;
};

/*
 * List all readings of `path`, which has no query, in the arena. Returns false if they exceed
 * LIMIT_EDGE_PATH_READINGS or LIMIT_EDGE_READINGS_BYTES.
 */
bool edge_path_readings(struct arena *a, struct str path, struct edge_readings *out);
/* What follows `prefix` in `path` if both are percent-decoded. p is NULL if `path` begins otherwise. */
struct str edge_path_after(struct str path, struct str prefix, bool any_case);
