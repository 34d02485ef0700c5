/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The agent's operator API, POST /api/v1, in JSON or protobuf. A table lists each call with its
 * required field and handler. Status codes, check order and messages follow Mesos
 * (src/slave/http.cpp, validation.cpp).
 */
#include "gen/version.h"
#include "proto/mesos_agent.pb.h"
#include "roles/agent/api/files.h"
#include "roles/agent/operations.h"
#include "roles/agent/api/http_int.h"
#include "roles/agent/image_gc.h"
#include "roles/agent/api/inventory.h"
#include "roles/agent/rights.h"
#include "roles/runtime/container/ids.h"
#include "roles/agent/nested/nested.h"
#include "roles/mesos/task.h"
#include "roles/mesos/v1_call.h"
#include "roles/mesos/v1_shapes.h"

/* A call being answered. */
struct agent_call {
	struct http_req *r;
	struct agent *agent;
	struct arena *arena;                 /* the request's */
	const mesos_v1_agent_Call *msg;
};

static void reply(struct agent_call *c, mesos_v1_agent_Response_Type type, mesos_v1_agent_Response *response)
{
	response->has_type = true;
	response->type = type;
	v1_reply(c->r, V1_MESSAGE(mesos_v1_agent_Response), response);
}

#define REPLY(c, TYPE, field, value) reply(c, mesos_v1_agent_Response_Type_##TYPE, &(mesos_v1_agent_Response){ .field = (value) })

/* ---- about this process ---- */

static void get_health(struct agent_call *c)
{
	mesos_v1_agent_Response_GetHealth health = { true };
	REPLY(c, GET_HEALTH, get_health, &health);
}

static void get_flags(struct agent_call *c)
{
	mesos_v1_agent_Response_GetFlags flags = { 0 };
	flags.flags_count = (pb_size_t)http_flags(c->agent, c->arena, &flags.flags);
	REPLY(c, GET_FLAGS, get_flags, &flags);
}

static void get_version(struct agent_call *c)
{
	mesos_v1_VersionInfo info = { .version = MESOS_VERSION, .build_user = "dcos-node " DCOS_NODE_VERSION };
	mesos_v1_agent_Response_GetVersion version = { &info };
	REPLY(c, GET_VERSION, get_version, &version);
}

static void get_metrics(struct agent_call *c)
{
	mesos_v1_agent_Response_GetMetrics metrics = { 0 };
	metrics.metrics = v1_metrics(&c->agent->node.metrics, c->arena, &metrics.metrics_count);
	REPLY(c, GET_METRICS, get_metrics, &metrics);
}

static void get_logging_level(struct agent_call *c)
{
	mesos_v1_agent_Response_GetLoggingLevel level = { c->agent->log.level };
	REPLY(c, GET_LOGGING_LEVEL, get_logging_level, &level);
}

static void set_logging_level(struct agent_call *c)
{
	const mesos_v1_agent_Call_SetLoggingLevel *what = c->msg->set_logging_level;
	struct err e = { 0 };
	if (log_toggle_set(&c->agent->log, c->r->loop, what->level, what->duration->nanoseconds / 1000, &e) != 0)
		http_reply_text(c->r, 400, "%s", e.text);
	else
		http_reply(c->r, 200, NULL, STR(""));
}

static void get_agent(struct agent_call *c)
{
	mesos_v1_AgentInfo info = c->agent->info;
	mesos_v1_agent_Response_GetAgent agent = { .agent_info = &info };
	info.resources = operations_resources(c->agent, c->arena, &info.resources_count);
	REPLY(c, GET_AGENT, get_agent, &agent);
}

/* There are no resource providers: disks are the agent's own resources. */
static void get_resource_providers(struct agent_call *c)
{
	mesos_v1_agent_Response_GetResourceProviders none = { 0 };
	REPLY(c, GET_RESOURCE_PROVIDERS, get_resource_providers, &none);
}

/* ---- files ---- */

static void list_files(struct agent_call *c)
{
	struct str path = str_of(c->msg->list_files->path);
	struct stat st;
	mesos_v1_agent_Response_ListFiles files = { 0 };
	AUTO_FD int fd = files_open_or_reply(c->r, path, &st);
	if (fd < 0)
		return;
	files.file_infos_count = (pb_size_t)files_entries(c->arena, fd, path, &st, &files.file_infos);
	REPLY(c, LIST_FILES, list_files, &files);
}

static void read_file(struct agent_call *c)
{
	const mesos_v1_agent_Call_ReadFile *what = c->msg->read_file;
	struct str path = str_of(what->path), data;
	int64_t offset = (int64_t)MIN(what->offset, (uint64_t)INT64_MAX);
	int64_t length = what->has_length ? (int64_t)MIN(what->length, (uint64_t)INT64_MAX) : -1;
	struct stat st;
	AUTO_FD int fd = files_open_or_reply(c->r, path, &st);
	if (fd < 0)
		return;
	if (!S_ISREG(st.st_mode)) {
		http_reply_text(c->r, 400, "Cannot read a directory.\n");
		return;
	}
	if (!file_piece(c->r, fd, path, st.st_size, offset, length, &data))
		return;
	mesos_v1_agent_Response_ReadFile file = { .size = (uint64_t)st.st_size, .data = pb_bytes_put(c->arena, data) };
	REPLY(c, READ_FILE, read_file, &file);
}

/* ---- frameworks, executors, tasks, containers ---- */

typedef void executor_fn(struct agent_call *c, const struct inv_framework *f, const struct inv_executor *x, void *arg);

static size_t each_executor(struct agent_call *c, const struct inventory *inv, executor_fn *fn, void *arg)
{
	size_t count = 0;
	for (size_t i = 0; i < inv->framework_count; i++)
		for (size_t k = 0; k < inv->frameworks[i].executor_count; k++, count++)
			if (fn)
				fn(c, &inv->frameworks[i], inv->frameworks[i].executors[k], arg);
	return count;
}

static void add_tasks(struct agent_call *c, const struct inv_framework *f, const struct inv_executor *x, void *arg)
{
	mesos_v1_agent_Response_GetTasks *out = arg;
	for (size_t i = 0; i < x->task_count; i++) {
		const struct inv_task *t = &x->tasks[i];
		mesos_v1_Task *at = t->stage == INV_QUEUED ? &out->queued_tasks[out->queued_tasks_count++]
				  : t->stage == INV_LAUNCHED ? &out->launched_tasks[out->launched_tasks_count++]
				  : t->stage == INV_TERMINATED ? &out->terminated_tasks[out->terminated_tasks_count++]
							       : &out->completed_tasks[out->completed_tasks_count++];
		inventory_task(c->arena, c->agent, f, x, t, at);
	}
}

static mesos_v1_agent_Response_GetTasks *tasks_of(struct agent_call *c, const struct inventory *inv)
{
	mesos_v1_agent_Response_GetTasks *out = arena_new(c->arena, mesos_v1_agent_Response_GetTasks);
	size_t max = map_count(&c->agent->by_key) + 1;
	out->queued_tasks = arena_array(c->arena, mesos_v1_Task, max);
	out->launched_tasks = arena_array(c->arena, mesos_v1_Task, max);
	out->terminated_tasks = arena_array(c->arena, mesos_v1_Task, max);
	out->completed_tasks = arena_array(c->arena, mesos_v1_Task, c->agent->completed_count + 1);
	(void)each_executor(c, inv, add_tasks, out);
	return out;
}

static void add_executor(struct agent_call *c UNUSED, const struct inv_framework *f UNUSED, const struct inv_executor *x, void *arg)
{
	mesos_v1_agent_Response_GetExecutors *out = arg;
	mesos_v1_agent_Response_GetExecutors_Executor *at =
		x->completed ? &out->completed_executors[out->completed_executors_count++] : &out->executors[out->executors_count++];
	at->executor_info = (mesos_v1_ExecutorInfo *)&x->info;
}

static mesos_v1_agent_Response_GetExecutors *executors_of(struct agent_call *c, const struct inventory *inv)
{
	mesos_v1_agent_Response_GetExecutors *out = arena_new(c->arena, mesos_v1_agent_Response_GetExecutors);
	size_t max = each_executor(c, inv, NULL, NULL) + 1;
	out->executors = arena_array(c->arena, mesos_v1_agent_Response_GetExecutors_Executor, max);
	out->completed_executors = arena_array(c->arena, mesos_v1_agent_Response_GetExecutors_Executor, max);
	(void)each_executor(c, inv, add_executor, out);
	return out;
}

static mesos_v1_agent_Response_GetFrameworks *frameworks_of(struct agent_call *c, const struct inventory *inv)
{
	mesos_v1_agent_Response_GetFrameworks *out = arena_new(c->arena, mesos_v1_agent_Response_GetFrameworks);
	out->frameworks = arena_array(c->arena, mesos_v1_agent_Response_GetFrameworks_Framework, inv->framework_count + 1);
	out->completed_frameworks = arena_array(c->arena, mesos_v1_agent_Response_GetFrameworks_Framework, inv->framework_count + 1);
	for (size_t i = 0; i < inv->framework_count; i++) {
		const struct inv_framework *f = &inv->frameworks[i];
		mesos_v1_agent_Response_GetFrameworks_Framework *at =
			f->completed ? &out->completed_frameworks[out->completed_frameworks_count++] : &out->frameworks[out->frameworks_count++];
		at->framework_info = (mesos_v1_FrameworkInfo *)f->info;
	}
	return out;
}

static void get_tasks(struct agent_call *c) { REPLY(c, GET_TASKS, get_tasks, tasks_of(c, inventory_for(c->r))); }
static void get_executors(struct agent_call *c) { REPLY(c, GET_EXECUTORS, get_executors, executors_of(c, inventory_for(c->r))); }
static void get_frameworks(struct agent_call *c) { REPLY(c, GET_FRAMEWORKS, get_frameworks, frameworks_of(c, inventory_for(c->r))); }

static void get_state(struct agent_call *c)
{
	const struct inventory *inv = inventory_for(c->r);
	mesos_v1_agent_Response_GetState state = { tasks_of(c, inv), executors_of(c, inv), frameworks_of(c, inv) };
	REPLY(c, GET_STATE, get_state, &state);
}

static void add_container(struct agent_call *c, const struct inv_framework *f, const struct inv_executor *x, void *arg)
{
	mesos_v1_agent_Response_GetContainers *out = arg;
	if (!x->container || x->container->phase != CONTAINER_LAUNCHED ||
	    !rights_see_action(c->r, ACTION_VIEW_CONTAINER, task_command_user(f->info, x->info.command)))
		return;
	mesos_v1_agent_Response_GetContainers_Container *at = &out->containers[out->containers_count++];
	at->framework_id = f->info->id;
	at->executor_id = x->info.executor_id;
	at->executor_name = x->info.name;
	at->container_status = container_status(c->arena, c->agent, x->container_id);
	at->container_id = at->container_status->container_id;
	at->resource_statistics = arena_new(c->arena, mesos_v1_ResourceStatistics);
	inventory_statistics(x->container, at->resource_statistics);
}

/* Add the nested and standalone containers launched through this API. */
static void add_launched(struct agent_call *c, mesos_v1_agent_Response_GetContainers *out)
{
	const mesos_v1_agent_Call_GetContainers *what = c->msg->get_containers;
	map_each(&c->agent->by_container, row) {
		struct container *one = row->value;
		bool inner = container_id_parent(one->id) > 0;
		bool wanted = what && (inner ? what->show_nested : what->show_standalone && nested_of(one));
		if (!wanted || one->phase != CONTAINER_LAUNCHED)
			continue;
		if (inner ? !rights_see_action(c->r, ACTION_VIEW_CONTAINER, task_user(one->framework, one->info))
			  : !rights_see_action(c->r, ACTION_VIEW_STANDALONE, NULL))
			continue;
		mesos_v1_agent_Response_GetContainers_Container *at = &out->containers[out->containers_count++];
		at->container_status = container_status(c->arena, c->agent, one->id);
		at->container_id = at->container_status->container_id;
		at->resource_statistics = arena_new(c->arena, mesos_v1_ResourceStatistics);
		inventory_statistics(one, at->resource_statistics);
	}
}

static void get_containers(struct agent_call *c)
{
	mesos_v1_agent_Response_GetContainers out = { 0 };
	out.containers = arena_array(c->arena, mesos_v1_agent_Response_GetContainers_Container, map_count(&c->agent->by_container) + 1);
	(void)each_executor(c, inventory_take(c->agent, c->arena), add_container, &out);
	add_launched(c, &out);
	REPLY(c, GET_CONTAINERS, get_containers, &out);
}

/* List the operations that are applied but not acknowledged. */
static void get_operations(struct agent_call *c)
{
	dcos_AgentRegister known = { 0 };
	operations_fill(c->agent, c->arena, &known);
	mesos_v1_agent_Response_GetOperations out = { .operations_count = known.operations_count, .operations = known.operations };
	REPLY(c, GET_OPERATIONS, get_operations, &out);
}

/* ---- the table ---- */

static void containers(struct agent_call *c) { nested_call(c->r, c->msg); }
static void refuse_providers(struct agent_call *c) { http_reply_text(c->r, 501, "This agent has no resource providers"); }

static void prune_images(struct agent_call *c)
{
	const mesos_v1_agent_Call_PruneImages *what = c->msg->prune_images;
	image_gc_prune(c->agent->image_gc, c->r, what ? what->excluded_images : NULL, what ? what->excluded_images_count : 0);
}

#define AT(field) offsetof(mesos_v1_agent_Call, field)
#define CALL(TYPE, fn)             { mesos_v1_agent_Call_Type_##TYPE, fn, 0, NULL }
#define NEEDS(TYPE, field, fn)     { mesos_v1_agent_Call_Type_##TYPE, fn, AT(field), #field }
static const struct {
	mesos_v1_agent_Call_Type type;
	void (*fn)(struct agent_call *c);
	size_t member;                       /* offset of the required field */
	const char *name;                    /* NULL: none */
} calls[] = {
	CALL(GET_HEALTH, get_health),
	CALL(GET_FLAGS, get_flags),
	CALL(GET_VERSION, get_version),
	NEEDS(GET_METRICS, get_metrics, get_metrics),
	CALL(GET_LOGGING_LEVEL, get_logging_level),
	NEEDS(SET_LOGGING_LEVEL, set_logging_level, set_logging_level),
	NEEDS(LIST_FILES, list_files, list_files),
	NEEDS(READ_FILE, read_file, read_file),
	CALL(GET_STATE, get_state),
	CALL(GET_CONTAINERS, get_containers),
	CALL(GET_FRAMEWORKS, get_frameworks),
	CALL(GET_EXECUTORS, get_executors),
	CALL(GET_OPERATIONS, get_operations),
	CALL(GET_TASKS, get_tasks),
	CALL(GET_AGENT, get_agent),
	CALL(GET_RESOURCE_PROVIDERS, get_resource_providers),
	NEEDS(LAUNCH_NESTED_CONTAINER, launch_nested_container, containers),
	NEEDS(WAIT_NESTED_CONTAINER, wait_nested_container, containers),
	NEEDS(KILL_NESTED_CONTAINER, kill_nested_container, containers),
	NEEDS(REMOVE_NESTED_CONTAINER, remove_nested_container, containers),
	NEEDS(LAUNCH_NESTED_CONTAINER_SESSION, launch_nested_container_session, containers),
	NEEDS(ATTACH_CONTAINER_INPUT, attach_container_input, containers),
	NEEDS(ATTACH_CONTAINER_OUTPUT, attach_container_output, containers),
	NEEDS(LAUNCH_CONTAINER, launch_container, containers),
	NEEDS(WAIT_CONTAINER, wait_container, containers),
	NEEDS(KILL_CONTAINER, kill_container, containers),
	NEEDS(REMOVE_CONTAINER, remove_container, containers),
	NEEDS(ADD_RESOURCE_PROVIDER_CONFIG, add_resource_provider_config, refuse_providers),
	NEEDS(UPDATE_RESOURCE_PROVIDER_CONFIG, update_resource_provider_config, refuse_providers),
	NEEDS(REMOVE_RESOURCE_PROVIDER_CONFIG, remove_resource_provider_config, refuse_providers),
	NEEDS(MARK_RESOURCE_PROVIDER_GONE, mark_resource_provider_gone, refuse_providers),
	CALL(PRUNE_IMAGES, prune_images),
};

void operator_call(struct http_req *r)
{
	mesos_v1_agent_Call msg;
	struct agent_call c = { r, r->arg, &r->arena, &msg };
	if (!v1_read(r, V1_MESSAGE(mesos_v1_agent_Call), &msg))
		return;
	if (!msg.has_type) {
		http_reply_text(r, 400, "Failed to validate agent::Call: Expecting 'type' to be present");
		return;
	}
	for (size_t i = 0; i < ARRAY_LEN(calls); i++) {
		if (calls[i].type != msg.type)
			continue;
		if (calls[i].name && !v1_member(&msg, calls[i].member))
			http_reply_text(r, 400, "Failed to validate agent::Call: Expecting '%s' to be present", calls[i].name);
		else if (rights_permit_call(r, &msg))
			calls[i].fn(&c);
		return;
	}
	http_reply_text(r, 501, "Unknown call type");
}
