/* SPDX-License-Identifier: Apache-2.0 */
/* See inventory.h. Executors are identified by their containers. */
#include "roles/agent/api/inventory.h"

#include <stdio.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/protobuf/pb_util.h"
#include "roles/agent/executors.h"
#include "roles/agent/rights.h"
#include "roles/mesos/hidden.h"
#include "roles/mesos/task.h"
#include "roles/node/access/access.h"
#include "roles/runtime/container/ids.h"
#include "roles/agent/usage.h"
#include "roles/mesos/resources.h"
#include "roles/mesos/v1_shapes.h"

#define COMMAND_SHOWN 15         /* command length in an executor's name, as in Mesos */

/* The fields common to tasks and custom executors, live or completed. */
struct inventory_row {
	const mesos_v1_FrameworkInfo *framework;
	bool of_executor;
	const char *container_id, *sandbox;
	struct inv_task task;
};

struct taking {
	const struct agent *agent;
	struct arena *arena;
	struct inventory *out;
	struct map frameworks, executors;    /* by id, by container */
	size_t rows;
};

/* ---- the executor of a command task ---- */

static void say_command(struct buf *out, const mesos_v1_CommandInfo *c)
{
	AUTO_BUF struct buf text = BUF_INIT;
	bool shell = !c || c->shell;
	if (!c || !c->value) {
		buf_puts(out, shell ? "(Command: NO COMMAND)" : "(Command: NO EXECUTABLE)");
		return;
	}
	buf_puts(&text, c->value);
	for (size_t i = 0; !shell && i < c->arguments_count; i++)
		buf_printf(&text, " %s", c->arguments[i]);
	bool all = text.len <= COMMAND_SHOWN;
	struct str shown = str_head(buf_view(&text), all ? text.len : COMMAND_SHOWN - 3);
	buf_printf(out, shell ? "(Command: sh -c '" STR_FMT "%s')" : "(Command: [" STR_FMT "%s])", STR_ARG(shown), all ? "" : "...");
}

static void describe_command(struct arena *arena, const mesos_v1_TaskInfo *t, mesos_v1_ExecutorInfo *out)
{
	AUTO_BUF struct buf name = BUF_INIT;
	buf_printf(&name, "Command Executor (Task: %s) ", t->task_id->value);
	say_command(&name, t->command);
	*out = (mesos_v1_ExecutorInfo){ .name = arena_strdup(arena, buf_cstr(&name)), .source = t->task_id->value,
					.resources = t->resources, .resources_count = t->resources_count, .command = t->command };
	out->executor_id = arena_new(arena, mesos_v1_ExecutorID);
	out->executor_id->value = t->task_id->value;
}

/* ---- grouping ---- */

static struct inv_framework *framework_of(struct taking *k, const struct inventory_row *r)
{
	const char *id = r->framework->id->value;
	struct inv_framework *f = map_find_c(&k->frameworks, id);
	if (f)
		return f;
	f = &k->out->frameworks[k->out->framework_count++];
	*f = (struct inv_framework){ .id = id, .info = r->framework, .completed = true,
				     .executors = arena_array(k->arena, struct inv_executor *, k->rows) };
	(void)map_put_c(&k->frameworks, id, f);
	return f;
}

static struct inv_executor *executor_row(struct taking *k, struct inv_framework *f, const struct inventory_row *r)
{
	struct inv_executor *x = map_find_c(&k->executors, r->container_id);
	const mesos_v1_TaskInfo *t = r->task.info;
	if (x)
		return x;
	x = arena_new(k->arena, struct inv_executor);
	*x = (struct inv_executor){ .own = t->executor != NULL, .container_id = r->container_id, .sandbox = r->sandbox,
				    .container = container_find(k->agent, r->container_id) };
	x->completed = !x->container;
	if (x->own)
		x->info = *t->executor;
	else
		describe_command(k->arena, t, &x->info);
	x->info.framework_id = f->info->id;
	f->executors[f->executor_count++] = x;
	(void)map_put_c(&k->executors, r->container_id, x);
	return x;
}

/*
 * For a task of a group, substitute the enclosing container and sandbox, which are its executor's.
 */
static struct inventory_row around(struct taking *k, const struct inventory_row *r)
{
	struct inventory_row out = *r;
	const char *inner = strstr(r->sandbox, "/containers/");
	if (container_id_parent(r->container_id) == 0)
		return out;
	out.container_id = arena_str(k->arena, str_n(r->container_id, container_id_parent(r->container_id)));
	for (const char *next = inner; next; next = strstr(next + 1, "/containers/"))
		inner = next;
	out.sandbox = inner ? arena_str(k->arena, str_n(r->sandbox, (size_t)(inner - r->sandbox))) : r->sandbox;
	return out;
}

static void add(struct taking *k, const struct inventory_row *r)
{
	struct inv_framework *f = framework_of(k, r);
	const struct inventory_row own = around(k, r);
	struct inv_executor *x = executor_row(k, f, &own);
	f->completed &= x->completed && r->task.stage == INV_COMPLETED;
	if (r->of_executor)
		return;
	if (x->task_count == x->task_max) {
		struct inv_task *old = x->tasks;
		x->task_max = MAX(2 * x->task_max, (size_t)1);
		x->tasks = arena_array(k->arena, struct inv_task, x->task_max);
		if (x->task_count > 0)
			memcpy(x->tasks, old, x->task_count * sizeof(*old));
	}
	x->tasks[x->task_count++] = r->task;
}

static void add_task(struct taking *k, const struct task *t)
{
	enum inv_stage stage = t->terminal ? INV_TERMINATED : task_is_queued(t) ? INV_QUEUED : INV_LAUNCHED;
	add(k, &(struct inventory_row){ t->framework, false, t->container_id, t->sandbox, { t->info, stage, t->state, &t->history, &t->latest } });
}

static void add_executor(struct taking *k, const struct container *c)
{
	static const struct buf none = BUF_INIT;
	enum inv_stage stage = c->terminal ? INV_TERMINATED : c->phase == CONTAINER_PREPARING ? INV_QUEUED : INV_LAUNCHED;
	add(k, &(struct inventory_row){ c->framework, true, c->id, c->sandbox, { c->info, stage, c->state, &none, &c->latest } });
}

struct inventory *inventory_take(const struct agent *a, struct arena *arena)
{
	struct taking k = { .agent = a, .arena = arena, .out = arena_new(arena, struct inventory) };
	k.rows = map_count(&a->by_container) + map_count(&a->by_key) + a->completed_count + 1;
	k.out->frameworks = arena_array(arena, struct inv_framework, k.rows);
	map_each(&a->by_container, row)          /* an executor may have no task */
		if (executor_of(row->value))
			add_executor(&k, row->value);
	list_each(&a->tasks, it)
		add_task(&k, list_entry(it, struct task, link));
	list_each(&a->completed, it) {
		const struct done_task *t = list_entry(it, struct done_task, link);
		add(&k, &(struct inventory_row){ t->framework, t->of_executor, t->container_id, t->sandbox,
				       { t->info, INV_COMPLETED, t->state, &t->history, &t->latest } });
	}
	map_fini(&k.frameworks);
	map_fini(&k.executors);
	return k.out;
}

/* ---- filtering by permission ---- */

static void keep_visible_tasks(struct http_req *r, const struct inv_framework *f, struct inv_executor *x)
{
	size_t kept = 0;
	for (size_t i = 0; i < x->task_count; i++)
		if (rights_see_action(r, ACTION_VIEW_TASK, task_user(f->info, x->tasks[i].info)))
			x->tasks[kept++] = x->tasks[i];
	x->task_count = kept;
}

/* The messages are the agent's own, so it hides the values in copies. False: there is no copy. */
static bool hide_values(struct arena *a, struct inv_executor *x)
{
	mesos_v1_ExecutorInfo *executor = PB_DUP(a, mesos_v1_ExecutorInfo, &x->info, NULL);
	if (!executor)
		return false;
	hidden_in_executor(executor);
	x->info = *executor;
	for (size_t i = 0; i < x->task_count; i++) {
		mesos_v1_TaskInfo *task = PB_DUP(a, mesos_v1_TaskInfo, x->tasks[i].info, NULL);
		if (!task)
			return false;
		hidden_in_task(task);
		x->tasks[i].info = task;
	}
	return true;
}

static void keep_visible_executors(struct http_req *r, struct inv_framework *f, bool granted_all)
{
	size_t kept = 0;
	for (size_t i = 0; i < f->executor_count; i++) {
		struct inv_executor *x = f->executors[i];
		const mesos_v1_TaskInfo *first = x->task_count > 0 ? x->tasks[0].info : NULL;
		if ((!granted_all && !rights_see_executor(r, f->info, x->info.executor_id->value, first)) ||
		    !rights_see_action(r, ACTION_VIEW_EXECUTOR, task_command_user(f->info, x->info.command)))
			continue;
		keep_visible_tasks(r, f, x);
		if (rights_see_values(r, x->info.executor_id->value) || hide_values(&r->arena, x))
			f->executors[kept++] = x;
	}
	f->executor_count = kept;
}

struct inventory *inventory_for(struct http_req *r)
{
	const struct agent *a = r->arg;
	struct inventory *inv = inventory_take(a, &r->arena);
	bool granted_all = access_sees_task(a->door, r, "agent:read", NULL);
	size_t kept = 0;
	for (size_t i = 0; i < inv->framework_count; i++) {
		struct inv_framework *f = &inv->frameworks[i];
		keep_visible_executors(r, f, granted_all);
		if ((granted_all || f->executor_count > 0 || rights_see_framework(r, f->info)) &&
		    rights_see_action(r, ACTION_VIEW_FRAMEWORK, f->info->user))
			inv->frameworks[kept++] = *f;
	}
	inv->framework_count = kept;
	return inv;
}

/* ---- the operator API's messages ---- */

void inventory_task(struct arena *arena, const struct agent *a, const struct inv_framework *f, const struct inv_executor *x,
		    const struct inv_task *t, mesos_v1_Task *out)
{
	const mesos_v1_TaskInfo *info = t->info;
	pb_size_t count;
	mesos_v1_TaskStatus *statuses = task_statuses(arena, t->history, t->latest, &count);
	v1_task(arena, info, t->state, statuses, count, out);
	out->framework_id = f->info->id;
	out->executor_id = x->info.executor_id;
	out->agent_id = a->info.id ? a->info.id : info->agent_id;
	out->user = info->command && info->command->user ? info->command->user : f->info->user;
}

#define SET(field, value) (out->has_##field = true, out->field = (value))

static void set_disk(struct container *c, mesos_v1_ResourceStatistics *out)
{
	int64_t used = usage_disk(c);
	int64_t limit = usage_disk_limit(c);
	if (used >= 0)
		SET(disk_used_bytes, (uint64_t)used);
	if (limit > 0)
		SET(disk_limit_bytes, (uint64_t)limit);
}

static void set_limits(const struct container *c, mesos_v1_ResourceStatistics *out)
{
	struct resources r = { 0 };
	struct err e = { 0 };
	int64_t cpus = 0, mem = 0;
	const struct executor *x = executor_of(c);
	bool command = task_of_container(c) && !c->info->executor;
	if (x) {
		executor_limits(x, &cpus, &mem);
	} else if (resources_from_v1(&r, c->info->resources, c->info->resources_count, &e) == 0) {
		cpus = r.cpus_milli + (command ? EXECUTOR_CPUS_MILLI : 0);
		mem = r.mem_milli * MIB / 1000 + (command ? EXECUTOR_MEM_BYTES : 0);
	}
	resources_fini(&r);
	SET(cpus_limit, (double)cpus / 1000.0);
	SET(cpus_soft_limit, out->cpus_limit);
	SET(mem_soft_limit_bytes, (uint64_t)mem);
}

/*
 * Add up a line of /proc/net/dev: eight receive and eight transmit columns (bytes, packets, errors,
 * dropped, …).
 */
static void add_interface(struct str columns, uint64_t sums[16])
{
	for (size_t i = 0; i < 16; i++) {
		uint64_t n;
		columns = str_trim(columns);
		if (str_u64(str_cut(&columns, ' '), &n))
			sums[i] += n;
		if (!columns.p)
			return;
	}
}

/* The inode of the agent's network namespace, which never changes. 0: unknown. */
static ino_t host_network(void)
{
	static ino_t inode;
	struct stat st;
	if (inode == 0 && stat("/proc/self/ns/net", &st) == 0)
		inode = st.st_ino;
	return inode;
}

/* Sum all interfaces except lo. Containers on the host network get no statistics. */
static void set_network(const struct container *c, mesos_v1_ResourceStatistics *out)
{
	AUTO_FREE char *text = NULL;
	char path[64];
	struct stat own;
	uint64_t sums[16] = { 0 };
	(void)snprintf(path, sizeof(path), "/proc/%d/ns/net", (int)c->first_pid);
	if (c->first_pid <= 0 || stat(path, &own) != 0 || host_network() == 0 || own.st_ino == host_network())
		return;
	(void)snprintf(path, sizeof(path), "/proc/%d/net/dev", (int)c->first_pid);
	if (file_read(path, &text, NULL) != 0)
		return;
	for (struct str rest = str_of(text); rest.p;) {
		struct str line = str_cut(&rest, '\n'), name = str_trim(str_cut(&line, ':'));
		if (line.p && !str_eq(name, STR("lo")))
			add_interface(line, sums);
	}
	SET(net_rx_bytes, sums[0]);
	SET(net_rx_packets, sums[1]);
	SET(net_rx_errors, sums[2]);
	SET(net_rx_dropped, sums[3]);
	SET(net_tx_bytes, sums[8]);
	SET(net_tx_packets, sums[9]);
	SET(net_tx_errors, sums[10]);
	SET(net_tx_dropped, sums[11]);
}

static void set_pressure(struct pressure p, mesos_v1_ResourceStatistics *out)
{
	if (p.cpu_secs >= 0)
		SET(cpus_pressure_time_secs, p.cpu_secs);
	if (p.memory_secs >= 0)
		SET(mem_pressure_time_secs, p.memory_secs);
	if (p.io_secs >= 0)
		SET(io_pressure_time_secs, p.io_secs);
}

void inventory_statistics(struct container *c, mesos_v1_ResourceStatistics *out)
{
	const struct agent *a = c->agent;
	AUTO_FREE char *cgroup = container_cgroup(a, c->id);
	*out = (mesos_v1_ResourceStatistics){ .timestamp = (double)loop_unix_us(a->node.loop) / 1e6 };
	set_limits(c, out);
	set_disk(c, out);
	set_network(c, out);
	if (!cgroup)
		return;
	sample_refresh(&c->sample, &a->cgroups, cgroup, loop_now_us(a->node.loop));
	const struct cgroup_usage u = c->sample.usage;
	SET(cpus_user_time_secs, u.user_secs);
	SET(cpus_system_time_secs, u.system_secs);
	SET(cpus_nr_periods, (uint32_t)u.periods);
	SET(cpus_nr_throttled, (uint32_t)u.throttled);
	SET(cpus_throttled_time_secs, u.throttled_secs);
	SET(mem_total_bytes, (uint64_t)u.mem_bytes);
	SET(mem_limit_bytes, (uint64_t)u.mem_limit_bytes);
	SET(mem_rss_bytes, (uint64_t)u.rss_bytes);
	SET(mem_anon_bytes, (uint64_t)u.rss_bytes);
	SET(mem_cache_bytes, (uint64_t)u.cache_bytes);
	SET(mem_file_bytes, (uint64_t)u.cache_bytes);
	SET(mem_mapped_file_bytes, (uint64_t)u.mapped_bytes);
	set_pressure(c->sample.pressure, out);
	SET(processes, (uint32_t)u.processes);
	SET(threads, (uint32_t)u.threads);
}
