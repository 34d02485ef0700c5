/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A stand-in is a row of VIEW_NAME with an app's id, age, labels and service ports. It has no task,
 * state or address, so the table's other readers and the edges of older releases skip it.
 */
#include "roles/master/marathon/stand_ins.h"

#include "roles/master/marathon/model.h"
#include "store/view.h"

static bool may_have_path(const struct spec *s)
{
	return s && s->edge_labels && !spec_is_pod(s) && strstr(s->json, "_PATH\"");
}

static bool has_path(struct arena *a, yyjson_val *labels, size_t port_count)
{
	for (size_t i = 0; i < port_count; i++)
		if (yyjson_obj_get(labels, arena_printf(a, "HAPROXY_%zu_VHOST", i)) &&
		    yyjson_obj_get(labels, arena_printf(a, "HAPROXY_%zu_PATH", i)))
			return true;
	return false;
}

/* Returns false if the app needs no stand-in. */
static bool encode(const struct spec *s, struct buf *out)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *definition = NULL;
	if (!may_have_path(s) || json_parse_in(&a, str_of(s->json), &definition, NULL) != 0)
		return false;
	yyjson_val *labels = yyjson_obj_get(definition, "labels");
	if (!has_path(&a, labels, s->port_count))
		return false;
	dcos_ViewName row = {
		.app_id = arena_strdup(&a, s->id),
		.has_app_since_us = true,
		.app_since_us = s->first_us,
		.labels = arena_array(&a, mesos_v1_Label, yyjson_obj_size(labels)),
		.ports = arena_array(&a, dcos_ViewPort, s->port_count),
		.ports_count = (pb_size_t)s->port_count,
	};
	yyjson_obj_iter it = yyjson_obj_iter_with(labels);
	for (yyjson_val *key; (key = yyjson_obj_iter_next(&it));)
		if (cstr_starts(yyjson_get_str(key), "HAPROXY_"))
			row.labels[row.labels_count++] = (mesos_v1_Label){
				.key = arena_strdup(&a, yyjson_get_str(key)),
				.value = arena_strdup(&a,
						      yyjson_get_str(yyjson_obj_iter_get_val(key))),
			};
	for (size_t i = 0; i < s->port_count; i++)
		row.ports[i] =
			(dcos_ViewPort){ .has_service_port = true, .service_port = s->ports[i] };
	return pb_write(dcos_ViewName_fields, &row, out, NULL) == 0;
}

void stand_in_publish(const struct app *app, const struct spec *next)
{
	if (!may_have_path(app->spec) && !may_have_path(next))
		return;
	struct view *view = app->ma->master->node.view;
	AUTO_BUF struct buf row = BUF_INIT;
	/* The keys of tasks and schedulers begin with a framework's id, never with a slash. */
	if (encode(next, &row))
		view_put(view, dcos_ViewTable_VIEW_NAME, str_of(app->id), buf_view(&row));
	else
		view_del(view, dcos_ViewTable_VIEW_NAME, str_of(app->id));
}
