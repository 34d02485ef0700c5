/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Declarations shared by tasks_state.c (one task's state), tasks.c (resources, creation,
 * completion), tasks_launch.c, tasks_status.c (updates), tasks_kill.c and tasks_agents.c (agents
 * that leave and return).
 */
#pragma once

#include "roles/master/mesos/model/model.h"

/* ---- tasks_state.c ---- */
/* adjusts the gauges of `state` by `by` */
void tasks_count(struct model *m, struct framework *f, mesos_v1_TaskState state, int by);
void tasks_leave_agent(struct task *t);
void tasks_detached_free(struct task *t);
/* Whether t, which may be NULL, is another agent's task. What `a` says about that id must not change it. */
static inline bool task_is_elsewhere(const struct task *t, const struct agent *a) { return t && t->agent && t->agent != a; }

/* ---- tasks.c ---- */
/* Creates a task in TASK_STAGING that has no role and is in no model. */
struct task *tasks_detached_new(const mesos_v1_TaskInfo *info, struct err *e);
/* Gives such a task to its framework. */
void tasks_attach(struct model *m, struct framework *f, struct agent *a, struct task *t);
/* Sets the resources that the task will hold, with or without its executor's. */
void tasks_set_needs(struct task *t, const mesos_v1_TaskInfo *info, bool with_executor);
/* Creates a task that holds no resources yet. */
struct task *tasks_new(struct model *m, struct framework *f, struct agent *a, const char *role, const mesos_v1_TaskInfo *info,
		      mesos_v1_TaskState state, struct err *e);
/* Counts the task's already allocated resources for its framework. */
void tasks_hold(struct model *m, struct task *t);
/* Deletes a launch intent with the next proposal. Takes `key`. */
void tasks_end_intent(struct model *m, char *key);
