/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/discovery/port_routes.h"

#include <arpa/inet.h>
#include <net/if.h>

#include "net/linux/ip_rule.h"
#include "net/linux/nft.h"
#include "net/linux/uplink.h"

#define NAT_TABLE         "dcos-wg"
#define BEFORE_MASQUERADE 99
#define IP_SOURCE         12 /* offsets in the IPv4 header */
#define IP_TARGET         16

/* Priorities, ahead of the rules that cloud images make for each interface. */
enum {
	RULE_DIRECT = 89,
	RULE_DIRECT_GIVEN,
	RULE_DIRECT_MASTERS,
	RULE_OWN,   /* from the node's address, or from none yet */
	RULE_OTHER, /* peers accept no other sender through the tunnel */
	RULE_FORWARDED,
	RULE_END,
};

/* A booting node may need names and network file systems before it runs lb. */
static const uint16_t boot_ports[] = { 53, 111, 445, 2049 };
static const uint16_t node_ports[] = { 22, 1050, 5051, 5060, 61001 };
static const uint16_t master_ports[] = { 80, 443, 5050, 8080, 9000, 61080, 61443 };

/* Answers count only from `server`: those of a mapped port are routed with the container's port. */
static int keep_direct(uint32_t priority, uint8_t protocol, uint32_t server, uint16_t port,
		       struct err *e)
{
	struct ip_rule there = { .priority = priority, .protocol = protocol, .go_to = RULE_END },
		       back = there;
	there.to = priority == RULE_DIRECT_MASTERS ? server : 0;
	there.to_port = back.from_port = port;
	back.has_from = true;
	back.from = server;
	return ip_rule_add(&there, e) == 0 ? ip_rule_add(&back, e) : e->code;
}

static int keep_both_direct(uint32_t priority, uint32_t own_ip4, uint16_t port, struct err *e)
{
	int rc = keep_direct(priority, IPPROTO_TCP, own_ip4, port, e);
	return rc == 0 ? keep_direct(priority, IPPROTO_UDP, own_ip4, port, e) : rc;
}

int port_routes_keep_direct(uint32_t own_ip4, uint16_t port, struct err *e)
{
	return keep_both_direct(RULE_DIRECT_GIVEN, own_ip4, port, e);
}

void port_routes_forget_direct(void)
{
	ip_rule_flush(RULE_DIRECT_GIVEN);
}

static int keep_master_direct(const struct port_routes_master *m, struct err *e)
{
	int rc = m->rpc_port ? keep_direct(RULE_DIRECT_MASTERS, IPPROTO_TCP, m->ip4,
					   (uint16_t)m->rpc_port, e)
			     : 0;
	for (size_t i = 0; i < ARRAY_LEN(master_ports) && rc == 0; i++)
		rc = keep_direct(RULE_DIRECT_MASTERS, IPPROTO_TCP, m->ip4, master_ports[i], e);
	return rc;
}

/* This machine may be the other nodes' gateway to the Internet. */
static int keep_transit_direct(struct err *e)
{
	AUTO_FREE char *uplink = uplink_name();
	const struct ip_rule rule = { .priority = RULE_OTHER,
				      .came_by = uplink,
				      .go_to = RULE_END };
	return uplink ? ip_rule_add(&rule, e) : 0;
}

/* A rule without a protocol would make a strict rp_filter drop the other nodes' ARP. */
static int divert(uint8_t protocol, uint32_t own_ip4, struct err *e)
{
	/* clang-format off */
	const struct ip_rule rules[] = {
		{ RULE_OWN,       .protocol = protocol, .table = PORT_ROUTES_TABLE, .has_from = true, .from = own_ip4 },
		{ RULE_OWN,       .protocol = protocol, .table = PORT_ROUTES_TABLE, .has_from = true },
		{ RULE_OTHER,     .protocol = protocol, .go_to = RULE_END, .came_by = "lo" },
		{ RULE_FORWARDED, .protocol = protocol, .table = PORT_ROUTES_TABLE },
	};
	/* clang-format on */
	int rc = 0;
	for (size_t i = 0; i < ARRAY_LEN(rules) && rc == 0; i++)
		rc = ip_rule_add(&rules[i], e);
	return rc;
}

int port_routes_add_rules(uint32_t own_ip4, const struct port_routes_master *masters, size_t count,
			  struct err *e)
{
	int rc = ip_rule_add(&(struct ip_rule){ .priority = RULE_END }, e);
	if (rc == 0)
		rc = keep_direct(RULE_DIRECT, IPPROTO_UDP, own_ip4, OVERLAY_PORT, e);
	for (size_t i = 0; i < ARRAY_LEN(node_ports) && rc == 0; i++)
		rc = keep_direct(RULE_DIRECT, IPPROTO_TCP, own_ip4, node_ports[i], e);
	for (size_t i = 0; i < ARRAY_LEN(boot_ports) && rc == 0; i++)
		rc = keep_both_direct(RULE_DIRECT, own_ip4, boot_ports[i], e);
	for (size_t i = 0; i < count && rc == 0; i++)
		rc = keep_master_direct(&masters[i], e);
	if (rc == 0)
		rc = keep_transit_direct(e);
	if (rc == 0)
		rc = divert(IPPROTO_TCP, own_ip4, e);
	return rc == 0 ? divert(IPPROTO_UDP, own_ip4, e) : rc;
}

void port_routes_forget_masters(void)
{
	ip_rule_flush(RULE_DIRECT_MASTERS);
}

static void unless_within(struct nft *t, uint32_t field, uint32_t network, int prefix)
{
	const uint32_t mask = prefix == 0 ? 0 : htonl(~0u << (32 - prefix)),
		       ip = htonl(network) & mask;
	nft_payload(t, NFT_PAYLOAD_NETWORK_HEADER, field, sizeof(ip), NFT_REG_1);
	nft_mask(t, NFT_REG_1, mask);
	nft_cmp(t, NFT_CMP_NEQ, NFT_REG_1, &ip, sizeof(ip));
}

int port_routes_set_source(uint32_t own_ip4, const struct overlay_network *networks, size_t count,
			   struct err *e)
{
	static const char device[IFNAMSIZ] = OVERLAY_WG_DEVICE;
	const uint32_t source = htonl(own_ip4);
	struct nft t;
	nft_begin(&t, NAT_TABLE, 0);
	nft_chain(&t, "source", "nat", NFT_HOOK_POSTROUTING, BEFORE_MASQUERADE);
	nft_rule(&t, "source");
	nft_meta(&t, NFT_META_OIFNAME, NFT_REG_1);
	nft_cmp(&t, NFT_CMP_EQ, NFT_REG_1, device, sizeof(device));
	unless_within(&t, IP_SOURCE, overlay_tunnel_ip(0), OVERLAY_TUNNEL_PREFIX); /* visitors */
	unless_within(&t, IP_TARGET, overlay_tunnel_ip(0), OVERLAY_TUNNEL_PREFIX);
	for (size_t i = 0; i < count; i++)
		unless_within(&t, IP_TARGET, networks[i].ip4, networks[i].prefix);
	nft_load(&t, NFT_REG_1, &source, sizeof(source));
	nft_snat(&t, NFT_REG_1);
	nft_rule_end(&t);
	return nft_commit(&t, "set the source of containers' packets to other nodes", e);
}

bool port_routes_lack_source(void)
{
	return nft_table_is_missing(NAT_TABLE);
}

void port_routes_delete(void)
{
	for (uint32_t priority = RULE_FORWARDED; priority >= RULE_DIRECT; priority--)
		ip_rule_flush(priority);
	ip_rule_flush(RULE_END);
	if (!port_routes_lack_source())
		(void)nft_drop(NAT_TABLE, &(struct err){ 0 });
}
