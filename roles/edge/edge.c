/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The edge: proxies HTTP by virtual host and service port, and TCP by service port, for apps with
 * Marathon-LB labels. It subscribes to its node's lb and needs no credentials. On SIGTERM it stops
 * accepting connections, finishes running requests and exits.
 *
 * If another edge is to follow (SIGUSR2, or SIGTERM with --restarts), it serves on until its long
 * requests have ended, and then leaves its ports open for that one (edge_ports.h).
 */
#include "roles/edge/edge.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/budget.h"
#include "net/http/inherit.h"
#include "net/stream_end.h"
#include "net/tls/public.h"
#include "roles/discovery/edge_ports.h"
#include "roles/edge/args.h"
#include "roles/edge/edge_int.h"
#include "roles/edge/templates.h"
#include "roles/edge/stall.h"
#include "roles/edge/workers.h"
#include "roles/node/node.h"
#include "roles/node/machine/versions.h"

#define STOP_US (10 * SEC)           /* grace period for running requests after SIGTERM */
#define STOP_SERVER_US (30 * SEC)    /* on a server, where a change of options needs no stop */
#define STOP_IDLE_US SEC             /* for requests that are on their way */
#define STOP_LOOK_US (20 * MSEC)
#define RESTART_US (20 * SEC)        /* for long requests, while new ones are still served */
#define RESTART_LAST_US (4 * SEC)    /* for the last requests, while new ones wait */
#define LONG_REQUEST_US (500 * MSEC)
#define SERVER_MEMORY_BYTES (256 * MIB)      /* as the package's task has */
#define READY_LOOK_US (20 * MSEC)
#define RETIRED_LOOK_US SEC

struct edge_config {
	struct node_config common;       /* first; only log_level is used */
	char *groups, *lb_urls, *bind_addr, *ssl_certs, *executable;
	uint16_t http_port, https_port, app_id_port, stats_port;
	char *access_log, *acme_directory, *acme_contact, *acme_ca, *acme_dir;
	char *config, *internal_addr, *master_dir, *bundle, *proxies;
	int64_t stop_us;
	bool unprivileged, old_clients, restarts;
	bool acme, bind_http_https, strict, accept_proxy, trace;
	int64_t memory_bytes, workers, max_connections;
	int64_t connect_us, head_us, idle_us, server_us, tunnel_us;
};

#define OLD_CLIENTS_ENV "DCOS_EDGE_TLS_OLD_CLIENTS"
#define AT(field) offsetof(struct edge_config, field)
static const struct flag edge_flags[] = {
	/* name               type           field                default      min    max         env                 help */
	{ "group",            FLAG_LIST,     AT(groups),          "external",  0,     0,          NULL,               FLAG_UNDER("Apps") "HAPROXY_GROUP of the apps to serve (repeat); *: all" },
	{ "lb-url",           FLAG_LIST,     AT(lb_urls),         NULL,        0,     0,          "DCOS_LB_URL",      "URL of this node's lb (repeat); detected by default" },
	{ "bind-addr",        FLAG_STRING,   AT(bind_addr),       "0.0.0.0",   0,     0,          NULL,               FLAG_UNDER("Ports") "address to listen on (:: for IPv4 and IPv6)" },
	{ "internal-addr",    FLAG_STRING,   AT(internal_addr),   NULL,        0,     0,          NULL,               "another address for all ports but those of virtual hosts" },
	{ "http-port",        FLAG_PORT,     AT(http_port),       "80",        1,     65535,      NULL,               "virtual hosts" },
	{ "https-port",       FLAG_PORT,     AT(https_port),      "443",       1,     65535,      NULL,               "virtual hosts over TLS, if there is a certificate" },
	{ "app-id-port",      FLAG_PORT,     AT(app_id_port),     "9091",      1,     65535,      NULL,               "apps selected by the X-Marathon-App-Id header" },
	{ "stats-port",       FLAG_PORT,     AT(stats_port),      "9090",      1,     65535,      NULL,               "statistics and health" },
	{ "bind-http-https",  FLAG_BOOL,     AT(bind_http_https), "true",      0,     0,          NULL,               "serve virtual hosts" },
	{ "strict-mode",      FLAG_BOOL,     AT(strict),          "false",     0,     0,          NULL,               "serve only ports with the label HAPROXY_n_ENABLED" },
	{ "ssl-certs",        FLAG_STRING,   AT(ssl_certs),       NULL,        0,     0,          NULL,               "comma-separated PEM files or directories" },
	{ "tls-old-clients",  FLAG_BOOL,     AT(old_clients),     "false",     0,     0,          OLD_CLIENTS_ENV,    "also accept ciphers without forward secrecy or AEAD" },
	{ "accept-proxy",     FLAG_BOOL,     AT(accept_proxy),    "false",     0,     0,          NULL,               "expect the PROXY protocol on the virtual host ports" },
	{ "trusted-proxies",  FLAG_STRING,   AT(proxies),         NULL,        0,     0,          NULL,               "only these networks may send PROXY lines and X-Forwarded-*" },
	{ "master-dir",       FLAG_STRING,   AT(master_dir),      NULL,        0,     0,          NULL,               FLAG_UNDER("Certificates of the cluster") "on a server: its master's --edge-dir" },
	{ "bundle-file",      FLAG_STRING,   AT(bundle),          NULL,        0,     0,          NULL,               "in a task: the file of the secret edge:certificates" },
	{ "acme",             FLAG_BOOL,     AT(acme),            "false",     0,     0,          NULL,               FLAG_UNDER("Certificates of this edge alone") "get and renew certificates for all virtual hosts" },
	{ "acme-directory",   FLAG_STRING,   AT(acme_directory),  ACME_LETS_ENCRYPT, 0, 0, NULL, "the authority" },
	{ "acme-contact",     FLAG_STRING,   AT(acme_contact),    NULL,        0,     0,          NULL,               "contact email address for the authority" },
	{ "acme-ca",          FLAG_STRING,   AT(acme_ca),         NULL,        0,     0,          NULL,               "CA file to verify the authority (default: system)" },
	{ "acme-dir",         FLAG_STRING,   AT(acme_dir),        "acme",      0,     0,          NULL,               "directory for certificates; use a volume to keep them" },
	{ "workers",          FLAG_INT,      AT(workers),         "0",         0,     EDGE_WORKERS_MAX, "DCOS_EDGE_WORKERS", FLAG_UNDER("Capacity") "worker processes; 0: one for each CPU of the task" },
	{ "max-connections",  FLAG_INT,      AT(max_connections), "9000",      1,     INT32_MAX,  NULL,               "total client connections; at most 9000 per worker" },
	{ "memory",           FLAG_BYTES,    AT(memory_bytes),    NULL,        8 * MIB, INT64_MAX, NULL,              "for all workers (default: the task's or cgroup's; 256MB on a server)" },
	{ "connect-timeout",  FLAG_DURATION, AT(connect_us),      "3secs",     MSEC,  HOUR,       NULL,               FLAG_UNDER("Timeouts") "timeout for connecting to a server" },
	{ "request-timeout",  FLAG_DURATION, AT(head_us),         "15secs",    MSEC,  HOUR,       NULL,               "timeout for reading a request's head" },
	{ "keep-alive",       FLAG_DURATION, AT(idle_us),         "75secs",    MSEC,  DAY,        NULL,               "idle timeout of client connections" },
	{ "server-timeout",   FLAG_DURATION, AT(server_us),       "30secs",    MSEC,  DAY,        NULL,               "inactivity timeout during a request, for apps without the label DEFAULTS" },
	{ "tunnel-timeout",   FLAG_DURATION, AT(tunnel_us),       "1hrs",      MSEC,  30 * DAY,   NULL,               "the same for WebSocket and TCP connections" },
	{ "stop-timeout",     FLAG_DURATION, AT(stop_us),         NULL,        MSEC,  DAY,        NULL,               "for requests after SIGTERM (default: a task's grace period; server: 30secs; else 10secs)" },
	{ "access-log",       FLAG_STRING,   AT(access_log),      NULL,        0,     0,          NULL,               FLAG_UNDER("Other") "access log file in HAProxy's format; -: standard output" },
	{ "trace-headers",    FLAG_BOOL,     AT(trace),           "false",     0,     0,          NULL,               "add a W3C traceparent to requests without one" },
	{ "executable",       FLAG_STRING,   AT(executable),      NULL,        0,     0,          NULL,               "switch to this file when it changes (default: the installed version)" },
	{ "restarts",         FLAG_BOOL,     AT(restarts),        "false",     0,     0,          "DCOS_EDGE_RESTARTS", "after SIGTERM, keep the ports open for the next edge" },
	{ "unprivileged",     FLAG_BOOL,     AT(unprivileged),    "false",     0,     0,          EDGE_UNPRIVILEGED_ENV, "give up root, and filter system calls" },
	{ "config",           FLAG_STRING,   AT(config),          NULL,        0,     0,          NULL,               "file of flags, NAME = VALUE; a change closes no port" },
	{ "log-level",        FLAG_STRING,   AT(common.log_level), "info",      0,     0,          NULL,               "error, warn, info or debug" },
	FLAG_END,
};
static const struct flag *const flag_tables[] = { edge_flags, NULL };

struct edge_role {
	struct node node;
	struct edge_config config;
	struct edge edge;
	struct arena arena;              /* what is parsed from the flags */
	struct edge_proxies proxies;
	struct loop_timer stop, turn;    /* turn: waits to be ready, or for the end of retirement */
	int64_t stop_at_us;
	bool sets_source;                /* see edge_options */
};

/* ---- start and stop ---- */

static char *lb_urls(const struct edge_config *c)
{
	const char *host = getenv("HOST");         /* set by Marathon to the agent's address */
	const char *given = c->lb_urls ? c->lb_urls : "http://127.0.0.1:62080";
	char installed[INET_ADDRSTRLEN];
	struct url u;
	/* A task may belong to a cluster of `up` beside the installed node. */
	if (!c->lb_urls && !getenv("MESOS_TASK_ID") && installed_address("lb", installed))
		host = installed;
	AUTO_FREE char *by_host = host && *host ? xasprintf("http://%s:62080", host) : NULL;
	bool usable = by_host && url_parse(by_host, &u) && !strstr(given, by_host);
	return xasprintf("%s%s%s", given, usable ? "\n" : "", usable ? by_host : "");
}

static char *by_commas(const char *lines)
{
	char *out = xstrdup(lines);
	for (char *c = out; *c; c++)
		if (*c == '\n')
			*c = ',';
	return out;
}

/* On a server, prepare for passing connections to Admin Router. */
static int find_master(struct edge_role *r, struct err *err)
{
	struct edge_config *c = &r->config;
	if (!c->master_dir)
		return 0;
	AUTO_FREE char *path = xasprintf("%s/" EDGE_ROUTER_SOCKET, c->master_dir);
	free(c->bundle);
	c->bundle = xasprintf("%s/" EDGE_BUNDLE_FILE, c->master_dir);
	r->edge.router_fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	return r->edge.router_fd < 0 ? err_sys(err, "create a socket") : sock_addr_parse(&r->edge.router, path, 0, err);
}

static int parse_address(const char *flag, const char *text, struct sock_addr *out, struct err *err)
{
	bool ok = sock_addr_parse(out, text, 0, err) == 0 && out->sa.sa_family != AF_UNIX;
	return ok ? 0 : err_set(err, E_USAGE, "--%s must be an IP address, not '%s'", flag, text);
}

static int load_certs(struct edge_role *r, struct err *err)
{
	const struct edge_config *c = &r->config;
	struct edge *e = &r->edge;
	const struct edge_acme_config acme = { c->acme_directory, c->acme_contact, c->acme_ca, c->acme_dir };
	e->cert_paths = c->ssl_certs;
	e->acme_dir = c->acme ? c->acme_dir : NULL;
	e->bundle_path = c->bundle;
	tls_admit_old_clients(c->old_clients);
	if (c->acme && !(e->acme = edge_acme_new(e, &acme, err)))
		return err->code;
	return edge_certs_load(e, err);
}

static bool is_task(void) { return getenv("MARATHON_APP_ID") != NULL; }

/* 0: not known here. */
static uint64_t memory_of(const struct edge_config *c)
{
	const char *app = getenv("MARATHON_APP_RESOURCE_MEM"), *mib = app ? app : getenv("MARATHON_CONTAINER_RESOURCE_MEM");
	if (c->memory_bytes > 0)
		return (uint64_t)c->memory_bytes;
	return mib ? strtoull(mib, NULL, 10) * MIB : c->master_dir ? SERVER_MEMORY_BYTES : 0;
}

/* Join the other workers. */
static int share(struct edge_role *r, struct err *err)
{
	const struct edge_config *c = &r->config;
	struct edge *e = &r->edge;
	struct edge_lines lines;
	int rc = edge_workers_join(&e->shared, err);
	if (rc != 0)
		return rc;
	if (!edge_lines_read(&lines))
		return err_set(err, E_USAGE, "a worker is started only by its edge");
	e->handover.own = lines.fds[0][0];
	e->handover.predecessor = lines.fds[0][1];
	/* Without a table it replies 503. That is worse than leaving clients to another worker or server. */
	e->waits_for_table = e->shared.board->started || e->handover.predecessor >= 0 || c->master_dir || is_task();
	e->fetches_until_us = loop_now_us(e->loop) + EDGE_PORTS_KEPT_US;
	budget_limit(memory_of(c), e->shared.workers);
	e->slot = edge_slot_take(&e->shared, "edge");
	e->counts = &e->slot->counts[e->shared.worker];
	uint64_t each = (uint64_t)c->max_connections / e->shared.workers;
	e->max_connections = MAX(MIN(each, (uint64_t)LIMIT_EDGE_CONNECTIONS), (uint64_t)1);
	return 0;
}

static int start(struct edge_role *r, struct err *err)
{
	const struct edge_config *c = &r->config;
	struct edge *e = &r->edge;
	struct edge_options none = { .groups = "" };
	struct edge_table empty;
	*e = (struct edge){
		.loop = r->node.loop, .groups = by_commas(c->groups), .strict = c->strict, .http_https = c->bind_http_https, .app_ids = c->bind_http_https,
		.http_port = c->http_port, .https_port = c->https_port, .app_id_port = c->app_id_port, .stats_port = c->stats_port,
		.accept_proxy = c->accept_proxy, .trace = c->trace,
		.sets_source = r->sets_source, .proxies = r->proxies, .of_node_text = ARENA_INIT, .router_fd = -1, .bundle_texts = ARENA_INIT,
		.times = { .connect_us = c->connect_us, .head_us = c->head_us, .idle_us = c->idle_us, .server_us = c->server_us, .tunnel_us = c->tunnel_us },
	};
	list_init(&e->fronts);
	list_init(&e->conns);
	list_init(&e->held);
	list_init(&e->relays);
	list_init(&e->greetings);
	list_init(&e->h2_fronts);
	buf_init(&e->scratch, 3 * LIMIT_HTTP_HEAD_BYTES);
	e->app_log = edge_app_log_new(e);
	int rc = share(r, err);
	if (rc == 0)
		rc = parse_address("bind-addr", c->bind_addr, &e->listen, err);
	if (rc == 0)
		rc = parse_address("internal-addr", c->internal_addr ? c->internal_addr : c->bind_addr, &e->internal, err);
	e->refuses_strangers = !c->internal_addr;
	if (rc == 0)
		rc = find_master(r, err);
	if (rc == 0 && c->access_log)
		e->log = edge_log_new(e, c->access_log);
	if (rc == 0)
		rc = load_certs(r, err);
	if (rc != 0)
		return rc;
	e->master_dir = c->master_dir;
	if (e->master_dir) {
		edge_aside_follow(e);
		edge_stall_watch(e->http_port, e->https_port);
	}
	edge_table_init(&empty, &none);
	edge_table_finish(&empty);
	edge_services_apply(e, &empty);
	AUTO_FREE char *urls = lb_urls(c);
	edge_sub_start(e, urls);
	if (e->shared.worker == 0)
		edge_report_start(e);
	return e->shared.worker == 0 && e->handover.predecessor < 0 ? edge_stats_listen(e, err) : 0;
}

static bool is_busy(const struct edge *e) { return e->counts->connections > 0 || stream_orphans_busy(); }

static void stop_look(struct loop_timer *t)
{
	struct edge_role *r = container_of(t, struct edge_role, stop);
	if (!is_busy(&r->edge) || loop_now_us(r->node.loop) >= r->stop_at_us)
		loop_stop(r->node.loop);
	else
		loop_timer_start(r->node.loop, &r->stop, STOP_LOOK_US, stop_look);
}

static void close_fronts(struct loop_timer *t)
{
	struct edge *e = &container_of(t, struct edge_role, turn)->edge;
	list_each_safe(&e->fronts, it)
		edge_front_close(list_entry(it, struct edge_front, link));
	(void)edge_greetings_close(e, INT64_MAX);
	edge_relay_close_all(e);
}

static void stop_soon(struct edge_role *r)
{
	struct edge *e = &r->edge;
	if (e->stopping)
		return;
	e->stopping = true;
	r->stop_at_us = loop_now_us(e->loop) + r->config.stop_us;
	list_each(&e->fronts, it)
		edge_front_finish(list_entry(it, struct edge_front, link));
	loop_timer_start(e->loop, &r->turn, STOP_IDLE_US, close_fronts);
	stop_look(&r->stop);
}

/* All workers leave together, or the clients of the first would wait for the last. */
static void restart_look(struct loop_timer *t)
{
	struct edge_role *r = container_of(t, struct edge_role, stop);
	struct edge *e = &r->edge;
	const int64_t now_us = loop_now_us(e->loop);
	if (edge_conn_runs_since(e, now_us - LONG_REQUEST_US))
		e->shared.board->long_request_us = now_us;
	if (now_us < r->stop_at_us && now_us < e->shared.board->long_request_us + LONG_REQUEST_US) {
		loop_timer_start(e->loop, t, STOP_LOOK_US, restart_look);
		return;
	}
	list_each(&e->fronts, it)
		edge_front_leave(list_entry(it, struct edge_front, link));
	r->config.stop_us = RESTART_LAST_US;
	stop_soon(r);
}

static void restart_soon(struct edge_role *r)
{
	const int64_t now_us = loop_now_us(r->edge.loop);
	if (r->stop_at_us > 0)
		return;
	r->edge.shared.board->long_request_us = now_us;
	r->stop_at_us = now_us + (r->edge.retired ? 0 : MIN(RESTART_US, r->config.stop_us - RESTART_LAST_US));
	restart_look(&r->stop);
}

static void on_stop_signal(struct loop *l UNUSED, int signo, void *arg)
{
	struct edge_role *r = arg;
	const struct edge *e = &r->edge;
	if (!e->stopping)
		EDGE_LOG(e, INFO, "stopping", "role=edge signal=%d connections=%llu", signo,
			 (unsigned long long)edge_slot_sum(&e->shared, e->slot).connections);
	if (signo == SIGUSR2 || (r->config.restarts && !e->node_drains))
		restart_soon(r);
	else
		stop_soon(r);
}

/* ---- replacing a generation ---- */

/* In a new generation: take the statistics' port and report, once every worker has its ports. */
static void ready_look(struct loop_timer *t)
{
	struct edge_role *r = container_of(t, struct edge_role, turn);
	struct err err = { 0 };
	if (edge_sub_state(r->edge.sub).age_us < 0) {
		loop_timer_start(r->node.loop, t, READY_LOOK_US, ready_look);
	} else if (edge_stats_listen(&r->edge, &err) == 0) {
		r->edge.shared.board->serving = true;
		edge_handover_ready(&r->edge.handover);
	} else {
		(void)node_die("lb --edge", &err);
		stop_soon(r);
	}
}

static int listener_on(struct edge_handover *h, uint16_t port)
{
	struct edge *e = container_of(h, struct edge, handover);
	list_each(&e->fronts, it)
		if (list_entry(it, struct edge_front, link)->port == port)
			return list_entry(it, struct edge_front, link)->fd;
	return port == e->stats_port && e->stats && !e->retired ? http_server_fd(e->stats) : -1;
}

static void retired_look(struct loop_timer *t)
{
	struct edge_role *r = container_of(t, struct edge_role, turn);
	struct edge *e = &r->edge;
	http_server_free(MOVE(e->stats));
	list_each(&e->fronts, it)
		edge_h2_end_soon(list_entry(it, struct edge_front, link));
	if (is_busy(e)) {
		loop_timer_start(e->loop, t, RETIRED_LOOK_US, retired_look);
		return;
	}
	e->stopping = true;
	loop_stop(e->loop);
}

static void on_retire(struct edge_handover *h)
{
	struct edge_role *r = container_of(h, struct edge_role, edge.handover);
	struct edge *e = &r->edge;
	if (e->stopping)
		return;
	e->retired = true;
	list_each(&e->fronts, it)
		edge_front_unlisten(list_entry(it, struct edge_front, link));
	if (e->stats)
		http_server_stop_accepting(e->stats);
	edge_acme_free(MOVE(e->acme));
	loop_timer_start(e->loop, &r->turn, RETIRED_LOOK_US, retired_look);
}

static void take_turns(struct edge_role *r)
{
	struct edge *e = &r->edge;
	e->handover.listener = listener_on;
	e->handover.retire = on_retire;
	edge_handover_start(&e->handover, e->loop);
	if (e->shared.worker == 0 && e->handover.predecessor >= 0)
		ready_look(&r->turn);
	else if (e->shared.worker == 0)
		e->shared.board->serving = true;
	e->shared.board->started = true;
}

/* ---- the process ---- */

static void finish(struct edge_role *r)
{
	struct edge *e = &r->edge;
	loop_timer_stop(&r->stop);
	edge_handover_fini(&e->handover);
	loop_timer_stop(&r->turn);
	(void)edge_greetings_close(e, INT64_MAX);
	edge_relay_close_all(e);
	edge_h2_cut_all(e);
	edge_conn_cut_all(e);
	edge_services_close(e);
	edge_report_stop(e);
	edge_app_log_free(MOVE(e->app_log));
	loop_timer_stop(&e->aside_look);
	loop_timer_stop(&e->hold_look);
	edge_sub_free(MOVE(e->sub));
	http_server_free(e->stats);
	edge_acme_free(MOVE(e->acme));
	edge_certs_free(e);
	edge_log_free(e->log);
	if (e->router_fd >= 0)
		(void)close(e->router_fd);
	buf_fini(&e->scratch);
	free(e->groups);
	edge_slot_drop(&e->shared, e->slot);
	edge_shared_close(&e->shared);
}

static void say_ignored(const char *flag)
{
	if (!edge_is_worker())
		LOG(WARN, "ignoring a flag of Marathon-LB", "flag=%s", flag);
}

/*
 * A connection that the edge closes first blocks its local port for a minute, which would allow
 * only 470 a second to each server. Marathon-LB's package changes the same setting.
 */
static void reuse_ports(void)
{
	static const char path[] = "/proc/sys/net/ipv4/tcp_tw_reuse";
	AUTO_FREE char *value = NULL;
	struct err e;
	AUTO_FD int fd = open(path, O_WRONLY | O_CLOEXEC);
	if (write(fd, "1", 1) != 1 && file_read(path, &value, &e) == 0 && value[0] != '1')
		LOG(WARN, "many short connections to one server can use up the local ports", "next=\"%s\"",
		    "sysctl -w net.ipv4.tcp_tw_reuse=1");
}

/* The edge's first process does what needs root. The others inherit its rights. */
static int run_parent(struct edge_role *r, char **argv, struct err *e)
{
	const struct edge_config *c = &r->config;
	const struct edge_parent_config parent = { argv, (unsigned)c->workers, c->executable, c->config, c->stop_us };
	struct edge_lines lines;
	node_raise_descriptor_limit();
	if (!edge_lines_read(&lines)) {
		if (!c->unprivileged)        /* else lb does it */
			reuse_ports();
		if (c->unprivileged && edge_rights_drop(c->acme ? c->acme_dir : NULL, e) != 0)
			return e->code;
	}
	return edge_workers_run(r->node.loop, &parent, e);
}

static int run_worker(struct edge_role *r, struct err *e)
{
	loop_signal(r->node.loop, SIGTERM, on_stop_signal, r);
	loop_signal(r->node.loop, SIGINT, on_stop_signal, r);
	loop_signal(r->node.loop, SIGUSR2, on_stop_signal, r);
	if (start(r, e) != 0)
		exit(node_die("lb --edge", e));      /* leave what has half started to the kernel */
	take_turns(r);
	EDGE_LOG(&r->edge, INFO, "serving", "groups=%s http=%u https=%u stats=%u workers=%u", r->edge.groups,
		 r->edge.http_port, r->edge.tls ? r->edge.https_port : 0, r->edge.stats_port, r->edge.shared.workers);
	loop_run(r->node.loop);
	finish(r);
	return 0;
}

static int read_proxies(struct edge_role *r, struct err *e)
{
	const char *text = r->config.proxies;
	if (!text && r->config.master_dir)
		r->proxies = (struct edge_proxies){ .given = true, .implied = true };
	if (!text || edge_proxies_read(&r->arena, str_of(text), &r->proxies))
		return 0;
	return err_set(e, E_USAGE, "--trusted-proxies must be none, or networks such as 10.0.0.0/8,192.0.2.7, not '%s'", text);
}

static int run(struct edge_role *r, char **argv)
{
	struct err e = { 0 };
	enum log_level level;
	if (!log_level_parse(r->config.common.log_level, &level)) {
		(void)err_set(&e, E_USAGE,
			      "--log-level must be error, warn, info or debug, not '%s'",
			      r->config.common.log_level);
		return node_die("lb --edge", &e);
	}
	log_set_level(level);
	log_set_name("edge");
	if (edge_templates_check(!edge_is_worker(), &r->sets_source, &e) != 0 || read_proxies(r, &e) != 0)
		return node_die("lb --edge", &e);
	if (getenv(NODE_ONLY_CHECK))
		return 0;
	if (r->config.stop_us == 0)
		r->config.stop_us = r->config.master_dir ? STOP_SERVER_US : is_task() ? DAY : STOP_US;
	r->node.loop = loop_new();
	int status = edge_is_worker() ? run_worker(r, &e) : run_parent(r, argv, &e);
	return status < 0 ? node_die("lb --edge", &e) : status;
}

int edge_main(int argc, char **argv)
{
	struct edge_role *r = xcalloc(1, sizeof(*r));
	r->arena = (struct arena)ARENA_INIT;
	struct err e = { 0 };
	int code, argi, own_argc;
	char **own = edge_args_own(&r->arena, argc, argv, &own_argc, say_ignored);
	/* An app that was defined before this setting keeps its clients. The package always has it. */
	if (is_task())
		(void)setenv(OLD_CLIENTS_ENV, "true", false);
	if (node_command_init(&r->node, "lb --edge", flag_tables, &r->config, own_argc, own, "",
			      "Exposes apps by their Marathon-LB labels: virtual hosts, service "
			      "ports, statistics.",
			      &argi, &code)) {
		if (argi < own_argc)
			(void)err_set(&e, E_USAGE,
				      "unexpected argument '%s'; `dcos-node lb --edge --help` "
				      "lists the flags",
				      own[argi]);
		code = e.code ? node_die("lb --edge", &e) : run(r, argv);
		node_fini(&r->node);
	}
	flag_free(flag_tables, &r->config);
	arena_fini(&r->arena);
	arena_fini(&r->edge.of_node_text);
	free(r);
	return code;
}
