/* SPDX-License-Identifier: Apache-2.0 */
/* A published port is a virtual IP in a table of its own, which the proxy serves at each address. */
#include "roles/lb/publisher.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>

#include "net/base/array.h"
#include "net/base/log.h"
#include "net/base/parse.h"
#include "net/protobuf/pb_util.h"
#include "roles/discovery/cluster_ports.h"
#include "roles/discovery/overlay.h"
#include "roles/lb/l4.h"
#include "roles/lb/port_paths.h"
#include "roles/mesos/group_network.h"
#include "roles/mesos/published.h"
#include "roles/node/machine/sole_address.h"
#include "roles/node/masters/problem_report.h"
#include "roles/runtime/network/config.h"

#define ALL_ADDRESSES INADDR_BROADCAST /* to the table, 0 means no address */
#define ADDRESSES_MAX 32
#define SSH_PORT      22
#define DNS_PORT      53
#define DHCP_PORT     67

struct own_addresses {
	struct in6_addr rows[ADDRESSES_MAX]; /* as in vip_front */
	bool of_guests[ADDRESSES_MAX];       /* on a bridge of libvirt or Podman */
	size_t count;
};

struct publisher {
	struct node *node;
	const struct node_ports *taken;
	const struct tunnel *tunnel;
	struct group_guard *groups;
	struct vips ports;
	struct port_paths paths;
	char *claimed;    /* the view's list of shared ports */
	bool claims_due;  /* that list, or this node's roles, may have changed */
	struct l4 *proxy; /* NULL until the first port */
	struct own_addresses addresses;
	struct map held; /* vip_front of each address and port that the proxy serves */
	bool entrances_due;
	struct map failed; /* vip_front of a port -> why it is not open, on the heap */
	struct problem_report report;
};

/* ---- addresses ---- */

/* Not those of containers, tunnels, name servers and virtual IPs. */
static bool is_for_clients(const struct ifaddrs *a, const struct vip_front *at, uint32_t node4)
{
	static const char *const inner[] = {
		"ucr-br", "m-",      "veth",         "docker",
		"br-",    "spartan", OVERLAY_DEVICE, OVERLAY_WG_DEVICE
	};
	if (vip_front_ip4(at) == node4)
		return true;
	if (a->ifa_flags & IFF_LOOPBACK)
		return vip_front_ip4(at) == INADDR_LOOPBACK || IN6_IS_ADDR_LOOPBACK(&at->ip);
	for (size_t i = 0; i < ARRAY_LEN(inner); i++)
		if (cstr_starts(a->ifa_name, inner[i]))
			return false;
	return !IN6_IS_ADDR_LINKLOCAL(&at->ip);
}

static bool read_addresses(uint32_t node4, struct own_addresses *out)
{
	struct ifaddrs *all;
	if (getifaddrs(&all) != 0)
		return false;
	*out = (struct own_addresses){ 0 };
	for (const struct ifaddrs *a = all; a && out->count < ADDRESSES_MAX; a = a->ifa_next) {
		struct vip one = { 0 };
		if (a->ifa_addr && a->ifa_addr->sa_family == AF_INET)
			one.ip4 = ntohl(((const struct sockaddr_in *)a->ifa_addr)->sin_addr.s_addr);
		else if (a->ifa_addr && a->ifa_addr->sa_family == AF_INET6)
			one.ip6 = ((const struct sockaddr_in6 *)a->ifa_addr)->sin6_addr;
		else
			continue;
		const struct vip_front at = vip_front(&one);
		if (!is_for_clients(a, &at, node4))
			continue;
		out->of_guests[out->count] =
			cstr_starts(a->ifa_name, "virbr") || strstr(a->ifa_name, "podman");
		out->rows[out->count++] = at.ip;
	}
	freeifaddrs(all);
	return true;
}

static bool has_address(const struct own_addresses *all, const struct in6_addr *ip)
{
	for (size_t i = 0; i < all->count; i++)
		if (IN6_ARE_ADDR_EQUAL(&all->rows[i], ip))
			return true;
	return false;
}

static bool is_at(const struct vip_front *port, const struct in6_addr *ip)
{
	return vip_front_ip4(port) == ALL_ADDRESSES || IN6_ARE_ADDR_EQUAL(&port->ip, ip);
}

/* ---- ports ---- */

static struct str key_of(const struct vip_front *port)
{
	return str_n((const char *)port, sizeof(*port));
}

static void share(struct publisher *p, const struct vip *v)
{
	const struct vip_front at = vip_front(v);
	if (v->ip4 == p->node->ip4 && cluster_port_is_shareable(v->port, v->udp) &&
	    node_ports_is_kept(p->taken, p->node->ip4, v) && !port_paths_shares(&p->paths, &at) &&
	    sole_address_is(p->node->ip))
		port_paths_share(&p->paths, &at);
}

/* Where the proxy listens for this port. */
static struct vip_front socket_of(const struct publisher *p, const struct vip_front *at)
{
	const struct vip spare = { .ip4 = PORT_RULES_SPARE_ADDRESS,
				   .port = at->port,
				   .udp = at->udp };
	return port_paths_shares(&p->paths, at) ? vip_front(&spare) : *at;
}

static void close_at(struct publisher *p, const struct vip_front *port, const struct in6_addr *ip)
{
	const struct vip_front at = { *ip, port->port, port->udp }, socket = socket_of(p, &at);
	if (!is_at(port, ip))
		return;
	l4_proxy.remove(p->proxy, &socket);
	(void)map_remove(&p->held, key_of(&at));
	port_paths_set(&p->paths, &at, NULL);
}

static void open_at(struct publisher *p, struct vip v, const struct in6_addr *ip, struct err *e)
{
	const struct vip_front at = { *ip, v.port, v.udp };
	v.ip4 = vip_front_ip4(&at);
	v.ip6 = v.ip4 == 0 ? *ip : in6addr_any;
	v.without_ip6 = true;
	share(p, &v);
	if (port_paths_shares(&p->paths, &at)) {
		v.ip4 = PORT_RULES_SPARE_ADDRESS;
	} else if (node_ports_is_kept(p->taken, p->node->ip4, &v)) {
		close_at(p, &at, ip);
		return;
	}
	const bool is_open = l4_proxy.set(p->proxy, &v, e) == 0 && v.backend_count > 0;
	port_paths_set(&p->paths, &at, is_open ? &v : NULL);
	(void)(is_open ? map_put(&p->held, key_of(&at), p) : map_remove(&p->held, key_of(&at)));
}

static void open_port(struct publisher *p, const struct vip *v)
{
	const struct vip_front port = vip_front(v);
	struct err e = { 0 };
	if (v->port == SSH_PORT && map_find(&p->failed, key_of(&port)))
		return; /* it must not take the port while the machine's sshd restarts */
	/* libvirt and Podman serve their guests there, and may start after us. */
	const bool spares_guests =
		v->ip4 == ALL_ADDRESSES && (v->port == DNS_PORT || v->port == DHCP_PORT);
	for (size_t i = 0; i < p->addresses.count; i++)
		if (is_at(&port, &p->addresses.rows[i]) &&
		    !(spares_guests && p->addresses.of_guests[i]))
			open_at(p, *v, &p->addresses.rows[i], &e);
	AUTO_FREE char *before = e.code != 0 ? map_put(&p->failed, key_of(&port), xstrdup(e.text))
					     : map_remove(&p->failed, key_of(&port));
	if (e.code != 0 && !before)
		LOG(WARN, "a port is not published", "reason=%s", e.text);
}

static void publisher_on_set(void *arg, const struct vip *v)
{
	struct publisher *p = arg;
	p->entrances_due = true;
	open_port(p, v);
}

/* While an update moves a port to other addresses, the old and the new one share a socket. */
static void publisher_on_left(void *arg, const struct vip_front *port)
{
	struct publisher *p = arg;
	p->entrances_due = true;
	free(map_remove(&p->failed, key_of(port)));
	for (size_t i = 0; i < p->addresses.count; i++)
		close_at(p, port, &p->addresses.rows[i]);
	map_each(&p->ports.by_key, entry)
		if (((const struct vip *)entry->value)->port == port->port)
			open_port(p, entry->value);
}

/* An IPv4 address at which containers find the proxy's socket for this port; 0: none. */
static uint32_t held_address(const struct publisher *p, const struct vip_front *port)
{
	for (size_t i = 0; i < p->addresses.count; i++) {
		const struct vip_front at = { p->addresses.rows[i], port->port, port->udp },
				       socket = socket_of(p, &at);
		const uint32_t ip4 = vip_front_ip4(&socket);
		if (ip4 != 0 && ip4 != INADDR_LOOPBACK && is_at(port, &at.ip) &&
		    map_find(&p->held, key_of(&at)))
			return ip4;
	}
	return 0;
}

/* Its `to4` is 0 if there is none. Ports 80 and 443 stay those of the cluster's sites. */
static struct entrance entrance_of(const struct publisher *p, const struct vip *v)
{
	const struct vip_front port = vip_front(v);
	struct entrance way = { .asked4 = v->ip4 == ALL_ADDRESSES ? 0 : v->ip4,
				.asked_port = v->port,
				.to_port = v->port,
				.udp = v->udp };
	if (v->backend_count == 0 || v->ip4 >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET ||
	    (!v->udp && (v->port == 80 || v->port == 443)))
		return way;
	if (v->ip4 == ALL_ADDRESSES || has_address(&p->addresses, &port.ip)) {
		way.to4 = held_address(p, &port);
		return way;
	}
	const struct vip_backend *to = &v->backends[p->node->ip4 % v->backend_count];
	way.to4 = to->ip4;
	way.to_port = to->port;
	way.to_container = to->ip4 != to->node4;
	return way;
}

static void tell_entrances(struct publisher *p)
{
	struct entrances all = { 0 };
	map_each(&p->ports.by_key, entry) {
		ARRAY_GROW(all.rows, all.count, all.cap, 16);
		all.rows[all.count] = entrance_of(p, entry->value);
		all.count += all.rows[all.count].to4 != 0;
	}
	group_guard_entrances(p->groups, all);
	p->entrances_due = false;
}

/* Follows the machine's addresses, and tries again what has failed. */
static void publisher_on_look(struct problem_report *r)
{
	struct publisher *p = container_of(r, struct publisher, report);
	const struct own_addresses before = p->addresses;
	(void)read_addresses(p->node->ip4, &p->addresses); /* else they stay */
	map_each(&p->ports.by_key, entry) {
		const struct vip_front port = vip_front(entry->value);
		for (size_t i = 0; i < before.count; i++)
			if (!has_address(&p->addresses, &before.rows[i]))
				close_at(p, &port, &before.rows[i]);
		open_port(p, entry->value);
	}
	port_paths_settle(&p->paths);
	tell_entrances(p);
	group_guard_refresh(p->groups);
	const struct err *of_rules = &p->paths.rules.failed;
	const char *cause =
		of_rules->code != 0 && map_count(&p->paths.shared) > 0 ? of_rules->text : NULL;
	map_each(&p->failed, entry)
		cause = entry->value;
	if (cause)
		problem_report_add(r, "port-not-published", p->node->hostname, cause);
}

/* The firewall may be opened before the app has a task, so these ports cannot wait for one. */
static void share_claimed(struct publisher *p)
{
	p->claims_due = false;
	for (struct str rest = str_of(p->claimed), one; parse_item(&rest, &one);) {
		struct published_port port;
		if (published_parse_number(one, &port))
			share(p, &(struct vip){
					 .ip4 = p->node->ip4, .port = port.port, .udp = port.udp });
	}
}

void publisher_put_shared(struct publisher *p, struct str row)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewOverlay m;
	free(MOVE(p->claimed));
	if (row.p && pb_read(&a, dcos_ViewOverlay_fields, row, &m, NULL) == 0 && m.shared_ports)
		p->claimed = xstrdup(m.shared_ports);
	p->claims_due = true;
}

void publisher_put_master(struct publisher *p)
{
	p->claims_due = true;
}

void publisher_settle(struct publisher *p)
{
	static const struct vip_events events = { .left = publisher_on_left,
						  .set = publisher_on_set };
	if (!p->proxy && map_count(&p->ports.by_key) > 0) {
		/* With own_addresses it cannot fail. */
		const struct l4_config config = { .own_addresses = true, .visitors = p->tunnel };
		(void)l4_proxy.open(p->node->loop, &config, &p->proxy, NULL);
		(void)read_addresses(p->node->ip4, &p->addresses); /* else at the next look */
		problem_report_start(&p->report, p->node, publisher_on_look);
	}
	if (p->claims_due)
		share_claimed(p);
	vips_settle(&p->ports, &events, p);
	port_paths_settle(&p->paths);
	if (p->entrances_due)
		tell_entrances(p);
}

/* ---- tasks ---- */

static bool is_for_own_node(const dcos_ViewPort *port, uint16_t published)
{
	uint64_t number;
	for (size_t i = 0; i < port->labels_count; i++) {
		if (!cstr_eq(port->labels[i].key, PUBLISHED_LOCAL_LABEL))
			continue;
		for (struct str rest = str_of(port->labels[i].value), one; parse_item(&rest, &one);)
			if (str_u64(one, &number) && number == published)
				return true;
	}
	return false;
}

/* Returns the port with the entries of its label as its only virtual IPs. other4: its node, or 0 for this one. */
static dcos_ViewPort as_vips(struct arena *a, dcos_ViewPort port, struct str label, uint32_t other4)
{
	port.vips = arena_array(a, char *, label.len + 1);
	port.vips_count = 0;
	for (struct published_port one; label.p;) {
		char ip[INET_ADDRSTRLEN];
		if (!published_parse(str_cut(&label, ','), &one))
			continue;
		if (other4 != 0 && is_for_own_node(&port, one.port)) {
			if (one.ip4 != 0 && one.ip4 != other4)
				continue;
			one.ip4 =
				other4; /* this node opens nothing, but its tasks get an entrance */
		}
		const struct in_addr in = { htonl(one.ip4 != 0 ? one.ip4 : ALL_ADDRESSES) };
		port.vips[port.vips_count++] =
			arena_printf(a, "%s:%u", inet_ntop(AF_INET, &in, ip, sizeof(ip)), one.port);
	}
	return port;
}

/* Go to the container itself where this node reaches it: a host port's NAT would hide the source. */
static dcos_ViewPort past_host_port(const dcos_ViewName *task, dcos_ViewPort port, bool is_local)
{
	if (port.inside || port.container_port == 0 || task->container_ips_count == 0)
		return port;
	const bool is_bridged = cni_bridge_has(ntohl(inet_addr(task->container_ips[0])));
	if (task->group_networks_count > 0 || (is_local && is_bridged)) {
		port.has_inside = port.inside = true;
		port.number = port.container_port;
	}
	return port;
}

/* As in Docker, a failing health check does not close the port of a Compose service. */
static bool is_service(const dcos_ViewName *task)
{
	for (size_t i = 0; i < task->labels_count; i++)
		if (cstr_eq(task->labels[i].key, GROUP_LABEL_SERVICE))
			return true;
	return false;
}

void publisher_put(struct publisher *p, struct str key, const dcos_ViewName *task)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewName row = task ? *task : (dcos_ViewName){ 0 };
	const bool is_local = cstr_eq(row.agent_ip, p->node->ip);
	const uint32_t other4 = is_local || !row.agent_ip ? 0 : ntohl(inet_addr(row.agent_ip));
	if (row.has_healthy && !row.healthy && is_service(&row)) { /* give it the lowest rank */
		row.has_healthy = false;
		row.has_lost = row.lost = true;
	}
	row.labels_count = row.ports_count = 0;
	for (size_t i = 0; task && i < task->ports_count; i++) {
		const char *label =
			published_label(task->ports[i].labels, task->ports[i].labels_count);
		if (!label)
			continue;
		if (row.ports_count == 0)
			row.ports = arena_array(&a, dcos_ViewPort, task->ports_count);
		row.ports[row.ports_count++] = as_vips(
			&a, past_host_port(task, task->ports[i], is_local), str_of(label), other4);
	}
	vips_put(&p->ports, key, row.ports_count > 0 ? &row : NULL);
}

struct publisher *publisher_new(struct node *n, const struct node_ports *taken,
				const struct tunnel *tunnel, struct group_guard *groups)
{
	struct publisher *p = xcalloc(1, sizeof(*p));
	p->node = n;
	p->taken = taken;
	p->tunnel = tunnel;
	p->groups = groups;
	port_paths_init(&p->paths, n, taken);
	vips_init(&p->ports);
	p->ports.node4 = n->ip4;
	return p;
}

void publisher_free(struct publisher *p)
{
	if (!p)
		return;
	problem_report_stop(&p->report);
	if (p->proxy)
		l4_proxy.close(p->proxy);
	map_each(&p->failed, entry)
		free(entry->value);
	map_fini(&p->failed);
	map_fini(&p->held);
	vips_fini(&p->ports);
	port_paths_fini(&p->paths);
	free(p->claimed);
	free(p);
}
