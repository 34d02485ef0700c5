/* SPDX-License-Identifier: Apache-2.0 */
/*
 *   chain check  who may reach a container, and what it may send. It precedes NAT, so it sees the
 *                ports of nodes. Programs of this node do not pass here
 *   chain apps   DNAT from an app's address to one of its containers
 *   chain entrances  DNAT of what confined members send to the published ports of nodes
 *   chain peers  shows a Compose service under its app's address, if the cluster has a private range.
 *                Else it keeps the sender's address, which other chains would masquerade after DNAT
 *
 * Packets are dropped, not rejected: a connection to a task that is just starting then succeeds
 * with its next attempt.
 */
#include "roles/runtime/network/group_rules.h"

#include <arpa/inet.h>
#include <linux/rtnetlink.h>
#include <netpacket/packet.h>

#include "net/base/parse.h"
#include "roles/discovery/group_tasks.h"
#include "roles/discovery/overlay.h"
#include "roles/discovery/vip_names.h"
#include "roles/runtime/network/config.h"

#define NO_FLOW       0x01 /* ct state invalid */
#define KNOWN_FLOW    0x06 /* ct state established, related */
#define NEW_FLOW      0x08
#define DNAT_DONE     0x20 /* IPS_DST_NAT */
#define PRIORITY_DNAT (-100)
#define PRIORITY_SNAT 100
#define SLOTS_MAX     120
#define DNS_PORT      53

enum { DROP, ACCEPT };
enum { SOURCE = 12, TARGET = 16 };                          /* offsets in the IPv4 header */
enum { PORT_AT = 2, VNI_AT = 12 };                          /* and behind it */
enum { ADDRESS = 7, PROTOCOL = 12, PORT = 13, CLASS = 23 }; /* type numbers of nft(8) */

/* clang-format off */
const struct nft_map group_sets[GROUP_SETS] = {
	[GROUP_PEERS]         = { "peers",         ADDRESS << 6 | ADDRESS,                               8,  0, 0 },
	[GROUP_PORTS]         = { "ports",         ADDRESS << 18 | ADDRESS << 12 | PROTOCOL << 6 | PORT, 16, 0, 0 },
	[GROUP_OPEN_PORTS]    = { "open-ports",    ADDRESS << 12 | PROTOCOL << 6 | PORT,                 12, 0, 0 },
	[GROUP_NODES]         = { "nodes",         ADDRESS,                                              4,  0, 0 },
	[GROUP_TO_OUTSIDE]    = { "to-outside",    ADDRESS,                                              4,  0, 0 },
	[GROUP_TO_CLUSTER]    = { "to-cluster",    ADDRESS,                                              4,  0, 0 },
	[GROUP_TO_LINK_LOCAL] = { "to-link-local", ADDRESS,                                              4,  0, 0 },
	[GROUP_BACKENDS]      = { "backends",      ADDRESS << 12 | ADDRESS << 6 | CLASS,                 12, ADDRESS, 4 },
	[GROUP_SENDERS]       = { "senders",       ADDRESS << 6 | ADDRESS,                               8,  ADDRESS, 4 },
	[GROUP_TO_PUBLISHED]  = { "to-published",  ADDRESS,                                              4,  0, 0 },
	[GROUP_PUBLISHED]     = { "published",     PROTOCOL << 6 | PORT,                                 8,  0, 0 },
	[GROUP_AT_ONE_NODE]   = { "at-one-node",   ADDRESS << 12 | PROTOCOL << 6 | PORT,                 12, ADDRESS << 6 | PORT, 8 },
	[GROUP_AT_ANY_NODE]   = { "at-any-node",   PROTOCOL << 6 | PORT,                                 8,  ADDRESS << 6 | PORT, 8 },
	[GROUP_OPEN_MASTERS]  = { "open-masters",  ADDRESS,                                              4,  0, 0 },
};
/* clang-format on */

static const struct rules_network apps = { GROUP_APPS_FIRST, GROUP_APPS_PREFIX };
static const struct rules_network name_servers = { 0xc6336400, 30 }; /* 198.51.100.0 */
static const struct rules_network bridged = { CNI_BRIDGE_NETWORK, 24 };

uint32_t group_slots(size_t backends, uint32_t *out_first)
{
	const uint32_t count = backends <= GROUP_SLOTS_EXACT ? (uint32_t)backends : SLOTS_MAX;
	*out_first = count << 8;
	return count;
}

/* ---- parts of rules ---- */

static void end(struct nft *t, int verdict)
{
	nft_verdict(t, verdict);
	nft_rule_end(t);
}

static void load_address(struct nft *t, uint32_t field, uint32_t reg)
{
	nft_payload(t, NFT_PAYLOAD_NETWORK_HEADER, field, sizeof(uint32_t), reg);
}

static void if_range(struct nft *t, uint32_t field, enum nft_cmp_ops op, struct rules_network net)
{
	const uint32_t mask = htonl((uint32_t)(~0ull << (32 - net.prefix)));
	load_address(t, field, NFT_REG_1);
	nft_mask(t, NFT_REG_1, mask);
	nft_cmp(t, op, NFT_REG_1, &(uint32_t){ htonl(net.ip4) & mask }, sizeof(mask));
}

static void if_within(struct nft *t, uint32_t field, struct rules_network net)
{
	if_range(t, field, NFT_CMP_EQ, net);
}

static void if_in_set(struct nft *t, uint32_t field, enum group_set set)
{
	load_address(t, field, NFT_REG_1);
	nft_lookup(t, &group_sets[set], NFT_REG_1);
}

static void if_peers(struct nft *t, uint32_t local, uint32_t other)
{
	load_address(t, local, NFT_REG32_00);
	load_address(t, other, NFT_REG32_01);
	nft_lookup(t, &group_sets[GROUP_PEERS], NFT_REG_1);
}

static void if_came_by(struct nft *t, enum nft_cmp_ops op, const char *prefix)
{
	nft_meta(t, NFT_META_IIFNAME, NFT_REG_1);
	nft_cmp(t, op, NFT_REG_1, prefix, strlen(prefix));
}

static void if_sent_by_member(struct nft *t, enum nft_cmp_ops op)
{
	if_came_by(t, op, GROUP_LINK_PREFIX);
}

static void if_leaves_by(struct nft *t, const char *prefix)
{
	nft_way_on(t, NFT_REG_1);
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, prefix, strlen(prefix));
}

static void if_port(struct nft *t, uint8_t protocol, uint16_t port)
{
	nft_meta(t, NFT_META_L4PROTO, NFT_REG_1);
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, &protocol, sizeof(protocol));
	nft_payload(t, NFT_PAYLOAD_TRANSPORT_HEADER, PORT_AT, sizeof(port), NFT_REG_1);
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, &(uint16_t){ htons(port) }, sizeof(port));
}

static void if_flow(struct nft *t, enum nft_ct_keys key, uint32_t bits)
{
	nft_ct(t, key, NFT_REG_1);
	nft_mask(t, NFT_REG_1, bits);
	nft_cmp(t, NFT_CMP_NEQ, NFT_REG_1, &(uint32_t){ 0 }, sizeof(bits));
}

/* Looks up as much of sender . target . protocol . port, from the right, as the set's key has. */
static void if_target_in(struct nft *t, enum group_set set)
{
	const size_t parts = group_sets[set].key_len / sizeof(uint32_t);
	uint32_t reg = NFT_REG32_00;
	if (parts > 3)
		load_address(t, SOURCE, reg++);
	if (parts > 2)
		load_address(t, TARGET, reg++);
	nft_meta(t, NFT_META_L4PROTO, reg++);
	nft_payload(t, NFT_PAYLOAD_TRANSPORT_HEADER, PORT_AT, sizeof(uint16_t), reg);
	nft_lookup(t, &group_sets[set], NFT_REG_1);
}

static void accept_ports(struct nft *t, const char *chain, enum group_set set)
{
	nft_rule(t, chain);
	if_target_in(t, set);
	end(t, ACCEPT);
}

/* Other members need an element of GROUP_PORTS, so a sealed one is kept out from its first packet. */
static void accept_open_ports(struct nft *t)
{
	nft_rule(t, "check");
	if_target_in(t, GROUP_OPEN_PORTS);
	if_in_set(t, SOURCE, GROUP_TO_OUTSIDE);
	end(t, ACCEPT);
	nft_rule(t, "check");
	if_sent_by_member(t, NFT_CMP_NEQ);
	if_target_in(t, GROUP_OPEN_PORTS);
	end(t, ACCEPT);
}

/* ---- the filter ---- */

/* End a rule that has matched a kind of target: only the senders in `reach` get there. */
static void decide(struct nft *t, enum group_set reach, int verdict)
{
	if (verdict == ACCEPT)
		if_in_set(t, SOURCE, reach);
	end(t, verdict);
}

static void guard_link_local(struct nft *t, int verdict)
{
	struct rules_network net = { 0 };
	for (struct str rest = STR(LINK_LOCAL_RANGES), one; parse_item(&rest, &one);) {
		(void)parse_ip4_range(one, &net.ip4, &net.prefix);
		nft_rule(t, "check");
		if_within(t, TARGET, net);
		decide(t, GROUP_TO_LINK_LOCAL, verdict);
	}
}

/* Links decide rather than ranges: what no node has of an overlay's range is part of the outside. */
static void guard_inside(struct nft *t, int verdict)
{
	static const char *const links[] = { RULES_OVERLAY_LINKS, "docker", "podman", "cni" };
	for (size_t i = 0; i < ARRAY_LEN(links); i++) {
		nft_rule(t, "check");
		if_leaves_by(t, links[i]);
		decide(t, GROUP_TO_CLUSTER, verdict);
	}
	nft_rule(t, "check");
	if_in_set(t, TARGET, GROUP_NODES);
	decide(t, GROUP_TO_CLUSTER, verdict);
	nft_rule(t, "check");
	nft_daddr_type(t, NFT_REG_1); /* this machine's own, or many machines' */
	nft_cmp(t, NFT_CMP_NEQ, NFT_REG_1, &(uint32_t){ RTN_UNICAST }, sizeof(uint32_t));
	decide(t, GROUP_TO_CLUSTER, verdict);
	nft_rule(t, "check");
	if_within(t, TARGET, bridged);
	decide(t, GROUP_TO_CLUSTER, verdict);
}

enum node_address { OF_THE_VIEW, OF_THIS_MACHINE };

static void begin_published_rule(struct nft *t, const char *chain, enum node_address kind)
{
	nft_rule(t, chain);
	if_in_set(t, SOURCE, GROUP_TO_PUBLISHED);
	if_target_in(t, GROUP_PUBLISHED);
	if (kind == OF_THE_VIEW) {
		if_in_set(t, TARGET, GROUP_NODES);
		return;
	}
	if_range(t, TARGET, NFT_CMP_NEQ,
		 (struct rules_network){ VIP_NAMED_FIRST, VIP_NAMED_PREFIX });
	if_range(t, TARGET, NFT_CMP_NEQ, name_servers);
	nft_daddr_type(t, NFT_REG_1);
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, &(uint32_t){ RTN_LOCAL }, sizeof(uint32_t));
}

/* Only what the chain `entrances` will see. */
static void accept_published(struct nft *t, enum node_address kind)
{
	begin_published_rule(t, "check", kind);
	if_flow(t, NFT_CT_STATE, NEW_FLOW);
	end(t, ACCEPT);
}

static void accept_names(struct nft *t, uint8_t protocol)
{
	nft_rule(t, "check");
	if_within(t, TARGET, name_servers);
	if_port(t, protocol, DNS_PORT);
	end(t, ACCEPT);
}

/* After masquerading, such a master could not tell a member from its node. */
static void guard_open_masters(struct nft *t, uint16_t port, int verdict)
{
	nft_rule(t, "check");
	if_port(t, IPPROTO_TCP, port);
	if_in_set(t, TARGET, GROUP_OPEN_MASTERS);
	decide(t, GROUP_TO_CLUSTER, verdict);
}

/* The cluster's own sites are part of the outside. */
static void accept_sites(struct nft *t, uint16_t port)
{
	guard_open_masters(t, port, ACCEPT);
	guard_open_masters(t, port, DROP);
	nft_rule(t, "check");
	if_port(t, IPPROTO_TCP, port);
	if_in_set(t, TARGET, GROUP_NODES);
	decide(t, GROUP_TO_OUTSIDE, ACCEPT);
	nft_rule(t, "check");
	if_port(t, IPPROTO_TCP, port);
	if_range(t, TARGET, NFT_CMP_NEQ,
		 (struct rules_network){ VIP_NAMED_FIRST, VIP_NAMED_PREFIX });
	nft_daddr_type(t, NFT_REG_1); /* a floating address, but not one of the proxy */
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, &(uint32_t){ RTN_LOCAL }, sizeof(uint32_t));
	decide(t, GROUP_TO_OUTSIDE, ACCEPT);
}

/* A node's tunnel would unwrap such a packet, whichever sender it names. */
static void drop_wrapped(struct nft *t)
{
	static const uint8_t vni[] = { 0, OVERLAY_VNI >> 8, OVERLAY_VNI & 0xff };
	nft_rule(t, "check");
	if_sent_by_member(t, NFT_CMP_EQ);
	if_port(t, IPPROTO_UDP, OVERLAY_PORT);
	nft_payload(t, NFT_PAYLOAD_TRANSPORT_HEADER, VNI_AT, sizeof(vni), NFT_REG_1);
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, vni, sizeof(vni));
	end(t, DROP);
}

/* Also in known flows. rp_filter would not do, as udev and the setting "all" override it. */
static void drop_forged(struct nft *t)
{
	nft_rule(t, "check");
	if_sent_by_member(t, NFT_CMP_EQ);
	nft_way_back(t, NFT_REG_1);
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, &(uint32_t){ 0 }, sizeof(uint32_t));
	end(t, DROP);
}

/* NAT skips such a packet, so its receiver would reset the connection. */
static void drop_stray(struct nft *t)
{
	nft_rule(t, "check");
	if_flow(t, NFT_CT_STATE, NO_FLOW);
	if_leaves_by(t, GROUP_LINK_PREFIX);
	end(t, DROP);
}

/* See group_link.c: without this rule, the kernel drops all that a member sends. */
static void make_unicast(struct nft *t)
{
	nft_rule(t, "check");
	if_sent_by_member(t, NFT_CMP_EQ);
	nft_load(t, NFT_REG_1, &(uint8_t){ PACKET_HOST }, sizeof(uint8_t));
	nft_meta_set(t, NFT_META_PKTTYPE, NFT_REG_1);
	if_flow(t, NFT_CT_STATE, KNOWN_FLOW); /* saves them the next rule */
	end(t, ACCEPT);
}

static void if_from_beyond(struct nft *t)
{
	static const char *const ours[] = { "m-", "ucr-br", OVERLAY_DEVICE, OVERLAY_WG_DEVICE };
	for (size_t i = 0; i < ARRAY_LEN(ours); i++)
		if_came_by(t, NFT_CMP_NEQ, ours[i]);
}

/* The machine around a local cluster has no tunnel. It is the .1 of its nodes' /24. */
static void accept_local_host(struct nft *t)
{
	static const char kind[IFNAMSIZ] = "veth";
	nft_rule(t, "check");
	if_from_beyond(t);
	nft_meta(t, NFT_META_IIFKIND, NFT_REG_1);
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, kind, sizeof(kind));
	load_address(t, SOURCE, NFT_REG_1);
	nft_mask(t, NFT_REG_1, htonl(0xff));
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, &(uint32_t){ htonl(1) }, sizeof(uint32_t));
	end(t, ACCEPT);
}

/* Any machine on the node's link can route to it. Packets for mapped ports still name the node. */
static void drop_neighbours(struct nft *t)
{
	nft_rule(t, "check");
	if_from_beyond(t);
	if_leaves_by(t, GROUP_LINK_PREFIX);
	end(t, DROP);
}

/* A published port keeps its visitor's address, which must not be a sibling's. */
static void drop_impostors(struct nft *t, struct private_range range)
{
	if (range.prefix == 0)
		return;
	nft_rule(t, "check");
	if_from_beyond(t);
	if_came_by(t, NFT_CMP_NEQ, "lo");
	if_within(t, SOURCE, (struct rules_network){ range.ip4, range.prefix });
	end(t, DROP);
}

static struct rules_network private_apps(struct private_range range)
{
	const struct private_range r = private_range_apps(range);
	return (struct rules_network){ r.ip4, r.prefix };
}

static void accept_peers(struct nft *t, struct private_range range)
{
	if (range.prefix > 0) {
		nft_rule(t, "check");
		if_within(t, TARGET, private_apps(range));
		end(t, ACCEPT);
	}
	nft_rule(t, "check");
	if_within(t, TARGET, apps);
	end(t, ACCEPT);
	nft_rule(t, "check");
	if_peers(t, SOURCE, TARGET);
	end(t, ACCEPT);
	nft_rule(t, "check");
	if_peers(t, TARGET, SOURCE);
	end(t, ACCEPT);
}

/* The first address of each node's subnet. */
static void admit_gateways(struct nft *t, const char *device, struct private_range range)
{
	const struct overlay_network all = private_range_containers(range);
	const uint32_t mask = ~0u << (32 - all.prefix) | ~0u >> all.node_prefix;
	nft_rule(t, "check");
	if_came_by(t, NFT_CMP_EQ, device);
	load_address(t, SOURCE, NFT_REG_1);
	nft_mask(t, NFT_REG_1, htonl(mask));
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, &(uint32_t){ htonl(all.ip4 + 1) }, sizeof(uint32_t));
	end(t, ACCEPT);
}

/* Beyond its peers and published ports, only nodes reach a member. Bridged tasks count as their node. */
static void admit_nodes(struct nft *t, struct rules_network tunnel, struct private_range range)
{
	static const char *const devices[] = { OVERLAY_DEVICE, OVERLAY_WG_DEVICE };
	for (size_t i = 0; i < ARRAY_LEN(devices); i++) {
		nft_rule(t, "check");
		if_came_by(t, NFT_CMP_EQ, devices[i]);
		if_within(t, SOURCE, tunnel);
		end(t, ACCEPT);
		nft_rule(t, "check");
		if_came_by(t, NFT_CMP_EQ, devices[i]);
		if_in_set(t, SOURCE, GROUP_NODES);
		end(t, ACCEPT);
		if (range.prefix > 0)
			admit_gateways(t, devices[i], range);
	}
	nft_rule(t, "check");
	if_came_by(t, NFT_CMP_NEQ, "ucr-br");
	if_leaves_by(t, GROUP_LINK_PREFIX);
	end(t, DROP);
}

static void limit_reach(struct nft *t)
{
	nft_rule(t, "check");
	if_sent_by_member(t, NFT_CMP_NEQ);
	end(t, ACCEPT);
	accept_names(t, IPPROTO_UDP);
	accept_names(t, IPPROTO_TCP);
	guard_link_local(t, ACCEPT);
	guard_link_local(t, DROP);
	accept_sites(t, 80);
	accept_sites(t, 443);
	accept_published(t, OF_THE_VIEW);
	accept_published(t, OF_THIS_MACHINE);
	guard_inside(t, ACCEPT);
	guard_inside(t, DROP);
	nft_rule(t, "check");
	decide(t, GROUP_TO_OUTSIDE, ACCEPT);
	nft_rule(t, "check");
	end(t, DROP);
}

/* One chain for both directions: all but the first packet of a flow then cost two or three rules. */
static void chain_check(struct nft *t, struct rules_network tunnel, struct private_range range)
{
	nft_chain(t, "check", "filter", NFT_HOOK_PREROUTING, PRIORITY_DNAT - 50);
	drop_forged(t);
	make_unicast(t);
	nft_rule(t, "check");
	if_flow(t, NFT_CT_STATE, KNOWN_FLOW);
	end(t, ACCEPT);
	drop_stray(t);
	accept_local_host(t);
	drop_neighbours(t);
	drop_impostors(t, range);
	accept_peers(t, range);
	drop_wrapped(t);
	accept_ports(t, "check", GROUP_PORTS);
	accept_open_ports(t);
	admit_nodes(t, tunnel, range);
	limit_reach(t);
}

/* ---- NAT ---- */

/*
 * The slot passes through the packet's priority, which forwarding sets anew. A bare number has no
 * type, so nft(8) could not load a saved ruleset again, and the machine would boot without any.
 */
static void chain_apps(struct nft *t, struct private_range range)
{
	nft_chain(t, "apps", "nat", NFT_HOOK_PREROUTING, PRIORITY_DNAT - 2);
	nft_rule(t, "apps");
	if_range(t, TARGET, NFT_CMP_NEQ, apps);
	if (range.prefix > 0)
		if_range(t, TARGET, NFT_CMP_NEQ, private_apps(range));
	end(t, ACCEPT);
	nft_rule(t, "apps");
	if_sent_by_member(t, NFT_CMP_NEQ);
	end(t, ACCEPT);
	for (size_t backends = 1; backends <= GROUP_SLOTS_EXACT + 1; backends++) {
		uint32_t first, count = group_slots(backends, &first);
		nft_rule(t, "apps");
		nft_random(t, first, count, NFT_REG_1);
		nft_meta_set(t, NFT_META_PRIORITY, NFT_REG_1);
		load_address(t, SOURCE, NFT_REG32_00);
		load_address(t, TARGET, NFT_REG32_01);
		nft_meta(t, NFT_META_PRIORITY, NFT_REG32_02);
		nft_lookup(t, &group_sets[GROUP_BACKENDS], NFT_REG_1);
		nft_dnat_address(t, NFT_REG_1);
		nft_rule_end(t);
	}
	nft_rule(t, "apps");
	end(t, DROP);
}

static void lead_published(struct nft *t, enum node_address kind)
{
	static const enum group_set maps[] = { GROUP_AT_ONE_NODE, GROUP_AT_ANY_NODE };
	for (size_t i = 0; i < ARRAY_LEN(maps); i++) {
		begin_published_rule(t, "entrances", kind);
		if_target_in(t, maps[i]);
		nft_dnat(t, NFT_REG_1, NFT_REG32_01);
		nft_rule_end(t);
	}
	begin_published_rule(t, "entrances", kind);
	end(t, DROP);
}

static void chain_entrances(struct nft *t)
{
	nft_chain(t, "entrances", "nat", NFT_HOOK_PREROUTING, PRIORITY_DNAT - 1);
	nft_rule(t, "entrances");
	if_sent_by_member(t, NFT_CMP_NEQ);
	end(t, ACCEPT);
	accept_ports(t, "entrances", GROUP_PORTS);
	accept_ports(t, "entrances", GROUP_OPEN_PORTS);
	lead_published(t, OF_THE_VIEW);
	lead_published(t, OF_THIS_MACHINE);
}

static void chain_peers(struct nft *t)
{
	nft_chain(t, "peers", "nat", NFT_HOOK_POSTROUTING, PRIORITY_SNAT - 2);
	nft_rule(t, "peers");
	load_address(t, SOURCE, NFT_REG32_00);
	load_address(t, TARGET, NFT_REG32_01);
	nft_lookup(t, &group_sets[GROUP_SENDERS], NFT_REG_1);
	nft_snat(t, NFT_REG_1);
	nft_rule_end(t);
	nft_rule(t, "peers");
	if_flow(t, NFT_CT_STATUS, DNAT_DONE);
	if_peers(t, SOURCE, TARGET);
	load_address(t, SOURCE, NFT_REG_1);
	nft_snat(t, NFT_REG_1);
	nft_rule_end(t);
}

int group_rules_make(struct rules_network own, const struct rules_network *near, size_t near_count,
		     struct private_range range, struct err *e)
{
	struct nft t;
	assert(near_count > 0);
	nft_begin(&t, GROUP_RULES_TABLE, 0);
	for (size_t i = 0; i < GROUP_SETS; i++)
		nft_map(&t, &group_sets[i]);
	chain_check(&t, near[near_count - 1], range);
	chain_apps(&t, range);
	chain_entrances(&t);
	chain_peers(&t);
	rules_add_gateway(&t, own, near, near_count);
	return nft_commit(&t, "keep the networks of groups apart", e);
}

int group_rules_docker_dns(struct err *e)
{
	struct nft t;
	nft_begin(&t, "dcos-names", 0);
	nft_chain(&t, "ask", "nat", NFT_HOOK_OUTPUT, PRIORITY_DNAT);
	nft_rule(&t, "ask");
	if_within(&t, TARGET, (struct rules_network){ 0x7f00000b, 32 });
	nft_load(&t, NFT_REG_1, &(uint32_t){ htonl(name_servers.ip4 + 1) }, sizeof(uint32_t));
	nft_dnat_address(&t, NFT_REG_1);
	nft_rule_end(&t);
	nft_chain(&t, "leave", "nat", NFT_HOOK_POSTROUTING, PRIORITY_SNAT);
	nft_rule(&t, "leave");
	if_within(&t, TARGET, name_servers);
	nft_masquerade(&t);
	nft_rule_end(&t);
	return nft_commit(&t, "redirect the container's DNS queries", e);
}
