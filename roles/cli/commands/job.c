/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos job`: scheduled jobs. Columns and messages follow DC/OS' CLI. */
#include <stdio.h>

#include "roles/cli/marathon.h"
#include "roles/cli/progress.h"
#include "roles/cli/tasks.h"
#include "roles/node/access/permissions.h"
#include "roles/cli/names.h"
#include "roles/terminal/goes_on.h"

#define JOBS "/service/metronome/v1/jobs"
#define RUN_LOOK_US (200 * MSEC)       /* polling interval of --wait */
#define LOOKS_UNTIL_LOST 200           /* polls until a vanished run counts as lost */
#define LOOKS_UNTIL_TOLD 15            /* polls until we print why a run waits */

static char *job_path(const char *name, const char *rest)
{
	AUTO_FREE char *id = names_to_job(name);
	return client_path(JOBS, id, rest);
}

static char *schedule_path(const char *job, const char *schedule)
{
	AUTO_FREE char *above = job_path(job, "/schedules");
	return client_path(above, schedule, "");
}

/* Returns the definition's "id", or NULL. */
static const char *id_of(const struct definition *d) { return json_str(yyjson_doc_get_root(d->doc), "id", NULL); }

/* Like client_call, but adds the job's ID and a hint to Metronome's errors. */
static int job_call(struct cli *c, enum http_method method, const char *id, const char *path,
		    const char *body, struct answer *out, struct err *e)
{
	int rc = client_call(c, method, path, body, NULL, out, e);
	if (rc == E_NOTFOUND && id && id[0] && strchr(id + 1, '/'))
		return err_set(e, rc, "job '%s' does not exist: ids of jobs have dots, as in shop.backup", id);
	if (rc == E_NOTFOUND && cstr_starts(e->text, "Job not found"))
		return err_set(e, rc, "job '%s' does not exist; `dcos job list` shows the jobs", id);
	if (rc != 0 && cstr_starts(e->text, "There are active job runs"))
		return err_set(e, rc, "job '%s' has active runs; --stop-current-job-runs stops them", id);
	return rc;
}

static int job_get(struct cli *c, const char *path, struct answer *out, struct err *e)
{
	return job_call(c, GET, c->args[0], path, NULL, out, e);
}

/* ---- jobs ---- */

/*
 * A user who may create no job at all is refused before the definition is read, so the refusal
 * suggests a grant on all jobs. Narrows it to the group of `id`, or to the job if it has no group.
 */
static void narrow_hint(const char *id, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf text = BUF_INIT;
	if (!id || !id[0] || id[0] == '.' || id[strspn(id, "abcdefghijklmnopqrstuvwxyz0123456789.-")] != '\0')
		return;                          /* the hint is pasted into a shell */
	const char *dot = strrchr(id, '.'), *rest = e->text;
	const char *rid = permission_of_job(&a, dot ? str_n(id, (size_t)(dot - id)) : str_of(id));
	for (const char *at; (at = strstr(rest, PERMISSION_JOBS " create")); rest = at + strlen(PERMISSION_JOBS))
		buf_printf(&text, "%.*s%s", (int)(at - rest), rest, rid);
	buf_puts(&text, rest);
	(void)snprintf(e->text, sizeof(e->text), "%s", buf_cstr(&text));
}

static int cmd_add(struct cli *c, struct err *e)
{
	AUTO_DEFINITION struct definition d = { 0 };
	AUTO_ANSWER struct answer a = { 0 };
	int rc = definition_read(c, c->argc == 1 ? c->args[0] : NULL, "job", &d, e);
	if (rc != 0)
		return rc;
	rc = client_call(c, POST, JOBS, d.text, NULL, &a, e);
	if (rc != 0)
		narrow_hint(id_of(&d), e);
	return rc;
}

static int cmd_update(struct cli *c, struct err *e)
{
	AUTO_DEFINITION struct definition d = { 0 };
	AUTO_ANSWER struct answer a = { 0 };
	int rc = definition_read(c, c->argc == 1 ? c->args[0] : NULL, "job", &d, e);
	if (rc == 0 && !id_of(&d))
		return err_set(e, E_USAGE, "the definition has no 'id'; add the ID of the job to change");
	AUTO_FREE char *path = rc == 0 ? client_path(JOBS, id_of(&d), "") : NULL;
	return rc == 0 ? job_call(c, PUT, id_of(&d), path, d.text, &a, e) : rc;
}

static int cmd_remove(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = job_path(c->args[0], c->flags.stop_runs ? "?stopCurrentJobRuns=true" : "?stopCurrentJobRuns=false");
	return job_call(c, DELETE, c->args[0], path, NULL, &a, e);
}

static int cmd_show(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = job_path(c->args[0], "?embed=schedules");
	int rc = job_get(c, path, &a, e);
	if (rc == 0)
		print_json(answer_json(&a));
	return rc;
}

static const char *status_of(yyjson_val *job)
{
	yyjson_val *schedules = json_at(job, "schedules"), *s;
	size_t i, n;
	if (yyjson_arr_size(json_at(job, "activeRuns")) > 0)
		return "Running";
	yyjson_arr_foreach(schedules, i, n, s)
		if (json_bool(s, "enabled", true))
			return "Scheduled";
	return "Unscheduled";
}

/* Returns the last run's outcome. The timestamps compare as strings. */
static const char *last_run_of(yyjson_val *job)
{
	const char *good = json_str(job, "historySummary.lastSuccessAt", ""), *bad = json_str(job, "historySummary.lastFailureAt", "");
	if (!*good && !*bad)
		return "N/A";
	bool item_failed = json_bool(job, "historySummary.itemFailed", false);
	return strcmp(good, bad) > 0 && !item_failed ? "Success" : "Failed";
}

/* Prints a hint for each job with a waiting run, as `app list` does for apps. */
static void tell_which_wait(yyjson_val *jobs)
{
	yyjson_val *job, *run;
	size_t i, n, k, m;
	yyjson_arr_foreach(jobs, i, n, job) {
		bool waits = false;
		yyjson_arr_foreach(json_at(job, "activeRuns"), k, m, run)
			waits |= yyjson_arr_size(json_at(run, "tasks")) == 0;
		const char *id = json_str(job, "id", "");
		if (waits)
			(void)fprintf(stderr,
				      "'%s' has a run that is waiting for an agent: `dcos explain "
				      "%s` shows why\n",
				      id, id);
	}
}

static int cmd_list(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	yyjson_val *job;
	size_t i, n;
	int rc = client_get(c, JOBS "?embed=activeRuns&embed=schedules&embed=historySummary", &a, e);
	if (rc != 0)
		return rc;
	if (c->flags.json) {
		print_json(answer_json(&a));
		return 0;
	}
	struct table *t = table_new("<ID|<STATUS|<LAST RUN");
	yyjson_arr_foreach(answer_json(&a), i, n, job) {
		const char *id = json_str(job, "id", "");
		if (c->flags.quiet)
			printf("%s\n", id);
		table_add(t, (const char *[]){ id, status_of(job), last_run_of(job) });
	}
	if (!c->flags.quiet) {
		table_print(t);
		tell_which_wait(answer_json(&a));
	}
	table_free(t);
	return 0;
}

/* ---- runs ---- */

/* Builds the body from --env NAME=VALUE and --item VALUE. Without them it is Metronome's {}. */
static int run_body(const struct cli *c, struct buf *out, struct err *e)
{
	struct jw w = jw_start(out);
	struct str rest = str_of(c->flags.env), items = str_of(c->flags.items);
	jw_obj(&w, NULL);
	if (rest.len > 0) {
		jw_obj(&w, "env");
		while (rest.p) {
			struct str pair = str_cut(&rest, '\n');
			ssize_t equals = str_find(pair, '=');
			if (equals < 1)
				return err_set(e, E_USAGE,
					       "--env: expected NAME=VALUE, not '" STR_FMT "'",
					       STR_ARG(pair));
			AUTO_FREE char *name = str_dup(str_head(pair, (size_t)equals));
			jw_strn(&w, name, str_from(pair, (size_t)equals + 1));
		}
		jw_end(&w);
	}
	if (items.len > 0) {
		jw_arr(&w, "items");
		while (items.p)
			jw_strn(&w, NULL, str_cut(&items, '\n'));
		jw_end(&w);
	}
	jw_end(&w);
	return 0;
}

static yyjson_val *find_run(yyjson_val *runs, const char *id)
{
	yyjson_val *run;
	size_t i, n;
	yyjson_arr_foreach(runs, i, n, run)
		if (strcmp(json_str(run, "id", ""), id) == 0)
			return run;
	return NULL;
}

/* Prints why a run is waiting for an agent. Errors are ignored. */
static void tell_waiting(struct cli *c, const char *id)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *job = names_to_job(c->args[0]);
	AUTO_FREE char *path = xasprintf("/dcos/v1/explain?id=%s", job); /* job IDs need no escaping */
	const char *why = client_get(c, path, &a, NULL) == 0 ? json_str(answer_json(&a), "waitingFor", NULL) : NULL;
	if (why)
		(void)fprintf(stderr, "Run '%s': %s\n", id, why);
}

/* Returns the first line of a run's reason (heap). Memory statistics may follow it. */
static char *short_reason(yyjson_val *run)
{
	struct str text = str_of(json_str(run, "reason", ""));
	return str_dup(str_cut(&text, '\n'));
}

/* Prints a run's outcome. `failed` is its history entry, or NULL if it succeeded or was lost. */
static void tell_end(struct cli *c, const char *id, const char *item, bool good, yyjson_val *failed)
{
	AUTO_FREE char *reason = short_reason(failed);
	const char *task = yyjson_get_str(yyjson_arr_get_last(json_at(failed, "tasks")));
	AUTO_FREE char *of_item = item ? xasprintf(" (%s)", item) : xstrdup("");
	const char *outcome = good ? "succeeded" : failed ? "failed" : "is not in the history; its outcome is unknown";
	printf("Run '%s'%s %s%s%s\n", id, of_item, outcome, *reason ? ": " : "", reason);
	if (!task)
		return;
	cli_task_last_words(c, task);
	(void)fprintf(stderr, "`dcos task log --completed %s stderr` shows its output.\n", task);
}

/* Waits for a run and prints its outcome. `item` may be NULL. A failure sets the exit code to 1. */
static int wait_for_run(struct cli *c, const char *id, const char *item, struct err *e)
{
	AUTO_FREE char *path = job_path(c->args[0], "?embed=activeRuns&embed=history");
	int64_t end_us = cli_wait_end_us(c);
	int nowhere = 0;                              /* polls with the run neither active nor in the history */
	goes_on_note("the run continues; stop it with `dcos job kill %s %s`", c->args[0], id);
	for (int looks = 1;; client_pause(c, RUN_LOOK_US), looks++) {
		AUTO_ANSWER struct answer a = { 0 };
		int rc = c->interrupted ? 0 : job_get(c, path, &a, e);
		if (c->interrupted || rc != 0)
			return cli_wait_result(c, rc);
		if (find_run(json_at(answer_json(&a), "activeRuns"), id)) {
			if (looks == LOOKS_UNTIL_TOLD)
				tell_waiting(c, id);
			if (loop_now_us(c->loop) >= end_us)
				return err_set(e, E_TIMEOUT,
					       "run '%s' has not ended in time and is still "
					       "active; `dcos job kill %s %s` stops it",
					       id, c->args[0], id);
			continue;
		}
		bool good = find_run(json_at(answer_json(&a), "history.successfulFinishedRuns"), id);
		yyjson_val *failed = find_run(json_at(answer_json(&a), "history.failedFinishedRuns"), id);
		if (!good && !failed && ++nowhere < LOOKS_UNTIL_LOST)
			continue;
		goes_on_clear();
		if (!c->flags.json)
			tell_end(c, id, item, good, failed);
		if (!good)
			c->exit_code = 1;
		return 0;
	}
}

static int cmd_run(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_BUF struct buf body = BUF_INIT;
	AUTO_FREE char *path = job_path(c->args[0], "/runs");
	int rc = run_body(c, &body, e);
	if (rc == 0)
		rc = job_call(c, POST, c->args[0], path, buf_cstr(&body), &a, e);
	if (rc != 0)
		return rc;
	yyjson_val *made = answer_json(&a);
	bool several = yyjson_is_arr(made);
	size_t count = several ? yyjson_arr_size(made) : 1;
	if (c->flags.json)
		print_json(made);
	for (size_t i = 0; i < count && !c->flags.json; i++)
		puts(json_str(several ? yyjson_arr_get(made, i) : made, "id", ""));
	if (c->flags.wait)
		client_begin_wait(c, cli_wait_end_us(c));
	struct str items = str_of(c->flags.items);
	for (size_t i = 0; i < count && c->flags.wait && rc == 0; i++) {
		AUTO_FREE char *item = several ? str_dup(str_cut(&items, '\n')) : NULL;
		rc = wait_for_run(c, json_str(several ? yyjson_arr_get(made, i) : made, "id", ""), item, e);
	}
	return rc;
}

static int stop_run(struct cli *c, const char *job, const char *run, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *runs = job_path(job, "/runs");
	AUTO_FREE char *path = client_path(runs, run, "/actions/stop");
	int rc = job_call(c, POST, c->args[0], path, "{}", &a, e);
	if (rc == 0)
		printf("Run '%s' for job '%s' killed.\n", run, job);
	return rc;
}

static int cmd_kill(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = job_path(c->args[0], "/runs");
	yyjson_val *run;
	size_t i, n;
	if (c->argc == 2)
		return stop_run(c, c->args[0], c->args[1], e);
	if (!c->flags.all)
		return err_set(e, E_USAGE,
			       "name a run, or use --all; `dcos job show runs %s` lists the runs",
			       c->args[0]);
	int rc = job_get(c, path, &a, e);
	yyjson_arr_foreach(answer_json(&a), i, n, run) {
		rc = stop_run(c, c->args[0], json_str(run, "id", ""), e);
		if (rc == E_NOTFOUND)       /* it has ended meanwhile */
			rc = 0;
		if (rc != 0)
			break;
	}
	return rc;
}

static int cmd_show_runs(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	struct json_list json = JSON_LIST_INIT;
	AUTO_FREE char *path = job_path(c->args[0], "/runs");
	yyjson_val *run;
	size_t i, n;
	int rc = job_get(c, path, &a, e);
	if (rc != 0)
		return rc;
	if (c->flags.run_id && !find_run(answer_json(&a), c->flags.run_id))
		return err_set(e, E_NOTFOUND, "job '%s' has no active run '%s'; "
			       "`dcos job history %s` lists the finished runs",
			       c->args[0], c->flags.run_id, c->args[0]);
	struct table *t = table_new("<TASK ID|<JOB ID|<STARTED AT");
	yyjson_arr_foreach(answer_json(&a), i, n, run) {
		if (c->flags.run_id && strcmp(c->flags.run_id, json_str(run, "id", "")) != 0)
			continue;
		json_list_add(&json, run);
		if (c->flags.quiet)
			printf("%s\n", json_str(run, "id", ""));
		/* As in DC/OS, the column TASK ID has the run's id, which `job kill` takes. */
		table_add(t, (const char *[]){ json_str(run, "id", ""), json_str(run, "jobId", ""),
					       json_str(run, "createdAt", NULL) });
	}
	if (c->flags.json)
		json_list_print(&json);
	else if (!c->flags.quiet && json.count > 0)
		table_print(t);
	else if (!c->flags.quiet)
		printf("Nothing running for '%s'\n", c->args[0]);
	table_free(t);
	buf_fini(&json.out);
	return 0;
}

static void add_past(struct table *t, yyjson_val *runs, const char *outcome)
{
	yyjson_val *run;
	size_t i, n;
	yyjson_arr_foreach(runs, i, n, run) {
		const char *began = json_str(run, "createdAt", json_str(run, "dueAt", NULL));
		AUTO_FREE char *reason = short_reason(run);
		table_add(t, (const char *[]){ json_str(run, "id", ""), outcome, began, json_str(run, "finishedAt", NULL), reason });
	}
}

/* Prints successful runs, or failed ones with --failures, in DC/OS' format for scripts. */
static void print_runs(const struct cli *c, yyjson_val *history)
{
	struct json_list json = JSON_LIST_INIT;
	const char *list = c->flags.failures ? "failedFinishedRuns" : "successfulFinishedRuns";
	bool as_json = c->flags.json && !c->flags.quiet;
	yyjson_val *run;
	size_t i, n;
	yyjson_arr_foreach(json_at(history, list), i, n, run) {
		if (as_json)
			json_list_add(&json, run);
		else
			printf("%s\n", json_str(run, "id", ""));
		if (c->flags.last)
			break;
	}
	if (as_json)
		json_list_print(&json);
	buf_fini(&json.out);
}

static int cmd_history(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = job_path(c->args[0], "?embed=history&embed=missedRuns");
	int rc = job_get(c, path, &a, e);
	yyjson_val *job = rc == 0 ? answer_json(&a) : NULL;
	if (rc != 0 || c->flags.json || c->flags.quiet || c->flags.last) {
		if (rc == 0)
			print_runs(c, json_at(job, "history"));
		return rc;
	}
	printf("'%s'  Successful runs: %lld Last Success: %s\n", c->args[0], (long long)json_int(job, "history.successCount", 0),
	       json_str(job, "history.lastSuccessAt", "N/A"));
	if (c->flags.failures)
		printf("'%s'  Failure runs: %lld Last Failure: %s\n", c->args[0], (long long)json_int(job, "history.failureCount", 0),
		       json_str(job, "history.lastFailureAt", "N/A"));
	struct table *t = table_new("<RUN ID|<OUTCOME|<STARTED|<FINISHED|~REASON");
	if (!c->flags.failures) {
		add_past(t, json_at(job, "history.successfulFinishedRuns"), "success");
	} else {
		add_past(t, json_at(job, "history.failedFinishedRuns"), "failure");
		add_past(t, json_at(job, "missedRuns"), "not run");
	}
	table_sort(t, 0);
	table_print(t);
	table_free(t);
	int64_t failed = json_int(job, "history.failureCount", 0);
	if (!c->flags.failures && failed > 0)
		(void)fprintf(stderr, "%lld run%s failed; `dcos job history --failures %s` says why.\n", (long long)failed, failed == 1 ? "" : "s", c->args[0]);
	if (!c->flags.failures && yyjson_arr_size(json_at(job, "missedRuns")) > 0)
		(void)fprintf(stderr, "Some runs were missed; `dcos job history --failures %s` says why.\n",
			      c->args[0]);
	return 0;
}

static int cmd_queue(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	struct json_list json = JSON_LIST_INIT;
	yyjson_val *job, *run;
	size_t i, n, k, m;
	int rc = client_get(c, "/service/metronome/v1/queue", &a, e);
	if (rc != 0)
		return rc;
	AUTO_FREE char *wanted = c->argc == 1 ? names_to_job(c->args[0]) : NULL;
	struct table *t = table_new("<JOB ID|<RUN ID");
	yyjson_arr_foreach(answer_json(&a), i, n, job) {
		const char *id = json_str(job, "jobId", "");
		if (wanted && strcmp(id, wanted) != 0)
			continue;
		json_list_add(&json, job);
		yyjson_arr_foreach(json_at(job, "runs"), k, m, run) {
			if (c->flags.quiet)
				printf("%s\n", json_str(run, "runId", ""));
			table_add(t, (const char *[]){ id, json_str(run, "runId", "") });
		}
	}
	if (c->flags.json)
		json_list_print(&json);
	else if (!c->flags.quiet)
		table_print(t);
	table_free(t);
	buf_fini(&json.out);
	return 0;
}

/* ---- schedules ---- */

static int cmd_schedule_add(struct cli *c, struct err *e)
{
	AUTO_DEFINITION struct definition d = { 0 };
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = job_path(c->args[0], "/schedules");
	int rc = definition_read(c, c->argc == 2 ? c->args[1] : NULL, "schedule", &d, e);
	return rc == 0 ? job_call(c, POST, c->args[0], path, d.text, &a, e) : rc;
}

static int cmd_schedule_update(struct cli *c, struct err *e)
{
	AUTO_DEFINITION struct definition d = { 0 };
	AUTO_ANSWER struct answer a = { 0 };
	int rc = definition_read(c, c->argc == 2 ? c->args[1] : NULL, "schedule", &d, e);
	if (rc == 0 && !id_of(&d))
		return err_set(e, E_USAGE, "the definition has no 'id'; add the ID of the schedule to change");
	AUTO_FREE char *path = rc == 0 ? schedule_path(c->args[0], id_of(&d)) : NULL;
	return rc == 0 ? job_call(c, PUT, c->args[0], path, d.text, &a, e) : rc;
}

static int cmd_schedule_remove(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = schedule_path(c->args[0], c->args[1]);
	return job_call(c, DELETE, c->args[0], path, NULL, &a, e);
}

static int cmd_schedule_show(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = job_path(c->args[0], "/schedules");
	yyjson_val *s;
	size_t i, n;
	int rc = job_get(c, path, &a, e);
	if (rc != 0)
		return rc;
	if (c->flags.json) {
		print_json(answer_json(&a));
		return 0;
	}
	struct table *t = table_new("<ID|<CRON|<ENABLED|<NEXT RUN|<CONCURRENCY POLICY");
	yyjson_arr_foreach(answer_json(&a), i, n, s) {
		bool enabled = json_bool(s, "enabled", true);
		if (c->flags.quiet)
			printf("%s\n", json_str(s, "id", ""));
		table_add(t, (const char *[]){ json_str(s, "id", ""), json_str(s, "cron", ""), enabled ? "true" : "false",
					       enabled ? json_str(s, "nextRunAt", NULL) : NULL,
					       json_str(s, "concurrencyPolicy", "") });
	}
	if (!c->flags.quiet)
		table_print(t);
	table_free(t);
	return 0;
}

static const struct flag list_flags[] = { FLAG_JSON, FLAG_QUIET, FLAG_END };
static const struct flag json_flags[] = { FLAG_JSON, FLAG_END };
static const struct flag remove_flags[] = {
	{ "stop-current-job-runs", FLAG_BOOL, FLAG_AT(stop_runs), "false", 0, 0, NULL, "also stop its active runs" },
	{ "stopCurrentJobRuns", FLAG_BOOL, FLAG_AT(stop_runs), "false", 0, 0, NULL, NULL }, FLAG_END,
};
static const struct flag run_flags[] = {
	FLAG_JSON,
	{ "env", FLAG_LIST, FLAG_AT(env), NULL, 0, 0, NULL, "set an environment variable for this run: NAME=VALUE" },
	{ "item", FLAG_LIST, FLAG_AT(items), NULL, 0, 0, NULL, "start one run for each item, with the item in JOB_ITEM (repeat)" },
	{ "wait", FLAG_BOOL, FLAG_AT(wait), "false", 0, 0, NULL, "wait for the run to end; exit code 1 if it failed" },
	FLAG_TIMEOUT,
	FLAG_END,
};
static const struct flag kill_flags[] = {{"all", FLAG_BOOL, FLAG_AT(all), "false", 0, 0, NULL,
					  "stop all runs of the job"},
					 FLAG_END};
static const struct flag show_runs_flags[] = {
	FLAG_JSON,
	FLAG_QUIET,
	{"run-id", FLAG_STRING, FLAG_AT(run_id), NULL, 0, 0, NULL, "show only this run"},
	FLAG_END,
};
static const struct flag history_flags[] = {
	FLAG_JSON, FLAG_QUIET, { "failures", FLAG_BOOL, FLAG_AT(failures), "false", 0, 0, NULL, "show failed and missed runs instead" },
	{ "show-failures", FLAG_BOOL, FLAG_AT(failures), "false", 0, 0, NULL, NULL },
	{ "last", FLAG_BOOL, FLAG_AT(last), "false", 0, 0, NULL, "show only the newest run" }, FLAG_END,
};
const struct command job_commands[] = {
	/* words                 args                        min max flags            fn                   help */
	{ "job",                 "",                         0,  0,  NULL,            NULL,                "Run commands now or on a schedule" },
	{ "job add",             "[<file>]",                 0,  1,  NULL,            cmd_add,             "Create a job" },
	{ "job history",         "<job-id>",                 1,  1,  history_flags,   cmd_history,         "List the finished runs of a job" },
	{ "job kill",            "<job-id> [<run-id>]",      1,  2,  kill_flags,      cmd_kill,            "Stop a run of a job, or all of them" },
	{ "job list",            "",                         0,  0,  list_flags,      cmd_list,            "List jobs and the result of their last run" },
	{ "job queue",           "[<job-id>]",               0,  1,  list_flags,      cmd_queue,           "List runs that are waiting for resources" },
	{ "job remove",          "<job-id>",                 1,  1,  remove_flags,    cmd_remove,          "Remove a job and its history" },
	{ "job run",             "<job-id>",                 1,  1,  run_flags,       cmd_run,             "Run a job now" },
	{ "job schedule",        "",                         0,  0,  NULL,            NULL,                "Manage the schedules of jobs" },
	{ "job schedule add",    "<job-id> [<file>]",        1,  2,  NULL,            cmd_schedule_add,    "Add a schedule to a job" },
	{ "job schedule remove", "<job-id> <schedule-id>",   2,  2,  NULL,            cmd_schedule_remove, "Remove a schedule" },
	{ "job schedule show",   "<job-id>",                 1,  1,  list_flags,      cmd_schedule_show,   "List the schedules of a job" },
	{ "job schedule update", "<job-id> [<file>]",        1,  2,  NULL,            cmd_schedule_update, "Change a schedule" },
	{ "job show",            "<job-id>",                 1,  1,  json_flags,      cmd_show,            "Show the definition of a job" },
	{ "job show runs",       "<job-id>",                 1,  1,  show_runs_flags, cmd_show_runs,       "List the active runs of a job" },
	{ "job update",          "[<file>]",                 0,  1,  NULL,            cmd_update,          "Change a job" },
	CMD_END,
};
