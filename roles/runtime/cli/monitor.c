/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The monitor of a local container: logs its output, records its exit and cleans up. In the
 * foreground the command itself is the monitor and also prints the output; otherwise it forks one.
 */
#include "roles/runtime/cli/container_cli.h"
#include "roles/runtime/cli/log_entry.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/wait.h>

#include "net/base/time.h"
#include "net/loop/loop.h"
#include "net/protobuf/pb_util.h"
#include "roles/runtime/container/limits.h"
#include "roles/runtime/supervisor/log_file.h"
#include "roles/runtime/supervisor/recipients.h"
#include "roles/runtime/cli/attend.h"

#define LOG_MAX_BYTES (100 * MIB)        /* per file; one rotated file is kept */
#define PART_MAX (16 * KIB)              /* longest log line, as in Docker */
#define EMPTY_US (10 * SEC)
#define LOOK_MS 5

struct monitor {
	struct local_container *c;
	int told_fd;                     /* gets the start error, closed once the program runs; -1: none */
	bool removes;                    /* decided at the exit */
	struct cgroup_host cgroups;
	const char *cgroup;
	struct container_seed seed;
	struct log_file log;
	struct buf lines;                /* entries to be written to the log */
	struct buf part[2];              /* incomplete last line of stdout and stderr */
};

static void write_entries(struct monitor *m, bool err, struct str text)
{
	char now[32];
	time_iso(time_unix_us(), now);
	buf_reset(&m->lines);
	while (text.len > 0) {
		ssize_t end = str_find(text, '\n');
		size_t len = end < 0 ? text.len : (size_t)end + 1;
		log_entry_write(&m->lines, err, str_head(text, len), now);
		text = str_from(text, len);
	}
	log_file_write(&m->log, buf_view(&m->lines));
}

/* Logs output by whole lines, buffering incomplete ones up to PART_MAX. */
static void keep(void *arg, bool err, struct str text)
{
	struct monitor *m = arg;
	struct buf *part = &m->part[err];
	size_t whole = (size_t)(str_rfind(text, '\n') + 1);
	if (part->len > 0 && whole > 0) {
		(void)buf_append(part, text.p, whole);
		write_entries(m, err, buf_view(part));
		buf_reset(part);
	} else if (whole > 0) {
		write_entries(m, err, str_head(text, whole));
	}
	(void)buf_append(part, text.p + whole, text.len - whole);
	if (part->len < PART_MAX)
		return;
	write_entries(m, err, buf_view(part));
	buf_reset(part);
}

static void tell(struct monitor *m, const char *what)
{
	if (m->told_fd < 0)
		return;
	(void)!write(m->told_fd, what, strlen(what));        /* short enough to fit the pipe */
	(void)close(MOVE_FD(m->told_fd));
}

static void on_runs(void *arg)
{
	struct monitor *m = arg;
	struct err e = { 0 };
	tell(m, local_write(m->c, &e) == 0 ? "" : e.text);
	malloc_keep_pages(false);
}

static int begin(struct monitor *m, struct err *e)
{
	dcos_StandaloneContainer *row = &m->c->row;
	const struct container_join nowhere = { .pid_fd = -1, .host = row->spec->host_namespaces };
	AUTO_BUF struct buf spec = BUF_INIT;
	struct err slow = { 0 };                 /* a failure only slows the start */
	int rc = cgroup_detect("/proc/self/mountinfo", &m->cgroups, e);
	if (rc == 0 && !cstr_eq(getenv("DCOS_CGROUPS_FAVOR_MOVES"), "false"))
		(void)cgroup_favor_moves(&m->cgroups, &slow);
	if (rc == 0)
		rc = local_join(m->c, e);
	if (rc == 0)
		rc = cgroup_create(&m->cgroups, m->cgroup, e);
	if (rc == 0 && row->spec->mem_bytes > 0)
		rc = cgroup_limit_memory(&m->cgroups, m->cgroup, row->spec->mem_bytes, e);
	if (rc == 0 && row->spec->cpus_milli > 0)
		rc = cgroup_limit_cpu(&m->cgroups, m->cgroup, row->spec->cpus_milli, true, false, e);
	if (rc == 0)
		rc = pb_write(dcos_ContainerSpec_fields, row->spec, &spec, e);
	if (rc == 0)
		rc = container_seed(&m->cgroups, m->cgroup, &nowhere, &m->seed, e);
	if (rc == 0)
		rc = limits_set(&m->cgroups, m->cgroup, m->seed.pid, row->spec, e);
	if (rc != 0)
		return rc;
	row->has_pid = row->has_started_us = true;
	row->pid = m->seed.pid;
	row->started_us = time_unix_us();
	row->has_finished_us = row->has_exit_code = row->has_out_of_memory = false;
	row->error = NULL;
	return container_run(&m->seed, buf_view(&spec), e);
}

/* Returns the container's directory with a flock, or -1. While a restart holds it, --rm does not apply. */
static int lock_dir(const struct local_container *c, int how)
{
	AUTO_FD int fd = open(c->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return fd >= 0 && flock(fd, how) == 0 ? MOVE_FD(fd) : -1;
}

static bool awaits_restart(const struct local_container *c)
{
	AUTO_FD int fd = lock_dir(c, LOCK_EX | LOCK_NB);
	return fd < 0;
}

/* Records the exit and cleans up. error: why the container did not start, or NULL. */
static void finish(struct monitor *m, int code, const char *error)
{
	dcos_StandaloneContainer *row = &m->c->row;
	struct err e = { 0 };
	row->has_pid = false;
	row->has_finished_us = row->has_exit_code = row->has_out_of_memory = true;
	row->finished_us = time_unix_us();
	row->exit_code = code;
	row->out_of_memory = cgroup_oom_kills(&m->cgroups, m->cgroup) > 0;
	row->error = error ? arena_strdup(&m->c->arena, error) : NULL;
	m->removes = row->remove && !awaits_restart(m->c);
	if (!m->removes && (cgroup_destroy(&m->cgroups, m->cgroup, EMPTY_US, &e) != 0 || local_write(m->c, &e) != 0))
		(void)fprintf(stderr, "dcos-node container: %s\n", e.text);
	local_leave(m->c);
	tell(m, error ? error : "");
}

/* Removes the cgroup and directory of a container created with --rm. */
static void remove_rest(const void *arg)
{
	const struct monitor *m = arg;
	struct err nobody_listens = { 0 };
	(void)cgroup_destroy(&m->cgroups, m->cgroup, EMPTY_US, &nobody_listens);
	(void)local_remove(m->c, &nobody_listens);
}

/* ---- restart policy ---- */

#define AGAIN_MIN_US (100 * 1000)        /* first restart delay; doubles each time */
#define AGAIN_MAX_US MINUTE
#define GOOD_RUN_US (10 * SEC)           /* a run this long resets the delay, as in Docker */

static int stopped_file(const struct local_container *c, int flags)
{
	AUTO_FREE char *path = xasprintf("%s/stopped", c->dir);
	return open(path, flags | O_CLOEXEC, 0600);
}

/* Whether the user has stopped the container, which suppresses restarts. */
static bool is_stopped(const struct local_container *c)
{
	AUTO_FD int fd = stopped_file(c, O_RDONLY);
	return fd >= 0;
}

static bool runs_again(struct local_container *c, int code, int64_t *wait_us)
{
	dcos_StandaloneContainer *row = &c->row;
	bool wanted = row->restart && (strcmp(row->restart, "on-failure") != 0 || (code != 0 && (!row->restart_max || row->restarts < row->restart_max)));
	if (!wanted || is_stopped(c))
		return false;
	*wait_us = row->finished_us - row->started_us >= GOOD_RUN_US ? AGAIN_MIN_US : MIN(2 * *wait_us, AGAIN_MAX_US);
	for (int64_t until = time_now_us() + *wait_us; time_now_us() < until && !is_stopped(c); )
		(void)poll(NULL, 0, LOOK_MS);
	row->has_restarts = true;
	row->restarts++;
	return !is_stopped(c);
}

/* ---- main loop ---- */

static int run_once(struct monitor *m, bool here, struct err *e)
{
	struct local_container *c = m->c;
	struct attended a = { .seed = &m->seed, .here = here, .takes_input = c->row.spec->takes_input, .is_terminal = c->row.spec->tty != NULL,
			      .below_init = c->row.spec->init, .wrote = keep, .runs = on_runs, .arg = m, .report = BUF_INIT };
	int code = EXIT_NOT_MADE;
	m->seed = (struct container_seed){ .pid = 0 };
	*e = (struct err){ 0 };
	if (begin(m, e) == 0) {
		attend(&a);
		code = attend_exit_code(&a);
		if (a.report.len > 0)
			(void)err_set(e, E_IO, "%s", buf_cstr(&a.report));
	} else if (m->seed.pid > 0) {
		(void)kill(m->seed.pid, SIGKILL);
		(void)waitpid(m->seed.pid, NULL, 0);
	}
	for (int i = 0; i < 2; i++) {
		write_entries(m, i == 1, buf_view(&m->part[i]));
		buf_reset(&m->part[i]);
	}
	finish(m, code, e->code != 0 ? e->text : NULL);
	buf_fini(&a.report);
	return code;
}

static int monitor(struct local_container *c, bool here, int told_fd, struct err *e)
{
	struct monitor m = { .c = c, .told_fd = told_fd, .cgroup = local_cgroup(&c->arena, c->row.id), .lines = BUF_INIT,
			     .part = { BUF_INIT, BUF_INIT } };
	int64_t wait_us = AGAIN_MIN_US / 2;
	AUTO_FD int lock = -1;
	AUTO_FD int dir_fd = open(c->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int code = EXIT_NOT_MADE, rc = dir_fd < 0 ? err_sys(e, "open '%s'", c->dir) : local_lock(c, &lock, e);
	if (rc == 0)
		rc = log_file_open(&m.log, dir_fd, "log", LOG_MAX_BYTES, 1, e);
	if (rc != 0) {
		tell(&m, e->text);
		return code;
	}
	(void)unlinkat(dir_fd, "stopped", 0);    /* usually does not exist */
	code = run_once(&m, here, e);
	bool started = e->code == 0;
	while (started && runs_again(c, code, &wait_us))
		code = run_once(&m, here, e);
	log_file_close(&m.log);
	buf_fini(&m.lines);
	buf_fini(&m.part[0]);
	buf_fini(&m.part[1]);
	local_unlock(MOVE_FD(lock), code);
	if (m.removes) {
		local_hide(c);
		child_leave_behind(remove_rest, &m);
	}
	return code;
}

int local_run(struct local_container *c, struct err *e) { return monitor(c, true, -1, e); }

/* Runs the monitor as a daemon, detached from the terminal's session and descriptors. */
[[noreturn]] static void leave(struct local_container *c, int told_fd)
{
	struct err e = { 0 };
	int null_fd = open("/dev/null", O_RDWR | O_CLOEXEC);
	(void)setsid();
	(void)chdir("/");
	for (int fd = 0; fd < 3; fd++)
		(void)dup2(null_fd, fd);
	_exit(monitor(c, false, told_fd, &e));
}

int local_start(struct local_container *c, struct err *e)
{
	int told[2];
	char why[sizeof(e->text)];
	if (pipe2(told, O_CLOEXEC) != 0)
		return err_sys(e, "open a pipe");
	pid_t pid = fork();
	if (pid == 0) {
		(void)close(told[0]);
		leave(c, told[1]);
	}
	int rc = pid < 0 ? err_sys(e, "start the container's monitor") : 0;
	(void)close(told[1]);
	ssize_t n = rc == 0 ? read(told[0], why, sizeof(why) - 1) : 0;
	(void)close(told[0]);
	return n > 0 ? err_set(e, E_IO, "%.*s", (int)n, why) : rc;
}

/* ---- stopping ---- */

pid_t local_program(const struct local_container *c)
{
	if (!c->running || !c->row.has_pid)
		return 0;
	return c->row.spec->init ? recipients_below_init(c->row.pid) : c->row.pid;
}

static bool ends(const struct local_container *c, int64_t until_us)
{
	for (;;) {
		if (!local_runs(c))
			return true;
		if (time_now_us() >= until_us)
			return false;
		(void)poll(NULL, 0, LOOK_MS);
	}
}

int local_stop(struct local_container *c, int signo, int64_t grace_us, struct err *e)
{
	struct cgroup_host h;
	if (!c->running)
		return 0;
	AUTO_FD int stopped = stopped_file(c, O_WRONLY | O_CREAT);       /* suppresses the restart policy */
	if (c->row.has_pid && kill(local_program(c), signo) != 0 && errno != ESRCH)
		return err_sys(e, "send signal %d to container '%s'", signo, c->row.name);
	if (ends(c, time_now_us() + grace_us))
		return 0;
	int rc = cgroup_detect("/proc/self/mountinfo", &h, e);
	if (rc == 0)
		cgroup_kill(&h, local_cgroup(&c->arena, c->row.id));
	return rc != 0 || ends(c, time_now_us() + EMPTY_US)
		       ? rc
		       : err_set(e, E_TIMEOUT,
				 "processes of container '%s' do not exit after SIGKILL",
				 c->row.name);
}

int local_restart(struct local_container *c, int signo, int64_t grace_us, struct err *e)
{
	int held = lock_dir(c, LOCK_SH);
	if (held < 0)
		return err_sys(e, "lock '%s'", c->dir);
	int rc = local_stop(c, signo, grace_us, e);
	(void)close(held);                       /* or the new monitor would inherit it */
	return rc != 0 ? rc : local_start(c, e);
}
