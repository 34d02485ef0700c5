/* SPDX-License-Identifier: Apache-2.0 */
/* Lets another process continue with a server's listening socket, so that no client is refused. */
#pragma once

#include "net/http/http.h"

/* Like http_listen, on a socket that listens already. Takes ownership of `fd`. */
struct http_server *http_server_on(struct loop *l, int fd, struct tls_ctx *tls, const struct http_routes *routes);
/* The same on a Unix datagram socket, to which another process passes accepted connections. */
struct http_server *http_server_behind(struct loop *l, int fd, const struct http_routes *routes);
int http_server_fd(const struct http_server *s);         /* the listening socket; borrowed */
void http_server_stop_accepting(struct http_server *s);
