/* SPDX-License-Identifier: Apache-2.0 */
/* Tells a role without the replicated state to which cluster its node belongs. */
#pragma once

#include "roles/node/node.h"
#include "store/cluster_id.h"

/* Reads the view, or the saved id while the view is empty or not open. "": the node does not know. */
void cluster_of_node(const struct node *n, char out_id[CLUSTER_ID_BYTES]);
