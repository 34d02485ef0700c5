/* SPDX-License-Identifier: Apache-2.0 */
/*
 * /state, /containers and /monitor/statistics in Mesos' v0 format. Field names and presence follow
 * Mesos 1.9's agent (src/slave/http.cpp, src/common/http.cpp).
 */
#include "roles/agent/api/http_int.h"

#include "roles/agent/executors.h"
#include "roles/agent/api/inventory.h"
#include "roles/agent/nested/group.h"
#include "roles/agent/operations.h"
#include "roles/agent/rights.h"
#include "roles/agent/statsd.h"
#include "roles/agent/volume_report.h"
#include "roles/mesos/file_info.h"
#include "roles/mesos/task.h"
#include "roles/mesos/v0_json.h"
#include "roles/node/access/access.h"

/* ---- resources ---- */

struct resource_sum {
	mesos_v1_Resource *rows;
	size_t count;
};

static void add_rows(struct resource_sum *out, const mesos_v1_Resource *rows, size_t count)
{
	for (size_t i = 0; i < count; i++)
		out->rows[out->count++] = rows[i];
}

/* Collect the resources of live tasks and custom executors. */
static struct resource_sum allocated(const struct agent *ag, struct arena *a)
{
	struct resource_sum out = { NULL, 0 };
	size_t max = 0;
	list_each(&ag->tasks, it)
		max += list_entry(it, struct task, link)->info->resources_count;
	map_each(&ag->executors, row)
		max += ((const struct executor *)row->value)->info->resources_count;
	out.rows = arena_array(a, mesos_v1_Resource, max + 1);
	list_each(&ag->tasks, it) {
		const struct task *t = list_entry(it, struct task, link);
		if (!t->terminal)
			add_rows(&out, t->info->resources, t->info->resources_count);
	}
	map_each(&ag->executors, row) {
		const struct executor *x = row->value;
		add_rows(&out, x->info->resources, x->info->resources_count);
	}
	return out;
}

static void write_all_resources(struct jw *w, const struct agent *ag)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	pb_size_t count;
	const mesos_v1_Resource *all = operations_resources(ag, &a, &count);
	struct resource_sum used = allocated(ag, &a);
	v0_resources(w, "resources", all, count);
	v0_reserved(w, "reserved_resources", all, count, false);
	v0_unreserved(w, "unreserved_resources", all, count, false);
	v0_reserved(w, "reserved_resources_full", all, count, true);
	v0_unreserved(w, "unreserved_resources_full", all, count, true);
	v0_reserved(w, "reserved_resources_allocated", used.rows, used.count, false);
	v0_unreserved(w, "unreserved_resources_allocated", used.rows, used.count, false);
	jw_arr(w, "resource_providers");
	jw_end(w);
}

/* ---- frameworks, executors, tasks ---- */

/* Write the role that the first resource is allocated to. */
static void write_role(struct jw *w, const mesos_v1_Resource *rows, size_t count)
{
	if (count > 0 && rows[0].allocation_info && rows[0].allocation_info->role)
		jw_str(w, "role", rows[0].allocation_info->role);
}

static void write_task(struct jw *w, const struct agent *a, const struct inv_framework *f, const struct inv_executor *x,
		       const struct inv_task *t)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	const mesos_v1_TaskInfo *info = t->info;
	pb_size_t count;
	const mesos_v1_TaskStatus *statuses = task_statuses(&arena, t->history, t->latest, &count);
	bool queued = t->stage == INV_QUEUED;
	jw_obj(w, NULL);
	jw_str(w, "id", info->task_id->value);
	jw_str(w, "name", info->name);
	jw_str(w, "framework_id", f->id);
	jw_str(w, "executor_id", x->info.executor_id->value);
	jw_str(w, "slave_id", a->info.id ? a->info.id->value : "");
	jw_str(w, "state", task_state_name(t->state));
	v0_resources(w, "resources", info->resources, info->resources_count);
	write_role(w, info->resources, info->resources_count);
	if (queued)
		v0_message(w, "command", &mesos_v1_CommandInfo_json, info->command);
	v0_statuses(w, statuses, count);
	jw_str(w, "user", info->command && info->command->user ? info->command->user : f->info->user);
	if (info->labels)
		v0_labels(w, "labels", info->labels);
	v0_message(w, "discovery", &mesos_v1_DiscoveryInfo_json, info->discovery);
	v0_message(w, "container", &mesos_v1_ContainerInfo_json, info->container);
	v0_message(w, "health_check", &mesos_v1_HealthCheck_json, info->health_check);
	jw_end(w);
}

static void write_tasks(struct jw *w, const char *key, const struct agent *a, const struct inv_framework *f, const struct inv_executor *x,
			enum inv_stage from, enum inv_stage to)
{
	jw_arr(w, key);
	for (size_t i = 0; i < x->task_count; i++)
		if (x->tasks[i].stage >= from && x->tasks[i].stage <= to)
			write_task(w, a, f, x, &x->tasks[i]);
	jw_end(w);
}

/* Collect the resources of an executor and its tasks. A command executor has just its task's. */
static struct resource_sum held(struct arena *a, const struct inv_executor *x)
{
	size_t max = x->info.resources_count;
	for (size_t i = 0; i < x->task_count; i++)
		max += x->tasks[i].info->resources_count;
	struct resource_sum out = { arena_array(a, mesos_v1_Resource, max), 0 };
	add_rows(&out, x->info.resources, x->info.resources_count);
	for (size_t i = 0; x->own && i < x->task_count; i++)
		if (x->tasks[i].stage < INV_TERMINATED)
			add_rows(&out, x->tasks[i].info->resources, x->tasks[i].info->resources_count);
	return out;
}

/* A task stays in "tasks" until its terminal update is acknowledged. */
static void write_executor(struct jw *w, const struct agent *a, const struct inv_framework *f, const struct inv_executor *x)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	const mesos_v1_ExecutorInfo *info = &x->info;
	struct resource_sum all = held(&arena, x);
	jw_obj(w, NULL);
	jw_str(w, "id", info->executor_id->value);
	jw_str(w, "name", info->name ? info->name : "");
	jw_str(w, "source", info->source ? info->source : "");
	jw_str(w, "container", x->container_id);
	jw_str(w, "directory", x->sandbox);
	v0_resources(w, "resources", all.rows, all.count);
	write_role(w, all.rows, all.count);
	if (info->labels)
		v0_labels(w, "labels", info->labels);
	if (x->own)
		jw_str(w, "type", executor_is_default(info) ? "DEFAULT" : "CUSTOM");
	write_tasks(w, "tasks", a, f, x, INV_LAUNCHED, INV_TERMINATED);
	write_tasks(w, "queued_tasks", a, f, x, INV_QUEUED, INV_QUEUED);
	write_tasks(w, "completed_tasks", a, f, x, INV_COMPLETED, INV_COMPLETED);
	jw_end(w);
}

static void write_executors(struct jw *w, const char *key, const struct agent *a, const struct inv_framework *f, bool completed)
{
	jw_arr(w, key);
	for (size_t i = 0; i < f->executor_count; i++)
		if (f->executors[i]->completed == completed)
			write_executor(w, a, f, f->executors[i]);
	jw_end(w);
}

static void write_framework(struct jw *w, const struct agent *a, const struct inv_framework *f)
{
	const mesos_v1_FrameworkInfo *info = f->info;
	jw_obj(w, NULL);
	jw_str(w, "id", f->id);
	jw_str(w, "name", info->name);
	jw_str(w, "user", info->user);
	jw_num(w, "failover_timeout", info->failover_timeout);
	jw_bool(w, "checkpoint", info->checkpoint);
	jw_str(w, "hostname", info->hostname ? info->hostname : "");
	if (info->principal)
		jw_str(w, "principal", info->principal);
	if (info->roles_count > 0) {
		jw_arr(w, "roles");
		for (size_t i = 0; i < info->roles_count; i++)
			jw_str(w, NULL, info->roles[i]);
		jw_end(w);
	} else {
		jw_str(w, "role", info->role ? info->role : "*");
	}
	write_executors(w, "executors", a, f, false);
	write_executors(w, "completed_executors", a, f, true);
	jw_end(w);
}

static void write_frameworks(struct jw *w, const char *key, const struct agent *a, const struct inventory *inv, bool completed)
{
	jw_arr(w, key);
	for (size_t i = 0; i < inv->framework_count; i++)
		if (inv->frameworks[i].completed == completed)
			write_framework(w, a, &inv->frameworks[i]);
	jw_end(w);
}

void state_get(struct http_req *r)
{
	struct agent *a = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	const struct inventory *inv = inventory_for(r);
	AUTO_FREE char *pid = xasprintf("slave(1)@%s:%u", a->node.ip, a->config.port);
	AUTO_FREE char *log = file_own_log_path();
	const dcos_Leader *leader = leader_facts(a->leader);
	jw_obj(&w, NULL);
	version_write(&w);
	jw_num(&w, "start_time", (double)a->node.started_unix_us / 1e6);
	jw_str(&w, "id", a->info.id ? a->info.id->value : "");
	jw_str(&w, "pid", pid);
	jw_str(&w, "hostname", a->node.hostname);
	jw_arr(&w, "capabilities");
	for (size_t i = 0; i < agent_capability_count; i++)
		jw_str(&w, NULL, mesos_v1_AgentInfo_Capability_Type_name(agent_capabilities[i]));
	jw_end(&w);
	v0_message(&w, "domain", &mesos_v1_DomainInfo_json, a->info.domain);
	write_all_resources(&w, a);
	v0_attributes(&w, &a->info);
	if (leader && leader->hostname)
		jw_str(&w, "master_hostname", leader->hostname);
	if (log)
		jw_str(&w, "external_log_file", log);
	if (rights_see_flags(r))
		http_write_flags(&w, a);
	write_frameworks(&w, "frameworks", a, inv, false);
	write_frameworks(&w, "completed_frameworks", a, inv, true);
	jw_end(&w);
	jsonp_reply(r, &out);
}

/* ---- /containers, /monitor/statistics ---- */

static void write_container(struct jw *w, const struct inv_framework *f, const struct inv_executor *x, bool status,
			    bool names)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_ResourceStatistics s;
	inventory_statistics(x->container, &s);
	jw_obj(w, NULL);
	if (status)
		jw_str(w, "container_id", x->container_id);
	jw_str(w, "executor_id", x->info.executor_id->value);
	jw_str(w, "executor_name", x->info.name ? x->info.name : "");
	jw_str(w, "framework_id", f->id);
	jw_str(w, "source", x->info.source ? x->info.source : "");
	if (status)
		v0_message(w, "status", &mesos_v1_ContainerStatus_json, container_status(&arena, x->container->agent, x->container_id));
	if (names) {
		statsd_write_names(w, x->container, !x->own);
		jw_int(w, "volume_bytes", volume_report_bytes_of(x->container->agent, x->container->info));
	}
	if (names && x->container->sample.oom_kills > 0) {
		jw_int(w, "oom_kills", x->container->sample.oom_kills);
		jw_int(w, "mem_max_bytes", x->container->sample.usage.mem_max_bytes);
	}
	if (x->container->sample.usage.shared_bytes > 0)     /* Mesos' statistics count it as cache */
		jw_int(w, "mem_shared_bytes", x->container->sample.usage.shared_bytes);
	v0_message(w, "statistics", &mesos_v1_ResourceStatistics_json, &s);
	jw_end(w);
}

struct container_filter {
	struct str container, framework, executor;
};

static bool asked_for(struct str wanted, const char *is) { return !wanted.p || str_eq_c(wanted, is); }

static void write_containers(struct http_req *r, const struct container_filter *only, bool status)
{
	struct agent *a = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	const struct inventory *inv = inventory_take(a, &r->arena);
	bool all = access_sees_task(a->door, r, "agent:read", NULL);
	bool names = all && http_query_bool(r, "names", false);          /* for the log role */
	jw_arr(&w, NULL);
	for (size_t i = 0; i < inv->framework_count; i++) {
		const struct inv_framework *f = &inv->frameworks[i];
		for (size_t k = 0; k < f->executor_count; k++) {
			const struct inv_executor *x = f->executors[k];
			if (x->container && x->container->phase == CONTAINER_LAUNCHED &&
			    asked_for(only->container, x->container_id) && asked_for(only->framework, f->id) &&
			    asked_for(only->executor, x->info.executor_id->value) &&
			    rights_see_action(r, ACTION_VIEW_CONTAINER, task_command_user(f->info, x->info.command)) &&
			    (all || access_sees_task(a->door, r, "task:metrics", x->info.executor_id->value)))
				write_container(&w, f, x, status, names);
		}
	}
	jw_end(&w);
	jsonp_reply(r, &out);
}

void state_get_containers(struct http_req *r)
{
	const struct container_filter only = { http_query(r, "container_id"), http_query(r, "framework_id"), http_query(r, "executor_id") };
	if (!rights_permit_action(r, ACTION_GET_ENDPOINT, "/containers"))
		return;
	if (only.executor.p && !only.framework.p)
		http_reply_text(r, 400, "Expecting 'framework_id' to be present with 'executor_id'");
	else
		write_containers(r, &only, true);
}

void state_get_statistics(struct http_req *r)
{
	if (rights_permit_action(r, ACTION_GET_ENDPOINT, "/monitor/statistics"))
		write_containers(r, &(struct container_filter){ .container.p = NULL }, false);
}

/* ---- /containerizer/debug ---- */

/* Return the operation that the container is waiting for, or NULL. */
static const char *pending(const struct container *c)
{
	return c->image_job ? "unpack the image"
	     : c->fetch ? "fetch URIs"
	     : c->phase == CONTAINER_STARTING ? "start the executor"
	     : c->phase == CONTAINER_DESTROYING ? "end what is left"
					    : NULL;
}

void state_get_pending(struct http_req *r)
{
	struct agent *a = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!rights_permit_action(r, ACTION_GET_ENDPOINT, "/containerizer/debug"))
		return;
	jw_obj(&w, NULL);
	jw_arr(&w, "pending");
	map_each(&a->by_container, row) {
		const struct container *c = row->value;
		if (!pending(c))
			continue;
		jw_obj(&w, NULL);
		jw_str(&w, "operation", pending(c));
		jw_obj(&w, "args");
		jw_str(&w, "containerId", c->id);
		jw_end(&w);
		jw_end(&w);
	}
	jw_end(&w);
	jw_end(&w);
	jsonp_reply(r, &out);
}
