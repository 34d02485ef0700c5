/* SPDX-License-Identifier: Apache-2.0 */
#include "net/linux/ip_rule.h"

#include <errno.h>
#include <linux/fib_rules.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <sys/socket.h>

#include "net/linux/nl_msg.h"

#define REQUEST_BYTES 256

static int ask(const struct nl_msg *m, const char *what, struct err *e)
{
	errno = -nl_ask(NETLINK_ROUTE, m);
	return errno == 0 || errno == EEXIST ? 0 : err_sys(e, "%s", what);
}

static struct fib_rule_hdr *rule_begin(struct nl_msg *m, uint16_t type, uint16_t flags,
				       uint32_t priority)
{
	struct fib_rule_hdr *head = nl_begin(m, type, flags | NLM_F_ACK, sizeof(*head));
	head->family = AF_INET;
	nl_put_u32(m, FRA_PRIORITY, priority);
	/* systemd-networkd deletes rules of any other origin whenever it configures a link */
	(void)nl_put(m, FRA_PROTOCOL, &(uint8_t){ RTPROT_KERNEL }, 1);
	return head;
}

static void put_port(struct nl_msg *m, uint16_t type, uint16_t port)
{
	const struct fib_rule_port_range range = { port, port };
	if (port != 0)
		(void)nl_put(m, type, &range, sizeof(range));
}

int ip_rule_add(const struct ip_rule *rule, struct err *e)
{
	NL_MSG(m, REQUEST_BYTES);
	struct fib_rule_hdr *head =
		rule_begin(&m, RTM_NEWRULE, NLM_F_CREATE | NLM_F_EXCL, rule->priority);
	head->action = rule->table ? FR_ACT_TO_TBL : rule->go_to ? FR_ACT_GOTO : FR_ACT_NOP;
	head->src_len = rule->has_from ? 32 : 0;
	head->dst_len = rule->to ? 32 : 0;
	if (rule->has_from)
		nl_put_be32(&m, FRA_SRC, rule->from);
	if (rule->to)
		nl_put_be32(&m, FRA_DST, rule->to);
	if (rule->came_by)
		nl_put_text(&m, FRA_IIFNAME, rule->came_by);
	if (rule->protocol)
		(void)nl_put(&m, FRA_IP_PROTO, &rule->protocol, 1);
	put_port(&m, FRA_SPORT_RANGE, rule->from_port);
	put_port(&m, FRA_DPORT_RANGE, rule->to_port);
	if (rule->table)
		nl_put_u32(&m, FRA_TABLE, rule->table);
	if (rule->go_to)
		nl_put_u32(&m, FRA_GOTO, rule->go_to);
	return ask(&m, "add a routing rule", e);
}

void ip_rule_flush(uint32_t priority)
{
	NL_MSG(m, REQUEST_BYTES);
	(void)rule_begin(&m, RTM_DELRULE, 0, priority);
	while (nl_ask(NETLINK_ROUTE, &m) == 0)
		continue;
}

static void route_begin(struct nl_msg *m, uint16_t type, uint16_t flags, uint32_t table,
			uint32_t to, uint8_t scope)
{
	struct rtmsg *route = nl_begin(m, type, flags | NLM_F_ACK, sizeof(*route));
	*route = (struct rtmsg){ .rtm_family = AF_INET,
				 .rtm_dst_len = 32,
				 .rtm_protocol = RTPROT_STATIC,
				 .rtm_scope = scope,
				 .rtm_type = RTN_UNICAST };
	nl_put_u32(m, RTA_TABLE, table);
	nl_put_be32(m, RTA_DST, to);
}

int ip_rule_route_add(uint32_t table, uint32_t to, const char *device, uint32_t source,
		      struct err *e)
{
	NL_MSG(m, REQUEST_BYTES);
	route_begin(&m, RTM_NEWROUTE, NLM_F_CREATE | NLM_F_REPLACE, table, to, RT_SCOPE_LINK);
	nl_put_u32(&m, RTA_OIF, if_nametoindex(device));
	nl_put_be32(&m, RTA_PREFSRC, source);
	return ask(&m, "add a route", e);
}

int ip_rule_route_via(uint32_t table, uint32_t to, const char *device, uint32_t gateway,
		      struct err *e)
{
	NL_MSG(m, REQUEST_BYTES);
	route_begin(&m, RTM_NEWROUTE, NLM_F_CREATE | NLM_F_REPLACE, table, to, RT_SCOPE_UNIVERSE);
	nl_put_u32(&m, RTA_OIF, if_nametoindex(device));
	nl_put_be32(&m, RTA_GATEWAY, gateway);
	return ask(&m, "add a route", e);
}

void ip_rule_route_delete(uint32_t table, uint32_t to)
{
	NL_MSG(m, REQUEST_BYTES);
	route_begin(&m, RTM_DELROUTE, 0, table, to, RT_SCOPE_NOWHERE);
	(void)nl_ask(NETLINK_ROUTE, &m);
}
