/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whoever may read a project's group sees what is deployed. Logs, variables and the webhook's secret
 * are for those who may also update the group. Nobody is shown a token.
 */
#include "net/base/parse.h"
#include "roles/master/domains/domains.h"
#include "roles/master/git/git_int.h"
#include "roles/master/git/model/forge.h"
#include "roles/master/iam/iam.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/quorum/at_leader.h"
#include "roles/node/access/permissions.h"
#include "roles/node/machine/public_ip.h"

#define PERMISSION "dcos:adminrouter:service:marathon"

static const struct access_door *door_of(const struct http_req *r)
{
	return iam_door(((const struct git *)r->arg)->master->iam, IAM_ADMINROUTER);
}

static const char *id_of(struct http_req *r)
{
	return path_resolve(&r->arena, "/", arena_str(&r->arena, r->params[0]));
}

static const char *rid_of(struct http_req *r)
{
	return arena_printf(&r->arena, PERMISSION_APPS ":%s", id_of(r));
}

/* These three return false or NULL after they have answered r, or have left it to `handler`. */
static bool serves(struct http_req *r, void (*handler)(struct http_req *r))
{
	const struct git *g = r->arg;
	if (!at_leader(g->master, r, handler))
		return false;
	if (g->trouble.code != 0)
		http_reply_err(r, &g->trouble);
	else
		return true;
	return false;
}

static bool admits(struct http_req *r, enum may may)
{
	const char *id = id_of(r), *fault = cstr_eq(id, "/") ? "name a project" : path_fault(id);
	if (fault)
		http_reply_message(r, 422, "'%.200s' cannot be a project's id: %s", id, fault);
	return !fault && access_permits(door_of(r), r, rid_of(r), MAY_READ) &&
	       (may == MAY_READ || access_permits(door_of(r), r, rid_of(r), may));
}

/* The job checks the right for each branch. */
static bool may_push_previews(struct http_req *r)
{
	const char *rid = arena_printf(&r->arena, "%s" GIT_PREVIEWS_SUFFIX, rid_of(r));
	const struct git_project *p = map_find_c(&((struct git *)r->arg)->projects, id_of(r));
	return p && dom_at(p->record, "settings.previews") &&
	       access_sees(door_of(r), r, rid, MAY_UPDATE);
}

static struct git_project *find(struct http_req *r, enum may may,
				void (*handler)(struct http_req *r))
{
	if (!serves(r, handler) || !admits(r, may))
		return NULL;
	struct git_project *p = map_find_c(&((struct git *)r->arg)->projects, id_of(r));
	if (!p)
		http_reply_message(r, 404, "%s is not deployed from git; see `dcos-node help git`",
				   id_of(r));
	return p;
}

/* ---- settings and state ---- */

static struct dom *copy_for(struct http_req *r, const struct dom *t)
{
	return dom_json_read(&r->arena, dom_json_value(&r->arena, t));
}

static const char *rid_of_row(struct http_req *r, const struct dom *row)
{
	return arena_printf(&r->arena, PERMISSION_APPS ":%s", row->key);
}

static void put_deployments(struct http_req *r, const struct git_project *p, struct dom *rows)
{
	dom_each(dom_at(p->record, "state.deployments"), stored) {
		const bool is_writer =
			access_sees(door_of(r), r, rid_of_row(r, stored), MAY_UPDATE);
		const bool with_logs = str_eq(http_query(r, "embed"), STR("logs")) && is_writer;
		struct dom *row = dom_put(rows, NULL, copy_for(r, stored));
		dom_remove(row, dom_find(row, "reported"));
		dom_remove(row, is_writer ? NULL : dom_find(row, "reason")); /* a line of the log */
		dom_put_text(row, "log",
			     with_logs ? git_jobs_log(p, &r->arena, stored->key) : NULL);
	}
	if (dom_at(p->record, "state.held"))
		dom_put(rows, NULL, copy_for(r, dom_at(p->record, "state.held")));
	dom_each(dom_at(p->record, "state.waiting"), branch) {
		struct dom *row = dom_open(rows, NULL, DOM_MAP);
		dom_put_text(row, "branch", branch->key);
		dom_put_bool(row, "preview", true);
		dom_put_text(row, "state", "waiting");
		dom_put_text(row, "reason", branch->text);
	}
}

/* Where the edge leads to this API; NULL if this master is no server. */
static const char *public_url(struct arena *a, const struct master *m)
{
	char ip[INET_ADDRSTRLEN];
	if (!m->config.edge_dir)
		return NULL;
	for (struct str rest = str_of(domains_bundle(m->domains)->names), name;
	     parse_item(&rest, &name);)
		if (!str_starts(name, STR("*")))
			return arena_printf(a, "https://" STR_FMT, STR_ARG(name));
	return arena_printf(a, "https://%s", public_ip_read(&m->node, ip) ? ip : m->node.ip);
}

static void hide_stand_ins(const struct dom *section)
{
	dom_each(dom_find(section, "standIns"), file)
		dom_replace(file, dom_from(file, DOM_BOOL, "true"));
}

static void project_get(struct http_req *r)
{
	const struct git_project *p = find(r, MAY_READ, project_get);
	if (!p)
		return;
	const bool is_writer = access_sees(door_of(r), r, rid_of(r), MAY_UPDATE);
	const bool sees_secrets =
		is_writer && !policy_is_delegate(access_policy(door_of(r)->access), r->uid);
	struct dom *out = copy_for(r, dom_find(p->record, "settings"));
	struct dom *repository = dom_find(out, "repository"), *previews = dom_find(out, "previews");
	hide_stand_ins(out);
	dom_remove(out, is_writer ? NULL : dom_find(out, "set"));
	dom_remove(out, dom_find(out, "production"));
	dom_remove(out, dom_find(out, "recipe"));
	const struct dom *advice = dom_at(p->record, "state.advice");
	if (is_writer && advice && /* it was tried on the present settings */
	    strcmp(dom_text(p->record, "wishes.production", ""), dom_text(advice, "time", "")) <= 0)
		dom_put(out, "advice", copy_for(r, advice));
	if (is_writer && str_eq(http_query(r, "embed"), STR("production")))
		dom_put(out, "production", git_production_describe(p, &r->arena));
	dom_put_text(out, "notApplied",
		     is_writer && p->apply_trouble.code != 0
			     ? p->apply_trouble.text
			     : dom_text(p->record, "state.held.notApplied", NULL));
	hide_stand_ins(previews);
	dom_put_text(out, "id", p->id);
	dom_put_text(out, "publicUrl", public_url(&r->arena, ((struct git *)r->arg)->master));
	dom_put_text(out, "remotePath", arena_printf(&r->arena, "/git%s.git", p->id));
	dom_remove(previews, sees_secrets ? NULL : dom_find(previews, "variables"));
	if (repository)
		dom_put_bool(repository, "hasToken", dom_find(repository, "token"));
	dom_remove(repository, dom_find(repository, "token"));
	if (dom_find(repository, "forge") && sees_secrets) {
		struct dom *webhook = dom_open(out, "webhook", DOM_MAP);
		dom_put_text(webhook, "path", arena_printf(&r->arena, GIT_HOOKS_PATH "%s", p->id));
		dom_put_text(webhook, "secret", dom_text(p->record, "secret", ""));
	}
	dom_put_bool(out, "checking", p->is_checking || p->is_asked || p->is_applying);
	if (p->checked_unix_us != 0)
		git_agenda_put_time(out, "checked", p->checked_unix_us);
	dom_put_text(out, "trouble", p->trouble.code != 0 ? p->trouble.text : NULL);
	git_jobs_follow_releases(p);
	put_deployments(r, p, dom_open(out, "deployments", DOM_LIST));
	http_set_header(r, "Cache-Control", "no-store");
	http_reply(r, 200, "application/json", str_of(dom_json_text(&r->arena, out)));
}

static void projects_get(struct http_req *r)
{
	struct dom *out = dom_new(&r->arena, DOM_MAP), *rows = dom_open(out, "projects", DOM_LIST);
	if (!serves(r, projects_get))
		return;
	map_each(&((struct git *)r->arg)->projects, entry) {
		const struct git_project *p = entry->value;
		if (!dom_true(p->record, "forgotten") &&
		    access_sees(door_of(r), r,
				arena_printf(&r->arena, PERMISSION_APPS ":%s", p->id), MAY_READ))
			dom_put_text(dom_open(rows, NULL, DOM_MAP), "id", p->id);
	}
	http_reply(r, 200, "application/json", str_of(dom_json_text(&r->arena, out)));
}

static void project_put(struct http_req *r)
{
	if (serves(r, project_put) && admits(r, MAY_UPDATE))
		git_configure(r->arg, id_of(r), r, project_get);
}

/* ---- wishes ---- */

static void accept_wish(void *request, const struct err *e)
{
	if (e && e->code != 0)
		http_reply_err(request, e);
	else
		http_reply(request, 202, "application/json", STR("{}"));
}

static void check_post(struct http_req *r)
{
	struct git_project *p = find(r, MAY_UPDATE, check_post);
	if (!p)
		return;
	const bool applies = http_query_bool(r, "apply", false);
	struct err e = { 0 };
	if (applies && !dom_at(p->record, "settings.repository")) {
		accept_wish(r, git_production_apply(p, r, &e) != 0 ? &e : NULL);
		return;
	}
	struct dom *wishes = dom_open(p->record, "wishes", DOM_MAP);
	p->apply_trouble.code = 0;
	if (applies || http_query_bool(r, "retry", false)) {
		git_agenda_put_time(wishes, "production", loop_unix_us(r->loop));
		git_agenda_put_time(wishes, "previews", loop_unix_us(r->loop));
	}
	if (applies)
		git_agenda_put_time(wishes, "apply", loop_unix_us(r->loop));
	const bool forces = http_query_bool(r, "force", false);
	if (forces || http_query_bool(r, "yes", false)) {
		git_agenda_put_time(wishes, "force", loop_unix_us(r->loop));
		dom_put_bool(wishes, "onlyAccepts", !forces);
	}
	if (forces)
		git_jobs_interrupt(p, "/");
	(void)git_record_save(p, accept_wish, r);
	git_look_soon(p);
}

static void preview_delete(struct http_req *r)
{
	struct git_project *p = find(r, MAY_UPDATE, preview_delete);
	if (!p)
		return;
	dom_each(dom_at(p->record, "state.deployments"), row) {
		if (!dom_true(row, "preview") ||
		    !str_eq_c(http_query(r, "branch"), dom_text(row, "branch", "")))
			continue;
		if (!access_permits(door_of(r), r, rid_of_row(r, row), MAY_UPDATE))
			return;
		git_agenda_put_time(
			dom_open(dom_open(p->record, "wishes", DOM_MAP), "remove", DOM_MAP),
			row->key, loop_unix_us(r->loop));
		git_jobs_interrupt(p, row->key);
		(void)git_record_save(p, accept_wish, r);
		git_look_soon(p);
		return;
	}
	http_reply_message(r, 404, "that branch has no preview; see `dcos compose previews list`");
}

/* For the leader's own jobs: nobody else has the previews' login. */
static void preview_token_post(struct http_req *r)
{
	yyjson_val *body = NULL;
	if (!serves(r, preview_token_post))
		return;
	const struct git *g = r->arg;
	const struct git_project *p = map_find_c(&g->projects, id_of(r));
	const char *parent = p ? git_record_login_user(p, &r->arena, "previews") : NULL;
	const struct str token = access_token(r, &(bool){ false });
	(void)json_parse_in(&r->arena, r->body, &body, NULL); /* it then names no preview */
	const char *preview = json_str(body, "preview", "");
	if (parent && token.p &&
	    cstr_eq(access_identify(iam_access(g->master->iam), &r->arena, token), parent) &&
	    dom_true(git_agenda_row(p->record, preview), "preview"))
		git_preview_token_reply(p, r, parent, preview);
	else
		http_reply_message(r, 403,
				   "this is not the previews' deploy token; `dcos compose previews "
				   "on` replaces one that was revoked");
}

/* A stranger does not learn which projects exist. */
static void hook_post(struct http_req *r)
{
	if (!serves(r, hook_post))
		return;
	struct git_project *p = map_find_c(&((struct git *)r->arg)->projects, id_of(r));
	const struct forge *f =
		p ? forge_find(dom_text(p->record, "settings.repository.forge", NULL)) : NULL;
	if (!f || !forge_has_signed(f, dom_text(p->record, "secret", ""),
				    http_req_header(r, f->proof_header), r->body)) {
		http_reply_message(r, 403,
				   "the webhook's address or secret is wrong; `dcos compose "
				   "follow` prints both");
		return;
	}
	git_look_soon(p);
	accept_wish(r, NULL);
}

/* ---- git's own requests ---- */

static void remote_call(struct http_req *r)
{
	const struct str suffix =
		r->method == GET ? STR(".git/info/refs") : STR(".git/git-receive-pack");
	struct git_project *p = NULL;
	struct err e = { 0 };
	if (!serves(r, remote_call))
		return;
	if (str_ends(r->params[0], STR(".git/info/lfs/objects/batch"))) {
		http_reply(r, 422, "application/vnd.git-lfs+json",
			   STR("{\"message\":\"the cluster stores no files of Git LFS; see "
			       "`dcos-node help git`\"}"));
		return;
	}
	/* Another site cannot make a browser send this type. */
	const bool is_push = r->method == GET
				     ? str_eq(http_query(r, "service"), STR("git-receive-pack"))
				     : str_eq(http_req_header(r, "Content-Type"),
					      STR("application/x-git-receive-pack-request"));
	if (!is_push || !str_ends(r->params[0], suffix)) {
		http_reply_text(r, 404,
				"the cluster only takes pushes, at the address that `dcos compose "
				"remote` prints; fetch from your own repository");
		return;
	}
	r->params[0].len -= suffix.len;
	if (!may_push_previews(r) && !admits(r, MAY_UPDATE))
		return;
	if (git_record_open(r->arg, id_of(r), &p, &e) != 0)
		http_reply_text(r, err_http(e.code), "%s", e.text);
	else
		git_remote_serve(p, r, !access_sees(door_of(r), r, rid_of(r), MAY_UPDATE));
}

/* clang-format off */
const struct route git_routes[] = {
	/* method path                           handler         permission  body                      help */
	{ POST,   "/dcos/v1/git/checks/{*id}",   check_post,     PERMISSION, 0,                        "Look at the followed repository now. ?retry= ?apply= ?yes= ?force=" },
	{ POST,   GIT_HOOKS_PATH "/{*id}",       hook_post,      "public",   LIMIT_GIT_HOOK_BYTES,     "The same, for a forge that knows the secret" },
	{ POST,   "/dcos/v1/git/preview-tokens/{*id}", preview_token_post, PERMISSION, 4 * KIB,        "For the leader itself: the deploy token of one preview" },
	{ DELETE, "/dcos/v1/git/previews/{*id}", preview_delete, PERMISSION, 0,                        "Remove a preview. ?branch=" },
	{ GET,    "/dcos/v1/git/projects",       projects_get,   PERMISSION, 0,                        "The projects that are deployed from git" },
	{ GET,    "/dcos/v1/git/projects/{*id}", project_get,    PERMISSION, 0,                        "A project's settings for git, and its deployments. ?embed=logs" },
	{ PUT,    "/dcos/v1/git/projects/{*id}", project_put,    PERMISSION, LIMIT_GIT_SETTINGS_BYTES, "Change some of these settings" },
	{ GET,    "/git/{*path}",                remote_call,    PERMISSION, 0,                        "git push: list the refs" },
	{ POST,   "/git/{*path}",                remote_call,    PERMISSION, HTTP_BODY_STREAM,         "git push: deploy the commits" },
	ROUTE_END,
};
/* clang-format on */
