/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the routes of roles/discovery/port_routes.h in line with the cluster's nodes. */
#pragma once

#include "net/limits.h"
#include "roles/discovery/port_routes.h"
#include "roles/lb/tunnel_wg.h"

struct tunnel_masters {
	struct port_routes_master rows[LIMIT_MASTERS];
	size_t count;
};

struct tunnel_ports {
	struct node *node;   /* borrowed */
	const char *setting; /* --encrypt-ports, borrowed */
	const char *direct;  /* --direct-ports, borrowed; may be NULL */
	bool on;
	struct tunnel_masters masters; /* that have rules */
	struct err error;              /* why it does not work */
};

int tunnel_ports_check_flags(const char *setting, const char *direct, struct err *e); /* E_USAGE */
bool tunnel_ports_are_wanted(const struct tunnel_ports *p);
/* Call when the tunnel was set up. c is NULL unless WireGuard works. */
void tunnel_ports_open(struct tunnel_ports *p, const struct tunnel_wg_config *c);
/* Restore what a firewall or a network manager has flushed. */
void tunnel_ports_repair(struct tunnel_ports *p, const struct tunnel_wg_config *c);
/*
 * Ask a node without a session for one. *asked tells whether the last look did so too; then it is
 * silent, which becomes `error`. Nodes that are down are left alone.
 */
void tunnel_ports_probe(struct tunnel_ports *p, uint32_t ip4, uint32_t number, bool *asked);
void tunnel_ports_follow_masters(struct tunnel_ports *p);
int tunnel_ports_set_peer(const struct tunnel_ports *p, uint32_t ip4, bool reachable,
			  struct err *e);
