/* SPDX-License-Identifier: Apache-2.0 */
/* Time and connections of a simulated Mesos cluster, and what the I/O half does for the model: commit, send, ping, lead. */
#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/frameworks.h"
#include "roles/master/mesos/model/history.h"
#include "roles/master/mesos/model/operations.h"
#include "roles/master/mesos/model/quota.h"
#include "roles/master/mesos/model/registry.h"
#include "roles/master/mesos/model/tasks.h"
#include "store/state.h"
#include "store/view_int.h"
#include "tests/sim/mesos.h"

#define STORY_TAIL (24 * KIB)            /* of a failing seed; SIM_VERBOSE says all */
#define MARK_BYTES 8                     /* before each value of the view */

/* A command on its way into the log. */
struct proposal {
	struct list link;
	uint64_t number;
	int op;
	struct buf payload;
	struct pending *pending;
};

/* A change of the view on its way to the followers. */
struct shown {
	struct list link;
	int64_t at_us;
	int table;
	struct buf key, value;           /* value empty: removed */
};

/* A registration that waits for its answer. */
struct request { struct line *line; uint64_t call; };

/* ---- the story ---- */

void cluster_say(struct cluster *c, const char *fmt, ...)
{
	size_t from = c->story.len;
	va_list args;
	AUTO_FREE char *text = NULL;
	va_start(args, fmt);
	int rc = vasprintf(&text, fmt, args);
	va_end(args);
	if (rc < 0)
		return;
	buf_printf(&c->story, "[%lld.%03lld] %s\n", (long long)(c->now_us / SEC), (long long)(c->now_us % SEC / MSEC), text);
	if (getenv("SIM_VERBOSE"))
		fprintf(stderr, "%.*s", (int)(c->story.len - from), (const char *)c->story.data + from);
}

void cluster_fail(struct cluster *c, const char *fmt, ...)
{
	size_t from = c->story.len > STORY_TAIL ? c->story.len - STORY_TAIL : 0;
	va_list args;
	printf("seed %llu:\n%s%.*s[%lld.%03lld] ", (unsigned long long)c->seed, from ? "…" : "", (int)(c->story.len - from),
	       (const char *)c->story.data + from, (long long)(c->now_us / SEC), (long long)(c->now_us % SEC / MSEC));
	va_start(args, fmt);
	vprintf(fmt, args);
	va_end(args);
	printf("\nreplay: make sim SIM=mesos SEEDS=%llu-%llu V=1\n", (unsigned long long)c->seed, (unsigned long long)c->seed);
	fflush(stdout);
	_exit(1);
}

/* ---- time ---- */

static bool before(const struct happening *x, const struct happening *y)
{
	return x->at_us != y->at_us ? x->at_us < y->at_us : x->number < y->number;
}

static void heap_push(struct cluster *c, struct happening *h)
{
	size_t at = c->heap_count++;
	if (c->heap_count > c->heap_cap) {
		c->heap_cap = MAX(2 * c->heap_cap, (size_t)256);
		c->heap = xrealloc(c->heap, c->heap_cap * sizeof(struct happening *));
	}
	for (; at > 0 && before(h, c->heap[(at - 1) / 2]); at = (at - 1) / 2)
		c->heap[at] = c->heap[(at - 1) / 2];
	c->heap[at] = h;
}

static struct happening *heap_pop(struct cluster *c)
{
	struct happening *first = c->heap[0], *last = c->heap[--c->heap_count];
	size_t at = 0;
	for (size_t next; (next = 2 * at + 1) < c->heap_count; at = next) {
		next += next + 1 < c->heap_count && before(c->heap[next + 1], c->heap[next]);
		if (!before(c->heap[next], last))
			break;
		c->heap[at] = c->heap[next];
	}
	c->heap[at] = last;
	return first;
}

struct happening *cluster_after(struct cluster *c, int64_t us, void (*fn)(struct cluster *c, struct happening *h), void *to)
{
	struct happening *h = xcalloc(1, sizeof(*h));
	*h = (struct happening){ .at_us = c->now_us + us, .number = ++c->happened, .fn = fn, .to = to, .bytes = BUF_INIT };
	heap_push(c, h);
	return h;
}

static int64_t next_us(const struct cluster *c)
{
	int64_t model_us = c->m ? MAX(model_due_us(c->m), c->now_us) : INT64_MAX;
	return MIN(model_us, c->heap_count > 0 ? c->heap[0]->at_us : INT64_MAX);
}

void cluster_run(struct cluster *c, int64_t us)
{
	int64_t end_us = c->now_us + us;
	for (int64_t at_us; (at_us = next_us(c)) <= end_us; c->figures.events++) {
		c->now_us = at_us;
		if (c->heap_count == 0 || c->heap[0]->at_us > at_us) {
			cluster_turn(c);
			continue;
		}
		struct happening *h = heap_pop(c);
		h->fn(c, h);
		buf_fini(&h->bytes);
		free(h);
	}
	c->now_us = end_us;
}

struct model *cluster_enter(struct cluster *c)
{
	c->m->now_us = c->now_us;
	c->m->unix_us = c->now_us + 1700000000LL * SEC;
	return c->m;
}

/* ---- the registry ---- */

static int apply(struct cluster *c, const struct proposal *p, struct buf *reply, struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	AUTO_TXN struct kv_txn *txn = NULL;
	struct op_ctx ctx = { .index = 1, .unix_us = c->now_us, .arena = &arena };
	size_t at = 0;
	while (at < registry_op_count && registry_ops[at].number != (uint32_t)p->op)
		at++;
	CLUSTER_MUST(c, at < registry_op_count);
	int rc = kv_begin(c->state, true, &txn, e);
	if (rc == 0)
		rc = registry_ops[at].apply(txn, buf_view(&p->payload), &ctx, reply, e);
	return rc == 0 ? kv_commit(MOVE(txn), e) : rc;
}

static void proposal_free(struct proposal *p)
{
	list_remove(&p->link);
	buf_fini(&p->payload);
	free(p);
}

static void on_commit(struct cluster *c, struct happening *h)
{
	AUTO_BUF struct buf reply = BUF_INIT;
	struct err e = { 0 };
	struct proposal *p = list_empty(&c->proposals) ? NULL : list_entry(c->proposals.next, struct proposal, link);
	if (!p || p->number != (uint64_t)h->n)
		return;                          /* its leader has died */
	bool late = !c->calm && below(c, 400) == 0;      /* then nobody knows whether it was done */
	if ((!late || below(c, 2)) && apply(c, p, &reply, &e) != 0)
		cluster_fail(c, "command %d is refused: %s", p->op, e.text);
	e = (struct err){ 0 };                   /* what it looked for in vain */
	if (late) {
		cluster_say(c, "command %d is not answered", p->op);
		(void)err_set(&e, E_TIMEOUT, "too slow");
	}
	struct pending *pending = p->pending;
	proposal_free(p);
	if (pending) {
		(void)cluster_enter(c);
		model_proposed(pending, buf_view(&reply), &e);
		cluster_turn(c);
	}
}

static void propose(struct cluster *c, const struct act *act)
{
	struct proposal *p = xcalloc(1, sizeof(*p));
	*p = (struct proposal){ .number = ++c->happened, .op = act->number, .payload = BUF_INIT, .pending = act->pending };
	buf_str(&p->payload, act->payload);
	list_push(&c->proposals, &p->link);
	c->committed_us = MAX(c->committed_us, c->now_us + (int64_t)below(c, below(c, 20) ? 20 * MSEC : 2 * SEC));
	cluster_after(c, c->committed_us - c->now_us, on_commit, NULL)->n = (int64_t)p->number;
}

/* ---- the view ---- */

static void show(struct cluster *c, const struct act *act)
{
	if (act->number != dcos_ViewTable_VIEW_TASK && act->number != dcos_ViewTable_VIEW_NAME)
		return;                          /* nobody reads others after a change of leaders */
	struct shown *s = xcalloc(1, sizeof(*s));
	*s = (struct shown){ .at_us = c->now_us, .table = act->number, .key = BUF_INIT, .value = BUF_INIT };
	buf_str(&s->key, act->key);
	if (act->kind == ACT_VIEW_PUT) {
		(void)buf_append(&s->value, "\0\0\0\0\0\0\0", MARK_BYTES);
		buf_str(&s->value, act->payload);
	}
	list_push(&c->shown, &s->link);
}

/* What the next leader has of it: not the last moments. */
static void settle_view(struct cluster *c, int64_t until_us)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	int rc = kv_begin(c->view, true, &txn, &e);
	list_each_safe(&c->shown, it) {
		struct shown *s = list_entry(it, struct shown, link);
		if (s->at_us <= until_us && rc == 0)
			rc = s->value.len > 0 ? kv_put(txn, view_tables[s->table], buf_view(&s->key), buf_view(&s->value), &e) :
						kv_del(txn, view_tables[s->table], buf_view(&s->key), &e);
		list_remove(&s->link);
		buf_fini(&s->key);
		buf_fini(&s->value);
		free(s);
	}
	if (rc != 0 || kv_commit(MOVE(txn), &e) != 0)
		cluster_fail(c, "view: %s", e.text);
}

static void on_in_effect(struct cluster *c, struct happening *h)
{
	if (!c->m || (uintptr_t)h->to != c->reign)
		return;
	tasks_in_effect(cluster_enter(c), (int)h->n);
	cluster_turn(c);
}

/* ---- lines ---- */

static int64_t latency_us(struct cluster *c) { return 100 + (int64_t)below(c, below(c, 50) ? c->latency_us : 300 * MSEC); }

static int64_t in_order_us(struct cluster *c, int64_t *last_us)
{
	*last_us = MAX(*last_us, c->now_us + latency_us(c));
	return *last_us - c->now_us;
}

/* Arrives when the network is whole again. */
static bool held_up(struct cluster *c, struct machine *a, struct happening *h)
{
	if (a->cut_until_us <= c->now_us)
		return false;
	struct happening *again = cluster_after(c, a->cut_until_us - c->now_us, h->fn, h->to);
	again->n = h->n;
	again->bytes = h->bytes;
	h->bytes = (struct buf)BUF_INIT;
	return true;
}

static bool at_master(const struct cluster *c, const struct line *l) { return c->m && l->reign == c->reign && l->master_open; }

static void on_line_ended_by_master(struct cluster *c, struct happening *h)
{
	struct line *l = h->to;
	if (!l->machine_open || held_up(c, l->machine, h))
		return;
	l->machine_open = false;
	l->machine->line = NULL;
	machine_line_ended(l->machine);
}

static void line_drop(struct cluster *c, struct line *l)
{
	if (!l->master_open)
		return;
	l->master_open = false;
	(void)cluster_after(c, in_order_us(c, &l->arrives_us[1]), on_line_ended_by_master, l);
}

static void on_line_ended_by_machine(struct cluster *c, struct happening *h)
{
	struct line *l = h->to;
	if (!at_master(c, l) || held_up(c, l->machine, h))
		return;
	l->master_open = false;
	agents_gone(cluster_enter(c), &l->conn);
	cluster_turn(c);
}

void line_open(struct machine *a)
{
	struct cluster *c = a->cluster;
	if (!c->m || a->cut_until_us > c->now_us)
		return;
	a->line = xcalloc(1, sizeof(*a->line));
	*a->line = (struct line){ .machine = a, .reign = c->reign, .master_open = true, .machine_open = true };
}

void line_close(struct machine *a)
{
	struct line *l = MOVE(a->line);
	if (!l)
		return;
	l->machine_open = false;
	(void)cluster_after(a->cluster, in_order_us(a->cluster, &l->arrives_us[0]), on_line_ended_by_machine, l);
}

static void on_message_to_master(struct cluster *c, struct happening *h)
{
	struct line *l = h->to;
	struct str payload = buf_view(&h->bytes);
	struct agent *a = l->conn.agent;
	if (!at_master(c, l) || held_up(c, l->machine, h))
		return;
	if (h->n == dcos_Method_AGENT_REGISTER) {
		struct request *r = xcalloc(1, sizeof(*r));
		*r = (struct request){ l, l->machine->calls };
		agents_register(cluster_enter(c), &l->conn, r, payload);
	} else if (h->n == dcos_Method_AGENT_PING) {
		l->ping = 0;
		if (a)
			agents_pong(cluster_enter(c), a, true);
	} else if (a && h->n == dcos_Method_TASK_UPDATE) {
		tasks_update(cluster_enter(c), a, payload);
	} else if (a && h->n == dcos_Method_OPERATION_UPDATE) {
		operations_update(cluster_enter(c), a, payload);
	}
	cluster_turn(c);
}

void line_to_master(struct line *l, dcos_Method method, const pb_msgdesc_t *fields, const void *msg)
{
	struct cluster *c = l->machine->cluster;
	struct err e = { 0 };
	struct happening *h = cluster_after(c, in_order_us(c, &l->arrives_us[0]), on_message_to_master, l);
	h->n = method;
	if (fields && pb_write(fields, msg, &h->bytes, &e) != 0)
		cluster_fail(c, "message %d: %s", (int)method, e.text);
}

static void on_message_to_machine(struct cluster *c, struct happening *h)
{
	struct line *l = h->to;
	if (l->machine_open && !held_up(c, l->machine, h))
		machine_message(l->machine, (dcos_Method)h->n, buf_view(&h->bytes));
}

static void send_on(struct cluster *c, struct line *l, dcos_Method method, struct str payload)
{
	if (!l->master_open)
		return;
	struct happening *h = cluster_after(c, in_order_us(c, &l->arrives_us[1]), on_message_to_machine, l);
	h->n = method;
	buf_str(&h->bytes, payload);
}

static void on_no_pong(struct cluster *c, struct happening *h)
{
	struct line *l = h->to;
	if (!at_master(c, l) || l->ping != (uint64_t)h->n)
		return;
	l->ping = 0;
	if (l->conn.agent)
		agents_pong(cluster_enter(c), l->conn.agent, false);
	cluster_turn(c);
}

static void ping(struct cluster *c, struct line *l)
{
	if (!l->master_open || l->ping)
		return;
	l->ping = ++c->happened;
	send_on(c, l, dcos_Method_AGENT_PING, STR(""));
	cluster_after(c, c->m->config.ping_timeout_us, on_no_pong, l)->n = (int64_t)l->ping;
}

static void on_answer(struct cluster *c, struct happening *h)
{
	struct request *r = h->to;
	struct err e = { .code = (int)h->n };
	if (r->line->machine_open && held_up(c, r->line->machine, h))
		return;
	if (h->n != 0)
		(void)str_put(e.text, sizeof(e.text), buf_view(&h->bytes));
	if (r->line->machine_open)
		machine_registered(r->line->machine, r->call, buf_view(&h->bytes), &e);
	free(r);
}

static void answer(struct cluster *c, struct request *r, int code, struct str payload)
{
	struct happening *h = cluster_after(c, in_order_us(c, &r->line->arrives_us[1]), on_answer, r);
	h->n = code;
	buf_str(&h->bytes, payload);
}

/* A machine whose agent is down answers all the same, unless its power is off. */
static void on_asked(struct cluster *c, struct happening *h)
{
	struct machine *a = h->to;
	struct agent *known = c->m ? agents_find(c->m, a->id) : NULL;
	if (known && a->cut_until_us <= c->now_us && !a->off)
		agents_answered(known, c->now_us);
}

static void ask(struct cluster *c, struct str agent_id)
{
	for (size_t i = 0; i < MACHINES; i++)
		if (str_eq_c(agent_id, c->machines[i].id))
			(void)cluster_after(c, latency_us(c), on_asked, &c->machines[i]);
}

/* ---- sessions ---- */

static void on_session_ended_by_master(struct cluster *c, struct happening *h)
{
	struct talk *s = h->to;
	(void)c;
	if (!s->scheduler_open)
		return;
	s->scheduler_open = false;
	s->scheduler->talk = NULL;
	scheduler_session_ended(s->scheduler);
}

static void talk_end(struct cluster *c, struct talk *s)
{
	if (!s->master_open)
		return;
	s->master_open = false;
	(void)cluster_after(c, in_order_us(c, &s->arrives_us[1]), on_session_ended_by_master, s);
}

static void no_event(void *arg, const mesos_v1_scheduler_Event *ev) { (void)arg, (void)ev; }
static void no_close(void *arg, const char *reason) { (void)arg, (void)reason; }

void talk_open(struct scheduler *s, const mesos_v1_FrameworkInfo *info)
{
	struct cluster *c = s->cluster;
	struct talk *n = xcalloc(1, sizeof(*n));
	struct err e = { 0 };
	if (!c->m)
		return;
	*n = (struct talk){ .scheduler = s, .reign = c->reign, .master_open = true, .scheduler_open = true };
	n->sched = frameworks_subscribe(cluster_enter(c), &(mesos_v1_scheduler_Call_Subscribe){ .framework_info = (mesos_v1_FrameworkInfo *)info },
					(struct sched_sink){ .event = no_event, .closed = no_close, .arg = n }, &e);
	if (!n->sched)
		cluster_fail(c, "scheduler %d is refused: %s", s->n, e.text);
	s->talk = n;
	cluster_turn(c);
}

static void on_session_ended_by_scheduler(struct cluster *c, struct happening *h)
{
	struct talk *s = h->to;
	if (!c->m || s->reign != c->reign || !s->master_open)
		return;
	s->master_open = false;
	frameworks_disconnect(cluster_enter(c), s->sched);
	cluster_turn(c);
}

void talk_close(struct scheduler *s)
{
	struct talk *old = MOVE(s->talk);
	if (!old)
		return;
	old->scheduler_open = false;
	(void)cluster_after(s->cluster, in_order_us(s->cluster, &old->arrives_us[0]), on_session_ended_by_scheduler, old);
}

static void on_call(struct cluster *c, struct happening *h)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct talk *s = h->to;
	mesos_v1_scheduler_Call call;
	struct err e = { 0 };
	if (!c->m || s->reign != c->reign || !s->master_open)
		return;
	CLUSTER_MUST(c, pb_read(&arena, mesos_v1_scheduler_Call_fields, buf_view(&h->bytes), &call, &e) == 0);
	if (frameworks_call(cluster_enter(c), s->sched, &call, &e) != 0)
		cluster_fail(c, "call %d of scheduler %d is refused: %s", (int)call.type, s->scheduler->n, e.text);
	cluster_turn(c);
}

void talk_call(struct scheduler *s, mesos_v1_scheduler_Call *call)
{
	struct cluster *c = s->cluster;
	mesos_v1_FrameworkID id = { s->id };
	struct err e = { 0 };
	if (!s->talk || !s->subscribed)
		return;
	call->framework_id = &id;
	call->has_type = true;
	struct happening *h = cluster_after(c, in_order_us(c, &s->talk->arrives_us[0]), on_call, s->talk);
	if (pb_write(mesos_v1_scheduler_Call_fields, call, &h->bytes, &e) != 0)
		cluster_fail(c, "call %d: %s", (int)call->type, e.text);
}

static void on_event(struct cluster *c, struct happening *h)
{
	struct talk *s = h->to;
	(void)c;
	if (s->scheduler_open)
		scheduler_event(s->scheduler, buf_view(&h->bytes));
}

/* ---- what the master says must be so ---- */

/* That a task never ran or runs no more: then its scheduler starts another, and there must not be two. */
static void check_claim(struct cluster *c, const struct scheduler *s, const mesos_v1_TaskStatus *st)
{
	struct job *j = scheduler_job(s, st->task_id->value);
	bool over = task_state_terminal(st->state) || st->state == mesos_v1_TaskState_TASK_UNKNOWN;
	if (!j || st->uuid || !over)
		return;
	const struct agent *a = st->agent_id ? agents_find(c->m, st->agent_id->value) : NULL;
	bool out_of_reach = (st->has_reason && (st->reason == mesos_v1_TaskStatus_Reason_REASON_AGENT_REMOVED ||
						st->reason == mesos_v1_TaskStatus_Reason_REASON_AGENT_REMOVED_BY_OPERATOR)) ||
			    (st->agent_id && !a) || (a && a->sm.state == AGENT_UNREACHABLE);
	for (size_t i = 0; i < MACHINES && !out_of_reach; i++) {
		const struct chore *ch = machine_chore(&c->machines[i], s->id, j->id);
		if (ch && !ch->ended && !c->machines[i].unwanted)
			cluster_fail(c, "the master says that %s is %s (%s), but it runs on machine %d", j->id, task_state_name(st->state),
				     st->message, (int)i + 1);
	}
	j->written_off |= !out_of_reach;
}

static void event(struct cluster *c, struct talk *s, struct str payload)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_scheduler_Event ev;
	struct err e = { 0 };
	CLUSTER_MUST(c, pb_read(&arena, mesos_v1_scheduler_Event_fields, payload, &ev, &e) == 0);
	if (ev.update)
		check_claim(c, s->scheduler, ev.update->status);
	if (s->master_open)
		buf_str(&cluster_after(c, in_order_us(c, &s->arrives_us[1]), on_event, s)->bytes, payload);
}

/* ---- turns ---- */

static void carry_out(struct cluster *c, const struct act *act)
{
	switch (act->kind) {
	case ACT_EVENT:
		event(c, ((struct sched *)act->to)->sink.arg, act->payload);
		return;
	case ACT_CLOSE:
		talk_end(c, ((struct sched *)act->to)->sink.arg);
		return;
	case ACT_SEND:
		send_on(c, act->to, (dcos_Method)act->number, act->payload);
		return;
	case ACT_PING:
		ping(c, act->to);
		return;
	case ACT_ASK:
		ask(c, act->key);
		return;
	case ACT_DROP:
		line_drop(c, act->to);
		return;
	case ACT_REPLY:
		answer(c, act->to, 0, act->payload);
		return;
	case ACT_FAIL:
		answer(c, act->to, act->number, act->payload);
		return;
	case ACT_PROPOSE:
		propose(c, act);
		return;
	case ACT_VIEW_PUT:
	case ACT_VIEW_DEL:
		show(c, act);
		return;
	case ACT_VIEW_AWAIT:
		cluster_after(c, (int64_t)below(c, 900 * MSEC), on_in_effect, (void *)(uintptr_t)c->reign)->n = act->number;
		return;
	default:
		return;
	}
}

void cluster_turn(struct cluster *c)
{
	if (!c->m)
		return;
	(void)cluster_enter(c);
	model_tick(c->m);
	model_flush(c->m);
	struct outbox out = c->m->out;
	c->m->out = (struct outbox)OUTBOX_INIT;
	for (size_t i = 0; i < out.count; i++)
		carry_out(c, &out.v[i]);
	outbox_fini(&out);
	if (c->happened % 16 == 0)
		cluster_check(c);
}

/* ---- leaders ---- */

static bool load_past(void *arg, struct str key, struct str value)
{
	struct cluster *c = arg;
	AUTO_ARENA struct arena arena = ARENA_INIT;
	rec_PastTask row;
	struct err e = { 0 };
	(void)key;
	CLUSTER_MUST(c, pb_read(&arena, rec_PastTask_fields, value, &row, &e) == 0);
	history_load_task(c->m, &row);
	return true;
}

void cluster_lead(struct cluster *c)
{
	AUTO_TXN struct kv_txn *state = NULL;
	AUTO_TXN struct kv_txn *view = NULL;
	struct err e = { 0 };
	if (c->m)
		return;
	(void)snprintf(c->master_id, sizeof(c->master_id), "m%llu", (unsigned long long)++c->reign);
	struct model_config config = {
		.master_id = c->master_id, .ip = "192.0.2.1", .hostname = "192.0.2.1", .version = "1", .port = 5050,
		.ping_timeout_us = 15 * SEC, .ping_misses_max = 5, .offer_timeout_us = 120 * SEC, .reregister_rate = c->reign % 2 ? 0 : 20,
		.digests_pass = c->reign % 4 == 0,
	};
	c->m = xcalloc(1, sizeof(*c->m));
	c->figures.leaders++;
	model_init(c->m, &config);
	(void)cluster_enter(c);
	struct registry_cursor at = REGISTRY_CURSOR_INIT;
	int rc = kv_begin(c->state, false, &state, &e);
	if (rc == 0)
		rc = kv_begin(c->view, false, &view, &e);
	while (rc == 0 && !registry_loaded(&at))
		rc = registry_load(c->m, state, view, &at, 1 + below(c, 20), &e);
	if (rc != 0)
		cluster_fail(c, "a new leader cannot read the registry: %s", e.text);
	agents_recovery_start(c->m);
	quota_recovery_start(c->m);
	if (kv_each(state, &registry_past_tasks, STR(""), load_past, c, &e) != 0)
		cluster_fail(c, "a new leader cannot read the past: %s", e.text);
	kv_abort(MOVE(state));
	kv_abort(MOVE(view));
	cluster_say(c, "%s leads: %zu agents, %zu frameworks", c->master_id, map_count(&c->m->agents), map_count(&c->m->frameworks));
	cluster_turn(c);
}

/* Of what it had proposed a majority has the first part, and nobody was told. */
static void settle_proposals(struct cluster *c)
{
	bool lost = false;
	list_each_safe(&c->proposals, it) {
		struct proposal *p = list_entry(it, struct proposal, link);
		AUTO_BUF struct buf reply = BUF_INIT;
		struct err e = { 0 };
		lost = lost || below(c, 3) == 0;
		if (!lost && apply(c, p, &reply, &e) != 0)
			cluster_fail(c, "command %d is refused: %s", p->op, e.text);
		proposal_free(p);
	}
}

void cluster_depose(struct cluster *c)
{
	if (!c->m)
		return;
	cluster_say(c, "%s dies", c->master_id);
	for (size_t i = 0; i < MACHINES; i++)
		if (c->machines[i].line && c->machines[i].line->reign == c->reign)
			line_drop(c, c->machines[i].line);
	for (size_t i = 0; i < SCHEDULERS; i++)
		if (c->schedulers[i].talk && c->schedulers[i].talk->reign == c->reign)
			talk_end(c, c->schedulers[i].talk);
	settle_proposals(c);
	settle_view(c, c->now_us - (int64_t)below(c, below(c, 2) ? 500 * MSEC : 20 * SEC));
	model_fini(c->m);
	free(c->m);
	c->m = NULL;
}

static struct kv *table_file(struct cluster *c, const char *name, const struct kv_table *const *tables)
{
	AUTO_FREE char *base = xasprintf("%s/dcos-sim.%d", access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp", (int)getpid());
	AUTO_FREE char *dir = xasprintf("%s/%s", base, name);
	struct kv_options o = { .tables = tables };
	struct kv *kv = NULL;
	struct err e = { 0 };
	(void)mkdir(base, 0700);
	if (kv_open(dir, &o, &kv, &e) != 0)
		cluster_fail(c, "%s: %s", dir, e.text);
	return kv;
}

void cluster_open(struct cluster *c, uint64_t seed)
{
	*c = (struct cluster){ .seed = seed, .now_us = 1000 * SEC, .story = BUF_INIT };
	rnd_seed(&c->rnd, seed);
	c->latency_us = below(c, 3) ? 2 * MSEC : 200 * MSEC;
	list_init(&c->proposals);
	list_init(&c->shown);
	c->state = table_file(c, "state", mesos_tables);
	c->view = table_file(c, "view", view_tables);
}
