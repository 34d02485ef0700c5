/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Plans a local cluster: its nodes, their addresses and each process's command line. No I/O.
 *
 *   host   the machine itself: DNS and VIPs for its programs; upstream DNS of the nodes
 *   m1 …   masters     192.168.65.90 …    with isolation each node has the real ports to itself;
 *   a1 …   agents      192.168.65.111 …   without, 127.0.65.x and high ports where root would be needed
 *   p1 …   public      192.168.65.60 …    (the addresses DC/OS' Vagrant clusters use)
 *
 * m1 founds the cluster, the other masters join it; every other node gets the list of all masters.
 */
#include <arpa/inet.h>
#include <stdio.h>

#include "net/base/closest.h"
#include "net/base/parse.h"
#include "net/resolv.h"
#include "roles/cli/up/up.h"
#include "roles/mesos/resources.h"
#include "roles/node/machine/private_ip.h"

#define HOST_PART_BRIDGE 1
#define HOST_PART_MASTER 90
#define HOST_PART_AGENT 111
#define HOST_PART_PUBLIC 60
#define HIGH_HTTP_PORT 8000
#define UPSTREAMS_MAX 8
#define ROLE_FLAGS_MAX 16
#define HIGH_DNS_PORT 5353
#define DISK_RESERVE GIB
#define DISK_RESERVE_SHARE 0.1           /* the roles' default */

static void add_arg(struct plan_proc *p, const char *word)
{
	size_t i = 0;
	while (p->argv[i])
		i++;
	assert(i + 1 < PLAN_ARGS_MAX);
	p->argv[i] = word;
}

static void add_flag(struct arena *a, struct plan_proc *p, const char *name, const char *value)
{
	if (value)
		add_arg(p, arena_printf(a, "--%s=%s", name, value));
}

static void add_list(struct arena *a, struct plan_proc *p, const char *name, const char *lines)
{
	struct str rest = str_of(lines ? lines : "");
	while (rest.p && rest.len > 0) {
		struct str line = str_cut(&rest, '\n');
		add_arg(p, arena_printf(a, "--%s=" STR_FMT, name, STR_ARG(line)));
	}
}

/* Adds the "ROLE.FLAG=VALUE" lines that belong to p's role. */
static void add_role_flags(struct arena *a, struct plan_proc *p, const char *lines)
{
	struct str rest = str_of(lines ? lines : "");
	while (rest.p && rest.len > 0) {
		struct str line = str_cut(&rest, '\n');
		struct str role = str_cut(&line, '.');
		if (str_eq(role, str_of(p->role)))
			add_arg(p, arena_printf(a, "--" STR_FMT, STR_ARG(line)));
	}
}

static const char *ip_text(struct arena *a, uint32_t ip4)
{
	char text[INET_ADDRSTRLEN];
	struct in_addr in = { htonl(ip4) };
	return arena_strdup(a, inet_ntop(AF_INET, &in, text, sizeof(text)));
}

static void add_masters(struct arena *a, const struct plan *p, struct plan_proc *proc, const struct plan_node *except)
{
	for (size_t i = 0; i < p->master_count; i++)
		if (&p->masters[i] != except)
			add_flag(a, proc, "masters", p->masters[i].ip);
}

static const char *node_cgroup(struct arena *a, const struct plan *p, const struct plan_node *n)
{
	return arena_printf(a, "%s/%s", p->config->cgroup, n->name);
}

/* Adds a process with the flags common to all roles. */
static struct plan_proc *add_proc(struct arena *a, const struct plan *p, struct plan_node *n, const char *role)
{
	assert(n->proc_count < PLAN_PROCS_MAX);
	struct plan_proc *proc = &n->procs[n->proc_count++];
	proc->role = role;
	add_arg(proc, "dcos-node");
	add_arg(proc, role);
	add_flag(a, proc, "state-dir", n->dir);
	add_flag(a, proc, "ip", n->ip);
	add_flag(a, proc, "node", n->name);
	add_flag(a, proc, "cluster", p->config->cluster);
	add_flag(a, proc, "cgroup", node_cgroup(a, p, n));
	add_flag(a, proc, "log-level", p->config->log_level);
	if (p->config->isolate && !private_ip_is(p->bridge4))
		add_flag(a, proc, "open-to", ip_text(a, p->bridge4));
	if (n->kind != NODE_MASTER) {
		add_masters(a, p, proc, NULL);
		add_flag(a, proc, "join-token-file", p->token_file);
	}
	return proc;
}

static void add_master(struct arena *a, const struct plan *p, struct plan_node *n)
{
	struct plan_proc *proc = add_proc(a, p, n, "master");
	if (n != p->masters) {
		add_masters(a, p, proc, n);
		add_flag(a, proc, "join-token-file", p->master_token_file);
	}
	if (!p->config->isolate)
		add_flag(a, proc, "adminrouter-port", arena_printf(a, "%d", HIGH_HTTP_PORT));
}

/* Adds the "NODE=RESOURCES" line that belongs to this node. */
static void add_resources(struct arena *a, struct plan_proc *p, const char *node, const char *lines)
{
	for (struct str rest = str_of(lines ? lines : ""); rest.p && rest.len > 0;) {
		struct str line = str_cut(&rest, '\n');
		if (str_eq_c(str_cut(&line, '='), node))
			add_flag(a, p, "resources", arena_str(a, line));
	}
}

/*
 * Returns the fraction of the disk that agents and registries keep free, or NULL for their default.
 * That default suits a dedicated machine. On a large disk that its owner has mostly filled, it would
 * refuse every image and delete the output of every task as it ends.
 */
static const char *disk_headroom(struct arena *a, const struct plan *p)
{
	double size = (double)p->config->disk_bytes;
	return size * DISK_RESERVE_SHARE > (double)DISK_RESERVE ? arena_printf(a, "%f", (double)DISK_RESERVE / size) : NULL;
}

static void add_agent(struct arena *a, const struct plan *p, struct plan_node *n)
{
	struct plan_proc *proc = add_proc(a, p, n, "agent");
	add_resources(a, proc, n->name, p->config->node_resources);
	add_flag(a, proc, "work-dir", arena_printf(a, "%s/slave", n->dir));
	add_flag(a, proc, "image-dir", p->config->image_dir);
	const char *headroom = disk_headroom(a, p);
	add_flag(a, proc, "gc-disk-headroom", headroom);
	if (headroom)
		add_flag(a, proc, "image-gc-config", arena_printf(a, "{\"image_disk_headroom\":%s}", headroom));
	if (n->kind == NODE_PUBLIC_AGENT)
		add_arg(proc, "--public");
	if (!p->config->isolate)
		add_arg(proc, "--no-isolate");
	else if (p->config->pid > 0)     /* nodes have no route to the outside */
		add_flag(a, proc, "registry-netns", arena_printf(a, "/proc/%d/ns/net", (int)p->config->pid));
}

static void add_dns(struct arena *a, const struct plan *p, struct plan_node *n)
{
	struct plan_proc *proc = add_proc(a, p, n, "dns");
	if (!p->config->isolate) {
		add_flag(a, proc, "port", arena_printf(a, "%d", HIGH_DNS_PORT));
		add_flag(a, proc, "listen", n->ip);
	}
	if (p->config->isolate && n->kind == NODE_HOST)
		add_flag(a, proc, "listen", n->ip);
	if (n->kind == NODE_MASTER)
		add_arg(proc, "--mesos-dns");
	if (n->kind == NODE_HOST || !p->config->isolate)
		add_list(a, proc, "upstream", p->config->upstream);
	else
		add_flag(a, proc, "upstream", ip_text(a, p->bridge4));   /* only the host reaches outside servers */
}

static void add_lb(struct arena *a, const struct plan *p, struct plan_node *n)
{
	struct plan_proc *proc = add_proc(a, p, n, "lb");
	add_flag(a, proc, "pin-dir", arena_printf(a, "%s/%s", p->bpf_dir, n->name));
	add_flag(a, proc, "vip-cgroup", n->kind == NODE_HOST ? p->config->vip_cgroup : node_cgroup(a, p, n));
	if (n->kind == NODE_HOST && cstr_eq(p->config->vip_cgroup, "/"))
		add_arg(proc, "--vip-own-network");      /* "/" also contains clusters in other namespaces */
	add_flag(a, proc, "data-plane", p->config->data_plane);
	if (!p->config->isolate)
		add_arg(proc, "--no-vips");
}

static void add_registry(struct arena *a, const struct plan *p, struct plan_node *n)
{
	struct plan_proc *proc = add_proc(a, p, n, "registry");
	add_flag(a, proc, "headroom", disk_headroom(a, p));
	if (n->kind == NODE_MASTER)
		add_masters(a, p, proc, NULL);
	if (!p->config->isolate)         /* the nodes share 127.0.0.1 */
		add_flag(a, proc, "listen", n->ip);
}

static void add_procs(struct arena *a, const struct plan *p, struct plan_node *n)
{
	if (n->kind == NODE_MASTER)
		add_master(a, p, n);
	if (n->kind == NODE_AGENT || n->kind == NODE_PUBLIC_AGENT)
		add_agent(a, p, n);
	add_dns(a, p, n);
	add_lb(a, p, n);
	if (n->kind != NODE_HOST) {
		(void)add_proc(a, p, n, "log");
		add_registry(a, p, n);
	}
	for (size_t i = 0; i < n->proc_count; i++)
		add_role_flags(a, &n->procs[i], p->config->role_flags);
}

static void add_node(struct arena *a, struct plan *p, enum node_kind kind, const char *name, uint32_t host_part)
{
	struct plan_node *n = &p->nodes[p->node_count++];
	bool own_netns = p->config->isolate && kind != NODE_HOST;
	n->kind = kind;
	n->name = name;
	n->ip4 = p->net4 + host_part;
	n->ip = ip_text(a, n->ip4);
	n->dir = arena_printf(a, "%s/%s", p->config->state_dir, name);
	n->netns = own_netns ? arena_printf(a, "%s/netns", n->dir) : NULL;
	n->veth = own_netns ? arena_printf(a, "%s-%s", p->config->bridge, name) : NULL;
	if (kind == NODE_MASTER)
		n->url = p->config->isolate ? arena_printf(a, "http://%s", n->ip) : arena_printf(a, "http://%s:%d", n->ip, HIGH_HTTP_PORT);
}

static void add_nodes(struct arena *a, struct plan *p, enum node_kind kind, char letter, int64_t count, uint32_t first_part)
{
	for (uint32_t i = 0; i < count; i++) {
		uint32_t given = p->config->host_parts[kind][i];
		add_node(a, p, kind, arena_printf(a, "%c%u", letter, i + 1), given ? given : first_part + i);
	}
}

static int check_addresses(const struct plan *p, struct err *e)
{
	for (const struct plan_node *n = p->nodes; n < p->nodes + p->node_count; n++)
		for (const struct plan_node *earlier = p->nodes; earlier < n; earlier++)
			if (earlier->ip4 == n->ip4)
				return err_set(e, E_INVALID, "--machines: %s and %s both have the address %s",
					       earlier->name, n->name, n->ip);
	return 0;
}

static int parse_subnet(struct plan *p, struct err *e)
{
	struct str text = str_of(p->config->isolate ? p->config->subnet : "127.0.65.0/24");
	static const struct { uint32_t net4, mask; const char *by; } taken[] = {
		{ 0xc6336400, 0xffffff00, "the cluster's name server uses 198.51.100.1" },
		{ 0x7f000000, 0xff000000, "127.0.0.0/8 is each node's loopback network" },
	};
	uint32_t ip4;
	int prefix;
	if (!parse_ip4_range(text, &ip4, &prefix) || prefix != 24)
		return err_set(e, E_USAGE,
			       "--subnet: expected a /24 network such as 192.168.65.0/24, not '%s'",
			       p->config->subnet);
	p->net4 = ip4 & 0xffffff00u;
	for (size_t i = 0; i < ARRAY_LEN(taken) && p->config->isolate; i++)
		if ((p->net4 & taken[i].mask) == taken[i].net4)
			return err_set(e, E_USAGE, "--subnet: cannot use '%s': %s",
				       p->config->subnet, taken[i].by);
	p->prefix = 24;
	p->bridge4 = p->net4 + HOST_PART_BRIDGE;
	return 0;
}

/* Requires an odd number: an even one tolerates no more failures than the odd one below. */
static int check_masters(int64_t masters, struct err *e)
{
	if (masters >= 1 && masters <= PLAN_MASTERS_MAX && masters % 2 == 1)
		return 0;
	return err_set(e, E_USAGE,
		       "--masters must be 1, 3, 5 or 7, not %lld: a majority decides, so an even "
		       "number adds no fault tolerance",
		       (long long)masters);
}

static int check_role_flag(struct str line, struct err *e)
{
	static const char *const known[] = { "master", "agent", "dns", "lb", "log", "registry" };
	struct str rest = line, role = str_cut(&rest, '.');
	for (size_t i = 0; i < ARRAY_LEN(known); i++)
		if (str_eq(role, str_of(known[i])) && rest.p && rest.len > 0)
			return 0;
	return err_set(e, E_USAGE,
		       "--role-flag: expected ROLE.FLAG=VALUE with a role of master, agent, dns, "
		       "lb, log or registry, not '" STR_FMT "'",
		       STR_ARG(line));
}

static int check_lists(const struct up_config *c, struct err *e)
{
	size_t upstreams = 0, role_flags = 0;
	for (struct str rest = str_of(c->upstream ? c->upstream : ""); rest.p && rest.len > 0; upstreams++)
		(void)str_cut(&rest, '\n');
	for (struct str rest = str_of(c->role_flags ? c->role_flags : ""); rest.p && rest.len > 0; role_flags++) {
		int rc = check_role_flag(str_cut(&rest, '\n'), e);
		if (rc != 0)
			return rc;
	}
	if (upstreams > UPSTREAMS_MAX)
		return err_set(e, E_USAGE, "--upstream may be given at most %d times, not %zu",
			       UPSTREAMS_MAX, upstreams);
	if (role_flags > ROLE_FLAGS_MAX)
		return err_set(e, E_USAGE, "--role-flag may be given at most %d times, not %zu",
			       ROLE_FLAGS_MAX, role_flags);
	return 0;
}

/* Custom resources may have any name, but a near miss of a standard name is rejected as a typo. */
static int check_resource_names(struct arena *a, const char *text, struct err *e)
{
	static const char *const usual[] = { "cpus", "mem", "disk", "ports", "gpus", NULL };
	mesos_v1_Resource *rows;
	size_t count;
	int rc = resources_parse(a, text, "*", &rows, &count, e);
	if (rc != 0)
		return err_wrap(e, "--resources");
	for (size_t i = 0; i < count; i++) {
		const char *near = closest_word(str_of(rows[i].name), usual);
		if (near && strcmp(near, rows[i].name) != 0)
			return err_set(e, E_USAGE, "--resources: unknown resource '%s', did you mean %s?", rows[i].name, near);
	}
	return 0;
}

static int check_resources(struct arena *a, const struct plan *p, struct err *e)
{
	const char *lines = p->config->node_resources;
	for (struct str rest = str_of(lines ? lines : ""); rest.p && rest.len > 0;) {
		struct str value = str_cut(&rest, '\n'), node = str_cut(&value, '=');
		bool found = false;
		if (!value.p)
			return err_set(e, E_USAGE,
				       "--resources: expected NODE=RESOURCES such as "
				       "'a1=cpus:2;mem:1024', not '" STR_FMT "'",
				       STR_ARG(node));
		for (size_t i = 0; i < p->node_count; i++)
			found |= p->nodes[i].kind >= NODE_AGENT && str_eq_c(node, p->nodes[i].name);
		if (!found)
			return err_set(e, E_USAGE, "--resources: this cluster has no agent '" STR_FMT "'; agents are a1, a2, ..., public ones p1, p2, ...",
				       STR_ARG(node));
		int rc = check_resource_names(a, arena_str(a, value), e);
		if (rc != 0)
			return rc;
	}
	return 0;
}

void plan_upstreams(struct str resolv_conf, uint32_t own_ip4, struct buf *out)
{
	char text[SOCK_ADDR_TEXT];
	struct sock_addr server;
	size_t count = 0;
	for (struct str rest = buf_view(out); rest.p && rest.len > 0; count++)
		(void)str_cut(&rest, '\n');
	while (count < UPSTREAMS_MAX && resolv_next_server(&resolv_conf, &server)) {
		sock_addr_text(&server, text);
		if (sock_addr_ip4(&server) != own_ip4 && !cstr_starts(text, "198.51.100."))
			buf_printf(out, "%s%s", count++ > 0 ? "\n" : "", text);
	}
}

int cluster_plan_make(struct arena *a, const struct up_config *c, struct plan *out, struct err *e)
{
	struct plan p = { .config = c };
	int rc = parse_subnet(&p, e);
	if (rc != 0)
		return rc;
	rc = check_masters(c->masters, e);
	if (rc == 0)
		rc = check_lists(c, e);
	if (rc != 0)
		return rc;
	if (strlen(c->bridge) > 9)
		return err_set(e, E_USAGE, "--bridge must have at most 9 characters, not '%s'", c->bridge);
	p.nodes = arena_array(a, struct plan_node, 1 + c->masters + c->agents + c->public_agents);
	p.bpf_dir = arena_printf(a, "%s/bpf", c->state_dir);
	add_node(a, &p, NODE_HOST, "host", HOST_PART_BRIDGE);
	p.masters = &p.nodes[p.node_count];
	p.master_count = (size_t)c->masters;
	add_nodes(a, &p, NODE_MASTER, 'm', c->masters, HOST_PART_MASTER);
	add_nodes(a, &p, NODE_AGENT, 'a', c->agents, HOST_PART_AGENT);
	add_nodes(a, &p, NODE_PUBLIC_AGENT, 'p', c->public_agents, HOST_PART_PUBLIC);
	rc = check_addresses(&p, e);
	if (rc == 0)
		rc = check_resources(a, &p, e);
	if (rc != 0)
		return rc;
	p.token_file = arena_printf(a, "%s/identity/token", p.masters[0].dir);
	p.master_token_file = arena_printf(a, "%s/identity/master-token", p.masters[0].dir);
	for (size_t i = 0; i < p.node_count; i++)
		add_procs(a, &p, &p.nodes[i]);
	*out = p;
	return 0;
}
