/* SPDX-License-Identifier: Apache-2.0 */
/* The state of a loop, private to net/loop. */
#pragma once

#include <ev.h>
#include <pthread.h>
#include <signal.h>

#include "net/base/buf.h"
#include "net/loop/loop.h"

#define LOOP_SPARES 64                /* about the streams active in one turn */

struct loop_spares {
	struct buf bufs[LOOP_SPARES]; /* owned, empty */
	size_t count;
	size_t takes;                 /* since the timer was started */
	struct loop_timer timer;
};

struct loop_signal {
	ev_signal ev;
	struct loop *loop;
	void (*fn)(struct loop *l, int signo, void *arg);
	void *arg;
};

struct work_pool;
struct child_watch;

struct loop {
	struct ev_loop *ev;           /* NULL: a virtual loop */
	struct loop_virtual *virtual; /* borrowed; NULL: a real one */
	ev_check turn;                /* first callback after the sleep: reads the clocks */
	ev_timer wake;                /* due with the first timer of the heap */
	int64_t wake_us;              /* what `wake` is set to; 0: not set */
	ev_async async;               /* signalled by other threads */
	bool running, stopped;

	int64_t now_us, unix_us;
	struct rnd rnd;

	struct heap timers;
	int64_t lazy_phase_us;        /* where lazy timers fall within a second */
	struct list defers, hooks;
	struct list put_off;          /* struct loop_defer, oldest first */
	struct loop_hook *hook_next;  /* while hooks run: the one after the running one */
	struct loop_spares spares;
	struct list child_watches, ends;
	struct loop_signal *signals[NSIG];
	struct { void *value; void (*free_fn)(void *value); } slots[LOOP_SLOTS];
	struct work_pool *pool;       /* NULL until the first work_submit; owned */

	pthread_mutex_t post_lock;    /* guards posts */
	struct list posts;

	int64_t mark_us;              /* when the last callback returned */
	int64_t longest_us;           /* of this turn */
	const void *longest_fn;
	int64_t turn_start_us;
	int64_t long_turn_us;         /* turn_start_us at the last call of loop_has_time */
	uint64_t slow_turns;
	int64_t cpu_us, cpu_read_us;  /* the thread's CPU time, and when it was read; 0: it is not */
};

/* Initialise what real and virtual loops share. l->rnd must be seeded. */
void loop_init(struct loop *l);
void loop_take_time(struct loop *l);    /* of a real loop */
/* The phases of a turn: posts from other threads; then timers, defers and hooks. */
void loop_run_posts(struct loop *l);
void loop_end_turn(struct loop *l);

/* watch.c: record the duration of the callback fn, which has just returned. */
void loop_ran(struct loop *l, const void *fn);

/* timer.c */
void timer_run_due(struct loop *l);

/* work.c: run the done callbacks of finished work; stop the threads. */
void work_run_done(struct loop *l);
void work_pool_free(struct work_pool *p);

/* spare.c */
void loop_spares_free(struct loop *l);

/* child.c */
void child_watches_free(struct loop *l);
