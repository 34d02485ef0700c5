/* SPDX-License-Identifier: Apache-2.0 */
/* /dcos/v1/safeguards: the list, and changes of the cluster's default. For administrators. */
#pragma once

#include "roles/master/alerts/alerts.h"

struct safeguards_api {
	struct master *master; /* both are borrowed */
	struct alerts *alerts;
};

extern const struct route safeguard_routes[]; /* arg: struct safeguards_api * */
