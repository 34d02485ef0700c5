/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Edges have no credentials. This decides which of the node's processes count as edges, and passes
 * their reports to the leading master in the node's name. It also writes their logs (edge_logs.h).
 */
#pragma once

#include "net/http/http.h"

/* A gate for struct http_routes. `routes` is that struct, after access_attach. */
const struct route *edge_gate(void *routes, const struct http_req *r);
