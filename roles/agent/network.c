/* SPDX-License-Identifier: Apache-2.0 */
/*
 *   NONE --attach--> JOINING --made--> JOINED --the container ended--> LEAVING --undone--> GONE
 *                       '--killed meanwhile--------------------------------^
 *
 * A child process does the work (attach.c), because plugins may take seconds. It exits with the
 * agent; the next agent continues from the record.
 */
#include "roles/agent/network.h"

#include <arpa/inet.h>
#include <dirent.h>

#include "net/base/log.h"
#include "net/limits.h"
#include "net/linux/firewall.h"
#include "net/linux/nft_watch.h"
#include "roles/discovery/own_subnets.h"
#include "roles/mesos/group_network.h"
#include "roles/runtime/container/ids.h"
#include "roles/agent/host/job.h"
#include "roles/agent/host/mapped_ports.h"
#include "roles/agent/nested/parent.h"
#include "roles/runtime/network/attach.h"
#include "roles/runtime/network/forwarding.h"
#include "roles/runtime/network/group_rules.h"
#include "roles/runtime/network/rules.h"

#define JOB_US (LIMIT_CNI_NETWORKS * LIMIT_CNI_PLUGIN_US)
#define RULES_LOOK_US (5 * SEC)

enum network_state { NETWORK_JOINING, NETWORK_JOINED, NETWORK_LEAVING, NETWORK_GONE };

struct network {
	struct container *container;     /* borrowed; it owns this struct */
	enum network_state state;
	struct arena arena;
	dcos_ContainerNetwork record;    /* valid once JOINED */
	char *netns;
	struct host_job *job;
	bool tried;                      /* the first attempt to detach failed */
	void (*done)(struct container *c, const struct err *e);
	void (*gone)(struct container *c);
};

static void guard_forwarding(struct agent *a)
{
	if (!a->guards_forwarding)
		mapped_ports_guard(a);
	a->guards_forwarding = true;
}

static int start(struct agent *a, dcos_NetworkJob *job, struct job_spec *spec, struct host_job **out, struct err *e)
{
	static char *const argv[] = { "dcos-node", "agent-network", NULL };
	AUTO_BUF struct buf input = BUF_INIT;
	AUTO_FREE char *cluster_dir = node_path(&a->node, "networks");
	if (job->action != dcos_NetworkAction_NETWORK_DETACH)
		guard_forwarding(a);
	job->dir = a->config.run_dir;
	job->config_dir = a->config.network_config_dir;
	job->plugins_dir = a->config.network_plugins_dir;
	job->cluster_dir = cluster_dir;
	job->has_action = true;
	if (pb_write(dcos_NetworkJob_fields, job, &input, e) != 0)
		return e->code;
	spec->argv = argv;
	spec->input = buf_view(&input);
	spec->output_max = LIMIT_CNI_NETWORKS * 3 * LIMIT_CNI_BYTES;
	spec->timeout_us = JOB_US;
	spec->what = "a container's network";
	*out = job_start(a->node.loop, spec, e);
	return *out ? 0 : e->code;
}

static struct network *network_new(struct container *c)
{
	assert(!c->network);
	struct network *n = c->network = xcalloc(1, sizeof(*n));
	*n = (struct network){ .container = c, .arena = ARENA_INIT_LASTING };
	n->netns = arena_printf(&n->arena, "%s/" NETWORK_NAMESPACES "/%s", c->agent->config.run_dir, c->id);
	return n;
}

void network_free(struct network *n)
{
	if (!n)
		return;
	job_cancel(n->job);
	arena_fini(&n->arena);
	free(n);
}

/* ---- attaching ---- */

static void on_rules_look(struct loop_timer *t);

static void on_attached(void *arg, struct str out, const struct err *failed)
{
	struct network *n = arg;
	struct err e = *failed;
	assert(n->state == NETWORK_JOINING && n->done);
	n->job = NULL;
	if (e.code == 0)
		(void)pb_read(&n->arena, dcos_ContainerNetwork_fields, out, &n->record, &e);
	n->state = NETWORK_JOINED;       /* even after a failure, so it is cleaned up */
	n->container->agent->forwarded |= forwarding_is_on();
	if (n->container->agent->rules_tables == 0)
		on_rules_look(&n->container->agent->rules_look);
	if (n->container->phase == CONTAINER_PREPARING)
		n->done(n->container, &e);
}

bool network_attach(struct container *c, void (*done)(struct container *c, const struct err *e))
{
	struct agent *a = c->agent;
	dcos_NetworkJob job = { .action = dcos_NetworkAction_NETWORK_ATTACH, .containers = &c->id, .containers_count = 1 };
	struct err e = { 0 };
	if (c->network || !network_wanted(&c->spec_arena, c->info->container, &job.wanted, &job.wanted_count))
		return false;
	if (!a->config.isolate) {
		(void)err_set(&e, E_UNSUPPORTED,
			      "the task requests a network of its own, which requires an agent "
			      "that runs as root");
		done(c, &e);
		return true;
	}
	struct network *n = network_new(c);
	struct job_spec spec = { .done = on_attached, .arg = n };
	n->done = done;
	if (start(a, &job, &spec, &n->job, &e) != 0)
		done(c, &e);
	return true;
}

/* ---- addresses and status ---- */

/* Return the network of the container or of its nearest ancestor. NULL: the host network. */
static const struct network *network_of(const struct container *c)
{
	while (c && !c->network)
		c = container_id_parent(c->id) > 0 ? nested_parent(c) : NULL;
	return c ? c->network : NULL;
}

const char *network_ip(const struct container *c)
{
	const struct network *n = network_of(c);
	for (size_t i = 0; n && i < n->record.attachments_count; i++) {
		const mesos_v1_NetworkInfo *info = n->record.attachments[i].info;
		if (info && info->ip_addresses_count > 0)
			return info->ip_addresses[0].ip_address;
	}
	return n ? "127.0.0.1" : c->agent->node.ip;
}

unsigned network_reach(const struct container *c)
{
	unsigned reach = 0;
	while (c && !group_networks_in(c->info->container))
		c = container_id_parent(c->id) > 0 ? nested_parent(c) : NULL;
	for (size_t i = 0; c && i < c->info->container->network_infos_count; i++)
		reach |= group_network_reach(&c->info->container->network_infos[i]);
	return c ? reach : REACH_ALL;
}

const char *network_namespace(const struct container *c)
{
	const struct network *n = network_of(c);
	return n ? n->netns : NULL;
}

char *network_hostname(const struct container *c)
{
	const struct network *n = network_of(c);
	if (!n)
		return NULL;
	const mesos_v1_ContainerInfo *info = n->container->info->container;
	return info && info->hostname && info->hostname[0] ? info->hostname : n->container->id;
}

/* Build /etc/hosts. All addresses map to the hostname and, as in Docker, to its first label. */
static char *hosts_text(struct arena *a, const struct network *n, const char *hostname)
{
	char *text = arena_strdup(a, "127.0.0.1 localhost\n");
	int label = (int)strcspn(hostname, ".");
	if (hostname[label])
		hostname = arena_printf(a, "%s %.*s", hostname, label, hostname);
	for (size_t i = 0; i < n->record.attachments_count; i++) {
		const mesos_v1_NetworkInfo *info = n->record.attachments[i].info;
		for (size_t k = 0; info && k < info->ip_addresses_count; k++)
			text = arena_printf(a, "%s%s %s\n", text, info->ip_addresses[k].ip_address, hostname);
	}
	return text;
}

/* Set MESOS_CONTAINER_IP and, like Mesos, make libmesos listen on all addresses. */
static void set_environment(struct container *c, dcos_ContainerSpec *s)
{
	struct arena *a = &c->spec_arena;
	char *agents = arena_printf(a, "LIBPROCESS_IP=%s", c->agent->node.ip);
	char **env = arena_array(a, char *, s->env_count + 1u);
	for (size_t i = 0; i < s->env_count; i++)
		env[i] = strcmp(s->env[i], agents) == 0 ? "LIBPROCESS_IP=0.0.0.0" : s->env[i];
	env[s->env_count++] = arena_printf(a, "MESOS_CONTAINER_IP=%s", network_ip(c));
	s->env = env;
}

void network_spec(struct container *c, char *hostname, dcos_ContainerSpec *s)
{
	const struct network *n = network_of(c);
	if (s->cgroup)
		s->others_netns = arena_printf(&c->spec_arena, "%s/" NETWORK_NAMESPACES, c->agent->config.run_dir);
	if (!n)
		return;
	assert(!c->network || c->network->state == NETWORK_JOINED);
	if (c->network) {                /* otherwise it joins its parent's namespaces */
		s->netns = n->netns;
		s->hostname = hostname;
	}
	s->hosts = hosts_text(&c->spec_arena, n, s->hostname ? s->hostname : hostname);
	s->resolv_conf = n->record.resolv_conf;
	set_environment(c, s);
}

void network_status(struct arena *a, const struct agent *agent, const struct container *c, mesos_v1_ContainerStatus *out)
{
	const struct network *n = network_of(c);
	size_t count = n ? n->record.attachments_count : 1;
	out->network_infos = arena_array(a, mesos_v1_NetworkInfo, count + 1);
	out->network_infos_count = (pb_size_t)count;
	for (size_t i = 0; n && i < count; i++)
		if (n->record.attachments[i].info)
			out->network_infos[i] = *n->record.attachments[i].info;
	if (n)
		return;
	out->network_infos->ip_addresses = arena_new(a, mesos_v1_NetworkInfo_IPAddress);
	out->network_infos->ip_addresses_count = 1;
	*out->network_infos->ip_addresses = (mesos_v1_NetworkInfo_IPAddress){
		.has_protocol = true, .protocol = mesos_v1_NetworkInfo_Protocol_IPv4, .ip_address = (char *)agent->node.ip,
	};
}

/* ---- detaching ---- */

static bool leave(struct network *n);

static void on_detached(void *arg, struct str out UNUSED, const struct err *e)
{
	struct network *n = arg;
	assert(n->state == NETWORK_LEAVING && n->gone);
	n->job = NULL;
	if (e->code != 0 && !n->tried) {         /* retry once: the process may have been killed */
		n->tried = true;
		if (leave(n))
			return;
	}
	n->state = NETWORK_GONE;
	if (e->code != 0)        /* the record stays; the agent retries at startup */
		LOG(WARN, "network of a container is not undone", "container=%s reason=%s", n->container->id, e->text);
	n->gone(n->container);
}

/* Start the process that detaches the container. Returns false if it cannot be started. */
static bool leave(struct network *n)
{
	struct container *c = n->container;
	dcos_NetworkJob job = { .action = dcos_NetworkAction_NETWORK_DETACH, .containers = &c->id, .containers_count = 1 };
	struct job_spec spec = { .done = on_detached, .arg = n };
	struct err e = { 0 };
	assert(!n->job);
	n->state = NETWORK_LEAVING;
	if (start(c->agent, &job, &spec, &n->job, &e) == 0)
		return true;
	LOG(WARN, "network of a container is not undone", "container=%s reason=%s", c->id, e.text);
	n->state = NETWORK_GONE;
	return false;
}

bool network_over(struct container *c, void (*gone)(struct container *c))
{
	struct network *n = c->network;
	assert(!n || n->container == c);
	if (!n || n->state == NETWORK_GONE)
		return true;
	if (n->state == NETWORK_LEAVING)
		return false;
	assert(n->state != NETWORK_JOINED || !n->job);
	job_cancel(MOVE(n->job));
	n->gone = gone;
	return !leave(n);
}

/* ---- after a restart ---- */

void network_recall(struct container *c)
{
	dcos_ContainerNetwork record;
	struct err e = { 0 };
	AUTO_ARENA struct arena a = ARENA_INIT;
	int rc = network_read(&a, c->agent->config.run_dir, c->id, &record, &e);
	if (rc == E_NOTFOUND)
		return;
	struct network *n = network_new(c);
	n->state = NETWORK_JOINED;
	if (rc == 0)
		(void)network_read(&n->arena, c->agent->config.run_dir, c->id, &n->record, &e);
	else
		LOG(ERROR, "what is known of a container's network cannot be read", "container=%s reason=%s", c->id, e.text);
}

struct recovery {
	struct agent *agent;
	const char *what;
};

static void on_recovered(void *arg, struct str out UNUSED, const struct err *e)
{
	struct recovery *r = arg;
	if (e->code != 0)
		LOG(WARN, r->what, "reason=%s", e->text);
	r->agent->forwarded |= forwarding_is_on();
	if (r->agent->rules_tables == 0)
		on_rules_look(&r->agent->rules_look);
	free(r);
}

static void recover(struct agent *a, dcos_NetworkAction action, char **ids, size_t count, const char *what)
{
	dcos_NetworkJob job = { .action = action, .containers = ids, .containers_count = (pb_size_t)count };
	struct recovery *r = xcalloc(1, sizeof(*r));
	struct job_spec spec = { .done = on_recovered, .arg = r };
	struct err e = { 0 };
	struct host_job *ignored;             /* the process exits with the agent */
	*r = (struct recovery){ a, what };
	if (count == 0)
		free(r);
	else if (start(a, &job, &spec, &ignored, &e) != 0)
		on_recovered(r, STR(""), &e);
}

/* A container in a group's network comes first: its check restores the rules for all of them. */
static void add_kept(char **kept, size_t count, char *id, const struct container *c)
{
	const size_t at = c->info && group_networks_in(c->info->container) ? 0 : count;
	kept[count] = kept[at];
	kept[at] = id;
}

/* Check the networks of running containers, which restores their rules. `all`: also remove those of unknown ones. */
static void check_networks(struct agent *a, bool all)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	char *dir = arena_printf(&arena, "%s/" NETWORK_RECORDS, a->config.run_dir);
	struct dirent **entries = NULL;
	int count = a->config.isolate ? scandir(dir, &entries, NULL, NULL) : 0;
	char **orphans = arena_array(&arena, char *, MAX(count, 0) + 1), **kept = arena_array(&arena, char *, MAX(count, 0) + 1);
	size_t orphan_count = 0, kept_count = 0;
	for (int i = 0; i < count; i++) {
		const char *id = network_id(entries[i]->d_name);
		const struct container *c = id ? container_find(a, id) : NULL;
		if (id && !c && all)
			orphans[orphan_count++] = arena_strdup(&arena, id);
		else if (c && !c->terminal && (all || (c->network && c->network->state == NETWORK_JOINED)))
			add_kept(kept, kept_count++, arena_strdup(&arena, id), c);
		free(entries[i]);
	}
	free(entries);
	recover(a, dcos_NetworkAction_NETWORK_DETACH, orphans, orphan_count,
		"cannot remove the networks of terminated containers");
	recover(a, dcos_NetworkAction_NETWORK_KEEP, kept, kept_count, "networks of containers are damaged");
}

/* Tenants are not kept apart without this table, so it cannot wait for the next look. */
static void on_group_rules(void *agent) { on_rules_look(&((struct agent *)agent)->rules_look); }

void network_recover(struct agent *a)
{
	if (a->config.isolate) {
		a->group_rules = nft_watch_new(a->node.loop, GROUP_RULES_TABLE, on_group_rules, a);
		on_rules_look(&a->rules_look);
	}
	check_networks(a, true);
}

static bool is_stranded(const struct network *n, const struct own_subnets *own)
{
	for (size_t i = 0; i < n->record.attachments_count; i++) {
		const mesos_v1_NetworkInfo *info = n->record.attachments[i].info;
		struct in_addr in;
		for (size_t k = 0; info && info->name && k < info->ip_addresses_count; k++)
			if (inet_pton(AF_INET, info->ip_addresses[k].ip_address, &in) == 1 && own_subnets_lack(own, info->name, ntohl(in.s_addr)))
				return true;
	}
	return false;
}

/* Such a container passes its checks, although no other node reaches it. Its scheduler replaces it. */
static void end_stranded(struct agent *a)
{
	struct own_subnets own;
	if (!a->node.view || !own_subnets_read(a->node.view, a->node.ip, &own))
		return;
	map_each(&a->by_container, entry) {
		struct container *c = entry->value;
		if (c->phase != CONTAINER_LAUNCHED || c->kill_wanted || !c->network || !is_stranded(c->network, &own))
			continue;
		LOG(WARN, "ending a container whose address is of this node's former subnet", "task=%s ip=%s", c->task_id, network_ip(c));
		container_kill(c, NULL);
	}
}

/*
 * A firewall that reloads may flush all tables, Docker may start and drop what is forwarded, and a
 * reload of sysctl files may end forwarding.
 */
static void on_rules_look(struct loop_timer *t)
{
	struct agent *a = container_of(t, struct agent, rules_look);
	const uint64_t shape = firewall_shape();
	const bool forwards = forwarding_is_on();
	bool lost = a->rules_tables > 0 && (shape != a->firewall_shape || (a->forwarded && !forwards));
	lost |= rules_were_lost(&a->rules_newest, &a->rules_tables);
	end_stranded(a);
	a->firewall_shape = shape;
	a->forwarded = forwards;
	if (lost || a->rules_tables > 0)
		loop_timer_start_lazy(a->node.loop, t, RULES_LOOK_US, on_rules_look);
	if (!lost)
		return;
	a->guards_forwarding = false;
	guard_forwarding(a);
	check_networks(a, false);
}
