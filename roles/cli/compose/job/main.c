/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/leader_jobs.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/resource.h>

#include "net/base/file.h"
#include "net/dom_json.h"
#include "net/limits.h"
#include "net/linux/leave_root.h"
#include "roles/cli/compose/job/database_logins.h"
#include "roles/cli/compose/deployed.h"
#include "roles/cli/compose/outdated.h"
#include "roles/cli/compose/job/saved_wal.h"
#include "roles/cli/compose/job/schemas.h"
#include "roles/cli/compose/job/trial_checks.h"
#include "roles/cli/compose/job/trial_data.h"
#include "roles/cli/compose/job/try_update.h"
#include "roles/compose/release/trial_rules.h"

#define STEADY_US    (5 * SEC)  /* longer than for `up`, as nobody watches */
#define OUTPUT_BYTES (16 * MIB) /* what containers print is kept in the leader's memory */

/* -> {schemas} */
static int job_schemas(struct project *p, struct dom *input UNUSED, struct dom *result,
		       struct err *e)
{
	if (project_fetch(p, e) != 0)
		return e->code;
	dom_put(result, "schemas", schemas_read(p));
	return 0;
}

/* -> {unblocked} */
static int job_unblock(struct project *p, struct dom *input UNUSED, struct dom *result,
		       struct err *e)
{
	if (project_fetch(p, e) != 0)
		return e->code;
	dom_put(result, "unblocked", schemas_unblock(p));
	return 0;
}

/* -> {warnings} */
static int job_collations(struct project *p, struct dom *input UNUSED, struct dom *result,
			  struct err *e)
{
	if (project_fetch(p, e) != 0)
		return e->code;
	dom_put(result, "warnings", schemas_warn_of_collations(p));
	return 0;
}

/* -> {images} */
static int job_check(struct project *p, struct dom *logins, struct dom *result,
		     struct err *e UNUSED)
{
	dom_put(result, "images", outdated_rows(p, logins));
	return 0;
}

static int job_discard(struct project *p, struct dom *input UNUSED, struct dom *result UNUSED,
		       struct err *e)
{
	return trial_discard(p, e);
}

/* ---- trials ---- */

static int job_memory(struct project *p, struct dom *input UNUSED, struct dom *result UNUSED,
		      struct err *e)
{
	struct project_trial t = { .original = p, .copy.cli = p->cli, .arena = &p->facts };
	if (project_fetch(p, e) != 0)
		return e->code;
	return trial_check_memory(&t) ? 0 : err_set(e, E_NOSPACE, "%s", t.reason);
}

/* An update of images keeps the commit and the numbers of instances. */
static int complete_update(struct project *p, struct dom *order, struct err *e)
{
	dom_each(dom_json_read(&p->facts, json_at(answer_json(&p->stored), "releases")), release)
		if (dom_true(release, "current"))
			dom_put_text(order, "commit", dom_text(release, "commit", NULL));
	dom_put_number(order, "basedOn", json_num(answer_json(&p->stored), "current", 0));
	dom_put_bool(order, "noDeps", true);
	dom_each(dom_find(order, "services"), service) {
		yyjson_val *app = project_app(p, service->text);
		if (members_is_scheduled(app) || json_bool(app, "everyNode", false))
			continue;
		if (json_int(app, "instances", 0) == 0)
			return err_set(e, E_CONFLICT,
				       "%s is stopped, so its image cannot be tried; start it",
				       service->text);
		dom_put_number(dom_open(order, "scale", DOM_MAP), service->text,
			       json_num(app, "instances", 0));
	}
	return 0;
}

/* Nobody reviews an update of images, so the stored files must describe what runs. */
static int check_only_images_change(struct project *p, const struct dom *order, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	struct dom *idle = dom_copy(order);
	dom_remove(idle, dom_find(idle, "images"));
	if (client_call(p->cli, POST, COMPOSE_API "/releases?dryRun=true", project_json(idle), NULL,
			&a, e) != 0)
		return e->code;
	yyjson_val *change = json_at(answer_json(&a), "plan.changes.0");
	if (change)
		return err_set(e, E_CONFLICT,
			       "the update would also change '%s' of %s, which differs from the "
			       "stored files; " COMPOSE_NEEDS_DIRECTORY,
			       json_str(change, "fields.0.key", ""),
			       json_str(change, "service", ""));
	return 0;
}

static bool outlasts_update(enum data_place place)
{
	return place != DATA_LAYER;
}

/* Nobody watches an automatic update, so it needs a way back for all data. */
static int check_all_is_saved(struct project *p, bool is_partial, struct err *e)
{
	const struct data_entry *list = trial_data_list(p);
	const char *lost = data_list_left_out(&p->facts, list, outlasts_update);
	const char *left_out = data_list_left_out(&p->facts, list, data_is_in_points);
	if (lost)
		return err_set(
			e, E_CONFLICT,
			"an update would discard the database %.200s; `dcos status` prints the "
			"commands that give it a volume, or declare it no data",
			lost);
	if (!left_out || is_partial)
		return 0;
	return err_set(
		e, E_CONFLICT,
		"a restore point would leave out %.160s; %s. To update without a way back for "
		"that data, run `%s auto-update on --partial`",
		left_out, TRIAL_DATA_ADVICE, project_command(p));
}

/* -> {verdict, reason} */
static int job_try(struct project *p, struct dom *order, struct dom *result, struct err *e)
{
	static const char *const verdicts[] = { [TRIAL_PASSED] = VERDICT_PASSED,
						[TRIAL_FAILED] = VERDICT_FAILED,
						[TRIAL_NOT_JUDGED] = VERDICT_NOT_JUDGED };
	struct trial_outcome outcome;
	/* A user of the page names the release that they have seen. */
	const bool is_automatic = dom_true(order, "onlyImages") && !dom_find(order, "basedOn");
	const bool is_partial = dom_true(order, "partial");
	dom_remove(order, dom_find(order, "partial"));
	dom_each(project_order(p), member)
		dom_put_text(order, member->key, arena_strdup(order->arena, member->text));
	if (deployed_load_order(p, order, e) != 0 || project_survey(p, e) != 0)
		return e->code;
	if (dom_true(order, "onlyImages") &&
	    (complete_update(p, order, e) != 0 || check_only_images_change(p, order, e) != 0))
		return e->code;
	if (is_automatic && check_all_is_saved(p, is_partial, e) != 0)
		return e->code;
	if (try_update_stored(p, order, is_automatic && !is_partial, &outcome, e) != 0)
		return e->code;
	dom_put_text(result, "verdict", verdicts[outcome.verdict]);
	if (outcome.verdict == TRIAL_FAILED)
		outcome.reason = arena_printf(&p->facts, "on the copy, %s", outcome.reason);
	dom_put_text(result, "reason", outcome.reason);
	return 0;
}

/* The same, and after a pass it begins the release. */
static int job_update(struct project *p, struct dom *order, struct dom *result, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	if (job_try(p, order, result, e) != 0)
		return e->code;
	if (!cstr_eq(dom_text(result, "verdict", ""), VERDICT_PASSED))
		return 0;
	return client_call(p->cli, POST, COMPOSE_API "/releases", project_json(order), NULL, &a, e);
}

/* ---- the command ---- */

static const struct leader_job {
	const char *verb;
	int (*run)(struct project *p, struct dom *input, struct dom *result, struct err *e);
	bool needs_root; /* for the agent's mirrors; each request to a registry gives root up */
} jobs[] = {
	{ "check", job_check, true },    { "discard", job_discard, false },
	{ "memory", job_memory, false }, { "schemas", job_schemas, false },
	{ "try", job_try, false },       { "unblock", job_unblock, false },
	{ "update", job_update, false }, { "logins", database_logins_job, false },
	{ "wal", saved_wal_job, false }, { "collations", job_collations, false },
};

static int confine(const struct leader_job *job, struct err *e)
{
	AUTO_FD int score_fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
	(void)file_write_all(score_fd, STR("500")); /* in place of the master's own */
	if (setrlimit(RLIMIT_FSIZE, &(struct rlimit){ OUTPUT_BYTES, OUTPUT_BYTES }) != 0 ||
	    chdir("/") != 0 ||
	    (geteuid() == 0 && !job->needs_root && !leave_root(COMPOSE_CHECKOUT_UID, 0)))
		return err_sys(e, "confine the leading master's client");
	return 0;
}

static int run_job(struct cli *c, struct project *p, struct dom *result, struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	const struct leader_job *job = jobs;
	yyjson_val *input = NULL;
	while (!cstr_eq(job->verb, c->args[0]))
		if (++job == jobs + ARRAY_LEN(jobs))
			return err_set(e, E_USAGE, "there is no job '%s'", c->args[0]);
	if (confine(job, e) != 0 || cli_read_file(NULL, &text, e) != 0 ||
	    project_open_stored(p, c, false, e) != 0 ||
	    json_parse_in(&p->facts, buf_view(&text), &input, e) != 0)
		return e->code;
	return job->run(p, dom_json_read(&p->facts, input), result, e);
}

int leader_jobs_cmd(struct cli *c, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_PROJECT struct project p = { 0 };
	AUTO_FD int result_fd = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0);
	struct dom *result = dom_new(&a, DOM_MAP);
	struct err why = { 0 };
	if (result_fd < 0 || dup2(STDERR_FILENO, STDOUT_FILENO) < 0)
		return err_sys(e, "separate the report from the result");
	c->flags.compose.group = c->args[1];
	c->flags.compose.project = c->args[2];
	c->flags.steady_us = STEADY_US;
	if (run_job(c, &p, result, &why) != 0)
		dom_put_text(result, "error",
			     why.text[0] ? why.text
					 : "the release was refused, as the report shows");
	if (file_write_all(result_fd, str_of(dom_json_text(&a, result))) != 0)
		return err_sys(e, "print the result");
	return 0;
}
