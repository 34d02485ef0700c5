/* SPDX-License-Identifier: Apache-2.0 */
/* What a drain predicts, and which agents are avoided. */
#include "roles/master/marathon/scheduler/departure.h"
#include "roles/master/marathon/scheduler/strikes.h"
#include "tests/lib/test.h"

TEST(marathon_departure, predicts_what_happens_when_one_instance_leaves)
{
	static const struct {
		int64_t instances, elsewhere, room;
		double health_min;
		size_t volumes, claims;
		enum fate fate;
		bool blocked, downtime, first;
	} table[] = {
		/* clang-format off */
		/* n else room min  vol ext fate           blocked downtime first */
		{ 1, 0,   1,   1,   0,  0,  FATE_MOVES,    false,  false,   true },
		{ 1, 1,   0,   1,   0,  0,  FATE_MOVES,    false,  false,   true },     /* replaced already */
		{ 1, 0,   0,   1,   0,  0,  FATE_NO_ROOM,  true,   true,    false },
		{ 3, 2,   0,   1,   0,  0,  FATE_NO_ROOM,  true,   false,   false },
		{ 3, 2,   0,   0.5, 0,  0,  FATE_NO_ROOM,  false,  false,   false },    /* one on each node */
		{ 3, 1,   1,   1,   0,  0,  FATE_NO_ROOM,  true,   false,   true },     /* it was short before */
		{ 1, 0,   1,   0,   0,  0,  FATE_RESTARTS, false,  true,    true },
		{ 1, 0,   1,   0.5, 0,  1,  FATE_RESTARTS, false,  true,    true },
		{ 1, 0,   0,   0.5, 0,  1,  FATE_NO_ROOM,  true,   true,    false },
		{ 1, 0,   0,   0.5, 1,  0,  FATE_WAITS,    false,  true,    false },
		{ 3, 2,   0,   0.5, 1,  0,  FATE_WAITS,    false,  false,   false },
		{ 3, 1,   0,   0.5, 1,  0,  FATE_WAITS,    true,   false,   false },    /* a replica is down */
		/* clang-format on */
	};
	for (size_t i = 0; i < ARRAY_LEN(table); i++) {
		struct spec s = { .instances = table[i].instances,
				  .health_min = table[i].health_min,
				  .volume_count = table[i].volumes,
				  .claim_count = table[i].claims };
		struct departure d = { .spec = &s,
				       .here = 1,
				       .ready_here = 1,
				       .elsewhere = table[i].elsewhere,
				       .ready_elsewhere = table[i].elsewhere,
				       .room = table[i].room };
		if (departure_fate(&d) != table[i].fate ||
		    departure_is_blocked(&d) != table[i].blocked ||
		    departure_has_downtime(&d) != table[i].downtime ||
		    departure_goes_first(&d) != table[i].first)
			FAIL("row %zu", i);
	}
}

TEST(marathon_departure, a_blocked_app_keeps_the_database_running_until_forced)
{
	struct spec s = { .instances = 1, .health_min = 1 };
	struct departure d = { .spec = &s, .here = 1, .ready_here = 1, .room = 1, .fails = true };
	TRUE(departure_holds_others(&d));
	d.forced_us = SEC;
	FALSE(departure_holds_others(&d));
}

TEST(marathon_departure, one_failed_check_does_not_end_a_leaving_instance)
{
	struct spec s = { .instances = 1, .health_min = 1, .last_config_change_at = "v" };
	mesos_v1_CheckResult failing = { .first_success_us = SEC, .consecutive_failures = 1 };
	struct instance i = { .config = "v",
			      .state = mesos_v1_TaskState_TASK_RUNNING,
			      .leaving = true,
			      .checks = &failing,
			      .check_count = 1 };
	struct instance *all = &i, *kill, *expunge;
	struct reconcile_in in = { .spec = &s, .instances = &all, .count = 1 };
	struct reconcile_out out = { .kill = &kill, .expunge = &expunge };
	FALSE(instance_ready(&i));
	reconcile(&in, &out);
	EQ_INT(out.kill_count, 0);
	failing.first_success_us = 0;
	reconcile(&in, &out);
	EQ_INT(out.kill_count, 1);
}

TEST(marathon_departure, an_instance_with_a_fixed_port_gives_balancers_time)
{
	struct spec s = {
		.instances = 1, .require_ports = true, .ports = (uint32_t[]){ 80 }, .port_count = 1
	};
	struct departure d = { .spec = &s, .here = 1, .ready_here = 1, .room = 1 };
	FALSE(departure_is_due(&d, 9 * SEC, true));
	TRUE(departure_is_due(&d, 10 * SEC, false));
}

TEST(marathon_strikes, an_agent_is_accused_only_while_it_alone_fails_and_is_tried_again_later)
{
	struct strikes s = { 0 };
	strikes_fail(&s, "a", "disk full", SEC);
	FALSE(strikes_culprit(&s, SEC));
	strikes_work(&s, "b");
	EQ_STR(strikes_culprit(&s, SEC)->agent_id, "a");
	FALSE(strikes_shun(&s, "a", SEC + 5 * MINUTE));
	strikes_fail(&s, "c", "no such image", SEC);
	FALSE(strikes_culprit(&s, SEC));
	TRUE(strikes_shun(&s, "c", SEC));
	strikes_fini(&s);
}

TEST(marathon_strikes, crashes_concern_only_their_app_and_only_when_repeated)
{
	struct strikes s = { 0 };
	strikes_work(&s, "b");
	strikes_fail(&s, "a", NULL, SEC);
	FALSE(strikes_shun(&s, "a", SEC));
	strikes_work(&s, "a");
	strikes_fail(&s, "a", NULL, SEC);
	TRUE(strikes_shun(&s, "a", SEC));
	FALSE(strikes_culprit(&s, SEC));
	strikes_fini(&s);
}

TEST(marathon_strikes, a_canary_gets_one_more_launch)
{
	struct strikes s = { 0 };
	strikes_fail(&s, "a", "disk full", 2 * SEC);
	TRUE(strikes_excuse(&s, SEC));
	strikes_fail(&s, "a", "disk full", 4 * SEC);
	FALSE(strikes_excuse(&s, 3 * SEC));
	strikes_fini(&s);
}

/* What happens after `age_us` to the only instance of an app, whose replacement never gets ready. */
static enum departure_move move_after(int64_t grace_us, int64_t age_us)
{
	const struct spec s = { .instances = 1, .health_min = 1 };
	const struct departure d = { &s, .here = 1, .ready_here = 1, .elsewhere = 1,
				     .forced_us = HOUR };
	const struct drain_facts f = { .unix_us = HOUR + age_us,
				       .since_us = HOUR,
				       .grace_us = grace_us,
				       .bounded = true,
				       .draining = true,
				       .connected = true,
				       .busy = true };
	return departure_decide(&f, &d, false);
}

TEST(marathon_departure, max_grace_period_bounds_the_wait_for_replacements)
{
	EQ_INT(move_after(-1, 300 * SEC), DEPARTURE_LEAVES);
	EQ_INT(move_after(-1, 301 * SEC), DEPARTURE_EVICTED);
	EQ_INT(move_after(SEC, 30 * SEC), DEPARTURE_LEAVES);
	EQ_INT(move_after(SEC, 31 * SEC), DEPARTURE_EVICTED);
	EQ_INT(move_after(MINUTE, 60 * SEC), DEPARTURE_LEAVES);
	EQ_INT(move_after(MINUTE, 61 * SEC), DEPARTURE_EVICTED);
	EQ_INT(move_after(HOUR, 301 * SEC), DEPARTURE_EVICTED);
}
