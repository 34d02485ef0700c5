/* SPDX-License-Identifier: Apache-2.0 */
/* Called directly, so that it is also tested on CPUs with the SHA extensions. */
#define MBEDTLS_ALLOW_PRIVATE_ACCESS
#include "net/tls/sha256_avx2.h"

#include <mbedtls/sha256.h>

#include "net/base/rnd.h"
#include "tests/lib/test.h"

TEST(sha256_avx2, any_number_of_blocks_at_any_address_gives_the_state_of_mbed_tls)
{
	struct rnd rnd;
	rnd_seed(&rnd, test_seed());
	for (size_t blocks = 0; blocks < 100 && sha256_avx2_is_usable(); blocks++) {
		size_t offset = 1 + rnd_below(&rnd, 32), size = offset + 64 * blocks;
		AUTO_FREE uint8_t *data = xmalloc(size);
		mbedtls_sha256_context theirs;
		uint32_t ours[8];
		for (size_t i = 0; i < size; i++)
			data[i] = (uint8_t)rnd_u64(&rnd);
		mbedtls_sha256_init(&theirs);
		EQ_INT(mbedtls_sha256_starts(&theirs, 0), 0);
		memcpy(ours, theirs.state, sizeof(ours));
		EQ_INT(mbedtls_sha256_update(&theirs, data + offset, 64 * blocks), 0);
		sha256_avx2_blocks(ours, data + offset, blocks);
		EQ_MEM(ours, theirs.state, sizeof(ours));
	}
}
