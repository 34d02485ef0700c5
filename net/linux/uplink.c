/* SPDX-License-Identifier: Apache-2.0 */
#include "net/linux/uplink.h"

#include <net/if.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "net/base/file.h"

char *uplink_name(void)
{
	AUTO_FREE char *routes = NULL;
	char name[IF_NAMESIZE], mask[9];
	if (file_read("/proc/net/route", &routes, NULL) != 0)
		return NULL;
	for (const char *line = routes; (line = strchr(line, '\n')); line++)
		if (sscanf(line, "%15s %*s %*s %*s %*s %*s %*s %8s", name, mask) == 2 &&
		    cstr_eq(mask, "00000000"))
			return xstrdup(name);
	return NULL;
}

uint32_t uplink_fit_mtu(uint32_t mtu)
{
	AUTO_FREE char *name = uplink_name();
	AUTO_FD int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct ifreq r = { .ifr_mtu = 0 };
	if (!name || fd < 0 || !str_put(r.ifr_name, sizeof(r.ifr_name), str_of(name)) ||
	    ioctl(fd, SIOCGIFMTU, &r) != 0)
		return mtu;
	return MIN(mtu, (uint32_t)r.ifr_mtu);
}
