/* SPDX-License-Identifier: Apache-2.0 */
/* Agents, frameworks and tasks of the master's model. */
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/executors.h"
#include "roles/master/mesos/model/frameworks.h"
#include "roles/master/mesos/model/publish.h"
#include "roles/master/mesos/model/tasks.h"
#include "tests/lib/mesos_world.h"

/* ---- agents ---- */

TEST(mesos_agents, a_new_agent_gets_the_next_id)
{
	struct world w;
	world_init(&w);
	world_register_agent(&w, NULL, NULL, 0);
	EQ_STR(w.registered.agent_id, "m-S0");
	EQ_INT(w.registered.ping_timeout_us, 75 * SEC);
	EQ_INT(w.m.metrics.slave_registrations, 1);
	world_fini(&w);
}

TEST(mesos_agents, a_known_agent_keeps_its_id_without_another_write)
{
	struct world w;
	world_init(&w);
	world_register_agent(&w, NULL, NULL, 0);
	size_t before = w.proposals;
	agents_gone(&w.m, &w.conn);
	world_register_agent(&w, "m-S0", NULL, 0);
	EQ_STR(w.registered.agent_id, "m-S0");
	EQ_INT(w.proposals, before);
	EQ_INT(w.conn.agent->sm.state, AGENT_ACTIVE);
	world_fini(&w);
}

TEST(mesos_agents, a_store_that_fails_refuses_the_agent_with_its_reason)
{
	struct world w;
	world_init(&w);
	w.store_fails = true;
	world_register_agent(&w, NULL, NULL, 0);
	EQ_INT(w.refused.code, E_NOSPACE);
	EQ_STR(w.refused.text, "disk full");
	EQ_INT(map_count(&w.m.agents), 0);
	world_fini(&w);
}

TEST(mesos_agents, unanswered_pings_make_it_unreachable_and_its_tasks_too)
{
	struct world w;
	world_running(&w, true);
	for (int i = 0; i < 5; i++) {
		struct agent *a = w.conn.agent;
		world_pass(&w, 15 * SEC);
		agents_pong(&w.m, a, false);
	}
	world_turn(&w);
	const mesos_v1_TaskStatus *s = world_update(&w, mesos_v1_TaskState_TASK_UNREACHABLE);
	EQ_INT(s->reason, mesos_v1_TaskStatus_Reason_REASON_AGENT_REMOVED);
	TRUE(s->unreachable_time);
	FALSE(s->uuid);
	EQ_STR(world_event(&w, mesos_v1_scheduler_Event_Type_FAILURE)->failure->agent_id->value, "m-S0");
	TRUE(w.dropped);
	world_fini(&w);
}

TEST(mesos_agents, tasks_of_a_lost_agent_are_lost_to_old_frameworks_and_come_back_with_it)
{
	struct world w;
	world_running(&w, false);
	agents_gone(&w.m, &w.conn);
	world_turn(&w);
	world_pass(&w, 75 * SEC);
	world_update(&w, mesos_v1_TaskState_TASK_LOST);
	world_event(&w, mesos_v1_scheduler_Event_Type_FAILURE);
	mesos_v1_TaskInfo info;
	mesos_v1_TaskStatus s = mesos_v1_TaskStatus_init_zero;
	struct task *t = tasks_find(frameworks_find(&w.m, w.framework_id), "t1");
	blob_unpack(&t->info, &w.arena, mesos_v1_TaskInfo_fields, &info);
	s.task_id = info.task_id;
	s.state = mesos_v1_TaskState_TASK_RUNNING;
	world_register_agent(&w, "m-S0", &(dcos_AgentTask){ .task = &info, .framework_id = w.framework_id, .status = &s }, 1);
	EQ_INT(world_update(&w, mesos_v1_TaskState_TASK_RUNNING)->reason, mesos_v1_TaskStatus_Reason_REASON_AGENT_REREGISTERED);
	EQ_INT(world_free_cpus(&w), 0);       /* 1 for the task, 3 in an offer */
	world_offer(&w);
	world_fini(&w);
}

TEST(mesos_agents, a_task_the_agent_no_longer_has_is_reported_gone)
{
	struct world w;
	world_running(&w, true);
	agents_gone(&w.m, &w.conn);
	world_register_agent(&w, "m-S0", NULL, 0);
	EQ_INT(world_update(&w, mesos_v1_TaskState_TASK_GONE)->reason, mesos_v1_TaskStatus_Reason_REASON_RECONCILIATION);
	EQ_INT(map_count(&frameworks_find(&w.m, w.framework_id)->tasks), 0);
	world_fini(&w);
}

TEST(mesos_agents, a_task_of_a_framework_that_is_gone_must_end)
{
	struct world w;
	world_running(&w, true);
	mesos_v1_TaskInfo info;
	struct task *t = tasks_find(frameworks_find(&w.m, w.framework_id), "t1");
	blob_unpack(&t->info, &w.arena, mesos_v1_TaskInfo_fields, &info);
	agents_gone(&w.m, &w.conn);
	world_simple_call(&w, mesos_v1_scheduler_Call_Type_TEARDOWN);
	world_register_agent(&w, "m-S0", &(dcos_AgentTask){ .task = &info, .framework_id = w.framework_id }, 1);
	EQ_INT(w.registered.unknown_tasks_count, 1);
	EQ_STR(w.registered.unknown_tasks[0].task_id, "t1");
	world_fini(&w);
}

TEST(mesos_agents, another_agent_at_the_address_of_one_that_is_away_replaces_it)
{
	struct world w;
	world_running(&w, true);
	agents_gone(&w.m, &w.conn);
	world_register_agent(&w, NULL, NULL, 0);
	EQ_STR(w.registered.agent_id, "m-S1");
	EQ_INT(world_update(&w, mesos_v1_TaskState_TASK_LOST)->reason, mesos_v1_TaskStatus_Reason_REASON_AGENT_REMOVED);
	FALSE(agents_find(&w.m, "m-S0"));
	world_fini(&w);
}

/* ---- frameworks ---- */

TEST(mesos_frameworks, a_new_framework_gets_an_id_and_then_offers)
{
	struct world w;
	world_init(&w);
	world_register_agent(&w, NULL, NULL, 0);
	world_subscribe(&w, NULL, true, 0);
	const mesos_v1_scheduler_Event *ev = world_event(&w, mesos_v1_scheduler_Event_Type_SUBSCRIBED);
	EQ_STR(ev->subscribed->framework_id->value, "m-0000");
	EQ_INT(ev->subscribed->heartbeat_interval_seconds, 15);
	EQ_STR(ev->subscribed->master_info->pid, "master@192.0.2.1:5050");
	const mesos_v1_Offer *o = world_offer(&w);
	EQ_STR(o->id->value, "m-O0");
	EQ_STR(o->agent_id->value, "m-S0");
	EQ_STR(o->url->path, "/slave(1)");
	EQ_INT(o->resources_count, 2);
	FALSE(o->allocation_info);
	world_fini(&w);
}

TEST(mesos_frameworks, a_declined_offer_comes_again_after_the_filter)
{
	struct world w;
	world_init(&w);
	world_register_agent(&w, NULL, NULL, 0);
	world_subscribe(&w, NULL, true, 0);
	world_event(&w, mesos_v1_scheduler_Event_Type_SUBSCRIBED);
	world_decline(&w, world_offer(&w)->id->value, 5);
	world_quiet(&w);
	world_pass(&w, 4 * SEC);
	world_quiet(&w);
	world_pass(&w, SEC);
	world_offer(&w);
	world_fini(&w);
}

TEST(mesos_frameworks, an_offer_nobody_answers_is_rescinded)
{
	struct world w;
	world_init(&w);
	world_register_agent(&w, NULL, NULL, 0);
	world_subscribe(&w, NULL, true, 0);
	world_event(&w, mesos_v1_scheduler_Event_Type_SUBSCRIBED);
	const char *id = world_offer(&w)->id->value;
	world_simple_call(&w, mesos_v1_scheduler_Call_Type_SUPPRESS);
	world_pass(&w, 120 * SEC);
	EQ_STR(world_event(&w, mesos_v1_scheduler_Event_Type_RESCIND)->rescind->offer_id->value, id);
	world_quiet(&w);
	world_simple_call(&w, mesos_v1_scheduler_Call_Type_REVIVE);
	world_offer(&w);
	world_fini(&w);
}

TEST(mesos_frameworks, offers_of_an_agent_that_goes_are_rescinded)
{
	struct world w;
	world_init(&w);
	world_register_agent(&w, NULL, NULL, 0);
	world_subscribe(&w, NULL, true, 0);
	world_event(&w, mesos_v1_scheduler_Event_Type_SUBSCRIBED);
	world_offer(&w);
	agents_gone(&w.m, &w.conn);
	world_turn(&w);
	world_event(&w, mesos_v1_scheduler_Event_Type_RESCIND);
	world_quiet(&w);
	world_fini(&w);
}

TEST(mesos_frameworks, a_framework_that_does_not_come_back_in_time_is_removed)
{
	struct world w;
	world_running(&w, true);
	frameworks_disconnect(&w.m, w.sched);
	world_pass(&w, 59 * SEC);
	TRUE(frameworks_find(&w.m, w.framework_id));
	world_quiet(&w);
	world_pass(&w, SEC);
	FALSE(frameworks_find(&w.m, w.framework_id));
	TRUE(frameworks_completed(&w.m, w.framework_id));
	world_sent(&w, dcos_Method_FRAMEWORK_SHUTDOWN);
	EQ_INT(world_free_cpus(&w), 4000);
	world_fini(&w);
}

TEST(mesos_frameworks, a_newer_session_ends_the_older)
{
	struct world w;
	world_running(&w, true);
	struct sched *old = w.sched;
	char id[256];
	memcpy(id, w.framework_id, sizeof(id));
	world_subscribe(&w, id, true, 60);
	EQ_STR(world_event(&w, mesos_v1_scheduler_Event_Type_ERROR)->error->message, "Framework failed over");
	TRUE(w.closed);
	world_event(&w, mesos_v1_scheduler_Event_Type_SUBSCRIBED);
	EQ_STR(w.framework_id, id);
	frameworks_session_free(old);
	world_fini(&w);
}

TEST(mesos_frameworks, a_removed_framework_may_not_subscribe_again)
{
	struct world w;
	mesos_v1_FrameworkID fid;
	mesos_v1_FrameworkInfo info = mesos_v1_FrameworkInfo_init_zero;
	struct err e = { 0 };
	world_running(&w, true);
	world_simple_call(&w, mesos_v1_scheduler_Call_Type_TEARDOWN);
	TRUE(w.closed);
	fid.value = w.framework_id;
	info.user = info.name = "f";
	info.id = &fid;
	FALSE(frameworks_subscribe(&w.m, &(mesos_v1_scheduler_Call_Subscribe){ .framework_info = &info }, world_sink, &e));
	EQ_STR(e.text, "Framework has been removed");
	world_fini(&w);
}

/* ---- tasks ---- */

TEST(mesos_tasks, a_launch_is_recorded_before_the_agent_hears_of_it)
{
	struct world w;
	world_running(&w, true);
	TRUE(w.intents_before_launch);
	EQ_INT(world_free_cpus(&w), 3000);
	world_fini(&w);
}

TEST(mesos_tasks, a_launch_that_cannot_be_recorded_is_dropped)
{
	struct world w;
	world_init(&w);
	world_register_agent(&w, NULL, NULL, 0);
	world_subscribe(&w, NULL, true, 60);
	world_event(&w, mesos_v1_scheduler_Event_Type_SUBSCRIBED);
	w.store_fails = true;
	world_launch(&w, world_offer(&w)->id->value, "t1", 1, 1000);
	HAS(world_update(&w, mesos_v1_TaskState_TASK_DROPPED)->message, "disk full");
	EQ_INT(w.sent_count, 0);
	world_fini(&w);
}

TEST(mesos_tasks, a_terminal_update_frees_the_resources_at_once_and_its_acknowledgement_ends_the_task)
{
	struct world w;
	world_running(&w, true);
	world_agent_update(&w, "t1", mesos_v1_TaskState_TASK_FINISHED, 2);
	TRUE(world_update(&w, mesos_v1_TaskState_TASK_FINISHED)->uuid);
	struct framework *f = frameworks_find(&w.m, w.framework_id);
	FALSE(tasks_find(f, "t1")->holds);
	EQ_INT(resource_set_find(&f->used, "*")->cpus_milli, 0);
	world_offer(&w);                        /* four cpus are more than the three that were refused */
	world_acknowledge(&w, "t1", 2);
	world_sent(&w, dcos_Method_TASK_UPDATE_ACK);
	FALSE(tasks_find(f, "t1"));
	EQ_INT(f->completed_count, 1);
	EQ_INT(w.m.metrics.tasks_finished, 1);
	EQ_INT(w.m.metrics.tasks_running, 0);
	world_fini(&w);
}

TEST(mesos_tasks, an_acknowledgement_of_another_update_does_not_end_the_task)
{
	struct world w;
	world_running(&w, true);
	world_agent_update(&w, "t1", mesos_v1_TaskState_TASK_FAILED, 2);
	world_acknowledge(&w, "t1", 1);
	TRUE(tasks_find(frameworks_find(&w.m, w.framework_id), "t1"));
	world_fini(&w);
}

TEST(mesos_tasks, more_than_the_offer_holds_is_an_error_and_the_rest_is_offered_again)
{
	struct world w;
	world_init(&w);
	world_register_agent(&w, NULL, NULL, 0);
	world_subscribe(&w, NULL, true, 60);
	world_event(&w, mesos_v1_scheduler_Event_Type_SUBSCRIBED);
	world_launch(&w, world_offer(&w)->id->value, "t1", 5, 0);
	const mesos_v1_TaskStatus *s = world_update(&w, mesos_v1_TaskState_TASK_ERROR);
	EQ_STR(s->message, "Total resources cpus:5; mem:32 required by task and its executor is more than available cpus:4; mem:1024");
	EQ_INT(s->reason, mesos_v1_TaskStatus_Reason_REASON_TASK_INVALID);
	world_pass(&w, SEC);
	world_offer(&w);
	world_fini(&w);
}

TEST(mesos_tasks, an_offer_that_is_no_longer_valid_drops_the_task)
{
	struct world w;
	world_running(&w, true);
	world_launch(&w, "m-O0", "t2", 1, 5);
	const mesos_v1_TaskStatus *s = world_update(&w, mesos_v1_TaskState_TASK_DROPPED);
	EQ_STR(s->message, "Task launched with invalid offers: Offer m-O0 is no longer valid");
	EQ_INT(s->reason, mesos_v1_TaskStatus_Reason_REASON_INVALID_OFFERS);
	world_fini(&w);
}

TEST(mesos_tasks, a_live_task_id_cannot_be_used_again)
{
	struct world w;
	world_running(&w, true);
	world_simple_call(&w, mesos_v1_scheduler_Call_Type_REVIVE);
	world_launch(&w, world_offer(&w)->id->value, "t1", 1, 5);
	EQ_STR(world_update(&w, mesos_v1_TaskState_TASK_ERROR)->message, "Task has duplicate ID: t1");
	world_fini(&w);
}

TEST(mesos_tasks, a_kill_goes_to_the_agent_and_is_repeated_when_it_was_away)
{
	struct world w;
	world_running(&w, true);
	mesos_v1_TaskInfo info;
	struct task *t = tasks_find(frameworks_find(&w.m, w.framework_id), "t1");
	blob_unpack(&t->info, &w.arena, mesos_v1_TaskInfo_fields, &info);
	world_kill_task(&w, "t1");
	world_sent(&w, dcos_Method_TASK_KILL);
	agents_gone(&w.m, &w.conn);
	world_register_agent(&w, "m-S0", &(dcos_AgentTask){ .task = &info, .framework_id = w.framework_id }, 1);
	EQ_INT(w.registered.unknown_tasks_count, 1);
	world_fini(&w);
}

TEST(mesos_tasks, killing_an_unknown_task_is_answered_as_reconciliation)
{
	struct world w;
	world_running(&w, true);
	world_kill_task(&w, "nobody");
	EQ_INT(world_update(&w, mesos_v1_TaskState_TASK_UNKNOWN)->reason, mesos_v1_TaskStatus_Reason_REASON_RECONCILIATION);
	world_fini(&w);
}

TEST(mesos_tasks, implicit_reconciliation_tells_the_latest_state_of_each)
{
	struct world w;
	world_running(&w, true);
	world_simple_call(&w, mesos_v1_scheduler_Call_Type_RECONCILE);
	const mesos_v1_TaskStatus *s = world_update(&w, mesos_v1_TaskState_TASK_RUNNING);
	EQ_STR(s->message, "Reconciliation: Latest task state");
	FALSE(s->uuid);
	world_quiet(&w);
	world_fini(&w);
}

TEST(mesos_tasks, updates_wait_for_a_framework_that_is_away)
{
	struct world w;
	world_running(&w, true);
	frameworks_disconnect(&w.m, w.sched);
	world_agent_update(&w, "t1", mesos_v1_TaskState_TASK_FAILED, 2);
	world_quiet(&w);
	EQ_STR(task_state_name(tasks_find(frameworks_find(&w.m, w.framework_id), "t1")->state), "TASK_FAILED");
	world_fini(&w);
}

/* ---- executors that frameworks bring ---- */

TEST(mesos_tasks, the_row_of_the_view_is_put_together_as_it_would_be_written_whole)
{
	struct world w;
	world_running(&w, true);
	AUTO_BUF struct buf whole = BUF_INIT;
	dcos_ViewTask row;
	const struct framework *f = frameworks_find(&w.m, w.framework_id);
	publish_task_row(list_entry(w.conn.agent->tasks.next, struct task, agent_link), &w.arena, &row);
	EQ_INT(map_count(&f->tasks), 1);
	EQ_INT(pb_write(dcos_ViewTask_fields, &row, &whole, NULL), 0);
	TRUE(row.statuses_count > 0);
	TRUE(str_eq(w.task_row, buf_view(&whole)));
	world_fini(&w);
}

/* `data` may be large, and is for executors only. */
TEST(mesos_tasks, the_row_of_the_view_leaves_out_what_is_for_executors)
{
	struct world w;
	world_running(&w, true);
	struct task *t = list_entry(w.conn.agent->tasks.next, struct task, agent_link);
	mesos_v1_TaskInfo info;
	dcos_ViewTask row;
	struct err e;
	blob_unpack(&t->info, &w.arena, mesos_v1_TaskInfo_fields, &info);
	info.data = pb_bytes_put(&w.arena, STR("secret"));
	EQ_INT(blob_pack(&t->info, mesos_v1_TaskInfo_fields, &info, &e), 0);
	publish_task(&w.m, t);
	world_turn(&w);
	EQ_INT(pb_read(&w.arena, dcos_ViewTask_fields, w.task_row, &row, &e), 0);
	TRUE(row.info->data == NULL);
	EQ_STR(row.info->task_id->value, t->id);
	world_fini(&w);
}

TEST(mesos_executors, the_end_of_one_is_told_to_its_framework)
{
	struct world w;
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	world_running(&w, true);
	dcos_ExecutorExited msg = { w.framework_id, "x", true, 9 };
	EQ_INT(pb_write(dcos_ExecutorExited_fields, &msg, &out, &e), 0);
	tasks_executor_exited(&w.m, w.conn.agent, buf_view(&out));
	world_turn(&w);
	const mesos_v1_scheduler_Event_Failure *f = world_event(&w, mesos_v1_scheduler_Event_Type_FAILURE)->failure;
	EQ_STR(f->executor_id->value, "x");
	EQ_STR(f->agent_id->value, w.agent_id);
	EQ_INT(f->status, 9);
	world_fini(&w);
}

TEST(mesos_executors, what_one_without_a_task_uses_is_counted_when_its_agent_registers)
{
	struct world w;
	struct resources r = { .cpus_milli = 500, .mem_milli = 64000 };
	struct task_digest digest;
	size_t rows;
	world_running(&w, true);
	EQ_INT(world_free_cpus(&w), 3000);
	dcos_AgentExecutor x = { w.framework_id, "x", 0, resources_to_v1(&w.arena, &r, "*", NULL, &rows) };
	x.resources_count = (pb_size_t)rows;
	w.brought = &x;
	w.brought_count = 1;
	for (int i = 0; i < 2; i++) {                  /* once, however often it is told */
		tasks_digest(w.conn.agent, &digest);
		world_register_by(&w, w.agent_id, NULL, 0, &digest);
		EQ_INT(world_free_cpus(&w), 2500);
	}
	TRUE(executors_idle(w.conn.agent, frameworks_find(&w.m, w.framework_id), "x"));
	w.brought_count = 0;                           /* it has ended, or the agent is an older one */
	world_register_by(&w, w.agent_id, NULL, 0, &digest);
	EQ_INT(world_free_cpus(&w), 3000);
	world_fini(&w);
}

TEST(mesos_executors, shutdown_goes_to_the_agent_which_alone_knows_them_all)
{
	struct world w;
	dcos_ExecutorEnd msg;
	struct err e = { 0 };
	world_running(&w, true);
	mesos_v1_ExecutorID id = { "x" };
	mesos_v1_AgentID agent_id = { w.agent_id };
	mesos_v1_scheduler_Call_Shutdown shutdown = { &id, &agent_id };
	world_call(&w, &(mesos_v1_scheduler_Call){ .has_type = true, .type = mesos_v1_scheduler_Call_Type_SHUTDOWN, .shutdown = &shutdown });
	EQ_INT(pb_read(&w.arena, dcos_ExecutorEnd_fields, world_sent(&w, dcos_Method_EXECUTOR_END), &msg, &e), 0);
	EQ_STR(msg.executor_id, "x");
	EQ_STR(msg.framework_id, w.framework_id);
	world_fini(&w);
}
