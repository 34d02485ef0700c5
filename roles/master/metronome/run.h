/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides the next action for a run from its definition and its tasks' states. Pure and
 * stateless, so it can be called at any time, also after a failover.
 *
 *   no task yet ──> LAUNCH ──> WAIT while the task lives ──> SUCCEED
 *      │  not started in time          │ failed, may be retried: WAIT, then LAUNCH again
 *      └─────────> FAIL <──────────────┴ no retries left, stopped or timed out (KILL while a task lives)
 */
#pragma once

#include "proto/mesos.pb.h"
#include "roles/master/metronome/job.h"

/* A task that is unreachable for this long counts as lost. It is killed if it returns. */
#define RUN_UNREACHABLE_US (60 * SEC)

struct attempt {
	char *task_id, *agent_id, *message;       /* owned; message: why it ended, or NULL */
	mesos_v1_TaskState state;
	int64_t since_us, started_us, ended_us;   /* wall clock; 0: not started, not ended */
	bool unconfirmed;                         /* an earlier leader may not have sent its launch */
};

bool attempt_is_silent(const struct attempt *a);

struct run_facts {
	const struct job_definition *definition;
	const struct attempt *attempts;           /* oldest first */
	size_t count;
	int64_t created_us;
	int64_t due_us;                           /* 0: started on request; no starting deadline */
	int64_t starting_deadline_us;             /* of its schedule */
	bool stopped;
	const char *fault;                        /* why it cannot be launched at all, or NULL */
};

bool run_has_started(const struct run_facts *f);      /* the program of one of its tasks has run */

enum run_act { RUN_WAIT, RUN_LAUNCH, RUN_KILL, RUN_SUCCEED, RUN_FAIL };

struct run_decision {
	enum run_act act;
	int64_t wake_us;                          /* WAIT, LAUNCH: when to decide again (wall clock); 0: never */
	const char *reason;                       /* for FAIL */
};
struct run_decision run_decide(const struct run_facts *f, int64_t unix_us);

/* A due time of a schedule that passed while there was no leader. */
struct overdue {
	int64_t due_us;
	bool run_late;                            /* catchUp: run it now; else it is missed */
	bool more;                                /* further times after it were missed too; they are not listed */
};
#define OVERDUE_MAX 61

/*
 * Lists the due times after since_us up to now_us, oldest first, and returns their number. The last
 * one and those of the last hour get a row each; all earlier ones share one row.
 */
size_t schedule_overdue(const struct schedule *s, int64_t since_us, int64_t now_us, struct overdue out[OVERDUE_MAX]);

/* Returns the API's status of an active run: "INITIAL" or "ACTIVE". */
const char *run_status(const struct run_facts *f);
