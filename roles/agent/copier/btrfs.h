/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A btrfs in a file. While it is in use, all blocks of the file are allocated, so a full disk
 * beneath it fails no write. All functions block.
 */
#pragma once

#include "net/base/err.h"

/* E_UNSUPPORTED: the kernel lacks something. E_NOTFOUND: a program is missing. */
int btrfs_check(struct err *e);
/* The size of a new file system for files of that size. */
int64_t btrfs_size_for(int64_t bytes);
int btrfs_make(const char *file, int64_t size, struct err *e);
bool btrfs_is_mounted(const char *top);
int btrfs_mount(const char *file, const char *top, struct err *e);
/* Keeps spare room in it, as far as the disk beneath allows. */
int btrfs_grow(const char *file, const char *top, int64_t least_bytes, struct err *e);
/* For one that is only read: gives all unused blocks back to the disk, until it grows again. */
int btrfs_shrink(const char *file, const char *top, struct err *e);

/* Of subvolumes that are entries of `top`: */
int btrfs_create(const char *top, const char *name, struct err *e);
int btrfs_snapshot(const char *top, const char *of, const char *name, bool writable, struct err *e);
int btrfs_delete(const char *top, const char *name, struct err *e);
/* Whether nothing was written to a subvolume since its snapshot. */
bool btrfs_is_unchanged(const char *top, const char *name, const char *snapshot);
/* The path below `dir` of a subvolume, which no snapshot includes; or NULL. The caller frees it. */
char *btrfs_find_nested(const char *dir);
int btrfs_sync(const char *top, struct err *e);
void btrfs_reclaim(const char *top); /* begins to free the room of deleted subvolumes */
