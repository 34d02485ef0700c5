/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The master's HTTP route table and its small handlers. Paths are served both bare and under
 * /master, as in libprocess; some also with the old ".json" suffix. The Mesos web UI uses JSONP
 * (?jsonp=callback).
 */
#include "net/http/aside.h"
#include "net/base/prometheus.h"
#include "net/base/time.h"
#include "net/json.h"
#include "net/protobuf/pb_json.h"
#include "roles/master/iam/iam.h"
#include "roles/master/mesos/api/documents.h"
#include "roles/master/mesos/mesos_int.h"
#include "roles/master/mesos/model/replay.h"
#include "roles/master/overlay/overlay.h"
#include "roles/master/quorum/leadership.h"
#include "roles/mesos/v1_shapes.h"
#include "roles/mesos/version.h"
#include "store/kv_fork.h"

/* ---- about this master ---- */

static void get_health(struct http_req *r) { http_reply(r, 200, NULL, STR("")); }

static void get_version(struct http_req *r)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	version_write(&w);
	jw_end(&w);
	jsonp_reply(r, &out);
}

static void get_flags(struct http_req *r)
{
	AUTO_BUF struct buf out = BUF_INIT;
	AUTO_BUF struct buf flags = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!mesos_permits(r, ACTION_VIEW_FLAGS, NULL))
		return;
	endpoints_flags_json(r->arg, &flags);
	jw_obj(&w, NULL);
	jw_raw(&w, "flags", buf_view(&flags));
	jw_end(&w);
	jsonp_reply(r, &out);
}

/* Redirects to the leader, without a path. The leader itself redirects too. */
static void get_redirect(struct http_req *r)
{
	struct mesos *ms = r->arg;
	struct leader_info f;
	if (leadership_current(ms->master->lead, &f))
		redirect_to_leader(r, &f, STR(""));
	else
		http_reply_text(r, 503, "No leader elected");
}

static void get_metrics(struct http_req *r)
{
	struct mesos *ms = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	if (!mesos_permits(r, ACTION_GET_ENDPOINT, "/metrics/snapshot"))
		return;
	metrics_json(&ms->master->node.metrics, &out);
	jsonp_reply(r, &out);
}

/* Writes a system metric under this endpoint's legacy name. */
static void put_system(void *arg, const struct metric_value *v)
{
	const char *name = v->name + strlen("system/");
	AUTO_FREE char *old = xasprintf("%s%s", cstr_starts(name, "load") ? "avg_" : "", name);
	jw_num(arg, old, v->value);
}

static void get_system(struct http_req *r)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	system_load_tell(put_system, &w);
	jw_end(&w);
	jsonp_reply(r, &out);
}

/* ---- forms ---- */

/* Returns a field of a URL-encoded form body; .p is NULL if it is missing or malformed. */
static struct str form_field(struct http_req *r, const char *name)
{
	struct str rest = r->body, value = { 0 };
	while (rest.p) {
		struct str pair = str_cut(&rest, '&');
		if (str_eq_c(str_cut(&pair, '='), name) && pair.p)
			(void)url_decode(&r->arena, pair, true, &value);
	}
	return value;
}

static void post_teardown(struct http_req *r)
{
	struct mesos *ms = r->arg;
	if (!mesos_leads_or_redirect(ms, r))
		return;
	struct str id = form_field(r, "frameworkId");
	if (id.p)
		operator_teardown_of(ms, r, arena_str(&r->arena, id));
	else
		http_reply_text(r, 400, "Missing 'frameworkId' query parameter in the request body");
}

/* ---- POST /reserve and similar: slaveId= and a JSON list of resources ---- */

static int read_resources(struct http_req *r, const char *field, mesos_v1_Resource **out, pb_size_t *count, struct err *e)
{
	struct str text = form_field(r, field);
	yyjson_val *all, *one;
	size_t i, max;
	if (!text.p)
		return err_set(e, E_USAGE, "Missing '%s' query parameter in the request body", field);
	if (json_parse_in(&r->arena, text, &all, e) != 0 || !yyjson_is_arr(all))
		return err_set(e, E_USAGE, "Error in parsing '%s' query parameter in the request body: a list is expected", field);
	*out = arena_array(&r->arena, mesos_v1_Resource, yyjson_arr_size(all));
	yyjson_arr_foreach(all, i, max, one) {
		if (pb_json_read(&r->arena, &mesos_v1_Resource_json, one, &(*out)[i], e) != 0)
			return err_wrap(e, "Error in parsing '%s' query parameter in the request body", field);
		(*count)++;
	}
	return 0;
}

static void post_operation(struct http_req *r, const char *field, mesos_v1_Offer_Operation *op, mesos_v1_Resource **rows, pb_size_t *count)
{
	struct mesos *ms = r->arg;
	struct err e = { 0 };
	if (!mesos_leads_or_redirect(ms, r))
		return;
	struct str agent = form_field(r, "slaveId");
	op->has_type = true;
	if (!agent.p)
		http_reply_text(r, 400, "Missing 'slaveId' query parameter in the request body");
	else if (read_resources(r, field, rows, count, &e) != 0)
		http_reply_text(r, 400, "%s", e.text);
	else
		operator_operate(ms, r, arena_str(&r->arena, agent), op);
}

static void post_reserve(struct http_req *r)
{
	mesos_v1_Offer_Operation_Reserve what = { 0 };
	mesos_v1_Offer_Operation op = { .type = mesos_v1_Offer_Operation_Type_RESERVE, .reserve = &what };
	post_operation(r, "resources", &op, &what.resources, &what.resources_count);
}

static void post_unreserve(struct http_req *r)
{
	mesos_v1_Offer_Operation_Unreserve what = { 0 };
	mesos_v1_Offer_Operation op = { .type = mesos_v1_Offer_Operation_Type_UNRESERVE, .unreserve = &what };
	post_operation(r, "resources", &op, &what.resources, &what.resources_count);
}

static void post_create_volumes(struct http_req *r)
{
	mesos_v1_Offer_Operation_Create what = { 0 };
	mesos_v1_Offer_Operation op = { .type = mesos_v1_Offer_Operation_Type_CREATE, .create = &what };
	post_operation(r, "volumes", &op, &what.volumes, &what.volumes_count);
}

static void post_destroy_volumes(struct http_req *r)
{
	mesos_v1_Offer_Operation_Destroy what = { 0 };
	mesos_v1_Offer_Operation op = { .type = mesos_v1_Offer_Operation_Type_DESTROY, .destroy = &what };
	post_operation(r, "volumes", &op, &what.volumes, &what.volumes_count);
}

/* ---- temporary log level ---- */

static void toggle_logging(struct http_req *r)
{
	struct mesos *ms = r->arg;
	struct str level = http_query(r, "level"), duration_text = http_query(r, "duration");
	int64_t duration_us;
	uint64_t n;
	struct err e = { 0 };
	if (!mesos_permits(r, ACTION_GET_ENDPOINT, "/logging/toggle") ||
	    (level.p && !mesos_permits(r, ACTION_SET_LOG_LEVEL, NULL)))
		return;
	if (!level.p && !duration_text.p)
		http_reply_text(r, 200, "%u\n", ms->log.level);
	else if (!level.p)
		http_reply_text(r, 400, "Expecting 'level=value' in query.\n");
	else if (!duration_text.p)
		http_reply_text(r, 400, "Expecting 'duration=value' in query.\n");
	else if (!str_u64(level, &n) || n > UINT32_MAX)
		http_reply_text(r, 400, "Invalid level '" STR_FMT "'.\n", STR_ARG(level));
	else if (!time_parse_duration(duration_text, &duration_us))
		http_reply_text(r, 400, "Invalid duration '" STR_FMT "'.\n", STR_ARG(duration_text));
	else if (log_toggle_set(&ms->log, ms->loop, (uint32_t)n, duration_us, &e) != 0)
		http_reply_text(r, 400, "%s\n", e.text);
	else
		http_reply(r, 200, NULL, STR(""));
}

/* ---- Prometheus metrics ---- */

static void get_prometheus(struct http_req *r)
{
	struct mesos *ms = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	if (!mesos_permits(r, ACTION_GET_ENDPOINT, "/metrics/snapshot"))
		return;
	bool open = prometheus_wants_open(http_req_header(r, "Accept"));
	if (open)
		metrics_openmetrics(&ms->master->node.metrics, &out);
	else
		metrics_prometheus(&ms->master->node.metrics, &out);
	http_reply(r, 200, open ? OPENMETRICS_TYPE : PROMETHEUS_TYPE,
		   buf_view(&out));
}

/* ---- /help ---- */

static void get_help(struct http_req *r)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (const struct route *row = mesos_routes; row->path; row++)
		buf_printf(&out, "%-24s %s\n", row->path, row->help);
	http_reply(r, 200, "text/plain; charset=utf-8", buf_view(&out));
}

/* ---- documents rendered from the view ---- */

static void reply_document(struct http_req *r, const struct document_kind *kind)
{
	struct mesos *ms = r->arg;
	if (mesos_leads_or_redirect(ms, r))
		documents_reply(ms->documents, r, kind);
}

static void get_state(struct http_req *r) { reply_document(r, &document_state); }
static void get_summary(struct http_req *r) { reply_document(r, &document_summary); }
static void get_slaves(struct http_req *r) { reply_document(r, &document_slaves); }
static void get_frameworks(struct http_req *r) { reply_document(r, &document_frameworks); }
static void get_tasks(struct http_req *r) { reply_document(r, &document_tasks); }

#define REPLAYED_A_TURN 100 /* agents */

static void get_allocation(struct http_req *r)
{
	struct mesos *ms = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	if (!mesos_leads_or_redirect(ms, r) || !mesos_permits(r, ACTION_VIEW_FRAMEWORK, NULL))
		return;
	if (map_count(&ms->model->agents) > REPLAYED_A_TURN && aside_takes(r, kv_fork_enter_child))
		return;
	if (replay_capture(ms->model, &out, &e) == 0)
		http_reply_json(r, 200, &out);
	else
		http_reply_err(r, &e);
}

/* Calls are POSTs. A follower redirects other methods to the leader, which answers 405. */
static void not_posted(struct http_req *r)
{
	struct mesos *ms = r->arg;
	if (!mesos_leads_or_redirect(ms, r))
		return;
	http_set_header(r, "Allow", "POST");
	http_reply_text(r, 405, "Expecting one of { 'POST' }, but received '%s'", http_method_name(r->head ? HEAD : r->method));
}

/* ---- the table ---- */

#define BOTH(methods, path, fn, permission, body, help) \
	{ methods, path, fn, permission, body, help }, { methods, "/master" path, fn, permission, body, help },

#define FILES(name, fn, permission, help) \
	{ GET, "/files/" name, fn, permission, 0, help }, { GET, "/files/" name ".json", fn, permission, 0, help },

const struct route mesos_routes[] = {
	/*   meth. path                  handler               permission         body max                help */
	BOTH(POST, "/api/v1",            operator_api_call,    "mesos:calls",     LIMIT_OPERATOR_CALL_BYTES, "Operator calls; SUBSCRIBE opens a stream")
	BOTH(POST, "/api/v1/scheduler",  sched_api_call,       "mesos:scheduler", LIMIT_SCHED_CALL_BYTES, "Scheduler calls; SUBSCRIBE opens a stream")
	BOTH(GET | PUT | DELETE, "/api/v1", not_posted,        "mesos:calls",     0,                      "Calls use POST")
	BOTH(GET | PUT | DELETE, "/api/v1/scheduler", not_posted, "mesos:scheduler", 0,                   "Calls use POST")
	BOTH(GET,  "/allocation",        get_allocation,       "mesos:read",      0,                      "The allocator's state and its next offers, for `dcos-node replay`")
	BOTH(POST, "/create-volumes",    post_create_volumes,  "mesos:create-volume", MIB,                    "Create persistent volumes on an agent. Form: slaveId= volumes=")
	BOTH(POST, "/destroy-volumes",   post_destroy_volumes, "mesos:destroy-volume", MIB,                    "Destroy persistent volumes with their data. Form: slaveId= volumes=")
	FILES("browse",                  operator_files_browse, "mesos:log",                              "List files: the master's log. ?path=/master/log")
	FILES("debug",                   operator_files_debug,  "mesos:read",                             "Paths of the files that can be read")
	FILES("download",                operator_files_download, "mesos:log",                              "Download a file")
	FILES("read",                    operator_files_read,   "mesos:log",                              "Read part of a file. ?path= ?offset= ?length=")
	BOTH(GET,  "/flags",             get_flags,            "mesos:flags",     0,                      "Flags and their values")
	BOTH(GET,  "/frameworks",        get_frameworks,       "mesos:read",      0,                      "Frameworks and their tasks. ?framework_id=")
	BOTH(GET,  "/health",            get_health,           "public",          0,                      "200 while this master runs")
	{    GET,  "/help",              get_help,             "public",          0,                      "This list" },
	{    GET,  "/",                  get_help,             "public",          0,                      "As /help; clients that follow /redirect arrive here" },
	{    GET | POST, "/logging/toggle", toggle_logging,    "mesos:log-level", 0,                      "Show the log level; ?level=0..3 ?duration=10mins changes it for that time" },
	BOTH(POST, "/machine/down",      maintenance_post_down, "mesos:maintenance", LIMIT_MAINTENANCE_BYTES, "Begin the maintenance of machines: [{\"hostname\":…,\"ip\":…}]")
	BOTH(POST, "/machine/up",        maintenance_post_up,  "mesos:maintenance", LIMIT_MAINTENANCE_BYTES, "End the maintenance of machines")
	BOTH(GET,  "/maintenance/schedule", maintenance_get_schedule, "mesos:read", 0,                      "The maintenance schedule")
	BOTH(POST, "/maintenance/schedule", maintenance_post_schedule, "mesos:maintenance", LIMIT_MAINTENANCE_BYTES, "Change the maintenance schedule: {\"windows\":[…]}")
	BOTH(GET,  "/maintenance/status", maintenance_get_status, "mesos:read",   0,                      "Draining machines with the frameworks' answers, and machines that are down")
	{    GET,  "/metrics",           get_prometheus,       "mesos:read",      0,                      "Metrics for Prometheus, as text or OpenMetrics" },
	{    GET,  "/metrics/prometheus", get_prometheus,      "mesos:read",      0,                      "As /metrics" },
	{    GET,  "/metrics/snapshot",  get_metrics,          "mesos:read",      0,                      "Metrics as one JSON object" },
	BOTH(GET,  "/quota",             operator_quota_v0,    "mesos:quota",     0,                      "Guarantees and limits of roles")
	BOTH(POST, "/quota",             operator_post_quota_v0, "mesos:set-quota", 64 * KIB,               "Set a guarantee: {\"role\":…,\"guarantee\":[…]}")
	BOTH(DELETE, "/quota/{*role}",   operator_delete_quota_v0, "mesos:set-quota", 0,                      "Remove the quota of a role")
	BOTH(GET,  "/redirect",          get_redirect,         "public",          0,                      "307 to the leading master")
	{    GET,  "/registrar(1)/registry", registry_get,     "mesos:read",      0,                      "The replicated registry: agents, machines, weights and quotas" },
	BOTH(POST, "/reserve",           post_reserve,         "mesos:reserve",   MIB,                    "Reserve resources of an agent. Form: slaveId= resources=")
	BOTH(GET,  "/roles",             operator_roles_v0,     "mesos:read",      0,                      "Roles with their frameworks and resources")
	BOTH(GET,  "/roles.json",        operator_roles_v0,     "mesos:read",      0,                      "As /roles")
	BOTH(GET,  "/slaves",            get_slaves,           "mesos:read",      0,                      "Agents. ?slave_id=")
	BOTH(GET,  "/state",             get_state,            "mesos:read",      0,                      "Everything: agents, frameworks, tasks")
	BOTH(GET,  "/state.json",        get_state,            "mesos:read",      0,                      "As /state")
	BOTH(GET,  "/state-summary",     get_summary,          "mesos:read",      0,                      "Agents and frameworks with counts of tasks")
	{    GET,  "/system/stats.json", get_system,           "mesos:read",      0,                      "Load and memory of this machine" },
	BOTH(GET,  "/tasks",             get_tasks,            "mesos:read",      0,                      "?limit= ?offset= ?order= ?framework_id= ?task_id=")
	BOTH(GET,  "/tasks.json",        get_tasks,            "mesos:read",      0,                      "As /tasks")
	BOTH(POST, "/teardown",          post_teardown,        "mesos:teardown",  64 * KIB,               "Remove a framework. Form: frameworkId=")
	BOTH(POST, "/unreserve",         post_unreserve,       "mesos:unreserve", MIB,                    "Remove reservations. Form: slaveId= resources=")
	BOTH(GET,  "/version",           get_version,          "public",          0,                      "Version of the API and of this executable")
	BOTH(GET,  "/weights",           operator_weights_v0,  "mesos:weights",   0,                      "Weights of roles")
	BOTH(PUT,  "/weights",           operator_put_weights_v0, "mesos:set-weights", MIB,                    "Change weights: [{\"role\":…,\"weight\":…}]")
	ROUTE_END_BELOW
};

void mesos_routes_add(struct http_routes *rs, struct mesos *ms)
{
	iam_know_principals(ms->master->iam, http_auth_known, ms);
	http_routes_add(rs, overlay_routes, ms->master->overlay);      /* a module of the Mesos master, in DC/OS */
	http_routes_add(rs, mesos_routes, ms);
	rs->rows[rs->count - 1].guard = http_auth_guard;
}
