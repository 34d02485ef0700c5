/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/container/stray_database.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "roles/mesos/databases.h"

#define WAL_SUFFIX "-wal"
#define WAL_MAGIC  "\x37\x7f\x06"
#define DEPTH_MAX  16
#define FOUND_MAX  16
#define CLOCK_US   (2 * SEC) /* the program's start is known only to the second */
#define SETUP_US   MINUTE    /* from creating a container's mount points until its program starts */

struct stray_search {
	dev_t device;
	int64_t since_us;
	struct buf *out;
	int found;
};

static int64_t unix_us_of(struct timespec t)
{
	return t.tv_sec * SEC + t.tv_nsec / 1000;
}

/* The container may put a device in the file's place at any time, and opening that has effects. */
static bool starts_with(int dir_fd, const char *name, const char *magic)
{
	AUTO_FD int place_fd = openat(dir_fd, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	AUTO_FREE char *link = xasprintf("/proc/self/fd/%d", place_fd);
	char head[sizeof(SQLITE_MAGIC) - 1];
	struct stat st;
	if (fstat(place_fd, &st) != 0 || !S_ISREG(st.st_mode))
		return false;
	AUTO_FD int fd = open(link, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	return fd >= 0 && read(fd, head, sizeof(head)) == sizeof(head) &&
	       memcmp(head, magic, strlen(magic)) == 0;
}

static void add_found(struct stray_search *s, struct str path, const char *ending)
{
	AUTO_FREE char *line = xasprintf(STR_FMT "%s", STR_ARG(path), ending);
	for (struct str rest = buf_view(s->out); rest.len > 0;)
		if (str_eq_c(str_cut(&rest, '\n'), line))
			return;
	buf_printf(s->out, "%s\n", line);
	s->found++;
}

/*
 * Redis is left out, as it writes its file also when it is only a cache. Until a checkpoint, SQLite
 * may have written nothing but its WAL.
 */
static void examine(struct stray_search *s, int dir_fd, const char *name, const char *path)
{
	const struct database_engine *engine = databases_by_file(path);
	const struct str whole = str_of(path);
	if (engine && engine->count)
		add_found(s, str_head(whole, whole.len - strlen(engine->markers[0])),
			  STRAY_DATABASE_DIRECTORY);
	else if (str_ends(whole, STR(WAL_SUFFIX)) && starts_with(dir_fd, name, WAL_MAGIC))
		add_found(s, str_head(whole, whole.len - strlen(WAL_SUFFIX)), "");
	else if (starts_with(dir_fd, name, SQLITE_MAGIC))
		add_found(s, whole, "");
}

static bool is_skipped(const char *name)
{
	static const char *const names[] = { ".", "..", ".cache", ".pki", "cache", "tmp" };
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (cstr_eq(name, names[i]))
			return true;
	return strchr(name, '\n');
}

static bool has_changed_since(DIR *d, int64_t unix_us)
{
	struct stat st;
	return fstat(dirfd(d), &st) != 0 || unix_us_of(st.st_ctim) >= unix_us;
}

static DIR *open_directory(int parent_fd, const char *name)
{
	AUTO_FD int fd = openat(parent_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	DIR *d = fd >= 0 ? fdopendir(fd) : NULL;
	if (d)
		(void)MOVE_FD(fd);
	return d;
}

/*
 * Overlayfs copies up every directory above a written file, so older directories need no visit.
 * The file's own directory changes with the first write, so a fresh image's files need no look.
 */
static void search_below(struct stray_search *s, int parent_fd, const char *name,
			 const char *directory, int depth)
{
	DIR *d = depth < DEPTH_MAX ? open_directory(parent_fd, name) : NULL;
	struct stat st;
	if (!d)
		return;
	const bool has_new_files = depth == 0 || has_changed_since(d, s->since_us - CLOCK_US);
	for (const struct dirent *de; s->found < FOUND_MAX && (de = readdir(d));) {
		if (!has_new_files && de->d_type != DT_DIR && de->d_type != DT_UNKNOWN)
			continue;
		if (is_skipped(de->d_name) ||
		    fstatat(dirfd(d), de->d_name, &st, AT_SYMLINK_NOFOLLOW) != 0)
			continue;
		AUTO_FREE char *path = xasprintf("%s/%s", directory, de->d_name);
		if (S_ISDIR(st.st_mode) && st.st_dev == s->device &&
		    unix_us_of(st.st_ctim) >= s->since_us - SETUP_US)
			search_below(s, dirfd(d), de->d_name, path, depth + 1);
		else if (S_ISREG(st.st_mode) && unix_us_of(st.st_mtim) >= s->since_us)
			examine(s, dirfd(d), de->d_name, path);
	}
	(void)closedir(d);
}

void stray_database_find(const char *root, int64_t since_unix_us, struct buf *out)
{
	struct stat st;
	if (stat(root, &st) == 0)
		search_below(&(struct stray_search){ st.st_dev, since_unix_us, out, 0 }, AT_FDCWD,
			     root, "", 0);
}
