/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the machine's firewall open to the nodes of the view. A node needs only the masters' RPC port
 * to get into the view, and that port is open to the whole private network.
 */
#pragma once

#include "roles/node/node.h"

struct lb_admission;

struct lb_admission *admission_new(struct node *n);
/* These take NULL. */
void admission_free(struct lb_admission *a);
void admission_put_row(struct lb_admission *a, int table, struct str key, struct str value);
/* Admits new nodes at once. One that has left stays admitted for a minute, since it may only be restarting. */
void admission_settle(struct lb_admission *a);
