/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/network/forwarding.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <net/if.h>

#include "net/base/buf.h"
#include "net/base/file.h"
#include "net/base/parse.h"
#include "net/linux/netlink.h"
#include "net/linux/uplink.h"
#include "roles/runtime/network/docker_policy.h"
#include "roles/runtime/network/group_rules.h"
#include "roles/runtime/network/rules.h"

#define TABLE      "dcos-forward"
#define CHAIN      "forward"
#define BOOT_ID    "/proc/sys/kernel/random/boot_id"
#define ITEMS_MAX  256 /* their rules fit into one transaction */
#define IP_SOURCE  12
#define KNOWN_FLOW 0x06 /* ct state established, related */
#define DNAT_DONE  0x20 /* IPS_DST_NAT */

enum { DROP, ACCEPT };

static const struct nft_map node_set = { .name = "nodes",
					 .key_type = 7 /* ipv4_addr */,
					 .key_len = 4 };

static const struct forwarding_family {
	uint8_t number;
	const char *setting, *mark;
} families[] = {
	{ AF_INET, "/proc/sys/net/ipv4/ip_forward", "forwards-ipv4" },
	{ AF_INET6, "/proc/sys/net/ipv6/conf/all/forwarding", "forwards-ipv6" },
};

/* How the names of the cluster's bridges begin. */
static const char *const our_bridges[] = { "ucr-br", "m-" };

static bool exists(const struct forwarding_family *f)
{
	return access(f->setting, F_OK) == 0;
}

static bool is_off(const struct forwarding_family *f)
{
	AUTO_FREE char *text = NULL;
	return file_read(f->setting, &text, NULL) == 0 && text[0] == '0';
}

bool forwarding_is_on(void)
{
	return !is_off(&families[0]);
}

/* Whether forwarding has been seen off since the boot. */
static bool is_ours(const char *dir, const struct forwarding_family *f)
{
	AUTO_FREE char *path = xasprintf("%s/%s", dir, f->mark);
	AUTO_FREE char *next = xasprintf("%s.new", path);
	AUTO_FREE char *boot = NULL;
	AUTO_FREE char *marked = NULL;
	if (file_read(BOOT_ID, &boot, NULL) != 0)
		return is_off(f);
	if (file_read(path, &marked, NULL) == 0 && cstr_eq(boot, marked))
		return true;
	if (!is_off(f))
		return false;
	(void)file_replace(next, path, 0644, str_of(boot), NULL); /* the disk may be full */
	return true;
}

/* ---- rules ---- */

static void begin_link_rule(struct nft *t, enum nft_meta_keys key, const char *prefix)
{
	nft_rule(t, CHAIN);
	nft_meta(t, key, NFT_REG_1);
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, prefix, strlen(prefix));
}

static void end_rule(struct nft *t, int verdict)
{
	nft_verdict(t, verdict);
	nft_rule_end(t);
}

static void match_flows(struct nft *t, enum nft_ct_keys key, uint32_t bits)
{
	const uint32_t none = 0;
	nft_ct(t, key, NFT_REG_1);
	nft_mask(t, NFT_REG_1, bits);
	nft_cmp(t, NFT_CMP_NEQ, NFT_REG_1, &none, sizeof(none));
}

static void accept_flows(struct nft *t, enum nft_ct_keys key, uint32_t bits)
{
	nft_rule(t, CHAIN);
	match_flows(t, key, bits);
	end_rule(t, ACCEPT);
}

/*
 * Containers of any runtime, and the peers of tunnels, are this machine's own senders. The uplink
 * is none, although it may be a bridge.
 */
static void accept_own_senders(struct nft *t)
{
	static const struct {
		enum nft_meta_keys key;
		const char *prefix;
	} links[] = {
		{ NFT_META_IIFKIND, "bridge" },
		{ NFT_META_IIFKIND, "vxlan" },
		{ NFT_META_IIFKIND, "wireguard" },
		{ NFT_META_IIFKIND, "tun" },
		{ NFT_META_IIFNAME, "veth" },
		{ NFT_META_IIFNAME, "cali" },
		{ NFT_META_IIFNAME, GROUP_LINK_PREFIX },
		{ NFT_META_IIFNAME, PUBLISHED_LINK },
	};
	AUTO_FREE char *uplink = uplink_name();
	accept_flows(t, NFT_CT_STATE, KNOWN_FLOW);
	for (size_t i = 0; i < ARRAY_LEN(links); i++) {
		begin_link_rule(t, links[i].key, links[i].prefix);
		if (uplink) {
			nft_meta(t, NFT_META_IIFNAME, NFT_REG_1);
			nft_cmp(t, NFT_CMP_NEQ, NFT_REG_1, uplink, strlen(uplink) + 1);
		}
		end_rule(t, ACCEPT);
	}
}

/* Other machines get to mapped ports only, not to the addresses of containers. */
static void begin_mapped_rule(struct nft *t, const char *bridge)
{
	begin_link_rule(t, NFT_META_OIFNAME, bridge);
	match_flows(t, NFT_CT_STATUS, DNAT_DONE);
}

static void accept_range(struct nft *t, const char *bridge, struct str range)
{
	uint32_t ip4 = 0;
	int prefix = 32;
	(void)parse_ip4_range(range, &ip4, &prefix); /* checked before */
	const uint32_t mask = htonl(prefix == 0 ? 0 : ~0u << (32 - prefix)),
		       network = htonl(ip4) & mask;
	begin_mapped_rule(t, bridge);
	nft_payload(t, NFT_PAYLOAD_NETWORK_HEADER, IP_SOURCE, sizeof(network), NFT_REG_1);
	nft_mask(t, NFT_REG_1, mask);
	nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, &network, sizeof(network));
	end_rule(t, ACCEPT);
}

/* 0: invalid. */
static uint16_t port_of(struct str text)
{
	uint64_t port;
	return str_u64(text, &port) && port <= UINT16_MAX ? (uint16_t)port : 0;
}

static void accept_clients(struct nft *t, const char *bridge,
			   const struct forwarding_access *access)
{
	for (struct str rest = str_of(access->ranges), one; parse_item(&rest, &one);)
		accept_range(t, bridge, one);
	for (struct str rest = str_of(access->public_ports), one; parse_item(&rest, &one);) {
		const uint16_t port = htons(port_of(one));
		begin_mapped_rule(t, bridge);
		nft_port_before_nat(t, NFT_REG_1);
		nft_cmp(t, NFT_CMP_EQ, NFT_REG_1, &port, sizeof(port));
		end_rule(t, ACCEPT);
	}
	begin_mapped_rule(t, bridge);
	nft_payload(t, NFT_PAYLOAD_NETWORK_HEADER, IP_SOURCE, node_set.key_len, NFT_REG_1);
	nft_lookup(t, &node_set, NFT_REG_1);
	end_rule(t, ACCEPT);
}

static void drop_transit(struct nft *t)
{
	/* containers without a bridge */
	static const char *const routed[] = { "veth", "cali", GROUP_LINK_PREFIX };
	accept_flows(t, NFT_CT_STATUS, DNAT_DONE);
	begin_link_rule(t, NFT_META_OIFKIND, "bridge");
	end_rule(t, ACCEPT);
	for (size_t i = 0; i < ARRAY_LEN(routed); i++) {
		begin_link_rule(t, NFT_META_OIFNAME, routed[i]);
		end_rule(t, ACCEPT);
	}
	nft_rule(t, CHAIN);
	end_rule(t, DROP);
}

static int guard(const char *dir, const struct forwarding_family *f,
		 const struct forwarding_access *access, struct err *e)
{
	bool ours = is_ours(dir, f);
	struct nft t;
	if (!exists(f) || (!ours && !access->ranges))
		return 0;
	nft_begin_family(&t, f->number, TABLE, 0);
	nft_chain(&t, CHAIN, "filter", NFT_HOOK_FORWARD, 0);
	accept_own_senders(&t);
	if (access->ranges && f->number == AF_INET)
		nft_map(&t, &node_set);
	for (size_t i = 0; access->ranges && i < ARRAY_LEN(our_bridges); i++) {
		if (f->number == AF_INET) /* IPv6 has no mapped ports */
			accept_clients(&t, our_bridges[i], access);
		begin_link_rule(&t, NFT_META_OIFNAME, our_bridges[i]);
		end_rule(&t, DROP);
	}
	if (ours)
		drop_transit(&t);
	return nft_commit(&t, "limit the packets that this machine forwards", e);
}

int forwarding_check(const struct forwarding_access *access, struct err *e)
{
	uint32_t ip4;
	int prefix, count = 0;
	for (struct str rest = str_of(access->ranges), one; parse_item(&rest, &one); count++)
		if (!parse_ip4_range(one, &ip4, &prefix))
			return err_set(e, E_USAGE,
				       "expected ranges such as 10.0.0.0/16, not '" STR_FMT "'",
				       STR_ARG(one));
	for (struct str rest = str_of(access->public_ports), one; parse_item(&rest, &one); count++)
		if (port_of(one) == 0)
			return err_set(e, E_USAGE,
				       "expected ports such as 25,587, not '" STR_FMT "'",
				       STR_ARG(one));
	return count <= ITEMS_MAX
		       ? 0
		       : err_set(e, E_USAGE, "expected at most %d ranges and ports", ITEMS_MAX);
}

int forwarding_guard(const char *dir, const struct forwarding_access *access, struct err *e)
{
	int rc = guard(dir, &families[0], access, e);
	return rc == 0 ? guard(dir, &families[1], access, e) : rc;
}

/* ---- nodes ---- */

static void note_node(void *arg, const void *key, const void *data UNUSED,
		      struct str comment UNUSED)
{
	(void)map_put(arg, str_n(key, node_set.key_len), arg);
}

static int change_nodes(bool add, const struct map *nodes, const struct map *except, struct err *e)
{
	map_each(nodes, row) {
		struct nft t;
		if (map_find(except, str_n(row->key, row->key_len)))
			continue;
		nft_begin(&t, TABLE, 0);
		if (add)
			nft_element_add(&t, &node_set, row->key, NULL, NULL);
		else
			nft_element_del(&t, &node_set, row->key);
		if (nft_commit(&t, "change the nodes that may use mapped ports", e) != 0)
			return e->code;
	}
	return 0;
}

int forwarding_set_nodes(const struct map *nodes, struct err *e)
{
	struct map before = { 0 };
	int rc = nft_elements(TABLE, &node_set, note_node, &before, e);
	if (rc == 0)
		rc = change_nodes(true, nodes, &before, e);
	if (rc == 0)
		rc = change_nodes(false, &before, nodes, e);
	map_fini(&before);
	return rc;
}

/* ---- uninstalling ---- */

/* Each bridge that our plugin has made has a table "dcos-BRIDGE". */
static void note_bridge(void *arg, struct str table, uint64_t handle UNUSED)
{
	if (!str_eq_c(str_cut(&table, '-'), "dcos") || !table.p)
		return;
	for (size_t i = 0; i < ARRAY_LEN(our_bridges); i++)
		if (str_starts(table, str_of(our_bridges[i])))
			buf_printf(arg, STR_FMT "\n", STR_ARG(table));
}

static int remove_bridges(struct err *e)
{
	AUTO_BUF struct buf names = BUF_INIT;
	(void)nft_tables(note_bridge, &names); /* without nf_tables there are none */
	for (struct str rest = buf_view(&names), one; parse_item(&rest, &one);) {
		AUTO_FREE char *bridge = str_dup(one);
		docker_policy_forget(cstr_eq(bridge, GROUP_RULES_NAME) ? GROUP_LINK_PREFIX "+"
								       : bridge);
		if (nl_link_del(bridge, e) != 0 || rules_bridge_gone(bridge, e) != 0)
			return e->code;
	}
	return 0;
}

static bool has_other_bridges(void)
{
	struct if_nameindex *all = if_nameindex();
	bool found = false;
	for (const struct if_nameindex *i = all; i && i->if_name; i++) {
		AUTO_FREE char *path = xasprintf("/sys/class/net/%s/bridge", i->if_name);
		found |= access(path, F_OK) == 0;
	}
	if_freenameindex(all);
	return found;
}

int forwarding_end(const char *dir, struct err *e)
{
	int rc = remove_bridges(e);
	for (size_t i = 0; i < ARRAY_LEN(families) && rc == 0; i++) {
		struct nft t;
		if (is_ours(dir, &families[i]) && !has_other_bridges()) {
			AUTO_FD int fd = open(families[i].setting, O_WRONLY | O_CLOEXEC);
			(void)!write(fd, "0", 1);
		}
		nft_begin_family(&t, families[i].number, TABLE, 0);
		nft_table_del(&t);
		(void)nft_commit(&t, "delete a table of packet rules", NULL);
	}
	return rc;
}
