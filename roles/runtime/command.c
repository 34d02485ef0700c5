/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Command lines and environments, see command.h. Variables by rising priority: agent flag, image, Mesos, task.
 *
 *   shell   value  arguments  runs
 *   true    set               /bin/sh -c VALUE
 *   false   set               VALUE ARGUMENTS[1…]: the first argument is argv[0]; with an image of type DOCKER all follow VALUE
 *   false   -      set        ENTRYPOINT ARGUMENTS; without entrypoint ARGUMENTS (DOCKER), or CMD[0] ARGUMENTS (MESOS)
 *   any     -      -          ENTRYPOINT CMD
 */
#include "roles/runtime/command.h"

#include "net/base/buf.h"
#include "net/base/map.h"
#include "net/base/str.h"
#include "net/base/time.h"
#include "net/json.h"
#include "net/limits.h"
#include "net/protobuf/pb_util.h"
#include "roles/mesos/secrets.h"

#define DEFAULT_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

const char *command_image(const mesos_v1_TaskInfo *task, bool *out_docker)
{
	const mesos_v1_ContainerInfo *c = task->container;
	*out_docker = c && c->type == mesos_v1_ContainerInfo_Type_DOCKER;
	if (!c)
		return NULL;
	if (*out_docker)
		return c->docker ? c->docker->image : NULL;
	const mesos_v1_Image *image = c->mesos ? c->mesos->image : NULL;
	return image && image->docker ? image->docker->name : NULL;
}

int64_t command_shutdown_us(const mesos_v1_ExecutorInfo *x, int64_t usual_us)
{
	const mesos_v1_DurationInfo *own = x ? x->shutdown_grace_period : NULL;
	return own ? MAX(own->nanoseconds / 1000, (int64_t)0) : usual_us;
}

/* ---- command line ---- */

struct command_line {
	struct arena *arena;
	char **rows;
	size_t count;
};

static void add(struct command_line *w, const char *word)
{
	if (w->count < LIMIT_TASK_ARGS)
		w->rows[w->count] = arena_strdup(w->arena, word);
	w->count++;                          /* the caller checks the limit at the end */
}

static void add_all(struct command_line *w, const struct image_strings *s)
{
	for (size_t i = 0; i < s->count; i++)
		add(w, s->rows[i]);
}

static void add_arguments(struct command_line *w, const mesos_v1_CommandInfo *c, size_t from)
{
	for (size_t i = from; i < c->arguments_count; i++)
		add(w, c->arguments[i]);
}

static void image_words(struct command_line *w, const mesos_v1_CommandInfo *c, const struct image_config *image, bool docker)
{
	if (c->arguments_count == 0 || c->shell) {
		add_all(w, &image->entrypoint);
		add_all(w, &image->cmd);
		return;
	}
	if (image->entrypoint.count > 0)
		add_all(w, &image->entrypoint);
	else if (!docker && image->cmd.count > 0)
		add(w, image->cmd.rows[0]);
	add_arguments(w, c, 0);
}

/* Whether Debian's sh passes this variable on. It drops names like "spring.profiles.active". */
static bool shell_keeps(const char *name)
{
	size_t n = strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_");
	return n > 0 && name[n] == '\0' && !(*name >= '0' && *name <= '9');
}

static const char *shell_for(const struct command_input *in, const mesos_v1_CommandInfo *c)
{
	for (pb_size_t i = 0; in->bash && c->environment && i < c->environment->variables_count; i++)
		if (!shell_keeps(c->environment->variables[i].name))
			return in->bash;
	return "/bin/sh";
}

static int build_argv(struct arena *a, const struct command_input *in, dcos_ContainerSpec *out, struct err *e)
{
	static const mesos_v1_CommandInfo none = { .shell = false };
	static const struct image_config no_image = { .workdir = NULL };
	const mesos_v1_CommandInfo *c = in->task->command ? in->task->command : &none;
	if (out->holds)
		return 0;
	struct command_line w = { .arena = a, .rows = arena_array(a, char *, LIMIT_TASK_ARGS + 1) };
	bool docker;
	(void)command_image(in->task, &docker);
	if (in->image && in->image->program && in->self && !out->cgroup)
		add(&w, in->self);           /* nothing is mounted: `SELF simpleservice` */
	if (c->shell && c->value) {
		add(&w, shell_for(in, c));
		add(&w, "-c");
		add(&w, c->value);
	} else if (c->value) {
		add(&w, c->value);
		add_arguments(&w, c, docker ? 0 : 1);
	} else {
		image_words(&w, c, in->image ? &in->image->config : &no_image, docker);
	}
	if (w.count > LIMIT_TASK_ARGS)
		return err_set(e, E_TOOBIG, "the command has more than %d arguments", LIMIT_TASK_ARGS);
	if (w.count == 0 || !w.rows[0][0])
		return err_set(e, E_INVALID, "nothing to run: neither the task nor its image specifies a command");
	out->argv = w.rows;
	out->argv_count = (pb_size_t)w.count;
	return 0;
}

/* ---- environment ---- */

struct environment {
	struct arena *arena;
	struct map map;                      /* name -> its "NAME=value" */
	size_t bytes;
};

static void env_set(struct environment *v, const char *name, const char *value)
{
	char *row = arena_printf(v->arena, "%s=%s", name, value ? value : "");
	v->bytes += strlen(row) + 1;
	(void)map_put_c(&v->map, name, row);
}

static void env_default(struct environment *v, const char *name, const char *value)
{
	if (!map_find_c(&v->map, name))
		env_set(v, name, value);
}

static void env_rows(struct environment *v, const struct image_strings *rows)
{
	for (size_t i = 0; i < rows->count; i++) {
		struct str value = str_of(rows->rows[i]);
		struct str name = str_cut(&value, '=');
		if (name.len > 0 && value.p)
			env_set(v, arena_str(v->arena, name), arena_str(v->arena, value));
	}
}

static void env_duration(struct environment *v, const char *name, int64_t us)
{
	char text[32];
	time_duration(us, text);
	env_set(v, name, text);
}

/* A framework's executor is described as a task whose id is the executor's, see executors.c. */
static void env_mesos(struct environment *v, const struct command_input *in)
{
	const char *task_id = in->task->task_id->value;
	env_set(v, "MESOS_SANDBOX", in->sandbox_in);
	if (in->nested)
		return;
	const mesos_v1_Resource *first = in->task->resources_count > 0 ? &in->task->resources[0] : NULL;
	if (first && first->allocation_info && first->allocation_info->role)
		env_set(v, "MESOS_ALLOCATION_ROLE", first->allocation_info->role);
	env_set(v, "HOSTNAME", in->hostname);
	env_set(v, "LIBPROCESS_IP", in->ip);
	env_set(v, "LIBPROCESS_PORT", "0");
	env_set(v, "MESOS_AGENT_ENDPOINT", arena_printf(v->arena, "%s:%u", in->ip, in->port));
	env_set(v, "MESOS_CHECKPOINT", "1");
	env_set(v, "MESOS_CONTAINER_NAME", arena_printf(v->arena, "mesos-%s", in->container_id));
	env_set(v, "MESOS_DIRECTORY", in->sandbox_in);
	if (in->executor_token[0])
		env_set(v, "MESOS_EXECUTOR_AUTHENTICATION_TOKEN", in->executor_token);
	env_set(v, "MESOS_EXECUTOR_ID", in->member ? in->task->executor->executor_id->value : task_id);
	env_duration(v, "MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD", in->shutdown_us);
	env_set(v, "MESOS_FRAMEWORK_ID", in->framework_id);
	env_set(v, "MESOS_HTTP_COMMAND_EXECUTOR", "0");
	env_duration(v, "MESOS_RECOVERY_TIMEOUT", in->recovery_us);
	env_set(v, "MESOS_SLAVE_ID", in->agent_id);
	env_set(v, "MESOS_SLAVE_PID", arena_printf(v->arena, "slave(1)@%s:%u", in->ip, in->port));
	env_duration(v, "MESOS_SUBSCRIPTION_BACKOFF_MAX", in->back_us);
	if (!in->task->executor || in->member)
		env_set(v, "MESOS_TASK_ID", task_id);
	if (in->member)
		env_set(v, "MESOS_CONTAINER_IP", in->ip);
}

const char *command_variable(struct arena *a, const mesos_v1_Environment_Variable *v, struct err *e)
{
	struct str value;
	if (!v->secret)
		return v->value ? v->value : "";
	int rc = secrets_value(v->secret, &value, e);
	if (rc == 0 && memchr(value.p, '\0', value.len))
		rc = err_set(e, E_INVALID,
			     "its secret contains a null byte, which a variable cannot hold; use a "
			     "file instead");
	if (rc == 0)
		return arena_str(a, value);
	(void)err_wrap(e, "environment variable '%s'", v->name);
	return NULL;
}

static int env_task(struct environment *v, const mesos_v1_CommandInfo *c, struct err *e)
{
	for (size_t i = 0; c && c->environment && i < c->environment->variables_count; i++) {
		const mesos_v1_Environment_Variable *row = &c->environment->variables[i];
		if (!row->name || !row->name[0] || strchr(row->name, '='))
			return err_set(e, E_INVALID, "an environment variable of the task has an invalid name");
		const char *value = command_variable(v->arena, row, e);
		if (!value)
			return e->code;
		env_set(v, row->name, value);
		if (v->bytes > LIMIT_TASK_ENV_BYTES)
			return err_set(e, E_TOOBIG, "the task's environment has more than %d bytes", LIMIT_TASK_ENV_BYTES);
	}
	return 0;
}

int command_defaults(struct arena *a, const char *json, struct image_strings *out, struct err *e)
{
	yyjson_val *object, *key;
	yyjson_obj_iter it;
	struct err why = { 0 };
	if (json_parse_in(a, str_of(json), &object, &why) != 0 || !yyjson_is_obj(object))
		return err_set(e, E_USAGE,
			       "--executor-environment-variables: expected a JSON object such as "
			       "{\"PATH\": \"/bin\"}");
	yyjson_obj_iter_init(object, &it);
	*out = (struct image_strings){ arena_array(a, char *, yyjson_obj_size(object) + 1), 0 };
	while ((key = yyjson_obj_iter_next(&it))) {
		const char *name = yyjson_get_str(key), *value = yyjson_get_str(yyjson_obj_iter_get_val(key));
		if (!name[0] || strchr(name, '=') || !value)
			return err_set(e, E_USAGE,
				       "--executor-environment-variables: '%s' needs a valid name "
				       "and a string value",
				       name);
		out->rows[out->count++] = arena_printf(a, "%s=%s", name, value);
	}
	return 0;
}

static int build_env(struct arena *a, const struct command_input *in, dcos_ContainerSpec *out, struct err *e)
{
	struct environment v = { .arena = a };
	if (in->defaults)
		env_rows(&v, in->defaults);
	if (in->image)
		env_rows(&v, &in->image->config.env);
	if (in->framework_id)
		env_mesos(&v, in);
	int rc = env_task(&v, in->task->command, e);
	env_default(&v, "PATH", DEFAULT_PATH);
	if (!out->cgroup)
		env_default(&v, "HOME", in->home ? in->home : "/");      /* otherwise set by container.c */
	out->env = arena_array(a, char *, map_count(&v.map) + 1);
	out->env_count = 0;
	map_each(&v.map, row)
		out->env[out->env_count++] = row->value;
	map_fini(&v.map);
	return rc;
}

/* ---- user, working directory, hostname ---- */

static const char *user_of(const struct command_input *in)
{
	const mesos_v1_CommandInfo *c = in->task->command;
	if (c && c->user && c->user[0])
		return c->user;
	const char *user = in->image ? in->image->config.user : in->framework_user;
	return user && user[0] ? user : "root";
}

static const char *workdir_of(const struct command_input *in)
{
	const char *dir = in->image ? in->image->config.workdir : NULL;
	if (dir && dir[0] == '/')
		return dir;
	return in->image && in->task->container->type == mesos_v1_ContainerInfo_Type_DOCKER ? "/" : in->sandbox_in;
}

int command_build(struct arena *a, const struct command_input *in, dcos_ContainerSpec *out, struct err *e)
{
	const mesos_v1_ContainerInfo *c = in->task->container;
	out->user = out->cgroup ? arena_strdup(a, user_of(in)) : NULL;    /* without isolation: the agent's own user */
	out->workdir = arena_strdup(a, out->cgroup ? workdir_of(in) : in->sandbox_in);
	out->hostname = c && c->hostname && c->hostname[0] ? arena_strdup(a, c->hostname) : NULL;
	int rc = build_argv(a, in, out, e);
	return rc != 0 ? rc : build_env(a, in, out, e);
}
