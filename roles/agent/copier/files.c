/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A session of small steps on the files below one directory: a backup store, a history that is
 * fetched from off site, or PostgreSQL's data directory in a volume. A console is the latter with
 * psql. Each exchange is one volume.Ask.Step. An error ends the session.
 */
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "net/base/file.h"
#include "net/limits.h"
#include "roles/agent/copier/copier.h"
#include "roles/agent/copier/postgres.h"
#include "roles/agent/copier/restic_log.h"
#include "roles/trees/room.h"
#include "roles/agent/copier/data_dir.h"
#include "roles/node/node.h"

struct upload_outcome {
	struct err err;
	struct log_round round;
};

struct file_session {
	const volume_Ask *work;
	int root;
	struct inside_program *psql; /* NULL: this is no console */
	pid_t uploader;              /* 0: none */
	int upload_outcome;          /* a pipe on which it reports a struct upload_outcome */
	struct log_round round;
	struct buf data; /* of the coming answer */
	volume_Piece answer;
	protect_Position end;
	struct err warning;
};

static bool is_executable(int root, const char *path)
{
	AUTO_FD int fd = -1;
	struct stat st;
	return data_dir_file(root, path, O_RDONLY, &fd, &(struct err){ 0 }) == 0 &&
	       fstat(fd, &st) == 0 && (st.st_mode & S_IXUSR);
}

static int step_read(struct file_session *s, const volume_Ask *ask, struct err *e)
{
	const size_t most =
		(size_t)MIN(MAX(ask->bytes, (int64_t)1), (int64_t)LIMIT_VOLUME_PIECE_BYTES);
	const int rc = data_dir_read(s->root, ask->path, ask->offset, most, &s->data, e);
	s->answer.absent = rc == E_NOTFOUND;
	s->answer.executable = ask->offset == 0 && is_executable(s->root, ask->path);
	return s->answer.absent ? 0 : rc;
}

/* Zeros at the file's end become a hole. PostgreSQL fills a segment with them at each base backup. */
static int write_at(int fd, struct str bytes, int64_t offset, const char *path, struct err *e)
{
	const int64_t size = lseek(fd, 0, SEEK_END), end = offset + (int64_t)bytes.len;
	while (bytes.len > 0 && offset + (int64_t)bytes.len > size && bytes.p[bytes.len - 1] == 0)
		bytes.len--;
	if (size < 0 || lseek(fd, offset, SEEK_SET) < 0 || file_write_all(fd, bytes) != 0 ||
	    (offset + (int64_t)bytes.len < end && ftruncate(fd, end) != 0))
		return err_sys(e, "write '%s'", path);
	return 0;
}

static int step_write(struct file_session *s, const volume_Ask *ask, struct err *e)
{
	const struct str bytes = pb_bytes_view(ask->data);
	AUTO_FD int fd = -1;
	if (room_check(s->root, (int64_t)bytes.len, e) != 0 ||
	    data_dir_file(s->root, ask->path, O_WRONLY | O_CREAT, &fd, e) != 0 ||
	    write_at(fd, bytes, ask->offset, ask->path, e) != 0)
		return e->code;
	return ask->last && fdatasync(fd) != 0 ? err_sys(e, "write '%s'", ask->path) : 0;
}

static int step_take(struct file_session *s, const volume_Ask *ask, struct err *e)
{
	AUTO_FREE char *chunk = xmalloc(LIMIT_VOLUME_PIECE_BYTES);
	AUTO_FD int dir = open(ask->store ? ask->store : "", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	AUTO_FD int from = -1, to = -1;
	struct err cause = { 0 };
	if (dir < 0)
		return err_sys(e, "open the directory of '%s'", ask->path);
	if (data_dir_file(dir, ask->archive ? ask->archive : "", O_RDONLY, &from, &cause) != 0 &&
	    cause.code != E_NOTFOUND)
		return err_set(e, cause.code, "%s", cause.text);
	const int64_t size = lseek(from, 0, SEEK_END);
	const int64_t end = ask->bytes > 0 ? ask->offset + ask->bytes : size;
	s->answer.absent = from < 0 || size < end;
	if (s->answer.absent)
		return 0;
	if (room_check(s->root, end - ask->offset, e) != 0 ||
	    data_dir_file(s->root, ask->path, O_WRONLY | O_CREAT, &to, e) != 0)
		return e->code;
	for (int64_t at = ask->offset, n; at < end; at += n) {
		n = pread(from, chunk, (size_t)MIN(end - at, (int64_t)LIMIT_VOLUME_PIECE_BYTES),
			  at);
		if (n <= 0)
			return err_sys(e, "read '%s'", ask->archive);
		if (write_at(to, str_n(chunk, (size_t)n), at, ask->path, e) != 0)
			return e->code;
	}
	return 0;
}

static int step_replace(struct file_session *s, const volume_Ask *ask, struct err *e)
{
	AUTO_FD int fd = -1;
	const int rc = data_dir_replace(s->root, ask->path, pb_bytes_view(ask->data), e);
	if (rc != 0 || !ask->executable)
		return rc;
	if (data_dir_file(s->root, ask->path, O_RDONLY, &fd, e) != 0)
		return e->code;
	return fchmod(fd, 0700) != 0 || fsync(fd) != 0 ? err_sys(e, "write '%s'", ask->path) : 0;
}

static int step_remove(struct file_session *s, const volume_Ask *ask, struct err *e)
{
	return data_dir_remove(s->root, ask->path, e);
}

/* Long lists come in pieces, from the byte `offset` on. */
static int step_names(struct file_session *s, const volume_Ask *ask, struct err *e UNUSED)
{
	data_dir_list(s->root, ask->path, SIZE_MAX, &s->data);
	buf_drop(&s->data, MIN(s->data.len, (size_t)ask->offset));
	s->data.len = MIN(s->data.len, (size_t)LIMIT_VOLUME_PIECE_BYTES);
	return 0;
}

static int step_user_files(struct file_session *s, const volume_Ask *ask UNUSED,
			   struct err *e UNUSED)
{
	if (data_dir_user_files(s->root, &s->data) & DATA_DIR_TOO_MANY)
		s->answer.warning = "the list is incomplete";
	return 0;
}

static int step_query(struct file_session *s, const volume_Ask *ask, struct err *e)
{
	if (!s->psql)
		return err_set(e, E_MALFORMED, "only a console takes queries");
	return postgres_console_query(s->psql, pb_bytes_view(ask->data), &s->data, e);
}

static int step_position(struct file_session *s, const volume_Ask *ask UNUSED, struct err *e)
{
	s->answer.position = &s->end;
	return postgres_log_end(s->root, &s->end, e);
}

static int step_cut(struct file_session *s, const volume_Ask *ask, struct err *e)
{
	return postgres_log_cut(s->root, ask, &s->answer.unix_us, e);
}

/* restic takes seconds, during which the log must keep coming. */
static int step_upload(struct file_session *s, const volume_Ask *ask, struct err *e)
{
	int ends[2];
	if (s->uploader != 0 || pipe2(ends, O_CLOEXEC) != 0)
		return err_set(e, E_BUSY, "an upload is in progress");
	s->uploader = fork();
	if (s->uploader == 0) {
		struct upload_outcome outcome = { .round = s->round };
		(void)close(STDIN_FILENO);
		outcome.err.code =
			restic_log_upload(s->work->path, ask, &outcome.round, &outcome.err);
		_exit(file_write_all(ends[1], str_n((const char *)&outcome, sizeof(outcome))) != 0);
	}
	(void)close(ends[1]);
	s->upload_outcome = ends[0];
	return s->uploader < 0 ? err_sys(e, "start a process") : 0;
}

static int step_uploaded(struct file_session *s, const volume_Ask *ask UNUSED, struct err *e UNUSED)
{
	struct pollfd outcome = { .fd = s->upload_outcome, .events = POLLIN };
	s->answer.end = s->uploader != 0 && poll(&outcome, 1, 0) == 1;
	if (!s->answer.end)
		return 0;
	struct upload_outcome told = { 0 };
	if (read(outcome.fd, &told, sizeof(told)) != sizeof(told))
		(void)err_set(&told.err, E_IO, "the process that runs restic has ended early");
	s->warning = told.err;
	s->round = told.round;
	s->answer.warning = s->warning.code != 0 ? s->warning.text : NULL;
	(void)close(outcome.fd);
	(void)waitpid(s->uploader, NULL, 0);
	s->uploader = 0;
	return 0;
}

static int step_forget(struct file_session *s, const volume_Ask *ask, struct err *e UNUSED)
{
	const bool forgotten = restic_log_forget(s->work->path, ask, &s->warning) == 0;
	s->answer.warning = forgotten ? NULL : s->warning.text;
	return 0;
}

/* clang-format off */
static const struct {
	int (*fn)(struct file_session *s, const volume_Ask *ask, struct err *e);
	bool needs_path;
} steps[] = {
	[volume_Ask_Step_READ]     = { step_read,     true },
	[volume_Ask_Step_WRITE]    = { step_write,    true },
	[volume_Ask_Step_REPLACE]  = { step_replace,  true },
	[volume_Ask_Step_REMOVE]   = { step_remove,   true },
	[volume_Ask_Step_NAMES]    = { step_names,    true },
	[volume_Ask_Step_QUERY]    = { step_query,    false },
	[volume_Ask_Step_POSITION] = { step_position, false },
	[volume_Ask_Step_CUT]      = { step_cut,      false },
	[volume_Ask_Step_SEND_OFF] = { step_upload,   true },
	[volume_Ask_Step_SENT]     = { step_uploaded, false },
	[volume_Ask_Step_FORGET]   = { step_forget,   true },
	[volume_Ask_Step_USER_FILES] = { step_user_files, false },
	[volume_Ask_Step_TAKE]     = { step_take,     true },
};
/* clang-format on */
static_assert(ARRAY_LEN(steps) == _volume_Ask_Step_ARRAYSIZE, "a row for each step");

static int take_step(struct copier_channel *c, struct file_session *s, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const volume_Ask *ask = &c->ask;
	if (channel_await(c, e) != 0)
		return e->code;
	if (ask->step >= ARRAY_LEN(steps) || (steps[ask->step].needs_path && !ask->path))
		return err_set(e, E_UNSUPPORTED, "this agent is older than the master; upgrade it");
	buf_fini(&s->data); /* an idle keeper needs no megabyte */
	s->answer = (volume_Piece){ 0 };
	if (steps[ask->step].fn(s, ask, e) != 0)
		return e->code;
	s->answer.data = pb_bytes_put(&a, buf_view(&s->data));
	return channel_answer(c, &s->answer, e);
}

static int serve(struct copier_channel *c, struct file_session *s, const volume_Piece *first,
		 struct err *e)
{
	int rc = channel_answer(c, first, e);
	while (rc == 0)
		rc = take_step(c, s, e);
	buf_fini(&s->data);
	return rc;
}

static int serve_database(struct copier_channel *c, const volume_Ask *work,
			  struct inside_program *psql, struct err *e)
{
	AUTO_FREE char *path = NULL, *owner = NULL;
	AUTO_FD int dir = -1;
	struct stat st;
	if (data_dir_open(work, &path, &dir, e) != 0 ||
	    (psql && postgres_console_start(psql, work, dir, e) != 0))
		return e->code;
	if (fstat(dir, &st) != 0)
		return err_sys(e, "read the data directory");
	owner = xasprintf("%u:%u", (unsigned)st.st_uid, (unsigned)st.st_gid);
	AUTO_FD int log_dir = openat(dir, "pg_wal", O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (log_dir < 0)
		return err_set(e, E_UNSUPPORTED,
			       "the database keeps its log, pg_wal, outside of the volume");
	struct file_session s = { .work = work, .root = dir, .psql = psql, .data = BUF_INIT };
	const volume_Piece first = { .path = work->paths[0],
				     .data_dir = path,
				     .owner = owner,
				     .lists_user_files = true,
				     .takes_shortcuts = true };
	return serve(c, &s, &first, e);
}

int copier_files(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	if (work->paths_count > 0)
		return serve_database(c, work, NULL, e);
	const char *path = work->tag ? work->stage : work->path;
	if (!path || path[0] != '/')
		return err_set(e, E_INVALID, "a backup store needs an absolute path");
	struct err lack = { 0 };
	if (node_mkdirs(path, 0700, e) != 0 || (work->tag && restic_log_fetch(work, &lack, e) != 0))
		return e->code;
	AUTO_FD int root = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (root < 0)
		return err_sys(e, "open '%s'", path);
	struct file_session s = { .work = work, .root = root, .data = BUF_INIT };
	const volume_Piece first = { .path = (char *)path,
				     .warning = lack.code != 0 ? lack.text : NULL };
	return serve(c, &s, &first, e);
}

int copier_console(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_INSIDE struct inside_program psql = { 0 };
	return serve_database(c, work, &psql, e);
}
