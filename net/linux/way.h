/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the kernel how this machine reaches an address. Nothing is sent. */
#pragma once

#include <net/if.h>

#include "net/sock.h"

struct way {
	struct sock_addr source;
	char link[IF_NAMESIZE]; /* the interface that has the source address */
	unsigned link_flags;    /* IFF_… */
	bool is_local;          /* the destination is an address of this machine */
};

bool way_find(const struct sock_addr *to, struct way *out); /* false: there is no route */
