/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Marathon's route table and the small resources: deployments, queue, info, leader, plugins, ping.
 */
#include <stdio.h>

#include "gen/version.h"
#include "net/base/time.h"
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/marathon/api/may.h"
#include "roles/master/marathon/api/out.h"
#include "roles/master/marathon/cancel.h"
#include "roles/master/marathon/change.h"
#include "roles/master/marathon/events.h"
#include "roles/master/marathon/outcomes.h"
#include "roles/master/marathon/pull_ahead.h"
#include "roles/master/marathon/rollback.h"

#define ABDICATE_US (10 * SEC)

/* ---- deployments ---- */

static void deployments_list(struct http_req *r)
{
	struct marathon *ma = api_begin(r);
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!ma)
		return;
	out_deployments(&w, ma, api_embed(r, 0));
	may_filter(r, &out);
	http_reply_json(r, 200, &out);
}

static void write_rollback(struct jw *w, struct marathon *ma, struct http_req *r, const struct ended_deployment *d)
{
	AUTO_BUF struct buf cause = BUF_INIT;
	jw_str(w, "rolledBack", outcomes_reason(ma, r, d));
	jw_str(w, "undoneBy", d->outcome->undone_by);
	if (d->outcome->kind != ENDED_PARTLY_ROLLED_BACK)
		return;
	jw_bool(w, "partial", true);
	deployment_cause_say(&cause, &d->outcome->cause, NULL);
	if (marathon_shows(ma, r, d->scope))
		jw_str(w, "cause", buf_cstr(&cause));
}

/* GET /v2/deployments/{id}, our extension. Tells a waiting client if it did not finish. */
static void deployment_get(struct http_req *r)
{
	struct marathon *ma = api_begin(r);
	if (!ma)
		return;
	const char *id = arena_str(&r->arena, r->params[0]);
	const struct ended_deployment *ended = outcomes_find(ma, id);
	bool undone = ended && deployment_outcome_is_rollback(ended->outcome);
	bool with_outcome = str_eq(http_query(r, "embed"), STR("outcome"));
	const struct deployment *d = deployment_find(ma, id);
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	bool cancelled = !d && !undone && cancel_is_recent(ma, id);
	if (!d && !undone && !cancelled && !with_outcome) {
		api_message(r, 404, arena_printf(&r->arena, "DeploymentPlan %s does not exist", id));
		return;
	}
	jw_obj(&w, NULL);
	jw_str(&w, "id", id);
	if (undone)
		write_rollback(&w, ma, r, ended);
	if (with_outcome)
		outcomes_write(ma, r, id, &w);
	if (cancelled)
		jw_bool(&w, "cancelled", true);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void reply_cancelled(struct change *c, const struct err *e)
{
	if (c->req && e->code != 0)
		http_reply_err(c->req, e);
	else if (c->req)
		http_reply(c->req, 202, "application/json", str_n("", 0));
}

/* As in Marathon, rolling back an app's first deployment removes the app. */
static void warn_of_removed(struct change *c)
{
	struct faults f = { .arena = &c->req->arena };
	for (size_t i = 0; i < c->count; i++)
		if (!c->rows[i].after)
			fault_warn(&f, "%s is removed: it has no earlier version", c->rows[i].id);
	change_warn(c, &f);
}

/*
 * Scripts roll back a failed deployment, but an automatic rollback may already be running. That
 * must not be undone, so reply with it instead.
 */
static void reply_under_way(struct http_req *r, const struct deployment *d)
{
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_str(&w, "version", d->version);
	jw_str(&w, "deploymentId", d->id);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void deployment_delete(struct http_req *r)
{
	struct marathon *ma = api_begin_action(r);
	struct err e = { 0 };
	if (!ma)
		return;
	const char *id = arena_str(&r->arena, r->params[0]);
	struct deployment *d = deployment_find(ma, id);
	if (!d || d->ending) {
		api_message(r, 404, arena_printf(&r->arena, "DeploymentPlan %s does not exist", id));
		return;
	}
	if (!may_end_deployment(r, d))
		return;
	if (http_query_bool(r, "force", false)) {
		change_cancel_deployment(ma, d, r, reply_cancelled);
		return;
	}
	if (outcomes_undone_by(ma, id)) {
		reply_under_way(r, d);
		return;
	}
	struct change *c = change_new(ma, r);
	if (rollback_add(c, d, &e) != 0) {
		change_free(c);
		http_reply_err(r, &e);
		return;
	}
	warn_of_removed(c);
	api_change(c, true, api_deployed);
}

/* ---- queue ---- */

static void queue_list(struct http_req *r)
{
	struct marathon *ma = api_begin_list(r, STR(""), EMBED_WAITING);
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!ma)
		return;
	out_queue(&w, r, str_eq(http_query(r, "embed"), STR("lastUnusedOffers")), api_embed(r, 0));
	may_filter(r, &out);
	http_reply_json(r, 200, &out);
}

/* DELETE /v2/queue/{id}/delay */
static void queue_delay(struct http_req *r)
{
	struct marathon *ma = api_begin_action(r);
	if (!ma)
		return;
	const char *id = api_app_id(r, r->params[0]);
	struct app *app = app_find(ma, id);
	bool pulls_again = app && pull_ahead_retry(app);
	if (!app || (app->to_launch == 0 && !pulls_again)) {
		api_message(r, 404, arena_printf(&r->arena, "Application %s not found in tasks queue.", id));
		return;
	}
	app->vain.count = 0;      /* it is stuck only if the new attempts fail too */
	app_delay_reset(app);
	http_reply(r, 204, "application/json", str_n("", 0));
}

/* ---- info ---- */

static void info_config(struct jw *w, const struct marathon *ma, struct arena *a)
{
	jw_obj(w, "marathon_config");
	jw_bool(w, "checkpoint", true);
	jw_int(w, "decline_offer_duration", 300000);
	jw_str(w, "executor", "//cmd");
	jw_int(w, "failover_timeout", 604800);
	jw_arr(w, "features");
	jw_str(w, NULL, "vips");
	jw_str(w, NULL, "task_killing");
	jw_str(w, NULL, "external_volumes");
	jw_str(w, NULL, "gpu_resources");
	jw_str(w, NULL, "secrets");
	jw_end(w);
	jw_str(w, "framework_name", "marathon");
	jw_bool(w, "ha", true);
	jw_str(w, "hostname", ma->master->node.ip);
	jw_int(w, "local_port_min", SERVICE_PORT_MIN);
	jw_int(w, "local_port_max", SERVICE_PORT_MAX);
	jw_str(w, "master", arena_printf(a, "http://%s:%u", ma->master->node.ip, ma->master->config.mesos_port));
	jw_int(w, "max_instances_per_offer", 100);
	jw_str(w, "mesos_leader_ui_url", "/mesos");
	jw_str(w, "mesos_role", ma->master->config.mesos_role);
	jw_str(w, "mesos_user", "root");
	jw_str(w, "new_group_enforce_role", ma->master->config.enforces_role ? "top" : "off");
	jw_int(w, "reconciliation_initial_delay", 15000);
	jw_int(w, "reconciliation_interval", 600000);
	jw_str(w, "webui_url", arena_printf(a, "http://%s", api_address(ma, a)));
	jw_end(w);
}

static void info_get(struct http_req *r)
{
	struct marathon *ma = api_begin(r);
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!ma)
		return;
	jw_obj(&w, NULL);
	jw_str(&w, "name", "marathon");
	jw_str(&w, "version", "1.9.109");      /* the API version: clients adapt their requests to it */
	jw_str(&w, "buildref", "dcos-node " DCOS_NODE_VERSION);
	jw_bool(&w, "elected", true);
	jw_str(&w, "leader", api_address(ma, &r->arena));
	jw_str(&w, "frameworkId", ma->client.id);
	info_config(&w, ma, &r->arena);
	jw_obj(&w, "zookeeper_config");
	jw_str(&w, "zk", arena_printf(&r->arena, "zk://%s:2181/marathon", ma->master->node.ip));
	jw_end(&w);
	jw_obj(&w, "http_config");
	jw_int(&w, "http_port", ma->master->config.marathon_port);
	jw_int(&w, "https_port", ma->master->config.marathon_tls_port);
	jw_end(&w);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void leader_get(struct http_req *r)
{
	struct marathon *ma = api_begin(r);
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!ma)
		return;
	jw_obj(&w, NULL);
	jw_str(&w, "leader", api_address(ma, &r->arena));
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

struct abdication {
	struct propose p;
	struct http_req *req;     /* NULL: the client disconnected */
};

static void on_abdicated(struct propose *p, struct str reply, const struct err *e)
{
	struct abdication *a = container_of(p, struct abdication, p);
	(void)reply;
	if (a->req) {
		a->req->gone = NULL;
		if (e->code == E_NOTFOUND)
			api_message(a->req, 200, "This master keeps leading: no other one can");
		else if (e->code != 0)
			http_reply_err(a->req, e);
		else
			api_message(a->req, 200, "Leadership abdicated");
	}
	free(a);
}

static void abdication_gone(struct http_req *r) { ((struct abdication *)r->user)->req = NULL; }

/* DELETE /v2/leader: transfers leadership to the most up-to-date master. */
static void leader_delete(struct http_req *r)
{
	struct marathon *ma = api_begin_action(r);
	if (!ma)
		return;
	if (http_query(r, "backup").p || http_query(r, "restore").p) {
		api_message(r, 422, "Marathon has no backups of its own; use `dcos backup` or `dcos-node backup`");
		return;
	}
	struct abdication *a = xcalloc(1, sizeof(*a));
	a->req = r;
	r->user = a;
	r->gone = abdication_gone;
	store_transfer(ma->store, 0, ABDICATE_US, &a->p, on_abdicated);
}

static void plugins_list(struct http_req *r)
{
	if (api_begin(r))
		http_reply(r, 200, "application/json", STR("{\"plugins\":[]}"));
}

static void ping(struct http_req *r) { http_reply(r, 200, "text/plain", STR("pong")); }

struct metrics_group { enum metric_type type; const char *key; struct jw *w; };

static void out_metric(void *arg, const struct metric_value *v)
{
	const struct metrics_group *g = arg;
	if (v->type != g->type || !cstr_starts(v->name, "marathon."))
		return;
	jw_obj(g->w, v->name);
	jw_num(g->w, g->key, v->value);
	jw_end(g->w);
}

static void out_plain_metric(void *arg, const struct metric_value *v) { jw_num(arg, v->name, v->value); }

/* Writes Marathon's (Dropwizard) format, plus all metrics of this master by name. */
static void metrics_get(struct http_req *r)
{
	static const char *const unused[] = { "histograms", "meters", "timers" };
	struct marathon *ma = r->arg;
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	struct metrics_group groups[] = { { METRIC_COUNTER, "count", &w }, { METRIC_GAUGE, "value", &w } };
	jw_obj(&w, NULL);
	jw_str(&w, "version", "4.0.0");
	jw_obj(&w, "counters");
	metrics_each(&ma->master->node.metrics, out_metric, &groups[0]);
	jw_end(&w);
	jw_obj(&w, "gauges");
	metrics_each(&ma->master->node.metrics, out_metric, &groups[1]);
	jw_end(&w);
	for (size_t i = 0; i < ARRAY_LEN(unused); i++) {
		jw_obj(&w, unused[i]);
		jw_end(&w);
	}
	metrics_each(&ma->master->node.metrics, out_plain_metric, &w);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

/*
 * GET / and /ui/: redirects to Admin Router's web page, keeping the client's host name. A client that
 * came through Admin Router keeps its port too.
 */
static void to_page(struct http_req *r)
{
	const struct marathon *ma = r->arg;
	const struct master_config *c = &ma->master->config;
	struct str host = http_req_header(r, "Host");
	ssize_t colon = str_rfind(host, ':');
	const bool has_port = colon >= 0 && !str_ends(host, STR("]"));
	if ((host.len > 0 && !has_port) || str_starts(r->target, STR("/service/")) || str_starts(r->target, STR("/marathon"))) {
		http_redirect(r, 302, "/#/services");
		return;
	}
	if (has_port)
		host = str_head(host, (size_t)colon);
	if (host.len == 0)
		host = str_of(ma->master->node.ip);
	http_redirect(r, 302, arena_printf(&r->arena, "//" STR_FMT ":%u/#/services", STR_ARG(host),
					   r->tls ? c->adminrouter_tls_port : c->adminrouter_port));
}

static void help(struct http_req *r)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (const struct route *row = marathon_routes; row->path; row++) {
		for (unsigned m = GET; m <= PATCH; m <<= 1)
			if (row->methods & m)
				buf_printf(&out, "%s ", http_method_name((enum http_method)m));
		buf_printf(&out, "%s\n    %s\n", row->path, row->help);
	}
	http_reply(r, 200, "text/plain", buf_view(&out));
}

#define BODY_MAX (4 * MIB)      /* an app */
#define ALL_MAX (32 * MIB)      /* the apps of a whole cluster */

const struct route marathon_routes[] = {
	/* method      path                                 handler               permission         body max  help */
	{ GET,         "/v2/apps",                          api_apps_list,        "marathon:own",    0,        "List apps. ?id= ?cmd= ?label= ?embed=" },
	{ POST,        "/v2/apps",                          api_apps_create,      "marathon:own",    BODY_MAX, "Create an app; 409 if the id is taken. ?force=" },
	{ PUT | PATCH, "/v2/apps",                          api_apps_put,         "marathon:own",    ALL_MAX,  "Create or change several apps in one deployment. ?force= ?dryRun=" },
	{ GET,         "/v2/apps/{*id}/tasks",              api_app_tasks,        "marathon:read",   0,        "Tasks of an app; with /*, of a group" },
	{ GET,         "/v2/apps/{*id}/tasks/",             api_app_tasks,        "marathon:read",   0,        "The same" },
	{ DELETE,      "/v2/apps/{*id}/tasks",              api_app_tasks_delete, "marathon:update", 0,        "Kill tasks; they are replaced. ?host= ?scale= ?force=" },
	{ DELETE,      "/v2/apps/{*id}/tasks/",             api_app_tasks_delete, "marathon:update", 0,        "The same" },
	{ DELETE,      "/v2/apps/{*id}/tasks/{task}",       api_app_task_delete,  "marathon:update", 0,        "Kill one task; it is replaced. ?scale= ?force=" },
	{ GET,         "/v2/apps/{*id}/versions",           api_app_versions,     "marathon:read",   0,        "Versions of an app, newest first" },
	{ GET,         "/v2/apps/{*id}/versions/",          api_app_versions,     "marathon:read",   0,        "The same" },
	{ GET,         "/v2/apps/{*id}/versions/{version}", api_app_version,      "marathon:read",   0,        "An earlier version of an app" },
	{ POST,        "/v2/apps/{*id}/restart",            api_app_restart,      "marathon:update", BODY_MAX, "Replace all instances. ?force= ?recreate=" },
	{ GET,         "/v2/apps/{*id}",                    api_app_get,          "marathon:read",   0,        "An app. ?embed=" },
	{ PUT | PATCH, "/v2/apps/{*id}",                    api_app_put,          "marathon:own",    BODY_MAX, "Create or change an app. ?force= ?partialUpdate= ?dryRun=" },
	{ DELETE,      "/v2/apps/{*id}",                    api_app_delete,       "marathon:delete", 0,        "Destroy an app. ?force=" },
	{ GET,         "/v2/pods",                          api_pods_list,        "marathon:own",    0,        "List pods" },
	{ POST,        "/v2/pods",                          api_pods_create,      "marathon:own",    BODY_MAX, "Create a pod; 409 if the id is taken. ?force=" },
	{ GET,         "/v2/pods/::status",                 api_pods_status,      "marathon:own",    0,        "Status of all pods" },
	{ GET,         "/v2/pods/{*id}",                    api_pod_get,          "marathon:read",   0,        "A pod; append ::status or ::versions to its id" },
	{ PUT,         "/v2/pods/{*id}",                    api_pod_put,          "marathon:own",    BODY_MAX, "Create, replace or scale a pod. ?force=" },
	{ DELETE,      "/v2/pods/{*id}",                    api_pod_delete,       "marathon:delete", BODY_MAX, "Destroy a pod; ::instances kills instances. ?force=" },
	{ GET,         "/v2/tasks",                         api_tasks_list,       "marathon:own",    0,        "List tasks; as text with Accept: text/plain. ?status=" },
	{ POST,        "/v2/tasks/delete",                  api_tasks_delete,     "marathon:some",   BODY_MAX, "Kill the tasks {\"ids\":[…]}. ?scale= ?force=" },
	{ GET,         "/v2/groups",                        api_group_get,        "marathon:own",    0,        "All apps as a tree of groups. ?embed=" },
	{ PUT | POST,  "/v2/groups",                        api_group_put,        "marathon:own",    ALL_MAX,  "Create or replace a group in one deployment. ?force= ?dryRun= ?partialUpdate=" },
	{ DELETE,      "/v2/groups",                        api_group_delete,     "marathon:delete", 0,        "Destroy all apps. ?force=" },
	{ GET,         "/v2/groups/{*id}/apps",             api_group_apps,       "marathon:read",   0,        "Apps of a group and its subgroups; a bare list with ?dialect=1.9" },
	{ GET,         "/v2/groups/versions",               api_group_versions,   "marathon:read",   0,        "Versions of the root group, newest first" },
	{ GET,         "/v2/groups/versions/{version}",     api_group_version,    "marathon:read",   0,        "All apps at an earlier version" },
	{ GET,         "/v2/groups/{*id}/versions",         api_group_versions,   "marathon:read",   0,        "Versions of a group, newest first" },
	{ GET,         "/v2/groups/{*id}/versions/{version}", api_group_version,  "marathon:read",   0,        "An earlier version of a group" },
	{ GET,         "/v2/groups/{*id}",                  api_group_get,        "marathon:read",   0,        "A group. ?embed=" },
	{ PUT | POST,  "/v2/groups/{*id}",                  api_group_put,        "marathon:own",    ALL_MAX,  "Create or replace a group, or {\"scaleBy\":…}" },
	{ PATCH,       "/v2/groups/{*id}",                  api_group_patch,      "marathon:update", BODY_MAX, "Set {\"enforceRole\":…} of a top-level group" },
	{ DELETE,      "/v2/groups/{*id}",                  api_group_delete,     "marathon:delete", 0,        "Destroy a group with its apps. ?force=" },
	{ GET,         "/v2/deployments",                   deployments_list,     "marathon:own",    0,        "List running deployments" },
	{ GET,         "/v2/deployments/{id}",              deployment_get,       "marathon:own",    0,        "Whether a deployment is running, rolled back or cancelled" },
	{ DELETE,      "/v2/deployments/{id}",              deployment_delete,    "marathon:some",   0,        "Roll back; ?force=true: only stop" },
	{ GET,         "/v2/queue",                         queue_list,           "marathon:own",    0,        "Apps that wait for offers, and why. ?embed=lastUnusedOffers" },
	{ DELETE,      "/v2/queue/{*id}/delay",             queue_delay,          "marathon:update", 0,        "Reset an app's launch delay" },
	{ GET,         "/v2/info",                          info_get,             "marathon:config", 0,        "Version and configuration" },
	{ GET,         "/v2/leader",                        leader_get,           "marathon:leader", 0,        "Address of the leading master's Marathon" },
	{ DELETE,      "/v2/leader",                        leader_delete,        "marathon:abdicate", 0,        "Transfer leadership to another master" },
	{ GET,         "/v2/plugins",                       plugins_list,         "marathon:read",   0,        "List plugins; always empty" },
	{ GET,         "/v2/events",                        events_subscribe,     "marathon:events", 0,        "Server-sent events. ?event_type=" },
	{ GET,         "/",                                 to_page,              "public",          0,        "The web page" },
	{ GET,         "/ui",                               to_page,              "public",          0,        "The web page" },
	{ GET,         "/ping",                             ping,                 "public",          0,        "pong" },
	{ GET,         "/metrics",                          metrics_get,          "marathon:read",   0,        "Metrics as JSON" },
	{ GET,         "/help",                             help,                 "public",          0,        "This list" },
	ROUTE_END,
};
