/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/status/safeguard_timers.h"

#include "net/base/time.h"
#include "net/protobuf/pb_util.h"
#include "proto/records.pb.h"
#include "roles/master/kv/table.h"
#include "roles/master/mesos/maintenance.h"
#include "roles/master/projects/guarding.h"
#include "roles/master/storage/summary.h"
#include "store/cluster_id.h"
#include "store/features.h"

#define WAIT_S (DAY / SEC)
#define ABSENT_US                                                                                  \
	(5 * MINUTE) /* after an election; an agent that is still away then is not awaited */

struct level_census {
	struct master *master;
	bool has_older, has_absent;
};

static void count_agent(void *arg, const struct agent_standing *agent)
{
	struct level_census *c = arg;
	const uint32_t level = mesos_agent_level(c->master->mesos, agent->id);
	c->has_absent |= level == 0;
	c->has_older |= level != 0 && level < FEATURE_LEVEL;
}

/* When the timers of an upgraded cluster should begin, as things are now. */
static int64_t date_timers(struct master *m, int64_t stored_s)
{
	struct level_census census = { .master = m };
	const int64_t now_us = loop_unix_us(m->node.loop);
	mesos_each_standing(m->mesos, count_agent, &census);
	if (census.has_older || !store_has_level(m->store, FEATURE_LEVEL))
		return SAFEGUARDS_TIMERS_UNDATED;
	if (census.has_absent && now_us - m->elected_unix_us < ABSENT_US)
		return stored_s;
	if (stored_s == SAFEGUARDS_TIMERS_UNDATED || stored_s > now_us / SEC + 2 * WAIT_S)
		return now_us / SEC + WAIT_S; /* the later date was of a wrong clock */
	return stored_s <= now_us / SEC ? 0 : stored_s;
}

static void store_base(struct master *m, struct arena *a, const char *base, int64_t timers_s)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	const char *json =
		arena_printf(a, "{\"base\":\"%s\",\"timers\":%lld}", base, (long long)timers_s);
	keyval_Op op = { .has_kind = true,
			 .kind = keyval_OpKind_PUT,
			 .key = SAFEGUARDS_BASE_KEY,
			 .value = pb_bytes_put(a, str_of(json)) };
	const keyval_Change change = { .ops = &op, .ops_count = 1 };
	if (pb_write(keyval_Change_fields, &change, &bytes, &(struct err){ 0 }) == 0)
		store_propose_forget(m->store, rec_Op_OP_KV, buf_view(&bytes));
}

void safeguard_timers_step(struct safeguard_timers *t, struct master *m)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *id = store_cluster_id(m->store);
	if (t->is_done || !m->projects || !id[0])
		return;
	const struct safeguard_choices c = safeguards_read(m, &a);
	const bool has_timers = cstr_eq(c.base, SAFEGUARDS_BASE_ON);
	if (c.is_base_stored && (!has_timers || c.timers_s == 0)) {
		t->is_done =
			!t->has_waited || guarding_renew_all(m, false, &(struct err){ 0 }) == 0;
		return;
	}
	t->has_waited = has_timers;
	const int64_t timers_s = !has_timers || cluster_id_level(id) >= FEATURE_LEVEL
					 ? 0
					 : date_timers(m, c.timers_s);
	if (!c.is_base_stored || timers_s != c.timers_s)
		store_base(m, &a, c.base, timers_s);
}

/* ---- notices ---- */

static void add_waiting(struct problem_list *l, const struct safeguard_choices *c,
			const char *names)
{
	char time[32];
	time_iso(c->timers_s * SEC, time);
	struct problem *p = problems_add(
		l, PROBLEM_SAFEGUARDS_WAIT, "safeguards", "since the upgrade, these begin %s: %s",
		c->timers_s > 0 ? arena_printf(&l->arena, "at %.16sZ", time)
				: "a day after all [nodes|servers] run this version",
		names);
	problems_offer(l, p,
		       (struct remedy){ .summary = "begin them now",
					.steps = { { .run = "dcos safeguards on --yes" } },
					.loses = "the way back by `dcos-node upgrade --revert`" });
}

void safeguard_timers_find_problems(struct master *m, struct problem_list *l)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf waiting = BUF_INIT;
	const struct safeguard_choices c = safeguards_read(m, &a);
	const bool has_schedule = summary_backups(m, &a).schedule;
	if (!cstr_eq(c.base, SAFEGUARDS_BASE_ON) && !cstr_eq(c.base, SAFEGUARDS_BASE_RELEASES))
		return;
	for (enum safeguard_id id = 0; id < GUARD_COUNT; id++) {
		const struct safeguard *g = &safeguards[id];
		/* The first schedule of backups also begins the proofs. */
		const bool is_of_schedule = g->kind == GUARD_IS_SETTING;
		if (g->start == GUARD_ON_REQUEST || (is_of_schedule && has_schedule))
			continue;
		if (safeguards_are_named(&c, id, false))
			problems_add(l, PROBLEM_SAFEGUARD_OFF, g->name, "it is off by your choice")
				->remedy = arena_printf(
				&l->arena, "`dcos safeguards on %s` ends that", g->name);
		else if (g->start == GUARD_WITH_TIMERS && !safeguards_are_named(&c, id, true) &&
			 !(is_of_schedule && safeguards_are_named(&c, GUARD_BACKUPS, false)))
			buf_printf(&waiting, "%s%s", waiting.len > 0 ? ", " : "", g->name);
	}
	dom_each(dom_find(c.named, "except"), project)
		problems_add(l, PROBLEM_SAFEGUARD_OFF, project->key,
			     "the project has opted out of the safeguards")
			->remedy = arena_printf(
			&l->arena, "`dcos safeguards on --project %s` ends that", project->key);
	if (c.is_base_stored && c.timers_s != 0 && waiting.len > 0)
		add_waiting(l, &c, buf_cstr(&waiting));
}
