/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The addresses that may use plain HTTP where others need TLS: this machine, the masters and agents
 * of the view, and the ranges of --plain-http.
 */
#pragma once

#include "net/base/map.h"
#include "roles/node/node.h"

struct insiders {                /* zeroed: empty */
	struct map nodes;            /* by address */
	int64_t next_read_us;
};

void insiders_fini(struct insiders *in);
bool insiders_have(struct insiders *in, struct node *n, const char *address);
