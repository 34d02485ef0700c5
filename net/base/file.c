/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/file.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <poll.h>
#include <pwd.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "net/base/buf.h"
#include "net/base/read_whole.h"

#define REMOVE_ROUNDS 1000

int file_write_all(int fd, struct str bytes)
{
	while (bytes.len > 0) {
		ssize_t n = write(fd, bytes.p, bytes.len);
		if (n >= 0)
			bytes = str_from(bytes, (size_t)n);
		else if (errno == EAGAIN)
			(void)poll(&(struct pollfd){ .fd = fd, .events = POLLOUT }, 1, -1);
		else if (errno != EINTR)
			return -1;
	}
	return 0;
}

int file_sync_parent(const char *path)
{
	ssize_t slash = str_rfind(str_of(path), '/');
	AUTO_FREE char *dir = slash < 0 ? xstrdup(".") : str_dup(str_head(str_of(path), (size_t)slash + 1));
	AUTO_FD int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return fd < 0 ? -1 : fsync(fd);
}

/* The temporary file's name contains the PID, so that concurrent writers do not interfere. */
int file_write(const char *path, int mode, struct str text, struct err *e)
{
	AUTO_FREE char *next = xasprintf("%s.%d.new", path, (int)getpid());
	(void)unlink(next);                      /* left by an interrupted attempt */
	AUTO_FD int fd = open(next, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, mode);
	if (fd < 0)
		return err_sys(e, "create '%s'", next);
	if (fchmod(fd, (mode_t)mode) == 0 && file_write_all(fd, text) == 0 && fsync(fd) == 0 && rename(next, path) == 0 && file_sync_parent(path) == 0)
		return 0;
	err_sys(e, "write '%s'", path);
	(void)unlink(next);
	return e->code;
}

int file_replace(const char *next, const char *path, int mode, struct str text, struct err *e)
{
	AUTO_FD int fd = open(next, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, mode);
	if (fd >= 0 && file_write_all(fd, text) == 0 && rename(next, path) == 0)
		return 0;
	int rc = err_sys(e, "write '%s'", path);
	(void)unlink(next);
	return rc;
}

int file_write_text(const char *path, int mode, const char *text, struct err *e) { return file_write(path, mode, str_of(text), e); }

int file_read(const char *path, char **out, struct err *e)
{
	AUTO_BUF struct buf b = { .max = FILE_READ_MAX };
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	if (read_whole(fd, &b) != 0)
		return errno == EFBIG ? err_set(e, E_TOOBIG, "'%s' is larger than 1 MiB", path)
				      : err_sys(e, "read '%s'", path);
	(void)buf_cstr(&b);
	*out = b.len > 0 ? buf_take(&b) : xstrdup("");
	return 0;
}

/* Write "DIRECTORY/" as mountinfo has it: without links, and with "\040" for a space. */
static bool mount_prefix(const char *path, struct buf *out)
{
	struct stat st;
	if (lstat(path, &st) != 0 || !S_ISDIR(st.st_mode))
		return false;
	AUTO_FREE char *real = realpath(path, NULL);
	for (const char *c = real ? real : path; *c; c++)
		buf_printf(out, strchr(" \t\n\\", *c) ? "\\%03o" : "%c", *c);
	buf_putc(out, '/');
	return true;
}

/* Fail if something is mounted below `path`: it may be a volume. */
static int check_no_mount(const char *path, struct err *e)
{
	AUTO_BUF struct buf prefix = BUF_INIT;
	AUTO_FREE char *text = NULL;
	if (!mount_prefix(path, &prefix))
		return 0;
	int rc = file_read("/proc/self/mountinfo", &text, e);
	for (struct str rest = str_of(text); rc == 0 && rest.p && rest.len > 0;) {
		struct str line = str_cut(&rest, '\n'), at = { NULL, 0 };
		for (int field = 0; field < 5; field++)
			at = str_cut(&line, ' ');
		if (str_starts(at, buf_view(&prefix)))
			return err_set(e, E_BUSY, "something is mounted on '" STR_FMT "'; unmount it before '%s' is removed", STR_ARG(at), path);
	}
	return rc;
}

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *at)
{
	(void)st, (void)type, (void)at;
	return remove(path) == 0 || errno == ENOENT ? 0 : -1;
}

int file_remove_tree(const char *path, struct err *e)
{
	int rc = check_no_mount(path, e);
	/* Retry: the walk fails at an entry that another process has just removed. */
	for (int round = 0; rc == 0 && nftw(path, remove_one, 32, FTW_DEPTH | FTW_PHYS) != 0; round++) {
		if (errno == ENOENT && access(path, F_OK) != 0)
			break;
		if ((errno != ENOENT && errno != ENOTEMPTY) || round == REMOVE_ROUNDS)
			rc = err_sys(e, "remove '%s'", path);
	}
	return rc;
}

char *file_program(const char *name)
{
	const char *path = getenv("PATH");
	if (strchr(name, '/'))
		return access(name, X_OK) == 0 ? xstrdup(name) : NULL;
	for (struct str rest = str_of(path ? path : "/usr/local/bin:/usr/bin:/bin"); rest.p;) {
		struct str dir = str_cut(&rest, ':');
		AUTO_FREE char *file = xasprintf(STR_FMT "/%s", STR_ARG(dir), name);
		if (dir.len > 0 && access(file, X_OK) == 0)
			return MOVE(file);
	}
	return NULL;
}

char *file_home(void)
{
	const char *home = getenv("HOME");
	const struct passwd *user = home && home[0] ? NULL : getpwuid(geteuid());
	if (home && home[0])
		return xstrdup(home);
	return user && user->pw_dir && user->pw_dir[0] ? xstrdup(user->pw_dir) : NULL;
}
