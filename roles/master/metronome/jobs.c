/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Jobs in memory, with one timer per schedule. A due time is stored together with the run that it
 * starts, so the next leader neither repeats nor loses it. Times that were due while there was no
 * leader are recorded as missed, or run late if `catchUp` is set.
 */
#include "net/base/log.h"
#include "net/limits.h"
#include "roles/master/metronome/metronome_int.h"

#define CHANGE_WAIT_US (50 * MSEC)
#define REPORT_WAIT_US (30 * SEC)     /* for agents to tell a new leader which tasks have ended */
#define SLEEP_MAX_US (10 * MINUTE)    /* the wall clock may be set meanwhile */

/* ---- timers ---- */

int64_t job_next_us(const struct job *j, const struct schedule *s)
{
	return cron_next(&s->cron, s->zone, MAX(loop_unix_us(j->me->loop), j->last_due_us) / SEC) * SEC;
}

static void due_arm(struct due *d);

static void start_due(struct job *j, const struct schedule *s, int64_t at_us)
{
	j->last_due_us = MAX(j->last_due_us, at_us);
	runs_supersede(j);
	if (j->run_count >= LIMIT_JOB_RUNS)
		run_missed(j, at_us, "too many earlier runs had not ended");
	else if (s->forbid && j->run_count > 0)
		run_missed(j, at_us, "the previous run had not ended (concurrencyPolicy FORBID)");
	else if (loop_unix_us(j->me->loop) - at_us >= s->starting_deadline_us)
		run_missed(j, at_us, "no master was working when it was due");
	else
		(void)run_start(j, s, at_us, NULL);
}

/*
 * Reports due times that passed with no leader, while this master was paused, or in a clock jump.
 * Returns the one to catch up instead, or 0.
 */
static int64_t report_overdue(struct job *j, const struct schedule *s, int64_t since_us)
{
	struct overdue list[OVERDUE_MAX];
	size_t n = since_us > 0 ? schedule_overdue(s, since_us, loop_unix_us(j->me->loop), list) : 0;
	for (size_t i = 0; i < n; i++) {
		if (list[i].run_late)
			return list[i].due_us;
		j->last_due_us = MAX(j->last_due_us, list[i].due_us);
		run_missed(j, list[i].due_us, list[i].more ? "no master was working when it was due, nor at later times"
							   : "no master was working when it was due");
	}
	return 0;
}

static void look_back(struct job *j, const struct schedule *s, int64_t since_us)
{
	int64_t late_us = report_overdue(j, s, since_us);
	if (late_us > 0)
		start_due(j, s, late_us);
}

static void on_due(struct loop_timer *t)
{
	struct due *d = container_of(t, struct due, timer);
	struct loop *l = d->job->me->loop;
	if (d->at_us > loop_unix_us(l)) {
		due_arm(d);
	/* starting a run stores the job's row and would undo the change; job_put handles it */
	} else if (d->job->changing) {
		loop_timer_start(l, t, CHANGE_WAIT_US, on_due);
	} else if (d->job->run_count > 0 && loop_now_us(l) < d->wait_until_us) {
		loop_timer_start(l, t, SEC, on_due);
	} else if (!loop_has_time(l)) {           /* thousands may be due in the same minute */
		loop_timer_start(l, t, 0, on_due);
	} else {
		const struct schedule *s = &d->job->definition->schedules[d->schedule];
		d->wait_until_us = 0;
		start_due(d->job, s, d->at_us);
		look_back(d->job, s, d->at_us);
		d->at_us = job_next_us(d->job, s);
		due_arm(d);
	}
}

static void due_arm(struct due *d)
{
	struct loop *l = d->job->me->loop;
	if (d->at_us > 0)
		loop_timer_start(l, &d->timer, MIN(MAX(d->at_us - loop_unix_us(l), (int64_t)0), SLEEP_MAX_US), on_due);
}

static void schedules_stop(struct job *j)
{
	for (size_t i = 0; j->due && i < j->definition->schedule_count; i++)
		loop_timer_stop(&j->due[i].timer);
	free(MOVE(j->due));
}

/* A loaded run may have ended while there was no leader, so FORBID cannot judge by it at once. */
static void due_resume(struct due *d, const struct schedule *s, int64_t since_us)
{
	int64_t late_us = report_overdue(d->job, s, since_us);
	if (late_us > 0 && s->forbid && d->job->run_count > 0) {
		d->at_us = late_us;
		d->wait_until_us = loop_now_us(d->job->me->loop) + REPORT_WAIT_US;
	} else if (late_us > 0) {
		start_due(d->job, s, late_us);
	}
}

static void schedules_start(struct job *j, bool loaded)
{
	const struct job_definition *d = j->definition;
	int64_t since_us = j->last_due_us;        /* the same for all its schedules */
	j->due = xcalloc(d->schedule_count + 1, sizeof(*j->due));
	for (size_t i = 0; i < d->schedule_count; i++) {
		const bool runs = d->schedules[i].enabled && !j->me->master->node.rehearsal;
		j->due[i] = (struct due){ .job = j, .schedule = i, .at_us = runs ? job_next_us(j, &d->schedules[i]) : 0 };
		if (loaded && runs)
			due_resume(&j->due[i], &d->schedules[i], since_us);
		due_arm(&j->due[i]);
	}
}

/* ---- dependencies ---- */

const char *jobs_cycle(const struct metronome *me, const struct job_definition *changed)
{
	const struct job_definition **todo = xcalloc(map_count(&me->jobs) + 1, sizeof(struct job_definition *));
	struct map seen = { 0 };           /* visit each job once */
	size_t count = 0;
	bool found = false;
	todo[count++] = changed;
	while (count > 0 && !found) {
		const struct job_definition *d = todo[--count];
		for (size_t i = 0; i < d->dependency_count; i++) {
			const struct job *j = job_find(me, d->dependencies[i]);
			found |= strcmp(d->dependencies[i], changed->id) == 0;
			if (j && !map_put_c(&seen, j->definition->id, todo))
				todo[count++] = j->definition;
		}
	}
	map_fini(&seen);
	free(todo);
	return found ? changed->id : NULL;
}

/* ---- the job table ---- */

/* Handles the times of one schedule from due_us on, with the job's new definition. */
static void run_pending(struct job *j, const char *schedule_id, int64_t due_us)
{
	const struct schedule *s = definition_schedule(j->definition, schedule_id);
	j->last_due_us = MAX(j->last_due_us, due_us);
	if (s && s->enabled) {
		start_due(j, s, due_us);
		look_back(j, s, due_us);
	} else {
		run_missed(j, due_us, "its schedule was changed when it was due");
	}
}

/* Takes ownership of d, and handles the times that came due while it was being stored. */
static void replace_definition(struct job *j, struct job_definition *d)
{
	struct job_definition *old = j->definition;
	AUTO_FREE struct due *due = MOVE(j->due);
	j->definition = d;
	for (size_t i = 0; due && i < old->schedule_count; i++) {
		loop_timer_stop(&due[i].timer);
		if (due[i].at_us > 0 && due[i].at_us <= loop_unix_us(j->me->loop))
			run_pending(j, old->schedules[i].id, due[i].at_us);
	}
	definition_free(old);
}

struct job *job_put(struct metronome *me, struct job_definition *d, int64_t last_due_us)
{
	struct job *j = job_find(me, d->id);
	if (!j) {
		j = xcalloc(1, sizeof(*j));
		j->me = me;
		list_init(&j->runs);
		(void)map_put_c(&me->jobs, d->id, j);
	}
	j->last_due_us = MAX(j->last_due_us, last_due_us);
	if (d->dependency_count > 0)
		(void)map_put_c(&me->dependents, d->id, j);
	else
		(void)map_remove_c(&me->dependents, d->id);
	replace_definition(j, d);
	if (me->loaded)
		schedules_start(j, false);
	return j;
}

void job_remove(struct job *j)
{
	list_each_safe(&j->runs, it)
		run_free(list_entry(it, struct run, link));
	schedules_stop(j);
	(void)map_remove_c(&j->me->jobs, j->definition->id);
	(void)map_remove_c(&j->me->dependents, j->definition->id);
	map_fini(&j->runs_by_id);
	definition_free(j->definition);
	strikes_fini(&j->strikes);
	free(j);
}

void jobs_clear(struct metronome *me)
{
	map_each(&me->jobs, entry)
		job_remove(entry->value);
	map_clear(&me->jobs);
}

void jobs_start(struct metronome *me)
{
	map_each(&me->jobs, entry)
		schedules_start(entry->value, true);
}
