/* SPDX-License-Identifier: Apache-2.0 */
/* For sha256.c: its compression function on CPUs without the SHA extensions. */
#pragma once

#include "net/base/base.h"

extern const uint32_t sha256_round_constants[64];

bool sha256_avx2_is_usable(void);
/* As sha256_blocks. Requires sha256_avx2_is_usable(). */
void sha256_avx2_blocks(uint32_t state[8], const uint8_t *data, size_t blocks);
