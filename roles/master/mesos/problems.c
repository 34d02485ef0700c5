/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/mesos/problems.h"

#include "roles/master/iam/iam.h"
#include "roles/master/mesos/mesos_int.h"

/* A machine that has announced its shutdown may be away for so long. */
#define REBOOT_US (2 * MINUTE)

static bool is_silent(const struct agent *a)
{
	return a->sm.state != AGENT_ACTIVE || a->suspect;
}

static bool is_lost(const struct agent *a)
{
	return a->lost_us != 0 || a->sm.state == AGENT_UNREACHABLE;
}

static bool may_be_rebooting(const struct agent *a, int64_t unix_us)
{
	const int64_t since_us = a->lost_us != 0 ? a->lost_us : a->unreachable_us;
	return a->leaving && (!is_lost(a) || unix_us - since_us < REBOOT_US);
}

/* No command can start the master of a machine that does not answer. */
static void blame_machine(struct problem_list *l, struct problem *master)
{
	if (master)
		problems_offer_instead(
			l, master,
			(struct remedy){
				.summary = "bring the [machine|server] back",
				.steps = { { .repair = REPAIR_MACHINE, .on = master->object } } });
}

static void add_silent(struct problem_list *l, const struct agent *a)
{
	const char *host = a->info->hostname;
	struct problem *p;
	if (is_lost(a))
		p = problems_add(
			l, PROBLEM_NODE_LOST, host,
			a->leaving ? "the [machine|server] was shut down, and has not come back"
				   : "the [node|server] does not answer");
	else
		p = problems_add(l, PROBLEM_NODE_DISCONNECTED, host,
				 "[its agent|it] is not connected to the masters");
	p->node = p->object;
	if (a->sm.state == AGENT_UNREACHABLE && a->unreachable_us != 0)
		p->since_us = a->unreachable_us;
}

static struct problem *add_draining(struct problem_list *l, const struct agent *a)
{
	const char *first = NULL;
	size_t count = 0;
	list_each(&a->tasks, it) {
		const struct task *t = list_entry(it, struct task, agent_link);
		if (!task_state_terminal(t->state) && count++ == 0)
			first = t->id;
	}
	if (count == 0)
		return problems_add(l, PROBLEM_NODE_DRAINING, a->info->hostname,
				    "the [node|server] is draining; the end of its "
				    "[tasks|containers] is not confirmed yet");
	return problems_add(l, PROBLEM_NODE_DRAINING, a->info->hostname,
			    "the [node|server] is draining; %zu [task|container]%s %s", count,
			    count == 1 ? " remains:" : "s remain, such as", first);
}

static void add_drained(struct problem_list *l, const struct agent *a)
{
	struct problem *p =
		a->life.drain == mesos_v1_DrainState_DRAINING
			? add_draining(l, a)
			: problems_add(
				  l, PROBLEM_NODE_DRAINED, a->info->hostname,
				  "the [node|server] is %s and accepts no new [tasks|containers]",
				  a->life.drain_us != 0 ? "drained" : "deactivated");
	if (a->life.drain_us != 0)
		p->since_us = a->life.drain_us;
	problems_excuse_node(l, a->info->hostname);
	problems_excuse_node(l, a->ip); /* a master on that machine is known by its address */
}

void mesos_find_problems(struct master *m, struct problem_list *l)
{
	if (!m->mesos->model)
		return;
	list_each(&m->mesos->model->agent_list, it) {
		const struct agent *a = list_entry(it, struct agent, link);
		if (is_lost(a))
			blame_machine(l, problems_find(l, PROBLEM_MASTER_DOWN, a->ip));
		if (a->going || may_be_rebooting(a, l->unix_us))
			continue;
		if (is_silent(a))
			add_silent(l, a);
		if (a->life.deactivated)
			add_drained(l, a);
		if (a->avoided.until_us > loop_now_us(m->node.loop))
			problems_add(l, PROBLEM_NODE_AVOIDED, a->info->hostname,
				     "new [tasks|containers] avoid this [node|server], because %s "
				     "starts only on others: %s",
				     a->avoided.witness, a->avoided.cause);
	}
}

const char *mesos_absent_host(const struct mesos *ms, const char *agent_id)
{
	const struct agent *a = ms->model ? agents_find(ms->model, agent_id) : NULL;
	return a && (is_silent(a) || a->life.deactivated) ? a->info->hostname : NULL;
}
