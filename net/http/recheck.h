/* SPDX-License-Identifier: Apache-2.0 */
/* Ends responses of unknown length, such as event streams, whose client has lost the right to them. */
#pragma once

#include "net/http/http.h"

typedef bool http_recheck_fn(const struct http_req *r, const void *arg);

/*
 * While r's response is such a stream, call `holds` about once a second. If it returns false, the
 * connection is closed as if the client had left. arg must live as long as r.
 */
void http_recheck(struct http_req *r, http_recheck_fn *holds, const void *arg);
