/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/load/load.h"

#include <ctype.h>

#include "net/limits.h"
#include "net/yaml_dom.h"
#include "roles/compose/load/canon.h"
#include "roles/compose/load/changes.h"
#include "roles/compose/load/env_file.h"
#include "roles/compose/load/model.h"

/* The project itself, or one that it includes. */
struct compose_scope {
	struct compose *compose;
	const char *directory;
	struct dom *variables;
	struct dom *services; /* those that it defines itself are the keys */
	int depth;
	struct compose_scope *next; /* all scopes, outer ones first */
};

/* ---- one file ---- */

/* Returns the documents of the file that `path` names, or NULL. */
static struct dom *parse(struct compose *c, const struct dom *path)
{
	struct dom place = { .file = path->text };
	struct err e = { 0 };
	struct str text;
	if (path->text[0] != '/')
		compose_fail(c, path,
			     "'%.200s' is not a local file; download it, and name the copy",
			     path->text);
	else if (compose_fits(c) &&
		 c->disk.read(c->disk.arg, &c->arena, path->text, &text, &e) != 0)
		compose_fail(c, path, "%s", e.text);
	if (c->failed)
		return NULL;
	struct dom *documents = yaml_dom_read(&c->arena, path->text, text, &place.line, &e);
	if (!documents)
		compose_fail(c, &place, "%s", e.text);
	else if (documents->count > LIMIT_YAML_DEPTH)
		compose_fail(c, &place, "the file has more than %d documents", LIMIT_YAML_DEPTH);
	return c->failed ? NULL : documents;
}

static void check_size(struct compose *c, const struct dom *model)
{
	const struct dom *services = dom_find(model, "services");
	if (services && services->count > LIMIT_COMPOSE_SERVICES)
		compose_fail(c, services, "the project has more than %d services; split it",
			     LIMIT_COMPOSE_SERVICES);
}

/* Returns the file's documents, canonical and merged. It is empty after a failure. */
static struct dom *read_file(const struct compose_scope *s, const struct dom *path,
			     const char *directory)
{
	struct compose *c = s->compose;
	struct dom *file = dom_new(&c->arena, DOM_MAP);
	dom_each(parse(c, path), document) {
		if (document->kind == DOM_NULL)
			continue;
		variables_expand(c, &(struct variables){ s->variables, NULL }, document);
		canon_read(c, document, directory);
		canon_merge(file, document);
		check_size(c, file);
	}
	return c->failed ? dom_new(&c->arena, DOM_MAP) : file;
}

static const char *production_path(const struct compose *c)
{
	return dom_text(c->variables, COMPOSE_PRODUCTION_VARIABLE, NULL);
}

static void extend(const struct compose_scope *s, const struct dom *file, struct dom *service,
		   int depth)
{
	struct compose *c = s->compose;
	const struct dom *extends = dom_find(service, "extends"), *path = dom_find(extends, "file");
	const char *name = dom_text(extends, "service", "");
	if (!dom_is(extends, DOM_MAP))
		return;
	if (dom_is(path, DOM_TEXT))
		file = read_file(s, path, compose_path(c, path->text, ".."));
	struct dom *base = dom_find(dom_find(file, "services"), name);
	if (c->failed)
		return;
	if (!base || depth > LIMIT_YAML_DEPTH) {
		compose_fail(c, extends, "%s extends '%.80s', which %s", service->key, name,
			     base ? "leads back to it" : "is not a service of that file");
		return;
	}
	extend(s, file, base, depth + 1);
	if (c->failed || !compose_fits(c))
		return;

	struct dom *merged = dom_copy(base);
	merged->file = service->file;
	merged->line = service->line;
	dom_remove(service, extends);
	/* Its !override is meant for the earlier files. Released projects rely on the other reading. */
	if (service->tag && cstr_eq(service->file, production_path(c))) {
		merged->tag = service->tag;
		service->tag = NULL;
	}
	canon_merge(merged, service);
	dom_replace(service, merged);
}

/* ---- several files ---- */

/* Adds the variables of `paths`, or else of the directory's .env, that are not set yet. */
static void read_dot_env(struct compose *c, const struct dom *paths, const char *directory,
			 struct dom *variables)
{
	struct dom *found = dom_new(&c->arena, DOM_MAP), *files = dom_new(&c->arena, DOM_LIST);
	const struct variables own = { found, NULL }, known = { variables, &own };
	dom_each(paths, path) {
		struct dom *file = dom_put(files, NULL, dom_from(path, DOM_MAP, NULL));
		dom_put_text(file, "path", path->text);
		dom_put_bool(file, "required", true);
	}
	if (!files->first)
		dom_put_text(dom_open(files, NULL, DOM_MAP), "path",
			     compose_path(c, directory, ".env"));
	dom_each(files, file)
		env_file_read(c, file, &known, found);
	dom_each(found, variable)
		if (!dom_find(variables, variable->key))
			dom_put(variables, variable->key, variable);
}

static struct dom *read_project(struct compose_scope *s, const struct dom *paths);

static void include(struct compose_scope *outer, const struct dom *entry, struct dom *model)
{
	struct compose *c = outer->compose;
	const struct dom *paths = dom_find(entry, "path");
	const char *first = dom_text(dom_first(paths), "", NULL);
	if (!first || outer->depth > LIMIT_YAML_DEPTH) {
		compose_fail(c, entry, "this include %s",
			     first ? "leads back to itself" : "needs a path");
		return;
	}
	struct compose_scope *s = arena_new(&c->arena, struct compose_scope);
	*s = *outer;
	outer->next = s;
	s->depth++;
	s->directory = compose_path(
		c, "/", dom_text(entry, "project_directory", compose_path(c, first, "..")));
	s->variables = dom_copy(outer->variables);
	read_dot_env(c, dom_find(entry, "env_file"), s->directory, s->variables);
	struct dom *included = read_project(s, paths);
	dom_each(included, section)
		if (cstr_starts(section->key, "x-"))
			dom_remove(included, section);
	canon_merge(model, included);
}

static struct dom *read_project(struct compose_scope *s, const struct dom *paths)
{
	struct compose *c = s->compose;
	struct dom *model = dom_new(&c->arena, DOM_MAP);
	s->services = dom_new(&c->arena, DOM_MAP);
	dom_put_text(model, "name", ""); /* to print it first */
	dom_each(paths, path) {
		if (!path->text)
			continue;
		struct dom *file = read_file(s, path, s->directory);
		dom_each(dom_find(file, "include"), entry)
			if (!c->failed && compose_fits(c))
				include(s, entry, model);
		dom_each(dom_find(file, "services"), service) {
			extend(s, file, service, 0);
			if (!dom_find(dom_find(model, "services"), service->key))
				dom_open(s->services, service->key, DOM_NULL);
		}
		dom_remove(file, dom_find(file, "include"));
		dom_remove(file, dom_find(file, "version"));
		compose_changes_prepare(c, model, file,
					path != paths->first &&
						cstr_eq(path->text, production_path(c)));
		canon_merge(model, file);
		check_size(c, model);
	}
	return model;
}

/* ---- what a service takes from its scope ---- */

static void fill_unset(const struct compose_scope *s, struct dom *map)
{
	dom_each(map, variable) {
		const struct dom *value = dom_find(s->variables, variable->key);
		if (variable->text || !compose_fits(s->compose))
			continue;
		compose_ask(s->compose, variable->key, false);
		if (!value)
			continue;
		dom_replace(variable, dom_copy(value));
		variable->marks |=
			variables_marks(&(struct variables){ .map = s->variables }, variable->key);
	}
}

/* Reads the files of `files_key` into the map `key`, whose own entries win. */
static void inline_files(const struct compose_scope *s, struct dom *service, const char *files_key,
			 const char *key)
{
	struct dom *all = dom_from(service, DOM_MAP, NULL), *files = dom_find(service, files_key);
	const struct variables read = { all, NULL }, own = { dom_find(service, key), &read },
			       known = { s->variables, &own };
	dom_each(files, file)
		env_file_read(s->compose, file, &known, all);
	dom_remove(service, files);
	if (!all->first)
		return;
	dom_each(own.map, variable)
		dom_put(all, variable->key, variable);
	dom_put(service, key, all);
}

static void resolve_service(const struct compose_scope *s, struct dom *service)
{
	struct dom *build = dom_find(service, "build"), *args = dom_find(build, "args");
	fill_unset(s, dom_find(service, "environment"));
	inline_files(s, service, "env_file", "environment");
	inline_files(s, service, "label_file", "labels");
	fill_unset(s, args);
	dom_each(args, arg)
		if (!arg->text)
			dom_remove(args, arg);
	if (args && !args->first)
		dom_remove(build, args);
	if (build && !dom_find(build, "context"))
		dom_put_text(build, "context", s->directory);
}

/* ---- finding the project ---- */

/* The items of a flag, or else those of a variable. */
static struct dom *setting(struct compose *c, const char *flag, const char *variable,
			   char separator)
{
	struct dom *list = dom_new(&c->arena, DOM_LIST);
	if (flag)
		separator = '\n';
	for (struct str rest = str_of(flag ? flag : dom_text(c->variables, variable, NULL));
	     rest.len > 0;)
		dom_put_text(list, NULL, arena_str(&c->arena, str_trim(str_cut(&rest, separator))));
	return list;
}

static struct dom *absolute(struct compose *c, const char *base, struct dom *paths)
{
	dom_each(paths, path)
		path->text = compose_path(c, base, path->text);
	return paths;
}

static bool add_if_present(struct compose *c, const char *directory, const char *infix,
			   struct dom *paths)
{
	static const char *const names[][2] = { { "compose", "yaml" },
						{ "compose", "yml" },
						{ "docker-compose", "yml" },
						{ "docker-compose", "yaml" } };
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		AUTO_FREE char *name = xasprintf("%s%s.%s", names[i][0], infix, names[i][1]);
		const char *path = compose_path(c, directory, name);
		if (c->disk.read(c->disk.arg, &c->arena, path, &(struct str){ 0 },
				 &(struct err){ 0 }) != E_NOTFOUND)
			return dom_put_text(paths, NULL, path);
	}
	return false;
}

static void search_upwards(struct compose *c, const char *directory, struct dom *paths)
{
	for (; !add_if_present(c, directory, "", paths);
	     directory = compose_path(c, directory, ".."))
		if (cstr_eq(directory, "/"))
			return;
	(void)add_if_present(c, directory, ".override", paths);
}

/* Sets the directory and the variables too, since .env may name the files, and they its place. */
struct dom *compose_find_files(struct compose *c, const struct compose_request *r)
{
	const char *start = compose_path(c, c->cwd, r->directory ? r->directory : ".");
	const struct dom *env_files =
		absolute(c, c->cwd, setting(c, r->env_files, "COMPOSE_ENV_FILES", ','));
	if (!r->files)
		read_dot_env(c, env_files, start, c->variables);
	char separator = dom_text(c->variables, "COMPOSE_PATH_SEPARATOR", ":")[0];
	struct dom *paths = absolute(c, c->cwd, setting(c, r->files, "COMPOSE_FILE", separator));
	if (!paths->first)
		search_upwards(c, start, paths);
	c->directory =
		r->directory || !paths->first ? start : compose_path(c, paths->first->text, "..");
	if (r->files || !cstr_eq(c->directory, start))
		read_dot_env(c, env_files, c->directory, c->variables);
	return paths;
}

static const char *name_in_files(struct compose *c, const struct dom *paths)
{
	const char *name = strrchr(c->directory, '/') + 1;
	dom_each(paths, path)
		dom_each(parse(c, path), document) {
			struct dom *t = dom_find(document, "name");
			if (t)
				variables_expand(c, &(struct variables){ c->variables, NULL }, t);
			if (t && t->text && t->text[0])
				name = t->text;
		}
	return name;
}

static const char *project_name(struct compose *c, const struct compose_request *r,
				const struct dom *paths)
{
	const char *given = r->name ? r->name : dom_text(c->variables, "COMPOSE_PROJECT_NAME", "");
	const char *wish = given[0] ? given : name_in_files(c, paths);
	char *name = arena_array(&c->arena, char, strlen(wish) + 1), *to = name;
	for (const unsigned char *p = (const unsigned char *)wish; *p; p++)
		if (isalnum(*p) || (to > name && strchr("_-", *p)))
			*to++ = (char)tolower(*p);
	if (!name[0] || strlen(name) > LIMIT_APP_ID_BYTES || (given[0] && !cstr_eq(name, given)))
		compose_fail(c, NULL,
			     "'%.80s' cannot be a project's name; give one of small letters, "
			     "digits, '-' and '_'",
			     wish);
	return name;
}

int compose_load(struct compose *c, const struct compose_request *r)
{
	dom_each(c->stored, variable)
		if (!dom_find(c->variables, variable->key))
			dom_put_text(c->variables, variable->key, variable->text)->marks =
				COMPOSE_STORED;
	struct dom *paths = compose_find_files(c, r);
	if (!paths->first && !c->failed)
		return E_NOTFOUND;
	const char *name = project_name(c, r, paths);
	dom_put_text(c->variables, "COMPOSE_PROJECT_NAME", name);
	if (c->failed || r->only_name)
		return c->failed ? E_INVALID : 0;

	struct compose_scope top = { .compose = c,
				     .directory = c->directory,
				     .variables = c->variables };
	if (production_path(c) && !dom_lists(paths, production_path(c)))
		dom_put_text(paths, NULL, production_path(c));
	c->files = paths;
	c->model = read_project(&top, paths);
	dom_put_text(c->model, "name", name);
	const struct dom *written = dom_find(c->model, "services");
	struct dom *known = dom_new(&c->arena, DOM_MAP);
	dom_each(written, service)
		dom_put_bool(known, service->key, true);
	compose_changes_apply(c);
	dom_each(written, service) /* one that --set has added belongs to the top */
		if (!dom_find(known, service->key))
			dom_open(top.services, service->key, DOM_NULL);
	if (!c->failed)
		canon_finish(c, c->model);
	if (!c->failed && !dom_first(dom_find(c->model, "services")))
		compose_fail(c, &(struct dom){ .file = dom_text(paths->first, "", NULL) },
			     "there is no service; list them under 'services:'");
	if (!c->failed)
		compose_model_select(c, setting(c, r->profiles, "COMPOSE_PROFILES", ','),
				     r->services);
	for (const struct compose_scope *s = &top; s && !c->failed; s = s->next)
		dom_each(dom_find(c->model, "services"), service)
			if (dom_find(s->services, service->key))
				resolve_service(s, service);
	return c->failed ? E_INVALID : 0;
}
