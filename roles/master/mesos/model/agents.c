/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One agent of the model: its state, its registry row, its allocator slot, and its removal.
 *
 *   (registry) -> RECOVERED --back---.
 *                    |               v      connection lost
 *   first register ------------> ACTIVE <=================> DISCONNECTED
 *                    |            |  ^          back            |
 *        10 min over |   no pongs |  | back                     | timeout
 *                    `----------> UNREACHABLE <-----------------'
 *
 * Other files trigger the transitions: agents_register.c on registration, agents_health.c on a
 * timeout, agents_life.c and maintenance.c on an operator's command. None of them is called from
 * here. Source: Mesos' master.
 */
#include "net/base/log.h"
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/agents_int.h"
#include "roles/master/mesos/model/executors.h"
#include "roles/master/mesos/model/maintenance.h"
#include "roles/master/mesos/model/offers.h"
#include "roles/master/mesos/model/operations.h"
#include "roles/master/mesos/model/publish.h"
#include "roles/master/mesos/model/tasks.h"

static const char *const agent_states[] = { "recovered", "active", "disconnected", "unreachable" };
static const struct sm_move_row agent_moves[] = {
	{ AGENT_RECOVERED, AGENT_ACTIVE },     { AGENT_RECOVERED, AGENT_UNREACHABLE },
	{ AGENT_ACTIVE, AGENT_DISCONNECTED },  { AGENT_ACTIVE, AGENT_UNREACHABLE },
	{ AGENT_DISCONNECTED, AGENT_ACTIVE },  { AGENT_DISCONNECTED, AGENT_UNREACHABLE },
	{ AGENT_UNREACHABLE, AGENT_ACTIVE },
};
static const struct sm_type agent_type = { "agent", agent_states, agent_moves, ARRAY_LEN(agent_moves) };

/* ---- state and address, and their indexes ---- */

static void address_drop(struct model *m, struct agent *a)
{
	AUTO_FREE char *key = xasprintf("%s:%u", a->ip ? a->ip : "", a->port);
	if (map_find_c(&m->agents_at, key) == a)
		map_remove_c(&m->agents_at, key);
}

static void address_put(struct model *m, struct agent *a)
{
	AUTO_FREE char *key = xasprintf("%s:%u", a->ip, a->port);
	if (a->sm.state != AGENT_UNREACHABLE)
		map_put_c(&m->agents_at, key, a);
}

void agent_move(struct model *m, struct agent *a, enum agent_state to)
{
	m->recovered_count -= a->sm.state == AGENT_RECOVERED;
	sm_move(&a->sm, (uint8_t)to);
	if (to == AGENT_UNREACHABLE)
		address_drop(m, a);
	else
		address_put(m, a);
}

struct agent *agent_new(struct model *m, const char *id, enum agent_state state)
{
	struct agent *a = xcalloc(1, sizeof(*a));
	*a = (struct agent){ .id = xstrdup(id), .arena = ARENA_INIT, .slot = ALLOC_NONE, .answered_us = m->now_us };
	a->sm = (struct sm){ &agent_type, a->id, (uint8_t)state };
	list_init(&a->tasks);
	list_init(&a->offers);
	list_init(&a->inverse);
	list_init(&a->operations);
	list_init(&a->idle);
	m->recovered_count += state == AGENT_RECOVERED;
	list_push(&m->agent_list, &a->link);
	map_put_c(&m->agents, a->id, a);
	return a;
}

void agent_set_facts(struct model *m, struct agent *a, const struct agent_facts *f)
{
	struct arena arena = ARENA_INIT_LASTING, old = a->arena;
	struct err e = { 0 };
	mesos_v1_AgentInfo *info = PB_DUP(&arena, mesos_v1_AgentInfo, f->info, &e);
	assert(info);
	info->id = agents_id(&arena, a->id);
	if (a->info && a->slot != ALLOC_NONE && rules_choice_changed(a->info, info))
		allocator_agent_renew(m->alloc, a->slot);
	address_drop(m, a);
	a->ip = arena_strdup(&arena, f->ip ? f->ip : "");
	a->node = arena_strdup(&arena, f->node ? f->node : "");
	a->version = arena_strdup(&arena, f->version ? f->version : "");
	a->key = arena_strdup(&arena, f->key ? f->key : "");
	a->port = f->port;
	a->info = info;
	a->arena = arena;
	address_put(m, a);
	arena_fini(&old);
}

static void slot_put(struct model *m, struct agent *a, const struct resource_set *total)
{
	if (a->slot != ALLOC_NONE) {
		allocator_agent_resize(m->alloc, a->slot, total);
		rules_of_agent(m, a);
		return;
	}
	a->slot = allocator_agent_add(m->alloc, total);
	if (a->slot >= m->agent_of_count) {
		size_t count = MAX(2 * m->agent_of_count, (size_t)a->slot + 16);
		m->agent_of = xrealloc(m->agent_of, count * sizeof(struct agent *));
		m->agent_of_count = count;
	}
	m->agent_of[a->slot] = a;
	rules_of_agent(m, a);
}

void agent_set_total(struct model *m, struct agent *a, const struct resource_set *total)
{
	const struct resource_set *known = a->slot != ALLOC_NONE ?
		allocator_agent_total(m->alloc, a->slot) : total;
	if (!resource_set_contains(known, total) || !resource_set_contains(total, known))
		offers_rescind_of_agent(m, a);
	slot_put(m, a, total);
}

static void slot_drop(struct model *m, struct agent *a)
{
	if (a->slot == ALLOC_NONE)
		return;
	allocator_agent_remove(m->alloc, a->slot);
	m->agent_of[a->slot] = NULL;
	a->slot = ALLOC_NONE;
}

void agents_free(struct model *m, struct agent *a)
{
	list_each_safe(&a->tasks, it) {
		struct task *t = list_entry(it, struct task, agent_link);
		list_remove(&t->agent_link);
		t->agent = NULL;
	}
	operations_free(a);
	executors_free(a);
	deadline_clear(&m->deadlines, &a->due);
	deadline_clear(&m->deadlines, &a->drained);
	deadline_clear(&m->deadlines, &a->patience);
	free(a->avoided.witness);
	free(a->avoided.cause);
	list_remove(&a->link);
	list_remove(&a->removal_link);
	list_remove(&a->inverse_look);
	list_remove(&a->drain_look);
	list_remove(&a->dirty_link);
	inverse_end_of_agent(m, a);
	list_remove(&a->held_link);
	m->recovered_count -= a->sm.state == AGENT_RECOVERED;
	address_drop(m, a);
	map_remove_c(&m->agents, a->id);
	resource_set_fini(&a->offered);
	arena_fini(&a->arena);
	free(a->id);
	free(a);
}

/* ---- registry ---- */

void agent_record(struct model *m, const struct agent_facts *f, int64_t registered_us, int64_t unreachable_us, struct pending *p)
{
	struct arena arena = ARENA_INIT;
	struct err e = { 0 };
	mesos_v1_AgentInfo *info = PB_DUP(&arena, mesos_v1_AgentInfo, f->info, &e);
	assert(info);
	info->id = agents_id(&arena, f->id);
	rec_Agent row = {
		.id = (char *)f->id, .info = info, .ip = (char *)f->ip, .has_port = true, .port = f->port,
		.has_registered_us = true, .registered_us = registered_us, .node = (char *)f->node,
		.has_unreachable_us = unreachable_us != 0, .unreachable_us = unreachable_us, .key = f->key && f->key[0] ? (char *)f->key : NULL,
	};
	model_propose(m, rec_Op_OP_AGENT_PUT, rec_Agent_fields, &row, p);
	arena_fini(&arena);
}

void agent_recovery_check(struct model *m)
{
	if (!m->recovering || m->recovered_count > 0)
		return;
	m->recovering = false;
	deadline_clear(&m->deadlines, &m->recovery);
	LOG(INFO, "recovery ended", "agents=%zu frameworks=%zu", map_count(&m->agents), map_count(&m->frameworks));
	m->sweeps = true;
}

/* ---- removal ---- */

/* The agent notices the closed connection and registers again. */
void agent_drop_conn(struct model *m, struct agent *a)
{
	if (!a->conn)
		return;
	outbox_put(&m->out, (struct act){ .kind = ACT_DROP, .to = a->conn });
	a->conn->agent = NULL;
	a->conn = NULL;
}

static void tell_failure(struct model *m, struct agent *a)
{
	struct arena arena = ARENA_INIT;
	mesos_v1_scheduler_Event_Failure failure = { .agent_id = agents_id(&arena, a->id) };
	mesos_v1_scheduler_Event ev = { .has_type = true, .type = mesos_v1_scheduler_Event_Type_FAILURE, .failure = &failure };
	list_each(&m->framework_list, it)
		model_event(m, list_entry(it, struct framework, link), &ev);
	arena_fini(&arena);
}

void agent_activity(struct model *m, struct agent *a)
{
	if (a->slot != ALLOC_NONE)
		allocator_agent_activate(m->alloc, a->slot, agents_offered(a));
	if (!agents_offered(a)) {
		offers_rescind_of_agent(m, a);
		inverse_end_of_agent(m, a);
	}
	publish_agent(m, a);
}

void agent_detach(struct model *m, struct agent *a)
{
	offers_rescind_of_agent(m, a);
	inverse_end_of_agent(m, a);
	tell_failure(m, a);
	slot_drop(m, a);
	agent_drop_conn(m, a);
}

void agent_forget(struct model *m, struct agent *a)
{
	agent_detach(m, a);
	publish_agent_gone(m, a);
	if (a->sm.state != AGENT_UNREACHABLE)       /* else subscribers already know */
		operator_agent_removed(m, a);
	m->metrics.slave_removals++;
	agents_free(m, a);
}

void agent_life_erase(struct model *m, const char *id)
{
	rec_AgentLife row = { .id = (char *)id };
	model_propose_retrying(m, rec_Op_OP_AGENT_LIFE, rec_AgentLife_fields, &row);
}

void agent_remove(struct model *m, struct agent *a, const char *message)
{
	rec_Key key = { a->id };
	LOG(WARN, "agent removed", "id=%s ip=%s reason=%s", a->id, a->ip, message);
	model_propose_retrying(m, rec_Op_OP_AGENT_REMOVE, rec_Key_fields, &key);
	if (a->wanted.deactivated)
		agent_life_erase(m, a->id);
	a->life = a->wanted = (struct agent_life){ .grace_us = -1 };
	operations_agent_lost(m, a, mesos_v1_OperationState_OPERATION_DROPPED, message);
	tasks_agent_removed(m, a, message);
	agent_forget(m, a);
}

void agent_send_shutdown(struct model *m, struct conn *conn, const char *message)
{
	dcos_AgentShutdown msg = { (char *)message };
	outbox_put(&m->out, (struct act){ .kind = ACT_SEND, .number = dcos_Method_AGENT_SHUTDOWN, .to = conn,
					  .payload = outbox_encode(&m->out, dcos_AgentShutdown_fields, &msg) });
}
