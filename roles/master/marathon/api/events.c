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
#include "roles/mesos/hidden.h"

#define HEARTBEAT_US (10 * SEC)
#define SUBSCRIBERS_MAX 1000
#define BATCH_MAX 1024               /* events in one write to a subscriber */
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

static void write_event(struct buf *out, struct marathon *ma, const struct kept_event *p, bool strict, bool with_values)
{
	AUTO_BUF struct buf data = BUF_INIT;
	AUTO_FREE char *hidden = !with_values && cstr_eq(p->type, "api_post_event") ? hidden_in_json(str_n(p->data, p->len)) : NULL;
	char id[48];
	(void)snprintf(id, sizeof(id), "%lld-%lld", (long long)ma->master->elected_unix_us, (long long)p->number);
	if (strict)
		write_strict(&data, p);
	http_sse_write(out, p->type, hidden ? str_of(hidden) : strict ? buf_view(&data) : str_n(p->data, p->len), id);
}

/* Sends the kept events with the indexes [from, end). A full stream is detected later by its backlog. */
static void send_filtered(struct event_subscriber *s, size_t from, size_t end)
{
	const struct event_history *history = &s->ma->history;
	AUTO_BUF struct buf text = BUF_INIT;
	const bool all = may_hear_all(s->req), with_values = may_see_values(s->req, "/");
	for (size_t k = from; k < end; k++) {
		const struct kept_event *p = event_history_at(history, k);
		if (listens_to(s->req, p->type) && (all || may_hear(s->req, str_n(p->data, p->len))))
			write_event(&text, s->ma, p, s->strict, with_values);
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

/* Events that are formatted once for all subscribers that take them unfiltered. */
struct batch {
	int64_t after, last;            /* their numbers */
	size_t first;                   /* index in the history */
	struct buf text;
	size_t begins[BATCH_MAX + 1];   /* offset of each in text, and of the end */
};

/* Formats the events that follow number b->after. It takes at least one. */
static void batch_write(struct marathon *ma, struct batch *b)
{
	const struct event_history *history = &ma->history;
	size_t k = 0;
	b->first = history->count - (size_t)(history->number - b->after);
	for (; k < BATCH_MAX && b->first + k < history->count && b->text.len < MIB; k++) {
		b->begins[k] = b->text.len;
		write_event(&b->text, ma, event_history_at(history, b->first + k), false, true);
	}
	b->begins[k] = b->text.len;
	b->last = b->after + (int64_t)k;
}

/* May free s. */
static void batch_send(const struct batch *b, struct event_subscriber *s)
{
	size_t from = (size_t)(s->seen - b->after), end = (size_t)(b->last - b->after);
	if (s->strict || http_query_n(s->req, "event_type", 0).p || !may_hear_all(s->req) || !may_see_values(s->req, "/"))
		send_filtered(s, b->first + from, b->first + end);
	else
		(void)http_stream_write(s->req, b->text.data + b->begins[from], b->text.len - b->begins[from]);
	s->seen = b->last;
	cut_off_if_slow(s);
}

static int64_t seen_by_all(const struct marathon *ma)
{
	int64_t seen = ma->history.number;
	list_each(&ma->subscribers, it)
		seen = MIN(seen, list_entry(it, struct event_subscriber, link)->seen);
	return seen;
}

/* Sends the events after `seen` to those that lack them. Returns false if the time ran out. */
static bool send_batch(struct marathon *ma, int64_t seen, int64_t until_us)
{
	struct batch b = { .after = seen, .text = BUF_INIT };
	bool in_time = true;
	batch_write(ma, &b);
	list_each_safe(&ma->subscribers, it) {
		struct event_subscriber *s = list_entry(it, struct event_subscriber, link);
		if (in_time && s->seen < b.last) {
			list_remove(it);        /* the next slice begins with the others */
			list_push(&ma->subscribers, it);
			batch_send(&b, s);
			in_time = time_now_us() < until_us;
		}
	}
	buf_fini(&b.text);
	return in_time;
}

static void on_send_more(struct loop_timer *t);

/*
 * Writes new events to the subscribers, the oldest first. One request can cause thousands of events
 * for hundreds of subscribers, so other clients are served in between.
 */
static void send_until(struct marathon *ma, int64_t until_us)
{
	struct event_history *history = &ma->history;
	int64_t seen = seen_by_all(ma);
	loop_defer_cancel(&history->send);
	loop_timer_stop(&history->send_more);
	for (bool in_time = true; in_time && seen < history->number; seen = seen_by_all(ma))
		in_time = send_batch(ma, seen, until_us);
	event_history_sent(history, seen);
	if (seen < history->number)
		loop_timer_start(ma->loop, &history->send_more, 1, on_send_more);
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
	(void)event_history_add(history, ev->type, buf_view(&ev->text));
	if (history->bytes > LIMIT_EVENTS_UNSENT_BYTES)
		send_until(ma, INT64_MAX);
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

/* Goes back to the subscriber's Last-Event-ID. */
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
	s->seen = number;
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
