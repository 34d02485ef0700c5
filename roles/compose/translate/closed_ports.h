/* SPDX-License-Identifier: Apache-2.0 */
/* The ports that listen only on 127.0.0.1 unless a Compose file names an address. Pure. */
#pragma once

#include "net/json.h"

/* The edge's labels, without HAPROXY_n_, that turn visitors away. Ends with NULL. */
extern const char *const closed_ports_labels[];
/* The name of the database whose usual port this is, or NULL. */
const char *closed_ports_database(int64_t port);
/* Such a port that the app's definition publishes without an address, or 0. */
int64_t closed_ports_find_open(yyjson_val *app);
