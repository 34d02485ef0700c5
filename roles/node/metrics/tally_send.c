/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/metrics/tally_send.h"

#include "net/base/log.h"
#include "roles/node/identity/node_token.h"
#include "roles/node/log_port.h"
#include "roles/node/presence.h"

/* A node without a log role keeps no history, and a dead role is a problem of its own. */
static void send_on_done(struct http_call *c, const struct http_answer *a, const struct err *e)
{
	const struct node *n = http_call_arg(c);
	if ((e->code == 0 && a->status == 204) || !presence_of(n->config->state_dir, "log").alive)
		return;
	LOG(WARN, "the log role did not take a service's figures; its history lacks them",
	    "status=%d reason=\"%s\"", e->code == 0 ? a->status : 0, e->text);
}

void tally_send(struct node *n, const char *app, const struct app_tally *t)
{
	static const struct http_call_events events = { .done = send_on_done };
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf body = BUF_INIT;
	struct jw w = jw_start(&body);
	const char *const headers[] = { node_token_header(n, &a), NULL };
	jw_arr(&w, NULL);
	tally_write(&w, app, t);
	jw_end(&w);
	const struct http_call_spec spec = {
		.method = POST,
		.url = arena_printf(&a, "http://%s:%d" TALLY_PATH, n->ip, log_port_find(n)),
		.headers = headers,
		.body = buf_view(&body),
		.peers = n->peers,
	};
	(void)http_call_start(n->loop, &spec, &events, n);
}

void tally_pass_request(struct node *n, struct http_req *r, const char *path_and_query)
{
	const char *const headers[] = { node_token_header(n, &r->arena), NULL };
	struct sock_addr to;
	struct err e = { 0 };
	if (sock_addr_parse(&to, n->ip, log_port_find(n), &e) != 0)
		http_reply_err(r, &e);
	else
		http_proxy(r, &(struct proxy_spec){ .to = &to,
						    .peers = n->peers,
						    .path_and_query = path_and_query,
						    .headers = headers });
}
