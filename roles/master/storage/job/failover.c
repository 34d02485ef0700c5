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

/* The promoted standby has had no client yet, so a primary with as much log can go on instead. */
static enum failover_step after_promotion(const struct failover_record *r,
					  const struct failover_facts *f)
{
	if (f->locked)
		return FAILOVER_WAIT;
	if (f->moved)
		return FAILOVER_FINISH;
	const bool is_promoted = is_known(f->standby.end) && !is_ahead(r->promoted, f->standby.end);
	/* If its disk has gone back to before the promotion, it may have confirmed further commits. */
	const bool has_no_more =
		is_promoted || f->primary.answers ||
		(is_known(f->standby.end) && !is_ahead(f->standby.end, f->primary.end));
	if (!f->primary.lost && f->primary.end.lsn >= r->promoted.lsn && has_no_more)
		return FAILOVER_DROP;
	return is_promoted ? FAILOVER_INSTALL : FAILOVER_ASK;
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

static enum failover_step without_primary(const struct failover_record *r,
					  const struct failover_facts *f)
{
	const bool unchanged = f->standby.answers && f->standby.run == r->standby_run;
	return r->in_sync && unchanged ? FAILOVER_PROMOTE : FAILOVER_ASK;
}

/* The primary's disk has gone back in time. */
static enum failover_step with_standby_ahead(const struct failover_record *r,
					     const struct failover_facts *f)
{
	return r->in_sync && f->standby.answers ? FAILOVER_PROMOTE : FAILOVER_ASK;
}

static enum failover_step before_start(const struct failover_record *r,
				       const struct failover_facts *f)
{
	if (!is_known(f->primary.end))
		return FAILOVER_WAIT;
	if (is_known(f->standby.end))
		return is_ahead(f->standby.end, f->primary.end) ? with_standby_ahead(r, f)
								: FAILOVER_ADMIT;
	if (r->in_sync)
		return FAILOVER_ASK;
	/* Unless it is dropped, it might later confirm a log that has taken another course. */
	return f->away_us > FAILOVER_RETURN_US ? FAILOVER_DROP : FAILOVER_WAIT;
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

static enum failover_step with_both(const struct failover_record *r, const struct failover_facts *f)
{
	const bool waits = f->waits_for == r->epoch;
	const bool should_wait = f->wants_sync && !f->standby.leaving && !f->standby.lost;
	/* A later timeline is of a promotion that was never recorded. */
	if (!f->wants_standby || f->standby_useless ||
	    f->standby.end.timeline > f->primary.end.timeline)
		return FAILOVER_DROP;
	if (is_known(f->standby.end) && is_ahead(f->standby.end, f->primary.end))
		return with_standby_ahead(r, f);
	if (waits ? !should_wait || f->silent_us > FAILOVER_SILENT_US : r->in_sync)
		return FAILOVER_UNSYNC;
	if (f->waits_for != 0 && !waits)
		return FAILOVER_RELEASE;
	if (!f->streams && !f->standby_stays && f->away_us > FAILOVER_REBUILD_US)
		return FAILOVER_DROP;
	if (!f->streams || !f->standby.answers)
		return FAILOVER_WAIT;
	if (f->primary.leaving && !f->standby.leaving && f->near && !f->locked)
		return FAILOVER_SWITCH;
	return should_wait ? towards_sync(r, f) : FAILOVER_WAIT;
}

enum failover_step failover_decide(const struct failover_record *r, const struct failover_facts *f)
{
	assert(r->has_standby || !r->in_sync);
	assert(r->epoch > 0);
	if (is_known(r->promoted))
		return after_promotion(r, f);
	if (f->waits_for > r->epoch) /* the masters were restored from a backup */
		return FAILOVER_UNSYNC;
	if (!r->has_standby)
		return without_standby(f);
	if (f->primary.lost)
		return without_primary(r, f);
	if (!f->admitted) /* a server that runs was admitted by an earlier leader */
		return f->primary.answers ? FAILOVER_ADMIT : before_start(r, f);
	return f->primary.answers ? with_both(r, f) : FAILOVER_WAIT;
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
