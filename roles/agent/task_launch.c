/* SPDX-License-Identifier: Apache-2.0 */
/* Handles TASK_LAUNCH. A command task gets its own container; other tasks go to their executor. */
#include "net/base/log.h"
#include "net/base/rnd.h"
#include "roles/agent/executors.h"
#include "roles/agent/tenancy.h"
#include "roles/mesos/logged.h"

/*
 * Launches only a few tasks per loop iteration. Hundreds may arrive at once, and supervisors that
 * have started give up if the agent does not answer them.
 */
static void on_its_turn(struct loop_timer *timer)
{
	struct task *t = container_of(timer, struct task, deadline);
	if (t->container->phase != CONTAINER_PREPARING)
		return;                          /* already killed */
	if (loop_has_time(t->agent->node.loop))
		container_launch(t->container);
	else
		loop_timer_start(t->agent->node.loop, timer, 1, on_its_turn);
}

void task_launch(struct agent *a, struct str payload)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	dcos_TaskLaunch msg;
	struct err e = { 0 };
	char container_id[37];
	if (pb_read(&arena, dcos_TaskLaunch_fields, payload, &msg, &e) != 0) {
		LOG(ERROR, "launch cannot be read", "reason=%s", e.text);
		return;
	}
	bool named = msg.framework && msg.framework->id && msg.task && msg.task->task_id;
	struct task *same =
		named ? task_find(a, msg.framework->id->value, msg.task->task_id->value) : NULL;
	if (same && !task_release_id(same))
		return;                          /* duplicate from a master's retry */
	if (named)
		tenancy_choose_user(a, msg.framework, msg.task);
	if (named && msg.task->executor) {
		executor_launch(a, &msg);
		return;
	}
	rnd_uuid4(container_id);
	struct task *t = named ? task_new(a, msg.framework, msg.task, container_id, NULL, &e) : NULL;
	if (!t) {
		LOG(ERROR, "invalid launch request", "reason=%s", named ? e.text : "it names no framework or no task");
		return;
	}
	task_keep_seal(t, msg.seal);
	if (!task_is_allowed(a, t->framework, t->info)) {
		task_refuse_unauthorized(t);
		return;
	}
	if (a->leaving) {
		task_refuse_leaving(t);
		return;
	}
	LOG(INFO, LOGGED_TASK_LAUNCHED, "task=%s framework=%s container=%s", t->task_id, t->framework_id, t->container_id);
	loop_timer_start(a->node.loop, &t->deadline, 1, on_its_turn);
}
