/* SPDX-License-Identifier: Apache-2.0 */
/* Members whose disk is replaced by an earlier snapshot, as a provider does it on request. */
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

/* Takes a snapshot of the member's disk, lets the cluster work on, and puts the snapshot back. */
static void go_back(struct member *m)
{
	struct sim *s = m->sim;
	struct disk_sim *snapshot = xmalloc(sizeof(*snapshot));
	disk_sim_init(snapshot, s->seed);
	sim_run(s, draw_us(s, SEC));
	disk_sim_copy(snapshot, &m->disk);
	sim_run(s, 200 * MS + draw_us(s, SEC));
	sim_crash(m, true, draw_us(s, SEC));
	sim_say(s, m->n, "its disk is put back");
	disk_sim_copy(&m->disk, snapshot);
	m->put_back = true;
	disk_sim_fini(snapshot);
	free(snapshot);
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
