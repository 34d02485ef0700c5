/* SPDX-License-Identifier: Apache-2.0 */
/* What ended is still known to the next leader, after a restart of the only one too: it is read from the store's tables. */
#include <inttypes.h>

#include "roles/master/mesos/model/frameworks.h"
#include "roles/master/mesos/model/history.h"
#include "roles/master/mesos/model/maintenance.h"
#include "tests/lib/mesos_world.h"

/* The last OP_HISTORY that the old leader proposed. */
static rec_History written(struct world *w)
{
	rec_History h;
	struct err e = { 0 };
	if (w->history.len == 0)
		FAIL("no history was written");
	EQ_INT(pb_read(&w->arena, rec_History_fields, w->history, &h, &e), 0);
	return h;
}

static void finish(struct world *w)
{
	world_agent_update(w, "t1", mesos_v1_TaskState_TASK_FINISHED, 2);
	world_update(w, mesos_v1_TaskState_TASK_FINISHED);
	world_acknowledge(w, "t1", 2);
	world_sent(w, dcos_Method_TASK_UPDATE_ACK);
}

TEST(mesos_history, a_task_that_ended_is_written_small_with_its_statuses)
{
	struct world w;
	world_running(&w, true);
	finish(&w);
	rec_History h = written(&w);
	EQ_INT(h.tasks_count, 1);
	EQ_STR(h.tasks[0].task->task_id->value, "t1");
	EQ_INT(h.tasks[0].state, mesos_v1_TaskState_TASK_FINISHED);
	EQ_INT(h.tasks[0].statuses_count, 2);
	EQ_INT(h.tasks[0].statuses[0].state, mesos_v1_TaskState_TASK_RUNNING);
	FALSE(h.tasks[0].task->command);
	TRUE(w.history.len < 300);
	world_fini(&w);
}

TEST(mesos_history, the_next_leader_knows_what_ended_in_its_order)
{
	struct world w, old;
	world_running(&old, true);
	finish(&old);
	rec_History h = written(&old);
	const struct framework *f = frameworks_find(&old.m, old.framework_id);
	rec_PastTask later = h.tasks[0];
	mesos_v1_TaskID id = { "a-later-one" };
	mesos_v1_TaskInfo info = *h.tasks[0].task;
	info.task_id = &id;
	later.task = &info;
	later.number++;
	world_init(&w);
	w.m.unix_us += 5;
	frameworks_load(&w.m, &(rec_Framework){ .id = f->id, .info = f->info });
	history_load_task(&w.m, &h.tasks[0]);
	history_load_task(&w.m, &later);
	const struct framework *now = frameworks_find(&w.m, f->id);
	EQ_INT(now->completed_count, 2);
	const struct task *first = list_entry(now->completed.next, struct task, completed_link);
	EQ_STR(first->id, "t1");
	EQ_STR(task_state_name(first->state), "TASK_FINISHED");
	EQ_INT(first->status_count, 2);
	EQ_INT(map_count(&now->tasks), 0);
	world_fini(&w);
	world_fini(&old);
}

TEST(mesos_history, a_framework_that_was_removed_stays_removed_under_the_next_leader)
{
	struct world w, old;
	struct err e = { 0 };
	world_running(&old, true);
	world_simple_call(&old, mesos_v1_scheduler_Call_Type_TEARDOWN);
	rec_History h = written(&old);
	EQ_INT(h.frameworks_count, 1);
	EQ_INT(h.tasks_count, 1);
	EQ_INT(h.tasks[0].state, mesos_v1_TaskState_TASK_KILLED);
	world_init(&w);
	frameworks_load_past(&w.m, &h.frameworks[0]);
	history_load_task(&w.m, &h.tasks[0]);
	TRUE(frameworks_completed(&w.m, old.framework_id));
	FALSE(frameworks_subscribe(&w.m, &(mesos_v1_scheduler_Call_Subscribe){ .framework_info = h.frameworks[0].info }, world_sink, &e));
	EQ_STR(e.text, "Framework has been removed");
	world_fini(&w);
	world_fini(&old);
}

TEST(mesos_history, what_is_too_old_to_be_shown_is_forgotten_in_the_store_too)
{
	struct world w;
	world_running(&w, true);
	finish(&w);
	rec_PastTask row = written(&w).tasks[0];
	mesos_v1_TaskInfo info = *row.task;
	uint64_t first = row.number;
	row.task = &info;
	for (int i = 1; i < TASKS_COMPLETED_MAX; i++) {
		AUTO_FREE char *text = xasprintf("u%d", i);
		mesos_v1_TaskID id = { text };
		info.task_id = &id;
		row.number++;
		row.reign_us = 1;
		history_load_task(&w.m, &row);
	}
	world_turn(&w);
	world_simple_call(&w, mesos_v1_scheduler_Call_Type_REVIVE);
	world_launch(&w, world_offer(&w)->id->value, "t2", 1, 0);
	world_sent(&w, dcos_Method_TASK_LAUNCH);
	world_agent_update(&w, "t2", mesos_v1_TaskState_TASK_FINISHED, 3);
	world_acknowledge(&w, "t2", 3);
	rec_History h = written(&w);
	EQ_INT(h.forgotten_count, 1);
	AUTO_FREE char *key = xasprintf("%s/%016" PRIx64, w.framework_id, first);
	EQ_STR(h.forgotten[0], key);
	EQ_STR(h.tasks[0].task->task_id->value, "t2");
	world_fini(&w);
}
