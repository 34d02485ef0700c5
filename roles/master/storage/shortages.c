/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/shortages.h"

#include "roles/mesos/supplies.h"
#include "roles/terminal/amounts.h"

static const char *amount_of(struct arena *a, const protect_Supply *s, int64_t amount)
{
	const bool is_size =
		s->kind == protect_Supply_Kind_BYTES || s->kind == protect_Supply_Kind_MEMORY;
	return is_size ? amounts_bytes(a, amount) : arena_printf(a, "%lld", (long long)amount);
}

static const char *taker_of(struct arena *a, const protect_Supply *s)
{
	return s->taker ? arena_printf(a, "; %s has taken %s", s->taker, amount_of(a, s, s->taken))
			: "";
}

/* Bytes and inodes share one problem. */
static protect_Supply scarcer_on_disk(const volume_Report *report)
{
	const protect_Supply bytes = supply_in(report, protect_Supply_Kind_BYTES);
	const protect_Supply inodes = supply_in(report, protect_Supply_Kind_INODES);
	return !supply_is_short(&bytes) || supply_level(&inodes) > supply_level(&bytes) ? inodes
											: bytes;
}

static void check_disk(struct problem_list *l, const char *host, const volume_Report *report)
{
	struct arena *a = &l->arena;
	const protect_Supply s = scarcer_on_disk(report);
	const enum disk_space level = supply_level(&s);
	if (level == DISK_SPACE_AMPLE &&
	    !(supply_is_short(&s) && problems_had(l, PROBLEM_DISK_FILLING, host)))
		return;
	const bool is_full = level == DISK_SPACE_NONE;
	problems_add(l, is_full ? PROBLEM_DISK_FULL : PROBLEM_DISK_FILLING, host,
		     is_full ? "its disk has %s of %s%s free, so new [tasks|containers] avoid it%s"
			     : "its disk has %s of %s%s free%s",
		     amount_of(a, &s, s.left), amount_of(a, &s, s.total),
		     s.kind == protect_Supply_Kind_INODES ? " inodes" : "", taker_of(a, &s));
}

/* Programs free and take these all the time, so the problem lasts until there is plenty again. */
static void check_used_up(struct problem_list *l, const char *host, protect_Supply s,
			  enum problem_code code)
{
	struct arena *a = &l->arena;
	if (supply_level(&s) < (problems_had(l, code, host) ? DISK_SPACE_LOW : DISK_SPACE_NONE))
		return;
	problems_add(l, code, host, "it has run out of %s: %s of %s are left%s",
		     supply_name(s.kind), amount_of(a, &s, s.left), amount_of(a, &s, s.total),
		     taker_of(a, &s));
}

void shortages_find_problems(struct problem_list *l, const char *host, const volume_Report *report)
{
	check_disk(l, host, report);
	check_used_up(l, host, supply_in(report, protect_Supply_Kind_PROCESSES),
		      PROBLEM_NO_PROCESSES);
	check_used_up(l, host, supply_in(report, protect_Supply_Kind_MEMORY), PROBLEM_NO_MEMORY);
}
