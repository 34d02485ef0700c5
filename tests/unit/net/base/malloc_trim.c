/* SPDX-License-Identifier: Apache-2.0 */
/* The function that dist/patches/musl adds. The sanitizers have an allocator of their own. */
#include <sys/mman.h>

#include "net/base/rnd.h"
#include "tests/lib/test.h"

#ifndef __GLIBC__

/* Whether the page around this address is in memory; an unmapped one is not. */
static bool is_resident(uintptr_t address)
{
	unsigned char state = 0;
	return mincore((void *)(address & ~(uintptr_t)4095), 1, &state) == 0 && (state & 1);
}

TEST(malloc_trim, freed_blocks_between_used_ones_give_up_their_pages)
{
	enum { BYTES = 17000, COUNT = 64 };
	char *blocks[COUNT];
	uintptr_t middles[COUNT];
	size_t before = 0, after = 0;
	for (size_t i = 0; i < COUNT; i++) {
		blocks[i] = xmalloc(BYTES);
		explicit_bzero(blocks[i], BYTES);
		middles[i] = (uintptr_t)blocks[i] + BYTES / 2;
	}
	for (size_t i = 0; i < COUNT; i += 2) {
		free(blocks[i]);
		before += is_resident(middles[i]);
	}
	EQ_INT(malloc_trim(0), 1);
	for (size_t i = 0; i < COUNT; i += 2) {
		after += is_resident(middles[i]);
		free(blocks[i + 1]);
	}
	TRUE(before > 0);
	EQ_INT(after, 0);
}

TEST(malloc_trim, blocks_in_use_keep_their_bytes)
{
	struct {
		uint8_t *bytes;
		size_t size;
	} blocks[250] = { 0 };
	struct rnd rnd;
	rnd_seed(&rnd, test_seed());
	for (size_t round = 0; round < 20000; round++) {
		size_t n = rnd_below(&rnd, ARRAY_LEN(blocks)), changed = 0;
		for (size_t i = 0; i < blocks[n].size; i++)
			changed += blocks[n].bytes[i] != n + 1;
		EQ_INT(changed, 0);
		free(blocks[n].bytes);
		blocks[n].size = 1 + rnd_below(&rnd, 16U << rnd_below(&rnd, 13));
		blocks[n].bytes = memset(xmalloc(blocks[n].size), (int)n + 1, blocks[n].size);
		if (round % 16 == 0)
			(void)malloc_trim(0);
	}
	for (size_t n = 0; n < ARRAY_LEN(blocks); n++)
		free(blocks[n].bytes);
}

#endif
