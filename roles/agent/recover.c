/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Recovery after an agent restart. Restores containers, tasks and executors from the checkpoint.
 * Running supervisors reconnect by themselves; those that miss the deadline are killed. Containers
 * without a checkpoint row are destroyed.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/log.h"
#include "net/base/time.h"
#include "roles/agent/api/supervisor_api.h"
#include "roles/agent/checkpoint.h"
#include "roles/runtime/container/ids.h"
#include "roles/agent/executors.h"
#include "roles/agent/external.h"
#include "roles/agent/gc.h"
#include "roles/agent/interim.h"
#include "roles/agent/kept_layers.h"
#include "roles/agent/nested/nested.h"
#include "roles/agent/network.h"
#include "roles/agent/operations.h"
#include "roles/mesos/task_cause.h"

/* ---- the agent itself ---- */

static bool read_agent(void *arg, struct str key UNUSED, struct str value)
{
	struct agent *a = arg;
	AUTO_ARENA struct arena arena = ARENA_INIT;
	rec_CheckpointAgent row;
	struct err e = { 0 };
	if (pb_read(&arena, rec_CheckpointAgent_fields, value, &row, &e) != 0) {
		LOG(ERROR, "cannot read the agent's checkpoint", "reason=%s", e.text);
		a->metrics.recovery_errors++;
		return false;
	}
	if (row.agent_id && row.agent_id[0]) {
		a->info.id = arena_new(&a->arena, mesos_v1_AgentID);
		a->info.id->value = arena_strdup(&a->arena, row.agent_id);
	}
	return false;
}

static void read_boot_id(struct agent *a)
{
	AUTO_FD int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
	ssize_t n = fd >= 0 ? read(fd, a->boot_id, sizeof(a->boot_id) - 1) : 0;
	a->boot_id[n > 0 ? n : 0] = '\0';
	a->boot_id[strcspn(a->boot_id, "\n")] = '\0';
}

/* ---- containers and tasks ---- */

static int restore(struct agent *a, const rec_CheckpointTask *row, struct err *e)
{
	if (interim_is_row(row))
		return interim_restore(a, row, e);
	return row->nested ? nested_restore(a, row, e) : row->has_box && row->box ? executor_restore(a, row, e) : task_restore(a, row, e);
}

static bool read_row(void *arg, struct str key, struct str value)
{
	struct agent *a = arg;
	AUTO_ARENA struct arena arena = ARENA_INIT;
	rec_CheckpointTask row;
	struct err e = { 0 };
	if (pb_read(&arena, rec_CheckpointTask_fields, value, &row, &e) != 0 || task_unseal(a, &arena, key, &row, &e) != 0 ||
	    restore(a, &row, &e) != 0) {
		LOG(ERROR, "cannot restore a task's checkpoint", "container=" STR_FMT " reason=%s", STR_ARG(key), e.text);
		a->metrics.recovery_errors++;
	}
	return true;
}

static void on_supervisor_exit(struct child *child, int status UNUSED)
{
	struct container *c = container_of(child, struct container, supervisor);
	c->agent->metrics.executors_terminated++;
	if (!c->terminal)
		container_lost(c, mesos_v1_TaskStatus_Reason_REASON_EXECUTOR_TERMINATED, "Executor terminated");
}

/* Whether the recorded supervisor process is alive. The start time guards against PID reuse. */
static bool supervisor_lives(const struct container *c)
{
	int64_t ticks;
	return c->supervisor_pid > 0 && launch_start_ticks(c->supervisor_pid, &ticks) == 0 && ticks == c->supervisor_ticks;
}

static void watch_supervisor(struct container *c)
{
	struct err e = { 0 };
	assert(c->recovered && !c->terminal);
	if (c->supervisor_pid <= 0)
		container_never_began(c);
	else if (!supervisor_lives(c) || child_watch(c->agent->node.loop, &c->supervisor, c->supervisor_pid, on_supervisor_exit, &e) != 0)
		container_lost(c, mesos_v1_TaskStatus_Reason_REASON_EXECUTOR_TERMINATED,
			       SAYS_ENDED_UNSEEN);
	else
		supervisor_expect(c);
}

/* ---- orphans ---- */

static void on_orphan_gone(struct destroy_op *op)
{
	op->agent->orphans_ending--;
	free(op);
}

static void end_container(struct agent *a, const char *id)
{
	const struct container *c = container_find(a, id);
	if (c && !c->terminal)
		return;
	LOG(WARN, "destroying an orphaned container", "container=%s", id);
	struct destroy_op *op = xcalloc(1, sizeof(*op));
	a->orphans_ending++;
	destroy_start(op, a, id, on_orphan_gone);
}

static void end_orphan(void *arg, const char *name)
{
	if (container_id_of_path(name))
		end_container(arg, container_id_of_path(name));
}

/* Destroys sessions left over from before the restart, whose supervisors have exited. */
static void end_orphan_inside(void *arg, const char *name)
{
	const struct container *c = arg;
	AUTO_FREE char *id = xasprintf("%s.%s", c->id, name);
	end_container(c->agent, id);
}

static void end_orphans(struct agent *a)
{
	if (!a->config.isolate)
		return;
	cgroup_each_child(&a->cgroups, a->config.common.cgroup, end_orphan, a);
	map_each(&a->by_container, row) {
		struct container *c = row->value;
		AUTO_FREE char *group = container_cgroup(a, c->id);
		AUTO_FREE char *below = xasprintf("%s/mesos", group);
		if (!c->terminal)
			cgroup_each_child(&a->cgroups, below, end_orphan_inside, c);
	}
}

/* Removes the root file systems of containers that no longer exist, apart from the kept ones. */
static void remove_old_roots(struct agent *a)
{
	AUTO_FREE char *dir = xasprintf("%s/provisioner/containers", a->config.work_dir);
	DIR *d = opendir(dir);
	struct dirent *de;
	while (d && (de = readdir(d))) {
		AUTO_FREE char *path = xasprintf("%s/%s", dir, de->d_name);
		if (de->d_name[0] != '.' && !kept_layers_recover(a, de->d_name) && !container_find(a, de->d_name))
			gc_now(a->gc, path);
	}
	if (d)
		(void)closedir(d);
}

/* Schedules garbage collection of every run directory that no known container uses. */
static void age_old_sandboxes(struct agent *a, const char *dir, int depth)
{
	DIR *d = opendir(dir);
	struct dirent *de;
	while (d && (de = readdir(d))) {
		AUTO_FREE char *path = xasprintf("%s/%s", dir, de->d_name);
		if (de->d_name[0] == '.' || de->d_type != DT_DIR)
			continue;
		if (depth == 6 && !container_find(a, de->d_name))
			gc_old(a->gc, path);
		else if (depth < 6)
			age_old_sandboxes(a, path, depth + 1);
	}
	if (d)
		(void)closedir(d);
}

/* ---- recovery sequence ---- */

static int read_rows(struct agent *a, struct err *e)
{
	int rc = checkpoint_each(a->checkpoint, &checkpoint_agent_table, read_agent, a, e);
	if (rc == 0)
		rc = checkpoint_each(a->checkpoint, &checkpoint_task_table, read_row, a, e);
	return rc == 0 ? 0 : err_wrap(e, "read the checkpoint");
}

static void take_over(struct agent *a)
{
	executors_find_tasks(a);
	map_each(&a->by_container, row) {
		struct container *c = row->value;
		if (c->terminal)
			container_step(c);
		else
			watch_supervisor(c);
	}
	executors_restored(a);
	list_each_safe(&a->tasks, it) {
		struct task *t = list_entry(it, struct task, link);
		if (!t->container)
			task_step(t);
	}
}

static void step_containers(struct agent *a)
{
	map_each(&a->by_container, row)
		container_step(row->value);
}

int recover_all(struct agent *a, struct err *e)
{
	int64_t begun_us = time_now_us();
	read_boot_id(a);
	int rc = operations_open(a, step_containers, e);
	if (rc == 0)
		rc = read_rows(a, e);
	if (rc != 0)
		return rc;
	remove_old_roots(a);
	take_over(a);
	external_recover(a);
	end_orphans(a);
	network_recover(a);
	/* slaves/AGENT/frameworks/FRAMEWORK/executors/EXECUTOR/runs/CONTAINER */
	AUTO_FREE char *slaves = xasprintf("%s/slaves", a->config.work_dir);
	age_old_sandboxes(a, slaves, 0);
	register_save_agent(a);
	a->metrics.recovery_secs = (double)(time_now_us() - begun_us) / (double)SEC;
	LOG(INFO, "recovered", "agent=%s tasks=%zu orphans=%d", a->info.id ? a->info.id->value : "new", map_count(&a->by_key),
	    a->orphans_ending);
	return 0;
}
