/* SPDX-License-Identifier: Apache-2.0 */
/* Between `lb`, which knows the cluster's members, and `install`, which knows the firewall. */
#pragma once

#include "roles/node/machine/versions.h"

/* The addresses of the other nodes, one a line. `dcos-node install firewall` admits them. */
#define FIREWALL_MEMBERS INSTALLED_STATE_DIR "/firewall-members"
