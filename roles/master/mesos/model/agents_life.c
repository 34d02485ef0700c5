/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Operators drain, deactivate and reactivate agents, or mark them gone. Each change is replicated
 * before it takes effect. It survives reconnections, the agent's absence and leader changes.
 *
 *   offered <--reactivate-- deactivated <--.
 *      |  `------deactivate------^         | reactivate
 *      `--drain--> DRAINING --no task--> DRAINED
 *                     `--no task, mark_gone--> gone, permanently
 *
 * A draining agent's tasks are killed like any other: they leave DNS and VIPs first. The built-in
 * frameworks get more time (enum drain_policy), and a drain that waits for them can be cancelled.
 * Source: Mesos' master (drain, deactivate, reactivate, mark gone), where agents stay DRAINING until all updates
 * are acknowledged; ours wait a minute at most.
 */
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/agents_int.h"
#include "roles/master/mesos/model/change.h"
#include "roles/master/mesos/model/maintenance.h"
#include "roles/master/mesos/model/operations.h"
#include "roles/master/mesos/model/publish.h"
#include "roles/master/mesos/model/tasks.h"

#include "net/base/log.h"
#include "net/tls/tls.h"
#include "proto/iam.pb.h"

#define DRAIN_UNHEARD_US MINUTE        /* longest wait for the last acknowledgements */
#define DRAIN_JOBS_US (15 * MINUTE)    /* for jobs to finish, unless the drain has a max_grace_period */
#define GONE_MAX 102400                /* gone IDs kept; Mesos' registry_max_agent_count */

/* ---- the record ---- */

static rec_AgentLife row_of(struct arena *arena, const char *id, const struct agent_life *l, int64_t gone_us)
{
	const struct agent of = { .life = *l };
	return (rec_AgentLife){
		.id = (char *)id, .has_deactivated = l->deactivated, .deactivated = l->deactivated, .drain = agents_drain_info(arena, &of),
		.has_drain_us = l->drain_us != 0, .drain_us = l->drain_us, .has_gone_us = gone_us != 0, .gone_us = gone_us,
		.has_drain_bounded = l->bounded, .drain_bounded = l->bounded,
	};
}

/* ---- agents that were marked gone ---- */

static void gone_free(struct model *m, struct gone *g)
{
	map_remove_c(&m->gone, g->id);
	list_remove(&g->link);
	free(g->id);
	free(g);
}

static void gone_add(struct model *m, const char *id, int64_t since_us)
{
	if (map_find_c(&m->gone, id))
		return;
	struct gone *g = xcalloc(1, sizeof(*g));
	*g = (struct gone){ .id = xstrdup(id), .since_us = since_us };
	list_push(&m->gone_list, &g->link);
	map_put_c(&m->gone, g->id, g);
}

void agent_gone_trim(struct model *m)
{
	while (!list_empty(&m->gone_list)) {
		struct gone *g = list_entry(m->gone_list.next, struct gone, link);
		if (g->since_us > m->unix_us - REGISTRY_AGENT_AGE_US && map_count(&m->gone) <= GONE_MAX)
			return;
		agent_life_erase(m, g->id);
		gone_free(m, g);
	}
}

void agent_gone_fini(struct model *m)
{
	list_each_safe(&m->gone_list, it)
		gone_free(m, list_entry(it, struct gone, link));
	map_fini(&m->gone);
}

/* ---- recovery ---- */

void agents_load_life(struct model *m, const rec_AgentLife *row)
{
	struct agent *a = row->id ? agents_find(m, row->id) : NULL;
	const mesos_v1_DrainConfig *c = row->drain ? row->drain->config : NULL;
	if (row->id && row->has_gone_us)
		gone_add(m, row->id, row->gone_us);
	if (!a)
		return;
	a->life = (struct agent_life){
		.deactivated = row->deactivated, .drain = row->drain ? row->drain->state : mesos_v1_DrainState_UNKNOWN,
		.grace_us = c && c->max_grace_period ? c->max_grace_period->nanoseconds / 1000 : -1, .mark_gone = c && c->mark_gone,
		.bounded = row->drain_bounded, .drain_us = row->drain_us,
	};
	a->wanted = a->life;
	publish_agent(m, a);
}

/* ---- draining ---- */

static void drained(struct model *m, struct agent *a);

static bool drains(const struct agent *a)
{
	return a->sm.state == AGENT_ACTIVE && !a->changing && a->life.drain == mesos_v1_DrainState_DRAINING &&
	       a->wanted.drain == mesos_v1_DrainState_DRAINING;
}

static bool runs_anything(const struct agent *a)
{
	list_each(&a->tasks, it)
		if (!task_state_terminal(list_entry(it, struct task, agent_link)->state))
			return true;
	return false;
}

static void on_unheard(struct deadline *d, void *arg)
{
	struct agent *a = container_of(d, struct agent, drained);
	if (drains(a) && !runs_anything(a))
		drained(arg, a);
}

static void look_whether_drained(struct model *m, struct agent *a)
{
	if (!drains(a) || runs_anything(a))
		return;
	if (list_empty(&a->tasks) && list_empty(&a->operations))
		drained(m, a);
	else if (!deadline_is_set(&a->drained))
		deadline_set(&m->deadlines, &a->drained, m->now_us + DRAIN_UNHEARD_US, on_unheard);
}

void agents_drain_flush(struct model *m)
{
	for (struct list *it; (it = list_pop(&m->drain_looks)); )
		look_whether_drained(m, list_entry(it, struct agent, drain_look));
}

static void on_patience_over(struct deadline *d, void *arg)
{
	struct agent *a = container_of(d, struct agent, patience);
	if (a->life.drain == mesos_v1_DrainState_DRAINING)
		tasks_drain(arg, a, DRAIN_WAITS);
}

void agent_life_resume(struct model *m, struct agent *a)
{
	if (a->life.drain != mesos_v1_DrainState_DRAINING)
		return;
	int64_t until_us = a->life.drain_us + (a->life.grace_us >= 0 ? a->life.grace_us : DRAIN_JOBS_US);
	deadline_set(&m->deadlines, &a->patience, m->now_us + MAX(until_us - m->unix_us, (int64_t)0), on_patience_over);
	tasks_drain(m, a, DRAIN_KILLS);
	look_whether_drained(m, a);
}

/* ---- applying a change ---- */

static void take_effect(struct model *m, struct agent *a, const struct agent_life *l)
{
	LOG(INFO, l->drain == mesos_v1_DrainState_DRAINING ? "agent drains" : l->drain == mesos_v1_DrainState_DRAINED ? "agent drained" :
	    l->deactivated ? "agent deactivated" : "agent reactivated", "id=%s ip=%s", a->id, a->ip);
	a->life = *l;
	outbox_put(&m->out, (struct act){ .kind = ACT_DRAIN });
	agent_activity(m, a);
	if (a->sm.state == AGENT_ACTIVE)
		agent_life_resume(m, a);
}

/*
 * Revokes the agent's certificate, because the machine may have changed hands. It can rejoin with a
 * token and get a new one. If the machine has returned as another agent, that one keeps it.
 */
static void revoke_key(struct model *m, const struct agent *a)
{
	uint8_t digest[32];
	if (!hex_decode(a->key, digest, sizeof(digest)))
		return;
	list_each(&m->agent_list, it) {
		const struct agent *other = list_entry(it, struct agent, link);
		if (other != a && other->sm.state != AGENT_UNREACHABLE && cstr_eq(other->key, a->key) &&
		    (other->conn || !a->conn))
			return;
	}
	AUTO_ARENA struct arena arena = ARENA_INIT;
	iam_Revoked row = { .digest = pb_bytes_put(&arena, str_n((const char *)digest, sizeof(digest))), .has_until_us = true, .until_us = INT64_MAX };
	iam_Change change = { .has_kind = true, .kind = iam_Kind_TOKEN_REVOKE, .revoked = &row };
	model_propose_retrying(m, rec_Op_OP_IAM, iam_Change_fields, &change);
}

static void end_gone(struct model *m, struct agent *a, int64_t since_us)
{
	revoke_key(m, a);
	LOG(WARN, "agent marked gone", "id=%s ip=%s", a->id, a->ip);
	gone_add(m, a->id, since_us);
	a->life = a->wanted = (struct agent_life){ .grace_us = -1 };
	if (a->conn)
		agent_send_shutdown(m, a->conn, "Agent has been marked gone");
	operations_agent_lost(m, a, mesos_v1_OperationState_OPERATION_GONE_BY_OPERATOR, "Agent has been marked gone");
	tasks_agent_gone(m, a);
	agent_forget(m, a);
	agent_recovery_check(m);
}

/* ---- changes ---- */

struct life_change {
	struct model_change change;
	char *id;                   /* the agent may be removed meanwhile */
	struct agent_life to;
	int64_t gone_us;            /* 0: not marking it gone */
};

static void on_written(struct model *m, struct model_change *change, const struct err *e)
{
	const struct life_change *c = (const struct life_change *)change;
	struct agent *a = agents_find(m, c->id);
	if (a && c->gone_us)
		a->changing = a->going = false;
	if (a && e->code != 0) {
		a->wanted = a->life;
		deadline_set(&m->deadlines, &a->drained, m->now_us + m->config.ping_timeout_us, on_unheard);
	} else if (a && c->gone_us) {
		end_gone(m, a, c->gone_us);
	} else if (a) {
		take_effect(m, a, &c->to);
	}
	if (!change->waiter && e->code != 0)
		LOG(WARN, "change of an agent not recorded", "id=%s error=%s", c->id, e->text);
}

static void change(struct model *m, const char *id, struct agent *a, const struct agent_life *to, int64_t gone_us, struct pending *who)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct life_change *c = model_change_new(sizeof(*c), on_written);
	c->id = arena_strdup(&c->change.arena, id);
	c->to = *to;
	c->gone_us = gone_us;
	if (a)
		a->wanted = *to;
	rec_AgentLife row = row_of(&arena, id, to, gone_us);
	model_change_propose(m, &c->change, rec_Op_OP_AGENT_LIFE, rec_AgentLife_fields, &row, who);
}

static int find(const struct model *m, const char *id, struct agent **out, struct err *e)
{
	*out = agents_find(m, id);
	return *out ? 0 : err_set(e, E_USAGE, "Unknown agent");
}

int agents_drain(struct model *m, struct agent *a, const mesos_v1_DrainConfig *config, bool bounded, struct pending *p, struct err *e)
{
	const mesos_v1_DurationInfo *grace = config ? config->max_grace_period : NULL;
	if (a->going)
		return err_set(e, E_CONFLICT, "Agent is currently being marked gone");
	const mesos_v1_MachineID *machine = maintenance_machine(m, a);
	if (machine)
		return err_set(e, E_USAGE, "Agent %s is part of a maintenance schedule under Machine %s (%s)", a->id,
			       machine->hostname ? machine->hostname : "", machine->ip ? machine->ip : "");
	if (grace && grace->nanoseconds < 0)
		return err_set(e, E_USAGE, "'max_grace_period' must be non-negative");
	change(m, a->id, a, &(struct agent_life){
		.deactivated = true, .drain = mesos_v1_DrainState_DRAINING, .grace_us = grace ? grace->nanoseconds / 1000 : -1,
		.mark_gone = config && config->mark_gone, .bounded = bounded, .drain_us = m->unix_us }, 0, p);
	return 0;
}

int agents_deactivate(struct model *m, const char *id, struct pending *p, struct err *e)
{
	struct agent *a;
	if (find(m, id, &a, e) != 0)
		return e->code;
	struct agent_life to = a->wanted;
	to.deactivated = true;
	change(m, id, a, &to, 0, p);
	return 0;
}

void agents_resume(struct model *m, struct agent *a, struct pending *p)
{
	a->avoided.until_us = 0;
	a->reactivated_us = m->unix_us;
	change(m, a->id, a, &(struct agent_life){ .grace_us = -1 }, 0, p);
}

int agents_reactivate(struct model *m, const char *id, struct pending *p, struct err *e)
{
	struct agent *a = agents_find(m, id);
	if (!a || (!a->wanted.deactivated && a->avoided.until_us == 0))
		return err_set(e, E_USAGE, "Agent is not deactivated");
	if (a->wanted.drain == mesos_v1_DrainState_DRAINING &&
	    agents_live_tasks(m, a, DRAIN_LEAVES) + agents_live_tasks(m, a, DRAIN_WAITS) == 0)
		return err_set(e, E_USAGE, "Agent is still in the DRAINING state");
	agents_resume(m, a, p);
	return 0;
}

static void mark_gone(struct model *m, struct agent *a, struct pending *p)
{
	struct agent_life to = a->wanted;
	a->changing = a->going = true;
	change(m, a->id, a, &to, m->unix_us, p);
}

int agents_mark_gone(struct model *m, const char *id, struct pending *p, struct err *e)
{
	struct agent *a = agents_find(m, id);
	int64_t gone_us = agents_gone_us(m, id);
	if (a && a->changing)
		return err_set(e, E_BUSY, "Agent '%s' is being transitioned, try again", id);
	if (!a && gone_us == 0)
		return err_set(e, E_NOTFOUND, "Agent '%s' not found", id);
	if (a)
		mark_gone(m, a, p);
	else
		/* write again, so that the reply implies durability */
		change(m, id, NULL, &(struct agent_life){ .grace_us = -1 }, gone_us, p);
	return 0;
}

static void drained(struct model *m, struct agent *a)
{
	struct agent_life to = a->wanted;
	if (to.mark_gone) {
		mark_gone(m, a, NULL);
		return;
	}
	to.drain = mesos_v1_DrainState_DRAINED;
	change(m, a->id, a, &to, 0, NULL);
}

/* ---- an agent that unregisters ---- */

void agents_leave(struct model *m, struct agent *a, struct str payload)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	dcos_AgentLeave msg;
	struct err e = { 0 };
	m->metrics.messages_unregister_slave++;
	if (pb_read(&arena, dcos_AgentLeave_fields, payload, &msg, &e) != 0 || a->changing) {
		m->metrics.dropped_messages++;       /* its connection closes soon anyway */
		return;
	}
	a->leaving = true;
	agent_activity(m, a);
	if (!msg.left)
		return;
	m->metrics.slave_removals_unregistered++;
	agent_remove(m, a, "the agent unregistered");
}
