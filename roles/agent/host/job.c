/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The agent's child jobs, see job.h. A job is done when its process exits. The pipes may stay open
 * after that: a plugin can leave a daemon behind, which inherits them.
 */
#include "roles/agent/host/job.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>

#include "net/base/file.h"

#define PIECE_BYTES 4096
#define ERROR_BYTES_MAX PIECE_BYTES
#define PIPE_PIECES_MAX 256              /* more than a pipe holds, and a daemon may go on writing */

struct host_job {
	struct job_spec spec;            /* without argv and input */
	struct child child;
	struct loop_timer timeout;
	struct loop_fd *out_watch, *err_watch;
	int out_fd, err_fd;
	struct buf out, err;
	bool late;
};

static void job_free(struct host_job *j)
{
	child_forget(&j->child);
	loop_timer_stop(&j->timeout);
	loop_fd_free(j->out_watch);
	loop_fd_free(j->err_watch);
	if (j->out_fd >= 0)
		(void)close(j->out_fd);
	if (j->err_fd >= 0)
		(void)close(j->err_fd);
	buf_fini(&j->out);
	buf_fini(&j->err);
	free(j);
}

/* Also kills the programs that it has started: a script may hang in one of them. */
static void kill_all(const struct host_job *j)
{
	if (j->child.pid <= 0)
		return;
	(void)kill(j->child.pid, SIGKILL);
	(void)kill(-j->child.pid, SIGKILL);
}

void job_cancel(struct host_job *j)
{
	if (!j)
		return;
	kill_all(j);
	job_free(j);
}

static void finish(struct host_job *j, int status)
{
	struct err e = { 0 };
	while (j->err.len > 0 && j->err.data[j->err.len - 1] == '\n')
		j->err.len--;
	if (j->late)
		(void)err_set(&e, E_TIMEOUT, "%s took longer than %lld minutes", j->spec.what, (long long)(j->spec.timeout_us / MINUTE));
	else if (status != 0 && j->err.len == 0)
		(void)err_set(&e, E_IO, "the process for %s died (wait status %d)", j->spec.what, status);
	else if (status != 0)
		(void)err_set(&e, E_NOTFOUND, STR_FMT, STR_ARG(str_trim(buf_view(&j->err))));
	loop_timer_stop(&j->timeout);
	j->spec.done(j->spec.arg, buf_view(&j->out), &e);
	job_free(j);
}

static void on_timeout(struct loop_timer *timer)
{
	struct host_job *j = container_of(timer, struct host_job, timeout);
	j->late = true;
	kill_all(j);
}

/* Reads one piece and keeps what fits. Returns false if there was none; stops watching at EOF. */
static bool take(int fd, struct buf *into, struct loop_fd **watch)
{
	char piece[PIECE_BYTES];
	ssize_t n = *watch ? read(fd, piece, sizeof(piece)) : 0;
	if (n > 0)
		(void)buf_append(into, piece, MIN((size_t)n, into->max - into->len));
	else if (n == 0 || errno != EAGAIN)
		loop_fd_free(MOVE(*watch));
	return n > 0;
}

static bool take_out(struct host_job *j)
{
	bool some = take(j->out_fd, &j->out, &j->out_watch);
	if (some && j->spec.printed)
		j->spec.printed(j->spec.arg, &j->out);
	return some;
}

static bool take_err(struct host_job *j) { return take(j->err_fd, &j->err, &j->err_watch); }

static void on_out(struct loop_fd *w, int events UNUSED) { (void)take_out(loop_fd_arg(w)); }
static void on_err(struct loop_fd *w, int events UNUSED) { (void)take_err(loop_fd_arg(w)); }

static void on_exit_of_child(struct child *c, int status)
{
	struct host_job *j = container_of(c, struct host_job, child);
	for (int i = 0; i < PIPE_PIECES_MAX && take_out(j); i++)
		continue;
	(void)take_err(j);                       /* one piece fills the buffer */
	finish(j, status);
}

/* Returns a rewound memfd with the input, or -1 if the input is empty or on error (sets e). */
static int input_file(struct str input, struct err *e)
{
	if (input.len == 0)
		return -1;
	AUTO_FD int fd = memfd_create("dcos-job", MFD_CLOEXEC);
	if (fd < 0 || file_write_all(fd, input) != 0 || lseek(fd, 0, SEEK_SET) != 0) {
		(void)err_sys(e, "prepare the input of a process");
		return -1;
	}
	return MOVE_FD(fd);
}

static int start(struct loop *l, struct host_job *j, const struct job_spec *s, struct err *e)
{
	struct child_spec spec = CHILD_SPEC_INIT;
	int out[2], err[2];
	if (pipe2(out, O_CLOEXEC | O_NONBLOCK) != 0)
		return err_sys(e, "open a pipe");
	j->out_fd = out[0];
	AUTO_FD int out_end = out[1];
	if (pipe2(err, O_CLOEXEC | O_NONBLOCK) != 0)
		return err_sys(e, "open a pipe");
	j->err_fd = err[0];
	AUTO_FD int err_end = err[1];
	AUTO_FD int in = input_file(s->input, e);
	if (e->code != 0)
		return e->code;
	spec.path = s->path;
	spec.argv = s->argv;
	spec.stdin_fd = in;
	spec.stdout_fd = out_end;
	spec.stderr_fd = err_end;
	spec.pdeathsig = SIGKILL;
	spec.new_session = true;                 /* for kill_all */
	return child_start(l, &j->child, &spec, on_exit_of_child, e);
}

struct host_job *job_start(struct loop *l, const struct job_spec *s, struct err *e)
{
	assert(s->argv && s->what && s->done && s->timeout_us > 0);
	struct host_job *j = xcalloc(1, sizeof(*j));
	*j = (struct host_job){ .spec = *s, .out_fd = -1, .err_fd = -1, .out = { .max = s->output_max }, .err = { .max = ERROR_BYTES_MAX } };
	if (start(l, j, s, e) != 0) {
		job_free(j);
		return NULL;
	}
	j->out_watch = loop_fd_new(l, j->out_fd, LOOP_READ, on_out, j);
	j->err_watch = loop_fd_new(l, j->err_fd, LOOP_READ, on_err, j);
	loop_timer_start(l, &j->timeout, s->timeout_us, on_timeout);
	return j;
}

char *job_last_line(struct buf *out)
{
	ssize_t end = str_rfind(buf_view(out), '\n');
	if (end < 0)
		return NULL;
	struct str lines = str_head(buf_view(out), (size_t)end);
	char *last = str_dup(str_from(lines, (size_t)(str_rfind(lines, '\n') + 1)));
	buf_drop(out, (size_t)end + 1);
	return last;
}
