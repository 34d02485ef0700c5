/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/machine/sole_address.h"

#include <arpa/inet.h>
#include <net/if.h>

#include "net/linux/netlink.h"
#include "net/linux/uplink.h"
#include "roles/node/machine/versions.h"

static bool is_installed_at(const char *role, const char *ip)
{
	char installed[INSTALLED_ADDRESS_MAX];
	return installed_address(role, installed) && cstr_eq(installed, ip);
}

bool sole_address_is(const char *ip)
{
	char link[IFNAMSIZ];
	uint32_t mtu;
	if (!is_installed_at("agent", ip) && !is_installed_at("master", ip))
		return false;
	if (nl_link_of_addr(ntohl(inet_addr(ip)), link, &mtu, &(struct err){ 0 }) != 0)
		return false;
	AUTO_FREE char *uplink = uplink_name();
	link[strcspn(link, ":")] = '\0'; /* an address may have a label such as "eth0:1" */
	return !uplink || cstr_eq(uplink, link);
}
