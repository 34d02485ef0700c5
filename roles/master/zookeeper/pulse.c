/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Session liveness. Masters report their clients' activity to the leader, which keeps the timeouts.
 * A ping is answered only after the leader has recorded it and a majority has confirmed its
 * leadership. So a client that believes it is connected has its session: a lock holder that is
 * partitioned, or whose master is, gets no reply and releases the lock before anyone else can
 * acquire it.
 */
#include "proto/cluster.pb.h"
#include "roles/master/zookeeper/zookeeper_int.h"

#define GATHER_US (5 * MSEC)             /* pings are batched for this long */
#define AGAIN_US (50 * MSEC)             /* retry interval: no leader or no reply */
#define ANSWER_US (2 * SEC)

static void on_timer(struct loop_timer *t);

static void move_all(struct list *from, struct list *to)
{
	for (struct list *link; (link = list_pop(from));)
		list_push(to, link);
}

/* Completes a report: answers the clients' pings or, on error, queues them again. */
static void sent(struct zookeeper *zk, const struct err *e)
{
	zk->pulsing = false;
	if (e->code != 0)
		move_all(&zk->pulse_sent, &zk->pulse_next);
	for (struct list *link; (link = list_pop(&zk->pulse_sent));) {
		struct zk_client *c = list_entry(link, struct zk_client, pulse);
		if (c->pong)
			zk_client_pong(c);
		c->pong = false;
	}
	if (!list_empty(&zk->pulse_next))
		loop_timer_start(zk->loop, &zk->pulse_timer, e->code != 0 ? AGAIN_US : GATHER_US, on_timer);
}

static void on_answer(struct zk_ask *ask, struct str reply, const struct err *e)
{
	(void)reply;
	sent(container_of(ask, struct zookeeper, pulse), e);
}

static void on_confirmed(struct store_fresh *f, const struct err *e) { sent(container_of(f, struct zookeeper, confirm), e); }

static void on_timer(struct loop_timer *t)
{
	struct zookeeper *zk = container_of(t, struct zookeeper, pulse_timer);
	AUTO_BUF struct buf ids = BUF_INIT;
	if (zk->pulsing || list_empty(&zk->pulse_next))
		return;                          /* the reply restarts the timer */
	list_each(&zk->pulse_next, it) {
		struct zk_client *c = list_entry(it, struct zk_client, pulse);
		zk_session_heard(zk, c->session);
		jute_put_long(&ids, c->session);
	}
	zk->pulse.done = on_answer;
	zk->pulsing = zk->tracked || zk->link.ask(zk->link.ctx, &zk->pulse, dcos_Method_ZOOKEEPER_PULSE, buf_view(&ids), ANSWER_US);
	if (zk->pulsing)
		move_all(&zk->pulse_next, &zk->pulse_sent);
	else
		loop_timer_start(zk->loop, t, AGAIN_US, on_timer);
	if (zk->tracked)
		store_freshen(zk->store, ANSWER_US, &zk->confirm, on_confirmed);
}

void zk_pulse(struct zk_client *c, bool ping)
{
	struct zookeeper *zk = c->zk;
	int64_t now = loop_now_us(zk->loop);
	if (c->read_only && ping)
		zk_client_pong(c);
	zk_session_heard(zk, c->session);
	bool unconfirmed = list_linked(&c->pulse);
	if (!ping && unconfirmed && now - c->pulsed_us > c->timeout_ms * MSEC / 2) {
		zk_client_refuse(c, "this master cannot renew its session; it should try another one");
		return;                          /* a client that keeps reading sends no pings */
	}
	if (c->read_only || (!ping && (zk->tracked || now - c->pulsed_us < c->timeout_ms * MSEC / 4)))
		return;
	if (!unconfirmed)
		c->pulsed_us = now;
	c->pong |= ping;
	if (!list_linked(&c->pulse))
		list_push(&zk->pulse_next, &c->pulse);
	if (!loop_timer_active(&zk->pulse_timer) && !zk->pulsing)
		loop_timer_start(zk->loop, &zk->pulse_timer, GATHER_US, on_timer);
}

void zk_pulse_forget(struct zk_client *c) { list_remove(&c->pulse); }

void zk_pulse_stop(struct zookeeper *zk)
{
	loop_timer_stop(&zk->pulse_timer);
	zk->link.forget(zk->link.ctx, &zk->pulse);
	store_fresh_cancel(&zk->confirm);
}

/* ---- on the leader: reports from followers ---- */

static void on_foreign(struct store_fresh *f, const struct err *e) { zk_foreign_end(container_of(f, struct zk_foreign, confirm), STR(""), e); }

void zk_serve_pulse(struct zookeeper *zk, struct zk_foreign *f, struct str payload,
		    void (*done)(struct zk_foreign *f, struct str reply, const struct err *e))
{
	struct jute ids = jute_of(payload);
	zk_foreign_begin(zk, f, done);
	if (!zk->tracked) {                      /* store_freshen would succeed on a follower too */
		struct err e;
		(void)err_set(&e, E_NOTLEADER, "this master does not lead; ask the leader");
		zk_foreign_end(f, STR(""), &e);
		return;
	}
	while (ids.rest.len >= 8)
		zk_session_heard(zk, jute_long(&ids));
	store_freshen(zk->store, ANSWER_US, &f->confirm, on_foreign);
}
