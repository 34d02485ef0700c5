/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds agents that the leader reaches but this node does not, and reports the problem link-broken.
 *
 * A probe is a TCP connection to the peer's agent port. The peer's kernel accepts or refuses it,
 * however busy or old its agent is. Each beat probes two further peers, and repeats the few probes
 * that have failed, so a node's traffic does not grow with the cluster. Failures count only while
 * both agents stay connected to the leader, so a dead or rebooting machine is no broken link.
 *
 * If the peer is silent in the overlay too, `lb` sends the containers' packets through the leader
 * until the peer answers directly. A firewall that blocks only the agent's port causes no detour.
 *
 * A link counts only if the overlay carries full packets (link_packets.h). If it does not although
 * the peer answers directly, the problem is tunnel-blocked.
 */
#pragma once

#include "roles/agent/agent.h"

struct link_watch *link_watch_start(struct agent *a);
void link_watch_stop(struct link_watch *w);
/* Whether the overlay has long carried no full packet to some peer, by any way. */
bool link_watch_misses_a_peer(const struct link_watch *w);
/* The addresses of those peers. */
char **link_watch_unreached(const struct link_watch *w, struct arena *a, pb_size_t *out_count);
/* Whether the overlay has carried full packets to any peer in the last beat. */
bool link_watch_reaches_a_peer(const struct link_watch *w);
