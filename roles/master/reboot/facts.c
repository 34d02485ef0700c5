/* SPDX-License-Identifier: Apache-2.0 */
/* Gathers what the masters know about the node whose turn it is. */
#include "roles/master/marathon/drain.h"
#include "roles/master/mesos/maintenance.h"
#include "roles/master/reboot/reboot_int.h"

bool reboot_accepts(const reboot_Plan *p, const struct departure *d)
{
	for (size_t i = 0; i < p->accepted_count; i++)
		if (cstr_eq(p->accepted[i], d->spec->id))
			return true;
	for (size_t i = 0; i < p->accepted_fewer_count; i++)
		if (cstr_eq(p->accepted_fewer[i], d->spec->id))
			return !departure_has_downtime(d);
	return false;
}

void reboot_note_apps(struct master *m, reboot_Plan *p, struct arena *a)
{
	const char *agent_id = p->nodes[p->finished].agent_id;
	struct drain_plan drain = drain_plan_of(m->marathon, a, agent_id ? agent_id : "");
	struct agent_standing agent;
	(void)mesos_standing(m->mesos, drain.agent_id, &agent);
	p->has_stays_drained = p->stays_drained = agent.deactivated;
	p->apps = arena_array(a, reboot_App, drain.count + 1);
	for (p->apps_count = 0; p->apps_count < drain.count; p->apps_count++) {
		const struct departure *d = &drain.rows[p->apps_count].is;
		p->apps[p->apps_count] = (reboot_App){
			.id = (char *)d->spec->id,
			.drained = departure_remaining(d),
			.recovered = d->ready_here + d->ready_elsewhere,
		};
	}
}

static void add_agent(struct master *m, const reboot_Plan *p, struct arena *a,
		      struct reboot_facts *f)
{
	const char *agent_id = p->nodes[p->finished].agent_id;
	struct agent_standing agent;
	if (!mesos_standing(m->mesos, agent_id, &agent))
		f->refusal = "its agent is no longer in the cluster";
	f->agent_away = !agent.connected;
	f->agent_occupied = !agent.drained;
	f->agent_deactivated = agent.deactivated && !p->stays_drained;

	struct drain_plan drain = drain_plan_of(m->marathon, a, agent_id);
	for (size_t i = 0; i < drain.count; i++) {
		const struct departure *d = &drain.rows[i].is;
		if ((departure_is_blocked(d) || departure_has_downtime(d)) && !reboot_accepts(p, d))
			f->harmed_app = d->spec->id;
		if (departure_holds_others(d))
			f->moving_app = d->spec->id;
	}
}

struct reboot_facts reboot_facts_of(const struct reboot *rb, const reboot_Plan *p, struct arena *a)
{
	struct master *m = rb->m;
	struct reboot_facts f = {
		.phase = p->phase,
		/* A phase's timeout restarts at an election, because nodes need time to reconnect. */
		.phase_us = loop_unix_us(m->node.loop) - MAX(p->since_us, m->elected_unix_us),
		.notice_us = p->notice_us,
		.master = voter_facts_of(m->quorum, p->nodes[p->finished].ip),
		.boot_known = rb->boot[0] != '\0',
		.rebooted = rb->boot[0] && !cstr_eq(rb->boot, p->boot),
		.inhibited = rb->inhibited,
		.trouble = rb->trouble[0] ? rb->trouble : NULL,
		.refusal = rb->refusal.code != 0 ? rb->refusal.text : NULL,
	};
	if (p->phase == reboot_Phase_RECOVER)
		f.troubled_us =
			MAX(f.phase_us - (loop_unix_us(m->node.loop) - rb->trouble_us), (int64_t)0);
	if (p->nodes[p->finished].agent_id)
		add_agent(m, p, a, &f);
	for (size_t i = 0; i < p->apps_count; i++) {
		const reboot_App *app = &p->apps[i];
		bool is_back = p->phase == reboot_Phase_RECOVER && !p->stays_drained;
		int64_t needed = is_back ? app->recovered : app->drained;
		f.awaited |= app->drained == 0 && app->recovered > 0;
		if (!drain_app_serves(m->marathon, app->id, needed))
			f.short_app = app->id;
	}
	return f;
}
