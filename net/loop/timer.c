/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The timers of a loop. Lazy timers are rounded up to common instants, so that a process with many
 * of them wakes rarely.
 */
#include "net/loop/loop_int.h"

#define DELAY_MAX_US (100 * 365 * DAY)          /* further away counts as never */

static void timer_start(struct loop *l, struct loop_timer *t, int64_t due_us, void (*fn)(struct loop_timer *t))
{
	loop_timer_stop(t);
	t->loop = l;
	t->fn = fn;
	heap_set(&l->timers, &t->node, due_us);
}

/* At least 1 us, so that a timer that restarts itself cannot keep the turn from ending. */
static int64_t timer_delay(int64_t delay_us) { return MIN(MAX(delay_us, 1), DELAY_MAX_US); }

/* Between two runs of a loop, a command may have blocked for minutes. */
static int64_t timer_now_us(struct loop *l)
{
	if (!l->running && !l->virtual)
		loop_take_time(l);
	return l->now_us;
}

void loop_timer_start(struct loop *l, struct loop_timer *t, int64_t delay_us, void (*fn)(struct loop_timer *t))
{
	t->lazy = false;
	timer_start(l, t, timer_now_us(l) + timer_delay(delay_us), fn);
}

void loop_timer_start_lazy(struct loop *l, struct loop_timer *t, int64_t delay_us, void (*fn)(struct loop_timer *t))
{
	int64_t delay = timer_delay(delay_us);
	int64_t due = timer_now_us(l) + delay;
	int64_t step = SEC;
	while (step > 1 && step > delay / 4)
		step /= 2;
	int64_t past = (due - l->lazy_phase_us % step) % step;
	t->lazy = true;
	timer_start(l, t, past ? due + step - past : due, fn);
}

void loop_timer_stop(struct loop_timer *t)
{
	if (loop_timer_active(t))
		heap_remove(&t->loop->timers, &t->node);
}

void timer_run_due(struct loop *l)
{
	for (struct heap_node *due; (due = heap_pop_due(&l->timers, l->now_us));) {
		struct loop_timer *t = container_of(due, struct loop_timer, node);
		void (*fn)(struct loop_timer *t) = t->fn;
		fn(t);                          /* may free t */
		loop_ran(l, (const void *)fn);
	}
}
