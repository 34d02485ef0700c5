/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/copier/pool.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/mount.h>

#include "net/base/file.h"
#include "net/base/rnd.h"
#include "roles/agent/copier/btrfs.h"
#include "roles/data/volume_names.h"
#include "roles/node/node.h"

#define BACKUP "backup"

/* ---- names ---- */

static char *join(struct arena *a, const char *dir, const char *name)
{
	return arena_printf(a, "%s/%s", dir, name);
}

char **pool_names(struct arena *a, const char *dir)
{
	struct dirent **all = NULL;
	const int count = scandir(dir, &all, NULL, NULL);
	char **names = arena_array(a, char *, MAX(count, 0) + 1), **next = names;
	for (int i = 0; i < count; i++) {
		if (all[i]->d_name[0] != '.')
			*next++ = arena_strdup(a, all[i]->d_name);
		free(all[i]);
	}
	free(all);
	return names;
}

char **pool_list(struct arena *a, const char *volumes)
{
	char *dir = join(a, volumes, "pools"), **all = pool_names(a, dir);
	for (char **name = all; *name; name++)
		*name = join(a, dir, *name);
	return all;
}

char *pool_unique(struct arena *a, const char *prefix)
{
	uint64_t number;
	rnd_bytes(&number, sizeof(number));
	return arena_printf(a, "%s-%016llx", prefix, (unsigned long long)number);
}

char *pool_entry(struct arena *a, const char *dir)
{
	uint8_t sum[32];
	char *name = arena_alloc(a, sizeof(sum) + 1);
	sha256(dir, strlen(dir), sum);
	hex_encode(sum, sizeof(sum) / 2, name);
	return name;
}

void pool_name_subvolume(struct arena *a, struct pool_place *at)
{
	at->subvolume = pool_unique(a, POOL_LIVE);
}

struct dir_tree_usage pool_measure(const char *path)
{
	AUTO_FREE char *inside = xasprintf("%s/.", path);
	char first;
	const bool is_pooled = readlink(path, &first, 1) > 0;
	return is_pooled ? dir_tree_measure_across(inside) : dir_tree_measure(inside);
}

int64_t pool_measure_all(const volume_Ask *work)
{
	int64_t bytes = 0;
	for (size_t i = 0; i < work->paths_count; i++)
		bytes += pool_measure(work->paths[i]).bytes;
	return bytes;
}

/* ---- links ---- */

static char *mark_of(struct arena *a, const char *pool, const char *subvolume, const char *entry)
{
	return arena_printf(a, "%s/users/%s.%s", pool, subvolume, entry);
}

static char *cut_last(char *path)
{
	char *slash = strrchr(path, '/');
	if (!slash)
		return "";
	*slash = '\0';
	return slash + 1;
}

/* Returns the entry, or NULL. */
static char *read_link(struct arena *a, const char *link, struct pool_place *out)
{
	char text[PATH_MAX];
	const ssize_t len = readlink(link, text, sizeof(text));
	if (len <= 0)
		return NULL;
	char *path = arena_str(a, str_n(text, (size_t)len));
	char *entry = cut_last(path), *subvolume = cut_last(path);
	if (!cstr_eq(cut_last(path), "top") || !cstr_starts(subvolume, POOL_LIVE "-"))
		return NULL;
	*out = (struct pool_place){ path, join(a, path, "top"), subvolume };
	return entry;
}

bool pool_find(struct arena *a, const char *link, const char *dir, struct pool_place *out)
{
	struct pool_place at;
	const char *entry = read_link(a, link, &at);
	if (!entry || (dir && !cstr_eq(entry, pool_entry(a, dir))))
		return false;
	*out = at;
	return true;
}

bool pool_find_all(struct arena *a, const volume_Ask *work, struct pool_place *out)
{
	const char *last = NULL;
	for (size_t i = 0; i < work->paths_count; i++) {
		if (!pool_find(a, work->paths[i], work->sources[i], out) ||
		    (last && !cstr_eq(last, out->subvolume)))
			return false;
		last = out->subvolume;
	}
	return last != NULL;
}

/* The link comes first, so that a crash leaves no mark that nobody would remove. */
int pool_link(const struct pool_place *at, const char *dir, const char *link, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *entry = dir ? pool_entry(&a, dir) : pool_unique(&a, "hold");
	const char *mark = mark_of(&a, at->pool, at->subvolume, entry);
	if (symlink(join(&a, join(&a, at->top, at->subvolume), entry), link) != 0 ||
	    file_sync_parent(link) != 0)
		return err_sys(e, "create '%s'", link);
	AUTO_FD int fd = open(mark, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	return fd < 0 || file_sync_parent(mark) != 0 ? err_sys(e, "create '%s'", mark) : 0;
}

void pool_unlink(const char *link)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct pool_place at;
	const char *entry = read_link(&a, link, &at);
	if (!entry)
		return;
	(void)unlink(mark_of(&a, at.pool, at.subvolume, entry)); /* it may be gone */
	(void)unlink(link);
}

/* ---- snapshots ---- */

char *pool_find_nested(struct arena *a, const volume_Ask *work)
{
	for (size_t i = 0; i < work->paths_count; i++) {
		AUTO_FREE char *path = btrfs_find_nested(work->paths[i]);
		if (!path)
			continue;
		for (char *c = path; *c; c++) /* a task has chosen it, and people read it */
			*c = isgraph((unsigned char)*c) && *c != '`' ? *c : '?';
		return arena_strdup(a, path);
	}
	return NULL;
}

int pool_borrow(struct arena *a, const struct pool_place *at, char **out_path, int *out_fd,
		struct err *e)
{
	AUTO_FD int fd = open(at->top, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const char *name = pool_unique(a, BACKUP);
	if (fd < 0 || flock(fd, LOCK_SH) != 0)
		return err_sys(e, "lock '%s'", at->top);
	if (btrfs_snapshot(at->top, at->subvolume, name, true, e) != 0)
		return e->code;
	*out_path = join(a, at->top, name);
	*out_fd = MOVE_FD(fd);
	return 0;
}

int pool_prune(const char *top, const char *prefix, const char *kept, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *start = arena_printf(&a, "%s-", prefix);
	for (char **name = pool_names(&a, top); *name; name++)
		if (cstr_starts(*name, start) && !cstr_eq(*name, kept) &&
		    !cstr_starts(*name, POOL_KEPT) && btrfs_delete(top, *name, e) != 0)
			return e->code;
	return 0;
}

/* ---- the life of a pool ---- */

int pool_mount(const char *pool, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *top = join(&a, pool, "top");
	return btrfs_is_mounted(top) ? 0 : btrfs_mount(join(&a, pool, "disk"), top, e);
}

int pool_create(struct arena *a, const char *volumes, int64_t bytes, const char *link,
		struct pool_place *out, struct err *e)
{
	AUTO_FREE char *real = realpath(volumes, NULL);
	if (!real)
		return err_sys(e, "find '%s'", volumes);
	char *all = join(a, real, "pools"), *name = pool_unique(a, "pool"),
	     *pool = join(a, all, name);
	/* Hidden until it has a mark, or pool_tidy would delete it. */
	struct pool_place at = { .pool = arena_printf(a, "%s/.%s", all, name),
				 .top = join(a, pool, "top") };
	pool_name_subvolume(a, &at);
	if (node_mkdirs(all, 0700, e) != 0 ||
	    node_mkdirs(join(a, at.pool, "users"), 0700, e) != 0 ||
	    node_mkdirs(join(a, at.pool, "top"), 0700, e) != 0 ||
	    pool_link(&at, NULL, link, e) != 0)
		return e->code;
	if (rename(at.pool, pool) != 0 || file_sync_parent(pool) != 0 || file_sync_parent(all) != 0)
		return err_sys(e, "create '%s'", pool);
	at.pool = pool;
	if (btrfs_make(join(a, pool, "disk"), btrfs_size_for(bytes), e) != 0 ||
	    pool_mount(pool, e) != 0) {
		pool_unlink(link);
		return e->code;
	}
	*out = at;
	return 0;
}

static bool is_absent(const char *path)
{
	return access(path, F_OK) != 0 && errno == ENOENT;
}

static int sweep_subvolume(struct arena *a, const struct pool_place *at, struct err *e)
{
	char *path = join(a, at->top, at->subvolume), **entries = pool_names(a, path);
	size_t count = 0, unmarked = 0;
	for (; entries[count]; count++)
		if (is_absent(mark_of(a, at->pool, at->subvolume, entries[count])))
			entries[unmarked++] = entries[count];
	if (unmarked > 0 && unmarked == count)
		return btrfs_delete(at->top, at->subvolume, e);
	while (unmarked > 0)
		if (dir_tree_remove(join(a, path, entries[--unmarked]), e) != 0)
			return e->code;
	return 0;
}

bool pool_is_trash(const char *pool)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *trash = join(&a, pool, "../../" VOLUME_DIR_TRASH);
	size_t marks = 0, links = 0;
	for (char **slot = pool_names(&a, trash); *slot; slot++) {
		struct pool_place at;
		const char *entry = read_link(&a, arena_printf(&a, "%s%s/data", trash, *slot), &at);
		links += entry && access(mark_of(&a, pool, at.subvolume, entry), F_OK) == 0;
	}
	for (char **mark = pool_names(&a, join(&a, pool, "users")); *mark; mark++)
		marks++;
	return links > 0 && links == marks;
}

int pool_grow(const char *pool, int64_t least_bytes, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *top = join(&a, pool, "top");
	if (!btrfs_is_mounted(top) || pool_is_trash(pool))
		return 0;
	return btrfs_grow(join(&a, pool, "disk"), top, least_bytes, e);
}

int pool_tidy(const char *pool, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	char *top = join(&a, pool, "top");
	if (rmdir(join(&a, pool, "users")) == 0 || errno == ENOENT) {
		(void)umount2(top, MNT_DETACH); /* it may not be mounted */
		return dir_tree_remove(pool, e);
	}
	if (!btrfs_is_mounted(top))
		return 0;
	int rc = pool_is_trash(pool) ? btrfs_shrink(join(&a, pool, "disk"), top, e) : 0;
	for (char **name = pool_names(&a, top); *name; name++)
		if (cstr_starts(*name, POOL_LIVE "-") &&
		    sweep_subvolume(&a, &(struct pool_place){ (char *)pool, top, *name }, e) != 0)
			rc = e->code;
	AUTO_FD int fd = open(top, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return flock(fd, LOCK_EX | LOCK_NB) == 0 && pool_prune(top, BACKUP, NULL, e) != 0 ? e->code
											  : rc;
}
