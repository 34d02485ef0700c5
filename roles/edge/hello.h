/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the name that a client asks for in its first bytes, without consuming them. Pure. */
#pragma once

#include "net/base/str.h"

enum edge_hello {
	EDGE_HELLO_MORE,  /* more bytes are needed */
	EDGE_HELLO_READ,  /* the results point into the input; the name is empty if none was sent */
	EDGE_HELLO_OTHER, /* not this protocol, or a ClientHello that is split before the name */
};

/* The server name of a ClientHello (RFC 8446, 4.1.2; RFC 6066, 3). */
enum edge_hello edge_hello_tls(struct str in, struct str *out_name);
/* The Host and the target of an HTTP/1 request. */
enum edge_hello edge_hello_http(struct str in, struct str *out_name, struct str *out_target);
