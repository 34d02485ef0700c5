/* SPDX-License-Identifier: Apache-2.0 */
/* How much one framework, or all of them, may make the master remember. */
#include "net/limits.h"
#include "roles/master/mesos/model/frameworks.h"
#include "roles/master/mesos/model/validate.h"
#include "tests/lib/mesos_world.h"

TEST(mesos_bounds, tasks_that_live_or_wait_for_their_acknowledgement)
{
	struct world w;
	world_running(&w, true);
	w.m.config.framework_tasks_max = 2;
	world_simple_call(&w, mesos_v1_scheduler_Call_Type_REVIVE);
	world_launch(&w, world_offer(&w)->id->value, "t2", 1, 1000000);
	world_sent(&w, dcos_Method_TASK_LAUNCH);
	world_agent_update(&w, "t2", mesos_v1_TaskState_TASK_FINISHED, 2);
	world_update(&w, mesos_v1_TaskState_TASK_FINISHED);
	world_launch(&w, world_offer(&w)->id->value, "t3", 1, 1000000);
	HAS(world_update(&w, mesos_v1_TaskState_TASK_ERROR)->message, "Framework has 2 tasks that live or whose end it has not acknowledged");
	world_acknowledge(&w, "t2", 2);
	world_simple_call(&w, mesos_v1_scheduler_Call_Type_REVIVE);
	world_launch(&w, world_offer(&w)->id->value, "t4", 1, 1000000);
	EQ_INT(tasks_find(w.sched->framework, "t4")->state, mesos_v1_TaskState_TASK_STAGING);
	world_fini(&w);
}

TEST(mesos_bounds, frameworks)
{
	struct world w;
	struct err e = { 0 };
	mesos_v1_FrameworkInfo info = { .user = "root", .name = "f" };
	const mesos_v1_scheduler_Call_Subscribe call = { .framework_info = &info };
	world_init(&w);
	for (int i = 0; i < LIMIT_FRAMEWORKS; i++) {
		AUTO_FREE char *id = xasprintf("f-%d", i);
		frameworks_load(&w.m, &(rec_Framework){ .id = id, .info = &info });
	}
	EQ_INT(frameworks_subscribe(&w.m, &call, world_sink, &e) == NULL, true);
	EQ_STR(e.text, "There are 10000 frameworks already");
	frameworks_remove(&w.m, frameworks_find(&w.m, "f-0"), NULL);
	w.sched = frameworks_subscribe(&w.m, &call, world_sink, &e);
	TRUE(w.sched != NULL);
	world_fini(&w);
}

TEST(mesos_bounds, operations_and_tasks_of_one_call)
{
	static mesos_v1_TaskInfo tasks[LIMIT_ACCEPT_ITEMS];
	mesos_v1_Offer_Operation_Launch launch = { .task_infos = tasks, .task_infos_count = LIMIT_ACCEPT_ITEMS - 1 };
	mesos_v1_Offer_Operation op = { .has_type = true, .type = mesos_v1_Offer_Operation_Type_LAUNCH, .launch = &launch };
	mesos_v1_scheduler_Call_Accept accept = { .operations = &op, .operations_count = 1 };
	mesos_v1_FrameworkID id = { "f" };
	mesos_v1_scheduler_Call c = { .framework_id = &id, .has_type = true, .type = mesos_v1_scheduler_Call_Type_ACCEPT, .accept = &accept };
	struct err e = { 0 };
	EQ_INT(validate_call(&c, &e), 0);
	launch.task_infos_count++;
	EQ_INT(validate_call(&c, &e), E_USAGE);
	EQ_STR(e.text, "More than 5000 operations and tasks in one ACCEPT: send several");
}
