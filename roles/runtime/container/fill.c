/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Fills new volumes from the image, see fill.h. An extended attribute marks a volume while it is
 * being filled, so that it is cleared and refilled after a crash. Without support for extended
 * attributes, a partly filled volume stays as it is.
 */
#include "roles/runtime/container/fill.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <string.h>
#include <sys/file.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include "net/base/str.h"
#include "net/limits.h"
#include "roles/data/kept_files.h"
#include "roles/runtime/container/copy.h"
#include "roles/runtime/container/mountfd.h"
#include "roles/runtime/container/paths.h"

#define MARK "trusted.dcos.filling"

/* Whether the directory is empty, ignoring the lost+found of a dedicated disk. */
static bool is_empty(int dir_fd)
{
	int own = openat(dir_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *d = own < 0 ? NULL : fdopendir(own);
	struct dirent *de;
	bool empty = d != NULL;
	while (empty && (de = readdir(d)))
		empty = strcmp(de->d_name, ".") == 0 || strcmp(de->d_name, "..") == 0 || strcmp(de->d_name, "lost+found") == 0;
	if (d)
		(void)closedir(d);
	return empty;
}

/*
 * Copies the image directory's owner and mode. If that owner is root, a volume that already belongs
 * to the task's user (as in Mesos) keeps its owner. Our fsuid is the container's root.
 */
static int copy_owner(const struct stat *image, int volume_fd, struct err *e)
{
	const uid_t root = (uid_t)setfsuid((uid_t)-1);
	struct stat volume;
	if (fstat(volume_fd, &volume) != 0)
		return err_sys(e, "stat a volume");
	bool keep = volume.st_uid != root && image->st_uid == root;
	if ((!keep && fchown(volume_fd, image->st_uid, image->st_gid) != 0) || fchmod(volume_fd, image->st_mode & 07777) != 0)
		return err_sys(e, "copy the owner and mode of the image's directory to a volume");
	return 0;
}

/* Whether each file with contents is the image's, as when another service has only filled the volume. */
static bool has_only_image_files(int dir_fd, int image_fd, int depth)
{
	int own = depth < LIMIT_IMAGE_DEPTH ? openat(dir_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
	DIR *d = own < 0 ? NULL : fdopendir(own);
	bool same = d != NULL;
	for (const struct dirent *de; same && (de = readdir(d));) {
		struct stat st, theirs;
		if (cstr_eq(de->d_name, ".") || cstr_eq(de->d_name, ".."))
			continue;
		same = fstatat(dir_fd, de->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0;
		if (same && S_ISDIR(st.st_mode)) {
			AUTO_FD int inner = paths_open_plain(dir_fd, de->d_name, O_PATH | O_DIRECTORY);
			AUTO_FD int of_image = paths_open_plain(image_fd, de->d_name, O_PATH | O_DIRECTORY);
			same = has_only_image_files(inner, of_image, depth + 1);
		} else if (same && S_ISREG(st.st_mode) && st.st_size > 0) {
			same = fstatat(image_fd, de->d_name, &theirs, AT_SYMLINK_NOFOLLOW) == 0 &&
			       theirs.st_size == st.st_size && theirs.st_mtime == st.st_mtime;
		}
	}
	if (d)
		(void)closedir(d);
	return same;
}

/* The directories that a volume is filled from, in that order. Either may be -1. */
struct fill_sources {
	int image_fd, heritage_fd;
	const char *sqlite;              /* only this file and its journals; NULL: everything */
};

static int copy_directory(int from_fd, int volume_fd, struct err *e)
{
	struct stat st;
	if (fstat(from_fd, &st) != 0)
		return err_sys(e, "stat the directory");
	int rc = copy_contents(openat(from_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC), volume_fd, e);
	return rc != 0 ? rc : copy_owner(&st, volume_fd, e);
}

/* The file's owner gets the volume, in which SQLite creates the journals. */
static int copy_sqlite(int from_fd, const char *file, int volume_fd, struct err *e)
{
	static const char *const endings[] = { "", "-wal", "-journal" };
	for (size_t i = 0; i < ARRAY_LEN(endings); i++) {
		AUTO_FREE char *name = xasprintf("%s%s", file, endings[i]);
		struct stat st;
		if (fstatat(from_fd, name, &st, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(st.st_mode))
			continue;
		st.st_mode = 0755;
		if (copy_one(from_fd, name, volume_fd, e) != 0 || copy_owner(&st, volume_fd, e) != 0)
			return e->code;
	}
	return 0;
}

static int copy_source(int from_fd, const char *sqlite, int volume_fd, struct err *e)
{
	if (from_fd < 0)
		return 0;
	return sqlite ? copy_sqlite(from_fd, sqlite, volume_fd, e) : copy_directory(from_fd, volume_fd, e);
}

static int fill(struct fill_sources from, int volume_fd, struct err *e)
{
	char mark;
	const bool half = fgetxattr(volume_fd, MARK, &mark, 1) > 0, inherits = from.heritage_fd >= 0;
	const bool is_new = half || is_empty(volume_fd);
	if (!is_new && !(inherits && has_only_image_files(volume_fd, from.image_fd, 0)))
		return 0;
	int rc = half ? copy_clear(volume_fd, e) : 0;
	bool marked = fsetxattr(volume_fd, MARK, "1", 1, 0) == 0;
	if (rc == 0 && is_new)
		rc = copy_source(from.image_fd, from.sqlite, volume_fd, e);
	if (rc == 0)
		rc = copy_source(from.heritage_fd, from.sqlite, volume_fd, e);
	if (rc == 0 && inherits && syncfs(volume_fd) != 0)       /* the program takes them for durable */
		rc = err_sys(e, "sync the volume");
	if (rc != 0 && is_new)                                   /* half a copy may have filled the disk */
		(void)copy_clear(volume_fd, &(struct err){ 0 });
	if (rc == 0 && marked && fremovexattr(volume_fd, MARK) != 0)
		rc = err_sys(e, "mark a volume as filled");
	return rc;
}

/* The file that the mount stands for (heap), or NULL. */
static char *sqlite_of(const dcos_ContainerMount *m)
{
	const struct str target = str_of(m->target), ending = STR(KEPT_SQLITE_ENDING);
	return str_ends(target, ending) ? str_dup(str_head(target, target.len - ending.len)) : NULL;
}

int fill_volume(int source_fd, int users_fd, int root_fd, const dcos_ContainerMount *m, struct err *e)
{
	AUTO_MOUNTFD struct mountfd t = MOUNTFD_NONE, heritage = MOUNTFD_NONE;
	AUTO_FREE char *sqlite = sqlite_of(m), *place = xstrdup(m->target);
	AUTO_FD int image_fd = m->fill ? paths_open(root_fd, sqlite ? dirname(place) : place, O_RDONLY | O_DIRECTORY) : -1;
	if (m->heritage && mountfd_copy(AT_FDCWD, m->heritage, MOUNTFD_NO_DEV, users_fd, &heritage, e) != 0)
		return err_wrap(e, "take over the files in '%s'", m->target);
	AUTO_FD int heritage_fd = m->heritage ? paths_open(heritage.fd, m->heritage_path, O_RDONLY | O_DIRECTORY) : -1;
	if (m->heritage && heritage_fd < 0)
		return err_sys(e, "take over the files in '%s'", m->target);
	if (image_fd < 0 && heritage_fd < 0)
		return 0;
	int rc = mountfd_copy(source_fd, "", 0, users_fd, &t, e);
	if (rc != 0)
		return rc;
	AUTO_FD int volume_fd = openat(t.fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (volume_fd < 0)
		return errno == ENOTDIR ? 0 : err_sys(e, "open the volume for '%s'", m->target);
	if (flock(volume_fd, LOCK_EX) != 0)
		return err_sys(e, "lock the volume for '%s'", m->target);
	if (fill((struct fill_sources){ image_fd, heritage_fd, sqlite ? basename(sqlite) : NULL }, volume_fd, e) != 0)
		return err_wrap(e, "fill the new volume '%s' from the %s", m->target, m->heritage ? "old container" : "image");
	return 0;
}

int fill_link(int root_fd, const char *writable, const dcos_ContainerMount *m, struct err *e)
{
	AUTO_FREE char *file = sqlite_of(m), *place = xstrdup(m->target);
	if (!file)
		return 0;
	AUTO_FREE char *upper = xasprintf("%s/upper", writable);
	AUTO_FD int upper_fd = open(upper, O_PATH | O_DIRECTORY | O_CLOEXEC), dir_fd = -1;
	AUTO_FD int written_fd = paths_open(upper_fd, file, O_PATH | O_NOFOLLOW);
	struct stat st;
	if (written_fd >= 0 && fstat(written_fd, &st) == 0 && S_ISREG(st.st_mode))
		return 0;                /* the program has renamed a file over the link, and that has the rows */
	const char *name = basename(file);
	AUTO_FREE char *kept = xasprintf("%s/%s", m->target, name);
	if (paths_make_dir(root_fd, dirname(place), &dir_fd, e) != 0)
		return e->code;
	(void)unlinkat(dir_fd, name, 0);         /* the image's file, or the last start's link */
	return symlinkat(kept, dir_fd, name) != 0 ? err_sys(e, "link '%s' to its volume", m->target) : 0;
}
