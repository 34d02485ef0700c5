/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/discovery/own_subnets.h"

#include "roles/discovery/overlay_api.h"
#include "roles/mesos/group_network.h"

bool own_subnets_read(struct view *view, const char *ip, struct own_subnets *out)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewOverlay all, own;
	struct err e = { 0 };
	if (overlay_read_rows(&a, view, ip, &all, &own, &e) != 0 || !all.networks ||
	    overlay_read(all.networks, out->networks, &out->count, &e) != 0)
		return false;
	const struct private_range range = private_range_of(all.private_range);
	if (range.prefix > 0)
		out->networks[out->count++] = private_range_containers(range);
	out->number = own.number;
	out->further = private_range_further(own.further, own.further_count, OVERLAY_NODES_MAX);
	return true;
}

static bool is_own(const struct own_subnets *s, const struct overlay_network *n, uint32_t ip4)
{
	const uint32_t number = (ip4 - n->ip4) >> (32 - n->node_prefix);
	for (size_t i = 0; i < s->further.count; i++)
		if (s->further.of[i] == number)
			return true;
	return number == s->number;
}

bool own_subnets_lack(const struct own_subnets *s, const char *network, uint32_t ip4)
{
	for (const struct overlay_network *n = s->networks; n < s->networks + s->count; n++) {
		const bool is_named = group_network_is(network) || cstr_eq(network, n->name) ||
				      cstr_eq(network, n->six.name);
		if (is_named && overlay_has(n, ip4) && overlay_fits(n, s->number))
			return !is_own(s, n, ip4);
	}
	return false;
}
