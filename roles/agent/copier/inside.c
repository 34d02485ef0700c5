/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/copier/inside.h"

#include <errno.h>
#include <poll.h>
#include <sched.h>
#include <sys/wait.h>

#include "net/base/time.h"
#include "net/limits.h"
#include "roles/runtime/container/limits.h"
#include "roles/runtime/container/reaper.h"

#define CHUNK_BYTES  (64 * KIB)
#define ERRORS_BYTES 160        /* the end of them, for a message */
#define REAPED_US    (60 * SEC) /* a frozen container thaws sooner */
#define SWEEP_US     (20 * MSEC)
#define EMPTY_US     (10 * SEC)

static int sweep(const struct cgroup_host *host, const char *cgroup, struct err *e)
{
	const int64_t end_us = time_now_us() + REAPED_US;
	while (!cgroup_empty(host, cgroup) && time_now_us() < end_us) {
		reaper_kill_group(host, cgroup);
		(void)usleep(SWEEP_US);
	}
	return cgroup_destroy(host, cgroup, EMPTY_US, e);
}

/* Starts a process that kills what is left of the program, however this one ends. */
static int start_sweeper(const struct cgroup_host *host, const char *cgroup, struct err *e)
{
	int ends[2];
	char nothing;
	pid_t pid = pipe(ends) == 0 ? fork() : -1;
	if (pid != 0) /* the agent kills this process' group */
		return pid < 0 || setpgid(pid, pid) != 0 ? err_sys(e, "start a process") : 0;
	(void)close(ends[1]);
	(void)close(STDIN_FILENO);
	_exit(read(ends[0], &nothing, 1) != 0 || sweep(host, cgroup, e) != 0);
}

int inside_spec(struct arena *a, const volume_Ask *work, dcos_ContainerSpec *out, struct err *e)
{
	if (work->cgroups_count != 1)
		return err_set(e, E_UNSUPPORTED,
			       "an agent without isolation runs nothing in containers");
	return pb_read(a, dcos_ContainerSpec_fields, pb_bytes_view(work->spec), out, e);
}

static void note_errors(struct inside_program *p, size_t len)
{
	buf_append(&p->errors, p->chunk, len);
	buf_drop(&p->errors, p->errors.len - MIN(p->errors.len, (size_t)ERRORS_BYTES));
}

static int take_input(struct inside_program *p, struct err *e)
{
	const ssize_t n = container_report(p->seed.report_fd, p->chunk, CHUNK_BYTES, &p->input);
	return p->input >= 0 ? 0
			     : err_set(e, E_IO, "cannot start a program in the container: %.*s",
				       (int)MAX(n, (ssize_t)0), p->chunk);
}

static struct inside_program new_program(void)
{
	return (struct inside_program){ .input = -1,
					.errors = BUF_INIT,
					.chunk = xmalloc(CHUNK_BYTES) };
}

static int run(struct inside_program *p, const dcos_ContainerSpec *spec, struct err *e)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	if (pb_write(dcos_ContainerSpec_fields, spec, &bytes, e) != 0 ||
	    container_run(&p->seed, buf_view(&bytes), e) != 0)
		return e->code;
	return spec->takes_input ? take_input(p, e) : 0;
}

int inside_start(struct inside_program *p, const volume_Ask *work, const dcos_ContainerSpec *spec,
		 struct err *e)
{
	AUTO_FREE char *cgroup = xasprintf("%s/mesos/dump-%s", work->cgroups[0], work->session);
	struct cgroup_host host;
	struct container_join join = { .pid_fd = -1,
				       .host = spec->host_namespaces,
				       .session = true };
	*p = new_program();
	if (cgroup_detect("/proc/self/mountinfo", &host, e) != 0 ||
	    container_join_open(&host, cgroup, work->first_pid, &join, e) != 0 ||
	    start_sweeper(&host, cgroup, e) != 0 || cgroup_create(&host, cgroup, e) != 0 ||
	    container_seed(&host, cgroup, &join, &p->seed, e) != 0)
		return e->code = E_IO; /* E_NOTFOUND would mean that there is nothing to run */
	return run(p, spec, e);
}

int inside_seal(const dcos_ContainerSpec *spec, struct cgroup_host *out, struct err *e)
{
	if (unshare(CLONE_NEWNET) != 0)
		return err_sys(e, "create a network namespace");
	if (cgroup_detect("/proc/self/mountinfo", out, e) != 0 ||
	    start_sweeper(out, spec->cgroup, e) != 0 || cgroup_create(out, spec->cgroup, e) != 0 ||
	    cgroup_limit_memory(out, spec->cgroup, spec->mem_bytes, e) != 0)
		return e->code;
	return limits_set(out, spec->cgroup, 0, spec, e); /* only limits of I/O need a process */
}

int inside_start_sealed(struct inside_program *p, const struct cgroup_host *host,
			const dcos_ContainerSpec *spec, struct err *e)
{
	const struct container_join alone = { .pid_fd = -1 };
	*p = new_program();
	return container_seed(host, spec->cgroup, &alone, &p->seed, e) != 0 ? e->code
									    : run(p, spec, e);
}

/* The output ends when the program has closed it, its errors and the report of its start. */
int inside_read(struct inside_program *p, int64_t patience_us, struct str *out, struct err *e)
{
	int *const sources[] = { &p->seed.output_fds[0], &p->seed.output_fds[1],
				 &p->seed.report_fd };
	const int64_t end_us = time_now_us() + patience_us;
	*out = STR("");
	while (out->len == 0 && (*sources[0] >= 0 || *sources[1] >= 0 || *sources[2] >= 0)) {
		struct pollfd fds[ARRAY_LEN(sources)];
		for (size_t i = 0; i < ARRAY_LEN(fds); i++)
			fds[i] = (struct pollfd){ .fd = *sources[i], .events = POLLIN };
		const int wait_ms = (int)((end_us - time_now_us()) / MSEC);
		const int ready = wait_ms > 0 ? poll(fds, ARRAY_LEN(fds), wait_ms) : 0;
		if (ready < 0 && errno == EINTR)
			continue;
		if (ready <= 0)
			return err_set(e, E_TIMEOUT,
				       "the command has printed nothing for %d minutes",
				       (int)(patience_us / MINUTE));
		size_t at = 0;
		while (!fds[at].revents)
			at++;
		const ssize_t n = read(fds[at].fd, p->chunk, CHUNK_BYTES);
		if (n < 0)
			return err_sys(e, "read the command's output");
		if (n == 0)
			(void)close(MOVE_FD(*sources[at]));
		else if (at > 0)
			note_errors(p, (size_t)n);
		else
			*out = str_n(p->chunk, (size_t)n);
	}
	return 0;
}

int inside_wait(struct inside_program *p, struct err *e)
{
	int status = -1;
	if (waitpid(p->seed.pid, &status, 0) == p->seed.pid && status == 0)
		return 0;
	struct str said = str_trim(buf_view(&p->errors));
	said.len -= str_ends(said, STR("\n"));
	return err_set(e, E_IO, "the command ended with status %d: " STR_FMT,
		       WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status),
		       STR_ARG(said));
}

int inside_finish(struct inside_program *p, int64_t patience_us, struct buf *out, struct err *e)
{
	for (struct str piece = STR("?"); piece.len > 0;) {
		if (inside_read(p, patience_us, &piece, e) != 0)
			return e->code;
		if (out->len + piece.len > LIMIT_VOLUME_PIECE_BYTES)
			return err_set(e, E_TOOBIG, "the database's answer is too long");
		buf_str(out, piece);
	}
	return inside_wait(p, e);
}

void inside_close(struct inside_program *p)
{
	buf_fini(&p->errors);
	free(MOVE(p->chunk));
}
