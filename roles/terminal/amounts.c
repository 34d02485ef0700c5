/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/terminal/amounts.h"

char *amounts_bytes(struct arena *a, int64_t bytes)
{
	if (bytes >= GIB)
		return arena_printf(a, "%.1f GB", (double)bytes / GIB);
	return bytes >= MIB ? arena_printf(a, "%lld MB", bytes / MIB)
			    : arena_printf(a, "%lld KB", bytes / KIB);
}

char *amounts_age(struct arena *a, int64_t us)
{
	static const struct {
		int64_t us;
		const char *name;
	} units[] = { { DAY, "day" }, { HOUR, "hour" }, { MINUTE, "minute" }, { SEC, "second" } };
	size_t i = 0;
	while (i + 1 < ARRAY_LEN(units) && us < 2 * units[i].us)
		i++;
	long long count = MAX(us, (int64_t)0) / units[i].us;
	return arena_printf(a, "%lld %s%s", count, units[i].name, count == 1 ? "" : "s");
}
