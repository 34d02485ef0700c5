/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A stand-in is a row of VIEW_NAME with an app's id, age, labels and service ports. It has no task,
 * state or address, so the table's other readers and the edges of older releases skip it. It is
 * `opening` if the app should have an instance. In a pod, each container has its own.
 */
#include "roles/master/marathon/stand_ins.h"

#include "roles/master/marathon/model.h"
#include "store/view.h"

static bool may_need_one(const struct spec *s)
{
	return s->edge_labels && (strstr(s->json, "_PATH\"") || strstr(s->json, "_DEFAULTS\""));
}

static bool needs_one(struct arena *a, yyjson_val *labels, size_t port_count)
{
	for (size_t i = 0; i < port_count; i++)
		if (yyjson_obj_get(labels, arena_printf(a, "HAPROXY_%zu_VHOST", i)) &&
		    (yyjson_obj_get(labels, arena_printf(a, "HAPROXY_%zu_PATH", i)) ||
		     yyjson_obj_get(labels, arena_printf(a, "HAPROXY_%zu_DEFAULTS", i))))
			return true;
	return false;
}

/* `s` is `whole` or one of its containers. Returns false if it needs no stand-in. */
static bool encode(const struct spec *whole, const struct spec *s, const char *id, struct buf *out)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *definition = NULL;
	if (json_parse_in(&a, str_of(s->json), &definition, NULL) != 0)
		return false;
	yyjson_val *labels = yyjson_obj_get(definition, "labels");
	if (!needs_one(&a, labels, s->port_count))
		return false;
	dcos_ViewName row = {
		.app_id = arena_strdup(&a, id),
		.has_opening = true,
		.opening = whole->instances > 0 || whole->every_node,
		.has_app_since_us = true,
		.app_since_us = whole->first_us,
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

/* The keys of tasks and schedulers begin with a framework's id, never with a slash. */
static void put(struct view *view, const struct spec *whole, const struct spec *s, const char *id)
{
	AUTO_BUF struct buf row = BUF_INIT;
	if (may_need_one(s) && encode(whole, s, id, &row))
		view_put(view, dcos_ViewTable_VIEW_NAME, str_of(id), buf_view(&row));
}

static void drop(struct view *view, const struct spec *whole UNUSED, const struct spec *s,
		 const char *id)
{
	if (may_need_one(s))
		view_del(view, dcos_ViewTable_VIEW_NAME, str_of(id));
}

/* Calls `fn` for an app, or for each container of a pod, with the id that edges know it by. */
static void each_part(struct view *view, const struct spec *whole, typeof(put) *fn)
{
	if (whole && !spec_is_pod(whole))
		fn(view, whole, whole, whole->id);
	for (size_t i = 0; whole && i < whole->member_count; i++) {
		AUTO_FREE char *id = xasprintf("%s/%s", whole->id, whole->members[i].name);
		fn(view, whole, whole->members[i].app, id);
	}
}

/* Readers see only the result, because the view changes once a turn. */
void stand_in_publish(const struct app *app, const struct spec *next)
{
	struct view *view = app->ma->master->node.view;
	each_part(view, app->spec, drop);
	each_part(view, next, put);
}
