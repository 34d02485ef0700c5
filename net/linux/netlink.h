/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Manages links, addresses, routes and namespaces with rtnetlink instead of ip(8). The calls block
 * briefly; used at startup and by `up`.
 */
#pragma once

#include "net/base/err.h"

int nl_link_up(const char *name, struct err *e);
int nl_link_down(const char *name, struct err *e);
/* succeeds if it exists */
int nl_bridge_add(const char *name, struct err *e);
int nl_veth_add(const char *name, const char *peer, int peer_netns_fd, const char *peer_final_name, struct err *e);
/* With the MAC address of `name`; NULL: a random one, which udev may replace at any time. */
int nl_veth_add_mac(const char *name, const uint8_t *mac, const char *peer_name, int peer_netns_fd, struct err *e);
int nl_dummy_add(const char *name, struct err *e);                                    /* E_UNSUPPORTED without kernel support */
int nl_wireguard_add(const char *name, struct err *e);                                /* likewise; wireguard.h configures it */
/*
 * Create a VXLAN interface without a default remote; nl_tunnel_peer adds the peers. Succeeds if the
 * interface exists.
 */
int nl_vxlan_add(const char *name, uint32_t id, uint16_t port, uint32_t own_ip4, const uint8_t mac[6], struct err *e);
/*
 * Map inside_ip4 to `mac`, and tunnel packets for `mac` to the host at ip4. Adding replaces an
 * existing entry; deleting a missing entry succeeds.
 */
int nl_tunnel_peer(const char *name, bool add, uint32_t inside_ip4, const uint8_t mac[6], uint32_t ip4, struct err *e);
/* Map an address to `mac` for good, in place of ARP. */
int nl_neighbour_add(const char *name, uint32_t ip4, const uint8_t mac[6], struct err *e);
/* Map an IPv6 address to `mac`. Call nl_tunnel_peer first. */
int nl_tunnel_peer6(const char *name, bool add, const uint8_t inside_ip6[16], const uint8_t mac[6], struct err *e);
int nl_link_master(const char *name, const char *bridge, struct err *e);
int nl_link_mac(const char *name, const uint8_t mac[6], struct err *e);
int nl_link_mtu(const char *name, uint32_t mtu, struct err *e);
int nl_link_hairpin(const char *name, struct err *e);                                 /* enable hairpin mode on a bridge port */
/* Keep those behind a bridge from becoming this machine's IPv6 router. Does nothing without IPv6. */
void nl_link_ignore_routers(const char *name);
/* succeeds if it is missing */
int nl_link_del(const char *name, struct err *e);
#define VIP_ALIAS "lo:vip"     /* a `name` that tells virtual IPs from the machine's own addresses */
/* host byte order; may exist already */
int nl_addr_add(const char *name, uint32_t ip4, int prefix, struct err *e);
int nl_addr6_add(const char *name, const uint8_t ip6[16], int prefix, struct err *e);
int nl_addr_del(const char *name, uint32_t ip4, int prefix, struct err *e);
int nl_addr6_del(const char *name, const uint8_t ip6[16], int prefix, struct err *e);
/* all IPv4 addresses in that subnet, if any */
int nl_addr_del_within(const char *name, uint32_t net4, int prefix, struct err *e);
/*
 * Make it the interface's only address in its subnet. An existing one is kept, because the kernel
 * flushes an interface's routes when its last address is removed.
 */
int nl_addr_set(const char *name, uint32_t ip4, int prefix, struct err *e);
/* Return the name and MTU of the interface that has the address, or E_NOTFOUND. */
int nl_link_of_addr(uint32_t ip4, char out_name[16], uint32_t *out_mtu, struct err *e);
int nl_route_add(uint32_t ip4, int prefix, uint32_t gateway, const char *dev, struct err *e);
struct nl_route_options { uint32_t source4, mtu; };         /* 0: those of the interface */
int nl_route_add_with(uint32_t ip4, int prefix, uint32_t gateway, const char *dev, struct nl_route_options o, struct err *e);
/* dev NULL: any; the route may be missing */
int nl_route_del(uint32_t ip4, int prefix, const char *dev, struct err *e);
/* Call fn for the routes of nl_route_add through `dev`. Returns false if some may be missing. */
bool nl_routes(const char *dev, void (*fn)(void *arg, uint32_t ip4, int prefix, uint32_t gateway), void *arg);
/* gateway NULL: directly on `dev`. */
int nl_route6_add(const uint8_t ip6[16], int prefix, const uint8_t gateway[16], const char *dev, struct err *e);
int nl_route6_del(const uint8_t ip6[16], int prefix, const char *dev, struct err *e);
int nl_route_unreachable(uint32_t ip4, int prefix, bool add, struct err *e);          /* idempotent */
/*
 * Create a network namespace and pin it at `path` with a bind mount. Namespaces are per thread, so
 * other threads are not affected.
 */
int netns_create(const char *path, struct err *e);
int netns_delete(const char *path, struct err *e);
/* Move this thread into the namespace, e.g. to create a socket; netns_leave moves it back. */
int netns_enter(const char *path, int *out_home, struct err *e);
void netns_leave(int home);
/* Run fn(arg) in the namespace at path; returns its result. */
int netns_run(const char *path, int (*fn)(void *arg, struct err *e), void *arg, struct err *e);
