/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reports the apps' traffic to this node's lb, which passes it to the leading master. An idle edge
 * sends nothing, and a report that is lost is only a dip in a graph.
 */
#include "net/json.h"
#include "roles/edge/edge_int.h"

#define REPORT_US (10 * SEC)

static void report_on_done(struct http_call *c, const struct http_answer *a UNUSED,
			   const struct err *e UNUSED)
{
	((struct edge *)http_call_arg(c))->report = NULL;
}

static bool write_news(struct jw *w, const struct edge_svc *s)
{
	const struct edge_traffic now = edge_slot_sum(&s->edge->shared, s->slot).traffic,
				  before = s->slot->reported;
	if (now.answers == before.answers && now.unanswered == before.unanswered)
		return false;
	s->slot->reported = now;
	jw_obj(w, NULL);
	jw_str(w, "app", s->app);
	jw_int(w, "answers", (int64_t)(now.answers - before.answers));
	jw_int(w, "errors", (int64_t)(now.errors - before.errors));
	jw_int(w, "doubtful", (int64_t)(now.doubtful - before.doubtful));
	jw_int(w, "unanswered", (int64_t)(now.unanswered - before.unanswered));
	jw_int(w, "redirects", (int64_t)(now.redirects - before.redirects));
	jw_int(w, "pages", (int64_t)(now.pages - before.pages));
	jw_int(w, "failedPages", (int64_t)(now.failed_pages - before.failed_pages));
	jw_int(w, "waitMicroseconds", (int64_t)(now.wait_us - before.wait_us));
	jw_end(w);
	return true;
}

static void report_on_timer(struct loop_timer *t)
{
	static const struct http_call_events events = { .done = report_on_done };
	struct edge *e = container_of(t, struct edge, report_timer);
	AUTO_FREE char *url = xasprintf("%s" EDGE_REPORT_PATH, edge_sub_state(e->sub).url);
	AUTO_BUF struct buf body = BUF_INIT;
	struct jw w = jw_start(&body);
	bool any = false;
	edge_report_start(e);
	if (e->report)
		return;
	jw_arr(&w, NULL);
	map_each(&e->services, entry)
		any |= write_news(&w, entry->value);
	jw_end(&w);
	const struct http_call_spec spec = { .method = POST, .url = url, .body = buf_view(&body) };
	if (any)
		e->report = http_call_start(e->loop, &spec, &events, e);
}

void edge_report_start(struct edge *e)
{
	loop_timer_start_lazy(e->loop, &e->report_timer, REPORT_US, report_on_timer);
}

void edge_report_stop(struct edge *e)
{
	loop_timer_stop(&e->report_timer);
	http_call_cancel(MOVE(e->report));
}
