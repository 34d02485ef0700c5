/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/problems/site_health.h"

#include "tests/lib/test.h"

static void note(struct site_visits *v, double answers, double errors, int64_t now_us)
{
	site_visits_note(v, (struct visit_report){ .answers = answers, .errors = errors }, now_us);
}

static bool fails(const struct site_visits *v, int64_t now_us)
{
	return site_health_fails(&v->of[VISITS_CERTAIN], 0, now_us);
}

TEST(site_health, a_small_site_fails_until_it_answers_well)
{
	struct site_visits v = { 0 };
	for (int minute = 0; minute < 5; minute++) {
		FALSE(fails(&v, minute * MINUTE));
		note(&v, 1, 1, minute * MINUTE);
	}
	TRUE(fails(&v, 20 * MINUTE));
	note(&v, 1, 0, 20 * MINUTE);
	FALSE(fails(&v, 20 * MINUTE));
}

TEST(site_health, one_edge_that_fails_counts_within_a_minute_though_another_is_well)
{
	struct site_visits v = { 0 };
	for (int64_t at_us = 10 * SEC; at_us <= 50 * SEC; at_us += 10 * SEC) {
		FALSE(fails(&v, at_us));
		note(&v, 100, 60, at_us);
		note(&v, 100, 0, at_us + SEC);
	}
	TRUE(fails(&v, 52 * SEC));
	FALSE(fails(&v, 80 * SEC));
}
