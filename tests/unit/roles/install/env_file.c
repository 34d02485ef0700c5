/* SPDX-License-Identifier: Apache-2.0 */
/* Files of variables, such as /var/lib/dcos/mesos-slave-common, as operators write them. */
#include "roles/install/env_file.h"
#include "tests/lib/test.h"

TEST(env_file, reads_what_systemd_reads)
{
	static const struct { const char *text, *first; } rows[] = {
		{ "# A=0\n; A=0\n\nno value\nA=1\n", "A=1" },
		{ "  A = \"x y\" \r\n",              "A=x y" },
		{ "A=\n",                            "A=" },
		{ "A=x;\\\r\ny\n",                   "A=x;y" },
		{ "A='[{\"a\": 1},\n {\"b\": 2}]'\n", "A=[{\"a\": 1},\n {\"b\": 2}]" },
		{ "A='\n[]\n'\n",                    "A=\n[]\n" },
		{ "A=\"{\\\"a\\\": \\\"\\$\\\"}\"\n", "A={\"a\": \"$\"}" },
		{ "A=\"{\"a\": 1}\"\n",              "A={\"a\": 1}" },
		{ "A={\"a\": \"it's\"}\n",           "A={\"a\": \"it's\"}" },
		{ "A='it's'\n",                      "A=it's" },
		{ "A='x\\'\n",                       "A=x\\" },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct str rest = str_of(arena_printf(&a, "%sB=2", rows[i].text));
		EQ_STR(env_file_next(&a, &rest), rows[i].first);
		EQ_STR(env_file_next(&a, &rest), "B=2");
		EQ_INT(env_file_next(&a, &rest) == NULL, 1);
	}
}
