/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads the policies of the host firewall, whether nft(8), firewalld, iptables-nft or iptables-legacy
 * set them. Requires root.
 */
#pragma once

#include "net/base/base.h"

enum firewall_hook { FIREWALL_INPUT = 1, FIREWALL_FORWARD = 2 };      /* NF_INET_LOCAL_IN, NF_INET_FORWARD */

/*
 * Whether a chain drops IPv4 packets by default; `out` gets its name, such as "chain FORWARD of
 * table filter". Also false if the kernel cannot be queried.
 */
bool firewall_drops(enum firewall_hook hook, char out[64]);
/* A number that changes with the chains and policies of iptables' filter, as when Docker starts. */
uint64_t firewall_shape(void);
