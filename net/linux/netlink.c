/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Links, addresses and routes by rtnetlink (rtnetlink(7)), and named network namespaces. Each call opens a socket, sends one
 * request and waits for the kernel's acknowledgement, which is immediate.
 */
#include "net/linux/netlink.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <linux/if_link.h>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <linux/veth.h>
#include <net/if.h>
#include <sched.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/socket.h>

#include "net/linux/nl_msg.h"

#define REQUEST_BYTES 1024
#define TEXT_BYTES 160

/* ---- Requests ---- */

/* Send the request. The errno `fine` means "already done" and counts as success. */
static int nl_do(struct nl_msg *r, int fine, const char *what, struct err *e)
{
	r->head->nlmsg_flags |= NLM_F_ACK;
	int rc = nl_ask(NETLINK_ROUTE, r);
	if (rc == 0 || (fine && rc == -fine))
		return 0;
	errno = -rc;
	if (rc == -EPERM)
		return err_set(e, E_DENIED, "%s: not permitted; run as root (CAP_NET_ADMIN)", what);
	if (rc == -EOPNOTSUPP)
		return err_set(e, E_UNSUPPORTED, "%s: not supported by this kernel", what);
	if (rc == -ENODEV)
		return err_set(e, E_NOTFOUND, "%s: no such interface", what);
	return err_sys(e, "%s", what);
}

static int nl_index(const char *name, int *out, struct err *e)
{
	unsigned index = if_nametoindex(name);
	if (index == 0)
		return err_set(e, E_NOTFOUND, "there is no network interface '%s'", name);
	*out = (int)index;
	return 0;
}

static size_t ip_size(uint8_t family) { return family == AF_INET6 ? 16 : 4; }

static int nl_check_name(const char *name, struct err *e)
{
	size_t len = strlen(name);
	if (len == 0 || len >= IFNAMSIZ)
		return err_set(e, E_INVALID, "interface name '%s' must have 1 to %d characters", name, IFNAMSIZ - 1);
	return 0;
}

/* ---- Links ---- */

/* Begin a request that changes an interface. Returns NULL with E_NOTFOUND. */
static struct ifinfomsg *nl_link_begin(struct nl_msg *r, uint16_t type, const char *name, struct err *e)
{
	struct ifinfomsg *link = nl_begin(r, type, 0, sizeof *link);
	return nl_index(name, &link->ifi_index, e) == 0 ? link : NULL;
}

static int set_up(const char *name, bool up, struct err *e)
{
	NL_MSG(r, REQUEST_BYTES);
	char what[TEXT_BYTES];
	struct ifinfomsg *link = nl_link_begin(&r, RTM_NEWLINK, name, e);
	if (!link)
		return e->code;
	link->ifi_change = IFF_UP;
	link->ifi_flags = up ? IFF_UP : 0;
	(void)snprintf(what, sizeof what, "bring interface '%s' %s", name, up ? "up" : "down");
	return nl_do(&r, 0, what, e);
}

int nl_link_up(const char *name, struct err *e) { return set_up(name, true, e); }
int nl_link_down(const char *name, struct err *e) { return set_up(name, false, e); }

static int nl_link_new(const char *name, const char *kind, int fine, struct err *e)
{
	NL_MSG(r, REQUEST_BYTES);
	char what[TEXT_BYTES];
	int rc = nl_check_name(name, e);
	if (rc != 0)
		return rc;
	(void)nl_begin(&r, RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, sizeof(struct ifinfomsg));
	nl_put_text(&r, IFLA_IFNAME, name);
	struct nlattr *info = nl_nest(&r, IFLA_LINKINFO);
	nl_put_text(&r, IFLA_INFO_KIND, kind);
	nl_nest_end(&r, info);
	(void)snprintf(what, sizeof what, "create %s interface '%s'", kind, name);
	return nl_do(&r, fine, what, e);
}

int nl_bridge_add(const char *name, struct err *e) { return nl_link_new(name, "bridge", EEXIST, e); }
int nl_dummy_add(const char *name, struct err *e) { return nl_link_new(name, "dummy", EEXIST, e); }
int nl_wireguard_add(const char *name, struct err *e) { return nl_link_new(name, "wireguard", EEXIST, e); }

/*
 * Begin a request that creates or changes an interface, and return the nest for its kind-specific
 * attributes. The caller ends that nest and then *out_info.
 */
static struct nlattr *nl_kind_begin(struct nl_msg *r, uint16_t flags, const char *name, const char *kind, struct nlattr **out_info)
{
	(void)nl_begin(r, RTM_NEWLINK, flags, sizeof(struct ifinfomsg));
	nl_put_text(r, IFLA_IFNAME, name);
	*out_info = nl_nest(r, IFLA_LINKINFO);
	nl_put_text(r, IFLA_INFO_KIND, kind);
	return nl_nest(r, IFLA_INFO_DATA);
}

int nl_veth_add(const char *name, const char *peer, int peer_netns_fd, const char *peer_final_name, struct err *e)
{
	return nl_veth_add_mac(name, NULL, peer_final_name ? peer_final_name : peer, peer_netns_fd, e);
}

int nl_veth_add_mac(const char *name, const uint8_t *mac, const char *peer_name, int peer_netns_fd, struct err *e)
{
	NL_MSG(r, REQUEST_BYTES);
	char what[TEXT_BYTES];
	int rc = nl_check_name(name, e);
	if (rc == 0)
		rc = nl_check_name(peer_name, e);
	if (rc != 0)
		return rc;
	/* Create the peer in its namespace under its final name, to avoid a move and a rename. */
	struct nlattr *info, *data = nl_kind_begin(&r, NLM_F_CREATE | NLM_F_EXCL, name, "veth", &info);
	struct nlattr *other = nl_put(&r, VETH_INFO_PEER, &(struct ifinfomsg){ 0 }, sizeof(struct ifinfomsg));
	nl_put_text(&r, IFLA_IFNAME, peer_name);
	if (peer_netns_fd >= 0)
		nl_put_u32(&r, IFLA_NET_NS_FD, (uint32_t)peer_netns_fd);
	nl_nest_end(&r, other);
	nl_nest_end(&r, data);
	nl_nest_end(&r, info);
	if (mac)
		(void)nl_put(&r, IFLA_ADDRESS, mac, 6);
	(void)snprintf(what, sizeof what, "create veth pair '%s' and '%s'", name, peer_name);
	return nl_do(&r, 0, what, e);
}

/* The request includes the MAC address: udev may replace a random one, even after it was changed. */
static int nl_vxlan(const char *name, uint32_t id, uint16_t port, uint32_t own_ip4, const uint8_t mac[6], struct err *e)
{
	NL_MSG(r, REQUEST_BYTES);
	char what[TEXT_BYTES];
	const uint16_t port_be = htons(port);
	int rc = nl_check_name(name, e);
	if (rc != 0)
		return rc;
	struct nlattr *info, *data = nl_kind_begin(&r, NLM_F_CREATE | NLM_F_EXCL, name, "vxlan", &info);
	nl_put_u32(&r, IFLA_VXLAN_ID, id);
	nl_put_u32(&r, IFLA_VXLAN_LOCAL, htonl(own_ip4));
	(void)nl_put(&r, IFLA_VXLAN_PORT, &port_be, sizeof(port_be));
	(void)nl_put(&r, IFLA_VXLAN_LEARNING, &(uint8_t){ 0 }, 1);
	nl_nest_end(&r, data);
	nl_nest_end(&r, info);
	(void)nl_put(&r, IFLA_ADDRESS, mac, 6);
	(void)snprintf(what, sizeof what, "create VXLAN interface '%s'", name);
	return nl_do(&r, EEXIST, what, e);
}

static bool has_mac(const char *name, const uint8_t mac[6])
{
	struct ifreq r = { .ifr_mtu = 0 };
	AUTO_FD int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	(void)str_put(r.ifr_name, sizeof r.ifr_name, str_of(name));
	return ioctl(fd, SIOCGIFHWADDR, &r) == 0 && memcmp(r.ifr_hwaddr.sa_data, mac, 6) == 0;
}

/* An existing interface may have outdated addresses. Setting even the same MAC address flushes its neighbours. */
int nl_vxlan_add(const char *name, uint32_t id, uint16_t port, uint32_t own_ip4, const uint8_t mac[6], struct err *e)
{
	NL_MSG(r, REQUEST_BYTES);
	char what[TEXT_BYTES];
	struct nlattr *info, *data;
	int rc = nl_vxlan(name, id, port, own_ip4, mac, e);
	if (rc == 0 && !has_mac(name, mac))
		rc = nl_link_mac(name, mac, e);
	if (rc != 0)
		return rc;
	data = nl_kind_begin(&r, 0, name, "vxlan", &info);
	nl_put_u32(&r, IFLA_VXLAN_ID, id);
	nl_put_u32(&r, IFLA_VXLAN_LOCAL, htonl(own_ip4));
	nl_nest_end(&r, data);
	nl_nest_end(&r, info);
	(void)snprintf(what, sizeof what, "set the local address of VXLAN interface '%s'", name);
	return nl_do(&r, 0, what, e);
}

/*
 * Add or delete a neighbour entry: IP to MAC address for AF_INET and AF_INET6, MAC address to
 * remote host for AF_BRIDGE.
 */
static int nl_neighbour(const char *name, bool add, uint8_t family, const void *ip, const uint8_t mac[6], struct err *e)
{
	NL_MSG(r, REQUEST_BYTES);
	struct ndmsg *n = nl_begin(&r, add ? RTM_NEWNEIGH : RTM_DELNEIGH, add ? NLM_F_CREATE | NLM_F_REPLACE : 0, sizeof *n);
	int rc = nl_index(name, &n->ndm_ifindex, e);
	if (rc != 0)
		return rc;
	n->ndm_family = family;
	n->ndm_state = NUD_PERMANENT;
	n->ndm_flags = family == AF_BRIDGE ? NTF_SELF : 0;
	(void)nl_put(&r, NDA_DST, ip, ip_size(family));
	(void)nl_put(&r, NDA_LLADDR, mac, 6);
	return nl_do(&r, add ? 0 : ENOENT, "update a neighbour entry", e);
}

int nl_neighbour_add(const char *name, uint32_t ip4, const uint8_t mac[6], struct err *e)
{
	return nl_neighbour(name, true, AF_INET, &(uint32_t){ htonl(ip4) }, mac, e);
}

int nl_tunnel_peer(const char *name, bool add, uint32_t inside_ip4, const uint8_t mac[6], uint32_t ip4, struct err *e)
{
	const uint32_t inside = htonl(inside_ip4), machine = htonl(ip4);
	int rc = nl_neighbour(name, add, AF_INET, &inside, mac, e);
	return rc == 0 ? nl_neighbour(name, add, AF_BRIDGE, &machine, mac, e) : rc;
}

int nl_tunnel_peer6(const char *name, bool add, const uint8_t inside_ip6[16], const uint8_t mac[6], struct err *e)
{
	return nl_neighbour(name, add, AF_INET6, inside_ip6, mac, e);
}

int nl_link_master(const char *name, const char *bridge, struct err *e)
{
	NL_MSG(r, REQUEST_BYTES);
	char what[TEXT_BYTES];
	int bridge_index = 0;
	struct ifinfomsg *link = nl_begin(&r, RTM_NEWLINK, 0, sizeof *link);
	int rc = nl_index(name, &link->ifi_index, e);
	if (rc == 0)
		rc = nl_index(bridge, &bridge_index, e);
	if (rc != 0)
		return rc;
	nl_put_u32(&r, IFLA_MASTER, (uint32_t)bridge_index);
	(void)snprintf(what, sizeof what, "add interface '%s' to bridge '%s'", name, bridge);
	return nl_do(&r, 0, what, e);
}

int nl_link_mac(const char *name, const uint8_t mac[6], struct err *e)
{
	NL_MSG(r, REQUEST_BYTES);
	char what[TEXT_BYTES];
	if (!nl_link_begin(&r, RTM_NEWLINK, name, e))
		return e->code;
	(void)nl_put(&r, IFLA_ADDRESS, mac, 6);
	(void)snprintf(what, sizeof what, "set the MAC address of interface '%s'", name);
	return nl_do(&r, 0, what, e);
}

int nl_link_mtu(const char *name, uint32_t mtu, struct err *e)
{
	NL_MSG(r, REQUEST_BYTES);
	char what[TEXT_BYTES];
	if (!nl_link_begin(&r, RTM_NEWLINK, name, e))
		return e->code;
	nl_put_u32(&r, IFLA_MTU, mtu);
	(void)snprintf(what, sizeof what, "set the MTU of interface '%s' to %u", name, mtu);
	return nl_do(&r, 0, what, e);
}

int nl_link_hairpin(const char *name, struct err *e)
{
	NL_MSG(r, REQUEST_BYTES);
	char what[TEXT_BYTES];
	struct ifinfomsg *link = nl_link_begin(&r, RTM_SETLINK, name, e);
	if (!link)
		return e->code;
	link->ifi_family = AF_BRIDGE;
	struct nlattr *port = nl_nest(&r, IFLA_PROTINFO | NLA_F_NESTED);
	(void)nl_put(&r, IFLA_BRPORT_MODE, &(uint8_t){ 1 }, 1);
	nl_nest_end(&r, port);
	(void)snprintf(what, sizeof what, "enable hairpin mode on interface '%s'", name);
	return nl_do(&r, 0, what, e);
}

void nl_link_ignore_routers(const char *name)
{
	AUTO_FREE char *path = xasprintf("/proc/sys/net/ipv6/conf/%s/accept_ra", name);
	AUTO_FD int fd = open(path, O_WRONLY | O_CLOEXEC);
	(void)!write(fd, "0", 1);
}

int nl_link_del(const char *name, struct err *e)
{
	NL_MSG(r, REQUEST_BYTES);
	char what[TEXT_BYTES];
	struct ifinfomsg *link = nl_begin(&r, RTM_DELLINK, 0, sizeof *link);
	link->ifi_index = (int)if_nametoindex(name);
	if (link->ifi_index == 0)
		return 0;
	(void)snprintf(what, sizeof what, "delete interface '%s'", name);
	return nl_do(&r, ENODEV, what, e);
}

/* ---- Addresses ---- */

/* Here and below, `ip` is in network byte order. */
static void ip_text(uint8_t family, const void *ip, int prefix, char out[TEXT_BYTES])
{
	char text[INET6_ADDRSTRLEN];
	(void)snprintf(out, TEXT_BYTES, "%s/%d", inet_ntop(family, ip, text, sizeof text), prefix);
}

static int nl_addr(uint16_t type, uint16_t flags, const char *name, uint8_t family, const void *ip, int prefix, int fine, struct err *e)
{
	NL_MSG(r, REQUEST_BYTES);
	char text[TEXT_BYTES], what[TEXT_BYTES * 2];
	int index = 0;
	assert(prefix >= 0 && (size_t)prefix <= 8 * ip_size(family));
	int rc = nl_index(name, &index, e);
	if (rc != 0)
		return rc;
	struct ifaddrmsg *addr = nl_begin(&r, type, flags, sizeof *addr);
	addr->ifa_family = family;
	addr->ifa_prefixlen = (uint8_t)prefix;
	addr->ifa_index = (uint32_t)index;
	/* usable at once; it is known to be unique */
	addr->ifa_flags = family == AF_INET6 ? IFA_F_NODAD : 0;
	(void)nl_put(&r, IFA_LOCAL, ip, ip_size(family));
	(void)nl_put(&r, IFA_ADDRESS, ip, ip_size(family));
	if (strchr(name, ':'))               /* an alias: only IPv4 addresses with this label match */
		nl_put_text(&r, IFA_LABEL, name);
	ip_text(family, ip, prefix, text);
	(void)snprintf(what, sizeof what,
		       type == RTM_NEWADDR ? "add address %s to interface '%s'"
					   : "remove address %s from interface '%s'",
		       text, name);
	return nl_do(&r, fine, what, e);
}

int nl_addr_add(const char *name, uint32_t ip4, int prefix, struct err *e)
{
	return nl_addr(RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL, name, AF_INET, &(uint32_t){ htonl(ip4) }, prefix, EEXIST, e);
}

int nl_addr6_add(const char *name, const uint8_t ip6[16], int prefix, struct err *e)
{
	return nl_addr(RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL, name, AF_INET6, ip6, prefix, EEXIST, e);
}

int nl_addr_del(const char *name, uint32_t ip4, int prefix, struct err *e)
{
	return nl_addr(RTM_DELADDR, 0, name, AF_INET, &(uint32_t){ htonl(ip4) }, prefix, EADDRNOTAVAIL, e);
}

int nl_addr6_del(const char *name, const uint8_t ip6[16], int prefix, struct err *e)
{
	return nl_addr(RTM_DELADDR, 0, name, AF_INET6, ip6, prefix, EADDRNOTAVAIL, e);
}

int nl_addr_del_within(const char *name, uint32_t net4, int prefix, struct err *e)
{
	struct ifaddrs *all = NULL;
	uint32_t mask = prefix == 0 ? 0 : ~0u << (32 - prefix);
	int rc = 0;
	if (getifaddrs(&all) != 0)
		return err_sys(e, "list the addresses of this machine");
	for (const struct ifaddrs *a = all; a && rc == 0; a = a->ifa_next) {
		const struct sockaddr_in *in = (const struct sockaddr_in *)a->ifa_addr, *own = (const struct sockaddr_in *)a->ifa_netmask;
		if (!in || !own || in->sin_family != AF_INET || strcmp(a->ifa_name, name) != 0)
			continue;
		uint32_t ip4 = ntohl(in->sin_addr.s_addr);
		if ((ip4 & mask) == (net4 & mask))
			rc = nl_addr_del(name, ip4, __builtin_popcount(own->sin_addr.s_addr), e);
	}
	freeifaddrs(all);
	return rc;
}

int nl_addr_set(const char *name, uint32_t ip4, int prefix, struct err *e)
{
	char holder[IFNAMSIZ];
	uint32_t mtu;
	bool is_new = nl_link_of_addr(ip4, holder, &mtu, e) != 0;
	int rc = is_new ? nl_addr_del_within(name, ip4, prefix, e) : 0;
	return rc == 0 ? nl_addr_add(name, ip4, prefix, e) : rc;
}

int nl_link_of_addr(uint32_t ip4, char out_name[16], uint32_t *out_mtu, struct err *e)
{
	struct ifaddrs *all = NULL;
	struct ifreq r = { .ifr_mtu = 0 };
	AUTO_FD int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0 || getifaddrs(&all) != 0)
		return err_sys(e, "list the addresses of this machine");
	for (const struct ifaddrs *a = all; a && !r.ifr_name[0]; a = a->ifa_next)
		if (a->ifa_addr && a->ifa_addr->sa_family == AF_INET && ((const struct sockaddr_in *)a->ifa_addr)->sin_addr.s_addr == htonl(ip4))
			(void)str_put(r.ifr_name, sizeof r.ifr_name, str_of(a->ifa_name));
	freeifaddrs(all);
	if (!r.ifr_name[0])
		return err_set(e, E_NOTFOUND, "no interface has that address");
	if (ioctl(fd, SIOCGIFMTU, &r) != 0)
		return err_sys(e, "read the MTU of interface '%s'", r.ifr_name);
	(void)str_put(out_name, IFNAMSIZ, str_of(r.ifr_name));
	*out_mtu = (uint32_t)r.ifr_mtu;
	return 0;
}

/* ---- Routes ---- */

struct target { uint8_t family; const void *ip; int prefix; };

static void nl_route_begin(struct nl_msg *r, uint16_t type, uint16_t flags, const struct target *to, uint8_t route_type, uint8_t scope)
{
	assert(to->prefix >= 0 && (size_t)to->prefix <= 8 * ip_size(to->family));
	struct rtmsg *route = nl_begin(r, type, flags, sizeof *route);
	route->rtm_family = to->family;
	route->rtm_dst_len = (uint8_t)to->prefix;
	route->rtm_table = RT_TABLE_MAIN;
	route->rtm_protocol = RTPROT_STATIC;
	route->rtm_type = route_type;
	route->rtm_scope = scope;
	if (to->prefix > 0)
		(void)nl_put(r, RTA_DST, to->ip, ip_size(to->family));
}

/*
 * Finish and send a route request. dev: the output interface, or NULL for any. done: the action for
 * error messages, such as "add a route". fine: an errno that counts as success.
 */
static int nl_route_end(struct nl_msg *r, const char *done, const struct target *to, const char *dev, int fine, struct err *e)
{
	char text[TEXT_BYTES], what[TEXT_BYTES * 2];
	int index = 0;
	if (dev && nl_index(dev, &index, e) != 0)
		return e->code;
	if (dev)
		nl_put_u32(r, RTA_OIF, (uint32_t)index);
	ip_text(to->family, to->ip, to->prefix, text);
	(void)snprintf(what, sizeof what, "%s to %s", done, text);
	return nl_do(r, fine, what, e);
}

int nl_route_add(uint32_t ip4, int prefix, uint32_t gateway, const char *dev, struct err *e)
{
	return nl_route_add_with(ip4, prefix, gateway, dev, (struct nl_route_options){ 0 }, e);
}

int nl_route_add_with(uint32_t ip4, int prefix, uint32_t gateway, const char *dev, struct nl_route_options o, struct err *e)
{
	NL_MSG(r, REQUEST_BYTES);
	const struct target to = { AF_INET, &(uint32_t){ htonl(ip4) }, prefix };
	nl_route_begin(&r, RTM_NEWROUTE, NLM_F_CREATE | NLM_F_REPLACE, &to, RTN_UNICAST, gateway ? RT_SCOPE_UNIVERSE : RT_SCOPE_LINK);
	if (gateway)
		nl_put_u32(&r, RTA_GATEWAY, htonl(gateway));
	if (o.source4)
		nl_put_u32(&r, RTA_PREFSRC, htonl(o.source4));
	if (o.mtu) {
		struct nlattr *metrics = nl_nest(&r, RTA_METRICS);
		nl_put_u32(&r, RTAX_MTU, o.mtu);
		nl_nest_end(&r, metrics);
	}
	return nl_route_end(&r, "add a route", &to, dev, EEXIST, e);
}

int nl_route_del(uint32_t ip4, int prefix, const char *dev, struct err *e)
{
	NL_MSG(r, REQUEST_BYTES);
	const struct target to = { AF_INET, &(uint32_t){ htonl(ip4) }, prefix };
	nl_route_begin(&r, RTM_DELROUTE, 0, &to, RTN_UNICAST, RT_SCOPE_NOWHERE);
	return nl_route_end(&r, "delete the route", &to, dev, ESRCH, e);
}

struct route_reading {
	uint32_t index;
	void (*fn)(void *arg, uint32_t ip4, int prefix, uint32_t gateway);
	void *arg;
};

/* Returns 0 if the route has no such attribute. */
static uint32_t route_word(const struct nlmsghdr *h, uint16_t type)
{
	struct str value = nl_find(RTM_RTA(NLMSG_DATA(h)), RTM_PAYLOAD(h), type);
	uint32_t word = 0;
	if (value.len == sizeof word)
		memcpy(&word, value.p, sizeof word);
	return word;
}

static void on_route(void *arg, const struct nlmsghdr *h)
{
	const struct route_reading *r = arg;
	const struct rtmsg *route = NLMSG_DATA(h);
	if (route->rtm_table == RT_TABLE_MAIN && route->rtm_protocol == RTPROT_STATIC && route_word(h, RTA_OIF) == r->index)
		r->fn(r->arg, ntohl(route_word(h, RTA_DST)), route->rtm_dst_len, ntohl(route_word(h, RTA_GATEWAY)));
}

bool nl_routes(const char *dev, void (*fn)(void *arg, uint32_t ip4, int prefix, uint32_t gateway), void *arg)
{
	NL_MSG(m, REQUEST_BYTES);
	struct route_reading r = { if_nametoindex(dev), fn, arg };
	struct rtmsg *route = nl_begin(&m, RTM_GETROUTE, NLM_F_DUMP, sizeof *route);
	route->rtm_family = AF_INET;
	return r.index != 0 && nl_dump(NETLINK_ROUTE, &m, on_route, &r) == 0;
}

int nl_route6_add(const uint8_t ip6[16], int prefix, const uint8_t gateway[16], const char *dev, struct err *e)
{
	NL_MSG(r, REQUEST_BYTES);
	const struct target to = { AF_INET6, ip6, prefix };
	nl_route_begin(&r, RTM_NEWROUTE, NLM_F_CREATE | NLM_F_REPLACE, &to, RTN_UNICAST, RT_SCOPE_UNIVERSE);
	if (gateway)
		(void)nl_put(&r, RTA_GATEWAY, gateway, 16);
	return nl_route_end(&r, "add a route", &to, dev, EEXIST, e);
}

int nl_route6_del(const uint8_t ip6[16], int prefix, const char *dev, struct err *e)
{
	NL_MSG(r, REQUEST_BYTES);
	const struct target to = { AF_INET6, ip6, prefix };
	nl_route_begin(&r, RTM_DELROUTE, 0, &to, RTN_UNICAST, RT_SCOPE_UNIVERSE);
	return nl_route_end(&r, "delete the route", &to, dev, ESRCH, e);
}

int nl_route_unreachable(uint32_t ip4, int prefix, bool add, struct err *e)
{
	NL_MSG(r, REQUEST_BYTES);
	const struct target to = { AF_INET, &(uint32_t){ htonl(ip4) }, prefix };
	nl_route_begin(&r, add ? RTM_NEWROUTE : RTM_DELROUTE, add ? NLM_F_CREATE | NLM_F_EXCL : 0, &to, RTN_UNREACHABLE, RT_SCOPE_UNIVERSE);
	return nl_route_end(&r, add ? "add the unreachable route" : "delete the unreachable route", &to, NULL, add ? EEXIST : ESRCH, e);
}

/* ---- Namespaces ---- */

int netns_enter(const char *path, int *out_home, struct err *e)
{
	AUTO_FD int home = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	if (home == -1 || fd == -1)
		return err_sys(e, "open network namespace '%s'", path);
	if (setns(fd, CLONE_NEWNET) == -1)
		return err_sys(e, "enter network namespace '%s'", path);
	*out_home = MOVE_FD(home);
	return 0;
}

void netns_leave(int home)
{
	int rc = setns(home, CLONE_NEWNET);
	assert(rc == 0);                 /* the fd is open and we still have the capability */
	(void)close(home);
}

static int netns_make_and_pin(const char *path, struct err *e)
{
	AUTO_FD int home = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
	if (home == -1)
		return err_sys(e, "open the current network namespace");
	if (unshare(CLONE_NEWNET) == -1) {
		if (errno == EPERM)
			return err_set(e, E_DENIED,
				       "create a network namespace: not permitted; run as root "
				       "(CAP_SYS_ADMIN)");
		return err_sys(e, "create a network namespace");
	}
	int rc = mount("/proc/thread-self/ns/net", path, NULL, MS_BIND, NULL) == -1 ? err_sys(e, "pin a network namespace at '%s'", path) : 0;
	if (rc == 0)
		rc = nl_link_up("lo", e);
	netns_leave(MOVE_FD(home));
	return rc;
}

int netns_create(const char *path, struct err *e)
{
	int fd = open(path, O_RDONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0444);
	if (fd == -1 && errno == EEXIST)
		return err_set(e, E_CONFLICT, "network namespace '%s' exists already; delete it first", path);
	if (fd == -1)
		return err_sys(e, "create mount point '%s' for a network namespace", path);
	(void)close(fd);
	int rc = netns_make_and_pin(path, e);
	if (rc != 0) {
		(void)umount2(path, MNT_DETACH);         /* it may not be mounted yet */
		(void)unlink(path);
	}
	return rc;
}

int netns_delete(const char *path, struct err *e)
{
	if (umount2(path, MNT_DETACH) == -1 && errno != EINVAL && errno != ENOENT)
		return err_sys(e, "unmount network namespace '%s'", path);
	if (unlink(path) == -1 && errno != ENOENT)
		return err_sys(e, "remove '%s'", path);
	return 0;
}

int netns_run(const char *path, int (*fn)(void *arg, struct err *e), void *arg, struct err *e)
{
	int home = -1;
	int rc = netns_enter(path, &home, e);
	if (rc != 0)
		return rc;
	rc = fn(arg, e);
	netns_leave(home);
	return rc;
}
