/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>

#include "net/dom_json.h"
#include "roles/master/iam/iam.h"
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/marathon/api/group_quota.h"
#include "roles/master/marathon/api/may.h"
#include "roles/master/marathon/api/out.h"
#include "roles/master/marathon/api/shared_names.h"
#include "roles/master/marathon/change.h"
#include "roles/master/marathon/groups.h"
#include "roles/master/marathon/scheduler/confine.h"
#include "roles/master/marathon/scheduler/host_use.h"

#define SERVICES "dcos:service:marathon:marathon:services:"
#define METRICS "dcos:adminrouter:ops:system-metrics"
#define EVENTS "dcos:service:marathon:marathon:admin:events"
#define READS_METRICS "identity:metrics"
#define RID_ROOM 1024
#define AUTHORS_MAX 32                       /* each costs a check of the whole change */

static bool is_enforced(const struct marathon *ma)
{
	const struct access_door *door = iam_door(ma->master->iam, IAM_MARATHON);
	return door && access_mode(door->access) != iam_Mode_DISABLED;
}

static bool holds(const struct marathon *ma, const struct http_req *r, const char *app_id, enum may may)
{
	char rid[RID_ROOM];
	if (!is_enforced(ma))
		return true;
	const struct access_door *door = iam_door(ma->master->iam, IAM_MARATHON);
	return (size_t)snprintf(rid, sizeof(rid), SERVICES "%s", app_id) < sizeof(rid) && access_sees(door, r, rid, may);
}

static bool sees_app(const struct marathon *ma, const struct http_req *r, const char *app_id) { return holds(ma, r, app_id, MAY_READ); }

bool may_see(const struct http_req *r, const char *app_id) { return sees_app(r->arg, r, app_id); }

bool may_see_values(const struct http_req *r, const char *app_id) { return holds(r->arg, r, app_id, MAY_UPDATE); }

unsigned may_embed(const struct http_req *r, unsigned embed, const char *app_id)
{
	return may_see_values(r, app_id) ? embed | EMBED_VALUES : embed;
}

bool marathon_hides(struct marathon *ma, struct http_req *r, const char *id)
{
	const char *app = arena_printf(&r->arena, "/%s", id + (id[0] == '/'));
	if (app_find(ma, app))
		return !sees_app(ma, r, app);
	return strchr(id, '.') && !sees_app(ma, r, path_of_task(&r->arena, id));
}

bool marathon_shows(struct marathon *ma, const struct http_req *r, const char *id)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	return sees_app(ma, r, id[0] == '/' ? id : path_of_task(&a, id));
}

struct app **may_within(struct http_req *r, const char *group, size_t *out_count)
{
	struct app **apps = apps_within(r->arg, &r->arena, group, out_count);
	size_t n = 0;
	if (r->method != GET || may_see(r, group))
		return apps;
	for (size_t i = 0; i < *out_count; i++)
		if (may_see(r, apps[i]->id))
			apps[n++] = apps[i];
	*out_count = n;
	return apps;
}

/* ---- documents ---- */

/* Whether the client may see at least one of the deployment's apps or pods. */
static bool sees_deployment(const struct marathon *ma, const struct http_req *r, yyjson_val *deployment)
{
	static const char *const lists[] = { "affectedApps", "affectedPods" };
	yyjson_val *id;
	size_t i, n;
	for (size_t l = 0; l < ARRAY_LEN(lists); l++)
		yyjson_arr_foreach(yyjson_obj_get(deployment, lists[l]), i, n, id)
			if (sees_app(ma, r, yyjson_get_str(id)))
				return true;
	return false;
}

/* element: a deployment, an id or an action in it, or an entry of the queue. */
static bool sees_element(const struct marathon *ma, const struct http_req *r, yyjson_val *element)
{
	if (yyjson_obj_get(element, "affectedApps"))
		return sees_deployment(ma, r, element);
	yyjson_val *app = yyjson_obj_get(element, yyjson_obj_get(element, "pod") ? "pod" : "app");
	const char *id = yyjson_get_str(yyjson_is_obj(app) ? yyjson_obj_get(app, "id") : app ? app : element);
	return !id || sees_app(ma, r, id);
}

void marathon_write_shown(const struct marathon *ma, const struct http_req *r, struct jw *w,
			  const char *key, yyjson_val *v)
{
	AUTO_BUF struct buf text = BUF_INIT;
	yyjson_val *name, *part;
	size_t i, n;
	if (yyjson_is_arr(v)) {
		jw_arr(w, key);
		yyjson_arr_foreach(v, i, n, part)
			if (sees_element(ma, r, part))
				marathon_write_shown(ma, r, w, NULL, part);
		jw_end(w);
	} else if (yyjson_is_obj(v) && !yyjson_obj_get(v, "app") && !yyjson_obj_get(v, "pod")) {
		jw_obj(w, key);
		yyjson_obj_foreach(v, i, n, name, part)
			marathon_write_shown(ma, r, w, yyjson_get_str(name), part);
		jw_end(w);
	} else {
		json_write(&text, v, false);
		jw_raw(w, key, buf_view(&text));
	}
}

void may_filter(const struct http_req *r, struct buf *json)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (may_see(r, "/") || json_parse((const char *)json->data, json->len, &doc, NULL) != 0)
		return;
	marathon_write_shown(r->arg, r, &w, NULL, yyjson_doc_get_root(doc));
	buf_fini(json);
	*json = out;
}

/* ---- events ---- */

bool may_hear_all(const struct http_req *r)
{
	const struct marathon *ma = r->arg;
	return may_see(r, "/") || access_sees(iam_door(ma->master->iam, IAM_MARATHON), r, EVENTS, MAY_READ);
}

/* A plan names all its apps, so the listener must be allowed to see each. */
static bool sees_whole_plan(const struct http_req *r, yyjson_val *plan)
{
	static const char *const lists[] = { "affectedApps", "affectedPods" };
	yyjson_val *id;
	size_t i, n;
	for (size_t l = 0; l < ARRAY_LEN(lists); l++)
		yyjson_arr_foreach(yyjson_obj_get(plan, lists[l]), i, n, id)
			if (!may_see(r, yyjson_get_str(id)))
				return false;
	return sees_deployment(r->arg, r, plan);
}

bool may_hear(const struct http_req *r, struct str event)
{
	static const char *const members[] = { "appId", "runSpecId", "appDefinition.id", "groupId" };
	AUTO_JSON yyjson_doc *doc = NULL;
	if (json_parse(event.p, event.len, &doc, NULL) != 0)
		return false;
	yyjson_val *root = yyjson_doc_get_root(doc);
	for (size_t i = 0; i < ARRAY_LEN(members); i++)
		if (json_str(root, members[i], NULL))
			return may_see(r, json_str(root, members[i], NULL));
	return sees_whole_plan(r, yyjson_obj_get(root, "plan"));
}

/* ---- changes ---- */

static bool permits_app(const struct marathon *ma, struct http_req *r, const char *id, enum may may)
{
	const char *rid = arena_printf(&r->arena, SERVICES "%s", id);
	return access_permits(iam_door(ma->master->iam, IAM_MARATHON), r, rid, may);
}

/*
 * A request for a group or a deployment reaches apps that it does not name. The refusal must not
 * name them either, so it asks for the group in the path, or else for the root.
 */
static bool permits_within(struct marathon *ma, struct http_req *r, const char *id, enum may may)
{
	const struct access_door *door = iam_door(ma->master->iam, IAM_MARATHON);
	if (may != MAY_CREATE && !sees_app(ma, r, id) && (app_find(ma, id) || group_find(ma, id)) &&
	    !access_sees(door, r, arena_printf(&r->arena, SERVICES "%s", id), may)) {
		const char *asked = api_app_id(r, r->params[0]);
		id = path_within(id, asked) ? asked : "/";
	}
	return permits_app(ma, r, id, may);
}

static bool permits(const struct change *c, const char *id, enum may may)
{
	return permits_within(c->ma, c->req, id, may);
}

bool may_update(struct http_req *r, const char *app_id) { return permits_app(r->arg, r, app_id, MAY_UPDATE); }

bool may_compare(struct http_req *r, const struct spec *stored)
{
	return !stored || may_see_values(r, stored->id) || (!spec_has_values(stored) && may_see(r, stored->id)) ||
	       may_update(r, stored->id);
}

bool may_know(struct http_req *r, const char *id) { return may_see(r, id) || permits_app(r->arg, r, id, MAY_CREATE); }

bool may_end_deployment(struct http_req *r, const struct deployment *d)
{
	for (size_t i = 0; i < d->action_count; i++)
		if (!permits_within(r->arg, r, d->actions[i].app, MAY_UPDATE))
			return false;
	return d->action_count > 0 || may_update(r, "/");
}

/*
 * Whether its tasks get a token for the whole cluster's metrics (roles/master/iam/workload.h). The
 * user who deploys it must have that permission too.
 */
static bool reads_metrics(const struct spec *s)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	yyjson_val *name, *secret;
	size_t i, n;
	if (!strstr(s->json, READS_METRICS) || json_parse(s->json, strlen(s->json), &doc, NULL) != 0)
		return false;
	yyjson_obj_foreach(json_at(yyjson_doc_get_root(doc), "secrets"), i, n, name, secret)
		if (cstr_eq(json_str(secret, "source", NULL), READS_METRICS))
			return true;
	return false;
}

/* Scaling and restarting leave the definition as it is, whoever wrote it. */
static bool runs_the_same(const struct spec *before, const struct spec *after)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_mut_doc *doc = json_new_in(&a);
	return before && !app_config_differs(spec_definition(doc, before), spec_definition(doc, after));
}

/* A dry run can ask for all missing permissions at once. True: the request is answered. */
static bool refuses_with_list(const struct access_door *door, const struct change *c)
{
	struct http_req *r = c->req;
	if (!http_query_bool(r, "dryRun", false) || !http_query_bool(r, "allMissing", false))
		return false;
	struct dom *answer = dom_new(&r->arena, DOM_MAP), *all = dom_open(answer, "allMissing", DOM_LIST);
	for (size_t i = 0; i < c->count; i++) {
		const struct app *before = app_find(c->ma, c->rows[i].id);
		if (c->rows[i].after && !runs_the_same(before ? before->spec : NULL, c->rows[i].after))
			host_use_list_missing(door, r, c->rows[i].after, all);
	}
	if (!all->first)
		return false;
	dom_put_text(answer, "message", dom_text(all->first, "message", ""));
	dom_put_text(answer, "messageForCompose", dom_text(all->first, "messageForCompose", ""));
	dom_put(answer, "missing", dom_copy(all->first));
	http_reply(r, 403, "application/json", str_of(dom_json_text(&r->arena, answer)));
	return true;
}

/* What a user needs to add a definition again after removing it, which is more than to change it. */
static bool permits_anew(const struct access_door *door, struct http_req *r, const struct spec *s)
{
	const struct confine_request request = { door, r, s->id, NULL, false };
	return host_use_is_free(door, r) || (host_use_permits(door, r, s, NULL) && confine_permits_anew(&request, s, s->id) &&
					     host_use_permits_ports(door, r, s, NULL));
}

static bool permits_host_use(const struct access_door *door, const struct change *c)
{
	if (host_use_is_free(door, c->req))
		return true;
	if (refuses_with_list(door, c))
		return false;
	for (size_t i = 0; i < c->count; i++) {
		const struct spec *after = c->rows[i].after;
		const struct app *before = app_find(c->ma, c->rows[i].id);
		const struct confine_request request = { door, c->req, c->rows[i].id, before ? before->spec : NULL, false };
		if (after && !runs_the_same(request.before, after) &&
		    !(host_use_permits(door, c->req, after, NULL) && confine_permits(&request, after, after->id)))
			return false;
		if (after && !host_use_permits_ports(door, c->req, after, before ? before->spec : NULL))
			return false;
		if (after && http_query(c->req, "thenCreate").p && !permits_anew(door, c->req, after))
			return false;
	}
	return true;
}

/*
 * ?thenCreate=same or other: whoever removes an app means to add it again, and must be allowed to. A change
 * of the app with that parameter asks the same about the other definition.
 */
static bool permits_return(const struct access_door *door, const struct change *c, const struct spec *s)
{
	const struct str how = http_query(c->req, "thenCreate");
	if (how.p && !permits(c, s->id, MAY_CREATE))
		return false;
	if (!str_eq_c(how, "same"))
		return true;
	if (reads_metrics(s) && !access_permits(door, c->req, METRICS, MAY_FULL))
		return false;
	return permits_anew(door, c->req, s);
}

static bool permits_change(const struct access_door *door, const struct change *c)
{
	for (size_t i = 0; i < c->count; i++) {
		const struct change_row *row = &c->rows[i];
		const struct app *before = app_find(c->ma, row->id);
		if (!permits(c, row->id, !row->after ? MAY_DELETE : before && before->spec ? MAY_UPDATE : MAY_CREATE))
			return false;
		if (!row->after && before && before->spec && !permits_return(door, c, before->spec))
			return false;
		if (row->after && reads_metrics(row->after) && !access_permits(door, c->req, METRICS, MAY_FULL))
			return false;
	}
	for (size_t i = 0; i < c->group_count; i++)
		if (!permits(c, c->groups[i].group->id, c->groups[i].removed ? MAY_DELETE : MAY_UPDATE))
			return false;
	return permits_host_use(door, c) && shared_names_permit(door, c);
}

/* A dry run can ask whether the users who wrote the definitions may make the change too. */
static bool permits_authors(const struct access_door *door, const struct change *c)
{
	struct http_req *r = c->req;
	const char *client = r->uid;
	if (!client || !http_query_bool(r, "dryRun", false))
		return true;
	struct access_door asked = *door;       /* the audit log must show who has asked */
	asked.name = arena_printf(&r->arena, "%s-asked-by:%s", door->name, client);
	for (size_t i = 0;; i++) {
		const struct str author = http_query_n(r, "alsoFor", i);
		if (author.len == 0 || !str_is_text(author))
			break;
		if (i == AUTHORS_MAX) {
			http_reply_message(r, 400, "more than %d users have edited these definitions; let an administrator "
					   "save them", AUTHORS_MAX);
			return false;
		}
		r->uid = arena_str(&r->arena, author);
		if (!permits_change(&asked, c))
			return false;
	}
	r->uid = client;
	return true;
}

bool may_change(const struct change *c)
{
	const struct access_door *door = iam_door(c->ma->master->iam, IAM_MARATHON);
	return permits_change(door, c) && permits_authors(door, c) && !quota_refuses(c);
}
