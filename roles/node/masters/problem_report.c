/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/masters/problem_report.h"

#include "net/http/http.h"
#include "roles/node/identity/node_token.h"
#include "roles/node/kept_flags.h"
#include "roles/node/masters/known_leader.h"

#define PROBLEMS_MAX 100

void problem_report_add(struct problem_report *r, const char *code, const char *object,
			const char *cause)
{
	if (r->count++ >= PROBLEMS_MAX)
		return;
	jw_obj(&r->writer, NULL);
	jw_str(&r->writer, "code", code);
	jw_str(&r->writer, "object", object);
	jw_str(&r->writer, "cause", cause);
	jw_end(&r->writer);
}

void problem_report_unsafe_flags(struct problem_report *r)
{
	for (const struct kept_flag *row = kept_flags; row->flag; row++) {
		if (!kept_flags_is_unsafe(r->node, row))
			continue;
		r->count++;
		jw_obj(&r->writer, NULL);
		jw_str(&r->writer, "code", "flag-unsafe");
		jw_str(&r->writer, "object", r->node->hostname);
		jw_str(&r->writer, "role", row->roles);
		jw_str(&r->writer, "flag", row->flag);
		jw_end(&r->writer);
	}
}

static void report_on_done(struct http_call *c, const struct http_answer *a UNUSED,
			   const struct err *e UNUSED)
{
	((struct problem_report *)http_call_arg(c))->call = NULL;
}

static void send_to_leader(struct problem_report *r, struct str body)
{
	static const struct http_call_events events = { .done = report_on_done };
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewMaster leader;
	if (!known_leader(r->node->view, &a, &leader))
		return;
	const char *const headers[] = { node_token_header(r->node, &a), NULL };
	struct http_call_spec spec = {
		.method = POST,
		.url = arena_printf(&a, "http://%s:%u" PROBLEM_REPORT_PATH, leader.ip,
				    (unsigned)leader.port),
		.headers = headers,
		.body = body,
		.peers = r->node->peers,
	};
	r->call = http_call_start(r->node->loop, &spec, &events, r);
}

static void report_on_time(struct loop_timer *t)
{
	struct problem_report *r = container_of(t, struct problem_report, timer);
	AUTO_BUF struct buf body = BUF_INIT;
	http_call_cancel(MOVE(r->call));
	r->writer = jw_start(&body);
	r->count = 0;
	jw_arr(&r->writer, NULL);
	r->find(r);
	jw_end(&r->writer);
	if (r->count > 0)
		send_to_leader(r, buf_view(&body));
	loop_timer_start_lazy(r->node->loop, t, PROBLEM_REPORT_US, report_on_time);
}

void problem_report_start(struct problem_report *r, struct node *n,
			  void (*find)(struct problem_report *r))
{
	*r = (struct problem_report){ .node = n, .find = find };
	loop_timer_start_lazy(n->loop, &r->timer, PROBLEM_REPORT_US, report_on_time);
}

void problem_report_stop(struct problem_report *r)
{
	loop_timer_stop(&r->timer);
	http_call_cancel(MOVE(r->call));
}
