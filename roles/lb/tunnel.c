/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each other node gets a route to its containers through its tunnel address, and static neighbour
 * and forwarding entries for that address. Nothing is learned from the network.
 *
 * A machine that is not a cluster node, such as the host of a local cluster, has no tunnel. It
 * routes packets for containers directly to their node, which works if the two share a network.
 *
 * While the link to a node is broken, its neighbour entry has the leader's MAC address instead, or
 * WireGuard sends its subnets to the leader. The leader's kernel then routes the packets on.
 *
 * With encryption, each other node is a WireGuard peer instead (tunnel_wg.h), and a machine that is
 * not a node gets no routes.
 *
 * Changes are queued in `peers` and applied a few per loop iteration, because there may be
 * thousands at startup.
 */
#include "roles/lb/tunnel.h"

#include <arpa/inet.h>
#include <net/if.h>

#include "net/base/base64.h"
#include "net/base/file.h"
#include "net/base/log.h"
#include "net/linux/netlink.h"
#include "net/linux/sysctl.h"
#include "net/linux/uplink.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/discovery/overlay.h"
#include "roles/discovery/private_range.h"
#include "roles/discovery/visitor_routes.h"
#include "roles/lb/isolation.h"
#include "roles/lb/tunnel_announce.h"
#include "roles/lb/tunnel_ports.h"
#include "roles/lb/tunnel_wg.h"
#include "roles/node/masters/known_leader.h"
#include "roles/runtime/network/config.h"
#include "roles/runtime/network/group_rules.h"

#define PEERS_A_TURN 32
#define LOOK_US (10 * SEC)                   /* others may flush our rules and routes */
#define SESSION_US (3 * MINUTE)              /* WireGuard uses no older one */
#define RETRY_US (5 * SEC)                   /* retry interval for creating the tunnel */
#define NAME_SERVER 0xc6336401u              /* 198.51.100.1: every node has it, and it is not private */

struct tunnel_peer {
	uint32_t ip4, number;
	struct further_numbers further;
	struct wg_key key;
	bool has_key;
	bool has_detour;                     /* through the node `relay` */
	bool asked;                          /* tunnel_ports_probe */
	bool due, gone;                      /* a pending change; a pending removal */
};

/* What the masters are told about this node. Zero-filled, so that it compares as bytes. */
struct tunnel_state {
	struct wg_key key;                   /* all zeros: none */
	bool only_ipv6;
	char error[sizeof(((struct err *)0)->text)];
};

struct tunnel {
	struct node *node;
	struct overlay_network networks[OVERLAY_NETWORKS_MAX + 1];       /* then that of the private range */
	size_t network_count, routed_count;  /* without and with that one */
	struct private_range range;
	uint32_t highest;                    /* of the nodes' numbers */
	char *networks_text;
	int64_t number;                      /* this node's number; -1: none yet */
	struct further_numbers further;
	bool config_is_due;                  /* the agent's lacks some of those */
	uint32_t mtu;                        /* the containers' MTU */
	bool ready, failed;                  /* tunnel setup has run; it failed */
	struct err error, error6;            /* why it failed; why it carries no IPv6 */
	struct err config_error;             /* why the agent has no configuration */
	bool six;                            /* it carries IPv6 */
	bool isolated;                       /* networks must be isolated */
	struct err isolation_error;
	bool encrypted;                      /* the cluster requires it */
	bool tried_visitor_rule;
	bool alone;                          /* no node answers WireGuard */
	struct tunnel_wg wg;
	struct tunnel_ports ports;
	struct tunnel_state published;       /* as in the view */
	struct tunnel_state announced;       /* while `announce` runs */
	struct tunnel_announce *announce;    /* owned; NULL: nothing to announce */
	bool stale_peers;                    /* the kernel may have peers or routes of removed nodes */
	struct tunnel_peer relay;            /* a copy of the peer that carries the detours */
	struct map peers;                    /* address -> struct tunnel_peer; excludes this node */
	struct loop_timer more, retry, look;
};

struct tunnel *tunnel_new(struct node *n)
{
	struct tunnel *t = xcalloc(1, sizeof(*t));
	t->node = n;
	t->ports.node = n;
	t->number = -1;
	return t;
}

void tunnel_encrypt_ports(struct tunnel *t, const char *setting, const char *direct)
{
	t->ports.setting = setting;
	t->ports.direct = direct;
}

void tunnel_free(struct tunnel *t)
{
	if (!t)
		return;
	loop_timer_stop(&t->more);
	loop_timer_stop(&t->retry);
	loop_timer_stop(&t->look);
	tunnel_announce_stop(t->announce);
	map_each(&t->peers, entry)
		free(entry->value);
	map_fini(&t->peers);
	free(t->networks_text);
	free(t);
}

bool tunnel_has_ip6(const struct tunnel *t) { return t && t->number >= 0 && t->six; }

static const char *ip_text(uint32_t ip4, char out[INET_ADDRSTRLEN]) { return inet_ntop(AF_INET, &(struct in_addr){ htonl(ip4) }, out, INET_ADDRSTRLEN); }

/* Without a tunnel, visitors reach only this node's instances: other nodes drop NAME_SERVER as a sender. */
static uint32_t visitor_address(const struct tunnel *t)
{
	if (!t->failed || t->encrypted)
		return overlay_tunnel_ip((uint32_t)t->number);
	return NAME_SERVER;
}

uint32_t tunnel_reply_source(const struct tunnel *t, uint32_t node4)
{
	char ip[INET_ADDRSTRLEN];
	if (node4 == t->node->ip4)
		return visitor_address(t);
	const struct tunnel_peer *p = map_find_c(&t->peers, ip_text(node4, ip));
	return p ? overlay_tunnel_ip(p->number) : 0;
}

uint32_t tunnel_visitor_source(const struct tunnel *t, const struct sock_addr *client, uint32_t backend4)
{
	const bool is_own = client->sa.sa_family == AF_INET6 ? IN6_IS_ADDR_LOOPBACK(&client->in6.sin6_addr)
							     : sock_addr_ip4(client) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
	if (!t || t->number < 0 || !t->ready || is_own)
		return 0;
	bool replies_by_node = cni_bridge_has(backend4);
	for (size_t i = 0; i < t->routed_count; i++)
		replies_by_node |= overlay_has(&t->networks[i], backend4);
	return replies_by_node || tunnel_reply_source(t, backend4) != 0 ? visitor_address(t) : 0;
}

struct visitor_source tunnel_edge_source(const struct tunnel *t)
{
	if (!t || t->number < 0 || t->range.prefix == 0)
		return (struct visitor_source){ 0 };
	return (struct visitor_source){ .range = t->range, .ip4 = visitor_address(t) };
}

size_t tunnel_isolated(const struct tunnel *t, const struct overlay_network **out)
{
	*out = t->networks;
	return t->isolated && t->network_count > 1 ? t->network_count : 0;
}

/* This node's address in the private range, or 0. Its own connections to containers there come from it. */
static uint32_t private_gateway(const struct tunnel *t)
{
	const struct overlay_network *n = &t->networks[t->network_count];
	const bool has = t->routed_count > t->network_count && t->number >= 0 && overlay_fits(n, (uint32_t)t->number);
	return has ? overlay_subnet(n, (uint32_t)t->number) + 1 : 0;
}

static struct address_block block_of(const struct tunnel *t, uint32_t number) { return private_range_block(t->range, t->networks, number); }

/* The rows of nodes may come before that of the networks. */
static struct further_numbers usable(const struct tunnel *t, const struct further_numbers *f)
{
	return private_range_further(f->of, f->count, overlay_room(t->networks, t->network_count));
}

/* ---- the agent's CNI configuration ---- */

static char *net6_text(const uint8_t ip6[16], int prefix)
{
	char text[INET6_ADDRSTRLEN];
	return xasprintf("%s/%d", inet_ntop(AF_INET6, ip6, text, sizeof(text)), prefix);
}

/*
 * Write the CNI configuration of a network. Traffic to overlay networks is not masqueraded, so
 * applications see the real sender. `subnet` is this node's container subnet; subnet6 is NULL
 * without IPv6.
 */
static void write_config(const struct tunnel *t, const char *name, uint32_t subnet, const char *subnet6, struct buf *out)
{
	char ip[INET_ADDRSTRLEN];
	const struct overlay_network *own = t->networks;
	while (!overlay_has(own, subnet))
		own++;
	buf_printf(out, "{\"cniVersion\":\"1.0.0\",\"name\":\"%s\",\"plugins\":[{\"type\":\"bridge\",\"bridge\":\"m-%s\",\"isGateway\":true,", name, name);
	if (subnet6) {
		AUTO_FREE char *network6 = net6_text(own->six.ip6, own->six.prefix);
		buf_printf(out, "\"subnet6\":\"%s\",\"network6\":\"%s\",", subnet6, network6);
	}
	buf_puts(out, "\"ipMasq\":true,\"ipMasqExcept\":[");
	for (size_t i = 0; i < t->routed_count; i++)
		buf_printf(out, "\"%s/%d\",", ip_text(t->networks[i].ip4, ip), t->networks[i].prefix);
	buf_printf(out, "\"%s/%d\"],\"hairpinMode\":true,\"mtu\":%d,", ip_text(overlay_tunnel_ip(0) - 1, ip), OVERLAY_TUNNEL_PREFIX, (int)t->mtu);
	buf_printf(out, "\"ipam\":{\"type\":\"host-local\",\"subnet\":\"%s/%d\",", ip_text(subnet, ip), own->node_prefix + 1);
	/* A container in several networks has one default route, and must reach each network by that network's interface. */
	buf_printf(out, "\"routes\":[{\"dst\":\"%s/%d\"},{\"dst\":\"0.0.0.0/0\"}]}},"
		   "{\"type\":\"portmap\",\"capabilities\":{\"portMappings\":true}}]}\n",
		   ip_text(own->ip4, ip), own->prefix);
}

static int write_network(const struct tunnel *t, const char *dir, const char *name, uint32_t subnet, const char *subnet6, struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	AUTO_FREE char *path = xasprintf("%s/%s.conflist", dir, name);
	write_config(t, name, subnet, subnet6, &text);
	return file_write(path, 0644, buf_view(&text), e);
}

/* Without the private range, the networks of groups share the IPv4 addresses of dcos6. */
static int write_groups(const struct tunnel *t, const char *dir, struct err *e)
{
	AUTO_BUF struct buf out = BUF_INIT;
	AUTO_FREE char *path = xasprintf("%s/" GROUP_CNI_NAME ".conflist", dir);
	char ip[INET_ADDRSTRLEN];
	buf_puts(&out, "{\"cniVersion\":\"1.0.0\",\"name\":\"" GROUP_CNI_NAME "\",\"plugins\":[{\"type\":\"group-link\",");
	const uint32_t gateway = private_gateway(t);
	if (t->range.prefix > 0)
		buf_printf(&out, "\"private\":\"%s/%d\",", ip_text(t->range.ip4, ip), t->range.prefix);
	if (gateway == 0 && overlay_has6(t->networks, t->network_count))
		buf_printf(&out, "\"pool\":\"%s\",", t->networks->six.name);
	const struct address_block own = block_of(t, (uint32_t)t->number);
	const struct further_numbers further = usable(t, &t->further);
	buf_printf(&out, "\"subnet\":\"%s/%d\",\"further\":[", ip_text(own.ip4, ip), own.prefix);
	for (size_t i = 0; i < further.count; i++) {
		const struct address_block block = block_of(t, further.of[i]);
		buf_printf(&out, "%s{\"subnet\":\"%s/%d\"}", i > 0 ? "," : "", ip_text(block.ip4, ip), block.prefix);
	}
	buf_printf(&out, "],\"mtu\":%u,\"near\":[", t->mtu);
	for (size_t i = 0; i < t->routed_count; i++)
		buf_printf(&out, "\"%s/%d\",", ip_text(t->networks[i].ip4, ip), t->networks[i].prefix);
	buf_printf(&out, "\"%s/%d\"]},", ip_text(overlay_tunnel_ip(0) - 1, ip), OVERLAY_TUNNEL_PREFIX);
	buf_puts(&out, "{\"type\":\"portmap\",\"capabilities\":{\"portMappings\":true}}]}\n");
	return file_write(path, 0644, buf_view(&out), e);
}

static int tell_agent(const struct tunnel *t, struct err *e)
{
	AUTO_FREE char *dir = node_path(t->node, "networks");
	int rc = node_mkdirs(dir, 0755, e);
	const uint32_t number = (uint32_t)t->number;
	for (size_t i = 0; i < t->network_count && rc == 0; i++)
		rc = write_network(t, dir, t->networks[i].name, overlay_subnet(&t->networks[i], number), NULL, e);
	if (rc == 0)
		rc = write_groups(t, dir, e);
	if (rc != 0 || !overlay_has6(t->networks, t->network_count))
		return rc;
	uint8_t ip6[16];
	overlay_ip6(t->networks, number, 0, ip6);
	AUTO_FREE char *subnet6 = net6_text(ip6, t->networks->six.node_prefix);
	return write_network(t, dir, t->networks->six.name, overlay_subnet_of6(&t->networks[0], number), subnet6, e);
}

/* Return the containers' MTU: that of the node's interface less the tunnel's headers, or the uplink's. */
static uint32_t find_mtu(const struct tunnel *t)
{
	char name[IFNAMSIZ];
	uint32_t mtu = 0;
	struct err e;
	if (nl_link_of_addr(t->node->ip4, name, &mtu, &e) != 0)
		return OVERLAY_MTU;
	uint32_t inside = overlay_mtu(mtu, t->encrypted);
	if (inside == 0)
		LOG(WARN, "the MTU between nodes is too small for overlay networks", "interface=%s bytes=%u", name, mtu);
	return inside == 0 ? OVERLAY_MTU : uplink_fit_mtu(inside);
}

/* ---- the tunnel ---- */

static struct tunnel_wg_config wg_config(const struct tunnel *t)
{
	return (struct tunnel_wg_config){
		.networks = t->networks, .network_count = t->routed_count, .number = (uint32_t)t->number, .mtu = t->mtu,
		.highest = t->highest, .private_gateway = private_gateway(t),
	};
}

static int make_end(struct tunnel *t, struct err *e)
{
	uint32_t number = (uint32_t)t->number;
	struct in_addr own;
	uint8_t mac[6];
	overlay_tunnel_mac(number, mac);
	if (inet_pton(AF_INET, t->node->ip, &own) != 1)
		return err_set(e, E_UNSUPPORTED, "this node's address '%s' is not an IPv4 address", t->node->ip);
	int rc = tunnel_wg_delete(e);
	if (rc == 0)
		rc = nl_vxlan_add(OVERLAY_DEVICE, OVERLAY_VNI, OVERLAY_PORT, ntohl(own.s_addr), mac, e);
	if (rc == 0)
		rc = nl_link_mtu(OVERLAY_DEVICE, t->mtu, e);
	const struct tunnel_wg_config c = wg_config(t);
	if (rc == 0)
		rc = tunnel_set_addresses(&c, OVERLAY_DEVICE, e);
	return rc == 0 ? nl_link_up(OVERLAY_DEVICE, e) : rc;
}

/* Add the tunnel's IPv6 address. On failure the overlay continues with IPv4 only. */
static bool make_end6(struct tunnel *t)
{
	uint8_t ip6[16];
	struct err *e = &t->error6;
	overlay_tunnel_ip6((uint32_t)t->number, ip6);
	int rc = t->mtu < OVERLAY6_MTU_MIN ? err_set(e, E_UNSUPPORTED, "packets of %u bytes are too small for IPv6", t->mtu)
					   : nl_addr6_add(OVERLAY_DEVICE, ip6, OVERLAY6_TUNNEL_PREFIX, e);
	if (rc != 0)
		LOG(INFO, "no IPv6 between containers of different nodes", "reason=\"%s\"", e->text);
	return rc == 0;
}

static int set_route(const struct tunnel *t, const struct tunnel_peer *p, uint32_t gateway, const char *dev, struct err *e)
{
	int rc = 0;
	for (size_t i = 0; i < t->routed_count && rc == 0 && overlay_fits(&t->networks[i], p->number); i++) {
		const struct nl_route_options from = { .source4 = i == t->network_count ? private_gateway(t) : 0 };
		uint32_t subnet = overlay_subnet(&t->networks[i], p->number);
		int prefix = t->networks[i].node_prefix;
		rc = p->gone ? nl_route_del(subnet, prefix, dev, e) : nl_route_add_with(subnet, prefix, gateway, dev, from, e);
	}
	const struct further_numbers further = usable(t, &p->further);
	for (size_t i = 0; i < further.count && rc == 0; i++) {
		const struct address_block b = block_of(t, further.of[i]);
		const struct nl_route_options from = { .source4 = private_range_overlaps(t->range, b.ip4, b.prefix) ? private_gateway(t) : 0 };
		rc = p->gone ? nl_route_del(b.ip4, b.prefix, dev, e) : nl_route_add_with(b.ip4, b.prefix, gateway, dev, from, e);
	}
	return rc;
}

static int set_peer6(const struct tunnel *t, const struct tunnel_peer *p, const uint8_t mac[6], struct err *e)
{
	uint8_t subnet[16], inside[16];
	const int prefix = t->networks->six.node_prefix;
	overlay_ip6(t->networks, p->number, 0, subnet);
	overlay_tunnel_ip6(p->number, inside);
	int rc = p->gone ? nl_route6_del(subnet, prefix, OVERLAY_DEVICE, e) : nl_tunnel_peer6(OVERLAY_DEVICE, true, inside, mac, e);
	if (rc != 0)
		return rc;
	return p->gone ? nl_tunnel_peer6(OVERLAY_DEVICE, false, inside, mac, e) : nl_route6_add(subnet, prefix, inside, OVERLAY_DEVICE, e);
}

static int set_visitor_route(const struct tunnel_peer *p, const char *device, struct err *e)
{
	if (p->gone)
		visitor_routes_delete(p->ip4);
	return p->gone ? 0 : visitor_routes_add(p->ip4, p->number, device, e);
}

static int set_peer(const struct tunnel *t, const struct tunnel_peer *p, struct err *e)
{
	uint32_t inside = overlay_tunnel_ip(p->number);
	uint8_t mac[6], next_hop[6];
	int rc = 0;
	overlay_tunnel_mac(p->number, mac);
	overlay_tunnel_mac(p->has_detour ? t->relay.number : p->number, next_hop);
	if (!p->gone)
		rc = nl_tunnel_peer(OVERLAY_DEVICE, true, inside, mac, p->ip4, e);
	if (rc == 0 && !p->gone && p->has_detour)
		rc = nl_neighbour_add(OVERLAY_DEVICE, inside, next_hop, e);
	if (rc == 0)
		rc = set_route(t, p, inside, OVERLAY_DEVICE, e);
	if (rc == 0)
		rc = set_visitor_route(p, OVERLAY_DEVICE, e);
	if (rc == 0 && t->six)
		rc = set_peer6(t, p, next_hop, e);
	return rc == 0 && p->gone ? nl_tunnel_peer(OVERLAY_DEVICE, false, inside, mac, p->ip4, e) : rc;
}

/* Adds the further blocks of p to the WireGuard peer that carries its traffic. */
static int allow_further(const struct tunnel *t, const struct tunnel_peer *p, struct wg_peer carrier, struct err *e)
{
	static_assert(FURTHER_NUMBERS_MAX <= WG_ALLOWED_MAX, "one request has them all");
	const struct further_numbers further = usable(t, &p->further);
	carrier.adds = true;
	carrier.allowed_count = further.count;
	for (size_t i = 0; i < further.count; i++) {
		const struct address_block b = block_of(t, further.of[i]);
		carrier.allowed[i] = (struct wg_network){ .family = AF_INET, .prefix = (uint8_t)b.prefix };
		memcpy(carrier.allowed[i].ip, &(uint32_t){ htonl(b.ip4) }, sizeof(b.ip4));
	}
	return further.count > 0 ? wg_peer_set(&t->wg.device, &carrier, e) : 0;
}

static int add_encrypted_detour(const struct tunnel *t, const struct tunnel_peer *p, struct err *e)
{
	const struct tunnel_wg_config c = wg_config(t);
	struct wg_peer relay = tunnel_wg_peer(&c, p->number, t->relay.ip4, &t->relay.key);
	relay.adds = true;
	return wg_peer_set(&t->wg.device, &relay, e) != 0 ? e->code : allow_further(t, p, relay, e);
}

static int set_encrypted_peer(const struct tunnel *t, const struct tunnel_peer *p, struct err *e)
{
	const struct tunnel_peer direct = { .number = p->number, .further = p->further, .gone = true };
	(void)set_route(t, &direct, 0, NULL, e);     /* left from before this node had a number */
	if (t->number < 0 || t->failed || !p->has_key)
		return tunnel_ports_set_peer(&t->ports, p->ip4, false, e);
	const struct tunnel_wg_config c = wg_config(t);
	const struct wg_peer peer = tunnel_wg_peer(&c, p->number, p->ip4, &p->key);
	int rc = wg_peer_set(&t->wg.device, &peer, e);
	if (rc == 0)
		rc = allow_further(t, p, peer, e);
	if (rc == 0 && p->has_detour && t->relay.has_key)
		rc = add_encrypted_detour(t, p, e);
	if (rc == 0)
		rc = set_visitor_route(p, OVERLAY_WG_DEVICE, e);
	return rc == 0 ? tunnel_ports_set_peer(&t->ports, p->ip4, true, e) : rc;
}

static void remove_stale_peers(struct tunnel *t)
{
	struct map wanted = { .borrows = true };
	struct err e;
	map_each(&t->peers, entry) {
		struct tunnel_peer *p = entry->value;
		if (p->has_key)
			(void)map_put(&wanted, str_n((const char *)p->key.bytes, WG_KEY_BYTES), p);
	}
	t->stale_peers = tunnel_wg_keep_only(&t->wg, &wanted, &e) != 0;
	if (t->stale_peers)
		LOG(WARN, "WireGuard still accepts nodes that have left", "error=\"%s\"", e.text);
	map_fini(&wanted);
}

struct route_check {
	const struct tunnel *t;
	struct map peers;                    /* number -> struct tunnel_peer */
};

static void remove_if_stale(void *arg, uint32_t ip4, int prefix, uint32_t gateway)
{
	const struct route_check *c = arg;
	const uint32_t number = gateway - overlay_tunnel_ip(0);
	const struct overlay_network *networks = c->t->networks;
	const struct tunnel_peer *p = map_find(&c->peers, str_n((const char *)&number, sizeof(number)));
	const struct further_numbers further = p ? usable(c->t, &p->further) : (struct further_numbers){ 0 };
	struct err e;
	for (size_t i = 0; i < further.count; i++)
		if (ip4 == block_of(c->t, further.of[i]).ip4)
			return;
	if (p && number < overlay_room(networks, c->t->network_count))
		for (size_t i = 0; i < c->t->routed_count && overlay_fits(&networks[i], number); i++)
			if (ip4 == overlay_subnet(&networks[i], number) && prefix == networks[i].node_prefix)
				return;
	(void)nl_route_del(ip4, prefix, OVERLAY_DEVICE, &e);
}

/* Remove the routes of former networks, and of nodes that left while lb was not running. */
static void remove_stale_routes(struct tunnel *t)
{
	struct route_check c = { .t = t, .peers = { .borrows = true } };
	map_each(&t->peers, entry) {
		struct tunnel_peer *p = entry->value;
		(void)map_put(&c.peers, str_n((const char *)&p->number, sizeof(p->number)), p);
	}
	t->stale_peers = !nl_routes(OVERLAY_DEVICE, remove_if_stale, &c);
	map_fini(&c.peers);
}

/* Setting the relay's WireGuard peer replaces its networks, so the detours must be added again. */
static void renew_detours(struct tunnel *t, const struct tunnel_peer *relay)
{
	t->relay = *relay;
	map_each(&t->peers, entry) {
		struct tunnel_peer *p = entry->value;
		p->due |= p->has_detour;
	}
}

/* Apply at most `left` pending removals, or other changes. Returns the unused part of `left`. */
static int set_peers(struct tunnel *t, bool gone, int left)
{
	struct err e = { 0 };
	map_each(&t->peers, entry) {
		struct tunnel_peer *p = entry->value;
		if (!p->due || p->gone != gone)
			continue;
		if (left-- == 0)
			return 0;
		if (p->number >= overlay_room(t->networks, t->network_count))
			LOG(WARN, "no overlay subnet for a node", "node=%s", entry->key);
		else if (t->number < 0 && !t->encrypted)
			(void)set_route(t, p, p->ip4, NULL, &e);       /* best effort */
		else if ((t->encrypted ? set_encrypted_peer : set_peer)(t, p, &e) != 0)
			LOG(WARN, "containers of a node cannot be reached", "node=%s error=\"%s\"", entry->key, e.text);
		if (p->ip4 == t->relay.ip4)
			renew_detours(t, p);
		p->due = false;
		if (p->gone) {
			(void)map_remove_c(&t->peers, entry->key);
			free(p);
		}
	}
	return left;
}

static void on_more(struct loop_timer *timer)
{
	struct tunnel *t = container_of(timer, struct tunnel, more);
	if (t->number >= 0 && !t->ready)
		return;                      /* rows have changed: tunnel_settle follows */
	/* Removals come first: a new node may have the number and routes of one that left. */
	int left = set_peers(t, true, PEERS_A_TURN);
	(void)set_peers(t, false, left);
	map_each(&t->peers, entry)
		if (((struct tunnel_peer *)entry->value)->due) {
			loop_timer_start(t->node->loop, &t->more, 0, on_more);
			return;
		}
	if (t->stale_peers && t->number >= 0 && !t->failed)
		(t->encrypted ? remove_stale_peers : remove_stale_routes)(t);
}

/* ---- rows ---- */

static void all_peers_due(struct tunnel *t)
{
	map_each(&t->peers, entry)
		((struct tunnel_peer *)entry->value)->due = true;
	t->stale_peers = true;
}

static void set_options(struct tunnel *t, const dcos_ViewOverlay *row)
{
	if (t->encrypted == row->encrypted && t->isolated == row->isolated)
		return;
	t->encrypted = row->encrypted;
	t->isolated = row->isolated;
	t->ready = t->failed = false;
	all_peers_due(t);
}

static void set_networks(struct tunnel *t, const char *text, struct private_range range)
{
	struct err e;
	if (t->networks_text && strcmp(t->networks_text, text) == 0 && t->range.ip4 == range.ip4)
		return;
	t->range = range;
	free(t->networks_text);
	t->networks_text = xstrdup(text);
	t->ready = false;
	all_peers_due(t);
	if (overlay_read(text, t->networks, &t->network_count, &e) != 0) {
		LOG(WARN, "cannot parse the overlay networks; is this node older than its master?", "error=\"%s\"", e.text);
		t->network_count = 0;
	}
	t->routed_count = t->network_count;
	if (t->network_count > 0 && range.prefix > 0)
		t->networks[t->routed_count++] = private_range_containers(range);
}

/* WireGuard's routes widen each time that the numbers need another bit. */
static void note_number(struct tunnel *t, uint32_t number)
{
	const uint32_t highest = MAX(t->highest, MIN(number, (uint32_t)OVERLAY_NODES_MAX));
	if (t->encrypted && t->network_count > 0 && overlay_used_prefix(t->networks, highest) != overlay_used_prefix(t->networks, t->highest))
		t->ready = false;
	t->highest = highest;
}

static struct further_numbers further_of(const dcos_ViewOverlay *row) { return private_range_further(row->further, row->further_count, OVERLAY_NODES_MAX); }

static void set_node(struct tunnel *t, const char *ip, uint32_t ip4, const dcos_ViewOverlay *row)
{
	struct tunnel_peer *p = map_find_c(&t->peers, ip);
	if (!row && !p)
		return;
	if (!p) {
		p = xcalloc(1, sizeof(*p));
		(void)map_put_c(&t->peers, ip, p);
	}
	const struct further_numbers further = row ? further_of(row) : p->further;
	t->stale_peers |= p->has_key || further.count < p->further.count;
	*p = (struct tunnel_peer){ .ip4 = ip4, .number = row ? row->number : p->number, .further = further, .due = true, .gone = !row,
				   .has_detour = row && p->has_detour };
	p->has_key = row && row->public_key && wg_key_parse(str_of(row->public_key), &p->key);
}

static void set_published(struct tunnel *t, const dcos_ViewOverlay *row)
{
	t->published = (struct tunnel_state){ .only_ipv6 = row->only_ipv6 };
	if (row->public_key)
		(void)wg_key_parse(str_of(row->public_key), &t->published.key);
	if (row->error)
		(void)str_put(t->published.error, sizeof(t->published.error), str_of(row->error));
}

void tunnel_row(struct tunnel *t, struct str key, struct str value)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *ip = arena_str(&a, key);
	struct in_addr in;
	dcos_ViewOverlay row;
	bool there = value.p && pb_read(&a, dcos_ViewOverlay_fields, value, &row, NULL) == 0;
	if (there)
		note_number(t, row.number);
	for (size_t i = 0; there && i < row.further_count; i++)
		note_number(t, row.further[i]);
	if (str_eq_c(key, OVERLAY_NETWORKS_KEY)) {
		set_networks(t, there && row.networks ? row.networks : "", private_range_in_row(value));
		if (there)
			set_options(t, &row);
	} else if (strcmp(ip, t->node->ip) == 0) {
		t->ready = t->ready && there && t->number == row.number;
		t->number = there ? (int64_t)row.number : -1;
		if (!there)
			return;
		set_published(t, &row);
		t->config_is_due |= further_of(&row).count != t->further.count;
		t->further = further_of(&row);
	} else if (inet_pton(AF_INET, ip, &in) == 1 && (!there || row.number < OVERLAY_NODES_MAX)) {
		set_node(t, ip, ntohl(in.s_addr), there ? &row : NULL);
	}
}

/* ---- applying changes ---- */

static void get_state(const struct tunnel *t, struct tunnel_state *out)
{
	const struct err *errors[] = { &t->error, &t->config_error, &t->isolation_error, &t->ports.error, &t->error6 };
	*out = (struct tunnel_state){ .key = t->encrypted && !t->failed ? t->wg.public_key : t->published.key };
	for (size_t i = 0; i < ARRAY_LEN(errors) && !out->error[0]; i++)
		if (errors[i]->code != 0) {
			(void)str_put(out->error, sizeof(out->error), str_of(errors[i]->text));
			out->only_ipv6 = errors[i] == &t->error6;
		}
}

/* Announce this node's state for as long as the view shows another. */
static void announce(struct tunnel *t)
{
	AUTO_BUF struct buf key = BUF_INIT;
	struct tunnel_state now;
	get_state(t, &now);
	bool known = t->number < 0 || memcmp(&now, &t->published, sizeof(now)) == 0;
	if (known || memcmp(&now, &t->announced, sizeof(now)) != 0)
		tunnel_announce_stop(MOVE(t->announce));
	if (known || t->announce)
		return;
	base64_write(&key, str_n((const char *)now.key.bytes, sizeof(now.key.bytes)));
	/* An error without a key tells the leader that this node is cut off, and not just one of its peers. */
	const bool cut_off = t->failed || (t->alone && memcmp(&now.key, &t->published.key, sizeof(now.key)) == 0);
	const dcos_OverlayKey m = {
		.ip = t->node->ip, .public_key = t->encrypted && !cut_off ? (char *)buf_cstr(&key) : NULL,
		.error = now.error[0] ? now.error : NULL, .has_only_ipv6 = true, .only_ipv6 = now.only_ipv6,
	};
	t->announced = now;
	t->announce = tunnel_announce_start(t->node, &m);
}

static void isolate(struct tunnel *t)
{
	bool wanted = t->isolated && t->network_count > 1;
	struct err e;
	bool failed = isolation_set(t->networks, wanted ? t->network_count : 0, &e) != 0 && wanted;
	if (failed && t->isolation_error.code == 0)
		LOG(ERROR, "containers of different networks can reach each other", "error=\"%s\"", e.text);
	t->isolation_error = failed ? e : (struct err){ 0 };
}

static int open_plain(struct tunnel *t, struct err *e)
{
	int rc = make_end(t, e);
	t->six = rc == 0 && make_end6(t);
	if (rc != 0 && !t->failed)
		LOG(WARN, "no overlay: containers reach other nodes only through host ports", "error=\"%s\"", e->text);
	return rc;
}

static int open_encrypted(struct tunnel *t, struct err *e)
{
	const struct tunnel_wg_config c = wg_config(t);
	int rc = tunnel_wg_open(&t->wg, t->node, &c, e);
	t->six = rc == 0 && t->wg.six;
	if (rc == 0)
		LOG(INFO, "the overlay is encrypted by WireGuard", "interface=%s mtu=%u", OVERLAY_WG_DEVICE, t->mtu);
	else if (!t->failed)
		LOG(ERROR, "the overlay cannot be encrypted, so containers do not reach other nodes",
		    "error=\"%s\"", e->text);
	return rc;
}

/* A routing rule slows all look-ups a little, so a single server has none. */
static void keep_visitor_rule(struct tunnel *t)
{
	struct err e;
	if (t->number < 0 || map_count(&t->peers) == 0)
		return;
	if (visitor_routes_add_rule((uint32_t)t->number, &e) != 0 && !t->tried_visitor_rule)
		LOG(WARN, "published ports do not reach the host ports of other nodes", "error=\"%s\"", e.text);
	t->tried_visitor_rule = true;
}

static void on_retry(struct loop_timer *timer);

static void open_device(struct tunnel *t)
{
	struct err e;
	t->error6 = (struct err){ 0 };
	t->failed = (t->encrypted ? open_encrypted : open_plain)(t, &e) != 0;
	t->error = t->failed ? e : (struct err){ 0 };
	/* A master without containers does not forward yet. Only detours need this. */
	(void)sysctl_link(4, t->encrypted ? OVERLAY_WG_DEVICE : OVERLAY_DEVICE, "forwarding", 1, &e);
	const struct tunnel_wg_config c = wg_config(t);
	tunnel_ports_open(&t->ports, t->encrypted && !t->failed ? &c : NULL);
	if (t->failed)
		loop_timer_start_lazy(t->node->loop, &t->retry, RETRY_US, on_retry);
}

static void on_retry(struct loop_timer *timer)
{
	struct tunnel *t = container_of(timer, struct tunnel, retry);
	if (t->number < 0 || !t->ready)
		return;                      /* rows have changed: tunnel_settle follows */
	open_device(t);
	if (!t->failed)
		all_peers_due(t);
	tunnel_settle(t);
}

static void count_route(void *arg, uint32_t ip4 UNUSED, int prefix UNUSED, uint32_t gateway UNUSED) { ++*(size_t *)arg; }

/* The kernel drops the routes of an interface that goes down, and its neighbours and IPv6 address too. */
static bool has_lost_routes(const struct tunnel *t)
{
	const char *device = t->encrypted ? OVERLAY_WG_DEVICE : OVERLAY_DEVICE;
	const size_t wanted = t->network_count * (t->encrypted ? 1 : map_count(&t->peers));
	size_t count = 0;
	if (!t->ready || t->failed || loop_timer_active(&t->more))
		return false;
	return if_nametoindex(device) == 0 || (nl_routes(device, count_route, &count) && count < wanted);
}

/* A firewall may block the tunnel between two nodes that both reach the masters. */
static void probe_peers(struct tunnel *t)
{
	struct map recent = { 0 };
	struct wg_state s = { .peers = BUF_INIT, .recent = &recent, .since_unix_s = (loop_unix_us(t->node->loop) - SESSION_US) / SEC };
	struct err e;
	int left = t->encrypted && !t->failed && wg_read(&t->wg.device, &s, &e) == 0 ? PEERS_A_TURN : 0;
	map_each(&t->peers, entry) {
		struct tunnel_peer *p = entry->value;
		if (left > 0 && p->has_key && !map_find(&recent, str_n((const char *)p->key.bytes, WG_KEY_BYTES)))
			tunnel_ports_probe(&t->ports, p->ip4, p->number, &p->asked);
		else
			p->asked = false;
		left -= p->asked;
	}
	t->alone = t->ports.error.code == E_TIMEOUT && map_count(&recent) == 0;
	if (t->alone)
		(void)err_wrap(&t->ports.error, "the tunnel reaches no node");
	buf_fini(&s.peers);
	map_fini(&recent);
}

static void look_at_ports(struct tunnel *t)
{
	const struct tunnel_wg_config c = wg_config(t);
	tunnel_ports_repair(&t->ports, &c);
	probe_peers(t);
}

static bool has_line(const char *text, const char *line)
{
	for (struct str rest = str_of(text); rest.len > 0;)
		if (str_eq_c(str_cut(&rest, '\n'), line))
			return true;
	return false;
}

static void follow_detours(struct tunnel *t)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *path = node_path(t->node, OVERLAY_DETOURS_FILE), *listed = NULL;
	const struct tunnel_peer *relay = NULL;
	dcos_ViewMaster leader;
	if (file_read(path, &listed, &(struct err){ 0 }) == 0 && known_leader(t->node->view, &a, &leader))
		relay = map_find_c(&t->peers, leader.ip);
	map_each(&t->peers, entry) {
		struct tunnel_peer *p = entry->value;
		const bool wanted = relay && p != relay && has_line(listed, entry->key);
		if (wanted == p->has_detour && (!wanted || t->relay.ip4 == relay->ip4))
			continue;
		LOG(INFO, "the way to a node's containers changes", "node=%s through=%s", entry->key, wanted ? leader.ip : "none");
		p->has_detour = wanted;
		p->due = true;
		loop_timer_start(t->node->loop, &t->more, 0, on_more);
	}
	t->relay = relay ? *relay : (struct tunnel_peer){ 0 };
}

static void on_look(struct loop_timer *timer)
{
	struct tunnel *t = container_of(timer, struct tunnel, look);
	loop_timer_start_lazy(t->node->loop, timer, LOOK_US, on_look);
	if (t->isolated && t->network_count > 1)
		isolate(t);
	keep_visitor_rule(t);
	if (t->ready && !t->failed)
		follow_detours(t);
	if (has_lost_routes(t)) {
		LOG(WARN, "restoring the routes of the overlay", "nodes=%zu", map_count(&t->peers));
		on_retry(&t->retry);
	} else if (t->encrypted && !t->failed && t->ports.on != tunnel_ports_are_wanted(&t->ports)) {
		on_retry(&t->retry);
	} else if (t->ready) {
		look_at_ports(t);
		announce(t);
	}
}

/*
 * Set up the tunnel. Configure the agent even if that fails: containers on one node can still
 * communicate.
 */
static void open_end(struct tunnel *t)
{
	loop_timer_stop(&t->retry);
	loop_timer_start_lazy(t->node->loop, &t->look, LOOK_US, on_look);
	t->ready = true;
	t->mtu = find_mtu(t);
	t->tried_visitor_rule = false;
	visitor_routes_delete_rule();        /* the node may have had another number */
	isolate(t);
	open_device(t);
	all_peers_due(t);
	t->config_is_due = true;
}

static void configure_agent(struct tunnel *t)
{
	t->config_is_due = false;
	if (tell_agent(t, &t->config_error) == 0)
		t->config_error.code = 0;
	else
		LOG(WARN, "cannot write the overlay configuration for the agent", "error=\"%s\"", t->config_error.text);
}

void tunnel_settle(struct tunnel *t)
{
	if (t->network_count == 0 || (t->number >= 0 && (uint32_t)t->number >= overlay_room(t->networks, t->network_count)))
		return;
	if (t->number >= 0 && !t->ready)
		open_end(t);
	if (t->number >= 0 && t->config_is_due)
		configure_agent(t);
	if (!t->tried_visitor_rule)
		keep_visitor_rule(t);
	tunnel_ports_follow_masters(&t->ports);
	announce(t);
	if ((!t->failed || t->encrypted) && !loop_timer_active(&t->more))
		loop_timer_start(t->node->loop, &t->more, 0, on_more);
}
