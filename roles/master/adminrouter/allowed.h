/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Limits Admin Router, and so the web page and the API, to the networks of --allowed-networks. The
 * machine itself and the cluster's nodes and containers are always allowed. Also refuses a `dcos`
 * that is more than one release from this master.
 */
#pragma once

#include "roles/master/master.h"

struct allowed_networks;

int allowed_networks_check(const struct master_config *c, struct err *e); /* validates the flag */
/* Sets the gate of `routes`. Returns NULL if the flag is not set. */
struct allowed_networks *allowed_networks_new(const struct master *m, struct http_routes *routes);
void allowed_networks_free(struct allowed_networks *n); /* NULL ok */
