/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reports come through a BPF ring buffer (Documentation/bpf/ringbuf.rst of the kernel): a page with
 * the consumer position, a page with the producer position, then the records, mapped twice so that
 * none wraps. A record is a u32 length with two flags, a u32 offset, and data.
 *
 * Each reported backend is probed with an exponential back-off delay:  PAUSE --timer--> TRYING --connected--> forgotten
 *                                                                        ^----------------' failed
 * Its entry in the `failing` map expires shortly after the next probe would end, so the entry
 * lapses if this process dies.
 */
#include "roles/lb/l4_failing.h"

#include <errno.h>
#include <linux/bpf.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "net/base/list.h"
#include "net/base/log.h"
#include "net/base/map.h"
#include "net/base/time.h"
#include "net/stream.h"
#include "roles/lb/l4_addr.h"

#define TRY_US SEC                       /* connect timeout of a probe */
#define PAUSE_MIN_US (20 * MSEC)         /* first delay; doubles after each failure */
#define PAUSE_MAX_US (5 * SEC)
#define HEADER_BYTES 8
#define BUSY (1u << 31)
#define DISCARDED (1u << 30)

struct failed {
	struct l4_failing *owner;
	struct l4_addr addr;
	int64_t pause_us, since_us;
	struct loop_timer timer;
	struct stream *trial;            /* NULL between probes */
};

struct l4_failing {
	struct loop *loop;
	int map_fd;
	struct loop_fd *watch;
	_Atomic uint64_t *consumed;      /* mapped */
	const _Atomic uint64_t *produced;
	const uint8_t *records;
	size_t page;
	struct map failed;               /* struct l4_addr bytes -> struct failed, owned */
};

static struct str key_of(const struct l4_addr *a) { return str_n((const char *)a, sizeof(*a)); }

/* Make the programs skip the backend until until_us; 0 re-enables it. */
static void tell_programs(struct l4_failing *f, const struct l4_addr *a, int64_t until_us)
{
	union bpf_attr attr = { 0 };
	uint64_t until_ns = (uint64_t)until_us * 1000;
	attr.map_fd = (uint32_t)f->map_fd;
	attr.key = (uintptr_t)a;
	if (until_us > 0)
		attr.value = (uintptr_t)&until_ns;     /* unused fields must be 0 */
	/* the entry expires anyway */
	(void)syscall(SYS_bpf, until_us > 0 ? BPF_MAP_UPDATE_ELEM : BPF_MAP_DELETE_ELEM, &attr, sizeof(attr));
}

static const char *text_of(const struct l4_addr *a, char out[SOCK_ADDR_TEXT])
{
	const struct sock_addr s = l4_addr_sock(a);
	sock_addr_text(&s, out);
	return out;
}

/* ---- probing ---- */

static void on_timer(struct loop_timer *t);

static void pause_trying(struct failed *b)
{
	struct l4_failing *f = b->owner;
	int64_t wait_us = b->pause_us;
	b->pause_us = MIN(b->pause_us * 2, PAUSE_MAX_US);
	tell_programs(f, &b->addr, time_now_us() + wait_us + 2 * TRY_US);
	loop_timer_start(f->loop, &b->timer, wait_us, on_timer);
}

static void forget(struct failed *b)
{
	struct l4_failing *f = b->owner;
	loop_timer_stop(&b->timer);
	stream_free(b->trial);
	tell_programs(f, &b->addr, 0);
	(void)map_remove(&f->failed, key_of(&b->addr));
	free(b);
}

static void on_opened(struct stream *s)
{
	struct failed *b = stream_arg(s);
	char text[SOCK_ADDR_TEXT];
	LOG(INFO, "backend accepts connections again", "backend=%s after_ms=%lld", text_of(&b->addr, text),
	    (long long)((loop_now_us(b->owner->loop) - b->since_us) / MSEC));
	forget(b);
}

static void on_closed(struct stream *s, const struct err *e)
{
	struct failed *b = stream_arg(s);
	(void)e;
	stream_free(MOVE(b->trial));
	pause_trying(b);
}

static const struct stream_events trial_events = { .opened = on_opened, .closed = on_closed };

static void on_timer(struct loop_timer *t)
{
	struct failed *b = container_of(t, struct failed, timer);
	const struct sock_addr to = l4_addr_sock(&b->addr);
	b->trial = stream_connect(b->owner->loop, &to, NULL, NULL, TRY_US, &trial_events, b);
}

/* ---- reports ---- */

static void take_report(struct l4_failing *f, const struct l4_addr *a)
{
	char text[SOCK_ADDR_TEXT];
	if (map_find(&f->failed, key_of(a)) || map_count(&f->failed) >= L4_FAILING_MAX)
		return;
	struct failed *b = xcalloc(1, sizeof(*b));
	*b = (struct failed){ .owner = f, .addr = *a, .pause_us = PAUSE_MIN_US, .since_us = loop_now_us(f->loop) };
	(void)map_put(&f->failed, key_of(a), b);
	LOG(INFO, "backend refused a connection, others are used", "backend=%s", text_of(a, text));
	pause_trying(b);
}

static void on_reports(struct loop_fd *watch, int events)
{
	struct l4_failing *f = loop_fd_arg(watch);
	uint64_t at = atomic_load_explicit(f->consumed, memory_order_relaxed);
	(void)events;
	while (at < atomic_load_explicit(f->produced, memory_order_acquire)) {
		const uint8_t *record = f->records + at % L4_REPORTS_BYTES;
		uint32_t head = atomic_load_explicit((const _Atomic uint32_t *)record, memory_order_acquire), len = head & ~(BUSY | DISCARDED);
		struct l4_addr a;
		if (head & BUSY)
			return;
		memcpy(&a, record + HEADER_BYTES, sizeof(a));
		if (!(head & DISCARDED) && len == sizeof(a))
			take_report(f, &a);
		at += (HEADER_BYTES + len + 7) & ~7ull;
		atomic_store_explicit(f->consumed, at, memory_order_release);
	}
}

/* ---- setup and teardown ---- */

int l4_failing_new(struct loop *l, int map_fd, int reports_fd, struct l4_failing **out, struct err *e)
{
	size_t page = (size_t)sysconf(_SC_PAGESIZE);
	void *own = mmap(NULL, page, PROT_READ | PROT_WRITE, MAP_SHARED, reports_fd, 0);
	if (own == MAP_FAILED)
		return err_sys(e, "map the ring buffer of the VIP programs");
	void *kernel = mmap(NULL, page + 2 * (size_t)L4_REPORTS_BYTES, PROT_READ, MAP_SHARED, reports_fd, (off_t)page);
	if (kernel == MAP_FAILED) {
		(void)err_sys(e, "map the ring buffer of the VIP programs");
		(void)munmap(own, page);
		return e->code;
	}
	struct l4_failing *f = xcalloc(1, sizeof(*f));
	*f = (struct l4_failing){ .loop = l, .map_fd = map_fd, .consumed = own, .produced = kernel,
				  .records = (const uint8_t *)kernel + page, .page = page };
	f->watch = loop_fd_new(l, reports_fd, LOOP_READ, on_reports, f);
	*out = f;
	return 0;
}

void l4_failing_free(struct l4_failing *f)
{
	if (!f)
		return;
	loop_fd_free(f->watch);
	map_each(&f->failed, entry) {
		struct failed *b = entry->value;
		loop_timer_stop(&b->timer);
		stream_free(b->trial);
		free(b);
	}
	map_fini(&f->failed);
	(void)munmap((void *)f->consumed, f->page);
	(void)munmap((void *)f->produced, f->page + 2 * (size_t)L4_REPORTS_BYTES);
	free(f);
}

void l4_failing_keep(struct l4_failing *f, bool (*fn)(void *arg, struct l4_addr a), void *arg)
{
	map_each(&f->failed, entry) {
		struct failed *b = entry->value;
		if (!fn(arg, b->addr))
			forget(b);
	}
}

size_t l4_failing_count(const struct l4_failing *f) { return map_count(&f->failed); }
