/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the result of a dry run. See marathon.h. */
#include <stdio.h>

#include "roles/cli/marathon.h"

#define SHOWN_BYTES 200 /* of a file's content */
#define SHOWN_LINES 5

static void print_value(const char *field, yyjson_val *v)
{
	AUTO_BUF struct buf text = BUF_INIT;
	json_write(&text, v, false);
	if ((cstr_starts(field, "secrets") || cstr_starts(field, "environment")) &&
	    strstr(buf_cstr(&text), "\"sealed:"))
		(void)fputs("(hidden)", stdout);
	else if (cstr_starts(field, "file") && text.len > SHOWN_BYTES)
		printf("(%zu characters)", text.len);
	else
		(void)fputs(buf_cstr(&text), stdout);
}

/* Prints the items of `list` that `other` lacks, and returns their number. */
static size_t print_items(char sign, const char *field, yyjson_val *list, yyjson_val *other)
{
	yyjson_val *item, *known;
	size_t i, n, k, m, count = 0;
	yyjson_arr_foreach(list, i, n, item) {
		bool shared = false;
		yyjson_arr_foreach(other, k, m, known)
			shared |= yyjson_equals(item, known);
		if (shared)
			continue;
		printf("    %c %s[%zu]: ", sign, field, i);
		print_value(field, item);
		puts("");
		count++;
	}
	return count;
}

/* Of a list of objects, prints only what comes and goes. Returns false if that says nothing. */
static bool print_list_change(const char *field, yyjson_val *before, yyjson_val *after)
{
	if (!yyjson_is_obj(yyjson_arr_get_first(before)) ||
	    !yyjson_is_obj(yyjson_arr_get_first(after)))
		return false;
	size_t gone = print_items('-', field, before, after);
	return print_items('+', field, after, before) + gone > 0;
}

static struct str first_line(struct str text)
{
	ssize_t end = str_find(text, '\n');
	return end < 0 ? text : str_head(text, (size_t)end + 1);
}

static struct str last_line(struct str text)
{
	return text.len == 0
		       ? text
		       : str_from(text,
				  (size_t)(str_rfind(str_head(text, text.len - 1), '\n') + 1));
}

/* Lines are quoted, so that control characters do not reach the terminal. */
static void print_lines(char sign, struct str text)
{
	for (int i = 0; i < SHOWN_LINES && text.len > 0; i++) {
		AUTO_BUF struct buf quoted = BUF_INIT;
		struct jw w = jw_start(&quoted);
		struct str line = str_cut(&text, '\n');
		jw_strn(&w, NULL, str_head(line, MIN(line.len, (size_t)SHOWN_BYTES)));
		printf("        %c %s\n", sign, buf_cstr(&quoted));
	}
	if (text.len > 0)
		printf("        %c …\n", sign);
}

/* Leaves out the lines with which both texts begin and end. */
static void print_text_change(const char *field, struct str before, struct str after)
{
	size_t number = 1;
	for (; before.len > 0 && str_eq(first_line(before), first_line(after)); number++) {
		before = str_from(before, first_line(before).len);
		after = str_from(after, first_line(after).len);
	}
	while (before.len > 0 && str_eq(last_line(before), last_line(after))) {
		before.len -= last_line(before).len;
		after.len -= last_line(after).len;
	}
	printf("    ~ %s, from line %zu:\n", field, number);
	print_lines('-', before);
	print_lines('+', after);
}

/* In a Compose plan, a variable's reference to a secret is left out: the secret has its own row. */
static yyjson_val *side_of(yyjson_val *row, const char *side)
{
	yyjson_val *value = yyjson_obj_get(row, side);
	return json_at(row, "key") && json_at(value, "secret") ? NULL : value;
}

static void print_field(yyjson_val *row)
{
	yyjson_val *before = side_of(row, "before"), *after = side_of(row, "after");
	const char *field = json_str(row, "key", json_str(row, "field", "")); /* key: of Compose */
	if (json_at(row, "key") && !before && !after)
		return;
	if (print_list_change(field, before, after))
		return;
	if (cstr_starts(field, "file") &&
	    str_ends(str_of(json_str(row, "field", "")), STR(".text")) && yyjson_is_str(before) &&
	    yyjson_is_str(after)) {
		print_text_change(field, str_of(yyjson_get_str(before)),
				  str_of(yyjson_get_str(after)));
		return;
	}
	printf("    %s %s: ", !before ? "+" : !after ? "-" : "~", field);
	if (before)
		print_value(field, before);
	if (before && after)
		(void)fputs(" -> ", stdout);
	if (after)
		print_value(field, after);
	puts("");
}

void print_changed_fields(yyjson_val *change)
{
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(yyjson_obj_get(change, "fields"), i, n, row)
		print_field(row);
}

size_t print_changes(yyjson_val *changes)
{
	yyjson_val *one;
	size_t i, n, removed = 0;
	yyjson_arr_foreach(changes, i, n, one) {
		const char *change = json_str(one, "change", "");
		bool goes = strcmp(change, "remove") == 0;
		printf("%s %s%s\n",
		       goes                            ? "-"
		       : strcmp(change, "create") == 0 ? "+"
						       : "~",
		       json_str(one, "service", json_str(one, "id", "")),
		       json_bool(one, "removesVolumes", false)
			       ? " (with the data in its persistent volumes)"
			       : "");
		print_changed_fields(one);
		removed += goes;
	}
	(void)fflush(stdout);
	return removed;
}
