/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The snapshots of the last day, to which `backup restore --at` returns the volumes of a pool:
 *
 *   POOL/top/backup-at-FROM-UNTIL   see snapshot_rules.h
 *   POOL/peak                       the most bytes that the volumes were found to have
 *
 * The group's keeper orders each snapshot, as only the leader knows which files count. The agent
 * thins them, also in a pool that only the trash still holds. All functions block.
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/err.h"
#include "roles/agent/copier/snapshot_rules.h"
#include "roles/data/volume_names.h"

/* Among the stages, so that version 0.4.0, which cannot thin them, deletes them when it starts. */
#define SNAPSHOTS_OF_TREES VOLUME_DIR_INCOMING "earlier"

struct kept_snapshots {
	struct kept_snapshot *rows; /* oldest first */
	size_t count, cap;
};

/* Adds the snapshots in `top` that have `entry`, or with NULL all. */
void snapshots_list(struct arena *a, struct kept_snapshots *l, const char *top, const char *entry);
/* Renames `path` to the name for the times of `s`. */
int snapshots_name(struct arena *a, const char *path, struct kept_snapshot s, struct err *e);
/* The directory of a volume's snapshots outside a pool; see tree_snapshots.h. */
char *snapshots_of_trees(struct arena *a, const char *volumes, const char *entry);

/* Deletes those that are no longer due, and all of them before the pool grows on a filling disk. */
int snapshots_thin(const char *pool, struct err *e);
/* An estimate of the room that they take. */
int64_t snapshots_bytes(const char *pool);
