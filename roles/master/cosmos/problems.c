/* SPDX-License-Identifier: Apache-2.0 */
/* Finds installed packages that have a newer version. It reads only the apps' plain labels. */
#include "roles/master/problems/problems.h"

#include "roles/master/cosmos/cosmos_int.h"
#include "roles/master/marathon/model.h"

static void check_package(struct cosmos *c, const struct spec *spec, struct problem_list *l)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	if (json_parse(spec->json, spec->json_len, &doc, NULL) != 0)
		return;
	yyjson_val *labels = json_at(yyjson_doc_get_root(doc), "labels");
	const char *version = json_str(labels, "DCOS_PACKAGE_VERSION", "");
	const struct package *newest =
		catalogue_find(repositories_cached(c->repositories),
			       json_str(labels, "DCOS_PACKAGE_NAME", ""), NULL);
	int64_t release;
	/* Another repository may have an unrelated package of this name, with its own releases. */
	if (!newest || !cstr_eq(newest->source, json_str(labels, "DCOS_PACKAGE_SOURCE", "")) ||
	    !str_i64(str_of(json_str(labels, "DCOS_PACKAGE_RELEASE", "")), &release) ||
	    release >= newest->release || cstr_eq(version, newest->version))
		return;
	struct problem *p = problems_add(l, PROBLEM_PACKAGE_OUTDATED, spec->id,
					 "it runs %s %s, and version %s is available", newest->name,
					 version, newest->version);
	struct arena *a = &l->arena;
	const char *update =
		arena_printf(a, "dcos package update --package-version=%s --app-id=%s %s",
			     remedy_word(a, newest->version), remedy_word(a, spec->id),
			     remedy_word(a, newest->name));
	p->remedy = arena_printf(a, "back up its data, then run `%s`", update);
	problems_offer(l, p,
		       (struct remedy){ .summary = "once its data is backed up, update the package",
					.steps = { { .run = update } } });
}

void cosmos_find_problems(struct master *m, struct problem_list *l)
{
	map_each(&m->marathon->apps, entry) {
		const struct app *app = entry->value;
		if (app->spec && app->spec->is_package)
			check_package(m->cosmos, app->spec, l);
	}
}
