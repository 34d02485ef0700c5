/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/commands/timeline.h"

#include "tests/lib/test.h"

/* The text has ' for each quote. */
static yyjson_val *parsed(struct arena *a, const char *text)
{
	char *json = arena_strdup(a, text);
	yyjson_val *value = NULL;
	for (char *p = json; (p = strchr(p, '\''));)
		*p = '"';
	EQ_INT(json_parse_in(a, str_of(json), &value, NULL), 0);
	return value;
}

static const char *lines_of(struct arena *a, const char *releases, const char *backups,
			    const char *volumes)
{
	const struct timeline_facts f = { .id = "/shop",
					  .command = "compose",
					  .store = "",
					  .releases = parsed(a, releases),
					  .backups = parsed(a, backups),
					  .volumes = parsed(a, volumes),
					  .now_us = 99 * SEC };
	const struct timeline_entries all = timeline_of(a, &f);
	const char *text = "";
	for (size_t i = 0; i < all.count; i++) {
		const struct timeline_entry *x = &all.rows[i];
		text = arena_printf(a, "%s%d-%d %s, %d: %s\n", text, (int)(x->unix_us / SEC),
				    (int)(x->until_us / SEC), x->kind, (int)x->release, x->command);
	}
	return text;
}

TEST(timeline, stretches_of_the_wal_that_touch_are_one_entry)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *backups =
		"[{'id': 'C', 'unix_us': 50000000, 'base_only': true, 'volumes':"
		"  [{'name': '/shop/db', 'log_us': 51000000, 'log_until_us': 60000000}]},"
		" {'id': 'B', 'unix_us': 20000000, 'volumes':"
		"  [{'name': '/shop/db', 'log_us': 21000000, 'log_until_us': 30000000}]},"
		" {'id': 'A', 'unix_us': 10000000, 'off_site': true, 'volumes':"
		"  [{'name': '/shop/db', 'log_us': 11000000, 'log_until_us': 21000000}]}]";
	EQ_STR(lines_of(&a, "[]", backups, "[]"),
	       "51-60 WAL, 0: dcos backup restore /shop/db --at TIME\n"
	       "20-0 backup, 0: dcos backup restore /shop --backup B\n"
	       "11-30 WAL, 0: dcos backup restore /shop/db --at TIME\n"
	       "10-0 backup off site, 0: dcos backup restore /shop --backup A\n");
}

TEST(timeline, only_own_volumes_and_points_with_their_copies_are_listed)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *releases =
		"[{'number': 1, 'restorable': true, 'state': 'succeeded',"
		"  'ended': '1970-01-01T00:00:01.000Z'},"
		" {'number': 4, 'restorable': true, 'state': 'cancelled',"
		"  'created': '1970-01-01T00:05:00.000Z', 'ended': '1970-01-01T00:06:00.000Z'},"
		" {'number': 5, 'restorable': true, 'state': 'deploying',"
		"  'created': '1970-01-01T00:07:00.000Z'},"
		" {'number': 2, 'ended': '1970-01-01T00:00:03.000Z', 'point':"
		"  {'id': 'gone', 'of': 1, 'time': '1970-01-01T00:00:02Z', 'volumes': "
		"['/shop/a']}},"
		" {'number': 3, 'ended': '1970-01-01T00:00:05.000Z', 'point':"
		"  {'id': 'kept', 'of': 1, 'time': '1970-01-01T00:00:04Z', 'volumes': "
		"['/shop/a']}}]";
	const char *volumes =
		"[{'name': '/shop/a', 'state': 'TRASH', 'point': 'kept'},"
		" {'name': '/shop/a', 'state': 'TRASH', 'id': 'x', 'removed_us': 7000000},"
		" {'name': '/shop/a', 'state': 'READY', 'snapshots_us': 8000000},"
		" {'name': '/shop/inner/a', 'state': 'TRASH'}, {'name': '/shops/a', 'state': "
		"'TRASH'}]";
	EQ_STR(lines_of(&a, releases, "[]", volumes),
	       "8-99 snapshots, 1: dcos backup restore /shop/a --at TIME\n"
	       "7-0 trash of /shop/a, 1: dcos volume restore x\n"
	       "4-0 restore point, 1: compose rollback --with-data --before 3\n"
	       "1-0 code, 1: compose rollback 1\n");
}

TEST(timeline, a_point_whose_wal_has_given_way_is_not_listed)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *releases = "[{'number': 2, 'point': {'of': 1, 'time': '1970-01-01T00:00:20Z',"
			       "   'volumes': ['/shop/a'], 'logged': ['/shop/a']}},"
			       " {'number': 3, 'point': {'of': 2, 'time': '1970-01-01T00:00:55Z',"
			       "   'volumes': ['/shop/a'], 'logged': ['/shop/a']}}]";
	const char *backups =
		"[{'id': 'B', 'base_only': true, 'volumes':"
		"  [{'name': '/shop/a', 'log_us': 51000000, 'log_until_us': 60000000}]},"
		" {'id': 'A', 'base_only': true, 'volumes':"
		"  [{'name': '/shop/a', 'log_us': 11000000}]}]";
	EQ_STR(lines_of(&a, releases, backups, "[]"),
	       "55-0 restore point, 2: compose rollback --with-data --before 3\n"
	       "51-60 WAL, 0: dcos backup restore /shop/a --at TIME\n");
}
