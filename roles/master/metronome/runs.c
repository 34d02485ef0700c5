/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs, from creation to history. A run is stored before its first task is launched, and each task
 * is stored with its launch, so a later leader can continue the run. run.h decides; this file acts.
 */
#include "net/base/array.h"
#include "net/base/log.h"
#include "net/base/time.h"
#include "roles/master/metronome/metronome_int.h"
#include "roles/mesos/logged.h"
#include "roles/mesos/task.h"

#define KILL_AGAIN_US (10 * SEC)

struct run *run_find(const struct job *j, const char *id) { return map_find_c(&j->runs_by_id, id); }

struct run_facts run_facts(const struct run *r)
{
	return (struct run_facts){
		.definition = r->definition, .attempts = r->attempts, .count = r->attempt_count, .created_us = r->created_us,
		.due_us = r->due_us, .starting_deadline_us = r->starting_deadline_us, .stopped = r->stopped,
		.fault = r->fault,
	};
}

metronome_Run run_record(struct arena *a, const struct run *r)
{
	metronome_Run out = {
		.id = r->id, .job_id = r->job->definition->id, .json = r->definition->json, .env = r->env, .has_created_us = true,
		.created_us = r->created_us, .has_due_us = r->due_us != 0, .due_us = r->due_us, .has_stopped = r->stopped, .stopped = r->stopped,
		.has_starting_deadline_us = r->starting_deadline_us != 0, .starting_deadline_us = r->starting_deadline_us,
		.has_triggered = r->triggered, .triggered = r->triggered,
		.tasks = arena_array(a, metronome_Task, r->attempt_count + 1),
	};
	for (size_t i = 0; i < r->attempt_count; i++) {
		const struct attempt *t = &r->attempts[i];
		out.tasks[out.tasks_count++] = (metronome_Task){
			.id = t->task_id, .agent_id = t->agent_id, .message = t->message, .has_started_us = t->started_us != 0,
			.started_us = t->started_us, .has_ended_us = t->ended_us != 0, .ended_us = t->ended_us, .has_state = true, .state = (int32_t)t->state,
		};
	}
	return out;
}

/* ---- attempts ---- */

struct attempt *run_attempt(struct run *r, const char *task_id)
{
	for (size_t i = 0; i < r->attempt_count; i++)
		if (strcmp(r->attempts[i].task_id, task_id) == 0)
			return &r->attempts[i];
	return NULL;
}

struct attempt *run_add_attempt(struct run *r, const char *task_id, const char *agent_id, int64_t unix_us)
{
	ARRAY_GROW_ONE(r->attempts, r->attempt_count);
	struct attempt *a = &r->attempts[r->attempt_count++];
	*a = (struct attempt){ .task_id = xstrdup(task_id), .agent_id = xstrdup(agent_id), .state = mesos_v1_TaskState_TASK_STAGING, .since_us = unix_us };
	(void)map_put_c(&r->job->me->tasks, task_id, r);
	return a;
}

static void attempt_fini(struct run *r, struct attempt *a)
{
	(void)map_remove_c(&r->job->me->tasks, a->task_id);
	free(a->task_id);
	free(a->agent_id);
	free(a->message);
}

void run_drop_attempt(struct run *r, struct attempt *a)
{
	size_t at = (size_t)(a - r->attempts);
	assert(at < r->attempt_count);
	attempt_fini(r, a);
	r->attempt_count--;
	memmove(a, a + 1, (r->attempt_count - at) * sizeof(*a));
}

/* ---- the queue ---- */

static void enqueue(struct run *r)
{
	struct list *queue = &r->job->me->queue;
	struct run *last = list_empty(queue) ? NULL : list_entry(queue->prev, struct run, queued);
	if (last && last->job == r->job && strcmp(last->definition->json, r->definition->json) == 0)
		list_insert_before(last->alike.next, &r->alike);
	list_push(queue, &r->queued);
}

void run_dequeue(struct run *r)
{
	list_remove(&r->queued);
	list_remove(&r->alike);
}

/* ---- begin and end ---- */

void run_free(struct run *r)
{
	while (r->attempt_count > 0)
		attempt_fini(r, &r->attempts[--r->attempt_count]);
	loop_timer_stop(&r->wake);
	list_remove(&r->link);
	run_dequeue(r);
	(void)map_remove_c(&r->job->runs_by_id, r->id);
	r->job->run_count--;
	spec_free(r->spec);
	definition_free(r->definition);
	free(r->attempts);
	free(r->id);
	free(r->env);
	free(r->fault);
	free(r);
}

static struct run *run_new(struct job *j, const char *json, const char *id, const char *env)
{
	struct job_definition *d = NULL;
	struct err e = { 0 };
	if (definition_new(json, &d, &e) != 0) {
		LOG(ERROR, "run of a job cannot be read", "job=%s run=%s error=\"%s\"", j->definition->id, id, e.text);
		return NULL;
	}
	struct run *r = xcalloc(1, sizeof(*r));
	r->job = j;
	r->definition = d;
	r->id = xstrdup(id);
	r->env = env ? xstrdup(env) : NULL;
	list_init(&r->queued);
	list_init(&r->alike);
	list_push(&j->runs, &r->link);
	(void)map_put_c(&j->runs_by_id, id, r);
	j->run_count++;
	return r;
}

/* Makes an id like "20160711102707abc1d": the start time and five random characters. */
static void new_id(struct metronome *me, char out[32])
{
	static const char letters[] = "0123456789abcdefghijklmnopqrstuvwxyz";
	char iso[32];
	size_t n = 0;
	time_iso(loop_unix_us(me->loop), iso);
	for (const char *p = iso; *p && *p != '.'; p++)
		if (*p >= '0' && *p <= '9')
			out[n++] = *p;
	for (int i = 0; i < 5; i++)
		out[n++] = letters[rnd_below(loop_rnd(me->loop), sizeof(letters) - 1)];
	out[n] = '\0';
}

struct run_names { const char *job, *run; };

static metronome_Job job_record(const struct job *j)
{
	return (metronome_Job){ .id = j->definition->id, .json = j->definition->json, .has_last_due_us = true, .last_due_us = j->last_due_us };
}

static void store_new(struct run *r);

static void on_store_again(struct loop_timer *t) { store_new(container_of(t, struct run, wake)); }

static void on_created(struct job_change *c, const struct err *e)
{
	const struct run_names *names = c->arg;
	struct job *j = job_find(c->me, names->job);
	struct run *r = j ? run_find(j, names->run) : NULL;
	if (!r)
		return;
	if (e->code == E_TIMEOUT && r->due_us != 0) {      /* it may have been stored, but storing it again is harmless */
		loop_timer_start(c->me->loop, &r->wake, SEC, on_store_again);
		return;
	}
	if (e->code != 0) {
		LOG(WARN, "cannot record a run; it will not start", "job=%s run=%s error=\"%s\"", j->definition->id, r->id, e->text);
		run_free(r);
		return;
	}
	r->stored = true;
	run_step(r);
}

/* Stores the run's row and, for a scheduled run, the job's last handled due time. */
static void store_new(struct run *r)
{
	struct job *j = r->job;
	AUTO_ARENA struct arena a = ARENA_INIT;
	metronome_Run row = run_record(&a, r);
	metronome_Job job = job_record(j);
	metronome_Change begun = { .runs = &row, .runs_count = 1, .jobs = &job, .jobs_count = r->due_us != 0 && !j->changing };
	struct job_change *c = job_store_change(j->me, &begun, on_created, NULL);
	/* the run may be freed meanwhile; look it up by name */
	struct run_names *names = arena_new(&c->arena, struct run_names);
	*names = (struct run_names){ arena_strdup(&c->arena, j->definition->id), arena_strdup(&c->arena, r->id) };
	c->arg = names;
}

static struct run *run_begin(struct job *j, const struct schedule *s, int64_t due_us, const char *env,
			     bool triggered)
{
	struct metronome *me = j->me;
	char id[32];
	do          /* among 1,000 runs of one second, a duplicate is not rare */
		new_id(me, id);
	while (run_find(j, id));
	struct run *r = run_new(j, j->definition->json, id, env);
	if (!r)
		return NULL;
	r->created_us = loop_unix_us(me->loop);
	r->due_us = due_us;
	r->triggered = triggered;
	r->starting_deadline_us = s ? s->starting_deadline_us : 0;
	store_new(r);
	LOG(INFO, LOGGED_RUN_BEGINS, "job=%s run=%s scheduled=%s", j->definition->id, id, due_us ? "yes" : "no");
	return r;
}

struct run *run_start(struct job *j, const struct schedule *s, int64_t due_us, const char *env)
{
	return run_begin(j, s, due_us, env, false);
}

struct run *run_load(struct job *j, const metronome_Run *row)
{
	struct run *r = run_new(j, row->json ? row->json : "", row->id ? row->id : "", row->env);
	if (!r)
		return NULL;
	r->created_us = row->created_us;
	r->due_us = row->due_us;
	r->starting_deadline_us = row->starting_deadline_us;
	r->stopped = row->stopped;
	r->triggered = row->triggered;
	r->stored = true;
	for (size_t i = 0; i < row->tasks_count; i++) {
		const metronome_Task *t = &row->tasks[i];
		struct attempt *a = run_add_attempt(r, t->id ? t->id : "", t->agent_id ? t->agent_id : "", row->created_us);
		a->message = t->message ? xstrdup(t->message) : NULL;
		a->state = (mesos_v1_TaskState)t->state;
		a->started_us = t->started_us;
		a->ended_us = t->ended_us;
		a->unconfirmed = a->state == mesos_v1_TaskState_TASK_STAGING;
		if (attempt_is_silent(a))          /* the record has no such timestamp */
			a->since_us = loop_unix_us(j->me->loop);
	}
	return r;
}

static void count_outcome(struct job *j, metronome_Outcome outcome, metronome_Past *past)
{
	int64_t now = loop_unix_us(j->me->loop);
	past->has_finished_us = true;
	past->finished_us = now;
	if (outcome != metronome_Outcome_MISSED)
		j->batch_us[outcome] = past->created_us;
	if (outcome == metronome_Outcome_SUCCESS) {
		j->success++;
		j->last_success_us = now;
	} else if (outcome == metronome_Outcome_FAILURE) {
		j->failure++;
		j->last_failure_us = now;
	} else {
		j->missed++;
	}
}

static void store_outcome(struct job *j, metronome_Outcome outcome, metronome_Past *past)
{
	metronome_Ended ended = {
		.job_id = j->definition->id, .has_outcome = true, .outcome = outcome, .past = past,
	};
	/* For a missed run, store the due time so that the next leader does not report it again. */
	metronome_Job job = job_record(j);
	(void)job_store_change(j->me, &(metronome_Change){ .ended = &ended, .ended_count = 1, .jobs = &job,
							  .jobs_count = outcome == metronome_Outcome_MISSED && !j->changing }, NULL, NULL);
}

/*
 * Returns the creation time of the last run with this outcome. The runs for the items of one
 * request form a batch and share that time.
 */
static int64_t last_batch_us(struct job *j, metronome_Outcome outcome)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	metronome_Past *newest;
	struct err e = { 0 };
	size_t count;
	if (j->batch_us[outcome] == 0 &&
	    job_store_history(j->me, &a, j->definition->id, outcome, 1, &newest, &count, &e) == 0)
		j->batch_us[outcome] = count > 0 ? newest->created_us : 0;
	return j->batch_us[outcome];
}

bool job_item_failed(struct job *j)
{
	return j->success > 0 && j->failure > 0 &&
	       last_batch_us(j, metronome_Outcome_SUCCESS) == last_batch_us(j, metronome_Outcome_FAILURE);
}

/*
 * Whether the job's last run, and all other runs of its batch, succeeded after since_us, and no
 * run has begun since.
 */
static bool succeeded_since(struct job *j, int64_t since_us)
{
	if (j->last_success_us <= MAX(j->last_failure_us, since_us))
		return false;
	int64_t batch_us = last_batch_us(j, metronome_Outcome_SUCCESS);
	list_each(&j->runs, it) {
		int64_t created_us = list_entry(it, struct run, link)->created_us;
		if (created_us == batch_us || created_us > j->last_success_us)
			return false;
	}
	return !job_item_failed(j);
}

/*
 * Returns when the job's last run ended, or else when it was stored. If older successes of its
 * dependencies counted, it would start after the first of them, and do so in every later round.
 */
static int64_t round_began_us(const struct job *j)
{
	int64_t ended_us = MAX(j->last_success_us, j->last_failure_us);
	return ended_us > 0 ? ended_us : j->last_due_us;
}

/* by_hand: a user started the parent's run, perhaps to repeat only the part that was wrong. */
static bool follows(const struct job *j, const struct job *parent, bool by_hand)
{
	const struct job_definition *d = j->definition;
	int64_t since_us = by_hand ? j->last_success_us : round_began_us(j);
	bool depends = false;
	for (size_t i = 0; i < d->dependency_count; i++)
		depends |= strcmp(d->dependencies[i], parent->definition->id) == 0;
	for (size_t i = 0; depends && i < d->dependency_count; i++) {
		struct job *before = job_find(j->me, d->dependencies[i]);
		if (!before || !succeeded_since(before, since_us))
			return false;
	}
	return depends;
}

static bool triggered_since(const struct job *j, int64_t since_us)
{
	list_each(&j->runs, it) {
		const struct run *r = list_entry(it, struct run, link);
		if (r->triggered && r->created_us >= since_us)
			return true;
	}
	return false;
}

/*
 * A task of j succeeded at ended_us: start the jobs that depend on j, if all their dependencies
 * have. The previous leader may have started some of them already.
 */
static void start_dependents(const struct job *j, bool by_hand, int64_t ended_us)
{
	map_each(&j->me->dependents, entry) {
		struct job *other = entry->value;
		if (!follows(other, j, by_hand))
			continue;
		if (other->run_count == 0)
			(void)run_begin(other, NULL, 0, NULL, true);
		else if (!triggered_since(other, ended_us))
			run_missed(other, loop_unix_us(j->me->loop),
				   "its dependencies succeeded, but the previous run had not ended");
	}
}

static void run_end(struct run *r, metronome_Outcome outcome, const char *reason)
{
	struct job *j = r->job;
	bool by_hand = r->due_us == 0 && !r->triggered;
	int64_t ended_us = r->attempt_count > 0 ? r->attempts[r->attempt_count - 1].ended_us : 0;
	AUTO_ARENA struct arena a = ARENA_INIT;
	metronome_Past past = {
		.id = arena_strdup(&a, r->id), .has_created_us = true, .created_us = r->created_us, .reason = arena_strdup(&a, reason),
		.tasks = arena_array(&a, char *, r->attempt_count + 1), .agents = arena_array(&a, char *, r->attempt_count + 1),
	};
	for (size_t i = 0; i < r->attempt_count; i++) {
		past.tasks[past.tasks_count++] = arena_strdup(&a, r->attempts[i].task_id);
		past.agents[past.agents_count++] = arena_strdup(&a, r->attempts[i].agent_id);
	}
	LOG(INFO, LOGGED_RUN_ENDED, "job=%s run=%s outcome=%s reason=\"%s\"", j->definition->id, r->id,
	    outcome == metronome_Outcome_SUCCESS ? "success" : "failure", reason ? reason : "");
	run_free(r);
	count_outcome(j, outcome, &past);
	if (outcome == metronome_Outcome_SUCCESS)
		start_dependents(j, by_hand, ended_us);
	/* Stored last: until then, a new leader ends the run again and starts the dependents. */
	store_outcome(j, outcome, &past);
	job_call_want_offers(j->me);
}

void run_missed(struct job *j, int64_t due_us, const char *reason)
{
	char id[32];
	new_id(j->me, id);
	LOG(INFO, LOGGED_RUN_MISSED, "job=%s reason=\"%s\"", j->definition->id, reason);
	metronome_Past past = {
		.id = id, .has_created_us = true, .created_us = due_us, .reason = (char *)reason,
	};
	count_outcome(j, metronome_Outcome_MISSED, &past);
	store_outcome(j, metronome_Outcome_MISSED, &past);
}

/* Fails the run and appends the last task's message, such as "exit status 3", to the reason. */
static void run_fail(struct run *r, const char *reason)
{
	const char *last = r->attempt_count > 0 ? r->attempts[r->attempt_count - 1].message : NULL;
	AUTO_FREE char *text = last && !r->stopped && strcmp(last, reason) != 0 ? xasprintf("%s: %s", reason, last) : xstrdup(reason);
	run_end(r, metronome_Outcome_FAILURE, text);
}

/* ---- advancing a run ---- */

static void on_wake(struct loop_timer *t) { run_step(container_of(t, struct run, wake)); }

static void kill_tasks(struct run *r)
{
	int64_t now = loop_now_us(r->job->me->loop);
	if (r->kill_sent_us == 0 || now - r->kill_sent_us >= KILL_AGAIN_US) {
		const struct attempt *last = &r->attempts[r->attempt_count - 1];
		r->kill_sent_us = now;
		sched_client_kill(&r->job->me->client, last->task_id, last->agent_id);
	}
	loop_timer_start(r->job->me->loop, &r->wake, KILL_AGAIN_US, on_wake);
}

void run_step(struct run *r)
{
	struct metronome *me = r->job->me;
	struct run_facts f = run_facts(r);
	int64_t now = loop_unix_us(me->loop);
	struct run_decision d = run_decide(&f, now);
	if (!r->stored)
		return;
	loop_timer_stop(&r->wake);
	run_dequeue(r);
	if (d.wake_us > 0)
		loop_timer_start(me->loop, &r->wake, MAX(d.wake_us - now, (int64_t)0), on_wake);
	switch (d.act) {
	case RUN_WAIT:
		break;
	case RUN_LAUNCH:
		enqueue(r);
		me->asks = true;
		break;
	case RUN_KILL:
		kill_tasks(r);
		break;
	case RUN_SUCCEED:
		run_end(r, metronome_Outcome_SUCCESS, NULL);
		return;
	case RUN_FAIL:
		run_fail(r, d.reason);
		return;
	}
	job_call_want_offers(me);
}

void runs_supersede(struct job *j)
{
	list_each_safe(&j->runs, it) {
		struct run *r = list_entry(it, struct run, link);
		struct run_facts f = run_facts(r);
		if (r->due_us == 0 || r->fault || f.count < 2 || run_has_started(&f))
			continue;
		r->fault = xstrdup("its task could not be started before the next run was due");
		run_step(r);
	}
}

void run_stop(struct run *r)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	r->stopped = true;
	metronome_Run row = run_record(&a, r);
	(void)job_store_change(r->job->me, &(metronome_Change){ .runs = &row, .runs_count = 1 }, NULL, NULL);
	run_step(r);
}

void job_kill_runs(struct job *j)
{
	list_each(&j->runs, it) {
		const struct run *r = list_entry(it, struct run, link);
		if (r->attempt_count > 0)
			sched_client_kill(&j->me->client, r->attempts[r->attempt_count - 1].task_id, r->attempts[r->attempt_count - 1].agent_id);
	}
}
