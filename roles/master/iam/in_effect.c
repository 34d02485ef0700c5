/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/iam/in_effect.h"

#include "proto/records.pb.h"
#include "roles/master/iam/iam_int.h"
#include "roles/node/access/facts_view.h"

#define WAIT_US    SEC
#define FRESHEN_US (500 * MSEC)

/* ---- the leader waits ---- */

static void on_in_effect(struct view_wait *w)
{
	struct iam_commit *c = container_of(w, struct iam_commit, wait);
	c->done(c, &(struct err){ 0 });
}

static void on_committed(struct propose *p, struct str reply UNUSED, const struct err *e)
{
	struct iam_commit *c = container_of(p, struct iam_commit, propose);
	struct iam *iam = c->iam;
	if (e->code != 0) {
		c->done(c, e);
		return;
	}
	view_wait_start(iam->master->node.view, &c->wait, WAIT_US, on_in_effect);
}

void iam_commit_start(struct iam *iam, struct iam_commit *c, struct str change, int64_t timeout_us,
		      void (*done)(struct iam_commit *c, const struct err *e))
{
	c->iam = iam;
	c->done = done;
	store_propose(iam->master->store, rec_Op_OP_IAM, change, timeout_us, &c->propose,
		      on_committed);
}

void iam_commit_cancel(struct iam_commit *c)
{
	propose_cancel(&c->propose);
	view_wait_cancel(&c->wait);
}

/* ---- followers confirm ---- */

/* After a failure the round is confirmed too, because kills wait for the same rounds. */
static void on_fresh(struct store_fresh *f, const struct err *e UNUSED)
{
	struct policy_applier *p = container_of(f, struct policy_applier, fresh);
	view_applied(&p->applier, p->round);
}

static void on_asked(struct view_applier *a, uint64_t round)
{
	struct iam *iam = container_of(a, struct iam, policy_applier.applier);
	struct policy_applier *p = &iam->policy_applier;
	struct master *m = iam->master;
	store_fresh_cancel(&p->fresh);
	p->round = round;
	if (!m->leads && facts_differ_from_view(access_facts(iam->access), m->node.view))
		store_freshen(m->store, FRESHEN_US, &p->fresh, on_fresh);
	else
		view_applied(a, round);
}

void policy_applier_start(struct iam *iam)
{
	view_applier_start(iam->master->node.view, &iam->policy_applier.applier, "iam", on_asked);
}

void policy_applier_stop(struct iam *iam)
{
	store_fresh_cancel(&iam->policy_applier.fresh);
	view_applier_stop(&iam->policy_applier.applier);
}
