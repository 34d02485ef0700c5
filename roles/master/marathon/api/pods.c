/* SPDX-License-Identifier: Apache-2.0 */
/*
 * /v2/pods. Subresources follow the pod's id: /a/pod::status, /a/pod::versions/<version>,
 * /a/pod::instances/<id>.
 */
#include "roles/master/iam/iam.h"
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/marathon/api/may.h"
#include "roles/master/marathon/api/out.h"
#include "roles/master/marathon/change.h"
#include "roles/master/marathon/definition/pod.h"
#include "roles/master/marathon/events.h"
#include "roles/master/marathon/kill.h"
#include "roles/master/marathon/records.h"
#include "roles/master/marathon/reservations.h"
#include "roles/master/marathon/created_networks.h"
#include "roles/master/marathon/scheduler/confine.h"
#include "roles/master/marathon/scheduler/host_use.h"
#include "roles/mesos/hidden.h"

struct pod_query {
	const char *id;             /* "/" if there is none */
	struct str what, which;     /* "status", "<version>"; .p NULL: none */
};

static struct pod_query read_path(struct http_req *r)
{
	struct str path = r->params[0];
	struct pod_query w = { 0 };
	size_t at = 0;
	while (at + 1 < path.len && !(path.p[at] == ':' && path.p[at + 1] == ':'))
		at++;
	if (at + 1 < path.len) {
		struct str rest = str_from(path, at + 2);
		w.what = str_cut(&rest, '/');
		w.which = rest;
		path = str_head(path, at);
	}
	w.id = api_app_id(r, path);
	return w;
}

static void refuse(struct http_req *r, enum err_code code, const char *text)
{
	struct err e;
	(void)err_set(&e, code, "%s", text);
	http_reply_err(r, &e);
}

/* Returns the pod, or NULL after replying 404. */
static struct app *pod_of(struct http_req *r, const char *id)
{
	struct marathon *ma = r->arg;
	struct app *app = app_find(ma, id);
	if (app && app->spec && spec_is_pod(app->spec))
		return app;
	refuse(r, E_NOTFOUND, arena_printf(&r->arena, "Pod '%s' does not exist", id));
	return NULL;
}

/* ---- reading ---- */

static void reply_all(struct http_req *r, bool status)
{
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	size_t count;
	struct app **apps = may_within(r, "/", &count);
	unsigned embed = api_embed(r, 0);
	jw_arr(&w, NULL);
	for (size_t i = 0; i < count; i++) {
		if (!spec_is_pod(apps[i]->spec))
			continue;
		if (status)
			out_pod_status(&w, NULL, apps[i], may_embed(r, embed, apps[i]->id));
		else
			out_pod(&w, NULL, apps[i]->spec, may_embed(r, embed, apps[i]->id));
	}
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

void api_pods_list(struct http_req *r)
{
	if (api_begin(r))
		reply_all(r, false);
}

void api_pods_status(struct http_req *r)
{
	if (api_begin(r))
		reply_all(r, true);
}

/* c: the change that produced it, for its warnings; NULL for a read. */
static void reply_pod(struct http_req *r, int status, const struct spec *s, const struct change *c)
{
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	out_pod_members(&w, s, may_embed(r, api_embed(r, 0), s->id));
	if (c)
		api_warnings(&w, c);
	jw_end(&w);
	api_set_tag(r, s->version);
	http_reply_json(r, status, &out);
}

static void reply_status(struct http_req *r, const struct app *app)
{
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	out_pod_status(&w, NULL, app, may_embed(r, api_embed(r, 0), app->id));
	http_reply_json(r, 200, &out);
}

static void reply_versions(struct http_req *r, const struct app *app)
{
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	struct err e = { 0 };
	char **versions;
	size_t count;
	if (records_versions(app->ma, &r->arena, app->id, &versions, &count, &e) != 0) {
		http_reply_err(r, &e);
		return;
	}
	jw_arr(&w, NULL);
	for (size_t i = 0; i < count; i++)
		jw_str(&w, NULL, versions[i]);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void reply_version(struct http_req *r, const struct app *app, const char *version)
{
	struct spec *s = NULL;
	if (records_version(app->ma, app->id, version, &s, NULL) != 0 || !spec_is_pod(s))
		refuse(r, E_NOTFOUND, arena_printf(&r->arena, "Pod '%s' does not exist in version %s", app->id, version));
	else
		reply_pod(r, 200, s, NULL);
	spec_free(s);
}

void api_pod_get(struct http_req *r)
{
	if (!api_begin(r))
		return;
	struct pod_query wish = read_path(r);
	if (strcmp(wish.id, "/") == 0 && str_eq(wish.what, STR("status"))) {
		reply_all(r, true);
		return;
	}
	const struct app *app = pod_of(r, wish.id);
	if (!app)
		return;
	if (!wish.what.p)
		reply_pod(r, 200, app->spec, NULL);
	else if (str_eq(wish.what, STR("status")))
		reply_status(r, app);
	else if (str_eq(wish.what, STR("versions")) && wish.which.len > 0)
		reply_version(r, app, arena_str(&r->arena, wish.which));
	else if (str_eq(wish.what, STR("versions")))
		reply_versions(r, app);
	else
		refuse(r, E_NOTFOUND, "unknown pod subresource (expected ::status, ::versions or ::instances)");
}

/* ---- changing ---- */

/* Sets a tenant's limits, and the default user for each container that has no image. */
static void confine(const struct change *c, yyjson_mut_doc *doc, yyjson_mut_val *pod, const char *id)
{
	const struct app *before = app_find(c->ma, id);
	yyjson_mut_val *containers = yyjson_mut_obj_get(pod, "containers"), *one;
	size_t i, n;
	const struct confine_request request = { iam_door(c->ma->master->iam, IAM_MARATHON), c->req, id, before ? before->spec : NULL, false };
	confine_definition(&request, doc, pod, pod);
	created_networks_apply(c->ma->store, doc, pod);
	if (yyjson_mut_is_str(yyjson_mut_obj_get(pod, "user")) ||
	    !api_sets_user(c, before ? before->spec : NULL))
		return;
	yyjson_mut_arr_foreach(containers, i, n, one)
		if (!yyjson_mut_is_obj(yyjson_mut_obj_get(one, "image")))
			host_use_set_user(doc, one);
}

/* Each container gets a copy of these members, so a small pod can stand for a huge one. */
static void check_copies(yyjson_mut_val *pod, struct faults *f)
{
	static const char *const shared[] = { "environment", "labels", "secrets", "networks" };
	size_t bytes = 0, count = yyjson_mut_arr_size(yyjson_mut_obj_get(pod, "containers"));
	for (size_t i = 0; count > 1 && i < ARRAY_LEN(shared); i++) {
		size_t len = 0;
		free(yyjson_mut_val_write(yyjson_mut_obj_get(pod, shared[i]), 0, &len));
		bytes += len;
	}
	if (bytes * count > LIMIT_OP_BYTES)
		fault_add(f, "/containers", "each gets the pod's environment, labels and secrets, which "
			  "makes more than %d MiB; give each container only what it needs",
			  LIMIT_OP_BYTES / (int)MIB);
}

struct spec *api_pod_spec(struct change *c, yyjson_mut_doc *doc, yyjson_mut_val *in, const struct api_group *g)
{
	struct http_req *r = c->req;
	struct marathon *ma = r->arg;
	struct faults f = { .arena = &r->arena, .place = g->place };
	const char *given = yyjson_mut_get_str(yyjson_mut_obj_get(in, "id"));
	const char *path = path_resolve(&r->arena, g->id, given ? given : "");
	struct app_roles roles = api_roles(r, g, path);
	confine(c, doc, in, path);
	check_copies(in, &f);
	const char *hidden = hidden_refusal(in, NULL);
	if (hidden)
		fault_add(&f, "/", "%s", hidden);
	yyjson_mut_val *pod = f.count == 0 ? pod_read(doc, in, g->id, &roles, &f) : NULL;
	change_warn(c, &f);
	if (!pod || f.count > 0) {
		api_faults(r, &f);
		return NULL;
	}
	const char *id = yyjson_mut_get_str(yyjson_mut_obj_get(pod, "id"));
	const struct app *app = app_find(ma, id);
	const struct spec *before = app ? app->spec : NULL;
	if (!may_compare(r, before))
		return NULL;
	if (!before || spec_is_pod(before)) {
		yyjson_mut_val *stored = before ? spec_definition(doc, before) : NULL;
		if (stored)
			app_check_resident_update(stored, pod, &roles, &f);
		if (f.count == 0)
			return api_next_version(c, doc, pod, before);
		api_faults(r, &f);
		return NULL;
	}
	refuse(r, E_CONFLICT, arena_printf(&r->arena, "An app with id [%s] already exists.", id));
	return NULL;
}

static void on_stored(struct change *c, const struct err *e)
{
	struct http_req *r = c->req;
	const struct app *app = app_find(c->ma, c->rows[0].id);
	if (!r)
		return;
	if (e->code != 0 || !app || !app->spec) {
		http_reply_err(r, e);
		return;
	}
	event_pod(c->ma, r, c->created ? "pod_created_event" : "pod_updated_event");
	if (c->created)
		http_set_header(r, "Location", "%s", app->id);
	http_set_header(r, "Marathon-Deployment-Id", "%s", c->deployment_id);
	reply_pod(r, c->created ? 201 : 200, app->spec, c);
}

/* Returns the pod in the body and a new change for it, or NULL after replying with an error. */
static struct spec *read_body(struct http_req *r, struct change **out)
{
	yyjson_mut_doc *doc = NULL;
	struct faults twice = { .arena = &r->arena };
	yyjson_mut_val *body = api_begin(r) ? api_body(r, &doc, &twice) : NULL;
	struct change *c = body ? api_change_new(r, &twice) : NULL;
	struct spec *s = body ? api_pod_spec(c, doc, body, API_ROOT) : NULL;
	yyjson_mut_doc_free(doc);
	if (s)
		*out = c;
	else
		change_free(c);
	return s;
}

void api_pods_create(struct http_req *r)
{
	struct marathon *ma = r->arg;
	struct change *c;
	struct spec *s = read_body(r, &c);
	if (!s)
		return;
	const struct app *app = app_find(ma, s->id);
	if (app && app->spec) {
		refuse(r, E_CONFLICT, arena_printf(&r->arena, "A pod with id [%s] already exists.", s->id));
		spec_free(s);
		change_free(c);
		return;
	}
	c->created = true;
	change_put(c, s);
	api_change(c, http_query_bool(r, "force", false), on_stored);
}

/* If nothing differs, Marathon reports a deployment without steps, which ends at once. */
static void reply_unchanged(struct http_req *r, const struct spec *s)
{
	char id[37];
	rnd_uuid4(id);
	http_set_header(r, "Marathon-Deployment-Id", "%s", id);
	reply_pod(r, 200, s, NULL);
}

void api_pod_put(struct http_req *r)
{
	struct marathon *ma = r->arg;
	struct change *c;
	struct spec *s = read_body(r, &c);
	if (!s)
		return;
	const struct app *app = app_find(ma, s->id);
	const char *id = api_app_id(r, r->params[0]);
	bool other = strcmp(s->id, id) != 0, same = !other && app && app->spec && strcmp(app->spec->version, s->version) == 0;
	if (!other && !api_matches(r, app && app->spec ? app->spec->version : NULL)) {
		spec_free(s);
		change_free(c);
		return;
	}
	if (same && api_is_dry_run(r)) {
		spec_free(s);
		api_dry_run(c);
		return;
	}
	if (other)
		refuse(r, E_MALFORMED, arena_printf(&r->arena, "'%s' does not match definition's id ('%s')", id, s->id));
	if (same)
		reply_unchanged(r, s);
	if (other || same) {
		spec_free(s);
		change_free(c);
	} else {
		change_put(c, s);
		api_change(c, http_query_bool(r, "force", false), on_stored);
	}
}

/* ---- removing ---- */

static void on_removed(struct change *c, const struct err *e)
{
	struct http_req *r = c->req;
	if (!r)
		return;
	if (e->code != 0) {
		http_reply_err(r, e);
		return;
	}
	event_pod(c->ma, r, "pod_deleted_event");
	http_set_header(r, "Location", "%s", c->deployment_id);
	http_set_header(r, "Marathon-Deployment-Id", "%s", c->deployment_id);
	http_reply(r, 202, "application/json", str_n("", 0));
}

/* With ?wipe=true, the instance's volumes are destroyed too. */
static void kill_for(struct http_req *r, struct instance *i)
{
	struct reservation *rv = http_query_bool(r, "wipe", false) ? reservation_find(i->app->ma, i->reservation) : NULL;
	if (rv)
		reservation_give_up(i->app->ma, rv);
	kill_instance(i);
}

static struct instance *instance_named(const struct app *app, const char *id)
{
	struct instance *i = id ? map_find_c(&app->ma->instances, id) : NULL;
	return i && i->app == app ? i : NULL;
}

static void kill_one(struct http_req *r, struct app *app, const char *id)
{
	struct instance *i = instance_named(app, id);
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!i) {
		refuse(r, E_NOTFOUND, arena_printf(&r->arena, "Instance '%s' does not exist", id));
		return;
	}
	kill_for(r, i);
	out_pod_instance(&w, i);
	http_reply_json(r, 200, &out);
}

/* Kills the instances listed in the body, ignoring unknown ids. */
static void kill_listed(struct http_req *r, struct app *app)
{
	yyjson_mut_doc *doc = NULL;
	yyjson_mut_val *body = api_body(r, &doc, NULL), *id;
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	size_t k, n;
	if (!body)
		return;
	jw_arr(&w, NULL);
	yyjson_mut_arr_foreach(body, k, n, id) {
		struct instance *i = instance_named(app, yyjson_mut_get_str(id));
		if (!i)
			continue;
		kill_for(r, i);
		out_pod_instance(&w, i);
	}
	jw_end(&w);
	yyjson_mut_doc_free(doc);
	http_reply_json(r, 200, &out);
}

void api_pod_delete(struct http_req *r)
{
	struct pod_query wish = read_path(r);
	struct marathon *ma = wish.what.p ? api_begin_action(r) : api_begin(r);
	if (!ma)
		return;
	struct app *app = pod_of(r, wish.id);
	if (!app || !api_matches(r, app->spec->version))
		return;
	if (str_eq(wish.what, STR("instances")) && wish.which.len > 0) {
		kill_one(r, app, arena_str(&r->arena, wish.which));
	} else if (str_eq(wish.what, STR("instances"))) {
		kill_listed(r, app);
	} else if (wish.what.p) {
		refuse(r, E_NOTFOUND, "only a pod itself or its ::instances can be deleted");
	} else {
		struct change *c = change_new(ma, r);
		change_remove(c, app->id);
		api_change(c, http_query_bool(r, "force", false), on_removed);
	}
}
