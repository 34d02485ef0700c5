/* SPDX-License-Identifier: Apache-2.0 */
/* The first line is a path, the rest a .dockerignore. */
#include "roles/runtime/image/ignore.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct str rest = str_n((const char *)data, size), path = str_cut(&rest, '\n');
	struct ignore_list list;
	if (ignore_read(&a, rest, &list, NULL) == 0)
		(void)ignore_matches(&list, arena_str(&a, path));
	return 0;
}
