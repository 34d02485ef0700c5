/* SPDX-License-Identifier: Apache-2.0 */
/* Where and when a service starts, when it is healthy, and how it is restarted and updated. */
#include <math.h>

#include "net/base/time.h"
#include "roles/compose/translate/service_int.h"
#include "roles/compose/translate/translate.h"

/* Docker's defaults. */
#define CHECK_SECONDS 30
#define STOP_SECONDS  10

#define RETRIES_MAX         1000 /* of an app's check */
#define IMAGE_READY_SECONDS 300  /* for the image's own check, whose times only the agent knows */
#define MONITOR_SECONDS     2    /* a new version without a check must last this long */

static double seconds(const struct dom *t, const char *path, double fallback)
{
	int64_t us;
	return time_parse_duration(str_of(dom_text(t, path, "")), &us) && us > 0
		       ? ceil((double)us / SEC)
		       : fallback;
}

static bool runs_once(const struct compose_service *s)
{
	dom_each(s->all, other) {
		const struct dom *on = dom_find(dom_find(other, "depends_on"), s->name);
		if (cstr_eq(dom_text(on, "condition", ""), "service_completed_successfully"))
			return true;
	}
	return str_ends(str_of(dom_text(s->in, "deploy.mode", "")), STR("-job"));
}

static void add_restart(struct compose_service *s, bool once)
{
	static const char *const conditions[][2] = {
		{ "no", "never" },
		{ "none", "never" },
		{ "false", "never" },
		{ "on-failure", "on-failure" },
		{ "always", "always" },
		{ "any", "always" },
		{ "unless-stopped", "always" },
	};
	const struct dom *swarm = dom_at(s->in, "deploy.restart_policy");
	struct str count = str_of(swarm ? dom_text(swarm, "condition", "any")
					: dom_text(s->in, "restart", "no"));
	struct str word = str_cut(&count, ':');
	const char *condition = NULL;
	double retries = dom_number(swarm, "max_attempts", 0);
	for (size_t i = 0; i < ARRAY_LEN(conditions); i++)
		if (str_eq_c(word, conditions[i][0]))
			condition = conditions[i][1];
	if (!condition || (count.p && !str_f64(count, &retries)))
		compose_fail(s->compose, swarm ? swarm : dom_find(s->in, "restart"),
			     "%s: restart must be no, always, unless-stopped or on-failure[:N]",
			     s->name);
	if (dom_true(s->app, "everyNode"))
		condition = "always"; /* as in Swarm, which alone knows this mode */
	if (once && cstr_eq(condition, "always"))
		condition = "on-failure";

	struct dom *policy = dom_open(s->app, "restartPolicy", DOM_MAP);
	dom_put_text(policy, "condition", condition);
	if (retries > 0 && cstr_eq(condition, "on-failure"))
		dom_put_number(policy, "maxRetries", retries);
	else if (retries > 0)
		compose_warn(s->compose, swarm,
			     "%s: a number of attempts has an effect only with on-failure",
			     s->name);
	dom_put_number(s->app, "backoffSeconds", seconds(swarm, "delay", 1));
}

static void add_order(struct compose_service *s)
{
	dom_each(dom_find(s->in, "depends_on"), on) {
		if (!dom_find(s->all, on->key))
			continue; /* optional, and its profile is off */
		struct dom *row = dom_open(dom_open(s->app, "startAfter", DOM_LIST), NULL, DOM_MAP);
		dom_put_text(row, "app", compose_id(s->compose, s->to->group, on->key));
		dom_put_text(row, "condition",
			     cstr_eq(dom_text(on, "condition", ""), "service_started") ? "started"
										       : "ready");
	}
}

/* ---- health ---- */

static void add_test(struct compose_service *s, const struct dom *kind, struct dom *command)
{
	struct dom *argv = dom_open(command, "argv", DOM_LIST);
	bool shell = cstr_eq(kind->text, "CMD-SHELL");
	if (!kind->next || (!shell && !cstr_eq(kind->text, "CMD")))
		compose_fail(s->compose, kind,
			     "%s: a health check's test is a line for the shell, or a list of CMD "
			     "and a program",
			     s->name);
	if (shell) {
		dom_put_text(argv, NULL, "/bin/sh");
		dom_put_text(argv, NULL, "-c");
	}
	compose_add_words(s, argv, kind->next);
}

/* A check at localhost also passes if the edge cannot reach the port, which is the first one. */
static void add_site_check(struct compose_service *s, const struct dom *like)
{
	struct dom *check = dom_put(dom_find(s->app, "healthChecks"), NULL, dom_copy(like));
	dom_remove(check, dom_find(check, "command"));
	dom_put_text(check, "protocol", "TCP");
}

/* Returns how many seconds an instance may take to become healthy, or 0 without a check. */
static double add_check(struct compose_service *s)
{
	const struct dom *given = dom_find(s->in, "healthcheck"),
			 *kind = dom_first(dom_find(given, "test"));
	if (dom_true(given, "disable") || cstr_eq(dom_text(kind, "", ""), "NONE"))
		return 0;
	struct dom *check = dom_open(dom_open(s->app, "healthChecks", DOM_LIST), NULL, DOM_MAP);
	struct dom *command = dom_open(check, "command", DOM_MAP);
	if (kind)
		add_test(s, kind, command);
	else
		dom_put_text(command, "image", dom_first(given) ? "command" : "all");

	double interval = seconds(given, "interval", CHECK_SECONDS);
	double tries = fmax(dom_number(given, "retries", COMPOSE_CHECK_RETRIES), 1) + 1;
	double ready = dom_first(given) ? seconds(given, "start_period", 0) + tries * interval
					: IMAGE_READY_SECONDS;
	if (dom_number(given, "retries", 0) > 0)
		dom_put_number(command, "retries", fmin(tries - 1, RETRIES_MAX));
	dom_put_text(check, "protocol", "COMMAND");
	dom_put_number(check, "delaySeconds", 0);
	dom_put_number(check, "intervalSeconds", interval);
	dom_put_number(check, "timeoutSeconds", seconds(given, "timeout", CHECK_SECONDS));
	dom_put_number(check, "gracePeriodSeconds", ready);
	dom_put_number(check, "maxConsecutiveFailures", 0); /* Docker kills nothing */
	if (s->has_site)
		add_site_check(s, check);
	return ready;
}

/* ---- updates ---- */

/* A worker often runs the image that another service builds. */
static bool is_built(struct compose_service *s)
{
	const struct dom *const all[] = { s->all, s->compose->inactive };
	const char *name = compose_image_name(s->compose, s->in);
	for (size_t i = 0; i < ARRAY_LEN(all); i++)
		dom_each(all[i], other)
			if (dom_find(other, "build") &&
			    cstr_eq(compose_image_name(s->compose, other), name))
				return true;
	return false;
}

/*
 * A database's new image may have converted its files. The project's own code, and a service whose file
 * asks for it, go back all the same. The label matters only when the image changes, so a running
 * service is not restarted to get or lose it.
 */
static void add_rollback_label(struct compose_service *s, const struct dom *update)
{
	const bool has_label = json_at(s->running, "labels." COMPOSE_ROLLBACK_LABEL);
	const bool keeps_image = cstr_eq(json_str(s->running, "container.docker.image", NULL),
					 dom_text(s->docker, "image", ""));
	bool wanted = is_built(s) || compose_starts_first(s) ||
		      cstr_eq(dom_text(update, "failure_action", ""), "rollback");
	if (wanted && (has_label || !keeps_image))
		dom_put_text(s->labels, COMPOSE_ROLLBACK_LABEL, "true");
}

static void add_strategy(struct compose_service *s, bool once, double ready_seconds)
{
	const struct dom *update = dom_at(s->in, "deploy.update_config");
	struct dom *strategy = dom_open(s->app, "upgradeStrategy", DOM_MAP);
	double instances = fmax(dom_number(s->app, "instances", 1), 1);
	bool crowded = dom_at(s->in, "deploy.placement.max_replicas_per_node");
	bool stops_first =
		!compose_starts_first(s) && (s->exclusive || crowded || dom_find(update, "order"));
	double step = dom_number(update, "parallelism", stops_first ? 1 : 0);
	double share = step > 0 ? fmin(ceil(1000 * step / instances) / 1000, 1) : 1;
	dom_put_number(strategy, "minimumHealthCapacity", stops_first ? 1 - share : 1);
	dom_put_number(strategy, "maximumOverCapacity", stops_first ? 0 : share);
	dom_put_bool(strategy, "rollback",
		     cstr_eq(dom_text(update, "failure_action", "rollback"), "rollback"));
	dom_put_bool(strategy, "irreversible", true);
	if (!once)
		add_rollback_label(s, update);
	if (ready_seconds > 0)
		dom_put_number(strategy, "readySeconds", ready_seconds);

	double monitor = seconds(
		update, "monitor",
		dom_at(s->in, "healthcheck.test") && ready_seconds > 0 ? 0 : MONITOR_SECONDS);
	if (monitor > 0 && !once && !dom_true(s->app, "everyNode")) {
		dom_put_text(strategy, "kind", "canary");
		dom_put_number(strategy, "observeSeconds", monitor);
	}
}

/* ---- placement ---- */

static void constrain(struct compose_service *s, const struct dom *at, struct str field,
		      const char *test, const char *value)
{
	if (str_starts(field, STR("node.labels."))) {
		field = str_from(field, strlen("node.labels."));
	} else if (str_eq_c(field, "node.hostname")) {
		field = STR("hostname");
	} else if (str_eq_c(field, "node.role") || str_starts(field, STR("node.platform."))) {
		compose_warn(s->compose, at, "'%.80s' has no effect; all servers are alike in that",
			     at->text);
		return;
	} else {
		compose_fail(s->compose, at,
			     "'%.80s' cannot choose servers; compare node.hostname or "
			     "node.labels.ATTRIBUTE by == or !=",
			     at->text);
	}
	struct dom *row = dom_open(dom_open(s->app, "constraints", DOM_LIST), NULL, DOM_LIST);
	dom_put_text(row, NULL, arena_str(row->arena, field));
	dom_put_text(row, NULL, test);
	dom_put_text(row, NULL, value);
}

static void add_placement(struct compose_service *s)
{
	const struct dom *placement = dom_at(s->in, "deploy.placement");
	const struct dom *most = dom_find(placement, "max_replicas_per_node");
	dom_each(dom_find(placement, "constraints"), rule) {
		size_t at = strcspn(rule->text, "!=");
		bool valid = rule->text[at] && rule->text[at + 1] == '=';
		const char *value =
			valid ? arena_str(rule->arena, str_trim(str_of(rule->text + at + 2))) : "";
		constrain(s, rule, str_trim(str_n(rule->text, valid ? at : 0)),
			  rule->text[at] == '!' ? "UNLIKE" : "IS", value);
	}
	dom_each(dom_find(placement, "preferences"), wish)
		constrain(s, dom_find(wish, "spread"), str_of(dom_text(wish, "spread", "")),
			  "GROUP_BY", NULL);
	if (most)
		constrain(s, most, STR("node.hostname"), "MAX_PER", most->text);
}

void compose_translate_life(struct compose_service *s)
{
	bool once = runs_once(s);
	add_placement(s);
	dom_put_number(s->app, "taskKillGracePeriodSeconds",
		       seconds(s->in, "stop_grace_period",
			       dom_find(s->in, "stop_grace_period") ? 0 : STOP_SECONDS));
	if (s->to->one_off) {
		dom_put_text(dom_open(s->app, "restartPolicy", DOM_MAP), "condition", "never");
		return;
	}
	if (once)
		dom_put_bool(s->app, "runOnce", true);
	add_restart(s, once);
	add_order(s);
	add_strategy(s, once, once ? 0 : add_check(s));
}
