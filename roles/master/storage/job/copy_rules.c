/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/copy_rules.h"

static bool is_outwaited(const struct copy_facts *f)
{
	return f->unleased_us >= COPY_OUTWAIT_US;
}

static enum copy_step decide_claimed(const struct copy_facts *f)
{
	if (f->volumes.all_moved)
		return COPY_FINISH;
	const bool is_needless =
		f->volumes.ready && !f->volumes.some_moved && f->wish != WISH_AT_A_LOSS;
	const bool is_cancelled = !f->leased && !f->volumes.some_moved && f->wish == WISH_NONE;
	if (is_needless || is_cancelled || !f->copy.placed || (f->copy.connected && !f->copy.whole))
		return COPY_UNCLAIM;
	if (!f->copy.connected)
		return f->wish != WISH_NONE ? COPY_REFUSE : COPY_WAIT;
	return f->leased && !f->volumes.connected && !is_outwaited(f) ? COPY_WAIT : COPY_FINISH;
}

static enum copy_step decide_wished(const struct copy_facts *f)
{
	if (!f->copy.connected)
		return COPY_REFUSE;
	if (f->volumes.ready && !f->copy.ahead && !(f->failing && f->wish == WISH_AT_A_LOSS))
		return f->volumes.unsettled ? COPY_SETTLE : COPY_SWITCH;
	return f->copy.whole && f->wish == WISH_AT_A_LOSS ? COPY_CLAIM : COPY_REFUSE;
}

static enum copy_step decide_unreadable(const struct copy_facts *f)
{
	if (!f->copy.whole || f->held)
		return COPY_WAIT;
	if (!f->leased || f->volumes.connected || !f->copy.current ||
	    f->copy.age_us > COPY_RECENT_US)
		return COPY_ASK;
	return is_outwaited(f) ? COPY_CLAIM : COPY_WAIT;
}

static enum copy_step decide_usual(const struct copy_facts *f)
{
	const bool may_restart = f->may_restart && !f->locked;
	if (f->held)
		return COPY_WAIT;
	if (f->copy.ahead)
		return COPY_ASK;
	if (f->volumes.unsettled)
		return may_restart ? COPY_SETTLE : COPY_WAIT;
	if (f->copy.wanted != f->copy.placed || (f->copy.placed && f->copy.away_us > COPY_AWAY_US))
		return COPY_PLACE;
	if (!f->copy.connected)
		return COPY_WAIT;
	if (f->volumes.leaving && !f->copy.leaving && f->copy.whole && may_restart)
		return COPY_SWITCH;
	return f->is_due ? COPY_SEND : COPY_WAIT;
}

enum copy_step copy_rules_decide(const struct copy_facts *f)
{
	assert(f->copy.placed || !f->copy.connected);
	assert(f->copy.connected || !f->copy.whole);
	assert(f->volumes.connected || !f->volumes.ready);
	if (f->claimed)
		return decide_claimed(f);
	if (f->wish != WISH_NONE)
		return decide_wished(f);
	if (f->ending)
		return f->locked || !f->may_restart ? COPY_WAIT : COPY_DISSOLVE;
	return f->volumes.ready ? decide_usual(f) : decide_unreadable(f);
}
