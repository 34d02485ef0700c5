/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The two halves of `docker cp`: one packs a path as a tar stream, and the other unpacks the stream.
 * Each half runs on either side, in the container or on the user's machine. Both block.
 */
#pragma once

#include <sys/types.h>

#include "net/base/err.h"

/*
 * Writes a file or a directory tree under its last name, and DIR/. as the directory's contents.
 * `follow`: a symlink at the top stands for its target. E_CLOSED: the reader has left.
 */
int parcel_pack(const char *path, bool follow, int out_fd, struct err *e);

enum parcel_owners {
	PARCEL_OWNER_SELF,   /* the files belong to this process, and lose their set-id bits */
	PARCEL_OWNER_PACKED, /* they get the ids in the stream */
	PARCEL_OWNER_GIVEN,  /* they get `uid` and `gid` */
};

struct parcel_target {
	const char *path;
	bool is_directory; /* the stream is any archive, so `path` must be an existing directory */
	enum parcel_owners owners;
	uid_t uid;
	gid_t gid;
};

/*
 * Unpacks into `to->path` if that is a directory; otherwise the packed file or directory gets that
 * name. No entry leads outside. Each file appears whole or not at all; devices are left out.
 */
int parcel_unpack(int in_fd, const struct parcel_target *to, struct err *e);
