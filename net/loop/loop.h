/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A process's event loop: descriptors, timers, signals and hooks. One iteration is called a turn.
 * This is a thin typed layer over libev, so that a simulator can replace it. Everything except
 * loop_post runs on the loop's thread.
 */
#pragma once

#include "net/base/base.h"
#include "net/base/err.h"
#include "net/base/heap.h"
#include "net/base/list.h"
#include "net/base/rnd.h"

struct loop;
struct work;

struct loop *loop_new(void);            /* exits if the kernel has no descriptors left */
void loop_free(struct loop *l);
void loop_run(struct loop *l);          /* until loop_stop */
void loop_stop(struct loop *l);
/*
 * Whether to do some milliseconds of work in this turn, or to yield and retry in the next. For work
 * that comes in bursts. The first caller in a turn always gets true.
 */
bool loop_has_time(struct loop *l);
int64_t loop_now_us(struct loop *l);    /* monotonic, as of this turn's start */
int64_t loop_unix_us(struct loop *l);   /* wall clock, as of this turn's start */
struct rnd *loop_rnd(struct loop *l);
uint64_t loop_slow_turns(const struct loop *l);  /* turns over 10 ms so far; each is logged at DEBUG with its longest callback */

/*
 * For simulators: a loop with an externally set clock, no descriptors and no threads. It does not
 * support loop_run, loop_fd_*, loop_signal and child_*. Its behaviour depends only on its owner and
 * the seed.
 */
struct loop_virtual {
	int64_t now_us, unix_us;     /* read at the start of every turn */
	/* A job was submitted: run loop_virtual_work_run later, then, on another turn, loop_virtual_work_done. */
	void (*work)(struct loop_virtual *v, struct work *w);
	void (*work_cancelled)(struct loop_virtual *v, struct work *w);  /* the job will not run: drop all references to *w */
};
/* v is borrowed; free the loop with loop_free */
struct loop *loop_new_virtual(struct loop_virtual *v, uint64_t seed);
int64_t loop_virtual_next(struct loop *l);       /* time of the next turn: now_us, a timer's, or INT64_MAX */
void loop_virtual_turn(struct loop *l);          /* runs posts, due timers, defers and hooks once */
void loop_virtual_work_run(struct work *w);      /* runs fn; only if the job was not cancelled */
void loop_virtual_work_done(struct work *w);     /* runs done, then a turn; required for every job that ran */

/* Timers. The caller provides zeroed storage. Starting a running timer reschedules it. */
struct loop_timer {
	struct heap_node node;
	void (*fn)(struct loop_timer *t);
	struct loop *loop;
	bool lazy;                               /* may be late by a quarter of its delay (max 1 s), to batch wakeups */
};
void loop_timer_start(struct loop *l, struct loop_timer *t, int64_t delay_us, void (*fn)(struct loop_timer *t));
void loop_timer_start_lazy(struct loop *l, struct loop_timer *t, int64_t delay_us, void (*fn)(struct loop_timer *t));
void loop_timer_stop(struct loop_timer *t);      /* harmless when not running */
static inline bool loop_timer_active(const struct loop_timer *t) { return t->node.at != 0; }

/* Descriptors. */
enum { LOOP_READ = 1, LOOP_WRITE = 2 };
struct loop_fd;
struct loop_fd *loop_fd_new(struct loop *l, int fd, int events, void (*fn)(struct loop_fd *w, int events), void *arg);
void loop_fd_set(struct loop_fd *w, int events); /* 0 pauses */
void loop_fd_free(struct loop_fd *w);            /* NULL ok; does not close the descriptor; safe inside its callback */
void *loop_fd_arg(const struct loop_fd *w);

/* Run fn later in this turn, after the callbacks that are running now; once per start. */
struct loop_defer {
	struct list link;
	void (*fn)(struct loop_defer *d);
};
void loop_defer(struct loop *l, struct loop_defer *d, void (*fn)(struct loop_defer *d));  /* no-op when already waiting */
void loop_defer_cancel(struct loop_defer *d);

/*
 * Called once per turn, after all callbacks and defers and before the loop sleeps, to flush the
 * turn's work in one batch.
 */
struct loop_hook {
	struct list link;
	struct loop *loop;
	void (*fn)(struct loop_hook *h);
};
void loop_hook_add(struct loop *l, struct loop_hook *h, void (*fn)(struct loop_hook *h));
void loop_hook_remove(struct loop_hook *h);

/*
 * A cache of buffer memory for a busy loop. loop_spare_take gives cached memory, if any, to a
 * buffer that has none. Call loop_spare_give instead of buf_fini.
 */
struct buf;
void loop_spare_take(struct loop *l, struct buf *b);
void loop_spare_give(struct loop *l, struct buf *b);

/* For objects that only the loop still owns: loop_free calls fn to free them. */
struct loop_end {
	struct list link;
	void (*fn)(struct loop_end *end);
};
void loop_end_add(struct loop *l, struct loop_end *end, void (*fn)(struct loop_end *end));
void loop_end_remove(struct loop_end *end);      /* harmless when not added */

/* Signals; one handler each. */
void loop_signal(struct loop *l, int signo, void (*fn)(struct loop *l, int signo, void *arg), void *arg);
/* Before an exec, which would lose a caught signal: restores the default action, and takes it if the signal has come. */
void loop_signal_give_back(int signo);

/*
 * Per-loop state of a module, such as the HTTP client's idle connections. Initially NULL; loop_free
 * passes it to free_fn.
 */
enum loop_slot { LOOP_SLOT_HTTP_POOL, LOOP_SLOTS };
void *loop_slot_get(struct loop *l, enum loop_slot slot);
void loop_slot_set(struct loop *l, enum loop_slot slot, void *value, void (*free_fn)(void *value));

/* From any thread: wake the loop and run fn(arg) on it. */
void loop_post(struct loop *l, void (*fn)(void *arg), void *arg);

/*
 * Worker threads for blocking work: fn runs on a worker, then done on the loop. The caller keeps *w
 * valid until done.
 */
struct work {
	void (*fn)(struct work *w);
	void (*done)(struct work *w);
	struct list link;
	struct loop *loop;
	bool cancelled, queued;
};
void work_submit(struct loop *l, struct work *w, void (*fn)(struct work *w), void (*done)(struct work *w));
/*
 * Returns true if the work had not started: it never will, and *w may be reused. Otherwise done is
 * still called, with w->cancelled set, and must release *w's resources.
 */
bool work_cancel(struct work *w);

/* Child processes. */
struct child {
	pid_t pid;                                            /* 0: none */
	struct child_watch *watch;                            /* owned by child.c; NULL: not watched */
	void (*exited)(struct child *c, int wait_status);     /* on the loop, after the pid has been reaped */
	struct loop *loop;
};
struct child_spec {
	const char *path;           /* executable; NULL: this executable (/proc/self/exe) */
	char *const *argv;
	char *const *envp;          /* NULL: ours */
	int stdin_fd, stdout_fd, stderr_fd;   /* -1: /dev/null; the child gets duplicates, caller keeps its own */
	const int *keep_fds;        /* further descriptors that stay open in the child under their own numbers */
	size_t keep_fd_count;
	int pdeathsig;              /* 0: none */
	bool new_session;           /* setsid */
	bool sealed;                /* with path NULL: make the child's /proc/PID/exe read-only */
	int netns_fd, mntns_fd;     /* join these namespaces first; -1: none */
	const char *cgroup_procs[16]; /* files the child writes "0" to before exec; NULL-terminated */
};
#define CHILD_SPEC_INIT { .stdin_fd = -1, .stdout_fd = -1, .stderr_fd = -1, .netns_fd = -1, .mntns_fd = -1 }
int child_start(struct loop *l, struct child *c, const struct child_spec *spec,
		void (*exited)(struct child *c, int wait_status), struct err *e);
/*
 * Re-execute this program from a read-only mount. Returns if it already runs from one, or if that
 * fails.
 */
void child_seal(char *const argv[]);
/*
 * Run fn in a detached process that has no terminal and outlives this one. If fork fails, run it
 * here.
 */
void child_leave_behind(void (*fn)(const void *arg), const void *arg);
/* Watch a pid that is our child already. */
int child_adopt(struct loop *l, struct child *c, pid_t pid, void (*exited)(struct child *c, int wait_status), struct err *e);
void child_forget(struct child *c);                           /* no callback; the process keeps running and is reaped */
/* Watch any process (not our child) by pidfd; *exited gets -1 as status. */
int child_watch(struct loop *l, struct child *c, pid_t pid, void (*exited)(struct child *c, int wait_status), struct err *e);
