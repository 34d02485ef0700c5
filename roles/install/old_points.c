/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/old_points.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>

#include "net/base/file.h"
#include "net/base/read_whole.h"
#include "net/protobuf/pb_util.h"
#include "proto/volume.pb.h"
#include "roles/mesos/volume_names.h"

static int expire(const char *trash, const char *slot, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf old = { .max = MIB }, new = BUF_INIT;
	const char *path = arena_printf(&a, "%s%s/about", trash, slot);
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	volume_Copy copy;
	if (read_whole(fd, &old) != 0 ||
	    pb_read(&a, volume_Copy_fields, buf_view(&old), &copy, NULL) != 0 ||
	    str_of(copy.point).len == 0)
		return 0;
	copy.removed_us = SEC;
	if (pb_write(volume_Copy_fields, &copy, &new, e) != 0)
		return e->code;
	return file_write(path, 0600, buf_view(&new), e);
}

int old_points_expire(const char *work_dir, struct err *e)
{
	AUTO_FREE char *trash = xasprintf("%s/volumes/" VOLUME_DIR_TRASH, work_dir);
	DIR *dir = opendir(trash);
	int rc = 0;
	if (!dir)
		return errno == ENOENT ? 0 : err_sys(e, "read '%s'", trash);
	for (const struct dirent *entry; rc == 0 && (entry = readdir(dir));)
		rc = expire(trash, entry->d_name, e);
	(void)closedir(dir);
	return rc;
}
