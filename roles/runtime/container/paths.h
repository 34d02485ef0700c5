/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Paths inside an image, whose names and symlinks are untrusted. They are resolved with the image
 * as root (openat2), so they cannot lead to the host, and then used by descriptor, so they cannot
 * be swapped in between.
 */
#pragma once

#include <fcntl.h>

#include "net/base/err.h"

/* openat2(2) with root_fd as the root. */
int paths_open(int root_fd, const char *path, uint64_t flags);
/* Like paths_open, but refuses symlinks and mount crossings. For kernel file systems. */
int paths_open_plain(int dir_fd, const char *path, uint64_t flags);
/* Opens a directory with O_PATH, creating it and its parents if needed. The caller owns *out_fd. */
int paths_make_dir(int root_fd, const char *path, int *out_fd, struct err *e);
/* Replaces whatever is at `path` with a new regular file, creating parent directories. */
int paths_make_file(int root_fd, const char *path, const char *text, size_t len, struct err *e);
/* Opens a mount point (directory or file), creating it if needed. */
int paths_make_target(int root_fd, const char *path, bool is_dir, int *out_fd, struct err *e);
