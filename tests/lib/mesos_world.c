/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/frameworks.h"
#include "roles/master/mesos/model/tasks.h"
#include "tests/lib/mesos_world.h"

static void no_event(void *arg, const mesos_v1_scheduler_Event *ev) { (void)arg; (void)ev; }
static void no_close(void *arg, const char *reason) { (void)arg; (void)reason; }
const struct sched_sink world_sink = { .event = no_event, .closed = no_close };

static void propose(struct world *w, const struct act *act)
{
	AUTO_BUF struct buf reply = BUF_INIT;
	struct err e = { 0 };
	w->proposals++;
	if (act->number == rec_Op_OP_INTENTS)
		w->intents_seen = true;
	if (act->number == rec_Op_OP_HISTORY)
		w->history = str_n(arena_str(&w->arena, act->payload), act->payload.len);
	w->removals += act->number == rec_Op_OP_AGENT_REMOVE;
	if (!act->pending)
		return;
	if (act->number == rec_Op_OP_AGENT_REMOVE && w->timeouts > 0) {
		w->timeouts--;
		err_set(&e, E_TIMEOUT, "too slow");
	}
	if (w->store_fails)
		err_set(&e, E_NOSPACE, "disk full");
	if (act->number == rec_Op_OP_COUNTER) {
		rec_Counter c;
		EQ_INT(pb_read(&w->arena, rec_Counter_fields, act->payload, &c, &e), 0);
		rec_CounterValue v = { true, ++w->counters[c.name[0] == 'a'] };
		EQ_INT(pb_write(rec_CounterValue_fields, &v, &reply, &e), 0);
	}
	model_proposed(act->pending, buf_view(&reply), &e);
}

static void take(struct world *w, const struct act *act)
{
	struct err e = { 0 };
	switch (act->kind) {
	case ACT_EVENT:
		TRUE(w->event_count < EVENTS_MAX);
		EQ_INT(pb_read(&w->arena, mesos_v1_scheduler_Event_fields, act->payload, &w->events[w->event_count++], &e), 0);
		return;
	case ACT_SEND:
		TRUE(w->sent_count < EVENTS_MAX);
		w->sent[w->sent_count].method = act->number;
		w->sent[w->sent_count++].payload = str_n(arena_str(&w->arena, act->payload), act->payload.len);
		if (act->number == dcos_Method_TASK_LAUNCH)
			w->intents_before_launch = w->intents_seen;
		return;
	case ACT_REPLY:
		EQ_INT(pb_read(&w->arena, dcos_AgentRegistered_fields, act->payload, &w->registered, &e), 0);
		return;
	case ACT_FAIL:
		w->refused.code = act->number;
		(void)str_put(w->refused.text, sizeof(w->refused.text), act->payload);
		return;
	case ACT_PROPOSE:
		propose(w, act);
		return;
	case ACT_CLOSE:
		w->closed = true;
		return;
	case ACT_DROP:
		w->dropped = true;
		return;
	case ACT_VIEW_PUT:
		w->puts++;
		if (act->number == dcos_ViewTable_VIEW_NAME)
			EQ_INT(pb_read(&w->arena, dcos_ViewName_fields, act->payload, &w->name, &e), 0);
		if (act->number == dcos_ViewTable_VIEW_TASK)
			w->task_row = str_n(arena_str(&w->arena, act->payload), act->payload.len);
		return;
	case ACT_VIEW_KEEP:
		w->keeps++;
		return;
	case ACT_VIEW_AWAIT:
		w->await = act->number;
		return;
	case ACT_VISIBLE:
		(void)str_put(w->visible, sizeof(w->visible), act->payload);
		return;
	default:
		return;
	}
}

void world_turn(struct world *w)
{
	for (int i = 0; i < 20; i++) {
		model_tick(&w->m);
		model_flush(&w->m);
		struct outbox out = w->m.out;
		w->m.out = (struct outbox)OUTBOX_INIT;
		for (size_t k = 0; k < out.count; k++)
			take(w, &out.v[k]);
		bool idle = out.count == 0;
		outbox_fini(&out);
		if (idle)
			return;
	}
	FAIL("the model does not come to rest");
}

void world_pass(struct world *w, int64_t us)
{
	w->m.now_us += us;
	w->m.unix_us += us;
	world_turn(w);
}

void world_init(struct world *w)
{
	static const struct model_config config = {
		.master_id = "m", .ip = "192.0.2.1", .hostname = "192.0.2.1", .version = "1", .port = 5050,
		.ping_timeout_us = 15 * SEC, .ping_misses_max = 5, .offer_timeout_us = 120 * SEC,
	};
	*w = (struct world){ .arena = ARENA_INIT };
	model_init(&w->m, &config);
	w->m.now_us = 1000 * SEC;
	w->m.unix_us = 1700000000LL * SEC;
}

void world_fini(struct world *w)
{
	if (w->sched)
		frameworks_session_free(w->sched);
	model_fini(&w->m);
	arena_fini(&w->arena);
}

const mesos_v1_scheduler_Event *world_event(struct world *w, mesos_v1_scheduler_Event_Type type)
{
	if (w->event_at == w->event_count)
		FAIL("no event, but type %d was expected", (int)type);
	const mesos_v1_scheduler_Event *ev = &w->events[w->event_at++];
	EQ_INT(ev->type, type);
	return ev;
}

const mesos_v1_TaskStatus *world_update(struct world *w, mesos_v1_TaskState state)
{
	const mesos_v1_TaskStatus *s = world_event(w, mesos_v1_scheduler_Event_Type_UPDATE)->update->status;
	EQ_STR(task_state_name(s->state), task_state_name(state));
	return s;
}

struct str world_sent(struct world *w, dcos_Method method)
{
	if (w->sent_at == w->sent_count)
		FAIL("nothing was sent to the agent, but method %d was expected", (int)method);
	EQ_INT(w->sent[w->sent_at].method, method);
	return w->sent[w->sent_at++].payload;
}

void world_quiet(struct world *w)
{
	EQ_INT(w->event_at, w->event_count);
	EQ_INT(w->sent_at, w->sent_count);
}

/* ---- the fake agent ---- */

/* By list, or when digest is not NULL by that. */
void world_register_by(struct world *w, const char *id, const dcos_AgentTask *tasks, size_t count, const struct task_digest *digest)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	struct resources r = { .cpus_milli = 4000, .mem_milli = 1024000, .disk_milli = w->disk_mb * 1000 };
	mesos_v1_AgentInfo info = mesos_v1_AgentInfo_init_zero;
	mesos_v1_AgentID aid = { (char *)id };
	dcos_AgentRegister reg = { .info = &info, .ip = "192.0.2.9", .has_port = true, .port = 5051, .node = "a1" };
	size_t rows;
	info.hostname = "192.0.2.9";
	info.resources = resources_to_v1(&w->arena, &r, "*", NULL, &rows);
	info.resources_count = (pb_size_t)rows;
	info.id = id ? &aid : NULL;
	reg.tasks = (dcos_AgentTask *)tasks;
	reg.tasks_count = (pb_size_t)count;
	reg.has_tells_open = reg.tells_open = w->tells_open;
	reg.opening = w->opening;
	reg.opening_count = w->opening[0] != NULL;
	reg.converted = (mesos_v1_Resource *)w->converted;
	reg.converted_count = (pb_size_t)w->converted_count;
	reg.brought = w->brought;
	reg.brought_count = (pb_size_t)w->brought_count;
	reg.executors = arena_array(&w->arena, char *, w->brought_count);
	for (; reg.executors_count < w->brought_count; reg.executors_count++)
		reg.executors[reg.executors_count] = arena_printf(&w->arena, "%s/%s", w->brought[reg.executors_count].framework_id,
								  w->brought[reg.executors_count].executor_id);
	if (digest) {
		reg.digest = pb_bytes_put(&w->arena, str_n((const char *)digest->sum, sizeof(digest->sum)));
		reg.has_task_count = true;
		reg.task_count = digest->count;
	}
	EQ_INT(pb_write(dcos_AgentRegister_fields, &reg, &out, &e), 0);
	w->registered = (dcos_AgentRegistered)dcos_AgentRegistered_init_zero;
	w->refused = (struct err){ 0 };
	agents_register(&w->m, &w->conn, w, buf_view(&out));
	world_turn(w);
	if (w->registered.agent_id)
		(void)str_put(w->agent_id, sizeof(w->agent_id), str_of(w->registered.agent_id));
}

void world_register_agent(struct world *w, const char *id, const dcos_AgentTask *tasks, size_t count)
{
	world_register_by(w, id, tasks, count, NULL);
}

void world_agent_update(struct world *w, const char *task_id, mesos_v1_TaskState state, char uuid_byte)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	char uuid[16];
	memset(uuid, uuid_byte, sizeof(uuid));
	mesos_v1_TaskID tid = { (char *)task_id };
	mesos_v1_TaskStatus s = mesos_v1_TaskStatus_init_zero;
	s.task_id = &tid;
	s.state = state;
	s.uuid = pb_bytes_put(&w->arena, str_n(uuid, sizeof(uuid)));
	dcos_TaskUpdate u = { .framework_id = w->framework_id, .status = &s };
	EQ_INT(pb_write(dcos_TaskUpdate_fields, &u, &out, &e), 0);
	tasks_update(&w->m, w->conn.agent, buf_view(&out));
	world_turn(w);
}

/* ---- the fake scheduler ---- */

void world_subscribe(struct world *w, const char *id, bool partition_aware, double failover_timeout)
{
	mesos_v1_FrameworkInfo_Capability cap = { true, mesos_v1_FrameworkInfo_Capability_Type_PARTITION_AWARE };
	mesos_v1_FrameworkID fid = { (char *)id };
	mesos_v1_FrameworkInfo info = mesos_v1_FrameworkInfo_init_zero;
	struct err e = { 0 };
	info.user = "root";
	info.name = "f";
	info.id = id ? &fid : NULL;
	info.capabilities = &cap;
	info.capabilities_count = partition_aware;
	info.has_failover_timeout = true;
	info.failover_timeout = failover_timeout;
	mesos_v1_scheduler_Call_Subscribe call = { .framework_info = &info };
	w->sched = frameworks_subscribe(&w->m, &call, world_sink, &e);
	EQ_STR(e.text, "");
	world_turn(w);
	(void)str_put(w->framework_id, sizeof(w->framework_id), str_of(w->sched->framework_id));
}

void world_call(struct world *w, mesos_v1_scheduler_Call *c)
{
	mesos_v1_FrameworkID fid = { w->framework_id };
	struct err e = { 0 };
	c->framework_id = &fid;
	c->has_type = true;
	EQ_INT(frameworks_call(&w->m, w->sched, c, &e), 0);
	c->framework_id = NULL;
	world_turn(w);
}

void world_launch(struct world *w, const char *offer_id, const char *task_id, double cpus, double refuse_seconds)
{
	struct resources r = { .cpus_milli = (int64_t)(cpus * 1000), .mem_milli = 32000 };
	mesos_v1_OfferID oid = { (char *)offer_id };
	mesos_v1_TaskID tid = { (char *)task_id };
	mesos_v1_AgentID aid = { w->agent_id };
	mesos_v1_CommandInfo command = mesos_v1_CommandInfo_init_zero;
	mesos_v1_Label label = { .key = "VIP_0", .value = "/t:80" };
	mesos_v1_Labels labels = { 1, &label };
	mesos_v1_Port port = { .number = w->port, .labels = w->vip ? &labels : NULL };
	mesos_v1_Ports ports = { 1, &port };
	mesos_v1_DiscoveryInfo discovery = { .visibility = mesos_v1_DiscoveryInfo_Visibility_CLUSTER, .name = "t", .ports = &ports };
	mesos_v1_TaskInfo task = mesos_v1_TaskInfo_init_zero;
	mesos_v1_Offer_Operation_Launch op_launch = { 1, &task };
	mesos_v1_Offer_Operation op = mesos_v1_Offer_Operation_init_zero;
	mesos_v1_Filters filters = { true, refuse_seconds };
	mesos_v1_scheduler_Call_Accept accept = { 1, &oid, 1, &op, &filters };
	mesos_v1_scheduler_Call c = mesos_v1_scheduler_Call_init_zero;
	size_t rows;
	task.name = "t";
	task.task_id = &tid;
	task.agent_id = &aid;
	task.command = &command;
	task.discovery = w->port > 0 ? &discovery : NULL;
	command.value = "sleep 1";
	task.resources = resources_to_v1(&w->arena, &r, "*", NULL, &rows);
	task.resources_count = (pb_size_t)rows;
	op.type = mesos_v1_Offer_Operation_Type_LAUNCH;
	op.has_type = true;
	op.launch = &op_launch;
	c.type = mesos_v1_scheduler_Call_Type_ACCEPT;
	c.accept = &accept;
	world_call(w, &c);
}

void world_decline(struct world *w, const char *offer_id, double refuse_seconds)
{
	mesos_v1_OfferID oid = { (char *)offer_id };
	mesos_v1_Filters filters = { true, refuse_seconds };
	mesos_v1_scheduler_Call_Decline d = { 1, &oid, &filters };
	mesos_v1_scheduler_Call c = mesos_v1_scheduler_Call_init_zero;
	c.type = mesos_v1_scheduler_Call_Type_DECLINE;
	c.decline = &d;
	world_call(w, &c);
}

void world_acknowledge(struct world *w, const char *task_id, char uuid_byte)
{
	char uuid[16];
	memset(uuid, uuid_byte, sizeof(uuid));
	mesos_v1_TaskID tid = { (char *)task_id };
	mesos_v1_AgentID aid = { w->agent_id };
	mesos_v1_scheduler_Call_Acknowledge a = { &aid, &tid, pb_bytes_put(&w->arena, str_n(uuid, sizeof(uuid))) };
	mesos_v1_scheduler_Call c = mesos_v1_scheduler_Call_init_zero;
	c.type = mesos_v1_scheduler_Call_Type_ACKNOWLEDGE;
	c.acknowledge = &a;
	world_call(w, &c);
}

void world_kill_task(struct world *w, const char *task_id)
{
	mesos_v1_TaskID tid = { (char *)task_id };
	mesos_v1_scheduler_Call_Kill k = { &tid, NULL, NULL };
	mesos_v1_scheduler_Call c = mesos_v1_scheduler_Call_init_zero;
	c.type = mesos_v1_scheduler_Call_Type_KILL;
	c.kill = &k;
	world_call(w, &c);
}

void world_simple_call(struct world *w, mesos_v1_scheduler_Call_Type type)
{
	mesos_v1_scheduler_Call_Reconcile r = mesos_v1_scheduler_Call_Reconcile_init_zero;
	mesos_v1_scheduler_Call c = mesos_v1_scheduler_Call_init_zero;
	c.type = type;
	c.reconcile = &r;
	world_call(w, &c);
}

const mesos_v1_Offer *world_offer(struct world *w)
{
	const mesos_v1_scheduler_Event *ev = world_event(w, mesos_v1_scheduler_Event_Type_OFFERS);
	EQ_INT(ev->offers->offers_count, 1);
	return &ev->offers->offers[0];
}

void world_running_at(struct world *w, bool partition_aware, uint16_t port)
{
	world_init(w);
	w->port = port;
	world_register_agent(w, NULL, NULL, 0);
	world_subscribe(w, NULL, partition_aware, 60);
	world_event(w, mesos_v1_scheduler_Event_Type_SUBSCRIBED);
	world_launch(w, world_offer(w)->id->value, "t1", 1, 1000000);
	world_sent(w, dcos_Method_TASK_LAUNCH);
	world_agent_update(w, "t1", mesos_v1_TaskState_TASK_RUNNING, 1);
	world_update(w, mesos_v1_TaskState_TASK_RUNNING);
	world_acknowledge(w, "t1", 1);
	world_sent(w, dcos_Method_TASK_UPDATE_ACK);
	world_quiet(w);
}

void world_running(struct world *w, bool partition_aware) { world_running_at(w, partition_aware, 0); }

int64_t world_free_cpus(struct world *w)
{
	struct resource_set p;
	allocator_agent_free(w->m.alloc, w->conn.agent->slot, &p);
	const struct resources *left = resource_set_find(&p, "*");
	int64_t cpus = left ? left->cpus_milli : 0;
	resource_set_fini(&p);
	return cpus;
}
