/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/shared_files.h"

#include "roles/master/marathon/irreversible.h"
#include "roles/master/marathon/scheduler/order.h"

static yyjson_val *definition_of(struct arena *a, const struct spec *s)
{
	yyjson_val *app = NULL;
	if (s && s->mounts.count > 0)
		(void)json_parse_in(a, str_n(s->json, s->json_len), &app, NULL); /* it is our own */
	return app;
}

/* The row of the app's `files` that goes into this row of its volumes, or NULL. */
static yyjson_val *files_for(yyjson_val *app, yyjson_val *volume)
{
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(json_at(app, "files"), i, n, row)
		if (yyjson_equals(json_at(row, "containerPath"), json_at(volume, "containerPath")))
			return row;
	return NULL;
}

static bool fills(const struct spec *s, yyjson_val *name)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *app = definition_of(&a, s), *volume;
	size_t i, n;
	yyjson_arr_foreach(json_at(app, "container.volumes"), i, n, volume)
		if (yyjson_equals(json_at(volume, "external.name"), name) && files_for(app, volume))
			return true;
	return false;
}

/* An app that keeps its new version keeps the new files too. */
static bool another_has_filled(const struct app *app, const struct deployment *d, yyjson_val *name)
{
	const struct cluster_facts facts = model_facts(app->ma);
	bool filled = false;
	for (size_t i = 0; i < d->original_count; i++) {
		const struct app *other = app_find(app->ma, d->originals[i].id);
		if (!other || other == app || order_holds(&facts, other) ||
		    !fills(other->spec, name))
			continue;
		if (irreversible_since(other, d, d->originals[i].version))
			return false;
		filled = true;
	}
	return filled;
}

bool shared_files_were_replaced(struct marathon *ma, const struct deployment *d,
				const struct spec *old)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct app *app = app_find(ma, old->id);
	if (!app || old->run_once)
		return false;
	yyjson_val *before = definition_of(&a, old), *now = definition_of(&a, app->spec), *volume;
	size_t i, n;
	yyjson_arr_foreach(json_at(before, "container.volumes"), i, n, volume) {
		yyjson_val *files = files_for(before, volume);
		if (files && !yyjson_equals(files, files_for(now, volume)) &&
		    another_has_filled(app, d, json_at(volume, "external.name")))
			return true;
	}
	return false;
}
