/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A pool is a btrfs that holds the volumes of one protected group, or their second copy:
 *
 *   volumes/pools/ID/disk
 *                    top/live-X/ENTRY     the volumes share a subvolume, so a snapshot is one instant
 *                    top/COPY-X, backup-X snapshots
 *                    users/live-X.ENTRY   a mark for each link into the pool
 *
 * The directory of such a volume is a symlink to its entry. So it is mounted, renamed and put into the
 * trash like any other. Files are deleted only after pool_unlink has removed their mark.
 */
#pragma once

#include "net/base/arena.h"
#include "proto/volume.pb.h"
#include "roles/runtime/host/dir_tree.h"

#define POOL_LIVE "live"
#define POOL_KEPT "backup-at-" /* see snapshots.h */

struct pool_place {
	char *pool, *top; /* paths */
	char *subvolume;
};

/* The entries of a directory and a final NULL; none if it cannot be read whole. */
char **pool_names(struct arena *a, const char *dir);
char **pool_list(struct arena *a, const char *volumes); /* paths, and a final NULL */
char *pool_unique(struct arena *a, const char *prefix); /* "PREFIX-X" */
char *pool_entry(struct arena *a, const char *dir);     /* a short file name for a volume */
/* Measures a volume, whether or not it is in a pool. */
struct dir_tree_usage pool_measure(const char *path);
int64_t pool_measure_all(const volume_Ask *work); /* the bytes of its sources */

/* Whether `link` leads into a pool, and unless `dir` is NULL to the entry of that volume. */
bool pool_find(struct arena *a, const char *link, const char *dir, struct pool_place *out);
/* Whether all sources are in one subvolume. */
bool pool_find_all(struct arena *a, const volume_Ask *work, struct pool_place *out);
/* Names a subvolume for volumes, which the caller creates after their links. */
void pool_name_subvolume(struct arena *a, struct pool_place *at);
/* Creates a pool for files of that size, with a first link that only holds it. */
int pool_create(struct arena *a, const char *volumes, int64_t bytes, const char *link,
		struct pool_place *out, struct err *e);
/* With `dir` NULL, the link only holds the pool. */
int pool_link(const struct pool_place *at, const char *dir, const char *link, struct err *e);
void pool_unlink(const char *link); /* does nothing to other files */

/* A subvolume that a task has created in one of the sources, or NULL. Snapshots leave it out. */
char *pool_find_nested(struct arena *a, const volume_Ask *work);
/* Takes a snapshot that lasts until *out_fd is closed. */
int pool_borrow(struct arena *a, const struct pool_place *at, char **out_path, int *out_fd,
		struct err *e);
/* Deletes the snapshots PREFIX-X, except those of POOL_KEPT and `kept`, which may be NULL. */
int pool_prune(const char *top, const char *prefix, const char *kept, struct err *e);

int pool_mount(const char *pool, struct err *e);
/* Whether only the trash links into it. Such a pool shrinks, and keeps no spare room. */
bool pool_is_trash(const char *pool);
/* Keeps spare room, and room for least_bytes of files. */
int pool_grow(const char *pool, int64_t least_bytes, struct err *e);
/* Deletes what has no mark: entries, subvolumes, or the whole pool. */
int pool_tidy(const char *pool, struct err *e);
