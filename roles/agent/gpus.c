/* SPDX-License-Identifier: Apache-2.0 */
/*
 * GPU allocation, see gpus.h. Images see the driver's files in /usr/local/nvidia, as with Mesos'
 * volume for nvidia/cuda images.
 */
#include "roles/agent/gpus.h"

#include <dirent.h>
#include <limits.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/http/http.h"
#include "roles/agent/executors.h"
#include "roles/agent/host/job.h"

#define GPUS_MAX 64
#define DRIVER_FILES_MAX 256
#define UVM_DEVICE "/dev/nvidia-uvm"
#define DRIVER_IN_IMAGE "/usr/local/nvidia"

/* ---- detection ---- */

int gpus_read(struct arena *a, const char *text, struct image_strings *out, struct err *e)
{
	struct str rest = str_of(text);
	*out = (struct image_strings){ arena_array(a, char *, GPUS_MAX), 0 };
	while (rest.p && rest.len > 0) {
		uint64_t number;
		struct str one = str_trim(str_cut(&rest, ','));
		if (out->count == GPUS_MAX)
			return err_set(e, E_USAGE, "--nvidia-gpu-devices lists more than %d devices", GPUS_MAX);
		if (str_u64(one, &number))
			out->rows[out->count++] = arena_printf(a, "/dev/nvidia%llu", (unsigned long long)number);
		else if (one.len > 1 && one.p[0] == '/')
			out->rows[out->count++] = arena_str(a, one);
		else
			return err_set(e, E_USAGE,
				       "--nvidia-gpu-devices: expected device indexes or paths "
				       "such as 0,1, got '" STR_FMT "'",
				       STR_ARG(one));
	}
	return 0;
}

static size_t gpus_in(const mesos_v1_Resource *rows, size_t count)
{
	double sum = 0;
	for (size_t i = 0; i < count; i++)
		sum += cstr_eq(rows[i].name, "gpus") && rows[i].scalar ? rows[i].scalar->value : 0;
	return sum > 0 ? (size_t)sum : 0;
}

static char *owner_path(const struct agent *a, size_t gpu)
{
	AUTO_BUF struct buf name = BUF_INIT;
	url_encode(&name, str_of(a->gpus.rows[gpu]));
	return xasprintf("%s/gpus/%s", a->config.work_dir, buf_cstr(&name));
}

static int read_owners(struct agent *a, struct err *e)
{
	AUTO_FREE char *dir = xasprintf("%s/gpus", a->config.work_dir);
	struct err none;
	a->gpu_owners = xcalloc(a->gpus.count + 1, sizeof(*a->gpu_owners));
	for (size_t i = 0; i < a->gpus.count; i++) {
		AUTO_FREE char *path = owner_path(a, i);
		(void)file_read(path, &a->gpu_owners[i], &none);      /* missing if never allocated */
	}
	return a->gpus.count > 0 ? node_mkdirs(dir, 0700, e) : 0;
}

static void on_uvm_loaded(void *arg UNUSED, struct str out UNUSED, const struct err *e)
{
	if (e->code != 0)
		LOG(WARN, "cannot create " UVM_DEVICE ", which CUDA needs", "error=\"%s\"", e->text);
}

/* CUDA loads this kernel module on first use, but cannot do so from a container. */
static void load_uvm(struct agent *a)
{
	static char *const argv[] = { "nvidia-modprobe", "-u", "-c", "0", NULL };
	AUTO_FREE char *path = file_program(argv[0]);
	struct job_spec spec = { .path = path, .argv = argv, .timeout_us = MINUTE, .what = argv[0],
				 .done = on_uvm_loaded };
	struct err e = { 0 };
	if (path && access(UVM_DEVICE, F_OK) != 0 && !job_start(a->node.loop, &spec, &e))
		on_uvm_loaded(NULL, STR(""), &e);
}

int gpus_detect(struct agent *a, struct err *e)
{
	size_t offered = gpus_in(a->info.resources, a->info.resources_count);
	if (a->config.gpu_devices && gpus_read(&a->arena, a->config.gpu_devices, &a->gpus, e) != 0)
		return e->code;
	if (a->config.gpu_devices && a->gpus.count != offered)
		return err_set(e, E_USAGE,
			       "--resources offers %zu gpus, but --nvidia-gpu-devices lists %zu",
			       offered, a->gpus.count);
	if (offered > 0)
		load_uvm(a);
	if (a->config.gpu_devices)
		return read_owners(a, e);
	a->gpus.rows = arena_array(&a->arena, char *, offered + 1);
	for (size_t i = 0; i < offered; i++) {
		char *path = arena_printf(&a->arena, "/dev/nvidia%zu", i);
		if (access(path, F_OK) == 0)
			a->gpus.rows[a->gpus.count++] = path;
	}
	if (a->gpus.count < offered)
		LOG(WARN, "gpus are offered without devices; --nvidia-gpu-devices names them", "offered=%zu found=%zu", offered, a->gpus.count);
	return read_owners(a, e);
}

/* ---- allocation ---- */

/* Returns the GPU's container, or NULL if that is unknown or has ended. */
static struct container *owner_of(const struct agent *a, size_t gpu)
{
	struct container *c = a->gpu_owners[gpu] ? container_find(a, a->gpu_owners[gpu]) : NULL;
	return c && c->phase != CONTAINER_ENDED ? c : NULL;
}

/* Whether it is an executor whose GPUs belonged to its tasks, all of which have ended. */
static bool is_idle(const struct container *c)
{
	const struct executor *x = executor_of(c);
	if (!x || gpus_in(c->info->resources, c->info->resources_count) > 0)
		return false;
	list_each(&x->tasks, it)
		if (!list_entry(it, struct task, executor_link)->terminal)
			return false;
	return true;
}

static bool is_taken(const struct agent *a, size_t gpu)
{
	const struct container *c = owner_of(a, gpu);
	return c && !is_idle(c);
}

/* A container's access to a device cannot be withdrawn, so an idle owner is killed. */
static int take(struct agent *a, size_t gpu, const char *container_id, struct err *e)
{
	AUTO_FREE char *path = owner_path(a, gpu);
	struct container *idle = owner_of(a, gpu);
	if (idle && !idle->terminal) {
		LOG(INFO, "killing an idle executor for its GPU", "executor=%s", idle->executor_id);
		container_kill(idle, &(int64_t){ 0 });
	}
	free(a->gpu_owners[gpu]);
	a->gpu_owners[gpu] = xstrdup(container_id);
	return file_write_text(path, 0600, container_id, e);
}

/* Allocates `wanted` free devices into `out`, which must have room for them. */
static int choose(struct container *c, size_t wanted, struct image_strings *out, struct err *e)
{
	struct agent *a = c->agent;
	size_t free_ = 0;
	for (size_t i = 0; i < a->gpus.count; i++)
		free_ += !is_taken(a, i);
	if (free_ < wanted)
		return err_set(e, E_CONFLICT, "%zu gpus were requested, but only %zu are free", wanted, free_);
	for (size_t i = 0; i < a->gpus.count && out->count < wanted; i++) {
		if (is_taken(a, i))
			continue;
		if (take(a, i, c->id, e) != 0)
			return e->code;
		out->rows[out->count++] = a->gpus.rows[i];
	}
	return 0;
}

/* A custom executor runs its tasks in its own container, so it needs their devices too. */
static size_t gpus_needed(const struct container *c)
{
	const struct executor *x = executor_of(c);
	size_t count = gpus_in(c->info->resources, c->info->resources_count);
	if (!x)
		return count;
	list_each(&x->tasks, it) {
		const struct task *t = list_entry(it, struct task, executor_link);
		count += t->terminal ? 0 : gpus_in(t->info->resources, t->info->resources_count);
	}
	return count;
}

bool gpus_suffice(const struct container *c, const mesos_v1_TaskInfo *task)
{
	const struct agent *a = c->agent;
	size_t more = gpus_in(task->resources, task->resources_count), held = 0;
	if (more == 0 || a->gpus.count == 0 || c->phase == CONTAINER_PREPARING)
		return true;
	for (size_t i = 0; i < a->gpus.count; i++)
		held += cstr_eq(a->gpu_owners[i], c->id);
	return gpus_needed(c) + more <= held;
}

/* ---- driver files, control devices and variables ---- */

static void add_device(struct arena *a, struct docker_run *run, const char *path)
{
	if (access(path, F_OK) == 0)
		run->devices[run->devices_count++] = (dcos_ContainerDevice){ .source = arena_strdup(a, path), .path = arena_strdup(a, path), .access = "rw" };
}

static bool is_driver_file(const char *name)
{
	static const char *const begins[] = { "libcuda.so", "libnvidia-", "libnvcuvid.so", "libnvoptix.so", "nvidia-smi" };
	for (size_t i = 0; i < ARRAY_LEN(begins); i++)
		if (cstr_starts(name, begins[i]))
			return true;
	return false;
}

/*
 * Mounts the driver's files from the host, since they must match its kernel module. Symlinks are
 * resolved here because their targets may not exist in the image.
 */
static void add_driver_dir(struct arena *a, struct docker_run *run, const char *dir, const char *to)
{
	DIR *d = opendir(dir);
	struct dirent *de;
	while (d && (de = readdir(d)) && run->volumes_count < DRIVER_FILES_MAX) {
		char real[PATH_MAX];
		char *path = arena_printf(a, "%s/%s", dir, de->d_name);
		if (is_driver_file(de->d_name) && realpath(path, real))
			run->volumes[run->volumes_count++] = (dcos_ContainerMount){
				.source = arena_strdup(a, real), .target = arena_printf(a, DRIVER_IN_IMAGE "/%s/%s", to, de->d_name),
				.has_read_only = true, .read_only = true };
	}
	if (d)
		(void)closedir(d);
}

static void add_driver(struct arena *a, struct docker_run *run)
{
	dcos_ContainerMount *all = arena_array(a, dcos_ContainerMount, run->volumes_count + DRIVER_FILES_MAX);
	if (run->volumes_count > 0)
		memcpy(all, run->volumes, run->volumes_count * sizeof(*all));
	run->volumes = all;
	add_driver_dir(a, run, "/usr/lib64", "lib64");
	add_driver_dir(a, run, "/usr/lib/x86_64-linux-gnu", "lib64");
	add_driver_dir(a, run, "/usr/bin", "bin");
}

/* Returns the NVIDIA device indexes, such as "0,1", or NULL for other vendors. */
static char *nvidia_numbers(struct arena *a, const struct image_strings *gpus)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (size_t i = 0; i < gpus->count; i++) {
		const char *name = strrchr(gpus->rows[i], '/') + 1;
		if (cstr_starts(name, "nvidia"))
			buf_printf(&out, "%s%s", out.len > 0 ? "," : "", name + strlen("nvidia"));
	}
	return out.len > 0 ? arena_str(a, buf_view(&out)) : NULL;
}

static void add_variable(struct arena *a, struct docker_run *run, const char *text)
{
	char **all = arena_array(a, char *, run->env.count + 1u);
	if (run->env.count > 0)
		memcpy(all, run->env.rows, run->env.count * sizeof(*all));
	run->env.rows = all;
	run->env.rows[run->env.count++] = (char *)text;
}

static void add_devices(struct arena *a, struct docker_run *run, const struct image_strings *gpus)
{
	static const char *const of_all[] = {
		"/dev/nvidiactl", UVM_DEVICE, "/dev/nvidia-uvm-tools", "/dev/nvidia-modeset", "/dev/kfd",
	};
	size_t room = run->devices_count + gpus->count + ARRAY_LEN(of_all);
	dcos_ContainerDevice *all = arena_array(a, dcos_ContainerDevice, room);
	if (run->devices_count > 0)
		memcpy(all, run->devices, run->devices_count * sizeof(*all));
	run->devices = all;
	for (size_t i = 0; i < gpus->count; i++)
		add_device(a, run, gpus->rows[i]);
	for (size_t i = 0; i < ARRAY_LEN(of_all); i++)
		add_device(a, run, of_all[i]);
}

int gpus_give(struct container *c, bool has_image, struct docker_run *run, struct err *e)
{
	struct arena *a = &c->spec_arena;
	size_t wanted = gpus_needed(c);
	if (c->agent->gpus.count == 0)
		return 0;
	/* A pod's containers cannot open more than their parent, which runs no program of the user. */
	if (executor_of(c) && executor_is_default(c->info->executor)) {
		add_devices(a, run, &c->agent->gpus);
		return 0;
	}
	if (wanted == 0)
		return 0;
	struct image_strings own = { arena_array(a, char *, wanted), 0 };
	if (choose(c, wanted, &own, e) != 0)
		return e->code;
	add_devices(a, run, &own);
	char *numbers = nvidia_numbers(a, &own);
	if (numbers)
		add_variable(a, run, arena_printf(a, "NVIDIA_VISIBLE_DEVICES=%s", numbers));
	if (numbers && has_image)
		add_driver(a, run);
	return 0;
}
