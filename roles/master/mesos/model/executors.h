/* SPDX-License-Identifier: Apache-2.0 */
/* Custom executors of frameworks, and their resources. */
#pragma once

#include "roles/master/mesos/model/model.h"

bool executors_idle(const struct agent *a, const struct framework *f, const char *id);
/* t was its last task; its resources stay allocated */
void executors_rest(struct task *t);
/* t is its next task and now holds its resources */
void executors_wake(struct task *t);
void executors_ended(struct model *m, struct agent *a, struct framework *f, const char *id);
void executors_agent_gone(struct model *m, struct agent *a);
/* when the agent is freed */
void executors_free(struct agent *a);
void executors_framework_removed(struct model *m, struct framework *f);
/*
 * Call after tasks_reported. Executors that the agent no longer reports have ended; those of
 * removed frameworks are shut down. Resources of idle executors that this leader did not know are
 * allocated.
 */
void executors_reported(struct model *m, struct agent *a, const dcos_AgentRegister *reg, dcos_AgentRegistered *reply, struct arena *arena);
void executors_used(const struct agent *a, struct resource_set *out);             /* adds */
/* Visits each executor without a task, with its resources. */
void executors_each_idle(const struct agent *a,
			 void (*fn)(void *arg, const char *framework, const char *role,
				    const char *agent, const struct resource_set *used),
			 void *arg);
/* Lists the framework's executor IDs and returns their number. out NULL: only count. */
size_t executors_ids(const struct agent *a, const struct framework *f, struct arena *arena, mesos_v1_ExecutorID *out);
/* Whether the executor runs on the agent, idle or with a task other than `except` (may be NULL). */
bool executors_live(const struct agent *a, const struct framework *f, const char *executor_id, const struct task *except);
/* Returns the task that takes over the executor's resources when `except` ends, or NULL. */
struct task *executors_heir(const struct agent *a, const struct framework *f, const char *executor_id, const struct task *except);
