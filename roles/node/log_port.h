/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the other roles of a node on which port its log role serves HTTP. */
#pragma once

#include "roles/node/node.h"

/* For the log role, in place of node_ready: its readiness note names an unusual port. */
void log_port_announce(struct node *n, uint16_t port);
/* The usual port, unless the log role has announced another. */
uint16_t log_port_find(const struct node *n);
