/* SPDX-License-Identifier: Apache-2.0 */
/* When a node may switch its version, and when the next node may follow. */
#include "roles/master/upgrade/decide.h"
#include "tests/lib/test.h"

/* One of three masters, with nothing in the way. */
static struct upgrade_facts ready_in(upgrade_Phase phase)
{
	return (struct upgrade_facts){
		.phase = phase,
		.master = { .voters = 3, .other_sound_voters = 2, .votes = true },
		.answered = true,
		.runs_target = phase == upgrade_Phase_RECOVER,
	};
}

static void waits_and_then_stops(struct upgrade_facts f, const char *why)
{
	EQ_INT(upgrade_decide(&f).act, UPGRADE_WAIT);
	f.phase_us = HOUR;
	EQ_INT(upgrade_decide(&f).act, UPGRADE_STOP);
	HAS(upgrade_decide(&f).why, why);
}

TEST(upgrade_decide, a_sound_node_gets_the_order_even_if_it_runs_the_target)
{
	struct upgrade_facts f = ready_in(upgrade_Phase_CHECK);
	EQ_INT(upgrade_decide(&f).act, UPGRADE_ORDER);
	f.runs_target = true;
	EQ_INT(upgrade_decide(&f).act, UPGRADE_ORDER);
}

TEST(upgrade_decide, a_master_does_not_restart_while_another_is_down)
{
	struct upgrade_facts f = ready_in(upgrade_Phase_CHECK);
	f.master.other_sound_voters = 1;
	waits_and_then_stops(f, "no majority");
	f.master.votes = false;
	EQ_INT(upgrade_decide(&f).act, UPGRADE_ORDER);
}

TEST(upgrade_decide, the_only_master_may_restart)
{
	struct upgrade_facts f = ready_in(upgrade_Phase_CHECK);
	f.master.voters = 1;
	f.master.other_sound_voters = 0;
	EQ_INT(upgrade_decide(&f).act, UPGRADE_ORDER);
}

TEST(upgrade_decide, a_node_that_is_silent_or_being_changed_gets_no_order)
{
	struct upgrade_facts f = ready_in(upgrade_Phase_CHECK);
	f.busy = true;
	waits_and_then_stops(f, "runs on it");
	f.answered = false;
	waits_and_then_stops(f, "not answered");
}

TEST(upgrade_decide, only_the_report_of_the_node_ends_a_switch)
{
	struct upgrade_facts f = ready_in(upgrade_Phase_SWITCH);
	f.runs_target = true;
	waits_and_then_stops(f, "not all restarted");
}

TEST(upgrade_decide, a_reported_success_counts_only_with_its_effect)
{
	struct upgrade_facts f = ready_in(upgrade_Phase_RECOVER);
	EQ_INT(upgrade_decide(&f).act, UPGRADE_NEXT_NODE);
	f.runs_target = false;
	waits_and_then_stops(f, "another version");
	f.master.unsound = true;
	waits_and_then_stops(f, "its master");
	f.agent_away = true;
	waits_and_then_stops(f, "its agent");
}

TEST(upgrade_decide, a_refusal_stops_the_plan_at_once)
{
	struct upgrade_facts f = ready_in(upgrade_Phase_SWITCH);
	f.refusal = "it was not set up";
	EQ_INT(upgrade_decide(&f).act, UPGRADE_STOP);
	EQ_STR(upgrade_decide(&f).why, "it was not set up");
}
