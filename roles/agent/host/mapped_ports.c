/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/host/mapped_ports.h"

#include <arpa/inet.h>

#include "net/base/log.h"
#include "net/base/parse.h"
#include "roles/node/machine/versions.h"
#include "roles/runtime/network/forwarding.h"

#define PRIVATE_RANGES "10.0.0.0/8,172.16.0.0/12,192.168.0.0/16,100.64.0.0/10"
#define GATHER_US      (100 * MSEC)

struct mapped_ports {
	struct view *view; /* borrowed, like loop and ranges */
	struct loop *loop;
	const char *ranges;
	struct view_watch watch;
	struct view_version seen;
	struct loop_timer update;
	struct map nodes; /* during an update: those outside the ranges */
};

static void add_node(struct mapped_ports *m, const char *ip)
{
	struct ip_range range;
	struct in_addr in;
	if (!ip || inet_pton(AF_INET, ip, &in) != 1)
		return;
	for (struct str rest = str_of(m->ranges), one; parse_item(&rest, &one);)
		if (parse_ip_range(one, &range) && ip_range_has(&range, str_of(ip)))
			return;
	(void)map_put(&m->nodes, str_n((const char *)&in, sizeof(in)), m);
}

static bool add_master(void *arg, struct str key UNUSED, struct str value)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewMaster row;
	if (pb_read(&a, dcos_ViewMaster_fields, value, &row, NULL) == 0)
		add_node(arg, row.ip);
	return true;
}

static bool add_agent(void *arg, struct str key UNUSED, struct str value)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewAgent row;
	if (pb_read(&a, dcos_ViewAgent_fields, value, &row, NULL) == 0)
		add_node(arg, row.ip);
	return true;
}

static void mapped_on_update(struct loop_timer *t)
{
	struct mapped_ports *m = container_of(t, struct mapped_ports, update);
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	if (view_begin(m->view, &txn, &e) != 0 ||
	    view_each(txn, dcos_ViewTable_VIEW_MASTER, add_master, m, &e) != 0 ||
	    view_each(txn, dcos_ViewTable_VIEW_AGENT, add_agent, m, &e) != 0 ||
	    forwarding_set_nodes(&m->nodes, &e) != 0)
		LOG(WARN, "some nodes may not reach mapped ports", "reason=%s", e.text);
	map_clear(&m->nodes);
}

static void update_soon(struct mapped_ports *m)
{
	if (!loop_timer_active(&m->update))
		loop_timer_start(m->loop, &m->update, GATHER_US, mapped_on_update);
}

static void mapped_on_change(void *arg, int table, struct str key UNUSED, struct str value UNUSED)
{
	if (table == dcos_ViewTable_VIEW_MASTER || table == dcos_ViewTable_VIEW_AGENT)
		update_soon(arg);
}

static void mapped_on_view(struct view_watch *w)
{
	struct mapped_ports *m = container_of(w, struct mapped_ports, watch);
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e;
	if (view_begin(m->view, &txn, &e) != 0 ||
	    view_changes(txn, m->seen, mapped_on_change, m, &m->seen, &e) == 0)
		return;
	m->seen = view_version_in(txn);
	update_soon(m);
}

static const char *ranges_of(const struct agent *a)
{
	char ip[INSTALLED_ADDRESS_MAX];
	const bool installed = installed_address("agent", ip) && cstr_eq(ip, a->node.ip);
	if (a->config.host_ports_from)
		return a->config.host_ports_from;
	if (!installed)
		return NULL;
	return a->config.public ? "0.0.0.0/0" : PRIVATE_RANGES;
}

void mapped_ports_guard(struct agent *a)
{
	const struct forwarding_access access = { ranges_of(a), a->config.public_host_ports };
	struct err e = { 0 };
	if (forwarding_guard(a->config.run_dir, &access, &e) != 0)
		LOG(WARN, "this machine may route between its networks", "reason=%s", e.text);
	if (e.code != 0 || !access.ranges)
		return;
	if (!a->mapped_ports) {
		a->mapped_ports = xmalloc(sizeof(*a->mapped_ports));
		*a->mapped_ports = (struct mapped_ports){ .view = a->node.view,
							  .loop = a->node.loop,
							  .ranges = access.ranges };
		view_watch(a->node.view, &a->mapped_ports->watch, mapped_on_view);
	}
	update_soon(a->mapped_ports);
}

void mapped_ports_free(struct mapped_ports *m)
{
	if (!m)
		return;
	view_watch_stop(&m->watch);
	loop_timer_stop(&m->update);
	map_fini(&m->nodes);
	free(m);
}
