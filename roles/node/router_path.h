/* SPDX-License-Identifier: Apache-2.0 */
/* Path handling shared by the standalone and the built-in Admin Router. */
#pragma once

#include "net/http/http.h"

/* Return path after its first `segments` non-empty segments. */
struct str router_path_skip(struct str path, int segments);
/*
 * Return the request's target after `segments` segments, with its query and original
 * percent-encoding, for the upstream. It starts with '/' and is in the request's arena. A target
 * whose segments are ambiguous is normalized first.
 */
const char *router_path_rest(struct http_req *r, int segments);
/*
 * Join the first `count` segments as a Mesos-DNS name: "group/web/x", 2 -> "web.group". NULL if
 * there are fewer.
 */
char *router_service_name(struct arena *a, struct str path, size_t count);
