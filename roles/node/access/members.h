/* SPDX-License-Identifier: Apache-2.0 */
/* The addresses of the cluster's nodes and containers, for rules that admit clients by address. */
#pragma once

#include "net/base/map.h"
#include "net/http/http.h"
#include "roles/node/node.h"

struct cluster_members {      /* zeroed: empty */
	struct map addresses; /* as text */
	struct map
		trusted; /* of these, the containers in groups' networks with the reach `cluster` */
	int64_t until_us;
};

bool members_have(struct cluster_members *m, const struct node *node, const char *address);
bool members_reach_cluster(struct cluster_members *m, const struct node *node, const char *address);
void members_fini(struct cluster_members *m);
/* A certificate authority and a node that the cluster has given up may ask from any address. */
bool members_are_not_required(const struct http_req *r);
