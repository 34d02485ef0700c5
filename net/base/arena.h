/* SPDX-License-Identifier: Apache-2.0 */
/* Bump allocator with one owner: a request's memory, freed in one call. Not thread-safe. */
#pragma once

#include "net/base/base.h"
#include "net/base/str.h"

struct arena_block;
struct arena {
	struct arena_block *head;  /* newest block; owned */
	size_t used;               /* bytes handed out */
	size_t max;                /* soft limit: past it arena_try fails, but arena_alloc does not */
	bool lasting;              /* see ARENA_INIT_LASTING */
};

#define ARENA_MAX_DEFAULT ((size_t)(512 * MIB))
#define AUTO_ARENA __attribute__((cleanup(arena_fini)))
#define ARENA_INIT { .max = ARENA_MAX_DEFAULT }
/*
 * For objects that are many and outlive their request, such as tasks. Their arenas grow in small
 * blocks: a cached large one is resident as a whole, however little of it is used.
 */
#define ARENA_INIT_LASTING { .max = ARENA_MAX_DEFAULT, .lasting = true }

void arena_init(struct arena *a, size_t max);
void arena_fini(struct arena *a);
void arena_reset(struct arena *a);                   /* frees everything, but keeps one block for reuse */
/*
 * Let this thread cache up to `max` freed 60 KiB blocks for later arenas. The default is 0, which
 * also frees the cache.
 */
void arena_keep_spares(size_t max);
void *arena_try(struct arena *a, size_t size);       /* zeroed, 16-aligned; NULL past the ceiling */
void *arena_alloc(struct arena *a, size_t size);     /* zeroed, 16-aligned; never NULL */
/*
 * Whether the arena is over its limit. Code whose memory grows with a request checks this and
 * rejects the request.
 */
static inline bool arena_full(const struct arena *a) { return a->used > a->max; }
void *arena_grow(struct arena *a, void *p, size_t old_size, size_t new_size);  /* in place when newest; NULL past the ceiling */
/* Like arena_grow, but never NULL: it ignores the limit, as arena_alloc does. */
void *arena_resize(struct arena *a, void *p, size_t old_size, size_t new_size);
char *arena_strdup(struct arena *a, const char *s);  /* NULL gives NULL */
char *arena_str(struct arena *a, struct str s);      /* NUL-terminated copy */
char *arena_printf(struct arena *a, const char *fmt, ...) PRINTF(2, 3);
#define arena_new(a, type) ((type *)arena_alloc((a), sizeof(type)))
#define arena_array(a, type, n) ((type *)arena_alloc((a), sizeof(type) * (size_t)(n)))
