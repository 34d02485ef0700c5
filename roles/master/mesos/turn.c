/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One turn of the master: events from agents (RPC) and schedulers go into the model, and after the
 * loop's callbacks its acts are executed in order. Also owns agent connections and scheduler
 * sessions.
 */
#include "net/base/log.h"
#include "net/base/time.h"
#include "roles/master/iam/iam.h"
#include "roles/master/mesos/agent_claim.h"
#include "roles/master/mesos/mesos_int.h"
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/frameworks.h"
#include "roles/master/mesos/model/operations.h"
#include "roles/master/mesos/model/tasks.h"
#include "roles/master/secrets/secrets.h"

#define IN_EFFECT_MAX_US (900 * MSEC)      /* longest wait for nodes to confirm a view change */
#define PROPOSE_TIMEOUT_US (20 * SEC)      /* Mesos' registry_store_timeout */
#define OPERATOR_TIMEOUT_US HOUR           /* see timeout_of */
#define SECRET_LAUNCHES_PER_TURN 8         /* a task's certificate takes 5 ms */
#define UPDATES_PER_TURN 250               /* most of an update's cost comes at the turn's end, so it is not timed */
#define OFFERS_WITHIN_US (12 * MSEC)       /* an older turn leaves offers to the next, */
#define OFFERS_EVERY_US (500 * MSEC)       /* unless all turns have been that long */

struct agent_conn {
	struct conn conn;                  /* first */
	struct mesos *ms;
	struct rpc_peer *peer;             /* NULL: closed */
	struct rpc_call ping;
	bool pinging;
	size_t held;                       /* its messages in mesos.held */
	struct buf late;                   /* its status updates that wait, each after its length as a size_t */
	struct list late_link;             /* in mesos.late, while there are some */
	struct list link;
};

struct held_message {
	struct list link;                  /* in mesos.held */
	struct agent_conn *to;
	uint32_t method;
	bool names_secrets;
	size_t len;
	char payload[];
};

struct proposal {
	struct propose p;
	struct mesos *ms;
	struct pending *pending;
	struct list link;
	int64_t since_us;
};

struct await {
	struct view_wait wait;
	struct mesos *ms;
	int number;
	struct list link;
};

/* ---- turns ---- */

static void on_flush(struct loop_defer *d);
static void on_timer(struct loop_timer *t);

struct model *mesos_enter(struct mesos *ms)
{
	assert(ms->model);
	if (ms->turn_us != loop_now_us(ms->loop)) {
		ms->turn_us = loop_now_us(ms->loop);
		ms->turn_updates = 0;
	}
	ms->model->now_us = loop_now_us(ms->loop);
	ms->model->unix_us = loop_unix_us(ms->loop);
	loop_defer(ms->loop, &ms->flush, on_flush);
	return ms->model;
}

static void set_timer(struct mesos *ms)
{
	int64_t due_us = model_due_us(ms->model);
	if (due_us == INT64_MAX)
		loop_timer_stop(&ms->timer);
	else
		loop_timer_start_lazy(ms->loop, &ms->timer, MAX(due_us - loop_now_us(ms->loop), (int64_t)0), on_timer);
}

static void on_timer(struct loop_timer *t) { (void)mesos_enter(container_of(t, struct mesos, timer)); }

/* ---- messages to agents: launches with secrets go a few in each turn, and no later message passes them ---- */

static void held_free(struct held_message *h)
{
	h->to->held--;
	list_remove(&h->link);
	free(h);
}

static void on_held(struct loop_timer *t)
{
	struct mesos *ms = container_of(t, struct mesos, held_timer);
	for (int launches = 0; !list_empty(&ms->held) && launches < SECRET_LAUNCHES_PER_TURN; ) {
		struct held_message *h = list_entry(ms->held.next, struct held_message, link);
		if (h->names_secrets)
			secret_store_launch(ms->master->secret_store, h->to->peer, str_n(h->payload, h->len));
		else
			rpc_send(h->to->peer, h->method, str_n(h->payload, h->len));
		launches += h->names_secrets;
		held_free(h);
	}
	if (!list_empty(&ms->held))
		loop_timer_start(ms->loop, t, 1, on_held);       /* in the next turn */
}

static void do_send(struct mesos *ms, struct agent_conn *ac, const struct act *act)
{
	if (!act->names_secrets && ac->held == 0) {
		rpc_send(ac->peer, (uint32_t)act->number, act->payload);
		return;
	}
	struct held_message *h = xmalloc(sizeof(*h) + act->payload.len);
	*h = (struct held_message){ .to = ac, .method = (uint32_t)act->number, .names_secrets = act->names_secrets, .len = act->payload.len };
	if (h->len > 0)
		memcpy(h->payload, act->payload.p, h->len);
	if (list_empty(&ms->held))
		loop_timer_start(ms->loop, &ms->held_timer, 0, on_held);
	list_push(&ms->held, &h->link);
	ac->held++;
}

/* They are lost like those in the socket of a broken connection. */
static void held_drop(struct mesos *ms, const struct agent_conn *ac)
{
	list_each_safe(&ms->held, it) {
		struct held_message *h = list_entry(it, struct held_message, link);
		if (ac->held == 0)
			return;
		if (h->to == ac)
			held_free(h);
	}
}

/* ---- status updates: a few hundred in each turn, and no later message of their agent passes them ---- */

static void late_drop(struct agent_conn *ac)
{
	list_remove(&ac->late_link);
	buf_fini(&ac->late);
}

static void take_update(struct agent_conn *ac, struct str payload)
{
	if (!ac->ms->model || !ac->conn.agent)
		return;
	tasks_update(mesos_enter(ac->ms), ac->conn.agent, payload);
	ac->ms->turn_updates++;
}

static void late_take(struct agent_conn *ac)
{
	for (struct str rest = buf_view(&ac->late); rest.len > 0; ) {
		size_t len;
		memcpy(&len, rest.p, sizeof(len));
		take_update(ac, str_n(rest.p + sizeof(len), len));
		rest = str_from(rest, sizeof(len) + len);
	}
	late_drop(ac);
}

static bool takes_updates(struct mesos *ms)
{
	return ms->turn_us != loop_now_us(ms->loop) || ms->turn_updates < UPDATES_PER_TURN;
}

static void on_late(struct loop_timer *t)
{
	struct mesos *ms = container_of(t, struct mesos, late_timer);
	while (!list_empty(&ms->late) && takes_updates(ms))
		late_take(list_entry(ms->late.next, struct agent_conn, late_link));
	if (!list_empty(&ms->late))
		loop_timer_start(ms->loop, t, 1, on_late);       /* in the next turn */
}

static void late_add(struct agent_conn *ac, struct str payload)
{
	struct mesos *ms = ac->ms;
	if (list_empty(&ms->late))
		loop_timer_start(ms->loop, &ms->late_timer, 1, on_late);
	if (!list_linked(&ac->late_link))
		list_push(&ms->late, &ac->late_link);
	buf_append(&ac->late, &payload.len, sizeof(payload.len));
	buf_str(&ac->late, payload);
	if (ac->late.len > LIMIT_STREAM_HIGH_BYTES)
		late_take(ac);
}

/* ---- executing acts ---- */

static void on_proposed(struct propose *p, struct str reply, const struct err *e)
{
	struct proposal *pr = container_of(p, struct proposal, p);
	(void)mesos_enter(pr->ms);
	timing_add(&pr->ms->store, loop_now_us(pr->ms->loop) - pr->since_us);
	list_remove(&pr->link);
	model_proposed(pr->pending, reply, e);
	free(pr);
}

/*
 * A command that times out may still be stored. Agents and schedulers repeat their requests, but an
 * operator's change would be missing from the model until the next leader loads it. So it waits for
 * a slow disk; it ends early if this master stops leading.
 */
static int64_t timeout_of(int op)
{
	bool of_operator = op == rec_Op_OP_AGENT_LIFE || op == rec_Op_OP_MAINTENANCE ||
			   op == rec_Op_OP_QUOTAS || op == rec_Op_OP_WEIGHTS;
	return of_operator ? OPERATOR_TIMEOUT_US : PROPOSE_TIMEOUT_US;
}

static void do_propose(struct mesos *ms, const struct act *act)
{
	if (!act->pending) {
		store_propose_forget(ms->master->store, (uint32_t)act->number, act->payload);
		return;
	}
	struct proposal *pr = xcalloc(1, sizeof(*pr));
	pr->ms = ms;
	pr->pending = act->pending;
	pr->since_us = loop_now_us(ms->loop);
	list_push(&ms->proposals, &pr->link);
	store_propose(ms->master->store, (uint32_t)act->number, act->payload,
		      timeout_of(act->number), &pr->p, on_proposed);
}

static void do_event(struct sched *s, struct str payload)
{
	struct arena arena = ARENA_INIT;
	mesos_v1_scheduler_Event ev;
	struct err e = { 0 };
	if (s->ended)
		return;
	if (s->sink.encoded) {
		s->sink.encoded(s->sink.arg, payload);
		return;
	}
	int rc = pb_read(&arena, mesos_v1_scheduler_Event_fields, payload, &ev, &e);
	assert(rc == 0);
	s->sink.event(s->sink.arg, &ev);
	arena_fini(&arena);
}

static void await_free(struct await *a)
{
	view_wait_cancel(&a->wait);
	list_remove(&a->link);
	free(a);
}

static void on_in_effect(struct view_wait *w)
{
	struct await *a = container_of(w, struct await, wait);
	tasks_in_effect(mesos_enter(a->ms), a->number);
	await_free(a);
}

static void do_await(struct mesos *ms, int number)
{
	struct await *a = xcalloc(1, sizeof(*a));
	a->ms = ms;
	a->number = number;
	list_push(&ms->awaits, &a->link);
	view_wait_start(ms->master->node.view, &a->wait, IN_EFFECT_MAX_US, on_in_effect);
}

static void do_visible(struct sched *s, struct str task_id)
{
	AUTO_FREE char *id = str_dup(task_id);
	if (!s->ended && s->sink.visible)
		s->sink.visible(s->sink.arg, id);
}

static void sched_end(struct mesos *ms, struct sched *s)
{
	s->ended = true;
	list_remove(&s->link);
	list_push(&ms->dead_scheds, &s->link);
	loop_defer(ms->loop, &ms->flush, on_flush);
}

static void do_close(struct mesos *ms, struct sched *s, struct str reason)
{
	AUTO_FREE char *text = str_dup(reason);
	if (s->ended)
		return;
	sched_end(ms, s);
	s->sink.closed(s->sink.arg, text);
}

static void on_pong(struct rpc_call *c, struct str reply, const struct err *e)
{
	struct agent_conn *ac = container_of(c, struct agent_conn, ping);
	(void)reply;
	ac->pinging = false;
	if (ac->ms->model && ac->conn.agent)
		agents_pong(mesos_enter(ac->ms), ac->conn.agent, e->code == 0);
}

struct rpc_peer *turn_peer(const struct conn *c) { return container_of(c, struct agent_conn, conn)->peer; }

int mesos_agent_peer(struct mesos *ms, const char *ip, struct rpc_peer **out, struct err *e)
{
	bool known = false;
	if (!ms->model)
		return err_set(e, E_NOTLEADER, "no master leads at the moment");
	list_each(&ms->model->agent_list, it) {
		const struct agent *a = list_entry(it, struct agent, link);
		if (!cstr_eq(a->ip, ip))
			continue;
		known = true;
		*out = a->conn ? container_of(a->conn, struct agent_conn, conn)->peer : NULL;
		if (*out)
			return 0;
	}
	return known ? err_set(e, E_BUSY, "the agent at %s is not connected", ip)
		     : err_set(e, E_DENIED, "%s is not the address of an agent", ip);
}

static void do_ping(struct mesos *ms, struct agent_conn *ac)
{
	if (!ac->peer || ac->pinging)
		return;
	ac->pinging = true;
	rpc_call_start(ac->peer, &ac->ping, dcos_Method_AGENT_PING, STR(""), ms->master->config.agent_ping_timeout_us, on_pong);
}

static void conn_end(struct mesos *ms, struct agent_conn *ac)
{
	if (ac->pinging)
		rpc_call_cancel(&ac->ping);
	ac->pinging = false;
	held_drop(ms, ac);
	late_drop(ac);
	rpc_peer_set_user(ac->peer, NULL);
	ac->peer = NULL;
	list_remove(&ac->link);
	list_push(&ms->dead_conns, &ac->link);
	loop_defer(ms->loop, &ms->flush, on_flush);
}

static void do_drop(struct mesos *ms, struct agent_conn *ac)
{
	struct rpc_peer *peer = ac->peer;
	if (!peer)
		return;
	conn_end(ms, ac);
	view_serve_closed(ms->master->node.view, peer);
	rpc_peer_close(peer);
}

static void do_fail(void *req, int code, struct str text)
{
	struct err e = { .code = code };
	(void)str_put(e.text, sizeof(e.text), text);
	rpc_fail(req, &e);
}

static void carry_out(struct mesos *ms, const struct act *act)
{
	struct view *view = ms->master->node.view;
	struct agent_conn *ac = act->to;
	switch (act->kind) {
	case ACT_EVENT:
		do_event(act->to, act->payload);
		return;
	case ACT_CLOSE:
		do_close(ms, act->to, act->payload);
		return;
	case ACT_SEND:
		if (ac->peer)
			do_send(ms, ac, act);
		return;
	case ACT_PING:
		do_ping(ms, ac);
		return;
	case ACT_ASK:
		machine_ask(ms, ac ? ac->peer : NULL, act->key);
		return;
	case ACT_DROP:
		do_drop(ms, ac);
		return;
	case ACT_REPLY:
		rpc_reply(act->to, act->payload);
		return;
	case ACT_FAIL:
		do_fail(act->to, act->number, act->payload);
		return;
	case ACT_PROPOSE:
		do_propose(ms, act);
		return;
	case ACT_VIEW_PUT:
		view_put(view, act->number, act->key, act->payload);
		return;
	case ACT_VIEW_DEL:
		view_del(view, act->number, act->key);
		return;
	case ACT_VIEW_KEEP:
		view_keep(view, act->number, act->key);
		return;
	case ACT_VIEW_SWEEP:
		view_sweep(view, act->number);
		return;
	case ACT_VIEW_AWAIT:
		do_await(ms, act->number);
		return;
	case ACT_VISIBLE:
		do_visible(act->to, act->payload);
		return;
	case ACT_DRAIN:
		if (ms->drain_changed)
			ms->drain_changed(ms->drain_arg);
		return;
	case ACT_OPERATOR:
		operator_stream_event(ms, act->payload);
		return;
	}
}

static void free_dead(struct mesos *ms)
{
	for (struct list *it; (it = list_pop(&ms->dead_scheds)); )
		frameworks_session_free(list_entry(it, struct sched, link));
	for (struct list *it; (it = list_pop(&ms->dead_conns)); )
		free(list_entry(it, struct agent_conn, link));
}

/* Marathon answers offers within the turn, and its launches lead to further offers. */
static bool puts_offers_off(struct mesos *ms, int64_t now_us)
{
	if (!ms->model->puts_offers_off)
		ms->offers_due_us = now_us + OFFERS_EVERY_US;
	return ms->model->holdings_wait || (now_us - loop_now_us(ms->loop) > OFFERS_WITHIN_US && now_us < ms->offers_due_us);
}

static void on_flush(struct loop_defer *d)
{
	struct mesos *ms = container_of(d, struct mesos, flush);
	struct model *m = ms->model;
	if (!m) {
		free_dead(ms);
		return;
	}
	m->now_us = loop_now_us(ms->loop);
	m->unix_us = loop_unix_us(ms->loop);
	model_tick(m);
	double runs = m->metrics.allocation_runs;
	int64_t begin_us = time_now_us();    /* the loop's clock does not advance within a turn */
	m->puts_offers_off = puts_offers_off(ms, begin_us);
	model_flush(m);
	if (m->metrics.allocation_runs > runs) {
		timing_add(&ms->allocation, time_now_us() - begin_us);
		timing_add(&ms->latency, begin_us - m->now_us);
	}
	struct outbox out = m->out;
	m->out = ms->spare;
	ms->spare = (struct outbox)OUTBOX_INIT;
	for (size_t i = 0; i < out.count; i++)
		carry_out(ms, &out.v[i]);
	outbox_reset(&out);
	outbox_fini(&ms->spare);
	ms->spare = out;
	if (m->out.count == 0)
		free_dead(ms);       /* else queued acts may still refer to them */
	set_timer(ms);
}

void mesos_settle(struct mesos *ms)
{
	struct err e = { 0 };
	on_flush(&ms->flush);
	if (view_flush(ms->master->node.view, &e) != 0)
		LOG(WARN, "the view cannot be written yet", "error=\"%s\"", e.text);
}

/* ---- agents ---- */

struct mesos *mesos_of_peer(struct rpc_peer *p) { return ((struct master *)rpc_peer_arg(p))->mesos; }

static bool is_master(struct rpc_peer *p)
{
	char name[128];
	return rpc_peer_name(p, name, sizeof(name)) && cstr_starts(name, "master/");
}

static struct agent_conn *conn_of(struct rpc_peer *p)
{
	struct agent_conn *ac = rpc_peer_user(p);
	if (ac)
		return ac;
	ac = xcalloc(1, sizeof(*ac));
	ac->ms = mesos_of_peer(p);
	ac->peer = p;
	ac->late = (struct buf)BUF_INIT;
	/* An agent in a master's state directory has the master's key, which must outlast the agent. */
	if (is_master(p))
		(void)str_put(ac->conn.key, sizeof(ac->conn.key), STR("master"));
	else
		(void)rpc_peer_fingerprint(p, ac->conn.key);
	list_push(&ac->ms->conns, &ac->link);
	rpc_peer_set_user(p, ac);
	rpc_peer_probe_often(p);
	return ac;
}

static void on_register(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct mesos *ms = mesos_of_peer(p);
	struct err e = { .code = E_NOTLEADER, .text = "this master does not lead" };
	if (!req)
		return;
	if (!ms->model) {
		rpc_fail(req, &e);
		return;
	}
	late_take(conn_of(p));
	struct conn *conn = &conn_of(p)->conn;
	conn->own_id_only = access_is_closed(mesos_door(ms)) && !is_master(p);
	if (conn->own_id_only && agent_claim_check(&ms->master->node, p, payload, &e) != 0)
		rpc_fail(req, &e);
	else
		agents_register(mesos_enter(ms), conn, req, payload);
}

/*
 * Returns the agent registered on p. If NULL, drop the message: the agent resends after
 * registering.
 */
static struct agent *agent_of(struct rpc_peer *p)
{
	struct agent_conn *ac = rpc_peer_user(p);
	struct mesos *ms = mesos_of_peer(p);
	if (!ms->model)
		return NULL;
	if (!ac || !ac->conn.agent)
		ms->model->metrics.dropped_messages++;
	if (ac)
		late_take(ac);
	return ac ? ac->conn.agent : NULL;
}

const char *mesos_agent_id(struct rpc_peer *p)
{
	const struct agent *a = agent_of(p);
	return a ? a->id : NULL;
}

static void on_task_update(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct agent_conn *ac = rpc_peer_user(p);
	(void)req;
	if (ac && ac->conn.agent && (!list_empty(&ac->ms->late) || !takes_updates(ac->ms)))
		late_add(ac, payload);
	else if (agent_of(p))
		take_update(ac, payload);
}

static void on_resources(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct agent *a = agent_of(p);
	(void)req;
	if (a)
		agents_resources(mesos_enter(mesos_of_peer(p)), a, payload);
}

static void on_operation(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct agent *a = agent_of(p);
	(void)req;
	if (a)
		operations_update(mesos_enter(mesos_of_peer(p)), a, payload);
}

static void on_agent_leave(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct agent *a = agent_of(p);
	if (req)
		rpc_reply(req, STR(""));
	if (a)
		agents_leave(mesos_enter(mesos_of_peer(p)), a, payload);
}

static void on_executor_exited(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct agent *a = agent_of(p);
	(void)req;
	if (a)
		tasks_executor_exited(mesos_enter(mesos_of_peer(p)), a, payload);
}

static void on_task_open(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct agent *a = agent_of(p);
	(void)req;
	if (a)
		tasks_open(mesos_enter(mesos_of_peer(p)), a, payload);
}

static void on_framework_message(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct agent *a = agent_of(p);
	(void)req;
	if (a)
		frameworks_message(mesos_enter(mesos_of_peer(p)), a, payload);
}

const struct rpc_method mesos_rpc_methods[] = {
	{ dcos_Method_AGENT_REGISTER,    "agent-register",    on_register,          "rpc:report" },
	{ dcos_Method_TASK_UPDATE,       "task-update",       on_task_update,       "rpc:report" },
	{ dcos_Method_AGENT_RESOURCES,   "agent-resources",   on_resources,         "rpc:report" },
	{ dcos_Method_FRAMEWORK_MESSAGE, "framework-message", on_framework_message, "rpc:report" },
	{ dcos_Method_TASK_OPEN,         "task-open",         on_task_open,         "rpc:report" },
	{ dcos_Method_OPERATION_UPDATE,  "operation-update",  on_operation,         "rpc:report" },
	{ dcos_Method_EXECUTOR_EXITED,   "executor-exited",   on_executor_exited,   "rpc:report" },
	{ dcos_Method_AGENT_LEAVE,       "agent-leave",       on_agent_leave,       "rpc:report" },
};
const size_t mesos_rpc_method_count = ARRAY_LEN(mesos_rpc_methods);

void mesos_agent_gone(struct mesos *ms, struct rpc_peer *p)
{
	struct agent_conn *ac = rpc_peer_user(p);
	if (!ac)
		return;
	late_take(ac);
	conn_end(ms, ac);
	if (ms->model)
		agents_gone(mesos_enter(ms), &ac->conn);
}

/* ---- schedulers ---- */

struct sched *mesos_subscribe_call(struct mesos *ms, const mesos_v1_scheduler_Call_Subscribe *call, struct sched_sink sink, struct err *e)
{
	if (!ms->model) {
		err_set(e, E_NOTLEADER, "this master does not lead");
		return NULL;
	}
	struct sched *s = frameworks_subscribe(mesos_enter(ms), call, sink, e);
	if (!s)
		return NULL;
	s->owner = ms;
	list_push(&ms->scheds, &s->link);
	return s;
}

struct sched *mesos_subscribe(struct mesos *ms, const mesos_v1_FrameworkInfo *info, bool force, struct sched_sink sink, struct err *e)
{
	const char *id = info->id && info->id->value ? info->id->value : "";
	const struct framework *f = ms->model ? frameworks_find(ms->model, id) : NULL;
	if (f && f->session && !force) {
		err_set(e, E_INVALID, "Framework failed over");
		return NULL;
	}
	mesos_v1_scheduler_Call_Subscribe call = { .framework_info = (mesos_v1_FrameworkInfo *)info };
	return mesos_subscribe_call(ms, &call, sink, e);
}

void mesos_disconnect(struct sched *s)
{
	struct mesos *ms = s->owner;
	if (s->ended)
		return;
	sched_end(ms, s);
	frameworks_disconnect(mesos_enter(ms), s);
}

const char *sched_framework_id(const struct sched *s) { return s->framework_id; }

int mesos_call_as(struct mesos *ms, struct sched *s, const struct subject *who,
		  const mesos_v1_scheduler_Call *call, struct err *e)
{
	if (!ms->model || s->ended)
		return err_set(e, E_NOTLEADER, "the session has ended");
	s->caller = who;
	int rc = frameworks_call(mesos_enter(ms), s, call, e);
	s->caller = NULL;
	return rc;
}

/* For calls from a driver, or from a framework in this process. */
int mesos_call(struct mesos *ms, struct sched *s, const mesos_v1_scheduler_Call *call, struct err *e)
{
	struct subject who = {
		.door = iam_door(ms->master->iam, IAM_MESOS),
		.principal = !s->ended && s->framework ? s->framework->info->principal : NULL,
		.kind = s->sink.pid ? SUBJECT_CREDENTIALS : SUBJECT_BUILTIN,
	};
	return mesos_call_as(ms, s, &who, call, e);
}

/* ---- losing leadership ---- */

void turn_stop(struct mesos *ms)
{
	for (struct list *it; (it = list_pop(&ms->proposals)); ) {
		struct proposal *pr = list_entry(it, struct proposal, link);
		propose_cancel(&pr->p);
		free(pr);
	}
	list_each_safe(&ms->awaits, it)
		await_free(list_entry(it, struct await, link));
	while (!list_empty(&ms->scheds))
		do_close(ms, list_entry(ms->scheds.next, struct sched, link), STR("this master no longer leads"));
	list_each_safe(&ms->conns, it)
		do_drop(ms, list_entry(it, struct agent_conn, link));
	model_stop(ms->model);
	for (size_t i = 0; i < ms->model->out.count; i++)     /* answer requests that still wait */
		if (ms->model->out.v[i].kind == ACT_REPLY || ms->model->out.v[i].kind == ACT_FAIL)
			do_fail(ms->model->out.v[i].to, E_NOTLEADER, STR("this master no longer leads"));
	model_fini(ms->model);
	outbox_fini(&ms->spare);
	free(MOVE(ms->model));
	loop_timer_stop(&ms->timer);
	loop_defer_cancel(&ms->flush);
	free_dead(ms);
}

void turn_free(struct mesos *ms)
{
	list_each_safe(&ms->held, it)
		held_free(list_entry(it, struct held_message, link));
	loop_timer_stop(&ms->held_timer);
	loop_timer_stop(&ms->late_timer);
	list_each_safe(&ms->conns, it) {
		late_drop(list_entry(it, struct agent_conn, link));
		free(list_entry(it, struct agent_conn, link));
	}
	loop_defer_cancel(&ms->flush);
	free_dead(ms);
}
