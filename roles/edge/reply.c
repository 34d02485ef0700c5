/* SPDX-License-Identifier: Apache-2.0 */
/* The edge's own responses: errors, redirects, and a site's pages. */
#include "roles/edge/conn_int.h"

void edge_reply_whole(struct edge_conn *c, int status, const struct http_headers *fields,
		      struct str body)
{
	struct buf *out = &c->edge->scratch;
	c->keep_alive = c->keep_alive && c->body_done && !c->end_soon && !c->edge->retired;
	buf_reset(out);
	edge_head_answer(out, &(struct edge_answer){
				      .status = status,
				      .headers = fields,
				      .framing = EDGE_LENGTH,
				      .length = (int64_t)body.len,
				      .keep_alive = c->keep_alive,
				      .http10 = c->http10,
				      .hsts = c->svc && c->svc->hsts && c->secure,
				      .trace = c->edge->trace ? c->visit.trace : "",
			      });
	if (c->svc)
		edge_site_headers(c, out, c->svc->rules.response_headers);
	edge_conn_give(c, buf_view(out));
	if (!c->is_head)
		edge_conn_give(c, body);
	edge_conn_count(c, status);
	c->visit.answer_us = 0; /* no server has answered */
	edge_conn_answered(c);
}

/* A browser asks for a password only after its first request was refused. */
static bool is_failure(const struct edge_conn *c, int status)
{
	return status >= 400 &&
	       (status != 401 || http_header_get(&c->head.headers, "Authorization").p);
}

void edge_reply(struct edge_conn *c, int status, const char *header, const char *text)
{
	const struct edge_rules *r = c->svc && status >= 502 ? &c->svc->rules : NULL;
	const char *page = !r ? NULL : r->maintenance ? r->maintenance_page : r->error_page;
	if (!c->visit.failure && is_failure(c, status))
		c->visit.failure = text;
	if (!c->svc && status == 503)
		page = edge_last_page(c->edge, c->host);
	struct str value = str_n(header, strcspn(header, "\r")), name = str_cut(&value, ':');
	struct http_header rows[] = {
		{ STR("Content-Type"), str_of(page ? "text/html; charset=utf-8" : "text/html") },
		{ STR("Cache-Control"), STR("no-cache") },
		{ name, str_trim(value) },
	};
	if (!page)
		page = arena_printf(&c->arena, "<html><body><h1>%d %s</h1>\n%s.\n</body></html>\n",
				    status, http_status_text(status), text);
	edge_reply_whole(c, status,
			 &(struct http_headers){ rows, ARRAY_LEN(rows) - (name.len == 0) },
			 str_of(page));
}

void edge_refuse(struct edge_conn *c, int status, const char *text)
{
	c->keep_alive = false;
	c->edge->counts->refused++;
	edge_reply(c, status, "", text);
}

void edge_redirect(struct edge_conn *c, bool https, struct str host)
{
	const bool moved = !str_ieq(host, c->host);
	/* After 301, clients repeat a POST as a GET. Marathon-LB sends it all the same. */
	const bool keeps_method = (moved || (c->svc && edge_rules_are_modern(&c->svc->rules))) &&
				  !c->is_head && !str_eq(c->method, STR("GET"));
	AUTO_FREE char *header = xasprintf("Location: http%s://" STR_FMT STR_FMT "\r\n",
					   https ? "s" : "", STR_ARG(host), STR_ARG(c->target));
	edge_reply(c, keeps_method ? 308 : 301, header,
		   moved ? "This resource has moved" : "This service requires HTTPS");
}
