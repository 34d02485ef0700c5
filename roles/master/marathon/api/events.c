/* SPDX-License-Identifier: Apache-2.0 */
/*
 * GET /v2/events: server-sent events, filtered by ?event_type=. A subscriber that falls too far
 * behind is disconnected. All get an empty line every HEARTBEAT_US, which proxies and Marathon-LB
 * need. Every event has eventType and timestamp.
 *
 * An event's id is "<election time of this master>-<number>". Once there has been a subscriber,
 * recent events are kept. A client that reconnects with Last-Event-ID gets those it missed, or an
 * event_stream_gap that tells it to reload the state.
 */
#include "roles/master/marathon/events.h"

#include <stdio.h>

#include "net/base/log.h"
#include "net/base/time.h"
#include "net/limits.h"
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/marathon/api/may.h"

#define HEARTBEAT_US (10 * SEC)
#define SUBSCRIBERS_MAX 1000
#define UNSENT_EVENTS_MAX 1024       /* flush at this many; far below the number kept */
#define PIECE_US (5 * MSEC)          /* time slice for writing to subscribers */

struct event_subscriber {
	struct list link;           /* in ma->subscribers */
	struct marathon *ma;
	struct http_req *req;
	int64_t seen;               /* the last event that was sent to it or filtered out */
	bool strict;                /* api_strict */
	char peer[SOCK_ADDR_TEXT];
};

/* ---- sending ---- */

/* ?event_type= may be repeated, and each may hold several types, separated by commas. */
static bool listens_to(struct http_req *r, const char *type)
{
	struct str list;
	size_t i = 0;
	for (; (list = http_query_n(r, "event_type", i)).p; i++)
		while (list.p)
			if (str_eq_c(str_cut(&list, ','), type))
				return true;
	return i == 0;
}

static void subscriber_free(struct event_subscriber *s)
{
	list_remove(&s->link);
	free(s);
}

/*
 * Writes the event's data for strict subscribers. Their deployment plan has no affectedApps or
 * affectedPods, but has `original` and `target`, which marathon-python needs. Before Marathon 1.8
 * these listed all apps before and after; here they are empty.
 */
static void write_strict(struct buf *out, const struct kept_event *p)
{
	struct str data = { p->data, p->len };
	const char *from = cstr_starts(p->type, "deployment_") ? strstr(p->data, "\"affectedApps\":") : NULL;
	const char *to = from ? strstr(from, "\"steps\":") : NULL;
	if (!to) {
		buf_str(out, data);
		return;
	}
	buf_str(out, str_head(data, (size_t)(from - data.p)));
	buf_puts(out, "\"original\":{\"id\":\"/\"},\"target\":{\"id\":\"/\"},");
	buf_str(out, str_from(data, (size_t)(to - data.p)));
}

static void write_event(struct buf *out, struct marathon *ma, const struct kept_event *p, bool strict)
{
	AUTO_BUF struct buf data = BUF_INIT;
	char id[48];
	(void)snprintf(id, sizeof(id), "%lld-%lld", (long long)ma->master->elected_unix_us, (long long)p->number);
	if (strict)
		write_strict(&data, p);
	http_sse_write(out, p->type, strict ? buf_view(&data) : str_n(p->data, p->len), id);
}

/* Sends the kept events from index `from` on. A full stream is detected later by its backlog. */
static void send_from(struct event_subscriber *s, size_t from)
{
	const struct event_history *history = &s->ma->history;
	AUTO_BUF struct buf text = BUF_INIT;
	bool all = may_hear_all(s->req);
	for (size_t k = from; k < history->count; k++) {
		const struct kept_event *p = event_history_at(history, k);
		if (listens_to(s->req, p->type) && (all || may_hear(s->req, str_n(p->data, p->len))))
			write_event(&text, s->ma, p, s->strict);
	}
	(void)http_stream_write(s->req, text.data, text.len);
}

/* May free s. */
static void cut_off_if_slow(struct event_subscriber *s)
{
	if (http_stream_backlog(s->req) <= LIMIT_SSE_BACKLOG_BYTES)
		return;
	LOG(WARN, "slow event listener cut off", "peer=%s", s->peer);
	s->req->gone = NULL;
	http_stream_abort(s->req);
	subscriber_free(s);
}

void event_begin(struct event *ev, struct marathon *ma, const char *type)
{
	ev->ma = ma;
	ev->type = type;
	buf_init(&ev->text, BUF_MAX_DEFAULT);
	ev->w = jw_start(&ev->text);
	jw_obj(&ev->w, NULL);
	jw_str(&ev->w, "eventType", type);
	jw_time(&ev->w, "timestamp", loop_unix_us(ma->loop));
}

/* Formats the last `count` events into one buffer and records where each begins. */
static void write_last(struct marathon *ma, size_t count, struct buf *text, size_t *begins)
{
	const struct event_history *history = &ma->history;
	assert(count <= UNSENT_EVENTS_MAX && count <= history->count);
	for (size_t k = 0; k < count; k++) {
		begins[k] = text->len;
		write_event(text, ma, event_history_at(history, history->count - count + k), false);
	}
	begins[count] = text->len;
}

static struct event_subscriber *first_subscriber(const struct marathon *ma)
{
	return list_empty(&ma->subscribers) ? NULL : list_entry(ma->subscribers.next, struct event_subscriber, link);
}

static void on_send_more(struct loop_timer *t);

/*
 * Writes new events to the subscribers. The one furthest behind is first in the list and moves to
 * the end when it has caught up. When hundreds connect at once, each gets an event for every other,
 * so they share one buffer, and other clients are served in between.
 */
static void send_until(struct marathon *ma, int64_t until_us)
{
	struct event_history *history = &ma->history;
	struct event_subscriber *s = first_subscriber(ma);
	size_t begins[UNSENT_EVENTS_MAX + 1], count = s ? (size_t)(history->number - s->seen) : 0;
	AUTO_BUF struct buf text = BUF_INIT;
	loop_defer_cancel(&history->send);
	loop_timer_stop(&history->send_more);
	write_last(ma, count, &text, begins);
	for (; s && s->seen < history->number; s = first_subscriber(ma)) {
		size_t unseen = (size_t)(history->number - s->seen), begin = begins[count - unseen];
		if (time_now_us() >= until_us) {
			history->sent = s->seen;
			loop_timer_start(ma->loop, &history->send_more, 1, on_send_more);
			return;
		}
		if (s->strict || http_query_n(s->req, "event_type", 0).p || !may_hear_all(s->req))
			send_from(s, history->count - unseen);
		else
			(void)http_stream_write(s->req, text.data + begin, text.len - begin);
		s->seen = history->number;
		list_remove(&s->link);
		list_push(&ma->subscribers, &s->link);
		cut_off_if_slow(s);
	}
	history->sent = history->number;
	history->unsent_bytes = 0;
}

static void on_send(struct loop_defer *d) { send_until(container_of(d, struct marathon, history.send), time_now_us() + PIECE_US); }

static void on_send_more(struct loop_timer *t)
{
	send_until(container_of(t, struct marathon, history.send_more), time_now_us() + PIECE_US);
}

void event_end(struct event *ev)
{
	struct marathon *ma = ev->ma;
	struct event_history *history = &ma->history;
	jw_end(&ev->w);
	if (history->number - history->sent >= UNSENT_EVENTS_MAX || history->unsent_bytes + ev->text.len > LIMIT_EVENTS_KEPT_BYTES)
		send_until(ma, INT64_MAX);  /* the next event could evict unsent ones */
	(void)event_history_add(history, ev->type, buf_view(&ev->text));
	history->unsent_bytes += ev->text.len;
	buf_fini(&ev->text);
	if (!loop_timer_active(&history->send_more))
		loop_defer(ma->loop, &history->send, on_send);
}

static void on_heartbeat(struct loop_timer *t)
{
	struct marathon *ma = container_of(t, struct marathon, heartbeat);
	list_each(&ma->subscribers, it)
		(void)http_stream_write(list_entry(it, struct event_subscriber, link)->req, "\r\n", 2);
	if (!list_empty(&ma->subscribers))
		loop_timer_start(ma->loop, t, HEARTBEAT_US, on_heartbeat);
}

/* ---- subscribers ---- */

static void tell_gap(struct event_subscriber *s, struct str last)
{
	AUTO_BUF struct buf text = BUF_INIT;
	struct jw w = jw_start(&text);
	jw_obj(&w, NULL);
	jw_str(&w, "eventType", "event_stream_gap");
	jw_time(&w, "timestamp", loop_unix_us(s->ma->loop));
	jw_strn(&w, "lastEventId", last);
	jw_str(&w, "message", "events after that one are no longer kept; reload the state");
	jw_end(&w);
	(void)http_sse_send(s->req, "event_stream_gap", buf_view(&text), NULL);
}

/* Sends the events after the subscriber's Last-Event-ID. */
static void resume(struct event_subscriber *s, struct str last)
{
	struct str rest = last;
	int64_t epoch, number;
	size_t from;
	if (!str_i64(str_cut(&rest, '-'), &epoch) || !rest.p || !str_i64(rest, &number) || epoch != s->ma->master->elected_unix_us ||
	    !event_history_after(&s->ma->history, number, &from)) {
		tell_gap(s, last);
		return;
	}
	send_from(s, from);
}

static void attached(struct marathon *ma, const char *type, const char *peer)
{
	struct event ev;
	event_begin(&ev, ma, type);
	jw_str(&ev.w, "remoteAddress", peer);
	event_end(&ev);
}

static void on_gone(struct http_req *r)
{
	struct event_subscriber *s = r->user;
	struct marathon *ma = s->ma;
	char peer[SOCK_ADDR_TEXT];
	(void)str_put(peer, sizeof(peer), str_of(s->peer));
	subscriber_free(s);
	attached(ma, "event_stream_detached", peer);
}

static size_t subscriber_count(const struct marathon *ma)
{
	size_t n = 0;
	list_each(&ma->subscribers, it)
		n++;
	return n;
}

void events_subscribe(struct http_req *r)
{
	struct marathon *ma = api_begin(r);
	if (!ma)
		return;
	if (!str_eq(http_req_header(r, "Accept"), STR("text/event-stream"))) {
		http_reply_text(r, 405, "send the header Accept: text/event-stream");
		return;
	}
	if (subscriber_count(ma) >= SUBSCRIBERS_MAX) {
		http_reply_text(r, 503, "there are %d event listeners already; close some", SUBSCRIBERS_MAX);
		return;
	}
	struct str last = http_req_header(r, "Last-Event-ID");
	struct event_subscriber *s = xcalloc(1, sizeof(*s));
	s->ma = ma;
	s->req = r;
	s->seen = ma->history.number;
	s->strict = api_strict(r);
	sock_addr_host(&r->peer, s->peer);
	r->user = s;
	r->gone = on_gone;
	list_push(&ma->subscribers, &s->link);
	http_stream_start(r, 200, "text/event-stream;charset=utf-8", -1);
	ma->events_wanted = true;
	if (last.p)
		resume(s, last);
	attached(ma, "event_stream_attached", s->peer);
	if (!loop_timer_active(&ma->heartbeat))
		loop_timer_start(ma->loop, &ma->heartbeat, HEARTBEAT_US, on_heartbeat);
}

void events_stop(struct marathon *ma)
{
	loop_timer_stop(&ma->heartbeat);
	send_until(ma, INT64_MAX);
	event_history_fini(&ma->history);
	ma->events_wanted = false;
	list_each_safe(&ma->subscribers, it) {
		struct event_subscriber *s = list_entry(it, struct event_subscriber, link);
		s->req->gone = NULL;
		http_stream_end(s->req);
		subscriber_free(s);
	}
}
