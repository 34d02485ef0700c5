/* SPDX-License-Identifier: Apache-2.0 */
/* net/base/mem.c: what the C library promises of its functions on memory, at every length and alignment that takes another way. */
#include "net/base/base.h"
#include "tests/lib/test.h"

#define LONGEST 200
#define ROOM (2 * LONGEST + 64)

static void fill(uint8_t *v)
{
	for (size_t i = 0; i < ROOM; i++)
		v[i] = (uint8_t)(i * 7 + i / 256);
}

TEST(mem, blocks_are_moved_whole_wherever_they_overlap)
{
	uint8_t is[ROOM], want[ROOM], copy[LONGEST];
	for (size_t len = 0; len <= LONGEST; len++) {
		for (size_t to = 0; to < LONGEST + 32; to += len < 40 ? 1 : 7) {
			size_t from = LONGEST / 2;
			fill(is);
			fill(want);
			for (size_t i = 0; i < len; i++)
				copy[i] = want[from + i];
			for (size_t i = 0; i < len; i++)
				want[to + i] = copy[i];
			TRUE(memmove(is + to, is + from, len) == is + to);
			for (size_t i = 0; i < ROOM; i++)
				EQ_INT(is[i], want[i]);
		}
	}
}

TEST(mem, blocks_are_copied_and_set_to_their_last_byte_and_no_further)
{
	uint8_t from[ROOM], to[ROOM];
	fill(from);
	for (size_t len = 0; len <= LONGEST; len++) {
		for (size_t at = 0; at < 17; at++) {
			for (size_t i = 0; i < ROOM; i++)
				to[i] = 0xee;
			TRUE(memcpy(to + at, from + 3, len) == to + at);
			for (size_t i = 0; i < ROOM; i++)
				EQ_INT(to[i], i >= at && i < at + len ? from[i - at + 3] : 0xee);
			volatile int fill = 0x1a5;             /* only its last byte counts */
			TRUE(memset(to + at, fill, len) == to + at);
			for (size_t i = 0; i < ROOM; i++)
				EQ_INT(to[i], i >= at && i < at + len ? 0xa5 : 0xee);
		}
	}
}

TEST(mem, the_first_byte_that_differs_decides_without_a_sign)
{
	uint8_t a[64] = { 0 }, b[64] = { 0 };
	for (size_t len = 1; len < 40; len++) {
		for (size_t at = 0; at < len; at++) {
			a[at] = 0x80;
			b[at] = 0x7f;
			b[at + 1] = 0xff;
			TRUE(memcmp(a, b, len) > 0);
			TRUE(memcmp(b, a, len) < 0);
			EQ_INT(memcmp(a, b, at), 0);
			a[at] = b[at] = b[at + 1] = 0;
		}
	}
}
