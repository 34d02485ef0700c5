/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Subscribes to the task rows that this node's lb pushes. The last table stays in use while lb is
 * unreachable.
 *
 *   CONNECT --answer 200--> FOLLOW       any failure, or silence for half a minute --> wait with back-off --> CONNECT, the next URL
 *
 * Each group of changes is applied atomically. It is acknowledged to lb once the requests to
 * draining servers have ended, or shortly before lb's deadline for it. A worker thread builds a
 * large table; the groups that arrive meanwhile go into the next one together.
 */
#include "net/base/array.h"
#include "net/base/log.h"
#include "net/json.h"
#include "net/protobuf/pb_json.h"
#include "net/protobuf/pb_util.h"
#include "net/http/sse.h"
#include "roles/edge/edge_int.h"

#define BACKOFF_MIN_US (100 * MSEC)
#define BACKOFF_MAX_US (5 * SEC)
#define SILENCE_US (30 * SEC)
#define DRAIN_US (800 * MSEC)
#define POST_TIMEOUT_US (5 * SEC)
#define ROWS_AT_ONCE 200        /* the most rows whose table is built on the loop: about 2 ms */

/* Of SSH and a server's other roles. An app's label would get such a port while its owner restarts. */
static const uint16_t server_ports[] = {
	22, 53, 1050, 2181, 5000, 5050, 5051, 5060, 8080, 8123, 8181, 8443, 9000, 9443,
	61001, 61002, 61053, 61080, 61091, 61443, 62080,
};
#define OWN_PORTS 4

/* A change to one row, held until its group is complete. */
struct staged {
	struct list link;
	char *key;                       /* NULL: all rows are removed */
	struct str value;                /* on the heap; p NULL: removed */
};

/* A group that is applied but not yet acknowledged. */
struct applied {
	struct list link;
	struct view_version version;
	int64_t until_us;
};

/* A table in the making. It owns all that it reads, because the edge may stop meanwhile. */
struct table_build {
	struct work work;
	struct edge_sub *sub;
	struct map rows;
	char *groups;
	uint16_t reserved[OWN_PORTS + ARRAY_LEN(server_ports)];
	struct edge_table table;
	struct view_version version;
};

struct edge_sub {
	struct edge *edge;
	char **urls;
	size_t url_count, at, misses;    /* misses: consecutive failures */
	struct http_call *stream, *post;
	struct sse_reader reader;
	struct map rows;                 /* key -> struct str * on the heap: an encoded ViewName */
	struct table_build *build;       /* has the rows while it runs; NULL: none runs */
	struct list staged;              /* changes of the group that is arriving */
	struct list complete;            /* changes of whole groups that wait for the next build */
	struct view_version newest;      /* of the last whole group */
	bool outdated;                   /* a group has arrived since the last build began */
	struct list applied;
	bool connected, complained;
	size_t idle_redirects;           /* services whose REDIRECT_TO_HTTPS lacked a certificate in the last table */
	uint64_t subscriber;
	int64_t backoff_us;
	struct loop_timer retry, silence, drain;
	struct loop_defer step;
};

static void on_retry(struct loop_timer *t);

static void set_connected(struct edge_sub *s, bool connected)
{
	const struct edge_shared *shared = &s->edge->shared;
	shared->board->lb[shared->worker].connected = s->connected = connected;
}

static void note_heard(const struct edge *e)
{
	if (e->has_table)
		e->shared.board->lb[e->shared.worker].heard_us = loop_now_us(e->loop);
}

/* ---- rows ---- */

static void staged_free(struct staged *g)
{
	free(g->key);
	free((char *)(uintptr_t)g->value.p);
	free(g);
}

static void staged_clear(struct list *changes)
{
	for (struct list *it; (it = list_pop(changes)); )
		staged_free(list_entry(it, struct staged, link));
}

static void row_free(struct str *row)
{
	if (row)
		free((char *)(uintptr_t)row->p);
	free(row);
}

static void rows_clear(struct map *rows)
{
	map_each(rows, entry)
		row_free(entry->value);
	map_fini(rows);
}

static void stage(struct edge_sub *s, const char *key, struct str value)
{
	struct staged *g = xcalloc(1, sizeof(*g));
	*g = (struct staged){ .key = key ? xstrdup(key) : NULL, .value = value };
	list_push(&s->staged, &g->link);
}

static int stage_row(struct edge_sub *s, yyjson_val *in, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	const char *key = json_str(in, "key", NULL);
	yyjson_val *row = yyjson_obj_get(in, "row");
	dcos_ViewName task;
	if (!key || !yyjson_is_obj(row))
		return err_set(e, E_MALFORMED, "a row without key or content");
	int rc = pb_json_read(&a, &dcos_ViewName_json, row, &task, e);
	if (rc == 0)
		rc = pb_write(dcos_ViewName_fields, &task, &out, e);
	if (rc != 0)
		return rc;
	size_t len = out.len;
	stage(s, key, str_n(buf_take(&out), len));
	return 0;
}

static void take_complete(struct edge_sub *s)
{
	bool left_out = false;
	list_each(&s->complete, it) {
		struct staged *g = list_entry(it, struct staged, link);
		struct str *row = NULL;
		if (!g->key) {
			rows_clear(&s->rows);
			continue;
		}
		left_out |= map_count(&s->rows) >= LIMIT_EDGE_ROWS && g->value.p;
		if (g->value.p && (map_count(&s->rows) < LIMIT_EDGE_ROWS || map_find_c(&s->rows, g->key))) {
			row = xmalloc(sizeof(*row));
			*row = g->value;
			g->value.p = NULL;
		}
		row_free(row ? map_put_c(&s->rows, g->key, row) : map_remove_c(&s->rows, g->key));
	}
	if (left_out)
		EDGE_LOG(s->edge, WARN, "more tasks than an edge takes, some are not served", "max=%d", LIMIT_EDGE_ROWS);
	staged_clear(&s->complete);
}

static void say_warnings(const struct edge *e, const struct edge_table *t)
{
	for (const struct edge_warning *w = t->warnings; w; w = w->next) {
		bool said = false;
		for (const struct edge_warning *old = edge_table_warning(&e->table, w->app, NULL); old && !said;
		     old = edge_table_warning(&e->table, w->app, old))
			said = cstr_eq(old->text, w->text);
		if (!said)
			EDGE_LOG(e, WARN, "an app does not get all it asks for", "app=%s reason=%s", w->app, w->text);
	}
}

/* Warn when more services than before ask for a redirect to HTTPS that this edge cannot give. */
static void say_idle_redirects(struct edge_sub *s, const struct edge_table *t)
{
	const struct edge *e = s->edge;
	const char *app = NULL;
	size_t count = 0;
	for (const struct edge_service *one = t->services; one && e->http_https && !e->certified && !e->acme; one = one->next) {
		if (one->redirect_to_https && one->host_count > 0) {
			app = one->app;
			count++;
		}
	}
	if (count > s->idle_redirects)
		EDGE_LOG(e, WARN, "REDIRECT_TO_HTTPS has no effect until the edge has a certificate; see `dcos-node help https`",
			 "app=%s other_ports=%zu", app, count - 1);
	s->idle_redirects = count;
}

static struct table_build *build_new(struct edge_sub *s)
{
	const struct edge *e = s->edge;
	struct table_build *b = xcalloc(1, sizeof(*b));
	*b = (struct table_build){
		.sub = s, .rows = s->rows, .groups = xstrdup(e->groups), .version = s->newest,
		.reserved = { e->stats_port, e->http_port, e->https_port, e->app_id_port },
	};
	size_t reserved = e->http_https ? OWN_PORTS : 1;
	for (size_t i = 0; e->router_fd >= 0 && i < ARRAY_LEN(server_ports); i++)
		b->reserved[reserved++] = server_ports[i];
	s->rows = (struct map){ 0 };
	edge_table_init(&b->table, &(struct edge_options){
		.groups = b->groups, .strict = e->strict, .sets_source = e->sets_source,
		.reserved = b->reserved, .reserved_count = reserved,
	});
	return b;
}

static void build_run(struct work *w)
{
	struct table_build *b = container_of(w, struct table_build, work);
	AUTO_ARENA struct arena a = ARENA_INIT;
	map_each(&b->rows, entry) {
		const struct str *row = entry->value;
		dcos_ViewName task;
		arena_reset(&a);
		if (pb_read(&a, dcos_ViewName_fields, *row, &task, NULL) == 0)   /* we encoded it ourselves */
			edge_table_task(&b->table, str_n(entry->key, entry->key_len), &task);
	}
	edge_table_finish(&b->table);
}

static void build_drop(struct table_build *b)
{
	rows_clear(&b->rows);
	edge_table_fini(&b->table);
	free(b->groups);
	free(b);
}

/* ---- acknowledgements ---- */

static void sub_step(struct edge_sub *s);
static void on_drain_timer(struct loop_timer *t) { sub_step(container_of(t, struct edge_sub, drain)); }

static void post_done(struct http_call *c, const struct http_answer *a UNUSED, const struct err *e UNUSED)
{
	struct edge_sub *s = http_call_arg(c);
	s->post = NULL;          /* if it failed, the next one covers it; lb's wait is bounded */
	sub_step(s);
}

static void tell(struct edge_sub *s, struct view_version v)
{
	static const struct http_call_events events = { .done = post_done };
	static const char *const headers[] = { "Content-Type: application/json", NULL };
	AUTO_FREE char *url = xasprintf("%s/edge/v1/applied", s->urls[s->at]);
	AUTO_FREE char *body = xasprintf("{\"subscriber\":%llu,\"term\":%llu,\"seq\":%llu}", (unsigned long long)s->subscriber,
					 (unsigned long long)v.term, (unsigned long long)v.seq);
	struct http_call_spec spec = { .method = POST, .url = url, .headers = headers, .body = str_of(body), .timeout_us = POST_TIMEOUT_US };
	s->post = http_call_start(s->edge->loop, &spec, &events, s);
}

/* Acknowledge all groups that have finished draining, with one request at a time. */
static void sub_step(struct edge_sub *s)
{
	struct view_version v = { 0 };
	bool any = false, drained = edge_services_drained(s->edge);
	if (s->post || !s->connected)
		return;
	while (!list_empty(&s->applied)) {
		struct applied *g = list_entry(s->applied.next, struct applied, link);
		if (!drained && g->until_us > loop_now_us(s->edge->loop))
			break;
		v = g->version;
		any = true;
		free(list_entry(list_pop(&s->applied), struct applied, link));
	}
	loop_timer_stop(&s->drain);
	if (!list_empty(&s->applied))
		loop_timer_start(s->edge->loop, &s->drain,
				 list_entry(s->applied.next, struct applied, link)->until_us - loop_now_us(s->edge->loop), on_drain_timer);
	if (any)
		tell(s, v);
}

static void on_step(struct loop_defer *d)
{
	struct edge_sub *s = container_of(d, struct edge_sub, step);
	edge_busy_report(s->edge);
	sub_step(s);
}

/* Called when a draining server has no running request left. */
static void on_drained(struct edge *e) { loop_defer(e->loop, &e->sub->step, on_step); }

/* ---- groups ---- */

/* Serves the finished table, and frees b. */
static void put_in_force(struct edge_sub *s, struct table_build *b)
{
	struct applied *g = xcalloc(1, sizeof(*g));
	s->rows = b->rows;
	s->edge->has_table = true;
	say_warnings(s->edge, &b->table);
	say_idle_redirects(s, &b->table);
	edge_services_apply(s->edge, &b->table);
	note_heard(s->edge);
	*g = (struct applied){ .version = b->version, .until_us = loop_now_us(s->edge->loop) + DRAIN_US };
	list_push(&s->applied, &g->link);
	loop_defer(s->edge->loop, &s->step, on_step);
	free(b->groups);
	free(b);
}

static void build_next(struct edge_sub *s);

static void on_built(struct work *w)
{
	struct table_build *b = container_of(w, struct table_build, work);
	struct edge_sub *s = b->sub;
	if (w->cancelled) {
		build_drop(b);
		return;
	}
	put_in_force(s, MOVE(s->build));
	build_next(s);
}

static void build_next(struct edge_sub *s)
{
	if (s->build || !s->outdated)
		return;
	s->outdated = false;
	take_complete(s);
	struct table_build *b = build_new(s);
	if (map_count(&b->rows) > ROWS_AT_ONCE) {
		s->build = b;
		work_submit(s->edge->loop, &b->work, build_run, on_built);
		return;
	}
	build_run(&b->work);
	put_in_force(s, b);
}

static void group_end(struct edge_sub *s, yyjson_val *in)
{
	for (struct list *it; (it = list_pop(&s->staged)); )
		list_push(&s->complete, it);
	s->newest = (struct view_version){ (uint64_t)json_int(in, "term", 0), (uint64_t)json_int(in, "seq", 0) };
	s->edge->node_drains = json_bool(in, "draining", false);
	arena_reset(&s->edge->of_node_text);
	if (!edge_proxies_read(&s->edge->of_node_text, str_of(json_str(in, "trustedProxies", "none")), &s->edge->of_node))
		s->edge->of_node = (struct edge_proxies){ 0 };
	s->edge->visitors = (struct visitor_source){ .range = private_range_of(json_str(in, "privateRange", NULL)),
						     .ip4 = (uint32_t)json_int(in, "visitorSource", 0) };
	s->outdated = true;
	build_next(s);
}

/* ---- the stream ---- */

static void sub_again(struct edge_sub *s, const char *why)
{
	if (s->connected || (!s->complained && ++s->misses == s->url_count)) {
		s->complained = true;
		EDGE_LOG(s->edge, WARN, "no news from lb, the last known state stays in force", "url=%s reason=%s", s->urls[s->at], why);
	}
	set_connected(s, false);
	http_call_cancel(MOVE(s->stream));
	http_call_cancel(MOVE(s->post));
	loop_timer_stop(&s->silence);
	staged_clear(&s->staged);
	for (struct list *it; (it = list_pop(&s->applied)); )
		free(list_entry(it, struct applied, link));
	s->at = (s->at + 1) % s->url_count;
	int64_t jitter = (int64_t)rnd_below(loop_rnd(s->edge->loop), (uint64_t)s->backoff_us / 2 + 1);
	loop_timer_start(s->edge->loop, &s->retry, s->backoff_us + jitter, on_retry);
	s->backoff_us = MIN(s->backoff_us * 2, BACKOFF_MAX_US);
}

static int take_event(struct edge_sub *s, struct str data, struct err *e)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	yyjson_val *row;
	size_t i, n;
	int rc = json_parse(data.p, data.len, &doc, e);
	yyjson_val *in = yyjson_doc_get_root(doc);
	if (rc == 0 && json_bool(in, "snapshot", false)) {
		staged_clear(&s->staged);
		stage(s, NULL, (struct str){ NULL, 0 });
		s->subscriber = (uint64_t)json_int(in, "subscriber", 0);
	}
	yyjson_val *rows = yyjson_obj_get(in, "rows"), *gone = yyjson_obj_get(in, "gone");
	yyjson_arr_foreach(rows, i, n, row)
		if (rc == 0)
			rc = stage_row(s, row, e);
	yyjson_arr_foreach(gone, i, n, row)
		if (rc == 0 && yyjson_is_str(row))
			stage(s, yyjson_get_str(row), (struct str){ NULL, 0 });
	if (rc == 0 && yyjson_obj_get(in, "seq"))
		group_end(s, in);
	return rc;
}

static void on_silence(struct loop_timer *t)
{
	sub_again(container_of(t, struct edge_sub, silence), "no data for 30 seconds");
}

static void on_head(struct http_call *c, const struct http_answer *a)
{
	struct edge_sub *s = http_call_arg(c);
	if (a->status != 200) {
		char why[64];
		(void)snprintf(why, sizeof(why), "it answered %d", a->status);
		sub_again(s, why);
		return;
	}
	EDGE_LOG(s->edge, INFO, "following lb", "url=%s", s->urls[s->at]);
	set_connected(s, true);
	s->complained = false;
	s->misses = 0;
	s->backoff_us = BACKOFF_MIN_US;
}

static void on_body(struct http_call *c, struct str piece)
{
	struct edge_sub *s = http_call_arg(c);
	struct sse_event ev;
	struct err e = { 0 };
	int rc;
	note_heard(s->edge);
	loop_timer_start_lazy(s->edge->loop, &s->silence, SILENCE_US, on_silence);
	sse_reader_push(&s->reader, piece);
	while ((rc = sse_reader_next(&s->reader, &ev, &e)) == 1 && (rc = take_event(s, ev.data, &e)) == 0)
		;
	if (rc < 0)
		sub_again(s, e.text);
}

static void on_done(struct http_call *c, const struct http_answer *a UNUSED, const struct err *e)
{
	struct edge_sub *s = http_call_arg(c);
	s->stream = NULL;
	sub_again(s, e->code ? e->text : "it ended the stream");
}

static void sub_connect(struct edge_sub *s)
{
	static const struct http_call_events events = { .head = on_head, .body = on_body, .done = on_done };
	static const char *const headers[] = { "Accept: text/event-stream", NULL };
	AUTO_FREE char *url = xasprintf("%s/edge/v1/stream", s->urls[s->at]);
	struct http_call_spec spec = { .method = GET, .url = url, .headers = headers, .streaming = true, .timeout_us = 5 * SEC,
				       .connect_timeout_us = 2 * SEC };
	sse_reader_fini(&s->reader);
	sse_reader_init(&s->reader);
	loop_timer_start_lazy(s->edge->loop, &s->silence, SILENCE_US, on_silence);
	s->stream = http_call_start(s->edge->loop, &spec, &events, s);
}

static void on_retry(struct loop_timer *t) { sub_connect(container_of(t, struct edge_sub, retry)); }

struct edge_sub_state edge_sub_state(const struct edge_sub *s)
{
	const struct edge_shared *shared = &s->edge->shared;
	struct edge_sub_state state = { .url = s->urls[s->at], .connected = true };
	int64_t now_us = loop_now_us(s->edge->loop), heard_us = now_us;
	for (unsigned i = 0; i < shared->workers; i++) {
		int64_t own_us = shared->board->lb[i].heard_us;
		state.connected &= shared->board->lb[i].connected;
		heard_us = MIN(heard_us, own_us);
	}
	state.age_us = heard_us == 0 ? -1 : now_us - heard_us;
	return state;
}

void edge_sub_start(struct edge *e, const char *urls)
{
	struct edge_sub *s = xcalloc(1, sizeof(*s));
	*s = (struct edge_sub){ .edge = e, .backoff_us = BACKOFF_MIN_US };
	sse_reader_init(&s->reader);
	list_init(&s->staged);
	list_init(&s->complete);
	list_init(&s->applied);
	for (struct str rest = str_of(urls); rest.p; ) {
		struct str url = str_trim(str_cut(&rest, '\n'));
		while (url.len > 0 && url.p[url.len - 1] == '/')
			url.len--;
		if (url.len == 0)
			continue;
		ARRAY_GROW_ONE(s->urls, s->url_count);
		s->urls[s->url_count++] = str_dup(url);
	}
	assert(s->url_count > 0);
	e->sub = s;
	e->drained = on_drained;
	sub_connect(s);
}

void edge_sub_free(struct edge_sub *s)
{
	if (!s)
		return;
	s->edge->drained = NULL;
	http_call_cancel(MOVE(s->edge->busy_report));
	http_call_cancel(s->stream);
	http_call_cancel(s->post);
	loop_timer_stop(&s->retry);
	loop_timer_stop(&s->silence);
	loop_timer_stop(&s->drain);
	loop_defer_cancel(&s->step);
	staged_clear(&s->staged);
	for (struct list *it; (it = list_pop(&s->applied)); )
		free(list_entry(it, struct applied, link));
	staged_clear(&s->complete);
	if (s->build && work_cancel(&s->build->work))
		build_drop(s->build);
	rows_clear(&s->rows);
	sse_reader_fini(&s->reader);
	for (size_t i = 0; i < s->url_count; i++)
		free(s->urls[i]);
	free(s->urls);
	free(s);
}
