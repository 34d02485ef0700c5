/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/terminal/verb.h"

#include "net/base/buf.h"
#include "net/base/closest.h"

static const char *const *row_at(struct verb_table table, size_t i)
{
	return (const char *const *)((const char *)table.first + i * table.row_size);
}

const void *verb_find(struct verb_table table, const char *word)
{
	for (size_t i = 0; word && i < table.count; i++)
		if (cstr_eq(*row_at(table, i), word))
			return row_at(table, i);
	return NULL;
}

int verb_unknown(struct verb_table table, const char *word, struct err *e)
{
	AUTO_BUF struct buf all = BUF_INIT;
	struct closest near = { .to = str_of(word ? word : "") };
	for (size_t i = 0; i < table.count; i++) {
		closest_try(&near, *row_at(table, i));
		buf_printf(&all, "%s%s", i > 0 ? ", " : "", *row_at(table, i));
	}
	if (!word)
		return err_set(e, E_USAGE, "expected a verb: %s", buf_cstr(&all));
	if (word[0] == '-')
		return err_set(e, E_USAGE, "flags must follow the verb, as in: %s %s", *table.first,
			       word);
	if (near.word)
		return err_set(e, E_USAGE, "unknown verb '%s', did you mean %s?", word, near.word);
	return err_set(e, E_USAGE, "unknown verb '%s'; use one of %s", word, buf_cstr(&all));
}

bool verb_asks_help(int argc, char **argv)
{
	for (int i = 1; i < argc; i++)
		if (cstr_eq(argv[i], "--help") || cstr_eq(argv[i], "-h"))
			return true;
	return false;
}
