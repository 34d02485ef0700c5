/* SPDX-License-Identifier: Apache-2.0 */
/* The rules match the bridge that a packet comes from, not its source address, which a container may forge. */
#include "roles/lb/isolation.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <stdio.h>

#include "net/linux/nft.h"
#include "roles/runtime/network/rules.h"

#define TABLE "dcos-isolation"
#define IP_TARGET 16                 /* offset in the IPv4 header */
#define PORT_TARGET 2                /* in the UDP header */
#define VNI_AT 12                    /* in the VXLAN header behind it */
#define DROP 0                       /* NF_DROP */
#define DNAT_DONE 0x20               /* IPS_DST_NAT */

static void drop(struct nft *t, const char *bridge, const struct overlay_network *to)
{
	const uint32_t ip = htonl(to->ip4), mask = to->prefix == 0 ? 0 : htonl(~0u << (32 - to->prefix));
	nft_rule(t, bridge);
	nft_meta(t, NFT_META_IIFNAME, NFT_REG_1);
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, bridge, IFNAMSIZ);
	nft_payload(t, NFT_PAYLOAD_NETWORK_HEADER, IP_TARGET, sizeof(ip), NFT_REG_1);
	nft_mask(t, NFT_REG_1, mask);
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, &ip, sizeof(ip));
	nft_ct(t, NFT_CT_STATUS, NFT_REG_1);         /* let connections to mapped host ports pass */
	nft_mask(t, NFT_REG_1, DNAT_DONE);
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, &(uint32_t){ 0 }, sizeof(uint32_t));
	nft_verdict(t, DROP);
	nft_rule_end(t);
}

/* Add the chain for the bridge of network `name`, which uses the addresses of networks[own]. */
static void chain(struct nft *t, const char *name, const struct overlay_network *networks, size_t count,
		  size_t own)
{
	char bridge[IFNAMSIZ] = "";
	(void)snprintf(bridge, sizeof(bridge), "m-%s", name);
	nft_chain(t, bridge, "filter", NFT_HOOK_FORWARD, 0);
	nft_rule(t, bridge);
	rules_if_leaves_overlay(t);
	nft_verdict(t, NFT_RETURN);
	nft_rule_end(t);
	for (size_t i = 0; i < count; i++)
		if (i != own)
			drop(t, bridge, &networks[i]);
}

/* The tunnel of a node unwraps packets for any network, whoever sent them. */
static void keep_out_of_tunnel(struct nft *t)
{
	static const uint8_t udp = IPPROTO_UDP, port[] = { OVERLAY_PORT >> 8, OVERLAY_PORT & 0xff };
	static const uint8_t vni[] = { 0, OVERLAY_VNI >> 8, OVERLAY_VNI & 0xff };
	nft_chain(t, "tunnel", "filter", NFT_HOOK_PREROUTING, 0);
	nft_rule(t, "tunnel");
	nft_meta(t, NFT_META_IIFNAME, NFT_REG_1);
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, "m-", strlen("m-"));
	nft_meta(t, NFT_META_L4PROTO, NFT_REG_1);
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, &udp, sizeof(udp));
	nft_payload(t, NFT_PAYLOAD_TRANSPORT_HEADER, PORT_TARGET, sizeof(port), NFT_REG_1);
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, port, sizeof(port));
	nft_payload(t, NFT_PAYLOAD_TRANSPORT_HEADER, VNI_AT, sizeof(vni), NFT_REG_1);
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, vni, sizeof(vni));
	nft_verdict(t, DROP);
	nft_rule_end(t);
}

int isolation_set(const struct overlay_network *networks, size_t count, struct err *e)
{
	struct nft t;
	nft_begin(&t, TABLE, 0);
	nft_table_del(&t);
	if (count > 1) {
		nft_table(&t);
		keep_out_of_tunnel(&t);
		for (size_t i = 0; i < count; i++)
			chain(&t, networks[i].name, networks, count, i);
		if (overlay_has6(networks, count))
			chain(&t, networks->six.name, networks, count, 0);
	}
	return nft_commit(&t, "keep the overlay networks apart", e);
}
