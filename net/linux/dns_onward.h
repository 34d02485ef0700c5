/* SPDX-License-Identifier: Apache-2.0 */
/* Finds out where a name server on this machine forwards its queries. */
#pragma once

#include "net/sock.h"

/*
 * Asks `server` for a random name, and watches the machine's packets for that name. Blocks for up
 * to a second, and needs CAP_NET_RAW. Returns false if the name did not go on in a plain query
 * that asks for recursion.
 */
bool dns_onward_find(const struct sock_addr *server, struct sock_addr *out);
