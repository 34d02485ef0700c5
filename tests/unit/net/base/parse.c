/* SPDX-License-Identifier: Apache-2.0 */
/* Sizes, switches, lists, pairs, address ranges, durations and dates as people write them; the closest known word. */
#include "net/base/closest.h"
#include "net/base/parse.h"
#include "net/base/time.h"
#include "tests/lib/test.h"

TEST(parse, sizes_in_the_spellings_of_docker_and_mesos)
{
	static const struct { const char *in; int64_t out; } rows[] = {
		{ "512", 512 }, { "0", 0 }, { "512b", 512 }, { "64m", 64 * MIB }, { "64M", 64 * MIB }, { "64MB", 64 * MIB }, { "64mb", 64 * MIB },
		{ "64 MiB", 64 * MIB }, { "64Mi", 64 * MIB }, { " 1.5g ", 3 * GIB / 2 }, { "2TB", 2048 * GIB }, { "16k", 16 * KIB },
		{ "9223372036854775807", INT64_MAX },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		int64_t got = -1;
		if (!parse_size(str_of(rows[i].in), &got) || got != rows[i].out)
			FAIL("'%s' is %lld, not %lld", rows[i].in, (long long)got, (long long)rows[i].out);
	}
}

TEST(parse, what_is_no_size)
{
	static const char *const rows[] = { "", "m", "MB", "-1", "+5m", "1,5g", "1.5", "0x10", "1e3", "nan", "inf", "64 megs", "5x", "12i", "9999999PB",
					    "9223372036854775808" };
	int64_t got = 7;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (parse_size(str_of(rows[i]), &got) || got != 7)
			FAIL("'%s' was taken for a size", rows[i]);
}

TEST(parse, switches_in_any_letter_case)
{
	bool on = false;
	TRUE(parse_bool(STR("True"), &on) && on);
	TRUE(parse_bool(STR("off"), &on) && !on);
	FALSE(parse_bool(STR("maybe"), &on));
	FALSE(parse_bool(STR(""), &on));
}

TEST(parse, lists_by_comma_or_line)
{
	struct str rest = STR(" a, b,,c d\r\n\ne,"), item;
	static const char *const want[] = { "a", "b", "c d", "e" };
	for (size_t i = 0; i < ARRAY_LEN(want); i++) {
		TRUE(parse_item(&rest, &item));
		EQ_STR(item, want[i]);
	}
	FALSE(parse_item(&rest, &item));
	rest = (struct str){ NULL, 0 };
	FALSE(parse_item(&rest, &item));
}

TEST(parse, a_pair_is_cut_at_the_first_equals_sign)
{
	struct str name, value;
	TRUE(parse_pair(STR("A=B=C "), &name, &value));
	EQ_STR(name, "A");
	EQ_STR(value, "B=C ");
	TRUE(parse_pair(STR("EMPTY="), &name, &value));
	EQ_INT(value.len, 0);
	FALSE(parse_pair(STR("=x"), &name, &value));
	FALSE(parse_pair(STR("x"), &name, &value));
}

TEST(parse, ranges_of_addresses)
{
	static const struct { const char *range, *address; bool in; } rows[] = {
		{ "10.0.0.0/8", "10.1.2.3", true }, { "10.0.0.0/8", "11.1.2.3", false }, { "192.168.65.0/26", "192.168.65.63", true },
		{ "192.168.65.0/26", "192.168.65.64", false }, { "192.0.2.7", "192.0.2.7", true }, { "192.0.2.7", "192.0.2.8", false },
		{ "0.0.0.0/0", "203.0.113.9", true }, { "0.0.0.0/0", "2001:db8::1", false }, { "2001:db8::/32", "2001:db8:5::1", true },
		{ "2001:db8::/32", "10.0.0.1", false }, { "10.0.0.0/8", "::ffff:10.0.0.1", true }, { "10.0.0.0/8", "name", false },
	};
	struct ip_range r;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (!parse_ip_range(str_of(rows[i].range), &r) || ip_range_has(&r, str_of(rows[i].address)) != rows[i].in)
			FAIL("%s in %s is not %d", rows[i].address, rows[i].range, rows[i].in);
	FALSE(parse_ip_range(STR("10.0.0.0/33"), &r));
	FALSE(parse_ip_range(STR("10.0.0.0/"), &r));
	FALSE(parse_ip_range(STR("10.0.0/8"), &r));
}

TEST(parse, durations_of_mesos_docker_and_people)
{
	static const struct { const char *in; int64_t us; } rows[] = {
		{ "1h30m", 90 * MINUTE }, { "1h 30m", 90 * MINUTE }, { "1m30.5s", 90 * SEC + 500 * MSEC }, { "10 Minutes", 10 * MINUTE },
		{ "1 hour 5 secs", HOUR + 5 * SEC }, { "250\u00b5s", 250 }, { "1500us", 1500 }, { "0", 0 }, { "1d", DAY }, { "2 weeks", 2 * WEEK },
	};
	static const char *const bad[] = { "", "m", "1h30", "-5s", "1..5s", "1hm", "5 parsecs", "1h-5m", "99999999999weeks", "1,5s" };
	int64_t us = 7;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (!time_parse_duration(str_of(rows[i].in), &us) || us != rows[i].us)
			FAIL("'%s' is %lld us, not %lld", rows[i].in, (long long)us, (long long)rows[i].us);
	for (size_t i = 0; i < ARRAY_LEN(bad); i++)
		if (time_parse_duration(str_of(bad[i]), &us))
			FAIL("'%s' was taken for a duration", bad[i]);
}

TEST(parse, points_in_time)
{
	static const struct { const char *in; int64_t s; } rows[] = {
		{ "2024-01-31T12:00:00Z", 1706702400 }, { "2024-01-31 12:00:00Z", 1706702400 }, { "2024-01-31T14:00+02:00", 1706702400 },
		{ "2024-01-31T05:00:00 -0700", 1706702400 }, { "2024-01-31T11:00", 1706702400 }, { "2024-01-31", 1706662800 },
		{ "1706702400", 1706702400 }, { "0", 0 }, { "now", 2000000000 }, { "10m", 1999999400 }, { "2h ago", 1999992800 }, { "1h30m", 1999994600 },
		{ "2024-01-31 12:00 UTC", 1706702400 }, { "1y", 1968464000 }, { "2 months ago", 1994816000 }, { "100years", 0 },
	};
	static const char *const bad[] = { "", "2024", "20240131", "01/02/2024", "31.01.2024", "24-1-1", "2024-13-01", "2024-01-31T25:00", "2024-01-31x",
					   "yesterday", "-5m" };
	int64_t us = 7;
	(void)setenv("TZ", "XYZ+1", 1);         /* an hour behind UTC: 11:00 here is 12:00 there */
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (!time_parse_when(str_of(rows[i].in), 2000000000 * SEC, &us) || us != rows[i].s * SEC)
			FAIL("'%s' is %lld, not %lld", rows[i].in, (long long)(us / SEC), (long long)rows[i].s);
	for (size_t i = 0; i < ARRAY_LEN(bad); i++)
		if (time_parse_when(str_of(bad[i]), 2000000000 * SEC, &us))
			FAIL("'%s' was taken for a point in time", bad[i]);
}

TEST(parse, ranges_of_ipv4_alone)
{
	static const char *const bad[] = { "", "10.0.0/8", "10.0.0.0/", "10.0.0.0/33", "fd00::/8", "::ffff:10.0.0.0/104" };
	uint32_t ip4 = 0;
	int prefix = 0;
	TRUE(parse_ip4_range(STR(" 10.1.2.0/24 "), &ip4, &prefix) && ip4 == 0x0a010200 && prefix == 24);
	TRUE(parse_ip4_range(STR("192.0.2.1"), &ip4, &prefix) && ip4 == 0xc0000201 && prefix == 32);
	for (size_t i = 0; i < ARRAY_LEN(bad); i++)
		if (parse_ip4_range(str_of(bad[i]), &ip4, &prefix))
			FAIL("'%s' was taken for a range", bad[i]);
}

TEST(closest, names_what_was_meant)
{
	static const char *const keys[] = { "id", "cmd", "args", "cpus", "mem", "disk", "instances", "healthChecks", "portDefinitions", "env", "labels",
					    "constraints", NULL };
	static const struct { const char *typed, *meant; } rows[] = {
		{ "cpu", "cpus" }, { "instance", "instances" }, { "healthcheck", "healthChecks" }, { "health_checks", "healthChecks" },
		{ "memory", "mem" }, { "isntances", "instances" }, { "label", "labels" }, { "environment", "env" }, { "CMD", "cmd" },
		{ "volumes", NULL }, { "x", NULL }, { "", NULL }, { "backoffSeconds", NULL },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *got = closest_word(str_of(rows[i].typed), keys);
		if (!cstr_eq(got, rows[i].meant))
			FAIL("'%s' is closest to '%s', not '%s'", rows[i].typed, got ? got : "nothing", rows[i].meant ? rows[i].meant : "nothing");
	}
}
