/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/store_rules.h"

#include "tests/lib/test.h"

#define NOON_US (1769860800LL * SEC) /* 2026-01-31 */

TEST(store_rules, an_id_is_the_time_unless_an_earlier_backup_is_ahead)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	EQ_STR(store_rules_next_id(&a, NOON_US, NULL), "20260131T120000Z");
	EQ_STR(store_rules_next_id(&a, NOON_US, "20260131T115959Z"), "20260131T120000Z");
	EQ_STR(store_rules_next_id(&a, NOON_US, "20260131T120000Z"), "20260131T120001Z");
	EQ_STR(store_rules_next_id(&a, NOON_US, "20991231T235959Z"), "21000101T000000Z");
}

TEST(store_rules, a_directory_that_no_id_can_follow_stops_no_backup)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	EQ_STR(store_rules_next_id(&a, NOON_US, "99999999T999999Z"), "20260131T120000Z");
	EQ_STR(store_rules_next_id(&a, NOON_US, "99991231T235959Z"), "20260131T120000Z");
}

TEST(store_rules, the_newest_goes_last_and_an_only_copy_never)
{
	struct stored_copy copies[] = {
		{ "5", COPY_NEWEST, 0 },   { "4", COPY_OFF_SITE, 0 }, { "3", COPY_UNFINISHED, 0 },
		{ "2", COPY_OFF_SITE, 0 }, { "1", COPY_ONLY, 0 },
	};
	static const char *const order[] = { "3", "2", "4", "5", "1" };
	EQ_INT(store_rules_give_way(copies, ARRAY_LEN(copies), SHORTAGE_LITTLE), 3);
	EQ_INT(store_rules_give_way(copies, ARRAY_LEN(copies), SHORTAGE_DIRE), 4);
	for (size_t i = 0; i < ARRAY_LEN(copies); i++)
		EQ_STR(copies[i].id, order[i]);
	EQ_INT(store_rules_give_way(&copies[4], 1, SHORTAGE_DIRE), 0);
}
