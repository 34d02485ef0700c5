/* SPDX-License-Identifier: Apache-2.0 */
/*
 * FIPS 180-4, 6.2.2, with AVX2 and BMI2. The rounds depend on each other, but the message schedules
 * of successive blocks do not: eight are computed at once, one in each lane of a vector.
 */
#include "net/tls/sha256_avx2.h"

#include <cpuid.h>
#include <immintrin.h>

#define SAVES_YMM  6 /* in XCR0: the kernel keeps the vector registers of a thread */
#define WITH_AVX2  __attribute__((target("avx2,bmi,bmi2")))
#define LANES      8
#define ROTR(x, n) ((x) >> (n) | (x) << (32 - (n))) /* of a word or a vector */

typedef uint32_t lanes __attribute__((vector_size(LANES * sizeof(uint32_t))));

/* __builtin_cpu_supports would run CPUID, which is slow in VMs, at the start of every process. */
__attribute__((target("xsave"))) bool sha256_avx2_is_usable(void)
{
	const unsigned wanted = bit_AVX2 | bit_BMI | bit_BMI2;
	unsigned a, b, c, d;
	return __get_cpuid(1, &a, &b, &c, &d) && (c & bit_OSXSAVE) && (c & bit_AVX) &&
	       (_xgetbv(0) & SAVES_YMM) == SAVES_YMM && __get_cpuid_count(7, 0, &a, &b, &c, &d) &&
	       (b & wanted) == wanted;
}

/* W[t] + K[t] of block i becomes wk[t][i]. */
WITH_AVX2 static void schedule(const uint8_t *data, size_t blocks, lanes wk[64])
{
	lanes w[16] = { 0 };
	for (size_t i = 0; i < blocks; i++)
#pragma GCC unroll 16
		for (size_t t = 0; t < 16; t++) {
			uint32_t word;
			memcpy(&word, data + 64 * i + 4 * t, sizeof(word));
			w[t][i] = __builtin_bswap32(word);
		}
	for (size_t from = 0; from < 64; from += 16)
#pragma GCC unroll 16
		for (size_t t = 0; t < 16; t++) {
			lanes x = w[(t + 1) % 16], y = w[(t + 14) % 16];
			wk[from + t] = w[t] + sha256_round_constants[from + t];
			if (from < 48)
				w[t] += (ROTR(x, 7) ^ ROTR(x, 18) ^ x >> 3) + w[(t + 9) % 16] +
					(ROTR(y, 17) ^ ROTR(y, 19) ^ y >> 10);
		}
}

/* Instead of moving the variables a to h, each round finds them one place earlier in v. */
WITH_AVX2 static void rounds(uint32_t state[8], const lanes wk[64], size_t lane)
{
	uint32_t v[8];
#pragma GCC unroll 8
	for (size_t i = 0; i < 8; i++)
		v[i] = state[i];
#pragma GCC unroll 64
	for (size_t t = 0; t < 64; t++) {
		uint32_t a = v[(0 - t) % 8], b = v[(1 - t) % 8], c = v[(2 - t) % 8];
		uint32_t e = v[(4 - t) % 8], f = v[(5 - t) % 8], g = v[(6 - t) % 8];
		uint32_t t1 = v[(7 - t) % 8] + wk[t][lane] + (e & f) + (~e & g) +
			      (ROTR(e, 6) ^ ROTR(e, 11) ^ ROTR(e, 25));
		uint32_t t2 = (ROTR(a, 2) ^ ROTR(a, 13) ^ ROTR(a, 22)) + (((a ^ b) & (b ^ c)) ^ b);
		v[(3 - t) % 8] += t1;
		v[(7 - t) % 8] = t1 + t2;
	}
#pragma GCC unroll 8
	for (size_t i = 0; i < 8; i++)
		state[i] += v[i];
}

WITH_AVX2 void sha256_avx2_blocks(uint32_t state[8], const uint8_t *data, size_t blocks)
{
	lanes wk[64];
	for (size_t done = 0; done < blocks; done += LANES) {
		size_t count = MIN(blocks - done, (size_t)LANES);
		schedule(data + 64 * done, count, wk);
		for (size_t i = 0; i < count; i++)
			rounds(state, wk, i);
	}
}
