/* SPDX-License-Identifier: Apache-2.0 */
/* Takes prefixes off the paths of requests. */
#pragma once

#include "net/http/http.h"

/* Return path, which has no query, after its first `segments` non-empty segments. */
struct str router_path_skip(struct str path, int segments);
/*
 * Return the request's target after `segments` segments, with its query and original
 * percent-encoding, for the upstream. It starts with '/' and is in the request's arena. A target
 * whose segments are ambiguous is normalized first.
 */
const char *router_path_rest(struct http_req *r, int segments);
