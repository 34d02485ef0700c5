/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The tasks in groups' networks (roles/mesos/group_network.h), and those that publish ports to
 * groups, as the view shows them. `dns` derives names from them, `lb` packet rules. Pure.
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/map.h"
#include "proto/cluster.pb.h"
#include "roles/discovery/private_range.h"

/*
 * An app's address is a hash of its id in 240.0.0.0/5, which no network uses. It has a meaning only
 * for those who share a network with the app, so another group cannot take it.
 *
 * In a cluster with a private range, the hash is cut to fit that. Two apps may then get the same
 * private address. If a task sees both, the app with the greater hash keeps its long address.
 */
#define GROUP_APPS_FIRST  0xf0000000u
#define GROUP_APPS_PREFIX 5
uint32_t group_app_address(const char *app);

struct group_port {
	uint32_t ip4; /* the container's or the node's; all addresses are in host byte order */
	uint16_t number;
	uint8_t protocol;
	const char *published_to; /* a list of groups, or NULL */
	bool by_group; /* `published_to` is its app's group, for tasks with REACH_GROUP */
};

struct group_membership {
	const char *network;
	const char *names;       /* a list */
	const char *docker_name; /* of the network: "shop_default" */
};

#define GROUP_RANK_STAYS 2 /* the least rank of a task that is neither draining nor lost */

struct group_task {
	struct arena arena;
	const char *app, *id;
	const char
		*stem; /* "shop-db", as Docker's containers are "shop-db-1"; NULL: of no project */
	const char *vip; /* the first virtual name of a task in no network: "shopdb.marathon" */
	uint32_t ip4, app_ip4; /* 0: it only publishes ports */
	bool local;
	bool given_up;    /* its machine is lost, and its scheduler has killed it */
	unsigned reach;   /* enum group_reach */
	int rank;         /* an app's address leads to its tasks with the highest */
	int64_t since_us; /* when this process learned of it */
	struct group_membership *networks;
	struct group_port *ports;
	size_t network_count, port_count;
};

/* Zeroed: empty. All maps of tasks have the keys of the view. */
struct group_tasks {
	const char *node_ip; /* borrowed; set it first */
	struct private_range range;
	struct map all;        /* owns the tasks */
	struct map local;      /* those in networks, on this node */
	struct map publishers; /* those with published ports */
	struct map networks;   /* name -> struct map of its tasks */
};

/* Add, replace or, with NULL, remove a task. Returns whether that may matter to this node's tasks. */
bool group_tasks_put(struct group_tasks *g, struct str key, const dcos_ViewName *row,
		     int64_t now_us);
void group_tasks_fini(struct group_tasks *g);
const struct group_task *group_tasks_local(const struct group_tasks *g, uint32_t ip4); /* or NULL */
/* The address in the private range for a result of group_app_address; itself if there is no range. */
uint32_t group_tasks_private_address(const struct group_tasks *g, uint32_t app_ip4);
