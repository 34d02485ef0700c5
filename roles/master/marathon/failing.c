/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Detects failing apps and summarizes the cause. Agents' messages can span many lines, but lists
 * have room for only a short phrase.
 */
#include "roles/master/marathon/failing.h"

#include "roles/master/marathon/model.h"
#include "roles/master/marathon/pull_ahead.h"
#include "roles/master/marathon/records.h"
#include "roles/mesos/reach_checks.h"
#include "roles/mesos/task_cause.h"

#define VAIN_ROUNDS 8                /* 14 s with the default backoff, so that a database can start */
#define VAIN_US (2 * MINUTE)         /* or fewer rounds that take this long */
#define ELSEWHERE_US (10 * SEC)      /* a proxy in the container may open port 80 after the program behind it */
#define LOOPBACK_US (30 * SEC)       /* some programs listen there while they initialise */
#define LEAK_US (30 * MINUTE)        /* a kill for memory counts this long */
#define RELAPSES 3
#define HANGS_US (10 * SEC)
#define STAYS_US (10 * SEC)          /* the cause counts as fixed once a later instance is ready this long */

/* Whether the last failure belongs to the app's current definition and had no external cause. */
static bool is_current(const struct app *app)
{
	const struct failure *f = &app->failure;
	const struct spec *s = app->spec;
	if (!f->message || !*f->message || task_cause_of(f->message).kind == CAUSE_MACHINE || f->outdated || !s)
		return false;
	if (!f->version)
		return f->unix_us >= s->unix_us;
	return strcmp(f->version, s->last_config_change_at) >= 0 && strcmp(f->version, s->version) <= 0;      /* later ones were rolled back */
}

/* Uses only what is stored, because the lost machine may have been the leader too. */
static bool served_until_lost(const struct instance *i)
{
	return i->state == mesos_v1_TaskState_TASK_UNREACHABLE && instance_healthy(i) &&
	       !i->awaits_readiness && i->since_us - i->started_us >= STAYS_US;
}

int64_t app_mended_us(const struct app *app)
{
	if (!app->failure.task_id || app->failure.mended_us != 0)
		return app->failure.mended_us;
	int64_t first = 0;
	for (size_t k = 0; k < app->instance_count; k++) {
		const struct instance *i = app->instances[k];
		bool is_good = instance_ready(i) || served_until_lost(i);
		if (is_good && i->started_us >= app->failure.unix_us && (first == 0 || i->started_us < first))
			first = i->started_us;
	}
	return first > 0 ? first + STAYS_US : 0;
}

int64_t app_fails_until_us(const struct app *app)
{
	/*
	 * A program that exited may exit again, but a launch failure is fixed once the program
	 * runs.
	 */
	bool once = app->failure.times <= 1 || task_cause_of(app->failure.message).kind == CAUSE_LAUNCH;
	if (!is_current(app) || (app->done && once))
		return 0;
	int64_t mended = app_mended_us(app);
	return mended > 0 || app->done ? mended : app->failure.unix_us + FAILURES_APART_US;
}

bool app_fails(const struct app *app)
{
	bool pauses = app->to_launch > 0 && app->delay_until_us > loop_now_us(app->ma->loop);
	return is_current(app) && (pauses || app_fails_until_us(app) > loop_unix_us(app->ma->loop));
}

/* After a row of instances that ended young, the next one must live twice as long as they did. */
static int64_t probation_us(const struct app *app)
{
	if (app->vain.count < RELAPSES || app->failure.times < RELAPSES)
		return 0;
	int64_t round_us = (app->vain.last_us - app->vain.since_us) * app->spec->instances / app->vain.count;
	return MIN(2 * (round_us - app->delay_us), VAIN_US);
}

bool app_relapses(const struct app *app)
{
	const struct failure *f = &app->failure;
	int64_t age_us = loop_unix_us(app->ma->loop) - f->unix_us;
	if (age_us >= LEAK_US || !is_current(app))
		return false;
	bool ran = app->vain.last_us < f->unix_us;
	if (age_us < probation_us(app))
		return true;
	return failure_is_memory(f) || (ran && age_us < FAILURES_APART_US && (int64_t)f->times >= app->vain.count + RELAPSES);
}

void app_note_vain(struct app *app, const struct instance *i)
{
	if (app->vain.count == 0 || i->staged_us > app->vain.last_us + app->delay_us + STAYS_US) {
		app->vain.count = 0;
		app->vain.since_us = i->started_us ? i->started_us : loop_unix_us(app->ma->loop);
	}
	app->vain.count++;
	app->vain.last_us = loop_unix_us(app->ma->loop);
}

static bool listens_on_loopback(const struct instance *i)
{
	for (size_t k = 0; k < i->check_count; k++)
		if (!i->checks[k].healthy && str_ends(str_of(i->checks[k].cause), STR(REACH_LOOPBACK_ONLY)))
			return true;
	return false;
}

/* Whether the site's port was a guess, and the program serves at another. */
static bool serves_elsewhere(const struct instance *i)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *definition = NULL;
	for (size_t k = 0; k < i->check_count; k++)
		if (!i->checks[k].healthy && str_ends(str_of(i->checks[k].cause), STR(REACH_OTHER_PORT)))
			return json_parse_in(&a, str_of(i->app->spec->json), &definition, NULL) == 0 &&
			       json_at(definition, "labels." REACH_GUESS_LABEL);
	return false;
}

/* An instance that has not become ready within readySeconds, or NULL. */
static const struct instance *find_overdue(const struct app *app)
{
	int64_t now = loop_unix_us(app->ma->loop);
	const struct instance *i = app_longest_unready(app, now);
	return i && now > instance_ready_by_us(i, app->spec) + SEC ? i : NULL;
}

bool app_was_left_unready(const struct app *app)
{
	const struct instance *i = app->spec && !app->deployment ? find_overdue(app) : NULL;
	return i && i->check_count > 0 && i->checks[0].cause;
}

/* The check that stands for an image's HEALTHCHECK passes at once if the image has none, and there is no port to wait for. */
static bool shows_its_start(const struct instance *i)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct spec *own = NULL;
	yyjson_val *definition = NULL;
	if (i->port_count > 0 || i->check_reads_readiness)
		return true;
	if (i->check_count > 0 && records_version(i->app->ma, i->app->id, i->version, &own, &(struct err){ 0 }) == 0)
		(void)json_parse_in(&a, str_of(own->json), &definition, NULL);      /* it was before */
	spec_free(own);
	return definition && !json_at(definition, "healthChecks.0.command.image");
}

enum start_state instance_start_state(const struct instance *i)
{
	const struct app *app = i->app;
	int64_t age_us = loop_unix_us(app->ma->loop) - i->started_us;
	bool has_come_up = i->visible_us != 0 || i->has_answered || listens_on_loopback(i);
	bool twin_has_crashed = app->failure.unix_us > i->staged_us;
	if (!instance_running(i) || (twin_has_crashed && age_us < STAYS_US))
		return START_OVER;
	if (!has_come_up || (app->spec && app->spec->run_once))
		return START_UNDER_WAY;
	return age_us < STARTING_US && !shows_its_start(i) ? START_UNKNOWN : START_OVER;
}

bool app_update_hangs(const struct app *app)
{
	const struct deployment *d = app->deployment;
	if (d && d->complete_us != 0 && loop_now_us(app->ma->loop) - d->complete_us > HANGS_US)
		return true;
	for (size_t k = 0; app_replaced_version(app) && !app->spec->run_once && k < app->instance_count; k++) {
		const struct instance *i = app->instances[k];
		if (instance_current(i, app->spec) && (instance_ready(i) || i->has_answered) && !i->visible &&
		    loop_unix_us(app->ma->loop) - i->started_us > HANGS_US)
			return true;
	}
	return false;
}

bool app_is_stuck(const struct app *app)
{
	int64_t now = loop_unix_us(app->ma->loop);
	if (!app->spec || (app->deployment && (app->deployment->blame || app->spec->deadline_us > 0)))
		return false;            /* a rollback decides */
	if (pull_ahead_failure(app))
		return true;
	if (app->deployment && find_overdue(app))
		return true;
	if (app->spec->run_once)
		return app->deployment && app_has_failed(app) && app->deployment->for_good;
	for (size_t k = 0; k < app->instance_count; k++) {
		const struct instance *i = app->instances[k];
		if (i->admission == ADMISSION_REFUSED && app->deployment && instance_current(i, app->spec))
			return true;
		if (instance_current(i, app->spec) && listens_on_loopback(i) && now - i->started_us > LOOPBACK_US)
			return true;
		if (instance_current(i, app->spec) && now - i->started_us > ELSEWHERE_US && serves_elsewhere(i))
			return true;
	}
	bool pauses = app->to_launch > 0 && app->delay_until_us > loop_now_us(app->ma->loop);
	bool often = app->vain.count >= VAIN_ROUNDS * MAX(app->to_launch, (int64_t)1);
	bool long_ = app->vain.count > 0 && app->vain.last_us + app->delay_us - app->vain.since_us > VAIN_US;
	return (pauses || now - app->vain.last_us < SEC) && (often || long_);
}

void check_cause_say(struct buf *out, const char *cause, const struct spec *spec)
{
	const char *host = cstr_starts(cause, "GET ") && strstr(cause, " answered ") ? strstr(cause, "://") : NULL;
	const char *path = host ? host + 3 + strcspn(host + 3, "/ ") : "";
	buf_printf(out, "%s%s", *path == '/' ? "GET " : "", *path == '/' ? path : cause);
	if (spec->network == NETWORK_HOST && str_ends(str_of(cause), STR("Connection refused")))
		buf_puts(out, " (nothing listens there: the program gets its port as $PORT0)");
}

/* Returns the signal that a shell's exit status encodes (139 is 128 + SIGSEGV), or 0. */
static int signal_in(struct str text)
{
	static const char row[] = "exited with status ";
	ssize_t at = str_rfind(text, ' ');
	uint64_t status = 0;
	if (at < 0 || !str_ends(str_head(text, (size_t)at + 1), STR(row)) || !str_u64(str_from(text, (size_t)at + 1), &status))
		return 0;
	return status > 128 && status < 128 + 32 ? (int)status - 128 : 0;
}

/* Writes why a task ended: explains shell exit statuses, and omits container ids and paths. */
static void say_end(struct buf *out, const char *message)
{
	static const char fetch[] = "Failed to fetch all URIs for container ";
	struct str text = str_of(message);
	const char *cause = str_starts(text, STR(fetch)) ? strstr(text.p, "': ") : NULL;
	if (cause) {
		buf_printf(out, "Failed to fetch all URIs%s", cause + 1);
		return;
	}
	buf_str(out, text);
	if (str_ends(text, STR("status 127")))
		buf_puts(out, " (command not found)");
	else if (str_ends(text, STR("status 126")))
		buf_puts(out, " (the command cannot be executed)");
	else if (str_ends(text, STR("run '/bin/sh': No such file or directory")))
		buf_puts(out, " (the image has no shell: give args instead of cmd)");
	else if (signal_in(text) > 0)
		buf_printf(out, " (%s)", strsignal(signal_in(text)));
}

bool failure_is_memory(const struct failure *f)
{
	const struct task_cause cause = task_cause_of(f->message);
	return cause.kind == CAUSE_MEMORY && !cause.is_of_node;
}

bool failure_is_full_disk(const struct failure *f)
{
	const struct task_cause cause = task_cause_of(f->message);
	return cause.kind != CAUSE_HEALTH && str_ends(cause.detail, STR("No space left on device"));
}

void failure_say(struct buf *out, const struct app *app)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct task_cause cause = task_cause_of(app->failure.message);
	const char *detail = arena_str(&a, cause.detail);
	if (cause.kind == CAUSE_HEALTH) {
		buf_puts(out, "health check: ");
		check_cause_say(out, detail, app->spec);
	} else if (failure_is_full_disk(&app->failure)) {
		buf_puts(out, "the disk of its agent is full");
	} else if (cause.kind != CAUSE_MEMORY) {
		say_end(out, detail);
	} else if (cause.is_of_node) {
		buf_puts(out, "its agent has run out of memory");
	} else if (spec_is_pod(app->spec)) {
		buf_puts(out, "a container needs more memory than it may have");
	} else {
		buf_printf(out, "it needs more memory than its %.10g MiB", (double)app->spec->mem_limit_milli / 1000);
	}
}
