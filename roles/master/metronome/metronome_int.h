/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Internal interface of this folder. cron.*, zone.*, job.* and run.* are pure and have headers of their own.
 *
 *   metronome.c  life cycle: created once, active while this master leads
 *   store.c      tables and the one command in the replicated store; load.c reads them for a new leader
 *   jobs.c       jobs and when they are due          runs.c    runs, from their creation to the history
 *   session.c    the framework: updates              launch.c  offers become tasks
 *   calls.c      calls to the master                 of_apps.c jobs of scheduled Compose services
 *   api.c        HTTP: jobs, schedules, runs         out.c     replies
 *   explain.c    `dcos explain JOB`
 */
#pragma once

#include "net/json.h"
#include "net/protobuf/pb_util.h"
#include "proto/metronome.pb.h"
#include "roles/master/marathon/avoid.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/marathon/definition/spec.h"
#include "roles/master/mesos/mesos.h"
#include "roles/master/metronome/metronome.h"
#include "roles/master/metronome/run.h"
#include "roles/master/sched_client/sched_client.h"

/*
 * A change that times out may still be stored, and the jobs in memory would then differ from the
 * stored ones. So a change waits for a slow disk; it ends early if this master stops leading.
 */
#define STORE_TIMEOUT_US HOUR

struct metronome {
	struct master *master;             /* borrowed */
	struct loop *loop;
	struct store *store;
	bool leads, loaded;
	struct map jobs;                   /* id -> struct job; owned */
	struct map dependents;             /* those of them that have dependencies */
	struct map tasks;                  /* task id -> struct run */
	struct list queue;                 /* runs that wait for an offer, oldest first */
	struct list changes;               /* pending struct job_change */

	struct sched_client client;
	bool suppressed;
	bool asks;                         /* a run was queued; declined offers may fit it */
	struct loop_defer want;            /* sends REVIVE or SUPPRESS once per loop iteration */
	int64_t asked_us;                  /* loop time of the last REVIVE; 0: never */
	struct loop_timer ask_again;
	struct uuid1 uuid;

	/* of_apps.c */
	struct loop_timer follow;
	int64_t apps_followed_us;          /* Marathon's last version that the jobs reflect */
};

/* ---- jobs.c ---- */

struct job {
	struct metronome *me;
	struct job_definition *definition;     /* owned */
	struct due *due;                   /* one for each schedule; owned */
	struct list runs;                  /* active runs, oldest first */
	struct map runs_by_id;
	size_t run_count;
	int64_t last_due_us;               /* last handled due time; wall clock */
	int64_t success, failure, missed, last_success_us, last_failure_us;
	int64_t batch_us[2];               /* per outcome: creation time of the last run; 0: see history */
	struct strikes strikes;
	bool changing;                     /* a definition change is being stored */
};
struct due {
	struct job *job;
	size_t schedule;                   /* index in the definition */
	int64_t at_us;                     /* wall clock; 0: never */
	int64_t wait_until_us;             /* loop time; until then it waits for the job's runs to end */
	struct loop_timer timer;
};

static inline struct job *job_find(const struct metronome *me, const char *id) { return map_find_c(&me->jobs, id); }
/*
 * Creates the job or replaces its definition; takes ownership of d. Schedules count from
 * last_due_us.
 */
struct job *job_put(struct metronome *me, struct job_definition *d, int64_t last_due_us);
void job_remove(struct job *j);        /* frees its runs; the caller kills their tasks */
int64_t job_next_us(const struct job *j, const struct schedule *s);       /* next due time, even if disabled; 0: never */
/* Returns the id of `changed` if that definition would create a dependency cycle, else NULL. */
const char *jobs_cycle(const struct metronome *me, const struct job_definition *changed);
void jobs_clear(struct metronome *me);
void jobs_start(struct metronome *me);             /* schedules all jobs after loading */

/* ---- runs.c ---- */

struct run {
	struct list link;                  /* in the job's runs */
	struct list queued;                /* in me->queue */
	struct list alike;                 /* ring of its neighbours there that have the same definition */
	struct job *job;
	struct job_definition *definition;     /* as it was when the run began; owned */
	char *id, *env;                    /* env: JSON object of extra variables, or NULL */
	struct attempt *attempts;
	size_t attempt_count;
	int64_t created_us, due_us;        /* due_us 0: started on request */
	int64_t starting_deadline_us;
	bool stopped;
	bool triggered;                    /* its dependencies started it */
	char *fault;                       /* why it cannot be launched at all, or NULL */
	bool stored;                       /* it may launch only once stored */
	int64_t kill_sent_us;              /* loop time */
	struct spec *spec;                 /* for the next task; built at the first offer; owned */
	struct loop_timer wake;
};

/*
 * Starts a run and stores it. s and due_us are the schedule and its due time, or NULL and 0 for a
 * run on request. env: JSON object or NULL.
 */
struct run *run_start(struct job *j, const struct schedule *s, int64_t due_us, const char *env);
/* Restores a stored run. Returns NULL if it cannot be parsed. */
struct run *run_load(struct job *j, const metronome_Run *r);
struct run *run_find(const struct job *j, const char *id);
void run_dequeue(struct run *r);       /* it waits for an offer no longer */
struct run_facts run_facts(const struct run *r);
/* Carries out what run_decide says. May free the run. */
void run_step(struct run *r);
void run_stop(struct run *r);
void job_kill_runs(struct job *j);     /* before the job is removed */
/* Fails the scheduled runs that have tried in vain to start a task. Call when the next one is due. */
void runs_supersede(struct job *j);
struct attempt *run_attempt(struct run *r, const char *task_id);
struct attempt *run_add_attempt(struct run *r, const char *task_id, const char *agent_id, int64_t unix_us);
void run_drop_attempt(struct run *r, struct attempt *a);       /* it never ran, so it is launched again */
metronome_Run run_record(struct arena *a, const struct run *r);
void run_free(struct run *r);
/* Records in the history that a due run did not start. */
void run_missed(struct job *j, int64_t due_us, const char *reason);
/* Whether the last successful and the last failed run were items of the same request. */
bool job_item_failed(struct job *j);

/* ---- store.c ---- */

enum job_table { TABLE_META, TABLE_JOBS, TABLE_RUNS, TABLE_HISTORY, TABLE_COUNTS };      /* of metronome_tables */
#define JOB_META_KEY STR("framework")      /* in TABLE_META */

/* A proposed command that is not stored yet. */
struct job_change {
	struct list link;
	struct metronome *me;
	struct propose propose;
	struct arena arena;                /* for the caller's data */
	void (*done)(struct job_change *c, const struct err *e);      /* NULL: log a failure. c is freed afterwards */
	void *arg;
};
void job_store_register(struct metronome *me);
/*
 * Proposes a change. `done` never runs inside this call. On loss of leadership, job_store_cancel
 * fails pending changes with E_NOTLEADER.
 */
struct job_change *job_store_change(struct metronome *me, const metronome_Change *what, void (*done)(struct job_change *c, const struct err *e), void *arg);
void job_store_cancel(struct metronome *me);
/* Reads at most `max` rows of a job's history into the arena, newest first. */
int job_store_history(struct metronome *me, struct arena *a, const char *job_id, metronome_Outcome outcome, size_t max,
		    metronome_Past **out, size_t *out_count, struct err *e);

/* ---- load.c ---- */
int job_load(struct metronome *me, struct err *e);

/* ---- calls.c ---- */
void job_call_want_offers(struct metronome *me);        /* the queue changed; calls the master at the end of the iteration */

/* ---- session.c ---- */
void job_session_start(struct metronome *me);
void job_session_stop(struct metronome *me);
void job_session_update(struct metronome *me, const mesos_v1_TaskStatus *s);

/* ---- launch.c ---- */
void job_launch_offers(struct metronome *me, const mesos_v1_Offer *offers, size_t count);
/* Returns the run as an app with one instance (free with spec_free), or NULL if it is invalid. */
struct spec *run_spec(const struct run *r, struct err *e);
/* The same for a run that does not exist. env: a JSON object, or NULL. */
struct spec *definition_spec(const struct job_definition *d, const char *run_id, const char *env,
			     int64_t created_us, struct err *e);

/* ---- out.c ---- */
enum embed { EMBED_RUNS = 1, EMBED_SCHEDULES = 2, EMBED_HISTORY = 4, EMBED_SUMMARY = 8, EMBED_MISSED = 16, EMBED_VALUES = 32 };
void out_time(struct jw *w, const char *key, int64_t unix_us);             /* "2016-07-11T10:27:07.282+0000"; 0: null */
void out_job(struct jw *w, const char *key, struct job *j, unsigned embed);
void out_schedule(struct jw *w, const char *key, const struct job *j, const struct schedule *s);
void out_run(struct jw *w, const char *key, const struct run *r);
void out_stopped_run(struct jw *w, const struct run *r);     /* as in Metronome: FAILED, ended now */
