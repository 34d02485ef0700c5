/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/claims/rules.h"

#include "net/base/str.h"

enum claim_rule {
	RUN,
	WAIT,
	YIELD,   /* wait, unless the wanted work is urgent */
	BRIEFLY, /* the same, for CLAIM_PATIENCE_US at most */
	BOUNDED, /* wait, until either claim is CLAIM_PATIENCE_US old */
	CANCEL,  /* run; a person's work cancels a timer's */
	REPLACE, /* wait, unless a person's work can cancel a timer's */
	STARTS,  /* wait, if the wanted work is a release that is not forced */
};

/*
 * A move runs beside a release, because that release may wait for the very move. A recovery's own
 * steps pass its claims: they are restores and forced releases.
 */
/* clang-format off */
static const struct {
	const char *name;
	enum claim_rule beside[CLAIM_REBOOTS];
} table[CLAIM_KINDS] = {
	/* wanted                  held:   reads    sends    deploys  moves  replaces tries    halts */
	[CLAIM_READS]    = { "reads",    { WAIT,    RUN,     BOUNDED, WAIT,  WAIT,    RUN,     RUN } },
	[CLAIM_SENDS]    = { "sends",    { RUN,     RUN,     RUN,     WAIT,  WAIT,    RUN,     RUN } },
	[CLAIM_DEPLOYS]  = { "deploys",  { BRIEFLY, RUN,     RUN,     YIELD, WAIT,    CANCEL,  STARTS } },
	[CLAIM_MOVES]    = { "moves",    { WAIT,    WAIT,    RUN,     WAIT,  WAIT,    CANCEL,  RUN } },
	[CLAIM_REPLACES] = { "replaces", { YIELD,   YIELD,   BRIEFLY, YIELD, WAIT,    CANCEL,  STARTS } },
	[CLAIM_TRIES]    = { "tries",    { RUN,     RUN,     WAIT,    WAIT,  WAIT,    REPLACE, WAIT } },
	[CLAIM_HALTS]    = { "halts",    { RUN,     RUN,     CANCEL,  RUN,   RUN,     CANCEL,  RUN } },
	[CLAIM_REBOOTS]  = { "reboots",  { BOUNDED, BOUNDED, RUN,     WAIT,  WAIT,    RUN,     RUN } },
};
/* clang-format on */

enum claim_answer claim_decide(const struct claim *other, const struct claim *wanted,
			       int64_t now_us)
{
	assert(other->kind < CLAIM_REBOOTS);
	assert(!other->has_stopped_services ||
	       (other->kind == CLAIM_REPLACES && !other->is_automatic));
	if (cstr_eq(other->work, wanted->work) ||
	    (other->family != CLAIM_ALONE && other->family == wanted->family))
		return CLAIM_RUN;

	const enum claim_rule rule = table[wanted->kind].beside[other->kind];
	if ((rule == CANCEL || rule == REPLACE) && other->is_automatic && !wanted->is_automatic)
		return CLAIM_CANCEL_OTHER;
	if (wanted->kind == CLAIM_HALTS && other->family == CLAIM_OF_RELEASES &&
	    other->state == CLAIM_WAITING)
		return CLAIM_CANCEL_OTHER; /* it would start the services again */
	const bool yields =
		rule == YIELD || (rule == BRIEFLY && now_us - wanted->since_us < CLAIM_PATIENCE_US);
	const bool is_late = now_us - MIN(other->since_us, wanted->since_us) >= CLAIM_PATIENCE_US;
	const bool starts = wanted->family == CLAIM_OF_RELEASES && !wanted->is_forced;
	const bool waits = rule == WAIT || rule == REPLACE || (yields && !wanted->is_urgent) ||
			   (rule == BOUNDED && !is_late) || (rule == STARTS && starts);
	return waits && other->state == CLAIM_HELD ? CLAIM_WAIT : CLAIM_RUN;
}

const char *claim_kind_name(enum claim_kind kind)
{
	return table[kind].name;
}
