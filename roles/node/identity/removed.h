/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A marker file records that the cluster has removed this node, which makes its certificate
 * useless. `services` and `doctor` report it, and `install` then joins the machine as a new node.
 */
#pragma once

#include "roles/node/node.h"

#define REMOVED_FILE "removed-from-cluster"  /* in the state directory */
#define MASTER_EXCLUDED_FILE "master/excluded" /* the same for a master (roles/master/quorum/excluded.c) */

/*
 * Set the marker, or clear it if the cluster accepts the node again after a restore. Returns
 * whether it was set before.
 */
bool removed_note(const struct node *n, bool removed);

/*
 * Only root can see MASTER_EXCLUDED_FILE. For the other roles, an excluded master holds a lock on a
 * public file for as long as it idles.
 */
void removed_master_idles(const struct node *n);
bool removed_master_is_idle(const struct node *n);
