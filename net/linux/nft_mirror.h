/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the sets and maps of a table equal to a list of elements, by sending the difference. Others
 * create the table, and may delete it. The data of a map has 4 or 8 bytes.
 */
#pragma once

#include "net/base/map.h"
#include "net/linux/nft.h"

struct nft_mirror {
	const char *table;
	const struct nft_map *maps;
	size_t map_count;
	struct map wanted, present; /* index in `maps`, and key -> data */
	uint64_t handle;            /* of the table that `present` describes; 0: unknown */
};

/* Add an element to `wanted`, which map_clear empties. The first bytes of `data` are used. */
void nft_mirror_want(struct nft_mirror *m, size_t index, const void *key, uint64_t data);
bool nft_mirror_wants(const struct nft_mirror *m, size_t index, const void *key);
/* Additions take effect no later than removals. Does nothing while the table is missing. */
int nft_mirror_apply(struct nft_mirror *m, struct err *e);
/* Whether nft_mirror_apply has failed, or the table has been replaced since. */
bool nft_mirror_is_stale(const struct nft_mirror *m);
void nft_mirror_fini(struct nft_mirror *m); /* the elements stay */
