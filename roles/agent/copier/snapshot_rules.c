/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/copier/snapshot_rules.h"

#include "roles/data/snapshot_room.h"

/* Each step is a multiple of the one before. All pools so keep snapshots of the same times. */
static const struct {
	int64_t age_us, step_us;
} tiers[] = { { 5 * MINUTE, 1 }, { HOUR, 2 * MINUTE }, { DAY, 30 * MINUTE } };

bool snapshot_rules_keep(const struct kept_snapshot *older, const struct kept_snapshot *s,
			 int64_t now_us)
{
	for (size_t i = 0; i < ARRAY_LEN(tiers); i++)
		if (now_us - s->until_us <= tiers[i].age_us)
			return !older ||
			       older->until_us / tiers[i].step_us != s->until_us / tiers[i].step_us;
	return false;
}

int64_t snapshot_rules_room(int64_t peak_bytes, int64_t disk_free_bytes)
{
	return MIN(snapshot_room_for_changes(peak_bytes), disk_free_bytes / 4);
}

const struct kept_snapshot *snapshot_rules_at(const struct kept_snapshot *all, size_t count,
					      int64_t unix_us)
{
	while (count > 0 && all[count - 1].from_us > unix_us)
		count--;
	if (count == 0 || unix_us - all[count - 1].until_us > snapshot_gap_us(DAY, false))
		return NULL;
	return &all[count - 1];
}

int64_t snapshot_rules_reach(const struct kept_snapshot *all, size_t count, int64_t now_us,
			     bool has_btrfs)
{
	int64_t oldest_us = 0;
	for (int64_t at_us = now_us;; at_us = oldest_us - 1) {
		const struct kept_snapshot *s = snapshot_rules_at(all, count, at_us);
		if (!s || at_us - s->until_us > snapshot_gap_us(now_us - at_us, has_btrfs))
			break;
		oldest_us = s->from_us;
	}
	return oldest_us;
}
