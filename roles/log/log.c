/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The log role. Serves the logs of this node's components (<state dir>/NAME.log, written by their
 * supervisor) under dcos-log's v2 paths, and rotates them so that they do not fill the disk. The
 * agent owns the task sandboxes.
 */
#include <unistd.h>

#include "net/http/both.h"
#include "net/http/http.h"
#include "net/json.h"
#include "net/limits.h"
#include "roles/log/metrics/recorder.h"
#include "roles/log/metrics/tallies.h"
#include "roles/log/root_jobs.h"
#include "roles/log/logs/collector_watch.h"
#include "roles/log/logs/journal.h"
#include "roles/log/logs/log_forward.h"
#include "roles/log/log_int.h"
#include "roles/node/access/access.h"
#include "roles/node/access/exposure.h"
#include "roles/node/identity/role_identity.h"
#include "roles/node/identity/server_cert.h"
#include "roles/node/machine/custom_checks.h"
#include "roles/node/machine/versions.h"
#include "roles/node/identity/own_user.h"
#include "roles/node/log_port.h"
#include "roles/node/presence.h"
#include "roles/roles.h"

#define AT(field) offsetof(struct log_config, field)
static const struct flag log_flags[] = {
	/* name            type           field                default    min      max       env                   help */
	{ "http-port",     FLAG_PORT,     AT(http_port),       "1050",    1,       65535,    "DCOS_LOG_HTTP_PORT", FLAG_UNDER("Logs") "HTTP API" },
	{ "metrics-port",  FLAG_PORT,     AT(metrics_port),    "61091",   1,       65535,    "DCOS_METRICS_PORT",  "port for Prometheus metrics of this node and its containers" },
	{ "statsd-port",   FLAG_PORT,     AT(statsd_port),     "61825",   0,       65535,    "DCOS_STATSD_PORT",   "UDP port for statsd on localhost; 0 disables it" },
	{ "router-port",   FLAG_PORT,     AT(router_port),     "61001",   0,       65535,    "DCOS_AGENT_ROUTER_PORT", "Admin Router port, as on DC/OS agents; 0 disables it" },
	{ "agent-port",    FLAG_PORT,     AT(agent_port),      "5051",    1,       65535,    "DCOS_AGENT_PORT",    "port of this node's agent" },
	{ "rotate-bytes",  FLAG_BYTES,    AT(rotate_bytes),    "10MB",    64 * KIB, 10 * GIB, "DCOS_LOG_ROTATE_BYTES", "rotate a component's log at this size" },
	{ "rotate-files",  FLAG_INT,      AT(rotate_files),    "5",       1,       LIMIT_LOG_FILES, "DCOS_LOG_ROTATE_FILES", "rotated logs to keep per component" },
	{ "rotate-age",    FLAG_DURATION, AT(rotate_age_us),   "0secs",   0,       INT64_MAX, "DCOS_LOG_ROTATE_AGE", "delete rotated logs at this age, e.g. 30days; 0: never" },
	{ "metrics-bytes", FLAG_BYTES,    AT(metrics_bytes),   "500MB",   1 * MIB,  1024 * GIB, "DCOS_METRICS_BYTES", "size limit of container history; the oldest is deleted" },
	{ "rotate-every",  FLAG_DURATION, AT(rotate_every_us), "2mins",   SEC,     DAY,      NULL,                 "how often to check log sizes" },
	{ "forward",       FLAG_STRING,   AT(forward_url),     NULL,      0,       0,        "DCOS_LOG_FORWARD", "send logs to syslog[+tls]://HOST:PORT, or by OTLP to a URL" },
	{ "forward-headers", FLAG_TEXT,   AT(forward_headers), NULL,      0,       0,        "DCOS_LOG_FORWARD_HEADERS", "NAME=VALUE for OTLP, or file://PATH with one on each line" },
	{ "forward-ca",    FLAG_STRING,   AT(forward_ca),      NULL,      0,       0,        "DCOS_LOG_FORWARD_CA", "authorities that verify the collector (default: the system's)" },
	{ "checks",        FLAG_STRING,   AT(checks_file),     CUSTOM_CHECKS_FILE, 0, 0,       "DCOS_CHECK_CONFIG", "file with custom checks" },
	FLAG_OWN_USER,
	FLAG_END,
};
static const struct flag *const flag_tables[] = { node_flags, log_flags, NULL };

#define LINES_DEFAULT 10
#define LINES_MAX 100000

/* ---- HTTP ---- */

static void list_entry_json(struct logs *lg, const char *name, void *arg)
{
	(void)lg;
	jw_strn(arg, NULL, str_n(name, strlen(name) - 4));
}

/* Lists component names. With a query or as an event stream, serves all entries like dcos-log. */
static void get_components(struct http_req *r)
{
	if (r->query.len > 0 || str_starts(http_req_header(r, "Accept"), STR("text/event-stream"))) {
		journal_of_unit(r, NULL);
		return;
	}
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_arr(&w, NULL);
	logs_each(r->arg, list_entry_json, &w);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static bool name_ok(struct str name)
{
	for (size_t i = 0; i < name.len; i++) {
		char c = name.p[i];
		if (!((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-'))
			return false;
	}
	return name.len > 0 && name.len < 64;
}

/* Parses ?skip=-N, which requests the last N lines as in dcos-log. */
static int64_t lines_asked(struct http_req *r)
{
	struct str skip = http_query(r, "skip");
	int64_t n;
	if (!str_starts(skip, STR("-")) || !str_i64(skip, &n))
		return LINES_DEFAULT;
	return -MAX(n, -(int64_t)LINES_MAX);
}

/* Serves verbatim lines for a role name, and dcos-log entries for a unit name. */
static void get_component(struct http_req *r)
{
	struct logs *lg = r->arg;
	const char *name = arena_str(&r->arena, r->params[0]);
	if (str_find(r->params[0], '.') >= 0) {
		journal_of_unit(r, name);
		return;
	}
	if (!name_ok(r->params[0])) {
		http_reply_text(r, 400, "a component name may contain only lower-case letters, digits and '-'\n");
		return;
	}
	AUTO_FREE char *path = node_path(&lg->node, "%s.log", name);
	if (access(path, F_OK) == 0)
		journal_lines(r, name, lines_asked(r));
	else if (presence_of(lg->config.common.state_dir, name).alive)
		http_reply_message(r, 404, "the role '%s' writes its log elsewhere; start it again with `>>%s 2>&1`", name, path);
	else
		http_reply_message(r, 404, "no component '%s' logs on this node", name);
}

static void find_problems(struct problem_report *r)
{
	struct logs *lg = container_of(r, struct logs, problems);
	units_find_problems(lg);
	usage_find_problems(lg->usage);
	if (log_forward_failure(lg->forward))
		problem_report_add(r, "logs-not-forwarded", lg->node.hostname, log_forward_failure(lg->forward));
}

const struct route log_routes[] = {
	/* method path                   handler         permission  body help */
	{ GET, "/v2/component",          get_components, "logs:read", 0, "List the components that log on this node; with ?skip= ?limit= ?cursor= ?filter=FIELD:VALUE, their entries" },
	{ GET, "/v2/component/{name}",   get_component,  "logs:read", 0, "Last lines of a component (?skip=-N), followed with Accept: text/event-stream; or entries of a unit, e.g. dcos-marathon.service" },
	ROUTE_END,
};

/* Enables TLS once the node has joined and has a certificate. */
static void take_tls(struct view_watch *w)
{
	struct logs *lg = container_of(w, struct logs, joined);
	struct err e = { 0 };
	if (lg->tls || server_cert_of_node(&lg->node, &lg->tls, &e) != 0)
		return;
	http_server_take_tls(lg->http, lg->tls);
	http_server_take_tls(lg->scrape, lg->tls);
	agent_router_take_tls(lg->router, lg->tls);
}

static int give_up_root(struct logs *lg, struct err *e)
{
	const struct own_user user = {
		.id = LOG_USER_ID, .group = "systemd-journal", .dirs = { "diagnostics", "metrics" },
		.rights.files = {
			{ "*.log", true }, { "*.log.*", true }, { "log-times*", true }, { "log-forward*", true }, { "cluster-id*", true },
			{ CONF_DIR "/edge.conf", false }, { lg->config.checks_file, false },
		},
		.rights.jobs = { role_identity_key_job, role_identity_token_job, root_job_check, root_job_doctor, root_job_program },
	};
	return own_user_become(&lg->node, &user, e);
}

static int start(struct logs *lg, struct err *e)
{
	struct sock_addr a;
	int rc = give_up_root(lg, e);
	lg->journal = journal_new(lg);
	lg->health = health_new(lg);
	lg->bundles = bundles_new(lg);
	lg->recorder = recorder_new(lg->node.loop);
	lg->usage = usage_new(lg);
	problem_report_start(&lg->problems, &lg->node, find_problems);
	http_routes_add(&lg->routes, log_routes, lg);
	http_routes_add(&lg->routes, journal_routes, lg);
	http_routes_add(&lg->routes, metrics_routes, lg);
	http_routes_add(&lg->routes, health_routes, lg);
	http_routes_add(&lg->routes, node_facts_routes, lg);
	http_routes_add(&lg->routes, bundle_routes, lg);
	http_routes_add(&lg->routes, checks_routes, lg);
	http_routes_add(&lg->routes, usage_routes, lg);
	http_routes_add(&lg->routes, tally_routes, lg);
	http_routes_add(&lg->routes, project_history_routes, lg);
	http_routes_add(&lg->routes, search_routes, lg);
	http_routes_add(&lg->routes, task_log_routes, lg);
	http_routes_add(&lg->scrape_routes, scrape_routes, lg);
	if (rc == 0) {
		exposure_watch(access_attach(&lg->node, &lg->routes, "dcos-log")->access, 0);
		access_attach(&lg->node, &lg->scrape_routes, "dcos-metrics");
		rc = sock_addr_parse(&a, lg->node.ip, lg->config.http_port, e);
	}
	if (rc == 0)
		rc = http_listen(lg->node.loop, &a, NULL, &lg->routes, &lg->http, e);
	if (rc == 0)
		rc = sock_addr_parse(&a, lg->node.ip, lg->config.metrics_port, e);
	if (rc == 0)
		rc = http_listen(lg->node.loop, &a, NULL, &lg->scrape_routes, &lg->scrape, e);
	if (rc == 0)
		rc = log_forward_start(lg, lg->config.forward_url, &lg->forward, e);
	if (rc != 0)
		return rc;
	if (!lg->forward)
		lg->collector = collector_watch_new(lg);
	lg->router = agent_router_new(lg, lg->config.router_port);
	lg->statsd = node_statsd_new(lg->node.loop, lg->config.statsd_port);
	lg->rotation = log_rotation_start(lg);
	take_tls(&lg->joined);
	view_watch(lg->node.view, &lg->joined, take_tls);
	log_port_announce(&lg->node, lg->config.http_port);
	return 0;
}

int log_main(int argc, char **argv)
{
	struct logs *lg = xcalloc(1, sizeof(*lg));
	struct err e = { 0 };
	int code;
	if (node_init(&lg->node, "log", flag_tables, &lg->config, argc, argv,
		      "Serves the logs of this node's components and rotates them.", &code)) {
		if (start(lg, &e) != 0)
			exit(node_die("log", &e));
		code = node_run(&lg->node);
		problem_report_stop(&lg->problems);
		edge_watch_cancel(&lg->edge);
		agent_router_free(lg->router);
		http_server_free(lg->scrape);
		http_server_free(lg->http);
		view_watch_stop(&lg->joined);
		tls_ctx_free(lg->tls);
		log_rotation_stop(lg->rotation);
		collector_watch_free(lg->collector);
		log_forward_stop(lg->forward);
		node_statsd_free(lg->statsd);
		usage_free(lg->usage);
		recorder_free(lg->recorder);
		families_fini(&lg->measured);
		procstat_fini(&lg->procstat);
		bundles_free(lg->bundles);
		health_free(lg->health);
		journal_free(lg->journal);
		node_fini(&lg->node);
	}
	flag_free(flag_tables, &lg->config);
	free(lg->work_dir);
	free(lg->agent_id);
	free(lg);
	return code;
}
