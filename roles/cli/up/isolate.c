/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Creates and removes a local cluster's environment: a bridge, a network namespace and veth pair
 * per node, an unreachable route for virtual IPs, per-node cgroups in every hierarchy, and a bpffs
 * for pinned programs. Each step is idempotent, so a killed cluster can be resumed or cleaned up.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <signal.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/wait.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/base/spawn.h"
#include "net/base/time.h"
#include "net/linux/netlink.h"
#include "net/linux/nft.h"
#include "roles/cli/up/iptables.h"
#include "roles/cli/up/up.h"
#include "roles/cli/up/uplink.h"
#include "roles/discovery/vip_leftovers.h"
#include "roles/node/node.h"
#include "roles/runtime/host/pool_mounts.h"

#define OWNER_BYTES 4096
#define VIP_NET 0x0b000000u             /* 11.0.0.0/8 */
#define VIP_PREFIX 8
#define CGROUP_ROOT "/sys/fs/cgroup"
#define CLAIM_US (5 * SEC)              /* enough for a killed supervisor to exit */
#define CLAIM_STEP_US (50 * MSEC)
#define BPF_FS_MAGIC 0xcafe4a11
#define NSFS_MAGIC 0x6e736673
#define TMPFS_MAGIC 0x01021994
#define KILL_TIMEOUT_US (10 * SEC)
#define PAUSE_US (2 * MSEC)

/* ---- cgroups ---- */

#define HIERARCHIES_MAX 16

/*
 * Lists the mounted hierarchies, the unified one first, and returns their count. of_containers:
 * include those that only containers use.
 */
static size_t hierarchies(bool of_containers, const char *out[HIERARCHIES_MAX])
{
	static const char *const dirs[] = {
		CGROUP_ROOT "/unified", CGROUP_ROOT "/cpu", CGROUP_ROOT "/cpuacct", CGROUP_ROOT "/memory", CGROUP_ROOT "/pids",
		CGROUP_ROOT "/freezer", CGROUP_ROOT "/devices", CGROUP_ROOT "/cpuset", CGROUP_ROOT "/blkio",
	};
	const size_t count = ARRAY_LEN(dirs) - (of_containers ? 0 : 3);
	size_t n = 0;
	if (access(CGROUP_ROOT "/cgroup.controllers", F_OK) == 0)
		out[n++] = CGROUP_ROOT;
	for (size_t i = 0; i < count; i++) {
		AUTO_FREE char *procs = xasprintf("%s/cgroup.procs", dirs[i]);
		if (access(procs, F_OK) == 0)
			out[n++] = dirs[i];
	}
	return n;
}

/* Roles get a leaf cgroup: in v2, an inner cgroup with controllers cannot hold processes. */
void isolate_cgroup_files(struct arena *a, const struct plan *p, const struct plan_node *n, const char **out, size_t max)
{
	const char *dirs[HIERARCHIES_MAX];
	size_t count = p->config->isolate ? hierarchies(false, dirs) : 0;
	assert(count < max);
	for (size_t i = 0; i < count; i++)
		out[i] = arena_printf(a, "%s%s/%s/roles/cgroup.procs", dirs[i], p->config->cgroup, n->name);
	out[count] = NULL;
}

/*
 * Locks the cluster's cgroup until this process exits. Returns false if another holds the lock.
 * Cgroups are machine-wide, so two clusters of the same name would kill each other's processes,
 * even from different network namespaces.
 */
static bool own_cgroup(const struct plan *p, int64_t patience_us)
{
	static int held = -1;
	const char *dirs[HIERARCHIES_MAX];
	if (held >= 0 || hierarchies(false, dirs) == 0)
		return true;
	AUTO_FREE char *dir = xasprintf("%s%s", dirs[0], p->config->cgroup);
	held = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	while (held >= 0 && flock(held, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
		if (patience_us <= 0) {
			(void)close(held);
			held = -1;
			return false;
		}
		patience_us -= CLAIM_STEP_US;
		(void)usleep(CLAIM_STEP_US);
	}
	return true;
}

static int make_cgroups(const struct plan *p, struct err *e)
{
	const char *dirs[HIERARCHIES_MAX];
	size_t count = hierarchies(false, dirs);
	for (size_t i = 0; i < count; i++)
		for (size_t j = 0; j < p->node_count; j++) {
			AUTO_FREE char *dir = xasprintf("%s%s/%s/roles", dirs[i], p->config->cgroup, p->nodes[j].name);
			int rc = node_mkdirs(dir, 0755, e);
			if (rc != 0)
				return rc;
		}
	return 0;
}

/* SIGKILL every process below a cgroup directory; returns how many there were. */
static size_t kill_below(const char *dir)
{
	AUTO_FREE char *procs = xasprintf("%s/cgroup.procs", dir);
	size_t killed = 0;
	FILE *f = fopen(procs, "re");
	int pid;
	while (f && fscanf(f, "%d", &pid) == 1)
		killed += pid > 0 && kill(pid, SIGKILL) == 0;
	if (f)
		(void)fclose(f);
	DIR *d = opendir(dir);
	for (struct dirent *entry; d && (entry = readdir(d));) {
		if (entry->d_type != DT_DIR || entry->d_name[0] == '.')
			continue;
		AUTO_FREE char *below = xasprintf("%s/%s", dir, entry->d_name);
		killed += kill_below(below);
	}
	if (d)
		(void)closedir(d);
	return killed;
}

static void remove_below(const char *dir)
{
	DIR *d = opendir(dir);
	for (struct dirent *entry; d && (entry = readdir(d));) {
		if (entry->d_type != DT_DIR || entry->d_name[0] == '.')
			continue;
		AUTO_FREE char *below = xasprintf("%s/%s", dir, entry->d_name);
		remove_below(below);
	}
	if (d)
		(void)closedir(d);
	(void)rmdir(dir);      /* the caller checks the result */
}

static void thaw_below(const char *dir)
{
	AUTO_FREE char *state = xasprintf("%s/freezer.state", dir);
	AUTO_FD int fd = open(state, O_WRONLY | O_CLOEXEC);
	if (fd >= 0)
		(void)!write(fd, "THAWED", 6);     /* a frozen process cannot die */
}

/* Kills all processes below `path` in every hierarchy, then removes the directories. */
static int clear_cgroup(const char *path, struct err *e)
{
	const char *dirs[HIERARCHIES_MAX];
	size_t count = hierarchies(true, dirs);
	int64_t deadline = time_now_us() + KILL_TIMEOUT_US;
	for (;;) {
		size_t left = 0;
		for (size_t i = 0; i < count; i++) {
			AUTO_FREE char *dir = xasprintf("%s%s", dirs[i], path);
			thaw_below(dir);
			left += kill_below(dir);
			if (left == 0)
				remove_below(dir);
			left += access(dir, F_OK) == 0;
		}
		if (left == 0)
			return 0;
		if (time_now_us() > deadline)
			return err_set(e, E_TIMEOUT, "processes in cgroup '%s' cannot be killed", path);
		(void)usleep((useconds_t)PAUSE_US);
	}
}

/* Removes empty parent cgroups: "/dcos" of "/dcos/<cluster>". */
static void remove_parents(const char *path)
{
	const char *dirs[HIERARCHIES_MAX];
	size_t count = hierarchies(true, dirs);
	AUTO_FREE char *parent = xstrdup(path);
	for (char *slash; (slash = strrchr(parent, '/')) && slash != parent;) {
		*slash = '\0';
		for (size_t i = 0; i < count; i++) {
			AUTO_FREE char *dir = xasprintf("%s%s", dirs[i], parent);
			(void)rmdir(dir);       /* fails if others still use it */
		}
	}
}

/* ---- network ---- */

static bool is_fs(const char *path, long magic)
{
	struct statfs fs;
	return statfs(path, &fs) == 0 && (long)fs.f_type == magic;
}

struct node_net {
	const struct plan *plan;
	const struct plan_node *node;
};

/* Runs in the node's namespace: sets up its link, address, VIP blackhole and default route. */
static int set_up_inside(void *arg, struct err *e)
{
	const struct node_net *nn = arg;
	int rc = nl_link_up("lo", e);
	if (rc == 0)
		rc = nl_addr_add("eth0", nn->node->ip4, nn->plan->prefix, e);
	if (rc == 0)
		rc = nl_link_up("eth0", e);
	if (rc == 0)
		rc = nl_route_unreachable(VIP_NET, VIP_PREFIX, true, e);
	if (rc == 0 && nn->plan->config->uplink)
		rc = nl_route_add(0, 0, nn->plan->bridge4, "eth0", e);
	return rc;
}

static int link_node(const struct plan *p, const struct plan_node *n, struct err *e)
{
	AUTO_FD int fd = open(n->netns, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return err_sys(e, "open '%s'", n->netns);
	int rc = nl_veth_add(n->veth, "eth0", fd, "eth0", e);
	if (rc == 0)
		rc = nl_link_master(n->veth, p->config->bridge, e);
	if (rc == 0)
		rc = nl_link_up(n->veth, e);
	return rc;
}

static int make_node_net(const struct plan *p, const struct plan_node *n, struct err *e)
{
	struct node_net nn = { .plan = p, .node = n };
	int rc = node_mkdirs(n->dir, 0755, e);
	if (rc == 0 && !is_fs(n->netns, NSFS_MAGIC)) {
		(void)unlink(n->netns);           /* stale file from before a reboot */
		rc = nl_link_del(n->veth, e);     /* left over from an earlier namespace */
		if (rc == 0)
			rc = netns_create(n->netns, e);
	}
	if (rc == 0 && if_nametoindex(n->veth) == 0)
		rc = link_node(p, n, e);
	if (rc == 0)
		rc = netns_run(n->netns, set_up_inside, &nn, e);
	return rc == 0 ? 0 : err_wrap(e, "network of node %s", n->name);
}

/*
 * Returns the path of the file that records the bridge's owner, a state directory. It is in /run,
 * so a reboot clears it. The name includes our network namespace's inode, because other namespaces
 * may have a bridge of the same name.
 */
static char *owner_path(const struct plan *p)
{
	struct stat st = { 0 };
	(void)stat("/proc/self/ns/net", &st);
	return xasprintf("/run/dcos-node/%s.%llu", p->config->bridge, (unsigned long long)st.st_ino);
}

static char *rules_path(const struct plan *p)
{
	AUTO_FREE char *owner = owner_path(p);
	return xasprintf("%s.rules", owner);
}

/* Whether the bridge exists and belongs to another cluster, returned in `owner`. */
static bool is_of_another(const struct plan *p, char owner[OWNER_BYTES])
{
	AUTO_FREE char *path = owner_path(p);
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd >= 0 ? read(fd, owner, OWNER_BYTES - 1) : 0;
	owner[MAX(n, 0)] = '\0';
	return owner[0] && strcmp(owner, p->config->state_dir) != 0 && if_nametoindex(p->config->bridge) != 0;
}

static int take_bridge(const struct plan *p, struct err *e)
{
	const struct up_config *c = p->config;
	AUTO_FREE char *path = owner_path(p);
	char owner[OWNER_BYTES];
	if (is_of_another(p, owner))
		return err_set(e, E_BUSY,
			       "the cluster in '%s' uses the bridge %s: stop it with `dcos-node "
			       "down --state-dir %s`, or give this cluster its own --bridge, "
			       "--subnet and --cluster",
			       owner, c->bridge, owner);
	int rc = node_mkdirs("/run/dcos-node", 0755, e);
	if (rc != 0)
		return rc;
	AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
	if (fd < 0 || file_write_all(fd, str_of(c->state_dir)) != 0)
		return err_sys(e, "write '%s'", path);
	return 0;
}

static void release_bridge(const struct plan *p)
{
	AUTO_FREE char *path = owner_path(p);
	AUTO_FREE char *rules = rules_path(p);
	iptables_withdraw(p->config->bridge, rules);
	(void)unlink(path);
	(void)rmdir("/run/dcos-node");            /* fails if others still use it */
}

/* A failure is not fatal: it affects only tasks that need outside networks. */
static void open_uplink(const struct plan *p)
{
	struct err e;
	if (p->config->uplink && uplink_open(p->config->bridge, p->net4, p->prefix, &e) != 0)
		LOG(WARN, "nodes do not reach other networks", "reason=\"%s\"", e.text);
}

bool isolate_keep_uplink(const struct plan *p)
{
	if (!p->config->isolate || !p->config->uplink)
		return false;
	if (!uplink_is_closed(p->config->bridge))
		return true;
	open_uplink(p);
	return !uplink_is_closed(p->config->bridge);
}

static int make_network(const struct plan *p, struct err *e)
{
	int rc = take_bridge(p, e);
	if (rc == 0)
		rc = nl_link_up("lo", e);
	if (rc == 0)
		rc = nl_bridge_add(p->config->bridge, e);
	if (rc == 0)
		nl_link_ignore_routers(p->config->bridge);
	if (rc == 0)
		rc = nl_addr_add(p->config->bridge, p->bridge4, p->prefix, e);
	if (rc == 0)
		rc = nl_link_up(p->config->bridge, e);
	if (rc == 0)
		rc = nl_route_unreachable(VIP_NET, VIP_PREFIX, true, e);
	for (size_t i = 0; i < p->node_count && rc == 0; i++)
		if (p->nodes[i].netns)
			rc = make_node_net(p, &p->nodes[i], e);
	if (rc != 0)
		return rc;
	AUTO_FREE char *rules = rules_path(p);
	open_uplink(p);
	iptables_admit(p->config->bridge, p->config->uplink, rules);
	return 0;
}

/* ---- bpffs ---- */

static int make_bpffs(const struct plan *p, struct err *e)
{
	int rc = node_mkdirs(p->bpf_dir, 0700, e);
	if (rc != 0 || is_fs(p->bpf_dir, BPF_FS_MAGIC))
		return rc;
	if (mount("bpf", p->bpf_dir, "bpf", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) != 0)
		LOG(WARN, "no bpffs, virtual IPs will not outlive lb", "dir=%s reason=%s", p->bpf_dir, strerror(errno));
	return 0;
}

/*
 * Unpins all BPF objects, which unloads the programs. Unmounting is not enough: another mount
 * namespace (a systemd service, a container) may hold a copy of this file system.
 */
static void unpin_below(const char *dir)
{
	DIR *d = opendir(dir);
	for (struct dirent *entry; d && (entry = readdir(d));) {
		if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0)
			continue;
		AUTO_FREE char *path = xasprintf("%s/%s", dir, entry->d_name);
		if (unlink(path) == 0)
			continue;
		unpin_below(path);
		(void)rmdir(path);
	}
	if (d)
		(void)closedir(d);
}

static void unmount_all(const char *path, long magic)
{
	while (is_fs(path, magic) && umount2(path, MNT_DETACH) == 0)
		;
}

/* Releases the network namespaces of the node's containers, and its pools. The agent keeps its records of them. */
static void let_go_of_mounts(const struct plan_node *n)
{
	AUTO_FREE char *dir = xasprintf("%s/run/netns", n->dir);
	AUTO_FREE char *work_dir = xasprintf("%s/slave", n->dir);
	unmount_all(dir, TMPFS_MAGIC);
	pool_mounts_end(work_dir);
}

/* ---- setup and teardown ---- */

int isolate_up(const struct plan *p, struct err *e)
{
	if (!p->config->isolate)
		return 0;
	int rc = make_network(p, e);
	if (rc == 0)
		rc = make_cgroups(p, e);
	if (rc == 0 && !own_cgroup(p, CLAIM_US))
		rc = err_set(e, E_BUSY,
			     "a cluster named '%s' is already running on this machine from another "
			     "directory; stop it, or give this cluster its own --cluster, --bridge "
			     "and --subnet",
			     p->config->cluster);
	return rc == 0 ? make_bpffs(p, e) : rc;
}

static bool has_tasks(const struct plan_node *n) { return n->kind == NODE_AGENT || n->kind == NODE_PUBLIC_AGENT; }

/* Runs agent-cleanup, which finds the executors in the agent's checkpoint. grace_s 0: it kills the tasks. */
static pid_t start_cleanup(const struct plan_node *n, unsigned grace_s)
{
	AUTO_FREE char *state_dir = xasprintf("--state-dir=%s", n->dir);
	char *argv[] = { "dcos-node", "agent-cleanup", state_dir, grace_s > 0 ? "--graceful" : NULL, NULL };
	pid_t pid = fork();
	if (pid == 0) {
		(void)alarm(grace_s);
		(void)execv("/proc/self/exe", argv);
		_exit(127);
	}
	return pid;
}

static int end_executors(const struct plan_node *n, struct err *e)
{
	pid_t pid = start_cleanup(n, 0);
	if (pid < 0)
		return err_sys(e, "fork");
	return spawn_wait(pid) == 0 ? 0 : err_set(e, E_IO, "the tasks of node %s could not be stopped", n->name);
}

void isolate_stop_tasks(const struct plan *p)
{
	const unsigned grace_s = (unsigned)((p->config->stop_timeout_us + SEC - 1) / SEC);
	AUTO_FREE pid_t *pids = xcalloc(p->node_count, sizeof(*pids));
	for (size_t i = 0; grace_s > 0 && i < p->node_count; i++)
		if (has_tasks(&p->nodes[i]))
			pids[i] = start_cleanup(&p->nodes[i], grace_s);
	for (size_t i = 0; i < p->node_count; i++)
		if (pids[i] > 0)
			(void)spawn_wait(pids[i]);       /* isolate_down kills what is left */
}

int isolate_kill_node(const struct plan *p, const struct plan_node *n, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/%s", p->config->cgroup, n->name);
	if (p->config->isolate) {
		int rc = clear_cgroup(path, e);
		let_go_of_mounts(n);
		return rc;
	}
	return has_tasks(n) ? end_executors(n, e) : 0;
}

/* Removes the resources whose names another cluster may reuse: cgroup, links, bridge, routes. */
static int give_back(const struct plan *p, struct err *e)
{
	struct err ignored;
	bool own = own_cgroup(p, 0);
	int rc = own ? clear_cgroup(p->config->cgroup, e) : 0;
	if (rc == 0 && own)
		remove_parents(p->config->cgroup);
	for (size_t i = 0; i < p->node_count && rc == 0; i++)
		if (p->nodes[i].netns)
			rc = nl_link_del(p->nodes[i].veth, e);
	if (rc == 0)
		rc = nl_link_del(p->config->bridge, e);
	(void)uplink_close(p->config->bridge, &ignored);          /* fails harmlessly without nf_tables */
	(void)nft_drop(VIP_RULES_TABLE, &ignored);
	if (rc == 0)
		rc = nl_route_unreachable(VIP_NET, VIP_PREFIX, false, e);
	if (rc == 0)
		rc = vip_leftovers_drop_addresses(e);
	if (rc == 0)
		release_bridge(p);
	return rc;
}

int isolate_down(const struct plan *p, struct err *e)
{
	char owner[OWNER_BYTES];
	int rc = 0;
	if (!p->config->isolate) {
		for (size_t i = 0; i < p->node_count && rc == 0; i++)
			rc = isolate_kill_node(p, &p->nodes[i], e);
		return rc;
	}
	if (is_fs(p->bpf_dir, BPF_FS_MAGIC))
		unpin_below(p->bpf_dir);
	unmount_all(p->bpf_dir, BPF_FS_MAGIC);
	if (!is_of_another(p, owner))
		rc = give_back(p, e);
	for (size_t i = 0; i < p->node_count && rc == 0; i++) {
		const struct plan_node *n = &p->nodes[i];
		if (!n->netns)
			continue;
		let_go_of_mounts(n);
		if (access(n->netns, F_OK) == 0)
			rc = netns_delete(n->netns, e);
	}
	return rc;
}
