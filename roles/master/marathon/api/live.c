/* SPDX-License-Identifier: Apache-2.0 */
/* Apps and deployments for the live page (marathon.h): minimal JSON, generated on request. */
#include "roles/compose/translate/target.h"
#include "roles/master/marathon/api/out.h"
#include "roles/master/marathon/model.h"
#include "roles/master/marathon/outcomes.h"
#include "roles/master/marathon/waiting.h"

void marathon_listen(struct marathon *ma, const struct marathon_listener *l, void *arg)
{
	ma->listener = l;
	ma->listener_arg = arg;
}

void marathon_each_app(struct marathon *ma, void (*fn)(void *arg, const char *id), void *arg)
{
	map_each(&ma->apps, entry)
		if (((const struct app *)entry->value)->spec)
			fn(arg, entry->key);
}

void marathon_each_waiting(struct marathon *ma, void (*fn)(void *arg, const char *id), void *arg)
{
	list_each(&ma->queue, it)
		fn(arg, list_entry(it, struct app, queued)->id);
}

/* The host names and the published ports at which visitors reach an app. */
static void write_addresses(struct jw *w, yyjson_val *app)
{
	yyjson_val *labels = json_at(app, "labels"), *ports = json_at(app, "container.portMappings");
	yyjson_val *key, *row;
	size_t i, n;
	jw_arr(w, "sites");
	yyjson_obj_foreach(labels, i, n, key, row) {
		struct str name = str_of(yyjson_get_str(key));
		if (!str_starts(name, STR("HAPROXY_")) || !str_ends(name, STR("_VHOST")))
			continue;
		for (struct str hosts = str_of(yyjson_get_str(row)); hosts.len > 0;)
			jw_strn(w, NULL, str_trim(str_cut(&hosts, ',')));
	}
	jw_end(w);
	jw_arr(w, "published");
	yyjson_arr_foreach(ports, i, n, row) {
		yyjson_val *places = json_at(row, "publish"), *place;
		size_t k, count;
		yyjson_arr_foreach(places, k, count, place)
			jw_str(w, NULL, yyjson_get_str(place));
	}
	jw_end(w);
}

/* What only the definition's text has. Other apps than sites and members of a set are not parsed. */
static void write_from_definition(struct jw *w, const struct spec *s)
{
	static const struct {
		const char *key, *path;
	} texts[] = {
		{ "project", "labels." COMPOSE_PROJECT_LABEL },
		{ "service", "labels." COMPOSE_SERVICE_LABEL },
		{ "schedule", "labels." COMPOSE_SCHEDULE_LABEL },
		{ "timezone", "labels." COMPOSE_TIMEZONE_LABEL },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *app = NULL;
	if (!(s->managed_by || s->edge_labels) || json_parse_in(&a, str_of(s->json), &app, NULL) != 0)
		return;
	for (size_t i = 0; i < ARRAY_LEN(texts); i++)
		if (json_at(app, texts[i].path))
			jw_str(w, texts[i].key, json_str(app, texts[i].path, ""));
	write_addresses(w, app);
}

bool marathon_live_app(struct marathon *ma, const char *id, struct jw *w)
{
	const struct app *app = app_find(ma, id);
	const struct spec *s = app ? app->spec : NULL;
	if (!s)
		return false;
	jw_obj(w, NULL);
	jw_str(w, "id", id);
	jw_int(w, "instances", app_wanted(app));
	out_counts(w, app);
	jw_num(w, "cpus", (double)s->cpus_milli / 1000);
	jw_num(w, "mem", (double)s->mem_milli / 1000);
	jw_str(w, "version", s->version);
	if (s->last_config_change_at && !cstr_eq(s->last_config_change_at, s->version))
		jw_str(w, "configured", s->last_config_change_at);
	if (outcomes_undone_by(app->ma, app->spec->version))
		jw_bool(w, "rolledBack", true);
	if (s->run_once && s->instances > 0)
		jw_bool(w, "runOnce", true);
	if (s->image)
		jw_str(w, "image", s->image);
	if (app->deployment)
		jw_str(w, "deployment", app->deployment->id);
	write_from_definition(w, s);
	out_waiting_for_page(w, app);
	return true;
}

void marathon_live_deployments(struct marathon *ma, struct jw *w)
{
	out_deployments(w, ma, 0);
}
