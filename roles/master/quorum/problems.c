/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/quorum/problems.h"

#include "roles/master/quorum/quorum.h"

static void add_down(struct problem_list *l, const struct quorum_master *down, size_t up,
		     size_t voters)
{
	bool at_risk = down->voter && up <= voters / 2 + 1;
	struct problem *p =
		problems_add(l, at_risk ? PROBLEM_MAJORITY_AT_RISK : PROBLEM_MASTER_DOWN,
			     down->host, "this master is down; %zu of %zu voters are left%s", up,
			     voters, at_risk ? ", and the cluster needs each of them" : "");
	struct remedy remove = {
		.summary = "if the [machine|server] is gone for good, remove its master",
		.steps[0] = { .run = arena_printf(&l->arena, "dcos-node master remove --yes %s",
						  remedy_word(&l->arena, down->name)),
			      .on = l->leader },
		.loses = "the master's place in the cluster",
	};
	p->node = p->object;
	if (down->name[0])
		problems_offer(l, p, remove);
}

void quorum_find_problems(struct master *m, struct problem_list *l)
{
	struct quorum_master all[STORE_MEMBERS_MAX];
	size_t count = quorum_masters(m->quorum, all), voters = 0, up = 0;
	for (size_t i = 0; i < count; i++) {
		voters += all[i].voter;
		up += all[i].voter && all[i].connected;
	}
	for (size_t i = 0; i < count; i++) {
		if (!all[i].connected)
			add_down(l, &all[i], up, voters);
		else if (all[i].trouble[0])
			problems_add(l, PROBLEM_MASTER_READ_ONLY, all[i].host, "%s",
				     all[i].trouble);
		else if (all[i].lags)
			problems_add(l, PROBLEM_MASTER_LAGGING, all[i].host,
				     "this master is connected, but does not store the latest "
				     "changes, so it cannot replace another master");
	}
}
