/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Scheduled jobs on masters that are cut off from each other: Metronome's own code on every member, without agents, so that each run that
 * begins stays in the store. Random parts of the masters do not hear each other for 200 s, again and again. What must hold: each time at
 * which a job was due has one run, or one row that says why it has none.
 */
#include "tests/sim/sim.h"

#include <stdio.h>

#include "net/base/time.h"
#include "roles/master/kv/table.h"
#include "roles/master/mesos/mesos_int.h"
#include "roles/master/metronome/metronome_int.h"

#define START_US (60 * SEC)
#define CUT_US (200 * SEC)
#define CUTS 8
#define SLOTS 100                        /* minutes that one run of the simulator may take */

static const char *const jobs[] = { "minutely", "late", "evenly" };
static const char *const crons[] = { "* * * * *", "* * * * *", "*/2 * * * *" };
#define STEP_MINUTES(job) ((job) == 2 ? 2 : 1)

/* What a master is made of here. */
struct site {
	struct master master;
	struct mesos mesos;                  /* never leads: no agents */
};

struct schedules {
	int64_t first_us;                    /* the minute before the first that counts; 0: the jobs do not exist yet */
	size_t made;
	struct slot { int ran, missed; } slots[ARRAY_LEN(jobs)][SLOTS];
};

static struct schedules *load_of(const struct sim *s) { return s->load; }

/* ---- members ---- */

static void on_role(void *arg, bool leads)
{
	struct site *site = arg;
	metronome_lead(site->master.metronome, leads);
}

static void open_member(struct member *m)
{
	struct site *site = xcalloc(1, sizeof(*site));
	site->master.node.loop = m->loop;
	site->master.store = m->store;
	site->master.mesos = &site->mesos;
	table_register(site->master.store);      /* for quotas */
	site->master.metronome = metronome_new(&site->master);
	m->service = site;
	store_on_role(m->store, on_role, site);
}

static void close_member(struct member *m)
{
	struct site *site = m->service;
	metronome_free(site->master.metronome);
	free(MOVE(m->service));
}

static void member_gone(struct member *m) { (void)m; }

/* ---- the jobs ---- */

static void on_made(struct job_change *c, const struct err *e)
{
	struct sim *s = c->arg;
	struct schedules *l = load_of(s);
	if (e->code != 0)
		sim_fail(s, "the jobs are not stored: %s", e->text);
	metronome_lead(c->me, true);
	l->first_us = loop_unix_us(c->me->loop) / MINUTE * MINUTE;
}

static void make_jobs(void *arg)
{
	struct member *m = arg;
	struct site *site = m->service;
	AUTO_ARENA struct arena a = ARENA_INIT;
	metronome_Job rows[ARRAY_LEN(jobs)];
	struct err e;
	for (size_t i = 0; i < ARRAY_LEN(jobs); i++) {
		char *json = arena_printf(&a, "{\"id\":\"%s\",\"run\":{\"cmd\":\"true\",\"cpus\":1,\"mem\":32},\"schedules\":[{\"id\":\"s\",\"cron\":\"%s\","
					      "\"timezone\":\"UTC\",\"startingDeadlineSeconds\":100000,\"concurrencyPolicy\":\"ALLOW\",\"enabled\":true,"
					      "\"catchUp\":%s}]}", jobs[i], crons[i], i == 1 ? "true" : "false");
		struct job_definition *d;
		if (definition_new(json, &d, &e) != 0)
			sim_fail(m->sim, "%s", e.text);
		rows[i] = (metronome_Job){ .id = (char *)jobs[i], .json = json, .has_last_due_us = true, .last_due_us = loop_unix_us(m->loop) };
		(void)job_put(site->master.metronome, d, loop_unix_us(m->loop));
	}
	(void)job_store_change(site->master.metronome, &(metronome_Change){ .jobs = rows, .jobs_count = ARRAY_LEN(jobs) }, on_made, m->sim);
}

/* ---- what became of each time ---- */

struct reading { struct sim *s; struct arena *arena; size_t job; };

static struct slot *slot_of(struct reading *r, int64_t due_us)
{
	struct schedules *l = load_of(r->s);
	int64_t at = (due_us - l->first_us) / MINUTE;
	if (due_us % MINUTE != 0 || at <= 0 || at >= SLOTS)
		sim_fail(r->s, "%s was due at a strange time: %lld", jobs[r->job], (long long)due_us);
	return &l->slots[r->job][at];
}

static bool on_run(void *arg, struct str key, struct str value)
{
	struct reading *r = arg;
	metronome_Run row;
	struct err e;
	if (!str_starts(key, str_of(jobs[r->job])))
		return false;
	if (pb_read(r->arena, metronome_Run_fields, value, &row, &e) != 0)
		sim_fail(r->s, "%s", e.text);
	slot_of(r, row.due_us)->ran++;
	return true;
}

static int64_t last_due(struct sim *s, struct kv_txn *txn, struct arena *a, size_t job)
{
	metronome_Job row;
	struct str bytes;
	struct err e = { 0 };
	if (kv_get(txn, metronome_tables[1], str_of(jobs[job]), &bytes, &e) != 0 || pb_read(a, metronome_Job_fields, bytes, &row, &e) != 0)
		sim_fail(s, "%s", e.text);
	return row.last_due_us;
}

static void check_job(struct sim *s, size_t job)
{
	const struct member *leader = sim_leader(s);
	struct site *site = leader->service;
	struct schedules *l = load_of(s);
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_TXN struct kv_txn *txn = NULL;
	struct reading r = { s, &a, job };
	struct err e = { 0 };
	metronome_Past *missed;
	size_t count;
	if (store_read(leader->store, &txn, &e) != 0 || kv_each(txn, metronome_tables[2], str_of(arena_printf(&a, "%s/", jobs[job])), on_run, &r, &e) != 0 ||
	    job_store_history(site->master.metronome, &a, jobs[job], metronome_Outcome_MISSED, SLOTS, &missed, &count, &e) != 0)
		sim_fail(s, "%s", e.text);
	for (size_t i = 0; i < count; i++)
		slot_of(&r, missed[i].created_us)->missed++;
	int64_t until = (last_due(s, txn, &a, job) - l->first_us) / MINUTE, now = (loop_unix_us(leader->loop) - l->first_us) / MINUTE;
	if (until < now - STEP_MINUTES(job))
		sim_fail(s, "%s was last seen to %lld minutes ago", jobs[job], (long long)(now - until));
	for (int64_t at = 1; at <= until; at++) {
		const struct slot *slot = &l->slots[job][at];
		int due = (l->first_us / MINUTE + at) % STEP_MINUTES(job) == 0;
		if (slot->ran + slot->missed != due)
			sim_fail(s, "%s, minute %lld: it was due %d times, ran %d times and was reported as missed %d times", jobs[job], (long long)at, due,
				 slot->ran, slot->missed);
		l->made += (size_t)due;
	}
}

/* ---- the kind ---- */

static void begin(struct sim *s) { s->load = xcalloc(1, sizeof(struct schedules)); }
static void end(struct sim *s) { free(MOVE(s->load)); }
static void nothing(struct sim *s) { (void)s; }
static bool idle(struct sim *s) { (void)s; return true; }
static size_t count(const struct sim *s) { return load_of(s)->made; }

static void check(struct sim *s)
{
	for (size_t i = 0; i < ARRAY_LEN(jobs); i++)
		check_job(s, i);
}

static const struct sim_kind sim_jobs = {
	"jobs", begin, end, open_member, close_member, member_gone, nothing, nothing, idle, check, count,
};

/* In two, of which one leads on, or in three, of which mostly none can. */
static void cut_apart(struct sim *s)
{
	uint64_t parts = 2 + rnd_below(&s->rnd, 2), side[SIM_MEMBERS];
	for (size_t i = 0; i < s->member_count; i++)
		side[i] = rnd_below(&s->rnd, parts);
	for (size_t i = 0; i < s->member_count; i++)
		for (size_t k = 0; k < s->member_count; k++)
			s->cut[i][k] = side[i] != side[k];
	sim_say(s, 0, "the masters are cut into %d parts", (int)parts);
}

/* What breaks now breaks just when runs begin: until a moment around the next full minute but one. */
static void run_to_due_time(struct sim *s)
{
	int64_t left = MINUTE - loop_unix_us(sim_running(s, 0)->loop) % MINUTE;
	sim_run(s, left + MINUTE - 20 * MSEC + (int64_t)rnd_below(&s->rnd, 60 * MSEC));
}

void jobs_run(uint64_t seed, struct chaos_figures *out)
{
	struct sim *s = sim_new(&sim_jobs, seed, seed % 2 ? 5 : 3);
	s->election_ms = 2000;                   /* less to simulate: the cuts are long */
	if (!sim_run_until(s, sim_settled, START_US))
		sim_fail(s, "no cluster in %d s", (int)(START_US / SEC));
	sim_in_turn(sim_leader(s), make_jobs, sim_leader(s));
	sim_run(s, SEC);
	for (int i = 0; i < CUTS; i++) {
		run_to_due_time(s);
		if (sim_leader(s) && rnd_below(&s->rnd, 3) == 0)
			sim_crash(sim_leader(s), true, (int64_t)rnd_below(&s->rnd, CUT_US));
		cut_apart(s);
		sim_run(s, CUT_US);
		sim_heal(s);
	}
	sim_run(s, 2 * MINUTE);
	if (!sim_run_until(s, sim_settled, START_US))
		sim_fail(s, "not healed after %d s", (int)(START_US / SEC));
	s->kind->check(s);
	*out = (struct chaos_figures){ .events = s->event_count, .operations = s->kind->count(s), .leaders = store_term(sim_leader(s)->store) };
	for (size_t i = 0; i < s->member_count; i++)
		out->crashes += s->members[i].lives - 1;
	sim_free(s);
}
