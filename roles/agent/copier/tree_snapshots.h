/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Snapshots without btrfs. The node that has a volume's second copy takes them from that copy, after
 * each round. Snapshots share their unchanged files as hard links, and are never written to.
 *
 *   SNAPSHOTS_OF_TREES/ENTRY/backup-at-FROM-UNTIL/ENTRY   the files
 *                                                /about   their digest and size
 *
 * Whoever uses SNAPSHOTS_OF_TREES/ENTRY locks it. All functions block, but skip a locked directory.
 */
#pragma once

#include "roles/trees/writer.h"

/* Volumes that are given the same moments keep snapshots of the same times. */
struct tree_moment {
	const uint8_t *digest; /* of a tree_scan that includes the files */
	int64_t unix_us;       /* they have no later write */
	/* No earlier snapshot is prolonged, as the files may have changed and changed back unseen. */
	int64_t since_us;
};

/* `mirror` is a path that ends in ENTRY. A failure is only logged, as the mirror matters more. */
void tree_snapshots_take(const char *volumes, const char *mirror, struct tree_moment moment);
/* Like room_check, but the room of snapshots counts as free, unless the work is in the background. */
int tree_snapshots_check_room(const volume_Ask *work, int fd, int64_t bytes, struct err *e);
/* If only that check passes, deletes the oldest snapshots to make the room. */
int tree_snapshots_make_room(const volume_Ask *work, int fd, int64_t bytes, struct err *e);
/* tree_writer_open, and then that. */
int tree_snapshots_open_writer(const volume_Ask *work, struct tree_writer *w, const char *root,
			       int64_t bytes, struct err *e);
/* Deletes those that are no longer due, and all on a filling disk. Returns whether it found any. */
bool tree_snapshots_thin(const char *volumes, int64_t unix_us, struct err *e);
