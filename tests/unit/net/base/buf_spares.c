/* SPDX-License-Identifier: Apache-2.0 */
/* Buffers that reuse each other's blocks. */
#include "net/base/buf.h"
#include "tests/lib/test.h"

TEST(buf_spares, buffers_keep_their_text_while_they_grow_through_cached_blocks)
{
	struct buf b[3] = { BUF_INIT, BUF_INIT, BUF_INIT };
	buf_keep_spares(true);
	for (size_t round = 1; round < 2000; round++) {
		size_t n = round % ARRAY_LEN(b);
		for (size_t i = 0; i < round % 700; i++)
			TRUE(buf_putc(&b[n], (char)(n + b[n].len)));
		for (size_t i = 0; i < b[n].len; i += 61)
			EQ_INT(b[n].data[i], (uint8_t)(n + i));
		if (round % 200 == 0)
			buf_fini(&b[n]);
	}
	for (size_t n = 0; n < ARRAY_LEN(b); n++)
		buf_fini(&b[n]);
	buf_keep_spares(false);
}
