/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/mesos/standing.h"

#include "net/base/rnd.h"
#include "roles/discovery/edge_aside.h"
#include "tests/lib/test.h"

/* ---- which side serves better ---- */

enum { NOWHERE, HERE, THERE, BOTH };

static struct standing_app app(const char *id, int where)
{
	return (struct standing_app){ .id = id,
				      .is_site = strstr(id, "web") != NULL,
				      .has_data = strstr(id, "db") != NULL,
				      .here = (where & HERE) != 0,
				      .there = (where & THERE) != 0 };
}

TEST(standing, a_server_yields_unless_it_serves_the_site_better)
{
	static const struct {
		int web, db, worker;
		bool yields;
	} rows[] = {
		{ THERE, THERE, THERE, true }, { BOTH, THERE, THERE, true },
		{ BOTH, THERE, HERE, true },   { THERE, THERE, HERE, true },
		{ BOTH, NOWHERE, BOTH, true }, { BOTH, HERE, HERE, false },
		{ BOTH, HERE, THERE, false },  { HERE, HERE, HERE, false },
		{ HERE, THERE, THERE, false }, { NOWHERE, THERE, THERE, false },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct standing_app shop[] = { app("/shop/web", rows[i].web),
						     app("/shop/db", rows[i].db),
						     app("/shop/jobs/worker", rows[i].worker) };
		if (standing_should_yield(shop, ARRAY_LEN(shop)) != rows[i].yields)
			FAIL("row %zu", i);
	}
}

TEST(standing, a_broken_or_indifferent_site_does_not_close_the_only_server_of_another)
{
	struct standing_app all[] = { app("/shop/web", BOTH), app("/shop/db", HERE),
				      app("/blog/web", BOTH), app("/broken/web", NOWHERE) };
	FALSE(standing_should_yield(all, ARRAY_LEN(all)));
	all[2] = app("/blog/web", THERE);
	TRUE(standing_should_yield(all, ARRAY_LEN(all)));
	FALSE(standing_should_yield(NULL, 0));
}

/* ---- the agent ---- */

TEST(standing, a_server_that_hears_nobody_any_more_opens_again)
{
	struct standing s = { .touch_us = SEC };
	TRUE(standing_answered(&s, 5 * SEC, true, true));
	TRUE(standing_answered(&s, 6 * SEC, true, false));
	TRUE(standing_is_aside(&s, 5 * SEC + STANDING_LEASE_US - 1));
	FALSE(standing_is_aside(&s, 5 * SEC + STANDING_LEASE_US));
}

TEST(standing, a_late_answer_does_not_undo_a_newer_one)
{
	struct standing s = { .touch_us = SEC };
	TRUE(standing_answered(&s, 6 * SEC, true, true));
	FALSE(standing_answered(&s, 5 * SEC, false, false));
	TRUE(standing_is_aside(&s, 7 * SEC));
	TRUE(standing_answered(&s, 7 * SEC, false, false));
	FALSE(standing_answered(&s, 6 * SEC, true, true));
	FALSE(standing_is_aside(&s, 7 * SEC));
}

/*
 * Elections, reboots and pauses take a server out of touch without the leader losing its machine,
 * and delay answers at will, also those of an earlier cut.
 */
TEST(standing, a_server_steps_aside_only_while_it_is_cut_off)
{
	enum weather { CALM, UPSET, CUT } weather = CALM;
	struct {
		int64_t asked_us; /* 0: no question is on its way */
		bool out;
	} asks[4] = { 0 };
	struct standing s = { 0 };
	struct rnd rnd;
	bool cut_since_touch = false;
	size_t asides = 0;
	rnd_seed(&rnd, test_seed());
	for (int64_t now_us = SEC; now_us < (int64_t)test_rounds(20000) * SEC; now_us += SEC) {
		if (rnd_below(&rnd, 8) == 0)
			weather = (enum weather)rnd_below(&rnd, 3);
		cut_since_touch = weather == CUT || (weather == UPSET && cut_since_touch);
		if (weather == CALM)
			standing_in_touch(&s, now_us);
		for (size_t i = 0; i < ARRAY_LEN(asks); i++) {
			if (asks[i].asked_us != 0 && rnd_below(&rnd, 3) == 0) {
				(void)standing_answered(&s, asks[i].asked_us, asks[i].out, true);
				asks[i].asked_us = 0;
			} else if (asks[i].asked_us == 0 && weather != CALM) {
				asks[i].asked_us = now_us;
				asks[i].out = weather == CUT;
			}
		}
		asides += standing_is_aside(&s, now_us);
		TRUE(cut_since_touch || !standing_is_aside(&s, now_us));
	}
	TRUE(asides > 0);
}

TEST(standing, a_server_scores_by_the_sites_that_its_overlay_can_serve)
{
	static const struct {
		int web, db, worker;
		unsigned score;
	} rows[] = {
		{ BOTH, BOTH, BOTH, 2 },  { BOTH, BOTH, NOWHERE, 2 }, { BOTH, BOTH, THERE, 1 },
		{ BOTH, THERE, BOTH, 0 }, { THERE, BOTH, BOTH, 0 },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct standing_app apps[] = { app("/shop/web", rows[i].web),
						     app("/shop/db", rows[i].db),
						     app("/shop/worker", rows[i].worker),
						     app("/blog/web", BOTH) };
		EQ_INT(standing_score(apps, 3), rows[i].score);
		EQ_INT(standing_score(apps, 4), rows[i].score + 2);
	}
}

TEST(standing, the_edge_follows_an_order_until_it_ends_or_is_withdrawn)
{
	struct err e = { 0 };
	FALSE(edge_aside_is_ordered(test_dir(), HOUR));
	EQ_INT(edge_aside_order(test_dir(), HOUR + STANDING_LEASE_US, &e), 0);
	TRUE(edge_aside_is_ordered(test_dir(), HOUR));
	FALSE(edge_aside_is_ordered(test_dir(), HOUR + STANDING_LEASE_US));
	FALSE(edge_aside_is_ordered(test_dir(), SEC)); /* after a reboot */
	EQ_INT(edge_aside_order(test_dir(), 0, &e), 0);
	FALSE(edge_aside_is_ordered(test_dir(), HOUR));
}
