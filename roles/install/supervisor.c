/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Routes: GET /services, POST /start and /stop, and those of one unit. An upgrade restarts the
 * services one by one from the new /opt/mesosphere/bin/dcos-node, while the supervisor itself keeps
 * its old version until the next boot, or until a version has other services.
 */
#include "roles/install/install.h"
#include "roles/install/supervisor.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/log.h"
#include "net/json.h"
#include "roles/install/env_file.h"
#include "roles/node/node.h"
#include "roles/node/presence.h"
#include "roles/node/process.h"

#define ASK_TIMEOUT_US (15 * SEC)
#define WATCHDOG_US (60 * SEC)           /* same as WatchdogSec in the units */
#define WATCH_EVERY_US (10 * SEC)
#define HANGS_US (10 * SEC)

struct service_supervisor {
	struct loop *loop;
	struct arena arena;
	struct process processes[SERVICES_MAX];
	const struct service *services[SERVICES_MAX];
	bool overdue[SERVICES_MAX];      /* at the previous watchdog check */
	size_t count;
	struct loop_timer watchdog;
	bool ending;
};

static void on_changed(struct process *changed)
{
	struct service_supervisor *s = changed->arg;
	if (!s->ending)
		return;
	for (size_t i = 0; i < s->count; i++)
		if (s->processes[i].state != PROCESS_STOPPED)
			return;
	loop_stop(s->loop);
}

static void end(struct service_supervisor *s)
{
	s->ending = true;
	for (size_t i = 0; i < s->count; i++)
		process_stop(&s->processes[i]);
	on_changed(&s->processes[0]);
}

static void on_signal(struct loop *l, int signo, void *arg)
{
	(void)l;
	(void)signo;
	end(arg);
}

/*
 * Kill roles that are overdue twice in a row. After the whole machine was paused, every role is
 * overdue once.
 */
static void on_watchdog(struct loop_timer *t)
{
	struct service_supervisor *s = container_of(t, struct service_supervisor, watchdog);
	for (size_t i = 0; i < s->count; i++) {
		const struct process *p = &s->processes[i];
		bool overdue = p->state == PROCESS_READY && p->child.pid > 0 &&
			       presence_of(STATE_DIR, p->spec.name).silent_us > WATCHDOG_US;
		if (overdue && s->overdue[i]) {
			LOG(WARN, "role hangs, killing it", "role=%s", p->spec.name);
			(void)kill(p->child.pid, SIGKILL);
		}
		s->overdue[i] = overdue;
	}
	loop_timer_start_lazy(s->loop, t, WATCH_EVERY_US, on_watchdog);
}

/* ---- the operator's settings: NAME=VALUE lines in systemd's format ---- */

static size_t add_env_file(struct arena *a, const char *path, char **env, size_t count, size_t max)
{
	AUTO_FREE char *text = NULL;
	if (file_read(path, &text, NULL) != 0)
		return count;
	struct str rest = str_of(text);
	while (count < max && (env[count] = env_file_next(a, &rest)))
		count++;
	return count;
}

#define ENV_MAX 256

static char **service_env(struct arena *a, const struct service *s)
{
	char **env = arena_array(a, char *, ENV_MAX + 1);
	size_t count = 0;
	for (struct str rest = str_of(s->env_files); rest.p && rest.len > 0;)
		count = add_env_file(a, arena_str(a, str_cut(&rest, ' ')), env, count, ENV_MAX);
	(void)add_env_file(a, arena_printf(a, STATE_DIR "/%s.env", s->role), env, count, ENV_MAX);
	return env;
}

static void add_service(struct service_supervisor *s, const struct service *row)
{
	struct process *p = &s->processes[s->count];
	AUTO_FREE char *arguments = service_arguments(row);
	const char **argv = program_words(&s->arena, arena_printf(&s->arena, "dcos-node %s", arguments));
	assert(s->count < SERVICES_MAX);
	*p = (struct process){
		.loop = s->loop, .changed = on_changed, .arg = s,
		.spec = { .path = EXECUTABLE, .node = "this machine", .name = row->role, .argv = (char *const *)argv, .dir = STATE_DIR,
			  .env = service_env(&s->arena, row) },
	};
	s->services[s->count++] = row;
}

/* ---- routes ---- */

static void get_services(struct http_req *r)
{
	const struct service_supervisor *s = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_arr(&w, NULL);
	for (size_t i = 0; i < s->count; i++) {
		const struct process *p = &s->processes[i];
		jw_obj(&w, NULL);
		jw_str(&w, "unit", s->services[i]->unit);
		jw_str(&w, "role", s->services[i]->role);
		jw_str(&w, "state", process_state_name(p->state));
		jw_int(&w, "pid", p->child.pid);
		jw_int(&w, "restarts", p->restarts);
		jw_str(&w, "note", p->note);
		jw_end(&w);
	}
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void post_stop(struct http_req *r)
{
	struct service_supervisor *s = r->arg;
	http_reply_json(r, 202, &(struct buf)BUF_INIT);
	end(s);
}

static void post_start(struct http_req *r)
{
	struct service_supervisor *s = r->arg;
	for (size_t i = 0; i < s->count && !s->ending; i++)
		if (s->processes[i].state == PROCESS_STOPPED)
			process_start_stopped(&s->processes[i]);
	http_reply_json(r, 202, &(struct buf)BUF_INIT);
}

static void stop_unit(struct http_req *r, bool restart)
{
	struct service_supervisor *s = r->arg;
	for (size_t i = 0; i < s->count; i++) {
		if (!str_eq_c(r->params[0], s->services[i]->unit))
			continue;
		s->processes[i].spec.env = service_env(&s->arena, s->services[i]);
		process_stop(&s->processes[i]);
		if (restart)
			process_start_stopped(&s->processes[i]);
		http_reply_json(r, 202, &(struct buf)BUF_INIT);
		return;
	}
	http_reply_message(r, 404, "no service '" STR_FMT "' on this machine", STR_ARG(r->params[0]));
}

static void post_restart(struct http_req *r) { stop_unit(r, true); }
static void post_halt(struct http_req *r) { stop_unit(r, false); }

static const struct route routes[] = {
	{ GET,  "/services",                get_services, "public", 0, "State of every service" },
	{ POST, "/services/{unit}/restart", post_restart, "public", 0, "Restart a service from the active version" },
	{ POST, "/services/{unit}/stop",    post_halt,    "public", 0, "Stop a service" },
	{ POST, "/start",                   post_start,   "public", 0, "Start the stopped services" },
	{ POST, "/stop",                    post_stop,    "public", 0, "Stop all services and the supervisor" },
	ROUTE_END,
};

int supervisor_run(struct err *e)
{
	struct service_supervisor s = { .arena = ARENA_INIT };
	struct http_routes all = { 0 };
	struct http_server *server;
	struct sock_addr a;
	enum machine_kind kind;
	if (!machine_installed(&kind))
		return err_set(e, E_NOTFOUND, "nothing is installed on this machine; run `dcos-node install`");
	int rc = node_mkdirs(RUN_DIR, 0755, e);
	if (rc == 0)
		rc = sock_addr_parse(&a, SUPERVISOR_SOCKET, 0, e);
	if (rc != 0)
		return rc;
	if (supervisor_ask(GET, "/services", NULL, NULL) == 0)
		return err_set(e, E_BUSY, "the services are already running; see `dcos-node services`");
	log_set_name("services");
	(void)signal(SIGPIPE, SIG_IGN);
	s.loop = loop_new();
	http_routes_add(&all, routes, &s);
	mode_t before = umask(0177);             /* only root may connect */
	rc = http_listen(s.loop, &a, NULL, &all, &server, e);
	(void)umask(before);
	if (rc != 0)
		return rc;
	loop_signal(s.loop, SIGTERM, on_signal, &s);
	loop_signal(s.loop, SIGINT, on_signal, &s);
	for (const struct service *row = services; row->unit; row++)
		if (service_runs_on(row, kind))
			add_service(&s, row);
	for (size_t i = 0; i < s.count; i++)
		process_start(&s.processes[i]);
	on_watchdog(&s.watchdog);
	loop_run(s.loop);
	loop_timer_stop(&s.watchdog);
	http_server_free(server);
	(void)unlink(SUPERVISOR_SOCKET);
	for (size_t i = 0; i < s.count; i++)
		process_forget(&s.processes[i]);
	loop_free(s.loop);
	arena_fini(&s.arena);
	return 0;
}

/* ---- client ---- */

struct control_call {
	struct loop *loop;
	struct err err;                /* set if there was no response */
	int status;
	char *body;
};

static void on_answer(struct http_call *c, const struct http_answer *a, const struct err *failure)
{
	struct control_call *k = http_call_arg(c);
	k->err = *failure;
	if (failure->code == 0) {
		k->status = a->status;
		k->body = str_dup(a->body);
	}
	loop_stop(k->loop);
}

static void ask(struct control_call *k, const struct sock_addr *at, enum http_method method, const char *path, int64_t timeout_us)
{
	static const struct http_call_events events = { .done = on_answer };
	AUTO_FREE char *url = xasprintf("http://localhost%s", path);
	struct http_call_spec spec = { .method = method, .url = url, .addr = at, .timeout_us = timeout_us };
	k->loop = loop_new();
	(void)http_call_start(k->loop, &spec, &events, k);
	loop_run(k->loop);
	loop_free(k->loop);
}

bool role_hangs(const char *ip, uint16_t port)
{
	struct sock_addr at;
	struct err e;
	struct control_call k = { 0 };
	if (sock_addr_parse(&at, ip, port, &e) != 0)
		return false;
	ask(&k, &at, GET, "/health", HANGS_US);
	free(k.body);
	return k.err.code == E_TIMEOUT;
}

static bool edge_answers(const char *path)
{
	char ip[SOCK_ADDR_TEXT] = "127.0.0.1", port[8] = "9090";
	struct sock_addr at;
	struct control_call k = { 0 };
	(void)installed_setting("edge", "internal-addr", ip, sizeof(ip));
	(void)installed_setting("edge", "stats-port", port, sizeof(port));
	if (sock_addr_parse(&at, ip, (uint16_t)strtoul(port, NULL, 10), NULL) != 0)
		return false;
	ask(&k, &at, GET, path, HANGS_US);
	free(k.body);
	return k.status == 200;
}

bool edge_is_healthy(void) { return edge_answers("/_haproxy_health_check"); }
bool edge_takes_clients(void) { return edge_answers("/_dcos/ready"); }

int supervisor_ask(enum http_method method, const char *path, char **out_body, struct err *e)
{
	struct sock_addr at;
	struct control_call k = { 0 };
	int rc = sock_addr_parse(&at, SUPERVISOR_SOCKET, 0, e);
	if (rc != 0)
		return rc;
	ask(&k, &at, method, path, ASK_TIMEOUT_US);
	if (k.err.code != 0 && geteuid() != 0)
		rc = err_set(e, E_DENIED, "only root may query the services of this machine; use sudo");
	else if (k.err.code == E_TIMEOUT)
		rc = err_set(e, E_TIMEOUT, "the supervisor, `dcos-node services run`, does not "
			     "answer; end it with kill -9, then run `dcos-node services start`");
	else if (k.err.code != 0)
		rc = err_set(e, E_CLOSED,
			     "the services of this machine are not running; run `dcos-node "
			     "services start`");
	else if (k.status >= 300)
		rc = err_set(e, E_IO, "the supervisor refused: %s", k.body);
	else if (out_body)
		*out_body = MOVE(k.body);
	free(k.body);
	return rc;
}

bool supervisor_fits(enum machine_kind k)
{
	AUTO_FREE char *body = NULL;
	size_t count = 0;
	if (supervisor_ask(GET, "/services", &body, NULL) != 0)
		return false;
	AUTO_JSON yyjson_doc *doc = yyjson_read(body, strlen(body), 0);
	yyjson_val *rows = yyjson_doc_get_root(doc);
	for (const struct service *s = services; s->unit; s++)
		if (service_runs_on(s, k) && !cstr_eq(json_str(yyjson_arr_get(rows, count++), "unit", ""), s->unit))
			return false;
	return count == yyjson_arr_size(rows);
}
