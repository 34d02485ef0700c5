/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/old_points.h"

#include <fcntl.h>

#include "net/base/file.h"
#include "net/base/read_whole.h"
#include "net/protobuf/pb_util.h"
#include "proto/volume.pb.h"
#include "roles/node/node.h"
#include "tests/lib/test.h"

static int64_t time_after_revert(char *point)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf written = BUF_INIT, found = BUF_INIT;
	char top[] = "/tmp/old-points-XXXXXX";
	volume_Copy copy = { .dir = "named/shop", .removed_us = 9 * DAY, .point = point };
	struct err e = { 0 };
	TRUE(mkdtemp(top));
	const char *slot = arena_printf(&a, "%s/volumes/trash/1", top),
		   *path = arena_printf(&a, "%s/about", slot);
	EQ_INT(node_mkdirs(slot, 0700, &e), 0);
	EQ_INT(pb_write(volume_Copy_fields, &copy, &written, &e), 0);
	EQ_INT(file_write(path, 0600, buf_view(&written), &e), 0);
	EQ_INT(old_points_expire(top, &e), 0);
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	EQ_INT(read_whole(fd, &found), 0);
	EQ_INT(pb_read(&a, volume_Copy_fields, buf_view(&found), &copy, &e), 0);
	EQ_INT(file_remove_tree(top, &e), 0);
	return copy.removed_us;
}

TEST(old_points, a_point_expires_and_other_trash_stays)
{
	EQ_INT(time_after_revert("point"), SEC);
	EQ_INT(time_after_revert(NULL), 9 * DAY);
}
