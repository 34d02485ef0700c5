/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Allocates container addresses. Each has a file DIR/NETWORK/ADDRESS that names the container.
 * CNI's host-local plugin uses the same layout, so the two are interchangeable.
 */
#pragma once

#include "net/json.h"

#define POOL_SHARED_DIR "/var/lib/cni/networks"  /* default of the external plugin */

struct pool_range {
	uint32_t net4, first, last, gateway;   /* host byte order */
	int prefix;
};
/* Parse "subnet" and the optional "rangeStart", "rangeEnd" and "gateway". Pure. E_INVALID. */
int pool_range_read(yyjson_val *in, struct pool_range *out, struct err *e);
/* Return the address after `before` (0 to start), wrapping and skipping the gateway. Pure. */
uint32_t pool_next(const struct pool_range *r, uint32_t before);

/*
 * Allocate an address for (owner, interface); *out_range gets its range. E_NOSPACE: all are taken.
 */
int pool_take(const char *dir, const char *network, const char *owner, const char *interface, const struct pool_range *ranges, size_t count,
	      uint32_t *out_ip4, const struct pool_range **out_range, struct err *e);
/* Make `address` the next one that is allocated, if it is free then. */
int pool_offer(const char *dir, const char *network, const char *address, struct err *e);
/* Release the addresses of (owner, interface), if any. */
int pool_give_back(const char *dir, const char *network, const char *owner, const char *interface, struct err *e);
/* Release all addresses except those in `valid`, CNI's list of {"containerID", "ifname"}. */
int pool_sweep(const char *dir, const char *network, yyjson_val *valid, struct err *e);
bool pool_has(const char *dir, const char *network, const char *owner, const char *interface);
