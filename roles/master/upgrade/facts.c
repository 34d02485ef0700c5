/* SPDX-License-Identifier: Apache-2.0 */
/* Gathers what the masters know about the node whose turn it is. */
#include "roles/master/mesos/maintenance.h"
#include "roles/master/upgrade/upgrade_int.h"

static void add_agent(struct master *m, const char *agent_id, struct upgrade_facts *f)
{
	struct agent_standing agent;
	if (!mesos_standing(m->mesos, agent_id, &agent))
		f->refusal = "its agent is no longer in the cluster";
	f->agent_away = !agent.connected;
}

struct upgrade_facts upgrade_facts_of(const struct upgrade *u, const upgrade_Plan *p)
{
	struct master *m = u->m;
	const upgrade_Node *node = &p->nodes[p->finished];
	struct upgrade_facts f = {
		.phase = p->phase,
		/* A phase's timeout restarts at an election, because nodes need time to reconnect. */
		.phase_us = loop_unix_us(m->node.loop) - MAX(p->since_us, m->elected_unix_us),
		.master = voter_facts_of(m->quorum, node->ip),
		.answered = u->running[0] != '\0',
		.busy = u->busy,
		.runs_target = version_has_digest(u->running, p->target.sha256),
		.refusal = u->refusal.code != 0 ? u->refusal.text : NULL,
	};
	if (node->agent_id)
		add_agent(m, node->agent_id, &f);
	return f;
}
