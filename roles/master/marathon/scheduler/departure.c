/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/scheduler/departure.h"

#include "roles/master/marathon/scheduler/match.h"

#define RUNS_US   (15 * MINUTE) /* for steps to finish */
#define FORCED_US (5 * MINUTE)  /* then a forced drain no longer waits for replacements */
#define LEAST_US  (30 * SEC)    /* replacements get this long, however short max_grace_period is */
#define RETURN_US (5 * SEC) /* until agents are back at a new leader, there seems to be no room */

bool departure_is_bound(const struct spec *s)
{
	return s->volume_count > 0 || s->mounts.count > 0;
}

void departure_count(struct departure *d, struct instance *const *all, size_t count,
		     const char *agent_id)
{
	for (size_t k = 0; k < count; k++) {
		const struct instance *i = all[k];
		if (i->killing)
			continue;
		if (cstr_eq(i->agent_id, agent_id)) {
			d->here++;
			d->ready_here += instance_has_served(i);
			d->forced_us = i->forced_us;
		} else if (!i->leaving && i->state != mesos_v1_TaskState_TASK_UNREACHABLE) {
			d->elsewhere++;
			d->ready_elsewhere += instance_ready(i) && i->visible;
		}
	}
}

int64_t departure_needs(const struct departure *d)
{
	int64_t replacements = MIN(d->spec->instances - d->elsewhere, d->here);
	int64_t below_floor = MAX(reconcile_health_floor(d->spec) - d->elsewhere, (int64_t)0);
	return d->spec->every_node ? 0 : MAX(replacements, below_floor);
}

enum fate departure_fate(const struct departure *d)
{
	if (d->spec->every_node)
		return FATE_ENDS;
	if (d->switches || d->is_standby)
		return d->switches ? FATE_SWITCHES : FATE_PAUSES;
	if (departure_is_bound(d->spec))
		return FATE_WAITS;
	if (d->fails)
		return FATE_FAILS;
	if (d->room < departure_needs(d))
		return FATE_NO_ROOM;
	return reconcile_health_floor(d->spec) == 0 ? FATE_RESTARTS : FATE_MOVES;
}

int64_t departure_remaining(const struct departure *d)
{
	int64_t now = MIN(d->ready_here + d->ready_elsewhere, d->spec->instances);
	bool replaced = !departure_is_bound(d->spec) && !d->fails;
	if (d->switches)
		return now;
	return MIN(now, replaced ? d->elsewhere + d->room : d->ready_elsewhere);
}

bool departure_is_blocked(const struct departure *d)
{
	enum fate fate = departure_fate(d);
	int64_t least = reconcile_health_floor(d->spec);
	if (fate == FATE_NO_ROOM || fate == FATE_FAILS)
		least = MAX(least, MIN(d->spec->instances, (int64_t)1));
	return d->ready_here > 0 && fate != FATE_MOVES && fate != FATE_ENDS &&
	       departure_remaining(d) < least;
}

bool departure_has_downtime(const struct departure *d)
{
	bool gap = d->ready_elsewhere == 0 && reconcile_health_floor(d->spec) == 0;
	return d->ready_here > 0 && !d->switches && !d->is_standby &&
	       (gap || departure_remaining(d) == 0);
}

bool departure_goes_first(const struct departure *d)
{
	return !departure_is_bound(d->spec) && !d->fails && !d->spec->every_node &&
	       (departure_needs(d) == 0 || d->room > 0 || d->elsewhere > d->ready_elsewhere);
}

bool departure_holds_others(const struct departure *d)
{
	return departure_goes_first(d) || d->switches ||
	       (departure_is_blocked(d) && d->forced_us == 0);
}

bool departure_is_due(const struct departure *d, int64_t drain_us, bool last)
{
	static const struct resources nothing;
	bool fixed_ports = match_missing_port(d->spec, &nothing) > 0;
	return (last || departure_goes_first(d)) &&
	       (!fixed_ports || drain_us >= DEPARTURE_NOTICE_US);
}

/*
 * Whether it is the turn of the instances without a replacement. A maintenance window never stops
 * those: only the operator knows when the work really begins.
 */
static bool only_last_are_left(const struct drain_facts *f)
{
	bool agents_return = f->since_us < f->elected_us && f->unix_us < f->elected_us + RETURN_US;
	return f->draining && f->connected && !agents_return && !f->busy &&
	       f->unix_us - f->since_us >= f->notice_us;
}

/* Its minimum protects every instance, so marking them only queues replacements and shows why. */
static bool can_only_queue(const struct departure *d)
{
	return departure_fate(d) == FATE_NO_ROOM && d->forced_us == 0 &&
	       d->here + d->elsewhere <= reconcile_health_floor(d->spec);
}

/* A longer notice than usual postpones the drain. */
static int64_t age_us(const struct drain_facts *f)
{
	return f->unix_us - f->since_us - MAX(f->notice_us - DEPARTURE_NOTICE_US, (int64_t)0);
}

/* Callers of Mesos' API expect max_grace_period to limit the whole drain. */
static int64_t patience_us(const struct drain_facts *f, int64_t least_us, int64_t most_us)
{
	return f->bounded && f->grace_us >= 0 ? MIN(MAX(f->grace_us, least_us), most_us) : most_us;
}

enum departure_move departure_decide(const struct drain_facts *f, const struct departure *d,
				     bool host_data)
{
	if (!f->draining && host_data)
		return DEPARTURE_STAYS; /* nobody is asked before a maintenance window */
	bool last = only_last_are_left(f) || (f->draining && can_only_queue(d));
	bool overdue = f->unix_us - d->forced_us > patience_us(f, LEAST_US, FORCED_US);
	if (d->switches)
		return d->forced_us != 0 && overdue ? DEPARTURE_EVICTED : DEPARTURE_STAYS;
	if (!departure_is_due(d, age_us(f), last))
		return DEPARTURE_STAYS;
	bool forced = d->forced_us != 0 && (overdue || !departure_goes_first(d));
	return d->spec->every_node || forced ? DEPARTURE_EVICTED : DEPARTURE_LEAVES;
}

bool departure_evicts_runs(const struct drain_facts *f)
{
	return f->draining && age_us(f) > patience_us(f, 0, RUNS_US);
}
