/* SPDX-License-Identifier: Apache-2.0 */
/* When a node may go down, and when the next one may follow. */
#include "roles/master/reboot/decide.h"
#include "tests/lib/test.h"

/* A follower of three, with nothing in the way. */
static struct reboot_facts ready_in(reboot_Phase phase)
{
	return (struct reboot_facts){
		.phase = phase,
		.phase_us = REBOOT_NOTICE_US,
		.master = { .voters = 3, .other_sound_voters = 2, .votes = true },
		.boot_known = true,
		.rebooted = true,
	};
}

static enum reboot_act act(const struct reboot_facts *f)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	return reboot_decide(f, &a).act;
}

TEST(reboot_decide, the_majority_is_checked_again_after_the_drain)
{
	for (reboot_Phase phase = reboot_Phase_CHECK; phase <= reboot_Phase_DRAIN; phase++) {
		struct reboot_facts f = ready_in(phase);
		EQ_INT(act(&f), REBOOT_ADVANCE);
		f.master.other_sound_voters = 1;
		EQ_INT(act(&f), REBOOT_WAIT);
		f.phase_us = HOUR;
		EQ_INT(act(&f), REBOOT_STOP);
		f.master.votes = false;
		EQ_INT(act(&f), REBOOT_ADVANCE);
	}
}

TEST(reboot_decide, a_leader_hands_over_unless_it_is_alone)
{
	struct reboot_facts f = ready_in(reboot_Phase_CHECK);
	f.master.leads = true;
	EQ_INT(act(&f), REBOOT_HAND_OVER);
	f.master.voters = 1;
	f.master.other_sound_voters = 0;
	EQ_INT(act(&f), REBOOT_ADVANCE);
}

TEST(reboot_decide, downtime_that_nobody_accepted_stops_it_before_the_drain)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct reboot_facts f = ready_in(reboot_Phase_CHECK);
	f.harmed_app = "/db";
	f.phase_us = MINUTE;
	EQ_INT(act(&f), REBOOT_STOP);
	HAS(reboot_decide(&f, &a).why, "/db");
}

TEST(reboot_decide, apps_and_balancers_are_awaited_on_both_sides_of_the_boot)
{
	static const reboot_Phase sides[] = { reboot_Phase_DRAIN, reboot_Phase_RECOVER };
	for (size_t i = 0; i < ARRAY_LEN(sides); i++) {
		struct reboot_facts f = ready_in(sides[i]);
		f.short_app = "/web";
		EQ_INT(act(&f), REBOOT_WAIT);
		f = ready_in(sides[i]);
		f.phase_us--;
		EQ_INT(act(&f), REBOOT_WAIT);
	}
}

TEST(reboot_decide, apps_that_miss_their_database_do_not_hold_up_its_reboot)
{
	struct reboot_facts f = ready_in(reboot_Phase_DRAIN);
	f.short_app = "/web";
	f.awaited = true;
	EQ_INT(act(&f), REBOOT_ADVANCE);
	f.phase = reboot_Phase_RECOVER;
	EQ_INT(act(&f), REBOOT_WAIT);
}

TEST(reboot_decide, a_broken_service_allows_a_reboot_but_not_the_next_one)
{
	struct reboot_facts f = ready_in(reboot_Phase_DRAIN);
	f.trouble = "dcos-edge does not work";
	EQ_INT(act(&f), REBOOT_ADVANCE);
	f.phase = reboot_Phase_RECOVER;
	EQ_INT(act(&f), REBOOT_WAIT);
	f.trouble = NULL;
	f.troubled_us = SEC;
	EQ_INT(act(&f), REBOOT_WAIT);
}

TEST(reboot_decide, a_node_is_back_only_with_a_new_boot_and_a_working_master)
{
	struct reboot_facts f = ready_in(reboot_Phase_BOOT);
	EQ_INT(act(&f), REBOOT_ADVANCE);
	f.master.unsound = true;
	EQ_INT(act(&f), REBOOT_WAIT);
	f = ready_in(reboot_Phase_BOOT);
	f.rebooted = false;
	EQ_INT(act(&f), REBOOT_WAIT);
}
