/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether the cluster requires a login, as far as this node has last heard. It counts while the
 * node has no access policy, such as after it has joined.
 */
#pragma once

#include "roles/node/node.h"

/* In the state directory; "closed" or "open". Missing if the cluster was never closed. */
#define ACCESS_MODE_FILE "access-mode"

bool closed_recall(const struct node *n);
int closed_remember(struct node *n, bool closed, struct err *e);
