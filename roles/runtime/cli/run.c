/* SPDX-License-Identifier: Apache-2.0 */
/* The flags of `docker run` and `docker create`, and the container that they describe. */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/base/parse.h"
#include "net/base/rnd.h"
#include "net/base/time.h"
#include "net/tls/tls.h"
#include "roles/runtime/host/dir_tree.h"
#include "roles/node/node.h"
#include "roles/runtime/command.h"
#include "roles/runtime/image/pull.h"
#include "roles/runtime/runtime.h"
#include "roles/runtime/cli/attend.h"
#include "roles/runtime/cli/container_cli.h"
#include "roles/runtime/cli/surroundings.h"

#define STOP_SECONDS 10                  /* Docker's */
#define SHORT_ID 12                      /* id digits in the host name, as in Docker */
#define MEMORY_MIN (6 * MIB)             /* as in Docker; less suggests a missing unit */

struct run_options {
	const struct local_dirs *dirs;
	struct local_container *c;
	struct arena *arena;             /* the container's */
	const char *cidfile, *cpus, *entrypoint, *hostname, *memory, *name, *network, *pull, *restart, *stop_signal, *stop_timeout, *user,
		   *workdir;
	bool detach, init, input, privileged, publish_all, read_only, remove, terminal, ignored;
	struct word_list env, env_files, labels, label_files, mounts, no_effect, publish, tmpfs, volumes;
	/* Passed to docker_run.h by flag name. Keep add_host first … */
	struct word_list add_host, blkio_weight, cap_add, cap_drop, cpu_shares, cpuset, cpuset_mems, device, dns, dns_option, dns_search, group_add,
			 ipc, oom_score, pid, pids, read_bps, read_iops, security, shm, swap, swappiness, sysctl, ulimit, write_bps, write_iops,
			 uts, users;          /* … and users last */
};

#define AT(field) offsetof(struct run_options, field)
const struct word run_words[] = {
	{ "add-host",      '\0', WORD_LIST, AT(add_host),     "add NAME:ADDRESS to /etc/hosts; repeat" },
	{ "blkio-weight",  '\0', WORD_LIST, AT(blkio_weight), "relative block I/O weight, 10 to 1000" },
	{ "cap-add",       '\0', WORD_LIST, AT(cap_add),      "add a capability, or ALL; repeat" },
	{ "cap-drop",      '\0', WORD_LIST, AT(cap_drop),     "drop a capability, or ALL; repeat" },
	{ "cidfile",       '\0', WORD_TEXT, AT(cidfile),      "write the container's id to this new file" },
	{ "cpu-shares",    'c',  WORD_LIST, AT(cpu_shares),   "relative CPU weight; 1024 stands for one CPU" },
	{ "cpus",          '\0', WORD_TEXT, AT(cpus),         "CPU limit, such as 1.5" },
	{ "cpuset-cpus",   '\0', WORD_LIST, AT(cpuset),       "CPUs to run on, such as 0-2,4" },
	{ "cpuset-mems",   '\0', WORD_LIST, AT(cpuset_mems),  "memory nodes to use, such as 0-1" },
	{ "detach",        'd',  WORD_ON,   AT(detach),       "run in the background and print the id" },
	{ "device",        '\0', WORD_LIST, AT(device),       "add the host device /dev/NAME; repeat" },
	{ "device-read-bps", '\0', WORD_LIST, AT(read_bps),         "limit bytes read per second: /dev/NAME:RATE; repeat" },
	{ "device-read-iops", '\0', WORD_LIST, AT(read_iops),        "limit reads per second: /dev/NAME:RATE; repeat" },
	{ "device-write-bps", '\0', WORD_LIST, AT(write_bps),        "limit bytes written per second: /dev/NAME:RATE; repeat" },
	{ "device-write-iops", '\0', WORD_LIST, AT(write_iops),       "limit writes per second: /dev/NAME:RATE; repeat" },
	{ "dns",           '\0', WORD_LIST, AT(dns),          "address of a name server; repeat" },
	{ "dns-option",    '\0', WORD_LIST, AT(dns_option),   "option for resolv.conf; repeat" },
	{ "dns-search",    '\0', WORD_LIST, AT(dns_search),   "DNS search domain; repeat" },
	{ "entrypoint",    '\0', WORD_TEXT, AT(entrypoint),   "run this instead of the image's entrypoint" },
	{ "env",           'e',  WORD_LIST, AT(env),          "set NAME=VALUE, or pass on the variable NAME; repeat" },
	{ "env-file",      '\0', WORD_LIST, AT(env_files),    "read environment variables from a file; repeat" },
	{ "group-add",     '\0', WORD_LIST, AT(group_add),    "supplementary group for the user; repeat" },
	{ "hostname",      'h',  WORD_TEXT, AT(hostname),     "host name of the container" },
	{ "init",          '\0', WORD_ON,   AT(init),         "run an init process that reaps orphans" },
	{ "interactive",   'i',  WORD_ON,   AT(input),        "connect standard input" },
	{ "ipc",           '\0', WORD_LIST, AT(ipc),          "host: share the host's IPC namespace" },
	{ "label",         'l',  WORD_LIST, AT(labels),       "NAME=VALUE; repeat" },
	{ "label-file",    '\0', WORD_LIST, AT(label_files),  "read labels from a file; repeat" },
	{ "memory",        'm',  WORD_TEXT, AT(memory),       "memory limit, such as 512m" },
	{ "memory-swap",   '\0', WORD_LIST, AT(swap),         "limit of memory plus swap; -1: unlimited" },
	{ "memory-swappiness", '\0', WORD_LIST, AT(swappiness), "tendency to swap memory out, 0 to 100" },
	{ "mount",         '\0', WORD_LIST, AT(mounts),       "type=bind|volume|tmpfs,source=FROM,target=PATH[,readonly]; repeat" },
	{ "name",          '\0', WORD_TEXT, AT(name),         "name of the container (default: generated)" },
	{ "network",       '\0', WORD_TEXT, AT(network),      "bridge, host, none, container:NAME, or a CNI network's name" },
	{ "oom-score-adj", '\0', WORD_LIST, AT(oom_score),    "OOM score adjustment, -1000 to 1000; higher is killed first" },
	{ "pid",           '\0', WORD_LIST, AT(pid),          "host: share the host's PID namespace" },
	{ "pids-limit",    '\0', WORD_LIST, AT(pids),         "maximum number of processes" },
	{ "privileged",    '\0', WORD_ON,   AT(privileged),   "all capabilities and devices, no seccomp filter" },
	{ "publish",       'p',  WORD_LIST, AT(publish),      "publish ports or ranges: [ADDRESS:]HOST_PORT:PORT[/udp]; repeat" },
	{ "publish-all",   'P',  WORD_ON,   AT(publish_all),  "publish each port that the image exposes on a free host port" },
	{ "pull",          '\0', WORD_TEXT, AT(pull),         "when to pull the image: always, missing or never" },
	{ "read-only",     '\0', WORD_ON,   AT(read_only),    "mount the root file system read-only" },
	{ "restart",       '\0', WORD_TEXT, AT(restart),      "no, always, unless-stopped or on-failure[:TIMES]; until the next reboot" },
	{ "rm",            '\0', WORD_ON,   AT(remove),       "remove the container when it exits" },
	{ "security-opt",  '\0', WORD_LIST, AT(security),     "seccomp=unconfined, no-new-privileges; repeat" },
	{ "shm-size",      '\0', WORD_LIST, AT(shm),          "size of /dev/shm, such as 64m" },
	{ "stop-signal",   '\0', WORD_TEXT, AT(stop_signal),  "signal that `stop` sends first (default: the image's, or TERM)" },
	{ "stop-timeout",  '\0', WORD_TEXT, AT(stop_timeout), "seconds until `stop` sends KILL (default: 10)" },
	{ "sysctl",        '\0', WORD_LIST, AT(sysctl),       "set a namespaced sysctl: NAME=VALUE; repeat" },
	{ "tmpfs",         '\0', WORD_LIST, AT(tmpfs),        "tmpfs at PATH[:size=64m,mode=0700,uid=1000,exec,ro]; repeat" },
	{ "tty",           't',  WORD_ON,   AT(terminal),     "allocate a terminal" },
	{ "ulimit",        '\0', WORD_LIST, AT(ulimit),       "NAME=SOFT[:HARD], such as nofile=1024; repeat" },
	{ "user",          'u',  WORD_TEXT, AT(user),         "run as USER[:GROUP], by name or id" },
	{ "userns",        '\0', WORD_LIST, AT(users),        "private: run in a separate user namespace" },
	{ "uts",           '\0', WORD_LIST, AT(uts),          "host: share the host's UTS namespace (host name)" },
	{ "volume",        'v',  WORD_LIST, AT(volumes),      "mount [HOST_PATH:|NAME:]PATH[:ro]; repeat" },
	{ "workdir",       'w',  WORD_TEXT, AT(workdir),      "working directory" },
	/* Aliases */
	{ "dns-opt",       '\0', WORD_LIST, AT(dns_option),   NULL },
	{ "net",           '\0', WORD_TEXT, AT(network),      NULL },
	/* Accepted for compatibility with scripts and ignored */
	{ "annotation",    '\0', WORD_LIST, AT(no_effect),    NULL },
	{ "attach",        'a',  WORD_LIST, AT(no_effect),    NULL },
	{ "cgroup-parent", '\0', WORD_LIST, AT(no_effect),    NULL },
	{ "cgroupns",      '\0', WORD_LIST, AT(no_effect),    NULL },
	{ "detach-keys",   '\0', WORD_LIST, AT(no_effect),    NULL },
	{ "disable-content-trust", '\0', WORD_ON, AT(ignored), NULL },
	{ "expose",        '\0', WORD_LIST, AT(no_effect),    NULL },
	{ "isolation",     '\0', WORD_LIST, AT(no_effect),    NULL },
	{ "kernel-memory", '\0', WORD_LIST, AT(no_effect),    NULL },
	{ "log-driver",    '\0', WORD_LIST, AT(no_effect),    NULL },
	{ "log-opt",       '\0', WORD_LIST, AT(no_effect),    NULL },
	{ "memory-reservation", '\0', WORD_LIST, AT(no_effect), NULL },
	{ "no-healthcheck", '\0', WORD_ON,  AT(ignored),      NULL },
	{ "platform",      '\0', WORD_LIST, AT(no_effect),    NULL },
	{ "quiet",         'q',  WORD_ON,   AT(ignored),      NULL },
	{ "runtime",       '\0', WORD_LIST, AT(no_effect),    NULL },
	{ "sig-proxy",     '\0', WORD_ON,   AT(ignored),      NULL },
	{ "storage-opt",   '\0', WORD_LIST, AT(no_effect),    NULL },
	WORD_END,
};
#undef AT

/* ---- name ---- */

static void make_up_name(struct run_options *r)
{
	static const char *const how[] = { "brave", "bright", "calm", "clever", "eager", "gentle", "happy", "kind", "lively", "modest",
					   "nimble", "patient", "proud", "quiet", "swift", "witty" };
	static const char *const who[] = { "badger", "beaver", "crane", "dolphin", "falcon", "gecko", "heron", "ibex", "koala", "lynx",
					   "marmot", "otter", "puffin", "raven", "seal", "wombat" };
	uint8_t random[4];
	rnd_bytes(random, sizeof(random));
	r->name = arena_printf(r->arena, "%s_%s%u", how[random[0] % ARRAY_LEN(how)], who[random[1] % ARRAY_LEN(who)], random[2] * 256u + random[3]);
}

static int set_names(struct run_options *r, struct err *e)
{
	uint8_t random[32];
	r->c->row.id = arena_alloc(r->arena, 2 * sizeof(random) + 1);
	rnd_bytes(random, sizeof(random));
	hex_encode(random, sizeof(random), r->c->row.id);
	r->c->dir = arena_printf(r->arena, "%s/%s", r->dirs->containers, r->c->row.id);
	if (!r->name)
		make_up_name(r);
	r->c->row.name = arena_strdup(r->arena, r->name);
	return identity_name_ok(r->name) ? 0
					 : err_set(e, E_USAGE,
						   "invalid container name '%s' (expected 1 to 63 "
						   "letters, digits, '-', '_' or '.')",
						   r->name);
}

/* ---- network ---- */

static int set_network(struct run_options *r, struct err *e)
{
	dcos_StandaloneContainer *row = &r->c->row;
	row->network = arena_strdup(r->arena, r->network ? r->network : "bridge");
	row->has_any_network = true;
	row->any_network = !r->network && r->publish.count == 0 && !r->publish_all;
	bool host = strcmp(row->network, "host") == 0, shared = host || cstr_starts(row->network, "container:");
	bool none = strcmp(row->network, "none") == 0;
	if ((shared || none) && r->publish.count > 0)
		return err_set(e, E_USAGE,
			       "--publish cannot be used with --network %s: the container needs a "
			       "network of its own",
			       r->network);
	if (!host && !r->hostname && r->uts.count == 0)
		r->hostname = arena_str(r->arena, str_head(str_of(row->id), SHORT_ID));
	if (shared || none)
		return 0;
	row->networks = arena_new(r->arena, mesos_v1_NetworkInfo);
	row->networks_count = 1;
	row->networks->name = row->network;
	int rc = 0;
	for (size_t i = 0; i < r->publish.count && rc == 0; i++)
		rc = ports_publish(r->arena, r->publish.rows[i], row, e);
	return rc;
}

/* Publishes the image's exposed ports, except those that are already published. */
static int publish_all(struct run_options *r, const struct image *image, struct err *e)
{
	dcos_StandaloneContainer *row = &r->c->row;
	int rc = 0;
	for (size_t i = 0; r->publish_all && row->networks_count > 0 && i < image->config.ports.count && rc == 0; i++) {
		struct str protocol = str_of(image->config.ports.rows[i]), number = str_cut(&protocol, '/');
		uint64_t port = 0;
		bool there = !str_u64(number, &port);
		for (size_t k = 0; k < row->ports_count; k++)
			there |= row->ports[k].container_port == port && str_eq_c(protocol.p ? protocol : STR("tcp"), row->ports[k].protocol);
		rc = there ? 0 : ports_publish(r->arena, image->config.ports.rows[i], row, e);
	}
	return rc;
}

/* ---- restart policy ---- */

static int set_restart(struct run_options *r, struct err *e)
{
	struct str times = str_of(r->restart ? r->restart : "no"), policy = str_cut(&times, ':');
	dcos_StandaloneContainer *row = &r->c->row;
	uint64_t most = 0;
	bool failure = str_eq_c(policy, "on-failure");
	if (str_eq_c(policy, "no") || policy.len == 0)
		return 0;
	if ((!failure && !str_eq_c(policy, "always") && !str_eq_c(policy, "unless-stopped")) ||
	    (times.p && (!failure || !str_u64(times, &most) || most > INT32_MAX)))
		return err_set(e, E_USAGE,
			       "--restart: expected no, always, unless-stopped or "
			       "on-failure[:TIMES], got '%s'",
			       r->restart);
	if (r->remove)
		return err_set(e, E_USAGE, "--restart cannot be combined with --rm");
	row->restart = arena_str(r->arena, policy);
	row->has_restart_max = true;
	row->restart_max = (uint32_t)most;
	return 0;
}

/* ---- limits ---- */

static int set_limits(struct run_options *r, dcos_ContainerSpec *s, struct err *e)
{
	double cpus = 0;
	if (r->cpus && (!str_f64(str_of(r->cpus), &cpus) || cpus < 0 || cpus > 10000))
		return err_set(e, E_USAGE, "--cpus: expected a number such as 1.5, got '%s'", r->cpus);
	if (r->memory && !parse_size(str_of(r->memory), &s->mem_bytes))
		return err_set(e, E_USAGE, "--memory: expected a size such as 512m, got '%s'", r->memory);
	if (s->mem_bytes > 0 && s->mem_bytes < MEMORY_MIN)
		return err_set(e, E_USAGE, "--memory %s: a container needs at least 6m", r->memory);
	s->cpus_milli = (int64_t)(cpus * 1000.0 + 0.5);
	s->has_cpus_milli = s->cpus_milli > 0;
	s->has_mem_bytes = s->mem_bytes > 0;
	return 0;
}

static int set_stop(struct run_options *r, struct err *e)
{
	uint64_t seconds = STOP_SECONDS;
	int signo = r->stop_signal ? word_signal(r->stop_signal) : SIGTERM;
	if (signo <= 0)
		return err_set(e, E_USAGE,
			       "--stop-signal: expected a signal such as TERM or 15, got '%s'",
			       r->stop_signal);
	if (r->stop_timeout && (!str_u64(str_of(r->stop_timeout), &seconds) || seconds > INT32_MAX))
		return err_set(e, E_USAGE, "--stop-timeout: expected a number of seconds, got '%s'",
			       r->stop_timeout);
	r->c->row.has_stop_signal = r->c->row.has_stop_us = true;
	r->c->row.stop_signal = signo;
	r->c->row.stop_us = (int64_t)seconds * SEC;
	return 0;
}

/* ---- the image ---- */

static int find_image(struct run_options *r, const char *given, struct image *out, struct err *e)
{
	const char *pull = r->pull ? r->pull : "missing";
	return image_by_hand(r->arena, given, strcmp(pull, "never") != 0, strcmp(pull, "always") == 0, r->c->dir, out, e);
}

/* ---- flags shared with the docker.parameters of tasks ---- */

static int read_more(struct run_options *r, struct docker_run *out, struct err *e)
{
	int rc = 0;
	docker_run_init(out);
	out->init = r->init;
	out->read_only = r->read_only;
	for (const struct word *w = run_words; w->name; w++) {
		const struct word_list *given = (const void *)((const char *)r + w->offset);
		if (w->offset < offsetof(struct run_options, add_host) || w->offset > offsetof(struct run_options, users) || !w->help)
			continue;                        /* not such a flag, or an alias */
		for (size_t i = 0; i < given->count && rc == 0; i++)
			rc = docker_run_read(out, r->arena, w->name, given->rows[i], e);
	}
	for (size_t i = 0; i < out->hosts.count && rc == 0; i++)
		if (cstr_starts(out->hosts.rows[i], DOCKER_HOST_GATEWAY " "))
			rc = err_set(e, E_INVALID, "--add-host: only apps know " DOCKER_HOST_GATEWAY "; give this machine's address");
	return rc;
}

/* ---- creating the container ---- */

static int build_spec(struct run_options *r, const struct image *image, const char *name, int argc, char **argv, struct err *e)
{
	struct arena *a = r->arena;
	struct docker_run more;
	char self[4096] = "", host_name[256] = "";
	struct runtime_host host = { .self = self, .users_fd = -1, .work_dir = r->dirs->containers };
	dcos_ContainerSpec *s = r->c->row.spec = arena_new(a, dcos_ContainerSpec);
	mesos_v1_TaskID id = { .value = r->c->row.id };
	mesos_v1_ContainerInfo_DockerInfo docker = { .image = (char *)name, .has_privileged = true, .privileged = r->privileged };
	mesos_v1_ContainerInfo container = { .type = mesos_v1_ContainerInfo_Type_DOCKER, .docker = &docker, .hostname = (char *)r->hostname };
	mesos_v1_CommandInfo command = { .has_shell = true, .value = (char *)r->entrypoint, .user = (char *)r->user, .arguments = argv,
					 .arguments_count = (pb_size_t)argc };
	if (cstr_eq(r->entrypoint, "") && argc > 0) {    /* no entrypoint: the command runs as it is */
		command.value = *command.arguments++;
		command.arguments_count--;
	}
	mesos_v1_TaskInfo task = { .task_id = &id, .container = &container, .command = &command };
	struct command_input in = { .task = &task, .image = image, .container_id = id.value, .sandbox_in = "/", .self = "" };
	s->container_id = id.value;
	s->cgroup = local_cgroup(a, id.value);
	s->layers = image->layers.rows;
	s->layers_count = (pb_size_t)image->layers.count;
	s->program = image->program;
	s->writable = arena_printf(a, "%s/%s/root", r->dirs->containers, id.value);
	s->has_forgets = s->forgets = r->remove;
	s->has_privileged = true;
	s->privileged = r->privileged;
	s->has_takes_input = s->takes_input = r->input;
	if (r->terminal && !(s->tty = attend_terminal(a)))
		s->tty = arena_new(a, dcos_ContainerTty);
	int rc = node_mkdirs(r->dirs->containers, 0711, e);
	if (rc == 0)
		rc = set_limits(r, s, e);
	if (rc == 0)
		rc = surroundings_volumes(a, r->dirs->volumes, &r->volumes, &r->mounts, &r->tmpfs, s, e);
	if (rc == 0)
		rc = surroundings_labels(a, &r->label_files, &r->labels, &r->c->row, e);
	if (rc == 0)
		rc = publish_all(r, image, e);
	command.environment = arena_new(a, mesos_v1_Environment);
	(void)gethostname(host_name, sizeof(host_name) - 1);
	if (rc == 0)
		rc = surroundings_env(a, r->hostname ? r->hostname : host_name, &r->env_files, &r->env, command.environment, e);
	if (rc == 0)
		rc = command_build(a, &in, s, e);
	if (r->workdir && r->workdir[0])
		s->workdir = arena_strdup(a, r->workdir);
	if (rc == 0)
		rc = read_more(r, &more, e);
	(void)!readlink("/proc/self/exe", self, sizeof(self) - 1);       /* without a path, the executable is copied */
	if (rc == 0)
		rc = runtime_build(&host, a, &task, image, &more, &(struct runtime_tenancy){ 0 }, s, e);
	if (!r->stop_signal && s->has_stop_signal)
		r->c->row.stop_signal = s->stop_signal;
	s->self = arena_strdup(a, self);
	runtime_host_fini(&host);
	return rc;
}

static int write_id(const struct run_options *r, struct err *e)
{
	AUTO_FD int fd = r->cidfile ? open(r->cidfile, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644) : -1;
	bool written = fd >= 0 && file_write_all(fd, str_of(r->c->row.id)) == 0;
	return !r->cidfile || written ? 0 : err_sys(e, "write the container's id to '%s'", r->cidfile);
}

int run_make(const struct local_dirs *dirs, int argc, char **argv, struct local_container *out, bool *out_detach, struct err *e)
{
	struct run_options *r = xcalloc(1, sizeof(*r));
	struct image image;
	struct err ignored = { 0 };
	int at;
	*out = (struct local_container){ .arena = ARENA_INIT };
	r->dirs = dirs;
	r->c = out;
	r->arena = &out->arena;
	int rc = words_read(run_words, r, argc, argv, &at, e);
	if (rc == 0 && at >= argc)
		rc = err_set(e, E_USAGE, "missing image; usage: dcos-node container run [FLAGS] IMAGE [COMMAND…]");
	if (rc == 0)
		rc = set_names(r, e);
	if (rc == 0)
		rc = set_network(r, e);
	if (rc == 0)
		rc = set_stop(r, e);
	if (rc == 0)
		rc = set_restart(r, e);
	if (rc == 0)
		rc = find_image(r, argv[at], &image, e);
	if (rc == 0)
		rc = build_spec(r, &image, argv[at], argc - at - 1, argv + at + 1, e);
	out->row.image = arena_strdup(&out->arena, rc == 0 ? argv[at] : "");
	out->row.has_created_us = out->row.has_remove = true;
	out->row.created_us = time_unix_us();
	out->row.remove = r->remove;
	*out_detach = r->detach;
	if (rc == 0)
		rc = local_make(out, dirs->containers, e);
	if (rc == 0)
		rc = write_id(r, e);
	free(r);
	if (rc != 0 && out->dir)
		(void)dir_tree_remove(out->dir, &ignored);
	return rc;
}
