/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A site may run only on a server that is cut off from the private network. The other servers
 * cannot close their ports, at which that server asks for its standing. So their edges relay the
 * site's connections to the public port of that server, still encrypted, after this line:
 *
 *   @MAC SECONDS PROXY TCP4 CLIENT SERVER CLIENT-PORT SERVER-PORT\r\n
 *
 * MAC covers the rest of the line, with a key that only the cluster's edges have. Pure.
 */
#pragma once

#include "roles/edge/edge_int.h"

#define EDGE_DETOUR_MARK '@' /* begins neither TLS nor HTTP */

void edge_detour_write(const uint8_t secret[32], int64_t unix_us, const struct edge_client *from,
		       struct buf *out);
/* Returns the line's length, 0 if more bytes are needed, or -1 if the line is forged or old. */
int edge_detour_read(const uint8_t secret[32], int64_t unix_us, struct str bytes,
		     struct edge_client *from);
