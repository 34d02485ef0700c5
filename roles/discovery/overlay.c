/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/parse.h"
#include "roles/discovery/overlay.h"

#include <arpa/inet.h>
#include <ctype.h>

#define TUNNEL_NETWORK 0x2c800000u         /* 44.128.0.0 */
#define VXLAN_BYTES 50                     /* IPv4, UDP, VXLAN and Ethernet headers */
#define WIREGUARD_BYTES 60                 /* IPv4, UDP, WireGuard's header and its authentication tag */
#define USED_NODES_MIN 16                  /* so that a small cluster's routes never change */
#define MTU_MIN 576                        /* every IPv4 host must accept this (RFC 791) */

static uint32_t mask_of(int prefix) { return prefix == 0 ? 0 : ~0u << (32 - prefix); }

static bool overlap(uint32_t a, int a_prefix, uint32_t b, int b_prefix) { return ((a ^ b) & mask_of(MIN(a_prefix, b_prefix))) == 0; }

static int read_name(struct str name, struct overlay_network *out, struct err *e)
{
	static const char *const taken[] = { "host", "bridge", "default", "none", "mesos-bridge" };
	if (name.len == 0 || name.len > OVERLAY_NAME_MAX)
		return err_set(e, E_USAGE,
			       "a network name must have 1 to %d characters, not '" STR_FMT "'",
			       OVERLAY_NAME_MAX, STR_ARG(name));
	for (size_t i = 0; i < name.len; i++)
		if (!isalnum((unsigned char)name.p[i]) && (i == 0 || !strchr("-_", name.p[i])))
			return err_set(e, E_USAGE,
				       "a network name may contain only letters, digits, '-' and "
				       "'_', not '" STR_FMT "'",
				       STR_ARG(name));
	for (size_t i = 0; i < ARRAY_LEN(taken); i++)
		if (str_eq_c(name, taken[i]))
			return err_set(e, E_USAGE,
				       "'%s' is a reserved network name; choose another name",
				       taken[i]);
	(void)str_put(out->name, sizeof(out->name), name);
	return 0;
}

/* Cut the second prefix off "9.0.0.0/8/26". */
static int read_node_prefix(struct str *text, struct overlay_network *out, struct err *e)
{
	const ssize_t last = str_rfind(*text, '/');
	uint64_t n;
	out->node_prefix = OVERLAY_NODE_PREFIX;
	if (last == str_find(*text, '/'))
		return 0;
	const struct str number = str_from(*text, (size_t)last + 1);
	if (!str_u64(number, &n) || n < OVERLAY_NODE_PREFIX_MIN || n > OVERLAY_NODE_PREFIX_MAX)
		return err_set(e, E_USAGE,
			       "network '%s' requires a prefix of %d to %d for each node, "
			       "not '" STR_FMT "'",
			       out->name, OVERLAY_NODE_PREFIX_MIN, OVERLAY_NODE_PREFIX_MAX,
			       STR_ARG(number));
	out->node_prefix = (int)n;
	text->len = (size_t)last;
	return 0;
}

static int read_addresses(struct str text, struct overlay_network *out, struct err *e)
{
	uint32_t ip4;
	int prefix;
	if (!parse_ip4_range(text, &ip4, &prefix) || prefix > out->node_prefix)
		return err_set(e, E_USAGE,
			       "network '%s' requires a subnet such as 9.0.0.0/8 (a prefix of up "
			       "to %d), not '" STR_FMT "'",
			       out->name, out->node_prefix, STR_ARG(text));
	out->prefix = prefix;
	out->ip4 = ip4 & mask_of(out->prefix);
	return 0;
}

/* Reject a network that overlaps a reserved range or conflicts with another network. */
static int check_free(const struct overlay_network *n, const struct overlay_network *others, size_t count, struct err *e)
{
	static const struct { uint32_t ip4; int prefix; const char *what; } taken[] = {
		{ TUNNEL_NETWORK, OVERLAY_TUNNEL_PREFIX, "44.128.0.0/16, which is reserved for the tunnel between nodes" },
		{ 0x0b000000, 8, "11.0.0.0/8, which is reserved for virtual IPs" },
		{ 0xc6336400, 24, "198.51.100.0/24, which is reserved for the name servers" },
		{ 0x7f000000, 8, "127.0.0.0/8" },
	};
	for (size_t i = 0; i < ARRAY_LEN(taken); i++)
		if (overlap(n->ip4, n->prefix, taken[i].ip4, taken[i].prefix))
			return err_set(e, E_USAGE, "the addresses of network '%s' overlap with %s", n->name, taken[i].what);
	for (size_t i = 0; i < count; i++)
		if (strcmp(others[i].name, n->name) == 0 || overlap(n->ip4, n->prefix, others[i].ip4, others[i].prefix))
			return err_set(e, E_USAGE, "networks '%s' and '%s' have the same name or addresses", n->name, others[i].name);
	return 0;
}

static bool bit_of(const uint8_t ip6[16], int at) { return ip6[at / 8] & (0x80 >> at % 8); }

bool overlay_overlaps6(const struct overlay_network6 *n, const uint8_t ip6[16], int prefix)
{
	for (int i = 0; i < MIN(n->prefix, prefix); i++)
		if (bit_of(n->ip6, i) != bit_of(ip6, i))
			return false;
	return true;
}

/* Parse "fd02::/64" or "fd02::/64/80". */
static int read_addresses6(struct str text, struct overlay_network6 *out, struct err *e)
{
	static const uint8_t tunnel[16] = { 0xfd, 0x01, 0, 0x0a }, vips[16] = { 0xfd, 0x01, 0, 0x0c };
	char ip[INET6_ADDRSTRLEN];
	struct str rest = text;
	uint64_t prefix = 0, node_prefix;
	bool ok = str_put(ip, sizeof(ip), str_cut(&rest, '/')) && inet_pton(AF_INET6, ip, out->ip6) == 1 &&
		  rest.p && str_u64(str_cut(&rest, '/'), &prefix);
	node_prefix = MIN(prefix + 16, (uint64_t)OVERLAY6_NODE_PREFIX_MAX);
	ok = ok && (!rest.p || str_u64(rest, &node_prefix)) && (out->ip6[0] >> 5 == 1 || out->ip6[0] >> 1 == 0x7e);
	if (!ok || prefix < 8 || prefix > node_prefix || node_prefix > OVERLAY6_NODE_PREFIX_MAX)
		return err_set(e, E_USAGE,
			       "network '%s' requires a subnet such as fd02::/64/80 (unique local or "
			       "global, a prefix of up to %d for each node), not '" STR_FMT "'",
			       out->name, OVERLAY6_NODE_PREFIX_MAX, STR_ARG(text));
	out->prefix = (int)prefix;
	out->node_prefix = (int)node_prefix;
	for (int i = out->prefix; i < 128; i++)
		out->ip6[i / 8] &= (uint8_t)~(0x80 >> i % 8);
	if (overlay_overlaps6(out, tunnel, OVERLAY6_TUNNEL_PREFIX) || overlay_overlaps6(out, vips, 64))
		return err_set(e, E_USAGE, "the addresses of network '%s' overlap with %s", out->name,
			       "fd01:a::/64 or fd01:c::/64, which are reserved for the tunnel and virtual IPs");
	return 0;
}

static int read_network6(struct str name, struct str addresses, struct overlay_network6 *out, struct err *e)
{
	struct overlay_network named;
	int rc = read_name(name, &named, e);
	if (rc != 0)
		return rc;
	memcpy(out->name, named.name, sizeof(out->name));
	return read_addresses6(addresses, out, e);
}

int overlay_read(const char *text, struct overlay_network out[OVERLAY_NETWORKS_MAX], size_t *out_count, struct err *e)
{
	struct str rest = str_trim(str_of(text));
	bool has6 = false;
	int rc = 0;
	*out_count = 0;
	out[0].six = (struct overlay_network6){ OVERLAY6_NAME, { 0xfd, 0x01, 0, 0x0b }, 64, 80 };     /* as in DC/OS */
	while (rc == 0 && rest.p && rest.len > 0) {
		struct str addresses = str_trim(str_cut(&rest, ',')), name = str_trim(str_cut(&addresses, '='));
		struct overlay_network *n = &out[*out_count];
		if (addresses.p && str_find(addresses, ':') >= 0) {
			rc = has6 ? err_set(e, E_USAGE, "only one overlay network can have IPv6 addresses")
				  : read_network6(name, str_trim(addresses), &out[0].six, e);
			has6 = true;
			continue;
		}
		if (*out_count == OVERLAY_NETWORKS_MAX)
			return err_set(e, E_USAGE, "there can be at most %d overlay networks",
				       OVERLAY_NETWORKS_MAX);
		rc = read_name(name, n, e);
		if (rc == 0)
			rc = read_node_prefix(&addresses, n, e);
		if (rc == 0)
			rc = read_addresses(str_trim(addresses), n, e);
		if (rc == 0)
			rc = check_free(n, out, *out_count, e);
		*out_count += rc == 0;
	}
	if (rc == 0 && has6 && !overlay_has6(out, *out_count))
		return err_set(e, E_USAGE, "network '%s' requires an IPv4 network with another name, such as " OVERLAY_DEFAULT,
			       out[0].six.name);
	return rc;
}

bool overlay_has(const struct overlay_network *n, uint32_t ip4) { return overlap(n->ip4, n->prefix, ip4, 32); }

bool overlay_fits(const struct overlay_network *n, uint32_t number) { return number < 1u << (n->node_prefix - n->prefix); }

int overlay_used_prefix(const struct overlay_network *n, uint32_t highest_number)
{
	const int bits = 32 - __builtin_clz(highest_number | (USED_NODES_MIN - 1));
	return MAX(n->prefix, n->node_prefix - bits);
}

uint32_t overlay_room(const struct overlay_network *networks, size_t count)
{
	uint32_t room = OVERLAY_NODES_MAX;
	for (size_t i = 0; i < count; i++)
		room = MIN(room, 1u << (networks[i].node_prefix - networks[i].prefix));
	if (count > 0 && networks->six.node_prefix - networks->six.prefix < 16)
		room = MIN(room, 1u << (networks->six.node_prefix - networks->six.prefix));
	return room;
}

uint32_t overlay_mtu(uint32_t link_mtu, bool encrypted)
{
	uint32_t around = encrypted ? WIREGUARD_BYTES : VXLAN_BYTES;
	return link_mtu < MTU_MIN + around ? 0 : MIN(link_mtu - around, (uint32_t)OVERLAY_MTU);
}

bool overlay_is_device(const char *name)
{
	return cstr_eq(name, OVERLAY_DEVICE) || cstr_eq(name, OVERLAY_WG_DEVICE) ||
	       cstr_eq(name, OVERLAY_BLOCK_DEVICE);
}

uint32_t overlay_subnet(const struct overlay_network *n, uint32_t number)
{
	assert(number < 1u << (n->node_prefix - n->prefix));
	return n->ip4 + (number << (32 - n->node_prefix));
}

uint32_t overlay_tunnel_ip(uint32_t number)
{
	assert(number < OVERLAY_NODES_MAX);
	return TUNNEL_NETWORK + number + 1;
}

void overlay_tunnel_mac(uint32_t number, uint8_t out[6])
{
	uint32_t ip4 = overlay_tunnel_ip(number);
	const uint8_t mac[6] = { 0x70, 0xb3, 0xd5, (uint8_t)(ip4 >> 16), (uint8_t)(ip4 >> 8), (uint8_t)ip4 };
	memcpy(out, mac, sizeof(mac));
}

/* ---- dcos6 ---- */

static void put_u32(uint8_t *out, uint32_t v)
{
	const uint32_t be = htonl(v);
	memcpy(out, &be, sizeof(be));
}

bool overlay_has6(const struct overlay_network *networks, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(networks[i].name, networks->six.name) == 0)
			return false;
	return count > 0;
}

uint32_t overlay_subnet_of6(const struct overlay_network *first, uint32_t number)
{
	return overlay_subnet(first, number) + (1u << (31 - first->node_prefix));
}

void overlay_ip6(const struct overlay_network *first, uint32_t number, uint32_t ip4, uint8_t out[16])
{
	assert(number < OVERLAY_NODES_MAX);
	memcpy(out, first->six.ip6, 16);
	for (int at = first->six.node_prefix - 1; number != 0 && at >= first->six.prefix; at--, number >>= 1)
		out[at / 8] |= (uint8_t)((number & 1) << (7 - at % 8));
	put_u32(out + 12, ip4);
}

void overlay_tunnel_ip6(uint32_t number, uint8_t out[16])
{
	memset(out, 0, 16);
	put_u32(out, 0xfd01000a);
	put_u32(out + 12, overlay_tunnel_ip(number));
}
