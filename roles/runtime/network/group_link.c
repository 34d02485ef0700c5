/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The built-in plugin for containers in groups' networks: a veth pair without a bridge, so the host
 * routes every packet and group_rules.h sees them all. It has no IPv6. `lb` writes its configuration:
 *
 *   {"subnet": "9.0.2.128/25", "pool": "dcos6", "mtu": 1420, "near": ["9.0.0.0/8", "44.128.0.0/16"]}
 *
 * In a cluster with a private range, "private" names it, and the subnet is part of it.
 * "further" lists more subnets, as [{"subnet": …}]. All have the gateway of the first.
 *
 * The link fails closed. The container sends every frame as a broadcast, which the host's end drops
 * unless the rules have made it a unicast. After `nft flush ruleset` it thus reaches nobody.
 */
#include <fcntl.h>

#include "net/linux/netlink.h"
#include "net/linux/sysctl.h"
#include "roles/discovery/overlay.h"
#include "roles/runtime/network/docker_policy.h"
#include "roles/runtime/network/group_rules.h"
#include "roles/runtime/network/plugins.h"
#include "roles/runtime/network/pool.h"

/* Visitors' packets of full size must fit the link. The route limits what the container sends. */
#define LINK_MTU    1500
#define FLOWS_PATH  "/proc/sys/net/netfilter/nf_conntrack_max"
#define FLOWS_LEAST 262144 /* Linux' own choice above 4 GB of memory; 80 MB when full */

struct group_link {
	const struct cni_call *call;
	const char *pool;
	struct pool_range ranges[1 + FURTHER_NUMBERS_MAX];
	size_t range_count;
	struct rules_network near[OVERLAY_NETWORKS_MAX + 2];
	struct private_range private_range;
	size_t near_count;
	uint32_t mtu, ip4;
	char name[IFNAMSIZ]; /* of the host's end */
};

static int read_config(struct group_link *l, yyjson_val *request, struct err *e)
{
	yyjson_val *near = yyjson_obj_get(request, "near");
	l->pool = json_str(request, "pool", GROUP_CNI_NAME);
	l->mtu = (uint32_t)json_int(request, "mtu", OVERLAY_MTU);
	l->private_range = private_range_of(json_str(request, "private", NULL));
	l->near_count = yyjson_arr_size(near);
	bool valid = l->call->data_dir && l->near_count > 0 && l->near_count <= ARRAY_LEN(l->near);
	for (size_t i = 0; valid && i < l->near_count; i++)
		valid = cni_net4(yyjson_get_str(yyjson_arr_get(near, i)), &l->near[i].ip4,
				 &l->near[i].prefix);
	if (!valid)
		return err_set(e, E_INVALID, "only the agent can run it, as lb configures it");
	yyjson_val *further = yyjson_obj_get(request, "further");
	l->range_count = 1 + MIN(yyjson_arr_size(further), (size_t)FURTHER_NUMBERS_MAX);
	int rc = pool_range_read(request, l->ranges, e);
	for (size_t i = 1; rc == 0 && i < l->range_count; i++)
		rc = pool_range_read(yyjson_arr_get(further, i - 1), &l->ranges[i], e);
	return rc;
}

/* A further subnet needs only the NAT of what leaves it. */
static int make_further_rules(const struct group_link *l, const struct pool_range *r, struct err *e)
{
	return r == l->ranges ? 0
			      : rules_bridge(GROUP_RULES_NAME, r->net4, r->prefix, true, l->near,
					     l->near_count, e);
}

static int make_rules(const struct group_link *l, struct err *e)
{
	const struct rules_network own = { l->ranges->net4, l->ranges->prefix };
	int rc = group_rules_make(own, l->near, l->near_count, l->private_range, e);
	docker_policy_admit(GROUP_LINK_PREFIX "+", false);
	/* A machine with 1 GB tracks only 8,000 flows, and then drops new connections to all its ports. */
	sysctl_raise(FLOWS_PATH, FLOWS_LEAST);
	return rc == 0 ? sysctl_link(4, "all", "forwarding", 1, e) : rc;
}

/* route_localnet serves mapped ports at 127.0.0.1 on the host, and 127.0.0.11 in the container. */
static int settle_end(const char *link, uint32_t own4, uint32_t other4, struct err *e)
{
	int rc = sysctl_link(6, link, "disable_ipv6", 1, e);
	if (rc == 0)
		rc = sysctl_link(4, link, "route_localnet", 1, e);
	if (rc == 0)
		rc = nl_link_mtu(link, LINK_MTU, e);
	if (rc == 0)
		rc = nl_addr_add(link, own4, 32, e);
	if (rc == 0)
		rc = nl_link_up(link, e);
	return rc == 0 ? nl_route_add(other4, 32, 0, link, e) : rc;
}

static int settle_inside(void *arg, struct err *e)
{
	static const uint8_t broadcast[6] = { 0xff, 0xff, 0xff, 0xff, 0xff, 0xff };
	const struct group_link *l = arg;
	int rc = settle_end(l->call->interface, l->ip4, l->ranges->gateway, e);
	if (rc == 0)
		rc = nl_neighbour_add(l->call->interface, l->ranges->gateway, broadcast, e);
	if (rc == 0)
		rc = nl_route_add_with(0, 0, l->ranges->gateway, l->call->interface,
				       (struct nl_route_options){ .mtu = l->mtu }, e);
	return rc == 0 ? group_rules_docker_dns(e) : rc;
}

static int guard_host_end(const char *link, struct err *e)
{
	static const struct {
		const char *name;
		int value;
	} settings[] = {
		{ "drop_unicast_in_l2_multicast", 1 },
		{ "arp_ignore", 8 }, /* these two: the container learns no other neighbour */
		{ "arp_announce", 2 },
	};
	int rc = 0;
	for (size_t i = 0; i < ARRAY_LEN(settings) && rc == 0; i++)
		rc = sysctl_link(4, link, settings[i].name, settings[i].value, e);
	return rc;
}

static int make_pair(struct group_link *l, struct err *e)
{
	/* Set, because udev would replace a random one at any time. */
	static const uint8_t mac[6] = { 0x02, 0xdc, 0, 0, 0, 1 };
	AUTO_FD int fd = open(l->call->netns, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return err_sys(e, "open network namespace '%s'", l->call->netns);
	group_link_name(l->ip4, l->name);
	int rc = nl_link_del(l->name, e); /* the kernel takes its time to clear a namespace */
	if (rc == 0)
		rc = nl_veth_add_mac(l->name, mac, l->call->interface, fd, e);
	if (rc == 0)
		rc = guard_host_end(l->name, e);
	if (rc == 0)
		rc = settle_end(l->name, l->ranges->gateway, l->ip4, e);
	return rc == 0 ? netns_run(l->call->netns, settle_inside, l, e) : rc;
}

static int add(struct arena *a, struct group_link *l, struct cni_result *r, struct err *e)
{
	static char *servers[] = { "198.51.100.1", "198.51.100.2", "198.51.100.3" };
	static char *options[] = { "ndots:0", "timeout:2", "attempts:3" };
	const struct cni_call *c = l->call;
	const struct pool_range *range;
	int rc = pool_take(c->data_dir, l->pool, c->container_id, c->interface, l->ranges,
			   l->range_count, &l->ip4, &range, e);
	if (rc != 0 || (rc = make_further_rules(l, range, e)) != 0)
		return rc;
	r->ips = arena_new(a, struct cni_ip);
	r->ip_count = 1;
	*r->ips = (struct cni_ip){ arena_printf(a, "%s/%d", cni_ip4_text(a, l->ip4), range->prefix),
				   cni_ip4_text(a, l->ranges->gateway), -1 };
	r->nameservers = (struct cni_words){ servers, ARRAY_LEN(servers) };
	r->options = (struct cni_words){ options, ARRAY_LEN(options) };
	return make_pair(l, e);
}

static int remove_inside(void *arg, struct err *e)
{
	const struct group_link *l = arg;
	return nl_link_del(l->call->interface, e);
}

static int del(struct group_link *l, struct err *e)
{
	const struct cni_call *c = l->call;
	if (c->netns) /* if this fails, the link goes with the namespace */
		(void)netns_run(c->netns, remove_inside, l, &(struct err){ 0 });
	return pool_give_back(c->data_dir, l->pool, c->container_id, c->interface, e);
}

int plugin_group_link(struct arena *a, const struct cni_call *c, yyjson_val *request,
		      struct str text UNUSED, struct cni_result *r, struct err *e)
{
	struct group_link l = { .call = c };
	if (read_config(&l, request, e) != 0)
		return e->code;
	if (cni_is(c, "DEL"))
		return del(&l, e);
	if (!c->netns)
		return err_set(e, E_USAGE, "CNI_NETNS is missing");
	int rc = make_rules(&l, e); /* also for CHECK: another program may have flushed them */
	for (size_t i = 1; rc == 0 && !cni_is(c, "ADD") && i < l.range_count; i++)
		rc = make_further_rules(&l, &l.ranges[i], e);
	return rc == 0 && cni_is(c, "ADD") ? add(a, &l, r, e) : rc;
}
