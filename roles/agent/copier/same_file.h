/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a new file of a backup store take no room for what the previous backup holds already. */
#pragma once

#include "net/base/base.h"

/*
 * `fd` is the complete new file. If `earlier` has the same contents, make `path` a hard link to it
 * and return true: the caller discards the new file. Otherwise, where the file system has reflinks, as
 * XFS and Btrfs do, the two files share the blocks that are equal. Neither is ever a reason to fail.
 */
bool same_file_share(int fd, const char *earlier, const char *path);
