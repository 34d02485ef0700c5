/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>

#include "net/base/time.h"
#include "roles/cli/compose/traffic.h"
#include "roles/node/metrics/tally.h"
#include "tests/lib/test.h"

static struct tally_path row_of(const struct app_tally *t, const char *name)
{
	for (size_t i = 0; i < TALLY_PATHS; i++)
		if (cstr_eq(t->paths[i].name, name))
			return t->paths[i];
	return (struct tally_path){ 0 };
}

/* In each of 30 reports, 25 slow paths of a crawler surround a checkout that fails at once. */
static struct app_tally crawled_hour(const char *before, const char *after, bool crawler_fails)
{
	struct app_tally hour = { 0 };
	for (int report = 0, n = 0; report < 30; report++) {
		struct app_tally t = { 0 };
		for (int i = 0; i < 25; i++, n++) {
			char path[40];
			(void)snprintf(path, sizeof(path), "%s%c%c%c%s", before, 'a' + n % 26,
				       'a' + n / 26 % 26, 'a' + n / 676, after);
			tally_count_request(&t, STR("GET"), STR("/"), false, 3 * SEC);
			tally_count_request(&t, STR("GET"), str_of(path), crawler_fails, 15 * SEC);
			if (i == report % 25)
				tally_count_request(&t, STR("GET"), STR("/checkout"), true, MSEC);
		}
		tally_merge(&hour, &t);
		tally_sort_paths(&hour);
	}
	return hour;
}

TEST(tally_paths, a_crawler_does_not_displace_a_path_that_always_fails)
{
	const struct app_tally hours[] = {
		crawled_hour("/tag/", "", false),
		crawled_hour("/tag/", "", true),
		crawled_hour("/", "", false),
		crawled_hour("/", "/feed", false),
	};
	for (size_t i = 0; i < ARRAY_LEN(hours); i++) {
		EQ_INT(row_of(&hours[i], "GET /checkout").requests, 30);
		EQ_INT(row_of(&hours[i], "GET /checkout").errors, 30);
		EQ_INT(row_of(&hours[i], "GET /").requests, 750);
	}
}

TEST(tally_paths, the_paths_of_a_crawler_are_counted_together)
{
	const struct app_tally hour = crawled_hour("/tag/", "", false);
	EQ_STR(hour.paths[0].name, "GET /tag/*");
	EQ_INT(hour.paths[0].requests, 743); /* seven have rows of their own */
}

TEST(tally_paths, the_usual_traffic_leaves_out_the_period_and_partial_minutes)
{
	static const char text[] =
		"{\"step\":60,\"created\":50,\"until\":250,"
		"\"services\":{\"/a/b\":{\"points\":["
		"{\"time\":0,\"requests\":30},{\"time\":60,\"requests\":180},"
		"{\"time\":120,\"requests\":500},{\"time\":180,\"requests\":580},"
		"{\"time\":240,\"requests\":10}]}}}";
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct period period = { .app = "/a/b", .from_sec = 120, .until_sec = 240 };
	yyjson_val *history;
	EQ_INT(json_parse_in(&a, str_of(text), &history, NULL), 0);
	EQ_INT(traffic_compare(&a, history, &period).during, 540);
	EQ_INT(traffic_compare(&a, history, &period).usual, 180);

	period = (struct period){ .app = "/a/b", .from_sec = 0, .until_sec = 300 };
	EQ_INT(traffic_compare(&a, history, &period).during, 390);
	EQ_INT(traffic_compare(&a, history, &period).usual, -1);
}
