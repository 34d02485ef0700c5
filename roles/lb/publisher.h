/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Serves the published ports of all apps at this node's own addresses (roles/mesos/published.h).
 * The proxy listens on each, so a port cannot be taken from another program. Where it can, the
 * kernel then leads visitors past the proxy (port_paths.h).
 */
#pragma once

#include "roles/lb/group_guard.h"
#include "roles/lb/node_ports.h"
#include "roles/lb/tunnel.h"
#include "roles/node/node.h"

/* All are borrowed; `tunnel` may be NULL. */
struct publisher *publisher_new(struct node *n, const struct node_ports *taken,
				const struct tunnel *tunnel, struct group_guard *groups);
void publisher_free(struct publisher *p);
/* As vips_put. */
void publisher_put(struct publisher *p, struct str key, const dcos_ViewName *task);
/* Follow the overlay's row that lists the ports which definitions share with components. */
void publisher_put_shared(struct publisher *p, struct str row);
/* A row of the masters has changed: this node may have more components now. */
void publisher_put_master(struct publisher *p);
/* Opens, changes and closes the ports. Call group_guard_settle after it. */
void publisher_settle(struct publisher *p);
