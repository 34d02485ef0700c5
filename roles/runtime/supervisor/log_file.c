/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Log rotation, see log_file.h. The directory belongs to the task and is untrusted: names are
 * relative to it and symlinks are not followed. A rotation links NAME to NAME.1 and then atomically
 * replaces NAME with an empty file, so readers (files_follow.c) can always find their current file
 * under one of these names and its successor under the next lower one.
 */
#include "roles/runtime/supervisor/log_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include "net/base/log.h"
#include "net/limits.h"
#include "roles/node/log_marks.h"

#define NAME_BYTES 64
#define NOTICE_BYTES 160
#define FLAGS (O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC)

static ssize_t last_newline(struct str s) { return str_rfind(s, '\n'); }

size_t log_file_cut(int64_t size, bool in_line, int64_t max_bytes, struct str data, bool *out_full)
{
	size_t room = size < max_bytes ? (size_t)(max_bytes - size) : 0;
	*out_full = false;
	if (max_bytes <= 0 || data.len <= room)
		return data.len;
	*out_full = true;
	ssize_t at = last_newline(str_head(data, room));
	if (at >= 0)
		return (size_t)at + 1;
	if (!in_line && size > 0)
		return 0;
	at = str_find(str_from(data, room), '\n');       /* a single line longer than the limit */
	if (at >= 0)
		return room + (size_t)at + 1;
	*out_full = size + (int64_t)data.len > max_bytes + LIMIT_TASK_LINE_BYTES;
	return data.len;
}

int log_file_open(struct log_file *f, int dir_fd, const char *name, int64_t max_bytes, unsigned files, struct err *e)
{
	struct stat st;
	*f = (struct log_file){ .dir_fd = dir_fd, .fd = openat(dir_fd, name, FLAGS, 0644), .name = name, .max_bytes = max_bytes,
				.files = files, .turn_at = max_bytes };
	if (f->fd < 0 || fstat(f->fd, &st) != 0)
		return err_sys(e, "open '%s' in the sandbox", name);
	f->size = st.st_size;
	return 0;
}

/* ---- rotation ---- */

static void numbered(const struct log_file *f, unsigned n, char out[NAME_BYTES])
{
	(void)snprintf(out, NAME_BYTES, "%s.%u", f->name, n);
}

/* Creates the empty successor of NAME with the same owner. */
static int make_next(const struct log_file *f, const char *next)
{
	struct stat st;
	(void)unlinkat(f->dir_fd, next, 0);      /* left by an interrupted rotation */
	int fd = openat(f->dir_fd, next, FLAGS | O_EXCL, 0644);
	if (fd >= 0 && fstat(f->fd, &st) == 0)
		(void)!fchown(fd, st.st_uid, st.st_gid);     /* without root, we are the owner anyway */
	if (fd >= 0)
		(void)fsetxattr(fd, LOG_MARK_SUCCESSOR, "y", 1, 0);      /* not every file system can */
	return fd;
}

static bool give_numbers(const struct log_file *f)
{
	char from[NAME_BYTES], to[NAME_BYTES];
	for (unsigned n = f->files; n > 1; n--) {
		numbered(f, n - 1, from);
		numbered(f, n, to);
		if (renameat(f->dir_fd, from, f->dir_fd, to) != 0 && errno != ENOENT)
			return false;
	}
	numbered(f, 1, to);
	return f->files == 0 || linkat(f->dir_fd, f->name, f->dir_fd, to, 0) == 0 || errno == ENOENT;
}

static void rotate(struct log_file *f)
{
	char next[NAME_BYTES];
	(void)snprintf(next, sizeof(next), "%s.new", f->name);
	int fd = make_next(f, next);
	if (fd < 0 || !give_numbers(f) || renameat(f->dir_fd, next, f->dir_fd, f->name) != 0) {
		if (fd >= 0)
			(void)close(fd);
		f->turn_at = f->size + f->max_bytes;     /* keep the current file and retry later */
		return;
	}
	(void)close(f->fd);
	f->fd = fd;
	f->size = 0;
	f->turn_at = f->max_bytes;
}

/* ---- writing ---- */

static size_t format_loss(const struct log_file *f, int64_t lost, char out[NOTICE_BYTES])
{
	(void)snprintf(out, NOTICE_BYTES, "%s(%lld bytes of output were lost here: %s)\n",
		       f->in_line ? "\n" : "", (long long)lost, strerror(f->lost_errno));
	return strlen(out);
}

static void say_loss(struct log_file *f)
{
	char line[NOTICE_BYTES];
	size_t len = format_loss(f, f->lost, line);
	ssize_t n = write(f->fd, line, len);
	if (n <= 0)
		return;                  /* still failing */
	f->size += n;
	f->in_line = line[n - 1] != '\n';
	if ((size_t)n == len)
		f->lost = 0;
}

/* Writes the notice over the end of the file, which needs no free space. */
static bool say_loss_in_place(struct log_file *f)
{
	char line[NOTICE_BYTES];
	size_t len = 0, overwritten;
	struct stat st;
	f->in_line = true;
	do {                             /* the notice counts the bytes that it replaces */
		overwritten = len;
		len = format_loss(f, f->lost + (int64_t)overwritten, line);
	} while (len != overwritten);
	return fstat(f->fd, &st) == 0 && st.st_size >= (off_t)len &&
	       fcntl(f->fd, F_SETFL, 0) == 0 &&          /* O_APPEND overrides pwrite's offset */
	       pwrite(f->fd, line, len, st.st_size - (off_t)len) == (ssize_t)len;
}

static void append(struct log_file *f, struct str data)
{
	if (f->lost > 0)
		say_loss(f);
	while (data.len > 0) {
		ssize_t n = f->lost > 0 ? -1 : write(f->fd, data.p, data.len);
		if (n < 0 && f->lost == 0 && errno == EINTR)
			continue;
		if (n < 0) {
			f->lost_errno = f->lost > 0 ? f->lost_errno : errno;
			f->lost += (int64_t)data.len;
			return;
		}
		f->size += n;
		f->in_line = data.p[n - 1] != '\n';
		data = str_from(data, (size_t)n);
	}
}

void log_file_write(struct log_file *f, struct str data)
{
	while (data.len > 0) {
		bool full;
		size_t n = log_file_cut(f->size, f->in_line, f->turn_at, data, &full);
		assert(n <= data.len && (n > 0 || full));        /* the loop makes progress */
		append(f, str_head(data, n));
		if (full)
			rotate(f);
		data = str_from(data, n);
	}
}

void log_file_close(struct log_file *f)
{
	if (f->fd < 0)
		return;
	if (f->lost > 0)
		say_loss(f);
	if (f->lost > 0 && !say_loss_in_place(f))
		LOG(WARN, "output of a task was lost", "file=%s bytes=%lld reason=\"%s\"", f->name,
		    (long long)f->lost, strerror(f->lost_errno));
	(void)close(MOVE_FD(f->fd));
}
