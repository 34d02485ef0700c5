/* SPDX-License-Identifier: Apache-2.0 */
/*
 *   CONNECT --open, it is a master--> ASK --another leader--> callback, ASK again
 *      ^                                 `-- held there while nothing changes
 *      `------ retry timer (backoff, jitter) <-- any failure, any closed connection
 *
 * Masters of older releases also answer when they have no leader.
 */
#include "roles/node/masters/standby.h"

#include "net/protobuf/pb_util.h"
#include "roles/node/known_masters.h"

#define BACKOFF_MIN_US (100 * MSEC)
#define BACKOFF_MAX_US (10 * SEC)  /* not urgent while the leader is healthy */
#define ASK_AGAIN_US   (20 * MSEC) /* minimum gap between polls, in case a master replies at once */

struct standbys {
	struct node *node; /* borrowed */
	standby_fn *fn;
	void *arg;
	struct list masters; /* struct standby, owned */
	int64_t spread_us;   /* the time over which the cluster's nodes should connect */
};

struct standby {
	struct list link;
	struct standbys *all;
	struct sock_addr at;
	struct rpc_peer *peer; /* owned; NULL between attempts */
	bool open;
	bool leads; /* by its last report: it is the leader under another address */
	struct rpc_call ask;
	struct loop_timer timer; /* retry, or next poll */
	int64_t backoff_us;
	char said_ip[64]; /* the last reported leader; "": none */
	uint32_t said_port;
};

/* ---- one master ---- */

static void dial(struct loop_timer *t);
static void ask(struct loop_timer *t);

static void again(struct standby *s)
{
	struct loop *loop = s->all->node->loop;
	rpc_call_cancel(&s->ask);
	rpc_peer_close(MOVE(s->peer));
	s->open = s->leads = false;
	uint64_t jitter_us =
		rnd_below(loop_rnd(loop), (uint64_t)MAX(s->backoff_us, s->all->spread_us));
	loop_timer_start(loop, &s->timer, s->backoff_us + (int64_t)jitter_us, dial);
	s->backoff_us = MIN(s->backoff_us * 2, BACKOFF_MAX_US);
}

static void on_answer(struct rpc_call *c, struct str reply, const struct err *failure)
{
	struct standby *s = container_of(c, struct standby, ask);
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct sock_addr at = s->at; /* the callback may free s */
	dcos_Leader answer = { 0 };
	if (failure->code != 0 || pb_read(&arena, dcos_Leader_fields, reply, &answer, NULL) != 0) {
		again(s);
		return;
	}
	s->backoff_us = BACKOFF_MIN_US;
	rpc_peer_set_beat(s->peer, answer.beat_us);
	(void)str_put(s->said_ip, sizeof(s->said_ip), str_of(answer.ip ? answer.ip : ""));
	s->said_port = answer.rpc_port;
	s->leads = answer.self;
	loop_timer_start(s->all->node->loop, &s->timer, ASK_AGAIN_US, ask);
	if (s->said_ip[0])
		s->all->fn(s->all->arg, &at, &answer);
}

static void ask(struct loop_timer *t)
{
	struct standby *s = container_of(t, struct standby, timer);
	AUTO_BUF struct buf out = BUF_INIT;
	dcos_LeaderAsk q = { .has_wait = true, .wait = true, .has_standby = true, .standby = true };
	q.has_rpc_port = s->said_ip[0] != '\0';
	q.ip = q.has_rpc_port ? s->said_ip : NULL;
	q.rpc_port = s->said_port;
	if (pb_write(dcos_LeaderAsk_fields, &q, &out, NULL) != 0)
		again(s);
	else
		rpc_call_start(s->peer, &s->ask, dcos_Method_WHO_LEADS, buf_view(&out), 0,
			       on_answer);
}

static void on_open(struct rpc_peer *p)
{
	struct standby *s = rpc_peer_arg(p);
	char name[128];
	s->open = rpc_peer_name(p, name, sizeof(name)) && cstr_starts(name, "master/");
	if (s->open)
		ask(&s->timer);
	else
		again(s);
}

static void on_closed(struct rpc_peer *p, const struct err *e UNUSED)
{
	again(rpc_peer_arg(p));
}

static void dial(struct loop_timer *t)
{
	static const struct rpc_handlers handlers = { .opened = on_open, .closed = on_closed };
	struct standby *s = container_of(t, struct standby, timer);
	struct node *n = s->all->node;
	s->said_ip[0] = '\0';
	s->peer = rpc_connect(n->loop, &s->at, n->identity.client, &handlers, s);
}

static void standby_free(struct standby *s)
{
	rpc_call_cancel(&s->ask);
	rpc_peer_close(s->peer);
	loop_timer_stop(&s->timer);
	list_remove(&s->link);
	free(s);
}

/* ---- all masters ---- */

static struct standby *find(const struct standbys *all, const struct sock_addr *at)
{
	list_each(&all->masters, it) {
		struct standby *s = list_entry(it, struct standby, link);
		if (known_masters_same(&s->at, at))
			return s;
	}
	return NULL;
}

static bool is_among(const struct sock_addr *at, const struct sock_addr *masters, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (known_masters_same(&masters[i], at))
			return true;
	return false;
}

void standbys_set(struct standbys *all, const struct sock_addr *masters, size_t count,
		  const struct sock_addr *leader, int64_t spread_us)
{
	all->spread_us = spread_us;
	list_each_safe(&all->masters, it) {
		struct standby *s = list_entry(it, struct standby, link);
		if (known_masters_same(&s->at, leader) || !is_among(&s->at, masters, count))
			standby_free(s);
	}
	for (size_t i = 0; i < count; i++) {
		if (known_masters_same(&masters[i], leader) || find(all, &masters[i]))
			continue;
		struct standby *s = xmalloc(sizeof(*s));
		*s = (struct standby){ .all = all, .at = masters[i], .backoff_us = BACKOFF_MIN_US };
		list_push(&all->masters, &s->link);
		again(s);
	}
}

void standbys_probe(const struct standbys *all, const struct sock_addr *at)
{
	const struct standby *s = find(all, at);
	if (s && s->open)
		rpc_peer_probe_often(s->peer);
}

bool standbys_reach(const struct standbys *all, const struct sock_addr *at)
{
	list_each(&all->masters, it) {
		const struct standby *s = list_entry(it, struct standby, link);
		if (s->open && !s->leads && (!at || known_masters_same(&s->at, at)))
			return true;
	}
	return false;
}

struct rpc_peer *standbys_take(struct standbys *all, const struct sock_addr *at,
			       const struct rpc_handlers *h, void *arg)
{
	struct standby *s = find(all, at);
	assert(s && s->open);
	struct rpc_peer *p = MOVE(s->peer);
	standby_free(s);
	rpc_peer_hand_over(p, h, arg);
	return p;
}

struct standbys *standbys_new(struct node *n, standby_fn *fn, void *arg)
{
	struct standbys *all = xmalloc(sizeof(*all));
	*all = (struct standbys){ .node = n, .fn = fn, .arg = arg };
	list_init(&all->masters);
	return all;
}

void standbys_free(struct standbys *all)
{
	if (!all)
		return;
	list_each_safe(&all->masters, it)
		standby_free(list_entry(it, struct standby, link));
	free(all);
}
