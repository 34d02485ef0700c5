/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tests this machine's firewall with real connections, whichever program wrote its rules. Two
 * temporary network namespaces play the internet and a container:
 *
 *   internet --- vethdcosprobe --- this machine --- m-probe --- container
 *
 * No packet leaves the machine, and the links vanish with the process. The test cannot see a
 * provider's firewall, and rules that name the real uplink do not apply to it. Blocks for up to a
 * few seconds, and needs root.
 */
#pragma once

#include "net/base/err.h"

/* Each is true if the firewall blocks that way. */
struct firewall_verdict {
	bool visitors;   /* from the internet to port 80 or 443 */
	bool to_machine; /* from a container to this machine, as for its name server */
	bool outward;    /* from a container to the internet */
};

/* `visitors`: whether to test that way. An error means that the test itself cannot be made. */
int firewall_probe(bool visitors, struct firewall_verdict *out, struct err *e);
/* "visitors from ports 80 and 443, and containers from the internet"; NULL if nothing is blocked. */
const char *firewall_probe_text(const struct firewall_verdict *v);
