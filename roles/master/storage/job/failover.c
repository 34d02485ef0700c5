/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/failover.h"

static bool is_known(struct failover_end end)
{
	return end.timeline != 0;
}

static bool is_ahead(struct failover_end a, struct failover_end b)
{
	return a.lsn > b.lsn || a.timeline > b.timeline;
}

bool failover_may_switch(struct failover_end stopped, struct failover_end standby)
{
	return is_known(stopped) && is_known(standby) && standby.lsn >= stopped.lsn;
}

static struct failover_decision just(enum failover_step step)
{
	return (struct failover_decision){ .step = step };
}

static struct failover_decision promote_unless(enum takeover_reason obstacle,
					       enum takeover_reason reason)
{
	return (struct failover_decision){ obstacle ? FAILOVER_ASK : FAILOVER_PROMOTE, reason,
					   obstacle };
}

/* The promoted standby has had no client yet, so a primary with as much log can go on instead. */
static struct failover_decision after_promotion(const struct failover_record *r,
						const struct failover_facts *f)
{
	if (f->locked)
		return just(FAILOVER_WAIT);
	if (f->moved)
		return just(FAILOVER_FINISH);
	const bool is_promoted = is_known(f->standby.end) && !is_ahead(r->promoted, f->standby.end);
	/* If its disk has gone back to before the promotion, it may have confirmed further commits. */
	const bool has_no_more =
		is_promoted || f->primary.answers ||
		(is_known(f->standby.end) && !is_ahead(f->standby.end, f->primary.end));
	if (!f->primary.lost && !f->unresponsive && f->primary.end.lsn >= r->promoted.lsn &&
	    has_no_more)
		return just(FAILOVER_DROP);
	if (is_promoted)
		return just(FAILOVER_INSTALL);
	return (struct failover_decision){ .step = FAILOVER_ASK, .reason = BECAUSE_INTERRUPTED };
}

static enum failover_step without_standby(const struct failover_facts *f)
{
	if (f->connected && !f->admitted)
		return FAILOVER_ADMIT;
	if (!f->primary.answers)
		return FAILOVER_WAIT;
	if (f->waits_for != 0)
		return FAILOVER_RELEASE;
	return f->wants_standby && !f->locked ? FAILOVER_BUILD : FAILOVER_WAIT;
}

static enum takeover_reason obstacle_of(const struct failover_record *r,
					const struct failover_facts *f)
{
	if (!r->in_sync)
		return BECAUSE_NOT_IN_SYNC;
	return f->standby.answers ? BECAUSE_NONE : BECAUSE_STANDBY_DOWN;
}

static struct failover_decision without_primary(const struct failover_record *r,
						const struct failover_facts *f,
						enum takeover_reason reason)
{
	enum takeover_reason obstacle = obstacle_of(r, f);
	if (!obstacle && f->standby.run != r->standby_run)
		obstacle = BECAUSE_RESTARTED;
	if (!obstacle && reason == BECAUSE_DATABASE_HUNG && f->hung_lately)
		obstacle = BECAUSE_REPEATED;
	return promote_unless(obstacle, reason);
}

static struct failover_decision with_standby_ahead(const struct failover_record *r,
						   const struct failover_facts *f)
{
	return promote_unless(obstacle_of(r, f), BECAUSE_WENT_BACK);
}

/* The keeper cannot reconnect the standby, so commits must not wait for it. */
static enum failover_step while_locked_out(const struct failover_record *r,
					   const struct failover_facts *f)
{
	if (r->in_sync || f->waits_for == r->epoch)
		return FAILOVER_UNSYNC;
	return f->waits_for != 0 ? FAILOVER_RELEASE : FAILOVER_WAIT;
}

static struct failover_decision before_start(const struct failover_record *r,
					     const struct failover_facts *f)
{
	if (!is_known(f->primary.end))
		return just(FAILOVER_WAIT);
	if (is_known(f->standby.end))
		return is_ahead(f->standby.end, f->primary.end) ? with_standby_ahead(r, f)
								: just(FAILOVER_ADMIT);
	if (r->in_sync)
		return promote_unless(BECAUSE_NOT_COMPARED, BECAUSE_WAS_AWAY);
	/* Unless it is dropped, it might later confirm a log that has taken another course. */
	return just(f->away_us > FAILOVER_RETURN_US ? FAILOVER_DROP : FAILOVER_WAIT);
}

static enum failover_step towards_sync(const struct failover_record *r,
				       const struct failover_facts *f)
{
	if (f->waits_for != r->epoch)
		return f->near ? FAILOVER_DEMAND : FAILOVER_WAIT;
	if (!f->confirms || (r->in_sync && f->standby.run == r->standby_run))
		return FAILOVER_WAIT;
	if (f->mark_lsn == 0)
		return FAILOVER_MARK;
	return f->replayed_lsn >= f->mark_lsn ? FAILOVER_SYNC : FAILOVER_WAIT;
}

/*
 * A machine that has run out of a supply is not lost, so its database moves only to a better one,
 * and only without a loss. Otherwise nobody is asked: the primary may still serve its readers.
 */
static bool flees_shortage(const struct failover_record *r, const struct failover_facts *f)
{
	const bool is_better = !f->standby.lacks && !f->standby.leaving && !f->starved_lately;
	return f->starved_us >= FAILOVER_STARVED_US && is_better &&
	       without_primary(r, f, f->primary.lacks).step == FAILOVER_PROMOTE;
}

static struct failover_decision leave_shortage(const struct failover_facts *f)
{
	const bool is_orderly = f->primary.answers && f->near && !f->locked && !f->switch_failed;
	return (struct failover_decision){ .step = is_orderly ? FAILOVER_SWITCH : FAILOVER_PROMOTE,
					   .reason = f->primary.lacks };
}

/* The standby gets no stream, so the switchover carries the rest of the log by another way. */
static bool flees_isolation(const struct failover_facts *f)
{
	return f->cut_off && f->standby.answers && !f->standby.lacks && !f->standby.leaving &&
	       !f->locked && !f->switch_failed;
}

static struct failover_decision with_both(const struct failover_record *r,
					  const struct failover_facts *f)
{
	const bool waits = f->waits_for == r->epoch;
	const bool should_wait = f->wants_sync && !f->standby.leaving && !f->standby.lost;
	/* A later timeline is of a promotion that was never recorded. */
	if (!f->wants_standby || f->standby_useless ||
	    f->standby.end.timeline > f->primary.end.timeline)
		return just(FAILOVER_DROP);
	if (is_known(f->standby.end) && is_ahead(f->standby.end, f->primary.end))
		return with_standby_ahead(r, f);
	if (waits ? !should_wait || f->silent_us > FAILOVER_SILENT_US : r->in_sync)
		return just(FAILOVER_UNSYNC);
	if (f->waits_for != 0 && !waits)
		return just(FAILOVER_RELEASE);
	if (flees_shortage(r, f))
		return leave_shortage(f);
	if (flees_isolation(f))
		return (struct failover_decision){ .step = FAILOVER_SWITCH,
						   .reason = BECAUSE_CUT_OFF };
	if (!f->streams && !f->standby_stays && f->away_us > FAILOVER_REBUILD_US)
		return just(FAILOVER_DROP);
	if (!f->streams || !f->standby.answers)
		return just(FAILOVER_WAIT);
	if (f->primary.leaving && !f->standby.leaving && f->near && !f->locked)
		return (struct failover_decision){ .step = FAILOVER_SWITCH,
						   .reason = f->primary.leaving };
	return just(should_wait ? towards_sync(r, f) : FAILOVER_WAIT);
}

struct failover_decision failover_decide(const struct failover_record *r,
					 const struct failover_facts *f)
{
	assert(r->has_standby || !r->in_sync);
	assert(r->epoch > 0);
	assert(f->unresponsive || f->stalled_us == 0);
	assert(f->primary.lacks || f->starved_us == 0);
	if (is_known(r->promoted))
		return after_promotion(r, f);
	if (f->waits_for > r->epoch) /* the masters were restored from a backup */
		return just(FAILOVER_UNSYNC);
	if (f->locked_out && f->admitted && !f->primary.lost)
		return just(while_locked_out(r, f));
	if (!r->has_standby)
		return just(without_standby(f));
	if (f->primary.lost)
		return without_primary(r, f, f->primary.lost);
	if (f->stalled_us >= FAILOVER_STALLED_US)
		return without_primary(r, f,
				       f->connected ? BECAUSE_DATABASE_HUNG : BECAUSE_NODE_HUNG);
	if (!f->admitted) /* a server that runs was admitted by an earlier leader */
		return f->primary.answers ? just(FAILOVER_ADMIT) : before_start(r, f);
	if (f->primary.answers)
		return with_both(r, f);
	return flees_shortage(r, f) ? leave_shortage(f) : just(FAILOVER_WAIT);
}

struct failover_record failover_apply(struct failover_record r, enum failover_step step,
				      const struct failover_facts *f)
{
	const uint64_t next_epoch = MAX(r.epoch, f->waits_for) + 1;
	switch (step) {
	case FAILOVER_BUILD:
		return (struct failover_record){ .epoch = next_epoch, .has_standby = true };
	case FAILOVER_UNSYNC:
		return (struct failover_record){ .epoch = next_epoch,
						 .has_standby = r.has_standby };
	case FAILOVER_DROP:
	case FAILOVER_FINISH:
		return (struct failover_record){ .epoch = next_epoch };
	case FAILOVER_DISTRUST:
		return (struct failover_record){ .epoch = next_epoch,
						 .has_standby =
							 r.has_standby && !is_known(r.promoted),
						 .standby_run = r.standby_run };
	case FAILOVER_SYNC:
		r.in_sync = true;
		r.standby_run = f->standby.run;
		return r;
	case FAILOVER_PROMOTE:
		assert(is_known(f->standby.end));
		r.promoted = f->standby.end;
		return r;
	default:
		return r;
	}
}
