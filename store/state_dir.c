/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Prepares the state directory before anything is read: locks it, checks its format and loads the
 * member ID.
 */
#include "store/state_int.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <sys/file.h>

#include "net/limits.h"

#define FORMAT_BYTES 64                  /* bytes read from the files `format` and `member` */

bool store_is_running(const char *dir)
{
	AUTO_FREE char *path = xasprintf("%s/lock", dir);
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	return fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0;
}

static int lock_dir(struct store *s, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/lock", s->dir);
	char pid[32] = "";
	s->lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (s->lock_fd < 0)
		return err_sys(e, "open '%s'", path);
	for (int looks = 0; flock(s->lock_fd, LOCK_EX | LOCK_NB) != 0; looks++) {
		if (errno != EWOULDBLOCK)
			return err_sys(e, "lock '%s'", path);
		if (looks < LIMIT_LOCK_LOOKS) {
			(void)poll(NULL, 0, LIMIT_LOCK_LOOK_MS);
			continue;
		}
		(void)!pread(s->lock_fd, pid, sizeof(pid) - 1, 0);      /* only for the error message */
		pid[strcspn(pid, "\n")] = '\0';
		return err_set(e, E_BUSY, "state directory '%s' is in use by process %s; stop that one first", s->dir,
			       pid[0] ? pid : "(unknown)");
	}
	int n = snprintf(pid, sizeof(pid), "%d\n", (int)getpid());
	if (ftruncate(s->lock_fd, 0) != 0 || pwrite(s->lock_fd, pid, (size_t)n, 0) != n)
		return err_sys(e, "write '%s'", path);
	return 0;
}

int state_write_format(const struct disk *d, const char *dir, unsigned format, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/format", dir);
	char line[FORMAT_BYTES];
	int n = snprintf(line, sizeof(line), "dcos-node state %u\n", format);
	return disk_write_file(d, dir, path, line, (size_t)n, e);
}

/* The file `format` is created first, so a directory with a log but without it is invalid. */
static int check_format(struct store *s, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/format", s->dir);
	AUTO_FREE char *log = xasprintf("%s/log", s->dir);
	AUTO_BUF struct buf text = BUF_INIT;
	unsigned format = 0;
	int rc = disk_read_file(s->disk, path, FORMAT_BYTES, &text, e);
	if (rc == E_NOTFOUND && access(log, F_OK) == 0)
		return err_set(e, E_CORRUPT, "state directory '%s' has no file 'format'; restore it from a backup or use another directory",
			       s->dir);
	s->dir_format = STATE_DIR_FORMAT;
	if (rc == E_NOTFOUND)
		return state_write_format(s->disk, s->dir, STATE_DIR_FORMAT, e);
	if (rc != 0)
		return rc;
	if (sscanf(buf_cstr(&text), "dcos-node state %u", &format) != 1 || format == 0)
		return err_set(e, E_CORRUPT, "'%s' is damaged; restore the state directory from a backup", path);
	if (format > STATE_DIR_FORMAT)
		return err_set(e, E_NEWER, "state directory '%s' was written by a newer dcos-node (format %u, this one reads %d); "
			       "start the newer one", s->dir, format, STATE_DIR_FORMAT);
	s->dir_format = format;
	return 0;
}

/*
 * dir/member holds the ID as 16 hex digits. Older directories without this file belong to member 1.
 */
int state_write_member_id(const struct disk *d, const char *dir, uint64_t id, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/member", dir);
	char line[FORMAT_BYTES];
	int n = snprintf(line, sizeof(line), "%016llx\n", (unsigned long long)id);
	return disk_write_file(d, dir, path, line, (size_t)n, e);
}

static int load_member_id(struct store *s, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/member", s->dir);
	AUTO_FREE char *vote = xasprintf("%s/vote.1", s->dir);
	AUTO_BUF struct buf text = BUF_INIT;
	if (s->member_id != 0)
		return 0;
	int rc = disk_read_file(s->disk, path, FORMAT_BYTES, &text, e);
	if (rc == E_NOTFOUND) {
		s->member_id = access(vote, F_OK) == 0 ? 1 : (rnd_u64(loop_rnd(s->loop)) >> 1) | 1;
		return state_write_member_id(s->disk, s->dir, s->member_id, e);
	}
	unsigned long long id = 0;
	if (rc == 0 && (sscanf(buf_cstr(&text), "%16llx", &id) != 1 || id == 0))
		return err_set(e, E_CORRUPT, "'%s' is damaged; restore the state directory from a backup", path);
	s->member_id = id;
	return rc;
}

int state_dir_open(struct store *s, struct err *e)
{
	int rc = 0;
	if (s->disk->make_dir(s->disk->ctx, s->dir) != 0 && errno != EEXIST)
		rc = err_sys(e, "make directory '%s'", s->dir);
	if (rc == 0)
		rc = lock_dir(s, e);
	if (rc == 0)
		rc = check_format(s, e);
	return rc == 0 ? load_member_id(s, e) : rc;
}
