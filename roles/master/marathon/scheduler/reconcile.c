/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Scaling, updates, restarts, drains and removal follow one stateless rule, modelled on Marathon's
 * TaskReplaceActor and scale checks:
 *
 *     fresh   instances of the current configuration that may stay on their agent
 *     old     all other instances
 *     dying   instances being killed; they take room until they have ended
 *
 *     launch  while fresh < wanted and all < ceiling
 *     kill    old instances that are not running
 *             old ready instances, while the number of ready ones stays >= floor
 *             old unready instances, one per ready fresh one, or to make room
 *             surplus fresh instances, once no old one is left
 *             evicted instances, at once
 *
 * With a canary or blue/green strategy, ready old instances stay until enough fresh ones have been
 * visible for long enough. Only that many fresh ones are launched until then. Meanwhile, and while a
 * new version fails, old instances that end or must leave are restored with the old version.
 *
 * An instance is ready when it is running, all its health checks are good and its readiness check
 * has passed once. One failed check therefore never kills a running old instance before a better
 * one exists. A fresh instance replaces an old one only when it is also visible: reachable by DNS
 * name and virtual IP on every node.
 */
#include "roles/master/marathon/scheduler/reconcile.h"

#include <math.h>

#include "roles/master/marathon/scheduler/match.h"

static bool needs_own_place(const struct spec *s) { return s->volume_count > 0 || s->claim_count > 0 || mounts_have_docker(&s->mounts); }

/*
 * With exclusive volumes a new instance needs an old one's place, so at least one must stop first,
 * as in Marathon.
 */
int64_t reconcile_health_floor(const struct spec *s)
{
	int64_t least = (int64_t)ceil((double)s->instances * s->health_min - 1e-9);
	return needs_own_place(s) ? MIN(least, MAX(s->instances - 1, (int64_t)0)) : least;
}

int64_t reconcile_ceiling(const struct spec *s)
{
	if (needs_own_place(s))
		return s->instances;
	int64_t most = (int64_t)floor((double)s->instances * (1 + s->over_max) + 1e-9);
	/* If floor and ceiling are equal, no progress is possible; Marathon allows one extra. */
	return most == reconcile_health_floor(s) && s->instances > 0 ? most + 1 : most;
}

/* Counts of instances that are not being killed. Each is a subset of the previous one. */
struct headcount { int64_t all, running, healthy, ready, visible; };

struct census {
	struct headcount fresh, old;        /* of the current configuration; of others */
	struct headcount kept;          /* those old ones that may stay on their agent */
	int64_t dying;
	int64_t stranded;               /* dying ones that a deployment does not wait for */
	int64_t proven;                 /* fresh ones that were visible for observe_us */
	int64_t must_prove;             /* how many have to be, even if no old one is left */
};

static void wake_at(struct reconcile_out *out, int64_t when)
{
	if (out->wake_us == 0 || when < out->wake_us)
		out->wake_us = when;
}

/* Returns how long to wait for an unreachable instance; own_us is from its unreachableStrategy. */
static int64_t patience_us(const struct reconcile_in *in, const struct instance *i, int64_t own_us)
{
	return i->agent_removed ? own_us : MAX(own_us, in->lost_grace_us);
}

/* Whether it has been unreachable for so long that it no longer counts. */
static bool given_up(const struct reconcile_in *in, const struct instance *i)
{
	if (i->state != mesos_v1_TaskState_TASK_UNREACHABLE)
		return false;
	return !in->spec || (!in->spec->unreachable_kept && in->unix_us >= i->since_us + patience_us(in, i, in->spec->inactive_after_us));
}

/*
 * Expunges an instance that has been unreachable for long enough, or sets a time to check again.
 * A successor takes over exclusive external volumes, so an instance with those must not come back.
 */
static void expunge_or_wait(const struct reconcile_in *in, struct instance *i, struct reconcile_out *out)
{
	const struct spec *s = in->spec;
	if (i->state != mesos_v1_TaskState_TASK_UNREACHABLE || (s && s->unreachable_kept))
		return;
	if (!s || (s->claim_count > 0 && given_up(in, i)) ||
	    in->unix_us >= i->since_us + patience_us(in, i, s->expunge_after_us))
		out->expunge[out->expunge_count++] = i;
	else
		wake_at(out, i->since_us + patience_us(in, i, given_up(in, i) ? s->expunge_after_us : s->inactive_after_us));
}

static bool is_old(const struct reconcile_in *in, const struct instance *i) { return !in->spec || !instance_stays(i, in->spec); }

bool instance_has_served(const struct instance *i)
{
	for (size_t k = 0; k < i->check_count; k++)
		if (i->checks[k].first_success_us == 0)
			return instance_ready(i);
	return instance_running(i) && !i->awaits_readiness;
}

int64_t instance_ready_by_us(const struct instance *i, const struct spec *s)
{
	bool awaits_answer = i->check_count > 0 && !i->checks[0].has_healthy && !i->checks[0].cause;
	return i->started_us + s->ready_us + (awaits_answer ? s->first_check_us : 0);
}

bool instance_is_excused(const struct instance *i, const struct spec *s, int64_t check_failed_us, int64_t unix_us)
{
	return s && s->ready_us > 0 && check_failed_us != 0 && i->staged_us > check_failed_us &&
	       instance_current(i, s) && instance_running(i) && !instance_healthy(i) && !i->killing &&
	       unix_us >= instance_ready_by_us(i, s);
}

/* It serves nobody and must not hold up its drain. */
static bool leaves_at_once(const struct instance *i) { return i->leaving && !i->killing && !instance_has_served(i); }

/* A migration that was given up must not begin while its app waits for its turn. */
static bool is_abandoned_run(const struct reconcile_in *in, const struct instance *i)
{
	bool starts = i->state == mesos_v1_TaskState_TASK_STAGING || i->state == mesos_v1_TaskState_TASK_STARTING;
	return starts && in->hold && in->spec && in->spec->run_once && !instance_current(i, in->spec);
}

/* ---- kill order ---- */

struct victim {
	struct instance *instance;
	const char *group;      /* its value of the GROUP_BY field, or NULL */
	int64_t rank;           /* how many of its group are killed after it */
};

/* Lower classes are killed first. */
static int kill_class(const struct instance *i)
{
	switch (i->state) {
	case mesos_v1_TaskState_TASK_UNREACHABLE:
		return 0;
	case mesos_v1_TaskState_TASK_STAGING:
		return 1;
	case mesos_v1_TaskState_TASK_STARTING:
		return 2;
	default:
		return instance_ready(i) ? 4 : 3;
	}
}

static int64_t active_since(const struct instance *i) { return i->started_us ? i->started_us : i->staged_us; }

static bool goes_before(const struct spec *s, const struct instance *a, const struct instance *b)
{
	if (kill_class(a) != kill_class(b))
		return kill_class(a) < kill_class(b);
	if (active_since(a) != active_since(b))
		return (active_since(a) > active_since(b)) != (s && s->oldest_first);
	return strcmp(a->task_id, b->task_id) > 0;
}

static int by_group(const void *a, const void *b, void *spec)
{
	const struct victim *x = a, *y = b;
	int order = strcmp(x->group ? x->group : "", y->group ? y->group : "");
	return order ? order : goes_before(spec, x->instance, y->instance) ? -1 : 1;
}

/*
 * Orders unready instances first, then leaving ones, then those of the largest groups to keep the
 * rest balanced, then by goes_before.
 */
static int by_rank(const void *a, const void *b, void *spec)
{
	const struct victim *x = a, *y = b;
	if (instance_ready(x->instance) != instance_ready(y->instance))
		return instance_ready(x->instance) ? 1 : -1;
	if (x->instance->leaving != y->instance->leaving)
		return x->instance->leaving ? -1 : 1;
	if (x->rank != y->rank)
		return x->rank > y->rank ? -1 : 1;
	return goes_before(spec, x->instance, y->instance) ? -1 : 1;
}

static const struct constraint *group_by(const struct spec *s)
{
	for (size_t i = 0; s && i < s->constraint_count; i++)
		if (s->constraints[i].op == OP_GROUP_BY)
			return &s->constraints[i];
	return NULL;
}

/*
 * With GROUP_BY, ranks the victims within each group, counting down. Otherwise all ranks are equal.
 */
static void rank(struct arena *a, const struct spec *s, struct victim *list, size_t count)
{
	const struct constraint *c = group_by(s);
	if (!c)
		return;
	for (size_t k = 0; k < count; k++) {
		const struct instance *i = list[k].instance;
		const struct place at = { .hostname = i->host, .attributes = i->attributes, .attribute_count = i->attribute_count };
		list[k].group = place_value(a, at, c->field);
	}
	qsort_r(list, count, sizeof(*list), by_group, (void *)s);
	for (size_t k = count; k-- > 0; )
		list[k].rank = k + 1 < count && cstr_eq(list[k].group, list[k + 1].group) ? list[k + 1].rank + 1 : 0;
}

enum victims { AMONG_FRESH, AMONG_OLD, AMONG_LEAVING };

static bool is_among(const struct reconcile_in *in, const struct instance *i, enum victims among)
{
	if (i->killing || i->eviction != EVICT_NOT || given_up(in, i) || leaves_at_once(i))
		return false;
	return among == AMONG_LEAVING ? i->leaving : is_old(in, i) == (among == AMONG_OLD);
}

/* Kills the n most expendable instances. */
static void kill_some(const struct reconcile_in *in, struct reconcile_out *out, enum victims among, int64_t n)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	size_t found = 0;
	if (n <= 0)
		return;
	struct victim *list = xcalloc(in->count + 1, sizeof(*list));
	for (size_t k = 0; k < in->count; k++) {
		struct instance *i = in->instances[k];
		if (is_among(in, i, among))
			list[found++].instance = i;
	}
	if ((int64_t)found > n) {
		rank(&a, in->spec, list, found);
		qsort_r(list, found, sizeof(*list), by_rank, (void *)in->spec);
	}
	for (size_t k = 0; k < found && (int64_t)k < n; k++) {
		if (!in->may_stop || in->may_stop(in->arg, list[k].instance))
			out->kill[out->kill_count++] = list[k].instance;
		else
			out->spared++;
	}
	free(list);
}

/* ---- counting instances ---- */

static void count_in(struct headcount *t, const struct instance *i)
{
	bool running = instance_running(i), healthy = running && instance_healthy(i);
	t->all++;
	t->running += running;
	t->healthy += healthy;
	t->ready += instance_ready(i);
	t->visible += instance_ready(i) && i->visible;
}

static void count_as_good(struct headcount *t)
{
	t->all++;
	t->running++;
	t->healthy++;
	t->ready++;
	t->visible++;
}

/* Returns when the newest old instance was launched, or 0. */
static int64_t last_old_us(const struct reconcile_in *in)
{
	int64_t last = 0;
	for (size_t k = 0; k < in->count; k++)
		if (is_old(in, in->instances[k]))
			last = MAX(last, in->instances[k]->staged_us);
	return last;
}

/* An instance that was launched before an old one needs no trial: a rollback is returning to it. */
static bool is_proven(const struct reconcile_in *in, const struct instance *i, int64_t old_us, struct reconcile_out *out)
{
	if (!instance_ready(i) || !i->visible)
		return false;
	if (i->staged_us < old_us)
		return true;
	int64_t then = i->visible_us + in->spec->observe_us;
	if (in->unix_us < then)
		wake_at(out, then);
	return in->unix_us >= then;
}

/*
 * A lost machine cannot confirm a kill, so a deployment finishes without it, as in Marathon. The
 * kill is repeated if the machine returns. Apps that must never run twice wait for it.
 */
static bool is_stranded(const struct spec *s, const struct instance *i)
{
	return i->state == mesos_v1_TaskState_TASK_UNREACHABLE && s && !s->unreachable_kept &&
	       !needs_own_place(s);
}

static struct census take_census(const struct reconcile_in *in, struct reconcile_out *out)
{
	struct census c = { 0 };
	bool has_trial = in->spec && in->spec->upgrade != UPGRADE_ROLLING;
	int64_t old_us = has_trial && !in->observes ? last_old_us(in) : 0;
	for (size_t k = 0; k < in->count; k++) {
		struct instance *i = in->instances[k];
		bool stops = i->eviction != EVICT_NOT || is_abandoned_run(in, i) || (leaves_at_once(i) && !given_up(in, i));
		if (stops && !i->killing)
			out->kill[out->kill_count++] = i;
		if (i->eviction == EVICT_FORGET) {
			out->expunge[out->expunge_count++] = i;
			continue;
		}
		expunge_or_wait(in, i, out);
		if (given_up(in, i))
			continue;
		if (i->killing || stops) {
			c.dying++;
			c.stranded += is_stranded(in->spec, i);
			continue;
		}
		if (!is_old(in, i) && instance_is_excused(i, in->spec, in->check_failed_us, in->unix_us)) {
			count_as_good(&c.fresh);
			c.proven += has_trial;
			continue;
		}
		count_in(is_old(in, i) ? &c.old : &c.fresh, i);
		if (is_old(in, i) && !i->leaving)
			count_in(&c.kept, i);
		if (has_trial && !is_old(in, i))
			c.proven += is_proven(in, i, old_us, out);
	}
	/* Without spare room, the last old instance may have had to stop before the trial. */
	if (has_trial && in->observes && reconcile_ceiling(in->spec) <= in->spec->instances)
		c.must_prove = MIN(in->spec->canaries, in->spec->instances);
	return c;
}

/* Returns how many fresh instances must prove themselves before old ones stop, or 0. */
static int64_t on_trial(const struct reconcile_in *in, const struct census *c)
{
	const struct spec *s = in->spec;
	if (!s || s->upgrade == UPGRADE_ROLLING)
		return 0;
	int64_t wanted = s->upgrade == UPGRADE_CANARY ? MIN(s->canaries, s->instances) : s->instances;
	/* A drain by itself brings nothing new to try. */
	bool old_serves = (in->observes ? c->old.ready : c->kept.ready) > 0;
	/* A cancelled drain leaves a canary beside its replacement. More than that have passed the trial. */
	bool only_canaries = c->fresh.all <= wanted || (c->fresh.all <= 2 * wanted && c->fresh.all < s->instances);
	bool old_returns = in->fallback_count > 0 && only_canaries;
	return (old_serves || old_returns) && c->proven < wanted ? wanted : 0;
}

/* ---- decisions ---- */

static void wait_for(struct reconcile_out *out, enum wait what, int64_t waiting, int64_t of)
{
	if (out->waits != WAIT_NOTHING || waiting <= 0)
		return;
	out->waits = what;
	out->waiting = waiting;
	out->waiting_of = of;
}

/* Records the first wait reason that applies. */
static void say_what_it_waits_for(const struct reconcile_in *in, const struct census *c, struct reconcile_out *out)
{
	int64_t wanted = in->spec ? in->spec->instances : 0, all = c->fresh.all + c->old.all + c->dying;
	wait_for(out, WAIT_IMAGE, out->spared, (int64_t)in->count);
	wait_for(out, WAIT_LAUNCH, out->launch, wanted);
	if (in->spec) {
		wait_for(out, WAIT_RUNNING, c->fresh.all - c->fresh.running, wanted);
		wait_for(out, WAIT_HEALTH, c->fresh.running - c->fresh.healthy, wanted);
		wait_for(out, WAIT_READY, c->fresh.healthy - c->fresh.ready, wanted);
		wait_for(out, WAIT_VISIBLE, c->fresh.ready - c->fresh.visible, wanted);
		int64_t trial = MAX(on_trial(in, c), c->must_prove);
		wait_for(out, WAIT_TRIAL, MIN(trial, c->fresh.visible) - c->proven, trial);
		wait_for(out, WAIT_OLD, c->old.all, all);
	}
	wait_for(out, WAIT_END, c->dying + (int64_t)out->kill_count, all);
}

/*
 * Returns how many running old instances must stop so that those on trial can start. Dying
 * instances do not count: their room is about to be free.
 */
static int64_t trial_lacks_room(const struct spec *s, const struct census *c, int64_t trial)
{
	return c->fresh.all < trial ? c->old.running + trial - reconcile_ceiling(s) : 0;
}

static void replace_old(const struct reconcile_in *in, const struct census *c, struct reconcile_out *out)
{
	const struct spec *s = in->spec;
	int64_t spare = MAX(c->fresh.visible + c->old.ready - reconcile_health_floor(s), (int64_t)0);
	int64_t idle = c->old.all - c->old.running, unready = c->old.running - c->old.ready;
	/* Kill unready old instances that fresh ones have replaced, or whose room is needed. */
	int64_t needed = MAX(s->instances - c->fresh.visible, (int64_t)0), replaced = c->old.running - needed;
	int64_t room = MAX(reconcile_ceiling(s) - c->fresh.all - c->old.running - c->dying, (int64_t)0);
	int64_t crowding = s->instances - c->fresh.all - room, useless = MAX(replaced, crowding);
	useless = MAX(MIN(useless, unready), (int64_t)0);
	int64_t trial = on_trial(in, c);
	int64_t moved = c->kept.visible >= s->instances ? c->old.all - c->kept.all : 0;      /* and restored elsewhere */
	if (trial > 0)
		spare = MIN(spare, MAX(trial_lacks_room(s, c, trial) - useless, moved));
	kill_some(in, out, AMONG_OLD, idle + useless + MIN(spare, c->old.ready));
	kill_some(in, out, AMONG_FRESH, MIN(c->fresh.all - s->instances, spare - c->old.ready));
}

/* Returns how many instances of the old version must run while the new one is unproven, or 0. */
static int64_t old_wanted(const struct reconcile_in *in, const struct census *c)
{
	if (in->fallback_count == 0)
		return 0;
	const struct spec *s = in->spec;
	int64_t trial = on_trial(in, c), before = MIN(in->fallback_count, s->instances);
	if (trial > 0 && c->fresh.all <= trial)
		return MIN(before, reconcile_ceiling(s) - trial);
	return in->fails && c->fresh.visible == 0 ? MIN(in->fallback_count, reconcile_health_floor(s)) : 0;
}

/* Asks for `count` instances of the old version, unless that version pauses after a failure. */
static void restore(const struct reconcile_in *in, int64_t count, struct reconcile_out *out)
{
	if (in->unix_us >= in->restore_pause_us)
		out->restore = MAX(count, (int64_t)0);
	else if (count > 0)
		wake_at(out, in->restore_pause_us);
}

/* Brings the old version back to `wanted` instances. Leaving ones stop as their replacements serve. */
static void keep_old(const struct reconcile_in *in, const struct census *c, int64_t wanted, int64_t room, struct reconcile_out *out)
{
	int64_t leaving = c->old.all - c->kept.all;
	int64_t least = MAX(wanted, reconcile_health_floor(in->spec) - c->fresh.visible);
	restore(in, MIN(wanted - c->kept.all, room), out);
	kill_some(in, out, AMONG_LEAVING, c->kept.visible + leaving - least);
}

void reconcile(const struct reconcile_in *in, struct reconcile_out *out)
{
	const struct spec *s = in->spec;
	*out = (struct reconcile_out){ .kill = out->kill, .expunge = out->expunge };
	struct census c = take_census(in, out);
	if (in->hold) {
		if (s && s->start_suffices)      /* startAfter: a migration may take long, so the old version is kept alive */
			restore(in, MIN(in->fallback_count, s->instances) - c.kept.all - c.fresh.all - c.dying, out);
		out->waits = WAIT_TURN;
		out->waiting = out->waiting_of = s ? s->instances : c.fresh.all;
		return;
	}
	int64_t room = s ? MAX(reconcile_ceiling(s) - c.fresh.all - c.old.all - c.dying, (int64_t)0) : 0;
	int64_t old = old_wanted(in, &c), trial = on_trial(in, &c);
	if (!s)
		kill_some(in, out, AMONG_OLD, c.old.all);
	else if (c.kept.visible < old && c.kept.all <= old && (room > 0 || c.fresh.all > 0))
		keep_old(in, &c, old, room, out);
	else if (c.old.all > 0)
		replace_old(in, &c, out);
	else
		kill_some(in, out, AMONG_FRESH, c.fresh.all - s->instances);
	int64_t wanted = trial > 0 ? trial : s ? s->instances : 0;
	int64_t missing = MAX(MIN(wanted - c.fresh.all, room - out->restore), (int64_t)0);
	if (in->volume_held)
		wait_for(out, WAIT_VOLUME, missing, wanted);
	else
		out->launch = missing;
	bool settled = c.old.all == 0 && c.dying == c.stranded && out->kill_count == 0 && trial == 0 && c.proven >= c.must_prove &&
		       (s ? c.fresh.all == s->instances && c.fresh.visible == s->instances : c.fresh.all == 0);
	out->done = settled && in->unfinished == 0;
	if (settled)
		wait_for(out, WAIT_FINISH, in->unfinished, in->unfinished_of);
	else
		say_what_it_waits_for(in, &c, out);
}
