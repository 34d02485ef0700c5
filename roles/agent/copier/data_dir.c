/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/copier/data_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/limits.h"
#include "roles/data/postgres.h"
#include "roles/data/wal.h"
#include "roles/runtime/container/paths.h"
#include "roles/runtime/host/dir_tree.h"

#define SEARCH_DIRS    2048 /* at most, so that a volume of uploads is not read */
#define SEARCH_ENTRIES 512  /* of each of them */
#define USER_DEPTH     2
#define CONF_BYTES_MAX MIB
#define CONTROL_FILE   "global/pg_control"

/* ---- files ---- */

static int open_dir(int root, const char *path)
{
	return paths_open_plain(root, path, O_RDONLY | O_DIRECTORY);
}

static int give_to_owner(int root, int fd)
{
	struct stat st;
	return fstat(root, &st) != 0 || (fchown(fd, st.st_uid, st.st_gid) != 0 && geteuid() == 0)
		       ? -1
		       : 0;
}

static int descend(int root, int dir, const char *name, bool create)
{
	const bool made = create && mkdirat(dir, name, 0700) == 0;
	AUTO_FD int below = open_dir(dir, name);
	if (made && below >= 0 && (give_to_owner(root, below) != 0 || fsync(dir) != 0))
		return -1;
	return MOVE_FD(below);
}

/* Opens the directory that holds `path`. *out_name points into `path`. */
static int open_parent(int root, const char *path, bool create, const char **out_name)
{
	AUTO_FD int dir = open_dir(root, ".");
	for (const char *slash; dir >= 0 && (slash = strchr(path, '/')); path = slash + 1) {
		AUTO_FREE char *name = str_dup(str_n(path, (size_t)(slash - path)));
		AUTO_FD int above = MOVE_FD(dir);
		dir = descend(root, above, name, create);
	}
	*out_name = path;
	if (path[0] && !cstr_eq(path, ".") && !cstr_eq(path, ".."))
		return MOVE_FD(dir);
	errno = EINVAL;
	return -1;
}

int data_dir_file(int root, const char *path, int flags, int *out_fd, struct err *e)
{
	const int safe = O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC;
	const char *name;
	struct stat st;
	AUTO_FD int dir = open_parent(root, path, flags & O_CREAT, &name);
	const bool exists = dir >= 0 && fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0;
	if (exists && !S_ISREG(st.st_mode))
		return err_set(e, E_INVALID, "'%s' is not a regular file", path);
	AUTO_FD int fd = dir < 0 ? -1 : openat(dir, name, flags | safe, 0600);
	if (fd < 0 || fstat(fd, &st) != 0)
		return err_sys(e, "open '%s'", path);
	if (!S_ISREG(st.st_mode))
		return err_set(e, E_INVALID, "'%s' is not a regular file", path);
	if (!exists && (flags & O_CREAT) && (give_to_owner(root, fd) != 0 || fsync(dir) != 0))
		return err_sys(e, "create '%s'", path);
	*out_fd = MOVE_FD(fd);
	return 0;
}

int data_dir_read(int root, const char *path, int64_t offset, size_t most, struct buf *out,
		  struct err *e)
{
	AUTO_FD int fd = -1;
	if (data_dir_file(root, path, O_RDONLY, &fd, e) != 0)
		return e->code;
	uint8_t *room = buf_room(out, most);
	const ssize_t n = room ? pread(fd, room, most, offset) : -1;
	if (n < 0)
		return err_sys(e, "read '%s'", path);
	buf_grew(out, (size_t)n);
	return 0;
}

int data_dir_replace(int root, const char *path, struct str bytes, struct err *e)
{
	AUTO_FREE char *next = xasprintf("%s.next", path);
	AUTO_FD int fd = -1;
	const char *name;
	if (data_dir_file(root, next, O_WRONLY | O_CREAT | O_TRUNC, &fd, e) != 0)
		return e->code;
	AUTO_FD int dir = open_parent(root, path, false, &name);
	if (dir < 0 || file_write_all(fd, bytes) != 0 || fsync(fd) != 0 ||
	    renameat(dir, next + (name - path), dir, name) != 0 || fsync(dir) != 0)
		return err_sys(e, "write '%s'", path);
	return 0;
}

int data_dir_remove(int root, const char *path, struct err *e)
{
	const char *name;
	AUTO_FD int dir = open_parent(root, path, false, &name);
	if ((dir >= 0 && unlinkat(dir, name, 0) == 0) || errno == ENOENT)
		return 0;
	if (dir < 0 || errno != EISDIR)
		return err_sys(e, "remove '%s'", path);
	AUTO_FREE char *tree = xasprintf("/proc/self/fd/%d/%s", dir, name);
	return dir_tree_remove(tree, e);
}

void data_dir_list(int root, const char *path, size_t most, struct buf *out)
{
	const int fd = open_dir(root, path);
	DIR *d = fd >= 0 ? fdopendir(fd) : NULL;
	for (const struct dirent *de; d && most > 0 && (de = readdir(d));) {
		if (de->d_name[0] == '.' || strchr(de->d_name, '\n'))
			continue;
		buf_printf(out, "%s\n", de->d_name);
		most--;
	}
	if (d)
		(void)closedir(d);
}

/* ---- the data directory ---- */

/* When a server has last used a data directory. A copy has the same pg_control in a newer file. */
struct data_dir_use {
	int64_t control_s; /* the time that pg_control states */
	bool has_run;      /* a base backup has not, until it has been recovered */
	time_t file_s;
};

struct data_dir_search {
	int volume;
	char *path; /* owned; NULL: none yet */
	struct data_dir_use use;
};

static bool is_later(struct data_dir_use a, struct data_dir_use b)
{
	if (a.control_s != b.control_s)
		return a.control_s > b.control_s;
	return a.has_run != b.has_run ? a.has_run : a.file_s > b.file_s;
}

/* False if it is no data directory. */
static bool read_use(int volume, const char *path, struct data_dir_use *out)
{
	AUTO_FD int dir = open_dir(volume, path), fd = -1;
	char bytes[WAL_CONTROL_BYTES] = { 0 };
	struct wal_control control = { 0 };
	struct stat st;
	if (dir < 0 || data_dir_file(dir, CONTROL_FILE, O_RDONLY, &fd, &(struct err){ 0 }) != 0 ||
	    fstat(fd, &st) != 0)
		return false;
	if (read(fd, bytes, sizeof(bytes)) > 0) /* a damaged one is found too */
		(void)wal_control_parse(str_n(bytes, sizeof(bytes)), &control);
	*out = (struct data_dir_use){ .control_s = control.written_unix_s,
				      .has_run = faccessat(dir, "backup_label", F_OK, 0) != 0,
				      .file_s = st.st_mtime };
	return true;
}

static size_t list_subdirs(int root, const char *path, struct buf *out)
{
	const int fd = open_dir(root, path);
	DIR *d = fd >= 0 ? fdopendir(fd) : NULL;
	size_t count = 0, seen = 0;
	for (const struct dirent *de; d && seen++ < SEARCH_ENTRIES && (de = readdir(d));)
		if ((de->d_type == DT_DIR || de->d_type == DT_UNKNOWN) && de->d_name[0] != '.' &&
		    !strchr(de->d_name, '\n'))
			count += buf_printf(out, "%s\n", de->d_name);
	if (d)
		(void)closedir(d);
	return count;
}

/*
 * Looks into at most `dirs` directories, and returns how many it has taken. Each subdirectory gets an
 * equal share of the rest. So a wide tree is soon left, and a narrow one is followed to any depth.
 */
static size_t search(struct data_dir_search *s, const char *path, size_t dirs, int depth)
{
	AUTO_BUF struct buf names = BUF_INIT;
	struct data_dir_use use;
	size_t taken = 1;
	const bool is_found = read_use(s->volume, path, &use);
	if (is_found && (!s->path || is_later(use, s->use))) {
		free(s->path);
		s->path = xstrdup(path);
		s->use = use;
	}
	if (is_found || dirs == 1 || depth == LIMIT_VOLUME_DEPTH)
		return taken;
	size_t left = list_subdirs(s->volume, path, &names);
	for (struct str rest = buf_view(&names); left > 0 && taken < dirs; left--) {
		const struct str name = str_cut(&rest, '\n');
		AUTO_FREE char *below = xasprintf("%s/" STR_FMT, path, STR_ARG(name));
		taken += search(s, below, MAX((dirs - taken) / left, (size_t)1), depth + 1);
	}
	return taken;
}

/* On the heap; "" if it is unknown. */
static char *path_of(int fd)
{
	AUTO_FREE char *link = xasprintf("/proc/self/fd/%d", fd);
	AUTO_FREE char *path = xcalloc(1, PATH_MAX);
	return xstrdup(readlink(link, path, PATH_MAX - 1) > 0 ? path : "");
}

/*
 * A server works in its PGDATA. The directory's handle leads from the container's mounts to ours.
 * Returns false if that tells nothing, and leaves s->path alone if the directory is elsewhere.
 */
static bool ask_server(struct data_dir_search *s, int pid)
{
	AUTO_FREE char *cwd = xasprintf("/proc/%d/cwd", pid);
	AUTO_FREE struct file_handle *handle = xcalloc(1, sizeof(*handle) + MAX_HANDLE_SZ);
	AUTO_FD int theirs = open(cwd, O_PATH | O_DIRECTORY | O_CLOEXEC);
	struct stat st, volume;
	int mount;
	if (theirs < 0 || !read_use(theirs, ".", &s->use) || fstat(theirs, &st) != 0 ||
	    fstat(s->volume, &volume) != 0)
		return false;
	if (st.st_dev != volume.st_dev)
		return true;
	handle->handle_bytes = MAX_HANDLE_SZ;
	AUTO_FD int ours = name_to_handle_at(theirs, "", handle, &mount, AT_EMPTY_PATH) == 0
				   ? open_by_handle_at(s->volume, handle, O_PATH | O_CLOEXEC)
				   : -1;
	if (ours < 0)
		return false;
	AUTO_FREE char *path = path_of(ours), *top = path_of(s->volume);
	if (top[0] && cstr_starts(path, top) && strchr("/", path[strlen(top)]))
		s->path = xasprintf(".%s", path + strlen(top));
	return true;
}

int data_dir_open(const volume_Ask *work, char **out_path, int *out_fd, struct err *e)
{
	AUTO_FD int root = open(work->paths[0], O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct data_dir_search s = { .volume = root };
	size_t elsewhere = 0;
	for (size_t i = 0; !s.path && i < work->postgres_pids_count; i++)
		elsewhere += ask_server(&s, work->postgres_pids[i]);
	if (root >= 0 && !s.path && (elsewhere == 0 || elsewhere < work->postgres_pids_count))
		(void)search(&s, ".", SEARCH_DIRS, 0);
	AUTO_FREE char *path = s.path;
	const int fd = path ? open_dir(root, path) : -1;
	if (fd < 0)
		return err_set(e, E_NOTFOUND, "the volume holds no PostgreSQL database");
	*out_fd = fd;
	*out_path = MOVE(path);
	return 0;
}

static bool is_servers_own(const char *name)
{
	static const char *const patterns[] = {
		"base",
		"global",
		"log",
		"lost+found",
		"PG_VERSION",
		"postmaster.*",
		"*.signal",
		"*.next",
		"*.tmp",
		"*.log",
		"backup_label*",
		"backup_manifest",
		"tablespace_map*",
		"current_logfiles",
		POSTGRES_STANDBY_HBA,
	};
	for (size_t i = 0; i < ARRAY_LEN(patterns); i++)
		if (fnmatch(patterns[i], name, 0) == 0)
			return true;
	return cstr_starts(name, "pg_") && !strchr(name, '.');
}

static unsigned list_user_files(int root, const char *prefix, int depth, struct buf *out)
{
	AUTO_BUF struct buf names = BUF_INIT;
	AUTO_FD int dir = open_dir(root, prefix[0] ? prefix : ".");
	data_dir_list(dir, ".", LIMIT_DATABASE_FILES + 1, &names);
	unsigned omitted = 0;
	size_t count = 0;
	for (struct str rest = buf_view(&names); rest.len > 0;) {
		if (++count > LIMIT_DATABASE_FILES || out->len >= LIMIT_DATABASE_LIST_BYTES)
			return omitted | DATA_DIR_TOO_MANY;
		AUTO_FREE char *name = str_dup(str_cut(&rest, '\n'));
		AUTO_FREE char *below = xasprintf("%s%s/", prefix, name);
		struct stat st;
		if (is_servers_own(name) || fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
			continue;
		if (S_ISREG(st.st_mode) && st.st_size < LIMIT_VOLUME_PIECE_BYTES)
			buf_printf(out, "%s%s\n", prefix, name);
		else if (!S_ISDIR(st.st_mode) || depth == USER_DEPTH)
			omitted |= DATA_DIR_LARGE_OR_SPECIAL;
		if (!S_ISDIR(st.st_mode) || depth == USER_DEPTH)
			continue;
		buf_printf(out, "%s\n", below);
		omitted |= list_user_files(root, below, depth + 1, out);
	}
	return omitted;
}

unsigned data_dir_user_files(int dir, struct buf *out)
{
	return list_user_files(dir, "", 0, out);
}

int data_dir_release(int dir, uint64_t epoch, struct err *e)
{
	AUTO_BUF struct buf before = BUF_INIT, after = BUF_INIT;
	if (data_dir_read(dir, POSTGRES_OWN_CONF, 0, CONF_BYTES_MAX, &before, e) != 0 ||
	    before.len == CONF_BYTES_MAX)
		return 0; /* PostgreSQL has not written it */
	if (postgres_conf_epoch(buf_view(&before)) >= epoch)
		return 0;
	postgres_conf_detached(buf_view(&before), &after);
	return after.len < before.len
		       ? data_dir_replace(dir, POSTGRES_OWN_CONF, buf_view(&after), e)
		       : 0;
}

int data_dir_detach(const char *volume, struct err *e)
{
	AUTO_FREE char *path = NULL;
	AUTO_FD int dir = -1;
	if (data_dir_open(&(volume_Ask){ .paths = (char **)&volume }, &path, &dir, e) != 0)
		return 0;
	const bool was_standby = faccessat(dir, POSTGRES_STANDBY_HBA, F_OK, 0) == 0;
	if (was_standby && data_dir_remove(dir, "standby.signal", e) != 0)
		return e->code;
	/* In most databases these do not exist, and pg_replslot may be anything. */
	(void)data_dir_remove(dir, "pg_replslot/" POSTGRES_STANDBY, e);
	(void)data_dir_remove(dir, "pg_replslot/" POSTGRES_LOG_SLOT, e);
	return data_dir_release(dir, UINT64_MAX, e);
}
