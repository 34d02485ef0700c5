/* SPDX-License-Identifier: Apache-2.0 */
#include "net/linux/way.h"

#include <ifaddrs.h>

static bool is_same_host(const struct sock_addr *a, const struct sockaddr *b)
{
	if (!b || a->sa.sa_family != b->sa_family)
		return false;
	if (b->sa_family == AF_INET)
		return a->in.sin_addr.s_addr == ((const struct sockaddr_in *)b)->sin_addr.s_addr;
	return IN6_ARE_ADDR_EQUAL(&a->in6.sin6_addr, &((const struct sockaddr_in6 *)b)->sin6_addr);
}

bool way_source(const struct sock_addr *to, struct sock_addr *out)
{
	AUTO_FD int fd = socket(to->sa.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	return fd >= 0 && connect(fd, &to->sa, to->len) == 0 && sock_local_addr(fd, out, NULL) == 0;
}

bool way_find(const struct sock_addr *to, struct way *out)
{
	struct ifaddrs *all;
	*out = (struct way){ 0 };
	if (!way_source(to, &out->source) || getifaddrs(&all) != 0)
		return false;
	for (const struct ifaddrs *i = all; i; i = i->ifa_next) {
		out->is_local |= is_same_host(to, i->ifa_addr);
		if (!out->link[0] && is_same_host(&out->source, i->ifa_addr)) {
			(void)str_put(out->link, sizeof(out->link), str_of(i->ifa_name));
			out->link_flags = i->ifa_flags;
		}
	}
	freeifaddrs(all);
	return true;
}
