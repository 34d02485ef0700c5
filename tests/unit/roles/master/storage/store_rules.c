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

TEST(store_rules, of_the_backups_off_site_the_newest_goes_last)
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

/* Of a disk of 1,000 bytes, which is low below 100 and has a reserve of 50. */
static size_t going(int64_t free_bytes, int64_t coming_bytes, bool is_asked, const int64_t freed[3])
{
	const struct store_disk d = { free_bytes, 1000, coming_bytes, is_asked, 0, false };
	return store_rules_count_going(&d, freed, 3);
}

TEST(store_rules, the_oldest_backups_leave_room_and_an_asked_number_yields_later)
{
	static const int64_t freed[] = { 40, 80, 120 };
	EQ_INT(going(240, 40, false, freed), 0);
	EQ_INT(going(239, 40, false, freed), 1);
	EQ_INT(going(170, 40, false, freed), 2);
	EQ_INT(going(170, 40, true, freed), 0);
	EQ_INT(going(130, 40, true, freed), 1);
	EQ_INT(going(60, 40, false, freed), 3);
}

TEST(store_rules, spared_backups_yield_only_until_the_files_fit)
{
	struct store_disk d = { .free_bytes = 200, .total_bytes = 1000, .coming_bytes = 160 };
	static const int64_t freed[] = { 20, 40, 60 };
	EQ_INT(store_rules_count_going(&d, freed, 3), 3);
	d.spares = true;
	EQ_INT(store_rules_count_going(&d, freed, 3), 1);
	d.coming_bytes = 220;
	EQ_INT(store_rules_count_going(&d, freed, 3), 0);
}

TEST(store_rules, no_backup_goes_for_a_trifle_or_for_one_that_still_would_not_fit)
{
	EQ_INT(going(80, 2, false, (int64_t[]){ 1, 2, 3 }), 0);
	EQ_INT(going(80, 2, false, (int64_t[]){ 60, 61, 62 }), 1);
	EQ_INT(going(50, 2, false, (int64_t[]){ 1, 2, 3 }), 2);
	EQ_INT(going(300, 900, false, (int64_t[]){ 40, 80, 120 }), 0);
	EQ_INT(going(5, 0, false, (int64_t[]){ 10, 20, 30 }), 3);
}

TEST(store_rules, the_last_good_backup_of_each_volume_stays)
{
	volume_Volume rows[] = { { .id = "files" }, { .id = "db", .log_us = 1 }, { .id = "gone" } };
	volume_Volume stopped = { .id = "db" };
	const struct volume_list live = { .rows = rows, .count = 2 };
	const volume_Backup all[] = {
		{ .unix_us = 9 * DAY, .volumes = &stopped, .volumes_count = 1, .lacking_count = 1 },
		{ .unix_us = 8 * DAY, .volumes = rows, .volumes_count = 1 },
		{ .unix_us = 7 * DAY, .volumes = &rows[1], .volumes_count = 1, .base_only = true },
		{ .unix_us = 6 * DAY, .volumes = rows, .volumes_count = 2 },
		{ .unix_us = 5 * DAY, .volumes = rows, .volumes_count = 3 },
	};
	static const bool is_needed[] = { true, true, true, false, true };
	for (size_t i = 0; i < ARRAY_LEN(all); i++)
		EQ_INT(store_rules_is_needed(all, i, &live, 10 * DAY), is_needed[i]);
	FALSE(store_rules_is_needed(all, 4, &live, 13 * DAY));
}

TEST(store_rules, the_newest_base_backup_before_a_restore_point_stays)
{
	volume_Volume bases[4], db = { .id = "db",
				       .points_us = (int64_t[]){ 8 * DAY + HOUR, 6 * DAY },
				       .points_us_count = 2 };
	volume_Backup all[ARRAY_LEN(bases)];
	const struct volume_list live = { .rows = &db, .count = 1 };
	for (size_t i = 0; i < ARRAY_LEN(all); i++) {
		const int64_t unix_us = (9 - (int64_t)i) * DAY;
		bases[i] = (volume_Volume){ .id = "db", .log_us = unix_us };
		all[i] = (volume_Backup){ .unix_us = unix_us,
					  .volumes = &bases[i],
					  .volumes_count = 1 };
	}
	for (size_t i = 1; i < ARRAY_LEN(all); i++)
		EQ_INT(store_rules_is_needed(all, i, &live, 10 * DAY), i != 2);
	db.points_us_count = 1;
	FALSE(store_rules_is_needed(all, 3, &live, 10 * DAY));
}
