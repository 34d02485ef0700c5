/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/load/changes.h"

#include "net/limits.h"
#include "net/yaml_dom.h"
#include "roles/compose/load/canon.h"
#include "roles/compose/load/variables.h"

/* Names may have dots, so the longest one that begins `path` is meant. */
static struct dom *child_at(const struct dom *parent, const char *path, const char **out_rest)
{
	struct dom *found = NULL;
	size_t len = 0;
	dom_each(parent, child) {
		const char *name = child->key ? child->key : dom_text(child, "target", "");
		if (strlen(name) > len && cstr_starts(path, name) &&
		    strchr(".", path[strlen(name)])) {
			found = child;
			len = strlen(name);
		}
	}
	*out_rest = path[len] ? path + len + 1 : NULL;
	return found;
}

void compose_changes_remove(struct dom *parent, const char *path)
{
	const char *rest;
	struct dom *child = child_at(parent, path, &rest);
	if (child && rest) {
		compose_changes_remove(child, rest);
		return;
	}
	for (; child && !rest; child = child_at(parent, path, &rest)) /* files may repeat a mount */
		dom_remove(parent, child);
}

static void remove_service(struct dom *services, const struct dom *service)
{
	dom_remove(services, service);
	dom_each(services, other) {
		struct dom *needed = dom_find(other, "depends_on");
		dom_remove(needed, dom_find(needed, service->key));
		dom_each(dom_find(other, "links"), link) { /* SERVICE[:ALIAS] */
			struct str alias = str_of(link->text);
			if (str_eq_c(str_cut(&alias, ':'), service->key))
				dom_remove(dom_find(other, "links"), link);
		}
	}
}

void compose_changes_prepare(struct compose *c, struct dom *model, struct dom *file,
			     bool is_production)
{
	struct dom *known = dom_find(model, "services"), *services = dom_find(file, "services");
	dom_each(services, service) {
		struct dom *base = dom_find(known, service->key),
			   *own = dom_find(service, "x-dcos");
		dom_each(dom_find(own, "remove"), path)
			compose_changes_remove(base, dom_text(path, "", ""));
		dom_remove(own, dom_find(own, "remove"));
		if (!is_production)
			continue;
		if (base && cstr_eq(service->tag, "!reset"))
			remove_service(known, base);
		if (base || dom_find(service, "image") || dom_find(service, "build"))
			continue;
		compose_warn(
			c, service,
			"%.80s is no service of the repository's files, and is left out; give it "
			"an image or a build, or remove it from the production file",
			service->key);
		dom_remove(services, service);
	}
}

static void merge_value(struct compose *c, const char *service, const char *path, struct str text)
{
	struct err e = { 0 };
	struct dom *value = dom_first(yaml_dom_read(&c->arena, NULL, text, &(unsigned){ 0 }, &e));
	if (!value) {
		compose_fail(c, NULL, "a value of --set for %s is not YAML: %s", service, e.text);
		return;
	}
	struct dom *file = dom_new(&c->arena, DOM_MAP),
		   *parent = dom_open(file, "services", DOM_MAP);
	const char *key = service;
	const bool is_mount = path && cstr_starts(path, "volumes./");
	struct str rest = str_of(is_mount ? "volumes" : path);
	for (int depth = 0; rest.p && depth < LIMIT_YAML_DEPTH; depth++) {
		parent = dom_open(parent, key, DOM_MAP);
		key = arena_str(&c->arena, str_cut(&rest, '.'));
	}
	if (is_mount)
		dom_put(dom_open(parent, key, DOM_LIST), NULL, dom_copy(value));
	else
		dom_put(parent, key, dom_copy(value));
	variables_expand(c, &(struct variables){ c->variables, NULL }, file);
	canon_read(c, file, c->directory);
	if (!c->failed)
		canon_merge(c->model, file);
}

/* `key` is SECTION.NAME. */
static void declare_entry(struct compose *c, const char *key)
{
	struct dom *file = dom_new(&c->arena, DOM_MAP);
	struct str name = str_of(key);
	const char *section = arena_str(&c->arena, str_cut(&name, '.'));
	(void)dom_open(dom_open(file, section, DOM_MAP), name.p, DOM_MAP);
	canon_read(c, file, c->directory);
	if (!c->failed)
		canon_merge(c->model, file);
}

void compose_changes_apply(struct compose *c)
{
	struct dom *services = dom_find(c->model, "services");
	struct str lines = str_of(dom_text(c->variables, COMPOSE_CHANGES_VARIABLE, ""));
	while (lines.len > 0 && !c->failed && compose_fits(c)) {
		struct str value = str_cut(&lines, '\n');
		const char *key = arena_str(&c->arena, str_cut(&value, '=')), *path;
		struct dom *service = child_at(services, key, &path);
		const bool is_entry = cstr_starts(key, "volumes.") || cstr_starts(key, "networks.");
		if (!service && is_entry && value.len == 0)
			compose_changes_remove(c->model, key);
		else if (!service && is_entry && str_eq_c(value, "{}"))
			declare_entry(c, key);
		else if (!service && !strchr(key, '.') && str_starts(value, STR("{")))
			merge_value(c, key, NULL, value);
		else if (!service)
			compose_warn(c, NULL,
				     "--set %.200s names no service of the files; drop the setting "
				     "by giving that key without '='",
				     key);
		else if (value.len > 0)
			merge_value(c, service->key, path, value);
		else if (path)
			compose_changes_remove(service, path);
		else
			remove_service(services, service);
	}
}
