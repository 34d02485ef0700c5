/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which of this node's processes may follow the feed for edges, which shows all apps. */
#pragma once

#include "net/http/http.h"

/* A gate for struct http_routes. `routes` is that struct, after access_attach. */
const struct route *edge_gate(void *routes, const struct http_req *r);
