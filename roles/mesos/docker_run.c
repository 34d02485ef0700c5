/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/mesos/docker_run.h"

#include <sched.h>
#include <signal.h>
#include <sys/resource.h>

#include "net/base/parse.h"
#include "net/limits.h"
#include "roles/mesos/capability.h"
#include "roles/mesos/docker_volume.h"

struct option;
typedef int reader(struct docker_run *r, struct arena *a, const struct option *o, const char *value, struct err *e);

struct option {
	const char *name;
	reader *read;                    /* NULL: refused */
	size_t at;                       /* field of struct docker_run */
	int64_t min, max;                /* of numbers */
	const char *text;                /* why it is refused, or the only accepted value */
};

#define FIELD(type) ((type *)(void *)((char *)r + o->at))

static int bad(const struct option *o, const char *value, const char *wants, struct err *e)
{
	return err_set(e, E_INVALID, "docker parameter '%s' expects %s, not '%s'", o->name, wants, value);
}

/* Append a zeroed element to an array in the arena. */
static void *append(struct arena *a, void **rows, pb_size_t *count, size_t size)
{
	*rows = arena_resize(a, *rows, *count * size, (*count + 1) * size);
	char *row = (char *)*rows + *count * size;
	memset(row, 0, size);
	(*count)++;
	return row;
}
#define APPEND(a, rows, count) ((typeof(rows))append((a), (void **)&(rows), &(count), sizeof(*(rows))))

/* ---- simple values ---- */

static int read_nothing(struct docker_run *r UNUSED, struct arena *a UNUSED, const struct option *o UNUSED, const char *value UNUSED,
			struct err *e UNUSED)
{
	return 0;
}

static int read_only_value(struct docker_run *r UNUSED, struct arena *a UNUSED, const struct option *o, const char *value, struct err *e)
{
	return cstr_eq(value, o->text) ? 0 : err_set(e, E_UNSUPPORTED, "docker parameter '%s' can only be '%s' here", o->name, o->text);
}

static int read_text(struct docker_run *r, struct arena *a, const struct option *o, const char *value, struct err *e UNUSED)
{
	*FIELD(char *) = arena_strdup(a, value);
	return 0;
}

static int read_texts(struct docker_run *r, struct arena *a, const struct option *o, const char *value, struct err *e)
{
	struct docker_texts *t = FIELD(struct docker_texts);
	if (!value[0] || strchr(value, '\n'))
		return bad(o, value, "one line", e);
	*APPEND(a, t->rows, t->count) = arena_strdup(a, value);
	return 0;
}

static int read_bool(struct docker_run *r, struct arena *a UNUSED, const struct option *o, const char *value, struct err *e)
{
	bool on = !value[0];
	if (!on && !parse_bool(str_of(value), &on))
		return bad(o, value, "true or false", e);
	*FIELD(bool) = on;
	return 0;
}

/* Earlier releases ignored it, so no value is wrong. */
static int read_interactive(struct docker_run *r, struct arena *a UNUSED, const struct option *o UNUSED, const char *value, struct err *e UNUSED)
{
	r->interactive = !value[0] || cstr_eq(value, "true");
	return 0;
}

static int read_int(struct docker_run *r, struct arena *a UNUSED, const struct option *o, const char *value, struct err *e)
{
	int64_t v;
	if (str_i64(str_of(value), &v) && v >= o->min && v <= o->max) {
		*FIELD(int64_t) = v;
		return 0;
	}
	return err_set(e, E_INVALID,
		       "docker parameter '%s' expects a number from %lld to %lld, not '%s'",
		       o->name, (long long)o->min, (long long)o->max, value);
}

static int read_bytes(struct docker_run *r, struct arena *a UNUSED, const struct option *o, const char *value, struct err *e)
{
	int64_t v = -1;
	if (!(o->min == -1 && cstr_eq(value, "-1")) && !parse_size(str_of(value), &v))
		return bad(o, value, "a size such as 64m", e);
	*FIELD(int64_t) = v;
	return 0;
}

/* ---- values with parts ---- */

static int read_capability(struct docker_run *r, struct arena *a UNUSED, const struct option *o, const char *value, struct err *e)
{
	int number = capability_find(str_of(value));
	bool all = str_ieq(str_of(value), STR("ALL")) || str_ieq(str_of(value), STR("CAP_ALL"));
	if (number < 0 && !all)
		return bad(o, value, "a capability such as NET_ADMIN, or ALL", e);
	*FIELD(uint64_t) |= all ? CAPABILITIES_ALL : 1ull << number;
	return 0;
}

static int read_security(struct docker_run *r, struct arena *a, const struct option *o, const char *value, struct err *e)
{
	static const char *const off[] = { "apparmor=unconfined", "apparmor:unconfined", "label=disable", "label:disable", "systempaths=confined" };
	struct str rest = str_of(value);
	for (size_t i = 0; i < ARRAY_LEN(off); i++)
		if (cstr_eq(value, off[i]))
			return 0;
	if (cstr_starts(value, "seccomp=") || cstr_starts(value, "seccomp:")) {
		rest = str_from(rest, strlen("seccomp="));
		r->seccomp = str_eq_c(rest, "builtin") ? NULL : arena_str(a, rest);
		return 0;
	}
	struct str word = str_cut(&rest, strchr(value, '=') ? '=' : ':');
	if (!str_eq_c(word, "no-new-privileges") || (rest.p && !str_eq_c(rest, "true") && !str_eq_c(rest, "false")))
		return err_set(e, E_UNSUPPORTED, "docker parameter '%s' supports seccomp and no-new-privileges, not '%s'", o->name, value);
	r->no_new_privileges = !rest.p || str_eq_c(rest, "true");
	return 0;
}

static int read_ulimit(struct docker_run *r, struct arena *a, const struct option *o, const char *value, struct err *e)
{
	static const struct { const char *name; uint32_t resource; } limits[] = {
		{ "as", RLIMIT_AS }, { "core", RLIMIT_CORE }, { "cpu", RLIMIT_CPU }, { "data", RLIMIT_DATA }, { "fsize", RLIMIT_FSIZE },
		{ "locks", RLIMIT_LOCKS }, { "memlock", RLIMIT_MEMLOCK }, { "msgqueue", RLIMIT_MSGQUEUE }, { "nice", RLIMIT_NICE },
		{ "nofile", RLIMIT_NOFILE }, { "nproc", RLIMIT_NPROC }, { "rss", RLIMIT_RSS }, { "rtprio", RLIMIT_RTPRIO },
		{ "rttime", RLIMIT_RTTIME }, { "sigpending", RLIMIT_SIGPENDING }, { "stack", RLIMIT_STACK },
	};
	struct str rest = str_of(value);
	struct str name = str_cut(&rest, '='), soft = str_cut(&rest, ':');
	int64_t low, high;
	bool ok = str_i64(soft, &low) && low >= -1 && str_i64(rest.p ? rest : soft, &high) && high >= -1 && (uint64_t)low <= (uint64_t)high;
	for (size_t i = 0; i < ARRAY_LEN(limits) && ok; i++) {
		if (!str_eq_c(name, limits[i].name))
			continue;
		*APPEND(a, r->rlimits, r->rlimits_count) = (dcos_ContainerRlimit){
			.has_resource = true, .resource = limits[i].resource, .has_soft = true, .soft = (uint64_t)low, .has_hard = true, .hard = (uint64_t)high,
		};
		return 0;
	}
	return bad(o, value, "NAME=SOFT:HARD, such as nofile=1024:2048", e);
}

/* An absolute path without "..". */
static bool is_path(struct str s) { return s.len > 0 && s.p[0] == '/' && !memmem(s.p, s.len, "..", 2); }

static int read_tmpfs(struct docker_run *r, struct arena *a, const struct option *o UNUSED, const char *value, struct err *e)
{
	dcos_ContainerTmpfs t;
	int rc = docker_tmpfs_read(a, value, &t, e);
	if (rc == 0)
		*APPEND(a, r->tmpfs, r->tmpfs_count) = t;
	return rc;
}

static int add_volume(struct docker_run *r, struct arena *a, const struct option *o, const struct docker_volume *v, const char *value, struct err *e)
{
	if (v->kind == DOCKER_VOLUME_TMPFS) {
		*APPEND(a, r->tmpfs, r->tmpfs_count) = v->tmpfs;
		return 0;
	}
	if (v->kind == DOCKER_VOLUME_OWN) {
		*APPEND(a, r->own_dirs.rows, r->own_dirs.count) = v->target;
		return 0;
	}
	if (v->kind == DOCKER_VOLUME_PATH && v->source[0] != '/')
		return bad(o, value, "an absolute path of the host", e);
	*APPEND(a, r->volumes, r->volumes_count) = (dcos_ContainerMount){
		.source = v->source, .target = v->target, .has_read_only = true, .read_only = v->read_only,
		.has_fill = true, .fill = v->kind == DOCKER_VOLUME_NAME && !v->no_copy,
	};
	return 0;
}

static int read_volume(struct docker_run *r, struct arena *a, const struct option *o, const char *value, struct err *e)
{
	struct docker_volume v;
	int rc = docker_volume_read(a, value, &v, e);
	return rc != 0 ? rc : add_volume(r, a, o, &v, value, e);
}

static int read_mount(struct docker_run *r, struct arena *a, const struct option *o, const char *value, struct err *e)
{
	struct docker_volume v;
	int rc = docker_mount_read(a, value, &v, e);
	return rc != 0 ? rc : add_volume(r, a, o, &v, value, e);
}

/* --pid, --ipc and --uts: share a namespace with the host, as monitoring agents need to. */
static int read_namespace(struct docker_run *r, struct arena *a UNUSED, const struct option *o, const char *value, struct err *e)
{
	if (!value[0] || cstr_eq(value, "private") || cstr_eq(value, "shareable"))
		return 0;
	if (!cstr_eq(value, "host"))
		return bad(o, value, "host or private", e);
	r->host_namespaces |= (unsigned)o->min;
	return 0;
}

static bool is_access(struct str s)
{
	for (size_t i = 0; i < s.len; i++)
		if (!strchr("rwm", s.p[i]))
			return false;
	return s.len > 0;
}

static int read_device(struct docker_run *r, struct arena *a, const struct option *o, const char *value, struct err *e)
{
	struct str rest = str_of(value);
	struct str source = str_cut(&rest, ':'), target = str_cut(&rest, ':'), access = rest;
	if (target.p && !access.p && is_access(target)) {
		access = target;
		target = source;
	}
	if (!is_path(source) || (target.p && !is_path(target)) || (access.p && !is_access(access)))
		return bad(o, value, "/dev/NAME, /dev/NAME:/dev/OTHER or that with :rwm", e);
	*APPEND(a, r->devices, r->devices_count) = (dcos_ContainerDevice){
		.source = arena_str(a, source), .path = arena_str(a, target.p ? target : source), .access = access.p ? arena_str(a, access) : "rwm",
	};
	return 0;
}

/* "/dev/sda:1mb"; the parameter's name, less "device-", is the limit's. */
static int read_io(struct docker_run *r, struct arena *a, const struct option *o, const char *value, struct err *e)
{
	struct str rest = str_of(value);
	struct str device = str_cut(&rest, ':');
	int64_t rate = 0;
	if (!is_path(device) || !parse_size(rest, &rate) || rate == 0)
		return bad(o, value, "/dev/NAME:RATE, such as /dev/sda:1mb", e);
	*APPEND(a, r->io, r->io_count) = (dcos_ContainerIoLimit){
		.device = arena_str(a, device), .what = (char *)o->name + strlen("device-"), .has_rate = true, .rate = rate,
	};
	return 0;
}

static int read_host(struct docker_run *r, struct arena *a, const struct option *o, const char *value, struct err *e)
{
	struct str address = str_of(value);
	struct str name = str_cut(&address, strchr(value, '=') ? '=' : ':');
	bool ok = name.len > 0 && address.len > 1;
	for (size_t i = 0; i < address.len && !str_eq_c(address, DOCKER_HOST_GATEWAY); i++)
		ok &= strchr("0123456789abcdefABCDEF.:", address.p[i]) != NULL;
	for (size_t i = 0; i < name.len; i++)
		ok &= name.p[i] > ' ' && name.p[i] != '#';
	if (!ok)
		return bad(o, value, "NAME:ADDRESS", e);
	*APPEND(a, r->hosts.rows, r->hosts.count) = arena_printf(a, STR_FMT " " STR_FMT, STR_ARG(address), STR_ARG(name));
	return 0;
}

/* Only namespaced sysctls are accepted: the others would change the host. */
static int read_sysctl(struct docker_run *r, struct arena *a, const struct option *o, const char *value, struct err *e)
{
	static const char *const own[] = { "fs.mqueue.", "kernel.msgmax=", "kernel.msgmnb=", "kernel.msgmni=", "kernel.sem=", "kernel.shmall=",
					   "kernel.shmmax=", "kernel.shmmni=", "kernel.shm_rmid_forced=", "net." };
	bool known = false;
	for (size_t i = 0; i < ARRAY_LEN(own); i++)
		known |= cstr_starts(value, own[i]);
	if (!known || !strchr(value, '=') || strchr(value, '/') || strstr(value, ".."))
		return bad(o, value, "NAME=VALUE of net, fs.mqueue or the kernel's msg, sem and shm", e);
	return read_texts(r, a, o, value, e);
}

static int read_env(struct docker_run *r, struct arena *a, const struct option *o, const char *value, struct err *e)
{
	struct docker_texts *t = FIELD(struct docker_texts);
	if (value[0] == '=' || !strchr(value, '='))
		return bad(o, value, "NAME=VALUE", e);
	*APPEND(a, t->rows, t->count) = arena_strdup(a, value);
	return 0;
}

static int read_users(struct docker_run *r, struct arena *a, const struct option *o, const char *value, struct err *e)
{
	if (!cstr_eq(value, "host") && !cstr_eq(value, "private"))
		return bad(o, value, "host or private", e);
	return read_text(r, a, o, value, e);
}

int docker_run_signal(const char *text)
{
	static const struct { const char *name; int number; } names[] = {
		{ "ABRT", SIGABRT }, { "ALRM", SIGALRM }, { "CONT", SIGCONT }, { "HUP", SIGHUP }, { "INT", SIGINT }, { "KILL", SIGKILL },
		{ "PWR", SIGPWR }, { "QUIT", SIGQUIT }, { "RTMIN+3", 37 }, { "TERM", SIGTERM }, { "USR1", SIGUSR1 }, { "USR2", SIGUSR2 },
		{ "WINCH", SIGWINCH },
	};
	struct str name = str_of(text);
	int64_t number = 0;
	if (name.len > 3 && str_ieq(str_head(name, 3), STR("SIG")))
		name = str_from(name, 3);
	if (str_i64(name, &number))
		return number >= 1 && number <= 64 ? (int)number : 0;
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (str_ieq(name, str_of(names[i].name)))
			return names[i].number;
	return 0;
}

static int read_signal(struct docker_run *r, struct arena *a UNUSED, const struct option *o, const char *value, struct err *e)
{
	int number = docker_run_signal(value);
	if (number == 0)
		return bad(o, value, "a signal such as SIGQUIT", e);
	*FIELD(int64_t) = number;
	return 0;
}

/* ---- the table ---- */

#define AT(field) offsetof(struct docker_run, field)
#define REFUSED(name_, why) { .name = (name_), .text = (why) }
#define IGNORED(name_) { .name = (name_), .read = read_nothing }
#define NO_EFFECT(name_, why) { .name = (name_), .read = read_nothing, .text = (why) }
#define CHECKS "use the app's healthChecks"
#define CLIENT "it only affects the docker command"
#define DAEMON "it needs a Docker daemon"
#define NETWORK "use the app's networks and portMappings"
#define RESOURCES "the task's resources decide this"

static const struct option options[] = {
	/* name                  read             field               min        max            value */
	{ "add-host",            read_host,       AT(hosts),          0,         0,             NULL },
	NO_EFFECT("annotation", DAEMON),
	NO_EFFECT("attach",     CLIENT),
	{ "blkio-weight",        read_int,        AT(io_weight),      10,        1000,          NULL },
	REFUSED("blkio-weight-device", "use blkio-weight, which applies to all devices"),
	{ "cap-add",             read_capability, AT(cap_add),        0,         0,             NULL },
	{ "cap-drop",            read_capability, AT(cap_drop),       0,         0,             NULL },
	NO_EFFECT("cgroup-parent", "the agent chooses the cgroup"),
	{ "cgroupns",            read_only_value, 0,                  0,         0,             "private" },
	NO_EFFECT("cidfile",    CLIENT),
	NO_EFFECT("cpu-period", RESOURCES),
	NO_EFFECT("cpu-quota",  RESOURCES),
	NO_EFFECT("cpu-rt-period", RESOURCES),
	NO_EFFECT("cpu-rt-runtime", RESOURCES),
	{ "cpu-shares",          read_int,        AT(cpu_shares),     2,         262144,        NULL },
	NO_EFFECT("cpus",       RESOURCES),
	{ "cpuset-cpus",         read_text,       AT(cpuset_cpus),    0,         0,             NULL },
	{ "cpuset-mems",         read_text,       AT(cpuset_mems),    0,         0,             NULL },
	NO_EFFECT("detach",     CLIENT),
	NO_EFFECT("detach-keys", CLIENT),
	{ "device",              read_device,     AT(devices),        0,         0,             NULL },
	REFUSED("device-cgroup-rule", "name each device with the parameter device"),
	{ "device-read-bps",     read_io,         AT(io),             0,         0,             NULL },
	{ "device-read-iops",    read_io,         AT(io),             0,         0,             NULL },
	{ "device-write-bps",    read_io,         AT(io),             0,         0,             NULL },
	{ "device-write-iops",   read_io,         AT(io),             0,         0,             NULL },
	IGNORED("disable-content-trust"),
	{ "dns",                 read_texts,      AT(nameservers),    0,         0,             NULL },
	{ "dns-opt",             read_texts,      AT(resolv_options), 0,         0,             NULL },
	{ "dns-option",          read_texts,      AT(resolv_options), 0,         0,             NULL },
	{ "dns-search",          read_texts,      AT(search),         0,         0,             NULL },
	NO_EFFECT("domainname", "only hostname is supported"),
	{ "entrypoint",          read_text,       AT(entrypoint),     0,         0,             NULL },
	{ "env",                 read_env,        AT(env),            0,         0,             NULL },
	REFUSED("env-file",     "use the app's env or secrets"),
	IGNORED("expose"),
	REFUSED("gpus",         RESOURCES),
	{ "group-add",           read_texts,      AT(groups),         0,         0,             NULL },
	NO_EFFECT("health-cmd", CHECKS),
	NO_EFFECT("health-interval", CHECKS),
	NO_EFFECT("health-retries", CHECKS),
	NO_EFFECT("health-start-interval", CHECKS),
	NO_EFFECT("health-start-period", CHECKS),
	NO_EFFECT("health-timeout", CHECKS),
	{ "hostname",            read_text,       AT(hostname),       0,         0,             NULL },
	{ "init",                read_bool,       AT(init),           0,         0,             NULL },
	{ "interactive",         read_interactive, 0,                 0,         0,             NULL },
	NO_EFFECT("ip",         NETWORK),
	NO_EFFECT("ip6",        NETWORK),
	{ "ipc",                 read_namespace,  0,                  CLONE_NEWIPC, 0,          NULL },
	NO_EFFECT("isolation",  DAEMON),
	NO_EFFECT("kernel-memory", RESOURCES),
	IGNORED("label"),                /* only `docker inspect` shows labels; Marathon's client adds some */
	NO_EFFECT("label-file", CLIENT),
	NO_EFFECT("link",       NETWORK),
	NO_EFFECT("link-local-ip", NETWORK),
	NO_EFFECT("log-driver", "the agent stores the output of tasks"),
	IGNORED("log-opt"),              /* the agent rotates logs itself */
	NO_EFFECT("mac-address", NETWORK),
	NO_EFFECT("memory",     RESOURCES),
	NO_EFFECT("memory-reservation", RESOURCES),
	{ "memory-swap",         read_bytes,      AT(swap_bytes),     -1,        0,             NULL },
	{ "memory-swappiness",   read_int,        AT(swappiness),     0,         100,           NULL },
	{ "mount",               read_mount,      0,                  0,         0,             NULL },
	NO_EFFECT("name",       "containers are named after their tasks"),
	NO_EFFECT("net",        NETWORK),
	NO_EFFECT("net-alias",  NETWORK),
	NO_EFFECT("network",    NETWORK),
	NO_EFFECT("network-alias", NETWORK),
	IGNORED("no-healthcheck"),
	NO_EFFECT("oom-kill-disable", "a task that runs out of memory would hang for ever"),
	{ "oom-score-adj",       read_int,        AT(oom_score_adj),  -1000,     1000,          NULL },
	{ "pid",                 read_namespace,  0,                  CLONE_NEWPID, 0,          NULL },
	{ "pids-limit",          read_int,        AT(pids_max),       -1,        4194304,       NULL },
	{ "platform",            read_only_value, 0,                  0,         0,             "linux/amd64" },
	{ "privileged",          read_bool,       AT(privileged),     0,         0,             NULL },
	NO_EFFECT("publish",    NETWORK),
	NO_EFFECT("publish-all", NETWORK),
	NO_EFFECT("pull",       "use forcePullImage"),
	{ "read-only",           read_bool,       AT(read_only),      0,         0,             NULL },
	NO_EFFECT("restart",    "Marathon restarts tasks that end"),
	IGNORED("rm"),
	NO_EFFECT("runtime",    DAEMON),
	{ "security-opt",        read_security,   0,                  0,         0,             NULL },
	{ "shm-size",            read_bytes,      AT(shm_bytes),      0,         0,             NULL },
	IGNORED("sig-proxy"),
	{ "stop-signal",         read_signal,     AT(stop_signal),    0,         0,             NULL },
	{ "stop-timeout",        read_int,        AT(stop_timeout_s), 0,         86400,         NULL },
	NO_EFFECT("storage-opt", DAEMON),
	{ "sysctl",              read_sysctl,     AT(sysctls),        0,         0,             NULL },
	{ "tmpfs",               read_tmpfs,      AT(tmpfs),          0,         0,             NULL },
	NO_EFFECT("tty",        "use the app's tty"),
	{ "ulimit",              read_ulimit,     AT(rlimits),        0,         0,             NULL },
	{ "user",                read_text,       AT(user),           0,         0,             NULL },
	{ "userns",              read_users,      AT(users),          0,         0,             NULL },
	{ "uts",                 read_namespace,  0,                  CLONE_NEWUTS, 0,          NULL },
	{ "volume",              read_volume,     AT(volumes),        0,         0,             NULL },
	REFUSED("volume-driver", "use the app's external volumes"),
	REFUSED("volumes-from", DAEMON),
	{ "workdir",             read_text,       AT(workdir),        0,         0,             NULL },
};

void docker_run_init(struct docker_run *r)
{
	*r = (struct docker_run){ .swap_bytes = -2, .swappiness = INT64_MIN, .oom_score_adj = INT64_MIN, .stop_signal = -1, .stop_timeout_s = -1 };
}

/* Translate Docker's one-letter options, which people also write into apps. */
static const char *long_name(const char *key)
{
	static const struct { const char *letter, *name; } letters[] = {
		{ "a", "attach" }, { "c", "cpu-shares" }, { "d", "detach" }, { "e", "env" }, { "h", "hostname" }, { "i", "interactive" }, { "l", "label" },
		{ "m", "memory" }, { "p", "publish" }, { "P", "publish-all" }, { "t", "tty" }, { "u", "user" }, { "v", "volume" }, { "w", "workdir" },
	};
	for (size_t i = 0; i < ARRAY_LEN(letters); i++)
		if (cstr_eq(key, letters[i].letter))
			return letters[i].name;
	return key;
}

static const struct option *find(const char *key)
{
	const char *name = long_name(key);
	for (size_t i = 0; i < ARRAY_LEN(options); i++)
		if (cstr_eq(name, options[i].name))
			return &options[i];
	return NULL;
}

int docker_run_read(struct docker_run *r, struct arena *a, const char *key, const char *value, struct err *e)
{
	const struct option *o = find(key);
	if (++r->taken > LIMIT_DOCKER_PARAMETERS)
		return err_set(e, E_TOOBIG, "more than %d docker parameters", LIMIT_DOCKER_PARAMETERS);
	if (!o)
		return err_set(e, E_UNSUPPORTED, "docker parameter '%.100s' is not known", key);
	if (!o->read)
		return err_set(e, E_UNSUPPORTED,
			       "docker parameter '%s' is not supported for tasks: %s", o->name,
			       o->text);
	return o->read(r, a, o, value ? value : "", e);
}

const char *docker_run_ignored(const char *key)
{
	const struct option *o = find(key);
	return o && o->read == read_nothing ? o->text : NULL;
}

void docker_run_set_gateway(struct docker_run *r, struct arena *a, const char *ip)
{
	for (size_t i = 0; i < r->hosts.count; i++)
		if (cstr_starts(r->hosts.rows[i], DOCKER_HOST_GATEWAY " "))
			r->hosts.rows[i] = arena_printf(a, "%s%s", ip, r->hosts.rows[i] + strlen(DOCKER_HOST_GATEWAY));
}
