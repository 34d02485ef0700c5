/* SPDX-License-Identifier: Apache-2.0 */
/* The addresses of backends, as both data planes store and use them. Pure. */
#pragma once

#include "net/sock.h"
#include "roles/discovery/vips.h"
#include "roles/lb/l4_maps.h"

/* Return the backend's IPv6 address if `six` and it has one, else its IPv4 address. */
struct l4_addr l4_addr_of(const struct vip_backend *b, bool six);
/* Return the socket address; a mapped address gives AF_INET. */
struct sock_addr l4_addr_sock(const struct l4_addr *a);
