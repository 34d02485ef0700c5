/* SPDX-License-Identifier: Apache-2.0 */
/*
 *   CONNECT --open, it is a master--> ASK --it leads--> UP --leader changed--> CONNECT there
 *      ^                               `-- redirect --> CONNECT there
 *      `------ retry timer (backoff, jitter) <-- any failure, any closed connection, no leader
 *
 * ASK is a long poll. A master without a leader holds it briefly; the leader holds it until deposed.
 * The reply includes a delay that spreads out the reconnects of many clients.
 *
 * From any state, a standby connection (standby.h) whose master has won goes straight to UP. So a
 * node that has such connections is patient for a while after it has lost its leader: it dials only
 * that one, or a reported leader that it has no connection to.
 */
#include "roles/node/masters/leader_client.h"

#include <stdio.h>

#include "net/base/log.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/node/known_masters.h"
#include "roles/node/masters/standby.h"
#include "roles/node/presence.h"
#include "roles/node/identity/clone.h"
#include "roles/node/identity/renewal.h"

#define BACKOFF_MIN_US (5 * MSEC)
#define BACKOFF_MAX_US SEC
#define ASK_TIMEOUT_US (5 * SEC)      /* longer than masters hold the request */
#define DIAL_US (2 * SEC)             /* then try the next master */
#define SPREAD_MAX_US MINUTE
#define REDIAL_MAX_US (10 * SEC)      /* a leader that lives must not take the node for lost */
#define PATIENCE_US SEC               /* plus once to twice the spread */
#define TROUBLE_AFTER_US (3 * SEC)    /* longer than an election */
#define METHODS_MAX 32

struct leader_client {
	struct node *node;
	struct rpc_method methods[METHODS_MAX];
	struct rpc_handlers handlers;
	struct leader_events ev;
	void *arg;
	struct loop_timer retry;
	int64_t backoff_us;
	size_t next_master;
	struct sock_addr target;
	bool redirected;             /* target came from a redirect */
	bool is_up;
	struct rpc_peer *peer;
	struct rpc_call ask;         /* while UP: the long poll for a leader change */
	struct standbys *standbys;   /* owned; NULL in a master, whose store reports elections */
	int64_t patient_until_us;
	uint64_t term;               /* of the leader last followed or reported */
	struct renewal renewal;      /* unused in a master */
	bool complained;
	int64_t alone_since_us;      /* since when no leader is known; 0: one is */
	bool all;                    /* masters only: subscribe to every table */
	struct sock_addr own;        /* masters only: never dial this address */
	struct arena arena;          /* holds facts */
	dcos_Leader facts;           /* the leader's details, while UP */
};

static void connect_now(struct leader_client *l);
static void ask(struct leader_client *l);

static void on_retry(struct loop_timer *t)
{
	connect_now(container_of(t, struct leader_client, retry));
}
static void on_late(struct loop_timer *t);

static int64_t spread_of(const dcos_Leader *answer) { return MAX(MIN(answer->spread_us, SPREAD_MAX_US), (int64_t)0); }

static int64_t within_spread(struct leader_client *l, const dcos_Leader *answer)
{
	return (int64_t)rnd_below(loop_rnd(l->node->loop), (uint64_t)spread_of(answer) + 1);
}

/* Whether to wait for a report of the master `at`, or of any if that is NULL. */
static bool awaits(const struct leader_client *l, const struct sock_addr *at)
{
	return l->standbys && loop_now_us(l->node->loop) < l->patient_until_us && standbys_reach(l->standbys, at);
}

static void disconnect(struct leader_client *l)
{
	bool was_up = l->is_up;
	rpc_call_cancel(&l->ask);
	if (l->peer && l->node->view)
		view_serve_closed(l->node->view, l->peer);
	rpc_peer_give_up(MOVE(l->peer));
	l->is_up = false;
	if (was_up)
		l->patient_until_us = loop_now_us(l->node->loop) + PATIENCE_US + spread_of(&l->facts) + within_spread(l, &l->facts);
	if (was_up && l->ev.down)
		l->ev.down(l->arg);
}

/* Publish the problem for `services` and `doctor`; the log reports it only once. */
static void tell_trouble(struct leader_client *l, const struct err *e)
{
	int64_t now_us = loop_now_us(l->node->loop);
	if (l->alone_since_us == 0)
		l->alone_since_us = now_us;
	if (now_us - l->alone_since_us < TROUBLE_AFTER_US)
		return;
	AUTO_FREE char *text = l->all ? xstrdup("no master leads, so nothing can be changed; `dcos-node master members` shows which masters are down")
				      : xasprintf("no connection to a leading master: %s; `dcos-node doctor` on a master tells more",
						  e && e->code != 0 ? e->text : "none is known");
	presence_trouble(l->node, text);
}

static void end_trouble(struct leader_client *l)
{
	l->alone_since_us = 0;
	presence_trouble(l->node, "");
}

/* Drop the connection and try again after the backoff, with up to half of it as jitter. */
static void again(struct leader_client *l, const struct err *e)
{
	if (e && e->code != 0 && !l->complained) {
		LOG(WARN, "no leading master yet", "reason=%s", e->text);
		l->complained = true;
	}
	tell_trouble(l, e);
	disconnect(l);
	l->redirected = false;
	int64_t jitter = (int64_t)rnd_below(loop_rnd(l->node->loop), (uint64_t)l->backoff_us / 2 + 1);
	if (awaits(l, NULL))             /* a deposed leader must not get all key exchanges at once */
		jitter += within_spread(l, &l->facts) / 2 % REDIAL_MAX_US;
	loop_timer_start(l->node->loop, &l->retry, l->backoff_us + jitter, on_retry);
	l->backoff_us = MIN(l->backoff_us * 2, BACKOFF_MAX_US);
}

static void keep_facts(struct leader_client *l, const dcos_Leader *answer)
{
	struct arena *a = &l->arena;
	arena_fini(a);
	arena_init(a, ARENA_MAX_DEFAULT);
	l->facts = *answer;
	l->facts.ip = arena_strdup(a, answer->ip ? answer->ip : "");
	l->facts.hostname = arena_strdup(a, answer->hostname ? answer->hostname : l->facts.ip);
	l->facts.id = arena_strdup(a, answer->id ? answer->id : "");
}

/* Save the masters' addresses, in case those in our flags are dead at the next start. */
static void remember(struct leader_client *l, const dcos_Leader *answer)
{
	struct sock_addr all[KNOWN_MASTERS_MAX];
	struct err e;
	size_t count = 0;
	for (size_t i = 0; i < answer->masters_count && count < KNOWN_MASTERS_MAX; i++) {
		const dcos_MasterAddress *m = &answer->masters[i];
		if (m->ip && m->rpc_port <= UINT16_MAX && sock_addr_parse(&all[count], m->ip, (uint16_t)m->rpc_port, &e) == 0)
			count++;
	}
	known_masters_write(l->node, all, count);
	if (l->standbys)
		standbys_set(l->standbys, all, known_masters_read(l->node, all), &l->target, spread_of(answer));
}

static void go_up(struct leader_client *l, const dcos_Leader *answer)
{
	char where[SOCK_ADDR_TEXT];
	keep_facts(l, answer);
	remember(l, answer);
	sock_addr_text(&l->target, where);
	LOG(INFO, "following the leading master", "at=%s", where);
	l->is_up = true;
	l->term = answer->term;
	l->complained = false;
	l->backoff_us = BACKOFF_MIN_US;
	end_trouble(l);
	if (l->node->view)
		view_subscribe(l->node->view, l->peer, l->all, l->node->name, l->node->role);
	ask(l);
	if (l->ev.up)
		l->ev.up(l->arg, l->peer);
}

static bool is_own(const struct leader_client *l, const struct sock_addr *to)
{
	return l->all && sock_addr_ip4(&l->own) == sock_addr_ip4(to) && sock_addr_port(&l->own) == sock_addr_port(to);
}

static void go_to(struct leader_client *l, const struct sock_addr *to, int64_t wait_us)
{
	disconnect(l);
	l->target = *to;
	l->redirected = true;
	loop_timer_start(l->node->loop, &l->retry, wait_us, on_retry);
}

/* Another master leads: connect there. */
static void follow(struct leader_client *l, const dcos_Leader *answer)
{
	struct err e = { 0 };
	struct sock_addr to;
	if (!answer->ip || !answer->ip[0]) {
		(void)err_set(&e, E_NOTLEADER, "the masters have no leader at this moment");
		again(l, &e);
		return;
	}
	bool was_up = l->is_up;
	if (sock_addr_parse(&to, answer->ip, (uint16_t)answer->rpc_port, &e) != 0 || is_own(l, &to) || (l->redirected && !was_up)) {
		again(l, &e);
		return;
	}
	go_to(l, &to, within_spread(l, answer));
}

static void adopt(struct leader_client *l, const struct sock_addr *at, const dcos_Leader *answer)
{
	disconnect(l);
	loop_timer_stop(&l->retry);
	l->target = *at;
	l->peer = standbys_take(l->standbys, at, &l->handlers, l);
	rpc_peer_probe_often(l->peer);
	go_up(l, answer);
}

/* Our leader may be partitioned and never report the change itself. */
static void on_standby(void *arg, const struct sock_addr *at, const dcos_Leader *answer)
{
	struct leader_client *l = arg;
	struct sock_addr to;
	struct err e;
	bool newer = answer->term > l->term;
	if (answer->self && (newer || (!l->is_up && answer->term == l->term))) {
		adopt(l, at, answer);
	} else if (newer && sock_addr_parse(&to, answer->ip, (uint16_t)answer->rpc_port, &e) == 0) {
		LOG(INFO, "another master leads", "ip=%s term=%llu", answer->ip, (unsigned long long)answer->term);
		l->term = answer->term;
		standbys_probe(l->standbys, &to);
		go_to(l, &to, answer->has_beat_us ? 0 : within_spread(l, answer));     /* older masters give no turns */
	}
}

/* The leader is unchanged, but the set of masters may have changed. */
static void go_on(struct leader_client *l, const dcos_Leader *answer)
{
	remember(l, answer);
	ask(l);
}

static void on_answer(struct rpc_call *c, struct str reply, const struct err *failure)
{
	struct leader_client *l = container_of(c, struct leader_client, ask);
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e = *failure;
	dcos_Leader answer = { 0 };
	if (e.code != 0 || pb_read(&a, dcos_Leader_fields, reply, &answer, &e) != 0)
		again(l, &e);
	else if (!answer.self)
		follow(l, &answer);
	else if (l->is_up)
		go_on(l, &answer);
	else
		go_up(l, &answer);
}

static void ask(struct leader_client *l)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	dcos_LeaderAsk q = { .has_wait = true, .wait = true, .ip = l->is_up ? l->facts.ip : NULL, .has_rpc_port = l->is_up,
			     .rpc_port = l->facts.rpc_port };
	if (pb_write(dcos_LeaderAsk_fields, &q, &out, &e) != 0)
		again(l, &e);
	else
		rpc_call_start(l->peer, &l->ask, dcos_Method_WHO_LEADS, buf_view(&out), l->is_up ? 0 : ASK_TIMEOUT_US, on_answer);
}

/* Time out a dial: a machine that is powered off does not even refuse the connection. */
static void on_late(struct loop_timer *t)
{
	struct leader_client *l = container_of(t, struct leader_client, retry);
	char where[SOCK_ADDR_TEXT];
	struct err e = { 0 };
	sock_addr_text(&l->target, where);
	(void)err_set(&e, E_TIMEOUT, "%s does not answer", where);
	again(l, &e);
}

static void on_open(struct rpc_peer *p)
{
	struct leader_client *l = rpc_peer_arg(p);
	loop_timer_stop(&l->retry);
	char name[128];
	struct err e = { 0 };
	if (!rpc_peer_name(p, name, sizeof(name)) || !cstr_starts(name, "master/")) {
		(void)err_set(&e, E_DENIED, "the peer's certificate is not a master's");
		again(l, &e);
		return;
	}
	rpc_peer_probe_often(p);     /* a master that dropped the connection replies with a reset */
	ask(l);
}

static void on_close(struct rpc_peer *p, const struct err *e)
{
	struct leader_client *l = rpc_peer_arg(p);
	if (l->node->view)
		view_serve_closed(l->node->view, p);
	l->peer = NULL;
	again(l, e);
}

static void on_delta(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct leader_client *l = rpc_peer_arg(p);
	if (!req && l->node->view)
		view_on_delta(l->node->view, p, payload);
}

static void on_view_ask(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct leader_client *l = rpc_peer_arg(p);
	if (!req && l->node->view)
		view_on_ask(l->node->view, p, payload);
}

/* Pick the next known master, from the flags or the saved addresses. */
static int pick_master(struct leader_client *l, struct err *e)
{
	struct sock_addr all[KNOWN_MASTERS_MAX];
	size_t count = known_masters_read(l->node, all);
	for (size_t i = 0; i < count; i++) {
		l->target = all[l->next_master++ % count];
		if (!is_own(l, &l->target))
			return 0;
	}
	if (count == 0 && node_master_addr(l->node, 0, &l->target, e) != 0)
		return e->code;
	return err_set(e, E_USAGE, "no master is known; give one with --masters");
}

static void connect_now(struct leader_client *l)
{
	struct err e = { 0 };
	if (awaits(l, &l->target)) {
		loop_timer_start(l->node->loop, &l->retry, PATIENCE_US / 10, on_retry);
		return;
	}
	int rc = clone_check(l->node->config->state_dir, &e);
	if (rc == 0 && !l->redirected && !awaits(l, NULL))
		rc = pick_master(l, &e);
	if (rc != 0 || is_own(l, &l->target)) {
		again(l, &e);
		return;
	}
	l->peer = rpc_connect(l->node->loop, &l->target, l->node->identity.client, &l->handlers, l);
	loop_timer_start(l->node->loop, &l->retry, DIAL_US, on_late);
}

static struct leader_client *leader_new(struct node *n, const struct rpc_method *methods,
					size_t count, const struct leader_events *ev, void *arg)
{
	struct leader_client *l = xcalloc(1, sizeof(*l));
	assert(count + 2 <= METHODS_MAX);
	arena_init(&l->arena, ARENA_MAX_DEFAULT);
	l->node = n;
	l->arg = arg;
	l->backoff_us = BACKOFF_MIN_US;
	if (ev)
		l->ev = *ev;
	for (size_t i = 0; i < count; i++)
		l->methods[i] = methods[i];
	l->methods[count] = (struct rpc_method){ dcos_Method_VIEW_DELTA, "view-delta", on_delta, "rpc:view-write" };
	l->methods[count + 1] = (struct rpc_method){ dcos_Method_VIEW_ASK, "view-ask", on_view_ask, "rpc:view-write" };
	l->handlers = (struct rpc_handlers){ .methods = l->methods, .count = count + 2, .opened = on_open, .closed = on_close };
	loop_timer_start(n->loop, &l->retry, 0, on_retry);
	return l;
}

static struct rpc_peer *peer_for_renewal(struct renewal *r)
{
	return leader_peer(container_of(r, struct leader_client, renewal));
}

struct leader_client *leader_start(struct node *n, const struct rpc_method *methods, size_t count,
				   const struct leader_events *ev, void *arg)
{
	struct leader_client *l = leader_new(n, methods, count, ev, arg);
	l->standbys = standbys_new(n, on_standby, l);
	renewal_start(&l->renewal, n, peer_for_renewal);
	return l;
}

struct leader_client *leader_start_master(struct node *n, const struct sock_addr *own,
					  const struct leader_events *ev, void *arg)
{
	struct leader_client *l = leader_new(n, NULL, 0, ev, arg);
	l->all = true;
	l->own = *own;
	return l;
}

void leader_stop(struct leader_client *l)
{
	if (!l)
		return;
	end_trouble(l);
	rpc_call_cancel(&l->ask);
	renewal_stop(&l->renewal);
	standbys_free(l->standbys);
	if (l->peer && l->node->view)
		view_serve_closed(l->node->view, l->peer);
	rpc_peer_give_up(l->peer);
	loop_timer_stop(&l->retry);
	arena_fini(&l->arena);
	free(l);
}

const dcos_Leader *leader_facts(const struct leader_client *l)
{
	return l && l->is_up ? &l->facts : NULL;
}

void leader_point(struct leader_client *l, const struct sock_addr *to)
{
	char now[SOCK_ADDR_TEXT], next[SOCK_ADDR_TEXT];
	sock_addr_text(&l->target, now);
	sock_addr_text(to, next);
	if (is_own(l, to) || (l->peer && strcmp(now, next) == 0))
		return;
	disconnect(l);
	l->target = *to;
	l->redirected = true;
	l->backoff_us = BACKOFF_MIN_US;
	loop_timer_start(l->node->loop, &l->retry, 0, on_retry);
}

struct rpc_peer *leader_peer(struct leader_client *l) { return l->is_up ? l->peer : NULL; }

void *leader_arg(struct rpc_peer *p)
{
	struct leader_client *l = rpc_peer_arg(p);
	return l->arg;
}

/* ---- the view follower ---- */

struct view_follower {
	struct node *node;
	struct leader_client *leader;       /* NULL: another process follows, or still joining */
	bool joining;
};

static void follower_joined(struct node *n)
{
	struct view_follower *f = n->follower;
	f->joining = false;
	f->leader = leader_start(n, NULL, 0, NULL, f);
}

/* Only the holder of the lock needs a certificate and a connection. */
static void follower_go(void *arg)
{
	struct view_follower *f = arg;
	if (f->leader || f->joining)
		return;
	f->joining = true;
	identity_start(f->node, follower_joined);
}

void view_follower_start(struct node *n)
{
	struct view_follower *f = xcalloc(1, sizeof(*f));
	f->node = n;
	n->follower = f;
	view_on_lock(n->view, follower_go, f);
	if (view_try_lock(n->view))
		follower_go(f);
}

void view_follower_stop(struct node *n)
{
	struct view_follower *f = n->follower;
	if (!f)
		return;
	n->follower = NULL;
	view_on_lock(n->view, NULL, NULL);
	leader_stop(f->leader);
	free(f);
}
