/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/load/variables.h"

#include <ctype.h>

#include "net/base/map.h"
#include "net/limits.h"

struct interpolation {
	struct compose *compose;
	const struct variables *variables;
	struct dom *value;
	struct buf out;
};

static const struct dom *find(const struct variables *v, const char *name)
{
	for (; v; v = v->then) {
		const struct dom *found = dom_find(v->map, name);
		if (found && found->text)
			return found;
	}
	return NULL;
}

const char *variables_find(const struct variables *v, const char *name)
{
	const struct dom *found = find(v, name);
	return found ? found->text : NULL;
}

unsigned variables_stored_marks(const char *name)
{
	const unsigned bit = map_hash(name, strlen(name)) % (32 - COMPOSE_FIRST_NAME_BIT);
	return COMPOSE_OF_STORED | 1u << (COMPOSE_FIRST_NAME_BIT + bit);
}

unsigned variables_marks(const struct variables *v, const char *name)
{
	const struct dom *found = find(v, name);
	const unsigned marks = found ? found->marks : 0;
	return COMPOSE_HIDDEN | (marks & COMPOSE_STORED ? variables_stored_marks(name) : 0) |
	       (marks & (COMPOSE_OF_STORED | ~0u << COMPOSE_FIRST_NAME_BIT));
}

static size_t name_length(struct str s)
{
	size_t n = 0;
	while (n < s.len && (s.p[n] == '_' || isalpha((unsigned char)s.p[n]) ||
			     (n > 0 && isdigit((unsigned char)s.p[n]))))
		n++;
	return n;
}

/* The index of the brace that closes the one at the start, or 0. */
static size_t closing_brace(struct str s)
{
	size_t open = 0, last = 0;
	for (size_t i = 0; i < s.len; i++) {
		open += s.p[i] == '{';
		if (s.p[i] != '}')
			continue;
		last = i;
		if (--open == 0)
			break;
	}
	return last;
}

static void note_unset(struct compose *c, const char *name, bool is_required)
{
	if (c->collects && c->unset->count < LIMIT_YAML_KEYS && !dom_true(c->unset, name))
		dom_put_bool(c->unset, arena_strdup(&c->arena, name), is_required);
}

static bool expand(struct interpolation *x, struct str text, int depth);

/* `inner` is NAME, or that with one of - + ? :- :+ :? and a text. False if it is neither. */
static bool substitute(struct interpolation *x, struct str inner, int depth)
{
	AUTO_FREE char *name = str_dup(str_head(inner, name_length(inner)));
	struct str rest = str_from(inner, strlen(name));
	const char *value = variables_find(x->variables, name);
	bool colon = rest.len > 1 && rest.p[0] == ':', set = value && (value[0] || !colon);
	int sign = rest.len > 0 ? rest.p[colon] : 0;
	if (!name[0] || (sign && !strchr("-+?", sign)) || depth > LIMIT_YAML_DEPTH)
		return false;
	compose_ask(x->compose, name, sign == '-' || sign == '+');
	rest = str_from(rest, sign ? 1 + colon : 0);

	if (sign == '+')
		return !set || expand(x, rest, depth + 1);
	if (set) {
		buf_puts(&x->out, value);
		x->value->marks |= value[0] ? variables_marks(x->variables, name) : 0;
	} else if (sign == '-') {
		if (str_eq_c(rest, "localhost")) /* a default for developers */
			note_unset(x->compose, name, false);
		return expand(x, rest, depth + 1);
	} else if (sign == '?') {
		note_unset(x->compose, name, true);
		compose_obstruct(
			x->compose, x->value, "the variable %s is required: " STR_FMT "%s", name,
			STR_ARG(rest),
			rest.len > 0 ? ""
				     : "set it in .env, or store it with `dcos compose env set`");
	} else {
		note_unset(x->compose, name, false);
		compose_warn(x->compose, x->value, "the variable %s is not set, so it is empty",
			     name);
	}
	return true;
}

static bool expand(struct interpolation *x, struct str text, int depth)
{
	while (buf_ok(&x->out)) {
		buf_str(&x->out, str_cut(&text, '$'));
		if (!text.p)
			break;
		size_t used = name_length(text);
		if (used > 0) {
			(void)substitute(x, str_head(text, used), 0); /* a bare name is valid */
		} else if (str_starts(text, STR("{"))) {
			used = closing_brace(text) + 1;
			if (used == 1 || !substitute(x, str_n(text.p + 1, used - 2), depth))
				return false;
		} else {
			buf_putc(&x->out, '$');
			used = str_starts(text, STR("$"));
		}
		text = str_from(text, used);
	}
	return true;
}

void variables_expand(struct compose *c, const struct variables *v, struct dom *t)
{
	dom_each(t, child)
		variables_expand(c, v, child);
	if (t->kind != DOM_TEXT || !strchr(t->text, '$') || !compose_fits(c))
		return;
	struct interpolation x = { c, v, t, { .max = LIMIT_YAML_BYTES } };
	if (!expand(&x, str_of(t->text), 0))
		compose_fail(c, t,
			     "this ${…} is not a variable such as ${NAME:-default}; write $$ for a "
			     "dollar sign");
	if (!buf_ok(&x.out))
		compose_fail(c, t, "this value expands to more than %lld MB",
			     LIMIT_YAML_BYTES / MIB);
	t->text = arena_str(&c->arena, buf_view(&x.out));
	buf_fini(&x.out);
}
