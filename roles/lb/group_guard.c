/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/lb/group_guard.h"

#include <arpa/inet.h>

#include "net/base/log.h"
#include "net/linux/nft_watch.h"
#include "net/protobuf/pb_util.h"
#include "roles/lb/group_plan.h"
#include "roles/node/closed.h"
#include "roles/runtime/network/group_rules.h"

#define LOOK_US (2 * SEC) /* a firewall may flush the table; the agent then makes an empty one */

struct group_guard {
	struct node *node;
	struct group_tasks tasks;
	struct nft_mirror mirror;
	struct map nodes;      /* struct in_addr; one that has left may come back */
	struct map masters;    /* likewise, except for this node */
	bool is_closed;        /* the cluster requires a login */
	struct map public_ips; /* uint32_t of a node -> its public address, as a number */
	struct entrances entrances;
	struct map addresses; /* of the last plan */
	struct loop_timer look;
	struct nft_watch *watch;    /* from this node's first container on */
	const struct vips *proxied; /* borrowed; of the last group_guard_settle */
	bool changed, failed;
	bool any_task; /* a row has changed, which may be a backend of a virtual IP */
};

struct group_guard *group_guard_new(struct node *n)
{
	struct group_guard *f = xcalloc(1, sizeof(*f));
	*f = (struct group_guard){
		.node = n,
		.tasks.node_ip = n->ip,
		.mirror = { .table = GROUP_RULES_TABLE,
			    .maps = group_sets,
			    .map_count = GROUP_SETS },
		.changed = true,
	};
	return f;
}

void group_guard_free(struct group_guard *f)
{
	loop_timer_stop(&f->look);
	nft_watch_free(f->watch);
	group_tasks_fini(&f->tasks);
	nft_mirror_fini(&f->mirror);
	map_fini(&f->nodes);
	map_fini(&f->masters);
	map_fini(&f->public_ips);
	free(f->entrances.rows);
	map_fini(&f->addresses);
	free(f);
}

/* ---- rows ---- */

void group_guard_task(struct group_guard *f, struct str key, const dcos_ViewName *row)
{
	f->changed |= group_tasks_put(&f->tasks, key, row, loop_now_us(f->node->loop));
	f->any_task = true;
}

void group_guard_range(struct group_guard *f, struct private_range range)
{
	f->changed |= range.ip4 != f->tasks.range.ip4;
	f->tasks.range = range;
}

void group_guard_entrances(struct group_guard *f, struct entrances all)
{
	const bool same = all.count == f->entrances.count &&
			  (all.count == 0 ||
			   memcmp(all.rows, f->entrances.rows, all.count * sizeof(*all.rows)) == 0);
	f->changed |= !same && map_count(&f->tasks.local) > 0;
	free(f->entrances.rows);
	f->entrances = all;
}

static struct str key_of(const uint32_t *ip)
{
	return str_n((const char *)ip, sizeof(*ip));
}

/* Returns it in host byte order, or 0. */
static uint32_t add_address(struct group_guard *f, const char *ip)
{
	struct in_addr in;
	if (!ip || inet_pton(AF_INET, ip, &in) != 1)
		return 0;
	if (!map_put(&f->nodes, key_of(&in.s_addr), f))
		f->changed |= map_count(&f->tasks.local) > 0;
	return ntohl(in.s_addr);
}

static void add_node(struct group_guard *f, const char *ip, const char *public_ip)
{
	const uint32_t ip4 = add_address(f, ip), public4 = add_address(f, public_ip);
	if (ip4 != 0 && public4 != 0)
		(void)map_put(&f->public_ips, key_of(&ip4), (void *)(uintptr_t)public4);
}

static void add_master(struct group_guard *f, const char *ip)
{
	struct in_addr in;
	if (ip && inet_pton(AF_INET, ip, &in) == 1 && !map_put(&f->masters, key_of(&in.s_addr), f))
		f->changed |= map_count(&f->tasks.local) > 0;
}

void group_guard_node(struct group_guard *f, int table, struct str value)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewMaster master;
	dcos_ViewAgent agent;
	if (!value.p)
		return;
	if (table == dcos_ViewTable_VIEW_MASTER &&
	    pb_read(&a, dcos_ViewMaster_fields, value, &master, NULL) == 0) {
		add_node(f, master.ip, master.public_ip);
		if (cstr_eq(master.ip, f->node->ip))
			return; /* it sees members' own addresses: roles/node/access/strangers.h */
		add_master(f, master.ip);
		add_master(f, master.public_ip);
	} else if (table == dcos_ViewTable_VIEW_AGENT &&
		   pb_read(&a, dcos_ViewAgent_fields, value, &agent, NULL) == 0) {
		add_node(f, agent.ip, agent.public_ip);
	}
}

/* ---- flows of containers that have ended ---- */

struct flow_sweep {
	struct work work;
	struct map gone;
};

static void sweep(struct work *w)
{
	rules_forget_containers(&container_of(w, struct flow_sweep, work)->gone);
}

static void on_swept(struct work *w)
{
	struct flow_sweep *s = container_of(w, struct flow_sweep, work);
	map_fini(&s->gone);
	free(s);
}

/* Takes over `now`. */
static void replace_addresses(struct group_guard *f, struct map now)
{
	struct flow_sweep *s = xcalloc(1, sizeof(*s));
	s->gone = f->addresses;
	f->addresses = now;
	map_each(&now, entry) {
		(void)map_remove(&s->gone, str_n(entry->key, entry->key_len));
	}
	if (map_count(&s->gone) > 0)
		work_submit(f->node->loop, &s->work, sweep, on_swept);
	else
		on_swept(&s->work);
}

/* ---- the sets ---- */

static void apply(struct group_guard *f)
{
	struct err e = { 0 };
	const bool failed = nft_mirror_apply(&f->mirror, &e) != 0;
	if (failed && !f->failed)
		LOG(ERROR, "cannot update the networks of groups", "error=\"%s\"", e.text);
	f->failed = failed;
}

static void on_look(struct loop_timer *t)
{
	struct group_guard *f = container_of(t, struct group_guard, look);
	if (closed_recall(f->node) != f->is_closed) {
		f->changed = true;
		group_guard_refresh(f);
	}
	if (nft_mirror_is_stale(&f->mirror))
		apply(f);
	if (f->failed || map_count(&f->tasks.local) > 0)
		loop_timer_start_lazy(f->node->loop, t, LOOK_US, on_look);
}

static void on_table(void *arg)
{
	struct group_guard *f = arg;
	on_look(&f->look);
}

static void plan_entrances(struct group_guard *f, struct map *addresses)
{
	for (size_t i = 0; i < f->entrances.count; i++) {
		struct entrance way = f->entrances.rows[i];
		group_plan_entrance(&way, &f->mirror, addresses);
		way.asked4 = (uint32_t)(uintptr_t)map_find(&f->public_ips, key_of(&way.asked4));
		if (way.asked4 != 0)
			group_plan_entrance(&way, &f->mirror, addresses);
	}
}

static void want_open_masters(struct group_guard *f)
{
	f->is_closed = closed_recall(f->node);
	if (f->is_closed)
		return;
	map_each(&f->masters, entry) {
		nft_mirror_want(&f->mirror, GROUP_OPEN_MASTERS, entry->key, 0);
	}
}

void group_guard_settle(struct group_guard *f, const struct vips *proxied)
{
	struct map addresses = { 0 };
	f->changed |= proxied && f->any_task && map_count(&f->tasks.local) > 0;
	f->any_task = false;
	f->proxied = proxied;
	if (!f->changed)
		return;
	f->changed = false;
	if (!f->watch && map_count(&f->tasks.local) > 0)
		f->watch = nft_watch_new(f->node->loop, GROUP_RULES_TABLE, on_table, f);
	map_clear(&f->mirror.wanted);
	map_each(&f->nodes, entry) {
		nft_mirror_want(&f->mirror, GROUP_NODES, entry->key, 0);
	}
	want_open_masters(f);
	group_plan(&f->tasks, &f->mirror, &addresses);
	if (map_count(&f->tasks.local) > 0)
		plan_entrances(f, &addresses);
	if (proxied)
		group_plan_proxied(&f->tasks, proxied, &f->mirror);
	apply(f);
	replace_addresses(f, addresses);
	loop_timer_start_lazy(f->node->loop, &f->look, LOOK_US, on_look);
}

void group_guard_refresh(struct group_guard *f)
{
	if (!f->any_task) /* else a batch of rows is under way */
		group_guard_settle(f, f->proxied);
}
