/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/mesos/supplies.h"

#include "tests/lib/test.h"

TEST(supplies, a_tenth_is_low_and_a_hundredth_is_used_up)
{
	static const struct {
		protect_Supply_Kind kind;
		int64_t left, total;
		enum disk_space level;
	} rows[] = {
		{ protect_Supply_Kind_PROCESSES, 100, 1000, DISK_SPACE_AMPLE },
		{ protect_Supply_Kind_PROCESSES, 99, 1000, DISK_SPACE_LOW },
		{ protect_Supply_Kind_PROCESSES, 10, 1000, DISK_SPACE_LOW },
		{ protect_Supply_Kind_PROCESSES, 9, 1000, DISK_SPACE_NONE },
		{ protect_Supply_Kind_PROCESSES, 0, 50, DISK_SPACE_NONE },
		{ protect_Supply_Kind_INODES, 0, 0, DISK_SPACE_AMPLE }, /* btrfs */
		{ protect_Supply_Kind_INODES, 1000000, INT64_MAX, DISK_SPACE_AMPLE },
		{ protect_Supply_Kind_INODES, 99999, 500000000, DISK_SPACE_NONE },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const protect_Supply s = { .kind = rows[i].kind,
					   .left = rows[i].left,
					   .total = rows[i].total };
		EQ_INT(supply_level(&s), rows[i].level);
	}
}

TEST(supplies, a_report_without_shortages_is_judged_by_its_bytes)
{
	protect_Supply found;
	volume_Report report = { .free_bytes = GIB, .total_bytes = 10 * GIB };
	FALSE(supply_find_used_up(&report, NULL));
	report.free_bytes = MIB;
	TRUE(supply_find_used_up(&report, &found));
	EQ_INT(found.kind, protect_Supply_Kind_BYTES);
	EQ_INT(found.left, MIB);
}

TEST(supplies, a_kind_of_a_later_release_is_ignored)
{
	protect_Supply found, listed[] = { { .kind = _protect_Supply_Kind_ARRAYSIZE, .total = 900 },
					   { .kind = protect_Supply_Kind_INODES, .total = 900 } };
	volume_Report report = { .shortages = listed, .shortages_count = 1 };
	FALSE(supply_find_used_up(&report, NULL));
	report.shortages_count = 2;
	TRUE(supply_find_used_up(&report, &found));
	EQ_INT(found.kind, protect_Supply_Kind_INODES);
}
