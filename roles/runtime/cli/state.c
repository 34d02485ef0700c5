/* SPDX-License-Identifier: Apache-2.0 */
/* The state directories of local containers, see container_cli.h. */
#include "roles/runtime/cli/container_cli.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "net/base/array.h"
#include "net/base/file.h"
#include "net/base/read_whole.h"
#include "net/base/time.h"
#include "net/limits.h"
#include "net/protobuf/pb_util.h"
#include "roles/runtime/container/cgroup.h"
#include "roles/runtime/host/dir_tree.h"
#include "roles/node/node.h"

#define WAIT_LOOK_MS 20
#define ROW_MAX_BYTES (4 * MIB)
#define REMAINS_US HOUR
#define ID_DIGITS 64

char *local_cgroup(struct arena *a, const char *id) { return arena_printf(a, "/dcos-container-%.12s", id); }

static int open_in(const struct local_container *c, const char *name, int flags)
{
	AUTO_FREE char *path = xasprintf("%s/%s", c->dir, name);
	return open(path, flags | O_NOFOLLOW | O_CLOEXEC, 0600);
}

int local_write(const struct local_container *c, struct err *e)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	AUTO_FREE char *next = xasprintf("%s/container.new", c->dir);
	AUTO_FREE char *path = xasprintf("%s/container", c->dir);
	int rc = pb_write(dcos_StandaloneContainer_fields, &c->row, &bytes, e);
	return rc == 0 ? file_replace(next, path, 0600, buf_view(&bytes), e) : rc;
}

/*
 * Whether the OFD lock is free. A monitor holds both an OFD lock and a flock on the file `lock`.
 * The OFD lock can be tested without taking it, so `ps` does not disturb a start or removal.
 * Monitors of older versions hold only the flock.
 */
static bool asks_in_vain(int fd)
{
	struct flock whole = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	return fcntl(fd, F_OFD_GETLK, &whole) == 0 && whole.l_type == F_UNLCK;
}

/* create: O_CREAT, or 0 if the directory may be being removed and must not get a new file. */
static int take_lock(const struct local_container *c, int create, int *out_fd, struct err *e)
{
	struct flock whole = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	AUTO_FD int fd = open_in(c, "lock", O_RDWR | create);
	if (fd < 0)
		return err_sys(e, "open the lock of container '%s'", c->row.name);
	if (fcntl(fd, F_OFD_SETLK, &whole) != 0 || flock(fd, LOCK_EX | LOCK_NB) != 0)
		return err_set(e, E_BUSY, "container '%s' is running", c->row.name);
	*out_fd = MOVE_FD(fd);
	return 0;
}

int local_lock(const struct local_container *c, int *out_fd, struct err *e) { return take_lock(c, O_CREAT, out_fd, e); }

bool local_runs(const struct local_container *c)
{
	AUTO_FD int fd = open_in(c, "lock", O_RDWR);
	if (fd < 0)
		return false;                    /* never started, or removed */
	if (!asks_in_vain(fd))
		return true;
	return c->row.has_pid && flock(fd, LOCK_SH | LOCK_NB) != 0;
}

void local_unlock(int lock_fd, int exit_code)
{
	const uint8_t code = (uint8_t)exit_code;
	(void)!pwrite(lock_fd, &code, 1, 0);     /* on failure, waiters read the container's row */
	(void)close(lock_fd);
}

int local_wait(const struct local_container *c)
{
	AUTO_FD int lock = open_in(c, "lock", O_RDONLY);
	uint8_t code;
	while (local_runs(c))
		(void)poll(NULL, 0, WAIT_LOOK_MS);
	return c->row.remove && lock >= 0 && pread(lock, &code, 1, 0) == 1 ? code : -1;
}

/* Cleans up and records the exit of a container that died with its monitor. */
static void settle(struct local_container *c, int lock_fd)
{
	struct cgroup_host h;
	struct err e = { 0 };
	struct stat st;
	if (cgroup_detect("/proc/self/mountinfo", &h, &e) == 0)
		(void)cgroup_destroy(&h, local_cgroup(&c->arena, c->row.id), SEC, &e);
	local_leave(c);
	c->row.has_pid = false;
	c->row.has_finished_us = c->row.has_exit_code = true;
	c->row.finished_us = fstat(lock_fd, &st) == 0 ? st.st_mtime * SEC : c->row.started_us;
	c->row.exit_code = 128 + SIGKILL;
	c->row.error = "its monitor was killed";
	/* on failure, retried next time */
	(void)(c->row.remove ? dir_tree_remove(c->dir, &e) : local_write(c, &e));
}

static int read_row(struct local_container *c, const char *dir, struct err *e)
{
	AUTO_BUF struct buf bytes = { .max = ROW_MAX_BYTES };
	*c = (struct local_container){ .arena = ARENA_INIT };
	c->dir = arena_strdup(&c->arena, dir);
	AUTO_FD int fd = open_in(c, "container", O_RDONLY);
	int rc = read_whole(fd, &bytes) != 0 ? err_sys(e, "read '%s/container'", dir) : 0;
	if (rc == 0)
		rc = pb_read(&c->arena, dcos_StandaloneContainer_fields, buf_view(&bytes), &c->row, e);
	if (rc == 0 && (!c->row.id || !c->row.name || !c->row.spec || strlen(c->row.id) != ID_DIGITS))
		rc = err_set(e, E_CORRUPT, "'%s/container' is damaged; remove the directory", dir);
	if (rc != 0)
		local_free(c);
	return rc;
}

/* If a monitor was killed, the first command that sees its container cleans up. */
int local_read(struct local_container *c, const char *dir, struct err *e)
{
	struct err busy = { 0 };
	AUTO_FD int lock = -1;
	int rc = read_row(c, dir, e);
	if (rc != 0)
		return rc;
	c->running = local_runs(c);
	for (int again = 0; again < 2 && !c->running && c->row.has_pid; again++) {
		if (again && take_lock(c, 0, &lock, &busy) != 0)
			return 0;
		local_free(c);
		rc = read_row(c, dir, e);        /* the monitor may just have recorded the exit */
		if (rc != 0)
			return rc;
	}
	if (lock >= 0 && c->row.has_pid)
		settle(c, lock);
	return 0;
}

void local_free(struct local_container *c)
{
	arena_fini(&c->arena);
	*c = (struct local_container){ .arena = ARENA_INIT };
}

static int by_age(const void *a, const void *b)
{
	const struct local_container *x = a, *y = b;
	return x->row.created_us < y->row.created_us ? 1 : x->row.created_us > y->row.created_us ? -1 : 0;
}

/* Our directories are named after ids. Leave all others alone. */
static bool is_id(const char *name) { return strlen(name) == ID_DIGITS && !name[strspn(name, "0123456789abcdef")]; }

/*
 * Removes a hidden or incomplete directory once it is old enough to be a killed command's leftover.
 */
static void drop_remains(const char *dir, bool hidden)
{
	if (!is_id(strrchr(dir, '/') + 1 + hidden))
		return;
	AUTO_FREE char *row = xasprintf("%s/container", dir);
	struct stat st;
	struct err gone = { 0 };
	if ((hidden || access(row, F_OK) != 0) && stat(dir, &st) == 0 && time_unix_us() - st.st_mtime * SEC > REMAINS_US)
		(void)dir_tree_remove(dir, &gone);
}

size_t local_list(const char *containers, struct local_container **out)
{
	DIR *d = opendir(containers);
	struct dirent *de;
	struct err e = { 0 };
	size_t count = 0, room = 0;
	*out = NULL;
	while (d && (de = readdir(d))) {
		AUTO_FREE char *dir = xasprintf("%s/%s", containers, de->d_name);
		if (strcmp(de->d_name, ".") == 0 || strcmp(de->d_name, "..") == 0)
			continue;
		if (de->d_name[0] == '.') {
			drop_remains(dir, true);
			continue;
		}
		ARRAY_GROW(*out, count, room, 16);
		if (local_read(&(*out)[count], dir, &e) == 0)
			count++;
		else
			drop_remains(dir, false);
	}
	if (d)
		(void)closedir(d);
	if (count > 0)
		qsort(*out, count, sizeof(**out), by_age);
	return count;
}

int local_find(const char *containers, const char *given, struct local_container *c, struct err *e)
{
	struct local_container *all;
	size_t count = local_list(containers, &all), fits = 0, at = 0;
	for (size_t i = 0; i < count; i++) {
		bool exact = strcmp(all[i].row.name, given) == 0 || strcmp(all[i].row.id, given) == 0;
		if (!exact && (strlen(given) == 0 || !cstr_starts(all[i].row.id, given)))
			continue;
		at = i;
		fits = exact ? 1 : fits + 1;
		if (exact)
			break;
	}
	for (size_t i = 0; i < count; i++)
		if (fits != 1 || i != at)
			local_free(&all[i]);
	if (fits == 1)
		*c = all[at];
	free(all);
	if (fits == 0)
		return err_set(e, E_NOTFOUND,
			       "no such container '%s'; `dcos-node container ps --all` lists them",
			       given);
	return fits == 1
		       ? 0
		       : err_set(e, E_CONFLICT,
				 "ambiguous id prefix '%s': it matches several containers", given);
}

int local_make(struct local_container *c, const char *containers, struct err *e)
{
	struct local_container other = { .arena = ARENA_INIT };
	struct err none = { 0 };
	int rc = node_mkdirs(c->dir, 0711, e);
	if (rc != 0)
		return rc;
	AUTO_FD int fd = open(containers, O_RDONLY | O_DIRECTORY | O_CLOEXEC);      /* serializes the name check */
	if (fd < 0 || flock(fd, LOCK_EX) != 0)
		return err_sys(e, "open '%s'", containers);
	if (local_find(containers, c->row.name, &other, &none) == 0 && strcmp(other.row.name, c->row.name) == 0)
		rc = err_set(e, E_CONFLICT,
			     "the name '%s' is taken by container %.12s; remove it or choose "
			     "another name",
			     c->row.name, other.row.id);
	local_free(&other);
	return rc != 0 ? rc : local_write(c, e);
}

int local_remove(const struct local_container *c, struct err *e)
{
	AUTO_FD int lock = -1;
	int rc = local_lock(c, &lock, e);
	return rc != 0 ? rc : dir_tree_remove(c->dir, e);
}

void local_hide(struct local_container *c)
{
	const char *name = strrchr(c->dir, '/');
	char *aside = arena_printf(&c->arena, "%.*s/.%s", (int)(name - c->dir), c->dir, name + 1);
	if (rename(c->dir, aside) == 0)          /* on failure it stays visible until deleted */
		c->dir = aside;
}
