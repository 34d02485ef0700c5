/* SPDX-License-Identifier: Apache-2.0 */
#include "net/yaml_dom.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <yaml.h>

#include "net/base/map.h"
#include "net/limits.h"

/* ---- the types of plain scalars ---- */

static bool is_among(const char *text, const char *words)
{
	for (struct str rest = str_of(words); rest.p;)
		if (str_eq_c(str_cut(&rest, ' '), text))
			return true;
	return false;
}

/* The shortest spelling that reads back the same, with an exponent where Go prints one. */
static const char *real_text(struct arena *a, double value)
{
	char text[32];
	int digits = 0;
	do
		(void)snprintf(text, sizeof(text), "%.*e", digits++, value);
	while (strtod(text, NULL) != value);
	return fabs(value) >= 1e6 ? arena_strdup(a, text)
				  : arena_printf(a, "%.*g", MAX(digits, 6), value);
}

/* The number in JSON's spelling, or NULL if it is none. */
static const char *number_text(struct arena *a, const char *text)
{
	char bare[128] = "", *end;
	size_t len = 0;
	if (strspn(text, "+-.0123456789") == 0 || strlen(text) >= sizeof(bare))
		return NULL;
	for (const char *p = text; *p; p++)
		if (*p != '_')
			bare[len++] = *p;
	int base = len < 3 ? 0 : cstr_starts(bare, "0o") ? 8 : cstr_starts(bare, "0b") ? 2 : 0;
	errno = 0;
	long long whole = strtoll(bare + (base ? 2 : 0), &end, base);
	if (!*end && errno == 0)
		return arena_printf(a, "%lld", whole);
	uint64_t large;
	if (bare[0] != '0' && str_u64(str_of(bare), &large))
		return arena_printf(a, "%llu", (unsigned long long)large);
	double real = strtod(bare, &end);
	return !*end && isfinite(real) && !strpbrk(bare, "xX") ? real_text(a, real) : NULL;
}

static void type_plain(struct dom *t)
{
	const char *number = number_text(t->arena, t->text);
	if (number) {
		t->kind = DOM_NUMBER;
		t->text = number;
	} else if (!t->text[0] || is_among(t->text, "~ null Null NULL")) {
		t->kind = DOM_NULL;
		t->text = NULL;
	} else if (is_among(t->text, "true True TRUE false False FALSE")) {
		t->kind = DOM_BOOL;
		t->text = tolower(t->text[0]) == 't' ? "true" : "false";
	}
}

static void type_plain_as_python(struct dom *t)
{
	const struct str s = str_of(t->text);
	char *lower = arena_str(t->arena, s);
	int64_t whole;
	double real;
	for (char *p = lower; *p; p++)
		*p = (char)tolower((unsigned char)*p);
	if (s.len == 0 || is_among(lower, "~ null")) {
		t->kind = DOM_NULL;
		t->text = NULL;
	} else if (is_among(lower, "true yes on false no off")) {
		t->kind = DOM_BOOL;
		t->text = is_among(lower, "true yes on") ? "true" : "false";
	} else if ((s.len == 1 || s.p[0] != '0') && str_i64(s, &whole)) {
		t->kind = DOM_NUMBER;
		t->text = arena_printf(t->arena, "%lld", (long long)whole);
	} else if (str_find(s, '.') > 0 && strspn(s.p, "0123456789.-") == s.len &&
		   str_f64(s, &real)) {
		t->kind = DOM_NUMBER;
		t->text = arena_printf(t->arena, "%.17e", real);
	}
}

/* ---- reading ---- */

struct yaml_walk {
	yaml_parser_t parser;
	yaml_event_t event;
	struct str text;
	struct dom place; /* of the event */
	struct map anchors;
	size_t nodes;
	bool as_python; /* see yaml_read */
	struct err err; /* sticks */
};

static void explain_syntax(struct yaml_walk *w)
{
	const yaml_parser_t *p = &w->parser;
	struct str rest = w->text, line = { 0 };
	if (p->error == YAML_READER_ERROR) {
		w->place.line = 1;
		for (size_t i = 0; i < MIN(p->problem_offset, rest.len); i++)
			w->place.line += rest.p[i] == '\n';
		(void)err_set(&w->err, E_MALFORMED, "%s; save the file as UTF-8 text", p->problem);
		return;
	}
	w->place.line = (unsigned)p->problem_mark.line + 1;
	for (unsigned i = 0; i < w->place.line; i++)
		line = str_cut(&rest, '\n');
	if (p->problem_mark.column < line.len && line.p[p->problem_mark.column] == '\t')
		(void)err_set(&w->err, E_MALFORMED, "YAML allows no tab here; indent with spaces");
	else if (p->context)
		(void)err_set(&w->err, E_MALFORMED,
			      "%s %s from line %zu; check indentation and quotes", p->problem,
			      p->context, p->context_mark.line + 1);
	else
		(void)err_set(&w->err, E_MALFORMED, "%s; check indentation and quotes",
			      p->problem ? p->problem : "this is not YAML");
}

/* Returns false after an error, or if the next event is `end`. */
static bool advance(struct yaml_walk *w, yaml_event_type_t end)
{
	yaml_event_delete(&w->event);
	if (w->err.code != 0)
		return false;
	if (!yaml_parser_parse(&w->parser, &w->event)) {
		explain_syntax(w);
		return false;
	}
	w->place.line = (unsigned)w->event.start_mark.line + 1;
	return w->event.type != end;
}

/* Counts `t` and what is below it against the limits. */
static bool admit(struct yaml_walk *w, const struct dom *t, int depth)
{
	if (depth > LIMIT_YAML_DEPTH)
		(void)err_set(&w->err, E_TOOBIG, "this is nested more than %d deep",
			      LIMIT_YAML_DEPTH);
	else if (++w->nodes > LIMIT_YAML_NODES || arena_full(t->arena))
		(void)err_set(
			&w->err, E_TOOBIG,
			"the file is too large with its aliases expanded; it may have %d values",
			LIMIT_YAML_NODES);
	dom_each(t, child)
		if (!admit(w, child, depth + 1))
			break;
	return w->err.code == 0;
}

static void add_member(struct yaml_walk *w, struct dom *map, const char *key, struct dom *value)
{
	if (map->count < LIMIT_YAML_KEYS)
		dom_put(map, key, value);
	else
		(void)err_set(&w->err, E_TOOBIG, "a map has more than %d keys", LIMIT_YAML_KEYS);
}

/* `<<`: the map's own keys win, then those of earlier sources. */
static void inherit(struct yaml_walk *w, struct dom *map, const struct dom *from)
{
	if (from->kind != DOM_MAP && from->kind != DOM_LIST) {
		w->place.line = from->line;
		(void)err_set(&w->err, E_MALFORMED, "<< takes a map, or a list of maps");
	}
	dom_each(from, child)
		if (from->kind == DOM_LIST)
			inherit(w, map, child);
		else if (w->err.code == 0 && !dom_find(map, child->key))
			add_member(w, map, child->key, child);
}

static struct dom *read_value(struct yaml_walk *w, int depth, bool is_key);

static void read_members(struct yaml_walk *w, struct dom *map, int depth)
{
	while (advance(w, YAML_MAPPING_END_EVENT)) {
		const struct dom *key = read_value(w, depth, true),
				 *twin = dom_find(map, key->text);
		if (!key->text && w->err.code == 0)
			(void)err_set(&w->err, E_MALFORMED,
				      "a key cannot be a list or map; put {{ }} into quotes");
		if (twin && !w->as_python)
			(void)err_set(&w->err, E_MALFORMED,
				      "'%.80s' is in line %u already; remove one", key->text,
				      twin->line);
		if (!advance(w, YAML_NO_EVENT))
			return;
		struct dom *value = read_value(w, depth, false);
		value->line = key->line;
		add_member(w, map, key->text, value);
	}
	const struct dom *from = dom_find(map, "<<");
	dom_remove(map, from);
	if (from && w->err.code == 0)
		inherit(w, map, from);
}

static void read_alias(struct yaml_walk *w, struct dom *t, int depth)
{
	const char *name = (const char *)w->event.data.alias.anchor;
	const struct dom *target = map_find_c(&w->anchors, name);
	if (!target)
		(void)err_set(&w->err, E_MALFORMED, "no anchor &%.80s ends before this alias",
			      name);
	else if (admit(w, target, depth))
		dom_replace(t, dom_copy(target));
}

static void read_scalar(struct yaml_walk *w, struct dom *t, bool is_key)
{
	struct str text =
		str_n((const char *)w->event.data.scalar.value, w->event.data.scalar.length);
	if (str_find(text, '\0') >= 0)
		(void)err_set(&w->err, E_MALFORMED, "a value cannot contain \\0");
	t->kind = DOM_TEXT;
	t->text = arena_str(t->arena, text);
	if (!is_key && w->event.data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
	    !cstr_eq(t->tag, YAML_STR_TAG))
		(w->as_python ? type_plain_as_python : type_plain)(t);
}

/* Reads the value that begins with the current event. Never NULL. */
static struct dom *read_value(struct yaml_walk *w, int depth, bool is_key)
{
	struct dom *t = dom_from(&w->place, DOM_NULL, NULL);
	if (!admit(w, t, depth))
		return t;
	if (w->event.type == YAML_ALIAS_EVENT) {
		read_alias(w, t, depth);
		return t;
	}
	/* The events of scalars, lists and maps all begin with these two. */
	const char *anchor = arena_strdup(t->arena, (const char *)w->event.data.scalar.anchor);
	t->tag = arena_strdup(t->arena, (const char *)w->event.data.scalar.tag);
	if (w->event.type == YAML_SCALAR_EVENT) {
		read_scalar(w, t, is_key);
	} else if (w->event.type == YAML_MAPPING_START_EVENT) {
		t->kind = DOM_MAP;
		read_members(w, t, depth + 1);
	} else {
		t->kind = DOM_LIST;
		while (advance(w, YAML_SEQUENCE_END_EVENT))
			dom_put(t, NULL, read_value(w, depth + 1, false));
	}
	if (anchor && !arena_full(t->arena))
		(void)map_put_c(&w->anchors, anchor,
				dom_copy(t)); /* `<<` takes the original apart */
	return t;
}

static struct dom *read_documents(struct yaml_walk *w)
{
	struct dom *documents = dom_from(&w->place, DOM_LIST, NULL);
	if (yaml_parser_initialize(&w->parser))
		yaml_parser_set_input_string(&w->parser,
					     (const unsigned char *)(w->text.p ? w->text.p : ""),
					     w->text.len);
	else
		(void)err_set(&w->err, E_IO, "no memory for YAML");
	while (advance(w, w->as_python && documents->first ? YAML_DOCUMENT_END_EVENT
							   : YAML_STREAM_END_EVENT))
		if (w->event.type == YAML_DOCUMENT_START_EVENT && advance(w, YAML_NO_EVENT))
			dom_put(documents, NULL, read_value(w, 0, false));
	yaml_parser_delete(&w->parser);
	map_fini(&w->anchors);
	return documents;
}

struct dom *yaml_dom_read(struct arena *a, const char *file, struct str text, unsigned *out_line,
			  struct err *e)
{
	struct yaml_walk w = { .text = text, .place = { .arena = a, .file = file } };
	struct dom *documents = read_documents(&w);
	if (w.err.code == 0)
		return documents;
	*out_line = w.place.line;
	*e = w.err;
	return NULL;
}

int yaml_read(struct str text, yyjson_doc **out, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf json = BUF_INIT;
	struct yaml_walk w = { .text = text, .place = { .arena = &a }, .as_python = true };
	const struct dom *first = read_documents(&w)->first;
	if (w.err.code != 0)
		return err_set(e, w.err.code, "line %u: %s", w.place.line, w.err.text);
	dom_write_json(first ? first : dom_from(&w.place, DOM_MAP, NULL), &json);
	return json_parse(buf_cstr(&json), json.len, out, e);
}

/* ---- writing ---- */

/* Quotes all that any version of YAML might take for something else. */
static void write_text(const char *text, struct buf *out)
{
	static const char *const typed[] = { "null", "true", "false", "yes", "no",
					     "on",   "off",  "y",     "n" };
	bool plain = isalpha((unsigned char)text[0]) || text[0] == '/';
	for (const char *p = text; plain && *p; p++)
		plain = isalnum((unsigned char)*p) || strchr("_-./@=", *p) || (*p == ':' && p[1]);
	for (size_t i = 0; i < ARRAY_LEN(typed); i++)
		plain &= !str_ieq(str_of(text), str_of(typed[i]));
	if (plain)
		buf_puts(out, text);
	else
		buf_json_cstr(out, text);
}

/* Whether a block after `|` is read as exactly this text. */
static bool suits_block(const char *text)
{
	for (const unsigned char *p = (const unsigned char *)text; *p; p++)
		if (*p != '\n' && (*p < ' ' || *p > '~'))
			return false;
	return !strchr(" \n", text[0]) && str_ends(str_of(text), STR("\n")) &&
	       !str_ends(str_of(text), STR("\n\n"));
}

static void write_lines(const char *text, int indent, struct buf *out)
{
	buf_putc(out, '|');
	for (struct str rest = str_of(text); rest.len > 0;) {
		const struct str line = str_cut(&rest, '\n');
		buf_printf(out, "\n%*s" STR_FMT, line.len > 0 ? indent : 0, "", STR_ARG(line));
	}
}

/* The first line is indented already. */
static void write_block(const struct dom *t, int indent, bool with_tags, struct buf *out)
{
	if (!t->first) {
		if (t->kind == DOM_TEXT && with_tags && t->key && suits_block(t->text))
			write_lines(t->text, indent, out);
		else if (t->kind == DOM_TEXT)
			write_text(t->text, out);
		else
			dom_write_json(t, out);
		buf_putc(out, '\n');
	}
	dom_each(t, child) {
		buf_printf(out, "%*s", child == t->first ? 0 : indent, "");
		if (child->key)
			write_text(child->key, out);
		const bool has_tag = with_tags && child->tag && child->tag[0] == '!';
		buf_printf(out, "%s%s%s", child->key ? ":" : "-", has_tag ? " " : "",
			   has_tag ? child->tag : "");
		if ((child->key || has_tag) && child->first)
			buf_printf(out, "\n%*s", indent + 2, "");
		else
			buf_putc(out, ' ');
		write_block(child, indent + 2, with_tags, out);
	}
}

void yaml_dom_write(const struct dom *t, struct buf *out)
{
	write_block(t, 0, false, out);
}

void yaml_dom_write_tagged(const struct dom *t, struct buf *out)
{
	write_block(t, 0, true, out);
}
