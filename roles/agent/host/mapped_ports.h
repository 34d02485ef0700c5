/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides who reaches the host ports of containers. Rented machines often have no firewall, so on an
 * installed private agent only private networks and the cluster's nodes do.
 */
#pragma once

#include "roles/agent/agent.h"

/* Put the rules for forwarding in place, and from then on follow the nodes in the view. */
void mapped_ports_guard(struct agent *a);
void mapped_ports_free(struct mapped_ports *m); /* NULL ok */
