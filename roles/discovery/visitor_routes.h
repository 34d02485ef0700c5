/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The proxy passes visitors on from the tunnel's address, which no app takes for a private one.
 * Networks and firewalls drop that sender, so these routes send its packets for the host ports of
 * other nodes through the tunnel. The routes end with the tunnel's interface.
 */
#pragma once

#include "net/base/err.h"

/* Nodes are named by their numbers in the overlay. The rule may exist. */
int visitor_routes_add_rule(uint32_t own_number, struct err *e);
void visitor_routes_delete_rule(void);
int visitor_routes_add(uint32_t node4, uint32_t number, const char *device, struct err *e);
void visitor_routes_delete(uint32_t node4);
