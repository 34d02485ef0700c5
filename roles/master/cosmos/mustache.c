/* SPDX-License-Identifier: Apache-2.0 */
/* See mustache.h. Single pass; hidden sections are also walked, to find their end. */
#include "roles/master/cosmos/mustache.h"

#include <math.h>
#include <stdio.h>

#define DEPTH_MAX 32                     /* nested sections */
#define DELIMITER_MAX 8                  /* bytes */
#define PASSED_MAX ((size_t)(64 * MIB))  /* template bytes read, including repetitions */

struct frame {
	yyjson_val *v;
	const struct frame *up;          /* enclosing scope */
	bool of_list;                    /* v is an element of a list */
};

struct delimiters {
	struct str open, close;
};

struct template_walk {
	struct str text;
	struct delimiters delimiters;
	size_t at;
	struct buf *out;
	struct err *e;
	int depth;
	size_t passed;
	size_t scanned;                  /* output bytes scanned by in_json_string */
	bool in_string;                  /* state at `scanned` */
};

struct tag {
	char kind;                       /* 'v'alue, '#', '^', '/', '!', '='; 0: end of text */
	struct str name;
};

/* ---- reading ---- */

static int broken(struct template_walk *w, const char *what, struct str name)
{
	size_t line = 1;
	for (size_t i = 0; i < w->at; i++)
		line += w->text.p[i] == '\n';
	return err_set(w->e, E_MALFORMED, "template, line %zu: %s '" STR_FMT "'", line, what, STR_ARG(name));
}

static ssize_t find(struct str s, struct str what)
{
	const char *p = memmem(s.p, s.len, what.p, what.len);
	return p ? p - s.p : -1;
}

/* Parses the "<% %>" of a tag {{=<% %>=}}. */
static int set_delimiters(struct template_walk *w, struct str both)
{
	struct str close = both, open = str_cut(&close, ' ');
	if (close.p)
		close = str_trim(close);
	if (close.len == 0 || open.len > DELIMITER_MAX || close.len > DELIMITER_MAX)
		return broken(w, "invalid delimiters", both);
	w->delimiters = (struct delimiters){ open, close };
	return 0;
}

/* Parses the tag that starts at w->at. */
static int read_tag(struct template_walk *w, struct tag *out)
{
	struct str whole = str_from(w->text, w->at), rest = str_from(whole, w->delimiters.open.len);
	bool triple = str_starts(rest, STR("{")), change = str_starts(rest, STR("="));
	char closing[DELIMITER_MAX + 2];
	(void)snprintf(closing, sizeof(closing), "%s" STR_FMT, triple ? "}" : change ? "=" : "",
		       STR_ARG(w->delimiters.close));
	rest = str_from(rest, triple || change ? 1 : 0);
	ssize_t end = find(rest, str_of(closing));
	if (end < 0)
		return broken(w, "unterminated tag", str_head(whole, MIN(whole.len, (size_t)32)));
	struct str name = str_trim(str_head(rest, (size_t)end));
	whole.len -= rest.len - (size_t)end - strlen(closing);
	w->at += whole.len;
	*out = (struct tag){ .kind = change ? '=' : 'v', .name = name };
	if (change)
		return set_delimiters(w, name);
	if (!triple && name.len > 0 && name.p[0] && strchr("#^/!&>", name.p[0])) {
		out->kind = name.p[0] == '&' ? 'v' : name.p[0];
		out->name = str_trim(str_from(name, 1));
	}
	if (out->kind == '>')
		return broken(w, "a package cannot include another template:", whole);
	return out->name.len > 0 || out->kind == '!' ? 0 : broken(w, "missing name in", whole);
}

/* Consumes the text up to the next tag, copying it if `show`, and parses that tag. */
static int next_tag(struct template_walk *w, bool show, struct tag *out)
{
	struct str rest = str_from(w->text, w->at);
	ssize_t open = find(rest, w->delimiters.open);
	size_t len = open < 0 ? rest.len : (size_t)open;
	if (show)
		buf_str(w->out, str_head(rest, len));
	w->at += len;
	*out = (struct tag){ .kind = 0 };
	return open < 0 ? 0 : read_tag(w, out);
}

/* ---- values ---- */

/* mustache.java calls Java's methods. Templates of the Universe use one: {{^list.isEmpty}}. */
static yyjson_val *member(yyjson_val *v, struct str name)
{
	static yyjson_val yes = { .tag = YYJSON_TYPE_BOOL | YYJSON_SUBTYPE_TRUE };
	static yyjson_val no = { .tag = YYJSON_TYPE_BOOL | YYJSON_SUBTYPE_FALSE };
	if ((yyjson_is_arr(v) || yyjson_is_str(v)) && str_eq(name, STR("isEmpty")))
		return yyjson_get_len(v) == 0 ? &yes : &no;
	return yyjson_obj_getn(v, name.p, name.len);
}

/* As in mustache.java, a key that contains dots comes before a path of the same name. */
static yyjson_val *look_up(const struct frame *f, struct str name)
{
	if (str_eq(name, STR(".")))
		return f->v;
	struct str whole = name, first = str_cut(&name, '.');
	yyjson_val *v = NULL;
	for (; f && !v; f = f->up) {
		if ((v = yyjson_obj_getn(f->v, whole.p, whole.len)))
			return v;
		v = yyjson_obj_getn(f->v, first.p, first.len);
	}
	while (v && name.p)
		v = member(v, str_cut(&name, '.'));
	return v;
}

static bool is_true(yyjson_val *v)
{
	return v && !yyjson_is_null(v) && !yyjson_is_false(v) && !(yyjson_is_str(v) && yyjson_get_len(v) == 0) &&
	       !(yyjson_is_arr(v) && yyjson_arr_size(v) == 0);
}

static void insert_string(struct buf *out, yyjson_val *v)
{
	AUTO_BUF struct buf quoted = BUF_INIT;
	buf_json_str(&quoted, str_n(yyjson_get_str(v), yyjson_get_len(v)));
	buf_append(out, quoted.data + 1, quoted.len - 2);
}

static void insert(struct buf *out, yyjson_val *v)
{
	if (!v || yyjson_is_null(v))
		return;
	if (yyjson_is_str(v))
		insert_string(out, v);
	else if (yyjson_is_real(v) && yyjson_get_real(v) == trunc(yyjson_get_real(v)) && fabs(yyjson_get_real(v)) < 1e15)
		buf_printf(out, "%.0f", yyjson_get_real(v));
	else
		json_write(out, v, false);
}

/* Whether the output so far ends inside a JSON string. */
static bool in_json_string(struct template_walk *w)
{
	for (; w->scanned < w->out->len; w->scanned++) {
		if (w->out->data[w->scanned] == '\\')
			w->scanned++;
		else if (w->out->data[w->scanned] == '"')
			w->in_string = !w->in_string;
	}
	return w->in_string;
}

/* Cosmos quotes the strings of a list. Inside a JSON string, the quotes are omitted. */
static void insert_named(struct template_walk *w, const struct frame *f, struct str name)
{
	yyjson_val *v = look_up(f, name);
	if (f->of_list && v == f->v && yyjson_is_str(v) && !in_json_string(w))
		json_write(w->out, v, false);
	else
		insert(w->out, v);
}

/* ---- the walk ---- */

static int walk_body(struct template_walk *w, const struct frame *f, struct str section, bool show);

/*
 * Handles {{#asJson}}NAME{{/asJson}}: the option NAME is a string of JSON, inserted verbatim. As in
 * Cosmos, any other value yields "null".
 */
static int insert_json(struct template_walk *w, const struct frame *f, bool show)
{
	struct tag t;
	struct str rest = str_from(w->text, w->at);
	int rc = next_tag(w, false, &t);
	if (rc != 0 || t.kind != '/' || !str_eq(t.name, STR("asJson")))
		return rc != 0 ? rc : broken(w, "unclosed section", STR("asJson"));
	while (f->up)
		f = f->up;
	struct str name = str_trim(str_head(rest, (size_t)find(rest, w->delimiters.open)));
	const char *text = yyjson_get_str(yyjson_obj_getn(f->v, name.p, name.len));
	if (show)
		buf_puts(w->out, text ? text : "null");
	return 0;
}

/* Renders a section's body once per list element, or once for any other true value. */
static int walk_section(struct template_walk *w, const struct frame *f, struct str name, bool inverted, bool show)
{
	yyjson_val *v = show ? look_up(f, name) : NULL, *element;
	yyjson_arr_iter it;
	struct delimiters outer = w->delimiters;
	size_t begin = w->at;
	int rc = 0;
	if (!inverted && str_eq(name, STR("asJson")))
		return insert_json(w, f, show);
	if (++w->depth > DEPTH_MAX)
		return err_set(w->e, E_TOOBIG, "the template's sections are nested more than %d deep", DEPTH_MAX);
	if (inverted || !is_true(v)) {
		rc = walk_body(w, f, name, show && inverted && !is_true(v));
	} else if (yyjson_is_arr(v)) {
		yyjson_arr_iter_init(v, &it);
		while (rc == 0 && (element = yyjson_arr_iter_next(&it))) {
			w->at = begin;
			w->delimiters = outer;
			rc = walk_body(w, &(struct frame){ element, f, true }, name, true);
		}
	} else {
		rc = walk_body(w, &(struct frame){ v, f, false }, name, true);
	}
	w->delimiters = outer;           /* as in mustache.java, a change ends with its section */
	w->depth--;
	return rc;
}

/* Renders up to the section's closing tag, or to the end of the text if section.p is NULL. */
static int walk_body(struct template_walk *w, const struct frame *f, struct str section, bool show)
{
	struct tag t;
	for (;;) {
		size_t begin = w->at;
		int rc = next_tag(w, show, &t);
		w->passed += w->at - begin;
		if (rc == 0 && w->passed > PASSED_MAX)
			rc = err_set(w->e, E_TOOBIG, "lists in the options repeat the template's sections too often");
		if (rc == 0 && !buf_ok(w->out))
			rc = err_set(w->e, E_TOOBIG,
				     "the rendered template is larger than %zu bytes", w->out->max);
		if (rc != 0)
			return rc;
		switch (t.kind) {
		case 0:
			return section.p ? broken(w, "unclosed section", section) : 0;
		case '/':
			return section.p && str_eq(section, t.name)
				       ? 0
				       : broken(w, "unmatched closing tag", t.name);
		case '#':
		case '^':
			rc = walk_section(w, f, t.name, t.kind == '^', show);
			if (rc != 0)
				return rc;
			break;
		case 'v':
			if (show)
				insert_named(w, f, t.name);
			break;
		default:
			break;               /* a comment, or new delimiters */
		}
	}
}

int mustache_render(struct str template, yyjson_val *context, struct buf *out, struct err *e)
{
	struct template_walk w = { .text = template, .out = out, .e = e, .scanned = out->len,
				   .delimiters = { STR("{{"), STR("}}") } };
	return walk_body(&w, &(struct frame){ context, NULL, false }, str_n(NULL, 0), true);
}
