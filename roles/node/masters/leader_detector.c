/* SPDX-License-Identifier: Apache-2.0 */
/*
 *   CONNECT --open, it is a master--> ASK --leader changed--> callback, ASK again
 *      ^                                 `-- held there while nothing changes
 *      `------ retry timer (backoff, jitter) <-- any failure, any closed connection
 *
 * The master is picked at random, to spread the detectors over all masters.
 */
#include "roles/node/masters/leader_detector.h"

#include "net/protobuf/pb_util.h"
#include "roles/node/known_masters.h"

#define BACKOFF_MIN_US (100 * MSEC)
#define BACKOFF_MAX_US (10 * SEC)     /* not urgent while the leader is healthy */
#define DIAL_US (2 * SEC)
#define ASK_AGAIN_US (20 * MSEC)      /* minimum gap between polls, in case a master replies at once */

struct leader_detector {
	struct node *node;
	struct rpc_handlers handlers;
	void (*leads)(void *arg, const dcos_Leader *answer);
	void *arg;
	struct sock_addr leader;     /* never polled */
	struct sock_addr at;         /* the polled master */
	struct rpc_peer *peer;
	struct rpc_call ask;
	struct loop_timer timer;     /* retry, dial timeout, or next poll */
	int64_t backoff_us;
	char said_ip[64];            /* the last reported leader; "": none */
	uint32_t said_port;
};

static bool same(const struct sock_addr *a, const struct sock_addr *b)
{
	return sock_addr_ip4(a) == sock_addr_ip4(b) && sock_addr_port(a) == sock_addr_port(b);
}

static void on_retry(struct loop_timer *t);

static void again(struct leader_detector *o)
{
	rpc_call_cancel(&o->ask);
	rpc_peer_close(MOVE(o->peer));
	int64_t jitter = (int64_t)rnd_below(loop_rnd(o->node->loop), (uint64_t)o->backoff_us);
	loop_timer_start_lazy(o->node->loop, &o->timer, o->backoff_us + jitter, on_retry);
	o->backoff_us = MIN(o->backoff_us * 2, BACKOFF_MAX_US);
}

static void on_late(struct loop_timer *t) { again(container_of(t, struct leader_detector, timer)); }

static void ask(struct loop_timer *t);

static void on_answer(struct rpc_call *c, struct str reply, const struct err *failure)
{
	struct leader_detector *o = container_of(c, struct leader_detector, ask);
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e = *failure;
	dcos_Leader answer = { 0 };
	if (e.code != 0 || pb_read(&a, dcos_Leader_fields, reply, &answer, &e) != 0) {
		again(o);
		return;
	}
	o->backoff_us = BACKOFF_MIN_US;
	(void)str_put(o->said_ip, sizeof(o->said_ip), str_of(answer.ip ? answer.ip : ""));
	o->said_port = answer.rpc_port;
	loop_timer_start(o->node->loop, &o->timer, ASK_AGAIN_US, ask);
	if (o->said_ip[0])
		o->leads(o->arg, &answer);
}

static void ask(struct loop_timer *t)
{
	struct leader_detector *o = container_of(t, struct leader_detector, timer);
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	dcos_LeaderAsk q = { .has_wait = true, .wait = true, .ip = o->said_ip[0] ? o->said_ip : NULL, .has_rpc_port = o->said_ip[0] != '\0',
			     .rpc_port = o->said_port };
	if (pb_write(dcos_LeaderAsk_fields, &q, &out, &e) != 0)
		again(o);
	else
		rpc_call_start(o->peer, &o->ask, dcos_Method_WHO_LEADS, buf_view(&out), 0, on_answer);
}

static void on_open(struct rpc_peer *p)
{
	struct leader_detector *o = rpc_peer_arg(p);
	char name[128];
	loop_timer_stop(&o->timer);
	if (rpc_peer_name(p, name, sizeof(name)) && cstr_starts(name, "master/"))
		ask(&o->timer);
	else
		again(o);
}

static void on_closed(struct rpc_peer *p, const struct err *e)
{
	struct leader_detector *o = rpc_peer_arg(p);
	(void)e;
	if (p != o->peer)
		return;              /* on_answer has already handled it */
	o->peer = NULL;
	again(o);
}

static bool pick(struct leader_detector *o)
{
	struct sock_addr all[KNOWN_MASTERS_MAX];
	size_t count = known_masters_read(o->node, all), others = 0;
	for (size_t i = 0; i < count; i++)
		if (!same(&all[i], &o->leader))
			all[others++] = all[i];
	if (others > 0)
		o->at = all[rnd_below(loop_rnd(o->node->loop), others)];
	return others > 0;
}

static void on_retry(struct loop_timer *t)
{
	struct leader_detector *o = container_of(t, struct leader_detector, timer);
	if (!pick(o))
		return;              /* leader_detector_follow retries when masters are added */
	o->said_ip[0] = '\0';
	o->peer = rpc_connect(o->node->loop, &o->at, o->node->identity.client, &o->handlers, o);
	loop_timer_start(o->node->loop, &o->timer, DIAL_US, on_late);
}

struct leader_detector *leader_detector_new(struct node *n, void (*leads)(void *arg, const dcos_Leader *answer), void *arg)
{
	struct leader_detector *o = xcalloc(1, sizeof(*o));
	o->node = n;
	o->leads = leads;
	o->arg = arg;
	o->handlers = (struct rpc_handlers){ .opened = on_open, .closed = on_closed };
	return o;
}

void leader_detector_free(struct leader_detector *o)
{
	if (!o)
		return;
	rpc_call_cancel(&o->ask);
	rpc_peer_close(o->peer);
	loop_timer_stop(&o->timer);
	free(o);
}

void leader_detector_follow(struct leader_detector *o, const struct sock_addr *leader)
{
	o->leader = *leader;
	if (o->peer && !same(&o->at, leader))
		return;
	o->backoff_us = BACKOFF_MIN_US;
	again(o);
}
