/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/arena.h"

#include <stdarg.h>

#include "net/base/format.h"
#include "net/base/large.h"

#define ARENA_ALIGN 16
#define ARENA_BLOCK_FIRST 1024
#define ARENA_BLOCK_SMALL 4096            /* malloc unmaps larger blocks on every free … */
#define ARENA_BLOCK_MAX (60 * 1024)       /* … so those all have this size, and a busy thread caches them */
#define ARENA_LARGE (2 * 1024 * 1024)     /* an arena that has used this much … */
#define ARENA_BLOCK_HUGE (8 * 1024 * 1024) /* … goes on with blocks that xmalloc gives huge pages */

/*
 * The builds with glibc are those with AddressSanitizer. There, only the bytes that were asked for
 * may be touched, allocations lie apart, and a reset gives no address out again.
 */
#ifdef __GLIBC__
#include <sanitizer/asan_interface.h>
#define ARENA_GAP ARENA_ALIGN
#else
#define ARENA_GAP 0
#define ASAN_POISON_MEMORY_REGION(p, size) ((void)(p), (void)(size))
#define ASAN_UNPOISON_MEMORY_REGION(p, size) ((void)(p), (void)(size))
#endif

struct arena_block {
	struct arena_block *next;
	size_t size, used;
	alignas(ARENA_ALIGN) uint8_t data[];
};

/*
 * Cached blocks, by size. Small ones are cached too: a batch of requests frees whole groups of them,
 * which malloc would unmap.
 */
static const size_t spare_sizes[] = { ARENA_BLOCK_MAX, ARENA_BLOCK_FIRST, ARENA_BLOCK_SMALL / 2, ARENA_BLOCK_SMALL };
#ifdef __GLIBC__
#define SPARE_SIZES 1                     /* so the sanitizers see when a small one is used after its end */
#else
#define SPARE_SIZES ARRAY_LEN(spare_sizes)
#endif

static thread_local struct arena_spares {
	struct arena_block *head;
	size_t count;
} spares[SPARE_SIZES];
static thread_local size_t spares_max;

/* NULL: blocks of this size are not cached. */
static struct arena_spares *spares_of(size_t size)
{
	for (size_t i = 0; i < SPARE_SIZES; i++)
		if (spare_sizes[i] == size)
			return &spares[i];
	return NULL;
}

static struct arena_block *spare_take(struct arena_spares *s)
{
	struct arena_block *b = s->head;
	s->head = b->next;
	s->count--;
	return b;
}

void arena_keep_spares(size_t max)
{
	spares_max = max;
	for (size_t i = 0; i < SPARE_SIZES; i++)
		while (spares[i].count > max)
			free(spare_take(&spares[i]));
}

static void block_free(struct arena_block *b)
{
	struct arena_spares *s = spares_of(b->size);
	if (!s || s->count >= spares_max) {
		ASAN_UNPOISON_MEMORY_REGION(b->data, b->size);
		large_free(b, sizeof(*b) + b->size);
		return;
	}
	ASAN_POISON_MEMORY_REGION(b->data, b->size);
	b->next = s->head;
	s->head = b;
	s->count++;
}

void arena_init(struct arena *a, size_t max) { *a = (struct arena){ .max = max }; }

void arena_fini(struct arena *a)
{
	while (a->head) {
		struct arena_block *next = a->head->next;
		block_free(a->head);
		a->head = next;
	}
	a->used = 0;
}

void arena_reset(struct arena *a)
{
	struct arena_block *keep = a->head && a->head->size <= ARENA_BLOCK_MAX ? a->head : NULL;
	if (keep)
		a->head = keep->next;
	arena_fini(a);
	if (keep) {
		keep->next = NULL;
		keep->used = ARENA_GAP > 0 ? keep->used : 0;
		ASAN_POISON_MEMORY_REGION(keep->data, keep->size);
	}
	a->head = keep;
}

static bool round_up(size_t size, size_t *out)
{
	size_t n;
	if (ckd_add(&n, size, (size_t)ARENA_ALIGN - 1))
		return false;
	*out = n & ~(size_t)(ARENA_ALIGN - 1);
	return true;
}

/* The size of blocks once they have stopped doubling. */
static size_t usual_block_size(const struct arena *a)
{
	if (a->lasting && a->used < ARENA_BLOCK_MAX)
		return ARENA_BLOCK_SMALL;
	return a->used < ARENA_LARGE ? ARENA_BLOCK_MAX : ARENA_BLOCK_HUGE;
}

static struct arena_block *block_new(struct arena *a, size_t at_least)
{
	size_t size = MAX(a->head ? a->head->size * 2 : (size_t)ARENA_BLOCK_FIRST, at_least);
	if (size > ARENA_BLOCK_SMALL)
		size = MAX(usual_block_size(a), at_least);
	else if (size > ARENA_BLOCK_SMALL / 2)
		size = ARENA_BLOCK_SMALL;
	struct arena_spares *s = spares_of(size);
	struct arena_block *b = s && s->count > 0 ? spare_take(s) : large_resize(NULL, 0, sizeof(*b) + size);
	*b = (struct arena_block){ .next = a->head, .size = size };
	ASAN_POISON_MEMORY_REGION(b->data, size);
	a->head = b;
	return b;
}

/* Zeroes the bytes of p from `from` to n, and lets the caller use the first `size`. */
static void *hand_out(uint8_t *p, size_t from, size_t size, size_t n)
{
	ASAN_UNPOISON_MEMORY_REGION(p + from, n - from);
	memset(p + from, 0, n - from);
	ASAN_POISON_MEMORY_REGION(p + size, n - size);
	return p;
}

/* n is the size, rounded up to the alignment. */
static void *allocate(struct arena *a, size_t size, size_t n)
{
	struct arena_block *b = a->head;
	if (!b || b->size - b->used < n + ARENA_GAP)
		b = block_new(a, n);
	else
		b->used += ARENA_GAP;
	void *p = b->data + b->used;
	b->used += n;
	a->used += n;
	return hand_out(p, 0, size, n);
}

void *arena_try(struct arena *a, size_t size)
{
	size_t n;
	return round_up(MAX(size, (size_t)1), &n) && n <= a->max && a->used <= a->max - n ? allocate(a, size, n) : NULL;
}

/* Exceeding the limit is not fatal. Callers whose memory grows with a request check arena_full. */
void *arena_alloc(struct arena *a, size_t size)
{
	size_t n;
	if (!round_up(MAX(size, (size_t)1), &n))
		abort();           /* no size is that large */
	return allocate(a, size, n);
}

void *arena_grow(struct arena *a, void *p, size_t old_size, size_t new_size)
{
	size_t old_n, new_n;
	struct arena_block *b = a->head;
	if (!p)
		return arena_try(a, new_size);
	if (!round_up(MAX(old_size, (size_t)1), &old_n) || !round_up(MAX(new_size, (size_t)1), &new_n))
		return NULL;
	if (new_n <= old_n) {
		ASAN_UNPOISON_MEMORY_REGION(p, new_size);
		return p;
	}
	bool newest = b && (uint8_t *)p + old_n == b->data + b->used;
	if (newest && new_n - old_n <= b->size - b->used && a->used <= a->max && new_n - old_n <= a->max - a->used) {
		b->used += new_n - old_n;
		a->used += new_n - old_n;
		return hand_out(p, old_size, new_size, new_n);
	}
	void *q = arena_try(a, new_size);
	if (q)
		memcpy(q, p, old_size);
	return q;
}

char *arena_str(struct arena *a, struct str s)
{
	char *p = arena_alloc(a, s.len + 1);
	if (s.len)
		memcpy(p, s.p, s.len);
	return p;
}

void *arena_resize(struct arena *a, void *p, size_t old_size, size_t new_size)
{
	void *grown = arena_grow(a, p, old_size, new_size);
	if (grown)
		return grown;
	grown = arena_alloc(a, new_size);
	return old_size > 0 ? memcpy(grown, p, old_size) : grown;
}

char *arena_strdup(struct arena *a, const char *s) { return s ? arena_str(a, str_of(s)) : NULL; }

char *arena_printf(struct arena *a, const char *fmt, ...)
{
	char small[256];
	va_list ap, again;
	va_start(ap, fmt);
	va_copy(again, ap);
	int n = format_list(small, sizeof(small), fmt, ap);
	va_end(ap);
	assert(n >= 0);
	char *p = arena_alloc(a, (size_t)n + 1);
	if ((size_t)n < sizeof(small))
		memcpy(p, small, (size_t)n + 1);
	else
		(void)format_list(p, (size_t)n + 1, fmt, again);
	va_end(again);
	return p;
}
