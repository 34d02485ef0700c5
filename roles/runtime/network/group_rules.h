/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The packet rules of containers in groups' networks. They are the same for any number of networks,
 * and let nothing pass that is not in their sets. The agent makes them before it makes a container's
 * link; `lb` fills the sets (roles/lb/group_plan.h).
 */
#pragma once

#include "roles/discovery/private_range.h"
#include "roles/mesos/group_network.h"
#include "roles/runtime/network/rules.h"

#define GROUP_CNI_NAME    "dcos.groups" /* of the one configuration for all these networks */
#define GROUP_RULES_NAME  GROUP_LINK_PREFIX "groups" /* in place of a bridge's, for rules.h */
#define GROUP_RULES_TABLE "dcos-" GROUP_RULES_NAME
#define GROUP_SLOTS_EXACT 8          /* see group_slots */
#define PUBLISHED_LINK    "m-_ports" /* visitors of published ports come by it; `lb` makes it */

/* Each part of a key takes 4 bytes. */
enum group_set {
	GROUP_PEERS,      /* container of this node . container that shares a network with it */
	GROUP_PORTS,      /* client . address . protocol . port */
	GROUP_OPEN_PORTS, /* address . protocol . port, for all clients */
	GROUP_NODES,      /* address */
	GROUP_TO_OUTSIDE, /* these three: container with that reach */
	GROUP_TO_CLUSTER,
	GROUP_TO_LINK_LOCAL,
	GROUP_BACKENDS, /* client . address of an app . slot -> container */
	GROUP_SENDERS,  /* container . container of this node -> address of the first one's app */
	GROUP_TO_PUBLISHED, /* container with that reach */
	GROUP_PUBLISHED,    /* protocol . port that the nodes publish */
	GROUP_AT_ONE_NODE,  /* address . protocol . port -> address . port (roles/lb/entrances.h) */
	GROUP_AT_ANY_NODE,  /* protocol . port -> the same */
	GROUP_OPEN_MASTERS, /* address of another node whose Admin Router needs no login */
	GROUP_SETS,
};
extern const struct nft_map group_sets[GROUP_SETS];

/*
 * A rule draws from a fixed number of slots, so there is one for each small number of backends, and
 * one for more. Returns how many slots that many backends fill, from *out_first on.
 */
uint32_t group_slots(size_t backends, uint32_t *out_first);

/* `near` has the overlay networks and, last, the range of their tunnel. The sets keep their elements. */
int group_rules_make(struct rules_network own, const struct rules_network *near, size_t near_count,
		     struct private_range range, struct err *e);
/* Inside a container: lead Docker's name server 127.0.0.11, which configurations name, to ours. */
int group_rules_docker_dns(struct err *e);
