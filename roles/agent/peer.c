/* SPDX-License-Identifier: Apache-2.0 */
/* See peer.h. A worker thread reads /proc, because a task may have very many descriptors. */
#include "roles/agent/peer.h"

#include <dirent.h>
#include <stdio.h>
#include <unistd.h>

#include "net/linux/netlink.h"
#include "net/linux/sock_diag.h"
#include "roles/agent/executors.h"
#include "roles/agent/network.h"
#include "roles/runtime/network/rules.h"
#include "roles/mesos/sdk.h"
#include "roles/node/access/permissions.h"

#define CHECKS_MAX 64                    /* waiting for a worker thread */

struct candidate {                       /* a container of the service */
	struct candidate *next;
	const char *cgroup, *netns;      /* netns NULL: the agent's network */
};

struct peer_check {
	struct work work;
	struct agent *agent;
	struct rpc_req *req;
	struct arena arena;
	struct candidate *candidates;
	struct sock_addr client, server;
	struct err result;
};

/* ---- the tasks of a service ---- */

static bool has_label(const mesos_v1_TaskInfo *task, const char *key)
{
	for (size_t i = 0; task->labels && i < task->labels->labels_count; i++)
		if (cstr_eq(task->labels->labels[i].key, key))
			return true;
	return false;
}

/* Its scheduler, which is the app with its name, or a task of the framework with its name. */
static bool belongs_to(struct arena *a, const struct task *t, const char *service)
{
	const char *name = t->framework->name, *label = SDK_TASK_LABEL;
	if (cstr_eq(name, "metronome"))
		return false;
	if (cstr_eq(name, "marathon")) {
		name = permission_app_of_task(a, str_of(t->task_id));
		label = SDK_SCHEDULER_LABEL;
	}
	return name && cstr_eq(name + (name[0] == '/'), service) && has_label(t->info, label);
}

static void find_candidates(struct peer_check *k, const char *service)
{
	list_each(&k->agent->tasks, it) {
		const struct task *t = list_entry(it, struct task, link);
		const struct container *outer = t->executor ? t->executor->container : t->container;
		if (t->terminal || !outer || !belongs_to(&k->arena, t, service))
			continue;
		AUTO_FREE char *cgroup = container_cgroup(k->agent, (t->container ?: outer)->id);
		if (!cgroup)
			continue;
		struct candidate *c = arena_new(&k->arena, struct candidate);
		c->cgroup = arena_strdup(&k->arena, cgroup);
		c->netns = arena_strdup(&k->arena, network_namespace(outer));
		c->next = k->candidates;
		k->candidates = c;
	}
}

/* ---- on a worker thread ---- */

static bool process_has(pid_t pid, uint32_t inode)
{
	char path[32], wanted[32], target[32];
	bool found = false;
	(void)snprintf(path, sizeof(path), "/proc/%d/fd", pid);
	int len = snprintf(wanted, sizeof(wanted), "socket:[%u]", inode);
	DIR *dir = opendir(path);
	if (!dir)
		return false;
	for (const struct dirent *fd; !found && (fd = readdir(dir));)
		found = readlinkat(dirfd(dir), fd->d_name, target, sizeof(target)) == len &&
			memcmp(target, wanted, (size_t)len) == 0;
	(void)closedir(dir);
	return found;
}

struct cgroup_search {
	const struct cgroup_host *host;
	const char *cgroup;
	uint32_t inode;
	bool found;
};

static bool cgroup_has(const struct cgroup_host *h, const char *cgroup, uint32_t inode);

static void search_child(void *arg, const char *name)
{
	struct cgroup_search *s = arg;
	AUTO_FREE char *child = xasprintf("%s/%s", s->cgroup, name);
	s->found = s->found || cgroup_has(s->host, child, s->inode);
}

/* Subgroups count: they hold the task's checks and the sessions of `dcos task exec`. */
static bool cgroup_has(const struct cgroup_host *h, const char *cgroup, uint32_t inode)
{
	struct cgroup_search s = { .host = h, .cgroup = cgroup, .inode = inode };
	AUTO_FREE pid_t *pids = NULL;
	size_t count = cgroup_pids(h, cgroup, &pids);
	for (size_t i = 0; i < count; i++)
		if (process_has(pids[i], inode))
			return true;
	cgroup_each_child(h, cgroup, search_child, &s);
	return s.found;
}

static void examine(struct work *w)
{
	struct peer_check *k = container_of(w, struct peer_check, work);
	/* Masquerading may have given another task's connection the port that a candidate uses. */
	if (rules_flow_origin(&k->client, &k->server, &k->result) != 0)
		return;
	for (const struct candidate *c = k->candidates; c; c = c->next) {
		uint32_t inode;
		if (sock_inode(c->netns, &k->client, &k->server, &inode, &k->result) != 0)
			return;
		if (inode != 0 && cgroup_has(&k->agent->cgroups, c->cgroup, inode))
			return;
	}
	(void)err_set(&k->result, E_DENIED, "the connection is not from a task of the service");
}

/* Addresses on lo do not count: they are virtual IPs, or differ between the namespaces. */
static int on_an_interface(void *ip4, struct err *e)
{
	char name[16];
	uint32_t mtu;
	if (nl_link_of_addr(*(uint32_t *)ip4, name, &mtu, e) != 0 || cstr_eq(name, "lo") ||
	    cstr_eq(name, VIP_ALIAS))
		return err_set(e, E_DENIED, "the address is not one of the container's");
	return 0;
}

static int check_address(const struct agent *a, const char *netns, const struct sock_addr *at,
			 struct err *e)
{
	char host[SOCK_ADDR_TEXT];
	uint32_t ip4 = sock_addr_ip4(at);
	if (ip4 == 0)
		return err_set(e, E_DENIED, "only listeners on an IPv4 address can be identified");
	if (netns)
		return netns_run(netns, on_an_interface, &ip4, e);
	sock_addr_host(at, host);
	/* Some drivers use the address of the host name, which is 127.0.1.1 on Debian. */
	bool loopback = ip4 >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
	return cstr_eq(host, a->node.ip) || loopback ? 0 : on_an_interface(&ip4, e);
}

int peer_listens(const struct agent *a, const char *cgroup, const char *netns,
		 const struct sock_addr *at, struct err *e)
{
	uint32_t inode;
	if (check_address(a, netns, at, e) != 0 || sock_listener_inode(netns, at, &inode, e) != 0)
		return e->code;
	if (inode == 0 || !cgroup_has(&a->cgroups, cgroup, inode))
		return err_set(e, E_DENIED, "no process of the container listens on the address");
	return 0;
}

/* ---- the call ---- */

static void answer(struct work *w)
{
	struct peer_check *k = container_of(w, struct peer_check, work);
	if (k->result.code == 0)
		rpc_reply(k->req, STR(""));
	else
		rpc_fail(k->req, &k->result);
	k->agent->peer_checks--;
	arena_fini(&k->arena);
	free(k);
}

static int prepare(struct peer_check *k, struct str payload, struct err *e)
{
	dcos_ServiceConnection q;
	if (pb_read(&k->arena, dcos_ServiceConnection_fields, payload, &q, e) != 0 || !q.service ||
	    !q.client || sock_addr_parse_hostport(&k->client, q.client, 0, e) != 0 ||
	    !q.server || sock_addr_parse_hostport(&k->server, q.server, 0, e) != 0 ||
	    !sock_addr_ip4(&k->client) || !sock_addr_ip4(&k->server))
		return err_set(e, E_DENIED, "only connections over IPv4 can be identified");
	find_candidates(k, q.service);
	if (!k->candidates)
		return err_set(e, E_DENIED, "its agent runs no task of that service. The scheduler's "
			       "app needs the service's name as its id, and the label "
			       SDK_SCHEDULER_LABEL);
	if (k->agent->peer_checks > CHECKS_MAX)
		return err_set(e, E_BUSY, "its agent is identifying too many connections");
	return 0;
}

void peer_on_service_connection(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	if (!req)
		return;
	struct peer_check *k = xcalloc(1, sizeof(*k));
	*k = (struct peer_check){ .agent = leader_arg(p), .req = req, .arena = ARENA_INIT };
	k->agent->peer_checks++;
	if (prepare(k, payload, &k->result) == 0)
		work_submit(k->agent->node.loop, &k->work, examine, answer);
	else
		answer(&k->work);
}
