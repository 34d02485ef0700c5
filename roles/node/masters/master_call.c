/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/masters/master_call.h"

#include "net/base/time.h"
#include "net/limits.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/node/known_masters.h"

#define CONNECT_US (2 * SEC)
#define CALL_US    (15 * SEC)
#define LEADER_US  (8 * SEC) /* long enough for several elections */
#define PAUSE_US   (100 * MSEC)

void master_caller_init(struct master_caller *c, struct node *n, const char *master)
{
	*c = (struct master_caller){ .node = n, .master = master, .loop = loop_new() };
	buf_init(&c->reply, LIMIT_RPC_FRAME_BYTES);
}

void master_caller_fini(struct master_caller *c)
{
	loop_free(c->loop);
	buf_fini(&c->reply);
}

/* ---- one call ---- */

static void call_end(struct master_caller *c, const struct err *e)
{
	c->err = *e;
	c->ended = true;
	loop_timer_stop(&c->timer);
	loop_stop(c->loop);
}

static void on_reply(struct rpc_call *call, struct str reply, const struct err *e)
{
	struct master_caller *c = container_of(call, struct master_caller, call);
	buf_reset(&c->reply);
	(void)buf_str(&c->reply, reply);
	call_end(c, e);
}

static void on_open(struct rpc_peer *p)
{
	struct master_caller *c = rpc_peer_arg(p);
	char name[128];
	struct err e = { 0 };
	loop_timer_stop(&c->timer);
	if (rpc_peer_name(p, name, sizeof(name)) && cstr_starts(name, "master/")) {
		rpc_call_start(p, &c->call, c->method, c->payload, CALL_US, on_reply);
		return;
	}
	(void)err_set(&e, E_DENIED, "the peer is not a master");
	call_end(c, &e);
}

static void on_closed(struct rpc_peer *p, const struct err *e)
{
	struct master_caller *c = rpc_peer_arg(p);
	c->peer = NULL;
	if (!c->ended)
		call_end(c, e);
}

static void on_late(struct loop_timer *t)
{
	struct err e = { 0 };
	(void)err_set(&e, E_TIMEOUT, "no answer in time");
	call_end(container_of(t, struct master_caller, timer), &e);
}

int master_call_at(struct master_caller *c, const struct sock_addr *to, uint32_t method,
		   struct str payload, struct err *e)
{
	static const struct rpc_handlers handlers = { .opened = on_open, .closed = on_closed };
	char where[SOCK_ADDR_TEXT];
	c->method = method;
	c->payload = payload;
	c->ended = false;
	c->err.code = 0;
	c->peer = rpc_connect(c->loop, to, c->node->identity.client, &handlers, c);
	loop_timer_start(c->loop, &c->timer, CONNECT_US, on_late);
	loop_run(c->loop);
	rpc_peer_close(MOVE(c->peer));
	*e = c->err;
	if (e->code == 0)
		return 0;
	sock_addr_text(to, where);
	return err_wrap(e, "%s", where);
}

/* ---- choosing a master ---- */

static size_t candidates(struct master_caller *c, struct sock_addr out[KNOWN_MASTERS_MAX],
			 struct err *e)
{
	if (c->master)
		return sock_addr_parse_hostport(&out[0], c->master, RPC_PORT_MASTER, e) == 0;
	size_t count = known_masters_file(c->node, out);
	if (count == 0)
		count = sock_addr_parse(&out[0], "127.0.0.1", RPC_PORT_MASTER, e) == 0;
	return count;
}

int master_call_any(struct master_caller *c, uint32_t method, struct str payload,
		    struct sock_addr *out_at, struct err *e)
{
	struct sock_addr all[KNOWN_MASTERS_MAX];
	size_t count = candidates(c, all, e);
	int rc = count == 0 ? e->code : E_IO;
	for (size_t i = 0; i < count && rc != 0; i++) {
		*out_at = all[i];
		rc = master_call_at(c, &all[i], method, payload, e);
	}
	return rc;
}

int master_call_find_leader(struct master_caller *c, struct sock_addr *out, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_Leader l = { 0 };
	int rc = master_call_any(c, dcos_Method_WHO_LEADS, STR(""), out, e);
	if (rc == 0)
		rc = pb_read(&a, dcos_Leader_fields, buf_view(&c->reply), &l, e);
	if (rc != 0 || l.self)
		return rc;
	if (!l.ip || !l.ip[0] || l.rpc_port > UINT16_MAX)
		return err_set(e, E_NOTLEADER, "the masters have no leader at this moment");
	return sock_addr_parse(out, l.ip, (uint16_t)l.rpc_port, e);
}

int master_call_leader(struct master_caller *c, uint32_t method, struct str payload, struct err *e)
{
	int64_t deadline = time_now_us() + LEADER_US;
	struct sock_addr at;
	for (;;) {
		int rc = master_call_find_leader(c, &at, e);
		if (rc == 0)
			rc = master_call_at(c, &at, method, payload, e);
		bool again = rc == E_NOTLEADER || rc == E_CLOSED || rc == E_BUSY;
		if (!again || time_now_us() > deadline)
			return rc;
		(void)usleep((useconds_t)PAUSE_US);
	}
}
