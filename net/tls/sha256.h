/* SPDX-License-Identifier: Apache-2.0 */
/*
 * SHA-256 with the SHA instructions of x86-64, which Mbed TLS calls through
 * dist/patches/mbedtls/sha256.patch. It is several times faster than plain C, which matters for images.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Whether this CPU has the SHA extensions. */
bool sha256_by_cpu(void);
/*
 * The compression function of FIPS 180-4, 6.2.2, over `blocks` 64-byte blocks. Requires
 * sha256_by_cpu().
 */
void sha256_blocks(uint32_t state[8], const uint8_t *data, size_t blocks);
