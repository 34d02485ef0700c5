/* SPDX-License-Identifier: Apache-2.0 */
/* Where the cluster's own components listen by default. Pure. */
#pragma once

#include "net/base/base.h"

enum cluster_place {
	AT_NODES = 1,     /* the address of each node */
	AT_MASTERS = 2,   /* the address of each master */
	AT_LOCALHOST = 4, /* 127.0.0.1 of each node */
	AT_ENTRANCE = 8,  /* all addresses of each master */
	AT_SERVERS = 16,  /* the address of each master, unless flags say otherwise */
	AT_EDGE = 32,     /* 127.0.0.1 of each master that has an edge */
};

#define CLUSTER_RPC_PORT 5060

/*
 * Whether a published port may have the number of a component's port at the same address. Browsers
 * use the entrance, and a machine that joins is not known as a node yet.
 */
bool cluster_port_is_shareable(uint16_t port, bool udp);
/* The places at which the port is taken; 0: none. */
unsigned cluster_port_places(uint16_t port, bool udp);
