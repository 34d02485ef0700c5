/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Byte streams over sockets, plain or TLS.
 *
 *   CONNECT --connected--> HANDSHAKE --TLS done--> OPEN        any state --failure--> BROKEN
 *         `--------------- plain -----------------^
 *
 * I/O records pending events in `due`. stream_deliver runs from the descriptor's callback or a defer,
 * never inside a function that the owner called, and runs the owner's callbacks in a fixed order: opened, data,
 * eof, drained, closed. Writes are flushed by a hook, so one loop iteration's output is sent together. Empty buffers hold
 * no memory. Each end of an in-memory pair writes into the other's `in`.
 *
 * Streams to clients, which may be slow, lower their watermarks as net/budget.h says.
 */
#include "net/stream.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>

#include "net/budget.h"
#include "net/limits.h"
#include "net/stream_end.h"
#include "net/tls/conn.h"

enum stream_state { STREAM_CONNECT, STREAM_HANDSHAKE, STREAM_OPEN, STREAM_BROKEN };
enum { DUE_OPENED = 1, DUE_DATA = 2, DUE_EOF = 4, DUE_DRAINED = 8, DUE_CLOSED = 16 };

#define READ_BYTES ((size_t)(16 * KIB))
#define READS_A_TURN 8                   /* then yield to other connections */
#define BULK_A_TURN ((size_t)(64 * KIB)) /* bytes per iteration of a bulk stream */
#define HANDSHAKE_BYTES ((size_t)(48 * KIB))     /* the memory of one */
#define UNSENT_MIN_BYTES ((size_t)(8 * KIB))
#define RECEIVE_SMALL_BYTES (128 * 1024) /* the kernel's buffer for a new socket */
#define HANDSHAKE_US (10 * SEC)
#define LINGER_US (5 * SEC)              /* an orphan waits this long for the peer to close */
#define RESET_LOOK_US (20 * MSEC)        /* no event tells that the kernel has delivered everything */

struct stream {
	struct loop *loop;               /* borrowed */
	const struct stream_events *ev;  /* borrowed */
	void *arg;
	int fd;                          /* owned; -1 when connecting failed at once */
	struct loop_fd *watch;
	bool in_memory;                  /* one end of a pair */
	struct stream *other;            /* the other end; NULL once freed */
	struct tls_conn *tls;            /* owned; NULL: plain */
	struct tls_ctx *tls_ctx;         /* borrowed; for the upcoming handshake */
	char *server_name;               /* owned; NULL: none */
	char *target;                    /* owned; client side: the peer's address, for errors */
	enum stream_state state;
	uint8_t due;                     /* events not yet delivered */
	uint8_t busy;                    /* inside a callback of the owner */
	bool freed;                      /* stream_free was called inside one */
	bool paused, was_full;
	bool bulk;                       /* low priority; see stream_bulk */
	bool read_eof;                   /* the peer has ended its side */
	bool read_last;                  /* a read failed, but earlier bytes are still undelivered */
	bool shutting, shut;             /* our side: shutdown requested; shutdown done */
	bool orphan;                     /* stream_close_after_flush: we free ourselves */
	bool unframed;                   /* see stream_guard_end */
	bool broken_off;                 /* an orphan that resets the connection after its output */
	bool guarded;                    /* closing the socket resets the connection */
	bool blocked;                    /* the send buffer is full */
	bool io_swapped;                 /* a TLS read needs to write, or vice versa */
	bool slow;                       /* it has been full */
	bool counted;                    /* among BUDGET_WRITERS */
	bool source;                     /* among BUDGET_SOURCES; under a limit, that sizes its receive buffer */
	size_t reserved_bytes;           /* for any other receive buffer, while it is paused */
	size_t high_bytes;               /* the high watermark; the low one is in proportion */
	size_t unsent_max;               /* the socket's TCP_NOTSENT_LOWAT; 0: not set */
	struct buf in, out;
	size_t out_done;                 /* bytes of `out` already written */
	uint64_t sent_bytes;             /* given to the kernel */
	uint64_t taken_bytes;            /* of those, what the peer had at the last look */
	int64_t taken_us, patience_us;   /* when it last took any */
	int64_t yields_until_us;         /* the first step of its handshake may be put off */
	struct list link;                /* in `orphans` */
	struct loop_defer notify;
	struct loop_hook flush;
	struct loop_end end;             /* an orphan is freed with the loop at the latest */
	struct loop_timer timer;         /* connect and handshake; later the peer's progress */
	struct err *err;                 /* owned; why it broke */
};

static thread_local struct list orphans;

static void stream_on_notify(struct loop_defer *d);
static void stream_on_flush(struct loop_hook *h);

/* ---- Pending events ---- */

static void stream_due(struct stream *s, uint8_t facts)
{
	s->due |= facts;
	loop_defer(s->loop, &s->notify, stream_on_notify);
}

static void stream_watch_update(struct stream *s)
{
	if (!s->watch)
		return;
	int events = 0;
	if (s->state == STREAM_OPEN) {
		if (!s->read_eof && !s->paused)
			events |= LOOP_READ;
		if (s->blocked)
			events |= LOOP_WRITE;
		if (s->io_swapped)
			events |= LOOP_READ | LOOP_WRITE;
	} else if (s->state == STREAM_CONNECT) {
		events = LOOP_WRITE;
	} else if (s->state == STREAM_HANDSHAKE) {
		events = s->blocked ? LOOP_WRITE : LOOP_READ;
	}
	loop_fd_set(s->watch, events);
}

/* e->code 0: an orderly end. */
static void stream_break(struct stream *s, const struct err *e)
{
	if (s->state == STREAM_BROKEN)
		return;
	s->state = STREAM_BROKEN;
	s->err = xmalloc(sizeof *s->err);
	*s->err = *e;
	loop_timer_stop(&s->timer);
	loop_hook_remove(&s->flush);
	stream_watch_update(s);
	stream_due(s, DUE_CLOSED);
}

static void stream_break_sys(struct stream *s, const char *what)
{
	struct err e;
	if (errno == ECONNRESET || errno == EPIPE)
		(void)err_set(&e, E_CLOSED, "%s: the peer has closed the connection", what);
	else
		(void)err_sys(&e, "%s", what);
	stream_break(s, &e);
}

static void stream_end(struct stream *s)
{
	stream_break(s, &(struct err){ .code = 0, .text = "connection ended" });
}

/* ---- Slow and stalled peers ---- */

static void stream_set_guard(struct stream *s, bool on)
{
	const struct linger at_once = { .l_onoff = on };
	if (s->guarded != on && s->fd >= 0)
		(void)setsockopt(s->fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
	s->guarded = on;
}

/*
 * Bytes that the peer has not acknowledged. The backlog alone would hide a slow peer's progress: the
 * kernel holds megabytes and asks for more only when a third of them is gone.
 */
static size_t kernel_backlog(const struct stream *s)
{
	struct pollfd over = { .fd = s->fd };
	int bytes = 0;
	if (s->fd < 0 || ioctl(s->fd, TIOCOUTQ, &bytes) != 0 || bytes <= 0)
		return 0;
	return poll(&over, 1, 0) == 1 ? 0 : (size_t)bytes;       /* the count outlives a reset */
}

static void stream_on_look(struct loop_timer *t);

static void stream_look_later(struct stream *s, int64_t quiet_us)
{
	int64_t delay_us = MIN(s->patience_us / 4, LINGER_US);
	if (s->broken_off)
		delay_us = MIN(delay_us, MAX(quiet_us / 2, RESET_LOOK_US));
	loop_timer_start_lazy(s->loop, &s->timer, delay_us, stream_on_look);
}

static void stream_on_look(struct loop_timer *t)
{
	struct stream *s = container_of(t, struct stream, timer);
	size_t in_kernel = kernel_backlog(s);
	bool waits = in_kernel + stream_backlog(s) > 0;
	struct err e;
	if (s->sent_bytes - in_kernel != s->taken_bytes)
		s->taken_us = loop_now_us(s->loop);
	s->taken_bytes = s->sent_bytes - in_kernel;
	int64_t quiet_us = loop_now_us(s->loop) - s->taken_us;
	if (waits && quiet_us >= s->patience_us) {
		(void)err_set(&e, E_TIMEOUT, "the peer has stopped reading");
		stream_break(s, &e);
	} else if (!waits && s->orphan && (s->broken_off || quiet_us >= LINGER_US)) {
		stream_set_guard(s, s->broken_off);
		stream_free(s);
	} else if (waits || s->orphan) {
		stream_look_later(s, quiet_us);
	}
}

/* Follow the peer's progress until it has taken all output. */
static void stream_follow(struct stream *s)
{
	if (s->patience_us == 0 || s->in_memory || s->state == STREAM_BROKEN || loop_timer_active(&s->timer))
		return;
	s->taken_bytes = s->sent_bytes - kernel_backlog(s);
	s->taken_us = loop_now_us(s->loop);
	stream_look_later(s, 0);
}

/* ---- The budget ---- */

static void stream_count(struct stream *s, bool waits)
{
	if (s->counted != waits)
		budget_count(BUDGET_WRITERS, waits);
	s->counted = waits;
}

/* The only place where the watermark moves, so an owner that saw a full stream always gets `drained`. */
static void stream_weigh(struct stream *s)
{
	s->was_full |= stream_full(s);
	if (!budget_is_limited() && !s->in_memory && s->patience_us == 0)
		return;
	stream_count(s, stream_backlog(s) > 0);
	s->high_bytes = budget_share(BUDGET_WRITERS) - budget_is_limited();      /* one read fills it */
	s->was_full |= stream_full(s);
}

/* The peer has taken some output. */
static void stream_eased(struct stream *s)
{
	if (stream_backlog(s) == 0)
		stream_count(s, false);
	if (!s->was_full || stream_backlog(s) >= s->high_bytes / (LIMIT_STREAM_HIGH_BYTES / LIMIT_STREAM_LOW_BYTES))
		return;
	s->was_full = false;
	stream_due(s, DUE_DRAINED);
}

/* Bytes that must wait move out of a large spare buffer. */
static void stream_shrink(struct stream *s, struct buf *b)
{
	struct buf exact = { .max = b->max };
	if (b->cap <= b->len + b->len / 2 + KIB || b->len > 4 * READ_BYTES || !buf_ok(b) || !budget_is_crowded())
		return;
	(void)buf_str(&exact, buf_view(b));
	loop_spare_give(s->loop, b);
	*b = exact;
}

/*
 * Whether to write now, rather than wait until the socket is writable. The kernel would take
 * megabytes, which count against a memory limit. And a TLS record that it refuses keeps a buffer of
 * the largest size.
 */
static bool stream_kernel_has_room(struct stream *s)
{
	const bool bounded = budget_is_limited() || (s->patience_us > 0 && budget_is_crowded());
	if (!bounded || s->sent_bytes + stream_backlog(s) <= UNSENT_MIN_BYTES)
		return true;
	const int most = (int)MAX(s->high_bytes, UNSENT_MIN_BYTES);
	struct pollfd room = { .fd = s->fd, .events = POLLOUT };
	if (s->unsent_max == 0 || (s->unsent_max != (size_t)most && stream_backlog(s) > 2 * KIB)) {
		(void)setsockopt(s->fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &most, sizeof most);
		s->unsent_max = (size_t)most;
	}
	/* Without asking, small writes also fill the socket's last packet, beyond the limit. */
	s->slow |= s->was_full;
	return !s->slow || !budget_is_crowded() || poll(&room, 1, 0) != 0;
}

/* The kernel grows a fast sender's buffer to megabytes, and fills it while we do not read. */
static void stream_bound_input(struct stream *s)
{
	int bytes = 0;
	socklen_t len = sizeof bytes;
	budget_release(s->reserved_bytes);
	s->reserved_bytes = 0;
	const bool matters = budget_is_limited() ? !s->source : budget_is_crowded();
	if (!s->paused || s->fd < 0 || !matters ||
	    getsockopt(s->fd, SOL_SOCKET, SO_RCVBUF, &bytes, &len) != 0 || bytes <= RECEIVE_SMALL_BYTES)
		return;
	if (budget_reserve((size_t)bytes))
		s->reserved_bytes = (size_t)bytes;
	else                             /* the kernel doubles it */
		(void)setsockopt(s->fd, SOL_SOCKET, SO_RCVBUF, &(int){ RECEIVE_SMALL_BYTES / 2 }, len);
}

void stream_mostly_idle(struct stream *s)
{
	if (s->source)
		budget_count(BUDGET_SOURCES, false);
	s->source = false;
}

/* The last resort against the memory limit. Returns false after cutting off a client. */
static bool stream_afford(struct stream *s, size_t bytes)
{
	struct err e;
	if (budget_level(bytes) != BUDGET_SPENT || s->target)
		return true;
	(void)err_set(&e, E_BUSY, "this process is out of memory");
	stream_break(s, &e);
	return false;
}

/* ---- Moving bytes ---- */

enum stream_io { IO_DONE, IO_WAIT, IO_END, IO_BROKEN };

/* Map a TLS result to stream_io. `dir` is the direction of the requested operation. */
static enum stream_io stream_tls_result(struct stream *s, enum tls_io io, int dir, const struct err *e)
{
	switch (io) {
	case TLS_OK:
		return IO_DONE;
	case TLS_WANT_READ:
		s->io_swapped = dir != LOOP_READ;
		return IO_WAIT;
	case TLS_WANT_WRITE:
		s->io_swapped = dir != LOOP_WRITE;
		return IO_WAIT;
	case TLS_EOF:
		return IO_END;
	case TLS_FAILED:
		break;
	}
	stream_break(s, e);
	return IO_BROKEN;
}

static enum stream_io stream_read_some(struct stream *s, void *data, size_t size, size_t *out_len)
{
	if (s->tls) {
		struct err e;
		return stream_tls_result(s, tls_read(s->tls, data, size, out_len, &e), LOOP_READ, &e);
	}
	ssize_t n = recv(s->fd, data, size, 0);
	if (n > 0) {
		*out_len = (size_t)n;
		return IO_DONE;
	}
	if (n == 0)
		return IO_END;
	if (errno == EAGAIN || errno == EINTR)
		return IO_WAIT;
	stream_break_sys(s, "read");
	return IO_BROKEN;
}

static enum stream_io stream_write_some(struct stream *s, const void *data, size_t len, size_t *out_len)
{
	if (s->tls) {
		struct err e;
		return stream_tls_result(s, tls_write(s->tls, data, len, out_len, &e), LOOP_WRITE, &e);
	}
	ssize_t n = send(s->fd, data, len, MSG_NOSIGNAL);
	if (n >= 0) {
		*out_len = (size_t)n;
		return IO_DONE;
	}
	if (errno == EAGAIN || errno == EINTR)
		return IO_WAIT;
	stream_break_sys(s, "write");
	return IO_BROKEN;
}

static void stream_read(struct stream *s)
{
	const size_t share = budget_is_limited() ? budget_share(BUDGET_WRITERS) : SIZE_MAX;
	const size_t size = s->tls ? READ_BYTES : MIN(share, READ_BYTES), had = s->in.len;
	if (!stream_afford(s, size))
		return;
	loop_spare_take(s->loop, &s->in);
	const bool emptied = s->tls && !budget_is_limited() && tls_read_ahead(s->tls);
	for (int i = 0; i < READS_A_TURN && s->in.len - had < share; i++) {
		size_t len = 0;
		uint8_t *room = buf_room(&s->in, size);
		if (!room) {
			struct err e;
			(void)err_set(&e, E_TOOBIG,
				      "peer sent more than %zu bytes that were not consumed",
				      s->in.max);
			stream_break(s, &e);
			return;
		}
		enum stream_io io = stream_read_some(s, room, size, &len);
		if (io == IO_DONE) {
			buf_grew(&s->in, len);
			s->due |= DUE_DATA;
			if (s->tls ? emptied && !tls_pending(s->tls) : len < size)
				break;
			continue;
		}
		if (io == IO_END) {
			s->read_eof = true;
			s->due |= DUE_EOF;
		}
		s->read_last = io == IO_BROKEN && (s->due & DUE_DATA);
		break;
	}
	if (s->in.len == 0)
		loop_spare_give(s->loop, &s->in);
}

/* A write has failed. What the peer sent before it went away is still in the socket. */
static void stream_read_rest(struct stream *s)
{
	size_t len;
	do {
		len = s->in.len;
		stream_read(s);
	} while (s->in.len > len);
	s->read_last = (s->due & DUE_DATA) != 0;
}

/* Finish a shutdown after the flush: send FIN, preceded by close_notify with TLS. */
static void stream_finish(struct stream *s)
{
	if (s->tls && tls_close_notify(s->tls) == TLS_WANT_WRITE) {
		s->blocked = true;
		return;
	}
	/* fails only on a dead connection, which the next read reports */
	(void)shutdown(s->fd, SHUT_WR);
	stream_set_guard(s, false);
	s->shut = true;
	if (s->read_eof)
		stream_end(s);
}

static void stream_flush(struct stream *s)
{
	size_t left = s->bulk ? BULK_A_TURN : SIZE_MAX;
	s->blocked = false;
	while (s->out_done < s->out.len && !s->blocked) {
		size_t len = 0;
		enum stream_io io = !stream_kernel_has_room(s) ? IO_WAIT
			: stream_write_some(s, s->out.data + s->out_done, MIN(s->out.len - s->out_done, left), &len);
		if (io != IO_DONE) {
			s->blocked = io == IO_WAIT && !s->io_swapped;
			break;
		}
		s->out_done += len;
		s->sent_bytes += len;
		left -= len;
		s->blocked = left == 0 && s->out_done < s->out.len;
	}
	if (s->state == STREAM_BROKEN) {
		stream_read_rest(s);
		return;
	}
	if (s->out_done == s->out.len) {
		loop_spare_give(s->loop, &s->out);
		s->out_done = 0;
	} else if (s->out_done >= s->out.len / 2) {
		buf_drop(&s->out, s->out_done);
		s->out_done = 0;
	}
	if (s->out.len > 0)
		stream_shrink(s, &s->out);
	stream_eased(s);
	if (s->shutting && !s->shut && s->out.len == 0)
		stream_finish(s);
	if (s->blocked)
		stream_follow(s);
}

static void stream_on_flush(struct loop_hook *h)
{
	struct stream *s = container_of(h, struct stream, flush);
	loop_hook_remove(h);
	if (s->state != STREAM_OPEN || s->blocked)
		return;
	stream_flush(s);
	stream_watch_update(s);
}

/* ---- Pairs in memory ---- */

/* The bytes are already in the other end's `in`: notify it. */
static void pair_kick(struct stream *s)
{
	if (!s->other || s->other->state == STREAM_BROKEN) {
		struct err e;
		(void)err_set(&e, E_CLOSED, "the other end is gone");
		stream_break(s, &e);
		return;
	}
	stream_weigh(s);
	if (s->other->in.len > 0)
		stream_due(s->other, DUE_DATA);
}

/* Let the other end resume writing if the owner has consumed enough. */
static void pair_taken(struct stream *s)
{
	if (s->other)
		stream_eased(s->other);
}

static void pair_shutdown(struct stream *s)
{
	if (s->shut || s->state == STREAM_BROKEN)
		return;
	s->shutting = s->shut = true;
	if (s->other) {
		s->other->read_eof = true;
		stream_due(s->other, DUE_EOF);
	}
	if (s->read_eof)
		stream_end(s);
}

/* Detach from the other end. Bytes already written stay readable there. */
static void pair_leave(struct stream *s)
{
	struct stream *other = MOVE(s->other);
	struct err e;
	if (!other)
		return;
	other->other = NULL;
	if (s->shut)
		return;
	other->read_last = (other->due & DUE_DATA) != 0;
	(void)err_set(&e, E_CLOSED, "the other end has broken the connection");
	stream_break(other, &e);
}

/* ---- Getting connected ---- */

static void stream_on_timeout(struct loop_timer *t)
{
	struct stream *s = container_of(t, struct stream, timer);
	struct err e;
	if (s->state == STREAM_CONNECT)
		(void)err_set(&e, E_TIMEOUT, "connect to %s: no answer in time", s->target);
	else
		(void)err_set(&e, E_TIMEOUT, "TLS handshake with %s: took too long", s->target ? s->target : "a client");
	stream_break(s, &e);
}

static void stream_opened(struct stream *s, bool tell)
{
	s->state = STREAM_OPEN;
	s->blocked = s->io_swapped = false;
	if (!s->orphan)
		loop_timer_stop(&s->timer);
	if (tell)
		s->due |= DUE_OPENED;
	stream_kick(s);
}

static void stream_handshake(struct stream *s)
{
	struct err e;
	if (!stream_afford(s, HANDSHAKE_BYTES))
		return;
	enum tls_io io = tls_handshake(s->tls, &e);
	s->blocked = io == TLS_WANT_WRITE;
	s->yields_until_us = 0;
	if (io == TLS_OK)
		stream_opened(s, true);
	else if (io == TLS_EOF || io == TLS_FAILED) {
		(void)err_wrap(&e, "TLS handshake with %s", s->target ? s->target : "a client");
		stream_break(s, &e);
	}
}

/* The socket is connected: start TLS, or open the stream. */
static void stream_connected(struct stream *s, bool client)
{
	const int on = 1;
	struct err e;
	(void)setsockopt(s->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);      /* fails on a Unix socket */
	if (!s->tls_ctx) {
		stream_opened(s, client);
		return;
	}
	s->tls = tls_conn_new(s->tls_ctx, s->fd, s->server_name, &e);
	if (!s->tls) {
		stream_break(s, &e);
		return;
	}
	s->state = STREAM_HANDSHAKE;
	if (client)
		stream_handshake(s);
}

static void stream_connect_decided(struct stream *s)
{
	int error = 0;
	socklen_t len = sizeof error;
	if (getsockopt(s->fd, SOL_SOCKET, SO_ERROR, &error, &len) == -1)
		error = errno;
	if (error == 0) {
		stream_connected(s, true);
		return;
	}
	errno = error;
	struct err e;
	(void)err_sys(&e, "connect to %s", s->target);
	stream_break(s, &e);
}

static void stream_on_fd(struct loop_fd *w, int events)
{
	struct stream *s = loop_fd_arg(w);
	/* A begun handshake holds memory. And with ever new ones ahead of it, any would time out. */
	bool may_wait = !budget_is_limited() || loop_now_us(s->loop) < s->yields_until_us;
	if (s->state == STREAM_HANDSHAKE && may_wait && !loop_has_time(s->loop))
		return;                          /* the descriptor stays ready */
	if (s->state == STREAM_CONNECT)
		stream_connect_decided(s);
	else if (s->state == STREAM_HANDSHAKE)
		stream_handshake(s);
	else if (s->state == STREAM_OPEN) {
		bool swapped = s->io_swapped;
		s->io_swapped = false;
		if (((events & LOOP_READ) || swapped) && !s->read_eof && !s->paused)
			stream_read(s);
		if (((events & LOOP_WRITE) || swapped) && s->state == STREAM_OPEN)
			stream_flush(s);
	}
	loop_defer_cancel(&s->notify);
	stream_on_notify(&s->notify);
}

/* ---- Delivering events ---- */

static void stream_destroy(struct stream *s)
{
	free(s->server_name);
	stream_mostly_idle(s);
	budget_release(s->reserved_bytes);
	stream_count(s, false);
	free(s->target);
	free(s->err);
	buf_fini(&s->in);
	buf_fini(&s->out);
	free(s);
}

/* Whether the event is pending and deliverable now. If so, clear it. */
static bool stream_take(struct stream *s, uint8_t fact)
{
	if (s->freed || !(s->due & fact))
		return false;
	bool broken = s->state == STREAM_BROKEN && !(fact == DUE_DATA && s->read_last);
	if ((fact == DUE_DATA || fact == DUE_EOF) && (s->paused || broken) && !s->orphan)
		return false;
	s->due &= (uint8_t)~fact;
	return true;
}

static void stream_deliver(struct stream *s)
{
	if (stream_take(s, DUE_OPENED) && s->ev->opened)
		s->ev->opened(s);
	if (stream_take(s, DUE_DATA))
		s->ev->data(s);
	if (!(s->due & DUE_DATA) && stream_take(s, DUE_EOF)) {
		if (!s->ev->eof || s->shut)
			stream_end(s);
		else
			s->ev->eof(s);
	}
	if (stream_take(s, DUE_DRAINED) && s->ev->drained)
		s->ev->drained(s);
	if (stream_take(s, DUE_CLOSED))
		s->ev->closed(s, s->err);
}

/* TLS may have buffered data even when the descriptor is not readable. */
static void stream_read_pending(struct stream *s)
{
	if (s->state == STREAM_OPEN && s->tls && !s->paused && !s->read_eof && tls_pending(s->tls)) {
		stream_read(s);
		stream_due(s, 0);
	}
}

static void stream_on_notify(struct loop_defer *d)
{
	struct stream *s = container_of(d, struct stream, notify);
	s->busy++;
	stream_deliver(s);
	if (!s->freed)
		stream_read_pending(s);
	s->busy--;
	if (s->freed) {
		if (!s->busy)
			stream_destroy(s);
		return;
	}
	if (s->in_memory)
		pair_taken(s);
	if (s->in.len == 0)
		loop_spare_give(s->loop, &s->in);
	else if (s->paused)
		stream_shrink(s, &s->in);
	stream_watch_update(s);
}

/* ---- Public interface ---- */

static struct stream *stream_new(struct loop *l, const struct stream_events *ev, void *arg)
{
	struct stream *s = xcalloc(1, sizeof *s);
	s->loop = l;
	s->ev = ev;
	s->arg = arg;
	s->fd = -1;
	s->high_bytes = LIMIT_STREAM_HIGH_BYTES;
	buf_init(&s->in, LIMIT_STREAM_IN_BYTES);
	buf_init(&s->out, BUF_MAX_DEFAULT);
	return s;
}

struct stream *stream_accepted(struct loop *l, int fd, struct tls_ctx *tls, const struct stream_events *ev, void *arg)
{
	struct stream *s = stream_new(l, ev, arg);
	s->fd = fd;
	s->yields_until_us = loop_now_us(l) + HANDSHAKE_US / 10;
	s->tls_ctx = tls;
	s->watch = loop_fd_new(l, fd, 0, stream_on_fd, s);
	stream_connected(s, false);
	if (s->state == STREAM_HANDSHAKE)
		loop_timer_start_lazy(l, &s->timer, HANDSHAKE_US, stream_on_timeout);
	stream_watch_update(s);
	return s;
}

struct stream *stream_connect(struct loop *l, const struct sock_addr *a, struct tls_ctx *tls, const char *server_name,
			      int64_t timeout_us, const struct stream_events *ev, void *arg)
{
	struct stream *s = stream_connect_from(l, 0, a, timeout_us, ev, arg);
	s->tls_ctx = tls;
	s->server_name = server_name ? xstrdup(server_name) : NULL;
	return s;
}

struct stream *stream_connect_from(struct loop *l, uint32_t from4, const struct sock_addr *a, int64_t timeout_us,
				   const struct stream_events *ev, void *arg)
{
	struct stream *s = stream_new(l, ev, arg);
	struct err e;
	char target[SOCK_ADDR_TEXT];
	sock_addr_text(a, target);
	s->target = xstrdup(target);
	s->source = true;
	budget_count(BUDGET_SOURCES, true);
	if (sock_connect_from(from4, a, &s->fd, &e) != 0) {
		stream_break(s, &e);
		return s;
	}
	s->watch = loop_fd_new(l, s->fd, LOOP_WRITE, stream_on_fd, s);
	loop_timer_start(l, &s->timer, timeout_us, stream_on_timeout);
	return s;
}

struct stream *stream_pair(struct loop *l, bool waits, const struct stream_events *ev, void *arg, struct stream **out_other)
{
	struct stream *s = stream_new(l, ev, arg), *other = stream_new(l, NULL, NULL);
	s->in_memory = other->in_memory = true;
	s->in.max = other->in.max = s->out.max;          /* each `in` is the other end's `out` */
	s->other = other;
	other->other = s;
	s->state = waits ? STREAM_CONNECT : STREAM_OPEN;
	other->state = STREAM_OPEN;
	*out_other = other;
	return s;
}

void stream_pair_open(struct stream *other)
{
	if (other->other && other->other->state == STREAM_CONNECT) {
		other->other->state = STREAM_OPEN;
		stream_due(other->other, DUE_OPENED);
	}
}

void stream_start_tls(struct stream *s, struct tls_ctx *tls, const char *server_name)
{
	assert(s->state == STREAM_OPEN && !s->tls);
	s->tls_ctx = tls;
	free(s->server_name);
	s->server_name = server_name ? xstrdup(server_name) : NULL;
	loop_timer_start_lazy(s->loop, &s->timer, HANDSHAKE_US, stream_on_timeout);
	stream_connected(s, true);
	stream_watch_update(s);
}

void stream_free(struct stream *s)
{
	if (!s || s->freed)
		return;
	s->freed = true;
	if (s->patience_us > 0 && stream_backlog(s) > 0)
		stream_set_guard(s, true);
	pair_leave(s);
	list_remove(&s->link);
	loop_timer_stop(&s->timer);
	loop_defer_cancel(&s->notify);
	loop_hook_remove(&s->flush);
	loop_end_remove(&s->end);
	loop_fd_free(MOVE(s->watch));
	tls_conn_free(MOVE(s->tls));
	if (s->fd >= 0)
		(void)close(MOVE_FD(s->fd));
	if (!s->busy)
		stream_destroy(s);
}

void stream_set(struct stream *s, const struct stream_events *ev, void *arg)
{
	s->ev = ev;
	s->arg = arg;
	if (s->in.len)
		stream_due(s, DUE_DATA);
	if (s->read_eof)
		stream_due(s, DUE_EOF);
}

void stream_kick(struct stream *s)
{
	if (s->state == STREAM_BROKEN)
		return;
	if (!buf_ok(s->other ? &s->other->in : &s->out)) {
		struct err e;
		(void)err_set(&e, E_TOOBIG, "peer has not read %zu bytes of output", stream_backlog(s));
		stream_break(s, &e);
		return;
	}
	if (s->in_memory) {
		pair_kick(s);
		return;
	}
	stream_weigh(s);
	if (s->state == STREAM_OPEN && !list_linked(&s->flush.link))
		loop_hook_add(s->loop, &s->flush, stream_on_flush);
}

void stream_write(struct stream *s, const void *data, size_t len)
{
	if (s->state == STREAM_BROKEN || s->shutting)
		return;
	(void)buf_append(stream_out(s), data, len);     /* the failure sticks; stream_kick reports it */
	stream_kick(s);
}

void stream_shutdown(struct stream *s)
{
	if (s->in_memory) {
		pair_shutdown(s);
		return;
	}
	s->shutting = true;
	stream_kick(s);
}

void stream_bulk(struct stream *s, bool bulk) { s->bulk = bulk; }

void stream_pause(struct stream *s, bool paused)
{
	if (s->in_memory)
		pair_taken(s);
	if (s->paused == paused)
		return;
	s->paused = paused;
	stream_bound_input(s);
	if (!paused && (s->in.len || s->tls || (s->due & (DUE_DATA | DUE_EOF))))
		stream_due(s, s->in.len ? DUE_DATA : 0);
	stream_watch_update(s);
}

static void stream_orphan_data(struct stream *s) { buf_reset(&s->in); }
static void stream_orphan_closed(struct stream *s, const struct err *e UNUSED) { stream_free(s); }
/* keep flushing; stream_finish ends the stream */
static void stream_orphan_eof(struct stream *s UNUSED) { }
static const struct stream_events orphan_events = {
	.data = stream_orphan_data, .eof = stream_orphan_eof, .closed = stream_orphan_closed,
};

static void stream_on_loop_end(struct loop_end *end) { stream_free(container_of(end, struct stream, end)); }

static void stream_let_go(struct stream *s)
{
	if (s->in_memory || s->state == STREAM_BROKEN) {
		stream_free(s);
		return;
	}
	s->orphan = true;
	if (!orphans.next)
		list_init(&orphans);
	list_push(&orphans, &s->link);
	loop_end_add(s->loop, &s->end, stream_on_loop_end);
	s->ev = &orphan_events;
	s->arg = NULL;
	buf_reset(&s->in);
	s->due &= DUE_EOF;
	if (s->patience_us == 0)
		s->patience_us = LINGER_US;
	loop_timer_stop(&s->timer);
	stream_follow(s);
	stream_pause(s, false);
	if (s->due)
		stream_due(s, s->due);
}

void stream_close_after_flush(struct stream *s)
{
	stream_shutdown(s);
	stream_let_go(s);
}

void stream_break_off(struct stream *s)
{
	if (!s)
		return;
	if (s->state != STREAM_OPEN) {
		stream_free(s);
	} else if (!s->unframed) {
		stream_close_after_flush(s);
	} else if (stream_undelivered(s) > 0 || s->shutting != s->shut) {
		s->broken_off = true;
		stream_let_go(s);
	} else {
		stream_set_guard(s, true);
		stream_free(s);
	}
}

void stream_guard_end(struct stream *s)
{
	s->unframed = true;
	stream_set_guard(s, true);
}

void stream_set_patience(struct stream *s, int64_t patience_us)
{
	s->patience_us = patience_us;
	if (s->other)
		s->other->patience_us = patience_us;
	if (patience_us == 0 && s->state == STREAM_OPEN)
		loop_timer_stop(&s->timer);
}

int64_t stream_patience_us(const struct stream *s) { return s->patience_us; }
bool stream_broken(const struct stream *s) { return s->state == STREAM_BROKEN; }

size_t stream_undelivered(struct stream *s)
{
	size_t bytes = stream_backlog(s) + kernel_backlog(s);
	if (bytes > 0)
		stream_follow(s);
	return bytes;
}

bool stream_orphans_busy(void)
{
	if (list_empty(&orphans))
		return false;
	list_each(&orphans, it)
		if (stream_undelivered(list_entry(it, struct stream, link)) > 0)
			return true;
	return false;
}

void *stream_arg(const struct stream *s) { return s->arg; }
struct buf *stream_in(struct stream *s) { return &s->in; }
struct buf *stream_out(struct stream *s)
{
	struct buf *out = s->other ? &s->other->in : &s->out;
	loop_spare_take(s->loop, out);
	return out;
}
size_t stream_backlog(const struct stream *s) { return s->other ? s->other->in.len : s->out.len - s->out_done; }
bool stream_full(const struct stream *s) { return stream_backlog(s) > s->high_bytes; }
int stream_fd(const struct stream *s) { return s->fd; }
struct tls_conn *stream_tls(const struct stream *s) { return s->tls; }
struct loop *stream_loop(const struct stream *s) { return s->loop; }
