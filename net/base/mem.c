/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Replaces musl's mem* functions, which copy with `rep movs`: slow to start, and slower still
 * backwards. They took a quarter of a busy master's time. Blocks of up to 16 bytes are moved as two
 * possibly overlapping words, larger ones with vectors.
 */
#define FORTIFY_OFF                      /* it would define these functions too */
#include <stdint.h>
#include <string.h>

#ifndef __GLIBC__                        /* glibc's are fast, and the sanitizers intercept them */

typedef uint8_t vec __attribute__((vector_size(16), aligned(1), may_alias));
typedef uint64_t word8 __attribute__((aligned(1), may_alias));
typedef uint32_t word4 __attribute__((aligned(1), may_alias));
typedef uint16_t word2 __attribute__((aligned(1), may_alias));

#define KEEP_LOOP() __asm__ volatile("" ::: "memory")       /* or the compiler turns the loop into a call to this function */
#define VEC sizeof(vec)

/* Reads everything before writing, so the ranges may overlap. */
#define MOVE_ENDS(type, to, from, n) do { \
	type first = *(const type *)(from), last = *(const type *)((from) + (n) - sizeof(type)); \
	*(type *)(to) = first; \
	*(type *)((to) + (n) - sizeof(type)) = last; \
} while (0)

static inline void move_small(uint8_t *to, const uint8_t *from, size_t n)
{
	if (n >= 16)
		MOVE_ENDS(vec, to, from, n);
	else if (n >= 8)
		MOVE_ENDS(word8, to, from, n);
	else if (n >= 4)
		MOVE_ENDS(word4, to, from, n);
	else if (n >= 2)
		MOVE_ENDS(word2, to, from, n);
	else if (n == 1)
		*to = *from;
}

static void move_up(uint8_t *to, const uint8_t *from, size_t n)
{
	vec last = *(const vec *)(from + n - VEC);
	uint8_t *end = to + n - VEC;
	for (; to < end; to += 2 * VEC, from += 2 * VEC) {
		vec a = *(const vec *)from;
		if (to + VEC >= end) {
			*(vec *)to = a;
			break;
		}
		vec b = *(const vec *)(from + VEC);
		*(vec *)to = a;
		*(vec *)(to + VEC) = b;
		KEEP_LOOP();
	}
	*(vec *)end = last;
}

static void move_down(uint8_t *to, const uint8_t *from, size_t n)
{
	vec first = *(const vec *)from;
	for (; n > VEC; n -= VEC) {
		*(vec *)(to + n - VEC) = *(const vec *)(from + n - VEC);
		KEEP_LOOP();
	}
	*(vec *)to = first;
}

void *memmove(void *to, const void *from, size_t n)
{
	if (n <= 2 * VEC)
		move_small(to, from, n);
	else if ((uintptr_t)to - (uintptr_t)from >= n)
		move_up(to, from, n);
	else
		move_down(to, from, n);
	return to;
}

void *memcpy(void *restrict to, const void *restrict from, size_t n)
{
	if (n <= 2 * VEC)
		move_small(to, from, n);
	else
		move_up(to, from, n);
	return to;
}

void *memset(void *to, int byte, size_t n)
{
	uint8_t *at = to, *end = at + n;
	uint64_t word = (uint8_t)byte * 0x0101010101010101ull;
	if (n >= VEC) {
		vec v = (vec)(__attribute__((vector_size(16))) uint64_t){ word, word };
		for (; at + VEC < end; at += VEC) {
			*(vec *)at = v;
			KEEP_LOOP();
		}
		*(vec *)(end - VEC) = v;
	} else if (n >= 8) {
		*(word8 *)at = *(word8 *)(end - 8) = word;
	} else if (n >= 4) {
		*(word4 *)at = *(word4 *)(end - 4) = (uint32_t)word;
	} else if (n >= 2) {
		*(word2 *)at = *(word2 *)(end - 2) = (uint16_t)word;
	} else if (n == 1) {
		*at = (uint8_t)byte;
	}
	return to;
}

int memcmp(const void *x, const void *y, size_t n)
{
	const uint8_t *a = x, *b = y;
	for (; n >= 8; n -= 8, a += 8, b += 8) {
		uint64_t p = *(const word8 *)a, q = *(const word8 *)b;
		if (p != q)
			return __builtin_bswap64(p) < __builtin_bswap64(q) ? -1 : 1;
	}
	for (; n > 0; n--, a++, b++)
		if (*a != *b)
			return *a < *b ? -1 : 1;
	return 0;
}

#endif
