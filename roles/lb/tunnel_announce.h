/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sends this node's public WireGuard key and the state of its tunnel to the leading master, over a
 * separate connection with the node's certificate. Retries with back-off until the caller sees them
 * in the view and stops it.
 */
#pragma once

#include "proto/cluster.pb.h"
#include "roles/node/node.h"

struct tunnel_announce;

struct tunnel_announce *tunnel_announce_start(const struct node *n, const dcos_OverlayKey *m);
void tunnel_announce_stop(struct tunnel_announce *a);        /* NULL ok */
