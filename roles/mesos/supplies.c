/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/mesos/supplies.h"

#define INODES_COUNTED 10000000 /* so a million inodes are ample on any disk */

enum disk_space supply_level(const protect_Supply *s)
{
	if (s->left == 0 && s->total > 0)
		return DISK_SPACE_NONE;
	const bool is_capped = s->kind == protect_Supply_Kind_INODES && s->total > INODES_COUNTED;
	return disk_space_of(s->left, is_capped ? INODES_COUNTED : s->total);
}

bool supply_is_short(const protect_Supply *s)
{
	protect_Supply less = *s;
	less.left = s->left / 3 * 2;
	return supply_level(&less) != DISK_SPACE_AMPLE;
}

const char *supply_name(protect_Supply_Kind kind)
{
	static const char *const names[] = { "disk space", "inodes", "processes", "memory" };
	static_assert(ARRAY_LEN(names) == _protect_Supply_Kind_ARRAYSIZE, "a name for each kind");
	return names[kind];
}

protect_Supply supply_in(const volume_Report *report, protect_Supply_Kind kind)
{
	for (size_t i = 0; i < report->shortages_count; i++)
		if (report->shortages[i].kind == kind)
			return report->shortages[i];
	if (kind == protect_Supply_Kind_BYTES)
		return (protect_Supply){ .left = report->free_bytes, .total = report->total_bytes };
	return (protect_Supply){ .kind = kind };
}

bool supply_find_used_up(const volume_Report *report, protect_Supply *out)
{
	for (protect_Supply_Kind kind = 0; kind < _protect_Supply_Kind_ARRAYSIZE; kind++) {
		const protect_Supply s = supply_in(report, kind);
		if (supply_level(&s) != DISK_SPACE_NONE)
			continue;
		if (out)
			*out = s;
		return true;
	}
	return false;
}
