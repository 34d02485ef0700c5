/* SPDX-License-Identifier: Apache-2.0 */
#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>

#include "net/base/shell.h"
#include "roles/compose/review/review_int.h"

#define NAMES_BYTES 380

struct dom *review_services_of(const struct review *r)
{
	return dom_find(r->compose->model, "services");
}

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

bool review_text_mentions(const char *text, const char *words)
{
	for (struct str rest = str_of(words); text && rest.p;)
		if (has_word(text, str_cut(&rest, ' ')))
			return true;
	return false;
}

bool review_mentions(const struct dom *t, const char *words)
{
	dom_each(t, child)
		if (review_mentions(child, words))
			return true;
	return t && review_text_mentions(t->text, words);
}

bool review_is_within(const char *path, const char *directory)
{
	return cstr_eq(directory, "/") ||
	       (cstr_starts(path, directory) && strchr("/", path[strlen(directory)]));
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
void review_add_name(const struct review *r, struct buf *names, const char *name)
{
	name = shell_quote(r->arena, name);
	if (!strchr(name, '`') && names->len + strlen(name) < NAMES_BYTES)
		buf_printf(names, " %s", name);
}

/* ---- findings ---- */

PRINTF(3, 0)
static void put_formatted(struct dom *map, const char *key, const char *fmt, va_list args)
{
	AUTO_FREE char *text = NULL;
	if (vasprintf(&text, fmt, args) < 0)
		text = NULL;
	dom_put_text(map, key, arena_strdup(map->arena, text ? text : ""));
}

struct dom *review_find(const struct review *r, const struct dom *at, const char *fmt, ...)
{
	struct dom *finding = dom_open(r->findings, NULL, DOM_MAP);
	va_list args;
	va_start(args, fmt);
	put_formatted(finding, "message", fmt, args);
	va_end(args);
	finding->file = at ? arena_strdup(r->arena, at->file) : NULL;
	finding->line = at ? at->line : 0;
	return finding;
}

struct dom *review_remedy(struct dom *finding, const char *fmt, ...)
{
	struct dom *remedy = dom_open(dom_open(finding, "remedies", DOM_LIST), NULL, DOM_MAP);
	va_list args;
	va_start(args, fmt);
	put_formatted(remedy, "effect", fmt, args);
	va_end(args);
	return remedy;
}

void review_edit(struct dom *remedy, const char *flag, const char *fmt, ...)
{
	struct dom *edit = dom_open(dom_open(remedy, "edits", DOM_LIST), NULL, DOM_MAP);
	va_list args;
	va_start(args, fmt);
	put_formatted(edit, "value", fmt, args);
	va_end(args);
	dom_put_text(edit, "flag", flag);
}
