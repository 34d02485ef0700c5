/* SPDX-License-Identifier: Apache-2.0 */
/*
 * PROXY protocol, versions 1 and 2 (haproxy.org, proxy-protocol.txt): an upstream balancer sends
 * the client's address before TLS or any other data. Pure.
 */
#include <arpa/inet.h>
#include <stdio.h>
#include <sys/socket.h>

#include "roles/edge/edge_int.h"

#define HEAD_MAX 536                     /* for version 2, including its extensions */
#define V2_FIXED 16

/* ---- reading ---- */

static bool parse_end(struct str family, struct str address, struct str port_text, struct edge_client *out)
{
	char ip[INET6_ADDRSTRLEN];
	uint64_t port;
	struct sock_addr a;
	if (!str_put(ip, sizeof(ip), address) || !str_u64(port_text, &port) || port > UINT16_MAX ||
	    sock_addr_parse(&a, ip, (uint16_t)port, NULL) != 0)
		return false;
	*out = edge_client_of(&a);
	return a.sa.sa_family == (str_eq(family, STR("TCP4")) ? AF_INET : str_eq(family, STR("TCP6")) ? AF_INET6 : AF_UNSPEC);
}

static int parse_v1(const uint8_t *bytes, size_t len, struct edge_client *from)
{
	struct str all = str_n((const char *)bytes, MIN(len, (size_t)EDGE_PROXY_LINE_MAX)), rest;
	ssize_t end = str_find(all, '\n');
	struct edge_client to;
	if (end < 0)
		return len < EDGE_PROXY_LINE_MAX ? 0 : -1;
	if (end == 0 || all.p[end - 1] != '\r')
		return -1;
	rest = str_head(all, (size_t)end - 1);
	(void)str_cut(&rest, ' ');
	struct str family = str_cut(&rest, ' '), client = str_cut(&rest, ' ');
	struct str server = str_cut(&rest, ' '), client_port = str_cut(&rest, ' ');
	if (str_eq(family, STR("UNKNOWN")))
		return (int)end + 1;                     /* keep the socket's peer address */
	if (!parse_end(family, client, client_port, from) || !parse_end(family, server, rest, &to))
		return -1;
	from->to = to.ip;
	from->to_port = to.port;
	return (int)end + 1;
}

static uint16_t port_at(const uint8_t *p) { return (uint16_t)(p[0] << 8 | p[1]); }

static int parse_v2(const uint8_t *bytes, size_t len, struct edge_client *from)
{
	if (len < V2_FIXED)
		return 0;
	size_t more = (size_t)bytes[14] << 8 | bytes[15];
	if (bytes[12] >> 4 != 2 || V2_FIXED + more > HEAD_MAX)
		return -1;
	if (len < V2_FIXED + more)
		return 0;
	if (bytes[12] == 0x21 && bytes[13] == 0x11 && more >= 12) {      /* PROXY, TCP over IPv4 */
		uint32_t ip4;
		memcpy(&ip4, bytes + V2_FIXED, 4);
		*from = edge_client_new(ntohl(ip4), port_at(bytes + V2_FIXED + 8));
		from->to = from->ip;
		memcpy(&from->to.s6_addr[12], bytes + V2_FIXED + 4, 4);
		from->to_port = port_at(bytes + V2_FIXED + 10);
	} else if (bytes[12] == 0x21 && bytes[13] == 0x21 && more >= 36) {     /* over IPv6 */
		memcpy(&from->ip, bytes + V2_FIXED, 16);
		from->port = port_at(bytes + V2_FIXED + 32);
		memcpy(&from->to, bytes + V2_FIXED + 16, 16);
		from->to_port = port_at(bytes + V2_FIXED + 34);
	}
	return (int)(V2_FIXED + more);
}

int edge_proxy_parse(const uint8_t *bytes, size_t len, struct edge_client *from)
{
	static const uint8_t v1[] = "PROXY ", v2[] = "\r\n\r\n\0\r\nQUIT\n";
	if (memcmp(bytes, v1, MIN(len, sizeof(v1) - 1)) == 0)
		return parse_v1(bytes, len, from);
	if (memcmp(bytes, v2, MIN(len, sizeof(v2) - 1)) == 0)
		return parse_v2(bytes, len, from);
	return -1;
}

/* ---- writing ---- */

size_t edge_proxy_line(char out[EDGE_PROXY_LINE_MAX], const struct edge_client *from)
{
	char client[INET6_ADDRSTRLEN], own[INET6_ADDRSTRLEN];
	const struct in6_addr ip = edge_client_address(from);
	/* A line has one family: next to an IPv6 address, an IPv4 address stays mapped. */
	const bool four = IN6_IS_ADDR_V4MAPPED(&ip) && IN6_IS_ADDR_V4MAPPED(&from->to);
	const size_t skip = four ? 12 : 0;
	(void)inet_ntop(four ? AF_INET : AF_INET6, ip.s6_addr + skip, client, sizeof(client));
	(void)inet_ntop(four ? AF_INET : AF_INET6, from->to.s6_addr + skip, own, sizeof(own));
	int n = snprintf(out, EDGE_PROXY_LINE_MAX, "PROXY TCP%d %s %s %u %u\r\n", four ? 4 : 6, client, own, from->port, from->to_port);
	return (size_t)MIN(n, EDGE_PROXY_LINE_MAX - 1);
}
