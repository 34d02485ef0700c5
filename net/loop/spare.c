/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Caches the memory of short-lived buffers (streams, frames, arenas) while the loop is busy.
 * Returning it to the kernel and faulting it in again would cost more than the work itself. A loop
 * with little to do frees the cache.
 */
#include "net/base/arena.h"
#include "net/loop/loop_int.h"

#define SPARE_BYTES_MIN ((size_t)(4 * KIB))      /* smaller ones are useless as read buffers */
#define SPARE_BYTES_MAX ((size_t)(256 * KIB))    /* a larger buffer is worth a page fault */
#define SPARE_ARENA_BLOCKS 64                    /* about 4 MiB: what a turn of thousands of messages needs */
#define SPARE_REST_US SEC                        /* free the cache after this time … */
#define SPARE_TAKES_MIN 32                       /* … with fewer uses, such as by heartbeats and checks */

static void drop_all(struct loop_spares *s)
{
	while (s->count > 0)
		buf_fini(&s->bufs[--s->count]);
	arena_keep_spares(0);
	buf_keep_spares(false);
}

static void spares_on_timer(struct loop_timer *t)
{
	struct loop_spares *s = container_of(t, struct loop_spares, timer);
	if (s->takes >= SPARE_TAKES_MIN)
		loop_timer_start_lazy(t->loop, t, SPARE_REST_US, spares_on_timer);
	else
		drop_all(s);
	s->takes = 0;
}

void loop_spare_take(struct loop *l, struct buf *b)
{
	struct loop_spares *s = &l->spares;
	if (b->data || s->count == 0)
		return;
	struct buf *from = &s->bufs[--s->count];
	b->data = MOVE(from->data);
	b->cap = from->cap;
	s->takes++;
}

void loop_spare_give(struct loop *l, struct buf *b)
{
	struct loop_spares *s = &l->spares;
	bool keep = b->data && b->cap >= SPARE_BYTES_MIN && b->cap <= MIN(SPARE_BYTES_MAX, b->max) && s->count < LOOP_SPARES && !l->virtual;
	if (keep) {
		s->bufs[s->count++] = (struct buf){ .data = MOVE(b->data), .cap = b->cap };
		if (!loop_timer_active(&s->timer)) {
			arena_keep_spares(SPARE_ARENA_BLOCKS);
			buf_keep_spares(true);
			loop_timer_start_lazy(l, &s->timer, SPARE_REST_US, spares_on_timer);
		}
	}
	buf_fini(b);
}

void loop_spares_free(struct loop *l)
{
	loop_timer_stop(&l->spares.timer);
	drop_all(&l->spares);
}
