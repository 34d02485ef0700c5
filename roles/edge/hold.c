/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Holds requests while a service is between two instances, because the old one had to stop first.
 * A held request's body stays unread. The request is admitted again afterwards, as the successor
 * may have other restrictions.
 */
#include "net/budget.h"
#include "roles/edge/conn_int.h"

#define HOLD_US           (30 * SEC)
#define LOOK_US           (20 * MSEC)
#define RELEASES_PER_LOOK 16 /* all at once would overflow the successor's queue of connections */

static bool should_wait(const struct edge_conn *c)
{
	const int64_t now_us = loop_now_us(c->edge->loop);
	return now_us < c->svc->replaced_until_us && now_us < c->visit.head_us + HOLD_US;
}

/* Other sites keep a quarter of the connections. */
static bool has_room(const struct edge *e)
{
	return e->counts->connections <= e->max_connections - e->max_connections / 4 &&
	       budget_level(0) == BUDGET_AMPLE;
}

static void release(struct edge_conn *c)
{
	edge_conn_wake(c);
	list_remove(&c->held_link);
	c->svc->counts->requests--;
	edge_svc_unref(MOVE(c->svc));
	c->identity = c->cookies = NULL;
	c->attempts = 0;
	edge_admit(c);
	edge_conn_go_on(c);
}

static void hold_on_look(struct loop_timer *t)
{
	struct edge *e = container_of(t, struct edge, hold_look);
	size_t released = 0;
	list_each_safe(&e->held, it) {
		struct edge_conn *c = list_entry(it, struct edge_conn, held_link);
		if (should_wait(c))
			continue;
		release(c);
		if (++released == RELEASES_PER_LOOK)
			break;
	}
	if (!list_empty(&e->held))
		loop_timer_start(e->loop, t, LOOK_US, hold_on_look);
}

bool edge_hold(struct edge_conn *c)
{
	struct edge *e = c->edge;
	if (!should_wait(c) || !has_room(e))
		return false;
	c->state = CONN_HELD;
	loop_timer_stop(&c->timer);
	list_push(&e->held, &c->held_link);
	if (!loop_timer_active(&e->hold_look))
		loop_timer_start(e->loop, &e->hold_look, LOOK_US, hold_on_look);
	return true;
}
