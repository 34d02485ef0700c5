/* SPDX-License-Identifier: Apache-2.0 */
/* The bound on snapshots for `--at`. The plan of `protect` names it, and agents keep it. */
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
