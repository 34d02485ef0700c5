/* SPDX-License-Identifier: Apache-2.0 */
/* Measures and removes directory trees that containers have written to. */
#pragma once

#include "net/base/err.h"

/* Removes a directory tree without following symlinks or crossing mounts. */
int dir_tree_remove(const char *path, struct err *e);
int64_t dir_tree_bytes(const char *path); /* disk usage; blocking call */
