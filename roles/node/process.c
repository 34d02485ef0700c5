/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/process.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>

#include "net/base/arena.h"
#include "net/base/log.h"
#include "roles/node/node.h"

#define BACKOFF_MIN_US (100 * MSEC)
#define BACKOFF_MAX_US (10 * SEC)
#define STABLE_US (10 * SEC)          /* this much uptime resets the backoff */
#define STOP_GRACE_US (5 * SEC)

const char *process_state_name(enum process_state state)
{
	static const char *const names[] = { "down", "starting", "ready", "backoff", "stopping", "stopped" };
	return names[state];
}

static void close_ready_pipe(struct process *p)
{
	if (!p->ready_watch)
		return;
	loop_fd_free(MOVE(p->ready_watch));
	(void)close(p->ready_fd);
}

static void on_ready(struct loop_fd *w, int events)
{
	struct process *p = loop_fd_arg(w);
	char line[sizeof(p->note) + 16];
	(void)events;
	ssize_t n = read(p->ready_fd, line, sizeof(line) - 1);
	if (n < 0 && errno == EAGAIN)
		return;
	if (n > 0 && p->state == PROCESS_STARTING) {
		struct str text = str_n(line, (size_t)n);
		text = str_cut(&text, '\n');
		if (str_starts(text, STR("ready")))
			(void)str_put(p->note, sizeof(p->note), str_trim(str_from(text, 5)));
		p->state = PROCESS_READY;
	}
	close_ready_pipe(p);
	p->changed(p);
}

static void on_backoff(struct loop_timer *t) { process_start(container_of(t, struct process, timer)); }

static void retry(struct process *p)
{
	bool stable = loop_now_us(p->loop) - p->started_us > STABLE_US;
	if (stable || p->backoff_us == 0)
		p->backoff_us = BACKOFF_MIN_US;
	p->state = PROCESS_BACKOFF;
	p->restarts++;
	loop_timer_start(p->loop, &p->timer, p->backoff_us, on_backoff);
	if (!stable)
		p->backoff_us = MIN(p->backoff_us * 2, BACKOFF_MAX_US);
	p->changed(p);
}

static void on_exit_of(struct child *c, int status)
{
	struct process *p = container_of(c, struct process, child);
	close_ready_pipe(p);
	loop_timer_stop(&p->timer);
	if (p->state == PROCESS_STOPPING) {
		p->state = PROCESS_STOPPED;
		if (p->start_again)
			process_start(p);
		else
			p->changed(p);
		return;
	}
	if (WIFSIGNALED(status))
		LOG(WARN, "role ended", "node=%s role=%s signal=%d", p->spec.node, p->spec.name, WTERMSIG(status));
	else
		LOG(WARN, "role ended", "node=%s role=%s exit=%d log=%s/%s.log", p->spec.node, p->spec.name, WEXITSTATUS(status),
		    p->spec.dir, p->spec.name);
	retry(p);
}

static size_t count(char *const *list)
{
	size_t n = 0;
	while (list && list[n])
		n++;
	return n;
}

static bool is_set_in(char *const *list, const char *variable)
{
	for (size_t n = strcspn(variable, "=") + 1; list && *list; list++)
		if (strncmp(*list, variable, n) == 0)
			return true;
	return false;
}

/*
 * Build the child's environment: ours without role settings, plus `more` and the ready pipe. Of
 * several values for a name, the last one counts.
 */
static char **environment(struct arena *a, char *const *more, int ready_fd)
{
	size_t own = count(environ), given = count(more), k = 0;
	char **env = arena_array(a, char *, own + given + 2);
	for (size_t i = 0; i < own; i++)
		if (!cstr_starts(environ[i], "DCOS_") && !cstr_starts(environ[i], "MESOS_") &&
		    !is_set_in(more, environ[i]))
			env[k++] = environ[i];
	for (size_t i = 0; i < given; i++)
		if (!is_set_in(more + i + 1, more[i]))
			env[k++] = more[i];
	env[k++] = arena_printf(a, "DCOS_READY_FD=%d", ready_fd);
	return env;
}

static int spawn(struct process *p, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FD int log_fd = -1;
	AUTO_FD int ready_write = -1;
	AUTO_FD int netns_fd = -1;
	int pipe_fds[2];
	int rc = node_mkdirs(p->spec.dir, 0755, e);
	if (rc != 0)
		return rc;
	char *log_path = arena_printf(&a, "%s/%s.log", p->spec.dir, p->spec.name);
	log_fd = open(log_path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
	if (log_fd < 0)
		return err_sys(e, "open log file '%s'", log_path);
	if (p->spec.netns) {
		netns_fd = open(p->spec.netns, O_RDONLY | O_CLOEXEC);
		if (netns_fd < 0)
			return err_sys(e, "open network namespace '%s'", p->spec.netns);
	}
	if (pipe2(pipe_fds, O_CLOEXEC) != 0)
		return err_sys(e, "create a pipe");
	p->ready_fd = pipe_fds[0];
	ready_write = pipe_fds[1];
	(void)fcntl(p->ready_fd, F_SETFL, O_NONBLOCK);
	p->ready_watch = loop_fd_new(p->loop, p->ready_fd, LOOP_READ, on_ready, p);
	struct child_spec spec = CHILD_SPEC_INIT;
	spec.path = p->spec.path;
	spec.argv = p->spec.argv;
	spec.envp = environment(&a, p->spec.env, ready_write);
	spec.stdout_fd = spec.stderr_fd = log_fd;
	spec.keep_fds = &ready_write;
	spec.keep_fd_count = 1;
	spec.pdeathsig = SIGTERM;
	spec.netns_fd = netns_fd;
	static_assert(sizeof(spec.cgroup_procs) == sizeof(p->spec.cgroup_procs), "the same list");
	memcpy(spec.cgroup_procs, p->spec.cgroup_procs, sizeof(spec.cgroup_procs));
	return child_start(p->loop, &p->child, &spec, on_exit_of, e);
}

void process_start(struct process *p)
{
	struct err e = { 0 };
	p->state = PROCESS_STARTING;
	p->start_again = false;
	p->started_us = loop_now_us(p->loop);
	p->started_unix_us = loop_unix_us(p->loop);
	p->note[0] = '\0';
	if (spawn(p, &e) == 0)
		return;
	LOG(ERROR, "cannot start role", "node=%s role=%s reason=%s", p->spec.node, p->spec.name, e.text);
	close_ready_pipe(p);
	retry(p);
}

static void on_grace_over(struct loop_timer *t)
{
	struct process *p = container_of(t, struct process, timer);
	if (p->child.pid > 0)
		(void)kill(p->child.pid, SIGKILL);    /* may have exited already */
}

void process_stop(struct process *p)
{
	p->start_again = false;
	if (p->state == PROCESS_STOPPING || p->state == PROCESS_STOPPED)
		return;
	bool runs = p->child.pid > 0 && (p->state == PROCESS_STARTING || p->state == PROCESS_READY);
	loop_timer_stop(&p->timer);
	p->state = runs ? PROCESS_STOPPING : PROCESS_STOPPED;
	if (!runs)
		return;
	(void)kill(p->child.pid, SIGTERM);
	loop_timer_start(p->loop, &p->timer, STOP_GRACE_US, on_grace_over);
}

void process_start_stopped(struct process *p)
{
	p->start_again = p->state == PROCESS_STOPPING;
	p->restarts = 0;
	p->backoff_us = 0;
	if (p->state == PROCESS_STOPPED)
		process_start(p);
}

void process_forget(struct process *p)
{
	loop_timer_stop(&p->timer);
	close_ready_pipe(p);
	child_forget(&p->child);
}
