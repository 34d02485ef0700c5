/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/terminal/cron_words.h"

#include "net/base/str.h"

static const char *const weekdays[] = { "Sunday",   "Monday", "Tuesday",  "Wednesday",
					"Thursday", "Friday", "Saturday", "Sunday" };

const char *cron_words(struct arena *a, const char *cron)
{
	struct str rest = str_of(cron);
	uint64_t minute, hour, weekday;
	const bool has_time = str_u64(str_cut(&rest, ' '), &minute) && minute < 60 &&
			      str_u64(str_cut(&rest, ' '), &hour) && hour < 24;
	if (has_time && str_eq_c(rest, "* * *"))
		return arena_printf(a, "each day at %02d:%02d UTC", (int)hour, (int)minute);
	if (has_time && str_starts(rest, STR("* * ")) &&
	    str_u64(str_from(rest, strlen("* * ")), &weekday) && weekday < ARRAY_LEN(weekdays))
		return arena_printf(a, "on %ss at %02d:%02d UTC", weekdays[weekday], (int)hour,
				    (int)minute);
	return arena_printf(a, "on the schedule '%s' in UTC", cron);
}
