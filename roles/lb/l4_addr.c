/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/lb/l4_addr.h"

#include <arpa/inet.h>

struct l4_addr l4_addr_of(const struct vip_backend *b, bool six)
{
	struct l4_addr a = { .ip = { 0, 0, htonl(0xffff), htonl(b->ip4) }, .port = htons(b->port) };
	if (six && vip_backend_has_ip6(b))
		memcpy(a.ip, &b->ip6, sizeof(a.ip));
	return a;
}

struct sock_addr l4_addr_sock(const struct l4_addr *a)
{
	struct sock_addr s = { .len = sizeof(s.in6) };
	s.in6 = (struct sockaddr_in6){ .sin6_family = AF_INET6, .sin6_port = a->port };
	memcpy(&s.in6.sin6_addr, a->ip, sizeof(a->ip));
	if (!IN6_IS_ADDR_V4MAPPED(&s.in6.sin6_addr))
		return s;
	s.len = sizeof(s.in);
	s.in = (struct sockaddr_in){ .sin_family = AF_INET, .sin_port = a->port, .sin_addr.s_addr = a->ip[3] };
	return s;
}
