/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each step reads the stored plan, repeats what its phase asks for, and stores the next phase when it
 * is due. A phase is thus durable before anything is done for it.
 */
#include "net/base/log.h"
#include "net/protobuf/pb_util.h"
#include "roles/master/claims/claims.h"
#include "roles/master/marathon/drain.h"
#include "roles/master/marathon/records.h"
#include "roles/master/mesos/maintenance.h"
#include "roles/master/quorum/quorum.h"
#include "roles/master/reboot/reboot_int.h"

#define LOOK_US  (500 * MSEC)
#define ASK_US   (5 * SEC)
#define STALE_US HOUR /* as in a restored backup; no phase takes this long */
#define WRITE_US HOUR /* long, so that a slow disk cannot leave the outcome unknown */

static void reboot_step(struct loop_timer *t);

/* ---- the node's answers ---- */

static void take_answer(struct reboot *rb, struct str reply)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	reboot_Machine is;
	if (pb_read(&a, reboot_Machine_fields, reply, &is, NULL) != 0)
		return;
	(void)str_put(rb->boot, sizeof(rb->boot), str_of(is.boot));
	(void)str_put(rb->trouble, sizeof(rb->trouble), str_of(is.trouble));
	rb->inhibited = is.inhibited;
	if (rb->trouble[0])
		rb->trouble_us = loop_unix_us(rb->m->node.loop);
}

static void on_answer(struct rpc_call *call, struct str reply, const struct err *e)
{
	struct reboot *rb = container_of(call, struct reboot, ask);
	if (e->code == 0)
		take_answer(rb, reply);
	else if (e->code == E_UNSUPPORTED) /* also from an older version */
		(void)err_set(&rb->refusal, e->code, "the masters cannot reboot it (%s)", e->text);
}

static void ask(struct reboot *rb, const reboot_Node *node, const char *boot_to_end)
{
	struct rpc_peer *peer = NULL;
	struct err e = { 0 };
	AUTO_BUF struct buf own = BUF_INIT;
	if (rpc_call_is_pending(&rb->ask))
		return;
	if (node->agent_id) {
		(void)mesos_agent_peer(rb->m->mesos, node->ip, &peer, &e); /* away: asked later */
	} else if (cstr_eq(node->ip, rb->m->node.ip)) {
		e.code = boot_ask(&rb->m->node, str_of(boot_to_end), &own, &e);
		on_answer(&rb->ask, buf_view(&own), &e);
	} else {
		peer = quorum_peer(rb->m->quorum, node->ip);
	}
	if (peer)
		rpc_call_start(peer, &rb->ask, dcos_Method_MACHINE_BOOT, str_of(boot_to_end),
			       ASK_US, on_answer);
}

static void forget_answers(struct reboot *rb)
{
	rpc_call_cancel(&rb->ask);
	rb->boot[0] = rb->awaits[0] = '\0';
	rb->refusal.code = 0;
}

/* ---- the stored plan ---- */

int reboot_read(struct reboot *rb, struct arena *a, reboot_Plan *out, struct err *e)
{
	rec_Marathon row;
	*out = (reboot_Plan){ 0 };
	int rc = records_meta(rb->m->store, a, &row, e);
	if (rc != 0 || !row.reboot_plan)
		return rc;
	return pb_read(a, reboot_Plan_fields, pb_bytes_view(row.reboot_plan), out, e);
}

bool reboot_is_busy(struct reboot *rb)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e;
	reboot_Plan p;
	return rb->write.command || (reboot_read(rb, &a, &p, &e) == 0 && reboot_is_running(&p));
}

void reboot_hold(struct reboot *rb, bool held)
{
	rb->held = held;
}

int reboot_read_row(struct master *m, struct arena *a, rec_Marathon *out, struct err *e)
{
	int rc = records_meta(m->store, a, out, e);
	if (rc == 0 && (!out->framework_id || m->marathon->id_propose.command))
		return err_set(e, E_BUSY, "Marathon is just starting; try again");
	return rc;
}

static int encode_row(struct reboot *rb, const reboot_Plan *p, struct buf *out, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf plan = BUF_INIT;
	rec_Marathon row;
	if (reboot_read_row(rb->m, &a, &row, e) != 0 ||
	    pb_write(reboot_Plan_fields, p, &plan, e) != 0)
		return e->code;
	row.reboot_plan = pb_bytes_put(&a, buf_view(&plan));
	return pb_write(rec_Marathon_fields, &row, out, e);
}

static void on_writer_gone(struct http_req *r)
{
	((struct reboot *)r->user)->writer = NULL;
}

static void answer_writer(struct reboot *rb, const struct err *e)
{
	struct http_req *r = MOVE(rb->writer);
	if (!r)
		return;
	r->gone = NULL;
	if (e->code == 0)
		http_reply(r, 202, "application/json", STR("{}"));
	else
		http_reply_err(r, e);
}

/* After a failure, the next step decides the same again. */
static void on_written(struct propose *p, struct str reply UNUSED, const struct err *e)
{
	struct reboot *rb = container_of(p, struct reboot, write);
	answer_writer(rb, e);
	loop_timer_start(rb->m->node.loop, &rb->look, e->code == 0 ? 0 : LOOK_US, reboot_step);
}

void reboot_write(struct reboot *rb, reboot_Plan *p, struct http_req *r)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct err e = { 0 };
	assert(!rb->write.command);
	loop_timer_stop(&rb->look);
	rb->writer = r;
	if (r) {
		r->user = rb;
		r->gone = on_writer_gone;
	}
	p->since_us = loop_unix_us(rb->m->node.loop);
	if (encode_row(rb, p, &bytes, &e) == 0)
		store_propose(rb->m->store, rec_Op_OP_MARATHON, buf_view(&bytes), WRITE_US,
			      &rb->write, on_written);
	else
		on_written(&rb->write, STR(""), &e);
	forget_answers(rb);
}

/* ---- steps ---- */

static void drain(struct reboot *rb, const reboot_Plan *p, const char *agent_id, struct arena *a)
{
	/* Apps that wait for the node serve as long as it cannot go down. */
	mesos_set_notice(rb->m->mesos, agent_id,
			 rb->inhibited ? STALE_US : MAX(p->notice_us, REBOOT_NOTICE_US));
	if (mesos_set_drained(rb->m->mesos, agent_id, true, &rb->refusal) != 0)
		return;
	struct drain_plan plan = drain_plan_of(rb->m->marathon, a, agent_id);
	for (size_t i = 0; i < plan.count; i++)
		drain_force(&plan.rows[i], reboot_accepts(p, &plan.rows[i].is));
}

static void reactivate(struct reboot *rb, const reboot_Plan *p)
{
	const reboot_Node *node = &p->nodes[p->finished];
	struct err e;
	if (node->agent_id)
		mesos_set_notice(rb->m->mesos, node->agent_id, 0);
	if (node->agent_id && !p->stays_drained &&
	    mesos_set_drained(rb->m->mesos, node->agent_id, false, &e) != 0)
		LOG(WARN, "node stays drained", "ip=%s error=\"%s\"", node->ip, e.text);
}

void reboot_undo_drain(struct reboot *rb, const reboot_Plan *p)
{
	/* A node that returns after the plan has stopped must not keep its volumes' apps waiting. */
	if (p->phase == reboot_Phase_DRAIN || (p->phase == reboot_Phase_BOOT && p->error))
		reactivate(rb, p);
}

static void pursue_phase(struct reboot *rb, const reboot_Plan *p, struct arena *a)
{
	const reboot_Node *node = &p->nodes[p->finished];
	if (p->phase == reboot_Phase_DRAIN && node->agent_id)
		drain(rb, p, node->agent_id, a);
	if (p->phase == reboot_Phase_RECOVER)
		reactivate(rb, p);
	ask(rb, node, p->phase == reboot_Phase_BOOT ? p->boot : "");
}

static void advance(struct reboot *rb, reboot_Plan *p, struct arena *a)
{
	if (p->phase == reboot_Phase_CHECK)
		reboot_note_apps(rb->m, p, a);
	if (p->phase == reboot_Phase_DRAIN) {
		LOG(INFO, "node reboots", "ip=%s", p->nodes[p->finished].ip);
		p->boot = rb->boot;
	}
	p->finished += p->phase == reboot_Phase_RECOVER;
	p->phase = (p->phase + 1) % _reboot_Phase_ARRAYSIZE;
	reboot_write(rb, p, NULL);
}

static void stop(struct reboot *rb, reboot_Plan *p, const char *why)
{
	LOG(ERROR, "reboots stopped", "ip=%s reason=\"%s\"", p->nodes[p->finished].ip, why);
	p->error = (char *)why;
	reboot_undo_drain(rb, p);
	reboot_write(rb, p, NULL);
}

/* The plan is stored again now and then, so that this wait does not count against its phase. */
static bool awaits_claims(struct reboot *rb, reboot_Plan *p, struct arena *a)
{
	const char *why = p->phase == reboot_Phase_CHECK ? claims_delay_reboot(rb->m, a) : NULL;
	if (!why)
		return false;
	if (loop_unix_us(rb->m->node.loop) - p->since_us > ASK_US)
		reboot_write(rb, p, NULL);
	(void)str_put(rb->awaits, sizeof(rb->awaits), str_of(why));
	return true;
}

static void reboot_step(struct loop_timer *t)
{
	struct reboot *rb = container_of(t, struct reboot, look);
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e = { 0 };
	reboot_Plan p;
	if (reboot_read(rb, &a, &p, &e) != 0) {
		LOG(ERROR, "plan of reboots not read", "error=\"%s\"", e.text);
		return;
	}
	if (!reboot_is_running(&p))
		return;
	if (loop_unix_us(rb->m->node.loop) - p.since_us > STALE_US) {
		stop(rb, &p, "the plan was interrupted for more than an hour");
		return;
	}
	loop_timer_start(rb->m->node.loop, t, LOOK_US, reboot_step);
	if (awaits_claims(rb, &p, &a))
		return;
	pursue_phase(rb, &p, &a);
	struct reboot_facts f = reboot_facts_of(rb, &p, &a);
	struct reboot_decision d = reboot_decide(&f, &a);
	/* The first step of a phase has only just asked the node. */
	(void)str_put(rb->awaits, sizeof(rb->awaits),
		      str_of(d.why && f.phase_us >= LOOK_US ? d.why : ""));
	switch (d.act) {
	case REBOOT_WAIT:
		break;
	case REBOOT_HAND_OVER:
		quorum_hand_over(rb->m->quorum, "this machine is about to reboot");
		break;
	case REBOOT_ADVANCE:
		advance(rb, &p, &a);
		break;
	case REBOOT_STOP:
		stop(rb, &p, d.why);
		break;
	}
}

/* ---- life cycle ---- */

void reboot_find_problems(struct master *m, struct problem_list *l)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e;
	reboot_Plan p;
	if (reboot_read(m->reboot, &a, &p, &e) != 0 || p.finished >= p.nodes_count)
		return;
	const char *ip = p.nodes[p.finished].ip;
	if (p.error)
		problems_add(l, PROBLEM_REBOOT_STOPPED, ip,
			     "reboots stopped at this [node|server]: %s", p.error);
	else if (p.phase != reboot_Phase_CHECK)
		problems_excuse_node(l, ip);
}

void reboot_lead(struct reboot *rb, bool leads)
{
	static const struct err deposed = {
		.code = E_TIMEOUT,
		.text = "this master no longer leads; see `dcos node reboot status`",
	};
	if (leads) {
		loop_timer_start(rb->m->node.loop, &rb->look, 0, reboot_step);
		return;
	}
	loop_timer_stop(&rb->look);
	propose_cancel(&rb->write);
	forget_answers(rb);
	answer_writer(rb, &deposed);
}

struct reboot *reboot_new(struct master *m)
{
	struct reboot *rb = xcalloc(1, sizeof(*rb));
	rb->m = m;
	return rb;
}

void reboot_free(struct reboot *rb)
{
	reboot_lead(rb, false);
	free(rb);
}
