/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the kernel how this machine reaches an address. Nothing is sent. */
#pragma once

#include <net/if.h>

#include "net/sock.h"

/* These addresses are unassigned, so they select the default routes. */
#define ANYWHERE  0xc0000201 /* 192.0.2.1 */
#define ANYWHERE6 "2001:db8::1"

struct way {
	struct sock_addr source;
	char link[IF_NAMESIZE]; /* the interface that has the source address */
	unsigned link_flags;    /* IFF_… */
	bool is_local;          /* the destination is an address of this machine */
};

/* Both return false if there is no route. way_find lists all interfaces, and so takes longer. */
bool way_source(const struct sock_addr *to, struct sock_addr *out);
bool way_find(const struct sock_addr *to, struct way *out);
