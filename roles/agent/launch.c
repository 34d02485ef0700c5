/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Prepares a container and starts its supervisor: sandbox, URIs, network, images, spec. One child
 * process finds or pulls and unpacks images that are not built in (image/main.c); another fetches
 * URIs (fetch/).
 */
#include "roles/agent/containers.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>

#include "net/base/log.h"
#include "net/base/time.h"
#include "net/limits.h"
#include "proto/jobs.pb.h"
#include "roles/agent/build_spec.h"
#include "roles/agent/checks.h"
#include "roles/agent/from_image.h"
#include "roles/agent/pulls.h"
#include "roles/agent/secret_words.h"
#include "roles/data/proofs.h"
#include "roles/data/volume_names.h"
#include "roles/mesos/build_task.h"
#include "roles/mesos/task_cause.h"
#include "roles/runtime/command.h"
#include "roles/runtime/container/paths.h"
#include "roles/agent/external.h"
#include "roles/agent/fetch/fetch.h"
#include "roles/agent/gpus.h"
#include "roles/agent/host/job.h"
#include "roles/agent/kept_layers.h"
#include "roles/agent/log_rules.h"
#include "roles/agent/nested/attach.h"
#include "roles/agent/nested/parent.h"
#include "roles/agent/network.h"
#include "roles/agent/operations.h"
#include "roles/agent/host/fstab.h"
#include "roles/agent/host/protect.h"
#include "roles/agent/host/withheld.h"
#include "roles/agent/tenancy.h"
#include "roles/agent/volume_leases.h"
#include "roles/agent/tenant_limits.h"
#include "roles/agent/sandbox.h"
#include "roles/agent/statsd.h"
#include "roles/mesos/stopping.h"
#include "roles/mesos/resources.h"
#include "roles/mesos/secrets.h"
#include "roles/node/identity/node_token.h"

#define IMAGE_PROGRESS_US (2 * SEC)

static void prepare_images(struct container *c);

static void on_progress(struct container *c, const char *text)
{
	if (c->events->progress)
		c->events->progress(c, text);
}

/* ---- images: the container's own, then those of its volumes ---- */

static size_t image_slots(const struct container *c) { return 1 + (c->info->container ? c->info->container->volumes_count : 0); }

/* Returns NULL if the volume is not an image or (slot 0) the container uses the host's root. */
static const char *image_name(const struct container *c, size_t slot)
{
	bool docker;
	const mesos_v1_Image *image = slot > 0 ? c->info->container->volumes[slot - 1].image : NULL;
	if (slot == 0)
		return command_image(c->info, &docker);
	return image && image->docker ? image->docker->name : NULL;
}

static const mesos_v1_Image *image_of(const mesos_v1_ContainerInfo *c, size_t slot)
{
	return slot > 0 ? c->volumes[slot - 1].image : c && c->mesos ? c->mesos->image : NULL;
}

static bool asks_again(const struct container *c, size_t slot)
{
	const mesos_v1_ContainerInfo *info = c->info->container;
	const mesos_v1_Image *image = image_of(info, slot);
	return (slot == 0 && info && info->docker && info->docker->force_pull_image) || (image && image->has_cached && !image->cached);
}

static void on_image_done(void *arg, struct str out, const struct err *failed)
{
	struct container *c = arg;
	struct err e = *failed;
	assert(c->phase == CONTAINER_PREPARING && c->image_count < image_slots(c));
	c->image_job = NULL;
	if (e.code != 0 || image_read(&c->spec_arena, out, &c->images[c->image_count], &e) != 0) {
		container_fail(c, &e);
		return;
	}
	bool docker = c->info->container && c->info->container->docker;
	timing_add(docker ? &c->agent->docker_pull : &c->agent->mesos_pull, loop_now_us(c->agent->node.loop) - c->image_since_us);
	c->image_count++;
	prepare_images(c);
}

/* Parses the "BYTES TOTAL" progress lines of a pull. The final result has no trailing newline. */
static void on_image_printed(void *arg, struct buf *out)
{
	struct container *c = arg;
	struct agent *a = c->agent;
	int64_t now = loop_now_us(a->node.loop);
	long long bytes, total;
	AUTO_FREE char *last = job_last_line(out);
	if (!last || sscanf(last, "%lld %lld", &bytes, &total) != 2 || now - c->image_told_us < IMAGE_PROGRESS_US)
		return;
	c->image_told_us = now;
	AUTO_FREE char *text = xasprintf("pulling %s: %lld of %lld MB", image_name(c, c->image_count), bytes / MIB, (total + MIB - 1) / MIB);
	on_progress(c, text);
}

/* Sets *out to the registry credentials in the image's config secret, if there is one. */
static int find_login(struct container *c, char **out, struct err *e)
{
	const mesos_v1_Image *image = image_of(container_info(c)->container, c->image_count);
	const mesos_v1_Secret *config = image && image->docker ? image->docker->config : NULL;
	struct str text;
	if (!config)
		return 0;
	if (secrets_value(config, &text, e) != 0)
		return err_wrap(e, "credentials for image '%s'", image->docker->name);
	*out = arena_str(&c->spec_arena, text);
	return 0;
}

static int image_job_start(struct container *c, const char *ref, struct err *e)
{
	dcos_ImageJob job = { .image = (char *)ref, .refresh = asks_again(c, c->image_count) };
	job.sandbox = c->info->command && c->info->command->uris_count > 0 ? c->sandbox : NULL;
	if (find_login(c, &job.login, e) != 0)
		return e->code;
	struct job_spec spec = { .printed = on_image_printed, .done = on_image_done, .arg = c };
	c->image_since_us = c->image_told_us = loop_now_us(c->agent->node.loop);
	c->image_job = pulls_start_job(c->agent, job, spec, e);
	return c->image_job ? 0 : e->code;
}

/* ---- the spec for the supervisor ---- */

/* A relative path is in the sandbox, and gets an empty file or directory there. */
static int set_target(struct container *c, const dcos_ContainerSpec *s, const char *path, dcos_ContainerMount *m, struct err *e)
{
	m->target = path[0] == '/' ? arena_strdup(&c->spec_arena, path) : arena_printf(&c->spec_arena, "%s/%s", s->sandbox_in, path);
	if (path[0] == '/')
		return 0;
	if (!m->secret && !(m->files && m->files->entries[0].data))
		return sandbox_make_dir(c, path, e);
	AUTO_FD int sandbox = open(c->sandbox, O_RDONLY | O_DIRECTORY | O_CLOEXEC), place = -1;
	return sandbox < 0 ? err_sys(e, "open '%s'", c->sandbox) : paths_make_target(sandbox, path, false, &place, e);
}

/* Adds a secret as an in-memory file. By default only the task's user can read it. */
static int add_secret(struct container *c, const mesos_v1_Volume *v, dcos_ContainerSpec *s, struct err *e)
{
	const mesos_v1_Secret *secret = v->source->secret;
	const char *path = v->container_path;
	struct str value;
	if (secrets_value(secret, &value, e) != 0)
		return err_wrap(e, "volume '%s'", path);
	if (!s->cgroup)
		return err_set(e, E_UNSUPPORTED, "the secret for '%s' needs an agent that runs as root", path);
	dcos_ContainerMount *m = &s->mounts[s->mounts_count++];
	m->secret = secret->value->data;
	m->has_read_only = m->read_only = true;
	m->has_mode = v->has_dcos_mode;
	m->mode = v->dcos_mode;
	m->has_uid = v->has_dcos_uid;
	m->uid = v->dcos_uid;
	m->has_gid = v->has_dcos_gid;
	m->gid = v->dcos_gid;
	return set_target(c, s, path, m, e);
}

static int read_files(struct container *c, dcos_FileTrees *out, struct err *e)
{
	const mesos_v1_Secret *files = container_info(c)->dcos_files;
	struct str bytes;
	if (files && (secrets_value(files, &bytes, e) != 0 || pb_read(&c->spec_arena, dcos_FileTrees_fields, bytes, out, e) != 0))
		return err_wrap(e, "the task's files");
	return 0;
}

/* Adds a named volume, files of the definition, or the one with the other in it. */
static int add_own(struct container *c, const mesos_v1_Volume *v, const dcos_FileTrees *files, dcos_ContainerSpec *s, struct err *e)
{
	dcos_ContainerMount *m = &s->mounts[s->mounts_count++];
	if (volume_name_of_mount(v) && volumes_find_named(c, s, volume_name_of_mount(v), m, e) != 0)
		return e->code;
	if (!s->cgroup)
		return err_set(e, E_UNSUPPORTED, "the files for '%s' need an agent that runs as root", v->container_path);
	if (v->has_dcos_files && (v->dcos_files >= files->trees_count || files->trees[v->dcos_files].entries_count == 0))
		return err_set(e, E_INVALID, "the task has no files for '%s'", v->container_path);
	if (m->source && v->dcos_sub_path) {
		m->within = m->source;
		m->source = arena_strdup(&c->spec_arena, v->dcos_sub_path);
	}
	m->files = v->has_dcos_files ? &files->trees[v->dcos_files] : NULL;
	m->fill &= !v->dcos_no_copy && !m->files;
	m->has_read_only = true;
	m->read_only = v->mode == mesos_v1_Volume_Mode_RO;
	return set_target(c, s, v->container_path, m, e);
}

/* Sets up an image volume with a writable layer private to the container. */
static void set_image_volume(struct container *c, size_t slot, dcos_ContainerSpec *s, dcos_ContainerMount *m)
{
	AUTO_FREE char *writable = sandbox_writable(c->agent, c->id);
	s->writable = arena_strdup(&c->spec_arena, writable);
	m->layers = c->images[slot].layers.rows;
	m->layers_count = (pb_size_t)c->images[slot].layers.count;
	m->source = arena_printf(&c->spec_arena, "%s/volume-%zu", writable, slot);
}

static int add_mount(struct container *c, const mesos_v1_Volume *v, size_t slot, const dcos_FileTrees *files,
		     dcos_ContainerSpec *s, struct err *e)
{
	if ((volume_name_of_mount(v) || v->has_dcos_files) && v->container_path && v->container_path[0])
		return add_own(c, v, files, s, e);
	if (v->source && v->source->type == mesos_v1_Volume_Source_Type_SECRET && v->container_path && v->container_path[0])
		return add_secret(c, v, s, e);
	if (v->source && v->source->csi_volume)
		return err_set(e, E_UNSUPPORTED, "volume '%s' needs the CSI plugin '%s', but agents have no "
			       "CSI plugins; use the provider nfs or a volume plugin",
			       v->container_path, v->source->csi_volume->plugin_name);
	struct arena *a = &c->spec_arena;
	dcos_ContainerMount *m = &s->mounts[s->mounts_count];
	if (v->source && v->source->type == mesos_v1_Volume_Source_Type_SANDBOX_PATH && nested_volume(c, v, m, e) != 0)
		return e->code;
	const char *external = external_path(c, v);
	if (external)
		m->source = (char *)external;
	if (image_name(c, slot) && !s->cgroup)
		return err_set(e, E_UNSUPPORTED, "the image for '%s' needs an agent that runs as root", v->container_path);
	if (image_name(c, slot))
		set_image_volume(c, slot, s, m);
	if (!v->container_path || !v->container_path[0] || (v->source && !v->host_path && !m->within && !m->source) || (v->image && !m->source))
		return err_set(e, E_UNSUPPORTED,
			       "unsupported volume: a task's volume must be a path on the host or "
			       "in the sandbox");
	const char *host = v->host_path ? v->host_path : v->container_path;
	if (!m->within && !m->source && host[0] != '/') {
		if (strstr(host, ".."))
			return err_set(e, E_INVALID, "volume path '%s' leaves the sandbox", host);
		m->within = c->sandbox;
	}
	if (!m->source)
		m->source = arena_strdup(a, host);
	if (m->within == c->sandbox)
		volumes_follow(a, s, m->source, m);
	m->files = NULL;                         /* those of a volume that it leads into */
	m->has_read_only = true;
	m->read_only |= v->mode == mesos_v1_Volume_Mode_RO;
	s->mounts_count++;
	return set_target(c, s, v->container_path, m, e);
}

/* Derives the limits from the resources. container_events.describe may override them. */
static void set_limits(const struct container *c, dcos_ContainerSpec *s)
{
	s->has_cpus_milli = s->has_mem_bytes = s->has_yields = true;
	s->cpus_milli = (int64_t)(runtime_request(c->info, "cpus") * 1000.0 + 0.5);
	s->mem_bytes = (int64_t)(runtime_request(c->info, "mem") * (double)MIB);
	s->mem_bytes = MAX(s->mem_bytes, (int64_t)CGROUP_MEM_MIN);
	s->yields = resources_any_revocable(c->info->resources, c->info->resources_count);
}

/*
 * Applies TaskInfo.limits as Mesos 1.10 does. A CPU limit is a quota, even if CFS is otherwise off,
 * and does not change the shares. Memory may grow up to the limit; the part above the request is
 * reclaimed first under memory pressure. Infinity means no limit.
 */
static void raise_limits(const mesos_v1_TaskInfo *t, dcos_ContainerSpec *s)
{
	struct headroom extra = runtime_headroom(t);
	for (size_t i = 0; i < t->limits_count; i++)
		s->cfs |= cstr_eq(t->limits[i].key, "cpus") && s->cpus_milli > 0;
	if (extra.cpus_milli > 0) {
		s->cfs = extra.cpus_milli < HEADROOM_CPUS_MILLI_MAX;
		s->has_cpus_cap_milli = s->cfs;
		s->cpus_cap_milli = s->cfs ? s->cpus_milli + extra.cpus_milli : 0;
	}
	if (extra.mem_bytes > 0) {
		s->has_mem_soft_bytes = true;
		s->mem_soft_bytes = s->mem_bytes;
		s->mem_bytes += extra.mem_bytes;
	}
}

static void set_nameservers(struct container *c, dcos_ContainerSpec *s)
{
	struct str rest = str_of(c->agent->config.dns ? c->agent->config.dns : "");
	s->nameservers = arena_array(&c->spec_arena, char *, rest.len + 1);
	while (rest.p && rest.len > 0) {
		struct str one = str_trim(str_cut(&rest, '\n'));
		if (one.len > 0)
			s->nameservers[s->nameservers_count++] = arena_str(&c->spec_arena, one);
	}
}

static void set_image(struct container *c, const struct image *image, dcos_ContainerSpec *s)
{
	AUTO_FREE char *writable = sandbox_writable(c->agent, c->id);
	s->layers = image->layers.rows;
	s->layers_count = (pb_size_t)image->layers.count;
	s->writable = arena_strdup(&c->spec_arena, writable);
	s->program = image->program;
}

static void set_facts(const struct container *c, dcos_ContainerSpec *s)
{
	const mesos_v1_TaskInfo *info = c->info;
	s->container_id = c->id;
	s->framework_id = c->framework_id;
	s->task_id = c->task_id;
	s->sandbox = c->sandbox;
	s->has_grace_us = s->has_privileged = true;
	s->grace_us = stopping_grace_us(info);
	s->privileged = info->container && info->container->docker && info->container->docker->privileged;
	s->has_max_run_us = info->max_completion_time != NULL;
	s->max_run_us = s->has_max_run_us ? info->max_completion_time->nanoseconds / 1000 : 0;
	s->has_tells_killing = s->has_holds = s->has_forgets = s->forgets = true;
}

/* Builds the command line and the environment. hostname NULL: the container has none of its own. */
static int build_command(struct container *c, const struct image *image, const char *hostname,
			 dcos_ContainerSpec *s, struct err *e)
{
	struct agent *a = c->agent;
	bool on_host = !image && access("/bin/bash", X_OK) == 0;
	struct command_input in = {
		.task = container_info(c), .image = image, .defaults = &a->executor_env, .framework_id = c->framework_id,
		.framework_user = c->framework->user, .agent_id = a->info.id->value, .ip = a->node.ip,
		.hostname = hostname ? hostname : a->node.hostname,
		.port = a->config.port, .container_id = c->id, .sandbox_in = s->sandbox_in, .self = a->self, .home = getenv("HOME"),
		.bash = on_host ? "/bin/bash" : NULL, .recovery_us = a->config.recovery_timeout_us,
		.back_us = a->config.reregistration_timeout_us / 2, .shutdown_us = command_shutdown_us(c->info->executor, a->config.shutdown_grace_us),
	};
	c->events->describe(c, s, &in);
	s->has_cfs = true;
	s->cfs = a->config.cfs && s->cpus_milli > 0;
	raise_limits(c->info, s);
	int rc = command_build(&c->spec_arena, &in, s, e);
	if (rc == 0)
		statsd_offer(c, s);
	return rc;
}

static int add_mounts(struct container *c, dcos_ContainerSpec *s, struct err *e)
{
	const mesos_v1_ContainerInfo *info = container_info(c)->container;
	size_t count = info ? info->volumes_count : 0;
	s->mounts = arena_array(&c->spec_arena, dcos_ContainerMount, count + c->info->resources_count + 1u);
	dcos_FileTrees files = { 0 };
	int rc = volumes_mount(c, s, e);
	if (rc == 0)
		rc = read_files(c, &files, e);
	/* External volumes come first, because a relative host path may lead into one. */
	for (int external = 1; external >= 0; external--)
		for (size_t i = 0; i < count && rc == 0; i++)
			if ((external_path(c, &info->volumes[i]) || volume_name_of_mount(&info->volumes[i])) == external)
				rc = add_mount(c, &info->volumes[i], i + 1, &files, s, e);
	return rc;
}

static int build_checks(struct container *c, const struct image *image, dcos_ContainerSpec *s, struct err *e)
{
	int rc = checks_build(&c->spec_arena, container_info(c), network_ip(c), s, e);
	if (rc == 0)
		rc = secret_words_replace(&c->spec_arena, container_info(c), s, e);
	if (rc == 0)
		from_image_checks(&c->spec_arena, c->info, image ? &image->config : NULL, s);
	return rc;
}

static int build_spec(struct container *c, struct err *e)
{
	struct agent *a = c->agent;
	const struct image *image = image_name(c, 0) ? &c->images[0] : NULL;
	const mesos_v1_ContainerInfo *info = container_info(c)->container;
	struct arena *arena = &c->spec_arena;
	dcos_ContainerSpec *s = arena_new(arena, dcos_ContainerSpec);
	AUTO_FREE char *cgroup = container_cgroup(a, c->id);
	struct docker_run run;
	assert(!c->spec && c->phase == CONTAINER_PREPARING);
	if (runtime_read(arena, info, &image, &run, e) != 0)
		return e->code;
	set_facts(c, s);
	s->cgroup = arena_strdup(arena, cgroup);
	s->sandbox_in = image && cgroup ? SANDBOX_IN_IMAGE : c->sandbox;
	set_limits(c, s);
	set_nameservers(c, s);
	nested_spec(c, s);
	nested_stdio(arena, info, s);
	s->has_takes_input = s->takes_input = run.interactive && !s->tty;
	s->has_resume_us = attach_is_attended(c);
	s->resume_us = s->has_resume_us ? a->config.session_timeout_us : 0;
	docker_run_set_gateway(&run, arena, a->node.ip);
	if (image)
		set_image(c, image, s);
	int rc = add_mounts(c, s, e);
	if (rc != 0)
		return rc;
	c->spec = s;
	char *hostname = runtime_hostname(arena, &run);
	hostname = hostname ? hostname : network_hostname(c);
	rc = build_command(c, image, hostname, s, e);
	network_spec(c, hostname, s);
	if (rc == 0)
		rc = gpus_give(c, image != NULL, &run, e);
	if (rc == 0 && build_task_is(c->info))
		rc = build_spec_equip(c, s, e);
	struct runtime_tenancy tenancy = tenancy_of(a, arena, c->info, image != NULL);
	if (rc == 0)
		rc = runtime_build(&a->runtime, arena, c->info, image, &run, &tenancy, s, e);
	if (rc == 0 && build_task_is(c->info))
		build_spec_limit(c, s);
	if (rc == 0 && cstr_starts(c->task_id, PROOFS_TASKS))
		build_spec_give_way(s);
	if (rc == 0 && !network_namespace(c))
		withheld_deny(a, arena, s);
	if (rc == 0)
		rc = fstab_check_volumes(s, e);
	bool like_docker = info && info->type == mesos_v1_ContainerInfo_Type_DOCKER;
	s->has_outlives_oom = s->outlives_oom = like_docker && !build_task_is(c->info);
	if (rc == 0 && like_docker)
		rc = volumes_make_missing(c, s, e);
	if (rc == 0)
		rc = log_rules_build(arena, a->config.log_bytes, a->config.log_files, s, e);
	if (rc == 0)
		rc = tenant_limits_apply(c, s, e);
	protect_neighbours(a, s->limits);
	return rc != 0 ? rc : build_checks(c, image, s, e);
}

/* ---- the supervisor's process ---- */

int launch_start_ticks(pid_t pid, int64_t *out)
{
	char path[64], text[1024];
	(void)snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd >= 0 ? read(fd, text, sizeof(text)) : -1;
	ssize_t close_paren = n > 0 ? str_rfind(str_n(text, (size_t)n), ')') : -1;
	if (close_paren < 0)
		return E_NOTFOUND;
	struct str rest = str_from(str_n(text, (size_t)n), (size_t)close_paren + 2);   /* field 3 begins here */
	struct str field = { NULL, 0 };
	for (int i = 3; i <= 22; i++)
		field = str_cut(&rest, ' ');
	return str_i64(field, out) ? 0 : E_NOTFOUND;
}

static void on_supervisor_exit(struct child *child, int status UNUSED)
{
	struct container *c = container_of(child, struct container, supervisor);
	c->agent->metrics.executors_terminated++;
	if (c->terminal)
		return;
	container_lost(c, mesos_v1_TaskStatus_Reason_REASON_EXECUTOR_TERMINATED,
		       "Abnormal executor termination: it exited without reporting its task's status");
}

static void on_registration_due(struct loop_timer *timer)
{
	struct container *c = container_of(timer, struct container, deadline);
	if (c->peer || c->phase != CONTAINER_STARTING)
		return;
	if (c->supervisor_pid > 0)
		(void)kill(c->supervisor_pid, SIGKILL);
	char waited[32];
	time_duration(c->agent->config.registration_timeout_us, waited);
	container_lost(c, mesos_v1_TaskStatus_Reason_REASON_EXECUTOR_REGISTRATION_TIMEOUT,
			   arena_printf(&c->arena, "Executor did not register within %s", waited));
}

static int supervisor_spawn(struct container *c, struct err *e)
{
	struct agent *a = c->agent;
	AUTO_FREE char *recovery = xasprintf("%llds", (long long)(a->config.recovery_timeout_us / SEC));
	AUTO_FREE char *own_cgroup = xasprintf("%s/executors", a->config.common.cgroup);
	char *argv[22] = { "dcos-node", "executor", "--socket", a->supervisor_socket, "--container-id", c->id,
			   "--recovery-timeout", recovery, "--log-level", a->config.common.log_level };
	char *env[] = { NULL };
	struct child_spec spec = CHILD_SPEC_INIT;
	size_t n = 10;
	assert(c->supervisor_pid == 0);
	if (c->spec->cgroup) {
		argv[n++] = "--cgroup";
		argv[n++] = c->spec->cgroup;
		argv[n++] = "--own-cgroup";
		argv[n++] = own_cgroup;
	}
	char *lease = volume_leases_find(a, &c->spec_arena, c->info);
	if (lease) {
		argv[n++] = "--lease";
		argv[n++] = lease;
	}
	if (nested_args(c, argv, n, e) != 0)
		return e->code;
	spec.argv = argv;
	spec.envp = env;
	spec.stderr_fd = STDERR_FILENO;
	spec.new_session = spec.sealed = true;       /* its children run in containers */
	int rc = child_start(a->node.loop, &c->supervisor, &spec, on_supervisor_exit, e);
	if (rc != 0)
		return rc;
	c->supervisor_pid = c->supervisor.pid;
	/* if it has exited, on_supervisor_exit follows */
	(void)launch_start_ticks(c->supervisor_pid, &c->supervisor_ticks);
	return 0;
}

void launch_start(struct container *c)
{
	struct err e = { 0 };
	assert(c->spec && !c->fetch && !c->image_job);
	if (supervisor_spawn(c, &e) != 0) {
		container_fail(c, &e);
		return;
	}
	assert(c->phase == CONTAINER_PREPARING);
	c->phase = CONTAINER_STARTING;
	loop_timer_start(c->agent->node.loop, &c->deadline, c->agent->config.registration_timeout_us, on_registration_due);
	/* This write makes the launch durable: nothing runs before it is on disk. */
	c->started_seq = container_say(c, mesos_v1_TaskState_TASK_STARTING, false, mesos_v1_TaskStatus_Reason_REASON_COMMAND_EXECUTOR_FAILED, NULL);
	if (c->session)                          /* it must also start when the disk is full */
		c->started_seq = 0;
}

/* ---- preparation ---- */

/* Uses a built-in or stored image, or else starts an image_job to load or pull it. */
static int prepare_image(struct container *c, const char *name, struct err *e)
{
	struct agent *a = c->agent;
	struct err why = { 0 };
	char *ref;
	int rc = image_ref_normalize(&c->spec_arena, str_of(name), &ref, e);
	if (rc != 0)
		return rc;
	rc = image_builtin(&c->spec_arena, a->config.store_dir, ref, &c->images[c->image_count], &why);
	if (rc == 0)
		return 0;
	if (rc != E_NOTFOUND)
		return err_set(e, why.code, "%s", why.text);
	if (!a->config.isolate)
		return err_set(e, E_UNSUPPORTED, "image '%s' is not built in, and other images need an agent that runs as root", name);
	if (!asks_again(c, c->image_count) && image_store_known(&c->spec_arena, a->config.store_dir, ref, &c->images[c->image_count]))
		return 0;
	return image_job_start(c, ref, e);
}

/* Drops a task whose reservations or volumes are missing. A retry may work. */
static void drop(struct container *c, const char *why)
{
	(void)container_say(c, mesos_v1_TaskState_TASK_DROPPED, true, mesos_v1_TaskStatus_Reason_REASON_RESOURCES_UNKNOWN, why);
}

static void on_volumes(struct container *c, const struct err *failed)
{
	struct err e = *failed;
	assert(c->phase == CONTAINER_PREPARING && !c->volumes_ready && c->image_count == image_slots(c));
	if (e.code != 0 || build_spec(c, &e) != 0)
		container_fail(c, &e);
	else if (!from_image_volumes(&c->spec_arena, c->info, c->spec))
		drop(c, SAYS_IMAGE_VOLUMES);
	else if (kept_layers_equip(c, &e) != 0)
		container_fail(c, &e);
	else
		launch_start(c);
}

/* Prepares the images one at a time, then continues with the volumes and the spec. */
static void prepare_images(struct container *c)
{
	struct err e = { 0 };
	int rc = 0;
	assert(c->phase == CONTAINER_PREPARING && !c->image_job);
	for (; rc == 0 && c->image_count < image_slots(c); c->image_count++) {
		const char *name = image_name(c, c->image_count);
		rc = name ? prepare_image(c, name, &e) : 0;
		if (rc == 0 && c->image_job)
			return;
	}
	if (rc != 0)
		container_fail(c, &e);
	else if (external_mount(c, on_volumes))
		on_volumes(c, &e);
}

static void prepare_root(struct container *c, const struct err *no_network)
{
	assert(c->phase == CONTAINER_PREPARING && !c->images);
	c->images = arena_array(&c->spec_arena, struct image, image_slots(c));
	c->image_count = 0;
	if (no_network->code != 0)
		container_fail(c, no_network);
	else
		prepare_images(c);
}

static void prepare(struct container *c)
{
	struct err none = { 0 };
	if (!network_attach(c, prepare_root))
		prepare_root(c, &none);
}

static void on_fetch_done(struct container *c, const struct err *e)
{
	struct err why = *e;
	assert(c->phase == CONTAINER_PREPARING);
	c->fetch = NULL;
	*(why.code == 0 ? &c->agent->metrics.fetches_succeeded : &c->agent->metrics.fetches_failed) += 1;
	if (why.code == 0) {
		prepare(c);
		return;
	}
	(void)err_wrap(&why, "Failed to fetch all URIs for container '%s'", c->id);
	container_fail(c, &why);
}

/* URIs are fetched before the image because they may include registry credentials. */
void container_launch(struct container *c)
{
	struct err e = { 0 };
	bool uris = c->info->command && c->info->command->uris_count > 0;
	assert(c->phase == CONTAINER_PREPARING && !c->fetch && !c->image_job);
	if (operations_check(c->agent, c->info, &e) != 0) {
		drop(c, e.text);
		return;
	}
	int rc = sandbox_make(c, &e);
	if (rc == 0 && uris) {
		c->fetch = fetch_start(c, on_progress, on_fetch_done, &e);
		rc = e.code;
	}
	if (rc != 0)
		container_fail(c, &e);
	else if (!uris)
		prepare(c);
}
