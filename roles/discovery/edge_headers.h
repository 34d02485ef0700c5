/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Rules that change the header fields of a request or response. They are text, a line each:
 *
 *   Name: value     replace the field          +Name: value     add one          -Name     remove it
 *
 * As in HAProxy, a value may have %[src], %[dst_port] and %[req.hdr(host)]. Pure.
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/buf.h"

/* Whether rules may touch this field. Those that frame the message belong to the edge. */
bool edge_header_is_free(struct str name);
/* Append a rule to *rules (NULL: none yet). Returns false if it is invalid, or one too many. */
bool edge_headers_add(struct arena *a, const char **rules, struct str line);

enum { EDGE_FACT_CLIENT, EDGE_FACT_PORT, EDGE_FACT_HOST, EDGE_FACTS };
/* Apply rules to a whole HTTP/1 head. Without `facts`, values stay as they are. */
void edge_headers_apply(struct buf *head, const char *rules, const struct str *facts);
/* Whether two names are one to CGI and its heirs, which take '_' for '-'. */
bool edge_header_same(struct str a, struct str b);
