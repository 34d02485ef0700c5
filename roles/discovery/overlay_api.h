/* SPDX-License-Identifier: Apache-2.0 */
/* Writes overlay networks in the JSON format of DC/OS' overlay modules. */
#pragma once

#include "net/json.h"
#include "proto/cluster.pb.h"
#include "roles/discovery/overlay.h"
#include "store/view.h"

#define OVERLAY_NO_KEY "the masters do not have the WireGuard key of this node yet"

const char *overlay_net_text(struct arena *a, uint32_t ip4, int prefix);         /* "9.0.1.0/24" */
/* Write the info object of "dcos6", if that network exists. */
void overlay_write_info6(struct jw *w, const char *key, const struct overlay_network *networks, size_t count);
void overlay_write_info(struct jw *w, struct arena *a, const char *key, const struct overlay_network *n);

struct overlay_node {
	const char *ip;
	dcos_ViewOverlay row;          /* its number, and the error that it has reported */
	const char *pending;           /* what its setup still waits for; NULL: nothing */
};
void overlay_write_node(struct jw *w, struct arena *a, const struct overlay_network *networks, size_t count, const struct overlay_node *node);
/* Read the view's rows of all networks and of one node. E_NOTFOUND. */
int overlay_read_rows(struct arena *a, struct view *view, const char *ip, dcos_ViewOverlay *out_all, dcos_ViewOverlay *out_own, struct err *e);
/* Write this node, which has that address. E_NOTFOUND: it has no subnet yet. */
int overlay_write_own(struct jw *w, struct arena *a, struct view *view, const char *ip, struct err *e);
/* Return the network that `name` is part of: the first one for the IPv6 network, otherwise `name`. */
const char *overlay_part_of(struct arena *a, struct view *view, const char *name);
