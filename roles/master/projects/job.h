/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Blocking work on a project, in the process `dcos-node master-project`. That process is a client of
 * this master with a user's login, so it can do exactly what the user may. roles/cli/compose/job has its code.
 */
#pragma once

#include "net/dom.h"
#include "net/protobuf/pb_json_project.h"
#include "roles/compose/release/record.h"
#include "roles/master/master.h"

struct project_job;

/* Its arguments last for the call. `found` is the result's, with the member `error` if that is set. */
typedef void project_job_done(void *arg, const project_Result *result, const struct dom *found);

struct project_job_order {
	project_Operation wanted;
	const struct project_record *record; /* gives `wanted` its name and group; or NULL */
	const char *token;                   /* NULL in an open cluster */
	int64_t timeout_us;
	const int *output_fd; /* for data that is no line; or NULL */
	void (*said)(void *arg, struct str line, bool is_aside); /* or NULL */
	project_job_done *done;                                  /* the job is freed before */
	void *arg;
};

/* Copies what it needs. A job that cannot start reports that to `done`, later. */
struct project_job *project_job_start(struct master *m, const struct project_job_order *order);
/* What the job waits for: its last text on standard error, if a carriage return ends that. */
struct str project_job_awaits(const struct project_job *j);
/* The job clears up and ends, or is killed after two minutes. `done` is called either way. */
void project_job_interrupt(struct project_job *j);
/* Kills the job, and forgets `done`. */
void project_job_cancel(struct project_job *j); /* NULL ok */
