/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One probe of a task, see probe.h.
 *
 *   TRY --connection refused, another address--> TRY          TRY --answer, exit, failure, timeout--> done
 *
 * A redirect counts as success and is not followed. Only the last line of a command's output is
 * kept, as the cause of a failure. A command that outlives its probe is killed with its children.
 */
#include "roles/runtime/supervisor/probe.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "net/base/str.h"
#include "net/http/http.h"
#include "net/linux/netlink.h"
#include "net/linux/sock_diag.h"
#include "roles/mesos/reach_checks.h"
#include "roles/runtime/container/reaper.h"

#define OUTPUT_BYTES 4096
#define LOOPBACK "127.0.0.1"
#define OTHER_PORT_US SEC

struct probe {
	struct loop *loop;
	const dcos_ContainerCheck *what;
	const struct container_place *place;
	void (*done)(void *arg, const struct probe_result *r);
	void *arg;
	struct probe_result result;
	struct loop_timer timeout;
	struct loop_timer look;          /* for awaited ports */
	struct loop_defer failed;        /* reports a failure to start */
	size_t ip;                       /* index of the current address */
	bool moved;                      /* that address is gone, so only loopback is left */
	uint16_t other_port;             /* the only one that listens; it is being asked for HTTP */
	/* HTTP */
	struct http_call *call;
	/* TCP */
	int fd;
	struct loop_fd *watch;
	/* COMMAND; fd is the read end of its output pipe */
	struct child child;
	bool exited;
	int wait_status;
	char last[PROBE_WHY_BYTES / 2];  /* its last line */
	size_t last_len;
	bool line_ended;
};

static void try_address(struct probe *p);

/* ---- completion ---- */

static void probe_free(struct probe *p)
{
	if (p->child.pid > 0)
		(void)kill(p->child.pid, REAPER_CANCEL);
	child_forget(&p->child);
	http_call_cancel(p->call);
	loop_timer_stop(&p->timeout);
	loop_timer_stop(&p->look);
	loop_defer_cancel(&p->failed);
	loop_fd_free(p->watch);
	if (p->fd >= 0)
		(void)close(p->fd);
	free(p);
}

void probe_cancel(struct probe *p)
{
	if (p)
		probe_free(p);
}

static void finish(struct probe *p)
{
	struct probe_result r = p->result;
	void (*done)(void *arg, const struct probe_result *r) = p->done;
	void *arg = p->arg;
	probe_free(p);
	done(arg, &r);
}

/* Finishes the probe. The message is used only if it failed. */
static void PRINTF(2, 3) finish_saying(struct probe *p, const char *fmt, ...)
{
	va_list ap;
	va_start(ap, fmt);
	if (!p->result.ok)
		(void)vsnprintf(p->result.why, sizeof(p->result.why), fmt, ap);
	va_end(ap);
	finish(p);
}

static void on_timeout(struct loop_timer *t)
{
	struct probe *p = container_of(t, struct probe, timeout);
	p->result.ok = p->what->type == mesos_v1_HealthCheck_Type_UNKNOWN;      /* a program need not listen */
	finish_saying(p, "no answer within %.3g s", (double)p->what->timeout_us / (double)SEC);
}

static void on_failed(struct loop_defer *d) { finish(container_of(d, struct probe, failed)); }

/* Reports a failure to start asynchronously, so that done never runs inside probe_start. */
static void fail_later(struct probe *p, const char *why)
{
	(void)str_put(p->result.why, sizeof(p->result.why), str_of(why));
	loop_defer(p->loop, &p->failed, on_failed);
}

static const char *ip_of(const struct probe *p) { return p->moved ? LOOPBACK : p->what->ips[p->ip]; }

static bool listens_on(const struct probe *p, const char *ip)
{
	AUTO_FREE char *network = p->place->cgroup ? xasprintf("/proc/%d/ns/net", (int)p->place->pid) : NULL;
	struct sock_addr at;
	struct err e;
	uint32_t inode;
	return sock_addr_parse(&at, ip, (uint16_t)p->what->port, &e) == 0 && sock_listener_inode(network, &at, &inode, &e) == 0 && inode != 0;
}

/* In the node's network, other ports are not the container's. */
static uint16_t find_other_port(const struct probe *p)
{
	AUTO_FREE char *network = xasprintf("/proc/%d/ns/net", (int)p->place->pid);
	struct stat own, its;
	if (p->what->type != mesos_v1_HealthCheck_Type_TCP || !p->place->cgroup || stat(network, &its) != 0 ||
	    stat("/proc/self/ns/net", &own) != 0 || own.st_ino == its.st_ino)
		return 0;
	const uint16_t port = sock_only_listening_port(network);
	return port != p->what->port ? port : 0;
}

/* After a refused connection: tries the next address, or finishes with a better cause. False: neither. */
static bool after_refusal(struct probe *p)
{
	if (p->what->ips_count == 1 && ip_of(p)[0] != '[' && listens_on(p, LOOPBACK) && !listens_on(p, ip_of(p))) {
		finish_saying(p, "port %u " REACH_LOOPBACK_ONLY, p->what->port);
		return true;
	}
	if (p->what->ips_count == 1)
		p->other_port = find_other_port(p);
	if (p->other_port == 0 && p->ip + 1 >= p->what->ips_count)
		return false;
	p->ip += p->other_port == 0;
	try_address(p);
	return true;
}

/* ---- HTTP ---- */

static void on_http_body(struct http_call *c UNUSED, struct str piece UNUSED) {}

static void on_http_done(struct http_call *c, const struct http_answer *a, const struct err *e)
{
	struct probe *p = http_call_arg(c);
	p->call = NULL;
	if (p->other_port != 0) {
		finish_saying(p, "port %u is closed; " REACH_ONLY_PORT "%u%s", p->what->port, p->other_port,
			      e->code == 0 ? ", " REACH_OTHER_PORT : "");
		return;
	}
	if (e->code != 0 && !a->sent && after_refusal(p))
		return;
	if (e->code != 0) {
		finish_saying(p, "%s", e->text);
		return;
	}
	p->result.answered = true;
	p->result.code = a->status;
	p->result.ok = a->status >= 200 && a->status < 400;
	finish_saying(p, "GET %s answered %d %s", p->what->url, a->status, http_status_text(a->status));
}

static void try_http(struct probe *p, const struct sock_addr *to)
{
	static const char *const headers[] = { "Connection: close", NULL };
	static const struct http_call_events events = { .body = on_http_body, .done = on_http_done };
	struct http_call_spec spec = { .method = GET, .url = p->what->url, .addr = to, .headers = headers, .streaming = true,
				       .timeout_us = DAY, .connect_timeout_us = DAY };    /* our own timer fires first */
	if (p->other_port != 0) {
		spec.url = "http://localhost/";
		spec.timeout_us = spec.connect_timeout_us = OTHER_PORT_US;
	}
	p->call = http_call_start(p->loop, &spec, &events, p);
}

/* ---- TCP ---- */

static void on_connected(struct loop_fd *w, int events UNUSED)
{
	struct probe *p = loop_fd_arg(w);
	int error = 0;
	socklen_t len = sizeof(error);
	if (getsockopt(p->fd, SOL_SOCKET, SO_ERROR, &error, &len) != 0)
		error = errno;
	loop_fd_free(MOVE(p->watch));
	(void)close(MOVE_FD(p->fd));
	if (error == ECONNREFUSED && after_refusal(p))
		return;
	p->result.answered = true;
	p->result.ok = error == 0;
	finish_saying(p, "connect to %s:%u: %s", ip_of(p), p->what->port, strerror(error));
}

static void try_tcp(struct probe *p, const struct sock_addr *to)
{
	struct err e = { 0 };
	if (sock_connect(to, &p->fd, &e) != 0) {
		fail_later(p, e.text);
		return;
	}
	p->watch = loop_fd_new(p->loop, p->fd, LOOP_WRITE, on_connected, p);
}

/* Whether the address is no longer local: the machine's may have changed since the task started. */
static bool is_gone(const char *ip)
{
	struct sock_addr own;
	struct err e;
	if (sock_addr_parse(&own, ip, 0, &e) != 0)
		return false;
	AUTO_FD int fd = socket(own.sa.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	return fd >= 0 && bind(fd, &own.sa, own.len) != 0 && errno == EADDRNOTAVAIL;
}

/*
 * Connects from the container's network namespace. A socket stays in the namespace where it was
 * created, so we can leave it right away.
 */
static void try_address(struct probe *p)
{
	char network[64];
	struct sock_addr to;
	struct err e = { 0 };
	int home = -1, rc = 0;
	(void)snprintf(network, sizeof(network), "/proc/%d/ns/net", (int)p->place->pid);
	if (p->place->cgroup)
		rc = netns_enter(network, &home, &e);
	if (rc == 0 && ip_of(p)[0] != '[' && is_gone(ip_of(p)))
		p->moved = true;
	if (rc == 0)
		rc = sock_addr_parse(&to, ip_of(p), p->other_port != 0 ? p->other_port : (uint16_t)p->what->port, &e);
	if (rc != 0)
		fail_later(p, e.text);
	else if (p->what->type == mesos_v1_HealthCheck_Type_HTTP || p->other_port != 0)
		try_http(p, &to);
	else
		try_tcp(p, &to);
	if (home >= 0)
		netns_leave(home);
}

/* ---- awaited ports ---- */

uint16_t probe_open_port(const dcos_ContainerCheck *what, const struct container_place *place)
{
	AUTO_FREE char *network = place->cgroup ? xasprintf("/proc/%d/ns/net", (int)place->pid) : NULL;
	struct err e;
	for (size_t i = 0; i < what->awaited_ports_count; i++) {
		bool listens = false;
		(void)sock_listens(network, (uint16_t)what->awaited_ports[i], &listens, &e);      /* no wait is unbounded */
		if (listens)
			return (uint16_t)what->awaited_ports[i];
	}
	return 0;
}

bool probe_awaits_port(const dcos_ContainerCheck *what, const struct container_place *place)
{
	return what->awaited_ports_count > 0 && probe_open_port(what, place) == 0;
}

static void on_port_look(struct loop_timer *t)
{
	struct probe *p = container_of(t, struct probe, look);
	p->result.ok = !probe_awaits_port(p->what, p->place);
	if (p->result.ok)
		finish(p);
	else
		loop_timer_start(p->loop, t, PROBE_PORT_LOOK_US, on_port_look);
}

/* ---- COMMAND ---- */

static void command_step(struct probe *p)
{
	if (!p->exited || p->watch)
		return;
	p->result.answered = p->wait_status != -1 && WIFEXITED(p->wait_status);
	p->result.code = p->result.answered ? WEXITSTATUS(p->wait_status) : 0;
	p->result.ok = p->result.answered && p->result.code == 0;
	if (p->result.answered)
		finish_saying(p, "command exited with status %d%s%.*s", p->result.code, p->last_len > 0 ? ": " : "",
			      (int)p->last_len, p->last);
	else
		finish_saying(p, "command was killed by a signal");
}

/* Keeps the start of the last non-empty line. */
static void keep_line(struct probe *p, struct str text)
{
	for (size_t i = 0; i < text.len; i++) {
		if (text.p[i] == '\n') {
			p->line_ended = true;
			continue;
		}
		if (p->line_ended)
			p->last_len = 0;
		p->line_ended = false;
		if (p->last_len < sizeof(p->last))
			p->last[p->last_len++] = text.p[i];
	}
}

/* Reads the available output. Stops watching at EOF or once the command has exited. */
static void read_output(struct probe *p)
{
	char text[OUTPUT_BYTES];
	ssize_t n;
	while ((n = read(p->fd, text, sizeof(text))) > 0)
		keep_line(p, str_n(text, (size_t)n));
	if (n == 0 || errno != EAGAIN || p->exited)
		loop_fd_free(MOVE(p->watch));
}

static void on_output(struct loop_fd *w, int events UNUSED)
{
	struct probe *p = loop_fd_arg(w);
	read_output(p);
	command_step(p);
}

static void on_exit_of_command(struct child *c, int wait_status)
{
	struct probe *p = container_of(c, struct probe, child);
	p->exited = true;
	p->wait_status = wait_status;
	if (p->watch)
		read_output(p);
	command_step(p);
}

static void try_command(struct probe *p)
{
	struct err e = { 0 };
	pid_t pid = 0;
	int rc = container_exec(p->place, p->what, &pid, &p->fd, &e);
	if (rc == 0)
		rc = child_adopt(p->loop, &p->child, pid, on_exit_of_command, &e);
	if (rc != 0) {
		fail_later(p, e.text);
		return;
	}
	p->watch = loop_fd_new(p->loop, p->fd, LOOP_READ, on_output, p);
}

struct probe *probe_start(struct loop *l, const dcos_ContainerCheck *what, const struct container_place *place,
			  void (*done)(void *arg, const struct probe_result *r), void *arg)
{
	struct probe *p = xcalloc(1, sizeof(*p));
	*p = (struct probe){ .loop = l, .what = what, .place = place, .done = done, .arg = arg, .fd = -1 };
	if (what->timeout_us > 0)
		loop_timer_start(l, &p->timeout, what->timeout_us, on_timeout);
	if (what->type == mesos_v1_HealthCheck_Type_COMMAND)
		try_command(p);
	else if (what->type == mesos_v1_HealthCheck_Type_UNKNOWN)
		loop_timer_start(l, &p->look, 0, on_port_look);
	else
		try_address(p);
	return p;
}
