/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The UDP part of the proxy: relays the datagrams of one VIP. Each client (address and port) gets
 * its own socket to one backend, so that replies can be routed back. It keeps that backend until
 * the backend is removed or the flow is idle for FLOW_IDLE_US.
 */
#pragma once

#include "net/loop/loop.h"
#include "roles/discovery/vips.h"
#include "roles/lb/l4_reach.h"
#include "roles/lb/tunnel.h"

struct udp_relay;

/*
 * Takes ownership of `fd`, a non-blocking socket bound to the VIP. All relays of a process share
 * flow_count, which is limited to LIMIT_VIP_FLOWS. Borrows `reach` and `visitors` (see l4_config).
 */
struct udp_relay *udp_relay_new(struct loop *l, int fd, size_t *flow_count, const struct l4_reach *reach,
				const struct tunnel *visitors);
/*
 * Copy the new backends (at least one). Clients of removed backends get another with their next
 * datagram.
 */
void udp_relay_set(struct udp_relay *r, const struct vip_backend *backends, size_t count, enum vip_choice choice);
void udp_relay_free(struct udp_relay *r);        /* NULL ok */
