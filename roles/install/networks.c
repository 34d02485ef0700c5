/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/networks.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>

#include "net/base/file.h"
#include "roles/node/machine/private_ip.h"

enum { ROUTE_TARGET = 1, ROUTE_MASK = 7 }; /* columns of /proc/net/route */

bool networks_is_private(const char *address)
{
	return private_ip_is(ntohl(inet_addr(address)));
}

bool networks_is_local(struct in_addr ip4)
{
	struct sockaddr_in own = {.sin_family = AF_INET, .sin_addr = ip4};
	AUTO_FD int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	return fd >= 0 && bind(fd, (struct sockaddr *)&own, sizeof(own)) == 0;
}

static uint32_t ip4_of(const struct ifaddrs *i)
{
	const struct sockaddr_in *a = (const struct sockaddr_in *)i->ifa_addr;
	return a && a->sin_family == AF_INET ? ntohl(a->sin_addr.s_addr) : 0;
}

/* Some providers put a private address on the public interface, for their own use. */
static bool is_private_link(const struct ifaddrs *all, const struct ifaddrs *link)
{
	AUTO_FREE char *bridge = xasprintf("/sys/class/net/%s/bridge", link->ifa_name);
	for (const struct ifaddrs *i = all; i; i = i->ifa_next)
		if (cstr_eq(i->ifa_name, link->ifa_name) && ip4_of(i) != 0 &&
		    !private_ip_is(ip4_of(i)))
			return false;
	return (link->ifa_flags & IFF_RUNNING) &&
	       !(link->ifa_flags & (IFF_LOOPBACK | IFF_POINTOPOINT)) && access(bridge, F_OK) != 0;
}

bool networks_private_address(char out[INET_ADDRSTRLEN])
{
	struct ifaddrs *all;
	struct in_addr found = {0};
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
		if ((ip4 & mask) == target && private_ip_is(target) && private_ip_is(target | ~mask))
			widest = MIN(widest, mask);
	}
	if (widest == UINT32_MAX)
		return NULL;
	struct in_addr network = {htonl(ip4 & widest)};
	return xasprintf("%s/%d", inet_ntop(AF_INET, &network, text, sizeof(text)),
			 __builtin_popcount(widest));
}

int networks_check_name(const char *name, const char *public_ip, struct err *e)
{
	const struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
	struct addrinfo *all;
	char text[INET_ADDRSTRLEN] = "";
	bool here = false;
	int rc = getaddrinfo(name, NULL, &hints, &all);
	if (rc != 0)
		return err_set(e, E_INVALID,
			       "'%s' has no address (%s); give it an A record with this machine's "
			       "public address",
			       name, gai_strerror(rc));
	for (const struct addrinfo *i = all; i && !here; i = i->ai_next) {
		struct in_addr ip4 = ((const struct sockaddr_in *)i->ai_addr)->sin_addr;
		here = cstr_eq(inet_ntop(AF_INET, &ip4, text, sizeof(text)), public_ip) ||
		       networks_is_local(ip4);
	}
	freeaddrinfo(all);
	if (here)
		return 0;
	return err_set(e, E_INVALID,
		       "'%s' points to %s, which is not an address of this machine; correct its A "
		       "record, or give --public-ip %s if your provider forwards that address here",
		       name, text, text);
}
