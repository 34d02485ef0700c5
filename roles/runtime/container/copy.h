/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Flattens image layers into one directory, for hosts without overlayfs. Slow: each container gets
 * its own copy.
 */
#pragma once

#include "net/base/err.h"

/*
 * Copies a layer over the contents of `to_fd` with owners, times, extended attributes and hard
 * links, and applies whiteouts. Layers are in overlayfs format (from unpack.c). Fails for trees
 * deeper than LIMIT_IMAGE_DEPTH.
 */
int copy_layer(const char *layer, int to_fd, struct err *e);
/* Copies the contents of any directory in the same way. Takes ownership of from_fd. */
int copy_contents(int from_fd, int to_fd, struct err *e);
/* Copies one file, symlink or device under the same name. */
int copy_one(int from_fd, const char *name, int to_fd, struct err *e);
/* Removes the contents of a directory. */
int copy_clear(int fd, struct err *e);
