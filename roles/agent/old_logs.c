/* SPDX-License-Identifier: Apache-2.0 */
/* See old_logs.h. A sandbox was writable for its task, so no symlink in it is followed. */
#include "roles/agent/old_logs.h"

#include <ctype.h>
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/array.h"
#include "roles/node/log_marks.h"
#include "roles/node/node.h"
#include "roles/runtime/host/dir_tree.h"

/* The levels of slaves/AGENT/frameworks/FRAMEWORK/executors/EXECUTOR/runs/CONTAINER. */
enum { LEVEL_FRAMEWORK = 4, LEVEL_EXECUTOR = 6, LEVEL_CONTAINER = 8 };

/* Each container counts for this much at least, which bounds the directories that a search lists. */
#define LEAST_BYTES (128 * KIB)

static int64_t bytes_of(const char *path)
{
	const int64_t bytes = dir_tree_bytes(path);
	return MAX(bytes, (int64_t)LEAST_BYTES);
}

static DIR *open_dir(int parent_fd, const char *name)
{
	int fd = openat(parent_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	DIR *d = fd < 0 ? NULL : fdopendir(fd);
	if (fd >= 0 && !d)
		(void)close(fd);
	return d;
}

/* ---- saving ---- */

typedef bool entry_test(const char *name, const struct stat *st);

/* "stdout", "stderr.3" */
static bool is_log(const char *name, const struct stat *st)
{
	struct str age = str_of(name), stream = str_cut(&age, '.');
	return S_ISREG(st->st_mode) && st->st_size > 0 &&
	       (str_eq_c(stream, "stdout") || str_eq_c(stream, "stderr")) &&
	       (!age.p || str_u64(age, &(uint64_t){ 0 }));
}

static bool is_link(const char *name UNUSED, const struct stat *st)
{
	return S_ISLNK(st->st_mode);
}

/* Moves the wanted entries of a directory to `to`, which it creates. Returns their number. */
static size_t move_entries(int parent_fd, const char *name, entry_test *wanted, const char *to)
{
	DIR *d = open_dir(parent_fd, name);
	size_t moved = 0;
	for (const struct dirent *entry; d && (entry = readdir(d));) {
		AUTO_FREE char *path = xasprintf("%s/%s", to, entry->d_name);
		struct stat st;
		if (fstatat(dirfd(d), entry->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
		    wanted(entry->d_name, &st) && node_mkdirs(to, 0755, &(struct err){ 0 }) == 0)
			moved += renameat(dirfd(d), entry->d_name, AT_FDCWD, path) == 0;
	}
	if (d)
		(void)closedir(d);
	return moved;
}

/* Each task of a pod has a container below containers/, and a link in tasks/ that names it. */
static size_t move_nested(int sandbox_fd, const char *to)
{
	AUTO_FREE char *links = xasprintf("%s/tasks", to);
	DIR *d = open_dir(sandbox_fd, "containers");
	size_t moved = 0;
	for (const struct dirent *entry; d && (entry = readdir(d));) {
		AUTO_FREE char *inner = xasprintf("%s/containers/%s", to, entry->d_name);
		if (entry->d_name[0] != '.')
			moved += move_entries(dirfd(d), entry->d_name, is_log, inner);
	}
	if (d)
		(void)closedir(d);
	return moved > 0 ? moved + move_entries(sandbox_fd, "tasks", is_link, links) : 0;
}

int64_t old_logs_save(const char *work_dir, const char *sandbox, int64_t ended_unix_us)
{
	const struct timespec ended[2] = { { .tv_nsec = UTIME_OMIT },
					   { .tv_sec = ended_unix_us / SEC } };
	AUTO_FD int fd = open(sandbox, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0 || !cstr_starts(sandbox, work_dir))
		return 0;
	AUTO_FREE char *to =
		xasprintf("%s/" OLD_LOGS_DIR "%s", work_dir, sandbox + strlen(work_dir));
	if (move_entries(fd, ".", is_log, to) + move_nested(fd, to) == 0)
		return 0;
	(void)utimensat(AT_FDCWD, to, ended, 0); /* without it, the logs only stay longer */
	return bytes_of(to);
}

/* ---- choosing ---- */

static int by_owner_newest_first(const void *a, const void *b)
{
	const struct old_log *x = a, *y = b;
	int order = str_cmp(x->owner, y->owner);
	return order != 0 ? order
			  : (x->ended_unix_us < y->ended_unix_us) -
				    (x->ended_unix_us > y->ended_unix_us);
}

static int by_rank(const void *a, const void *b)
{
	const struct old_log *x = a, *y = b;
	return (x->rank > y->rank) - (x->rank < y->rank);
}

size_t old_logs_choose(struct old_log *logs, size_t count, int64_t budget_bytes)
{
	size_t kept = 0;
	if (count == 0)
		return 0;
	qsort(logs, count, sizeof(*logs), by_owner_newest_first);
	for (size_t i = 0; i < count; i++) {
		bool follows = i > 0 && str_eq(logs[i].owner, logs[i - 1].owner);
		logs[i].rank = logs[i].bytes + (follows ? logs[i - 1].rank : 0);
	}
	qsort(logs, count, sizeof(*logs), by_rank);
	while (kept < count && logs[kept].bytes <= budget_bytes)
		budget_bytes -= logs[kept++].bytes;
	return kept;
}

/* ---- trimming ---- */

struct old_log_list {
	struct arena arena;
	struct old_log *rows;
	size_t count, cap;
	int64_t before_unix_us;
};

/* "shop_web.UUID" belongs to shop_web, and "nightly_20260131120000abcde.UUID" to nightly. */
static struct str owner_of(const char *executor, struct str framework)
{
	struct str rest = str_of(executor), name = str_cut(&rest, '.');
	ssize_t last = str_rfind(name, '_');
	if (!rest.p)
		return framework;
	return last > 0 && isdigit((unsigned char)name.p[last + 1]) ? str_head(name, (size_t)last)
								    : name;
}

/* Removes a container's logs, and the directories that are empty then. */
static void remove_log(const char *path)
{
	AUTO_FREE char *parent = xstrdup(path);
	(void)dir_tree_remove(path, &(struct err){ 0 }); /* the next trim tries again */
	for (int level = LEVEL_CONTAINER; level > 1; level--) {
		*strrchr(parent, '/') = '\0';
		if (rmdir(parent) != 0)
			return;
	}
}

static void add_log(struct old_log_list *l, const char *path, struct str owner)
{
	struct stat st;
	if (lstat(path, &st) != 0 || st.st_mtime * SEC < l->before_unix_us) {
		remove_log(path);
		return;
	}
	ARRAY_GROW_IN(&l->arena, l->rows, l->count, l->cap, 64);
	l->rows[l->count++] = (struct old_log){ .path = path,
						.owner = owner,
						.ended_unix_us = st.st_mtime * SEC,
						.bytes = bytes_of(path) };
}

/* `level` is that of the directory's entries. */
static void list_logs(struct old_log_list *l, const char *directory, int level, struct str owner)
{
	DIR *d = open_dir(AT_FDCWD, directory);
	for (const struct dirent *entry; d && (entry = readdir(d));) {
		if (cstr_eq(entry->d_name, ".") || cstr_eq(entry->d_name, ".."))
			continue;
		const char *path = arena_printf(&l->arena, "%s/%s", directory, entry->d_name);
		const char *name = strrchr(path, '/') + 1;
		if (level == LEVEL_CONTAINER)
			add_log(l, path, owner);
		else if (level == LEVEL_EXECUTOR)
			list_logs(l, path, level + 1, owner_of(name, owner));
		else
			list_logs(l, path, level + 1,
				  level == LEVEL_FRAMEWORK ? str_of(name) : owner);
	}
	if (d)
		(void)closedir(d);
}

int64_t old_logs_trim(const char *work_dir, int64_t before_unix_us, int64_t budget_bytes)
{
	struct old_log_list l = { .arena = ARENA_INIT, .before_unix_us = before_unix_us };
	int64_t bytes = 0;
	list_logs(&l, arena_printf(&l.arena, "%s/" OLD_LOGS_DIR, work_dir), 1, STR(""));
	size_t kept = old_logs_choose(l.rows, l.count, budget_bytes);
	for (size_t i = 0; i < l.count; i++)
		if (i < kept)
			bytes += l.rows[i].bytes;
		else
			remove_log(l.rows[i].path);
	arena_fini(&l.arena);
	return bytes;
}
