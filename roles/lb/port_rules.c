/* SPDX-License-Identifier: Apache-2.0 */
/*
 *   chain enter   after the firewall's input chains: sends new flows round, and shields components
 *   chain repeat  sends round the packets of admitted flows that have had no reply yet, which the
 *                 firewall would not forward otherwise
 *   chain lead    DNAT of what has come round
 */
#include "roles/lb/port_rules.h"

#include <arpa/inet.h>
#include <net/if.h>

#include "net/base/log.h"
#include "net/linux/netlink.h"
#include "net/linux/sysctl.h"
#include "net/linux/uplink.h"
#include "roles/discovery/overlay.h"
#include "roles/runtime/network/group_rules.h"

#define TABLE           "dcos-" PUBLISHED_LINK /* under this name, forwarding_end removes both */
#define SENDING_LINK    "m-_round"
#define NEXT_HOP        (PORT_RULES_SPARE_ADDRESS + 1)
#define LINK_MTU        65535
#define LOOK_US         (2 * SEC)
#define AFTER_FIREWALLS 1000
#define PRIORITY_DNAT   (-100)
#define NO_FLOW         0x01 /* ct state invalid */
#define KNOWN_FLOW      0x06 /* ct state established, related */
#define NEW_FLOW        0x08
#define DNAT_DONE       0x20 /* IPS_DST_NAT */
#define LOOSE           2    /* rp_filter; the highest of a link's value and "all" counts */

enum { DROP, ACCEPT };
enum { SOURCE = 12, TARGET = 16 };                          /* offsets in the IPv4 header */
enum { PORT_AT = 2 };                                       /* and behind it */
enum { ADDRESS = 7, PROTOCOL = 12, PORT = 13, CLASS = 23 }; /* type numbers of nft(8) */
enum { FRONT = ADDRESS << 12 | PROTOCOL << 6 | PORT };

enum port_set { PORTS, SHIELDED, NODES, TARGETS };

/* clang-format off */
static const struct nft_map sets[] = {
	[PORTS]    = { "ports",    FRONT,              12, 0, 0 },
	[SHIELDED] = { "shielded", FRONT,              12, 0, 0 },
	[NODES]    = { "nodes",    ADDRESS,            4,  0, 0 },
	[TARGETS]  = { "targets",  FRONT << 6 | CLASS, 16, ADDRESS << 6 | PORT, 8 },
};
/* clang-format on */

/* In network byte order, but for the slot. Only TARGETS has that. */
struct port_key {
	uint32_t ip;
	uint8_t protocol[4];
	uint16_t port[2];
	uint32_t slot;
};

/* ---- rules ---- */

static void end(struct nft *t, int verdict)
{
	nft_verdict(t, verdict);
	nft_rule_end(t);
}

static void if_came_by(struct nft *t, enum nft_cmp_ops op, const char *prefix)
{
	nft_meta(t, NFT_META_IIFNAME, NFT_REG_1);
	nft_cmp(t, op, NFT_REG_1, prefix, strlen(prefix));
}

static void if_flow(struct nft *t, enum nft_ct_keys key, uint32_t bits)
{
	nft_ct(t, key, NFT_REG_1);
	nft_mask(t, NFT_REG_1, bits);
	nft_cmp(t, NFT_CMP_NEQ, NFT_REG_1, &(uint32_t){ 0 }, sizeof(bits));
}

static void if_port_in(struct nft *t, enum port_set set)
{
	nft_payload(t, NFT_PAYLOAD_NETWORK_HEADER, TARGET, sizeof(uint32_t), NFT_REG32_00);
	nft_meta(t, NFT_META_L4PROTO, NFT_REG32_01);
	nft_payload(t, NFT_PAYLOAD_TRANSPORT_HEADER, PORT_AT, sizeof(uint16_t), NFT_REG32_02);
	if (set == TARGETS)
		nft_meta(t, NFT_META_PRIORITY, NFT_REG32_03);
	nft_lookup(t, &sets[set], NFT_REG_1);
}

/* The rule names no link: a saved ruleset must load at boot, when ours do not exist yet. */
static void send_round(struct nft *t)
{
	nft_load(t, NFT_REG_1, &(uint32_t){ htonl(NEXT_HOP) }, sizeof(uint32_t));
	nft_dup(t, NFT_REG_1);
	end(t, DROP);
}

static void chain_enter(struct nft *t)
{
	static const char *const inner[] = { "m-",  "ucr-br",       "docker",
					     "br-", OVERLAY_DEVICE, OVERLAY_WG_DEVICE };
	nft_chain(t, "enter", "filter", NFT_HOOK_INPUT, AFTER_FIREWALLS);
	nft_rule(t, "enter");
	if_flow(t, NFT_CT_STATE, KNOWN_FLOW);
	end(t, ACCEPT);
	nft_rule(t, "enter");
	if_came_by(t, NFT_CMP_EQ, PUBLISHED_LINK);
	if_port_in(t, SHIELDED);
	end(t, DROP);
	nft_rule(t, "enter");
	nft_meta(t, NFT_META_IIF, NFT_REG_1);
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, &(uint32_t){ if_nametoindex("lo") }, sizeof(uint32_t));
	end(t, ACCEPT);
	AUTO_FREE char *uplink = uplink_name();
	for (size_t i = 0; i < ARRAY_LEN(inner); i++) {
		if (uplink && cstr_starts(uplink, inner[i])) /* such as "br-lan" */
			continue;
		nft_rule(t, "enter");
		if_came_by(t, NFT_CMP_EQ, inner[i]);
		end(t, ACCEPT);
	}
	nft_rule(t, "enter");
	if_port_in(t, SHIELDED);
	nft_payload(t, NFT_PAYLOAD_NETWORK_HEADER, SOURCE, sizeof(uint32_t), NFT_REG_1);
	nft_lookup(t, &sets[NODES], NFT_REG_1);
	end(t, ACCEPT);
	nft_rule(t, "enter");
	if_flow(t, NFT_CT_STATE, NEW_FLOW);
	if_port_in(t, PORTS);
	send_round(t);
	nft_rule(t, "enter"); /* NAT skips such a packet, so the proxy would reset its connection */
	if_flow(t, NFT_CT_STATE, NO_FLOW);
	if_port_in(t, PORTS);
	end(t, DROP);
	nft_rule(t, "enter");
	if_port_in(t, SHIELDED);
	end(t, DROP);
}

static void chain_repeat(struct nft *t)
{
	nft_chain(t, "repeat", "filter", NFT_HOOK_PREROUTING, PRIORITY_DNAT - 40);
	nft_rule(t, "repeat");
	if_flow(t, NFT_CT_STATE, NEW_FLOW);
	if_flow(t, NFT_CT_STATUS, DNAT_DONE);
	if_came_by(t, NFT_CMP_NEQ, "m-");
	if_port_in(t, PORTS);
	send_round(t);
}

/* The slots work as in group_rules.c. */
static void chain_lead(struct nft *t)
{
	nft_chain(t, "lead", "nat", NFT_HOOK_PREROUTING, PRIORITY_DNAT - 3);
	nft_rule(t, "lead");
	if_came_by(t, NFT_CMP_NEQ, PUBLISHED_LINK);
	end(t, ACCEPT);
	for (size_t targets = 1; targets <= GROUP_SLOTS_EXACT + 1; targets++) {
		uint32_t first, count = group_slots(targets, &first);
		nft_rule(t, "lead");
		nft_random(t, first, count, NFT_REG_1);
		nft_meta_set(t, NFT_META_PRIORITY, NFT_REG_1);
		if_port_in(t, TARGETS);
		nft_dnat(t, NFT_REG_1, NFT_REG32_01);
		nft_rule_end(t);
	}
}

static int make_table(struct err *e)
{
	struct nft t;
	nft_begin(&t, TABLE, 0);
	for (size_t i = 0; i < ARRAY_LEN(sets); i++)
		nft_map(&t, &sets[i]);
	chain_enter(&t);
	chain_repeat(&t);
	chain_lead(&t);
	return nft_commit(&t, "add the rules of published ports", e);
}

/* ---- the veth pair ---- */

static int raise_link(const char *name, struct err *e)
{
	int rc = sysctl_link(6, name, "disable_ipv6", 1, e);
	if (rc == 0)
		rc = nl_link_mtu(name, LINK_MTU, e);
	return rc == 0 ? nl_link_up(name, e) : rc;
}

static int make_links(struct err *e)
{
	static const uint8_t mac[6] = { 0x02, 0xdc, 0, 0, 0, 2 };
	int rc = if_nametoindex(PUBLISHED_LINK) != 0
			 ? 0
			 : nl_veth_add_mac(PUBLISHED_LINK, mac, SENDING_LINK, -1, e);
	if (rc == 0)
		rc = nl_addr_add(PUBLISHED_LINK, PORT_RULES_SPARE_ADDRESS, 32, e);
	if (rc == 0)
		rc = raise_link(PUBLISHED_LINK, e);
	if (rc == 0)
		rc = raise_link(SENDING_LINK, e);
	if (rc == 0)
		rc = nl_neighbour_add(SENDING_LINK, NEXT_HOP, mac, e);
	return rc == 0 ? nl_route_add(NEXT_HOP, 32, 0, SENDING_LINK, e) : rc;
}

static void note_route(void *found, uint32_t ip4, int prefix UNUSED, uint32_t gateway UNUSED)
{
	*(bool *)found |= ip4 == NEXT_HOP;
}

static bool links_work(void)
{
	bool found = false;
	(void)nl_routes(SENDING_LINK, note_route, &found);
	return found;
}

/* ---- keeping them ---- */

bool port_rules_exist(void)
{
	return !nft_table_is_missing(TABLE) && links_work();
}

/* udev and `sysctl --system` reset rp_filter, and a strict one drops all that comes round. */
static int install(struct port_rules *r, struct err *e)
{
	int rc = links_work() ? 0 : make_links(e);
	if (rc == 0)
		rc = sysctl_link(4, PUBLISHED_LINK, "rp_filter", LOOSE, e);
	if (rc == 0 && (!r->made || nft_table_is_missing(TABLE)))
		rc = make_table(e);
	r->made = rc == 0;
	return rc;
}

static void rules_on_look(struct loop_timer *t)
{
	port_rules_apply(container_of(t, struct port_rules, look));
}

static void rules_on_table(void *arg)
{
	port_rules_apply(arg);
}

/* A table that is no longer needed stays, empty: its chains keep up the NAT of open connections. */
void port_rules_apply(struct port_rules *r)
{
	struct err e = { 0 };
	if (!r->needed || install(r, &e) == 0)
		(void)nft_mirror_apply(&r->mirror, &e);
	if (e.code != 0 && r->failed.code == 0)
		LOG(WARN, "published ports have no packet rules", "reason=\"%s\"", e.text);
	r->failed = e;
	if (r->needed && !r->watch)
		r->watch = nft_watch_new(r->loop, TABLE, rules_on_table, r);
	if (r->needed || e.code != 0)
		loop_timer_start_lazy(r->loop, &r->look, LOOK_US, rules_on_look);
}

void port_rules_init(struct port_rules *r, struct loop *l)
{
	*r = (struct port_rules){
		.loop = l,
		.mirror = { .table = TABLE, .maps = sets, .map_count = ARRAY_LEN(sets) },
	};
}

void port_rules_fini(struct port_rules *r)
{
	loop_timer_stop(&r->look);
	nft_watch_free(r->watch);
	nft_mirror_fini(&r->mirror);
}

/* ---- elements ---- */

static struct port_key key_of(const struct vip_front *at)
{
	return (struct port_key){ .ip = htonl(vip_front_ip4(at)),
				  .protocol = { at->udp ? IPPROTO_UDP : IPPROTO_TCP },
				  .port = { htons(at->port) } };
}

void port_rules_begin(struct port_rules *r)
{
	map_clear(&r->mirror.wanted);
	r->needed = false;
}

void port_rules_lead(struct port_rules *r, const struct vip_front *at,
		     const struct vip_backend *targets, size_t count)
{
	struct port_key key = key_of(at);
	uint32_t first, slots = group_slots(count, &first);
	assert(count > 0);
	nft_mirror_want(&r->mirror, PORTS, &key, 0);
	for (uint32_t i = 0; i < slots; i++) {
		const struct vip_backend *to = &targets[i % count];
		key.slot = first + i;
		nft_mirror_want(&r->mirror, TARGETS, &key,
				htonl(to->ip4) | (uint64_t)htons(to->port) << 32);
	}
	r->needed = true;
}

void port_rules_shield(struct port_rules *r, const struct vip_front *at)
{
	const struct port_key key = key_of(at);
	nft_mirror_want(&r->mirror, SHIELDED, &key, 0);
	r->needed = true;
}

void port_rules_add_node(struct port_rules *r, uint32_t ip4)
{
	nft_mirror_want(&r->mirror, NODES, &(uint32_t){ htonl(ip4) }, 0);
}
