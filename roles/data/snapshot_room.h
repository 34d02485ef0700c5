/* SPDX-License-Identifier: Apache-2.0 */
/* The bounds on snapshots for `--at`. Masters name them to the user, and agents keep them. */
#pragma once

#include "net/base/base.h"

/* For the earlier versions of files of this size. */
static inline int64_t snapshot_room_for_changes(int64_t bytes)
{
	return MAX(bytes / 2, (int64_t)GIB);
}

/* Without btrfs, the snapshots of a volume share nothing with it. */
static inline int64_t snapshot_room_for_trees(int64_t bytes)
{
	return bytes + snapshot_room_for_changes(bytes);
}

/*
 * The longest gap that thinning leaves before a time of this age. In a longer gap the volume was on
 * another node, or its server was away. Without btrfs, each snapshot also waits for a round of the copy.
 */
static inline int64_t snapshot_gap_us(int64_t age_us, bool has_btrfs)
{
	const int64_t recent_us = 5 * MINUTE;
	return has_btrfs && age_us + recent_us <= HOUR ? recent_us : HOUR;
}
