/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Switches this machine to another version for the leading master. The switch restarts this role,
 * so a process of its own does the work and reports to the leader: `dcos-node upgrade --order`.
 */
#pragma once

#include "net/rpc.h"
#include "roles/node/node.h"

#define SWITCH_TICKET_BYTES 37 /* a UUID */
#define SWITCH_SOURCES_MAX  8

/*
 * Appends an upgrade.Machine. If `order` is an upgrade.Order, also starts that process unless a
 * command is changing the machine, so a repeated order is harmless. E_INVALID: the role does not
 * own its machine, as in a cluster of `up`, or the process could not report.
 */
int switch_ask(struct node *n, struct str order, struct buf *out, struct err *e);
void switch_serve(struct node *n, struct rpc_req *req, struct str payload); /* MACHINE_SWITCH */
