/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and deletes entries of the kernel's connection tracking table with ctnetlink. */
#include <arpa/inet.h>
#include <errno.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "net/base/buf.h"
#include "roles/runtime/network/rules.h"

#define FLOWS_MAX 10000                  /* most entries deleted per call */
#define TUPLE_MAX 256
#define TYPE(message) ((uint16_t)(NFNL_SUBSYS_CTNETLINK << 8 | (message)))

struct flow_search {
	bool (*chooses)(void *arg, const struct rules_diverted *flow);       /* NULL: search by one of the next two */
	void *arg;
	const struct map *containers;
	const struct rules_port *ports;
	size_t port_count, count;
	struct buf tuples;               /* consecutive CTA_TUPLE_ORIG attributes */
};

static void begin(struct nl_msg *m, uint16_t type, uint16_t flags)
{
	struct nfgenmsg *g = nl_begin(m, type, flags, sizeof(*g));
	*g = (struct nfgenmsg){ .nfgen_family = AF_INET, .version = NFNETLINK_V0 };
}

static bool copy_value(void *out, size_t size, struct str nest, uint16_t type)
{
	struct str value = nl_within(nest, type);
	if (value.len == size)
		memcpy(out, value.p, size);
	return value.len == size;
}

/* Read one direction of a flow: CTA_TUPLE_ORIG or CTA_TUPLE_REPLY. */
static bool read_tuple(const struct nlmsghdr *h, uint8_t wanted, uint16_t direction, struct sockaddr_in *from, struct sockaddr_in *to)
{
	const size_t head = NLMSG_LENGTH(sizeof(struct nfgenmsg));
	uint8_t protocol;
	if (h->nlmsg_len <= head)
		return false;
	struct str tuple = nl_find((const char *)h + head, h->nlmsg_len - head, direction);
	struct str ip = nl_within(tuple, CTA_TUPLE_IP), ports = nl_within(tuple, CTA_TUPLE_PROTO);
	return copy_value(&protocol, sizeof(protocol), ports, CTA_PROTO_NUM) && protocol == wanted &&
	       copy_value(&from->sin_addr, sizeof(struct in_addr), ip, CTA_IP_V4_SRC) &&
	       copy_value(&to->sin_addr, sizeof(struct in_addr), ip, CTA_IP_V4_DST) &&
	       copy_value(&from->sin_port, sizeof(in_port_t), ports, CTA_PROTO_SRC_PORT) &&
	       copy_value(&to->sin_port, sizeof(in_port_t), ports, CTA_PROTO_DST_PORT);
}

static bool read_flow(const struct nlmsghdr *h, uint8_t protocol, struct rules_diverted *out)
{
	*out = (struct rules_diverted){ 0 };
	return read_tuple(h, protocol, CTA_TUPLE_ORIG, &out->client, &out->asked) &&
	       read_tuple(h, protocol, CTA_TUPLE_REPLY, &out->server, &out->seen);
}

static bool is_of_containers(const struct flow_search *s, struct str tuple, struct str reply)
{
	const struct str ip = nl_within(tuple, CTA_TUPLE_IP), server = nl_within(nl_within(reply, CTA_TUPLE_IP), CTA_IP_V4_SRC);
	const struct str protocol = nl_within(nl_within(tuple, CTA_TUPLE_PROTO), CTA_PROTO_NUM);
	if (protocol.len == 1 && protocol.p[0] == IPPROTO_UDP)
		return map_find(s->containers, server) || map_find(s->containers, nl_within(ip, CTA_IP_V4_SRC));
	return map_find(s->containers, server) && !str_eq(server, nl_within(ip, CTA_IP_V4_DST));
}

static bool is_to_ports(const struct flow_search *s, struct str tuple)
{
	const struct str both = nl_within(tuple, CTA_TUPLE_PROTO);
	const struct str protocol = nl_within(both, CTA_PROTO_NUM), port = nl_within(both, CTA_PROTO_DST_PORT);
	uint16_t number;
	if (protocol.len != 1 || protocol.p[0] != IPPROTO_UDP || port.len != sizeof(number))
		return false;
	memcpy(&number, port.p, sizeof(number));
	for (size_t i = 0; i < s->port_count; i++)
		if (s->ports[i].protocol == IPPROTO_UDP && htons(s->ports[i].host) == number)
			return true;
	return false;
}

static bool is_wanted(const struct flow_search *s, const struct nlmsghdr *h, struct str all)
{
	const struct str tuple = nl_within(all, CTA_TUPLE_ORIG);
	struct rules_diverted flow;
	if (s->chooses)
		return read_flow(h, IPPROTO_UDP, &flow) && s->chooses(s->arg, &flow);
	return s->containers ? is_of_containers(s, tuple, nl_within(all, CTA_TUPLE_REPLY)) : is_to_ports(s, tuple);
}

static void on_flow(void *arg, const struct nlmsghdr *h)
{
	struct flow_search *s = arg;
	const size_t head = NLMSG_LENGTH(sizeof(struct nfgenmsg));
	const struct str all = h->nlmsg_len > head ? str_n((const char *)h + head, h->nlmsg_len - head) : STR("");
	const struct str tuple = nl_within(all, CTA_TUPLE_ORIG);
	if (tuple.len == 0 || tuple.len > TUPLE_MAX || s->count == FLOWS_MAX || !is_wanted(s, h, all))
		return;
	struct nlattr a = { .nla_len = (uint16_t)(NLA_HDRLEN + tuple.len), .nla_type = CTA_TUPLE_ORIG | NLA_F_NESTED };
	(void)buf_append(&s->tuples, &a, sizeof(a));
	(void)buf_str(&s->tuples, tuple);
	while (s->tuples.len % NLA_ALIGNTO != 0)
		(void)buf_putc(&s->tuples, '\0');
	s->count++;
}

static void forget(struct flow_search s)
{
	struct str tuple;
	uint16_t type;
	NL_MSG(ask, 64);
	begin(&ask, TYPE(IPCTNL_MSG_CT_GET), NLM_F_DUMP);
	(void)nl_dump(NETLINK_NETFILTER, &ask, on_flow, &s);
	struct str rest = buf_view(&s.tuples);
	while (nl_next(&rest, &type, &tuple)) {
		NL_MSG(m, 64 + TUPLE_MAX);
		begin(&m, TYPE(IPCTNL_MSG_CT_DELETE), NLM_F_ACK);
		(void)nl_put(&m, CTA_TUPLE_ORIG | NLA_F_NESTED, tuple.p, tuple.len);
		(void)nl_ask(NETLINK_NETFILTER, &m);          /* the flow may have expired already */
	}
	buf_fini(&s.tuples);
}

void rules_forget_flows(const struct rules_port *ports, size_t count)
{
	bool udp = false;
	for (size_t i = 0; i < count; i++)
		udp |= ports[i].protocol == IPPROTO_UDP;
	if (udp)
		forget((struct flow_search){ .ports = ports, .port_count = count, .tuples = BUF_INIT });
}

void rules_forget_containers(const struct map *addresses)
{
	forget((struct flow_search){ .containers = addresses, .tuples = BUF_INIT });
}

void rules_forget_udp(bool (*chooses)(void *arg, const struct rules_diverted *flow), void *arg)
{
	forget((struct flow_search){ .chooses = chooses, .arg = arg, .tuples = BUF_INIT });
}

/* ---- the origin of a connection ---- */

struct flow_ends {
	struct sockaddr_in *from, *to;
	bool read;
};

static void on_origin(void *arg, const struct nlmsghdr *h)
{
	struct flow_ends *f = arg;
	f->read |= read_tuple(h, IPPROTO_TCP, CTA_TUPLE_ORIG, f->from, f->to);
}

static void put_reply_tuple(struct nl_msg *m, const struct flow_ends *f)
{
	const uint8_t tcp = IPPROTO_TCP;
	struct nlattr *tuple = nl_nest(m, CTA_TUPLE_REPLY), *part = nl_nest(m, CTA_TUPLE_IP);
	nl_put_u32(m, CTA_IP_V4_SRC, f->to->sin_addr.s_addr);
	nl_put_u32(m, CTA_IP_V4_DST, f->from->sin_addr.s_addr);
	nl_nest_end(m, part);
	part = nl_nest(m, CTA_TUPLE_PROTO);
	(void)nl_put(m, CTA_PROTO_NUM, &tcp, sizeof(tcp));
	(void)nl_put(m, CTA_PROTO_SRC_PORT, &f->to->sin_port, sizeof(in_port_t));
	(void)nl_put(m, CTA_PROTO_DST_PORT, &f->from->sin_port, sizeof(in_port_t));
	nl_nest_end(m, part);
	nl_nest_end(m, tuple);
}

int rules_flow_origin(struct sock_addr *client, struct sock_addr *server, struct err *e)
{
	assert(client->sa.sa_family == AF_INET && server->sa.sa_family == AF_INET);
	struct flow_ends f = { .from = &client->in, .to = &server->in };
	NL_MSG(m, 64 + TUPLE_MAX);
	begin(&m, TYPE(IPCTNL_MSG_CT_GET), NLM_F_ACK);
	put_reply_tuple(&m, &f);
	int rc = nl_dump(NETLINK_NETFILTER, &m, on_origin, &f);
	if (rc == -ENOENT || (rc == 0 && f.read))        /* without an entry there is no NAT */
		return 0;
	errno = rc == 0 ? EPROTO : -rc;
	return err_sys(e, "look up a connection in the conntrack table");
}

/* ---- diverted connections ---- */

struct diverted_search {
	void (*fn)(void *arg, const struct rules_diverted *flow);
	void *arg;
};

static void on_diverted(void *arg, const struct nlmsghdr *h)
{
	const struct diverted_search *s = arg;
	struct rules_diverted flow;
	if (read_flow(h, IPPROTO_TCP, &flow) &&
	    (memcmp(&flow.asked, &flow.server, sizeof(flow.server)) != 0 || flow.client.sin_addr.s_addr != flow.seen.sin_addr.s_addr))
		s->fn(s->arg, &flow);
}

void rules_each_diverted(void (*fn)(void *arg, const struct rules_diverted *flow), void *arg)
{
	NL_MSG(ask, 64);
	begin(&ask, TYPE(IPCTNL_MSG_CT_GET), NLM_F_DUMP);
	(void)nl_dump(NETLINK_NETFILTER, &ask, on_diverted, &(struct diverted_search){ fn, arg });
}
