/* SPDX-License-Identifier: Apache-2.0 */
/*
 *   IDLE --request--> (connect, when there is no connection) --open--> SENT --answer--> IDLE
 *                       ^                                        |
 *                       `------- pause, next master <------------'  failure, silence, not the leader
 *
 * The connection is kept across requests. A watch is a request whose reply is followed by events.
 */
#include "roles/node/masters/kv_client.h"

#include "net/limits.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/node/identity/cert_name.h"
#include "roles/node/identity/role_identity.h"

#define ATTEMPT_US (2 * SEC)
#define PAUSE_MIN_US (2 * MSEC)
#define PAUSE_MAX_US (50 * MSEC)

struct kv_client {
	struct kv_client_config config;
	struct rpc_handlers handlers;
	struct rpc_method methods[1];
	struct rpc_peer *peer;           /* NULL: not connected */
	bool open;
	size_t at;                       /* index of the current master */

	/* The current request; none if done and ended are both NULL. */
	void (*done)(void *arg, const keyval_Answer *a, const struct err *e, bool unknown);
	void (*ended)(void *arg, const struct err *e);
	void *arg;
	uint32_t method;
	struct buf payload;
	bool repeatable, unknown, watching;
	int64_t deadline_us;
	unsigned attempts;
	struct rpc_call call;
	struct loop_timer silence, pause;
	struct err last;                 /* why the last attempt failed */
};

static void attempt(struct kv_client *c);

static void disconnect(struct kv_client *c)
{
	rpc_call_cancel(&c->call);
	rpc_peer_close(MOVE(c->peer));
	c->open = false;
	c->watching = false;
}

/* End the request. The callbacks may free the client, so they get a copy of the error. */
static void finish(struct kv_client *c, const keyval_Answer *a, const struct err *why)
{
	struct err copy = *why, *e = &copy;
	void (*done)(void *, const keyval_Answer *, const struct err *, bool) = MOVE(c->done);
	void (*ended)(void *, const struct err *) = MOVE(c->ended);
	loop_timer_stop(&c->silence);
	loop_timer_stop(&c->pause);
	if (done)
		done(c->arg, a, e, e->code != 0 && c->unknown);
	else if (ended)
		ended(c->arg, e);
}

static void on_pause(struct loop_timer *t) { attempt(container_of(t, struct kv_client, pause)); }

/* Retry or fail the request. sent: the master may have executed it. */
static void attempt_failed(struct kv_client *c, const struct err *e, bool sent)
{
	c->last = *e;
	loop_timer_stop(&c->silence);
	c->unknown |= sent;
	if ((sent && !c->repeatable) || loop_now_us(c->config.loop) >= c->deadline_us) {
		finish(c, NULL, &c->last);
		return;
	}
	disconnect(c);
	c->at = (c->at + 1) % c->config.count;
	c->attempts++;
	bool all_asked = c->attempts % c->config.count == 0;
	int64_t pause = MIN(PAUSE_MIN_US * (int64_t)(c->attempts / c->config.count), PAUSE_MAX_US);
	loop_timer_start(c->config.loop, &c->pause, all_asked ? pause : 0, on_pause);
}

/* Whether a retry, later or at another master, may succeed. */
static bool passes(int code)
{
	return code == E_NOTLEADER || code == E_BUSY || code == E_NOSPACE || code == E_CLOSED || code == E_TIMEOUT || code == E_IO;
}

static void on_answer(struct rpc_call *call, struct str reply, const struct err *failure)
{
	struct kv_client *c = container_of(call, struct kv_client, call);
	AUTO_ARENA struct arena a = ARENA_INIT;
	keyval_Answer answer = keyval_Answer_init_zero;
	struct err e = *failure;
	loop_timer_stop(&c->silence);
	if (passes(e.code)) {
		attempt_failed(c, &e, e.code == E_CLOSED || e.code == E_TIMEOUT || e.code == E_IO);
		return;
	}
	if (e.code == 0 && c->ended) {
		c->watching = true;
		return;
	}
	if (e.code == 0)
		(void)pb_read(&a, keyval_Answer_fields, reply, &answer, &e);
	finish(c, &answer, &e);
}

static void on_silence(struct loop_timer *t)
{
	struct kv_client *c = container_of(t, struct kv_client, silence);
	bool sent = c->call.peer != NULL;
	struct err e = { 0 };
	char at[SOCK_ADDR_TEXT];
	sock_addr_text(&c->config.masters[c->at], at);
	(void)err_set(&e, E_TIMEOUT, "the master at %s does not answer", at);
	disconnect(c);
	attempt_failed(c, &e, sent);
}

static void send_request(struct kv_client *c)
{
	rpc_call_start(c->peer, &c->call, c->method, buf_view(&c->payload), 0, on_answer);
}

static void on_open(struct rpc_peer *p)
{
	struct kv_client *c = rpc_peer_arg(p);
	char name[128];
	if (rpc_peer_name(p, name, sizeof(name)) && !cert_name_is_master(name)) {
		rpc_peer_break(p, &(struct err){ E_DENIED, "the peer's certificate is not a master's" });
		return;
	}
	c->open = true;
	if (c->done || c->ended)
		send_request(c);
}

static void on_closed(struct rpc_peer *p, const struct err *e)
{
	struct kv_client *c = rpc_peer_arg(p);
	bool opened = c->open;
	if (p != c->peer)
		return;                  /* on_answer has already moved to another master */
	c->peer = NULL;
	c->open = false;
	if (c->watching) {
		c->watching = false;
		finish(c, NULL, e);
	} else if (!opened && (c->done || c->ended)) {
		attempt_failed(c, e, false);
	}
}

static void on_events(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct kv_client *c = rpc_peer_arg(p);
	AUTO_ARENA struct arena a = ARENA_INIT;
	keyval_Events ev;
	struct err e = { 0 };
	if (!req && c->config.events && pb_read(&a, keyval_Events_fields, payload, &ev, &e) == 0)
		c->config.events(c->config.arg, &ev);
}

static void attempt(struct kv_client *c)
{
	int64_t left = c->deadline_us - loop_now_us(c->config.loop);
	if (left <= 0) {
		finish(c, NULL, &c->last);
		return;
	}
	loop_timer_start(c->config.loop, &c->silence, MIN(c->config.attempt_us, left), on_silence);
	if (c->peer && c->open)
		send_request(c);
	else if (!c->peer)
		c->peer = rpc_connect(c->config.loop, &c->config.masters[c->at], c->config.tls, &c->handlers, c);
}

/* ---- public functions ---- */

struct kv_client *kv_client_new(const struct kv_client_config *config)
{
	struct kv_client *c = xcalloc(1, sizeof(*c));
	assert(config->count > 0);
	c->config = *config;
	c->at = config->first % config->count;
	if (c->config.attempt_us == 0)
		c->config.attempt_us = ATTEMPT_US;
	c->methods[0] = (struct rpc_method){ dcos_Method_KV_EVENTS, "kv-events", on_events, "rpc:view-write" };
	c->handlers = (struct rpc_handlers){ .methods = c->methods, .count = 1, .opened = on_open, .closed = on_closed };
	buf_init(&c->payload, LIMIT_RPC_FRAME_BYTES);
	return c;
}

void kv_client_free(struct kv_client *c)
{
	if (!c)
		return;
	disconnect(c);
	loop_timer_stop(&c->silence);
	loop_timer_stop(&c->pause);
	buf_fini(&c->payload);
	free(c);
}

static void request(struct kv_client *c, uint32_t method, const pb_msgdesc_t *fields, const void *msg, int64_t timeout_us, void *arg)
{
	struct err e = { 0 };
	c->arg = arg;
	c->method = method;
	c->unknown = c->watching = false;
	c->attempts = 0;
	c->deadline_us = loop_now_us(c->config.loop) + timeout_us;
	(void)err_set(&c->last, E_TIMEOUT, "the time ran out before a master was asked");
	buf_reset(&c->payload);
	if (pb_write(fields, msg, &c->payload, &e) != 0)
		(void)err_set(&c->last, E_TOOBIG, "the request is too large: %s", e.text), c->deadline_us = 0;
	loop_timer_start(c->config.loop, &c->pause, 0, on_pause);
}

void kv_client_call(struct kv_client *c, const keyval_Call *call, int64_t timeout_us,
		    void (*done)(void *arg, const keyval_Answer *a, const struct err *e, bool unknown), void *arg)
{
	assert(!c->done);
	assert(!c->ended);
	c->done = done;
	c->repeatable = !call->change || call->client != 0;
	request(c, dcos_Method_KV_CALL, keyval_Call_fields, call, timeout_us, arg);
}

void kv_client_watch(struct kv_client *c, const keyval_Watch *watch, int64_t timeout_us, void (*ended)(void *arg, const struct err *e),
		     void *arg)
{
	assert(!c->done);
	assert(!c->ended);
	c->ended = ended;
	c->repeatable = true;
	request(c, dcos_Method_KV_WATCH, keyval_Watch_fields, watch, timeout_us, arg);
}

int kv_client_identity(struct node *n, struct tls_ctx **out, struct err *e)
{
	AUTO_FREE char *key = NULL, *cert = NULL, *ca = NULL;
	AUTO_FREE char *file = node_path(n, "identity/cert.pem");
	int rc = role_identity_read(n, "cert.pem", &cert, e);
	if (rc == E_NOTFOUND)
		return err_set(e, rc, "'%s' is missing; has this node joined a cluster?", file);
	if (rc != 0 || role_identity_read(n, "key.pem", &key, e) != 0 || role_identity_read(n, "ca.pem", &ca, e) != 0)
		return e->code;
	struct tls_config c = {
		.tls13_only = true, .verify = TLS_VERIFY_REQUIRED, .cert_file = file,
		.ca_pem = ca, .cert_pem = cert, .key_pem = key,
	};
	return tls_ctx_new(&c, out, e);
}
