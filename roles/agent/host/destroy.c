/* SPDX-License-Identifier: Apache-2.0 */
/* Kills a container's processes and removes its cgroup, see destroy.h. */
#include "roles/agent/host/destroy.h"

#include "net/base/log.h"
#include "roles/agent/agent.h"
#include "roles/runtime/container/ids.h"
#include "roles/runtime/container/reaper.h"

#define LOOK_MIN_US (2 * MSEC)
#define LOOK_MAX_US (500 * MSEC)
#define GIVE_UP_US (60 * SEC)        /* Mesos' cgroups_destroy_timeout; also the interval of error logs */

char *container_cgroup(const struct agent *a, const char *container_id)
{
	AUTO_FREE char *path = container_id_path(container_id);
	return a->config.isolate ? xasprintf("%s/%s", a->config.common.cgroup, path) : NULL;
}

static void finish(struct destroy_op *op)
{
	assert(op->container_id);
	free(op->cgroup);
	free(op->container_id);
	op->cgroup = NULL;
	op->container_id = NULL;
	op->done(op);
}

static void on_look(struct loop_timer *t)
{
	struct destroy_op *op = container_of(t, struct destroy_op, look);
	struct agent *a = op->agent;
	struct err e = { 0 };
	bool over = !op->cgroup;
	assert(op->container_id && op->done);
	if (!over) {
		/* A nested container may be a session. Any program can take a reaper's name, so the patience ends. */
		if (container_id_parent(op->container_id) > 0 && loop_now_us(a->node.loop) < op->give_up_us)
			reaper_kill_group(&a->cgroups, op->cgroup);
		else
			cgroup_kill(&a->cgroups, op->cgroup);
		over = cgroup_empty(&a->cgroups, op->cgroup) && cgroup_remove(&a->cgroups, op->cgroup, &e) == 0;
	}
	if (!over && loop_now_us(a->node.loop) >= op->give_up_us) {
		LOG(ERROR, "cannot destroy a container", "container=%s reason=%s", op->container_id,
		    e.text[0] ? e.text : "its processes do not exit after SIGKILL");
		a->metrics.destroy_errors++;
		op->give_up_us = loop_now_us(a->node.loop) + GIVE_UP_US;
		over = e.code != 0;                      /* give up if only an empty group remains */
	}
	if (over) {
		finish(op);
		return;
	}
	loop_timer_start(a->node.loop, &op->look, op->look_us, on_look);
	op->look_us = MIN(op->look_us * 2, LOOK_MAX_US);
}

void destroy_start(struct destroy_op *op, struct agent *a, const char *container_id, void (*done)(struct destroy_op *op))
{
	assert(!op->container_id);       /* one at a time */
	assert(!loop_timer_active(&op->look));
	op->agent = a;
	op->done = done;
	op->container_id = xstrdup(container_id);
	op->cgroup = container_cgroup(a, container_id);
	op->look_us = LOOK_MIN_US;
	op->give_up_us = loop_now_us(a->node.loop) + GIVE_UP_US;
	loop_timer_start(a->node.loop, &op->look, 0, on_look);
}

void destroy_cancel(struct destroy_op *op)
{
	loop_timer_stop(&op->look);
	free(op->cgroup);
	free(op->container_id);
	op->cgroup = NULL;
	op->container_id = NULL;
}
