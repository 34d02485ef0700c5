/* SPDX-License-Identifier: Apache-2.0 */
/*
 * No message of an agent ends the master. Several connections send well-formed protobuf with odd
 * contents, made from the messages' descriptors, while a framework launches and kills tasks, the
 * store answers late, connections end and time passes. All that the model emits must be readable.
 */
#include <math.h>
#include <pb_common.h>

#include "net/base/rnd.h"
#include "net/limits.h"
#include "net/protobuf/pb_json.h"
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/check.h"
#include "roles/master/mesos/model/frameworks.h"
#include "roles/master/mesos/model/operations.h"
#include "roles/master/mesos/model/tasks.h"
#include "roles/mesos/task_status.h"
#include "store/kv.h"
#include "tests/lib/mesos_world.h"

#define STEPS 200
#define LINKS 3
#define PICK(o, v) ((v)[below((o), ARRAY_LEN(v))])

struct wire {
	struct conn conn;                 /* first */
	bool closed;                      /* turn.c has freed it */
};

struct stored {
	struct pending *pending;
	int op;
};

struct odd {
	struct world w;
	struct rnd rnd;
	struct wire *wires[LINKS];
	struct wire *from;                /* sends the message that is being made */
	unsigned odd_percent;             /* of that message's values */
	struct stored stored[STEPS];      /* proposals that the store has not answered */
	size_t stored_count;
	char offer[128], offer_agent[128];
};

static size_t below(struct odd *o, size_t n) { return rnd_below(&o->rnd, n); }
static bool chance(struct odd *o, unsigned percent) { return below(o, 100) < percent; }
static bool is_odd(struct odd *o) { return chance(o, o->odd_percent); }

/* ---- messages ---- */

enum likely { ANY, USUAL, RARE, FRAMEWORK, AGENT, TASK, EXECUTOR, ADDRESS, STATE, ROLE };

/* Fields that need a likely value, or a message would seldom pass the first check. */
static const struct { const pb_msgdesc_t *message; uint32_t tag; enum likely kind; } kinds[] = {
#define ROW(M, field, kind) { M##_fields, M##_##field##_tag, kind }
	ROW(dcos_AgentExecutor, executor_id, EXECUTOR),    ROW(dcos_AgentExecutor, framework_id, FRAMEWORK),
	ROW(dcos_AgentRegister, converted, RARE),          ROW(dcos_AgentRegister, digest, RARE),
	ROW(dcos_AgentRegister, info, USUAL),              ROW(dcos_AgentRegister, ip, ADDRESS),
	ROW(dcos_AgentRegister, port, USUAL),              ROW(dcos_AgentRegister, tasks, USUAL),
	ROW(dcos_AgentRegister, version, RARE),            ROW(dcos_AgentResources, converted, RARE),
	ROW(dcos_AgentTask, framework_id, FRAMEWORK),      ROW(dcos_AgentTask, task, USUAL),
	ROW(dcos_ExecutorExited, executor_id, EXECUTOR),   ROW(dcos_ExecutorExited, framework_id, FRAMEWORK),
	ROW(dcos_FrameworkMessage, executor_id, EXECUTOR), ROW(dcos_FrameworkMessage, framework_id, FRAMEWORK),
	ROW(dcos_TaskOpen, framework_id, FRAMEWORK),       ROW(dcos_TaskOpen, task_id, TASK),
	ROW(dcos_TaskUpdate, framework_id, FRAMEWORK),     ROW(dcos_TaskUpdate, latest_state, STATE),
	ROW(dcos_TaskUpdate, status, USUAL),               ROW(mesos_v1_AgentID, value, AGENT),
	ROW(mesos_v1_AgentInfo, domain, RARE),             ROW(mesos_v1_AgentInfo, resources, USUAL),
	ROW(mesos_v1_ExecutorID, value, EXECUTOR),         ROW(mesos_v1_FrameworkID, value, FRAMEWORK),
	ROW(mesos_v1_FrameworkInfo, role, ROLE),           ROW(mesos_v1_FrameworkInfo, roles, ROLE),
	ROW(mesos_v1_Resource_AllocationInfo, role, ROLE), ROW(mesos_v1_Resource_ReservationInfo, role, ROLE),
	ROW(mesos_v1_Resource, role, ROLE),                ROW(mesos_v1_TaskID, value, TASK),
	ROW(mesos_v1_TaskStatus, state, STATE),
#undef ROW
};

static enum likely kind_of(const pb_field_iter_t *it)
{
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		if (kinds[i].message == it->descriptor && kinds[i].tag == it->tag)
			return kinds[i].kind;
	return ANY;
}

static const char *odd_text(struct odd *o)
{
	static const char *const texts[] = { "", "*", "/", "a/b", "a//b", "..", "-", "\xff\"\n%s", "m-S1", "t1", "tcp,udp", ":", "/v:99999" };
	static const size_t lengths[] = { 64, 255, 256, 512, 5000 };
	if (chance(o, 80))
		return PICK(o, texts);
	int len = (int)PICK(o, lengths);
	return arena_printf(&o->w.arena, "%0*d", len, 0);
}

static const char *text_of(struct odd *o, enum likely kind)
{
	static const char *const agents[] = { "m-S0", "m-S1", "m-S2", "other" }, *const tasks[] = { "t1", "t2", "t3", "t4" };
	static const char *const addresses[] = { "192.0.2.9", "192.0.2.10", "192.0.2.11" }, *const roles[] = { "*", "r", "r/s" };
	static const char *const words[] = { "a", "b", "cpus", "disk", "ports", "VIP_0", "/v:80", "192.0.2.7" };
	if (is_odd(o))
		return odd_text(o);
	switch (kind) {
	case FRAMEWORK: return chance(o, 80) ? o->w.framework_id : "learnt";
	case AGENT:     return o->from->conn.agent ? o->from->conn.agent->id : PICK(o, agents);
	case TASK:      return PICK(o, tasks);
	case EXECUTOR:  return chance(o, 50) ? "e1" : "e2";
	case ADDRESS:   return PICK(o, addresses);
	case ROLE:      return PICK(o, roles);
	default:        return PICK(o, words);
	}
}

static uint64_t number_of(struct odd *o, enum likely kind)
{
	static const int32_t numbers[] = { -1, 14, 31, 32, 64, 1000, 65535, 65536, INT32_MAX };
	return is_odd(o) ? (uint64_t)(int64_t)PICK(o, numbers) : below(o, kind == STATE ? _mesos_v1_TaskState_ARRAYSIZE : 3);
}

static double real_of(struct odd *o)
{
	static const double reals[] = { 0, -1, NAN, INFINITY, -INFINITY, 1e-9, 1e9, 1e12, 9e15, 1e300 };
	return is_odd(o) ? PICK(o, reals) : (double)(1 + below(o, 64));
}

static void put_varint(struct buf *out, uint64_t v)
{
	do {
		uint8_t byte = (uint8_t)((v & 127) | (v > 127 ? 128 : 0));
		(void)buf_append(out, &byte, 1);
	} while (v >>= 7);
}

static void put_plain_resource(struct odd *o, struct buf *out)
{
	static const char *const names[] = { "cpus", "cpus", "mem", "mem", "disk", "gpus", "own", "ports" };
	mesos_v1_Value_Scalar scalar = { real_of(o) };
	mesos_v1_Value_Range range = { 1000 + number_of(o, ANY), 1002 + number_of(o, ANY) };
	mesos_v1_Value_Ranges ranges = { 1, &range };
	mesos_v1_Resource r = { .name = (char *)PICK(o, names), .role = chance(o, 20) ? (char *)text_of(o, ROLE) : NULL };
	bool ports = cstr_eq(r.name, "ports");
	r.type = ports ? mesos_v1_Value_Type_RANGES : mesos_v1_Value_Type_SCALAR;
	r.scalar = ports ? NULL : &scalar;
	r.ranges = ports ? &ranges : NULL;
	EQ_INT(pb_write(mesos_v1_Resource_fields, &r, out, NULL), 0);
}

static void put_message(struct odd *o, struct buf *out, const pb_msgdesc_t *desc, int depth);

static void put_number(struct odd *o, struct buf *out, const pb_field_iter_t *it, enum likely kind)
{
	static const uint64_t large[] = { UINT32_MAX, INT64_MAX, (uint64_t)INT64_MIN, UINT64_MAX };
	uint64_t v = it->data_size == 8 && is_odd(o) ? PICK(o, large) : number_of(o, kind);
	put_varint(out, (uint64_t)it->tag << 3);
	put_varint(out, it->data_size < 8 && PB_LTYPE(it->type) == PB_LTYPE_UVARINT ? (uint32_t)v : v);
}

static void put_field(struct odd *o, struct buf *out, const pb_field_iter_t *it, enum likely kind, int depth)
{
	AUTO_BUF struct buf inner = BUF_INIT;
	double real = real_of(o);
	switch (PB_LTYPE(it->type)) {
	case PB_LTYPE_SUBMESSAGE:
		put_message(o, &inner, it->submsg_desc, depth + 1);
		pb_put_encoded(out, it->tag, buf_view(&inner));
		return;
	case PB_LTYPE_STRING:
		pb_put_encoded(out, it->tag, str_of(text_of(o, kind)));
		return;
	case PB_LTYPE_BYTES:
		pb_put_encoded(out, it->tag, str_of(is_odd(o) ? odd_text(o) : chance(o, 50) ? "1111111111111111" : "2222222222222222"));
		return;
	case PB_LTYPE_FIXED64:
		put_varint(out, (uint64_t)it->tag << 3 | PB_WT_64BIT);
		(void)buf_append(out, &real, sizeof(real));
		return;
	case PB_LTYPE_FIXED32:
		put_varint(out, (uint64_t)it->tag << 3 | PB_WT_32BIT);
		(void)buf_append(out, &(float){ (float)real }, sizeof(float));
		return;
	default:
		put_number(o, out, it, kind);
	}
}

static size_t times_of(struct odd *o, const pb_field_iter_t *it, enum likely kind, int depth)
{
	bool plain_resource = it->descriptor == mesos_v1_Resource_fields;
	unsigned percent = kind == RARE || plain_resource ? 10 : kind != ANY ? 95 : depth < 7 ? 45 : 0;
	if (PB_HTYPE(it->type) == PB_HTYPE_REQUIRED)
		return 1;
	if (!chance(o, percent))
		return 0;
	return PB_HTYPE(it->type) == PB_HTYPE_REPEATED ? 1 + below(o, depth < 2 ? 4 : 2) : 1;
}

static void put_message(struct odd *o, struct buf *out, const pb_msgdesc_t *desc, int depth)
{
	pb_field_iter_t it;
	bool resource = desc == mesos_v1_Resource_fields;
	if (resource)
		put_plain_resource(o, out);
	if ((resource && chance(o, 85)) || !pb_field_iter_begin(&it, desc, NULL))
		return;
	do {
		enum likely kind = kind_of(&it);
		if (resource && PB_HTYPE(it.type) == PB_HTYPE_REQUIRED && !is_odd(o))
			continue;
		for (size_t n = times_of(o, &it, kind, depth); n > 0; n--)
			put_field(o, out, &it, kind, depth);
	} while (pb_field_iter_next(&it));
}

static void send_one(struct odd *o, struct wire *from)
{
	static const struct { const pb_msgdesc_t *desc; void (*take)(struct model *, struct agent *, struct str); } reports[] = {
		{ dcos_TaskUpdate_fields, tasks_update },           { dcos_TaskUpdate_fields, tasks_update },
		{ dcos_TaskUpdate_fields, tasks_update },           { dcos_TaskUpdate_fields, tasks_update },
		{ dcos_AgentResources_fields, agents_resources },   { mesos_v1_Operation_fields, operations_update },
		{ dcos_ExecutorExited_fields, tasks_executor_exited }, { dcos_TaskOpen_fields, tasks_open },
		{ dcos_FrameworkMessage_fields, frameworks_message },  { dcos_AgentLeave_fields, agents_leave },
	};
	static const unsigned percents[] = { 0, 1, 3, 10, 40 };
	AUTO_BUF struct buf out = BUF_INIT;
	size_t i = below(o, ARRAY_LEN(reports));
	bool registers = !from->conn.agent || chance(o, 25);
	o->from = from;
	o->odd_percent = PICK(o, percents);
	put_message(o, &out, registers ? dcos_AgentRegister_fields : reports[i].desc, 0);
	if (registers)
		agents_register(&o->w.m, &from->conn, o, buf_view(&out));
	else
		reports[i].take(&o->w.m, from->conn.agent, buf_view(&out));
}

/* ---- what turn.c and the store do ---- */

static void take_event(struct odd *o, struct str payload)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	AUTO_BUF struct buf json = BUF_INIT;
	mesos_v1_scheduler_Event ev;
	EQ_INT(pb_read(&arena, mesos_v1_scheduler_Event_fields, payload, &ev, NULL), 0);
	EQ_INT(pb_json_write(&json, &mesos_v1_scheduler_Event_json, &ev), 0);
	if (!ev.offers)
		return;
	(void)str_put(o->offer, sizeof(o->offer), str_of(ev.offers->offers[0].id->value));
	(void)str_put(o->offer_agent, sizeof(o->offer_agent), str_of(ev.offers->offers[0].agent_id->value));
}

static void carry_out(struct odd *o, const struct act *act)
{
	if (act->kind == ACT_EVENT)
		take_event(o, act->payload);
	if (act->kind == ACT_DROP)
		((struct wire *)act->to)->closed = true;
	if (act->kind == ACT_VIEW_PUT || act->kind == ACT_VIEW_DEL || act->kind == ACT_VIEW_KEEP)
		TRUE(act->key.len > 0 && act->key.len <= KV_KEY_MAX);
	if (act->kind == ACT_PROPOSE && act->pending) {
		TRUE(o->stored_count < ARRAY_LEN(o->stored));
		o->stored[o->stored_count++] = (struct stored){ act->pending, act->number };
	}
}

static void store_answers(struct odd *o)
{
	for (size_t i = 0; i < o->stored_count; i++) {
		AUTO_BUF struct buf reply = BUF_INIT;
		struct err e = { .code = chance(o, 3) ? E_NOSPACE : 0 };
		if (o->stored[i].op == rec_Op_OP_COUNTER)
			EQ_INT(pb_write(rec_CounterValue_fields, &(rec_CounterValue){ true, ++o->w.counters[1] }, &reply, NULL), 0);
		model_proposed(o->stored[i].pending, buf_view(&reply), &e);
	}
	o->stored_count = 0;
}

static void turn(struct odd *o)
{
	struct model *m = &o->w.m;
	model_tick(m);
	model_flush(m);
	for (size_t i = 0; i < m->out.count; i++)
		carry_out(o, &m->out.v[i]);
	outbox_reset(&m->out);
	list_each(&m->agent_list, it) {
		const struct agent *a = list_entry(it, struct agent, link);
		agent_check(m, a);
		TRUE(!a->conn || !((struct wire *)a->conn)->closed);
	}
}

/* ---- the framework: calls go to the model, but the turn is this file's ---- */

static void framework_calls(struct odd *o)
{
	struct resources r = { .cpus_milli = 100, .mem_milli = 1000 };
	mesos_v1_FrameworkID fid = { o->w.framework_id };
	mesos_v1_OfferID oid = { o->offer };
	mesos_v1_AgentID aid = { o->offer_agent };
	mesos_v1_TaskID tid = { arena_printf(&o->w.arena, "t%zu", 1 + below(o, 4)) };
	size_t rows;
	mesos_v1_TaskInfo task = { .name = "t", .task_id = &tid, .agent_id = &aid, .command = &(mesos_v1_CommandInfo){ .value = "true" },
				   .resources = resources_to_v1(&o->w.arena, &r, "*", NULL, &rows) };
	task.resources_count = (pb_size_t)rows;
	mesos_v1_Offer_Operation op = { .has_type = true, .type = mesos_v1_Offer_Operation_Type_LAUNCH,
					.launch = &(mesos_v1_Offer_Operation_Launch){ 1, &task } };
	mesos_v1_scheduler_Call calls[] = {
		{ .type = mesos_v1_scheduler_Call_Type_ACCEPT,
		  .accept = &(mesos_v1_scheduler_Call_Accept){ 1, &oid, 1, &op, &(mesos_v1_Filters){ true, 0 } } },
		{ .type = mesos_v1_scheduler_Call_Type_KILL, .kill = &(mesos_v1_scheduler_Call_Kill){ .task_id = &tid } },
		{ .type = mesos_v1_scheduler_Call_Type_RECONCILE, .reconcile = &(mesos_v1_scheduler_Call_Reconcile){ 0 } },
		{ .type = mesos_v1_scheduler_Call_Type_ACKNOWLEDGE,
		  .acknowledge = &(mesos_v1_scheduler_Call_Acknowledge){ &aid, &tid, pb_bytes_put(&o->w.arena, STR("1111111111111111")) } },
	};
	mesos_v1_scheduler_Call *c = chance(o, 40) ? &calls[0] : &PICK(o, calls);
	c->has_type = true;
	c->framework_id = &fid;
	(void)frameworks_call(&o->w.m, o->w.sched, c, &(struct err){ 0 });       /* may be refused */
}

static void step(struct odd *o)
{
	static const int64_t pauses[] = { MSEC, SEC, 3 * SEC, 20 * SEC, 100 * SEC, 700 * SEC };
	struct wire **at = &PICK(o, o->wires);
	if (!*at || (*at)->closed) {
		*at = arena_new(&o->w.arena, struct wire);
		(*at)->conn.key[0] = (char)('a' + below(o, 2));
	}
	size_t what = below(o, 100);
	if (what < 68) {
		send_one(o, *at);
	} else if (what < 86) {
		framework_calls(o);
	} else if (what < 90) {
		agents_gone(&o->w.m, &(*at)->conn);
		(*at)->closed = true;
	} else if (what < 95 && (*at)->conn.agent) {
		agents_pong(&o->w.m, (*at)->conn.agent, chance(o, 70));
	} else {
		int64_t us = PICK(o, pauses);
		o->w.m.now_us += us;
		o->w.m.unix_us += us;
	}
	if (chance(o, 60))
		turn(o);
	if (chance(o, 50))
		store_answers(o);
}

TEST(mesos_odd_agents, no_message_of_an_agent_ends_the_master)
{
	static struct odd o;
	uint64_t seed = test_seed();
	for (size_t round = 0; round < test_rounds(50); round++) {
		o = (struct odd){ 0 };
		rnd_seed(&o.rnd, seed + round);
		world_init(&o.w);
		world_subscribe(&o.w, NULL, chance(&o, 50), 60);
		for (int i = 0; i < STEPS; i++)
			step(&o);
		turn(&o);
		store_answers(&o);
		world_fini(&o.w);
	}
}

/* Events wrap a status in more messages than the agent's update does. */
TEST(mesos_odd_agents, a_deeply_nested_container_id_is_not_passed_on)
{
	for (size_t depth = 1; depth <= LIMIT_PB_DEPTH; depth++) {
		struct world w;
		AUTO_BUF struct buf out = BUF_INIT;
		world_running(&w, true);
		mesos_v1_ContainerID *ids = arena_array(&w.arena, mesos_v1_ContainerID, depth);
		for (size_t i = 0; i < depth; i++)
			ids[i] = (mesos_v1_ContainerID){ .value = "c", .parent = i + 1 < depth ? &ids[i + 1] : NULL };
		mesos_v1_TaskStatus s = { .task_id = &(mesos_v1_TaskID){ "t1" }, .state = mesos_v1_TaskState_TASK_RUNNING,
					  .container_status = &(mesos_v1_ContainerStatus){ .container_id = ids } };
		EQ_INT(pb_write(dcos_TaskUpdate_fields, &(dcos_TaskUpdate){ .framework_id = w.framework_id, .status = &s }, &out, NULL), 0);
		tasks_update(&w.m, w.conn.agent, buf_view(&out));
		world_turn(&w);
		if (depth <= TASK_STATUS_DEPTH_MAX)
			world_update(&w, mesos_v1_TaskState_TASK_RUNNING);
		world_quiet(&w);
		world_fini(&w);
	}
}

/* The built-in schedulers use a task's id as a key of the store. */
TEST(mesos_odd_agents, an_update_with_an_invalid_task_id_is_not_passed_on)
{
	struct world w;
	world_running(&w, true);
	world_agent_update(&w, "", mesos_v1_TaskState_TASK_FAILED, 2);
	world_agent_update(&w, arena_printf(&w.arena, "%0600d", 0), mesos_v1_TaskState_TASK_FAILED, 3);
	world_quiet(&w);
	world_fini(&w);
}

/* Marathon and Metronome store a status' message, and acknowledge the update only then. */
TEST(mesos_odd_agents, an_oversized_status_is_trimmed)
{
	struct world w;
	AUTO_BUF struct buf out = BUF_INIT;
	world_running(&w, true);
	char *text = arena_printf(&w.arena, "%0*d", LIMIT_OP_BYTES, 0);
	mesos_v1_TaskStatus s = { .task_id = &(mesos_v1_TaskID){ "t1" }, .state = mesos_v1_TaskState_TASK_RUNNING,
				  .message = text, .executor_id = &(mesos_v1_ExecutorID){ text } };
	EQ_INT(pb_write(dcos_TaskUpdate_fields, &(dcos_TaskUpdate){ .framework_id = w.framework_id, .status = &s }, &out, NULL), 0);
	tasks_update(&w.m, w.conn.agent, buf_view(&out));
	world_turn(&w);
	const mesos_v1_TaskStatus *got = world_update(&w, mesos_v1_TaskState_TASK_RUNNING);
	EQ_INT(strlen(got->message), TASK_STATUS_MESSAGE_BYTES);
	TRUE(!got->executor_id && got->agent_id);
	world_fini(&w);
}
