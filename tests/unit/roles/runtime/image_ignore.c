/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/image/ignore.h"
#include "tests/lib/test.h"

TEST(image_ignore, patterns_mean_what_they_mean_to_docker)
{
	static const struct {
		const char *file, *path;
		bool ignored;
	} rows[] = {
		{ ".env", ".env", true },
		{ ".env", "sub/.env", false },
		{ "\xef\xbb\xbf.env \r\n", ".env", true },
		{ "#.env", "#.env", false },
		{ "/a/./b/../c/", "a/c/d", true },
		{ "*", ".git/config", true },
		{ "*/t?p", "a/b/tmp", false },
		{ "**/*.key", "x.key", true },
		{ "**.key", "a/b/x.key", true },
		{ "a/**/z", "a/b/c/z", true },
		{ "a/**", "a", false },
		{ "*\n!src/main.c", "src/main.c", false },
		{ "*\n!src\nsrc/[^a]", "src/b", true },
		{ ".", "a", false },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		struct ignore_list list;
		EQ_INT(ignore_read(&a, str_of(rows[i].file), &list, NULL), 0);
		if (ignore_matches(&list, rows[i].path) != rows[i].ignored)
			FAIL("'%s' with '%s'", rows[i].path, rows[i].file);
	}
}

TEST(image_ignore, utf16_is_refused_rather_than_ignoring_nothing)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct ignore_list list;
	EQ_INT(ignore_read(&a, STR("\xff\xfe.\0e\0n\0v\0"), &list, NULL), E_INVALID);
}
