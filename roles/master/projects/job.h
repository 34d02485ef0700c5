/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Work on a project that the leader leaves to its own client, with a user's login.
 * roles/cli/compose/job/main.c has the verbs, with their input and results.
 */
#pragma once

#include "roles/compose/release/record.h"
#include "roles/master/master.h"

struct project_job;

struct project_job_order {
	const struct project_record *record;
	const char *verb;
	const char *token; /* NULL in an open cluster */
	const char *input; /* JSON, or NULL */
	int64_t timeout_us;
	/* The job is freed before. `result` lasts for the call; it has `log`, and maybe `error`. */
	void (*done)(void *arg, const struct dom *result);
	void *arg;
};

/* Copies what it needs. A job that cannot start reports that to `done`, later. */
struct project_job *project_job_start(struct master *m, const struct project_job_order *order);
/* The end of what the client has printed so far. */
const char *project_job_log(const struct project_job *j, struct arena *a);
void project_job_cancel(struct project_job *j); /* NULL ok */
