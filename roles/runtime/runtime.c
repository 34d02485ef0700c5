/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Container privileges and limits, see runtime.h. By default a task on the host's root has the
 * agent's privileges, a task with an image has Docker's, and a privileged task has all.
 */
#include "roles/runtime/runtime.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>
#include <sys/sysmacros.h>

#include "net/base/log.h"
#include "net/base/map.h"
#include "net/base/time.h"
#include "net/protobuf/pb_util.h"
#include "roles/runtime/container/ids.h"
#include "roles/runtime/container/kernel.h"
#include "roles/runtime/container/mountfd.h"
#include "roles/runtime/container/tree.h"
#include "roles/runtime/container/users.h"
#include "roles/mesos/stopping.h"
#include "roles/mesos/build_task.h"
#include "roles/mesos/capability.h"
#include "roles/node/access/host_needs.h"

#define MEM_MAX_MB 1e9

/* Returns the agent's bounding set. It cannot grant capabilities that it lacks. */
static uint64_t own_capabilities(void)
{
	uint64_t own = 0;
	for (int cap = 0; cap < CAPABILITY_COUNT; cap++)
		if (prctl(PR_CAPBSET_READ, cap, 0, 0, 0) == 1)
			own |= 1ull << cap;
	return own;
}

static int check_own(uint64_t wanted, struct err *e)
{
	uint64_t missing = wanted & ~own_capabilities();
	return missing == 0 ? 0
			    : err_set(e, E_DENIED,
				      "the container requests capability %s, which the agent "
				      "itself lacks",
				      capability_name(__builtin_ctzll(missing)));
}

/* ---- Mesos' LinuxInfo and RLimitInfo ---- */

static int read_set(const mesos_v1_CapabilityInfo *info, uint64_t *out, struct err *e)
{
	*out = 0;
	for (size_t i = 0; i < info->capabilities_count; i++) {
		int cap = (int)info->capabilities[i] - (int)mesos_v1_CapabilityInfo_Capability_CHOWN;
		if (cap < 0 || cap >= CAPABILITY_COUNT)
			return err_set(e, E_INVALID, "the container requests an unknown capability");
		*out |= 1ull << cap;
	}
	return check_own(*out, e);
}

/* Applies cap-add ALL, then cap-drop, then named cap-add, in Docker's order. */
static int change_capabilities(const struct docker_run *run, dcos_ContainerRights *r, struct err *e)
{
	bool all = run->cap_add == CAPABILITIES_ALL;
	if (!r->has_bounding || (!run->cap_add && !run->cap_drop))
		return 0;
	r->bounding = (all ? own_capabilities() : r->bounding) & ~run->cap_drop;
	r->bounding |= all ? 0 : run->cap_add;
	return check_own(r->bounding & run->cap_add, e);
}

/* If only effective capabilities are given, they are the bounding set too. */
static int set_capabilities(const mesos_v1_LinuxInfo *l, dcos_ContainerRights *r, struct err *e)
{
	const mesos_v1_CapabilityInfo *effective = l->effective_capabilities ? l->effective_capabilities : l->capability_info;
	int rc = 0;
	if (effective)
		rc = read_set(effective, &r->ambient, e);
	if (rc == 0 && (l->bounding_capabilities || effective)) {
		r->has_bounding = true;
		rc = read_set(l->bounding_capabilities ? l->bounding_capabilities : effective, &r->bounding, e);
	}
	if (rc == 0 && r->has_bounding && (r->ambient & ~r->bounding))
		rc = err_set(e, E_INVALID,
			     "the container's effective capabilities must be a subset of its "
			     "bounding capabilities");
	r->has_ambient = r->ambient != 0;
	return rc;
}

static int set_rlimits(struct arena *arena, const mesos_v1_RLimitInfo *info, const struct docker_run *run, dcos_ContainerRights *r, struct err *e)
{
#define ROW(name) [mesos_v1_RLimitInfo_RLimit_Type_RLMT_##name] = RLIMIT_##name
	static const int8_t resources[] = {
		[mesos_v1_RLimitInfo_RLimit_Type_UNKNOWN] = -1,
		ROW(AS), ROW(CORE), ROW(CPU), ROW(DATA), ROW(FSIZE), ROW(LOCKS), ROW(MEMLOCK), ROW(MSGQUEUE), ROW(NICE), ROW(NOFILE),
		ROW(NPROC), ROW(RSS), ROW(RTPRIO), ROW(RTTIME), ROW(SIGPENDING), ROW(STACK),
	};
#undef ROW
	size_t count = info ? info->rlimits_count : 0;
	r->rlimits = arena_array(arena, dcos_ContainerRlimit, count + run->rlimits_count + 1u);
	for (size_t i = 0; i < run->rlimits_count; i++)
		r->rlimits[r->rlimits_count++] = run->rlimits[i];
	for (size_t i = 0; i < count; i++) {
		const mesos_v1_RLimitInfo_RLimit *row = &info->rlimits[i];
		size_t type = row->has_type ? (size_t)row->type : 0;
		if (type >= ARRAY_LEN(resources) || resources[type] < 0)
			return err_set(e, E_INVALID, "the container requests an unknown resource limit");
		if (row->has_soft != row->has_hard || row->soft > row->hard)
			return err_set(e, E_INVALID,
				       "a resource limit needs both a soft and a hard value (soft "
				       "<= hard), or neither");
		r->rlimits[r->rlimits_count++] = (dcos_ContainerRlimit){
			.has_resource = true, .resource = (uint32_t)resources[type], .has_soft = true, .has_hard = true,
			.soft = row->has_soft ? row->soft : RLIM_INFINITY, .hard = row->has_hard ? row->hard : RLIM_INFINITY,
		};
	}
	return 0;
}

/* ---- seccomp ---- */

/* Resolves a profile name to a file in --seccomp-config-dir. Names cannot escape it. */
static int profile_path(struct runtime_host *host, struct arena *arena, const char *name, char **out, struct err *e)
{
	const char *dir = host->seccomp_dir;
	if (!dir)
		return err_set(e, E_INVALID,
			       "the container requests seccomp profile '%s', but this agent has no "
			       "--seccomp-config-dir",
			       name);
	if (!name[0] || name[0] == '.' || strchr(name, '/'))
		return err_set(e, E_INVALID, "invalid seccomp profile name '%s'", name);
	*out = arena_printf(arena, "%s/%s", dir, name);
	return 0;
}

/*
 * Picks the profile from the Docker parameter, else SeccompInfo, else the agent's flag. Privileged
 * containers and those without an image get a filter only on request.
 */
static int set_filter(struct runtime_host *host, struct arena *arena, const mesos_v1_SeccompInfo *info, const struct docker_run *run, bool limited,
		      dcos_ContainerRights *r, struct err *e)
{
	struct str program;
	const char *asked = run->seccomp ? run->seccomp : info && info->unconfined ? "unconfined" : info ? info->profile_name : NULL;
	const char *name = asked ? asked : host->seccomp_profile;
	char *path = NULL;
	if (cstr_eq(asked, "unconfined") || (!limited && !asked))
		return 0;
	const uint64_t nests = cstr_eq(name, BUILD_PROFILE) ? SECCOMP_NESTS : 0;
	if (name && !nests && profile_path(host, arena, name, &path, e) != 0)
		return e->code;
	int rc = seccomp_program(&host->seccomp, path, (r->has_bounding ? r->bounding : CAPABILITIES_ALL) | nests, &program, e);
	if (rc == 0)
		r->seccomp = pb_bytes_put(arena, program);
	return rc;
}

/* ---- devices and limits ---- */

double runtime_request(const mesos_v1_TaskInfo *t, const char *name)
{
	double sum = 0;
	for (size_t i = 0; i < t->resources_count; i++)
		sum += cstr_eq(t->resources[i].name, name) && t->resources[i].scalar ? t->resources[i].scalar->value : 0;
	return sum;
}

/* Returns how far TaskInfo.limits exceeds the request for this resource; 0 without a limit. */
static double extra(const mesos_v1_TaskInfo *t, const char *name)
{
	for (size_t i = 0; i < t->limits_count; i++)
		if (cstr_eq(t->limits[i].key, name) && t->limits[i].value)
			return MAX(t->limits[i].value->value - runtime_request(t, name), 0.0);
	return 0;
}

struct headroom runtime_headroom(const mesos_v1_TaskInfo *t)
{
	return (struct headroom){
		.cpus_milli = (int64_t)MIN(extra(t, "cpus") * 1000, (double)HEADROOM_CPUS_MILLI_MAX),
		.mem_bytes = (int64_t)(MIN(extra(t, "mem"), MEM_MAX_MB) * (double)MIB),
	};
}

static int set_devices(const struct docker_run *run, dcos_ContainerSpec *s, struct err *e)
{
	s->devices = run->devices;
	s->devices_count = run->devices_count;
	for (size_t i = 0; i < s->devices_count; i++) {
		dcos_ContainerDevice *d = &s->devices[i];
		struct stat st;
		if (stat(d->source, &st) != 0)
			return err_sys(e, "add device '%s' to the container", d->source);
		if (!S_ISCHR(st.st_mode) && !S_ISBLK(st.st_mode))
			return err_set(e, E_INVALID, "'%s' is not a device", d->source);
		d->has_mode = d->has_number = true;
		d->mode = st.st_mode;
		d->number = st.st_rdev;
	}
	return 0;
}

static int set_disk_limits(struct arena *arena, const struct docker_run *run, dcos_ContainerLimits *l, struct err *e)
{
	l->io = run->io;
	l->io_count = run->io_count;
	for (size_t i = 0; i < l->io_count; i++) {
		struct stat st;
		if (stat(l->io[i].device, &st) != 0)
			return err_sys(e, "limit I/O on device '%s' for the container", l->io[i].device);
		if (!S_ISBLK(st.st_mode))
			return err_set(e, E_INVALID, "'%s' is not a block device", l->io[i].device);
		l->io[i].device = arena_printf(arena, "%u:%u", major(st.st_rdev), minor(st.st_rdev));
	}
	return 0;
}

static int set_limits(struct arena *arena, const struct docker_run *run, dcos_ContainerSpec *s, struct err *e)
{
	dcos_ContainerLimits *l = s->limits = arena_new(arena, dcos_ContainerLimits);
	l->has_all_devices = l->all_devices = s->privileged;
	l->has_pids_max = run->pids_max != 0;
	l->pids_max = run->pids_max;
	l->has_swap_bytes = run->swap_bytes != -2;
	l->swap_bytes = run->swap_bytes;
	l->has_swappiness = run->swappiness != INT64_MIN;
	l->swappiness = run->swappiness;
	l->cpu_shares = run->cpu_shares;
	l->has_cpu_shares = run->cpu_shares != 0;
	l->has_io_weight = run->io_weight != 0;
	l->io_weight = run->io_weight;
	l->cpuset_cpus = run->cpuset_cpus;
	l->cpuset_mems = run->cpuset_mems;
	int rc = set_disk_limits(arena, run, l, e);
	return rc != 0 ? rc : set_devices(run, s, e);
}

/*
 * The kernel kills the process with the highest use of memory plus this many thousandths of the
 * machine's. So tasks that may exceed their reservation go before all others, as in Mesos, and
 * among them the larger with the smaller reservation. Trials, proofs and builds have 1000, and go first.
 */
static void set_oom_score(const struct docker_run *run, const dcos_ContainerSpec *s, dcos_ContainerRights *r)
{
	struct sysinfo machine;
	r->has_oom_score_adj = run->oom_score_adj != INT64_MIN;
	r->oom_score_adj = (int32_t)run->oom_score_adj;
	if (r->has_oom_score_adj || !s->has_mem_soft_bytes || sysinfo(&machine) != 0)
		return;
	double share = (double)s->mem_soft_bytes / ((double)machine.totalram * machine.mem_unit);
	r->has_oom_score_adj = true;
	r->oom_score_adj = (int32_t)MAX(500 - 500 * share, 1.0);
}

/* ---- user namespaces ---- */

/* Whether the path supports idmapped mounts. One that is yet to be created is judged by its parent. */
static bool translates(const char *path, int users_fd)
{
	AUTO_MOUNTFD struct mountfd t = MOUNTFD_NONE;
	AUTO_FREE char *existing = xstrdup(path);
	struct err ignored;
	for (char *slash; access(existing, F_OK) != 0 && errno == ENOENT && (slash = strrchr(existing, '/'));)
		slash[slash == existing] = '\0';
	if (!cstr_eq(existing, path))
		return mountfd_takes_users(existing, users_fd);
	return mountfd_copy(AT_FDCWD, path, 0, users_fd, &t, &ignored) == 0;
}

/*
 * Opens a user namespace for probing mounts. If overlayfs lacks idmapping, containers would have to
 * copy their images, so user namespaces are turned off from then on.
 */
static int open_users(struct runtime_host *host, struct err *e)
{
	AUTO_FD int fd = -1;
	if (host->users_fd >= 0)
		return 0;
	int rc = users_make(USERS_FIRST, &fd, e);
	if (rc == 0 && !tree_takes_users(host->work_dir, fd)) {
		if (host->container_users)
			LOG(WARN, "user namespaces are disabled: idmapped overlayfs needs Linux 5.19", "dir=%s", host->work_dir);
		host->container_users = false;
		rc = err_set(e, E_UNSUPPORTED,
			     "this kernel's overlayfs lacks idmapped mounts; Linux 5.19 or later "
			     "is required");
	}
	if (rc == 0)
		host->users_fd = MOVE_FD(fd);
	return rc;
}

static bool all_translate(struct runtime_host *host, const dcos_ContainerSpec *s, struct err *e)
{
	if (open_users(host, e) != 0)
		return false;
	const char *own = s->sandbox ? s->sandbox : host->work_dir;      /* `container run` has none */
	bool all = translates(own, host->users_fd) && translates(s->layers[0], host->users_fd);
	for (size_t i = 0; i < s->mounts_count && all; i++) {
		const dcos_ContainerMount *m = &s->mounts[i];
		if (m->source && m->layers_count == 0)
			all = translates(m->within ? m->within : m->source, host->users_fd);
	}
	return all ? true
		   : (err_set(e, E_UNSUPPORTED,
			      "a file system that the container uses does not support idmapped "
			      "mounts"),
		      false);
}

/*
 * Whether the task needs a host port below 1024 that a user namespace would deny. With cgroup v2, a
 * BPF program grants such ports (limits.c). A tenant must not become the machine's root by asking.
 */
static bool low_port(const struct runtime_host *host, bool separated, const mesos_v1_TaskInfo *task, const struct image *image)
{
	if (host->cgroup_v2 || separated)
		return false;
	for (size_t i = 0; i < task->resources_count; i++) {
		const mesos_v1_Resource *r = &task->resources[i];
		for (size_t k = 0; cstr_eq(r->name, "ports") && r->ranges && k < r->ranges->range_count; k++)
			if (r->ranges->range[k].begin < 1024)
				return true;
	}
	return image->config.low_port;
}

/*
 * Whether the task may count on raw sockets, which a user namespace denies: it asks for them, or has
 * a kind of volume with which older versions gave them. Those would expose other tenants.
 */
static bool expects_raw_sockets(bool separated, const struct docker_run *run,
				const dcos_ContainerSpec *s)
{
	bool volume = false;
	for (size_t i = 0; i < s->mounts_count; i++)
		volume |= s->mounts[i].within || s->mounts[i].secret || s->mounts[i].layers_count > 0;
	return (run->cap_add & CAPABILITY(NET_RAW)) || (volume && !separated);
}

/*
 * Gives the container its own user namespace unless it needs the host's root user: for devices,
 * capabilities beyond Docker's, a host port below 1024, or a file system without idmapped mounts.
 * In those cases a task that explicitly requests a namespace gets an error. Nested containers share
 * their parent's ids.
 */
static int set_users(struct runtime_host *host, const mesos_v1_TaskInfo *task, const struct image *image, const struct docker_run *run,
		     bool limited, bool separated, dcos_ContainerSpec *s, struct err *e)
{
	struct err why = { 0 };
	bool asked = cstr_eq(run->users, "private");
	if (!limited || cstr_eq(run->users, "host") || (!asked && !host->container_users))
		return 0;
	if (!asked && !build_task_is(task) && expects_raw_sockets(separated, run, s))
		return 0;
	if (s->host_namespaces)
		(void)err_set(&why, E_INVALID,
			      "a container with its own user namespace cannot share namespaces of "
			      "the host");
	else if (s->devices_count > 0 || (s->rights->bounding & ~CAPABILITIES_DOCKER))
		(void)err_set(&why, E_INVALID,
			      "a container with its own user namespace cannot have devices or "
			      "capabilities beyond Docker's defaults");
	else if (low_port(host, separated, task, image))
		(void)err_set(&why, E_INVALID,
			      "a container with its own user namespace cannot use a host port "
			      "below 1024");
	else if (all_translate(host, s, &why))
		s->rights->users = USERS_FIRST + USERS_OWN * (map_hash(s->container_id, strcspn(s->container_id, ".")) % USERS_SLOTS);
	s->rights->has_users = s->rights->users != 0;
	return asked && why.code != 0 ? err_set(e, why.code, "%s", why.text) : 0;
}

/* ---- environment, mounts and namespaces ---- */

static void set_env(struct arena *arena, const struct docker_texts *env, dcos_ContainerSpec *s)
{
	char **rows = arena_array(arena, char *, s->env_count + env->count + 1u);
	if (s->env_count > 0)
		memcpy(rows, s->env, s->env_count * sizeof(*rows));
	s->env = rows;
	for (size_t i = 0; i < env->count; i++) {
		size_t name = (size_t)(strchr(env->rows[i], '=') - env->rows[i]) + 1, at = 0;
		while (at < s->env_count && strncmp(rows[at], env->rows[i], name) != 0)
			at++;
		rows[at] = env->rows[i];
		s->env_count += at == s->env_count;
	}
}

/* Concatenates two arrays in the arena. If second is NULL, only reserves room for it. */
static void *arena_join(struct arena *a, const void *first, size_t first_count, const void *second, size_t second_count, size_t size)
{
	char *all = arena_alloc(a, (first_count + second_count + 1) * size);
	if (first)
		memcpy(all, first, first_count * size);
	if (second)
		memcpy(all + first_count * size, second, second_count * size);
	return all;
}

/*
 * Adds Docker volumes. Named volumes belong to the agent: tasks share them and they outlive tasks.
 */
static void add_volumes(struct runtime_host *host, struct arena *arena, const struct docker_run *run, dcos_ContainerSpec *s)
{
	for (size_t i = 0; i < run->volumes_count; i++)
		if (run->volumes[i].source[0] != '/')
			run->volumes[i].source = arena_printf(arena, "%s/volumes/named/%s", host->work_dir, run->volumes[i].source);
	s->writable_dirs = arena_join(arena, s->writable_dirs, s->writable_dirs_count, run->own_dirs.rows, run->own_dirs.count, sizeof(char *));
	s->writable_dirs_count += run->own_dirs.count;
	s->mounts = arena_join(arena, s->mounts, s->mounts_count, run->volumes, run->volumes_count, sizeof(*s->mounts));
	s->mounts_count += run->volumes_count;
}

char *runtime_hostname(struct arena *arena, const struct docker_run *run)
{
	char machine[256] = "";
	if (!(run->host_namespaces & CLONE_NEWUTS))
		return run->hostname;
	(void)gethostname(machine, sizeof(machine) - 1);
	return arena_strdup(arena, machine);
}

static void set_surroundings(struct runtime_host *host, struct arena *arena, const struct docker_run *run, dcos_ContainerSpec *s)
{
	char *hostname = runtime_hostname(arena, run);
	set_env(arena, &run->env, s);
	add_volumes(host, arena, run, s);
	s->user = run->user ? run->user : s->user;
	s->workdir = run->workdir ? run->workdir : s->workdir;
	s->hostname = hostname ? hostname : s->hostname;
	s->has_read_only = true;
	s->read_only = run->read_only;
	s->tmpfs = arena_join(arena, s->tmpfs, s->tmpfs_count, run->tmpfs, run->tmpfs_count, sizeof(*s->tmpfs));
	s->tmpfs_count += run->tmpfs_count;
	s->has_shm_bytes = run->shm_bytes > 0;
	s->shm_bytes = run->shm_bytes;
	s->sysctls = run->sysctls.rows;
	s->sysctls_count = run->sysctls.count;
	s->more_hosts = run->hosts.rows;
	s->more_hosts_count = run->hosts.count;
	s->search = run->search.rows;
	s->search_count = run->search.count;
	s->resolv_options = run->resolv_options.rows;
	s->resolv_options_count = run->resolv_options.count;
	if (run->nameservers.count > 0) {
		s->nameservers = run->nameservers.rows;
		s->nameservers_count = run->nameservers.count;
	}
}

/* Shares host namespaces. The host's IPC namespace comes with the host's /dev/shm. */
static void set_namespaces(struct arena *arena, const struct docker_run *run, dcos_ContainerSpec *s)
{
	static const dcos_ContainerMount shm = { .source = "/dev/shm", .target = "/dev/shm" };
	if (run->host_namespaces == 0)
		return;
	s->has_host_namespaces = true;
	s->host_namespaces |= run->host_namespaces;
	if (!(run->host_namespaces & CLONE_NEWIPC))
		return;
	s->mounts = arena_join(arena, s->mounts, s->mounts_count, &shm, 1, sizeof(shm));
	s->mounts_count++;
}

/* A Docker parameter or a volume at /dev/shm comes before LinuxInfo. */
static void set_shm(const mesos_v1_LinuxInfo *l, dcos_ContainerSpec *s)
{
	bool shares = l->ipc_mode == mesos_v1_LinuxInfo_IpcMode_SHARE_PARENT &&
		      container_id_parent(s->container_id) > 0;
	for (size_t i = 0; i < s->mounts_count; i++)
		shares &= !cstr_eq(s->mounts[i].target, "/dev/shm");
	if (s->has_shm_bytes || (!shares && !l->has_shm_size))
		return;
	s->has_shm_bytes = true;
	s->shm_bytes = shares ? SHM_OF_PARENT : l->shm_size * MIB;
}

static bool is_below(const char *path, const char *dir)
{
	size_t len = strlen(dir);
	while (len > 0 && dir[len - 1] == '/')
		len--;
	return strncmp(path, dir, len) == 0 && (path[len] == '/' || path[len] == '\0');
}

/* The files of a definition keep no data, so they cover only their own path. */
static bool covers(const dcos_ContainerMount *m, const char *path)
{
	return is_below(path, m->target) && (!m->files || m->source || is_below(m->target, path));
}

/*
 * The image's VOLUME paths are plain directories in the container's root: they cost nothing and are
 * removed with it. A path below a user's volume stays part of that volume; Docker would lose data
 * written there.
 */
static void set_writable_dirs(struct arena *arena, const struct image *image, dcos_ContainerSpec *s)
{
	s->writable_dirs = arena_join(arena, s->writable_dirs, s->writable_dirs_count, NULL, image->config.volumes.count, sizeof(char *));
	for (size_t i = 0; i < image->config.volumes.count; i++) {
		bool covered = image->config.volumes.rows[i][0] != '/' || !image->config.volumes.rows[i][1];
		for (size_t k = 0; k < s->mounts_count; k++)
			covered |= covers(&s->mounts[k], image->config.volumes.rows[i]);
		if (!covered)
			s->writable_dirs[s->writable_dirs_count++] = image->config.volumes.rows[i];
	}
}

static void set_end(const mesos_v1_TaskInfo *task, const struct image *image, const struct docker_run *run, dcos_ContainerSpec *s)
{
	int signal = run->stop_signal > 0 ? (int)run->stop_signal : image ? docker_run_signal(image->config.stop_signal) : 0;
	s->has_stop_signal = signal > 0;
	s->stop_signal = signal;
	s->stop_delay_us = stopping_delay_us(task);
	s->has_stop_delay_us = s->stop_delay_us > 0;
	if (run->stop_timeout_s >= 0 && !task->kill_policy)
		s->grace_us = run->stop_timeout_s * SEC;
}

/*
 * In a closed cluster, the apps and jobs of all tenants share one user if they have no image
 * (host_needs.h). Such a task cannot gain privileges, open devices, or see other sandboxes and
 * volumes. Beside a master the same holds for other users, and root gets a container's capabilities.
 */
static void confine(const struct runtime_host *host, struct arena *arena,
		    const struct runtime_tenancy *tenancy, dcos_ContainerSpec *s)
{
	if (!tenancy->beside_master && (!tenancy->confined || !cstr_eq(s->user, HOST_SAFE_USER)))
		return;
	if (tenancy->beside_master && !s->rights->has_bounding) {
		s->rights->has_bounding = true;
		s->rights->bounding = CAPABILITIES_DOCKER;
	}
	s->rights->has_no_new_privileges = s->rights->no_new_privileges = true;
	s->limits->all_devices = false;
	s->hidden_dir = arena_strdup(arena, host->work_dir);
	s->tmpfs = arena_join(arena, s->tmpfs, s->tmpfs_count, tenancy->hidden,
			      tenancy->hidden_count, sizeof(*s->tmpfs));
	s->tmpfs_count += tenancy->hidden_count;
	for (size_t i = 0; i < s->mounts_count; i++)
		if (s->mounts[i].within)         /* root creates the shared volumes of a pod */
			s->mounts[i].has_give = s->mounts[i].give = true;
}

int runtime_read(struct arena *arena, const mesos_v1_ContainerInfo *c, const struct image **image, struct docker_run *out, struct err *e)
{
	const mesos_v1_ContainerInfo_DockerInfo *d = c ? c->docker : NULL;
	int rc = 0;
	docker_run_init(out);
	for (size_t i = 0; d && i < d->parameters_count && rc == 0; i++)
		rc = docker_run_read(out, arena, d->parameters[i].key, d->parameters[i].value, e);
	if (rc != 0 || !*image || !out->entrypoint)
		return rc;
	struct image *changed = arena_new(arena, struct image);      /* a new entrypoint discards the image's CMD */
	*changed = **image;
	changed->config.entrypoint = (struct image_strings){ &out->entrypoint, out->entrypoint[0] ? 1 : 0 };
	changed->config.cmd = (struct image_strings){ NULL, 0 };
	*image = changed;
	return 0;
}

int runtime_build(struct runtime_host *host, struct arena *arena, const mesos_v1_TaskInfo *task, const struct image *image,
		  const struct docker_run *run, const struct runtime_tenancy *tenancy, dcos_ContainerSpec *s, struct err *e)
{
	static const mesos_v1_LinuxInfo none = { 0 };
	const mesos_v1_ContainerInfo *c = task->container;
	const mesos_v1_LinuxInfo *l = c && c->linux_info ? c->linux_info : &none;
	s->privileged |= run->privileged;
	bool limited = image && !s->privileged;
	/* A spec without layers means the host's root, on which only some may choose their user. */
	if (image && s->layers_count == 0)
		return err_set(e, E_INVALID, "the image has no layers; add a file to it");
	if (!s->cgroup)
		return 0;
	s->self = host->self;
	dcos_ContainerRights *r = s->rights = arena_new(arena, dcos_ContainerRights);
	r->has_bounding = limited;
	r->bounding = limited ? CAPABILITIES_DOCKER : 0;
	r->has_no_new_privileges = r->no_new_privileges = run->no_new_privileges;
	set_oom_score(run, s, r);
	r->groups = run->groups.rows;
	r->groups_count = run->groups.count;
	s->has_init = true;
	s->init = run->init || !image;       /* some images must be PID 1; host commands need default signal handling */
	set_surroundings(host, arena, run, s);
	set_namespaces(arena, run, s);
	if (image)
		set_writable_dirs(arena, image, s);
	set_end(task, image, run, s);
	int rc = change_capabilities(run, r, e);
	if (rc == 0)
		rc = set_capabilities(l, r, e);
	if (rc == 0)
		rc = set_rlimits(arena, c ? c->rlimit_info : NULL, run, r, e);
	if (rc == 0)
		rc = set_filter(host, arena, l->seccomp, run, limited, r, e);
	if (rc == 0)
		rc = set_limits(arena, run, s, e);
	if (rc == 0 && tenancy->no_swap && !s->limits->has_swap_bytes)
		s->limits->has_no_swap = s->limits->no_swap = true;
	if (rc == 0 && !image)
		confine(host, arena, tenancy, s);
	set_shm(l, s);
	if (rc == 0)
		rc = set_users(host, task, image, run, limited, tenancy->separated, s, e);
	/* With a raw socket, the machine's root would read the traffic of other tenants. */
	if (limited && !r->has_users && tenancy->separated)
		r->bounding &= ~CAPABILITY(NET_RAW) | run->cap_add | r->ambient;
	return rc;
}

void runtime_host_fini(struct runtime_host *host)
{
	if (host->users_fd >= 0)
		(void)close(MOVE_FD(host->users_fd));
	seccomp_cache_fini(&host->seccomp);
}
