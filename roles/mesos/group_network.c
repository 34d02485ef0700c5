/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/mesos/group_network.h"

#include <stdio.h>

#include "net/base/parse.h"

bool group_networks_in(const mesos_v1_ContainerInfo *c)
{
	const mesos_v1_ContainerInfo_DockerInfo *d =
		c && c->type == mesos_v1_ContainerInfo_Type_DOCKER ? c->docker : NULL;
	if (!c || (d && d->network != mesos_v1_ContainerInfo_DockerInfo_Network_USER))
		return false;
	for (size_t i = 0; i < c->network_infos_count; i++)
		if (!group_network_is(c->network_infos[i].name))
			return false;
	return c->network_infos_count > 0;
}

struct str group_network_owner(const char *name)
{
	assert(group_network_is(name));
	return str_n(name, MAX((size_t)(strrchr(name, '/') - name), (size_t)1));
}

const char *group_network_label(const mesos_v1_NetworkInfo *n, const char *key)
{
	for (size_t i = 0; n->labels && i < n->labels->labels_count; i++)
		if (cstr_eq(n->labels->labels[i].key, key))
			return n->labels->labels[i].value;
	return NULL;
}

bool group_reach_parse(const char *text, unsigned *out)
{
	if (cstr_eq(text, GROUP_REACH_SEALED)) {
		*out = REACH_SEALED;
		return true;
	}
	*out = text ? 0 : REACH_ALL;
	for (struct str rest = str_of(text), word; parse_item(&rest, &word);) {
		if (str_eq_c(word, "outside"))
			*out |= REACH_OUTSIDE;
		else if (str_eq_c(word, "cluster"))
			*out |= REACH_CLUSTER;
		else if (str_eq_c(word, "link-local"))
			*out |= REACH_LINK_LOCAL;
		else if (str_eq_c(word, "published"))
			*out |= REACH_PUBLISHED;
		else if (str_eq_c(word, "group"))
			*out |= REACH_GROUP;
		else if (!str_eq_c(word, "none"))
			return false;
	}
	return true;
}

unsigned group_network_reach(const mesos_v1_NetworkInfo *n)
{
	unsigned reach;
	return group_reach_parse(group_network_label(n, GROUP_LABEL_REACH), &reach) ? reach : 0;
}

bool group_contains(struct str group, struct str path)
{
	group.len -= str_ends(group, STR("/"));
	return str_starts(path, group) && (path.len == group.len || path.p[group.len] == '/');
}

void group_link_name(uint32_t ip4, char out[IFNAMSIZ])
{
	(void)snprintf(out, IFNAMSIZ, GROUP_LINK_PREFIX "%08x", ip4);
}
