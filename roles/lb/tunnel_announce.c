/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/lb/tunnel_announce.h"

#include "net/base/log.h"
#include "net/protobuf/pb_util.h"
#include "roles/node/identity/identity_files.h"
#include "roles/node/masters/known_leader.h"

#define PAUSE_MIN_US (250 * MSEC)
#define PAUSE_MAX_US (8 * SEC)
#define TIMEOUT_US (10 * SEC)

struct tunnel_announce {
	struct node node;                    /* a copy: lb loads its own identity only to follow the view */
	struct buf message;
	struct rpc_peer *peer;               /* NULL between two attempts */
	struct rpc_call call;
	struct loop_timer timer;             /* the attempt's deadline, or the next attempt */
	int64_t pause_us;
	bool warned;
};

static void attempt(struct loop_timer *t);

static void hang_up(struct tunnel_announce *a)
{
	rpc_call_cancel(&a->call);
	rpc_peer_close(MOVE(a->peer));
}

static void attempt_ended(struct tunnel_announce *a, const struct err *e)
{
	if (e->code != 0 && a->pause_us == PAUSE_MAX_US && !a->warned) {
		LOG(WARN, "the masters do not have this node's WireGuard key or overlay state yet", "reason=\"%s\"", e->text);
		a->warned = true;
	}
	hang_up(a);
	loop_timer_start(a->node.loop, &a->timer, a->pause_us, attempt);
	a->pause_us = MIN(2 * a->pause_us, (int64_t)PAUSE_MAX_US);
}

static void on_reply(struct rpc_call *c, struct str reply UNUSED, const struct err *e)
{
	attempt_ended(container_of(c, struct tunnel_announce, call), e);
}

static void on_opened(struct rpc_peer *p)
{
	struct tunnel_announce *a = rpc_peer_arg(p);
	rpc_call_start(p, &a->call, dcos_Method_OVERLAY_KEY, buf_view(&a->message), 0, on_reply);
}

static void on_closed(struct rpc_peer *p, const struct err *e)
{
	struct tunnel_announce *a = rpc_peer_arg(p);
	a->peer = NULL;
	attempt_ended(a, e);
}

static void on_late(struct loop_timer *t)
{
	struct err e;
	(void)err_set(&e, E_TIMEOUT, "the leading master does not answer");
	attempt_ended(container_of(t, struct tunnel_announce, timer), &e);
}

static int find_leader(struct view *v, struct sock_addr *out, struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	dcos_ViewMaster m;
	if (!known_leader(v, &arena, &m))
		return err_set(e, E_NOTLEADER, "there is no leading master");
	return sock_addr_parse(out, m.ip, (uint16_t)m.rpc_port, e);
}

static void attempt(struct loop_timer *t)
{
	static const struct rpc_handlers handlers = { .opened = on_opened, .closed = on_closed };
	struct tunnel_announce *a = container_of(t, struct tunnel_announce, timer);
	struct sock_addr leader;
	struct err e = { 0 };
	identity_fini(&a->node.identity);
	a->node.identity = (struct identity){ 0 };
	if (identity_load(&a->node, "node/", &e) != 0 || find_leader(a->node.view, &leader, &e) != 0) {
		attempt_ended(a, &e);
		return;
	}
	a->peer = rpc_connect(a->node.loop, &leader, a->node.identity.client, &handlers, a);
	loop_timer_start(a->node.loop, &a->timer, TIMEOUT_US, on_late);
}

struct tunnel_announce *tunnel_announce_start(const struct node *n, const dcos_OverlayKey *m)
{
	struct tunnel_announce *a = xcalloc(1, sizeof(*a));
	*a = (struct tunnel_announce){ .node = *n, .message = BUF_INIT, .pause_us = PAUSE_MIN_US };
	a->node.identity = (struct identity){ 0 };
	int rc = pb_write(dcos_OverlayKey_fields, m, &a->message, NULL);
	assert(rc == 0);                     /* it has no required fields */
	loop_timer_start(n->loop, &a->timer, 0, attempt);
	return a;
}

void tunnel_announce_stop(struct tunnel_announce *a)
{
	if (!a)
		return;
	hang_up(a);
	loop_timer_stop(&a->timer);
	identity_fini(&a->node.identity);
	buf_fini(&a->message);
	free(a);
}
