/* SPDX-License-Identifier: Apache-2.0 */
/*
 * SHA-256 by the SHA extensions of x86-64, see sha256.h. The instructions take the eight words of the state as {a,b,e,f} and {c,d,g,h},
 * and do two rounds at a time. The message schedule is a ring of four vectors: W[t-16..t-1] while W[t..t+3] is made.
 * Source of the instructions: Intel SDM, volume 2, SHA256RNDS2, SHA256MSG1, SHA256MSG2.
 */
#include "net/tls/sha256.h"

#include <cpuid.h>
#include <immintrin.h>

#define LEAF1_ECX_SSE41 (1U << 19)
#define LEAF7_EBX_SHA (1U << 29)

static const uint32_t sha256_round_constants[64] __attribute__((aligned(16))) = {
	0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5,
	0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174,
	0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
	0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967,
	0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85,
	0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
	0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
	0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2,
};

bool sha256_by_cpu(void)
{
	static _Atomic enum { NOT_ASKED, ABSENT, PRESENT } known;      /* cached, as CPUID is slow in VMs */
	unsigned a, b = 0, c = 0, d;
	if (known == NOT_ASKED) {
		bool sse41 = __get_cpuid(1, &a, &b, &c, &d) && (c & LEAF1_ECX_SSE41);
		bool sha = sse41 && __get_cpuid_count(7, 0, &a, &b, &c, &d) && (b & LEAF7_EBX_SHA);
		known = sha ? PRESENT : ABSENT;
	}
	return known == PRESENT;
}

__attribute__((target("sha,sse4.1"))) static void one_block(__m128i *abef, __m128i *cdgh, const uint8_t *data)
{
	const __m128i big_endian = _mm_set_epi64x(0x0c0d0e0f08090a0b, 0x0405060700010203);
	__m128i w[4], x = *abef, y = *cdgh;
#pragma GCC unroll 16
	for (size_t i = 0; i < 16; i++) {
		if (i < 4) {
			w[i] = _mm_shuffle_epi8(_mm_loadu_si128((const __m128i *)(const void *)(data + 16 * i)), big_endian);
		} else {
			__m128i last = w[(i + 3) % 4];
			__m128i sum = _mm_add_epi32(_mm_sha256msg1_epu32(w[i % 4], w[(i + 1) % 4]), _mm_alignr_epi8(last, w[(i + 2) % 4], 4));
			w[i % 4] = _mm_sha256msg2_epu32(sum, last);
		}
		__m128i wk = _mm_add_epi32(w[i % 4], _mm_load_si128((const __m128i *)(const void *)(sha256_round_constants + 4 * i)));
		y = _mm_sha256rnds2_epu32(y, x, wk);
		x = _mm_sha256rnds2_epu32(x, y, _mm_shuffle_epi32(wk, 0x0e));
	}
	*abef = _mm_add_epi32(*abef, x);
	*cdgh = _mm_add_epi32(*cdgh, y);
}

__attribute__((target("sha,sse4.1"))) void sha256_blocks(uint32_t state[8], const uint8_t *data, size_t blocks)
{
	__m128i abef = _mm_set_epi32((int)state[0], (int)state[1], (int)state[4], (int)state[5]);
	__m128i cdgh = _mm_set_epi32((int)state[2], (int)state[3], (int)state[6], (int)state[7]);
	for (; blocks > 0; blocks--, data += 64)
		one_block(&abef, &cdgh, data);
	state[0] = (uint32_t)_mm_extract_epi32(abef, 3);
	state[1] = (uint32_t)_mm_extract_epi32(abef, 2);
	state[4] = (uint32_t)_mm_extract_epi32(abef, 1);
	state[5] = (uint32_t)_mm_extract_epi32(abef, 0);
	state[2] = (uint32_t)_mm_extract_epi32(cdgh, 3);
	state[3] = (uint32_t)_mm_extract_epi32(cdgh, 2);
	state[6] = (uint32_t)_mm_extract_epi32(cdgh, 1);
	state[7] = (uint32_t)_mm_extract_epi32(cdgh, 0);
}
