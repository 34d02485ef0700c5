/* SPDX-License-Identifier: Apache-2.0 */
/* Lines of HAProxy templates as header rules. */
#include "roles/discovery/edge_translate.h"

#include "tests/lib/test.h"

TEST(edge_translate, a_line_that_cleans_requests_is_applied_or_closes_the_port)
{
	/* clang-format off */
	static const struct { const char *line, *rules; enum edge_line result; } rows[] = {
		{ "http-request set-header A 'b c' # why",          "A: b c\n",                  EDGE_LINE_APPLIED },
		{ "reqadd X-Mode:\\ on",                            "+X-Mode: on\n",             EDGE_LINE_APPLIED },
		{ "reqidel ^X-Forwarded-For:.*",                    "X-Forwarded-For: %[src]\n", EDGE_LINE_APPLIED },
		{ "http-request set-header X-Id %[uuid()]",         "-X-Id\n",                   EDGE_LINE_IGNORED },
		{ "http-request del-header X-User unless inside",   "-X-User\n",                 EDGE_LINE_IGNORED },
		{ "http-request del-header Cookie if static",       "",                          EDGE_LINE_IGNORED },
		{ "http-request set-header Host {hostname}",        "",                          EDGE_LINE_IGNORED },
		{ "http-request set-header Connection keep-alive",  "",                          EDGE_LINE_IGNORED },
		{ "http-request del-header X-Auth- -m beg",         "",                          EDGE_LINE_PROTECTS },
		{ "reqidel ^(User|Group):",                         "",                          EDGE_LINE_PROTECTS },
	};
	/* clang-format on */
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		struct edge_rules r = { .request_headers = "" };
		EQ_INT(edge_translate(&a, &r, str_of(rows[i].line)), rows[i].result);
		EQ_STR(r.request_headers, rows[i].rules);
	}
}
