/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/lb/l4_reach.h"

#include <arpa/inet.h>

#define NO_NETWORK (-1)

struct task_addresses {
	size_t count;
	uint32_t ip4[];
};

void l4_reach_put(struct l4_reach *r, struct str key, const dcos_ViewName *task)
{
	free(map_remove(&r->tasks, key));
	if (!task || task->container_ips_count < 2)
		return;
	struct task_addresses *t = xcalloc(1, sizeof(*t) + task->container_ips_count * sizeof(*t->ip4));
	struct in_addr in;
	for (size_t i = 0; i < task->container_ips_count; i++)
		if (inet_pton(AF_INET, task->container_ips[i], &in) == 1)
			t->ip4[t->count++] = ntohl(in.s_addr);
	(void)map_put(&r->tasks, key, t);
}

void l4_reach_fini(struct l4_reach *r)
{
	map_each(&r->tasks, entry)
		free(entry->value);
	map_fini(&r->tasks);
}

static int network_of(const struct l4_reach *r, uint32_t ip4)
{
	for (size_t i = 0; i < r->network_count; i++)
		if ((uint64_t)(ip4 ^ r->networks[i].ip4) >> (32 - r->networks[i].prefix) == 0)
			return (int)i;
	return NO_NETWORK;
}

/* Whether the container with this address has another one in that network. */
static bool is_also_in(const struct l4_reach *r, uint32_t ip4, int network)
{
	map_each(&r->tasks, entry) {
		const struct task_addresses *t = entry->value;
		bool same = false, inside = false;
		for (size_t i = 0; i < t->count; i++) {
			same |= t->ip4[i] == ip4;
			inside |= network_of(r, t->ip4[i]) == network;
		}
		if (same && inside)
			return true;
	}
	return false;
}

/* An address of dcos6, which is part of the first network, ends with the container's IPv4 address. */
static bool is_of_dcos6(const struct l4_reach *r, const struct sock_addr *a)
{
	return a->sa.sa_family == AF_INET6 && overlay_overlaps6(&r->networks->six, a->in6.sin6_addr.s6_addr, 128);
}

bool l4_reach_allows(const struct l4_reach *r, const struct sock_addr *client, uint32_t backend_ip4)
{
	int to = r ? network_of(r, backend_ip4) : NO_NETWORK;
	if (to == NO_NETWORK)
		return true;
	bool six = is_of_dcos6(r, client);
	uint32_t ip4 = six ? ntohl(client->in6.sin6_addr.s6_addr32[3]) : sock_addr_ip4(client);
	int from = six ? 0 : network_of(r, ip4);
	return from == NO_NETWORK || from == to || is_also_in(r, ip4, to);
}
