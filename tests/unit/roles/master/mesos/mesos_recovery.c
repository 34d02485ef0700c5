/* SPDX-License-Identifier: Apache-2.0 */
/* A new leading master: what it knows from the registry, and agents and frameworks that come back. */
#include <stdio.h>

#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/frameworks.h"
#include "roles/master/mesos/model/stored_task.h"
#include "roles/master/mesos/model/tasks.h"
#include "tests/lib/mesos_world.h"

static void load_task(struct model *m, const rec_Intent *row, const dcos_ViewTask *last, const dcos_ViewName *name)
{
	struct stored_task s;
	stored_task_init(&s, row, last, name);
	stored_task_load(&s, m, STR("key"));
	stored_task_fini(&s);
}

TEST(mesos_recovery, tasks_of_the_registry_live_on_when_their_agent_reports_them)
{
	struct world w, old;
	mesos_v1_TaskInfo info;
	mesos_v1_TaskStatus s = mesos_v1_TaskStatus_init_zero;
	world_running(&old, true);
	struct framework *f = frameworks_find(&old.m, old.framework_id);
	blob_unpack(&tasks_find(f, "t1")->info, &old.arena, mesos_v1_TaskInfo_fields, &info);
	world_init(&w);
	frameworks_load(&w.m, &(rec_Framework){ .id = f->id, .info = f->info });
	agents_load(&w.m, &(rec_Agent){ .id = "m-S0", .info = old.conn.agent->info, .ip = "192.0.2.9", .has_port = true, .port = 5051,
					.has_registered_us = true, .registered_us = 5, .node = "a1" });
	load_task(&w.m, &(rec_Intent){ "t1", f->id, "m-S0", &info, false, 0 }, NULL, NULL);
	agents_recovery_start(&w.m);
	world_turn(&w);
	TRUE(w.m.recovering);
	world_subscribe(&w, f->id, true, 60);
	world_event(&w, mesos_v1_scheduler_Event_Type_SUBSCRIBED);
	world_simple_call(&w, mesos_v1_scheduler_Call_Type_RECONCILE);
	world_quiet(&w);                               /* it must not guess TASK_STAGING */
	s.task_id = info.task_id;
	s.state = mesos_v1_TaskState_TASK_RUNNING;
	world_register_agent(&w, "m-S0", &(dcos_AgentTask){ .task = &info, .framework_id = f->id, .status = &s }, 1);
	FALSE(w.m.recovering);
	EQ_STR(task_state_name(tasks_find(frameworks_find(&w.m, f->id), "t1")->state), "TASK_RUNNING");
	EQ_INT(world_offer(&w)->resources[0].scalar->value, 3);
	world_quiet(&w);
	world_fini(&w);
	world_fini(&old);
}

/* A new leader after `old`: it knows its agent, its framework, and of the task what the view had last. */
static void world_after(struct world *w, struct world *old)
{
	const struct framework *f = frameworks_find(&old->m, old->framework_id);
	const struct task *t = tasks_find(f, "t1");
	mesos_v1_TaskInfo info;
	mesos_v1_TaskStatus last[4];
	blob_unpack(&t->info, &old->arena, mesos_v1_TaskInfo_fields, &info);
	for (size_t i = 0; i < t->status_count; i++)
		blob_unpack(&t->statuses[i], &old->arena, mesos_v1_TaskStatus_fields, &last[i]);
	dcos_ViewTask seen = { .info = &info, .framework_id = f->id, .has_state = true, .state = (int32_t)t->state, .statuses = last,
			       .statuses_count = (pb_size_t)t->status_count };
	world_init(w);
	frameworks_load(&w->m, &(rec_Framework){ .id = f->id, .info = f->info });
	agents_load(&w->m, &(rec_Agent){ .id = "m-S0", .info = agents_find(&old->m, "m-S0")->info, .ip = "192.0.2.9", .has_port = true, .port = 5051,
					 .has_registered_us = true, .registered_us = 5, .node = "a1" });
	load_task(&w->m, &(rec_Intent){ "t1", f->id, "m-S0", &info, false, 0 }, &seen, &old->name);
	agents_recovery_start(&w->m);
	world_turn(w);
	world_subscribe(w, f->id, true, 60);
	world_event(w, mesos_v1_scheduler_Event_Type_SUBSCRIBED);
}

TEST(mesos_recovery, a_kill_that_the_old_leader_had_been_asked_for_is_asked_for_again)
{
	struct world w, old;
	mesos_v1_TaskInfo info;
	mesos_v1_TaskStatus s = mesos_v1_TaskStatus_init_zero;
	world_running_at(&old, true, 10000);
	world_kill_task(&old, "t1");
	world_quiet(&old);                             /* it died before it could send the kill */
	world_after(&w, &old);
	blob_unpack(&tasks_find(frameworks_find(&w.m, w.framework_id), "t1")->info, &w.arena, mesos_v1_TaskInfo_fields, &info);
	s.task_id = info.task_id;
	s.state = mesos_v1_TaskState_TASK_RUNNING;
	world_register_agent(&w, "m-S0", &(dcos_AgentTask){ .task = &info, .framework_id = w.framework_id, .status = &s }, 1);
	EQ_INT(w.registered.unknown_tasks_count, 1);
	EQ_STR(w.registered.unknown_tasks[0].task_id, "t1");
	TRUE(w.name.draining);
	world_fini(&w);
	world_fini(&old);
}

/* The view that a new leader has is a moment old: the agent was away then. A scheduler that hears LOST starts another task. */
TEST(mesos_recovery, a_task_is_not_lost_because_the_view_says_so_of_an_agent_that_is_back)
{
	struct world w, old;
	world_running(&old, false);
	agents_gone(&old.m, &old.conn);
	world_pass(&old, 5 * MINUTE);
	EQ_STR(task_state_name(tasks_find(frameworks_find(&old.m, old.framework_id), "t1")->state), "TASK_LOST");
	world_after(&w, &old);
	world_simple_call(&w, mesos_v1_scheduler_Call_Type_RECONCILE);
	world_update(&w, mesos_v1_TaskState_TASK_RUNNING);
	world_fini(&w);
	world_fini(&old);
}

/* Its machine did not answer, so that old view says more: the agent is marked as lost. It has come back since then. */
TEST(mesos_recovery, a_task_is_not_lost_because_the_machine_of_its_agent_was)
{
	struct world w, old;
	world_running_at(&old, false, 10000);
	agents_look_start(&old.m);
	for (int i = 0; i < 3000; i++)
		world_pass(&old, 100 * MSEC);
	EQ_STR(task_state_name(tasks_find(frameworks_find(&old.m, old.framework_id), "t1")->state), "TASK_LOST");
	TRUE(old.name.lost);
	world_after(&w, &old);
	FALSE(w.name.lost);
	world_simple_call(&w, mesos_v1_scheduler_Call_Type_RECONCILE);
	world_update(&w, mesos_v1_TaskState_TASK_RUNNING);
	world_fini(&w);
	world_fini(&old);
}

/* The digest of t1 in that state, its newest update made of uuid_byte. */
static struct task_digest digest_of(struct world *w, mesos_v1_TaskState state, char uuid_byte)
{
	struct task_digest d = { .count = 0 };
	char uuid[16];
	memset(uuid, uuid_byte, sizeof(uuid));
	mesos_v1_TaskStatus s = mesos_v1_TaskStatus_init_zero;
	s.state = state;
	s.uuid = pb_bytes_put(&w->arena, str_n(uuid, sizeof(uuid)));
	task_digest_add(&d, w->framework_id, "t1", NULL, &s);
	return d;
}

TEST(mesos_recovery, an_agent_whose_digest_is_right_is_taken_back_without_a_list)
{
	struct world w, old;
	world_running(&old, true);
	world_after(&w, &old);
	EQ_INT(w.keeps, 2);                            /* its row and its name are right as they are */
	EQ_INT(w.task_row.len, 0);
	struct task_digest d = digest_of(&w, mesos_v1_TaskState_TASK_RUNNING, 1);
	world_register_by(&w, "m-S0", NULL, 0, &d);
	EQ_STR(w.registered.agent_id, "m-S0");
	FALSE(w.registered.want_tasks);
	FALSE(w.m.recovering);
	EQ_STR(task_state_name(tasks_find(frameworks_find(&w.m, w.framework_id), "t1")->state), "TASK_RUNNING");
	EQ_INT(world_offer(&w)->resources[0].scalar->value, 3);
	world_quiet(&w);
	world_fini(&w);
	world_fini(&old);
}

TEST(mesos_recovery, an_agent_that_knows_more_is_asked_for_its_list)
{
	struct world w, old;
	world_running(&old, true);
	world_after(&w, &old);
	struct task_digest d = digest_of(&w, mesos_v1_TaskState_TASK_RUNNING, 2), none = { .count = 0 };
	world_register_by(&w, "m-S0", NULL, 0, &d);
	TRUE(w.registered.want_tasks);
	world_register_by(&w, "m-S0", NULL, 0, &none);
	TRUE(w.registered.want_tasks);
	EQ_INT(agents_find(&w.m, "m-S0")->sm.state, AGENT_RECOVERED);
	world_register_agent(&w, "m-S0", NULL, 0);
	EQ_INT(agents_find(&w.m, "m-S0")->sm.state, AGENT_ACTIVE);
	world_update(&w, mesos_v1_TaskState_TASK_GONE);
	world_fini(&w);
	world_fini(&old);
}

static void come_all_at_once(bool digests_pass)
{
	struct world w, old;
	struct conn conns[102] = { 0 };
	struct task_digest none = { .count = 0 };
	char id[16], ip[32];
	world_running(&old, true);
	world_init(&w);
	w.m.config.reregister_rate = 1;
	w.m.config.digests_pass = digests_pass;
	mesos_v1_AgentInfo info = *old.conn.agent->info;
	for (int i = 0; i < 102; i++) {
		(void)snprintf(id, sizeof(id), "m-S%d", i);
		(void)snprintf(ip, sizeof(ip), "192.0.2.%d", i);
		agents_load(&w.m, &(rec_Agent){ .id = id, .info = &info, .ip = ip, .has_port = true, .port = 5051, .node = "a1" });
	}
	agents_recovery_start(&w.m);
	for (int i = 0; i < 102; i++) {
		struct conn *c = &conns[i];
		AUTO_BUF struct buf out = BUF_INIT;
		struct err e = { 0 };
		(void)snprintf(id, sizeof(id), "m-S%d", i);
		(void)snprintf(ip, sizeof(ip), "192.0.2.%d", i);
		info.id = agents_id(&w.arena, id);
		dcos_AgentRegister reg = { .info = &info, .ip = ip, .has_port = true, .port = 5051, .node = "a1",
					   .digest = pb_bytes_put(&w.arena, str_n((const char *)none.sum, sizeof(none.sum))) };
		EQ_INT(pb_write(dcos_AgentRegister_fields, &reg, &out, &e), 0);
		agents_register(&w.m, c, &w, buf_view(&out));
		world_turn(&w);
		EQ_INT(w.registered.come_in_us, i < 100 || digests_pass ? 0 : (i - 99) * SEC);
		if (i < 101)
			continue;
		world_pass(&w, 2 * SEC);
		agents_register(&w.m, c, &w, buf_view(&out));
		world_turn(&w);
		EQ_INT(w.registered.come_in_us, 0);
		EQ_INT(agents_find(&w.m, "m-S101")->sm.state, AGENT_ACTIVE);
		EQ_INT(agents_find(&w.m, "m-S100")->sm.state, digests_pass ? AGENT_ACTIVE : AGENT_RECOVERED);
	}
	world_fini(&w);
	world_fini(&old);
}

TEST(mesos_recovery, agents_that_come_all_at_once_get_a_turn_each) { come_all_at_once(false); }
TEST(mesos_recovery, by_default_agents_whose_digests_match_need_no_turn) { come_all_at_once(true); }

static void load_away(struct world *w, double failover_timeout, int64_t away_us)
{
	mesos_v1_FrameworkInfo info = mesos_v1_FrameworkInfo_init_zero;
	info.user = "root";
	info.name = "f";
	info.has_failover_timeout = true;
	info.failover_timeout = failover_timeout;
	world_init(w);
	frameworks_load(&w->m, &(rec_Framework){ .id = "f", .info = &info, .has_disconnected_us = true,
						 .disconnected_us = w->m.unix_us - away_us });
	world_turn(w);
}

TEST(mesos_recovery, the_failover_time_of_a_framework_that_is_away_goes_on)
{
	struct world w;
	load_away(&w, 600, 100 * SEC);
	world_pass(&w, 499 * SEC);
	TRUE(frameworks_find(&w.m, "f"));
	world_pass(&w, SEC);
	FALSE(frameworks_find(&w.m, "f"));
	world_fini(&w);
}

TEST(mesos_recovery, a_framework_whose_time_ran_out_without_a_master_has_a_minute)
{
	struct world w;
	load_away(&w, 600, 1000 * SEC);
	world_pass(&w, 59 * SEC);
	TRUE(frameworks_find(&w.m, "f"));
	world_pass(&w, SEC);
	FALSE(frameworks_find(&w.m, "f"));
	world_fini(&w);
	load_away(&w, 5, 1000 * SEC);
	world_pass(&w, 5 * SEC);
	FALSE(frameworks_find(&w.m, "f"));
	world_fini(&w);
}

TEST(mesos_recovery, an_agent_that_does_not_come_back_in_ten_minutes_is_unreachable)
{
	struct world w, old;
	world_running(&old, true);
	world_init(&w);
	agents_load(&w.m, &(rec_Agent){ .id = "m-S0", .info = old.conn.agent->info, .ip = "192.0.2.9", .has_port = true, .port = 5051,
					.has_registered_us = true, .registered_us = 5, .node = "a1" });
	agents_recovery_start(&w.m);
	world_turn(&w);
	world_pass(&w, 599 * SEC);
	EQ_INT(agents_find(&w.m, "m-S0")->sm.state, AGENT_RECOVERED);
	world_pass(&w, SEC);
	EQ_INT(agents_find(&w.m, "m-S0")->sm.state, AGENT_UNREACHABLE);
	FALSE(w.m.recovering);
	world_fini(&w);
	world_fini(&old);
}

static enum agent_state state_of(const struct world *w, const char *id) { return (enum agent_state)agents_find(&w->m, id)->sm.state; }

TEST(mesos_recovery, when_more_agents_are_missing_than_may_be_none_is_given_up)
{
	struct world w;
	mesos_v1_AgentInfo info = { .hostname = "h" };
	world_init(&w);
	for (uint32_t i = 0; i < 4; i++) {
		AUTO_FREE char *id = xasprintf("m-S%u", i);
		agents_load(&w.m, &(rec_Agent){ .id = id, .info = &info, .ip = "192.0.2.9", .has_port = true, .port = 5051 + i,
						.has_registered_us = true, .registered_us = 5, .node = "a" });
	}
	w.m.config.missing_max = 0.5;
	agents_recovery_start(&w.m);
	world_pass(&w, AGENT_REREGISTER_TIMEOUT_US + 5 * MINUTE);
	EQ_INT(state_of(&w, "m-S0"), AGENT_RECOVERED);
	EQ_INT(state_of(&w, "m-S3"), AGENT_RECOVERED);
	TRUE(w.m.recovering);
	world_register_agent(&w, "m-S1", NULL, 0);
	EQ_INT(w.m.recovered_count, 3);
	w.m.recovered_max = 4;
	world_pass(&w, 2 * MINUTE);
	EQ_INT(state_of(&w, "m-S0"), AGENT_UNREACHABLE);
	world_fini(&w);
}

TEST(mesos_recovery, the_part_of_agents_that_may_be_missing_is_a_percentage)
{
	struct err e = { 0 };
	double part;
	EQ_INT(mesos_missing_max("25%", &part, &e), 0);
	TRUE(part > 0.249 && part < 0.251);
	EQ_INT(mesos_missing_max("0%", &part, &e), 0);
	TRUE(part > 0 && part * 50000 < 1);
	EQ_INT(mesos_missing_max("101%", &part, &e), E_USAGE);
	EQ_INT(mesos_missing_max("few", &part, &e), E_USAGE);
	EQ_STR(e.text, "invalid percentage of agents 'few' (expected 0% to 100%)");
}
