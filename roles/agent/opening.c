/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Detects when a task without health checks accepts connections. A program needs some time to open
 * its ports, and clients would be refused until then. So a task joins its virtual IPs and edges once the
 * kernel lists its ports as listening, or after a few seconds, since a program may open them on
 * demand. The agent never connects to the task to find out.
 */
#include "net/base/log.h"
#include "net/linux/sock_diag.h"
#include "roles/agent/network.h"
#include "roles/agent/tasks.h"
#include "roles/mesos/task.h"

#define WAIT_MAX_US (3 * SEC)
#define WAIT_REPLACING_US (30 * SEC)     /* its predecessor serves meanwhile */
#define LOOK_MIN_US (2 * MSEC)
#define LOOK_MAX_US (50 * MSEC)

static void opened(struct task *t)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	struct rpc_peer *master = t->agent->registered ? leader_peer(t->agent->leader) : NULL;
	dcos_TaskOpen msg = { .framework_id = t->framework_id, .task_id = t->task_id };
	assert(!t->open && t->opening_port_count > 0);
	t->open = true;
	list_remove(&t->opening_link);
	if (master && pb_write(dcos_TaskOpen_fields, &msg, &out, &e) == 0)
		/* otherwise sent with the next registration */
		rpc_send(master, dcos_Method_TASK_OPEN, buf_view(&out));
}

static bool ports_listen(const struct task *t)
{
	const char *namespace = t->container ? network_namespace(t->container) : NULL;
	struct err e = { 0 };
	bool all = true;
	for (size_t i = 0; i < t->opening_port_count && all; i++)
		if (sock_listens(namespace, t->opening_ports[i], &all, &e) != 0) {
			LOG(DEBUG, "cannot query listening ports", "task=%s reason=%s", t->task_id, e.text);
			return true;         /* cannot query the kernel: do not wait */
		}
	return all;
}

static int64_t patience_us(const struct task *t) { return task_replaces(t->info) ? WAIT_REPLACING_US : WAIT_MAX_US; }

static void on_look(struct loop_timer *timer)
{
	struct agent *a = container_of(timer, struct agent, opening_look);
	int64_t now = loop_now_us(a->node.loop), pause = LOOK_MAX_US;
	bool registering = a->register_call.peer != NULL;    /* the master would never learn of a change now */
	list_each_safe(&a->opening, it) {
		struct task *t = list_entry(it, struct task, opening_link);
		int64_t age = now - t->opening_since_us;
		assert(!t->open && age >= 0);
		if (!registering && (age >= patience_us(t) || ports_listen(t)))
			opened(t);
		else
			pause = MIN(pause, MAX(age / 8, LOOK_MIN_US));
	}
	if (!list_empty(&a->opening))
		loop_timer_start(a->node.loop, &a->opening_look, pause, on_look);
}

void opening_watch(struct task *t)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct agent *a = t->agent;
	if (t->open || list_linked(&t->opening_link))
		return;                          /* an executor may report RUNNING more than once */
	dcos_ViewName row;
	task_view_name(&arena, t->info, "", a->node.ip, NULL, false, &row);
	t->opening_port_count = task_published_ports(&row, true, t->container && t->container->network, t->opening_ports, ARRAY_LEN(t->opening_ports));
	if (t->opening_port_count == 0 || t->info->health_check || t->info->dcos_health_checks_count > 0) {
		t->open = true;
		return;
	}
	t->opening_since_us = loop_now_us(a->node.loop);
	list_push(&a->opening, &t->opening_link);
	loop_timer_start(a->node.loop, &a->opening_look, 0, on_look);
}
