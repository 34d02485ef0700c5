/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/copier/server_path.h"

#include <libgen.h>
#include <limits.h>
#include <mntent.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "roles/agent/copier/pool.h"
#include "roles/data/volume_names.h"
#include "roles/node/node.h"

#define PATHS "paths"
#define TOPS  "tops"
#define PROBE ".dcos-probe"

static char *link_of(struct arena *a, const char *home, const char *kind, const char *dir)
{
	return arena_printf(a, "%s/%s/%s", home, kind, dir + strlen(VOLUME_DIR_NAMED));
}

static char *read_link(struct arena *a, const char *link)
{
	char target[PATH_MAX];
	const ssize_t len = readlink(link, target, sizeof(target));
	return len > 0 ? arena_str(a, str_n(target, (size_t)len)) : NULL;
}

char *server_path_top(struct arena *a, const char *home, const char *dir)
{
	return read_link(a, link_of(a, home, TOPS, dir));
}

struct server_path server_path_find(struct arena *a, const char *home, const char *dir)
{
	char *path = cstr_starts(dir, VOLUME_DIR_NAMED) ? read_link(a, link_of(a, home, PATHS, dir))
							: NULL;
	return (struct server_path){ path, path ? server_path_top(a, home, dir) : NULL };
}

char **server_path_dirs(struct arena *a, const char *home)
{
	char **dirs = pool_names(a, arena_printf(a, "%s/" PATHS, home));
	for (char **dir = dirs; *dir; dir++)
		*dir = arena_printf(a, VOLUME_DIR_NAMED "%s", *dir);
	return dirs;
}

char **server_path_tops(struct arena *a, const char *home, size_t *out_count)
{
	char **tops = pool_names(a, arena_printf(a, "%s/" TOPS, home));
	*out_count = 0;
	for (char **name = tops; *name; name++) {
		char *top = read_link(a, arena_printf(a, "%s/" TOPS "/%s", home, *name));
		if (top)
			tops[(*out_count)++] = top;
	}
	return tops;
}

/* ---- checks ---- */

static bool is_within(const char *path, const char *dir)
{
	return cstr_eq(dir, "/") || (cstr_starts(path, dir) && strchr("/", path[strlen(dir)]));
}

static bool overlap(const char *one, const char *other)
{
	return is_within(one, other) || is_within(other, one);
}

/* As far as the path exists. */
static char *resolve(struct arena *a, const char *path)
{
	AUTO_FREE char *real = realpath(path, NULL);
	if (real || path[0] != '/')
		return arena_strdup(a, real ? real : path);
	const char *above = resolve(a, dirname(arena_strdup(a, path)));
	return arena_printf(a, "%s/%s", above[1] ? above : "", basename(arena_strdup(a, path)));
}

/* The deepest mount point that overlaps the path. */
static const char *find_mount(struct arena *a, const char *path)
{
	FILE *table = setmntent("/proc/self/mounts", "re");
	const char *deepest = "/";
	if (!table)
		return path;
	for (const struct mntent *m; (m = getmntent(table));)
		if (overlap(path, m->mnt_dir) && strlen(m->mnt_dir) > strlen(deepest))
			deepest = arena_strdup(a, m->mnt_dir);
	(void)endmntent(table);
	return deepest;
}

int server_path_check(struct arena *a, const char *path, struct err *e)
{
	const char *parent = dirname(arena_strdup(a, path)), *mount = find_mount(a, path);
	if (!cstr_eq(resolve(a, parent), parent) || !cstr_eq(resolve(a, path), path))
		return err_set(e, E_CONFLICT, "'%s' now leads through a symlink; remove that link",
			       path);
	if (is_within(mount, path))
		return err_set(e, E_UNSUPPORTED,
			       "a restore cannot replace '%s', because a file system is mounted at "
			       "'%s'; keep the files in a directory within that file system",
			       path, mount);
	return 0;
}

static int check_apart(struct arena *a, const struct server_path_wish *w, const char *path,
		       struct err *e)
{
	if (overlap(path, resolve(a, dirname(arena_strdup(a, w->home)))) ||
	    overlap(path, resolve(a, w->state_dir)) || strstr(path, "/" SERVER_PATH_TOP))
		return err_set(e, E_CONFLICT,
			       "'%s' overlaps the cluster's own files; name another directory",
			       path);
	for (char **dir = server_path_dirs(a, w->home); *dir; dir++) {
		const char *other = server_path_find(a, w->home, *dir).path;
		if (other && overlap(path, other))
			return err_set(
				e, E_CONFLICT,
				"'%s' overlaps '%s', which is the volume %s; mount that volume",
				path, other, volume_name_of_dir(a, *dir));
	}
	return 0;
}

/* ---- changes ---- */

/* Only a rename tells that, as one disk may have several mounts or subvolumes. */
static bool can_rename(struct arena *a, const char *top, const char *path)
{
	const char *from = arena_printf(a, "%s/" PROBE, top),
		   *to = arena_printf(a, "%s/" PROBE, path);
	(void)mkdir(top, 0700); /* usually there */
	(void)mkdir(from, 0700);
	const bool is_renamed = rename(from, to) == 0;
	(void)rmdir(is_renamed ? to : from);
	if (!is_renamed)
		(void)rmdir(top); /* unless it is in use */
	return is_renamed;
}

static int put_link(struct arena *a, const char *target, const char *link, struct err *e)
{
	char *parent = dirname(arena_strdup(a, link));
	if (node_mkdirs(parent, 0700, e) != 0)
		return e->code;
	(void)unlink(link); /* of an earlier volume with that name */
	return symlink(target, link) != 0 || file_sync_parent(link) != 0 ||
			       file_sync_parent(parent) != 0
		       ? err_sys(e, "create '%s'", link)
		       : 0;
}

int server_path_resolve(struct arena *a, const struct server_path_wish *w, char **out_path,
			struct err *e)
{
	char *path = resolve(a, w->path);
	struct stat st;
	if (stat(path, &st) == 0 && !S_ISDIR(st.st_mode))
		return err_set(e, E_UNSUPPORTED,
			       "'%s' is a single file; mount a directory that holds it", path);
	for (size_t i = 0; i < w->store_count; i++)
		if (overlap(path, resolve(a, w->stores[i])))
			return err_set(e, E_CONFLICT, "'%s' overlaps the backups in '%s'", path,
				       w->stores[i]);
	*out_path = path;
	return check_apart(a, w, path, e);
}

int server_path_prepare(struct arena *a, const struct server_path_wish *w, const char *path,
			struct err *e)
{
	const char *top = w->home;
	if (node_mkdirs(path, 0755, e) != 0)
		return e->code;
	if (!can_rename(a, top, path)) {
		const char *mount = find_mount(a, path);
		top = arena_printf(a, "%s/" SERVER_PATH_TOP, mount[1] ? mount : "");
		if (!can_rename(a, top, path))
			return err_set(e, E_UNSUPPORTED,
				       "a restore could not move files from '%s' to '%s'; name a "
				       "writable directory that is no subvolume",
				       top, path);
	}
	return put_link(a, top, link_of(a, w->home, TOPS, w->dir), e);
}

int server_path_include(struct arena *a, const struct server_path_wish *w, struct err *e)
{
	char *path;
	struct stat st;
	if (w->path[0] != '/' || stat(w->path, &st) != 0 || !S_ISDIR(st.st_mode))
		return err_set(e, E_NOTFOUND,
			       "this server has no directory '%s'; give an absolute path, and the "
			       "server that has it",
			       w->path);
	if (server_path_resolve(a, w, &path, e) != 0 || server_path_check(a, path, e) != 0 ||
	    server_path_prepare(a, w, path, e) != 0)
		return e->code;
	return put_link(a, path, link_of(a, w->home, PATHS, w->dir), e);
}

int server_path_forget(struct arena *a, const char *home, const char *dir, struct err *e)
{
	const char *link = link_of(a, home, PATHS, dir);
	return unlink(link) != 0 || file_sync_parent(link) != 0 ? err_sys(e, "remove '%s'", link)
								: 0;
}
