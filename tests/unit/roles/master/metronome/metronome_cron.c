/* SPDX-License-Identifier: Apache-2.0 */
/* Schedules: vectors of Metronome's CronSpec tests, days on which clocks change, and a plain search minute by minute as reference. */
#include "net/base/file.h"
#include "net/base/rnd.h"
#include "net/base/time.h"
#include "roles/master/metronome/cron.h"
#include "tests/lib/test.h"

static int64_t at(const char *iso)
{
	int64_t us = 0;
	TRUE(time_parse_iso(str_of(iso), &us));
	return us / SEC;
}

static const char *next_text(const char *text, const char *zone, const char *after, char out[32])
{
	struct time_zone *z = NULL;
	struct cron c;
	struct err e = { 0 };
	EQ_INT(zone_load(zone, &z, &e), 0);
	EQ_INT(cron_parse(str_of(text), &c, &e), 0);
	int64_t s = cron_next(&c, z, at(after));
	zone_free(z);
	time_iso(s * SEC, out);
	out[16] = '\0';
	return s ? out : "never";
}

static const struct { const char *cron, *zone, *after, *next; } vectors[] = {
	{ "0 9 1-7 * 1",      "UTC", "2017-10-02T10:00:00Z", "2017-11-06T09:00" },
	{ "0 9 1-7 * 1-5",    "UTC", "2017-10-02T10:00:00Z", "2017-10-03T09:00" },
	{ "0 9 1-7 * 6-7",    "UTC", "2017-10-02T10:00:00Z", "2017-10-07T09:00" },
	{ "0 9 8-14 * 1-5",   "UTC", "2017-10-02T10:00:00Z", "2017-10-09T09:00" },
	{ "0 9 22-28 * 6-7",  "UTC", "2017-10-02T10:00:00Z", "2017-10-22T09:00" },
	{ "* * * * 3",        "UTC", "2017-10-02T10:00:00Z", "2017-10-04T00:00" },
	{ "* * */1 * 3",      "UTC", "2017-10-02T10:00:00Z", "2017-10-04T00:00" },
	{ "0 0 20-31 2 *",    "UTC", "2017-10-02T10:00:00Z", "2018-02-20T00:00" },
	{ "0 0 29 2 *",       "UTC", "2017-10-02T10:00:00Z", "2020-02-29T00:00" },
	{ "0 0 29 2 1",       "UTC", "2025-01-01T00:00:00Z", "2044-02-29T00:00" },
	{ "* * * * 1",        "UTC", "2017-12-27T00:00:00Z", "2018-01-01T00:00" },
	{ "0 12 L * *",       "UTC", "2024-02-01T00:00:00Z", "2024-02-29T12:00" },
	{ "0 12 L-2 * *",     "UTC", "2024-02-01T00:00:00Z", "2024-02-27T12:00" },
	{ "0 12 LW * *",      "UTC", "2024-03-01T00:00:00Z", "2024-03-29T12:00" },
	{ "0 12 1W * *",      "UTC", "2024-06-01T00:00:00Z", "2024-06-03T12:00" },
	{ "0 12 * * 5L",      "UTC", "2024-03-01T00:00:00Z", "2024-03-29T12:00" },
	{ "0 12 * * MON#2",   "UTC", "2024-03-01T00:00:00Z", "2024-03-11T12:00" },
	{ "0 0 1 1 * 2030",   "UTC", "2024-03-01T00:00:00Z", "2030-01-01T00:00" },
	{ "0 0 1 1 * 2020",   "UTC", "2024-03-01T00:00:00Z", "never" },
	{ "0 18 * jan-mar fri-mon", "UTC", "2024-04-01T00:00:00Z", "2025-01-03T18:00" },
	{ "55 23 * * *",      "Europe/Rome",      "2019-03-30T22:55:00Z", "2019-03-31T21:55" },
	/* Clocks go from 2:00 to 3:00: what is due between runs an hour later, by the clock. */
	{ "30 2 * * *",       "Europe/Berlin",    "2025-03-29T12:00:00Z", "2025-03-30T01:30" },
	{ "30 2 * * *",       "Europe/Berlin",    "2025-03-30T01:30:00Z", "2025-03-31T00:30" },
	/* From 3:00 back to 2:00: once, but every hour for what runs in all of them. */
	{ "30 2 * * *",       "Europe/Berlin",    "2025-10-25T12:00:00Z", "2025-10-26T00:30" },
	{ "30 2 * * *",       "Europe/Berlin",    "2025-10-26T00:30:00Z", "2025-10-27T01:30" },
	{ "30 2 * * *",       "Europe/Berlin",    "2025-10-26T01:00:00Z", "2025-10-27T01:30" },
	{ "30 * * * *",       "Europe/Berlin",    "2025-10-26T00:30:00Z", "2025-10-26T01:30" },
	{ "15 2 * * *",       "Australia/Lord_Howe", "2025-10-04T00:00:00Z", "2025-10-04T15:45" },     /* half an hour */
	{ "0 0 * * *",        "America/Sao_Paulo", "2025-10-04T12:00:00Z", "2025-10-05T03:00" },
	{ "0 0 * * *",        "Asia/Kathmandu",   "2025-10-04T12:00:00Z", "2025-10-04T18:15" },
};

TEST(metronome_cron, next_times)
{
	char out[32];
	for (size_t i = 0; i < ARRAY_LEN(vectors); i++) {
		const char *next = next_text(vectors[i].cron, vectors[i].zone, vectors[i].after, out);
		if (strcmp(next, vectors[i].next) != 0)
			FAIL("'%s' in %s after %s: %s, expected %s", vectors[i].cron, vectors[i].zone, vectors[i].after, next, vectors[i].next);
	}
}

/* tests/lib/cron_days.py calculated them another way. */
TEST(metronome_cron, agrees_with_python_on_days_on_which_clocks_change)
{
	AUTO_FREE char *text = NULL;
	struct err e = { 0 };
	size_t lines = 0;
	EQ_INT(file_read("tests/data/cron_days", &text, &e), 0);
	struct str rest = str_of(text);
	for (; rest.p && rest.len > 0; lines++) {
		struct str line = str_cut(&rest, '\n');
		AUTO_FREE char *cron = str_dup(str_cut(&line, '|'));
		AUTO_FREE char *zone = str_dup(str_cut(&line, '|'));
		AUTO_FREE char *after = str_dup(str_cut(&line, '|'));
		char out[32];
		if (!str_eq_c(line, next_text(cron, zone, after, out)))
			FAIL("'%s' in %s after %s: %s, expected " STR_FMT, cron, zone, after, out, STR_ARG(line));
	}
	TRUE(lines > 500);
}

TEST(metronome_cron, what_cannot_be_read_is_refused)
{
	static const char *const bad[] = { "", "* * * *", "60 * * * *", "* 24 * * *", "* * 0 * *", "* * * 13 *", "* * * * 8", "*/0 * * * *", "5-1 * * * *",
					   "0 0 31 2 *", "0 0 30-31 2 *", "0 0 31 4,6,9,11 *", "a * * * *", "* * * * * * *", "1,,2 * * * *", "1- * * * *" };
	struct cron c;
	struct err e;
	for (size_t i = 0; i < ARRAY_LEN(bad); i++)
		if (cron_parse(str_of(bad[i]), &c, &e) != E_INVALID)
			FAIL("'%s' was taken", bad[i]);
	EQ_INT(cron_parse(STR("  */1  */2 *  * * "), &c, &e), 0);
	EQ_STR(c.text, "* */2 * * *");
	EQ_INT(cron_parse(STR("@weekly"), &c, &e), 0);
	EQ_STR(c.text, "0 0 * * 0");
	EQ_INT(cron_parse(STR("0 22-2 * * *"), &c, &e), E_INVALID);
	TRUE(strstr(e.text, "write 22-23,0-2"));
}

/* ---- against a search that looks at every minute of real time ---- */

static bool clock_shows(const struct cron *c, const struct time_zone *z, int64_t unix_s)
{
	int64_t local = unix_s + zone_span(z, unix_s).offset_s, year;
	int month, day;
	date_from_days(local / 86400, &year, &month, &day);
	return (c->minutes >> local % 3600 / 60 & 1) && (c->hours >> local % 86400 / 3600 & 1) && (c->months >> month & 1) &&
	       (c->days >> day & 1) && (c->weekdays >> weekday_of(local / 86400) & 1);
}

TEST(metronome_cron, agrees_with_a_search_by_the_minute_far_from_changes_of_clocks)
{
	static const char *const zones[] = { "UTC", "Europe/Berlin", "America/New_York", "Australia/Sydney", "Asia/Kolkata", "Africa/Casablanca" };
	struct rnd r;
	rnd_seed(&r, test_seed());
	for (size_t round = test_rounds(300); round > 0; round--) {
		AUTO_FREE char *text = xasprintf("%d-59/%d %d-23/%d %d-31 * *", (int)rnd_below(&r, 60), (int)rnd_below(&r, 30) + 1, (int)rnd_below(&r, 24),
						 (int)rnd_below(&r, 5) + 1, (int)rnd_below(&r, 28) + 1);
		struct time_zone *z;
		struct cron c;
		struct err e;
		EQ_INT(zone_load(zones[rnd_below(&r, ARRAY_LEN(zones))], &z, &e), 0);
		EQ_INT(cron_parse(str_of(text), &c, &e), 0);
		int64_t after = at("2024-01-01T00:00:00Z") + (int64_t)rnd_below(&r, 10ull * 365 * 86400), next = cron_next(&c, z, after);
		struct zone_span before = zone_span(z, after), behind = zone_span(z, next);
		int64_t t = (after / 60 + 1) * 60;
		while (!clock_shows(&c, z, t) && t < next + 86400)
			t += 60;
		if (before.since_s == behind.since_s && before.since_s < after - 86400 && t != next)
			FAIL("'%s' after %lld: %lld, expected %lld", text, (long long)after, (long long)next, (long long)t);
		zone_free(z);
	}
}

TEST(metronome_cron, zones_built_in_agree_with_the_machines_files)
{
	struct err e;
	for (size_t i = 0; i < zone_row_count; i++) {
		struct time_zone *file, built = { .changes = xcalloc(strlen(zone_rows[i].changes) / 4 + 1, sizeof(struct zone_change)) };
		struct str rest = str_of(zone_rows[i].changes);
		EQ_INT(zone_load(zone_rows[i].name, &file, &e), 0);
		EQ_INT(zone_read_rule(str_of(zone_rows[i].rule), &built, &e), 0);
		while (rest.p && rest.len > 0) {
			int64_t when, offset;
			TRUE(str_i64(str_cut(&rest, ' '), &when) && str_i64(str_cut(&rest, ' '), &offset));
			built.changes[built.count++] = (struct zone_change){ when, (int32_t)offset };
		}
		for (int64_t t = at("2024-01-01T00:00:00Z"); t < at("2060-01-01T00:00:00Z"); t += 7 * 86400)
			if (zone_span(file, t).offset_s != zone_span(&built, t).offset_s)
				FAIL("%s at %lld: %d, the file says %d", zone_rows[i].name, (long long)t, zone_span(&built, t).offset_s, zone_span(file, t).offset_s);
		free(built.changes);
		zone_free(file);
	}
}

TEST(metronome_cron, unknown_zones_are_refused)
{
	static const char *const bad[] = { "", "Mars/Olympus", "../etc/passwd", "/etc/localtime", "Europe", "UTC\n" };
	struct time_zone *z;
	struct err e;
	for (size_t i = 0; i < ARRAY_LEN(bad); i++)
		EQ_INT(zone_load(bad[i], &z, &e), E_INVALID);
}

TEST(metronome_cron, mistyped_zones_get_a_suggestion)
{
	EQ_STR(zone_closest("europe/berlin"), "Europe/Berlin");
	EQ_STR(zone_closest("Tokyo"), "Asia/Tokyo");
	EQ_STR(zone_closest("America/New York"), "America/New_York");
	TRUE(!zone_closest("GMT+8") && !zone_closest("PDT"));
}
