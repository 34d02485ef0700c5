/* SPDX-License-Identifier: Apache-2.0 */
/* Long lists to reconcile: answered in portions, as fast as the scheduler reads. */
#include "net/limits.h"
#include "roles/master/mesos/model/frameworks.h"
#include "roles/master/mesos/model/tasks.h"
#include "tests/lib/mesos_world.h"

/* Updates that a turn brings. */
static size_t turn(struct world *w)
{
	size_t updates = 0;
	model_tick(&w->m);
	model_flush(&w->m);
	for (size_t i = 0; i < w->m.out.count; i++)
		updates += w->m.out.v[i].kind == ACT_EVENT;
	outbox_fini(&w->m.out);
	return updates;
}

static void ask(struct world *w, size_t count)
{
	mesos_v1_scheduler_Call_Reconcile_Task *tasks = arena_array(&w->arena, mesos_v1_scheduler_Call_Reconcile_Task, count);
	mesos_v1_TaskID id = { "unknown" };
	for (size_t i = 0; i < count; i++)
		tasks[i].task_id = &id;
	reconcile_tasks(&w->m, w->sched->framework, &(mesos_v1_scheduler_Call_Reconcile){ (pb_size_t)count, tasks });
}

TEST(mesos_reconcile, a_long_list_is_answered_over_several_turns)
{
	struct world w;
	size_t all = 0, turns = 0;
	world_running(&w, true);
	ask(&w, 2500);
	while (model_due_us(&w.m) <= w.m.now_us || turns == 0) {
		size_t now = turn(&w);
		TRUE(now <= 1000);
		all += now;
		turns++;
	}
	EQ_INT(all, 2500);
	EQ_INT(turns, 3);
	world_fini(&w);
}

TEST(mesos_reconcile, a_scheduler_that_does_not_read_is_sent_no_more)
{
	struct world w;
	world_running(&w, true);
	w.sched->full = true;
	ask(&w, 10);
	EQ_INT(turn(&w), 0);
	TRUE(model_due_us(&w.m) > w.m.now_us);
	w.sched->full = false;
	EQ_INT(turn(&w), 10);
	world_fini(&w);
}

TEST(mesos_reconcile, calls_that_wait_are_bounded_and_go_with_the_session)
{
	struct world w;
	world_running(&w, true);
	w.sched->full = true;
	for (int i = 0; i <= LIMIT_RECONCILE_CALLS; i++)
		ask(&w, 1);
	w.sched->full = false;
	EQ_INT(turn(&w), LIMIT_RECONCILE_CALLS);
	w.sched->full = true;
	ask(&w, 1);
	frameworks_disconnect(&w.m, w.sched);
	EQ_INT(turn(&w), 0);
	world_fini(&w);
}
