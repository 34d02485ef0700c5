/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/copier/tool.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>

#include "net/base/spawn.h"
#include "net/base/file.h"
#include "net/base/read_whole.h"
#include "net/limits.h"

int tool_spawn(const char *const *argv, int in_fd, int out_fd, int log_fd, pid_t *out_pid,
	       struct err *e)
{
	*out_pid =
		spawn_start(&(struct spawn_spec){ .argv = argv, .fds = { in_fd, out_fd, log_fd } });
	if (*out_pid < 0)
		return err_set(e, E_UNSUPPORTED, "cannot run %s: %s; install it on this node",
			       argv[0], strerror(errno));
	return 0;
}

static int await_exit(const char *name, pid_t pid, int log_fd, struct err *e)
{
	AUTO_BUF struct buf said = { .max = MIB };
	if (spawn_wait(pid) == 0)
		return 0;
	(void)lseek(log_fd, 0, SEEK_SET);
	(void)read_whole(log_fd, &said); /* its beginning is enough */
	const char *error = strstr(buf_cstr(&said), "ERROR: ");
	const char *text = error ? error : buf_cstr(&said);
	return err_set(e, E_IO, "%s has failed: %.*s", name, (int)strcspn(text, "\n"), text);
}

int tool_run(const char *const *argv, struct err *e)
{
	AUTO_FD int log_fd = memfd_create(argv[0], MFD_CLOEXEC);
	pid_t pid;
	if (log_fd < 0)
		return err_sys(e, "start %s", argv[0]);
	return tool_spawn(argv, -1, log_fd, log_fd, &pid, e) != 0
		       ? e->code
		       : await_exit(argv[0], pid, log_fd, e);
}

static int drain(int fd, struct copier_channel *c, struct err *e)
{
	AUTO_FREE char *chunk = xmalloc(LIMIT_VOLUME_PIECE_BYTES);
	int rc = 0;
	for (ssize_t n; rc == 0 && (n = read(fd, chunk, LIMIT_VOLUME_PIECE_BYTES)) != 0;)
		rc = n < 0 ? err_sys(e, "read from a program")
			   : channel_write(c, str_n(chunk, (size_t)n), e);
	return rc;
}

static int feed(int fd, struct copier_channel *c, struct err *e)
{
	struct str piece;
	int rc;
	while ((rc = channel_read(c, &piece, e)) == 0 && piece.len > 0)
		if (file_write_all(fd, piece) != 0)
			return err_sys(e, "write to a program");
	return rc;
}

static int run_piped(const char *const *argv, bool feeds, struct copier_channel *c, struct err *e)
{
	AUTO_FD int log_fd = memfd_create(argv[0], MFD_CLOEXEC);
	int ends[2];
	pid_t pid;
	if (log_fd < 0 || pipe2(ends, O_CLOEXEC) != 0)
		return err_sys(e, "start %s", argv[0]);
	AUTO_FD int ours = ends[feeds], theirs = ends[!feeds];
	(void)fcntl(ours, F_SETPIPE_SZ, LIMIT_VOLUME_PIECE_BYTES); /* only for speed */
	if (tool_spawn(argv, feeds ? theirs : -1, feeds ? log_fd : theirs, log_fd, &pid, e) != 0)
		return e->code;
	(void)close(MOVE_FD(theirs));
	const int rc = feeds ? feed(ours, c, e) : drain(ours, c, e);
	(void)close(MOVE_FD(ours));
	return await_exit(argv[0], pid, log_fd, e) != 0 ? e->code : rc;
}

int tool_to_channel(const char *const *argv, struct copier_channel *c, struct err *e)
{
	return run_piped(argv, false, c, e);
}

int tool_from_channel(const char *const *argv, struct copier_channel *c, struct err *e)
{
	return run_piped(argv, true, c, e);
}
