/* SPDX-License-Identifier: Apache-2.0 */
/* Layout of the dcos command's tables: what scripts cut columns out of. */
#include "roles/cli/cli.h"
#include "tests/lib/test.h"

/* Frees t. */
static void prints(struct table *t, const char *want)
{
	AUTO_BUF struct buf out = BUF_INIT;
	table_text(t, 0, false, &out);
	table_free(t);
	EQ_STR(buf_cstr(&out), want);
}

TEST(cli_table, columns_are_as_wide_as_their_widest_cell_with_two_spaces_between)
{
	struct table *t = table_new("<NAME|<ID");
	table_add(t, (const char *[]){ "sise", "sise.1" });
	table_add(t, (const char *[]){ "b", "b.1" });
	prints(t, "NAME  ID\nsise  sise.1\nb     b.1\n");
}

TEST(cli_table, cells_are_centred_unless_asked_otherwise_with_the_odd_space_behind)
{
	struct table *t = table_new("<ID|TASKS|CPUS|<CMD");
	table_add(t, (const char *[]){ "/sise", "1/1", "0.1", "sleep 1" });
	prints(t, "ID     TASKS  CPUS  CMD\n/sise   1/1   0.1   sleep 1\n");
}

TEST(cli_table, the_header_stands_without_rows_too)
{
	prints(table_new("<NAME|<HOST|USER|STATE|<ID"), "NAME  HOST  USER  STATE  ID\n");
}

TEST(cli_table, missing_cells_say_so)
{
	struct table *t = table_new("<A|<B");
	table_add(t, (const char *[]){ NULL, "" });
	prints(t, "A    B\nN/A  ---\n");
}

TEST(cli_table, widths_count_characters_not_bytes)
{
	struct table *t = table_new("<A|<B");
	table_add(t, (const char *[]){ "\xc3\xa4\xc3\xb6", "x" });
	table_add(t, (const char *[]){ "abc", "y" });
	prints(t, "A    B\n\xc3\xa4\xc3\xb6   x\nabc  y\n");
}

TEST(cli_table, sorting_keeps_the_order_of_equal_rows)
{
	struct table *t = table_new("<A|<B");
	table_add(t, (const char *[]){ "b", "1" });
	table_add(t, (const char *[]){ "a", "2" });
	table_add(t, (const char *[]){ "a", "1" });
	table_sort(t, 0);
	prints(t, "A  B\na  2\na  1\nb  1\n");
}

TEST(cli_table, free_text_gives_way_where_a_terminal_is_narrow_and_ids_do_not)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct table *t = table_new("<ID|~CMD");
	table_add(t, (const char *[]){ "/an-id-of-some-length", "sleep 1000 and then some" });
	table_text(t, 40, false, &out);
	EQ_STR(buf_cstr(&out), "ID                     CMD\n/an-id-of-some-length  sleep 1000 and t\xe2\x80\xa6\n");
	buf_reset(&out);
	table_text(t, 10, false, &out);
	EQ_STR(buf_cstr(&out), "ID                     CMD\n/an-id-of-some-length  sleep 1000 \xe2\x80\xa6\n");
	table_free(t);
}

TEST(cli_table, a_narrow_terminal_shows_no_column_that_says_nothing)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct table *t = table_new("<ID|<ZONE|<NAME");
	table_add(t, (const char *[]){ "id", NULL, "name" });
	table_add(t, (const char *[]){ "id2", "", "name2" });
	table_text(t, 12, false, &out);
	EQ_STR(buf_cstr(&out), "ID   NAME\nid   name\nid2  name2\n");
	table_free(t);
}

static enum colour red(const char *cell UNUSED) { return COLOUR_RED; }

TEST(cli_table, colours_take_no_room)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct table *t = table_new("<A|<B");
	table_colour(t, 0, red);
	table_add(t, (const char *[]){ "x", "\xe6\xbc\xa2" });
	table_add(t, (const char *[]){ "xyz", "y" });
	table_text(t, 0, true, &out);
	EQ_STR(buf_cstr(&out), "\033[1mA\033[0m    \033[1mB\033[0m\n\033[31mx\033[0m    \xe6\xbc\xa2\n\033[31mxyz\033[0m  y\n");
	table_free(t);
}

TEST(cli_table, json_is_painted_by_what_it_is)
{
	AUTO_BUF struct buf out = BUF_INIT;
	json_paint(STR("{\n  \"a\": [\"x\\\"y\", -1.5, null]\n}"), &out);
	EQ_STR(buf_cstr(&out), "{\n  \033[34m\"a\"\033[0m: [\033[32m\"x\\\"y\"\033[0m, \033[33m-1.5\033[0m, \033[33mnull\033[0m]\n}");
	buf_reset(&out);
	json_paint(STR("\"open"), &out);
	EQ_STR(buf_cstr(&out), "\033[32m\"open\033[0m");
}

TEST(cli_table, control_characters_are_spelled_out_and_count_as_wide_as_that)
{
	struct table *t = table_new("<NAME|<ID");
	table_add(t, (const char *[]){ "\033[2J", "a\rb\x7f\xc2\x9b \xc2\xa0\xc3\x9b" });
	prints(t, "NAME       ID\n\\u001b[2J  a\\u000db\\u007f\\u009b \xc2\xa0\xc3\x9b\n");
	AUTO_FREE char *lines = text_escape(STR("a\tb\r\nc\n\0\r"));
	EQ_STR(lines, "a\tb\r\nc\n\\u0000\\u000d");
}

TEST(cli_table, a_cell_cannot_forge_a_row)
{
	struct table *t = table_new("<A|<B");
	table_add(t, (const char *[]){ "a\nb\tc", "d\r\ne" });
	prints(t, "A        B\na\\nb\\tc  d\\u000d\\ne\n");
}
