/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Members whose disk is replaced by an earlier snapshot, as a provider does it on request, and clones
 * that are made from such a snapshot. A member is connected to only one machine of each key
 * (roles/master/quorum/link.c), so a clone and its original take turns in one place here.
 */
#include "store/raft_int.h"
#include "tests/lib/test.h"
#include "tests/sim/sim.h"

#define SEEDS 10

static struct sim *busy_cluster(uint64_t seed, size_t count)
{
	struct sim *s = sim_new(&sim_store, seed, count);
	if (!sim_run_until(s, sim_settled, 10 * SEC))
		sim_fail(s, "no cluster");
	s->kind->start(s);
	return s;
}

static int64_t draw_us(struct sim *s, int64_t max)
{
	return (int64_t)rnd_below(&s->rnd, (uint64_t)max);
}

static struct disk_sim *take_snapshot(const struct member *m)
{
	struct disk_sim *snapshot = xmalloc(sizeof(*snapshot));
	disk_sim_init(snapshot, m->sim->seed);
	disk_sim_copy(snapshot, &m->disk);
	return snapshot;
}

/* Cuts the member's power, and starts it from the snapshot, which is freed. */
static void start_from(struct member *m, struct disk_sim *snapshot, const char *story)
{
	sim_crash(m, true, draw_us(m->sim, SEC));
	sim_say(m->sim, m->n, "%s", story);
	disk_sim_copy(&m->disk, snapshot);
	m->put_back = true;
	disk_sim_fini(snapshot);
	free(snapshot);
}

/* Takes a snapshot of the member's disk, lets the cluster work on, and puts the snapshot back. */
static void go_back(struct member *m)
{
	struct sim *s = m->sim;
	sim_run(s, draw_us(s, SEC));
	struct disk_sim *snapshot = take_snapshot(m);
	sim_run(s, 200 * MS + draw_us(s, SEC));
	start_from(m, snapshot, "its disk is put back");
}

static bool is_calm(struct sim *s)
{
	return s->kind->idle(s) && sim_settled(s);
}

static void calm_down(struct sim *s)
{
	s->kind->stop(s);
	sim_run(s, SEC); /* until the clients have seen that */
	if (!sim_run_until(s, is_calm, 20 * SEC))
		sim_fail(s, "the member has not caught up");
}

SIM(went_back, nothing_acknowledged_is_lost_if_the_leader_lives_until_the_member_has_caught_up)
{
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct sim *s = busy_cluster(seed, seed % 5 == 0 ? 5 : 3);
		struct member *leader = sim_leader(s);
		uint64_t term = store_term(leader->store);
		s->network.twice = s->network.late = seed % 2 ? 30 : 0;
		go_back(&s->members[1]);
		sim_run(s, 2 * SEC);
		calm_down(s);
		EQ_INT((int64_t)store_term(leader->store), (int64_t)term);

		/* The member is now needed for a majority. */
		s->kind->start(s);
		sim_crash(leader, true, 3 * SEC);
		sim_run(s, 2 * SEC);
		TRUE(sim_leader(s) != NULL);
		calm_down(s);
		s->kind->check(s);
		sim_free(s);
	}
}

static bool second_has_noticed(struct sim *s)
{
	return !s->members[1].put_back;
}

/* Only members 1 and 2 have stored the last changes. Member 2 must not help member 3 to lead. */
SIM(went_back, a_member_that_was_shown_to_have_gone_back_does_not_vote)
{
	struct sim *s = busy_cluster(1, 3);
	sim_isolate(s, 3);
	go_back(&s->members[1]);
	s->members[1].up_us = s->now_us;
	TRUE(sim_run_until(s, second_has_noticed, SEC));
	sim_crash(&s->members[0], true, 5 * SEC);
	sim_heal(s);
	sim_run(s, 4 * SEC);
	TRUE(sim_leader(s) == NULL);
	calm_down(s);
	s->kind->check(s);
	sim_free(s);
}

SIM(went_back, two_rebooted_members_of_three_elect_a_leader)
{
	struct sim *s = busy_cluster(1, 3);
	sim_run(s, SEC);
	sim_crash(&s->members[0], true, 10 * SEC);
	sim_crash(&s->members[1], true, 100 * MS);
	sim_crash(&s->members[2], true, 100 * MS);
	sim_run(s, 3 * SEC);
	TRUE(sim_leader(s) != NULL);
	calm_down(s);
	s->kind->check(s);
	sim_free(s);
}

/* Ends with the loss of the leader, so that the others' logs must have every acknowledged change. */
static void check_without_leader(struct sim *s)
{
	s->kind->start(s);
	sim_crash(sim_leader(s), true, 3 * SEC);
	sim_run(s, 2 * SEC);
	TRUE(sim_leader(s) != NULL);
	calm_down(s);
	s->kind->check(s);
}

/* The clone has not seen its original run, so it takes the original's place for a while. */
SIM(went_back, nothing_acknowledged_is_lost_if_a_clone_stands_in_and_its_original_returns)
{
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct sim *s = busy_cluster(seed, 3);
		struct member *m = &s->members[1];
		const uint64_t original_id = m->id;
		struct disk_sim *clone = take_snapshot(m);
		sim_run(s, 200 * MS + draw_us(s, SEC));
		struct disk_sim *original = take_snapshot(m);
		start_from(m, clone, "is switched off, and its clone starts");
		sim_run(s, 2 * SEC + draw_us(s, SEC));
		TRUE(m->id != original_id);

		start_from(m, original, "the clone is switched off, and the original returns");
		m->id = original_id;
		sim_run(s, 2 * SEC);
		calm_down(s);
		check_without_leader(s);
		sim_free(s);
	}
}

static void restart(struct member *m)
{
	sim_crash(m, true, 50 * MS);
	sim_run(m->sim, 500 * MS);
}

/* Changes since the snapshot are lost, so only the agreement of the two members is checked. */
SIM(went_back, a_learner_follows_the_only_voter_whose_disk_was_put_back)
{
	for (uint64_t seed = 1; seed <= 12; seed++) {
		struct sim *s = busy_cluster(seed, 2);
		struct member *voter = &s->members[0], *learner = &s->members[1];
		const uint64_t learner_id = learner->id;
		struct disk_sim *snapshot = take_snapshot(voter);
		/* The voter will lead in a later term than the learner's, the same, or an earlier one. */
		for (uint64_t restarts = seed % 3; restarts > 0; restarts--)
			restart(voter);
		sim_run(s, 200 * MS + draw_us(s, SEC));
		TRUE(learner->id == learner_id);
		if (seed % 2 == 0) /* its log grows beyond the learner's before they meet */
			sim_isolate(s, 2);
		start_from(voter, snapshot, "its disk is put back");
		learner->put_back = true;
		sim_run(s, 4 * SEC);
		sim_heal(s);
		calm_down(s);
		TRUE(sim_leader(s) == voter);
		sim_check_alike(s, voter);
		sim_free(s);
	}
}
