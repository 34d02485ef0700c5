/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/masters/master_client.h"

#include "proto/cluster.pb.h"
#include "roles/node/identity/identity_files.h"
#include "roles/node/identity/node_token.h"

#define CONNECT_US (2 * SEC) /* these two: of master_call_at */
#define CALL_US    (15 * SEC)

/* The first result counts, as a master may close the connection right after its reply. */
static void client_wake(struct master_client *c, const struct err *e)
{
	if (!c->has_ended)
		c->err = *e;
	c->has_ended = true;
	loop_stop(c->node->loop);
}

static int client_wait(struct master_client *c, struct err *e)
{
	buf_reset(&c->reply);
	c->has_ended = false;
	loop_run(c->node->loop);
	if (c->err.code != 0)
		*e = c->err;
	return c->err.code;
}

static void client_on_open(struct rpc_peer *p)
{
	char name[128];
	struct err e = { 0 };
	if (!rpc_peer_name(p, name, sizeof(name)) || !cstr_starts(name, "master/"))
		(void)err_set(&e, E_DENIED, "the peer is not a master");
	client_wake(rpc_peer_arg(p), &e);
}

static void client_on_close(struct rpc_peer *p, const struct err *e)
{
	static const struct err orderly = { E_CLOSED, "the master closed the connection" };
	struct master_client *c = rpc_peer_arg(p);
	c->peer = NULL;
	client_wake(c, e->code != 0 ? e : &orderly);
}

int master_client_init(struct master_client *c, struct node *n, struct err *e)
{
	*c = (struct master_client){ .node = n, .reply = BUF_INIT };
	if (identity_load(n, "node/", e) != 0) /* as a client; the certificate names the role */
		return err_wrap(e, "load the master identity from --state-dir '%s'",
				n->config->state_dir);
	n->loop = loop_new();
	return http_client_trust(n->loop, n->identity.ca_pem, e);
}

void master_client_fini(struct master_client *c)
{
	rpc_peer_close(MOVE(c->peer));
	buf_fini(&c->reply);
}

int master_client_connect(struct master_client *c, const struct sock_addr *to, struct err *e)
{
	static const struct rpc_handlers handlers = { .opened = client_on_open,
						      .closed = client_on_close };
	rpc_peer_close(MOVE(c->peer));
	sock_addr_host(to, c->host);
	c->peer = rpc_connect(c->node->loop, to, c->node->identity.client, &handlers, c);
	return client_wait(c, e);
}

static void client_on_reply(struct rpc_call *call, struct str reply, const struct err *e)
{
	struct master_client *c = container_of(call, struct master_client, call);
	buf_str(&c->reply, reply);
	client_wake(c, e);
}

static int call_with_bytes(struct master_client *c, uint32_t method, struct str payload,
			   int64_t timeout_us, struct err *e)
{
	if (!c->peer)
		return err_set(e, E_CLOSED, "the connection to master %s is lost", c->host);
	rpc_call_start(c->peer, &c->call, method, payload, timeout_us, client_on_reply);
	return client_wait(c, e);
}

int master_client_call(struct master_client *c, const struct master_method *m, const void *in,
		       struct arena *a, void *out, struct err *e)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	int rc = pb_write(m->in, in, &bytes, e);
	if (rc == 0)
		rc = call_with_bytes(c, m->number, buf_view(&bytes), m->timeout_us, e);
	return rc != 0 ? rc : pb_read(a, m->out, buf_view(&c->reply), out, e);
}

struct connect_deadline {
	struct loop_timer timer;
	struct master_client *client;
};

static void client_on_late(struct loop_timer *t)
{
	static const struct err late = { E_TIMEOUT, "no answer in time" };
	client_wake(container_of(t, struct connect_deadline, timer)->client, &late);
}

int master_call_at(struct master_client *c, const struct sock_addr *to, uint32_t method,
		   struct str payload, struct err *e)
{
	struct connect_deadline deadline = { .client = c };
	char where[SOCK_ADDR_TEXT];
	*e = (struct err){ 0 };
	loop_timer_start(c->node->loop, &deadline.timer, CONNECT_US, client_on_late);
	int rc = master_client_connect(c, to, e);
	loop_timer_stop(&deadline.timer);
	if (rc == 0)
		rc = call_with_bytes(c, method, payload, CALL_US, e);
	rpc_peer_close(MOVE(c->peer));
	sock_addr_text(to, where);
	return rc == 0 ? 0 : err_wrap(e, "%s", where);
}

int master_client_kv(struct master_client *c, const keyval_Call *in, struct arena *a,
		     keyval_Answer *out, struct err *e)
{
	static const struct master_method method = { dcos_Method_KV_CALL, keyval_Call_fields,
						     keyval_Answer_fields, MINUTE };
	return master_client_call(c, &method, in, a, out, e);
}

struct client_request {
	struct master_client *client;
	struct http_call *call; /* NULL: done */
};

static void client_on_response(struct http_call *call, const struct http_answer *a,
			       const struct err *failure)
{
	struct client_request *q = http_call_arg(call);
	struct master_client *c = q->client;
	struct err e = *failure;
	q->call = NULL;
	if (e.code == 0 && a->status / 100 != 2)
		(void)err_set(&e, a->status == 404 ? E_NOTFOUND : E_BADGATEWAY,
			      "status %d: " STR_FMT, a->status, STR_ARG(a->body));
	if (e.code == 0) {
		buf_str(&c->reply, a->body);
		if (!str_i64(http_header_get(&a->headers, "Content-Length"), &c->length))
			c->length = 0;
	}
	client_wake(c, &e);
}

int master_client_http(struct master_client *c, enum http_method method, const char *url,
		       const char *header, int64_t timeout_us, struct err *e)
{
	static const struct http_call_events events = { .done = client_on_response };
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *const headers[] = { node_token_header(c->node, &a), header, NULL };
	struct http_call_spec spec = {
		.method = method, .url = url, .headers = headers, .timeout_us = timeout_us
	};
	struct client_request q = { .client = c };
	q.call = http_call_start(c->node->loop, &spec, &events, &q);
	int rc = client_wait(c, e);
	http_call_cancel(q.call); /* the loss of the master ends the wait too */
	return rc;
}

static void client_on_paused(struct loop_timer *t)
{
	loop_stop(t->loop);
}

void master_client_pause(struct master_client *c, int64_t delay_us)
{
	struct loop_timer timer = { 0 };
	loop_timer_start(c->node->loop, &timer, delay_us, client_on_paused);
	loop_run(c->node->loop);
	loop_timer_stop(&timer);
}
