/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Measures the disk usage of sandboxes. That requires walking all files, so requests get the cached
 * result, and a stale result triggers a new walk on a worker. Sandboxes are measured only on demand,
 * and small ones in batches, since waking the worker costs more than walking them.
 * With --enforce-container-disk-quota they are measured periodically, and a container that exceeds
 * its disk resources is killed. Source: Mesos' disk/du isolator.
 * Tenants' tasks always are, together with what they wrote outside the sandbox (tenant_limits.h).
 */
#include "net/base/log.h"
#include "net/base/time.h"
#include "roles/agent/executors.h"
#include "roles/runtime/host/dir_tree.h"
#include "roles/agent/kept_layers.h"
#include "roles/agent/sandbox.h"
#include "roles/agent/tenant_limits.h"
#include "roles/agent/usage.h"

#define BATCH_MAX 64
#define BATCH_US (10 * MSEC)             /* then the worker reports what it has */

struct sandbox_walk {
	char *container_id, *path;
	char *layer;                     /* its writable layer, if that counts too */
	int64_t bytes;
};

struct disk_usage {
	struct agent *agent;
	struct loop_timer look;
	struct loop_defer gather;
	struct work work;
	struct sandbox_walk batch[BATCH_MAX];
	size_t reported, walked, count;  /* in this order; count 0: idle */
};

static void on_gather(struct loop_defer *d);

/* ---- quota ---- */

/* Sums the disk resources, except volumes, which have their own. */
static double disk_mb(const mesos_v1_Resource *rows, size_t count)
{
	double sum = 0;
	for (size_t i = 0; i < count; i++)
		sum += strcmp(rows[i].name, "disk") == 0 && !rows[i].disk && rows[i].scalar ? rows[i].scalar->value : 0;
	return sum;
}

int64_t usage_disk_limit(const struct container *c)
{
	double mb = disk_mb(c->info->resources, c->info->resources_count);
	const struct executor *x = executor_of(c);
	if (x)
		list_each(&x->tasks, it) {
			const struct task *t = list_entry(it, struct task, executor_link);
			mb += t->terminal ? 0 : disk_mb(t->info->resources, t->info->resources_count);
		}
	return (int64_t)(mb * (double)MIB);
}

/* 0: none. */
static int64_t enforced_limit(const struct container *c)
{
	int64_t limit = usage_disk_limit(c);
	if (c->agent->config.enforce_disk && limit > 0)
		return limit;
	return tenant_limits_hold(c) ? limit + TENANT_DISK_ALLOWANCE_BYTES : 0;
}

static void enforce(struct container *c)
{
	int64_t limit = enforced_limit(c);
	if (limit <= 0 || c->disk_bytes <= limit)
		return;
	LOG(WARN, "task exceeds its disk quota", "task=%s bytes=%lld limit=%lld", c->task_id, (long long)c->disk_bytes, (long long)limit);
	if (tenant_limits_hold(c)) /* its layer counts, so a successor would be killed too */
		kept_layers_give_up(c->agent, c->id);
	container_kill_for_disk(c, c->disk_bytes, limit);
}

/* ---- measuring ---- */

static void on_worker(struct work *w)
{
	struct disk_usage *u = container_of(w, struct disk_usage, work);
	int64_t until_us = time_now_us() + BATCH_US;
	do {
		struct sandbox_walk *s = &u->batch[u->walked++];
		s->bytes = dir_tree_bytes(s->path) + (s->layer ? dir_tree_bytes(s->layer) : 0);
	} while (u->walked < u->count && time_now_us() < until_us);
}

static void report(struct agent *a, struct sandbox_walk *s)
{
	struct container *c = container_find(a, s->container_id);
	if (c) {
		c->disk_wanted = false;
		c->disk_bytes = s->bytes;
		c->disk_us = loop_now_us(a->node.loop);
		enforce(c);
	}
	free(MOVE(s->container_id));
	free(MOVE(s->path));
	free(MOVE(s->layer));
}

static void on_measured(struct work *w)
{
	struct disk_usage *u = container_of(w, struct disk_usage, work);
	while (u->reported < u->walked)
		report(u->agent, &u->batch[u->reported++]);
	if (u->walked < u->count) {
		work_submit(u->agent->node.loop, w, on_worker, on_measured);
		return;
	}
	u->reported = u->walked = u->count = 0;
	loop_defer(u->agent->node.loop, &u->gather, on_gather);
}

static void on_gather(struct loop_defer *d)
{
	struct disk_usage *u = container_of(d, struct disk_usage, gather);
	if (u->count > 0)
		return;
	map_each(&u->agent->by_container, row) {
		struct container *c = row->value;
		if (u->count == BATCH_MAX || !c->disk_wanted)
			continue;
		AUTO_FREE char *writable = sandbox_writable(u->agent, c->id);
		u->batch[u->count++] = (struct sandbox_walk){
			.container_id = xstrdup(c->id), .path = xstrdup(c->sandbox),
			.layer = tenant_limits_hold(c) ? xasprintf("%s/upper", writable) : NULL,
		};
	}
	if (u->count > 0)
		work_submit(u->agent->node.loop, &u->work, on_worker, on_measured);
}

int64_t usage_disk(struct container *c)
{
	struct agent *a = c->agent;
	if (c->disk_us == 0 || loop_now_us(a->node.loop) - c->disk_us >= a->config.disk_usage_us) {
		c->disk_wanted = true;
		loop_defer(a->node.loop, &a->usage->gather, on_gather);
	}
	return c->disk_us != 0 ? c->disk_bytes : -1;
}

static void on_look(struct loop_timer *timer)
{
	struct disk_usage *u = container_of(timer, struct disk_usage, look);
	map_each(&u->agent->by_container, row)
		if (enforced_limit(row->value) > 0)
			(void)usage_disk(row->value);
	loop_timer_start(u->agent->node.loop, timer, u->agent->config.disk_usage_us, on_look);
}

void usage_start(struct agent *a)
{
	a->usage = xcalloc(1, sizeof(*a->usage));
	a->usage->agent = a;
	on_look(&a->usage->look);
}
