/* SPDX-License-Identifier: Apache-2.0 */
/* Watches descriptors and signals through libev, and measures how long each callback takes. */
#include "net/loop/loop_int.h"

#include "net/base/time.h"

struct loop_fd {
	ev_io io;
	struct loop *loop;           /* borrowed */
	void (*fn)(struct loop_fd *w, int events);
	void *arg;                   /* borrowed */
};

void loop_ran(struct loop *l, const void *fn)
{
	if (l->virtual)
		return;
	int64_t now = time_now_us();
	int64_t took = now - l->mark_us;
	l->mark_us = now;
	if (took > l->longest_us) {
		l->longest_us = took;
		l->longest_fn = fn;
	}
}

static int loop_to_ev(int events) { return (events & LOOP_READ ? EV_READ : 0) | (events & LOOP_WRITE ? EV_WRITE : 0); }
static int loop_from_ev(int events) { return (events & EV_READ ? LOOP_READ : 0) | (events & EV_WRITE ? LOOP_WRITE : 0); }

static void loop_on_fd(struct ev_loop *ev, ev_io *io, int revents)
{
	struct loop *l = ev_userdata(ev);
	struct loop_fd *w = container_of(io, struct loop_fd, io);
	void (*fn)(struct loop_fd *w, int events) = w->fn;
	fn(w, loop_from_ev(revents));           /* may free w */
	loop_ran(l, (const void *)fn);
}

struct loop_fd *loop_fd_new(struct loop *l, int fd, int events, void (*fn)(struct loop_fd *w, int events), void *arg)
{
	struct loop_fd *w = xcalloc(1, sizeof *w);
	w->loop = l;
	w->fn = fn;
	w->arg = arg;
	ev_io_init(&w->io, loop_on_fd, fd, loop_to_ev(events));
	if (events)
		ev_io_start(l->ev, &w->io);
	return w;
}

void loop_fd_set(struct loop_fd *w, int events)
{
	int want = loop_to_ev(events);
	if (want == (ev_is_active(&w->io) ? w->io.events & (EV_READ | EV_WRITE) : 0))
		return;
	ev_io_stop(w->loop->ev, &w->io);
	ev_io_set(&w->io, w->io.fd, want);
	if (want)
		ev_io_start(w->loop->ev, &w->io);
}

void loop_fd_free(struct loop_fd *w)
{
	if (!w)
		return;
	ev_io_stop(w->loop->ev, &w->io);
	free(w);
}

void *loop_fd_arg(const struct loop_fd *w) { return w->arg; }

static void loop_on_signal(struct ev_loop *ev, ev_signal *w, int revents UNUSED)
{
	struct loop_signal *s = container_of(w, struct loop_signal, ev);
	struct loop *l = ev_userdata(ev);
	s->fn(l, w->signum, s->arg);
	loop_ran(l, (const void *)s->fn);
}

static volatile sig_atomic_t was_caught[NSIG];

static void catch_signal(int signo)
{
	was_caught[signo] = true;
	ev_feed_signal(signo);                   /* libev makes it for signal handlers */
}

void loop_signal_give_back(int signo)
{
	(void)signal(signo, SIG_DFL);
	if (was_caught[signo])
		(void)raise(signo);
}

void loop_signal(struct loop *l, int signo, void (*fn)(struct loop *l, int signo, void *arg), void *arg)
{
	assert(signo > 0 && signo < NSIG);
	struct loop_signal *s = l->signals[signo];
	if (!s) {
		s = l->signals[signo] = xcalloc(1, sizeof *s);
		ev_signal_init(&s->ev, loop_on_signal, signo);
		ev_signal_start(l->ev, &s->ev);
		was_caught[signo] = false;
		/* In place of libev's handler, which tells nobody before the next turn. */
		struct sigaction action = { .sa_handler = catch_signal, .sa_flags = SA_RESTART };
		(void)sigfillset(&action.sa_mask);
		(void)sigaction(signo, &action, NULL);
	}
	s->loop = l;
	s->fn = fn;
	s->arg = arg;
}
