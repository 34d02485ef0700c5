/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/readiness.h"

#include "roles/compose/release/members.h"
#include "roles/compose/release/wording.h"
#include "roles/compose/translate/target.h"
#include "roles/mesos/causes.h"

#define APPS_SAID 4

static const char *stuck_text(struct arena *a, const struct dom *names, const char *id,
			      yyjson_val *told)
{
	if (!json_bool(told, "stuck", false))
		return NULL;
	const char *why = causes_failing_or_waiting(a, told, names);
	return arena_printf(a,
			    "%s does not come up: %.280s. See `dcos explain %s`; then correct the "
			    "files and deploy again",
			    causes_name(names, id), why ? why : "", id);
}

struct release_readiness readiness_of_deployment(struct arena *a, yyjson_val *deployment,
						 const struct dom *names)
{
	AUTO_BUF struct buf text = BUF_INIT;
	struct release_readiness v = { 0 };
	yyjson_val *action;
	size_t i, n, said = 0;
	const long long steps = json_int(deployment, "totalSteps", 1);
	if (steps > 1)
		buf_printf(&text, "[%lld/%lld] ", (long long)json_int(deployment, "currentStep", 1),
			   steps);
	yyjson_arr_foreach(json_at(deployment, "currentActions"), i, n, action) {
		const char *id = json_str(action, "app", "");
		const char *why, *verb = causes_action(a, action, names, &why);
		v.backs_off |= cstr_eq(json_str(action, "waitingForReason", ""), "Backoff");
		if (!v.failure) {
			v.task = arena_strdup(a, json_str(action, "failedTask", v.task));
			v.failure = stuck_text(a, names, id, action);
		}
		if ((why || n <= APPS_SAID) && said++ < APPS_SAID)
			buf_printf(&text, "%s%s %s%s%s", said > 1 ? "; " : "", verb,
				   causes_name(names, id), why ? ": " : "", why ? why : "");
	}
	if (said == 0)
		buf_puts(&text, "Waiting for the next step");
	if (said > APPS_SAID)
		buf_printf(&text, "; and %zu more", said - APPS_SAID);
	v.awaits = arena_strdup(a, buf_cstr(&text));
	return v;
}

/* The time that an instance was ready during its deployment counts. */
static bool has_young(yyjson_val *app, int64_t steady_us)
{
	yyjson_val *task;
	size_t i, n;
	bool of_image = json_at(app, "healthChecks.0.command.image"); /* it may have none */
	if (yyjson_arr_size(json_at(app, "healthChecks")) > (of_image ? 1 : 0))
		return false;
	yyjson_arr_foreach(json_at(app, "tasks"), i, n, task)
		if (strcmp(json_str(task, "startedAt", ""), json_str(app, "version", "")) >= 0 &&
		    json_int(task, "readyForSeconds", -1) * SEC < steady_us)
			return true;
	return false;
}

/* A program that exits at once still completes its deployment. */
struct app_readiness readiness_of_app(yyjson_val *app, int64_t steady_us)
{
	yyjson_val *last = json_at(app, "lastTaskFailure");
	const int64_t wanted = json_int(app, "tasksWanted", json_int(app, "instances", 0));
	const bool has_failed =
		strcmp(json_str(last, "timestamp", ""), json_str(app, "version", "")) > 0;
	return (struct app_readiness){
		.exit_status = json_int(app, "ended.exitCode", 0),
		.is_young = has_young(app, steady_us),
		.ends_at_once =
			!json_at(app, "deployments.0") && json_int(app, "tasksRunning", 0) < wanted,
		.failure = has_failed ? json_str(last, "message", "") : NULL,
		.failed_task = has_failed ? json_str(last, "taskId", NULL) : NULL,
	};
}

static void judge_unchanged(struct arena *a, const struct readiness_question *q, yyjson_val *app,
			    struct release_readiness *v)
{
	const char *id = json_str(app, "id", ""), *cause = json_str(app, "failing", NULL);
	const char *why = causes_waiting(a, app, q->names);
	if (!why && q->is_strict)
		why = cause;
	if (!why)
		return;
	if (cause && dom_lists(q->outdated, json_str(app, "failedTask", "")))
		why = causes_since_retry(a, app, q->names);
	if (!v->awaits)
		v->awaits = arena_printf(a, "%s: %s", causes_name(q->names, id), why);
	v->task = arena_strdup(a, json_str(app, "failedTask", v->task));
	v->failure = stuck_text(a, q->names, id, app);
}

static void judge(struct arena *a, const struct readiness_question *q, const struct dom *expected,
		  yyjson_val *app, struct release_readiness *v)
{
	const char *id = expected->key, *name = causes_name(q->names, id);
	const struct app_readiness r = readiness_of_app(app, q->steady_us);
	if (!app) {
		v->failure = arena_printf(a, "%s was removed in the meantime", name);
	} else if (strcmp(json_str(app, "versionInfo.lastConfigChangeAt", ""), expected->text) <
		   0) {
		v->failure = arena_printf(a, "%s was rolled back in the meantime", name);
	} else if (r.exit_status !=
		   0) { /* a service that is not restarted lets its deployment finish */
		v->task = arena_strdup(a, json_str(app, "ended.taskId", NULL));
		v->failure =
			arena_printf(a, "%s has ended with status %lld; see `dcos compose logs`",
				     name, r.exit_status);
	} else if (!dom_lists(q->deployed, id)) {
		judge_unchanged(a, q, app, v);
	} else if (q->watches && r.ends_at_once) {
		v->task = arena_strdup(a, r.failed_task);
		v->failure =
			arena_printf(a,
				     "%s was started, but its program ended right away%s%s; see "
				     "`dcos compose logs`",
				     name, r.failure ? ": " : "", r.failure ? r.failure : "");
	} else {
		v->is_young |= q->watches && r.is_young;
	}
}

/* A user of Compose has written neither the cluster's registry nor the digests in it. */
static struct str image_of(yyjson_val *app, const struct dom *names)
{
	const char *full = json_str(app, "container.docker.image", "");
	const char *shown = names ? wording_image(full) : full;
	return shown == full ? str_of(full) : str_n(shown, strcspn(shown, "@"));
}

void readiness_say_runs(struct buf *out, const char *name, const struct dom *names, yyjson_val *app)
{
	const char *schedule = json_str(app, "labels." COMPOSE_SCHEDULE_LABEL, NULL);
	const struct str image = image_of(app, names);
	const long long running =
		json_int(app, "tasksRunning", (int64_t)yyjson_arr_size(json_at(app, "instances")));
	buf_printf(out, "%s%s ", out->len > 0 ? ", " : "", name);
	if (schedule)
		buf_printf(out, "has the schedule '%s'", schedule);
	else if (members_is_withheld(app))
		buf_puts(out, "is not run again after the rollback");
	else if (running == 0 && json_at(app, "ended"))
		buf_printf(out, "has ended with status %lld", readiness_of_app(app, 0).exit_status);
	else
		buf_printf(out, "runs %lld instance%s%s" STR_FMT, running, running == 1 ? "" : "s",
			   image.len > 0 ? " of " : "", STR_ARG(image));
	/* tasksUnhealthy lacks an instance whose check has failed only within its grace period. */
	long long unhealthy = running - (long long)json_int(app, "tasksHealthy", 0);
	if (json_at(app, "healthChecks.0") && unhealthy > 0)
		buf_printf(out, " (%lld unhealthy)", unhealthy);
}

struct release_readiness readiness_of_apps(struct arena *a, const struct readiness_question *q)
{
	AUTO_BUF struct buf runs = BUF_INIT;
	const struct compose_target cluster = { .apps = q->apps };
	struct release_readiness v = { 0 };
	size_t count = 0;
	dom_each(q->expected, expected) {
		yyjson_val *app = compose_find_app(&cluster, expected->key);
		judge(a, q, expected, app, &v);
		if (v.failure)
			return v;
		if (count++ < APPS_SAID)
			readiness_say_runs(&runs, causes_name(q->names, expected->key), q->names,
					   app);
	}
	if (count > APPS_SAID)
		buf_printf(&runs, ", and %zu more run", count - APPS_SAID);
	v.runs = arena_strdup(a, count > 0 ? buf_cstr(&runs) : "no service had to change");
	return v;
}
