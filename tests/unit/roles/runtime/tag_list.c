/* SPDX-License-Identifier: Apache-2.0 */
/* Which tags count as later versions. */
#include "roles/runtime/image/tag_list.h"

#include "tests/lib/test.h"

TEST(tag_list, only_higher_numbers_in_the_same_shape_count)
{
	static const char tags[] = "latest\n9.6\n16.10\n16.9\n17.2\n17\n18rc1\n18.0."
				   "1\n20240101\n17.1-alpine\nv20\n24.04\n24.\n"
				   "0.8.1-pg17\n0.8.2-pg18\n2021.12.16\n1.3-ls12\n";
	static const char *const rows[][3] = {
		/* own, with the same major, the highest */
		{ "16.2", "16.10", "17.2" },
		{ "22.10", "", "24.04" },
		{ "0.8.0-pg17", "0.8.1-pg17", "0.8.1-pg17" },
		{ "10.10.7", "", "18.0.1" },
		{ "1.2-ls9", "1.3-ls12", "1.3-ls12" },
		{ "16", "", "17" },
		{ "16.9-alpine", "", "17.1-alpine" },
		{ "24.04", "", "" },
		{ "latest", "", "" },
		{ "20230101", "", "20240101" },
		{ "v3", "", "v20" },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		EQ_STR(arena_str(&a, tag_list_highest(str_of(tags), str_of(rows[i][0]), true)),
		       rows[i][1]);
		EQ_STR(arena_str(&a, tag_list_highest(str_of(tags), str_of(rows[i][0]), false)),
		       rows[i][2]);
	}
}
