/* SPDX-License-Identifier: Apache-2.0 */
/* Client addresses, IPv4 or IPv6. Pure. */
#include <arpa/inet.h>

#include "roles/edge/edge_int.h"
#include "roles/node/access/strangers.h"
#include "roles/node/machine/private_ip.h"

struct edge_client edge_client_new(uint32_t ip4, uint16_t port)
{
	const uint32_t mapped[4] = { 0, 0, htonl(0xffff), htonl(ip4) };
	struct edge_client c = { .port = port };
	memcpy(&c.ip, mapped, sizeof(mapped));
	return c;
}

struct edge_client edge_client_of(const struct sock_addr *peer)
{
	if (peer->sa.sa_family == AF_INET6)
		return (struct edge_client){ .ip = peer->in6.sin6_addr, .port = ntohs(peer->in6.sin6_port) };
	return edge_client_new(sock_addr_ip4(peer), sock_addr_port(peer));
}

uint32_t edge_client_ip4(const struct edge_client *c)
{
	uint32_t ip4;
	memcpy(&ip4, &c->ip.s6_addr[12], sizeof(ip4));
	return IN6_IS_ADDR_V4MAPPED(&c->ip) ? ntohl(ip4) : 0;
}

uint32_t edge_client_id(const struct edge_client *c)
{
	return IN6_IS_ADDR_V4MAPPED(&c->ip) ? edge_client_ip4(c) : map_hash(&c->ip, 8);
}

struct in6_addr edge_client_address(const struct edge_client *c)
{
	return c->unknown ? edge_client_new(INADDR_ANY, 0).ip : c->ip;
}

void edge_client_text(const struct edge_client *c, char out[INET6_ADDRSTRLEN])
{
	const struct in6_addr ip = edge_client_address(c);
	bool mapped = IN6_IS_ADDR_V4MAPPED(&ip);
	(void)inet_ntop(mapped ? AF_INET : AF_INET6, mapped ? &ip.s6_addr[12] : (const void *)&ip, out, INET6_ADDRSTRLEN);
}

bool edge_client_allowed(const struct edge_client *c, const struct edge_rules *r)
{
	const struct in6_addr ip = edge_client_address(c);
	return edge_rules_allow(r, &ip);
}

/* DC/OS' overlay has public addresses: 9.0.0.0/8 for containers, and 44.128.0.0/16 for nodes. */
bool edge_is_stranger(const struct edge *e, const struct edge_client *c)
{
	const uint32_t ip4 = edge_client_ip4(c);
	char address[INET6_ADDRSTRLEN];
	if (!e->refuses_strangers || private_ip_is(ip4) || ip4 >> 24 == 9 || ip4 >> 16 == 0x2c80)
		return false;
	edge_client_text(c, address);
	return strangers_is_public(address) && !cstr_eq(address, getenv("HOST"));
}
