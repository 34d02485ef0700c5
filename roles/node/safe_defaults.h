/* SPDX-License-Identifier: Apache-2.0 */
/* Tells a role without the replicated state which defaults its cluster has (store/cluster_id.h). */
#pragma once

#include "roles/node/node.h"
#include "store/cluster_id.h"

/*
 * Whether the stricter defaults apply. Reads the view, or the saved id while that is empty or not
 * open. False on a node that has never heard from a master.
 */
bool safe_defaults_apply(const struct node *n);
/* The feature level at which the cluster began, from the same sources; 0 if not known yet. */
uint32_t safe_defaults_level(const struct node *n);
/* The id that decides this; "" if the node does not know it yet. */
void safe_defaults_cluster_id(const struct node *n, char id[CLUSTER_ID_BYTES]);
