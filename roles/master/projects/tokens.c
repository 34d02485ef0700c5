/* SPDX-License-Identifier: Apache-2.0 */
/* A project's deploy tokens: their names, and the rights that they get (iam/delegate.h). */
#include "roles/compose/release/order.h"
#include "roles/master/git/model/agenda.h"
#include "roles/master/iam/delegate.h"
#include "roles/master/iam/table.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/marathon/groups.h"
#include "roles/master/projects/projects_int.h"
#include "roles/mesos/published.h"
#include "roles/node/access/host_needs.h"
#include "roles/node/access/tenant.h"

#define LIFE_DEFAULT_S (365 * DAY / SEC)
#define LIFE_MAX_S     (100 * LIFE_DEFAULT_S)

/* A request about the tokens of one project. Everything is in the request's arena. */
struct token_call {
	struct http_req *req;
	struct master *master;
	const struct access_door *door;
	const char *project;
	iam_User *delegates; /* of all projects */
	size_t count;
};

static const iam_User *find_token(const struct token_call *c, struct str name)
{
	for (size_t i = 0; i < c->count; i++) {
		const iam_Delegation *d = c->delegates[i].delegation;
		if (cstr_eq(d->project, c->project) && str_eq_c(name, d->name))
			return &c->delegates[i];
	}
	return NULL;
}

/* ---- rights ---- */

static void add_once(struct dom *list, const char *text)
{
	if (!dom_lists(list, text))
		dom_put_text(list, NULL, text);
}

static void add_ports_of(yyjson_val *app, struct dom *allow)
{
	yyjson_val *mapping, *where;
	struct published_port p;
	size_t i, n, k, m;
	yyjson_arr_foreach(json_at(app, "container.portMappings"), i, n, mapping)
		yyjson_arr_foreach(json_at(mapping, "publish"), k, m, where)
			if (allow->count < LIMIT_DEPLOY_TOKEN_RIGHTS &&
			    published_parse(str_of(json_str(where, "", "")), &p))
				add_once(allow, arena_printf(allow->arena,
							     PERMISSION_HOST ":port:%u", p.port));
}

/* Without its published ports, the project could not be deployed as it is. */
static void add_published_ports(const struct token_call *c, struct dom *allow)
{
	size_t count;
	struct app **apps = apps_within(c->master->marathon, allow->arena, c->project, &count);
	for (size_t i = 0; i < count; i++) {
		AUTO_JSON yyjson_doc *doc = NULL;
		const struct spec *s = apps[i]->spec;
		if (s && json_parse(s->json, s->json_len, &doc, NULL) == 0)
			add_ports_of(yyjson_doc_get_root(doc), allow);
	}
}

static void add_group(struct dom *rids, const char *group)
{
	add_once(rids, arena_printf(rids->arena, PERMISSION_APPS ":%s", group));
	add_once(rids, arena_printf(rids->arena, "dcos:registry:%s", group));
}

static struct dom *rids_for(const struct token_call *c, const struct dom *allow, bool only_previews)
{
	struct dom *rids = dom_new(allow->arena, DOM_LIST);
	add_once(rids, PROJECTS_PERMISSION);
	if (!only_previews)
		add_group(rids, c->project);
	/* As in Docker, a service without mem_limit has no limit. A tenant's quota gives it one. */
	if (tenant_of(c->door, c->project).len == 0)
		add_once(rids, PERMISSION_HOST_RESOURCES);
	dom_each(allow, item)
		if (item->text[0] == '/')
			add_group(rids, item->text);
		else
			add_once(rids, item->text);
	return rids;
}

/* Other permissions, such as that to manage users, could outlast the token. False: answered. */
static bool permits_item(const struct token_call *c, const char *item)
{
	struct http_req *r = c->req;
	const char *similar;
	bool is_group = item[0] == '/' && item[1] && !path_fault(item);
	bool is_of_host = cstr_starts(item, PERMISSION_HOST) &&
			  permission_is_known(&r->arena, item, &similar);
	const char *rid = is_group ? arena_printf(&r->arena, PERMISSION_APPS ":%s", item) : item;
	if ((is_group || is_of_host) && iam_check_rid(rid, NULL) == 0)
		return access_permits(c->door, r, rid, is_group ? MAY_UPDATE : MAY_FULL);
	http_reply_message(r, 422,
			   "a deploy token cannot be given '%.200s'; name another project, as in "
			   "/staging, or one of the permissions " PERMISSION_HOST
			   ":... of `dcos-node help permissions`",
			   item);
	return false;
}

/* ---- the three requests ---- */

/* "ci@team.shop.deploy" */
static char *uid_for(const struct token_call *c, const char *name)
{
	char *uid = arena_printf(&c->req->arena, "%s@%s.deploy", name, c->project + 1);
	for (char *p = uid; (p = strchr(p, '/'));)
		*p = '.';
	return uid;
}

static int check_new(const struct token_call *c, const iam_Delegation *d, struct err *e)
{
	size_t made = 0;
	for (size_t i = 0; i < c->count; i++)
		made += cstr_eq(c->delegates[i].delegation->maker, d->maker);
	if (find_token(c, str_of(d->name)))
		return err_set(e, E_CONFLICT,
			       "the project has a token '%s' already; revoke that token, or choose "
			       "another name",
			       d->name);
	if (strlen(uid_for(c, d->name)) > UID_BYTES_MAX)
		return err_set(e, E_INVALID,
			       "the token's user, %.120s, would have more than %d characters; "
			       "choose a shorter name",
			       uid_for(c, d->name), UID_BYTES_MAX);
	if (made >= LIMIT_DEPLOY_TOKENS)
		return err_set(e, E_CONFLICT,
			       "you have made %d deploy tokens, which is the limit; revoke some",
			       LIMIT_DEPLOY_TOKENS);
	return 0;
}

static char **array_of(const struct dom *list, pb_size_t *out_count)
{
	char **texts = arena_array(list->arena, char *, list->count + 1);
	*out_count = 0;
	dom_each(list, item)
		texts[(*out_count)++] = (char *)item->text;
	return texts;
}

static void create_token(const struct token_call *c)
{
	struct http_req *r = c->req;
	struct err e = { 0 };
	yyjson_val *body;
	if (json_parse_in(&r->arena, r->body, &body, &e) != 0 ||
	    release_order_check_as(ORDER_TOKEN, body, &e) != 0) {
		http_reply_err(r, &e);
		return;
	}
	int64_t life_s = MIN(json_int(body, "expiresSeconds", LIFE_DEFAULT_S), (int64_t)LIFE_MAX_S);
	iam_Delegation d = {
		.maker = (char *)(r->uid ? r->uid
					 : LOCAL_ROOT), /* in an open cluster, everybody is root */
		.project = (char *)c->project,
		.name = (char *)json_str(body, "name", ""),
		.has_until_us = true,
		.until_us = life_s > 0 ? (loop_unix_us(r->loop) / SEC + life_s) * SEC : 0,
	};
	if (check_new(c, &d, &e) != 0) {
		http_reply_err(r, &e);
		return;
	}
	struct dom *allow = dom_new(&r->arena, DOM_LIST);
	const bool only_previews = json_bool(body, "previews", false);
	if (only_previews) {
		add_once(allow, arena_printf(&r->arena, "%s" GIT_PREVIEWS_SUFFIX, c->project));
		if (!permits_item(c, allow->first->text))
			return;
	}
	dom_each(dom_json_read(&r->arena, json_at(body, "allow")), item) {
		if (!permits_item(c, item->text))
			return;
		add_once(allow, item->text);
	}
	if (!only_previews)
		add_published_ports(c, allow);
	d.allow = array_of(allow, &d.allow_count);
	d.rids = array_of(rids_for(c, allow, only_previews), &d.rids_count);
	delegate_create(c->master->iam, r,
			&(iam_User){ .uid = uid_for(c, d.name), .delegation = &d });
}

static bool covers_project(const iam_Delegation *d)
{
	AUTO_FREE char *rid = xasprintf(PERMISSION_APPS ":%s", d->project);
	for (size_t i = 0; i < d->rids_count; i++)
		if (cstr_eq(d->rids[i], rid))
			return true;
	return false;
}

static void write_token(struct jw *w, const iam_User *u, int64_t now_us)
{
	const iam_Delegation *d = u->delegation;
	jw_obj(w, NULL);
	jw_str(w, "name", d->name);
	jw_str(w, "project", d->project);
	jw_str(w, "uid", u->uid);
	jw_str(w, "maker", d->maker);
	jw_time(w, "created", u->since_us);
	if (d->until_us != 0)
		jw_time(w, "expires", d->until_us);
	jw_bool(w, "expired", d->until_us != 0 && d->until_us <= now_us);
	if (!covers_project(d))
		jw_bool(w, "previews", true);
	jw_arr(w, "allow");
	for (size_t i = 0; i < d->allow_count; i++)
		jw_str(w, NULL, d->allow[i]);
	jw_end(w);
	jw_end(w);
}

static void list_tokens(const struct token_call *c)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_arr(&w, "tokens");
	for (size_t i = 0; i < c->count; i++)
		if (!c->project || cstr_eq(c->delegates[i].delegation->project, c->project))
			write_token(&w, &c->delegates[i], loop_unix_us(c->req->loop));
	jw_end(&w);
	jw_end(&w);
	http_reply_json(c->req, 200, &out);
}

static void revoke_token(const struct token_call *c)
{
	const iam_User *u = find_token(c, http_query(c->req, "name"));
	if (u)
		delegate_delete(c->master->iam, c->req, u->uid);
	else
		http_reply_message(c->req, 404,
				   "the project has no token of that name; `dcos compose token "
				   "list` shows its tokens");
}

int tokens_revoke_all(struct projects *ps, const char *project, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	iam_User *all = NULL;
	size_t count = 0;
	if (delegate_list(ps->master->iam, &a, &all, &count, e) != 0)
		return e->code;
	for (size_t i = 0; i < count; i++)
		if (cstr_eq(all[i].delegation->project, project))
			delegate_drop(ps->master->iam, all[i].uid);
	return 0;
}

void tokens_serve(struct projects *ps, struct http_req *r, const char *project)
{
	struct iam *iam = ps->master->iam;
	struct token_call c = { .req = r,
				.master = ps->master,
				.door = iam_door(iam, IAM_ADMINROUTER),
				.project = project };
	struct err e = { 0 };
	if (policy_is_delegate(access_policy(iam_access(iam)), r->uid))
		http_reply_message(r, 403, "a deploy token cannot manage tokens; log in as a user");
	else if (delegate_list(iam, &r->arena, &c.delegates, &c.count, &e) != 0)
		http_reply_err(r, &e);
	else if (r->method == POST)
		create_token(&c);
	else if (r->method == DELETE)
		revoke_token(&c);
	else
		list_tokens(&c);
}
