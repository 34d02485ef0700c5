/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/networks.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <resolv.h>

#include "net/base/file.h"
#include "net/dns_wire.h"
#include "net/sock.h"
#include "roles/node/machine/private_ip.h"

enum { ROUTE_TARGET = 1, ROUTE_MASK = 7 }; /* columns of /proc/net/route */

bool networks_is_private(const char *address)
{
	return private_ip_is(ntohl(inet_addr(address)));
}

bool networks_is_local(struct in_addr ip4)
{
	struct sockaddr_in own = { .sin_family = AF_INET, .sin_addr = ip4 };
	AUTO_FD int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	return fd >= 0 && bind(fd, (struct sockaddr *)&own, sizeof(own)) == 0;
}

static uint32_t ip4_of(const struct ifaddrs *i)
{
	const struct sockaddr_in *a = (const struct sockaddr_in *)i->ifa_addr;
	return a && a->sin_family == AF_INET ? ntohl(a->sin_addr.s_addr) : 0;
}

/* An address may have a label such as "eth0:1". */
static struct str link_of(const struct ifaddrs *i)
{
	return str_n(i->ifa_name, strcspn(i->ifa_name, ":"));
}

/* Some providers put a private address on the public interface, for their own use. */
static bool is_private_link(const struct ifaddrs *all, const struct ifaddrs *link)
{
	AUTO_FREE char *bridge = xasprintf("/sys/class/net/%s/bridge", link->ifa_name);
	for (const struct ifaddrs *i = all; i; i = i->ifa_next)
		if (str_eq(link_of(i), link_of(link)) && ip4_of(i) != 0 &&
		    !private_ip_is(ip4_of(i)))
			return false;
	return (link->ifa_flags & IFF_RUNNING) && !cstr_starts(link->ifa_name, "m-") &&
	       !(link->ifa_flags & (IFF_LOOPBACK | IFF_POINTOPOINT)) && access(bridge, F_OK) != 0;
}

bool networks_private_address(char out[INET_ADDRSTRLEN])
{
	struct ifaddrs *all;
	struct in_addr found = { 0 };
	size_t count = 0;
	if (getifaddrs(&all) != 0)
		return false;
	for (const struct ifaddrs *i = all; i; i = i->ifa_next) {
		if (!private_ip_is(ip4_of(i)) || !is_private_link(all, i))
			continue;
		found.s_addr = htonl(ip4_of(i));
		count++;
	}
	freeifaddrs(all);
	return count == 1 && inet_ntop(AF_INET, &found, out, INET_ADDRSTRLEN);
}

static uint32_t route_column(struct str line, int number)
{
	for (int i = 0; i < number && line.p; i++)
		(void)str_cut(&line, '\t');
	return line.p ? ntohl((uint32_t)strtoul(line.p, NULL, 16)) : 0;
}

/* The widest private route counts, because clouds give an interface a /32 and a route to the rest. */
char *networks_around(const char *address)
{
	AUTO_FREE char *routes = NULL;
	uint32_t ip4 = ntohl(inet_addr(address)), widest = UINT32_MAX;
	char text[INET_ADDRSTRLEN];
	if (file_read("/proc/net/route", &routes, NULL) != 0)
		return NULL;
	for (struct str rest = str_of(routes); rest.p && rest.len > 0;) {
		struct str line = str_cut(&rest, '\n');
		uint32_t target = route_column(line, ROUTE_TARGET),
			 mask = route_column(line, ROUTE_MASK);
		if ((ip4 & mask) == target && private_ip_is(target) &&
		    private_ip_is(target | ~mask))
			widest = MIN(widest, mask);
	}
	if (widest == UINT32_MAX)
		return NULL;
	struct in_addr network = { htonl(ip4 & widest) };
	return xasprintf("%s/%d", inet_ntop(AF_INET, &network, text, sizeof(text)),
			 __builtin_popcount(widest));
}

/* /etc/hosts often gives a machine's own name a loopback address; then the name server counts. */
static bool look_past_loopback(const char *name, struct sock_addr *a)
{
	uint8_t answer[DNS_UDP_MIN], address[16];
	if (a->sa.sa_family == AF_INET6)
		return !IN6_IS_ADDR_LOOPBACK(&a->in6.sin6_addr);
	if (sock_addr_ip4(a) >> 24 != IN_LOOPBACKNET)
		return true;
	int len = res_query(name, ns_c_in, ns_t_a, answer, sizeof(answer));
	if (len <= 0 || !dns_address(answer, MIN((size_t)len, sizeof(answer)), DNS_A, address))
		return false;
	memcpy(&a->in.sin_addr, address, sizeof(a->in.sin_addr));
	return true;
}

/* out: one of the name's addresses; "" if it has none. */
static bool leads_here(const char *name, int family, const char *public_ip,
		       char out[SOCK_ADDR_TEXT])
{
	const struct addrinfo hints = { .ai_family = family, .ai_socktype = SOCK_STREAM };
	struct addrinfo *all;
	bool here = false;
	out[0] = '\0';
	if (getaddrinfo(name, NULL, &hints, &all) != 0)
		return false;
	for (const struct addrinfo *i = all; i && !here; i = i->ai_next) {
		AUTO_FD int fd = socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
		struct sock_addr a = { .len = i->ai_addrlen };
		memcpy(&a.storage, i->ai_addr, a.len);
		if (!look_past_loopback(name, &a))
			continue;
		sock_addr_host(&a, out);
		here = cstr_eq(out, public_ip) || bind(fd, &a.sa, a.len) == 0;
	}
	freeaddrinfo(all);
	return here;
}

int networks_check_name(const char *name, const char *public_ip, struct err *e)
{
	char ip[SOCK_ADDR_TEXT];
	bool here = leads_here(name, AF_INET, public_ip, ip);
	if (!ip[0])
		return err_set(e, E_INVALID,
			       "'%s' does not resolve; give it an A record with this machine's "
			       "public address",
			       name);
	if (!here)
		return err_set(e, E_INVALID,
			       "'%s' points to %s, which is not an address of this machine; "
			       "correct its A record, or give --public-ip %s if your provider "
			       "forwards that address here",
			       name, ip, ip);
	if (!leads_here(name, AF_INET6, NULL, ip) && ip[0])
		return err_set(e, E_INVALID,
			       "'%s' also points to %s, which is not an address of this machine; "
			       "correct or delete its AAAA record",
			       name, ip);
	return 0;
}
