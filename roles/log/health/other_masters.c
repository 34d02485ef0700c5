/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Repeats a request at the log roles of the other masters, in parallel. Diagnostics bundles need
 * this, because each stays on the master that made it. The requests carry the client's credentials,
 * and ?local=true so that they are not passed on again.
 */
#include "net/base/array.h"
#include "roles/log/log_int.h"

#define TIMEOUT_US (3 * SEC)
#define LOCAL "?local=true"

/* In the request's arena. */
struct masters_call {
	struct http_req *r;
	struct master_reply *rows;
	size_t count, cap, open;
	bool on_master;                  /* this node is a master */
	master_replies_fn *then;
};

void logs_client_headers(struct http_req *r, char *out[CLIENT_HEADERS])
{
	static const char *const passed[CLIENT_HEADERS - 1] = { "Authorization", "Cookie" };
	size_t n = 0;
	for (size_t i = 0; i < ARRAY_LEN(passed); i++) {
		struct str value = http_req_header(r, passed[i]);
		if (value.len > 0)
			out[n++] = xasprintf("%s: " STR_FMT, passed[i], STR_ARG(value));
	}
}

static void add_master(void *arg, const char *ip, const char *role, const char *agent_id UNUSED)
{
	struct masters_call *m = arg;
	const struct logs *lg = m->r->arg;
	if (strcmp(role, "master") != 0)
		return;
	if (strcmp(ip, lg->node.ip) == 0) {
		m->on_master = true;
		return;
	}
	ARRAY_GROW_IN(&m->r->arena, m->rows, m->count, m->cap, 8);
	m->rows[m->count++] = (struct master_reply){ .ip = arena_strdup(&m->r->arena, ip) };
}

static void on_gone(struct http_req *r)
{
	const struct masters_call *m = r->user;
	for (size_t i = 0; i < m->count; i++)
		http_call_cancel(m->rows[i].call);
}

static void on_reply(struct http_call *call, const struct http_answer *a, const struct err *e)
{
	struct masters_call *m = http_call_arg(call);
	struct master_reply *row = m->rows;
	while (row->call != call)
		row++;
	row->call = NULL;
	row->status = e->code == 0 ? a->status : 0;
	if (row->status == 200)
		(void)json_parse_in(&m->r->arena, a->body, &row->json, NULL);
	if (--m->open > 0)
		return;
	m->r->gone = NULL;
	m->then(m->r, m->rows, m->count);
}

void other_masters_ask(struct http_req *r, const char *path, master_replies_fn *then)
{
	static const struct http_call_events events = { .done = on_reply };
	const struct logs *lg = r->arg;
	struct masters_call *m = arena_new(&r->arena, struct masters_call);
	char *headers[CLIENT_HEADERS] = { NULL };
	*m = (struct masters_call){ .r = r, .then = then };
	if (!http_query_bool(r, "local", false))
		health_each_node(lg, add_master, m);
	if (!m->on_master || m->count == 0) {
		then(r, NULL, 0);
		return;
	}
	r->user = m;
	r->gone = on_gone;
	logs_client_headers(r, headers);
	for (; m->open < m->count; m->open++) {
		struct master_reply *row = &m->rows[m->open];
		const struct http_call_spec spec = {
			.method = r->method, .headers = (const char *const *)headers,
			.url = arena_printf(&r->arena, "http://%s:%u%s" LOCAL, row->ip,
					    lg->config.http_port, path),
			.timeout_us = TIMEOUT_US, .connect_timeout_us = TIMEOUT_US,
		};
		row->call = http_call_start(r->loop, &spec, &events, m);
	}
	for (size_t i = 0; i < CLIENT_HEADERS; i++)
		free(headers[i]);
}

void other_master_proxy(struct http_req *r, const char *ip, const char *path)
{
	const struct logs *lg = r->arg;
	const struct proxy_spec spec = {
		.origin = arena_printf(&r->arena, "http://%s:%u", ip, lg->config.http_port),
		.path_and_query = arena_printf(&r->arena, "%s" LOCAL, path),
	};
	http_proxy(r, &spec);
}
