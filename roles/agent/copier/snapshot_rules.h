/* SPDX-License-Identifier: Apache-2.0 */
/* Which snapshots of a pool are kept. Pure. Times are of the wall clock. */
#pragma once

#include "net/base/base.h"

/* The files were as the snapshot has them from its taking until the last look that found no change. */
struct kept_snapshot {
	int64_t from_us, until_us;
	const char *top, *name;
};

/* `older` is the previous snapshot that stays, or NULL. */
bool snapshot_rules_keep(const struct kept_snapshot *older, const struct kept_snapshot *s,
			 int64_t now_us);
/* The room that snapshots may take beyond the most that the files have taken. */
int64_t snapshot_rules_room(int64_t peak_bytes, int64_t disk_free_bytes);

/* For these two, `all` is sorted by from_us. */
/* The snapshot that answers for a time, or NULL. It has no later write. */
const struct kept_snapshot *snapshot_rules_at(const struct kept_snapshot *all, size_t count,
					      int64_t unix_us);
/* The oldest time from which each time up to now has an answer; 0: there is none. */
int64_t snapshot_rules_reach(const struct kept_snapshot *all, size_t count, int64_t now_us,
			     bool has_btrfs);
