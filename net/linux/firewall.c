/* SPDX-License-Identifier: Apache-2.0 */
#include "net/linux/firewall.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter_ipv4/ip_tables.h>
#include <stdio.h>
#include <unistd.h>

#include "net/base/map.h"
#include "net/linux/nl_msg.h"

#define DROPS 0                          /* NF_DROP */
#define LEGACY_DROPS (-DROPS - 1)        /* as iptables encodes the verdict */

struct chain_search {
	uint32_t hook;
	char *out;
	bool found;
	uint64_t shape;                  /* see firewall_shape */
};

static uint32_t be32_of(struct str s)
{
	uint32_t v = 0;
	if (s.len == sizeof(v))
		memcpy(&v, s.p, sizeof(v));
	return ntohl(v);
}

static void on_chain(void *arg, const struct nlmsghdr *h)
{
	struct chain_search *s = arg;
	const struct nfgenmsg *g = NLMSG_DATA(h);
	const char *attributes = (const char *)g + NLMSG_ALIGN(sizeof(*g));
	size_t len = h->nlmsg_len - NLMSG_LENGTH(sizeof(*g));
	struct str hook = nl_find(attributes, len, NFTA_CHAIN_HOOK), policy = nl_find(attributes, len, NFTA_CHAIN_POLICY);
	struct str table = nl_find(attributes, len, NFTA_CHAIN_TABLE), name = nl_find(attributes, len, NFTA_CHAIN_NAME);
	if (table.p && name.p && str_starts(table, STR("filter")))
		s->shape += map_hash(name.p, name.len) + be32_of(policy);
	if (s->found || (g->nfgen_family != NFPROTO_IPV4 && g->nfgen_family != NFPROTO_INET) || !hook.p || !policy.p || !table.p || !name.p)
		return;
	/* firewalld's policy accepts, but the last rule of these chains rejects. */
	bool rejects = str_starts(table, STR("firewalld")) && str_starts(name, STR("filter_"));
	if ((be32_of(policy) != DROPS && !rejects) || be32_of(nl_within(hook, NFTA_HOOK_HOOKNUM)) != s->hook)
		return;
	s->found = true;
	/* both are NUL-terminated */
	(void)snprintf(s->out, 64, "chain %.20s of table %.20s", name.p, table.p);
}

static bool nft_drops(struct chain_search *s)
{
	NL_MSG(m, 128);
	struct nfgenmsg *g = nl_begin(&m, NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETCHAIN, NLM_F_DUMP, sizeof(*g));
	g->nfgen_family = NFPROTO_UNSPEC;
	return nl_dump(NETLINK_NETFILTER, &m, on_chain, s) == 0 && s->found;
}

/* Whether iptables-legacy is in use. Querying it directly would load its kernel module. */
static bool legacy_used(void)
{
	char text[256];
	AUTO_FD int fd = open("/proc/net/ip_tables_names", O_RDONLY | O_CLOEXEC);
	ssize_t n = fd >= 0 ? read(fd, text, sizeof(text) - 1) : 0;
	text[n > 0 ? n : 0] = '\0';
	return strstr(text, "filter") != NULL;
}

/* A chain's last rule is its policy. */
static bool legacy_drops(struct chain_search *s)
{
	struct ipt_getinfo info = { .name = "filter" };
	socklen_t len = sizeof(info);
	AUTO_FD int fd = legacy_used() ? socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_RAW) : -1;
	if (fd < 0 || getsockopt(fd, IPPROTO_IP, IPT_SO_GET_INFO, &info, &len) != 0)
		return false;
	s->shape += info.size;
	len = (socklen_t)(sizeof(struct ipt_get_entries) + info.size);
	AUTO_FREE struct ipt_get_entries *all = xcalloc(1, len);
	*all = (struct ipt_get_entries){ .name = "filter", .size = info.size };
	uint32_t at = info.underflow[s->hook];
	if (getsockopt(fd, IPPROTO_IP, IPT_SO_GET_ENTRIES, all, &len) != 0 || at + sizeof(struct ipt_entry) + sizeof(struct xt_standard_target) > info.size)
		return false;
	const struct ipt_entry *rule = (const void *)((const char *)all->entrytable + at);
	const struct xt_standard_target *target = (const void *)((const char *)rule + rule->target_offset);
	if (rule->target_offset != sizeof(*rule) || target->verdict != LEGACY_DROPS)
		return false;
	(void)snprintf(s->out, 64, "chain %s of iptables", s->hook == FIREWALL_INPUT ? "INPUT" : "FORWARD");
	return true;
}

uint64_t firewall_shape(void)
{
	char chain[64];
	struct chain_search s = { .hook = FIREWALL_FORWARD, .out = chain };
	(void)nft_drops(&s);
	return legacy_drops(&s) ? ~s.shape : s.shape;
}

bool firewall_drops(enum firewall_hook hook, char out[64])
{
	struct chain_search s = { .hook = hook, .out = out };
	return nft_drops(&s) || legacy_drops(&s);
}
