/* SPDX-License-Identifier: Apache-2.0 */
/* The rules match the bridge that a packet comes from, not its source address, which a container may forge. */
#include "roles/lb/isolation.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <stdio.h>

#include "net/linux/nft.h"

#define TABLE "dcos-isolation"
#define IP_TARGET 16                 /* offset in the IPv4 header */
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
	for (size_t i = 0; i < count; i++)
		if (i != own)
			drop(t, bridge, &networks[i]);
}

int isolation_set(const struct overlay_network *networks, size_t count, struct err *e)
{
	struct nft t;
	nft_begin(&t, TABLE, 0);
	nft_table_del(&t);
	if (count > 1) {
		nft_table(&t);
		for (size_t i = 0; i < count; i++)
			chain(&t, networks[i].name, networks, count, i);
		if (overlay_has6(networks, count))
			chain(&t, networks->six.name, networks, count, 0);
	}
	return nft_commit(&t, "keep the overlay networks apart", e);
}
