/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/load/override.h"

#include "net/limits.h"
#include "net/yaml_dom.h"
#include "roles/compose/load/changes.h"
#include "roles/compose/load/keys.h"

#define RESET    "!reset"
#define OVERRIDE "!override"

static const struct compose_key unknown_key = { .type = AS_ANY };

static const struct compose_key *member_of(const struct compose_key *of, struct str name)
{
	for (const struct compose_key *k = of->members; k && k->name; k++)
		if (str_eq_c(name, k->name))
			return k;
	return &unknown_key;
}

static bool is_same(const struct dom *a, const struct dom *b)
{
	if (!b || a->kind != b->kind || a->count != b->count || !cstr_eq(a->text, b->text))
		return false;
	for (a = a->first, b = b->first; a; a = a->next, b = b->next)
		if (!cstr_eq(a->key, b->key) || !is_same(a, b))
			return false;
	return true;
}

static struct dom *find_item(const struct dom *list, const struct dom *wanted)
{
	dom_each(list, item)
		if (wanted->text ? cstr_eq(item->text, wanted->text) : is_same(item, wanted))
			return item;
	return NULL;
}

/* ---- merging ---- */

static void lengthen(struct compose *c, const struct compose_key *k, struct dom *t)
{
	const char *tag = t->tag;
	if (k->is & IS_NAMED) {
		short_form_variables(c, t);
	} else if (t->text && (k->is & (IS_LIST | IS_SHORT))) {
		struct dom *inner = dom_from(t, t->kind, t->text);
		dom_replace(t, dom_from(t, k->is & IS_LIST ? DOM_LIST : DOM_MAP, NULL));
		dom_put(t, k->is & IS_LIST ? NULL : k->members[0].name, inner);
	}
	t->tag = tag;
}

static void merge(struct compose *c, const struct compose_key *k, struct dom *base,
		  struct dom *over)
{
	const struct compose_key of_items = { .type = k->type, .members = k->members };
	if (cstr_eq(base->tag, RESET) && !over->tag)
		over->tag = OVERRIDE;
	const bool replaces = over->tag || (k->is & IS_WHOLE);
	if (!replaces) {
		lengthen(c, k, base);
		lengthen(c, k, over);
	}
	if (replaces || over->text || over->kind != base->kind) {
		dom_replace(base, over);
		return;
	}
	dom_each(over, child) {
		struct dom *old = child->key ? dom_find(base, child->key) : find_item(base, child);
		if (!old)
			dom_put(base, child->key, child);
		else if (child->key)
			merge(c, k->is & IS_NAMED ? &of_items : member_of(k, str_of(child->key)),
			      old, child);
	}
}

void override_merge(struct compose *c, struct dom *file, struct dom *more)
{
	if (more)
		merge(c, &compose_file_key, file, more);
}

/* ---- a line of --set ---- */

/* A name may have dots, so it ends before the first word that is a key. *out_rest may get NULL. */
static const char *cut_name(struct compose *c, const struct compose_key *section, const char *path,
			    const char **out_rest)
{
	const char *dot = strchr(path, '.');
	while (dot && !member_of(section, str_n(dot + 1, strcspn(dot + 1, ".")))->name)
		dot = strchr(dot + 1, '.');
	*out_rest = dot ? dot + 1 : NULL;
	return dot ? arena_str(&c->arena, str_n(path, (size_t)(dot - path))) : path;
}

static void put_at(struct dom *parent, const char *name, const char *path, struct dom *value)
{
	struct str rest = str_of(path);
	for (int depth = 0; rest.p && depth < LIMIT_YAML_DEPTH; depth++) {
		parent = dom_open(parent, name, DOM_MAP);
		name = arena_str(parent->arena, str_cut(&rest, '.'));
	}
	dom_put(parent, name, value);
}

static struct dom *list_of(struct dom *item)
{
	struct dom *list = dom_new(item->arena, DOM_LIST);
	dom_put(list, NULL, item);
	return list;
}

/* Removes what the file itself has there. */
static void remove_own(struct compose *c, const struct compose_key *section, struct dom *entries,
		       const char *name, const char *path)
{
	struct dom *entry = dom_find(entries, name);
	if (!path) {
		dom_remove(entries, entry);
		dom_each(entries, other)
			dom_each(dom_find(other, "depends_on"), on)
				if (cstr_eq(on->key ? on->key : on->text, name))
					dom_remove(dom_find(other, "depends_on"), on);
		return;
	}
	const struct compose_key *k = section;
	struct dom *t = entry;
	for (struct str rest = str_of(path); t && str_find(rest, '.') >= 0;) {
		k = member_of(k, str_cut(&rest, '.'));
		t = dom_find(t, k->name);
		if (t)
			lengthen(c, k, t);
		dom_each(dom_is(t, DOM_LIST) ? t : NULL, item) { /* [SOURCE:]TARGET[:MODE] */
			struct str mode = str_of(item->text), source = str_cut(&mode, ':');
			if (item->text && str_eq(mode.p ? str_cut(&mode, ':') : source, rest))
				dom_remove(t, item);
		}
	}
	compose_changes_remove(entry, path);
}

static void put_removal(struct dom *entries, const char *name, const char *path)
{
	struct dom *reset = dom_new(entries->arena, DOM_NULL);
	reset->tag = RESET;
	if (path && strchr(path, '.') && cstr_eq(entries->key, "services"))
		put_at(entries, name, "x-dcos.remove", list_of(dom_from(entries, DOM_TEXT, path)));
	else
		put_at(entries, name, path, reset);
}

static void put_value(struct compose *c, struct dom *services, const char *name, const char *path,
		      const char *text)
{
	struct err e = { 0 };
	struct dom *value =
		dom_first(yaml_dom_read(&c->arena, NULL, str_of(text), &(unsigned){ 0 }, &e));
	if (!value)
		compose_fail(c, NULL, "a value of --set for %s is not YAML: %s", name, e.text);
	else if (path && cstr_starts(path, "volumes./"))
		put_at(services, name, "volumes", list_of(dom_copy(value)));
	else
		put_at(services, name, path, dom_copy(value));
}

void override_set(struct compose *c, struct dom *file, bool is_whole, const char *key,
		  const char *value)
{
	const bool is_entry = (!value[0] || cstr_eq(value, "{}")) &&
			      (cstr_starts(key, "volumes.") || cstr_starts(key, "networks.")) &&
			      (!value[0] || strchr(key, '.') == strrchr(key, '.'));
	struct str rest = str_of(key);
	const struct compose_key *section =
		member_of(&compose_file_key, is_entry ? str_cut(&rest, '.') : STR("services"));
	const char *path, *name = cut_name(c, section, rest.p, &path);
	struct dom *more = dom_new(&c->arena, DOM_MAP), *own = dom_find(file, section->name);
	if (!compose_fits(c) || (dom_find(own, name) && cstr_eq(dom_find(own, name)->tag, RESET)))
		return;
	if (value[0])
		put_value(c, dom_open(more, section->name, DOM_MAP), name, path, value);
	else
		remove_own(c, section, own, name, path);
	if (!value[0] && !is_whole)
		put_removal(dom_open(more, section->name, DOM_MAP), name, path);
	override_merge(c, file, more);
}

/* ---- differences ---- */

static bool is_command(const struct dom *list)
{
	return cstr_eq(list->key, "command") || cstr_eq(list->key, "entrypoint") ||
	       cstr_eq(list->key, "test");
}

struct dom *override_difference(const struct dom *a, const struct dom *b)
{
	if (!b || a->kind != b->kind || a->text || is_command(a))
		return is_same(a, b) ? NULL : dom_copy(a);
	struct dom *part = dom_new(a->arena, a->kind);
	dom_each(a, child) {
		struct dom *own = override_difference(child, child->key ? dom_find(b, child->key)
									: find_item(b, child));
		if (own)
			dom_put(part, child->key, own);
	}
	return part->first ? part : NULL;
}

void override_subtract(struct dom *file, const struct dom *part)
{
	dom_each(part, child) {
		struct dom *own = child->key ? dom_find(file, child->key) : find_item(file, child);
		const bool has_parts = child->key && child->first && !is_command(child);
		if (own && has_parts)
			override_subtract(own, child);
		if (own && (!has_parts || (own->kind == child->kind && !own->first)))
			dom_remove(file, own);
	}
}
