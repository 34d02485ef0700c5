/* SPDX-License-Identifier: Apache-2.0 */
/* When connections are led to a task: from its first open port on, and no more before it is killed. */
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/tasks.h"
#include "tests/lib/mesos_world.h"

static void in_effect(struct world *w)
{
	tasks_in_effect(&w->m, w->await);
	world_turn(w);
}

/* Nobody is led to the task any more, and who came last has been answered. */
static void drained(struct world *w)
{
	in_effect(w);
	EQ_INT(w->sent_at, w->sent_count);
	world_pass(w, DRAIN_LINGER_US);
}

TEST(mesos_drain, a_task_with_ports_is_killed_once_nobody_is_led_to_it)
{
	struct world w;
	world_running_at(&w, true, 10000);
	in_effect(&w);
	world_kill_task(&w, "t1");
	TRUE(w.name.draining);
	world_quiet(&w);
	world_kill_task(&w, "t1");                     /* impatience changes nothing */
	world_quiet(&w);
	drained(&w);
	world_sent(&w, dcos_Method_TASK_KILL);
	world_kill_task(&w, "t1");                     /* now it is asked again at once */
	world_sent(&w, dcos_Method_TASK_KILL);
	world_quiet(&w);
	world_fini(&w);
}

/* Returns the task, which is out of all routes and still has requests of one edge. */
static struct task *kill_busy_task(struct world *w)
{
	world_running_at(w, true, 10000);
	in_effect(w);
	world_kill_task(w, "t1");
	struct task *t = list_entry(w->m.awaiting.next, struct task, await_link);
	t->busy_edges = 1;
	drained(w);
	world_quiet(w);
	return t;
}

TEST(mesos_drain, a_task_is_killed_when_its_requests_have_ended)
{
	struct world w;
	kill_busy_task(&w)->busy_edges = 0;
	world_pass(&w, DRAIN_LINGER_US);
	world_sent(&w, dcos_Method_TASK_KILL);
	world_fini(&w);
}

TEST(mesos_drain, requests_delay_a_kill_for_ten_seconds_at_most)
{
	struct world w;
	(void)kill_busy_task(&w);
	world_pass(&w, 9 * SEC);
	world_quiet(&w);
	world_pass(&w, SEC);
	world_sent(&w, dcos_Method_TASK_KILL);
	world_fini(&w);
}

TEST(mesos_drain, a_task_is_visible_once_it_is_in_effect_that_it_serves)
{
	struct world w;
	world_running_at(&w, true, 10000);
	const struct task *t = tasks_find(frameworks_find(&w.m, w.framework_id), "t1");
	FALSE(t->visible);
	EQ_STR(w.visible, "");
	in_effect(&w);
	TRUE(t->visible);
	EQ_STR(w.visible, "t1");
	world_kill_task(&w, "t1");
	FALSE(t->visible);
	world_fini(&w);
}

TEST(mesos_drain, a_task_without_ports_is_visible_when_it_runs)
{
	struct world w;
	world_running(&w, true);
	EQ_STR(w.visible, "t1");
	EQ_INT(w.await, 0);
	world_fini(&w);
}

/* An agent that tells, and a task at a virtual IP that has just begun to run. */
static void world_opening(struct world *w)
{
	world_init(w);
	w->port = 10000;
	w->vip = w->tells_open = true;
	world_register_agent(w, NULL, NULL, 0);
	world_subscribe(w, NULL, true, 60);
	world_event(w, mesos_v1_scheduler_Event_Type_SUBSCRIBED);
	world_launch(w, world_offer(w)->id->value, "t1", 1, 1000000);
	world_agent_update(w, "t1", mesos_v1_TaskState_TASK_RUNNING, 1);
	TRUE(w->name.opening);
	FALSE(task_takes_connections(&w->name));
	EQ_INT(w->await, 0);
}

static void task_open(struct world *w, struct agent *a)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	dcos_TaskOpen msg = { .framework_id = w->framework_id, .task_id = "t1" };
	EQ_INT(pb_write(dcos_TaskOpen_fields, &msg, &out, &e), 0);
	tasks_open(&w->m, a, buf_view(&out));
	world_turn(w);
}

TEST(mesos_drain, a_task_without_checks_takes_connections_once_its_ports_are_open)
{
	struct world w;
	struct agent another = { .id = "another" };
	world_opening(&w);
	task_open(&w, &another);                 /* not its agent */
	TRUE(w.name.opening);
	task_open(&w, w.conn.agent);
	TRUE(task_takes_connections(&w.name));
	EQ_STR(w.visible, "");
	in_effect(&w);
	EQ_STR(w.visible, "t1");
	world_fini(&w);
}

TEST(mesos_drain, an_agent_that_registers_again_says_whose_ports_are_still_closed)
{
	struct world w;
	char uuid[16];
	world_opening(&w);
	memset(uuid, 1, sizeof(uuid));
	mesos_v1_TaskID tid = { "t1" };
	mesos_v1_AgentID aid = { w.agent_id };
	mesos_v1_TaskInfo info = { .name = "t", .task_id = &tid, .agent_id = &aid };
	mesos_v1_TaskStatus status = { .task_id = &tid, .state = mesos_v1_TaskState_TASK_RUNNING,
				       .uuid = pb_bytes_put(&w.arena, str_n(uuid, sizeof(uuid))) };
	dcos_AgentTask task = { .task = &info, .framework_id = w.framework_id, .status = &status };
	w.opening[0] = arena_printf(&w.arena, "%s/t1", w.framework_id);
	world_register_agent(&w, w.agent_id, &task, 1);
	FALSE(task_takes_connections(&w.name));
	w.opening[0] = NULL;                     /* the word itself got lost with the connection */
	world_register_agent(&w, w.agent_id, &task, 1);
	TRUE(task_takes_connections(&w.name));
	world_fini(&w);
}

TEST(mesos_drain, a_task_killed_before_its_start_is_known_everywhere_still_drains)
{
	struct world w;
	world_running_at(&w, true, 10000);
	int start = w.await;
	world_kill_task(&w, "t1");
	TRUE(w.await > start);
	tasks_in_effect(&w.m, start);
	world_turn(&w);
	world_quiet(&w);
	drained(&w);
	world_sent(&w, dcos_Method_TASK_KILL);
	EQ_STR(w.visible, "");
	world_fini(&w);
}

TEST(mesos_drain, a_task_that_ends_while_it_drains_is_not_killed)
{
	struct world w;
	world_running_at(&w, true, 10000);
	world_kill_task(&w, "t1");
	world_agent_update(&w, "t1", mesos_v1_TaskState_TASK_FINISHED, 2);
	world_update(&w, mesos_v1_TaskState_TASK_FINISHED);
	world_acknowledge(&w, "t1", 2);
	world_sent(&w, dcos_Method_TASK_UPDATE_ACK);
	drained(&w);
	EQ_INT(w.sent_at, w.sent_count);
	world_fini(&w);
}

TEST(mesos_drain, an_agent_that_comes_back_meanwhile_is_not_told_yet)
{
	struct world w;
	mesos_v1_TaskInfo info;
	mesos_v1_TaskStatus s = mesos_v1_TaskStatus_init_zero;
	world_running_at(&w, true, 10000);
	blob_unpack(&tasks_find(frameworks_find(&w.m, w.framework_id), "t1")->info, &w.arena, mesos_v1_TaskInfo_fields, &info);
	s.task_id = info.task_id;
	s.state = mesos_v1_TaskState_TASK_RUNNING;
	world_kill_task(&w, "t1");
	agents_gone(&w.m, &w.conn);
	dcos_AgentTask task = { .task = &info, .framework_id = w.framework_id, .status = &s };
	world_register_agent(&w, "m-S0", &task, 1);
	EQ_INT(w.registered.unknown_tasks_count, 0);
	drained(&w);
	world_sent(&w, dcos_Method_TASK_KILL);
	world_fini(&w);
}
