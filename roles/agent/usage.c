/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Measures the disk usage of sandboxes. That requires walking all files, so requests get the cached
 * result, and a stale result triggers a new walk on a worker, one sandbox at a time. Sandboxes are
 * measured only on demand.
 * With --enforce-container-disk-quota they are measured periodically, and a container that exceeds
 * its disk resources is killed. Source: Mesos' disk/du isolator.
 * Tenants' tasks always are, together with what they wrote outside the sandbox (tenant_limits.h).
 */
#include "net/base/log.h"
#include "roles/agent/executors.h"
#include "roles/runtime/host/dir_tree.h"
#include "roles/agent/sandbox.h"
#include "roles/agent/tenant_limits.h"
#include "roles/agent/usage.h"

struct disk_usage {
	struct agent *agent;
	struct loop_timer look;
	struct work work;
	char *container_id, *path;       /* sandbox being measured; container_id NULL: idle */
	char *layer;                     /* its writable layer, if that counts too */
	int64_t bytes;
};

static void next(struct disk_usage *u);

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
	container_kill_for_disk(c, c->disk_bytes, limit);
}

/* ---- measuring ---- */

static void on_worker(struct work *w)
{
	struct disk_usage *u = container_of(w, struct disk_usage, work);
	u->bytes = dir_tree_bytes(u->path) + (u->layer ? dir_tree_bytes(u->layer) : 0);
}

static void on_measured(struct work *w)
{
	struct disk_usage *u = container_of(w, struct disk_usage, work);
	assert(u->container_id && u->path);
	struct container *c = container_find(u->agent, u->container_id);
	if (c) {
		c->disk_bytes = u->bytes;
		c->disk_us = loop_now_us(u->agent->node.loop);
		enforce(c);
	}
	free(MOVE(u->container_id));
	free(MOVE(u->path));
	free(MOVE(u->layer));
	next(u);
}

static void next(struct disk_usage *u)
{
	map_each(&u->agent->by_container, row) {
		struct container *c = row->value;
		if (u->container_id || !c->disk_wanted)
			continue;
		c->disk_wanted = false;
		u->container_id = xstrdup(c->id);
		u->path = xstrdup(c->sandbox);
		AUTO_FREE char *writable = sandbox_writable(u->agent, c->id);
		u->layer = tenant_limits_hold(c) ? xasprintf("%s/upper", writable) : NULL;
		work_submit(u->agent->node.loop, &u->work, on_worker, on_measured);
	}
}

int64_t usage_disk(struct container *c)
{
	struct agent *a = c->agent;
	if (c->disk_us == 0 || loop_now_us(a->node.loop) - c->disk_us >= a->config.disk_usage_us) {
		c->disk_wanted = true;
		next(a->usage);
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
