/* SPDX-License-Identifier: Apache-2.0 */
#include <ctype.h>

#include "net/base/shell.h"
#include "roles/compose/review/review_int.h"

#define FLAGS_BYTES 380

const char *review_read(const struct review *r, const char *path)
{
	struct str text;
	path = compose_path(r->compose, r->compose->cwd, path);
	if (r->disk.read(r->disk.arg, r->arena, path, &text, &(struct err){ 0 }) != 0)
		return NULL;
	return arena_str(r->arena, text);
}

static bool has_word(const char *text, struct str word)
{
	for (const char *at = text; *at; at++)
		if ((at == text || !isalnum((unsigned char)at[-1])) &&
		    strncasecmp(at, word.p, word.len) == 0 && !isalnum((unsigned char)at[word.len]))
			return true;
	return false;
}

bool review_mentions(const struct dom *t, const char *words)
{
	dom_each(t, child)
		if (review_mentions(child, words))
			return true;
	for (struct str rest = str_of(words); t && t->text && rest.p;)
		if (has_word(t->text, str_cut(&rest, ' ')))
			return true;
	return false;
}

const char *review_env_template(const struct review *r)
{
	static const char *const names[] = { ".env.example", ".env.sample",  ".env.template",
					     ".env.dist",    ".example.env", "example.env" };
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (review_read(r, compose_path(r->compose, r->compose->directory, names[i])))
			return names[i];
	return NULL;
}

/* A backtick would end the command that the user copies. */
void review_add_flag(const struct review *r, struct buf *flags, const char *flag, const char *word)
{
	word = shell_quote(r->arena, word);
	if (!strchr(word, '`') && flags->len + strlen(word) < FLAGS_BYTES)
		buf_printf(flags, "%s%s %s", flag[0] ? " " : "", flag, word);
}
