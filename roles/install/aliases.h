/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes the name of each DC/OS component an alias of the unit that contains the component, so that
 * `systemctl status dcos-marathon` works.
 */
#pragma once

#include "roles/install/install.h"

/*
 * Leaves exactly the aliases of these kinds of machine; 0 removes all. Aliases are a convenience,
 * so failures are ignored, as on a system whose /usr/local is read-only.
 */
void aliases_write(unsigned kinds);
