/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/copier/snapshot_rules.h"

#include "tests/lib/test.h"

static size_t thin(struct kept_snapshot *all, size_t count, int64_t now_us)
{
	size_t kept = 0;
	for (size_t i = 0; i < count; i++)
		if (snapshot_rules_keep(kept > 0 ? &all[kept - 1] : NULL, &all[i], now_us))
			all[kept++] = all[i];
	return kept;
}

TEST(snapshot_rules, two_busy_days_leave_few_snapshots_and_no_gap)
{
	static struct kept_snapshot all[128];
	size_t count = 0;
	const int64_t end_us = 3 * DAY;
	for (int64_t now_us = DAY; now_us <= end_us; now_us += 10 * SEC) {
		all[count] = (struct kept_snapshot){ .from_us = now_us, .until_us = now_us };
		count = thin(all, count + 1, now_us);
		EQ_INT(count < 110, true);
		EQ_INT(snapshot_rules_reach(all, count, now_us, true), all[0].from_us);
	}
	EQ_INT(snapshot_rules_reach(all, count, end_us, true), 2 * DAY);
	EQ_INT(snapshot_rules_at(all, count, end_us - 15 * SEC)->from_us, end_us - 20 * SEC);
	EQ_INT(snapshot_rules_at(all, count, end_us - 9 * MINUTE)->from_us, end_us - 10 * MINUTE);
	EQ_INT(snapshot_rules_at(all, count, end_us - 100 * MINUTE)->from_us, end_us - 2 * HOUR);
}

TEST(snapshot_rules, files_that_rested_for_a_week_are_kept_for_a_day_after_their_change)
{
	const struct kept_snapshot s = { .from_us = DAY, .until_us = 8 * DAY };
	EQ_INT(snapshot_rules_keep(NULL, &s, 9 * DAY), true);
	EQ_INT(snapshot_rules_keep(NULL, &s, 9 * DAY + 1), false);
}

TEST(snapshot_rules, a_time_on_another_node_has_no_answer)
{
	const struct kept_snapshot all[] = { { .from_us = HOUR, .until_us = 2 * HOUR },
					     { .from_us = 5 * HOUR, .until_us = 6 * HOUR } };
	EQ_INT(snapshot_rules_at(all, 2, HOUR - 1) == NULL, true);
	EQ_INT(snapshot_rules_at(all, 2, 4 * HOUR) == NULL, true);
	EQ_INT(snapshot_rules_reach(all, 2, 6 * HOUR, true), 5 * HOUR);
}

TEST(snapshot_rules, ten_minutes_on_another_node_end_the_listed_times)
{
	const struct kept_snapshot all[] = { { .from_us = MINUTE, .until_us = 2 * MINUTE },
					     { .from_us = 12 * MINUTE, .until_us = 15 * MINUTE } };
	EQ_INT(snapshot_rules_reach(all, 2, 15 * MINUTE, true), 12 * MINUTE);
	EQ_INT(snapshot_rules_reach(all, 2, 15 * MINUTE, false), MINUTE);
}

TEST(snapshot_rules, room_is_bounded_by_the_files_and_by_the_disk)
{
	EQ_INT(snapshot_rules_room(MIB, 100 * GIB), GIB);
	EQ_INT(snapshot_rules_room(10 * GIB, 100 * GIB), 5 * GIB);
	EQ_INT(snapshot_rules_room(10 * GIB, 8 * GIB), 2 * GIB);
}
