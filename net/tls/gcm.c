/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The inner loop of AES-GCM, four blocks at a time. Mbed TLS makes several calls for each block,
 * which was a quarter of a busy leader's time. The library still expands the key, handles the last
 * blocks, and makes the tag.
 * Source of the arithmetic: Gueron and Kounavis, "Intel Carry-Less Multiplication Instruction and
 * its Usage for Computing the GCM Mode", algorithms 1 and 5, and "aggregated reduction".
 */
#define MBEDTLS_ALLOW_PRIVATE_ACCESS
#include <cpuid.h>
#include <immintrin.h>
#include <mbedtls/aes.h>
#include <mbedtls/gcm.h>
#include <mbedtls/version.h>

#include "net/base/base.h"
#include "net/tls/hooks.h"

static_assert(MBEDTLS_VERSION_MAJOR == 3 && MBEDTLS_VERSION_MINOR == 6, "this reads private fields: see library/gcm.c");

#define BLOCK ((size_t)16)
#define LANES 4
#define GROUP (LANES * BLOCK)
#define BY_CPU __attribute__((target("aes,pclmul,ssse3")))

/* Whether a bit is set in ECX of CPUID leaf 1. Its header is private. */
int mbedtls_aesni_has_support(unsigned bit);

static __m128i load(const void *from) { return _mm_loadu_si128(from); }
static void store(void *to, __m128i v) { _mm_storeu_si128(to, v); }
BY_CPU static __m128i reversed(__m128i v) { return _mm_shuffle_epi8(v, _mm_set_epi64x(0x0001020304050607, 0x08090a0b0c0d0e0f)); }

/* ---- GF(2^128), on reversed blocks ---- */

struct gf_product { __m128i low, middle, high; };

BY_CPU static inline void add_product(struct gf_product *p, __m128i a, __m128i b)
{
	p->low ^= _mm_clmulepi64_si128(a, b, 0x00);
	p->middle ^= _mm_clmulepi64_si128(a, b, 0x01) ^ _mm_clmulepi64_si128(a, b, 0x10);
	p->high ^= _mm_clmulepi64_si128(a, b, 0x11);
}

/* GCM's bits are reflected, so shift left by one. Then reduce modulo x^128 + x^7 + x^2 + x + 1. */
static inline __m128i reduce(struct gf_product p)
{
	__m128i low = p.low ^ _mm_slli_si128(p.middle, 8), high = p.high ^ _mm_srli_si128(p.middle, 8);
	__m128i low_carry = _mm_srli_epi64(low, 63), high_carry = _mm_srli_epi64(high, 63);
	low = _mm_slli_epi64(low, 1) | _mm_slli_si128(low_carry, 8);
	high = _mm_slli_epi64(high, 1) | _mm_slli_si128(high_carry, 8) | _mm_srli_si128(low_carry, 8);
	low ^= _mm_slli_si128(_mm_slli_epi64(low, 63) ^ _mm_slli_epi64(low, 62) ^ _mm_slli_epi64(low, 57), 8);
	__m128i across = _mm_srli_si128(_mm_slli_epi64(low, 63) ^ _mm_slli_epi64(low, 62) ^ _mm_slli_epi64(low, 57), 8);
	return high ^ low ^ across ^ _mm_srli_epi64(low, 1) ^ _mm_srli_epi64(low, 2) ^ _mm_srli_epi64(low, 7);
}

BY_CPU static __m128i multiply(__m128i a, __m128i b)
{
	struct gf_product p = { 0 };
	add_product(&p, a, b);
	return reduce(p);
}

/* ---- groups of blocks ---- */

/* Encrypts the next counters. Only the last 32 bits of *counter count up. */
BY_CPU static inline void key_stream(const mbedtls_aes_context *aes, __m128i *counter, __m128i out[LANES])
{
	const uint32_t *keys = aes->buf + aes->rk_offset;
	const size_t rounds = (size_t)aes->nr, words = BLOCK / sizeof(*keys);
#pragma GCC unroll 4
	for (size_t i = 0; i < LANES; i++) {
		*counter = _mm_add_epi32(*counter, _mm_cvtsi32_si128(1));
		out[i] = reversed(*counter) ^ load(keys);
	}
	for (size_t round = 1; round < rounds; round++) {
#pragma GCC unroll 4
		for (size_t i = 0; i < LANES; i++)
			out[i] = _mm_aesenc_si128(out[i], load(keys + round * words));
	}
#pragma GCC unroll 4
	for (size_t i = 0; i < LANES; i++)
		out[i] = _mm_aesenclast_si128(out[i], load(keys + rounds * words));
}

/* len is a multiple of GROUP. */
BY_CPU static void update_groups(mbedtls_gcm_context *c, const uint8_t *in, uint8_t *out, size_t len)
{
	__m128i counter = reversed(load(c->y)), hash = reversed(load(c->buf)), powers[LANES], stream[LANES];
	powers[LANES - 1] = reversed(load(c->H[MBEDTLS_GCM_HTABLE_SIZE / 2]));
	for (size_t i = LANES - 1; i > 0; i--)
		powers[i - 1] = multiply(powers[i], powers[LANES - 1]);
	for (size_t at = 0; at < len; at += GROUP) {
		struct gf_product sum = { 0 };
		key_stream(c->cipher_ctx.cipher_ctx, &counter, stream);
#pragma GCC unroll 4
		for (size_t i = 0; i < LANES; i++) {
			__m128i before = load(in + at + i * BLOCK), after = before ^ stream[i];
			__m128i hashed = reversed(c->mode == MBEDTLS_GCM_ENCRYPT ? after : before);
			store(out + at + i * BLOCK, after);
			add_product(&sum, hashed ^ hash, powers[i]);
			hash = _mm_setzero_si128();          /* it goes into the first block only */
		}
		hash = reduce(sum);
	}
	store(c->y, reversed(counter));
	store(c->buf, reversed(hash));
}

static bool cpu_is_able(void)
{
	return mbedtls_aesni_has_support(bit_AES) && mbedtls_aesni_has_support(bit_PCLMUL) && mbedtls_aesni_has_support(bit_SSSE3);
}

size_t tls_gcm_update(mbedtls_gcm_context *c, const uint8_t *in, uint8_t *out, size_t len)
{
	mbedtls_cipher_type_t type = mbedtls_cipher_get_type(&c->cipher_ctx);
	bool aes = type == MBEDTLS_CIPHER_AES_128_ECB || type == MBEDTLS_CIPHER_AES_256_ECB;
	if (!aes || len < GROUP || !cpu_is_able())
		return 0;
	len -= len % GROUP;
	update_groups(c, in, out, len);
	return len;
}
