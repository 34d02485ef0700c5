/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/text_file.h"

#include "tests/lib/test.h"

TEST(text_file, an_assignment_is_read_as_people_write_it)
{
	static const char *const rows[][2] = {
		{ "KEY=value", "KEY=value" },
		{ TEXT_FILE_BOM "KEY=value\r\n", "KEY=value" },
		{ "# note\n\n  export KEY = value \n", "KEY=value" },
		{ "# note\rKEY=value\r", "KEY=value" },
		{ "KEY=value  # note", "KEY=value" },
		{ "KEY= # note", "KEY=" },
		{ "KEY=a#b=$c\\", "KEY=a#b=$c\\" },
		{ "KEY=#a", "KEY=#a" },
		{ "KEY=\"a # b\" # it is \"old\"", "KEY=a # b" },
		{ "KEY='it'\\''s'\t# note", "KEY=it's" },
		{ "KEY='a'#b'", "KEY=a'#b" },
		{ "KEY=''", "KEY=" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		struct assignments read;
		struct err e = { 0 };
		EQ_INT(text_file_assignments(&a, str_of(rows[i][0]), &read, &e), 0);
		EQ_INT(read.count, 1);
		EQ_STR(read.rows[0], rows[i][1]);
	}
}

TEST(text_file, a_line_that_is_no_assignment_is_named)
{
	static const char *const texts[] = { "A=1\nKEY", "A=1\nKEY='open", "A=1\n=value",
					     "A=1\nKEY=\"a\" b" };
	for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		struct assignments read;
		struct err e = { 0 };
		EQ_INT(text_file_assignments(&a, str_of(texts[i]), &read, &e), E_INVALID);
		HAS(e.text, "line 2 is not");
	}
}
