/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The lb role puts the view into effect in this node's network. Its HTTP API is dcos-net's.
 *
 *   l4.h           virtual IPs: eBPF programs replace the address when a program connects
 *   publisher.h    the published ports of apps
 *   tunnel.h       the overlay, by VXLAN or WireGuard, from the nodes' numbers and public keys
 *   group_plan.h   which peers this node's containers may reach
 *   edge_feed.h    the tables of the edges on this node
 *   resets.h       ends the connections to tasks that were given up
 *
 * The eBPF programs are pinned, so they outlive lb. They cannot retry, so the death of a backend
 * costs each node one refused connection.
 */
#pragma once

#include "net/http/http.h"

extern const struct route lb_routes[];
