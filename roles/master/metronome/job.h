/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Job definitions as JSON: validates what Metronome accepts and fills in defaults. Pure. Violations
 * are collected with their paths, as for apps (marathon/definition/schema.h). A job runs like an app with one
 * instance; job_app translates it.
 */
#pragma once

#include "roles/master/marathon/definition/schema.h"
#include "roles/master/metronome/cron.h"

struct schedule {
	char *id, *timezone;
	struct cron cron;
	struct time_zone *zone;
	int64_t starting_deadline_us;
	bool forbid;                   /* concurrencyPolicy FORBID */
	bool enabled;
	bool catch_up;                 /* run a missed time late, within the deadline */
};

struct job_definition {
	struct arena arena;            /* owns everything below except zones */
	char *id;
	char *json;                    /* canonical, with schedules */
	char *app;                     /* the app that it runs (of_apps.h), or NULL */
	struct schedule *schedules;
	size_t schedule_count;
	int64_t cpus_milli, mem_milli, disk_milli;      /* of one run */
	char **dependencies;           /* jobs that have to succeed first */
	size_t dependency_count;
	int64_t timeout_us;            /* run.timeoutSeconds; 0: none */
	bool awaits_agent;             /* run.unreachableStrategy is "disabled" */
	/* From run.restart. */
	bool retry;                    /* policy ON_FAILURE */
	int64_t active_deadline_us;    /* 0: none */
	int64_t max_retries;           /* -1: unlimited */
	int64_t backoff_us;            /* before the first retry; doubles with each */
	int64_t max_launch_delay_us;
};

/*
 * Validates a job from a client, including its schedules. `in` is an object in doc. Returns the
 * canonical form, or NULL with the violations in f.
 */
yyjson_mut_val *job_read(yyjson_mut_doc *doc, yyjson_mut_val *in, struct faults *f);
/* Like job_read, for a single schedule. */
yyjson_mut_val *schedule_read(yyjson_mut_doc *doc, yyjson_mut_val *in, struct faults *f);
/* Returns why `id` is not a valid job id, or NULL. */
const char *job_id_fault(const char *id);

/* Parses canonical JSON; E_CORRUPT if it is not a definition. Free with definition_free. */
int definition_new(const char *json, struct job_definition **out, struct err *e);
void definition_free(struct job_definition *d);        /* NULL ok */
const struct schedule *definition_schedule(const struct job_definition *d, const char *id);

/* Returns a run's app path, such as "/prod/backup/20160711102707abc1d" for job prod.backup. */
char *job_run_path(struct arena *a, const char *job_id, const char *run_id);
/*
 * Translates a job into a Marathon app (spec.h) with one instance. path: "/prod/backup/20260101…".
 * env: JSON object with the run's extra variables, or NULL. Violations go to f.
 */
yyjson_mut_val *job_app(yyjson_mut_doc *doc, const char *job_json, const char *path, const char *env, struct faults *f);
