/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/alerts/takeovers.h"

#include "net/base/time.h"
#include "roles/master/storage/job/reasons.h"
#include "roles/master/storage/summary.h"

static bool is_planned(const protect_Takeover *t)
{
	return cstr_eq(t->reason, reason_code(BECAUSE_DRAIN)) ||
	       cstr_eq(t->reason, reason_code(BECAUSE_UPDATE)) ||
	       cstr_eq(t->reason, reason_code(BECAUSE_COMMAND));
}

/* A standby takes over by itself only if it is in sync. The volumes that follow it may be behind. */
static const char *loss_of_database(struct arena *a, const struct volume_list *all,
				    const volume_Volume *database)
{
	const char *loss = "no acknowledged commit", *joint = ", but perhaps the last writes to ";
	volume_each(all, v) {
		if (!select_is_live(v) || !cstr_eq(v->follows, database->name))
			continue;
		loss = arena_printf(a, "%s%s%s", loss, joint, v->name);
		joint = ", ";
	}
	return loss;
}

static const char *loss_of(struct arena *a, const struct volume_list *all, const volume_Volume *v,
			   const protect_Takeover *t)
{
	char as_of[32];
	if (t->as_of_us == 0)
		return loss_of_database(a, all, v);
	time_iso(t->as_of_us, as_of);
	return arena_printf(a, "what was written after %.19sZ", as_of);
}

const struct calm_takeover *takeovers_list(const struct master *m, struct arena *a)
{
	const struct volume_list all = summary_volumes(m, a);
	const struct calm_takeover *first = NULL;
	volume_each(&all, v)
		for (size_t i = 0; select_is_live(v) && i < v->takeovers_count; i++) {
			const protect_Takeover *t = &v->takeovers[i];
			if (is_planned(t) || !t->from || !t->to)
				continue;
			struct calm_takeover *one = arena_new(a, struct calm_takeover);
			*one = (struct calm_takeover){ .volume = v->name,
						       .from = t->from,
						       .to = t->to,
						       .lost = loss_of(a, &all, v, t),
						       .unix_us = t->unix_us,
						       .next = first };
			first = one;
		}
	return first;
}
