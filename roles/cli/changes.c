/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the result of a dry run. See marathon.h. */
#include <stdio.h>

#include "roles/cli/marathon.h"
#include "roles/mesos/hidden.h"

static bool is_variable(const char *field)
{
	return cstr_eq(field, "environment") || cstr_starts(field, "environment.");
}

/* Plans end up in the logs of CI. */
static void print_value(const char *field, yyjson_val *v)
{
	AUTO_BUF struct buf text = BUF_INIT;
	json_write(&text, v, false);
	if (is_variable(field) ||
	    (cstr_starts(field, "secrets") && strstr(buf_cstr(&text), "\"sealed:")))
		(void)fputs(HIDDEN_VALUE, stdout);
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

/* Whether the row has contents: it is about files, and not only about the mode or owner of one. */
static bool has_contents(yyjson_val *row, yyjson_val *value)
{
	const struct str field = str_of(json_str(row, "field", ""));
	return str_starts(field, STR("files")) &&
	       (yyjson_is_ctn(value) || str_ends(field, STR(".text")) ||
		str_ends(field, STR(".base64")));
}

/* The first files of an app come as one row, and the last ones go as one. */
static void print_file_names(const char *sign, const char *field, yyjson_val *value)
{
	yyjson_val *file;
	size_t i, n;
	if (!cstr_eq(field, "files"))
		printf("    %s %s\n", sign, field);
	yyjson_arr_foreach(cstr_eq(field, "files") ? value : NULL, i, n, file)
		printf("    %s file %s\n", sign, json_str(file, "containerPath", ""));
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
	const char *sign = !before ? "+" : !after ? "-" : "~";
	if (json_at(row, "key") && !before && !after)
		return;
	if (has_contents(row, after ? after : before)) {
		print_file_names(sign, field, after ? after : before);
		return;
	}
	if (print_list_change(field, before, after))
		return;
	printf("    %s %s: ", sign, field);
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
