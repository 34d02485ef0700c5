/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tells the leading master which draining tasks still answer requests of this worker, so that their
 * stop signal waits (roles/master/mesos/busy.h). The master counts: +1 for a task when it begins to
 * drain with requests, and -1 when they have ended.
 *
 *   UNTOLD --requests run--> TELLING --confirmed--> COUNTED --none runs--> UNTOLD
 *                               `--no answer--> UNKNOWN
 *
 * After UNKNOWN no -1 follows, as that might cancel the +1 of another worker.
 */
#include "net/json.h"
#include "roles/edge/edge_int.h"

#define TIMEOUT_US (2 * SEC)

static void busy_on_done(struct http_call *c, const struct http_answer *a, const struct err *err)
{
	struct edge *e = http_call_arg(c);
	const bool counted = err->code == 0 && a->status / 100 == 2;
	e->busy_report = NULL;
	map_each(&e->services, entry) {
		const struct edge_svc *svc = entry->value;
		for (size_t i = 0; i < svc->server_count; i++)
			if (svc->servers[i]->told == EDGE_BUSY_TELLING)
				svc->servers[i]->told =
					counted ? EDGE_BUSY_COUNTED : EDGE_BUSY_UNKNOWN;
	}
	edge_busy_report(e);
}

static bool write_change(struct jw *w, struct edge_server *s)
{
	const bool busy = s->draining && s->busy > 0 && edge_rules_are_modern(&s->svc->rules);
	if (s->told != (busy ? EDGE_BUSY_UNTOLD : EDGE_BUSY_COUNTED))
		return false;
	const struct str key = str_of(s->key); /* the task's, a slash, and the port's index */
	s->told = busy ? EDGE_BUSY_TELLING : EDGE_BUSY_UNTOLD;
	jw_obj(w, NULL);
	jw_strn(w, "task", str_head(key, (size_t)str_rfind(key, '/')));
	jw_bool(w, "busy", busy);
	jw_end(w);
	return true;
}

void edge_busy_report(struct edge *e)
{
	static const struct http_call_events events = { .done = busy_on_done };
	AUTO_BUF struct buf body = BUF_INIT;
	struct jw w = jw_start(&body);
	bool any = false;
	if (e->busy_report)
		return;
	jw_arr(&w, NULL);
	map_each(&e->services, entry) {
		const struct edge_svc *svc = entry->value;
		for (size_t i = 0; i < svc->server_count; i++)
			any |= write_change(&w, svc->servers[i]);
	}
	jw_end(&w);
	if (!any)
		return;
	AUTO_FREE char *url = xasprintf("%s" EDGE_REPORT_PATH, edge_sub_state(e->sub).url);
	const struct http_call_spec spec = {
		.method = POST, .url = url, .body = buf_view(&body), .timeout_us = TIMEOUT_US
	};
	e->busy_report = http_call_start(e->loop, &spec, &events, e);
}
