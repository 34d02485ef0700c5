/* SPDX-License-Identifier: Apache-2.0 */
/*
 * PostgreSQL's data directory in a volume, and files below a directory that a container may be
 * changing. No symlink is followed.
 */
#pragma once

#include "net/base/buf.h"
#include "net/base/err.h"
#include "proto/volume.pb.h"

/*
 * Finds the data directory in work->paths[0]. That is the PGDATA of a server that runs there. Other
 * files are searched, and of several directories, as after a major upgrade or with a user's base
 * backup, the one that a server has used last counts. *out_path is on the heap, and "." for the volume
 * itself. The caller owns *out_fd. E_NOTFOUND.
 */
int data_dir_open(const volume_Ask *work, char **out_path, int *out_fd, struct err *e);
/*
 * Appends a line for each small file that is not the server's own, and "PATH/" for a directory.
 * Returns the kinds of omission below, or 0.
 */
unsigned data_dir_user_files(int dir, struct buf *out);
enum { DATA_DIR_TOO_MANY = 1, DATA_DIR_LARGE_OR_SPECIAL = 2 };
/* Removes the settings that tie a database to its standby, unless they name `epoch` or a later one. */
int data_dir_release(int dir, uint64_t epoch, struct err *e);
/* Makes a copy of a protected database run by itself. Changes nothing in any other volume. */
int data_dir_detach(const char *volume, struct err *e);

/* Opens a regular file. With O_CREAT, new files and directories get the owner of `root`. */
int data_dir_file(int root, const char *path, int flags, int *out_fd, struct err *e);
/* Appends up to `most` bytes from `offset`. E_NOTFOUND. */
int data_dir_read(int root, const char *path, int64_t offset, size_t most, struct buf *out,
		  struct err *e);
/* Replaces a small file as a whole, so that it survives a power failure. */
int data_dir_replace(int root, const char *path, struct str bytes, struct err *e);
/* Removes a file or tree, if it exists. */
int data_dir_remove(int root, const char *path, struct err *e);
/* Appends up to `most` names in a directory, each with a newline. A missing one has none. */
void data_dir_list(int root, const char *path, size_t most, struct buf *out);
