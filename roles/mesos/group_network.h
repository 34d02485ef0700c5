/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A network whose name is a path, such as "/shop/default", belongs to that group. It exists as long
 * as a task names it, and has no addresses or devices of its own: a container has one interface for
 * all such networks, and they decide whom it reaches and which names it resolves. Pure.
 */
#pragma once

#include <net/if.h>

#include "net/base/str.h"
#include "proto/mesos.pb.h"

/* Labels with lists: two of a network in a definition, and one of any app's port. */
#define GROUP_LABEL_ALIASES "aliases"
#define GROUP_LABEL_REACH   "reach"
#define GROUP_LABEL_PUBLISH "PUBLISH_TO"
/* What a Compose project reaches by default. */
#define PROJECT_REACH       "outside,published,group"
/* The reach of sealed clones, which stands alone in its label. */
#define GROUP_REACH_SEALED  "sealed"
/* Labels of a project's apps and tasks, as roles/compose writes them. */
#define GROUP_LABEL_PROJECT "DCOS_COMPOSE_PROJECT"
#define GROUP_LABEL_SERVICE "DCOS_COMPOSE_SERVICE"
#define GROUP_LABEL_ONE_OFF "DCOS_COMPOSE_RUN"

/* What a container reaches besides its networks and the ports that are published to it. */
enum group_reach {
	REACH_OUTSIDE = 1,
	REACH_CLUSTER = 2,    /* ports of nodes, and containers that are in no group's network */
	REACH_LINK_LOCAL = 4, /* where clouds hand out the machine's credentials */
	REACH_ALL = 7,
	/* Parts of REACH_CLUSTER: */
	REACH_PUBLISHED = 8, /* the ports that apps publish on the nodes */
	REACH_GROUP = 16,    /* the virtual IPs of apps in its groups, such as packages */
	/* Excludes even the ports that are published to the container. */
	REACH_SEALED = 32,
};

/* With the addresses that Azure and Alibaba Cloud use for the same purpose. */
#define LINK_LOCAL_RANGES "169.254.0.0/16,168.63.129.16,100.100.100.200"

static inline bool group_network_is(const char *name)
{
	return name && name[0] == '/';
}

/* Whether the container is in groups' networks; it is in no others then. NULL ok. */
bool group_networks_in(const mesos_v1_ContainerInfo *c);
struct str group_network_owner(const char *name); /* "/shop/default" -> "/shop"; "/lan" -> "/" */
const char *group_network_label(const mesos_v1_NetworkInfo *n, const char *key); /* or NULL */
/* Parse the label "reach". NULL means everything. False at an unknown word. */
bool group_reach_parse(const char *text, unsigned *out);
unsigned group_network_reach(const mesos_v1_NetworkInfo *n);
/* Whether the path is the group, or lies below it. */
bool group_contains(struct str group, struct str path);

#define GROUP_LINK_PREFIX "m--" /* firewalls know "m-"; no overlay's name begins with '-' */
void group_link_name(uint32_t ip4, char out[IFNAMSIZ]); /* of the host's end */
