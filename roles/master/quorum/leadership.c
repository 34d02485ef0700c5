/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tracks the leader: this master if its store says so, otherwise the one that
 * roles/node/masters/leader_client.c is connected to. WHO_LEADS calls with `wait` and some HTTP requests
 * are held until the leader changes, and are answered in the same loop iteration. The reply gives
 * agents a delay so that they do not all connect at once.
 *
 * Calls on standby connections are answered in turns instead. The new leader answers the next one
 * whenever a node arrives, so nodes return as fast as it can take them. Other masters answer at the
 * return rate, for nodes that have no connection to the new leader.
 *
 *   FOLLOWING <--store_on_role--> LEADING
 *
 * lead.leader is NULL while LEADING, before the identity exists, and in a cluster of one.
 */
#include "roles/master/quorum/leadership.h"

#include <stdio.h>

#include "net/base/log.h"
#include "net/http/proxy_while.h"
#include "net/protobuf/pb_util.h"
#include "roles/node/masters/leader_client.h"
#include "roles/master/quorum/quorum_int.h"

#define CONNECT_TIMEOUT_US SEC               /* short: an unreachable leader is soon replaced */
#define RESEND_US (20 * MSEC)                /* between retries of an HTTP request */
#define CONNECT_US (2 * SEC)
#define HOLD_US SEC                          /* then the client tries another master */
#define RETURN_RATE 1000                     /* unless --agent-reregister-rate is given */
#define TURNS_AT_ONCE 256                    /* nodes on their way to a new leader */
#define TURN_US (10 * MSEC)
#define STANDBY_BEAT_RATE 250                /* heartbeats per second on all standby connections */

struct leadership {
	struct master *master;               /* borrowed */
	struct leader_client *leader;        /* owned; NULL: see above */
	bool started, leads;
	struct list asks, requests;          /* struct held_ask, struct held_request; owned by their requests */
	struct list due;                     /* standby asks that wait for their turn */
	struct loop_timer turn;
	struct map by_peer;                  /* peer -> struct held_ask; one per connection */
};

/* A WHO_LEADS call, held until the leader is no longer ip:port. */
struct held_ask {
	struct list link;
	struct leadership *lead;
	struct rpc_peer *peer;
	struct rpc_req *req;
	struct loop_timer late;              /* runs while there is no leader */
	char ip[64];                         /* the leader known to the client; "": none */
	uint32_t port;
	bool standby;
};

struct held_request {                        /* in the request's arena */
	struct list link;
	struct http_req *req;
	struct loop_timer timer;
	void (*fn)(struct http_req *r), (*late)(struct http_req *r);
	void *user;                          /* r->user for the callbacks */
};

/* ---- facts ---- */

bool leadership_current(const struct leadership *l, struct leader_info *out)
{
	const struct master *m = l->master;
	const dcos_Leader *f = leader_facts(l->leader);
	if (l->leads)
		*out = (struct leader_info){ true, m->node.ip, m->node.hostname, m->id, m->config.rpc_port, m->config.mesos_port,
					    m->config.marathon_port, m->config.adminrouter_port };
	else if (f)
		*out = (struct leader_info){ false, f->ip, f->hostname, f->id, (uint16_t)f->rpc_port, (uint16_t)f->mesos_port,
					    (uint16_t)f->marathon_port, (uint16_t)f->adminrouter_port };
	return l->leads || f;
}

/* ---- WHO_LEADS ---- */

int64_t leadership_return_rate(const struct master *m)
{
	return m->config.agent_reregister_rate > 0 ? m->config.agent_reregister_rate : RETURN_RATE;
}

static void answer(const struct leadership *l, struct rpc_req *req, bool standby)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	struct leader_info f;
	AUTO_ARENA struct arena arena = ARENA_INIT;
	int64_t agents = (int64_t)view_count(l->master->node.view, dcos_ViewTable_VIEW_AGENT);
	dcos_Leader a = { .has_self = true, .self = l->leads, .has_term = true, .term = store_term(l->master->store) };
	if (leadership_current(l, &f)) {
		quorum_addresses(l->master->quorum, &arena, &a);
		if (!f.self)                 /* our own term may already be that of its successor */
			a.term = leader_facts(l->leader)->term;
		a.ip = (char *)f.ip;
		a.hostname = (char *)f.hostname;
		a.id = (char *)f.id;
		a.has_rpc_port = a.has_mesos_port = a.has_marathon_port = a.has_adminrouter_port = true;
		a.rpc_port = f.rpc_port;
		a.mesos_port = f.mesos_port;
		a.marathon_port = f.marathon_port;
		a.adminrouter_port = f.adminrouter_port;
		a.has_spread_us = true;
		a.spread_us = agents * SEC / leadership_return_rate(l->master);
	}
	if (standby && rpc_req_peer(req)) {
		a.has_beat_us = true;
		a.beat_us = l->leads ? 0 : agents * SEC / STANDBY_BEAT_RATE;
		rpc_peer_set_beat(rpc_req_peer(req), a.beat_us);
	}
	if (pb_write(dcos_Leader_fields, &a, &out, &e) != 0)
		rpc_fail(req, &e);
	else
		rpc_reply(req, buf_view(&out));
}

static struct str peer_key(struct rpc_peer *const *p) { return str_n((const char *)p, sizeof(*p)); }

static void ask_free(struct held_ask *a)
{
	loop_timer_stop(&a->late);
	list_remove(&a->link);
	(void)map_remove(&a->lead->by_peer, peer_key(&a->peer));
	free(a);
}

static void ask_answer(struct held_ask *a)
{
	answer(a->lead, a->req, a->standby);
	ask_free(a);
}

static void on_ask_late(struct loop_timer *t) { ask_answer(container_of(t, struct held_ask, late)); }

/* Whether the client already knows the current leader, or need not hear that there is none. */
static bool may_wait(const struct leadership *l, const char *ip, uint32_t port, bool standby)
{
	struct leader_info f;
	return leadership_current(l, &f) ? strcmp(f.ip, ip) == 0 && f.rpc_port == port : standby || ip[0] == '\0';
}

static void give_turns(struct leadership *l, int64_t count)
{
	for (struct list *it; count-- > 0 && (it = list_pop(&l->due)); )
		ask_answer(list_entry(it, struct held_ask, link));
}

/* On the leader, this makes up for nodes that never arrive. */
static void on_turn(struct loop_timer *t)
{
	struct leadership *l = container_of(t, struct leadership, turn);
	give_turns(l, MIN(MAX(leadership_return_rate(l->master) * TURN_US / SEC, (int64_t)1), (int64_t)TURNS_AT_ONCE));
	if (!list_empty(&l->due))
		loop_timer_start(l->master->node.loop, t, TURN_US, on_turn);
}

static void hold(struct leadership *l, struct rpc_peer *p, struct rpc_req *req, const dcos_LeaderAsk *q)
{
	struct held_ask *a = xcalloc(1, sizeof(*a));
	struct leader_info f;
	*a = (struct held_ask){ .lead = l, .peer = p, .req = req, .port = q->rpc_port, .standby = q->standby };
	(void)str_put(a->ip, sizeof(a->ip), str_of(q->ip ? q->ip : ""));
	list_push(&l->asks, &a->link);
	map_put(&l->by_peer, peer_key(&a->peer), a);
	if (!a->standby && !leadership_current(l, &f))
		loop_timer_start(l->master->node.loop, &a->late, HOLD_US, on_ask_late);
}

void leadership_serve(struct leadership *l, struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	dcos_LeaderAsk q = { 0 };
	struct err e = { 0 };
	if (!req)
		return;
	if (pb_read(&arena, dcos_LeaderAsk_fields, payload, &q, &e) != 0) {
		rpc_fail(req, &e);
		return;
	}
	leadership_peer_closed(l, p);              /* answer any earlier call from this peer */
	if (l->leads && !q.standby)
		give_turns(l, 1);
	if (q.wait && may_wait(l, q.ip ? q.ip : "", q.rpc_port, q.standby))
		hold(l, p, req, &q);
	else
		answer(l, req, q.standby);
}

void leadership_peer_closed(struct leadership *l, const struct rpc_peer *p)
{
	struct rpc_peer *key = (struct rpc_peer *)p;
	struct held_ask *a = map_find(&l->by_peer, peer_key(&key));
	if (a)
		ask_answer(a);               /* frees the request even if the peer is gone */
}

/* ---- HTTP requests ---- */

static void request_go(struct held_request *h, void (*fn)(struct http_req *r))
{
	struct http_req *r = h->req;
	loop_timer_stop(&h->timer);
	list_remove(&h->link);
	r->gone = NULL;
	r->user = h->user;
	fn(r);
}

static void on_request_late(struct loop_timer *t)
{
	struct held_request *h = container_of(t, struct held_request, timer);
	request_go(h, h->late);
}

static void on_request_gone(struct http_req *r)
{
	struct held_request *h = r->user;
	loop_timer_stop(&h->timer);
	list_remove(&h->link);
}

/* Call fn once there is a leader, or late after wait_us. If fn is NULL, always wait for wait_us. */
static void hold_request(struct leadership *l, struct http_req *r, void (*fn)(struct http_req *r), void (*late)(struct http_req *r),
			 void *user, int64_t wait_us)
{
	struct held_request *h = arena_new(&r->arena, struct held_request);
	*h = (struct held_request){ .req = r, .fn = fn, .late = late, .user = user };
	list_init(&h->link);
	r->user = h;
	r->gone = on_request_gone;
	if (fn)
		list_push(&l->requests, &h->link);
	loop_timer_start(l->master->node.loop, &h->timer, wait_us, on_request_late);
}

void leadership_wait(struct leadership *l, struct http_req *r, void (*fn)(struct http_req *r), void (*late)(struct http_req *r))
{
	hold_request(l, r, fn, late, NULL, LEADER_WAIT_US);
}

/* ---- proxying to the leader ---- */

/* A request being proxied; lives in the request's arena. */
struct errand {
	struct leadership *lead;
	struct leader_service to;
	const char *ip;                      /* of the leader that it was last sent to */
	int64_t until_us;                    /* retry deadline; 0: no failure yet */
};

static void errand_go(struct http_req *r);

static void errand_on_pause(struct http_req *r)
{
	struct errand *e = r->user;
	struct leader_info f;
	if (leadership_current(e->lead, &f))
		errand_go(r);
	else
		hold_request(e->lead, r, errand_go, e->to.late, e, MAX(e->until_us - loop_now_us(r->loop), (int64_t)0));
}

static void errand_failed(struct http_req *r, void *arg, bool sent, const struct err *why)
{
	struct errand *e = arg;
	int64_t now_us = loop_now_us(r->loop);
	if (e->until_us == 0)
		e->until_us = now_us + LEADER_WAIT_US;
	if ((sent && r->method != GET) || now_us >= e->until_us) {
		http_proxy_answer_failure(r, sent, why);
		return;
	}
	/* We may not know yet that the leader is dead. */
	hold_request(e->lead, r, NULL, errand_on_pause, e, RESEND_US);
}

static bool errand_is_current(void *arg)
{
	const struct errand *e = arg;
	struct leader_info f;
	return !leadership_current(e->lead, &f) || cstr_eq(f.ip, e->ip);
}

static uint16_t port_of(const struct errand *e, const struct leader_info *f)
{
	const struct leader_service *to = &e->to;
	if (to->port == LEADER_METRONOME)
		return e->lead->master->config.metronome_port;   /* the leader does not announce its own */
	return to->port == LEADER_MESOS ? f->mesos_port : to->port == LEADER_MARATHON ? f->marathon_port : f->adminrouter_port;
}

static void errand_go(struct http_req *r)
{
	struct errand *e = r->user;
	struct leader_info f;
	struct sock_addr addr;
	struct err why = { 0 };
	bool known = leadership_current(e->lead, &f);
	if (known && f.self) {
		e->to.local(r);
	} else if (!known) {
		hold_request(e->lead, r, errand_go, e->to.late, e, LEADER_WAIT_US);
	} else if (sock_addr_parse(&addr, f.ip, port_of(e, &f), &why) != 0) {
		http_reply_err(r, &why);
	} else {
		struct proxy_spec spec = {
			.to = &addr, .path_and_query = e->to.path_and_query, .headers = e->to.headers, .failed = errand_failed,
			.failed_arg = e, .connect_timeout_us = CONNECT_US, .peers = e->lead->master->node.peers,
		};
		e->ip = arena_strdup(&r->arena, f.ip);
		http_proxy_while(r, &spec, errand_is_current);
	}
}

void leadership_proxy(struct leadership *l, struct http_req *r, const struct leader_service *to)
{
	struct errand *e = arena_new(&r->arena, struct errand);
	*e = (struct errand){ .lead = l, .to = *to };
	r->user = e;
	errand_go(r);
}

/* ---- leader changes ---- */

/* Answer the calls that wait for this state. Calls that arrive meanwhile see the new state. */
static void tell(struct leadership *l)
{
	struct list requests;
	struct leader_info f;
	bool known = leadership_current(l, &f);
	for (struct list *it; (it = list_pop(&l->due)); )
		list_push(&l->asks, it);
	list_each_safe(&l->asks, it) {
		struct held_ask *a = list_entry(it, struct held_ask, link);
		if (may_wait(l, a->ip, a->port, a->standby))
			continue;
		list_remove(it);
		if (a->standby)
			list_push(&l->due, it);
		else
			ask_answer(a);
	}
	if (!known)
		return;
	give_turns(l, TURNS_AT_ONCE);
	on_turn(&l->turn);
	list_init(&requests);
	for (struct list *it; (it = list_pop(&l->requests)); )
		list_push(&requests, it);
	while (!list_empty(&requests)) {
		struct held_request *h = list_entry(requests.next, struct held_request, link);
		request_go(h, h->fn);
	}
}

static void on_up(void *arg, struct rpc_peer *p)
{
	struct leadership *l = arg;
	(void)p;
	tell(l);
	quorum_step(l->master->quorum);      /* a new master has only now learned whom to dial */
	node_ready(&l->master->node);
}

static void on_down(void *arg) { tell(arg); }

static void follow(struct leadership *l)
{
	static const struct leader_events events = { .up = on_up, .down = on_down };
	struct master *m = l->master;
	struct sock_addr own;
	struct err e = { 0 };
	if (l->leader)
		return;
	if (sock_addr_parse(&own, m->node.ip, m->config.rpc_port, &e) != 0)
		LOG(ERROR, "this master cannot follow", "reason=%s", e.text);
	else
		l->leader = leader_start_master(&m->node, &own, &events, l);
}

struct rpc_peer *leadership_peer(const struct leadership *l) { return l->leader ? leader_peer(l->leader) : NULL; }

void leadership_start(struct leadership *l)
{
	l->started = true;
	if (!l->leads)
		follow(l);
}

void leadership_set(struct leadership *l, bool leads)
{
	if (l->leads == leads)
		return;
	leader_stop(MOVE(l->leader));
	l->leads = leads;
	if (!leads && l->started)
		follow(l);
	tell(l);
}

void leadership_changed(struct leadership *l, const struct sock_addr *to)
{
	if (l->leader)
		leader_point(l->leader, to);
}

void leadership_masters_changed(struct leadership *l)
{
	struct leader_info f;
	list_each_safe(&l->asks, it) {
		struct held_ask *a = list_entry(it, struct held_ask, link);
		if (!a->standby && leadership_current(l, &f))
			ask_answer(a);
	}
}

/* ---- lifecycle ---- */

struct leadership *leadership_new(struct master *m)
{
	struct leadership *l = xcalloc(1, sizeof(*l));
	l->master = m;
	list_init(&l->asks);
	list_init(&l->due);
	list_init(&l->requests);
	return l;
}

void leadership_free(struct leadership *l)
{
	if (!l)
		return;
	leader_stop(MOVE(l->leader));
	loop_timer_stop(&l->turn);
	map_each(&l->by_peer, entry)
		ask_answer(entry->value);
	map_fini(&l->by_peer);
	free(l);
}
