/* SPDX-License-Identifier: Apache-2.0 */
/*
 * GET /edge/v1/stream sends server-sent events "rows": {"rows": [{"key": …, "row": {ViewName}}],
 * "gone": [key…]}. The first event has "snapshot": true and the "subscriber" ID for POST
 * /edge/v1/applied. An event with "term" and "seq" ends a group that must be applied atomically.
 * It has "draining": true while this node is about to stop, and "trustedProxies" if lb has that
 * flag, or else "namedProxies": true for edges of 0.6.0. "privateRange" and "visitorSource" are a struct visitor_source.
 * Comments serve as heartbeats, so that edges notice a dead lb.
 */
#include "roles/lb/edge_feed.h"

#include <arpa/inet.h>
#include <stdio.h>

#include "net/base/log.h"
#include "net/json.h"
#include "net/protobuf/pb_json.h"
#include "net/protobuf/pb_util.h"
#include "roles/discovery/edge_labels.h"

#define WAIT_US SEC                   /* for edges to apply a change */
#define HEARTBEAT_US (10 * SEC)
#define EVENT_BYTES (256 * KIB)       /* approximate limit; larger groups are split */

struct feed_row {
	char *value;                  /* owned; the encoded ViewName */
	size_t len;
};

struct feed_subscriber {
	struct list link;
	struct edge_feed *feed;
	struct http_req *req;         /* its stream */
	uint64_t id;
	struct view_version applied;
	bool late;                    /* missed a deadline; not waited for */
};

/* A change that was sent but that not all edges have applied yet. */
struct logged_change {
	struct list link;
	struct view_version version, before;   /* before: the version that precedes this change */
	int64_t until_us;
};

struct edge_feed {
	struct loop *loop;
	const char *own_ip;           /* borrowed */
	void (*moved)(void *arg);
	void *arg;
	struct map rows;              /* key -> struct feed_row */
	bool ready;                   /* edge_feed_end has run */
	int64_t agent_since_us;       /* when this node's agent registered */
	const char *trusted_proxies;  /* borrowed; may be NULL */
	struct visitor_source visitors;
	bool draining, told_draining; /* this node; as the subscribers know it */
	struct view_version version;  /* from the last edge_feed_end */
	struct list subscribers, changes;
	uint64_t last_id;
	struct buf event;             /* being written; empty between groups */
	struct jw w;
	bool in_gone;                 /* the array "gone" is open, else "rows" */
	struct map changed, gone;     /* keys of rows that have not been sent yet */
	struct loop_timer timer, heartbeat;
};

static bool version_reached(struct view_version at, struct view_version wanted)
{
	return at.term != wanted.term ? at.term > wanted.term : at.seq >= wanted.seq;
}

/* ---- acknowledgements ---- */

static void feed_on_timer(struct loop_timer *t);

static bool change_applied(const struct edge_feed *f, const struct logged_change *c)
{
	list_each(&f->subscribers, it) {
		const struct feed_subscriber *s = list_entry(it, struct feed_subscriber, link);
		if (!s->late && !version_reached(s->applied, c->version))
			return false;
	}
	return true;
}

static void mark_late(struct edge_feed *f, const struct logged_change *c)
{
	list_each(&f->subscribers, it) {
		struct feed_subscriber *s = list_entry(it, struct feed_subscriber, link);
		if (s->late || version_reached(s->applied, c->version))
			continue;
		s->late = true;
		LOG(WARN, "an edge does not confirm updates; no longer waiting for it", "subscriber=%llu", (unsigned long long)s->id);
	}
}

static void feed_step(struct edge_feed *f)
{
	bool moved = false;
	while (!list_empty(&f->changes)) {
		struct logged_change *c = list_entry(f->changes.next, struct logged_change, link);
		if (loop_now_us(f->loop) >= c->until_us)
			mark_late(f, c);
		if (!change_applied(f, c))
			break;
		free(list_entry(list_pop(&f->changes), struct logged_change, link));
		moved = true;
	}
	loop_timer_stop(&f->timer);
	if (!list_empty(&f->changes)) {
		const struct logged_change *c = list_entry(f->changes.next, struct logged_change, link);
		loop_timer_start(f->loop, &f->timer, c->until_us - loop_now_us(f->loop), feed_on_timer);
	}
	if (moved)
		f->moved(f->arg);
}

static void feed_on_timer(struct loop_timer *t) { feed_step(container_of(t, struct edge_feed, timer)); }

struct view_version edge_feed_applied(const struct edge_feed *f)
{
	return list_empty(&f->changes) ? f->version : list_entry(f->changes.next, struct logged_change, link)->before;
}

/* ---- writing ---- */

/* Begin an event: a snapshot for `subscriber`, or a change if that is 0. */
static void event_open(struct edge_feed *f, uint64_t subscriber)
{
	f->w = jw_start(&f->event);
	jw_obj(&f->w, NULL);
	if (subscriber) {
		jw_bool(&f->w, "snapshot", true);
		jw_int(&f->w, "subscriber", (int64_t)subscriber);
	}
	jw_arr(&f->w, "rows");
	f->in_gone = false;
}

/* Send the event to `to`, or to all subscribers if it is NULL. */
static void event_send(struct edge_feed *f, struct feed_subscriber *to, const struct view_version *end)
{
	jw_end(&f->w);
	if (end && f->draining)
		jw_bool(&f->w, "draining", true);
	if (end && f->trusted_proxies)
		jw_str(&f->w, "trustedProxies", f->trusted_proxies);
	else if (end)
		jw_bool(&f->w, "namedProxies", true);
	if (end && f->visitors.ip4 != 0) {
		AUTO_FREE char *range = private_range_text(f->visitors.range);
		jw_str(&f->w, "privateRange", range);
		jw_int(&f->w, "visitorSource", f->visitors.ip4);
	}
	if (end) {
		jw_int(&f->w, "term", (int64_t)end->term);
		jw_int(&f->w, "seq", (int64_t)end->seq);
	}
	jw_end(&f->w);
	if (to)
		/* disconnects a subscriber that lags too far */
		(void)http_sse_send(to->req, "rows", buf_view(&f->event), NULL);
	else
		list_each(&f->subscribers, it)
			(void)http_sse_send(list_entry(it, struct feed_subscriber, link)->req, "rows", buf_view(&f->event), NULL);
	buf_fini(&f->event);
}

static void event_part(struct edge_feed *f, struct feed_subscriber *to)
{
	if (f->event.len < EVENT_BYTES)
		return;
	event_send(f, to, NULL);
	event_open(f, 0);
}

/* Write a row with only its edge labels; the task's other labels are not disclosed. */
static void put_row(struct edge_feed *f, const char *key, const struct feed_row *row)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf json = BUF_INIT;
	dcos_ViewName task;
	size_t n = 0;
	if (pb_read(&a, dcos_ViewName_fields, str_n(row->value, row->len), &task, NULL) != 0)
		return;        /* it parsed before; only memory can run out */
	for (size_t i = 0; i < task.labels_count; i++)
		if (edge_labels_any(&task.labels[i], 1))
			task.labels[n++] = task.labels[i];
	task.labels_count = (pb_size_t)n;
	if (pb_json_write(&json, &dcos_ViewName_json, &task) != 0)
		return;
	jw_obj(&f->w, NULL);
	jw_str(&f->w, "key", key);
	jw_raw(&f->w, "row", buf_view(&json));
	jw_end(&f->w);
}

static void put_gone(struct edge_feed *f, const char *key)
{
	if (!f->in_gone) {
		jw_end(&f->w);
		jw_arr(&f->w, "gone");
		f->in_gone = true;
	}
	jw_str(&f->w, NULL, key);
}

static void send_snapshot(struct edge_feed *f, struct feed_subscriber *s)
{
	event_open(f, s->id);
	map_each(&f->rows, entry) {
		put_row(f, entry->key, entry->value);
		event_part(f, s);
	}
	event_send(f, s, &f->version);
}

/* ---- changes ---- */

static void row_free(struct feed_row *row)
{
	if (row)
		free(row->value);
	free(row);
}

void edge_feed_row(struct edge_feed *f, struct str key, struct str value, const dcos_ViewName *task)
{
	struct feed_row *row = NULL;
	const struct feed_row *before = map_find(&f->rows, key);
	if (task && before && str_eq(str_n(before->value, before->len), value))
		return;
	if (task && edge_labels_any(task->labels, task->labels_count)) {
		row = xcalloc(1, sizeof(*row));
		*row = (struct feed_row){ .value = str_dup(value), .len = value.len };
		(void)map_put(&f->changed, key, row);
		(void)map_remove(&f->gone, key);
	}
	struct feed_row *old = row ? map_put(&f->rows, key, row) : map_remove(&f->rows, key);
	if (old && !row) {
		(void)map_remove(&f->changed, key);
		(void)map_put(&f->gone, key, f);
	}
	row_free(old);
}

void edge_feed_agent(struct edge_feed *f, struct str value)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewAgent agent;
	bool may_be_own = value.p && memmem(value.p, value.len, f->own_ip, strlen(f->own_ip));
	if (!may_be_own || pb_read(&a, dcos_ViewAgent_fields, value, &agent, NULL) != 0 || !cstr_eq(agent.ip, f->own_ip))
		return;
	/* A former agent of this machine may still have a row. */
	if (!agent.active && agent.registered_us < f->agent_since_us)
		return;
	f->agent_since_us = agent.registered_us;
	f->draining = agent.drain != NULL;
}

void edge_feed_name_proxies(struct edge_feed *f, const char *networks) { f->trusted_proxies = networks; }
void edge_feed_visitor_source(struct edge_feed *f, struct visitor_source source) { f->visitors = source; }

/* Send the pending changes to all subscribers. Returns false if there are none. */
static bool send_changes(struct edge_feed *f)
{
	size_t told = map_count(&f->changed) + map_count(&f->gone);
	if (told == 0 && f->draining == f->told_draining)
		return false;
	f->told_draining = f->draining;
	event_open(f, 0);
	map_each(&f->changed, entry) {
		put_row(f, entry->key, entry->value);
		event_part(f, NULL);
	}
	map_each(&f->gone, entry)
		put_gone(f, entry->key);
	event_send(f, NULL, &f->version);
	map_clear(&f->changed);
	map_clear(&f->gone);
	return true;
}

void edge_feed_end(struct edge_feed *f, struct view_version v)
{
	struct view_version before = f->version;
	bool first = !f->ready;
	f->ready = true;
	f->version = v;
	if (first) {
		f->told_draining = f->draining;
		map_clear(&f->changed);
		map_clear(&f->gone);
		list_each(&f->subscribers, it)
			send_snapshot(f, list_entry(it, struct feed_subscriber, link));
		return;
	}
	if (!send_changes(f) || list_empty(&f->subscribers))
		return;
	struct logged_change *c = xcalloc(1, sizeof(*c));
	*c = (struct logged_change){ .version = v, .before = before, .until_us = loop_now_us(f->loop) + WAIT_US };
	if (list_empty(&f->changes) && change_applied(f, c)) {
		free(c);                 /* no subscriber needs to be waited for */
		return;
	}
	list_push(&f->changes, &c->link);
	if (!loop_timer_active(&f->timer))
		loop_timer_start(f->loop, &f->timer, WAIT_US, feed_on_timer);
}

/* ---- subscribers ---- */

static void subscriber_on_gone(struct http_req *r)
{
	struct feed_subscriber *s = r->user;
	struct edge_feed *f = s->feed;
	list_remove(&s->link);
	free(s);
	feed_step(f);
}

static bool of_this_node(const struct edge_feed *f, const struct http_req *r)
{
	char host[SOCK_ADDR_TEXT];
	sock_addr_host(&r->peer, host);
	return (sock_addr_ip4(&r->peer) >> 24) == 127 || cstr_eq(host, f->own_ip);
}

static bool refuse_stranger(const struct edge_feed *f, struct http_req *r)
{
	if (of_this_node(f, r))
		return false;
	http_reply_message(r, 403, "Edges are served on their own node only");
	return true;
}

static void get_stream(struct http_req *r)
{
	struct edge_feed *f = r->arg;
	if (refuse_stranger(f, r))
		return;
	struct feed_subscriber *s = xcalloc(1, sizeof(*s));
	*s = (struct feed_subscriber){ .feed = f, .req = r, .id = ++f->last_id };
	r->user = s;
	r->gone = subscriber_on_gone;
	r->backlog_max = LIMIT_SCHED_BACKLOG_BYTES;      /* a snapshot is written all at once */
	list_push(&f->subscribers, &s->link);
	http_set_header(r, "Cache-Control", "no-cache");
	http_stream_start(r, 200, "text/event-stream", -1);
	if (f->ready)
		send_snapshot(f, s);
}

static void post_applied(struct http_req *r)
{
	struct edge_feed *f = r->arg;
	AUTO_JSON yyjson_doc *doc = NULL;
	struct err e = { 0 };
	if (refuse_stranger(f, r))
		return;
	if (json_parse(r->body.p, r->body.len, &doc, &e) != 0) {
		http_reply_err(r, &e);
		return;
	}
	yyjson_val *in = yyjson_doc_get_root(doc);
	uint64_t id = (uint64_t)json_int(in, "subscriber", 0);
	struct view_version v = { (uint64_t)json_int(in, "term", 0), (uint64_t)json_int(in, "seq", 0) };
	struct feed_subscriber *found = NULL;
	list_each(&f->subscribers, it)
		if (list_entry(it, struct feed_subscriber, link)->id == id)
			found = list_entry(it, struct feed_subscriber, link);
	if (!found) {
		http_reply_message(r, 404,
				   "No edge with subscriber %llu is connected; use the ID from the "
				   "stream's first event",
				   (unsigned long long)id);
		return;
	}
	found->late = false;
	if (version_reached(v, found->applied))
		found->applied = v;
	http_reply(r, 204, NULL, STR(""));
	feed_step(f);
}

static void feed_on_heartbeat(struct loop_timer *t)
{
	struct edge_feed *f = container_of(t, struct edge_feed, heartbeat);
	list_each(&f->subscribers, it)
		(void)http_stream_write(list_entry(it, struct feed_subscriber, link)->req, ":\n\n", 3);
	loop_timer_start_lazy(f->loop, &f->heartbeat, HEARTBEAT_US, feed_on_heartbeat);
}

const struct route edge_feed_routes[] = {
	/* method path               handler       permission body  help */
	{ GET,  "/edge/v1/stream",   get_stream,   "public",  0,    "Task rows for edges, and their changes" },
	{ POST, "/edge/v1/applied",  post_applied, "public",  4096, "Acknowledge an applied version: {subscriber, term, seq}" },
	ROUTE_END,
};

/* ---- setup and teardown ---- */

struct edge_feed *edge_feed_new(struct loop *l, const char *own_ip, void (*moved)(void *arg), void *arg)
{
	struct edge_feed *f = xcalloc(1, sizeof(*f));
	*f = (struct edge_feed){ .loop = l, .own_ip = own_ip, .moved = moved, .arg = arg };
	buf_init(&f->event, BUF_MAX_DEFAULT);
	list_init(&f->subscribers);
	list_init(&f->changes);
	loop_timer_start_lazy(l, &f->heartbeat, HEARTBEAT_US, feed_on_heartbeat);
	return f;
}

void edge_feed_free(struct edge_feed *f)
{
	if (!f)
		return;
	loop_timer_stop(&f->timer);
	loop_timer_stop(&f->heartbeat);
	for (struct list *at; (at = list_pop(&f->subscribers)); ) {
		struct feed_subscriber *s = list_entry(at, struct feed_subscriber, link);
		s->req->gone = NULL;
		http_stream_end(s->req);
		free(s);
	}
	for (struct list *at; (at = list_pop(&f->changes)); )
		free(list_entry(at, struct logged_change, link));
	map_each(&f->rows, entry)
		row_free(entry->value);
	map_fini(&f->rows);
	map_fini(&f->changed);
	map_fini(&f->gone);
	free(f);
}
