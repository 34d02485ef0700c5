/* SPDX-License-Identifier: Apache-2.0 */
/* Explains a job's state: what its oldest run waits for, when it is next due, and its timeline. */
#include "net/base/time.h"
#include "roles/master/marathon/marathon.h"
#include "roles/master/metronome/may.h"
#include "roles/master/metronome/metronome_int.h"
#include "roles/master/metronome/run_quota.h"
#include "roles/master/timeline/timeline.h"
#include "roles/mesos/task.h"

#define RUNS_TOLD 20             /* the timeline shows the oldest active runs */

static const char *next_due(struct arena *a, const struct job *j)
{
	const struct schedule *first = NULL;
	int64_t at = 0;
	for (size_t i = 0; i < j->definition->schedule_count; i++) {
		const struct schedule *s = &j->definition->schedules[i];
		int64_t next = s->enabled ? job_next_us(j, s) : 0;
		if (next == 0 || (at != 0 && next >= at))
			continue;
		first = s;
		at = next;
	}
	char iso[32] = "";
	if (first)
		time_iso(at, iso);
	return first ? arena_printf(a, "; schedule %s is due next at %s", first->id, iso) : "";
}

/* Describes the oldest run that pauses between two tasks, or whose agent is unreachable. */
static const char *pausing(struct arena *a, const struct job *j, int64_t unix_us)
{
	list_each(&j->runs, it) {
		const struct run *r = list_entry(it, struct run, link);
		struct run_facts f = run_facts(r);
		struct run_decision next = run_decide(&f, unix_us);
		if (next.act != RUN_LAUNCH && f.count > 0 && attempt_is_silent(&f.attempts[f.count - 1]))
			return arena_printf(a, "; the agent of run %s does not answer", r->id);
		if (next.act == RUN_WAIT && f.count > 0 && task_state_terminal(f.attempts[f.count - 1].state))
			return arena_printf(a, "; run %s pauses for another %lld s, because its task failed", r->id,
					    (long long)((next.wake_us - unix_us) / SEC + 1));
	}
	return "";
}

static void write_summary(const struct job *j, int64_t unix_us, struct arena *a, struct jw *w)
{
	size_t waiting = 0;
	list_each(&j->runs, it)
		waiting += !list_empty(&list_entry(it, struct run, link)->queued);
	jw_str(w, "summary",
	       arena_printf(a, "%zu run%s active, %zu of them wait%s for an agent%s%s", j->run_count,
			    j->run_count == 1 ? " is" : "s are", waiting, waiting == 1 ? "s" : "",
			    pausing(a, j, unix_us), next_due(a, j)));
}

static const struct run *first_waiting(const struct job *j)
{
	list_each(&j->runs, it) {
		const struct run *r = list_entry(it, struct run, link);
		if (!list_empty(&r->queued))
			return r;
	}
	return NULL;
}

static void tell_run(struct timeline *st, const struct run *r)
{
	timeline_add(st, r->created_us, "run %s began%s", r->id,
		     r->due_us ? ": triggered by its schedule" : ": started on request");
	for (size_t i = 0; i < r->attempt_count; i++) {
		const struct attempt *t = &r->attempts[i];
		timeline_add(st, t->started_us, "%s runs", t->task_id);
		timeline_add(st, t->ended_us, "%s ended as %s%s%s", t->task_id, task_state_name(t->state),
			     t->message ? ": " : "", t->message ? t->message : "");
	}
}

static void write_timeline(const struct job *j, struct arena *a, struct jw *w)
{
	struct timeline st = { .arena = a };
	size_t told = 0;
	timeline_add(&st, j->last_success_us, "the last successful run ended");
	timeline_add(&st, j->last_failure_us,
		     "the last failed run ended; see `dcos job history --failures %s`",
		     j->definition->id);
	list_each(&j->runs, it)
		if (told++ < RUNS_TOLD)
			tell_run(&st, list_entry(it, struct run, link));
	timeline_write(&st, w);
}

bool metronome_shows(struct metronome *me, struct http_req *r, const char *id)
{
	const struct job *j = me->loaded ? job_find(me, id) : NULL;
	return j && job_may_see(me, r, j);
}

bool metronome_explain(struct metronome *me, const char *id, struct arena *a, struct jw *w)
{
	const struct job *j = me->loaded ? job_find(me, id) : NULL;
	struct err e = { 0 };
	if (!j)
		return false;
	const struct run *waiting = first_waiting(j);
	struct spec *spec = waiting ? run_spec(waiting, &e) : NULL;
	jw_obj(w, NULL);
	jw_str(w, "kind", "job");
	jw_str(w, "id", id);
	write_summary(j, loop_unix_us(me->loop), a, w);
	struct run_quotas quotas = { .me = me };
	const char *full = spec ? run_quota_exceeded(&quotas, a, spec) : NULL;
	run_quotas_fini(&quotas);
	if (full)
		jw_str(w, "waitingFor", arena_printf(a, "the quota of group %s has no room for it", full));
	else if (spec)
		marathon_explain_task(me->master->marathon, spec, me->client.id, a, w);
	else if (waiting)
		jw_str(w, "waitingFor", e.text);
	write_timeline(j, a, w);
	jw_end(w);
	spec_free(spec);
	return true;
}
