/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Initializes a new volume from the image's directory at its mount point, as Docker does: files,
 * owner and mode. Images rely on this for a writable, prepopulated data directory.
 */
#pragma once

#include "net/base/err.h"

/*
 * Copies the image's directory `target` into an empty volume. Does nothing if the volume has files
 * or the image lacks the directory. If several containers start on one new volume, the first fills
 * it and the others wait.
 * source_fd: the volume. users_fd: the container's user namespace, or -1. root_fd: the image's
 * root, with nothing mounted at target yet.
 */
int fill_volume(int source_fd, int users_fd, int root_fd, const char *target, struct err *e);
