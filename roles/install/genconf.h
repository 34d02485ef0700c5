/* SPDX-License-Identifier: Apache-2.0 */
/* Writes genconf/serve/: the scripts that install and upgrade a machine without SSH. */
#pragma once

#include "roles/install/site.h"

/* With `upgrade`, the script for upgrades also gets a URL, as in DC/OS. */
int genconf(const struct site *s, bool upgrade, struct err *e);
