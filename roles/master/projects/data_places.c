/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/projects/data_places.h"

#include "net/dom_json.h"
#include "roles/compose/release/members.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/marathon/groups.h"
#include "roles/master/storage/storage.h"
#include "roles/mesos/group_network.h"

static const char *const place_names[] = {
	[DATA_OWN_VOLUME] = "volume",           [DATA_NAMED_VOLUME] = "named-volume",
	[DATA_SHARED_VOLUME] = "shared-volume", [DATA_PACKAGE] = "package",
	[DATA_OTHER_APP] = "other-app",         [DATA_SERVER_PATH] = "server-path",
	[DATA_EXTERNAL] = "external",           [DATA_LAYER] = "container",
};

static yyjson_val *parse(struct arena *a, struct str json)
{
	yyjson_val *value = NULL;
	(void)json_parse_in(a, json, &value, NULL); /* this process has written it */
	return value;
}

static struct dom *list_services(struct master *m, struct arena *a, const char *project)
{
	struct dom *services = dom_new(a, DOM_LIST);
	size_t count = 0;
	struct app **apps = apps_within(m->marathon, a, project, &count);
	for (size_t i = 0; i < count; i++) {
		const struct spec *spec = apps[i]->spec;
		if (!spec || !cstr_eq(path_parent(a, spec->id), project))
			continue;
		yyjson_val *app = parse(a, str_n(spec->json, spec->json_len));
		if (json_at(app, "labels." GROUP_LABEL_SERVICE) || members_is_package(project, app))
			dom_put(services, NULL, dom_json_read(a, app));
	}
	return services;
}

const struct dom *data_places_volumes(struct master *m, struct http_req *r)
{
	AUTO_BUF struct buf volumes = BUF_INIT;
	storage_write_volumes(m->storage, r, str_n(NULL, 0), &volumes);
	return dom_json_read(&r->arena, json_at(parse(&r->arena, buf_view(&volumes)), "volumes"));
}

const struct data_entry *data_places_list(struct master *m, struct arena *a, const char *project,
					  const struct dom *volumes)
{
	return data_list(project, list_services(m, a, project), volumes);
}

void data_places_reply(struct master *m, struct http_req *r, const char *project)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	const struct data_entry *list =
		data_places_list(m, &r->arena, project, data_places_volumes(m, r));
	jw_obj(&w, NULL);
	jw_arr(&w, "data");
	for (; list; list = list->next) {
		jw_obj(&w, NULL);
		jw_str(&w, "name", list->name);
		jw_str(&w, "place", place_names[list->place]);
		jw_bool(&w, "backup", data_is_in_backups(list->place));
		jw_bool(&w, "trial", data_is_in_clones(list->place));
		jw_bool(&w, "restorePoint", data_is_in_each_point(list->place));
		jw_bool(&w, "allData", data_is_in_points(list->place));
		jw_end(&w);
	}
	jw_end(&w);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}
