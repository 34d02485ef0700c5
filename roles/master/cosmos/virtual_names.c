/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Apps may share the name of a virtual IP, and connections are then balanced across them. That is
 * never intended for two databases, so a package cannot take a name that another app uses.
 */
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/discovery/vip_names.h"
#include "roles/master/cosmos/cosmos_int.h"
#include "roles/master/master.h"
#include "roles/node/access/permissions.h"

struct vip_search {
	struct arena *arena;
	const char *app_id;
	struct map wanted;               /* "redis:6379" */
	const char *taken, *by;          /* a wanted name in use, and its app; NULL: none */
	bool had;                        /* the app already uses one: sharing is intended */
};

/* "/team/redis:6379" -> "teamredis:6379" */
static const char *normalised(struct arena *a, const char *label)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct str text = str_of(label);
	ssize_t colon = str_rfind(text, ':');
	if (colon <= 0)
		return "";
	dcos_name(&out, str_head(text, (size_t)colon));
	buf_str(&out, str_from(text, (size_t)colon));
	return arena_str(a, buf_view(&out));
}

static void want_labels(struct vip_search *s, yyjson_mut_val *ports)
{
	yyjson_mut_val *port, *key, *value;
	size_t i, count, k, n;
	yyjson_mut_arr_foreach(ports, i, count, port) {
		yyjson_mut_obj_foreach(yyjson_mut_obj_get(port, "labels"), k, n, key, value) {
			const char *name = cstr_starts(yyjson_mut_get_str(key), "VIP_") ? yyjson_mut_get_str(value) : NULL;
			if (name)
				(void)map_put_c(&s->wanted, normalised(s->arena, name), s);
		}
	}
}

/* key is "framework id/task id"; a Marathon task ID contains its app ID. */
static bool on_task(void *arg, struct str key, struct str value)
{
	struct vip_search *s = arg;
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err ignored;
	dcos_ViewName t;
	(void)str_cut(&key, '/');
	const char *app_id = key.p ? permission_app_of_task(&a, key) : NULL;
	if (!app_id || pb_read(&a, dcos_ViewName_fields, value, &t, &ignored) != 0 || !cstr_eq(t.framework, "marathon"))
		return true;
	for (size_t i = 0; i < t.ports_count; i++)
		for (size_t k = 0; k < t.ports[i].vips_count; k++) {
			const char *name = normalised(&a, t.ports[i].vips[k]);
			if (!map_find_c(&s->wanted, name))
				continue;
			s->had = s->had || cstr_eq(app_id, s->app_id);
			s->taken = arena_strdup(s->arena, name);
			s->by = arena_strdup(s->arena, app_id);
		}
	return !s->had;
}

bool virtual_name_is_optional(const struct package *p) { return json_at(p->definition, "config.properties.service.properties.vip"); }

static const char *taken_text(struct http_req *r, const struct name_holder *h)
{
	return arena_printf(&r->arena,
			    "App [%s] already uses the virtual name [%s]: connections would be "
			    "split between the two apps",
			    h->app_id, h->name);
}

void fail_name_taken(struct http_req *r, const struct name_holder *h)
{
	ask_fail(r, COSMOS_VIRTUAL_NAME_TAKEN, ask_data(r, "appId", h->app_id),
		 "%s. Choose another name with the option service.vip", taken_text(r, h));
}

bool virtual_names_free(struct http_req *r, const struct package *p, yyjson_mut_val *app, struct option_faults *notes)
{
	const struct cosmos *c = r->arg;
	const char *id = yyjson_mut_get_str(yyjson_mut_obj_get(app, "id"));
	yyjson_mut_val *container = yyjson_mut_obj_get(app, "container");
	struct vip_search s = { .arena = &r->arena, .app_id = id && id[0] == '/' ? id : arena_printf(&r->arena, "/%s", id ? id : "") };
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e;
	want_labels(&s, yyjson_mut_obj_get(app, "portDefinitions"));
	want_labels(&s, yyjson_mut_obj_get(container, "portMappings"));
	want_labels(&s, yyjson_mut_obj_get(yyjson_mut_obj_get(container, "docker"), "portMappings"));
	if (s.wanted.count > 0 && view_begin(c->master->node.view, &txn, &e) == 0)
		(void)view_each(txn, dcos_ViewTable_VIEW_NAME, on_task, &s, &e);
	map_fini(&s.wanted);
	if (!s.taken || s.had)
		return true;
	const struct name_holder holder = { s.taken, s.by };
	if (virtual_name_is_optional(p)) {
		fail_name_taken(r, &holder);
		return false;
	}
	option_note(notes, taken_text(r, &holder));
	return true;
}

/* Returns the app's first virtual name, or NULL. */
static const char *first_name(struct arena *a, yyjson_val *app)
{
	const char *label = json_str(app, "container.portMappings.0.labels.VIP_0", json_str(app, "portDefinitions.0.labels.VIP_0", NULL));
	return label ? normalised(a, label) : NULL;
}

bool virtual_name_lost(struct http_req *r, yyjson_val *app, yyjson_val *apps, struct name_holder *out)
{
	const char *name = first_name(&r->arena, app), *version = json_str(app, "version", ""), *app_id = json_str(app, "id", "");
	yyjson_val *other;
	size_t i, n;
	yyjson_arr_foreach(apps, i, n, other) {
		*out = (struct name_holder){ name, json_str(other, "id", "") };
		/* Marathon's versions are strictly increasing timestamps. */
		if (name && !cstr_eq(out->app_id, app_id) && strcmp(json_str(other, "version", ""), version) < 0 &&
		    cstr_eq(first_name(&r->arena, other), name))
			return true;
	}
	return false;
}
