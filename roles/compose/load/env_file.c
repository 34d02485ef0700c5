/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/load/env_file.h"

#include <ctype.h>

#include "net/base/text_file.h"
#include "net/limits.h"

struct env_cursor {
	struct compose *compose;
	const struct variables *known;
	bool raw; /* no quotes, comments after values, or variables */
	const char *p;
	struct dom place;
};

static struct str take_until(struct env_cursor *r, const char *stops)
{
	struct str taken = str_n(r->p, strcspn(r->p, stops));
	r->p += taken.len;
	return taken;
}

static void skip_blanks_and_comments(struct env_cursor *r)
{
	while (*r->p == '#' || isspace((unsigned char)*r->p))
		if (*r->p == '#')
			(void)take_until(r, "\n");
		else
			r->place.line += *r->p++ == '\n';
}

static void put_escaped(struct buf *out, char quote, char letter)
{
	static const char letters[] = "abfnrtv\\", meanings[] = "\a\b\f\n\r\t\v\\";
	const char *known = strchr(letters, letter);
	if (letter == quote)
		buf_putc(out, quote);
	else if (quote == '"' && letter == '$')
		buf_puts(out, "$$");
	else if (quote == '"' && known)
		buf_putc(out, meanings[known - letters]);
	else
		buf_printf(out, "\\%c", letter);
}

static void read_quoted(struct env_cursor *r, struct dom *value)
{
	AUTO_BUF struct buf text = BUF_INIT;
	char quote = *r->p++;
	for (; *r->p && *r->p != quote; r->p++) {
		if (*r->p == '\\' && r->p[1])
			put_escaped(&text, quote, *++r->p);
		else
			buf_putc(&text, *r->p);
		r->place.line += *r->p == '\n';
	}
	if (*r->p)
		r->p++;
	else
		compose_fail(r->compose, value, "the quote %c is never closed", quote);
	value->text = arena_strdup(value->arena, buf_cstr(&text));
}

static void read_bare(struct env_cursor *r, struct dom *value)
{
	const struct str line = take_until(r, "\n");
	value->text = arena_str(value->arena, r->raw ? line : text_file_bare_value(line));
}

static void read_value(struct env_cursor *r, struct dom *value)
{
	r->p += r->raw ? 0 : strspn(r->p, " \t");
	bool literal = r->raw || *r->p == '\'';
	if (!r->raw && (*r->p == '"' || *r->p == '\''))
		read_quoted(r, value);
	else
		read_bare(r, value);
	if (!literal)
		variables_expand(r->compose, r->known, value);
}

static bool is_name(const char *name)
{
	for (const unsigned char *p = (const unsigned char *)name; *p; p++)
		if (!isalnum(*p) && *p < 0x80 && !strchr("_.-[]", *p))
			return false;
	return name[0];
}

static void take_stored(struct compose *c, const char *name, struct dom *value)
{
	const struct dom *stored = dom_find(c->stored, name);
	value->marks |= stored ? variables_stored_marks(name) : 0;
	if (!stored || cstr_eq(stored->text, value->text))
		return;
	compose_warn(c, value,
		     ENV_FILE_REPLACED " %s replaces this one; `dcos compose env unset "
				       "%s` would bring this one back",
		     name, name);
	value->text = stored->text;
}

/* Returns whether the file is the project's .env, and has got stored variables. */
static bool add_stored(struct compose *c, const char *path, struct dom *into)
{
	if (!c->stored->first || !cstr_eq(path, compose_path(c, c->directory, ".env")))
		return false;
	dom_each(c->stored, variable)
		dom_put(into, variable->key, dom_copy(variable))->marks =
			COMPOSE_HIDDEN | variables_stored_marks(variable->key) |
			(cstr_eq(variable->key, COMPOSE_LOGINS_VARIABLE) ? COMPOSE_LOGINS : 0);
	return true;
}

static void read_variable(struct env_cursor *r, struct dom *into)
{
	struct dom *value = dom_from(&r->place, DOM_TEXT, NULL);
	if (cstr_starts(r->p, "export ") || cstr_starts(r->p, "export\t"))
		r->p += strlen("export ");
	const char *name = arena_str(into->arena, str_trim(take_until(r, "=:\n")));
	if (!is_name(name)) {
		compose_fail(r->compose, value,
			     "this line is not NAME=VALUE; a value of several lines needs quotes");
		return;
	}
	if (*r->p == '=' || *r->p == ':') {
		r->p++;
		read_value(r, value);
		take_stored(r->compose, name, value);
	} else {
		compose_ask(r->compose, name, false);
		value->text = arena_strdup(into->arena, variables_find(r->known, name));
		value->marks |= variables_marks(r->known, name);
	}
	if (!value->text)
		return;
	if (!str_is_text(str_of(value->text)))
		compose_fail(r->compose, value,
			     "the value of %s is not UTF-8; save the file as UTF-8", name);
	dom_put(into, name, value);
	if (into->count > LIMIT_YAML_KEYS)
		compose_fail(r->compose, value, "there are more than %d variables",
			     LIMIT_YAML_KEYS);
}

/* Drops a byte order mark, and ends lines with \n alone. */
static const char *unix_text(struct arena *a, struct str text)
{
	char *out = arena_array(a, char, text.len + 1), *to = out;
	text = text_file_without_bom(text);
	for (size_t i = 0; i < text.len; i++)
		if (text.p[i] != '\r')
			*to++ = text.p[i];
		else if (i + 1 == text.len || text.p[i + 1] != '\n')
			*to++ = '\n';
	return out;
}

void env_file_read(struct compose *c, const struct dom *file, const struct variables *known,
		   struct dom *into)
{
	const char *path = dom_text(file, "path", "");
	struct err e = { 0 };
	struct str text;
	if (!compose_fits(c))
		return;
	bool has_stored = add_stored(c, path, into);
	if (c->disk.read(c->disk.arg, &c->arena, path, &text, &e) != 0) {
		const bool is_needed = dom_true(file, "required") && !has_stored;
		if (e.code != E_NOTFOUND || is_needed)
			compose_obstruct(c, file, "%s", e.text);
		if (e.code == E_NOTFOUND)
			dom_put_text(c->missed_files, NULL, path)->marks =
				is_needed ? COMPOSE_ASKED : 0;
		return;
	}
	dom_put_text(c->env_files, NULL, path)->tag = dom_text(file, "format", NULL);
	struct env_cursor r = {
		.compose = c,
		.known = known,
		.raw = cstr_eq(dom_text(file, "format", ""), "raw"),
		.p = unix_text(&c->arena, text),
		.place = { .arena = &c->arena, .file = path, .line = 1, .marks = COMPOSE_HIDDEN },
	};
	if (str_find(text, '\0') >= 0)
		compose_fail(c, &r.place, "the file is UTF-16 or binary; save it as UTF-8");
	for (skip_blanks_and_comments(&r); *r.p && !c->failed && compose_fits(c);
	     skip_blanks_and_comments(&r))
		read_variable(&r, into);
}

/* ---- writing ---- */

void env_file_drop_settings(struct dom *variables)
{
	dom_each(variables, variable)
		if (cstr_starts(variable->key, "COMPOSE_") ||
		    cstr_eq(variable->key, "DCOS_COMPOSE_GROUP"))
			dom_remove(variables, variable);
}

void env_file_write_value(struct buf *out, const char *text)
{
	if (!strpbrk(text, " \t\n\v\f\r\\\"'`$#&|;<>()")) { /* a shell may read the file too */
		buf_puts(out, text);
		return;
	}
	buf_putc(out, '"');
	for (const char *p = text; *p; p++)
		if (strchr("\\\"$\r", *p))
			buf_printf(out, "\\%c", *p == '\r' ? 'r' : *p);
		else
			buf_putc(out, *p);
	buf_putc(out, '"');
}

/* Returns the value as it is written, without a comment after it. */
static struct str skip_value(struct env_cursor *r)
{
	struct dom *value = dom_from(&r->place, DOM_TEXT, NULL);
	r->p += r->raw ? 0 : strspn(r->p, " \t");
	const char *start = r->p;
	if (r->raw || (*r->p != '"' && *r->p != '\'')) {
		read_bare(r, value);
		return str_of(value->text);
	}
	read_quoted(r, value);
	return str_n(start, (size_t)(r->p - start));
}

static void rewrite_variable(struct env_cursor *r, const struct dom *values, struct buf *out)
{
	struct str name = take_until(r, "=:\n");
	buf_str(out, name);
	if (*r->p != '=' && *r->p != ':')
		return;
	r->p++;
	buf_putc(out, '=');
	if (str_starts(name, STR("export ")) || str_starts(name, STR("export\t")))
		name = str_from(name, strlen("export "));
	const struct dom *value = dom_find(values, arena_str(r->place.arena, str_trim(name)));
	const struct str old = skip_value(r);
	if (!value || !value->text)
		buf_str(out, old);
	else if (r->raw)
		buf_str(out, str_n(value->text, strcspn(value->text, "\r\n")));
	else
		env_file_write_value(out, value->text);
}

void env_file_rewrite(struct compose *c, const struct dom *file, const struct dom *values,
		      struct buf *out)
{
	struct str text;
	if (c->disk.read(c->disk.arg, &c->arena, file->text, &text, &(struct err){ 0 }) != 0)
		return;
	struct env_cursor r = { .compose = c,
				.raw = cstr_eq(file->tag, "raw"),
				.p = unix_text(&c->arena, text),
				.place = { .arena = &c->arena } };
	for (skip_blanks_and_comments(&r); *r.p && compose_fits(c); skip_blanks_and_comments(&r)) {
		rewrite_variable(&r, values, out);
		buf_putc(out, '\n');
	}
}
