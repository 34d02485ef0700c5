/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Explains a task's state, or why a framework gets no offers, in sentences and with a timeline.
 * Reads the model at the time of the request.
 */
#include "roles/master/mesos/explain.h"

#include "roles/master/timeline/timeline.h"
#include "roles/master/mesos/model/maintenance.h"
#include "roles/master/mesos/mesos_int.h"
#include "roles/master/mesos/model/quota.h"

/* ---- tasks ---- */

static const struct task *find_task(const struct model *m, const char *id)
{
	map_each(&m->frameworks, entry) {
		const struct framework *f = entry->value;
		const struct task *t = tasks_find(f, id);
		if (t)
			return t;
		for (struct list *it = f->completed.prev; it && it != &f->completed; it = it->prev)
			if (strcmp(list_entry(it, struct task, completed_link)->id, id) == 0)
				return list_entry(it, struct task, completed_link);
	}
	return NULL;
}

static const char *source_name(const mesos_v1_TaskStatus *s)
{
	static const char *const names[] = { "the master", "its agent", "its executor" };
	return s->has_source && (size_t)s->source < ARRAY_LEN(names) ? names[s->source] : "Mesos";
}

static void tell_status(struct timeline *st, const mesos_v1_TaskStatus *s)
{
	const char *reason = s->has_reason ? mesos_v1_TaskStatus_Reason_name(s->reason) : NULL;
	timeline_add(st, (int64_t)(s->timestamp * 1e6), "%s, said %s%s%s%s%s%s", task_state_name(s->state), source_name(s),
		  s->message && *s->message ? ": " : "", s->message ? s->message : "", reason ? " (" : "", reason ? reason : "", reason ? ")" : "");
}

static const char *agent_state(const struct model *m, struct arena *a, const struct agent *at)
{
	long long silent_s = (m->now_us - at->answered_us) / SEC;
	if (at->lost_us != 0)
		return arena_printf(a, "lost: its machine has not answered for %lld s", (long long)((m->unix_us - at->lost_us) / SEC));
	if (at->suspect && silent_s > 2)
		return arena_printf(a, "silent for %lld s%s", silent_s,
				    m->too_many_silent ? ", but too many other agents are silent "
							 "too, so none counts as lost"
						       : "");
	return at->sm.state == AGENT_DISCONNECTED ? "disconnected, but its machine answers" : sm_name(&at->sm);
}

static const char *agent_text(const struct model *m, struct arena *a, const struct task *t)
{
	const struct agent *at = agents_find(m, t->agent_id);
	if (!at)
		return arena_printf(a, "agent %s, which is gone", t->agent_id);
	return arena_printf(a, "%s (agent %s, %s)", at->info->hostname, t->agent_id, agent_state(m, a, at));
}

/* Returns what the task is waiting for, or NULL. */
static const char *task_waits_for(struct arena *a, const struct task *t, const mesos_v1_TaskStatus *last)
{
	if (t->completed || task_state_terminal(t->state))
		return NULL;
	if (t->agent && t->agent->sm.state != AGENT_ACTIVE)
		return "its agent to come back";
	if (task_drains(t))
		return "its removal from DNS, virtual IPs and edges, before it is killed";
	if (t->kill_requested)
		return "its processes to exit after the kill request";
	if (!t->launched)
		return "its launch to be recorded by the masters";
	if (t->state == mesos_v1_TaskState_TASK_STAGING || t->state == mesos_v1_TaskState_TASK_STARTING)
		return last && last->message && *last->message ? arena_printf(a, "its container: %s", last->message)
							       : "its container: image, fetched files, executor";
	return t->opening ? "its ports to open" : NULL;
}

static void explain_task(const struct model *m, const struct task *t, struct arena *a, struct jw *w)
{
	struct timeline st = { .arena = a };
	mesos_v1_TaskStatus *statuses = arena_array(a, mesos_v1_TaskStatus, t->status_count + 1);
	for (size_t i = 0; i < t->status_count; i++) {
		blob_unpack(&t->statuses[i], a, mesos_v1_TaskStatus_fields, &statuses[i]);
		tell_status(&st, &statuses[i]);
	}
	const mesos_v1_TaskStatus *last = t->status_count > 0 ? &statuses[t->status_count - 1] : NULL;
	const char *waits = task_waits_for(a, t, last);
	jw_obj(w, NULL);
	jw_str(w, "kind", "task");
	jw_str(w, "id", t->id);
	jw_str(w, "framework", t->framework->id);
	jw_str(w, "summary", arena_printf(a, "%s on %s%s%s", task_state_name(t->state), agent_text(m, a, t),
					  last && last->message && *last->message ? ": " : "", last && last->message ? last->message : ""));
	if (waits)
		jw_str(w, "waitingFor", waits);
	timeline_write(&st, w);
	jw_end(w);
}

/* ---- agents that a framework is not offered ---- */

#define ROLES_ASKED_MAX 8                /* per framework */

/* Reasons that the model knows without asking the allocator. */
enum { WHY_AWAY = ALLOC_RULE_COUNT, WHY_LEAVING, WHY_DRAINING, WHY_DEACTIVATED, WHY_DOWN, WHY_COUNT };
#define RULE_ROW(name, told, because) [ALLOC_##name] = { told, because },
static const struct { const char *told, *because; } rules[WHY_COUNT] = {
	ALLOC_RULES(RULE_ROW)
	[WHY_AWAY] = { "disconnected", "it is not connected" },
	[WHY_LEAVING] = { "leaving", "it is leaving the cluster" },
	[WHY_DRAINING] = { "draining", "it is draining or drained" },
	[WHY_DEACTIVATED] = { "deactivated", "an operator deactivated it" },
	[WHY_DOWN] = { "maintenance", "its machine is down for maintenance" },
};

struct offer_tally {
	int64_t agents, until_us;        /* until_us: when the first refusal expires */
	const char *example;             /* host name */
};

static int known_why(const struct agent *a)
{
	return a->sm.state != AGENT_ACTIVE ? WHY_AWAY : a->leaving ? WHY_LEAVING :
	       a->life.drain != mesos_v1_DrainState_UNKNOWN ? WHY_DRAINING : a->life.deactivated ? WHY_DEACTIVATED : WHY_COUNT;
}

const char *mesos_agent_trouble(struct mesos *ms, const char *agent_id, struct arena *a, const char **out_host)
{
	const struct agent *at = ms->model ? agents_find(ms->model, agent_id) : NULL;
	*out_host = arena_strdup(a, at ? at->info->hostname : agent_id);
	if (!at)
		return "has not come back to the cluster";
	if (known_why(at) == WHY_DRAINING && at->life.drain == mesos_v1_DrainState_DRAINING)
		return "is still being drained";
	switch (known_why(at)) {
	case WHY_AWAY:        return "does not answer";
	case WHY_LEAVING:     return "is leaving the cluster";
	case WHY_DRAINING:    return arena_printf(a, "is drained: `dcos node reactivate %s`", *out_host);
	case WHY_DEACTIVATED: return arena_printf(a, "is deactivated: `dcos node reactivate %s`", *out_host);
	default:              return NULL;
	}
}

bool mesos_agent_is_silent(struct mesos *ms, const char *agent_id)
{
	const struct agent *at = ms->model ? agents_find(ms->model, agent_id) : NULL;
	return at && at->suspect;
}

bool mesos_agent_in_outage(struct mesos *ms, const char *agent_id)
{
	const struct model *m = ms->model;
	const struct agent *at = m && m->too_many_silent ? agents_find(m, agent_id) : NULL;
	return at && at->suspect && at->lost_us == 0;
}

static void count(struct offer_tally *t, const char *host, int64_t until_us)
{
	t->until_us = t->agents > 0 ? MIN(t->until_us, until_us) : until_us;
	t->example = t->example ? t->example : host;
	t->agents++;
}

static void count_agents(const struct model *m, const struct framework *f, const char *role, struct offer_tally all[WHY_COUNT])
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_maintenance_ClusterStatus status;
	list_each(&m->agent_list, it) {
		const struct agent *a = list_entry(it, struct agent, link);
		struct alloc_why why = { 0 };
		int known = known_why(a);
		if (known == WHY_COUNT)
			why = allocator_why(m->alloc, f->slot, role, a->slot);
		count(&all[known == WHY_COUNT ? (int)why.rule : known], a->info->hostname, why.until_us);
	}
	maintenance_status(m, &arena, &status);
	for (size_t i = 0; i < status.down_machines_count; i++)
		count(&all[WHY_DOWN], "", 0);
}

static void write_rule(const struct model *m, const char *role, size_t rule, const struct offer_tally *t, struct arena *a, struct jw *w)
{
	double left_s = (double)MAX(t->until_us - m->now_us, (int64_t)0) / 1e6;
	jw_obj(w, NULL);
	jw_str(w, "role", role);
	jw_str(w, "rule", rules[rule].told);
	jw_int(w, "agents", t->agents);
	jw_str(w, "because", rule == ALLOC_REFUSED ? arena_printf(a, "%s, for another %.1f s", rules[rule].because, left_s) : rules[rule].because);
	jw_str(w, "example", t->example);
	jw_end(w);
}

static void write_offers(const struct model *m, const struct framework *f, struct arena *a, struct jw *w)
{
	jw_arr(w, "offers");
	for (size_t i = 0; i < MIN(f->role_count, (size_t)ROLES_ASKED_MAX) && f->session && f->slot != ALLOC_NONE; i++) {
		struct offer_tally all[WHY_COUNT] = { { 0 } };
		if (allocator_suppressed(m->alloc, f->slot, f->roles[i]))
			continue;
		count_agents(m, f, f->roles[i], all);
		for (size_t k = 0; k < WHY_COUNT; k++)
			if (all[k].agents > 0)
				write_rule(m, f->roles[i], k, &all[k], a, w);
	}
	jw_end(w);
}

void mesos_explain_offers(struct mesos *ms, const char *framework_id, struct arena *a, struct jw *w)
{
	const struct framework *f = ms->model && framework_id ? frameworks_find(ms->model, framework_id) : NULL;
	if (f)
		write_offers(ms->model, f, a, w);
}

/* ---- frameworks ---- */

static const struct framework *find_framework(const struct model *m, const char *id)
{
	const struct framework *found = map_find_c(&m->frameworks, id);
	list_each(&m->framework_list, it) {
		const struct framework *f = list_entry(it, struct framework, link);
		if (!found && strcmp(f->info->name, id) == 0)
			found = f;
	}
	return found;
}

static void write_roles(const struct model *m, const struct framework *f, struct jw *w)
{
	jw_arr(w, "roles");
	for (size_t i = 0; i < f->role_count && f->slot != ALLOC_NONE; i++) {
		jw_obj(w, NULL);
		jw_str(w, "role", f->roles[i]);
		jw_bool(w, "suppressed", allocator_suppressed(m->alloc, f->slot, f->roles[i]));
		jw_end(w);
	}
	jw_end(w);
}

static const char *framework_waits_for(const struct model *m, const struct framework *f)
{
	size_t suppressed = 0;
	if (f->sm.state == FRAMEWORK_COMPLETED)
		return NULL;
	if (!f->session)
		return "its scheduler to subscribe again";
	for (size_t i = 0; i < f->role_count; i++)
		suppressed += allocator_suppressed(m->alloc, f->slot, f->roles[i]);
	if (f->role_count > 0 && suppressed == f->role_count)
		return "nothing: it suppressed its offers (SUPPRESS)";
	if (quota_waits(m))
		return "most agents to re-register with the new leader, to protect quota guarantees";
	return list_empty(&f->offers) ? "an offer" : NULL;
}

static void explain_framework(const struct model *m, const struct framework *f, struct arena *a, struct jw *w)
{
	struct timeline st = { .arena = a };
	const char *waits = framework_waits_for(m, f);
	size_t offers = 0;
	list_each(&f->offers, it)
		offers++;
	jw_obj(w, NULL);
	jw_str(w, "kind", "framework");
	jw_str(w, "id", f->id);
	jw_str(w, "summary", arena_printf(a, "%s is %s, has %zu tasks and %zu outstanding offers", f->info->name, sm_name(&f->sm),
					  map_count(&f->tasks), offers));
	if (waits)
		jw_str(w, "waitingFor", waits);
	write_roles(m, f, w);
	write_offers(m, f, a, w);
	timeline_add(&st, f->registered_us, "it first subscribed");
	timeline_add(&st, f->reregistered_us, "it subscribed again");
	timeline_add(&st, f->unregistered_us, "it was removed");
	timeline_write(&st, w);
	jw_end(w);
}

bool mesos_explain(struct mesos *ms, const char *id, struct arena *a, struct jw *w)
{
	const struct model *m = ms->model;
	const struct task *t = m ? find_task(m, id) : NULL;
	const struct framework *f = m && !t ? find_framework(m, id) : NULL;
	if (t)
		explain_task(m, t, a, w);
	else if (f)
		explain_framework(m, f, a, w);
	return t || f;
}
