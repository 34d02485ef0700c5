/* SPDX-License-Identifier: Apache-2.0 */
/* Opens untrusted paths, which must not lead out of a directory. */
#pragma once

#include <linux/openat2.h>

/*
 * openat2(2), repeated while the kernel asks for that. The kernel refuses a path or a symlink with
 * ".." if any process of the machine renames or mounts anything during the lookup.
 * Returns the descriptor, or -1 with errno set.
 */
int confined_open(int dir_fd, const char *path, const struct open_how *how);
