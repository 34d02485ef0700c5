/* SPDX-License-Identifier: Apache-2.0 */
/* /v2/tasks and an app's tasks: listing, and killing with or without scaling down. */
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/marathon/api/may.h"
#include "roles/master/marathon/api/out.h"
#include "roles/master/marathon/change.h"
#include "roles/master/marathon/kill.h"
#include "roles/master/marathon/reservations.h"
#include "roles/master/marathon/scheduler/task_ports.h"
#include "roles/master/marathon/session.h"

/* ---- listing ---- */

/* Applies the ?status= filter. Unknown values are ignored. */
static bool wanted_status(struct http_req *r, const struct instance *i)
{
	struct str word;
	bool any = false, running = i->state == mesos_v1_TaskState_TASK_RUNNING, staging = i->started_us == 0;
	static const char *const names[] = { "status", "status[]" };
	for (size_t k = 0; k < ARRAY_LEN(names); k++) {
		for (size_t n = 0; (word = http_query_n(r, names[k], n)).p; n++) {
			bool of_running = str_ieq(word, STR("running")), of_staging = str_ieq(word, STR("staging"));
			any |= of_running || of_staging;
			if ((of_running && running) || (of_staging && staging))
				return true;
		}
	}
	return !any;
}

static void list_json(struct http_req *r, struct app **apps, size_t count)
{
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_arr(&w, "tasks");
	for (size_t a = 0; a < count; a++)
		for (size_t k = 0; !spec_is_pod(apps[a]->spec) && k < apps[a]->instance_count; k++)
			if (wanted_status(r, apps[a]->instances[k]))
				out_task(&w, NULL, apps[a]->instances[k], 0);
	jw_end(&w);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

/*
 * Writes the address of port p. Container-only ports appear only if the client named their network.
 */
static void text_endpoint(struct buf *out, const struct instance *i, size_t p, struct str networks)
{
	const struct spec *s = i->app->spec;
	bool asked = false;
	while (networks.p && !asked)
		asked = str_eq_c(str_trim(str_cut(&networks, ',')), s->network_name ? s->network_name : "");
	if (i->ports[p] != 0)
		buf_printf(out, "%s:%u\t", i->host, i->ports[p]);
	else if (asked && i->ip_count > 0)
		buf_printf(out, "%s:%u\t", i->ips[0], task_port_inside(s, i, p));
}

/*
 * Writes a line per service port: app id, port, and the addresses of ready tasks, each followed by
 * a tab.
 */
static void text_lines(struct buf *out, struct arena *a, const struct app *app, struct str networks)
{
	for (size_t p = 0; p < MAX(app->spec->port_count, (size_t)1); p++) {
		bool port = p < app->spec->port_count;
		buf_printf(out, port ? "%s\t%u\t" : "%s\t \t", path_safe(a, app->id), port ? app->spec->ports[p] : 0);
		for (size_t k = 0; k < app->instance_count; k++) {
			const struct instance *i = app->instances[k];
			if (!instance_ready(i))
				continue;
			if (port && p < i->port_count)
				text_endpoint(out, i, p, networks);
			else
				buf_printf(out, "%s\t", i->host);
		}
		buf_putc(out, '\n');
	}
}

static void list_text(struct http_req *r, struct app **apps, size_t count)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (size_t a = 0; a < count; a++)
		if (!spec_is_pod(apps[a]->spec))
			text_lines(&out, &r->arena, apps[a], http_query(r, "containerNetworks"));
	http_reply(r, 200, "text/plain", buf_view(&out));
}

void api_tasks_list(struct http_req *r)
{
	struct marathon *ma = api_begin_list(r, STR(""), EMBED_TASKS);
	size_t count;
	if (!ma)
		return;
	struct app **apps = may_within(r, "/", &count);
	if (http_accepts(r, "application/json"))
		list_json(r, apps, count);
	else
		list_text(r, apps, count);
}

void api_app_tasks(struct http_req *r)
{
	struct marathon *ma = api_begin_list(r, r->params[0], EMBED_TASKS);
	struct str path = r->params[0];
	size_t count;
	if (!ma)
		return;
	if (str_eq(path, STR("*")) || str_ends(path, STR("/*"))) {
		struct app **apps = may_within(r, api_app_id(r, str_head(path, path.len - 1)), &count);
		list_json(r, apps, count);
		return;
	}
	struct app *app = app_find(ma, api_app_id(r, path));
	if (app && app->spec && !spec_is_pod(app->spec))
		list_json(r, &app, 1);
	else
		api_app_missing(r, api_app_id(r, path));
}

/* ---- killing ---- */

struct victims {
	struct instance **list;      /* in the request's arena */
	size_t count;
	bool single;                 /* reply {"task":…} instead of {"tasks":[…]} */
};

static void reply_killed(struct http_req *r, const struct victims *v)
{
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	for (size_t i = 0; i < v->count; i++)
		kill_instance(v->list[i]);
	jw_obj(&w, NULL);
	if (v->single) {
		out_task(&w, "task", v->list[0], 0);
	} else {
		jw_arr(&w, "tasks");
		for (size_t i = 0; i < v->count; i++)
			out_task(&w, NULL, v->list[i], 0);
		jw_end(&w);
	}
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static int64_t victims_of(const struct victims *v, const struct app *app)
{
	int64_t n = 0;
	for (size_t i = 0; i < v->count; i++)
		n += v->list[i]->app == app && !v->list[i]->killing;
	return n;
}

static bool seen_before(const struct victims *v, size_t at)
{
	for (size_t i = 0; i < at; i++)
		if (v->list[i]->app == v->list[at]->app)
			return true;
	return false;
}

/* Reduces the instance counts and kills exactly the named tasks. */
static void scale_down(struct http_req *r, const struct victims *v)
{
	struct marathon *ma = r->arg;
	struct change *c = change_new(ma, r);
	for (size_t i = 0; i < v->count; i++) {
		const struct app *app = v->list[i]->app;
		change_kill(c, v->list[i]->task_id);
		if (app->spec && !seen_before(v, i))
			change_put(c, api_spec_again(c, app->spec, MAX(app->spec->instances - victims_of(v, app), (int64_t)0), false));
	}
	api_change(c, http_query_bool(r, "force", false), api_deployed);
}

static void kill_victims(struct http_req *r, const struct victims *v)
{
	bool scale = http_query_bool(r, "scale", false);
	for (size_t i = 0; !scale && http_query_bool(r, "wipe", false) && i < v->count; i++) {
		struct reservation *rv = reservation_find(r->arg, v->list[i]->reservation);
		if (rv)
			reservation_give_up(r->arg, rv);
	}
	if (scale && http_query_bool(r, "wipe", false)) {
		struct err e;
		(void)err_set(&e, E_MALFORMED, "You cannot use scale and wipe at the same time.");
		http_reply_err(r, &e);
	} else if (scale && v->count > 0) {
		scale_down(r, v);
	} else {
		reply_killed(r, v);
	}
}

void api_app_tasks_delete(struct http_req *r)
{
	struct marathon *ma = api_begin_action(r);
	if (!ma)
		return;
	const char *id = api_app_id(r, r->params[0]);
	struct app *app = app_find(ma, id);
	struct str host = http_query(r, "host");
	struct victims v = { 0 };
	if (!app || !app->spec || spec_is_pod(app->spec)) {
		api_app_missing(r, id);
		return;
	}
	if (!api_matches(r, app->spec->version))
		return;
	bool everywhere = !host.p || str_eq(host, STR("*"));
	/* Marathon also wipes stopped instances. Here they have only a reservation, and no task. */
	if (everywhere && http_query_bool(r, "wipe", false) && !http_query_bool(r, "scale", false))
		reservations_give_up_app(ma, id);
	v.list = arena_array(&r->arena, struct instance *, app->instance_count + 1);
	for (size_t i = 0; i < app->instance_count; i++)
		if (everywhere || str_eq_c(host, app->instances[i]->host))
			v.list[v.count++] = app->instances[i];
	kill_victims(r, &v);
}

void api_app_task_delete(struct http_req *r)
{
	struct marathon *ma = api_begin_action(r);
	if (!ma)
		return;
	const char *id = api_app_id(r, r->params[0]);
	struct app *app = app_find(ma, id);
	if (!app || !app->spec || spec_is_pod(app->spec)) {
		api_app_missing(r, id);
		return;
	}
	struct instance *i = map_find(&ma->instances, r->params[1]);
	if (!i || i->app != app) {
		struct err e;
		(void)err_set(&e, E_NOTFOUND, "Task '" STR_FMT "' does not exist", STR_ARG(r->params[1]));
		http_reply_err(r, &e);
		return;
	}
	if (api_matches(r, app->spec->version))
		kill_victims(r, &(struct victims){ .list = &i, .count = 1, .single = true });
}

/* Task ids have the form <safe path>.<uuid> in all versions of Marathon. */
static bool id_plausible(const char *id)
{
	const char *dot = id ? strrchr(id, '.') : NULL;
	return dot && dot != id && dot[1];
}

void api_tasks_delete(struct http_req *r)
{
	struct marathon *ma = api_begin_action(r);
	yyjson_mut_doc *doc = NULL;
	yyjson_mut_val *body = ma ? api_body(r, &doc, NULL) : NULL, *ids = yyjson_mut_obj_get(body, "ids"), *element;
	struct victims v = { 0 };
	struct map named = { 0 };        /* a task that is named twice counts once */
	struct err e = { 0 };
	size_t k, n;
	if (!body)
		return;
	if (!yyjson_mut_is_arr(ids))
		(void)err_set(&e, E_MALFORMED, "a list of task ids is expected: {\"ids\":[\"app.uuid\"]}");
	v.list = arena_array(&r->arena, struct instance *, yyjson_mut_arr_size(ids) + 1);
	yyjson_mut_arr_foreach(ids, k, n, element) {
		const char *id = yyjson_mut_get_str(element);
		struct instance *i = id ? instance_of_task(ma, id) : NULL;
		if (i && i->member_count > 0)
			(void)err_set(&e, E_INVALID,
				      "'%s' belongs to a pod; kill it with DELETE "
				      "/v2/pods%s::instances/%s",
				      id, i->app->id, i->task_id);
		if (!id_plausible(id))
			(void)err_set(&e, E_MALFORMED, "Invalid task id '%s'. Expected <app>.<uuid>", id ? id : "");
		if (i && !map_put_c(&named, i->task_id, i))
			v.list[v.count++] = i;
	}
	map_fini(&named);
	yyjson_mut_doc_free(doc);
	for (k = 0; k < v.count; k++)
		if (!may_update(r, v.list[k]->app->id))
			return;
	if (e.code != 0)
		http_reply_err(r, &e);
	else
		kill_victims(r, &v);
}
