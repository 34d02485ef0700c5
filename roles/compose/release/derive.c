/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/derive.h"

#include "net/dom_json.h"
#include "roles/compose/load/changes.h"
#include "roles/compose/load/env_file.h"
#include "roles/compose/load/source_files.h"
#include "roles/compose/release/packages.h"
#include "roles/compose/release/plan_int.h"
#include "roles/compose/translate/package_names.h"

static bool takes_variables(yyjson_val *order)
{
	return json_bool(order, "withVariables", !json_at(order, "source"));
}

const struct release *release_derive_base(const struct project_record *record, yyjson_val *order)
{
	if (!json_at(order, "fromRelease"))
		return project_record_standing(record);
	const struct release *named =
		project_record_find(record, json_int(order, "fromRelease", 0));
	return project_record_can_restore(named) ? named : NULL;
}

bool release_derive_needs_original(yyjson_val *order)
{
	return json_at(order, "cloneOf") &&
	       (takes_variables(order) || json_bool(order, "withData", false));
}

/* What the request says itself wins. */
static void offer(struct dom *order, const char *member, const char *key, const char *text)
{
	struct dom *map = dom_open(order, member, DOM_MAP);
	if (!dom_find(map, key))
		dom_put_text(map, key, text);
}

static void offer_all(struct dom *order, const char *member, yyjson_val *map)
{
	dom_each(dom_json_read(order->arena, map), item)
		offer(order, member, item->key, item->text);
}

/* A built image without `image:` is called after its project. */
static void take_images(struct dom *order, const struct release_base *base, bool pins)
{
	struct arena *a = order->arena;
	dom_each(dom_json_read(a, json_at(base->release.head, "services")), service) {
		const char *name = dom_text(service, "name", NULL),
			   *image = dom_text(service, "image", "");
		if (!name)
			continue;
		if (pins && dom_find(service, "digest") && !strchr(image, '@'))
			image = arena_printf(a, "%s@%s", image, dom_text(service, "digest", ""));
		offer(order, "images", name, image);
		if (cstr_eq(name, arena_printf(a, "%s-%s", base->name, service->key)))
			offer(order, "images",
			      arena_printf(a, "%s-%s", dom_text(order, "name", ""), service->key),
			      image);
	}
}

/* These describe the machine on which the files were read, and belong to the files. */
static bool is_of_place(const char *variable)
{
	return !plan_can_store(variable) || cstr_eq(variable, "HOME") || cstr_eq(variable, "PWD");
}

/* Only at first: cloning again must not bring back a production key that the clone has replaced. */
static void take_variables(struct dom *order, const struct release_input *in,
			   const struct release_base *base)
{
	static const char *const origins[] = { "shell", "stored", "files" }; /* the first wins */
	yyjson_val *own = json_at(in->standing.variables, "stored");
	const size_t count = ARRAY_LEN(origins) - (json_at(in->order, "source") ? 0 : 1);
	offer_all(order, "logins", json_at(base->release.variables, "logins"));
	const bool is_first = !json_at(in->record, "clone") ||
			      yyjson_obj_size(json_at(in->standing.head, "services")) == 0;
	dom_each(dom_find(order, "variables"), variable)
		dom_put_text(dom_open(order, "replaced", DOM_LIST), NULL, variable->key);
	for (size_t i = 0; i < count; i++)
		dom_each(dom_json_read(order->arena, json_at(base->release.variables, origins[i])),
			 variable) {
			if (is_of_place(variable->key) || yyjson_obj_get(own, variable->key) ||
			    dom_find(dom_find(order, "variables"), variable->key))
				continue;
			if (is_first)
				offer(order, "variables", variable->key, variable->text);
			else
				dom_put_text(dom_open(order, "lacking", DOM_LIST), NULL,
					     variable->key);
		}
}

/* Each variable keeps its origin, so that an update changes the copy as it would the original. */
static void mirror_variables(struct dom *order, const struct release_base *base)
{
	offer_all(order, "logins", json_at(base->release.variables, "logins"));
	offer_all(order, "variables", json_at(base->release.variables, "stored"));
	offer_all(order, "environment", json_at(base->release.variables, "shell"));
}

/* A domain without a service is for the only one that can have a site. */
static bool gives_domain(const struct dom *order, const char *service)
{
	dom_each(dom_find(order, "domains"), line) {
		struct str host = str_of(line->text);
		if (str_eq_c(str_cut(&host, '='), service) || !host.p)
			return true;
	}
	return false;
}

static void take_files(struct dom *order, const struct release_base *base)
{
	struct arena *a = order->arena;
	dom_put(order, "source", dom_json_read(a, base->source));
	if (!dom_find(order, "commit"))
		dom_put_text(order, "commit", json_str(base->release.head, "commit", NULL));
	take_images(order, base, true);
	dom_each(dom_json_read(a, json_at(base->release.variables, "shell")), variable)
		if (is_of_place(variable->key))
			offer(order, "environment", variable->key, variable->text);
	dom_each(dom_json_read(a, json_at(base->release.head, "services")), service)
		dom_each(gives_domain(order, service->key) ? NULL : dom_find(service, "domains"),
			 domain)
			dom_put_text(dom_open(order, "domains", DOM_LIST), NULL,
				     arena_printf(a, "%s=%s", service->key, domain->text));
}

/*
 * Whoever deploys the clone can read its files, and a service may mount them. So they lose each value
 * that the clone has replaced, and their comments, where old keys linger. False: they are too large.
 */
static bool clean_env_files(struct dom *order, const struct release_input *in,
			    const struct release_base *base)
{
	AUTO_COMPOSE struct compose c;
	struct compose_source source;
	struct arena *a = order->arena;
	struct dom *values = dom_json_read(a, json_at(in->standing.variables, "stored")),
		   *texts = dom_new(a, DOM_MAP);
	dom_each(dom_find(order, "variables"), variable)
		dom_put_text(values, variable->key, variable->text);
	compose_source_open(&c, &source, base->source);
	c.variables = dom_json_read(&c.arena, json_at(base->release.variables, "shell"));
	c.stored = dom_json_read(&c.arena, json_at(base->release.variables, "stored"));
	(void)compose_source_load(&c, &source, base->name); /* as it did for its own release */
	dom_each(c.env_files, file) {
		AUTO_BUF struct buf text = BUF_INIT;
		const char *path = compose_relative(&c, c.cwd, file->text);
		if (dom_find(texts, path))
			continue;
		env_file_rewrite(&c, file, values, &text);
		dom_put_text(texts, arena_strdup(a, path), arena_strdup(a, buf_cstr(&text)));
	}
	source_files_edit(dom_find(order, "source"), texts);
	return compose_fits(&c);
}

/* After `up SERVICE` or --scale, the stored files say more than the original has deployed. */
static void mirror_services(struct dom *order, const struct release_base *base)
{
	dom_put_bool(order, "noDeps", true);
	if (dom_find(order, "services")) /* the copy for a dump runs only its database */
		return;
	AUTO_COMPOSE struct compose c;
	struct compose_source source;
	compose_source_open(&c, &source, base->source);
	(void)plan_load(
		&c, &source, base->name,
		dom_json_read(&c.arena, base->release.variables)); /* the plan reports faults */
	dom_each(dom_json_read(order->arena, json_at(base->release.head, "services")), row) {
		if (!dom_find(dom_find(c.model, "services"), row->key))
			continue;
		dom_put_text(dom_open(order, "services", DOM_LIST), NULL, row->key);
		dom_put_number(dom_open(order, "scale", DOM_MAP), row->key,
			       dom_number(row, "instances", 1));
	}
}

/* The file is named after the clone, so that a clone of a clone keeps both overrides. */
static void add_override(struct dom *order, const struct release_base *base)
{
	AUTO_COMPOSE struct compose c;
	struct compose_source opened;
	struct arena *a = order->arena;
	struct dom *source = dom_find(order, "source"), *texts = dom_new(a, DOM_MAP);
	struct dom *files = dom_put(source, "composeFiles", dom_new(a, DOM_LIST));
	const char *name = arena_printf(a, "override-of-%s.yaml", dom_text(order, "name", ""));
	compose_source_open(&c, &opened, base->source);
	c.variables = dom_json_read(&c.arena, json_at(base->release.variables, "shell"));
	dom_each(compose_source_find(&c, &opened), path)
		dom_put_text(files, NULL, arena_strdup(a, path->text));
	const char *production =
		json_str(base->release.variables, "shell." COMPOSE_PRODUCTION_VARIABLE, NULL);
	if (production && !dom_lists(files, production))
		dom_put_text(files, NULL, production);
	dom_put_text(files, NULL, name);
	dom_put_text(texts, name, dom_text(order, "override", ""));
	source_files_edit(source, texts);
}

static void take_volumes(struct dom *order, const struct release_base *base)
{
	struct dom *copies = dom_open(order, "copies", DOM_MAP);
	yyjson_val *app, *row;
	size_t i, n, k, m;
	yyjson_arr_foreach(json_at(base->release.result, "apps"), i, n, app) {
		struct dom *mounts = dom_open(
			copies, json_str(app, "labels." COMPOSE_SERVICE_LABEL, ""), DOM_MAP);
		dom_put_text(mounts, COMPOSE_IMAGE_VOLUME,
			     arena_printf(order->arena, "%s" COMPOSE_IMAGE_VOLUME,
					  json_str(app, "id", "")));
		yyjson_arr_foreach(json_at(app, "container.volumes"), k, m, row)
			if (cstr_eq(json_str(row, "external.provider", ""), "dcos"))
				dom_put_text(mounts, json_str(row, "containerPath", ""),
					     json_str(row, "external.name", NULL));
	}
}

static void take_packages(struct dom *order, const struct release_base *base, bool starts_all)
{
	struct dom *packages =
		dom_put(order, "packages", dom_json_read(order->arena, base->packages));
	packages_add_copies(dom_find(order, "copies"), packages);
	dom_each(packages, package) {
		if (starts_all)
			dom_put_text(dom_find(order, "services"), NULL, package->key);
		offer(order, "variables",
		      arena_printf(order->arena, COMPOSE_PACKAGE_URL "%s", package->key),
		      dom_text(package, "url", NULL));
	}
}

static void apply_edit(struct dom *order, const struct release_base *base)
{
	struct dom *source = dom_put(order, "source", dom_json_read(order->arena, base->source));
	source_files_edit(source, dom_find(order, "edit"));
	dom_remove(order, dom_find(order, "edit"));
	if (!dom_find(order, "commit"))
		dom_put_text(order, "commit", json_str(base->release.head, "commit", NULL));
	offer_all(order, "environment", json_at(base->release.variables, "shell"));
	take_images(order, base, false);
}

yyjson_val *release_derive(struct arena *a, const struct release_input *in,
			   const struct release_base *base)
{
	AUTO_ARENA struct arena scratch = ARENA_INIT;
	struct dom *order = dom_json_read(&scratch, in->order);
	if (dom_find(order, "edit")) {
		apply_edit(order, base);
		return dom_json_value(a, order);
	}
	dom_put_bool(order, "inherits", release_derive_needs_original(in->order));
	if (dom_true(order, "trial"))
		mirror_variables(order, base);
	else if (takes_variables(in->order))
		take_variables(order, in, base);
	if (!dom_find(order, "source")) {
		take_files(order, base);
		if (dom_true(order, "trial"))
			mirror_services(order, base);
		else if (!clean_env_files(order, in, base))
			return NULL;
	}
	if (dom_text(order, "override", NULL))
		add_override(order, base);
	yyjson_val *first = json_at(base->release.result, "apps.0");
	if (json_at(first, "labels." COMPOSE_CLONE_LABEL) && compose_is_sealed(first))
		dom_put_bool(order, "sealed", true);
	if (dom_true(order, "withData"))
		take_volumes(order, base);
	if (yyjson_obj_size(base->packages) > 0 && dom_find(order, "copies") &&
	    dom_find(order, "services"))
		take_packages(order, base, !json_at(in->order, "services"));
	if (dom_find(order, "fromBackup"))
		dom_put(order, "deployed",
			dom_json_read(&scratch, json_at(base->release.result, "apps")));
	return dom_json_value(a, order);
}
