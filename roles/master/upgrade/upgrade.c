/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each step reads the stored plan, repeats what its phase asks of the current node, and stores the
 * next phase when that is due. A phase is thus durable before anything is done for it.
 */
#include "net/base/log.h"
#include "net/base/rnd.h"
#include "net/protobuf/pb_util.h"
#include "roles/master/claims/claims.h"
#include "roles/master/marathon/records.h"
#include "roles/master/mesos/mesos.h"
#include "roles/master/quorum/quorum.h"
#include "roles/master/reboot/reboot.h"
#include "roles/master/upgrade/upgrade_int.h"
#include "roles/node/machine/switch.h"

#define LOOK_US  (250 * MSEC)
#define ASK_US   (5 * SEC)
#define STALE_US (20 * MINUTE) /* as in a restored backup; no phase takes this long */
#define WRITE_US HOUR          /* long, so that a slow disk cannot leave the outcome unknown */

static void upgrade_step(struct loop_timer *t);

/* ---- the node's answers ---- */

/* A node that is restarting, or has returned to an older release, does not answer. */
static void on_answer(struct rpc_call *call, struct str reply, const struct err *e)
{
	struct upgrade *u = container_of(call, struct upgrade, ask);
	AUTO_ARENA struct arena a = ARENA_INIT;
	upgrade_Machine is;
	if (e->code == E_INVALID)
		u->refusal = *e;
	if (e->code != 0 || pb_read(&a, upgrade_Machine_fields, reply, &is, NULL) != 0)
		return;
	(void)str_put(u->running, sizeof(u->running), str_of(is.running));
	u->busy = is.busy;
}

/* The masters whose turn is over serve the target. */
static void write_order(const upgrade_Plan *p, struct buf *out)
{
	char *sources[SWITCH_SOURCES_MAX];
	upgrade_Order order = { .target = p->target, .ticket = p->ticket, .sources = sources };
	struct err e;
	for (size_t i = 0; i < p->finished && order.sources_count < ARRAY_LEN(sources); i++)
		if (p->nodes[i].master)
			sources[order.sources_count++] = p->nodes[i].ip;
	(void)pb_write(upgrade_Order_fields, &order, out, &e); /* cannot fail: `out` has no limit */
}

static void ask(struct upgrade *u, const upgrade_Plan *p)
{
	const upgrade_Node *node = &p->nodes[p->finished];
	AUTO_BUF struct buf order = BUF_INIT, own = BUF_INIT;
	struct rpc_peer *peer = NULL;
	struct err e = { 0 };
	if (rpc_call_is_pending(&u->ask))
		return;
	if (p->phase == upgrade_Phase_SWITCH)
		write_order(p, &order);
	if (node->agent_id) {
		(void)mesos_agent_peer(u->m->mesos, node->ip, &peer, &e); /* away: asked later */
	} else if (cstr_eq(node->ip, u->m->node.ip)) {
		e.code = switch_ask(&u->m->node, buf_view(&order), &own, &e);
		on_answer(&u->ask, buf_view(&own), &e);
	} else {
		peer = quorum_peer(u->m->quorum, node->ip);
	}
	if (peer)
		rpc_call_start(peer, &u->ask, dcos_Method_MACHINE_SWITCH, buf_view(&order), ASK_US,
			       on_answer);
}

static void forget_answers(struct upgrade *u)
{
	rpc_call_cancel(&u->ask);
	u->running[0] = u->awaits[0] = '\0';
	u->refusal.code = 0;
}

/* ---- the stored plan ---- */

int upgrade_read(struct upgrade *u, struct arena *a, upgrade_Plan *out, struct err *e)
{
	rec_Marathon row;
	*out = (upgrade_Plan){ 0 };
	int rc = records_meta(u->m->store, a, &row, e);
	if (rc != 0 || !row.upgrade_plan)
		return rc;
	return pb_read(a, upgrade_Plan_fields, pb_bytes_view(row.upgrade_plan), out, e);
}

static int encode_row(struct upgrade *u, const upgrade_Plan *p, struct buf *out, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf plan = BUF_INIT;
	rec_Marathon row;
	if (reboot_read_row(u->m, &a, &row, e) != 0 ||
	    pb_write(upgrade_Plan_fields, p, &plan, e) != 0)
		return e->code;
	row.upgrade_plan = pb_bytes_put(&a, buf_view(&plan));
	return pb_write(rec_Marathon_fields, &row, out, e);
}

static void answer_writer(struct upgrade *u, const struct err *e)
{
	struct rpc_req *req = MOVE(u->writer);
	if (req && e->code == 0)
		rpc_reply(req, buf_view(&u->written));
	else if (req)
		rpc_fail(req, e);
}

/* After a failure, the next step decides the same again. */
static void on_written(struct propose *p, struct str reply UNUSED, const struct err *e)
{
	struct upgrade *u = container_of(p, struct upgrade, write);
	answer_writer(u, e);
	loop_timer_start(u->m->node.loop, &u->look, e->code == 0 ? 0 : LOOK_US, upgrade_step);
}

void upgrade_write(struct upgrade *u, upgrade_Plan *p, struct rpc_req *req, struct str reply)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct err e = { 0 };
	assert(!u->write.command);
	loop_timer_stop(&u->look);
	reboot_hold(u->m->reboot, true);
	u->writer = req;
	buf_reset(&u->written);
	(void)buf_str(&u->written, reply);
	p->since_us = loop_unix_us(u->m->node.loop);
	if (encode_row(u, p, &bytes, &e) == 0)
		store_propose(u->m->store, rec_Op_OP_MARATHON, buf_view(&bytes), WRITE_US,
			      &u->write, on_written);
	else
		on_written(&u->write, STR(""), &e);
	forget_answers(u);
}

/* ---- steps ---- */

void upgrade_stop(struct upgrade *u, upgrade_Plan *p, const char *why, struct rpc_req *req)
{
	LOG(ERROR, "upgrade stopped", "ip=%s reason=\"%s\"", p->nodes[p->finished].ip, why);
	p->error = (char *)why;
	upgrade_write(u, p, req, STR(""));
}

static void order_switch(struct upgrade *u, upgrade_Plan *p, struct arena *a)
{
	LOG(INFO, "node switches its version", "ip=%s sha256=%s", p->nodes[p->finished].ip,
	    p->target.sha256);
	p->ticket = arena_alloc(a, SWITCH_TICKET_BYTES);
	rnd_uuid4(p->ticket);
	p->phase = upgrade_Phase_SWITCH;
	upgrade_write(u, p, NULL, STR(""));
}

static void next_node(struct upgrade *u, upgrade_Plan *p)
{
	p->finished++;
	p->phase = upgrade_Phase_CHECK;
	upgrade_write(u, p, NULL, STR(""));
}

/* The plan is stored again now and then, so that this wait does not count against its phase. */
static bool awaits_claims(struct upgrade *u, upgrade_Plan *p, struct arena *a)
{
	const char *why = p->phase == upgrade_Phase_CHECK ? claims_delay_reboot(u->m, a) : NULL;
	if (!why)
		return false;
	if (loop_unix_us(u->m->node.loop) - p->since_us > MINUTE)
		upgrade_write(u, p, NULL, STR(""));
	(void)str_put(u->awaits, sizeof(u->awaits), str_of(why));
	return true;
}

static void upgrade_step(struct loop_timer *t)
{
	struct upgrade *u = container_of(t, struct upgrade, look);
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e = { 0 };
	upgrade_Plan p;
	int rc = upgrade_read(u, &a, &p, &e);
	if (rc != 0)
		LOG(ERROR, "plan of the upgrade not read", "error=\"%s\"", e.text);
	reboot_hold(u->m->reboot, rc == 0 && upgrade_is_running(&p));
	if (rc != 0 || !upgrade_is_running(&p))
		return;
	loop_timer_start(u->m->node.loop, t, LOOK_US, upgrade_step);
	if (reboot_is_busy(u->m->reboot)) /* begun under a leader of an older release */
		return;
	if (loop_unix_us(u->m->node.loop) - p.since_us > STALE_US) {
		upgrade_stop(u, &p, "the plan was interrupted for more than 20 minutes", NULL);
		return;
	}
	if (awaits_claims(u, &p, &a))
		return;
	ask(u, &p);
	struct upgrade_facts f = upgrade_facts_of(u, &p);
	struct upgrade_decision d = upgrade_decide(&f);
	(void)str_put(u->awaits, sizeof(u->awaits), str_of(d.why));
	switch (d.act) {
	case UPGRADE_WAIT:
		break;
	case UPGRADE_ORDER:
		order_switch(u, &p, &a);
		break;
	case UPGRADE_NEXT_NODE:
		next_node(u, &p);
		break;
	case UPGRADE_STOP:
		upgrade_stop(u, &p, d.why, NULL);
		break;
	}
}

/* ---- life cycle ---- */

void upgrade_find_problems(struct master *m, struct problem_list *l)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e;
	upgrade_Plan p;
	if (upgrade_read(m->upgrade, &a, &p, &e) != 0 || p.finished >= p.nodes_count)
		return;
	const char *ip = p.nodes[p.finished].ip;
	if (p.error)
		problems_add(l, PROBLEM_UPGRADE_STOPPED, ip,
			     "the upgrade stopped at this [node|server]: %s", p.error);
	else if (p.phase != upgrade_Phase_CHECK)
		problems_excuse_node(l, ip);
}

void upgrade_lead(struct upgrade *u, bool leads)
{
	static const struct err deposed = { E_NOTLEADER, "this master no longer leads" };
	if (leads) {
		loop_timer_start(u->m->node.loop, &u->look, 0, upgrade_step);
		return;
	}
	loop_timer_stop(&u->look);
	propose_cancel(&u->write);
	forget_answers(u);
	answer_writer(u, &deposed);
}

struct upgrade *upgrade_new(struct master *m)
{
	struct upgrade *u = xcalloc(1, sizeof(*u));
	*u = (struct upgrade){ .m = m, .written = BUF_INIT };
	return u;
}

void upgrade_free(struct upgrade *u)
{
	upgrade_lead(u, false);
	buf_fini(&u->written);
	free(u);
}
