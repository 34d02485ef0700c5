/* SPDX-License-Identifier: Apache-2.0 */
/* Applies a service's regular expressions to a request (roles/discovery/edge_rewrite.h). */
#include "net/limits.h"
#include "roles/discovery/edge_headers.h"
#include "roles/discovery/edge_rewrite.h"
#include "roles/edge/conn_int.h"

#define REPLACED_PATH "X-Replaced-Path" /* Traefik's name for the path that the visitor asked for */

static void refuse_length(struct edge_conn *c)
{
	edge_reply(c, 414, "",
		   "The address is too long for the regular expressions of this service");
}

bool edge_redirect_by_regex(struct edge_conn *c)
{
	AUTO_BUF struct buf to = { .max = LIMIT_HTTP_TARGET_BYTES };
	if (!c->svc->rules.redirects)
		return false;
	AUTO_FREE char *url = xasprintf("http%s://" STR_FMT STR_FMT, c->secure ? "s" : "",
					STR_ARG(c->authority), STR_ARG(c->target));
	const enum edge_change change =
		edge_redirects_apply(c->svc->rules.redirects, str_of(url), &to);
	if (change == EDGE_UNCHANGED)
		return false;
	if (change == EDGE_TOO_LONG) {
		refuse_length(c);
		return true;
	}
	const bool gets = c->is_head || str_eq_c(c->method, "GET");
	const int status =
		change == EDGE_CHANGED_FOR_GOOD ? (gets ? 301 : 308) : (gets ? 302 : 307);
	edge_reply_moved(c, status, buf_cstr(&to));
	return true;
}

bool edge_rewrite_path(struct edge_conn *c)
{
	AUTO_BUF struct buf to = BUF_INIT;
	struct str query = c->target;
	const struct str path = str_cut(&query, '?');
	size_t fixed;
	c->rewritten = (struct str){ NULL, 0 };
	const enum edge_change change =
		c->svc->rules.rewrite ? edge_rewrite_apply(c->svc->rules.rewrite, path, &to, &fixed)
				      : EDGE_UNCHANGED;
	if (change == EDGE_UNCHANGED)
		return true;
	if (change == EDGE_TOO_LONG) {
		refuse_length(c);
		return false;
	}
	const struct str host = c->front->kind == FRONT_VHOST ? c->host : STR("");
	if (!edge_table_may_rewrite(&c->edge->table, host, path, buf_view(&to),
				    str_head(buf_view(&to), fixed))) {
		edge_reply(
			c, 400, "",
			"The rewritten path would leave its directory, or reach a restricted one");
		return false;
	}
	(void)buf_str(&to, str_from(c->target, path.len));
	c->rewritten = str_of(arena_str(&c->arena, buf_view(&to)));
	return true;
}

void edge_rewrite_tell(const struct edge_conn *c, struct buf *head)
{
	struct str target = c->target;
	const struct str path = str_cut(&target, '?');
	if (!c->svc->rules.rewrite)
		return;
	AUTO_FREE char *rule = c->rewritten.p
				       ? xasprintf(REPLACED_PATH ": " STR_FMT "\n", STR_ARG(path))
				       : xstrdup("-" REPLACED_PATH "\n");
	edge_headers_apply(head, rule, NULL);
}
