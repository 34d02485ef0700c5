/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The event loop, on libev. A turn runs, in order: work that was put off; callbacks of descriptors,
 * signals and other threads; due timers; defers until none is left; hooks. Then it sleeps. libev
 * provides only the sleep and the descriptors, so this file defines the order. The other files in
 * this folder implement the rest of loop.h.
 */
#include "net/loop/loop_int.h"

#include <errno.h>
#include <time.h>

#include "net/base/log.h"
#include "net/base/time.h"
#include "net/loop/long_turns.h"
#include "net/loop/queues.h"

#define SLOW_TURN_US (10 * MSEC)
#define LONG_TURN_US (20 * MSEC)          /* far below the masters' election timeout of one second */
#define LOGGED_CPU_US (30 * MSEC)
#define CPU_STALE_US (2 * MSEC)           /* reading it takes a system call */

struct loop_posted {
	struct list link;
	void (*fn)(void *arg);
	void *arg;
};

bool loop_has_time(struct loop *l)
{
	bool first = l->long_turn_us != l->turn_start_us;
	l->long_turn_us = l->turn_start_us;
	return first || l->mark_us - l->turn_start_us < LONG_TURN_US;
}

static int64_t thread_cpu_us(void)
{
	struct timespec t = { 0 };
	(void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return t.tv_sec * SEC + t.tv_nsec / 1000;
}

void long_turns_log(struct loop *l)
{
	l->cpu_us = thread_cpu_us();
	l->cpu_read_us = time_now_us();
}

void loop_take_time(struct loop *l)
{
	l->now_us = time_now_us();
	l->unix_us = time_unix_us();
	l->turn_start_us = l->mark_us = l->now_us;
	l->longest_us = 0;
	if (l->cpu_read_us != 0 && l->now_us - l->cpu_read_us > CPU_STALE_US)
		long_turns_log(l);
}

void loop_put_off(struct loop *l, struct loop_defer *d, void (*fn)(struct loop_defer *d))
{
	d->fn = fn;
	list_push(&l->put_off, &d->link);
}

static void loop_run_defer(struct loop *l, struct list *link)
{
	struct loop_defer *d = list_entry(link, struct loop_defer, link);
	void (*fn)(struct loop_defer *d) = d->fn;
	fn(d);                          /* may free d */
	loop_ran(l, (const void *)fn);
}

static void loop_on_turn(struct ev_loop *ev, ev_check *w, int revents UNUSED)
{
	struct loop *l = ev_userdata(ev);
	(void)w;
	loop_take_time(l);
	while (!list_empty(&l->put_off) && l->mark_us - l->turn_start_us < LONG_TURN_US)
		loop_run_defer(l, list_pop(&l->put_off));
}

/* The wake timer only ends the sleep; due timers run at the end of the turn. */
static void loop_on_wake(struct ev_loop *ev, ev_timer *w, int revents UNUSED)
{
	struct loop *l = ev_userdata(ev);
	ev_timer_stop(ev, w);
	l->wake_us = 0;
}

void loop_run_posts(struct loop *l)
{
	struct list posts;
	list_init(&posts);
	pthread_mutex_lock(&l->post_lock);
	for (struct list *n; (n = list_pop(&l->posts));)
		list_push(&posts, n);
	pthread_mutex_unlock(&l->post_lock);
	for (struct list *n; (n = list_pop(&posts));) {
		struct loop_posted *p = list_entry(n, struct loop_posted, link);
		p->fn(p->arg);
		loop_ran(l, (const void *)p->fn);
		free(p);
	}
}

static void loop_on_async(struct ev_loop *ev, ev_async *w, int revents UNUSED)
{
	struct loop *l = ev_userdata(ev);
	(void)w;
	loop_run_posts(l);
	if (l->pool)
		work_run_done(l);
}

void loop_init(struct loop *l)
{
	l->lazy_phase_us = (int64_t)rnd_below(&l->rnd, SEC);
	list_init(&l->defers);
	list_init(&l->hooks);
	list_init(&l->put_off);
	list_init(&l->child_watches);
	list_init(&l->ends);
	list_init(&l->posts);
	pthread_mutex_init(&l->post_lock, NULL);
}

struct loop *loop_new(void)
{
	struct loop *l = xcalloc(1, sizeof *l);
	l->ev = ev_loop_new(EVFLAG_NOENV | EVFLAG_NOSIGMASK | EVBACKEND_EPOLL);
	if (!l->ev) {
		LOG(ERROR, "no event loop", "reason=%s next=raise the limit of open files", strerror(errno));
		exit(1);
	}
	ev_set_userdata(l->ev, l);
	rnd_seed_os(&l->rnd);
	loop_init(l);
	(void)signal(SIGPIPE, SIG_IGN);         /* writes to a broken connection get EPIPE instead */

	ev_check_init(&l->turn, loop_on_turn);
	ev_set_priority(&l->turn, EV_MAXPRI);
	ev_check_start(l->ev, &l->turn);
	ev_init(&l->wake, loop_on_wake);
	ev_async_init(&l->async, loop_on_async);
	ev_async_start(l->ev, &l->async);
	loop_take_time(l);
	return l;
}

void loop_free(struct loop *l)
{
	if (!l)
		return;
	for (struct list *n; (n = list_pop(&l->ends));) {
		struct loop_end *end = list_entry(n, struct loop_end, link);
		end->fn(end);
	}
	work_pool_free(MOVE(l->pool));
	for (size_t i = 0; i < LOOP_SLOTS; i++)
		if (l->slots[i].value)
			l->slots[i].free_fn(MOVE(l->slots[i].value));
	child_watches_free(l);
	for (size_t i = 0; i < ARRAY_LEN(l->signals); i++)
		if (l->signals[i]) {
			ev_signal_stop(l->ev, &l->signals[i]->ev);
			free(l->signals[i]);
		}
	for (struct list *n; (n = list_pop(&l->posts));)
		free(list_entry(n, struct loop_posted, link));
	while (list_pop(&l->defers)) { }
	while (list_pop(&l->hooks)) { }
	while (list_pop(&l->put_off)) { }
	loop_spares_free(l);
	while (heap_pop_due(&l->timers, INT64_MAX)) { }
	heap_fini(&l->timers);
	if (l->ev)
		ev_loop_destroy(l->ev);
	pthread_mutex_destroy(&l->post_lock);
	free(l);
}

static void loop_run_defers(struct loop *l)
{
	for (struct list *n; (n = list_pop(&l->defers));)
		loop_run_defer(l, n);
}

static void loop_run_hooks(struct loop *l)
{
	struct list *n = l->hooks.next;
	while (n != &l->hooks) {
		struct loop_hook *h = list_entry(n, struct loop_hook, link);
		void (*fn)(struct loop_hook *h) = h->fn;
		l->hook_next = list_entry(n->next, struct loop_hook, link);     /* loop_hook_remove updates it */
		fn(h);                          /* may remove and free h */
		loop_ran(l, (const void *)fn);
		n = &l->hook_next->link;
	}
	l->hook_next = NULL;
}

void loop_end_turn(struct loop *l)
{
	timer_run_due(l);
	loop_run_defers(l);
	loop_run_hooks(l);

	int64_t busy = l->mark_us - l->turn_start_us;
	if (busy > SLOW_TURN_US) {
		l->slow_turns++;
		LOG(DEBUG, "slow turn", "ms=%lld longest_ms=%lld fn=%p", (long long)(busy / MSEC),
		    (long long)(l->longest_us / MSEC), l->longest_fn);
	}
	const int64_t cpu_us = l->cpu_read_us != 0 && busy > LOGGED_CPU_US ? thread_cpu_us() - l->cpu_us : 0;
	if (cpu_us > LOGGED_CPU_US)
		LOG(INFO, "long turn", "cpu_ms=%lld ms=%lld longest_ms=%lld fn=%p", (long long)(cpu_us / MSEC),
		    (long long)(busy / MSEC), (long long)(l->longest_us / MSEC), l->longest_fn);
}

/* Set the one libev timer to the heap's first timer. */
static void loop_set_wake(struct loop *l)
{
	int64_t due = l->timers.count ? heap_due_us(&l->timers) : 0;
	if (due == l->wake_us)
		return;
	l->wake_us = due;
	if (!due) {
		ev_timer_stop(l->ev, &l->wake);
		return;
	}
	ev_now_update(l->ev);
	l->wake.repeat = (double)MAX(due - time_now_us(), 1) / (double)SEC;
	ev_timer_again(l->ev, &l->wake);
}

/* A hook may add defers. For a timer that means "in the next turn", libev would sleep a millisecond. */
static bool loop_has_more(const struct loop *l)
{
	return !list_empty(&l->defers) || !list_empty(&l->put_off) || heap_due_us(&l->timers) <= l->mark_us + 1;
}

void loop_run(struct loop *l)
{
	l->running = true;
	loop_take_time(l);
	loop_end_turn(l);
	while (!l->stopped) {
		loop_set_wake(l);
		ev_run(l->ev, loop_has_more(l) ? EVRUN_NOWAIT : EVRUN_ONCE);
		loop_end_turn(l);
	}
	l->running = l->stopped = false;
}

void loop_stop(struct loop *l) { l->stopped = true; }
int64_t loop_now_us(struct loop *l) { return l->now_us; }
int64_t loop_unix_us(struct loop *l) { return l->unix_us; }
struct rnd *loop_rnd(struct loop *l) { return &l->rnd; }
uint64_t loop_slow_turns(const struct loop *l) { return l->slow_turns; }

void loop_defer(struct loop *l, struct loop_defer *d, void (*fn)(struct loop_defer *d))
{
	if (list_linked(&d->link))
		return;
	d->fn = fn;
	list_push(&l->defers, &d->link);
}

void loop_defer_cancel(struct loop_defer *d) { list_remove(&d->link); }

void loop_hook_add(struct loop *l, struct loop_hook *h, void (*fn)(struct loop_hook *h))
{
	assert(!list_linked(&h->link));
	h->fn = fn;
	h->loop = l;
	list_push(&l->hooks, &h->link);
	if (l->hook_next && &l->hook_next->link == &l->hooks)
		l->hook_next = h;       /* added by the last hook: run it before the loop sleeps */
}

void loop_hook_remove(struct loop_hook *h)
{
	if (!list_linked(&h->link))
		return;
	if (h->loop->hook_next == h)
		h->loop->hook_next = list_entry(h->link.next, struct loop_hook, link);
	list_remove(&h->link);
}

void loop_end_add(struct loop *l, struct loop_end *end, void (*fn)(struct loop_end *end))
{
	end->fn = fn;
	list_push(&l->ends, &end->link);
}

void loop_end_remove(struct loop_end *end) { list_remove(&end->link); }

void loop_post(struct loop *l, void (*fn)(void *arg), void *arg)
{
	struct loop_posted *p = xcalloc(1, sizeof *p);
	p->fn = fn;
	p->arg = arg;
	pthread_mutex_lock(&l->post_lock);
	list_push(&l->posts, &p->link);
	pthread_mutex_unlock(&l->post_lock);
	if (l->ev)
		ev_async_send(l->ev, &l->async);
}

void *loop_slot_get(struct loop *l, enum loop_slot slot) { return l->slots[slot].value; }

void loop_slot_set(struct loop *l, enum loop_slot slot, void *value, void (*free_fn)(void *value))
{
	assert(!l->slots[slot].value);
	l->slots[slot].value = value;
	l->slots[slot].free_fn = free_fn;
}
