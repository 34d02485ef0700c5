/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Knows the published ports whose visitors do not simply reach the proxy's socket, and keeps
 * port_rules.h in step with them. There are two kinds.
 *
 * A direct port leads to containers of this node, which see their clients' addresses.
 *
 * A shared port has the number of a component's port, at the node's only address. Nodes and tasks
 * reach the component. All others reach the app, and nothing while the app is absent. The operator
 * may have opened the firewall for the app, so the port stays shared: a file remembers it.
 */
#pragma once

#include "roles/lb/node_ports.h"
#include "roles/lb/port_rules.h"
#include "roles/node/node.h"

struct port_paths {
	struct node *node;              /* borrowed */
	const struct node_ports *nodes; /* borrowed */
	struct port_rules rules;
	struct map direct;    /* struct vip_front -> struct port_targets, owned */
	struct map shared;    /* struct vip_front */
	struct map moved_udp; /* struct vip_front of UDP ports whose targets have changed */
	size_t node_count;    /* as of the last port_paths_settle */
	bool changed;
};

void port_paths_init(struct port_paths *p, struct node *n, const struct node_ports *nodes);
/* Leaves the shared ports closed. Open connections to containers go on. */
void port_paths_fini(struct port_paths *p);
/* Make the port direct if `v` has backends for that. NULL, or none: the proxy serves it. */
void port_paths_set(struct port_paths *p, const struct vip_front *at, const struct vip *v);
/* Takes effect at once, so that the proxy can listen at PORT_RULES_SPARE_ADDRESS. */
void port_paths_share(struct port_paths *p, const struct vip_front *at);
bool port_paths_shares(const struct port_paths *p, const struct vip_front *at);
void port_paths_settle(struct port_paths *p);
