/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/scheduler/task.h"

#include <ctype.h>
#include <math.h>

#include "net/base/array.h"
#include "net/base/map.h"
#include "net/json.h"
#include "roles/data/kept_files.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/marathon/scheduler/task_checks.h"
#include "roles/master/marathon/scheduler/task_extensions.h"
#include "roles/master/marathon/scheduler/task_ports.h"
#include "roles/mesos/executor_label.h"
#include "roles/mesos/group_network.h"
#include "roles/mesos/secrets.h"
#include "roles/mesos/task.h"
#include "roles/mesos/update_labels.h"

#define LABEL_ENV_MAX 512     /* longer keys and values are not exported (EnvironmentHelper) */
#define LABEL_ENV_PREFIX "MARATHON_APP_LABEL_"

#define LABEL_SPACE "DCOS_SPACE"          /* determines which secrets the task may use */

/* ---- secrets: the master looks them up when the task is launched ---- */

mesos_v1_Secret *task_secret(struct arena *a, yyjson_val *secrets, const char *name)
{
	mesos_v1_Secret *s = arena_new(a, mesos_v1_Secret);
	s->has_type = true;
	s->type = mesos_v1_Secret_Type_REFERENCE;
	s->reference = arena_new(a, mesos_v1_Secret_Reference);
	s->reference->name = arena_strdup(a, json_str(yyjson_obj_get(secrets, name), "source", ""));
	s->reference->key = arena_strdup(a, json_str(yyjson_obj_get(secrets, name), "hash", NULL));
	return s;
}

void task_secret_volume(struct arena *a, yyjson_val *secrets, const char *name, mesos_v1_Volume *v)
{
	v->mode = mesos_v1_Volume_Mode_RO;
	v->source = arena_new(a, mesos_v1_Volume_Source);
	v->source->has_type = true;
	v->source->type = mesos_v1_Volume_Source_Type_SECRET;
	v->source->secret = task_secret(a, secrets, name);
}

/* Adds the secrets that the definition names as {{secret:NAME}}. */
static void add_secret_words(struct arena *a, const struct spec *s, yyjson_val *secrets, mesos_v1_TaskInfo *out)
{
	struct map unused = { .borrows = true };
	yyjson_val *name, *row;
	size_t i, n;
	yyjson_obj_foreach(secrets, i, n, name, row)
		(void)map_put_c(&unused, yyjson_get_str(name), name);
	out->dcos_words = arena_array(a, mesos_v1_Environment_Variable, n + 1);
	for (const char *at = s->json; (at = strstr(at, SECRET_WORD_OPEN));) {
		at += strlen(SECRET_WORD_OPEN);
		if ((name = map_remove(&unused, str_n(at, strcspn(at, "{}")))))
			out->dcos_words[out->dcos_words_count++] = (mesos_v1_Environment_Variable){
				.name = arena_printf(a, SECRET_WORD_OPEN "%s" SECRET_WORD_CLOSE, yyjson_get_str(name)),
				.has_type = true, .type = mesos_v1_Environment_Variable_Type_SECRET,
				.secret = task_secret(a, secrets, yyjson_get_str(name)),
			};
	}
	map_fini(&unused);
}

/* ---- environment; later values win ---- */

struct env {
	struct arena *arena;
	mesos_v1_Environment_Variable *rows;
	size_t count, cap;
	struct map places;           /* name -> index in rows, plus 1 */
};

/* Sets a variable and returns its row. */
static mesos_v1_Environment_Variable *env_put(struct env *env, const char *name, const char *value)
{
	size_t place = (size_t)map_find_c(&env->places, name);
	char *copy = arena_strdup(env->arena, name);
	if (place == 0) {
		ARRAY_GROW_IN(env->arena, env->rows, env->count, env->cap, 32);
		place = ++env->count;
		(void)map_put_c(&env->places, copy, (void *)place);
	}
	env->rows[place - 1] = (mesos_v1_Environment_Variable){
		.name = copy, .value = arena_strdup(env->arena, value),
		.has_type = true, .type = mesos_v1_Environment_Variable_Type_VALUE,
	};
	return &env->rows[place - 1];
}

/* Converts letters to upper case and each run of invalid characters to one '_'. */
static char *env_key(struct arena *a, const char *key)
{
	char *out = arena_array(a, char, strlen(key) + 1), *to = out;
	for (; *key; key++) {
		bool plain = isalnum((unsigned char)*key) || *key == '_';
		if (plain)
			*to++ = (char)toupper((unsigned char)*key);
		else if (to == out || to[-1] != '_')
			*to++ = '_';
	}
	*to = '\0';
	return out;
}

static char *upper(struct arena *a, const char *s)
{
	char *out = arena_strdup(a, s);
	for (char *p = out; *p; p++)
		*p = (char)toupper((unsigned char)*p);
	return out;
}

/* "32.0", "0.1": as Scala prints a double. */
static char *number_text(struct arena *a, int64_t milli)
{
	AUTO_BUF struct buf b = BUF_INIT;
	buf_json_num(&b, (double)milli / 1000);
	return arena_strdup(a, buf_cstr(&b));
}

static void env_labels(struct env *env, yyjson_val *labels)
{
	AUTO_BUF struct buf keys = BUF_INIT;
	yyjson_obj_iter it;
	yyjson_val *key;
	yyjson_obj_iter_init(labels, &it);
	while ((key = yyjson_obj_iter_next(&it))) {
		const char *name = yyjson_get_str(key), *value = yyjson_get_str(yyjson_obj_iter_get_val(key));
		char *escaped = env_key(env->arena, name);
		if (strlen(name) >= LABEL_ENV_MAX - strlen(LABEL_ENV_PREFIX) || strlen(value) >= LABEL_ENV_MAX)
			continue;
		buf_printf(&keys, "%s%s", keys.len ? " " : "", escaped);
		env_put(env, arena_printf(env->arena, LABEL_ENV_PREFIX "%s", escaped), value);
	}
	env_put(env, "MARATHON_APP_LABELS", buf_cstr(&keys));
}

static void env_context(struct env *env, const struct spec *s, const struct instance *in, yyjson_val *app)
{
	const char *image = json_str(app, "container.docker.image", NULL);
	env_put(env, "MESOS_TASK_ID", in->task_id);
	env_put(env, "MARATHON_APP_ID", s->id);
	env_put(env, "MARATHON_APP_VERSION", s->version);
	if (image)
		env_put(env, "MARATHON_APP_DOCKER_IMAGE", image);
	env_put(env, "MARATHON_APP_RESOURCE_CPUS", number_text(env->arena, s->cpus_milli));
	env_put(env, "MARATHON_APP_RESOURCE_MEM", number_text(env->arena, s->mem_milli));
	env_put(env, "MARATHON_APP_RESOURCE_DISK", number_text(env->arena, s->disk_milli));
	env_put(env, "MARATHON_APP_RESOURCE_GPUS", arena_printf(env->arena, "%lld", (long long)(s->gpus_milli / 1000)));
	env_put(env, "MARATHON_APP_ENFORCE_GROUP_ROLE", in->role_enforced ? "TRUE" : "FALSE");
	env_labels(env, yyjson_obj_get(app, "labels"));
}

static void env_ports(struct env *env, const struct spec *s, const struct instance *in, yyjson_val *definitions)
{
	AUTO_BUF struct buf all = BUF_INIT;
	yyjson_arr_iter rows = yyjson_arr_iter_with(definitions);
	env_put(env, "HOST", in->host);
	for (size_t i = 0; i < in->port_count && i < s->port_count; i++) {
		uint32_t number = task_port_outside(s, in, i), named = s->mappings ? s->mappings[i].container : s->ports[i];
		const char *port = arena_printf(env->arena, "%u", number);
		const char *name = json_str(yyjson_arr_iter_next(&rows), "name", NULL);
		env_put(env, arena_printf(env->arena, "PORT%zu", i), port);
		env_put(env, arena_printf(env->arena, "PORT_%u", named ? named : number), port);
		if (name)
			env_put(env, arena_printf(env->arena, "PORT_%s", upper(env->arena, name)), port);
		buf_printf(&all, "%s%s", i ? "," : "", port);
	}
	if (in->port_count == 0)
		return;
	env_put(env, "PORT", arena_printf(env->arena, "%u", task_port_outside(s, in, 0)));
	env_put(env, "PORTS", buf_cstr(&all));
}

static void env_user(struct env *env, yyjson_val *app)
{
	yyjson_obj_iter it;
	yyjson_val *key;
	yyjson_obj_iter_init(yyjson_obj_get(app, "env"), &it);
	while ((key = yyjson_obj_iter_next(&it))) {
		yyjson_val *value = yyjson_obj_iter_get_val(key);
		mesos_v1_Environment_Variable *row = env_put(env, yyjson_get_str(key), yyjson_get_str(value));
		if (yyjson_is_str(value))
			continue;
		row->type = mesos_v1_Environment_Variable_Type_SECRET;
		row->secret = task_secret(env->arena, yyjson_obj_get(app, "secrets"), json_str(value, "secret", ""));
	}
}

static mesos_v1_Environment *environment(struct arena *a, const struct spec *s, const struct instance *in, yyjson_val *app)
{
	struct env env = { .arena = a, .places.borrows = true };
	mesos_v1_Environment *out = arena_new(a, mesos_v1_Environment);
	env_context(&env, s, in, app);
	if (json_bool(app, "portVariables", true))
		env_ports(&env, s, in, task_port_rows(s, app));
	env_user(&env, app);
	map_fini(&env.places);
	out->variables = env.rows;
	out->variables_count = (pb_size_t)env.count;
	return out;
}

/* ---- command and container ---- */

static void add_uris(struct arena *a, mesos_v1_CommandInfo *c, yyjson_val *fetch)
{
	yyjson_val *row;
	size_t i, n;
	c->uris = arena_array(a, mesos_v1_CommandInfo_URI, yyjson_arr_size(fetch) + 1);
	yyjson_arr_foreach(fetch, i, n, row)
		c->uris[c->uris_count++] = (mesos_v1_CommandInfo_URI){
			.value = arena_strdup(a, json_str(row, "uri", "")), .output_file = arena_strdup(a, json_str(row, "destPath", NULL)),
			.has_extract = true, .extract = json_bool(row, "extract", true),
			.has_executable = true, .executable = json_bool(row, "executable", false),
			.has_cache = true, .cache = json_bool(row, "cache", false),
		};
}

static mesos_v1_CommandInfo *command(struct arena *a, yyjson_val *app)
{
	mesos_v1_CommandInfo *c = arena_new(a, mesos_v1_CommandInfo);
	yyjson_val *args = yyjson_obj_get(app, "args"), *arg;
	const char *cmd = json_str(app, "cmd", NULL);
	size_t i, n;
	c->user = arena_strdup(a, json_str(app, "user", NULL));
	add_uris(a, c, yyjson_obj_get(app, "fetch"));
	c->has_shell = true;
	c->shell = cmd != NULL;
	if (cmd)
		c->value = arena_strdup(a, cmd);
	if (cmd || yyjson_arr_size(args) == 0)
		return c;
	c->arguments = arena_array(a, char *, yyjson_arr_size(args));
	yyjson_arr_foreach(args, i, n, arg)
		c->arguments[c->arguments_count++] = arena_strdup(a, yyjson_get_str(arg));
	if (!yyjson_obj_get(app, "container"))
		c->value = c->arguments[0];
	return c;
}

static void add_option(struct arena *a, mesos_v1_Parameters *to, const char *key, const char *value)
{
	to->parameter[to->parameter_count++] = (mesos_v1_Parameter){ .key = arena_strdup(a, key), .value = arena_strdup(a, value) };
}

/* Agents refuse these, so the plugin's name for their message is enough. */
static mesos_v1_Volume_Source *csi_source(struct arena *a, const char *plugin)
{
	mesos_v1_Volume_Source *out = arena_new(a, mesos_v1_Volume_Source);
	out->has_type = true;
	out->type = mesos_v1_Volume_Source_Type_CSI_VOLUME;
	out->csi_volume = arena_new(a, mesos_v1_Volume_Source_CSIVolume);
	out->csi_volume->plugin_name = arena_strdup(a, plugin);
	return out;
}

mesos_v1_Volume_Source *task_external_source(struct arena *a, yyjson_val *external)
{
	const char *provider = json_str(external, "provider", "");
	const char *plugin = json_str(external, "options." EXTERNAL_CSI_OPTION, NULL);
	if (plugin && strcmp(provider, "csi") == 0)
		return csi_source(a, plugin);
	mesos_v1_Volume_Source *out = arena_new(a, mesos_v1_Volume_Source);
	mesos_v1_Volume_Source_DockerVolume *v = out->docker_volume = arena_new(a, mesos_v1_Volume_Source_DockerVolume);
	yyjson_val *options = yyjson_obj_get(external, "options"), *key;
	yyjson_obj_iter it;
	out->has_type = true;
	out->type = mesos_v1_Volume_Source_Type_DOCKER_VOLUME;
	v->driver = arena_strdup(a, external_driver(external));
	v->name = arena_strdup(a, json_str(external, "name", ""));
	v->driver_options = arena_new(a, mesos_v1_Parameters);
	v->driver_options->parameter = arena_array(a, mesos_v1_Parameter, yyjson_obj_size(options) + 2);
	if (!external_is_shared(external))
		add_option(a, v->driver_options, "exclusive", "true");
	if (yyjson_obj_get(external, "size"))
		add_option(a, v->driver_options, "size", arena_printf(a, "%lld", (long long)json_int(external, "size", 0)));
	yyjson_obj_iter_init(options, &it);
	while ((key = yyjson_obj_iter_next(&it))) {
		const char *option = external_option(provider, yyjson_get_str(key));
		if (option && !yyjson_equals_str(key, EXTERNAL_DRIVER_OPTION))
			add_option(a, v->driver_options, option, yyjson_get_str(yyjson_obj_iter_get_val(key)));
	}
	return out;
}

static void add_volumes(struct arena *a, mesos_v1_ContainerInfo *c, yyjson_val *app)
{
	yyjson_val *volumes = json_at(app, "container.volumes"), *row;
	size_t i, n;
	c->volumes = arena_array(a, mesos_v1_Volume, yyjson_arr_size(volumes) + 1);
	yyjson_arr_foreach(volumes, i, n, row) {
		const char *secret = json_str(row, "secret", NULL);
		yyjson_val *external = yyjson_obj_get(row, "external");
		if (yyjson_obj_get(row, "persistent"))        /* these are among the task's resources */
			continue;
		mesos_v1_Volume *v = &c->volumes[c->volumes_count++];
		v->container_path = arena_strdup(a, json_str(row, "containerPath", ""));
		v->host_path = secret || external ? NULL : arena_strdup(a, json_str(row, "hostPath", ""));
		v->mode = cstr_eq(json_str(row, "mode", "RO"), "RW") ? mesos_v1_Volume_Mode_RW : mesos_v1_Volume_Mode_RO;
		if (external)
			v->source = task_external_source(a, external);
		if (secret)
			task_secret_volume(a, yyjson_obj_get(app, "secrets"), secret, v);
		task_extend_volume(a, row, v);
	}
}

static mesos_v1_ContainerInfo_DockerInfo *docker_info(struct arena *a, yyjson_val *docker)
{
	mesos_v1_ContainerInfo_DockerInfo *d = arena_new(a, mesos_v1_ContainerInfo_DockerInfo);
	yyjson_val *parameters = yyjson_obj_get(docker, "parameters"), *row;
	size_t i, n;
	d->image = arena_strdup(a, json_str(docker, "image", ""));
	d->has_network = d->has_privileged = d->has_force_pull_image = true;
	d->network = mesos_v1_ContainerInfo_DockerInfo_Network_HOST;
	d->privileged = json_bool(docker, "privileged", false);
	d->force_pull_image = json_bool(docker, "forcePullImage", false);
	d->parameters = arena_array(a, mesos_v1_Parameter, yyjson_arr_size(parameters) + 1);
	yyjson_arr_foreach(parameters, i, n, row)
		if (!cstr_eq(json_str(row, "key", ""), "name"))      /* Mesos refuses a task with it */
			d->parameters[d->parameters_count++] = (mesos_v1_Parameter){
				.key = arena_strdup(a, json_str(row, "key", "")),
				.value = arena_strdup(a, json_str(row, "value", "")),
			};
	return d;
}

static mesos_v1_ContainerInfo_MesosInfo *mesos_info(struct arena *a, yyjson_val *app)
{
	mesos_v1_ContainerInfo_MesosInfo *m = arena_new(a, mesos_v1_ContainerInfo_MesosInfo);
	yyjson_val *docker = json_at(app, "container.docker");
	const char *login = json_str(docker, "pullConfig.secret", NULL);
	if (!docker)
		return m;
	m->image = arena_new(a, mesos_v1_Image);
	m->image->type = mesos_v1_Image_Type_DOCKER;
	m->image->docker = arena_new(a, mesos_v1_Image_Docker);
	m->image->docker->name = arena_strdup(a, json_str(docker, "image", ""));
	m->image->docker->config = login ? task_secret(a, yyjson_obj_get(app, "secrets"), login) : NULL;
	m->image->has_cached = true;
	m->image->cached = !json_bool(docker, "forcePullImage", false);
	return m;
}

mesos_v1_LinuxInfo *task_linux_info(struct arena *a, yyjson_val *info)
{
	yyjson_val *seccomp = yyjson_obj_get(info, "seccomp"), *shm = json_at(info, "ipcInfo.shmSize");
	if (!info)
		return NULL;
	mesos_v1_LinuxInfo *l = arena_new(a, mesos_v1_LinuxInfo);
	l->has_ipc_mode = yyjson_obj_get(info, "ipcInfo") != NULL;
	l->ipc_mode = cstr_eq(json_str(info, "ipcInfo.mode", ""), "PRIVATE") ? mesos_v1_LinuxInfo_IpcMode_PRIVATE : mesos_v1_LinuxInfo_IpcMode_SHARE_PARENT;
	l->has_shm_size = shm != NULL;
	l->shm_size = (uint32_t)yyjson_get_uint(shm);
	if (!seccomp)
		return l;
	l->seccomp = arena_new(a, mesos_v1_SeccompInfo);
	l->seccomp->profile_name = arena_strdup(a, json_str(seccomp, "profileName", NULL));
	l->seccomp->has_unconfined = !l->seccomp->profile_name;
	l->seccomp->unconfined = json_bool(seccomp, "unconfined", false);
	return l;
}

static void add_terminal(struct arena *a, mesos_v1_ContainerInfo **c)
{
	if (!*c) {
		*c = arena_new(a, mesos_v1_ContainerInfo);
		(*c)->type = mesos_v1_ContainerInfo_Type_MESOS;
	}
	(*c)->tty_info = arena_new(a, mesos_v1_TTYInfo);
}

/* A plain command with its own network runs in a container without an image. */
static mesos_v1_ContainerInfo *container(struct arena *a, const struct spec *s, const struct instance *in, yyjson_val *app)
{
	yyjson_val *container = yyjson_obj_get(app, "container"), *docker = yyjson_obj_get(container, "docker");
	if (!container && s->network == NETWORK_HOST)
		return NULL;
	mesos_v1_ContainerInfo *c = arena_new(a, mesos_v1_ContainerInfo);
	if (cstr_eq(json_str(container, "type", ""), "DOCKER")) {
		c->type = mesos_v1_ContainerInfo_Type_DOCKER;
		c->docker = docker_info(a, docker);
		if (json_at(docker, "pullConfig"))       /* DockerInfo has no place for a login */
			c->mesos = mesos_info(a, app);
	} else {
		c->type = mesos_v1_ContainerInfo_Type_MESOS;
		c->mesos = mesos_info(a, app);
		c->linux_info = task_linux_info(a, yyjson_obj_get(container, "linuxInfo"));
	}
	add_volumes(a, c, app);
	task_networks(a, s, in, app, c);
	return c;
}

/* ---- the rest ---- */

static mesos_v1_DiscoveryInfo *discovery(struct arena *a, const struct spec *s, const struct instance *in, const char *name, yyjson_val *app)
{
	mesos_v1_DiscoveryInfo *d = arena_new(a, mesos_v1_DiscoveryInfo);
	d->visibility = mesos_v1_DiscoveryInfo_Visibility_FRAMEWORK;
	d->name = (char *)name;
	d->labels = task_labels(a, NULL, 7);        /* task_checks may add two */
	task_add_label(a, d->labels, TASK_LABEL_APP_SINCE, arena_printf(a, "%lld", (long long)s->first_us));
	if (in->replaces && (s->health_check_count == 0 || json_at(app, "healthChecks.0.command.image")))
		task_add_label(a, d->labels, TASK_LABEL_REPLACES, "true");
	if (in->awaited_port != 0)
		task_add_label(a, d->labels, LABEL_AWAITED_PORT, arena_printf(a, "%u", in->awaited_port));
	if (in->watches_data)
		task_add_label(a, d->labels, LABEL_WATCH_DATA, "true");
	if (s->keeps_files)
		task_add_label(a, d->labels, KEPT_GENERATION_LABEL, s->generation);
	d->ports = task_discovery_ports(a, s, in, app);
	return d;
}

static mesos_v1_KillPolicy *kill_policy(struct arena *a, yyjson_val *grace)
{
	if (!grace)
		return NULL;
	mesos_v1_KillPolicy *k = arena_new(a, mesos_v1_KillPolicy);
	k->grace_period = arena_new(a, mesos_v1_DurationInfo);
	k->grace_period->nanoseconds = (int64_t)(MIN(yyjson_get_num(grace), 1e8) * 1e9);
	return k;
}

static void add_limits(struct arena *a, yyjson_val *limits, mesos_v1_TaskInfo *out)
{
	yyjson_obj_iter it;
	yyjson_val *key;
	if (!limits)
		return;
	out->limits = arena_array(a, mesos_v1_TaskInfo_LimitsEntry, yyjson_obj_size(limits) + 1);
	yyjson_obj_iter_init(limits, &it);
	while ((key = yyjson_obj_iter_next(&it))) {
		yyjson_val *limit = yyjson_obj_iter_get_val(key);
		mesos_v1_TaskInfo_LimitsEntry *row = &out->limits[out->limits_count++];
		row->key = arena_strdup(a, yyjson_get_str(key));
		row->value = arena_new(a, mesos_v1_Value_Scalar);
		row->value->value = yyjson_is_num(limit) ? yyjson_get_num(limit) : (double)INFINITY;
	}
}

/* Sets DCOS_SPACE, replacing any such label from the app's definition. */
static void set_space(struct arena *a, mesos_v1_Labels *labels, const char *id)
{
	task_remove_label(labels, LABEL_SPACE);
	task_add_label(a, labels, LABEL_SPACE, id);
}

int task_build(struct arena *a, const struct spec *s, const struct instance *in, const struct taken *taken, mesos_v1_TaskInfo *out,
	       struct err *e)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	if (json_parse(s->json, strlen(s->json), &doc, e) != 0)
		return err_set(e, E_CORRUPT, "cannot parse the stored definition of app '%s'", s->id);
	yyjson_val *app = yyjson_doc_get_root(doc);
	const char *name = path_hostname(a, s->id);
	*out = (mesos_v1_TaskInfo){ .name = (char *)name, .resources = taken->resources, .resources_count = (pb_size_t)taken->resource_count };
	out->task_id = arena_new(a, mesos_v1_TaskID);
	out->task_id->value = arena_strdup(a, in->task_id);
	out->agent_id = arena_new(a, mesos_v1_AgentID);
	out->agent_id->value = arena_strdup(a, in->agent_id);
	out->command = command(a, app);
	out->command->environment = environment(a, s, in, app);
	out->container = container(a, s, in, app);
	if (json_bool(app, "tty", false))
		add_terminal(a, &out->container);
	out->labels = task_labels(a, yyjson_obj_get(app, "labels"), 1);
	task_extend_mounts(a, s, app, out);
	if (yyjson_obj_get(app, "secrets"))
		add_secret_words(a, s, yyjson_obj_get(app, "secrets"), out);
	if (yyjson_obj_get(app, "secrets") || out->dcos_files || json_at(app, "labels." GROUP_LABEL_PROJECT))
		set_space(a, out->labels, s->id);
	out->discovery = discovery(a, s, in, name, app);
	add_limits(a, yyjson_obj_get(app, "resourceLimits"), out);
	task_checks(a, s, app, in, out);
	out->kill_policy = kill_policy(a, yyjson_obj_get(app, "taskKillGracePeriodSeconds"));
	return 0;
}

/* ---- an app's own executor ---- */

/* Appends a space and `word`, quoted for the shell. */
static void put_word(struct buf *out, const char *word)
{
	buf_puts(out, " '");
	for (; *word; word++)
		*word == '\'' ? buf_puts(out, "'\\''") : buf_putc(out, *word);
	buf_puts(out, "'");
}

/* The executor gets the app's cmd or args as its arguments. A fetched file may lack its x bit. */
static char *executor_line(struct arena *a, const char *path, const mesos_v1_CommandInfo *c)
{
	AUTO_BUF struct buf line = BUF_INIT;
	static const char *const steps[] = { "test -x", " || chmod ug+rx", " && exec" };
	for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
		buf_puts(&line, steps[i]);
		put_word(&line, path);
	}
	if (c->shell)
		buf_printf(&line, " %s", c->value);
	for (size_t i = 0; i < c->arguments_count; i++)
		put_word(&line, c->arguments[i]);
	return arena_strdup(a, buf_cstr(&line));
}

void task_use_executor(struct arena *a, const char *path, mesos_v1_TaskInfo *task)
{
	assert(task->command && !task->executor);
	mesos_v1_ExecutorInfo *x = task->executor = arena_new(a, mesos_v1_ExecutorInfo);
	x->executor_id = arena_new(a, mesos_v1_ExecutorID);
	/* No "marathon-" prefix: agents derive the app, and so its permissions, from this id. */
	x->executor_id->value = task->task_id->value;
	x->labels = arena_new(a, mesos_v1_Labels);
	x->labels->labels = arena_new(a, mesos_v1_Label);
	x->labels->labels->key = EXECUTOR_LABEL_ONE_TASK;
	x->labels->labels_count = 1;
	x->container = MOVE(task->container);
	x->command = MOVE(task->command);
	x->command->value = executor_line(a, path, x->command);
	x->command->shell = true;
	x->command->arguments_count = 0;
}
