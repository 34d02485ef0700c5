/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/scheduler/pod_launch.h"

#include <ctype.h>
#include <math.h>

#include "net/json.h"
#include "roles/master/marathon/scheduler/task.h"
#include "roles/master/marathon/scheduler/task_ports.h"

struct builder {
	struct arena *arena;
	const struct spec *spec;
	const struct instance *in;
	struct taken *taken;
	yyjson_val *app, *pod;     /* the stored definition and its `pod` member */
};

/* ---- resources ---- */

struct share { mesos_v1_Resource *rows; size_t count; };

/* Copies `t`, because hand_out reduces its scalars and the offer's other operations need them. */
static struct taken *copy_of(struct arena *a, const struct taken *t)
{
	struct taken *out = arena_new(a, struct taken);
	*out = *t;
	out->resources = arena_array(a, mesos_v1_Resource, t->resource_count + 1);
	for (size_t i = 0; i < t->resource_count; i++) {
		mesos_v1_Resource *r = &out->resources[i];
		*r = t->resources[i];
		r->scalar = r->scalar ? arena_new(a, mesos_v1_Value_Scalar) : NULL;
		if (r->scalar)
			*r->scalar = *t->resources[i].scalar;
	}
	return out;
}

static struct share share_new(const struct builder *b)
{
	return (struct share){ .rows = arena_array(b->arena, mesos_v1_Resource, b->taken->resource_count + 1) };
}

/* Moves `milli` of a scalar to a share, which gets at most one row per taken row. */
static void hand_out(const struct builder *b, const char *name, int64_t milli, struct share *to)
{
	for (size_t i = 0; i < b->taken->resource_count && milli > 0; i++) {
		mesos_v1_Resource *from = &b->taken->resources[i];
		int64_t left = from->scalar && !from->disk && strcmp(from->name, name) == 0 ? llround(from->scalar->value * 1000) : 0;
		int64_t part = MIN(left, milli);
		if (part <= 0)
			continue;
		mesos_v1_Resource *row = &to->rows[to->count++];
		*row = *from;
		row->scalar = arena_new(b->arena, mesos_v1_Value_Scalar);
		row->scalar->value = (double)part / 1000;
		from->scalar->value = (double)(left - part) / 1000;
		milli -= part;
	}
}

static bool has_port(const mesos_v1_Resource *r, uint32_t port)
{
	for (size_t i = 0; r->ranges && i < r->ranges->range_count; i++)
		if (port >= r->ranges->range[i].begin && port <= r->ranges->range[i].end)
			return true;
	return false;
}

static void hand_out_ports(const struct builder *b, const uint32_t *ports, size_t count, struct share *to)
{
	for (size_t i = 0; i < b->taken->resource_count; i++) {
		const mesos_v1_Resource *from = &b->taken->resources[i];
		mesos_v1_Value_Ranges *ranges = arena_new(b->arena, mesos_v1_Value_Ranges);
		ranges->range = arena_array(b->arena, mesos_v1_Value_Range, count + 1);
		for (size_t k = 0; k < count; k++)
			if (has_port(from, ports[k]))
				ranges->range[ranges->range_count++] = (mesos_v1_Value_Range){ ports[k], ports[k] };
		if (ranges->range_count == 0)
			continue;
		to->rows[to->count] = *from;
		to->rows[to->count++].ranges = ranges;
	}
}

/* ---- environment ---- */

static void env_put(const struct builder *b, mesos_v1_Environment *env, const char *name, const char *value)
{
	for (size_t i = 0; i < env->variables_count; i++)
		if (strcmp(env->variables[i].name, name) == 0)
			return;     /* the definition's value wins */
	env->variables[env->variables_count++] = (mesos_v1_Environment_Variable){
		.name = (char *)name, .value = arena_strdup(b->arena, value), .has_type = true, .type = mesos_v1_Environment_Variable_Type_VALUE,
	};
}

static const char *endpoint_key(const struct builder *b, const char *prefix, const char *name)
{
	char *key = arena_printf(b->arena, "%s%s", prefix, name);
	for (char *p = key; *p; p++)
		*p = isalnum((unsigned char)*p) ? (char)toupper((unsigned char)*p) : '_';
	return key;
}

static void env_port(const struct builder *b, mesos_v1_Environment *env, const char *prefix, const char *name, uint32_t port)
{
	if (port > 0)
		env_put(b, env, endpoint_key(b, prefix, name), arena_printf(b->arena, "%u", port));
}

/* Every container gets variables for the endpoints of all containers. */
static void env_endpoints(const struct builder *b, mesos_v1_Environment *env)
{
	yyjson_val *container, *endpoint;
	size_t i, n, k, m, port = 0;
	yyjson_arr_foreach(yyjson_obj_get(b->pod, "containers"), i, n, container) {
		yyjson_arr_foreach(yyjson_obj_get(container, "endpoints"), k, m, endpoint) {
			const char *name = json_str(endpoint, "name", "");
			uint32_t inside = task_port_inside(b->spec, b->in, port);
			env_port(b, env, "ENDPOINT_", name, inside);
			env_port(b, env, "EP_HOST_", name, port < b->in->port_count ? b->in->ports[port] : 0);
			env_port(b, env, "EP_CONTAINER_", name, b->spec->mappings ? inside : 0);
			port++;
		}
	}
}

static void env_resource(const struct builder *b, mesos_v1_Environment *env, const char *name, int64_t milli)
{
	AUTO_BUF struct buf text = BUF_INIT;
	buf_json_num(&text, (double)milli / 1000);
	env_put(b, env, arena_printf(b->arena, "MARATHON_CONTAINER_RESOURCE_%s", name), buf_cstr(&text));
}

static mesos_v1_Environment *environment(const struct builder *b, const struct spec_member *m, const mesos_v1_Environment *app)
{
	mesos_v1_Environment *env = arena_new(b->arena, mesos_v1_Environment);
	env->variables = arena_array(b->arena, mesos_v1_Environment_Variable, app->variables_count + 3 * b->in->port_count + 5);
	memcpy(env->variables, app->variables, app->variables_count * sizeof(*env->variables));
	env->variables_count = app->variables_count;
	env_put(b, env, "MARATHON_CONTAINER_ID", m->name);
	env_resource(b, env, "CPUS", m->app->cpus_milli);
	env_resource(b, env, "MEM", m->app->mem_milli);
	env_resource(b, env, "DISK", m->app->disk_milli);
	env_resource(b, env, "GPUS", m->app->gpus_milli);
	env_endpoints(b, env);
	return env;
}

/*
 * Removes the PORT that task_build has set if it is only the agent's side of a mapping. Marathon
 * sets no PORT in pods, and many images listen on it: nothing would reach them there.
 */
static void drop_mapped_port(const struct builder *b, yyjson_val *container, size_t port,
			     mesos_v1_Environment *env)
{
	if (json_at(container, "environment.PORT") || json_at(b->pod, "environment.PORT") ||
	    task_port_inside(b->spec, b->in, port) == task_port_outside(b->spec, b->in, port))
		return;
	for (size_t i = 0; i < env->variables_count; i++)
		if (strcmp(env->variables[i].name, "PORT") == 0)
			env->variables[i] = env->variables[--env->variables_count];
}

/* ---- volumes ---- */

static yyjson_val *volume_named(const struct builder *b, const char *name)
{
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(yyjson_obj_get(b->pod, "volumes"), i, n, row)
		if (cstr_eq(json_str(row, "name", ""), name))
			return row;
	return NULL;
}

/*
 * Ephemeral and persistent volumes are directories in the executor's sandbox, which all containers
 * share.
 */
static void add_volumes(const struct builder *b, yyjson_val *mounts, mesos_v1_ContainerInfo *c)
{
	yyjson_val *row;
	size_t i, n;
	c->volumes = arena_array(b->arena, mesos_v1_Volume, yyjson_arr_size(mounts) + 1);
	yyjson_arr_foreach(mounts, i, n, row) {
		const char *name = json_str(row, "name", "");
		yyjson_val *volume = volume_named(b, name);
		const char *host = json_str(volume, "host", NULL);
		mesos_v1_Volume *v = &c->volumes[c->volumes_count++];
		v->container_path = arena_strdup(b->arena, json_str(row, "mountPath", ""));
		v->mode = json_bool(row, "readOnly", false) ? mesos_v1_Volume_Mode_RO : mesos_v1_Volume_Mode_RW;
		v->host_path = arena_strdup(b->arena, host);
		if (yyjson_obj_get(volume, "secret"))
			task_secret_volume(b->arena, yyjson_obj_get(b->pod, "secrets"), json_str(volume, "secret", ""), v);
		if (yyjson_obj_get(volume, "external"))
			v->source = task_external_source(b->arena, yyjson_obj_get(volume, "external"));
		if (host || v->source)
			continue;
		v->source = arena_new(b->arena, mesos_v1_Volume_Source);
		v->source->has_type = true;
		v->source->type = mesos_v1_Volume_Source_Type_SANDBOX_PATH;
		v->source->sandbox_path = arena_new(b->arena, mesos_v1_Volume_Source_SandboxPath);
		v->source->sandbox_path->has_type = true;
		v->source->sandbox_path->type = mesos_v1_Volume_Source_SandboxPath_Type_PARENT;
		v->source->sandbox_path->path = arena_printf(b->arena, "%s%s", yyjson_obj_get(volume, "persistent") ? "" : "volumes/", name);
	}
}

/* ---- the group ---- */

/* Persistent volumes are passed on unchanged. */
static void hand_out_volumes(const struct builder *b, struct share *to)
{
	for (size_t i = 0; i < b->taken->resource_count; i++)
		if (b->taken->resources[i].disk)
			to->rows[to->count++] = b->taken->resources[i];
}

static mesos_v1_ExecutorInfo *executor(const struct builder *b, const char *framework_id)
{
	yyjson_val *own = yyjson_obj_get(b->pod, "executorResources");
	mesos_v1_ExecutorInfo *x = arena_new(b->arena, mesos_v1_ExecutorInfo);
	struct share share = { .rows = arena_array(b->arena, mesos_v1_Resource, 2 * b->taken->resource_count + 1) };
	x->has_type = true;
	x->type = mesos_v1_ExecutorInfo_Type_DEFAULT;
	x->executor_id = arena_new(b->arena, mesos_v1_ExecutorID);
	x->executor_id->value = b->in->task_id;
	x->framework_id = arena_new(b->arena, mesos_v1_FrameworkID);
	x->framework_id->value = arena_strdup(b->arena, framework_id);
	x->labels = task_labels(b->arena, yyjson_obj_get(b->pod, "labels"), 0);
	hand_out(b, "cpus", llround(json_num(own, "cpus", 0) * 1000), &share);
	hand_out(b, "mem", llround(json_num(own, "mem", 0) * 1000), &share);
	hand_out(b, "disk", llround(json_num(own, "disk", 0) * 1000), &share);
	hand_out_volumes(b, &share);
	x->container = arena_new(b->arena, mesos_v1_ContainerInfo);
	x->container->type = mesos_v1_ContainerInfo_Type_MESOS;
	x->container->linux_info = task_linux_info(b->arena, yyjson_obj_get(b->pod, "linuxInfo"));
	task_networks(b->arena, b->spec, b->in, b->app, x->container);
	x->resources = share.rows;
	x->resources_count = (pb_size_t)share.count;
	return x;
}

static int build_member(const struct builder *b, size_t at, size_t first_port, mesos_v1_TaskInfo *out, struct err *e)
{
	const struct spec_member *m = &b->spec->members[at];
	yyjson_val *definition = yyjson_arr_get(yyjson_obj_get(b->pod, "containers"), at);
	struct instance task = *b->in;
	struct share share = share_new(b);
	struct taken own = { 0 };
	task.task_id = b->in->members[at].task_id;
	task.ports = b->in->ports + first_port;
	task.port_count = m->app->port_count;
	hand_out(b, "cpus", m->app->cpus_milli, &share);
	hand_out(b, "mem", m->app->mem_milli, &share);
	hand_out(b, "disk", m->app->disk_milli, &share);
	hand_out(b, "gpus", m->app->gpus_milli, &share);
	hand_out_ports(b, task.ports, task.port_count, &share);
	own.resources = share.rows;
	own.resource_count = share.count;
	if (task_build(b->arena, m->app, &task, &own, out, e) != 0)
		return -1;
	out->name = arena_strdup(b->arena, m->name);
	out->container->network_infos_count = 0;          /* it joins its executor's network */
	out->command->environment = environment(b, m, out->command->environment);
	drop_mapped_port(b, definition, first_port, out->command->environment);
	bool whole = !yyjson_obj_get(definition, "image") || json_bool(definition, "exec.overrideEntrypoint", false);
	if (out->command->arguments_count > 0 && whole)
		out->command->value = out->command->arguments[0];
	add_volumes(b, yyjson_obj_get(definition, "volumeMounts"), out->container);
	if (!out->container->linux_info)
		out->container->linux_info = arena_new(b->arena, mesos_v1_LinuxInfo);
	out->container->linux_info->has_share_cgroups = true;
	out->container->linux_info->share_cgroups = json_bool(b->pod, "legacySharedCgroups", false);
	return 0;
}

int pod_build(struct arena *a, const char *framework_id, const struct spec *s, const struct instance *in, const struct taken *taken,
	      mesos_v1_Offer_Operation_LaunchGroup *out, struct err *e)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	size_t ports = 0;
	if (json_parse(s->json, strlen(s->json), &doc, e) != 0)
		return err_set(e, E_CORRUPT, "cannot parse the stored definition of pod '%s'", s->id);
	yyjson_val *app = yyjson_doc_get_root(doc);
	struct builder b = { a, s, in, copy_of(a, taken), app, yyjson_obj_get(app, "pod") };
	out->executor = executor(&b, framework_id);
	out->task_group = arena_new(a, mesos_v1_TaskGroupInfo);
	out->task_group->tasks = arena_array(a, mesos_v1_TaskInfo, s->member_count);
	for (size_t i = 0; i < s->member_count; i++) {
		if (ports + s->members[i].app->port_count > in->port_count)
			return err_set(e, E_CORRUPT, "pod '%s' was given fewer ports than it needs", s->id);
		if (build_member(&b, i, ports, &out->task_group->tasks[i], e) != 0)
			return -1;
		out->task_group->tasks_count++;
		ports += s->members[i].app->port_count;
	}
	return 0;
}
