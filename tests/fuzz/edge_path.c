/* SPDX-License-Identifier: Apache-2.0 */
/* The readings of a path: each is a path again, and its own readings are among them. */
#include "roles/discovery/edge_paths.h"

static bool has(const struct edge_readings *r, struct str path)
{
	for (size_t i = 0; i < r->count; i++)
		if (str_eq(r->paths[i], path))
			return true;
	return false;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct str path = str_n((const char *)data, len);
	struct edge_readings all, again;
	assert(edge_path_after(path, path, false).len == 0);
	if (!str_starts(path, STR("/")) || !edge_path_readings(&a, path, &all))
		return 0;
	const bool listed = edge_path_readings(&a, all.paths[all.count / 2], &again);
	assert(listed);
	for (size_t i = 0; i < again.count; i++) {
		assert(str_starts(again.paths[i], STR("/")));
		assert(has(&all, again.paths[i]));
	}
	return 0;
}
