/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/terminal/cron_words.h"

#include "tests/lib/test.h"

TEST(cron_words, daily_and_weekly_schedules_are_said_and_others_are_quoted)
{
	static const char *const rows[][2] = {
		{ "0 3 * * 2", "on Tuesdays at 03:00 UTC" },
		{ "5 23 * * 7", "on Sundays at 23:05 UTC" },
		{ "30 2 * * *", "each day at 02:30 UTC" },
		{ "0 3 1-7 * 1", "on the schedule '0 3 1-7 * 1' in UTC" },
		{ "0 3 * * 1,4", "on the schedule '0 3 * * 1,4' in UTC" },
		{ "0 3 * * 2 2030", "on the schedule '0 3 * * 2 2030' in UTC" },
		{ "0 3 * * 8", "on the schedule '0 3 * * 8' in UTC" },
		{ "0 * * * *", "on the schedule '0 * * * *' in UTC" },
		{ "0", "on the schedule '0' in UTC" },
		{ "", "on the schedule '' in UTC" },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		EQ_STR(cron_words(&a, rows[i][0]), rows[i][1]);
}
