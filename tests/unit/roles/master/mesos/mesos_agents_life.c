/* SPDX-License-Identifier: Apache-2.0 */
/* What operators say of agents: drain, deactivate, reactivate, gone; and how agents are given up one after the other. */
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/agents_int.h"
#include "roles/master/mesos/model/frameworks.h"
#include "roles/master/mesos/model/tasks.h"
#include "tests/lib/mesos_world.h"

/* An operator that waits for the store. */
struct operator {
	struct pending p;
	int answers, code;
};

static void answered(struct pending *p, struct str reply, const struct err *e)
{
	struct operator *o = container_of(p, struct operator, p);
	(void)reply;
	o->answers++;
	o->code = e->code;
}

static void dropped(struct pending *p) { container_of(p, struct operator, p)->code = E_NOTLEADER; }

static struct operator operator(void) { return (struct operator){ .p = { .done = answered, .drop = dropped } }; }

static void drain(struct world *w, int64_t max_grace_s, bool mark_gone)
{
	mesos_v1_DurationInfo grace = { max_grace_s * 1000000000 };
	mesos_v1_DrainConfig c = { .max_grace_period = max_grace_s >= 0 ? &grace : NULL, .has_mark_gone = true, .mark_gone = mark_gone };
	struct operator o = operator();
	struct err e = { 0 };
	EQ_INT(agents_drain(&w->m, w->conn.agent, &c, true, &o.p, &e), 0);
	EQ_INT(o.answers, 0);                          /* never before it is replicated */
	world_turn(w);
	EQ_INT(o.answers, 1);
	EQ_INT(o.code, 0);
}

static int64_t grace_sent(struct world *w)
{
	dcos_TaskKill msg;
	struct err e = { 0 };
	EQ_INT(pb_read(&w->arena, dcos_TaskKill_fields, world_sent(w, dcos_Method_TASK_KILL), &msg, &e), 0);
	return msg.has_grace_us ? msg.grace_us : -1;
}

TEST(mesos_agents_life, a_draining_agent_kills_its_tasks_and_is_drained_when_the_last_end_is_acknowledged)
{
	struct world w;
	world_running(&w, true);
	drain(&w, 1, false);
	EQ_INT(grace_sent(&w), SEC);
	EQ_INT(w.conn.agent->life.drain, mesos_v1_DrainState_DRAINING);
	world_agent_update(&w, "t1", mesos_v1_TaskState_TASK_KILLED, 2);
	EQ_INT(world_update(&w, mesos_v1_TaskState_TASK_KILLED)->reason, mesos_v1_TaskStatus_Reason_REASON_AGENT_DRAINING);
	EQ_INT(w.conn.agent->life.drain, mesos_v1_DrainState_DRAINING);
	world_acknowledge(&w, "t1", 2);
	world_sent(&w, dcos_Method_TASK_UPDATE_ACK);
	EQ_INT(w.conn.agent->life.drain, mesos_v1_DrainState_DRAINED);
	world_simple_call(&w, mesos_v1_scheduler_Call_Type_REVIVE);
	world_quiet(&w);                               /* no offer, as long as nobody reactivates it */
	world_fini(&w);
}

TEST(mesos_agents_life, a_task_keeps_its_own_grace_where_that_is_shorter)
{
	struct world w;
	world_running(&w, true);
	drain(&w, 60, false);
	EQ_INT(grace_sent(&w), 3 * SEC);
	world_fini(&w);
}

TEST(mesos_agents_life, a_scheduler_that_never_acknowledges_does_not_hold_up_a_drain_for_ever)
{
	struct world w;
	world_running(&w, true);
	drain(&w, -1, false);
	EQ_INT(grace_sent(&w), -1);
	world_agent_update(&w, "t1", mesos_v1_TaskState_TASK_FINISHED, 2);
	TRUE(world_update(&w, mesos_v1_TaskState_TASK_FINISHED)->reason != mesos_v1_TaskStatus_Reason_REASON_AGENT_DRAINING);
	world_pass(&w, 59 * SEC);
	EQ_INT(w.conn.agent->life.drain, mesos_v1_DrainState_DRAINING);
	world_pass(&w, SEC);
	EQ_INT(w.conn.agent->life.drain, mesos_v1_DrainState_DRAINED);
	world_fini(&w);
}

TEST(mesos_agents_life, an_agent_to_be_gone_goes_when_it_is_drained)
{
	struct world w;
	world_running(&w, true);
	drain(&w, 1, true);
	world_sent(&w, dcos_Method_TASK_KILL);
	world_agent_update(&w, "t1", mesos_v1_TaskState_TASK_KILLED, 2);
	world_update(&w, mesos_v1_TaskState_TASK_GONE_BY_OPERATOR);
	world_acknowledge(&w, "t1", 2);
	world_sent(&w, dcos_Method_TASK_UPDATE_ACK);
	world_sent(&w, dcos_Method_AGENT_SHUTDOWN);
	FALSE(agents_find(&w.m, "m-S0"));
	TRUE(agents_gone_us(&w.m, "m-S0") > 0);
	world_fini(&w);
}

TEST(mesos_agents_life, a_drain_goes_on_when_the_agent_comes_back)
{
	struct world w;
	world_running(&w, true);
	struct agent *a = w.conn.agent;
	struct task_digest d;
	agents_gone(&w.m, &w.conn);
	world_turn(&w);
	w.conn.agent = a;                              /* for drain() */
	drain(&w, 1, false);
	w.conn.agent = NULL;
	world_quiet(&w);
	tasks_digest(a, &d);
	world_register_by(&w, "m-S0", NULL, 0, &d);
	EQ_INT(grace_sent(&w), SEC);
	EQ_INT(a->life.drain, mesos_v1_DrainState_DRAINING);
	world_fini(&w);
}

TEST(mesos_agents_life, a_deactivated_agent_is_not_offered_and_its_tasks_go_on_until_it_is_reactivated)
{
	struct world w;
	struct operator o = operator();
	struct err e = { 0 };
	world_running(&w, true);
	EQ_INT(agents_reactivate(&w.m, "m-S0", &o.p, &e), E_USAGE);
	EQ_STR(e.text, "Agent is not deactivated");
	world_simple_call(&w, mesos_v1_scheduler_Call_Type_REVIVE);
	world_offer(&w);
	EQ_INT(agents_deactivate(&w.m, "m-S0", &o.p, &e), 0);
	world_turn(&w);
	EQ_INT(o.answers, 1);
	world_event(&w, mesos_v1_scheduler_Event_Type_RESCIND);
	world_simple_call(&w, mesos_v1_scheduler_Call_Type_REVIVE);
	world_quiet(&w);
	EQ_INT(agents_reactivate(&w.m, "m-S0", &o.p, &e), 0);
	world_turn(&w);
	EQ_INT(o.answers, 2);
	world_offer(&w);
	world_quiet(&w);
	world_fini(&w);
}

TEST(mesos_agents_life, a_draining_agent_cannot_be_reactivated)
{
	struct world w;
	struct operator o = operator();
	struct err e = { 0 };
	world_running(&w, true);
	drain(&w, 1, false);
	EQ_INT(agents_reactivate(&w.m, "m-S0", &o.p, &e), E_USAGE);
	EQ_STR(e.text, "Agent is still in the DRAINING state");
	world_fini(&w);
}

static void gone(bool partition_aware, mesos_v1_TaskState state, mesos_v1_TaskStatus_Reason reason)
{
	struct world w;
	struct operator o = operator();
	struct err e = { 0 };
	world_running(&w, partition_aware);
	EQ_INT(agents_mark_gone(&w.m, "m-S0", &o.p, &e), 0);
	world_turn(&w);
	EQ_INT(o.answers, 1);
	const mesos_v1_TaskStatus *s = world_update(&w, state);
	EQ_INT(s->reason, reason);
	EQ_STR(s->message, "Agent has been marked gone");
	world_event(&w, mesos_v1_scheduler_Event_Type_FAILURE);
	world_sent(&w, dcos_Method_AGENT_SHUTDOWN);
	TRUE(w.dropped);
	EQ_INT(agents_mark_gone(&w.m, "m-S0", &o.p, &e), 0);
	world_turn(&w);
	EQ_INT(o.answers, 2);
	EQ_INT(agents_mark_gone(&w.m, "m-S7", &o.p, &e), E_NOTFOUND);
	world_register_agent(&w, "m-S0", NULL, 0);     /* back from the scrap heap */
	world_sent(&w, dcos_Method_AGENT_SHUTDOWN);
	EQ_INT(w.refused.code, E_DENIED);
	world_quiet(&w);
	world_fini(&w);
}

TEST(mesos_agents_life, tasks_of_a_gone_agent_are_gone_for_who_knows_that_state)
{
	gone(true, mesos_v1_TaskState_TASK_GONE_BY_OPERATOR, mesos_v1_TaskStatus_Reason_REASON_AGENT_REMOVED_BY_OPERATOR);
}

TEST(mesos_agents_life, tasks_of_a_gone_agent_are_lost_for_others)
{
	gone(false, mesos_v1_TaskState_TASK_LOST, mesos_v1_TaskStatus_Reason_REASON_AGENT_REMOVED);
}

TEST(mesos_agents_life, nothing_changes_when_the_store_refuses)
{
	struct world w;
	struct operator o = operator();
	struct err e = { 0 };
	world_running(&w, true);
	w.store_fails = true;
	EQ_INT(agents_mark_gone(&w.m, "m-S0", &o.p, &e), 0);
	world_turn(&w);
	EQ_INT(o.code, E_NOSPACE);
	TRUE(agents_find(&w.m, "m-S0") != NULL);
	FALSE(w.conn.agent->changing);
	EQ_INT(agents_deactivate(&w.m, "m-S0", &o.p, &e), 0);
	world_turn(&w);
	EQ_INT(o.answers, 2);
	FALSE(w.conn.agent->life.deactivated);
	FALSE(w.conn.agent->wanted.deactivated);
	world_quiet(&w);
	world_fini(&w);
}

/* A row that stayed would keep the next leader from reconciling tasks for ten minutes. */
TEST(mesos_agents_life, the_removal_of_an_agent_is_repeated_when_it_times_out)
{
	struct world w;
	world_running(&w, true);
	w.timeouts = 2;
	agent_remove(&w.m, w.conn.agent, "replaced");
	world_turn(&w);
	EQ_INT(w.removals, 3);
	world_fini(&w);
}

TEST(mesos_agents_life, what_was_said_holds_under_the_next_leader)
{
	struct world w, old;
	mesos_v1_DurationInfo grace = { 1000000000 };
	mesos_v1_DrainConfig c = { .max_grace_period = &grace };
	mesos_v1_DrainInfo info = { mesos_v1_DrainState_DRAINING, &c };
	world_running(&old, true);
	world_init(&w);
	agents_load(&w.m, &(rec_Agent){ .id = "m-S0", .info = old.conn.agent->info, .ip = "192.0.2.9", .has_port = true, .port = 5051 });
	agents_load_life(&w.m, &(rec_AgentLife){ .id = "m-S0", .has_deactivated = true, .deactivated = true, .drain = &info });
	agents_load_life(&w.m, &(rec_AgentLife){ .id = "m-S1", .has_gone_us = true, .gone_us = 5 });
	agents_recovery_start(&w.m);
	world_turn(&w);
	EQ_INT(agents_gone_us(&w.m, "m-S1"), 5);
	world_register_agent(&w, "m-S0", NULL, 0);
	EQ_INT(w.conn.agent->life.drain, mesos_v1_DrainState_DRAINED);
	world_subscribe(&w, NULL, true, 60);
	world_event(&w, mesos_v1_scheduler_Event_Type_SUBSCRIBED);
	world_quiet(&w);
	world_fini(&w);
	world_fini(&old);
}

/* ---- one id, two machines ---- */

static void register_as(struct world *w, struct conn *conn, const char *ip, bool with_id)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	mesos_v1_AgentInfo info = *agents_find(&w->m, "m-S0")->info;
	dcos_AgentRegister reg = { .info = &info, .ip = (char *)ip, .has_port = true, .port = 5051, .node = "a2" };
	info.hostname = (char *)ip;
	info.id = with_id ? info.id : NULL;
	EQ_INT(pb_write(dcos_AgentRegister_fields, &reg, &out, &e), 0);
	w->registered = (dcos_AgentRegistered)dcos_AgentRegistered_init_zero;
	w->refused = (struct err){ 0 };
	agents_register(&w->m, conn, w, buf_view(&out));
	world_turn(w);
}

static void register_from(struct world *w, struct conn *conn, const char *ip) { register_as(w, conn, ip, true); }

TEST(mesos_agents_life, a_copy_of_an_agent_is_refused_while_the_agent_answers)
{
	struct world w;
	struct conn copy = { 0 };
	world_running(&w, true);
	register_from(&w, &copy, "192.0.2.10");
	EQ_INT(w.registered.come_in_us, 2 * SEC);
	world_pass(&w, SEC);
	agents_pong(&w.m, w.conn.agent, true);
	world_pass(&w, SEC);
	register_from(&w, &copy, "192.0.2.10");
	EQ_INT(w.refused.code, E_CONFLICT);
	HAS(w.refused.text, "this machine is a copy of ");
	EQ_STR(w.conn.agent->ip, "192.0.2.9");
	world_quiet(&w);
	world_fini(&w);
}

TEST(mesos_agents_life, another_key_cannot_replace_an_agent_that_answers)
{
	struct world w;
	struct conn other = { .key = "ab12" };
	world_running(&w, true);
	register_from(&w, &other, "192.0.2.9");
	EQ_INT(w.registered.come_in_us, 2 * SEC);
	world_pass(&w, SEC);
	agents_pong(&w.m, w.conn.agent, true);
	world_pass(&w, SEC);
	register_from(&w, &other, "192.0.2.9");
	EQ_INT(w.refused.code, E_CONFLICT);
	world_quiet(&w);
	world_fini(&w);
}

TEST(mesos_agents_life, in_a_closed_cluster_only_its_own_key_gets_the_id_of_an_absent_agent)
{
	static const struct { const char *recorded; bool closed; int code; } cases[] = {
		{ "cd34", true, E_DENIED }, { "master", true, E_DENIED }, { "ab12", true, 0 }, { NULL, true, 0 }, { "cd34", false, 0 },
	};
	struct world old;
	world_running(&old, true);
	for (size_t i = 0; i < 2 * ARRAY_LEN(cases); i++) {
		struct world w;
		struct conn conn = { .key = "ab12", .own_id_only = cases[i / 2].closed };
		world_init(&w);
		agents_load(&w.m, &(rec_Agent){ .id = "m-S0", .info = old.conn.agent->info, .ip = "192.0.2.9", .has_port = true, .port = 5051,
						.key = (char *)cases[i / 2].recorded, .has_unreachable_us = i % 2, .unreachable_us = 5 });
		agents_recovery_start(&w.m);
		register_from(&w, &conn, "192.0.2.9");
		EQ_INT(w.refused.code, cases[i / 2].code);
		EQ_INT(conn.agent != NULL, cases[i / 2].code == 0);
		world_fini(&w);
	}
	world_fini(&old);
}

TEST(mesos_agents_life, a_new_agent_never_gets_an_id_that_another_has_brought)
{
	struct world w;
	struct conn other = { .key = "ab12" };
	world_init(&w);
	world_register_agent(&w, "m-S0", NULL, 0);
	register_as(&w, &other, "192.0.2.10", false);
	EQ_INT(w.refused.code, E_BUSY);
	register_as(&w, &other, "192.0.2.10", false);
	EQ_STR(other.agent->id, "m-S1");
	world_fini(&w);
}

TEST(mesos_agents_life, masters_without_a_record_of_a_task_take_it_only_as_it_was_launched)
{
	enum { AS_LAUNCHED, NO_SEAL, OTHER_NAME, OTHER_LABELS, OTHER_CLUSTER, CASES };
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct world old;
	struct resource_set used = { 0 }, executor_used = { 0 };
	struct err e = { 0 };
	dcos_TaskLaunch launch;
	world_running(&old, true);
	mesos_v1_TaskInfo task = { .name = "t", .task_id = &(mesos_v1_TaskID){ "t2" }, .agent_id = old.conn.agent->info->id };
	EQ_INT(tasks_launch(&old.m, frameworks_find(&old.m, old.framework_id), old.conn.agent, "*", &task, &used, &executor_used, &e), 0);
	world_turn(&old);
	EQ_INT(pb_read(&a, dcos_TaskLaunch_fields, world_sent(&old, dcos_Method_TASK_LAUNCH), &launch, &e), 0);
	for (int i = 0; i < CASES; i++) {
		AUTO_BUF struct buf out = BUF_INIT;
		struct world w;
		struct conn conn = { .key = "ab12", .own_id_only = true };
		mesos_v1_Labels labels = { 1, &(mesos_v1_Label){ "HAPROXY_0_VHOST", "shop.test" } };
		task = *launch.task;
		task.name = i == OTHER_NAME ? "shop" : task.name;
		task.labels = i == OTHER_LABELS ? &labels : NULL;
		dcos_AgentRegister reg = {
			.info = old.conn.agent->info, .ip = "192.0.2.9", .has_port = true, .port = 5051, .tasks_count = 1,
			.tasks = &(dcos_AgentTask){ .task = &task, .framework_id = old.framework_id, .seal = i == NO_SEAL ? NULL : launch.seal },
		};
		world_init(&w);
		w.m.config.seal_key[0] = i == OTHER_CLUSTER;
		(void)frameworks_learn(&w.m, launch.framework);
		EQ_INT(pb_write(dcos_AgentRegister_fields, &reg, &out, &e), 0);
		agents_register(&w.m, &conn, &w, buf_view(&out));
		world_turn(&w);
		TRUE(conn.agent != NULL);
		EQ_INT(tasks_find(frameworks_find(&w.m, old.framework_id), "t2") != NULL, i == AS_LAUNCHED);
		world_fini(&w);
	}
	world_fini(&old);
}

TEST(mesos_agents_life, an_agent_cannot_divert_a_launch_by_reporting_its_task)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct world w;
	struct conn other = { .key = "ab12", .own_id_only = true };
	struct resource_set used = { 0 }, executor_used = { 0 };
	struct err e = { 0 };
	world_running(&w, true);
	register_as(&w, &other, "192.0.2.10", false);
	struct framework *f = frameworks_find(&w.m, w.framework_id);
	mesos_v1_TaskInfo task = { .name = "t", .task_id = &(mesos_v1_TaskID){ "t2" }, .agent_id = w.conn.agent->info->id };
	dcos_AgentRegister reg = {
		.info = other.agent->info, .ip = "192.0.2.10", .has_port = true, .port = 5051, .node = "a2",
		.tasks = &(dcos_AgentTask){ .task = &task, .framework_id = w.framework_id }, .tasks_count = 1,
	};
	EQ_INT(pb_write(dcos_AgentRegister_fields, &reg, &out, &e), 0);
	EQ_INT(tasks_launch(&w.m, f, w.conn.agent, "*", &task, &used, &executor_used, &e), 0);
	agents_register(&w.m, &other, &w, buf_view(&out));
	world_turn(&w);
	world_sent(&w, dcos_Method_TASK_LAUNCH);
	EQ_STR(tasks_find(f, "t2")->agent->id, "m-S0");
	world_fini(&w);
}

TEST(mesos_agents_life, an_agent_can_neither_take_nor_end_the_running_task_of_another)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct world w;
	struct conn other = { .key = "ab12" };
	struct err e = { 0 };
	world_running(&w, true);
	register_as(&w, &other, "192.0.2.10", false);
	mesos_v1_TaskInfo task = { .name = "t", .task_id = &(mesos_v1_TaskID){ "t1" }, .agent_id = other.agent->info->id };
	dcos_AgentRegister reg = {
		.info = other.agent->info, .ip = "192.0.2.10", .has_port = true, .port = 5051, .node = "a2",
		.tasks = &(dcos_AgentTask){ .task = &task, .framework_id = w.framework_id }, .tasks_count = 1,
	};
	EQ_INT(pb_write(dcos_AgentRegister_fields, &reg, &out, &e), 0);
	agents_register(&w.m, &other, &w, buf_view(&out));
	world_turn(&w);
	EQ_INT(w.registered.unknown_tasks_count, 1);
	mesos_v1_TaskStatus killed = {
		.task_id = task.task_id, .state = mesos_v1_TaskState_TASK_KILLED, .uuid = pb_bytes_put(&w.arena, STR("0123456789abcdef")),
	};
	buf_reset(&out);
	EQ_INT(pb_write(dcos_TaskUpdate_fields, &(dcos_TaskUpdate){ .framework_id = w.framework_id, .status = &killed }, &out, &e), 0);
	tasks_update(&w.m, other.agent, buf_view(&out));
	world_turn(&w);
	world_sent(&w, dcos_Method_TASK_UPDATE_ACK);
	const struct task *t = tasks_find(frameworks_find(&w.m, w.framework_id), "t1");
	EQ_STR(t->agent->id, "m-S0");
	EQ_INT(t->state, mesos_v1_TaskState_TASK_RUNNING);
	world_fini(&w);
}

static void report(struct world *w, const char *agent_id, mesos_v1_TaskState state)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	mesos_v1_TaskInfo task = { .name = "t", .task_id = &(mesos_v1_TaskID){ "t2" }, .agent_id = &(mesos_v1_AgentID){ (char *)agent_id } };
	mesos_v1_TaskStatus status = { .task_id = task.task_id, .state = state };
	const struct agent *a = w->conn.agent;
	dcos_AgentRegister reg = {
		.info = a->info, .ip = (char *)a->ip, .has_port = true, .port = a->port, .node = (char *)a->node,
		.tasks = &(dcos_AgentTask){ .task = &task, .framework_id = w->framework_id, .status = &status }, .tasks_count = 1,
	};
	EQ_INT(pb_write(dcos_AgentRegister_fields, &reg, &out, &e), 0);
	agents_register(&w->m, &w->conn, w, buf_view(&out));
	world_turn(w);
}

TEST(mesos_agents_life, a_reported_task_needs_the_agents_id_and_a_known_state)
{
	struct world w;
	world_running(&w, true);
	const struct framework *f = frameworks_find(&w.m, w.framework_id);
	report(&w, "m-S7", mesos_v1_TaskState_TASK_RUNNING);
	TRUE(!tasks_find(f, "t2"));
	report(&w, "m-S0", (mesos_v1_TaskState)_mesos_v1_TaskState_ARRAYSIZE);
	TRUE(!tasks_find(f, "t2"));
	report(&w, "m-S0", mesos_v1_TaskState_TASK_RUNNING);
	TRUE(tasks_find(f, "t2"));
	world_fini(&w);
}

TEST(mesos_agents_life, an_update_with_an_unknown_state_is_ignored)
{
	static const int32_t states[][2] = {
		{ mesos_v1_TaskState_TASK_RUNNING, INT32_MAX }, { mesos_v1_TaskState_TASK_RUNNING, -1 },
		{ _mesos_v1_TaskState_ARRAYSIZE, mesos_v1_TaskState_TASK_KILLING },
	};
	struct world w;
	world_running(&w, true);
	for (size_t i = 0; i < ARRAY_LEN(states); i++) {
		AUTO_BUF struct buf out = BUF_INIT;
		struct err e = { 0 };
		mesos_v1_TaskStatus status = { .task_id = &(mesos_v1_TaskID){ "t1" }, .state = (mesos_v1_TaskState)states[i][0] };
		dcos_TaskUpdate u = { .framework_id = w.framework_id, .status = &status, .has_latest_state = true, .latest_state = states[i][1] };
		EQ_INT(pb_write(dcos_TaskUpdate_fields, &u, &out, &e), 0);
		tasks_update(&w.m, w.conn.agent, buf_view(&out));
		world_turn(&w);
		EQ_INT(tasks_find(frameworks_find(&w.m, w.framework_id), "t1")->state, mesos_v1_TaskState_TASK_RUNNING);
	}
	world_fini(&w);
}

TEST(mesos_agents_life, a_connection_serves_one_agent)
{
	struct world w;
	world_running(&w, true);
	register_as(&w, &w.conn, "192.0.2.10", false);
	EQ_INT(w.refused.code, E_CONFLICT);
	EQ_STR(w.conn.agent->id, "m-S0");
	world_fini(&w);
}

TEST(mesos_agents_life, a_new_agent_with_another_key_gets_an_address_only_from_a_silent_agent)
{
	for (int answers = 0; answers < 2; answers++) {
		struct world w;
		struct conn other = { .key = "ab12" };
		world_running(&w, true);
		register_as(&w, &other, "192.0.2.9", false);
		EQ_INT(w.refused.code, E_BUSY);
		world_pass(&w, SEC);
		if (answers)
			agents_pong(&w.m, w.conn.agent, true);
		world_pass(&w, SEC);
		register_as(&w, &other, "192.0.2.9", false);
		EQ_INT(w.refused.code, answers ? E_BUSY : 0);
		EQ_INT(w.m.metrics.slave_removals_registered, !answers);
		if (answers)
			world_quiet(&w);
		world_fini(&w);
	}
}

TEST(mesos_agents_life, an_agent_that_moved_is_taken_back_as_its_old_connection_is_dead)
{
	struct world w;
	struct conn now = { 0 };
	world_running(&w, true);
	register_from(&w, &now, "192.0.2.10");
	EQ_INT(w.registered.come_in_us, 2 * SEC);
	world_pass(&w, 2 * SEC);
	register_from(&w, &now, "192.0.2.10");
	EQ_STR(w.registered.agent_id, "m-S0");
	EQ_INT(w.registered.come_in_us, 0);
	EQ_STR(now.agent->ip, "192.0.2.10");
	EQ_STR(now.agent->info->hostname, "192.0.2.10");
	TRUE(w.dropped);
	world_fini(&w);
}

/* ---- given up ---- */

TEST(mesos_agents_life, agents_are_given_up_one_after_the_other_and_who_returns_stays)
{
	struct world w, old;
	world_running(&old, true);
	world_init(&w);
	w.m.config.removal_pause_us = MINUTE;
	for (int i = 0; i < 3; i++) {
		AUTO_FREE char *id = xasprintf("m-S%d", i);
		agents_load(&w.m, &(rec_Agent){ .id = id, .info = old.conn.agent->info, .ip = "192.0.2.9", .has_port = true, .port = 5051 + (uint32_t)i });
	}
	agents_recovery_start(&w.m);
	world_turn(&w);
	world_pass(&w, AGENT_REREGISTER_TIMEOUT_US);
	EQ_INT(w.m.metrics.slave_unreachable_scheduled, 3);
	EQ_INT(w.m.metrics.slave_unreachable_completed, 1);
	for (int i = 0; i < 3; i++) {
		AUTO_FREE char *id = xasprintf("m-S%d", i);
		if (agents_find(&w.m, id)->sm.state == AGENT_RECOVERED) {
			world_register_agent(&w, id, NULL, 0);
			break;
		}
	}
	EQ_INT(w.m.metrics.slave_unreachable_canceled, 1);
	world_pass(&w, MINUTE);
	EQ_INT(w.m.metrics.slave_unreachable_completed, 2);
	FALSE(w.m.recovering);
	world_pass(&w, MINUTE);
	EQ_INT(w.m.metrics.slave_unreachable_completed, 2);
	world_fini(&w);
	world_fini(&old);
}

TEST(mesos_agents_life, a_rate_of_removals_is_a_number_in_a_time)
{
	static const struct { const char *text; int64_t pause_us; } rows[] = {
		{ "100/1mins", 600 * MSEC }, { "1/20mins", 20 * MINUTE }, { "0", 0 }, { NULL, 0 },
	};
	static const char *const bad[] = { "", "5", "0/1mins", "1/", "1/0secs", "x/1mins", "-1/1mins", "1/2/3" };
	int64_t us;
	struct err e;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		EQ_INT(mesos_removal_pause(rows[i].text, &us, &e), 0);
		EQ_INT(us, rows[i].pause_us);
	}
	for (size_t i = 0; i < ARRAY_LEN(bad); i++)
		EQ_INT(mesos_removal_pause(bad[i], &us, &e), E_USAGE);
}
