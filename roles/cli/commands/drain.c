/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos node drain`: shows the plan, starts Mesos' drain, and waits until the apps serve again. */
#include <stdio.h>

#include "net/base/time.h"
#include "roles/cli/commands/node.h"
#include "roles/cli/commands/node_find.h"
#include "roles/cli/drain_plan.h"
#include "roles/cli/marathon.h"
#include "roles/cli/progress.h"
#include "roles/cli/volumes.h"
#include "roles/terminal/goes_on.h"

#define LOOK_US    (200 * MSEC)
#define BLOCKED_US (15 * SEC) /* then --wait gives up; a new leader needs a moment to see room */

/* A user who may drain need not be allowed to see all apps. */
static int ask_plan(struct cli *c, const char *agent_id, bool force, struct answer *out,
		    struct err *e)
{
	static const int optional[] = { 403, 0 };
	AUTO_BUF struct buf path = BUF_INIT;
	buf_puts(&path, MARATHON "/v2/drain?agent=");
	url_encode(&path, str_of(agent_id));
	return client_call(c, force ? POST : GET, buf_cstr(&path), NULL,
			   force && c->flags.force ? NULL : optional, out, e);
}

static const char *harm_to(yyjson_val *app)
{
	return json_bool(app, "downtime", false) ? "be down"
						 : "fall below its minimumHealthCapacity";
}

static int fail_blocked(yyjson_val *app, const char *state, struct err *e)
{
	return err_set(e, E_CONFLICT,
		       "%s would %s: it %s. %s. Add a node or "
		       "change the app, or accept that with --force",
		       json_str(app, "id", ""), harm_to(app), json_str(app, "message", ""), state);
}

/*
 * Whether the command refuses, without --force, to stop this app of the plan. Scripts could always
 * drain an app that cannot be replaced, so only data that would be left for good stops them. Those
 * that use the newer --dry-run or --move-volumes expect a refusal.
 */
static bool is_refused(const struct cli *c, yyjson_val *app)
{
	return json_bool(app, "blocked", false) &&
	       (c->flags.dry_run || c->flags.move_volumes ||
		(c->flags.decommission && json_bool(app, "hasData", true)));
}

static void add_settings(struct cli *c, struct jw *w)
{
	int64_t us;
	jw_bool(w, "mark_gone", c->flags.decommission);
	if (!c->flags.grace || !time_parse_duration(str_of(c->flags.grace), &us))
		return;
	jw_obj(w, "max_grace_period");
	jw_int(w, "seconds", us / SEC);
	jw_int(w, "nanos", us % SEC * 1000);
	jw_end(w);
}

static void add_patient_settings(struct cli *c, struct jw *w)
{
	jw_bool(w, "dcos_await_replacements", true);
	add_settings(c, w);
}

/* ---- waiting ---- */

struct drain_wait {
	const char *agent_id;
	yyjson_val *plan;     /* from before the drain */
	int64_t unblocked_us; /* when it last could go on */
	int64_t draining_us;  /* when the agent was last seen draining */
	int64_t occupied_us;  /* when it was last seen with tasks */
	struct buf awaits;    /* empty: nothing */
	bool forced;
};

static yyjson_val *find_agent(yyjson_val *list, const char *id)
{
	yyjson_val *agent;
	size_t i, n;
	yyjson_arr_foreach(list, i, n, agent)
		if (cstr_eq(json_str(agent, "id.value", json_str(agent, "id", "")), id))
			return agent;
	return NULL;
}

static int look_at_agent(struct cli *c, struct drain_wait *w, bool *out_empty, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_BUF struct buf path = BUF_INIT;
	buf_puts(&path, "/mesos/slaves?slave_id=");
	url_encode(&path, str_of(w->agent_id));
	int rc = client_get(c, buf_cstr(&path), &a, e);
	if (rc != 0)
		return rc;
	if (!find_agent(json_at(answer_json(&a), "slaves"), w->agent_id))
		machines_add_absent(c, &a);
	yyjson_val *agent = find_agent(json_at(answer_json(&a), "slaves"), w->agent_id);
	const char *state = json_str(agent, "drain_info.state", NULL);
	bool lost = json_bool(agent, "lost", false);
	*out_empty = !agent || (cstr_eq(state, "DRAINED") && !c->flags.decommission);
	if (*out_empty || (state && !lost))
		w->draining_us = loop_now_us(c->loop);
	if (loop_now_us(c->loop) - w->draining_us < BLOCKED_US)
		return 0;
	if (lost)
		return err_set(e, E_IO,
			       "%s does not answer, so its tasks may still run; if it is gone "
			       "for good, run `dcos node decommission %s`",
			       c->args[0], c->args[0]);
	return err_set(e, E_CONFLICT, "the drain was cancelled: %s was reactivated", c->args[0]);
}

/* The first app that is down until the node returns, or NULL. */
static yyjson_val *first_waiting(yyjson_val *plan)
{
	yyjson_val *app;
	size_t i, n;
	yyjson_arr_foreach(json_at(plan, "apps"), i, n, app)
		if (json_bool(app, "downtime", false) && json_int(app, "remaining", 0) == 0)
			return app;
	return NULL;
}

/* Looks for an app that has fewer serving instances than the plan promised. */
static int look_at_apps(struct drain_wait *w, yyjson_val *now, int64_t empty_us, struct err *e)
{
	yyjson_val *app, *down = first_waiting(w->plan);
	size_t i, n;
	yyjson_arr_foreach(json_at(w->plan, "apps"), i, n, app) {
		const char *id = json_str(app, "id", "");
		yyjson_val *is = yyjson_obj_get(json_at(now, "short"), id);
		if (!is || json_int(is, "serving", 0) >= json_int(app, "remaining", 0))
			continue;
		buf_printf(&w->awaits, "%s: %s", id, json_str(is, "waitingFor", "starting"));
		if (down && empty_us > MINUTE)
			return err_set(e, E_CONFLICT,
				       "the node is drained, but %s does not serve; it may need "
				       "%s, which is down until `dcos node reactivate`",
				       id, json_str(down, "id", ""));
		if (json_bool(is, "stuck", false))
			return err_set(e, E_CONFLICT,
				       "the node is drained, but an app does not recover: "
				       "%s; see `dcos explain %s`",
				       buf_cstr(&w->awaits), id);
		return 0;
	}
	if (json_bool(now, "givesNotice", false))
		buf_puts(&w->awaits, "load balancers get time to notice");
	return 0;
}

static int look(struct cli *c, struct drain_wait *w, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 }, forced = { 0 };
	bool empty = false;
	buf_reset(&w->awaits);
	int rc = look_at_agent(c, w, &empty, e);
	if (rc == 0)
		rc = ask_plan(c, w->agent_id, false, &a, e);
	if (rc != 0)
		return rc;
	if (empty)
		return look_at_apps(w, answer_json(&a), loop_now_us(c->loop) - w->occupied_us, e);

	w->occupied_us = loop_now_us(c->loop);
	cli_drain_progress(answer_json(&a), &w->awaits);
	yyjson_val *blocked = cli_drain_find(answer_json(&a), "blocked");
	if (!blocked)
		w->unblocked_us = loop_now_us(c->loop);
	else if (w->forced) /* the first request may have ended with its leader */
		return ask_plan(c, w->agent_id, true, &forced, e);
	else if (loop_now_us(c->loop) - w->unblocked_us > BLOCKED_US)
		return fail_blocked(blocked, "The drain waits; `dcos node reactivate` cancels it",
				    e);
	return 0;
}

static void print_end(const struct cli *c, yyjson_val *plan)
{
	yyjson_val *app;
	size_t i, n, moved = 0;
	printf("%s is %s", c->args[0], c->flags.decommission ? "drained and removed" : "drained");
	yyjson_arr_foreach(json_at(plan, "apps"), i, n, app) {
		long long left = json_int(app, "remaining", 0),
			  wanted = json_int(app, "instances", 0);
		moved += left >= wanted;
		if (left < wanted)
			printf("; %s has %lld of %lld instances", json_str(app, "id", ""), left,
			       wanted);
	}
	if (moved > 0)
		printf("; %zu %s on other nodes", moved,
		       moved == 1 ? "app now runs" : "apps now run");
	puts(".");
}

static int wait_drained(struct cli *c, const char *agent_id, yyjson_val *plan, bool forced,
			struct err *e)
{
	AUTO_PROGRESS struct progress progress;
	int64_t end_us = cli_wait_end_us(c), now_us = loop_now_us(c->loop);
	struct drain_wait w = { agent_id, plan, now_us, now_us, now_us, BUF_INIT, forced };
	progress_init(&progress);
	client_begin_wait(c, end_us);
	goes_on_note("the drain continues; cancel it with `dcos node reactivate %s`", c->args[0]);
	int rc = look(c, &w, e);
	while (rc == 0 && w.awaits.len > 0 && !c->interrupted) {
		progress_say(&progress, buf_cstr(&w.awaits));
		client_pause(c, LOOK_US);
		if (loop_now_us(c->loop) < end_us)
			rc = look(c, &w, e);
		else
			rc = err_set(e, E_TIMEOUT,
				     "the drain did not finish in time (%s); it continues "
				     "until `dcos node reactivate %s`",
				     buf_cstr(&w.awaits), c->args[0]);
	}
	progress_clear(&progress);
	if (rc == 0 && !c->interrupted)
		print_end(c, plan);
	buf_fini(&w.awaits);
	return cli_wait_result(c, rc);
}

/* ---- the command ---- */

/* Masters of feature level 4 wait for replacements after either call, until the drain is forced. */
static int start(struct cli *c, const char *agent_id, bool forced, bool has_plan, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	int rc = cli_call_agent(c, "DRAIN_AGENT", "drain_agent",
				forced || !has_plan ? add_settings : add_patient_settings, e);
	return rc == 0 && forced ? ask_plan(c, agent_id, true, &a, e) : rc;
}

/* Moves the node's data away, unless another app will block the drain anyway. */
static int evacuate(struct cli *c, const char *agent_id, struct err *e)
{
	AUTO_ANSWER struct answer plan = { 0 };
	yyjson_val *app;
	size_t i, n;
	if (c->flags.abandon_volumes && (c->flags.move_volumes || !c->flags.decommission))
		return err_set(e, E_USAGE, "--abandon-volumes goes only with --decommission");
	if (!c->flags.decommission && !c->flags.move_volumes)
		return 0;
	if (c->flags.dry_run) {
		if (!c->flags.abandon_volumes)
			puts("Apps with volumes would move first, with their data, and not wait.");
		return 0;
	}
	if (ask_plan(c, agent_id, false, &plan, e) != 0)
		return e->code;
	yyjson_arr_foreach(json_at(answer_json(&plan), "apps"), i, n, app) {
		bool has_volume = cstr_eq(json_str(app, "fate", ""), "waits");
		if (is_refused(c, app) && !has_volume && !c->flags.force)
			return fail_blocked(app, "Nothing was stopped", e);
	}
	if (!c->flags.force && cli_drain_check_paths(answer_json(&plan), e) != 0)
		return e->code;
	return cli_volumes_evacuate(c, agent_id, e);
}

/* Scripts are not asked: they could always drain a node that has a database. */
static int get_consent(struct cli *c, yyjson_val *plan, struct err *e)
{
	bool evacuates = c->flags.move_volumes || c->flags.decommission;
	yyjson_val *app;
	size_t i, n;
	yyjson_arr_foreach(json_at(plan, "apps"), i, n, app)
		if (is_refused(c, app))
			return fail_blocked(
				app, evacuates ? "The drain has not begun" : "Nothing was stopped",
				e);
	if (cli_drain_check_paths(plan, e) != 0)
		return e->code;
	yyjson_arr_foreach(json_at(plan, "apps"), i, n, app)
		if (json_bool(app, "blocked", false))
			(void)fprintf(stderr, "Warning: %s will %s: it %s\n",
				      json_str(app, "id", ""), harm_to(app),
				      json_str(app, "message", ""));
	if (first_waiting(plan) && !evacuates)
		puts("With --move-volumes, apps take their volumes along and only pause.");
	bool harms = cli_drain_find(plan, "downtime") || cli_drain_find(plan, "blocked");
	if (c->flags.dry_run || !harms || !isatty(STDIN_FILENO) || !isatty(STDOUT_FILENO))
		return 0;
	int yes = cli_confirm(c, "Not everything can keep running. Drain anyway?", e);
	return yes == 0 ? err_set(e, E_CONFLICT, "nothing was stopped") : MIN(yes, 0);
}

static int cmd_drain(struct cli *c, struct err *e)
{
	AUTO_FREE char *agent_id = NULL;
	AUTO_ANSWER struct answer a = { 0 };
	int64_t us;
	if (c->flags.grace && (!time_parse_duration(str_of(c->flags.grace), &us) || us < 0))
		return err_set(e, E_USAGE,
			       "invalid duration '%s' (expected one such as 30s or 5mins)",
			       c->flags.grace);
	goes_on_note("cancelled before the drain began");
	int rc = cli_find_agent(c, &agent_id, e);
	if (rc == 0)
		rc = evacuate(c, agent_id, e);
	if (rc == 0)
		rc = ask_plan(c, agent_id, false, &a, e);
	if (rc != 0)
		return rc;

	yyjson_val *plan = answer_json(&a);
	if (a.status == 200)
		cli_drain_print(c->args[0], plan);
	else
		(void)fputs("Warning: no plan is shown, because you may not read all apps\n",
			    stderr);
	if (!c->flags.force && get_consent(c, plan, e) != 0)
		return e->code;
	if (c->flags.dry_run)
		return 0;
	bool forced = c->flags.force || c->flags.grace || cli_drain_find(plan, "blocked");
	goes_on_note("the drain may have begun, and then continues; cancel it with `dcos node "
		     "reactivate %s`",
		     c->args[0]);
	rc = start(c, agent_id, forced, a.status == 200, e);
	return rc == 0 && c->flags.wait ? wait_drained(c, agent_id, plan, forced, e) : rc;
}

/* clang-format off */
static const struct flag drain_flags[] = {
	{ "abandon-volumes",  FLAG_BOOL,   FLAG_AT(abandon_volumes), "false", 0, 0, NULL, "with --decommission: leave its volumes behind" },
	{ "decommission",     FLAG_BOOL,   FLAG_AT(decommission), "false", 0, 0, NULL, "move its volumes and images, then remove it for good" },
	{ "dry-run",          FLAG_BOOL,   FLAG_AT(dry_run),      "false", 0, 0, NULL, "only show the plan; fail if an app cannot be replaced" },
	{ "force",            FLAG_BOOL,   FLAG_AT(force),        "false", 0, 0, NULL, "do not ask, and wait 5 minutes at most for replacements" },
	{ "max-grace-period", FLAG_STRING, FLAG_AT(grace),        NULL,    0, 0, NULL, "limit for grace periods, jobs and replacements" },
	{ "move-volumes",     FLAG_BOOL,   FLAG_AT(move_volumes), "false", 0, 0, NULL, "first move its volumes, with their apps" },
	{ "wait",             FLAG_BOOL,   FLAG_AT(wait),         "false", 0, 0, NULL, "wait until the node is empty and its apps serve" },
	FLAG_TIMEOUT,
	FLAG_YES,
	FLAG_END,
};
const struct command drain_commands[] = {
	{ "node drain", "<node>", 1, 1, drain_flags, cmd_drain, "Empty an agent; replacements serve before its tasks stop" },
	CMD_END,
};
/* clang-format on */
