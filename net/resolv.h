/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the lines of resolv.conf(5). */
#pragma once

#include "net/base/str.h"

struct sock_addr;

enum resolv_kind {
	RESOLV_COMMENT,          /* or an empty line */
	RESOLV_SERVER,
	RESOLV_SEARCH,           /* "search" or "domain" */
	RESOLV_OPTIONS,
	RESOLV_OTHER,
};

struct resolv_entry {
	enum resolv_kind kind;
	struct str line;         /* without the spaces around it and its end */
	struct str value;        /* the first word after the keyword: a server's address */
};

/* Cuts the next line off *rest, which starts as the whole file. False at the end. */
bool resolv_next(struct str *rest, struct resolv_entry *out);
/* The next name server with a valid address, at port 53. Skips scoped addresses such as fe80::1%eth0. */
bool resolv_next_server(struct str *rest, struct sock_addr *out);
