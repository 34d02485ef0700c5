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
#include <string.h>
#include <sys/file.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <sys/xattr.h>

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

static int fill(int image_fd, int volume_fd, struct err *e)
{
	struct stat st;
	char mark;
	bool half = fgetxattr(volume_fd, MARK, &mark, 1) > 0;
	if (!half && !is_empty(volume_fd))
		return 0;
	int rc = half ? copy_clear(volume_fd, e) : 0;
	bool marked = fsetxattr(volume_fd, MARK, "1", 1, 0) == 0;
	if (rc == 0 && fstat(image_fd, &st) != 0)
		rc = err_sys(e, "stat the image's directory");
	if (rc == 0)
		rc = copy_contents(openat(image_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC), volume_fd, e);
	if (rc == 0)
		rc = copy_owner(&st, volume_fd, e);
	if (rc == 0 && marked && fremovexattr(volume_fd, MARK) != 0)
		rc = err_sys(e, "mark a volume as filled");
	return rc;
}

int fill_volume(int source_fd, int users_fd, int root_fd, const char *target, struct err *e)
{
	AUTO_MOUNTFD struct mountfd t = MOUNTFD_NONE;
	AUTO_FD int image_fd = paths_open(root_fd, target, O_RDONLY | O_DIRECTORY);
	if (image_fd < 0)
		return 0;
	int rc = mountfd_copy(source_fd, "", 0, users_fd, &t, e);
	if (rc != 0)
		return rc;
	AUTO_FD int volume_fd = openat(t.fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (volume_fd < 0)
		return errno == ENOTDIR ? 0 : err_sys(e, "open the volume for '%s'", target);
	if (flock(volume_fd, LOCK_EX) != 0)
		return err_sys(e, "lock the volume for '%s'", target);
	return fill(image_fd, volume_fd, e) == 0 ? 0 : err_wrap(e, "fill the new volume '%s' from the image", target);
}
