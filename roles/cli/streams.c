/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Streams any number of responses concurrently. After a broken connection a stream resumes, at
 * another master if necessary (failover.h).
 *
 * A node that hangs looks like one that needs long for its answer. To tell them apart, a stream
 * with a `probe` requests that path while it waits, and fails if the probe times out.
 */
#include <stdio.h>

#include "roles/cli/client_int.h"
#include "roles/cli/failover.h"

#define ERROR_BODY_BYTES_MAX (64 * 1024)
#define PROBE_EVERY_US (2 * SEC)
#define PROBE_TIMEOUT_US (8 * SEC)

struct client_streams {
	struct cli *cli;
	struct list running;
	bool woken;
};

/* A running stream. Owned by its set; freed when the stream ends or is dropped. */
struct stream_state {
	struct list link;
	struct client_streams *all;
	struct client_stream *stream;    /* the caller's */
	struct http_call *call;          /* NULL: between two tries */
	struct client_head head;
	int status;
	bool began;                      /* some try received a successful response */
	struct buf error_body;           /* of an error response */
	struct tries tries;
	struct loop_timer timer;         /* until the next try */
	struct http_call *probe;         /* NULL: between two probes */
	struct client_head probe_head;
	struct loop_timer probe_timer;   /* until the next probe */
};

static void stream_start(struct stream_state *s);

static void state_free(struct stream_state *s)
{
	list_remove(&s->link);
	http_call_cancel(s->call);
	loop_timer_stop(&s->timer);
	client_head_fini(&s->head);
	http_call_cancel(s->probe);
	loop_timer_stop(&s->probe_timer);
	client_head_fini(&s->probe_head);
	buf_fini(&s->error_body);
	free(s);
}

static void stream_end(struct stream_state *s)
{
	s->stream->ended = true;
	client_streams_wake(s->all);
	state_free(s);
}

static void stream_on_head(struct http_call *call, const struct http_answer *a)
{
	struct stream_state *s = http_call_arg(call);
	s->status = a->status;
	if (client_is_failure(a->status))
		return;
	s->began = true;
	s->tries = (struct tries){ .at = s->tries.at };
}

static void stream_on_body(struct http_call *call, struct str piece)
{
	struct stream_state *s = http_call_arg(call);
	if (client_is_failure(s->status))
		buf_str(&s->error_body, piece);
	else if (!s->all->cli->interrupted)
		s->stream->piece(s->stream, piece);
}

static void stream_on_timer(struct loop_timer *t) { stream_start(container_of(t, struct stream_state, timer)); }

/*
 * Schedules a retry if allowed. A stream that has begun resumes after its last piece, also after a
 * 404, because a new leader may not know the agent yet.
 */
static bool stream_again(struct stream_state *s, bool broken, bool sent)
{
	struct cli *c = s->all->cli;
	size_t masters = client_masters_for(c, s->stream->path);
	int status = broken ? 0 : s->status;
	bool may = s->began ? s->stream->resume && (broken || status == 404 || status == 502 || status == 503)
			    : masters > 1 && (broken || status >= 500) && tries_safe(GET, status, sent);
	if (!may || c->interrupted)
		return false;
	int64_t wait_us = tries_next(&s->tries, masters, !broken && status != 502, loop_now_us(c->loop));
	if (wait_us < 0)
		return false;
	if (s->began) {
		free(s->stream->path);
		s->stream->path = s->stream->resume(s->stream);
	}
	loop_timer_start(c->loop, &s->timer, wait_us, stream_on_timer);
	return true;
}

static void stream_on_done(struct http_call *call, const struct http_answer *a, const struct err *failure)
{
	struct stream_state *s = http_call_arg(call);
	bool broken = failure->code != 0;
	s->call = NULL;
	if ((broken || client_is_failure(s->status)) && stream_again(s, broken, a->sent))
		return;
	if (broken)
		(void)client_unreachable(s->all->cli, s->stream->path, failure, &s->stream->err);
	else if (client_is_failure(s->status))
		(void)client_explain(s->status, buf_cstr(&s->error_body), &s->stream->err);
	stream_end(s);
}

static void stream_start(struct stream_state *s)
{
	static const struct http_call_events events = { .head = stream_on_head, .body = stream_on_body, .done = stream_on_done };
	struct cli *c = s->all->cli;
	s->status = 0;
	buf_reset(&s->error_body);
	client_head_fini(&s->head);
	if (client_head_fill(c, s->stream->path, s->stream->accept, s->tries.at, &s->head, &s->stream->err) != 0) {
		stream_end(s);
		return;
	}
	struct http_call_spec spec = {
		.method = GET, .url = s->head.url, .headers = s->head.lines, .streaming = true,
		.timeout_us = s->stream->timeout_us > 0 ? s->stream->timeout_us : CALL_TIMEOUT_US,
		.connect_timeout_us = client_masters_for(c, s->stream->path) > 1 ? CONNECT_TIMEOUT_US : 0,
	};
	s->call = http_call_start(c->loop, &spec, &events, s);
}

static void probe_on_timer(struct loop_timer *t);

/* Any response, even a refusal, counts as a sign of life. The stream reports other failures. */
static void probe_on_done(struct http_call *call, const struct http_answer *a,
			  const struct err *failure)
{
	struct stream_state *s = http_call_arg(call);
	(void)a;
	s->probe = NULL;
	if (failure->code != E_TIMEOUT) {
		loop_timer_start(s->all->cli->loop, &s->probe_timer, PROBE_EVERY_US, probe_on_timer);
		return;
	}
	(void)err_set(&s->stream->err, E_TIMEOUT, "the node did not answer within %d s",
		      (int)(PROBE_TIMEOUT_US / SEC));
	stream_end(s);
}

static void probe_on_timer(struct loop_timer *t)
{
	static const struct http_call_events events = { .done = probe_on_done };
	struct stream_state *s = container_of(t, struct stream_state, probe_timer);
	struct client_head *head = &s->probe_head;
	struct cli *c = s->all->cli;
	struct err e = { 0 };
	client_head_fini(head);
	if (client_head_fill(c, s->stream->probe, s->stream->accept, s->tries.at, head, &e) != 0)
		return;
	struct http_call_spec spec = {
		.method = GET, .url = head->url, .headers = head->lines,
		.timeout_us = PROBE_TIMEOUT_US,
	};
	s->probe = http_call_start(c->loop, &spec, &events, s);
}

struct client_streams *client_streams_new(struct cli *c)
{
	struct client_streams *all = xcalloc(1, sizeof(*all));
	all->cli = c;
	list_init(&all->running);
	client_catch_interrupt(c);
	return all;
}

void client_streams_free(struct client_streams *all)
{
	list_each_safe(&all->running, it)
		state_free(list_entry(it, struct stream_state, link));
	free(all);
}

void client_streams_add(struct client_streams *all, struct client_stream *stream)
{
	struct stream_state *s = xcalloc(1, sizeof(*s));
	*s = (struct stream_state){ .all = all, .stream = stream };
	buf_init(&s->error_body, ERROR_BODY_BYTES_MAX);
	stream->ended = false;
	stream->err = (struct err){ 0 };
	list_push(&all->running, &s->link);
	if (stream->probe)
		loop_timer_start(all->cli->loop, &s->probe_timer, PROBE_EVERY_US, probe_on_timer);
	stream_start(s);
}

void client_streams_drop(struct client_streams *all, struct client_stream *stream)
{
	list_each_safe(&all->running, it) {
		struct stream_state *s = list_entry(it, struct stream_state, link);
		if (s->stream == stream)
			state_free(s);
	}
	stream->ended = true;
}

void client_streams_wake(struct client_streams *all)
{
	all->woken = true;
	loop_stop(all->cli->loop);
}

static void run_on_timer(struct loop_timer *t) { loop_stop(t->loop); }

void client_streams_run(struct client_streams *all, int64_t most_us)
{
	struct loop_timer timer = { 0 };
	loop_timer_start(all->cli->loop, &timer, most_us, run_on_timer);
	while (!all->woken && !all->cli->interrupted && loop_timer_active(&timer))
		loop_run(all->cli->loop);
	loop_timer_stop(&timer);
	all->woken = false;
}

/* ---- downloads ---- */

struct sink {
	struct client_streams *all;
	FILE *file;
	bool failed;
};

static void sink_on_piece(struct client_stream *stream, struct str piece)
{
	struct sink *s = stream->arg;
	if (s->failed || fwrite(piece.p, 1, piece.len, s->file) == piece.len)
		return;
	s->failed = true;
	client_streams_wake(s->all);
}

int client_download(struct cli *c, const char *path, const char *to, struct err *e)
{
	struct client_stream stream = { .path = (char *)(uintptr_t)path, .piece = sink_on_piece };
	struct sink s = { .all = client_streams_new(c), .file = fopen(to, "we") };
	int rc = s.file ? 0 : err_sys(e, "create '%s'", to);
	stream.arg = &s;
	if (rc == 0)
		client_streams_add(s.all, &stream);
	while (rc == 0 && !stream.ended && !s.failed && !c->interrupted)
		client_streams_run(s.all, MINUTE);
	client_streams_free(s.all);
	if (rc == 0 && (s.failed || fflush(s.file) != 0))
		rc = err_sys(e, "write '%s'", to);
	else if (rc == 0 && c->interrupted)
		rc = err_set(e, E_IO, "interrupted; '%s' is incomplete", to);
	else if (rc == 0 && stream.err.code != 0)
		rc = err_set(e, stream.err.code, "%s", stream.err.text);
	if (s.file)
		(void)fclose(s.file);    /* flushed above */
	return rc;
}
