/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks that a machine meets the cluster's network requirements. Used by `dcos-node netcheck`,
 * `doctor` and the installer's preflight.
 */
#pragma once

#include "net/base/buf.h"
#include "roles/node/machine/check.h"

extern const struct check netchecks[];           /* terminated by .what = NULL */

/* Append those of the TCP ports that are in use to `out`, such as "80, 5050". */
void ports_taken(const uint16_t *ports, size_t count, struct buf *out);
/* Whether a TCP port can be bound at this address (host byte order; 0: all). */
bool port_is_free(uint32_t ip4, uint16_t port);
bool netcheck_has_wireguard(void);
/* Whether the name server at this address forwards to this machine's running `dns`. */
bool netcheck_leads_back(const char *ip);
