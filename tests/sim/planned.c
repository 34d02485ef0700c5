/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Planned work on one app: drains, good and bad releases, half-broken agents, crashes and changes of
 * the leader, in random order. Marathon's pure rules decide (reconcile, departure, spread, strikes);
 * agents and the glue between the rules are modelled here.
 *
 * What must hold: no kill takes the app below its minimum, no launch above its maximum, a version
 * is tried before it spreads, and in the end everything has moved, although one agent stays broken.
 */
#include <math.h>
#include <stdio.h>
#include <unistd.h>

#include "net/base/rnd.h"
#include "roles/master/marathon/scheduler/departure.h"
#include "roles/master/marathon/scheduler/spread.h"
#include "tests/sim/planned.h"

#define AGENTS        5
#define TASKS_MAX     32
#define STORM_SECONDS 2000
#define CALM_SECONDS  280

struct planned_agent {
	char id[4];
	int64_t drain_us; /* since when; 0: not draining */
	bool broken;
};

struct planned_task {
	struct instance in; /* first */
	struct planned_agent *agent;
	bool bad;
};

struct planned {
	uint64_t seed;
	struct rnd rnd;
	struct arena arena;
	int64_t now_us;
	struct planned_agent agents[AGENTS];
	struct instance *tasks[TASKS_MAX];
	size_t count;

	struct spec spec, good; /* good: the last version whose deployment finished */
	bool bad, deploying, fails, done;
	int64_t served_us;      /* when an instance of this version first served; 0: never */
	int64_t pause_until_us; /* for `good` */
	struct strikes strikes;
	struct chaos_figures figures;
};

static struct planned_task *task_of(struct instance *i)
{
	return (struct planned_task *)i;
}

static bool one_in(struct planned *s, uint64_t n)
{
	return rnd_below(&s->rnd, n) == 0;
}

static void must(const struct planned *s, bool holds, const char *otherwise)
{
	unsigned long long seed = s->seed;
	if (holds)
		return;
	printf("seed %llu, second %lld: %s\n%lld instances of %s, kind %d, minimum %g, over %g\n",
	       seed, (long long)(s->now_us / SEC), otherwise, (long long)s->spec.instances,
	       s->spec.last_config_change_at, s->spec.upgrade, s->spec.health_min,
	       s->spec.over_max);
	for (size_t k = 0; k < s->count; k++) {
		const struct instance *i = s->tasks[k];
		printf("  %s on %s%s%s%s\n", i->config, i->agent_id,
		       instance_ready(i) ? " ready" : "", i->leaving ? " leaving" : "",
		       i->killing ? " killing" : "");
	}
	printf("replay: make sim SIM=planned SEEDS=%llu-%llu\n", seed, seed);
	(void)fflush(stdout);
	_exit(1);
}

/* ---- the promises, in terms of the manual ---- */

static int64_t minimum(const struct spec *s)
{
	return s->claim_count > 0 ? 0 : (int64_t)ceil((double)s->instances * s->health_min);
}

static int64_t maximum(const struct spec *s)
{
	int64_t most = (int64_t)((double)s->instances * (1 + s->over_max));
	return s->claim_count > 0 ? 1 : MAX(most, minimum(s) + 1);
}

static int64_t count_ready(const struct planned *s)
{
	int64_t n = 0;
	for (size_t k = 0; k < s->count; k++)
		n += instance_ready(s->tasks[k]);
	return n;
}

static void check_trial(const struct planned *s)
{
	int64_t fresh = 0;
	for (size_t k = 0; k < s->count; k++)
		fresh += instance_stays(s->tasks[k], &s->spec) && !s->tasks[k]->killing;
	bool watched = s->served_us != 0 && s->now_us >= s->served_us + s->spec.observe_us;
	if (s->deploying && s->spec.upgrade == UPGRADE_CANARY && !watched)
		must(s, fresh <= s->spec.canaries, "an unproven version has spread");
}

/* ---- the leader ---- */

static void launch(struct planned *s, const struct spec *version)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct spot spots[AGENTS];
	for (size_t k = 0; k < AGENTS; k++)
		spots[k] = (struct spot){ .agent_id = s->agents[k].id };
	struct spots *all = spots_new(&a, spots, AGENTS);
	struct spread *sp = spread_new(&a, all, version, (struct placed){ s->tasks, s->count });
	spread_mind(sp, &s->strikes, s->now_us);
	for (size_t k = 0; k < AGENTS; k++)
		if (s->agents[k].drain_us != 0)
			spread_refuse(sp, k);
	ssize_t best = spread_next(sp);
	spots_fini(all);
	if (best < 0)
		return;

	struct planned_task *t = arena_new(&s->arena, struct planned_task);
	t->agent = &s->agents[best];
	t->bad = version == &s->spec && s->bad;
	t->in = (struct instance){
		.task_id = arena_printf(&s->arena, "t%llu",
					(unsigned long long)s->figures.operations++),
		.config = (char *)version->last_config_change_at,
		.agent_id = t->agent->id,
		.state = mesos_v1_TaskState_TASK_STAGING,
		.staged_us = s->now_us,
	};
	s->tasks[s->count++] = &t->in;
	must(s, (int64_t)s->count <= maximum(&s->spec),
	     "more instances run than its strategy or volume allows");
}

static void mark_leaving(struct planned *s)
{
	bool room = false;
	for (size_t k = 0; k < AGENTS; k++)
		room |= s->agents[k].drain_us == 0;
	for (size_t k = 0; k < s->count; k++) {
		struct instance *i = s->tasks[k];
		int64_t since_us = task_of(i)->agent->drain_us;
		struct departure d = { .spec = &s->spec, .fails = s->fails };
		departure_count(&d, s->tasks, s->count, i->agent_id);
		d.room = room ? departure_needs(&d) : 0;
		i->leaving =
			since_us != 0 &&
			(i->leaving || departure_is_due(&d, s->now_us - since_us, one_in(s, 10)));
	}
}

static void lead(struct planned *s)
{
	struct instance *kill[TASKS_MAX], *expunge[TASKS_MAX];
	struct reconcile_out out = { .kill = kill, .expunge = expunge };
	struct reconcile_in in = {
		.spec = &s->spec,
		.instances = s->tasks,
		.count = s->count,
		.unix_us = s->now_us,
		.observes = s->deploying && s->spec.upgrade != UPGRADE_ROLLING,
		.fallback_count = s->deploying && s->spec.claim_count == 0 ? s->good.instances : 0,
		.fails = s->fails,
		.restore_pause_us = s->pause_until_us,
	};
	int64_t before = count_ready(s);
	mark_leaving(s);
	reconcile(&in, &out);
	for (size_t k = 0; k < out.kill_count; k++)
		kill[k]->killing = true;
	must(s, count_ready(s) >= MIN(before, minimum(&s->spec)),
	     "planned work took it below its minimum");
	for (int64_t k = 0; k < out.restore + out.launch; k++)
		launch(s, k < out.restore ? &s->good : &s->spec);
	if (out.launch > 0) /* a cancelled drain may leave a canary beside its replacement */
		check_trial(s);
	s->done = out.done;
	s->deploying &= !out.done;
	if (out.done)
		s->good = s->spec;
}

/* What is not replicated is lost. */
static void change_leader(struct planned *s)
{
	strikes_fini(&s->strikes);
	for (size_t k = 0; k < s->count; k++)
		s->tasks[k]->leaving = s->tasks[k]->visible = false;
	s->figures.leaders++;
}

/* ---- the world ---- */

/* Returns false if the task has ended. */
static bool advance(struct planned *s, struct instance *i)
{
	const struct planned_task *t = task_of(i);
	bool current = instance_current(i, &s->spec);
	if (i->killing)
		return false;
	if (!instance_running(i) && (t->agent->broken || t->bad)) {
		if (current)
			strikes_fail(&s->strikes, i->agent_id, "no image", s->now_us);
		else
			s->pause_until_us = s->now_us + 5 * SEC;
		s->fails |= current;
		return false;
	}
	if (instance_running(i) && !i->visible) {
		i->visible = true;
		i->visible_us = s->now_us;
		if (current)
			strikes_work(&s->strikes, i->agent_id);
		if (current && s->served_us == 0)
			s->served_us = s->now_us;
		s->fails &= !current;
	}
	i->state = mesos_v1_TaskState_TASK_RUNNING;
	return true;
}

static void pass_second(struct planned *s)
{
	s->now_us += SEC;
	s->figures.events++;
	for (size_t k = s->count; k-- > 0;)
		if (one_in(s, 2) && !advance(s, s->tasks[k]))
			s->tasks[k] = s->tasks[--s->count];
	lead(s);
	must(s, !s->bad || !strikes_culprit(&s->strikes, s->now_us),
	     "a broken version accuses an agent");
}

static void release(struct planned *s, bool bad)
{
	s->spec.last_config_change_at =
		arena_printf(&s->arena, "v%lld", (long long)(s->now_us / SEC));
	s->bad = bad;
	s->deploying = true;
	s->fails = false;
	s->served_us = 0;
	strikes_fini(&s->strikes);
}

static void disturb(struct planned *s)
{
	struct planned_agent *agent = &s->agents[rnd_below(&s->rnd, AGENTS)];
	if (one_in(s, 12))
		agent->drain_us = agent->drain_us ? 0 : s->now_us;
	if (one_in(s, 40))
		agent->broken = one_in(s, 3);
	if (one_in(s, 90))
		release(s, one_in(s, 3));
	if (one_in(s, 70))
		change_leader(s);
	if (one_in(s, 40) && s->count > 0) {
		size_t k = rnd_below(&s->rnd, s->count--);
		s->tasks[k] = s->tasks[s->count];
		s->figures.crashes++;
	}
}

/* The first agent, which wins every tie, stays broken. Two others drain at once. */
static void calm_down(struct planned *s)
{
	for (size_t k = 0; k < AGENTS; k++) {
		s->agents[k].broken = k == 0;
		s->agents[k].drain_us = k == 1 || k == 2 ? s->now_us : 0;
	}
	if (s->bad)
		release(s, false);
	for (int i = 0; i < CALM_SECONDS; i++)
		pass_second(s);
	must(s, s->done && count_ready(s) == s->spec.instances, "it has not become whole");
	for (size_t k = 0; k < s->count; k++)
		must(s, task_of(s->tasks[k])->agent->drain_us == 0, "a drain has not ended");
}

void planned_run(uint64_t seed, struct chaos_figures *out)
{
	static const double shares[] = { 0, 0.25, 0.5, 1, 1 };
	struct planned s = { .seed = seed, .arena = ARENA_INIT, .now_us = SEC };
	rnd_seed(&s.rnd, seed);
	s.spec = (struct spec){ .last_config_change_at = "v0",
				.canaries = 1,
				.observe_us = 20 * SEC };
	s.spec.claim_count = one_in(&s, 8);
	s.spec.instances = s.spec.claim_count > 0 ? 1 : 1 + (int64_t)rnd_below(&s.rnd, 6);
	s.spec.upgrade = (enum upgrade_kind)(seed % 3);
	s.spec.health_min = shares[rnd_below(&s.rnd, ARRAY_LEN(shares))];
	s.spec.over_max = s.spec.upgrade == UPGRADE_BLUE_GREEN
				  ? 1
				  : shares[rnd_below(&s.rnd, ARRAY_LEN(shares))];
	s.good = s.spec;
	for (size_t k = 0; k < AGENTS; k++)
		(void)snprintf(s.agents[k].id, sizeof(s.agents[k].id), "a%zu", k);
	for (int i = 0; i < STORM_SECONDS; i++) {
		disturb(&s);
		pass_second(&s);
	}
	calm_down(&s);
	*out = s.figures;
	strikes_fini(&s.strikes);
	arena_fini(&s.arena);
}
