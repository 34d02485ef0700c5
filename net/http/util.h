/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Helpers shared by the server, the client and the proxy. The public ones are in net/http/http.h.
 */
#pragma once

#include "net/http/http.h"

bool http_method_parse(struct str name, enum http_method *out);
/* Whether a header of that name has `token` in its comma-separated list. */
bool http_header_lists(const struct http_headers *h, const char *name, const char *token);
/* Whether the client uses TLS, to us or to a load balancer in front of us. */
bool http_client_uses_tls(const struct http_req *r);
/*
 * Drop "." and resolve ".." (never above the root) in a path that begins with '/', in place.
 * Returns its new length. RFC 3986 5.2.4.
 */
size_t url_remove_dots(char *path, size_t len);
/*
 * Split a request target into the decoded path (no dot segments or NUL; starts with '/', or is "*")
 * and the raw query. Returns false if malformed.
 */
bool http_target_split(struct arena *a, struct str target, struct str *out_path, struct str *out_query);
/* Append "Name: value\r\n"; line breaks inside become spaces. */
void http_head_add(struct buf *out, struct str name, struct str value);
