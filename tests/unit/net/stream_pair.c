/* SPDX-License-Identifier: Apache-2.0 */
/* Two ends in memory behave as two connected sockets. */
#include "net/limits.h"
#include "net/stream.h"
#include "tests/lib/net.h"

struct end {
	struct stream *s;
	int opened, drained, eof, closed, code;
	struct buf got;
	bool hold;                 /* leave in the stream what comes */
};

static void on_opened(struct stream *s) { ((struct end *)stream_arg(s))->opened++; }
static void on_drained(struct stream *s) { ((struct end *)stream_arg(s))->drained++; }
static void on_eof(struct stream *s) { ((struct end *)stream_arg(s))->eof++; }

static void on_data(struct stream *s)
{
	struct end *e = stream_arg(s);
	struct buf *in = stream_in(s);
	if (e->hold)
		return;
	(void)buf_append(&e->got, in->data, in->len);
	buf_drop(in, in->len);
}

static void on_closed(struct stream *s, const struct err *why)
{
	struct end *e = stream_arg(s);
	e->closed++;
	e->code = why->code;
	stream_free(MOVE(e->s));
}

static const struct stream_events events = { .opened = on_opened, .data = on_data, .drained = on_drained, .eof = on_eof, .closed = on_closed };

static struct loop *begin(struct end *a, struct end *b, bool waits)
{
	struct loop *l = loop_new();
	*a = (struct end){ .got = BUF_INIT };
	*b = (struct end){ .got = BUF_INIT };
	a->s = stream_pair(l, waits, &events, a, &b->s);
	stream_set(b->s, &events, b);
	return l;
}

static void finish(struct loop *l, struct end *a, struct end *b)
{
	stream_free(a->s);
	stream_free(b->s);
	buf_fini(&a->got);
	buf_fini(&b->got);
	loop_free(l);
}

TEST(stream_pair, bytes_go_both_ways_and_each_side_ends_by_itself)
{
	struct end a, b;
	struct loop *l = begin(&a, &b, false);
	stream_write(a.s, "one ", 4);
	stream_write(a.s, "two", 3);
	stream_shutdown(a.s);
	EQ_INT(b.got.len, 0);                        /* nothing is told from inside a call */
	UNTIL(l, b.eof == 1);
	EQ_STR(buf_cstr(&b.got), "one two");
	stream_write(b.s, "three", 5);
	UNTIL(l, a.got.len == 5);
	EQ_INT(a.closed + b.closed, 0);
	stream_shutdown(b.s);
	UNTIL(l, a.closed == 1 && b.closed == 1);
	EQ_INT(a.code, 0);
	EQ_INT(b.code, 0);
	finish(l, &a, &b);
}

TEST(stream_pair, an_end_that_is_freed_breaks_the_other_behind_its_bytes)
{
	struct end a, b;
	struct loop *l = begin(&a, &b, false);
	stream_write(a.s, "last", 4);
	stream_free(MOVE(a.s));
	UNTIL(l, b.closed == 1);
	EQ_STR(buf_cstr(&b.got), "last");
	EQ_INT(b.code, E_CLOSED);
	finish(l, &a, &b);
}

TEST(stream_pair, a_close_behind_what_was_written_is_an_orderly_end)
{
	struct end a, b;
	struct loop *l = begin(&a, &b, false);
	stream_write(a.s, "all", 3);
	stream_close_after_flush(MOVE(a.s));
	UNTIL(l, b.eof == 1);
	EQ_STR(buf_cstr(&b.got), "all");
	EQ_INT(b.closed, 0);
	stream_write(b.s, "x", 1);                   /* nobody is there */
	UNTIL(l, b.closed == 1);
	finish(l, &a, &b);
}

TEST(stream_pair, a_reader_that_is_slow_stops_the_writer)
{
	struct end a, b;
	struct loop *l = begin(&a, &b, false);
	char piece[1024] = { 0 };
	size_t n = 0;
	b.hold = true;
	for (; !stream_full(a.s); n += sizeof(piece))
		stream_write(a.s, piece, sizeof(piece));
	EQ_INT(n, LIMIT_STREAM_HIGH_BYTES + sizeof(piece));
	net_turn(l);
	EQ_INT(a.drained, 0);
	buf_drop(stream_in(b.s), stream_in(b.s)->len);
	stream_pause(b.s, false);                    /* as readers say that they go on */
	UNTIL(l, a.drained == 1);
	finish(l, &a, &b);
}

TEST(stream_pair, one_that_waits_is_told_when_it_is_connected)
{
	struct end a, b;
	struct loop *l = begin(&a, &b, true);
	net_turn(l);
	EQ_INT(a.opened, 0);
	stream_pair_open(b.s);
	UNTIL(l, a.opened == 1);
	finish(l, &a, &b);
	l = begin(&a, &b, true);
	stream_free(MOVE(b.s));                      /* refused */
	UNTIL(l, a.closed == 1);
	EQ_INT(a.opened, 0);
	finish(l, &a, &b);
}
