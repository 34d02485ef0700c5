/* SPDX-License-Identifier: Apache-2.0 */
/* Each request brings a socket for its answer, so that threads need no lock and a job delays nobody. */
#include "roles/node/keeper.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/base/read_whole.h"
#include "net/sock_pass.h"

#define TEXT_BYTES        1024
#define INHERITED_FDS_MAX 1024
#define WRITE_FLAGS       (O_WRONLY | O_RDWR | O_CREAT | O_TRUNC | O_APPEND)

enum keeper_op { KEEPER_OPEN, KEEPER_RENAME, KEEPER_UNLINK, KEEPER_RUN };

struct keeper_request {
	enum keeper_op op;
	int flags, mode;
	keeper_job *job;
	size_t output_max;
	char text[TEXT_BYTES], to[TEXT_BYTES];
};

/* A job's output follows. */
struct keeper_result {
	int status;
	struct err err;
};

static int keeper_fd = -1;

/* ---- the keeper ---- */

bool keeper_allows(const struct keeper_rights *rights, const char *path, bool write)
{
	const size_t len = strlen(rights->dir);
	const char *below =
		cstr_starts(path, rights->dir) && path[len] == '/' ? path + len + 1 : NULL;
	for (size_t i = 0; i < KEEPER_FILES_MAX && rights->files[i].pattern; i++) {
		const struct keeper_file *f = &rights->files[i];
		const char *name = f->pattern[0] == '/' ? path : below;
		if (name && (f->writable || !write) &&
		    fnmatch(f->pattern, name, FNM_PATHNAME | FNM_PERIOD) == 0)
			return true;
	}
	return false;
}

static int work_on_file(const struct keeper_rights *rights, const struct keeper_request *r)
{
	const int flags = r->flags & WRITE_FLAGS;
	if (r->op == KEEPER_OPEN && keeper_allows(rights, r->text, flags != 0))
		return open(r->text, flags | O_CLOEXEC, r->mode & 0644);
	if (r->op == KEEPER_RENAME && keeper_allows(rights, r->text, true) &&
	    keeper_allows(rights, r->to, true))
		return rename(r->text, r->to);
	if (r->op == KEEPER_UNLINK && keeper_allows(rights, r->text, true))
		return unlink(r->text);
	errno = EACCES;
	return -1;
}

static void serve_file(const struct keeper_rights *rights, const struct keeper_request *r,
		       int answer)
{
	const int result = work_on_file(rights, r), error = result < 0 ? errno : 0;
	AUTO_FD int fd = r->op == KEEPER_OPEN ? result : -1;
	const struct str note = str_n((const char *)&error, sizeof(error));
	if (fd >= 0)
		(void)sock_pass(answer, NULL, fd, note);
	else
		(void)file_write_all(answer, note);
}

/* Ignored, they let the role end first, and leave no zombies of jobs. */
static void set_signals(void (*action)(int))
{
	(void)signal(SIGTERM, action);
	(void)signal(SIGINT, action);
	(void)signal(SIGCHLD, action);
}

static bool is_listed(const struct keeper_rights *rights, keeper_job *job)
{
	for (size_t i = 0; i < KEEPER_JOBS_MAX && job; i++)
		if (rights->jobs[i] == job)
			return true;
	return false;
}

static void serve_job(const struct keeper_rights *rights, const struct keeper_request *r,
		      int answer)
{
	if (!is_listed(rights, r->job) || fork() != 0)
		return;
	struct buf out = { .max = MIN(r->output_max, (size_t)BUF_MAX_DEFAULT) };
	struct keeper_result result = { 0 };
	set_signals(SIG_DFL);
	result.status = r->job(rights->arg, r->text, &out, &result.err);
	if (file_write_all(answer, str_n((const char *)&result, sizeof(result))) == 0)
		(void)file_write_all(answer, buf_view(&out));
	_exit(0);
}

[[noreturn]] static void serve(const struct keeper_rights *rights, int from)
{
	(void)prctl(PR_SET_NAME, "dcos-keeper");
	set_signals(SIG_IGN);
	log_copy_to(-1);
	for (int fd = STDERR_FILENO + 1; fd < INHERITED_FDS_MAX; fd++)
		if (fd != from)
			(void)close(fd);
	for (;;) {
		AUTO_FD int answer = -1;
		struct keeper_request r;
		if (sock_pass_receive(from, &r, sizeof(r), &answer) != sizeof(r))
			_exit(0);
		r.text[TEXT_BYTES - 1] = r.to[TEXT_BYTES - 1] = '\0';
		if (r.op == KEEPER_RUN)
			serve_job(rights, &r, answer);
		else
			serve_file(rights, &r, answer);
	}
}

/* ---- the role ---- */

int keeper_start(const struct keeper_rights *rights, struct err *e)
{
	int pair[2];
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0)
		return err_sys(e, "make a socket for the privileged process");
	AUTO_FD int ours = pair[0];
	AUTO_FD int theirs = pair[1];
	const pid_t pid = fork();
	if (pid < 0)
		return err_sys(e, "start the privileged process");
	if (pid == 0)
		serve(rights, theirs);
	keeper_fd = MOVE_FD(ours);
	return 0;
}

bool keeper_runs(void)
{
	return keeper_fd >= 0;
}

/* Returns the socket on which the answer comes, or -1 with errno. */
static int send_request(struct keeper_request *r, const char *text, const char *to)
{
	int pair[2];
	errno = ENAMETOOLONG;
	if (!str_put(r->text, sizeof(r->text), str_of(text)) ||
	    !str_put(r->to, sizeof(r->to), str_of(to)) ||
	    socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) != 0)
		return -1;
	AUTO_FD int ours = pair[0];
	AUTO_FD int theirs = pair[1];
	if (sock_pass(keeper_fd, NULL, theirs, str_n((const char *)r, sizeof(*r))))
		return MOVE_FD(ours);
	if (errno == EPIPE || errno == ECONNRESET) {
		LOG(ERROR, "the privileged process has ended", "next=\"%s\"",
		    "exiting, to be started again");
		_exit(1);
	}
	return -1;
}

static int ask_about_file(struct keeper_request *r, const char *path, const char *to)
{
	AUTO_FD int answer = send_request(r, path, to);
	int error = EIO, fd = -1;
	if (answer < 0 || sock_pass_receive(answer, &error, sizeof(error), &fd) < 0)
		return -1;
	errno = error != 0 ? error : EMFILE; /* why a descriptor would not have arrived */
	return r->op == KEEPER_OPEN || error != 0 ? fd : 0;
}

int keeper_open(const char *path, int flags, int mode)
{
	if (!keeper_runs())
		return open(path, flags, mode);
	return ask_about_file(
		&(struct keeper_request){ .op = KEEPER_OPEN, .flags = flags, .mode = mode }, path,
		"");
}

int keeper_rename(const char *from, const char *to)
{
	if (!keeper_runs())
		return rename(from, to);
	return ask_about_file(&(struct keeper_request){ .op = KEEPER_RENAME }, from, to);
}

int keeper_unlink(const char *path)
{
	if (!keeper_runs())
		return unlink(path);
	return ask_about_file(&(struct keeper_request){ .op = KEEPER_UNLINK }, path, "");
}

int keeper_read(const char *path, char **out, struct err *e)
{
	if (!keeper_runs() || access(path, R_OK) == 0)
		return file_read(path, out, e);
	AUTO_BUF struct buf text = BUF_INIT;
	AUTO_FD int fd = keeper_open(path, O_RDONLY, 0);
	if (read_whole(fd, &text) != 0)
		return err_sys(e, "read '%s'", path);
	*out = xstrdup(buf_cstr(&text));
	return 0;
}

int keeper_write(const char *path, int mode, struct str text, struct err *e)
{
	if (!keeper_runs())
		return file_write(path, mode, text, e);
	AUTO_FREE char *next = xasprintf("%s.new", path);
	AUTO_FD int fd = keeper_open(next, O_WRONLY | O_CREAT | O_TRUNC, mode);
	if (fd < 0 || file_write_all(fd, text) != 0 || fsync(fd) != 0 ||
	    keeper_rename(next, path) != 0 || file_sync_parent(path) != 0)
		return err_sys(e, "write '%s'", path);
	return 0;
}

int keeper_run(keeper_job *job, void *arg, const char *word, struct buf *out, struct err *e)
{
	if (!keeper_runs())
		return job(arg, word, out, e);
	AUTO_BUF struct buf all = BUF_INIT;
	struct keeper_request r = { .op = KEEPER_RUN, .job = job, .output_max = out->max };
	struct keeper_result result;
	AUTO_FD int answer = send_request(&r, word, "");
	if (read_whole(answer, &all) != 0 || all.len < sizeof(result))
		return err_set(e, E_IO,
			       "the privileged process of this role gave no answer; try again");
	memcpy(&result, all.data, sizeof(result));
	buf_str(out, str_from(buf_view(&all), sizeof(result)));
	return result.status < 0 ? err_set(e, result.status, "%s", result.err.text) : result.status;
}
