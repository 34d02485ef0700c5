/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/fetch/fence.h"

#include <ifaddrs.h>

#include "net/base/parse.h"
#include "net/protobuf/pb_util.h"
#include "roles/discovery/overlay_api.h"
#include "roles/mesos/group_network.h"

#define NODES_FOLLOW "nodes" /* in the list; their sites are part of the outside */
/* Loopback, virtual IPs, the tunnel, the bridge and the name servers. */
#define OF_EVERY_CLUSTER                                                                           \
	"0.0.0.0/8,127.0.0.0/8,11.0.0.0/8,44.128.0.0/16,172.31.254.0/24,198.51.100.0/24"

static uint32_t ip4_of(const struct sockaddr *a)
{
	return ntohl(((const struct sockaddr_in *)a)->sin_addr.s_addr);
}

static void add(struct buf *out, const char *range)
{
	if (range)
		buf_printf(out, "%s,", range);
}

static bool add_master(void *out, struct str key UNUSED, struct str value)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewMaster row;
	if (pb_read(&a, dcos_ViewMaster_fields, value, &row, NULL) == 0) {
		add(out, row.ip);
		add(out, row.public_ip);
	}
	return true;
}

static bool add_agent(void *out, struct str key UNUSED, struct str value)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewAgent row;
	if (pb_read(&a, dcos_ViewAgent_fields, value, &row, NULL) == 0) {
		add(out, row.ip);
		add(out, row.public_ip);
	}
	return true;
}

static bool note_number(void *highest, struct str key UNUSED, struct str value)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewOverlay row;
	if (pb_read(&a, dcos_ViewOverlay_fields, value, &row, NULL) != 0)
		return true;
	*(uint32_t *)highest = MAX(*(uint32_t *)highest, row.number);
	for (size_t i = 0; i < row.further_count; i++)
		*(uint32_t *)highest = MAX(*(uint32_t *)highest, row.further[i]);
	return true;
}

static int add_overlays(struct buf *out, struct kv_txn *txn, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct overlay_network networks[OVERLAY_NETWORKS_MAX];
	dcos_ViewOverlay row;
	struct str value;
	size_t count;
	uint32_t highest = 0;
	if (view_each(txn, dcos_ViewTable_VIEW_OVERLAY, note_number, &highest, e) != 0 ||
	    view_get(txn, dcos_ViewTable_VIEW_OVERLAY, STR(OVERLAY_NETWORKS_KEY), &value, e) != 0 ||
	    pb_read(&a, dcos_ViewOverlay_fields, value, &row, e) != 0 ||
	    overlay_read(row.networks ? row.networks : "", networks, &count, e) != 0)
		return e->code;
	for (size_t i = 0; i < count; i++)
		add(out, overlay_net_text(&a, networks[i].ip4,
					  overlay_used_prefix(&networks[i], highest)));
	add(out, row.private_range);
	return 0;
}

static int add_own_addresses(struct buf *out, struct err *e)
{
	struct ifaddrs *all;
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (getifaddrs(&all) != 0)
		return err_sys(e, "list the addresses of this machine");
	for (const struct ifaddrs *i = all; i; i = i->ifa_next)
		if (i->ifa_addr && i->ifa_addr->sa_family == AF_INET)
			add(out, overlay_net_text(&a, ip4_of(i->ifa_addr), 32));
	freeifaddrs(all);
	return 0;
}

static int add_cluster(struct buf *out, struct view *view, struct err *e)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	add(out, OF_EVERY_CLUSTER);
	if (view_begin(view, &txn, e) != 0 || add_overlays(out, txn, e) != 0 ||
	    !buf_puts(out, NODES_FOLLOW ",") ||
	    view_each(txn, dcos_ViewTable_VIEW_MASTER, add_master, out, e) != 0 ||
	    view_each(txn, dcos_ViewTable_VIEW_AGENT, add_agent, out, e) != 0)
		return err_wrap(e, "the cluster's addresses are not known yet");
	return add_own_addresses(out, e);
}

int fence_build(struct arena *a, struct view *view, unsigned reach, dcos_FetchJob *job,
		struct err *e)
{
	AUTO_BUF struct buf ranges = BUF_INIT;
	if (!(reach & REACH_LINK_LOCAL))
		add(&ranges, LINK_LOCAL_RANGES);
	if (!(reach & REACH_CLUSTER) && add_cluster(&ranges, view, e) != 0)
		return e->code;
	if (ranges.len == 0)
		return 0;
	job->closed_ranges = arena_str(a, buf_view(&ranges));
	for (size_t i = 0; i < job->items_count; i++) /* others may have cached what is closed */
		if (job->items[i].cache)
			job->items[i].cache = arena_printf(a, "%s-%u", job->items[i].cache, reach);
	return 0;
}

bool fence_allows(const char *closed_ranges, const struct sockaddr *to)
{
	uint32_t net4;
	int prefix;
	if (!closed_ranges)
		return true;
	if (to->sa_family != AF_INET) /* as for the task itself */
		return false;
	const uint16_t port = ntohs(((const struct sockaddr_in *)to)->sin_port);
	for (struct str rest = str_of(closed_ranges), one; parse_item(&rest, &one);) {
		if (str_eq_c(one, NODES_FOLLOW) && (port == 80 || port == 443))
			break;
		if (parse_ip4_range(one, &net4, &prefix) &&
		    (uint64_t)(ip4_of(to) ^ net4) >> (32 - prefix) == 0)
			return false;
	}
	return true;
}
