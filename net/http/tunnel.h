/* SPDX-License-Identifier: Apache-2.0 */
/* Joins two connections after a 101, with back-pressure, until both have ended. */
#pragma once

#include "net/http/http.h"

/*
 * Takes both streams. opener: the request that has switched protocols in this callback; the tunnel
 * is cut when its permission ends. NULL on a client's side.
 */
void http_tunnel_start(struct http_req *opener, struct stream *client, struct stream *server);
