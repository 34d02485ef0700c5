/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/load/canon.h"

#include <math.h>

#include "net/base/closest.h"
#include "net/base/map.h"
#include "net/base/parse.h"
#include "net/base/time.h"
#include "net/limits.h"
#include "roles/compose/load/keys.h"

#define RESET    "!reset"
#define OVERRIDE "!override"

struct canon {
	struct compose *compose;
	const char *directory;
	const struct dom *object; /* that has the current key */
};

/* ---- scalars: each returns the canonical text, or NULL if the value is invalid ---- */

typedef const char *spell_fn(const struct canon *n, const struct compose_key *k, struct dom *t);

static const char *spell_text(const struct canon *n UNUSED, const struct compose_key *k UNUSED,
			      struct dom *t)
{
	return t->text;
}

static const char *spell_choice(const struct canon *n UNUSED, const struct compose_key *k,
				struct dom *t)
{
	for (struct str rest = str_of(k->choices), choice; parse_item(&rest, &choice);)
		if (str_ieq(choice, str_of(t->text)))
			return arena_str(t->arena, choice);
	return NULL;
}

static const char *spell_bool(const struct canon *n UNUSED, const struct compose_key *k UNUSED,
			      struct dom *t)
{
	bool on;
	return !parse_bool(str_of(t->text), &on) ? NULL : on ? "true" : "false";
}

static const char *spell_number(const struct canon *n UNUSED, const struct compose_key *k,
				struct dom *t)
{
	int64_t whole;
	double real;
	if (str_i64(str_of(t->text), &whole))
		return arena_printf(t->arena, "%lld", (long long)whole);
	if (k->type == AS_NUMBER && str_f64(str_of(t->text), &real) && isfinite(real))
		return arena_printf(t->arena, "%g", real);
	return NULL;
}

static const char *spell_bytes(const struct canon *n UNUSED, const struct compose_key *k UNUSED,
			       struct dom *t)
{
	int64_t bytes = -1;
	if (!cstr_eq(t->text, "-1") && !parse_size(str_of(t->text), &bytes))
		return NULL;
	return arena_printf(t->arena, "%lld", (long long)bytes);
}

static const char *spell_duration(const struct canon *n UNUSED, const struct compose_key *k UNUSED,
				  struct dom *t)
{
	int64_t us;
	if (!time_parse_duration(str_of(t->text), &us))
		return NULL;
	double seconds = (double)(us % MINUTE) / SEC;
	if (us >= HOUR)
		return arena_printf(t->arena, "%lldh%lldm%.8gs", us / HOUR, us % HOUR / MINUTE,
				    seconds);
	if (us >= MINUTE)
		return arena_printf(t->arena, "%lldm%.8gs", us / MINUTE, seconds);
	if (us > 0 && us < SEC)
		return arena_printf(t->arena, "%gms", (double)us / MSEC);
	return arena_printf(t->arena, "%.8gs", seconds);
}

static const char *spell_mode(const struct canon *n UNUSED, const struct compose_key *k UNUSED,
			      struct dom *t)
{
	char *end;
	unsigned long mode = strtoul(t->text, &end, t->kind == DOM_NUMBER ? 10 : 8);
	return *end || mode > 07777 ? NULL : arena_printf(t->arena, "0%lo", mode);
}

static bool is_remote(const char *path)
{
	return strstr(path, "://") || cstr_starts(path, "git@") || cstr_starts(path, "service:");
}

static const char *spell_path(const struct canon *n, const struct compose_key *k, struct dom *t)
{
	struct compose *c = n->compose;
	if (k->type == AS_SOURCE && !str_ieq(str_of(dom_text(n->object, "type", "")), STR("bind")))
		return t->text;
	if (t->text[0] == '/' || is_remote(t->text))
		return t->text;
	char *path = arena_strdup(t->arena, t->text);
	for (char *p = path; (p = strchr(p, '\\'));)
		*p = '/'; /* written on Windows */
	if (path[0] == '~') {
		compose_ask(c, "HOME", true);
		path = arena_printf(t->arena, "%s/%s", dom_text(c->variables, "HOME", "~"),
				    path + 1);
	}
	t->marks |= COMPOSE_LOCAL | (t->text[0] == '~' ? COMPOSE_HOME : 0);
	return compose_path(c, n->directory, path);
}

static const char *spell_target(const struct canon *n, const struct compose_key *k UNUSED,
				struct dom *t)
{
	return t->text[0] == '/' ? compose_path(n->compose, "/", t->text) : t->text;
}

/* clang-format off */
static const struct {
	spell_fn *spell;
	enum dom_kind kind;
	const char *zero, *expected;
} types[] = {
	[AS_TEXT]     = { spell_text,     DOM_TEXT,   "",      "text" },
	[AS_CHOICE]   = { spell_choice,   DOM_TEXT,   "",      "one of " },
	[AS_BOOL]     = { spell_bool,     DOM_BOOL,   "false", "true or false" },
	[AS_INT]      = { spell_number,   DOM_NUMBER, "0",     "a whole number" },
	[AS_NUMBER]   = { spell_number,   DOM_NUMBER, "0",     "a number such as 0.5" },
	[AS_BYTES]    = { spell_bytes,    DOM_TEXT,   "0",     "a size such as 512m" },
	[AS_DURATION] = { spell_duration, DOM_TEXT,   "0s",    "a duration such as 1m30s" },
	[AS_MODE]     = { spell_mode,     DOM_TEXT,   "",      "a mode such as 0440" },
	[AS_PATH]     = { spell_path,     DOM_TEXT,   "",      "a path" },
	[AS_SOURCE]   = { spell_path,     DOM_TEXT,   "",      "a path or a volume's name" },
	[AS_TARGET]   = { spell_target,   DOM_TEXT,   "",      "a path" },
	[AS_OBJECT]   = { NULL,           DOM_MAP,    "",      "a map of keys and values" },
	[AS_ANY]      = { NULL,           DOM_NULL,   "",      NULL },
};
/* clang-format on */

/* ---- reading ---- */

static void read_key(const struct canon *n, const struct compose_key *k, struct dom *t);

/* Makes `t` a list or map that holds what it was. */
static void wrap(struct dom *t, const char *key)
{
	struct dom *outer = dom_from(t, key ? DOM_MAP : DOM_LIST, NULL);
	outer->tag = t->tag;
	dom_put(outer, key, dom_from(t, t->kind, t->text));
	dom_replace(t, outer);
}

static void refuse_unknown(struct compose *c, const struct compose_key *of, const struct dom *t)
{
	struct closest near = { .to = str_of(t->key) };
	for (const struct compose_key *k = of->members; k->name; k++)
		closest_try(&near, k->name);
	if (near.word)
		compose_fail(c, t, "'%.80s' is not a key of %s; did you mean '%s'?", t->key,
			     of->name, near.word);
	else
		compose_fail(c, t,
			     "'%.80s' is not a key of %s; check its indentation, or remove it",
			     t->key, of->name);
}

static void read_object(const struct canon *outer, const struct compose_key *of, struct dom *t)
{
	const struct canon n = { outer->compose, outer->directory, t };
	dom_each(t, member) {
		const struct compose_key *k = of->members;
		while (k->name && !cstr_eq(k->name, member->key))
			k++;
		if (k->name)
			read_key(&n, k, member);
		else if (!cstr_starts(member->key, "x-") || cstr_eq(member->key, "x-dcos"))
			refuse_unknown(n.compose, of, member);
		else if (of != &compose_file_key)
			dom_remove(t, member); /* another tool's extension */
	}
}

static void read_value(const struct canon *n, const struct compose_key *k, struct dom *t)
{
	if (t->text && (k->is & IS_SHORT))
		wrap(t, k->members[0].name);
	if (k->members && t->kind == DOM_MAP) {
		read_object(n, k, t);
		return;
	}
	const char *text = t->text && types[k->type].spell ? types[k->type].spell(n, k, t) : NULL;
	if (!text) {
		compose_fail(n->compose, t, "%s%s must be %s%s",
			     k->is & (IS_LIST | IS_NAMED) ? "each entry of " : "", k->name,
			     types[k->type].expected, k->choices ? k->choices : "");
		return;
	}
	t->text = text;
	t->kind = types[k->type].kind;
}

/* `networks: [a, b]` means `networks: {a: , b: }`. */
static void read_items(const struct canon *n, const struct compose_key *k, struct dom *t)
{
	if (k->is & IS_NAMED)
		short_form_variables(n->compose, t);
	else if (t->text && !k->expand)
		wrap(t, NULL);
	if (t->kind != (k->is & IS_NAMED ? DOM_MAP : DOM_LIST)) {
		compose_fail(n->compose, t, "%s must be %s", k->name,
			     k->is & IS_NAMED ? "a map of names, each followed by ': '"
					      : "a list, with '- ' before each item");
		return;
	}
	dom_each(t, item) {
		if (cstr_eq(item->tag, RESET) || !compose_fits(n->compose))
			continue;
		if (k->is & IS_EACH)
			k->expand(n->compose, item);
		if (item->kind != DOM_NULL || (k->is & IS_LIST) || k->type == AS_INT)
			read_value(n, k, item);
		else if (k->type == AS_TEXT)
			item->tag = OVERRIDE; /* a variable loses its value */
	}
}

static void read_key(const struct canon *n, const struct compose_key *k, struct dom *t)
{
	if (cstr_eq(t->tag, RESET))
		return;
	if (k->is & IS_WHOLE)
		t->tag = OVERRIDE;
	if (t->kind == DOM_NULL || k->type == AS_ANY)
		return;
	if (k->expand && !(k->is & IS_EACH))
		k->expand(n->compose, t);
	if (k->is & (IS_LIST | IS_NAMED))
		read_items(n, k, t);
	else
		read_value(n, k, t);
}

/* Empties what is !reset, so that no later step meets an unchecked value. */
static void read_tags(struct compose *c, struct dom *t)
{
	if (cstr_eq(t->tag, RESET)) {
		dom_replace(t, dom_from(t, DOM_NULL, NULL));
		t->tag = RESET;
	} else if (t->tag && t->tag[0] == '!' && !cstr_eq(t->tag, OVERRIDE)) {
		compose_fail(c, t,
			     "the only tags are !reset and !override; put a value that begins with "
			     "'!' into quotes");
	}
	dom_each(t, child)
		read_tags(c, child);
}

void canon_read(struct compose *c, struct dom *file, const char *directory)
{
	read_tags(c, file);
	read_value(&(struct canon){ c, directory, NULL }, &compose_file_key, file);
}

/* ---- merging ---- */

void canon_merge(struct dom *base, struct dom *over)
{
	bool forced = cstr_eq(over->tag, RESET) || cstr_eq(over->tag, OVERRIDE);
	if (over->kind == DOM_NULL && !forced)
		return;
	if (forced || over->text || over->kind != base->kind) {
		dom_replace(base, over);
		return;
	}
	dom_each(over, child) {
		struct dom *old = dom_find(base, child->key);
		if (old)
			canon_merge(old, child);
		else
			dom_put(base, child->key, child);
	}
}

/* ---- finishing ---- */

static void write_identity(const struct compose_key *of, const struct dom *item, struct buf *out)
{
	for (const struct compose_key *k = of->members; k && k->name; k++)
		if ((k->is & IS_IDENTITY) && dom_find(item, k->name))
			buf_printf(out, "%s=%s\n", k->name, dom_text(item, k->name, ""));
	if (out->len == 0)
		dom_write_json(item, out);
}

static void remove_repeated(const struct compose_key *k, struct dom *list)
{
	struct dom *kept = dom_from(list, DOM_LIST, NULL);
	struct map seen = { 0 };
	dom_each(list, item) {
		AUTO_BUF struct buf identity = BUF_INIT;
		write_identity(k, item, &identity);
		struct dom *earlier = map_find(&seen, buf_view(&identity));
		if (earlier)
			dom_replace(earlier, item);
		else
			(void)map_put(&seen, buf_view(&identity), dom_put(kept, NULL, item));
	}
	map_fini(&seen);
	dom_replace(list, kept);
}

static bool is_omitted(const struct compose_key *k, const struct dom *t)
{
	if (t->kind == DOM_NULL)
		return true;
	if (k->is & (IS_KEPT | IS_ALWAYS))
		return false;
	return t->text ? cstr_eq(t->text, types[k->type].zero) : !t->first;
}

static void finish_object(struct compose *c, const struct compose_key *of, struct dom *object);

static void finish_key(struct compose *c, const struct compose_key *k, struct dom *t)
{
	if (!(k->is & (IS_LIST | IS_NAMED))) {
		finish_object(c, k, t);
		return;
	}
	dom_each(t, item)
		if (cstr_eq(item->tag, RESET))
			dom_remove(t, item);
		else
			finish_object(c, k, item);
	if (t->kind == DOM_LIST && !(k->is & IS_WHOLE))
		remove_repeated(k, t);
}

static void finish_object(struct compose *c, const struct compose_key *of, struct dom *object)
{
	for (const struct compose_key *k = of->members; object->kind == DOM_MAP && k && k->name;
	     k++) {
		struct dom *t = dom_find(object, k->name);
		if (t)
			finish_key(c, k, t);
		if (t && !is_omitted(k, t))
			continue;
		dom_remove(object, t);
		if (k->fallback)
			dom_put(object, k->name,
				dom_from(object, types[k->type].kind, k->fallback));
		else if (k->is & IS_ALWAYS)
			dom_open(object, k->name, k->members ? DOM_MAP : DOM_NULL);
		else if (k->is & IS_REQUIRED)
			compose_fail(c, object, "this entry of %s needs a %s", of->name, k->name);
	}
}

void canon_finish(struct compose *c, struct dom *model)
{
	finish_object(c, &compose_file_key, model);
}
