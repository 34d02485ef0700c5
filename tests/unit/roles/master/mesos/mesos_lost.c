/* SPDX-License-Identifier: Apache-2.0 */
/* One machine that stops answering and comes back; many ways of that: tests/sim/mesos_lost.c. */
#include "roles/master/mesos/model/agents.h"
#include "tests/lib/mesos_world.h"

/* Nobody answers for so long. */
static void silence(struct world *w, int64_t us)
{
	for (int64_t at = 0; at < us; at += 100 * MSEC)
		world_pass(w, 100 * MSEC);
}

static void begin(struct world *w, bool aware)
{
	world_running_at(w, aware, 10000);
	agents_look_start(&w->m);
}

/* The agent is back, with its task healthy. */
static void come_back(struct world *w)
{
	mesos_v1_TaskID tid = { "t1" };
	mesos_v1_AgentID aid = { w->agent_id };
	mesos_v1_TaskInfo info = { .name = "t", .task_id = &tid, .agent_id = &aid };
	mesos_v1_TaskStatus status = { .task_id = &tid, .state = mesos_v1_TaskState_TASK_RUNNING, .has_healthy = true, .healthy = true };
	dcos_AgentTask task = { .task = &info, .framework_id = w->framework_id, .status = &status };
	world_register_agent(w, w->agent_id, &task, 1);
}

TEST(mesos_lost, a_task_is_unreachable_within_seconds_and_back_with_its_health)
{
	struct world w;
	begin(&w, true);
	silence(&w, 3 * SEC);
	world_quiet(&w);
	TRUE(w.name.suspect && !w.name.lost);
	silence(&w, SEC);
	EQ_INT(world_update(&w, mesos_v1_TaskState_TASK_UNREACHABLE)->unreachable_time == NULL, true);
	TRUE(w.dropped);
	TRUE(w.name.lost);
	EQ_INT(w.name.state, mesos_v1_TaskState_TASK_RUNNING);
	EQ_INT(task_rank(&w.name), TASK_RANK_LOST);
	come_back(&w);
	const mesos_v1_TaskStatus *s = world_update(&w, mesos_v1_TaskState_TASK_RUNNING);
	TRUE(s->has_healthy && s->healthy);
	EQ_INT(task_rank(&w.name), TASK_RANK_GOOD);
	world_fini(&w);
}

TEST(mesos_lost, frameworks_that_know_no_partitions_hear_it_when_mesos_tells)
{
	struct world w;
	begin(&w, false);
	silence(&w, 10 * SEC);
	world_quiet(&w);
	TRUE(w.name.lost);
	silence(&w, 80 * SEC);
	while (w.event_at < w.event_count && w.events[w.event_at].type != mesos_v1_scheduler_Event_Type_UPDATE)
		w.event_at++;
	world_update(&w, mesos_v1_TaskState_TASK_LOST);
	world_fini(&w);
}

TEST(mesos_lost, a_machine_that_answers_is_only_suspect)
{
	struct world w;
	begin(&w, true);
	agents_gone(&w.m, &w.conn);
	for (int i = 0; i < 100; i++) {
		world_pass(&w, 100 * MSEC);
		agents_answered(agents_find(&w.m, w.agent_id), w.m.now_us);
	}
	world_quiet(&w);
	EQ_INT(task_rank(&w.name), TASK_RANK_SUSPECT);
	world_fini(&w);
}

/* A new leader has one agent with a task, and 3,000 more in its registry. */
static void begin_with_thousands(struct world *w, bool unreachable)
{
	world_running_at(w, true, 10000);
	for (int i = 0; i < 3000; i++)
		agents_load(&w->m, &(rec_Agent){
			.id = arena_printf(&w->arena, "old-S%d", i), .info = w->conn.agent->info, .node = "a2",
			.ip = arena_printf(&w->arena, "10.0.%d.%d", i / 256, i % 256), .has_unreachable_us = unreachable,
		});
	agents_look_start(&w->m);
}

TEST(mesos_lost, thousands_of_agents_get_time_to_return_to_a_new_leader)
{
	struct world w;
	begin_with_thousands(&w, false);
	silence(&w, 5 * SEC);
	FALSE(w.name.suspect);
	silence(&w, 2 * SEC);
	TRUE(w.name.suspect);
	world_fini(&w);
}

TEST(mesos_lost, a_new_leader_does_not_wait_for_unreachable_agents)
{
	struct world w;
	begin_with_thousands(&w, true);
	silence(&w, 4 * SEC);
	TRUE(w.name.lost);
	world_fini(&w);
}
