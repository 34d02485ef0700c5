/* SPDX-License-Identifier: Apache-2.0 */
/*
 * See live.h. No state is kept without readers. Callbacks from the view and Marathon record which
 * rows changed, and a timer sends them. New readers share one snapshot, rendered by a worker.
 * Changes are held back until the snapshot has been sent:
 *
 *   IDLE --readers wait--> LOADING --rendered, then sent in parts--> IDLE --change, FLUSH_US later--> (sent) IDLE
 */
#include "roles/master/page/live.h"

#include "gen/version.h"
#include "net/base/log.h"
#include "net/http/http.h"
#include "net/protobuf/pb_util.h"
#include "roles/master/iam/iam.h"
#include "roles/master/marathon/marathon.h"
#include "roles/master/mesos/mesos.h"
#include "roles/master/page/rows.h"
#include "roles/master/page/sight.h"
#include "roles/master/projects/judging.h"

#define FLUSH_US (100 * MSEC)            /* minimum time between two batches */
#define HEARTBEAT_US (5 * SEC)
#define RETRY_US SEC                     /* reconnect delay; there may be a new leader */
#define BATCH_BYTES ((size_t)(64 * KIB)) /* of rows in one event */
#define PART_BYTES ((size_t)(2 * MIB))   /* of a snapshot, for each reader in one turn */
#define ROWS_AT_ONCE 1000                /* of one kind that the loop writes in one turn */

enum kind { NODES, APPS, TASKS, KINDS };
static const char *const kind_names[KINDS] = { "nodes", "apps", "tasks" };

struct live_client {
	struct list link;                /* in live.readers or live.waiting */
	struct live *live;
	struct http_req *req;
	size_t room;                     /* allowed backlog in bytes; larger for a snapshot */
	bool gets_snapshot;              /* the one that is being sent */
	bool missed;                     /* events were dropped as the backlog was full */
};

/* Collects rows of one kind into events. */
struct event_batch {
	enum kind kind;
	struct buf rows, gone;           /* comma-separated JSON elements */
	void (*send)(void *arg, const char *event, struct str data);
	void *arg;
};

/* All rows of the view as event text, rendered by a worker. */
struct snapshot {
	struct work work;
	struct kv_txn *txn;
	struct buf text;
	struct event_batch batch;
	int64_t unix_us;
	struct live *live;               /* invalid once work.cancelled is set */
	/* Once it is rendered: */
	struct loop_timer more;
	struct map apps;                 /* the IDs of those that `text` still lacks */
	bool is_whole;
	size_t sent;
};

struct live {
	struct master *master;
	struct list readers;             /* have all rows */
	struct list waiting;             /* for a snapshot */
	size_t reader_count;
	struct snapshot *loading;        /* NULL: no snapshot in progress */
	struct view_watch watch;
	struct view_version seen;        /* changes up to here are in `changed` or sent */
	struct map changed[KINDS];       /* set of row IDs to recheck */
	struct map told[KINDS];          /* id -> hash of the row last sent */
	struct buf deployments;          /* as last sent */
	bool has_more_apps;              /* than the last batch took */
	bool active;
	iam_Mode mode;                   /* when the first reader connected */
	struct loop_timer flush, heartbeat;
	int64_t flushed_us;
};

/* ---- writing events ---- */

static void batch_end(struct event_batch *b)
{
	AUTO_BUF struct buf data = BUF_INIT;
	if (b->rows.len == 0 && b->gone.len == 0)
		return;
	buf_printf(&data, "{\"kind\":\"%s\",\"rows\":[", kind_names[b->kind]);
	buf_str(&data, buf_view(&b->rows));
	buf_puts(&data, "],\"gone\":[");
	buf_str(&data, buf_view(&b->gone));
	buf_puts(&data, "]}");
	b->send(b->arg, "rows", buf_view(&data));
	buf_fini(&b->rows);
	buf_fini(&b->gone);
}

static void batch_begin(struct event_batch *b, enum kind kind)
{
	b->kind = kind;
	buf_init(&b->rows, BUF_MAX_DEFAULT);
	buf_init(&b->gone, BUF_MAX_DEFAULT);
}

static void batch_row(struct event_batch *b, struct str json)
{
	if (b->rows.len > 0)
		buf_putc(&b->rows, ',');
	buf_str(&b->rows, json);
	if (b->rows.len >= BATCH_BYTES)
		batch_end(b);
}

static void batch_gone(struct event_batch *b, const char *id)
{
	if (b->gone.len > 0)
		buf_putc(&b->gone, ',');
	buf_json_cstr(&b->gone, id);
	if (b->gone.len >= BATCH_BYTES)
		batch_end(b);
}

/* ---- readers ---- */

static void reader_free(struct live_client *r)
{
	list_remove(&r->link);
	r->live->reader_count--;
	free(r);
}

static void send_to(struct live_client *r, const char *event, struct str data)
{
	AUTO_BUF struct buf own = BUF_INIT;
	struct master *m = r->live->master;
	if (!r->missed && http_stream_backlog(r->req) > r->room)
		r->missed = true;
	if (r->missed)
		return;
	if (sight_is_whole(m, r->req))
		(void)http_sse_send(r->req, event, data, NULL);
	else if (sight_data(m, r->req, str_of(event), data, &own))
		(void)http_sse_send(r->req, event, buf_view(&own), NULL);
}

static void send_to_all(void *arg, const char *event, struct str data)
{
	struct live *l = arg;
	list_each(&l->readers, it)
		send_to(list_entry(it, struct live_client, link), event, data);
}

/* ---- rendering one row ---- */

static void master_row(struct arena *a, struct jw *w, const char *id, struct str value)
{
	dcos_ViewMaster row;
	if (pb_read(a, dcos_ViewMaster_fields, value, &row, NULL) == 0)
		row_master(w, id, &row);
}

/* Writes an agent with its used resources, read from the same transaction. */
static void agent_row(struct arena *a, struct kv_txn *txn, struct jw *w, const char *id, struct str key, struct str value)
{
	dcos_ViewAgent row;
	dcos_ViewHolding holding;
	struct str bytes;
	if (pb_read(a, dcos_ViewAgent_fields, value, &row, NULL) != 0)
		return;
	bool held = view_get(txn, dcos_ViewTable_VIEW_HOLDING, key, &bytes, NULL) == 0 &&
		    pb_read(a, dcos_ViewHolding_fields, bytes, &holding, NULL) == 0;
	row_agent(w, id, &row, held ? &holding : NULL);
}

/* Writes a task with its addresses, read from the same transaction. */
static void task_row(struct arena *a, struct kv_txn *txn, struct jw *w, const char *id, struct str value, int64_t not_old_us)
{
	dcos_PageTask row;
	dcos_ViewName name;
	struct str bytes;
	if (pb_read(a, dcos_PageTask_fields, value, &row, NULL) != 0 || row_task_old(&row, not_old_us))
		return;
	bool named = view_get(txn, dcos_ViewTable_VIEW_NAME, str_of(id), &bytes, NULL) == 0 &&
		     pb_read(a, dcos_ViewName_fields, bytes, &name, NULL) == 0;
	row_task(w, id, &row, named ? &name : NULL);
}

/* The prefix of a node ID selects the table. */
#define MASTER_PREFIX "master:"
#define AGENT_PREFIX "agent:"

static void node_now(struct live *l, struct arena *a, struct kv_txn *txn, struct jw *w, const char *id)
{
	bool master = cstr_starts(id, MASTER_PREFIX);
	struct str key = str_of(id + strlen(master ? MASTER_PREFIX : AGENT_PREFIX)), value;
	struct unreachable_agent lost;
	if (view_get(txn, master ? dcos_ViewTable_VIEW_MASTER : dcos_ViewTable_VIEW_AGENT, key, &value, NULL) != 0) {
		if (!master && mesos_unreachable(l->master->mesos, key.p, &lost))
			row_unreachable(w, &lost);
		return;
	}
	if (master)
		master_row(a, w, id, value);
	else
		agent_row(a, txn, w, id, key, value);
}

static void app_now(struct master *m, struct jw *w, const char *id)
{
	if (!marathon_live_app(m->marathon, id, w))
		return;
	judging_write_verdict(m, id, w);
	jw_end(w);
}

/* Writes the current row, or nothing if it does not exist. */
static void row_now(struct live *l, struct kv_txn *txn, enum kind kind, const char *id, struct buf *out)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct jw w = jw_start(out);
	struct str value;
	if (kind == NODES)
		node_now(l, &a, txn, &w, id);
	else if (kind == APPS)
		app_now(l->master, &w, id);
	else if (view_get(txn, dcos_ViewTable_VIEW_TASK, str_of(id), &value, NULL) == 0)
		task_row(&a, txn, &w, id, value, loop_unix_us(l->master->node.loop));
}

/* ---- sending changes ---- */

static void start_loading(struct live *l);
static void flush_soon(struct live *l);

static void tell_row(struct live *l, struct kv_txn *txn, struct event_batch *b, const char *id)
{
	AUTO_BUF struct buf json = BUF_INIT;
	row_now(l, txn, b->kind, id, &json);
	if (json.len == 0) {
		(void)map_remove_c(&l->told[b->kind], id);
		batch_gone(b, id);
		return;
	}
	void *hash = (void *)(uintptr_t)(map_hash(json.data, json.len) | 1ULL << 32);
	if (map_put_c(&l->told[b->kind], id, hash) != hash)
		batch_row(b, buf_view(&json));
}

static void tell_deployments(struct live *l)
{
	AUTO_BUF struct buf now = BUF_INIT;
	struct jw w = jw_start(&now);
	marathon_live_deployments(l->master->marathon, &w);
	if (str_eq(buf_view(&now), buf_view(&l->deployments)))
		return;
	buf_reset(&l->deployments);
	buf_str(&l->deployments, buf_view(&now));
	send_to_all(l, "deployments", buf_view(&now));
}

static void note(struct live *l, enum kind kind, const char *id) { (void)map_put_c(&l->changed[kind], id, l); }
static void note_app(void *arg, const char *id) { note(arg, APPS, id); }

static void note_change(void *arg, int table, struct str key, struct str value)
{
	struct live *l = arg;
	bool agent = table == dcos_ViewTable_VIEW_AGENT || table == dcos_ViewTable_VIEW_HOLDING;
	AUTO_FREE char *id = table == dcos_ViewTable_VIEW_MASTER ? xasprintf(MASTER_PREFIX STR_FMT, STR_ARG(key))
			     : agent ? xasprintf(AGENT_PREFIX STR_FMT, STR_ARG(key)) : str_dup(key);
	(void)value;     /* read later, when the row is sent */
	if (table == dcos_ViewTable_VIEW_MASTER || agent)
		note(l, NODES, id);
	else if (table == dcos_ViewTable_VIEW_TASK || table == dcos_ViewTable_VIEW_NAME)
		note(l, TASKS, id);
}

/* Sends all readers a new snapshot, because the change log has been truncated. */
static void start_over(struct live *l)
{
	for (struct list *it; (it = list_pop(&l->readers)); )
		list_push(&l->waiting, it);
	start_loading(l);
}

static void tell(struct live *l, struct kv_txn *txn)
{
	struct event_batch b = { .send = send_to_all, .arg = l };
	for (enum kind k = NODES; k < KINDS; k++) {
		size_t told = 0;
		batch_begin(&b, k);
		map_each(&l->changed[k], entry) {
			if (told++ == ROWS_AT_ONCE)
				break;
			tell_row(l, txn, &b, entry->key);
			(void)map_remove_c(&l->changed[k], entry->key);
		}
		batch_end(&b);
		if (map_count(&l->changed[k]) > 0)
			flush_soon(l);
	}
	l->has_more_apps = map_count(&l->changed[APPS]) > 0;
	tell_deployments(l);
}

static void on_flush(struct loop_timer *t)
{
	struct live *l = container_of(t, struct live, flush);
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	if (l->loading)
		return;                  /* on_rendered() schedules another flush */
	l->flushed_us = loop_now_us(t->loop);
	if (!l->has_more_apps)
		marathon_each_waiting(l->master->marathon, note_app, l);     /* agent changes affect why apps wait */
	if (view_begin(l->master->node.view, &txn, &e) != 0 || view_changes(txn, l->seen, note_change, l, &l->seen, &e) != 0) {
		start_over(l);
		return;
	}
	tell(l, txn);
	if (!list_empty(&l->waiting))
		start_loading(l);
}

static void flush_soon(struct live *l)
{
	int64_t due = l->flushed_us + FLUSH_US - loop_now_us(l->master->node.loop);
	if (!l->loading && !loop_timer_active(&l->flush))
		loop_timer_start(l->master->node.loop, &l->flush, MAX(due, MSEC), on_flush);
}

static void on_view(struct view_watch *w) { flush_soon(container_of(w, struct live, watch)); }

static void on_app(void *arg, const char *id)
{
	note(arg, APPS, id);
	flush_soon(arg);
}

static void on_deployments(void *arg) { flush_soon(arg); }

/* ---- snapshots ---- */

static void add_event(void *arg, const char *event, struct str data)
{
	struct snapshot *s = arg;
	buf_printf(&s->text, "event: %s\ndata: ", event);
	buf_str(&s->text, data);
	buf_puts(&s->text, "\n\n");
}

/* Adds a master, agent or task row. Its ID is `prefix` + key. */
static void add_row(struct snapshot *s, int table, const char *prefix, struct str key, struct str value)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf json = BUF_INIT;
	struct jw w = jw_start(&json);
	const char *id = arena_printf(&a, "%s" STR_FMT, prefix, STR_ARG(key));
	if (table == dcos_ViewTable_VIEW_MASTER)
		master_row(&a, &w, id, value);
	else if (table == dcos_ViewTable_VIEW_AGENT)
		agent_row(&a, s->txn, &w, id, key, value);
	else
		task_row(&a, s->txn, &w, id, value, s->unix_us);
	if (json.len > 0)
		batch_row(&s->batch, buf_view(&json));
}

static bool add_master(void *arg, struct str key, struct str value)
{
	add_row(arg, dcos_ViewTable_VIEW_MASTER, MASTER_PREFIX, key, value);
	return true;
}

static bool add_agent(void *arg, struct str key, struct str value)
{
	add_row(arg, dcos_ViewTable_VIEW_AGENT, AGENT_PREFIX, key, value);
	return true;
}

static bool add_task(void *arg, struct str key, struct str value)
{
	add_row(arg, dcos_ViewTable_VIEW_TASK, "", key, value);
	return true;
}

/* Runs on a worker thread. */
static void render(struct work *w)
{
	struct snapshot *s = container_of(w, struct snapshot, work);
	struct err e;
	s->batch = (struct event_batch){ .send = add_event, .arg = s };
	batch_begin(&s->batch, NODES);
	int rc = view_each(s->txn, dcos_ViewTable_VIEW_MASTER, add_master, s, &e);
	if (rc == 0)
		rc = view_each(s->txn, dcos_ViewTable_VIEW_AGENT, add_agent, s, &e);
	batch_end(&s->batch);
	batch_begin(&s->batch, TASKS);
	if (rc == 0)
		rc = view_each(s->txn, dcos_ViewTable_VIEW_TASK, add_task, s, &e);
	batch_end(&s->batch);
	kv_abort(MOVE(s->txn));          /* now: shutdown does not wait for workers */
	if (rc != 0)
		LOG(ERROR, "the live page cannot read the view", "error=\"%s\"", e.text);
}

static void add_app(void *arg, const char *id)
{
	struct snapshot *s = arg;
	AUTO_BUF struct buf json = BUF_INIT;
	struct jw w = jw_start(&json);
	app_now(s->live->master, &w, id);
	if (json.len > 0)
		batch_row(&s->batch, buf_view(&json));
}

static void add_unreachable(void *arg, const struct unreachable_agent *a)
{
	struct snapshot *s = arg;
	AUTO_BUF struct buf json = BUF_INIT;
	struct jw w = jw_start(&json);
	row_unreachable(&w, a);
	batch_row(&s->batch, buf_view(&json));
}

static void expect_app(void *arg, const char *id)
{
	struct snapshot *s = arg;
	(void)map_put_c(&s->apps, id, s);
}

/* Adds more of the rows that only the loop thread may read. */
static void add_marathon(struct live *l, struct snapshot *s)
{
	AUTO_BUF struct buf deployments = BUF_INIT;
	struct jw w = jw_start(&deployments);
	size_t added = 0;
	batch_begin(&s->batch, APPS);
	map_each(&s->apps, entry) {
		if (added++ == ROWS_AT_ONCE)
			break;
		add_app(s, entry->key);
		(void)map_remove_c(&s->apps, entry->key);
	}
	batch_end(&s->batch);
	s->is_whole = map_count(&s->apps) == 0;
	if (!s->is_whole)
		return;
	marathon_live_deployments(l->master->marathon, &w);
	add_event(s, "deployments", buf_view(&deployments));
	add_event(s, "end", STR("{}"));
}

static void snapshot_free(struct snapshot *s)
{
	kv_abort(s->txn);
	loop_timer_stop(&s->more);
	map_fini(&s->apps);
	buf_fini(&s->text);
	free(s);
}

static void forget_told(struct live *l)
{
	for (enum kind k = NODES; k < KINDS; k++)
		map_clear(&l->told[k]);
	buf_reset(&l->deployments);
}

/*
 * Raises the backlog limit by the snapshot's size. Otherwise changes queued behind it would count
 * as missed, and readers of a large cluster would get snapshots endlessly.
 */
static void send_part(struct live_client *r, struct str text)
{
	AUTO_BUF struct buf own = BUF_INIT;
	if (!sight_is_whole(r->live->master, r->req)) {
		sight_filter(r->live->master, r->req, text, &own);
		text = buf_view(&own);
	}
	r->room = http_stream_backlog(r->req) + text.len + LIMIT_STREAM_HIGH_BYTES;
	r->req->backlog_max = r->room + LIMIT_SSE_BACKLOG_BYTES;
	(void)http_stream_write(r->req, text.p, text.len);
}

/* A part ends with an event. */
static struct str cut_part(struct snapshot *s)
{
	const struct str rest = str_from(buf_view(&s->text), s->sent);
	const char *end = rest.len > PART_BYTES ? memmem(rest.p + PART_BYTES, rest.len - PART_BYTES, "\n\n", 2) : NULL;
	const struct str part = end ? str_head(rest, (size_t)(end + 2 - rest.p)) : rest;
	s->sent += part.len;
	return part;
}

static void snapshot_on_more(struct loop_timer *t)
{
	struct snapshot *s = container_of(t, struct snapshot, more);
	struct live *l = s->live;
	if (!s->is_whole)
		add_marathon(l, s);
	const struct str part = cut_part(s);
	const bool is_last = s->is_whole && s->sent == s->text.len;
	list_each(&l->readers, it) {
		struct live_client *r = list_entry(it, struct live_client, link);
		if (r->gets_snapshot)
			send_part(r, part);
		r->gets_snapshot &= !is_last;
	}
	if (!is_last) {
		loop_timer_start(t->loop, t, 1, snapshot_on_more);       /* in the next turn */
		return;
	}
	snapshot_free(MOVE(l->loading));
	flush_soon(l);
}

static void on_rendered(struct work *w)
{
	struct snapshot *s = container_of(w, struct snapshot, work);
	struct live *l = s->live;
	if (w->cancelled) {
		snapshot_free(s);
		return;
	}
	forget_told(l);          /* or new readers miss a row that reverts */
	batch_begin(&s->batch, NODES);
	mesos_each_unreachable(l->master->mesos, add_unreachable, s);
	batch_end(&s->batch);
	marathon_each_app(l->master->marathon, expect_app, s);
	for (struct list *it; (it = list_pop(&l->waiting)); ) {
		struct live_client *r = list_entry(it, struct live_client, link);
		r->missed = false;
		r->gets_snapshot = true;
		list_push(&l->readers, &r->link);
	}
	loop_timer_start(l->master->node.loop, &s->more, 0, snapshot_on_more);
}

static void start_loading(struct live *l)
{
	struct master *m = l->master;
	struct snapshot *s = xcalloc(1, sizeof(*s));
	struct err e = { 0 };
	AUTO_BUF struct buf begin = BUF_INIT;
	struct jw w = jw_start(&begin);
	s->live = l;
	s->unix_us = loop_unix_us(m->node.loop);
	buf_init(&s->text, BUF_MAX_DEFAULT);
	if (list_empty(&l->readers))
		l->seen = view_version(m->node.view);
	if (view_begin(m->node.view, &s->txn, &e) != 0) {
		LOG(ERROR, "the live page cannot read the view", "error=\"%s\"", e.text);
		snapshot_free(s);
		live_stop(l);            /* clients reconnect */
		return;
	}
	jw_obj(&w, NULL);
	jw_str(&w, "cluster", m->node.config->cluster);
	jw_str(&w, "leader", m->node.ip);
	jw_str(&w, "version", DCOS_NODE_VERSION);
	if (m->config.edge_dir)          /* a server, which needs no Marathon-LB */
		jw_bool(&w, "edge", true);
	jw_end(&w);
	buf_printf(&s->text, "retry: %lld\n", (long long)(RETRY_US / MSEC));
	add_event(s, "begin", buf_view(&begin));
	l->loading = s;
	work_submit(m->node.loop, &s->work, render, on_rendered);
}

/* ---- activation ---- */

/* Returns the security mode. When it changes, readers must reconnect and authenticate. */
static iam_Mode mode_now(const struct live *l)
{
	const struct access_door *door = l->master->iam ? iam_door(l->master->iam, IAM_ADMINROUTER) : NULL;
	return door ? access_mode(door->access) : iam_Mode_DISABLED;
}

static void on_heartbeat(struct loop_timer *t)
{
	struct live *l = container_of(t, struct live, heartbeat);
	if (l->mode != mode_now(l)) {
		live_stop(l);            /* clients reconnect */
		return;
	}
	list_each(&l->readers, it) {
		struct live_client *r = list_entry(it, struct live_client, link);
		if (!r->missed)
			(void)http_sse_send(r->req, "beat", STR("{}"), NULL);
	}
	loop_timer_start(t->loop, t, HEARTBEAT_US, on_heartbeat);
}

static void activate(struct live *l)
{
	static const struct marathon_listener listener = { .app = on_app, .deployments = on_deployments };
	if (l->active)
		return;
	l->active = true;
	l->mode = mode_now(l);
	view_watch(l->master->node.view, &l->watch, on_view);
	marathon_listen(l->master->marathon, &listener, l);
	loop_timer_start(l->master->node.loop, &l->heartbeat, HEARTBEAT_US, on_heartbeat);
}

static void deactivate(struct live *l)
{
	struct snapshot *s = MOVE(l->loading);
	if (s && (loop_timer_active(&s->more) || work_cancel(&s->work)))
		snapshot_free(s);
	if (!l->active)
		return;
	l->active = false;
	view_watch_stop(&l->watch);
	marathon_listen(l->master->marathon, NULL, NULL);
	loop_timer_stop(&l->heartbeat);
	loop_timer_stop(&l->flush);
	for (enum kind k = NODES; k < KINDS; k++) {
		map_fini(&l->changed[k]);
		map_fini(&l->told[k]);
	}
	buf_fini(&l->deployments);
}

static void on_gone(struct http_req *r)
{
	struct live_client *reader = r->user;
	struct live *l = reader->live;
	reader_free(reader);
	if (l->reader_count == 0)
		deactivate(l);
}

/* The backlog has drained: queue the reader for a snapshot if it missed events. */
static void on_drained(struct http_req *r)
{
	struct live_client *reader = r->user;
	struct live *l = reader->live;
	reader->room = LIMIT_STREAM_HIGH_BYTES;
	if (!reader->missed)
		return;
	list_remove(&reader->link);
	list_push(&l->waiting, &reader->link);
	flush_soon(l);
}

void live_serve(struct live *l, struct http_req *r)
{
	if (l->reader_count >= LIMIT_LIVE_READERS) {
		http_set_header(r, "Retry-After", "10");
		http_reply_text(r, 503, "%d pages are already open; close some", LIMIT_LIVE_READERS);
		return;
	}
	struct live_client *reader = xcalloc(1, sizeof(*reader));
	reader->live = l;
	reader->req = r;
	r->user = reader;
	r->gone = on_gone;
	r->drained = on_drained;
	l->reader_count++;
	list_push(&l->waiting, &reader->link);
	http_set_header(r, "Cache-Control", "no-store");
	http_set_header(r, "X-Accel-Buffering", "no");
	http_stream_start(r, 200, "text/event-stream;charset=utf-8", -1);
	activate(l);
	flush_soon(l);
}

/* ---- lifecycle ---- */

static void end_streams(struct list *readers)
{
	list_each_safe(readers, it) {
		struct live_client *r = list_entry(it, struct live_client, link);
		r->req->gone = NULL;
		http_stream_end(r->req);
		reader_free(r);
	}
}

void live_stop(struct live *l)
{
	end_streams(&l->readers);
	end_streams(&l->waiting);
	deactivate(l);
}

struct live *live_new(struct master *m)
{
	struct live *l = xcalloc(1, sizeof(*l));
	l->master = m;
	list_init(&l->readers);
	list_init(&l->waiting);
	buf_init(&l->deployments, BUF_MAX_DEFAULT);
	return l;
}

void live_free(struct live *l)
{
	if (!l)
		return;
	live_stop(l);
	free(l);
}
