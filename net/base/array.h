/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Growing arrays. An array is three variables of its owner: the pointer, the count and the
 * capacity, all zero at first. Growing may move the elements; new ones are not initialised.
 */
#pragma once

#include "net/base/arena.h"

/* Make room for v[count] on the heap: `first` elements at first, then twice as many each time. */
#define ARRAY_GROW(v, count, cap, first) \
	do { \
		if ((count) == (cap)) { \
			(cap) = MAX(2 * (cap), (typeof(cap))(first)); \
			(v) = xrealloc((v), (size_t)(cap) * sizeof(typeof(*(v)))); \
		} \
	} while (0)

/* Like ARRAY_GROW, in an arena. As arena_alloc, it does not fail at the arena's ceiling. */
#define ARRAY_GROW_IN(arena, v, count, cap, first) \
	do { \
		if ((count) == (cap)) { \
			const size_t size_ = sizeof(typeof(*(v))); \
			(cap) = MAX(2 * (cap), (typeof(cap))(first)); \
			(v) = arena_resize((arena), (v), (count) * size_, (cap) * size_); \
		} \
	} while (0)

/* Make room for v[count] and no more. For short arrays, which then need no capacity. */
#define ARRAY_GROW_ONE(v, count) \
	((v) = xrealloc((v), ((size_t)(count) + 1) * sizeof(typeof(*(v)))))
