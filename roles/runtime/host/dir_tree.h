/* SPDX-License-Identifier: Apache-2.0 */
/* Measures and removes directory trees that containers have written to. */
#pragma once

#include "net/base/err.h"

/* Removes a directory tree without following symlinks or crossing mounts. */
int dir_tree_remove(const char *path, struct err *e);
struct dir_tree_usage {
	int64_t bytes, files;
	int64_t written_us; /* the newest change of contents, by the wall clock */
};
struct dir_tree_usage dir_tree_measure(const char *path); /* blocking call */
int64_t dir_tree_bytes(const char *path);                 /* disk usage; blocking call */
/* Also what is on other devices, such as the btrfs subvolumes that any task may create. */
struct dir_tree_usage dir_tree_measure_across(const char *path);
