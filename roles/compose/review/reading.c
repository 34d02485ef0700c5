/* SPDX-License-Identifier: Apache-2.0 */
#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>

#include "net/base/shell.h"
#include "net/base/text_file.h"
#include "net/dom_json.h"
#include "roles/compose/load/variables.h"
#include "roles/compose/review/review_int.h"

#define NAMES_BYTES      380
#define LINES_MAX        200
#define NAME_LETTERS     "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define EXAMPLE_WORDS    "example exemple sample template dist"
#define NO_EXAMPLE_WORDS "test testing ci js mjs ts json py php yml yaml md sh"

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
	assert(text.p[text.len] == '\0');
	return text.p;
}

bool review_is_blank(struct str text)
{
	for (text = text_file_without_bom(text); text.len > 0;) {
		const struct str line = str_trim(str_cut(&text, '\n'));
		if (line.len > 0 && !strchr("#\r", line.p[0]) && !str_starts(line, STR("version:")))
			return false;
	}
	return true;
}

bool review_is_for_development(const char *path)
{
	return review_text_mentions(path, "dev development local test tests e2e");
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

bool review_is_one_of(const char *name, const char *names)
{
	for (struct str rest = str_of(names); rest.p;)
		if (str_eq_c(str_cut(&rest, ' '), name))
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

const char *review_line_with(const struct review *r, const char *path, const char *part)
{
	struct str text = STR("");
	(void)r->disk.read(r->disk.arg, r->arena, compose_path(r->compose, r->compose->cwd, path),
			   &text, &(struct err){ 0 }); /* then it has no line */
	while (text.len > 0) {
		const struct str line = str_trim(str_cut(&text, '\n'));
		if (line.len < KIB && memmem(line.p, line.len, part, strlen(part)) &&
		    !strchr("/#*", line.p[0]))
			return arena_str(&r->compose->arena, line);
	}
	return "";
}

/* `pip freeze` in PowerShell writes UTF-16. */
const char *review_read_in(const struct review *r, const char *directory, const char *path)
{
	struct str text;
	path = compose_path(r->compose, directory, path);
	if (r->disk.read(r->disk.arg, r->arena, path, &text, &(struct err){ 0 }) != 0)
		return "";
	char *narrow = arena_array(&r->compose->arena, char, text.len + 1), *to = narrow;
	for (size_t i = 0; i < text.len; i++)
		if (text.p[i] != '\0')
			*to++ = text.p[i];
	return narrow;
}

/* How well the file `name` describes the env file `own`; 0: not at all. */
static unsigned rank_as_example(const char *name, const char *own)
{
	const bool is_example = review_text_mentions(name, EXAMPLE_WORDS);
	if (cstr_eq(name, own) || review_text_mentions(name, NO_EXAMPLE_WORDS) ||
	    !(review_text_mentions(name, "env dotenv") || cstr_starts(name, own)))
		return 0;
	if (is_example && !cstr_eq(own, ".env") && cstr_starts(name, own))
		return 7;
	if (review_text_mentions(name, "docker compose"))
		return is_example ? 5 : 1;
	if (!is_example)
		return 0;
	if (review_text_mentions(name, "prod production"))
		return review_text_mentions(own, "prod production") ? 6 : 3;
	return strlen(name) <= strlen(".env.template") ? 4 : 2;
}

const char *review_env_template(const struct review *r, const char *path)
{
	const char *own = strrchr(path, '/') + 1, *found = NULL;
	const size_t len = (size_t)(own - path);
	unsigned best = 0;
	dom_each(dom_find(r->index, "files"), file) {
		if (strncmp(file->text, path, len) != 0 || strchr(file->text + len, '/'))
			continue;
		const unsigned rank = rank_as_example(file->text + len, own);
		found = rank > best ? file->text : found;
		best = MAX(best, rank);
	}
	return found;
}

const char *review_committed_env(const struct review *r, const char *directory)
{
	return arena_printf(r->arena, "%s%s", review_read_in(r, directory, ".env"),
			    review_read_in(r, directory, ".env.production"));
}

/* Without a comment, and without quotes that mean nothing. */
static struct str plain_value(struct str value)
{
	const bool is_quoted = value.len > 0 && strchr("\"'", value.p[0]);
	struct str rest = str_from(value, is_quoted);
	if (is_quoted) {
		const struct str inner = str_cut(&rest, value.p[0]);
		return rest.p && strcspn(inner.p, " \t#$\\\"'") == inner.len ? inner : value;
	}
	const char *comment =
		str_starts(value, STR("# ")) ? value.p : memmem(value.p, value.len, " #", 2);
	return comment ? str_trim(str_head(value, (size_t)(comment - value.p))) : value;
}

struct dom *review_read_lines(const struct review *r, const char *path)
{
	struct dom *lines = dom_new(r->arena, DOM_MAP);
	struct str rest = text_file_without_bom(str_of(path ? review_read(r, path) : NULL));
	while (rest.len > 0 && lines->count < LINES_MAX) {
		struct str value = str_cut(&rest, '\n');
		value = str_trim(str_head(value, value.len - str_ends(value, STR("\r"))));
		value = str_from(value, str_starts(value, STR("export ")) ? strlen("export ") : 0);
		const char *name = arena_str(r->arena, str_trim(str_cut(&value, '=')));
		if (value.p && name[0] && !name[strspn(name, NAME_LETTERS)] && str_is_text(value)) {
			dom_remove(lines,
				   dom_find(lines, name)); /* a later line may use those between */
			dom_put_text(lines, name,
				     arena_str(r->arena, plain_value(str_trim(value))));
		}
	}
	return lines;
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

void review_set_variable(struct dom *remedy, const char *service, const char *name,
			 const char *value)
{
	review_edit(remedy, "--set", "%s.environment.%s=%s", service, name,
		    dom_json_text(remedy->arena, dom_from(remedy, DOM_TEXT, value)));
}

/* As a value of --set. A backtick would end the command that the user copies. */
static const char *quoted(struct arena *a, const char *text)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (const char *at = dom_json_text(a, dom_from(dom_new(a, DOM_MAP), DOM_TEXT, text)); *at;
	     at++)
		if (strchr("$`", *at))
			buf_puts(&out, *at == '$' ? "$$" : "\\u0060");
		else
			buf_putc(&out, *at);
	return arena_strdup(a, buf_cstr(&out));
}

void review_set_script(struct dom *remedy, const char *service, const char *key, const char *script)
{
	review_edit(remedy, "--set", "%s.%s=[sh, -c, %s]", service, key,
		    quoted(remedy->arena, script));
}

void review_set_dockerfile(struct dom *remedy, const struct dom *service, const char *text)
{
	review_edit(remedy, "--set", "%s.build.dockerfile=", service->key);
	review_edit(remedy, "--set", "%s.build.dockerfile_inline=%s", service->key,
		    quoted(remedy->arena, text));
}

void review_set_context(const struct review *r, struct dom *remedy, const struct dom *service,
			const char *directory)
{
	review_edit(remedy, "--set", "%s.build.context=%s", service->key,
		    compose_relative(r->compose, r->compose->directory, directory));
	if (!dom_find(service, "build"))
		review_edit(remedy, "--set", "%s.image=", service->key);
}

const char *review_expression(const struct review *r, const struct dom *value)
{
	AUTO_BUF struct buf literal = BUF_INIT;
	const bool is_hidden = value->marks & COMPOSE_HIDDEN;
	const struct dom *variables = is_hidden && value->text[0] ? r->compose->variables : NULL;
	if (cstr_eq(dom_text(dom_find(variables, value->key), "", NULL), value->text))
		return arena_printf(r->arena, "${%s}", value->key);
	dom_each(variables, variable)
		if (cstr_eq(variable->text, value->text) &&
		    ((variable->marks & COMPOSE_ASKED) ||
		     cstr_starts(value->text, REVIEW_GENERATED)))
			return arena_printf(r->arena, "${%s}", variable->key);
	if (is_hidden && ((value->marks & COMPOSE_OF_STORED) ||
			  review_text_mentions(value->key, "password secret key token")))
		return NULL;
	for (const char *at = value->text; *at; at++)
		buf_printf(&literal, "%s%c", *at == '$' ? "$" : "", *at);
	return arena_strdup(r->arena, buf_cstr(&literal));
}
