/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Table dcos:
 *   map bound        host address . protocol . host port -> container address . port
 *   map ports        the same for ports on all host addresses
 *   chain in, local  DNAT by the maps, for incoming and local packets to the host
 *   chain hairpin-N  masquerade packets to network N from N (by a mapped port) or from 127.0.0.1;
 *                    otherwise the replies would bypass the host
 * Table dcos-BRIDGE:
 *   chain guard      drop external packets to 127.0.0.0/8; bridge.c enables route_localnet
 *   chain leave-N    masquerade packets that leave network N
 *   chain names, own redirect DNS queries to the host's name server
 *
 * The DNS addresses and virtual IPs may be local addresses too, but their ports are never mapped.
 */
#include "roles/runtime/network/rules.h"

#include <arpa/inet.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <stdio.h>

#include "net/base/array.h"

#define TABLE "dcos"
#define TABLE_NAME_MAX 64
#define TRIES 100                    /* retries after concurrent ruleset changes */
#define IP_SOURCE 12
#define IP_TARGET 16
#define PORT_TARGET 2
#define DROP 0                       /* NF_DROP */
#define DNAT_DONE 0x20               /* IPS_DST_NAT */
#define LOOPBACK_INDEX 1
#define PRIORITY_RAW (-300)
#define PRIORITY_DNAT (-100)
#define PRIORITY_SNAT 100

/*
 * nft(8) type numbers, six bits each: 7 ipv4_addr, 12 inet_proto, 13 inet_service. The more
 * specific map comes first.
 */
static const struct nft_map maps[] = {
	{ .name = "bound", .key_type = 7 << 12 | 12 << 6 | 13, .key_len = 12, .data_type = 7 << 6 | 13, .data_len = 8 },
	{ .name = "ports", .key_type = 12 << 6 | 13,           .key_len = 8,  .data_type = 7 << 6 | 13, .data_len = 8 },
};
struct ports_key { uint32_t ip; uint8_t protocol, zero1[3]; uint16_t port, zero2; };   /* in network byte order; `ports` has no ip */
struct ports_data { uint32_t ip; uint16_t port, zero; };
static_assert(sizeof(struct ports_key) == 12 && sizeof(struct ports_data) == 8,
	      "must match key_len and data_len of the maps");

struct subnet { uint32_t ip, mask; };    /* in network byte order */

static struct subnet subnet_of(uint32_t net4, int prefix)
{
	uint32_t mask = prefix == 0 ? 0 : ~0u << (32 - prefix);
	return (struct subnet){ htonl(net4 & mask), htonl(mask) };
}

static void match(struct nft *t, uint32_t field, enum nft_cmp_ops op, struct subnet net)
{
	nft_payload(t, NFT_PAYLOAD_NETWORK_HEADER, field, sizeof(net.ip), NFT_REG_1);
	nft_mask(t, NFT_REG_1, net.mask);
	nft_cmp(t, op, NFT_REG_1, &net.ip, sizeof(net.ip));
}

/* ---- ports ---- */

static void ports_chain(struct nft *t, const char *chain, enum nft_hook hook)
{
	const struct subnet spared[] = { subnet_of(0xc6336400, 24), subnet_of(0x0b000000, 8) };     /* 198.51.100.0/24, 11.0.0.0/8 */
	const uint32_t local = RTN_LOCAL;
	nft_chain(t, chain, "nat", hook, PRIORITY_DNAT);
	for (size_t i = 0; i < ARRAY_LEN(spared); i++) {
		nft_rule(t, chain);
		match(t, IP_TARGET, NFT_CMP_EQ, spared[i]);
		nft_verdict(t, NFT_RETURN);
		nft_rule_end(t);
	}
	for (size_t i = 0; i < ARRAY_LEN(maps); i++) {
		uint32_t reg = NFT_REG32_00;
		nft_rule(t, chain);
		nft_daddr_type(t, NFT_REG_1);
		nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, &local, sizeof(local));
		if (maps[i].key_len == sizeof(struct ports_key))
			nft_payload(t, NFT_PAYLOAD_NETWORK_HEADER, IP_TARGET, sizeof(uint32_t), reg++);
		nft_meta(t, NFT_META_L4PROTO, reg++);
		nft_payload(t, NFT_PAYLOAD_TRANSPORT_HEADER, PORT_TARGET, sizeof(uint16_t), reg);
		nft_lookup(t, &maps[i], NFT_REG_1);
		nft_dnat(t, NFT_REG_1, NFT_REG32_01);
		nft_rule_end(t);
	}
}

static void chain_name(char out[64], const char *what, struct subnet net, int prefix)
{
	char ip[INET_ADDRSTRLEN];
	(void)snprintf(out, 64, "%s-%s-%d", what, inet_ntop(AF_INET, &net.ip, ip, sizeof(ip)), prefix);
}

/* Begin a rule for the packets from `net` to a mapped port. */
static void mapped_from(struct nft *t, const char *chain, struct subnet net)
{
	const uint32_t none = 0;
	nft_rule(t, chain);
	nft_ct(t, NFT_CT_STATUS, NFT_REG_1);
	nft_mask(t, NFT_REG_1, DNAT_DONE);
	nft_cmp(t, NFT_CMP_NEQ, NFT_REG_1, &none, sizeof(none));
	match(t, IP_SOURCE, NFT_CMP_EQ, net);
}

static void hairpin_chain(struct nft *t, uint32_t net4, int prefix)
{
	const struct subnet net = subnet_of(net4, prefix);
	char chain[64];
	chain_name(chain, "hairpin", net, prefix);
	nft_chain(t, chain, "nat", NFT_HOOK_POSTROUTING, PRIORITY_SNAT);
	mapped_from(t, chain, net);
	match(t, IP_TARGET, NFT_CMP_EQ, net);
	nft_masquerade(t);
	nft_rule_end(t);
	nft_rule(t, chain);
	match(t, IP_SOURCE, NFT_CMP_EQ, subnet_of(INADDR_LOOPBACK, 8));
	match(t, IP_TARGET, NFT_CMP_EQ, net);
	nft_masquerade(t);
	nft_rule_end(t);
}

/* A scan of the maps for elements to remove: the container's own, and those that use its ports. */
struct mapped {
	const char *owner;
	const struct rules_port *ports;
	size_t port_count, count, cap, owned, others;
	struct ports_key *keys;          /* the `count` keys to remove */
	const struct nft_map *map;       /* the map being read */
};

static const struct nft_map *map_of(const struct ports_key *k) { return &maps[k->ip == 0]; }
static size_t key_begin(const struct nft_map *map) { return sizeof(struct ports_key) - map->key_len; }

static struct ports_key key_of(const struct rules_port *p)
{
	return (struct ports_key){ .ip = htonl(p->ip4), .protocol = p->protocol, .port = htons(p->host) };
}

static bool clash(const struct ports_key *a, const struct ports_key *b)
{
	return a->protocol == b->protocol && a->port == b->port && (a->ip == b->ip || a->ip == 0 || b->ip == 0);
}

bool rules_ports_clash(const struct rules_port *a, const struct rules_port *b)
{
	const struct ports_key x = key_of(a), y = key_of(b);
	return clash(&x, &y);
}

static void on_element(void *arg, const void *key, const void *data UNUSED, struct str comment)
{
	struct mapped *m = arg;
	struct ports_key k = { 0 };
	bool owned = str_eq_c(comment, m->owner), goes = owned;
	memcpy((char *)&k + key_begin(m->map), key, m->map->key_len);
	for (size_t i = 0; i < m->port_count && !goes; i++) {
		const struct ports_key mine = key_of(&m->ports[i]);
		goes = clash(&k, &mine);
	}
	m->owned += owned;
	m->others += !goes;
	if (!goes)
		return;
	ARRAY_GROW(m->keys, m->count, m->cap, 8);
	m->keys[m->count++] = k;
}

static int read_maps(struct mapped *m, struct err *e)
{
	int rc = 0;
	for (m->map = maps; m->map < maps + ARRAY_LEN(maps) && rc == 0; m->map++)
		rc = nft_elements(TABLE, m->map, on_element, m, e);
	return rc;
}

static void put_ports(struct nft *t, const struct mapped *m, uint32_t ip4, int prefix)
{
	for (size_t i = 0; i < ARRAY_LEN(maps); i++)
		nft_map(t, &maps[i]);
	for (size_t i = 0; i < m->count; i++) {
		const struct nft_map *map = map_of(&m->keys[i]);
		nft_element_del(t, map, (const char *)&m->keys[i] + key_begin(map));
	}
	for (size_t i = 0; i < m->port_count; i++) {
		const struct ports_key key = key_of(&m->ports[i]);
		const struct ports_data data = { .ip = htonl(ip4), .port = htons(m->ports[i].container) };
		const struct nft_map *map = map_of(&key);
		nft_element_add(t, map, (const char *)&key + key_begin(map), &data, m->owner);
	}
	if (m->port_count > 0) {
		ports_chain(t, "in", NFT_HOOK_PREROUTING);
		ports_chain(t, "local", NFT_HOOK_OUTPUT);
		hairpin_chain(t, ip4, prefix);
	}
}

static int change_ports(const char *owner, uint32_t ip4, int prefix, const struct rules_port *ports, size_t count, struct err *e)
{
	struct mapped m = { .owner = owner, .ports = ports, .port_count = count };
	struct nft t;
	uint32_t generation;
	int rc = nft_generation(&generation, e);
	if (rc == 0)
		rc = read_maps(&m, e);
	AUTO_FREE struct ports_key *keys = m.keys;
	if (rc != 0 || m.count + count == 0)
		return rc;
	nft_begin(&t, TABLE, generation);
	if (m.others + count == 0)
		nft_table_del(&t);               /* that was the last port */
	else
		put_ports(&t, &m, ip4, prefix);
	return nft_commit(&t, "map ports of this machine to a container", e);
}

int rules_ports(const char *owner, uint32_t ip4, int prefix, const struct rules_port *ports, size_t count, struct err *e)
{
	int rc = E_CONFLICT;
	for (int i = 0; i < TRIES && rc == E_CONFLICT; i++)
		rc = change_ports(owner, ip4, prefix, ports, count, e);
	if (rc == 0 && e)
		*e = (struct err){ 0 };
	return rc;
}

int rules_count_ports(const char *owner, size_t *out, struct err *e)
{
	struct mapped m = { .owner = owner };
	int rc = read_maps(&m, e);
	free(m.keys);
	*out = m.owned;
	return rc;
}

int rules_port_taken(const struct rules_port *port, bool *out, struct err *e)
{
	struct mapped m = { .owner = "", .ports = port, .port_count = 1 };
	int rc = read_maps(&m, e);
	*out = m.count > 0;
	free(m.keys);
	return rc;
}

/* ---- bridges ---- */

static void begin_bridge(struct nft *t, const char *bridge, char table[TABLE_NAME_MAX])
{
	(void)snprintf(table, TABLE_NAME_MAX, TABLE "-%s", bridge);
	nft_begin(t, table, 0);
}

static void guard_chain(struct nft *t)
{
	const uint32_t loopback = LOOPBACK_INDEX;
	nft_chain(t, "guard", "filter", NFT_HOOK_PREROUTING, PRIORITY_RAW);
	nft_rule(t, "guard");
	nft_meta(t, NFT_META_IIF, NFT_REG_1);
	nft_cmp(t, NFT_CMP_NEQ, NFT_REG_1, &loopback, sizeof(loopback));
	match(t, IP_TARGET, NFT_CMP_EQ, subnet_of(INADDR_LOOPBACK, 8));
	nft_verdict(t, DROP);
	nft_rule_end(t);
}

void rules_if_leaves_overlay(struct nft *t)
{
	static const char *const links[] = { RULES_OVERLAY_LINKS };
	for (size_t i = 0; i < ARRAY_LEN(links); i++) {
		nft_meta(t, NFT_META_OIFNAME, NFT_REG_1);
		nft_cmp(t, NFT_CMP_NEQ, NFT_REG_1, links[i], strlen(links[i]));
	}
}

static void leave_chain(struct nft *t, uint32_t net4, int prefix, const struct rules_network *near, size_t near_count)
{
	const struct subnet net = subnet_of(net4, prefix);
	char chain[64];
	chain_name(chain, "leave", net, prefix);
	nft_chain(t, chain, "nat", NFT_HOOK_POSTROUTING, PRIORITY_SNAT);
	nft_rule(t, chain);
	match(t, IP_SOURCE, NFT_CMP_EQ, net);
	match(t, IP_TARGET, NFT_CMP_NEQ, net);
	match(t, IP_TARGET, NFT_CMP_NEQ, subnet_of(0xe0000000, 4));       /* multicast gets no replies */
	for (size_t i = 0; i < near_count; i++)
		match(t, IP_TARGET, NFT_CMP_NEQ, subnet_of(near[i].ip4, near[i].prefix));
	nft_masquerade(t);
	nft_rule_end(t);
	if (near_count == 0)
		return;
	for (size_t i = 0; i < near_count; i++) {        /* 9.9.9.9 is Quad9, unless a node has it */
		nft_rule(t, chain);
		match(t, IP_SOURCE, NFT_CMP_EQ, net);
		match(t, IP_TARGET, NFT_CMP_EQ, subnet_of(near[i].ip4, near[i].prefix));
		rules_if_leaves_overlay(t);
		nft_masquerade(t);
		nft_rule_end(t);
	}
	mapped_from(t, chain, net);          /* a server that is also in `net` would reply past the host */
	nft_masquerade(t);
	nft_rule_end(t);
}

void rules_add_gateway(struct nft *t, struct rules_network own, const struct rules_network *near, size_t near_count)
{
	guard_chain(t);
	leave_chain(t, own.ip4, own.prefix, near, near_count);
}

int rules_bridge(const char *bridge, uint32_t net4, int prefix, bool masquerade, const struct rules_network *near, size_t near_count, struct err *e)
{
	char table[TABLE_NAME_MAX];
	struct nft t;
	begin_bridge(&t, bridge, table);
	guard_chain(&t);
	if (masquerade)
		leave_chain(&t, net4, prefix, near, near_count);
	return nft_commit(&t, "add the nftables rules of a bridge", e);
}

static void from_bridge(struct nft *t, const char *chain, const char *bridge, uint32_t ip4, int prefix)
{
	char name[IFNAMSIZ] = "";
	(void)str_put(name, sizeof(name), str_of(bridge));
	nft_rule(t, chain);
	nft_meta(t, NFT_META_IIFNAME, NFT_REG_1);
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, name, sizeof(name));
	match(t, IP_TARGET, NFT_CMP_EQ, subnet_of(ip4, prefix));
}

int rules_names(const char *bridge, uint32_t gateway4, uint32_t server4, struct err *e)
{
	static const uint8_t protocols[] = { IPPROTO_UDP, IPPROTO_TCP };
	const uint32_t server = htonl(server4), self = htonl(INADDR_LOOPBACK);
	const uint16_t port = htons(53);
	char table[TABLE_NAME_MAX];
	struct nft t;
	begin_bridge(&t, bridge, table);
	nft_chain(&t, "names", "nat", NFT_HOOK_PREROUTING, PRIORITY_DNAT + 1);      /* that server may be a container with port 53 */
	for (size_t i = 0; i < ARRAY_LEN(protocols); i++) {
		from_bridge(&t, "names", bridge, gateway4, 32);
		nft_meta(&t, NFT_META_L4PROTO, NFT_REG_1);
		nft_cmp(&t, NFT_CMP_EQ, NFT_REG_1, &protocols[i], sizeof(protocols[i]));
		nft_payload(&t, NFT_PAYLOAD_TRANSPORT_HEADER, PORT_TARGET, sizeof(port), NFT_REG_1);
		nft_cmp(&t, NFT_CMP_EQ, NFT_REG_1, &port, sizeof(port));
		nft_load(&t, NFT_REG_1, &server, sizeof(server));
		nft_load(&t, NFT_REG_2, &port, sizeof(port));
		nft_dnat(&t, NFT_REG_1, NFT_REG_2);
		nft_rule_end(&t);
	}
	nft_chain(&t, "own", "nat", NFT_HOOK_INPUT, PRIORITY_SNAT);
	from_bridge(&t, "own", bridge, INADDR_LOOPBACK, 8);
	nft_load(&t, NFT_REG_1, &self, sizeof(self));
	nft_snat(&t, NFT_REG_1);
	nft_rule_end(&t);
	return nft_commit(&t, "redirect DNS queries of containers to this machine", e);
}

int rules_bridge_gone(const char *bridge, struct err *e)
{
	char table[TABLE_NAME_MAX];
	struct nft t;
	begin_bridge(&t, bridge, table);
	nft_table_del(&t);
	return nft_commit(&t, "delete the nftables rules of a bridge", e);
}

/* ---- losses ---- */

struct table_census { uint64_t known, newest; size_t count, old; };

static void on_table(void *arg, struct str name, uint64_t handle)
{
	struct table_census *c = arg;
	if (!str_starts(name, STR(TABLE)) || str_eq_c(name, "dcos-isolation"))       /* lb keeps replacing that one */
		return;
	c->count++;
	c->old += handle <= c->known;
	c->newest = MAX(c->newest, handle);
}

bool rules_were_lost(uint64_t *newest, size_t *count)
{
	struct table_census c = { .known = *newest };
	if (!nft_tables(on_table, &c))
		return false;
	const bool lost = c.old < *count;
	*newest = c.newest;
	*count = c.count;
	return lost;
}
