/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos node reboot`: shows the plan, asks about downtime, and leaves the work to the masters. */
#include <stdio.h>

#include "roles/cli/commands/node.h"
#include "roles/cli/commands/node_find.h"
#include "roles/cli/drain_plan.h"
#include "roles/cli/progress.h"
#include "roles/terminal/goes_on.h"

#define PATH       "/dcos/v1/reboot"
#define LOOK_US    (500 * MSEC)
#define ANSWER_US  (5 * SEC)     /* the master that we ask may lose power without a word */
#define SILENCE_US (20 * MINUTE) /* the only master may be rebooting */

/* ---- following ---- */

static bool is_running(yyjson_val *status)
{
	return cstr_eq(json_str(status, "state", ""), "running");
}

static void describe(yyjson_val *status, struct buf *out)
{
	const char *message = json_str(status, "message", "");
	buf_printf(out, "node %lld of %zu, %s %s%s%s",
		   (long long)json_int(status, "finished", 0) + 1,
		   yyjson_arr_size(json_at(status, "nodes")), json_str(status, "phase", ""),
		   json_str(status, "node", ""), *message ? ": " : "", message);
}

/* `wanted`: how many nodes this command has asked for, or 0. */
static int report(const struct cli *c, yyjson_val *status, size_t wanted, struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	size_t count = yyjson_arr_size(json_at(status, "nodes"));
	size_t drained = yyjson_arr_size(json_at(status, "drained"));
	describe(status, &text);
	if (c->flags.json)
		print_json(status);
	if (cstr_eq(json_str(status, "state", ""), "stopped"))
		return err_set(e, E_CONFLICT,
			       "the reboots stopped at %s. Fix that, and repeat the "
			       "command for the remaining nodes",
			       buf_cstr(&text));
	if (count < wanted)
		return err_set(e, E_CONFLICT, "the reboots were cancelled");
	if (c->flags.json)
		return 0;
	if (is_running(status))
		puts(buf_cstr(&text));
	else if (count == 0)
		puts("No reboot is under way.");
	else if (drained > 0)
		printf("Done: %zu rebooted; still drained until `dcos node reactivate`: %s%s.\n",
		       count, json_str(status, "drained.0", ""), drained > 1 ? " and others" : "");
	else
		printf("Done: %zu %s rebooted, and the apps serve again.\n", count,
		       count == 1 ? "node was" : "nodes were");
	return 0;
}

static int follow(struct cli *c, size_t wanted, struct err *e)
{
	AUTO_PROGRESS struct progress progress;
	int64_t end_us = cli_wait_end_us(c), heard_us = loop_now_us(c->loop);
	progress_init(&progress);
	client_catch_interrupt(c);
	goes_on_note(
		"the reboots continue; follow them with `dcos node reboot status --wait`, or stop "
		"them with `dcos node reboot cancel`");
	c->timeout_us = ANSWER_US;
	for (; !c->interrupted; client_pause(c, LOOK_US)) {
		AUTO_ANSWER struct answer a = { 0 };
		AUTO_BUF struct buf text = BUF_INIT;
		int rc = client_get(c, PATH, &a, e);
		if (rc == 0 && !is_running(answer_json(&a))) {
			progress_clear(&progress);
			return report(c, answer_json(&a), wanted, e);
		}
		if (rc == 0)
			heard_us = loop_now_us(c->loop);
		else if (c->interrupted)
			break;
		else if (rc == E_UNAUTHORIZED || loop_now_us(c->loop) - heard_us > SILENCE_US)
			return rc;
		if (loop_now_us(c->loop) >= end_us)
			return err_set(e, E_TIMEOUT,
				       "the reboots did not finish in time and continue; "
				       "see `dcos node reboot status`");
		describe(answer_json(&a), &text);
		progress_say(&progress, rc == 0 ? buf_cstr(&text) : "waiting for the masters");
	}
	progress_clear(&progress);
	return cli_wait_result(c, 0);
}

static int cmd_status(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	int rc = client_get(c, PATH, &a, e);
	if (rc != 0)
		return rc;
	yyjson_val *status = answer_json(&a);
	if (c->flags.wait && is_running(status))
		return follow(c, yyjson_arr_size(json_at(status, "nodes")), e);
	return report(c, status, 0, e);
}

static int cmd_cancel(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	int rc = client_call(c, DELETE, PATH, NULL, NULL, &a, e);
	if (rc == 0)
		puts("No further node will be rebooted.");
	return rc;
}

/* ---- starting ---- */

static int ask_preview(struct cli *c, struct answer *out, struct err *e)
{
	AUTO_BUF struct buf body = BUF_INIT;
	struct jw w = jw_start(&body);
	jw_obj(&w, NULL);
	jw_bool(&w, "all", c->flags.all);
	jw_arr(&w, "nodes");
	for (int i = 0; i < c->argc; i++) {
		AUTO_MACHINE struct machine m = { .ip = NULL };
		if (machine_find(c, c->args[i], &m, e) != 0)
			return e->code;
		jw_str(&w, NULL, m.ip);
	}
	jw_end(&w);
	jw_end(&w);
	return client_call(c, POST, PATH "?dryRun=true", buf_cstr(&body), NULL, out, e);
}

/* Returns whether the masters will pause, or clients must find a port at another address. */
static bool show_node(yyjson_val *node)
{
	bool pauses = json_bool(node, "pausesMasters", false);
	cli_drain_print(json_str(node, "ip", ""), node);
	if (pauses)
		puts("  without this master, nothing can be changed and no task is replaced");
	if (json_bool(node, "staysDrained", false))
		puts("  it accepts no tasks now, and stays drained until `dcos node reactivate`");
	return pauses || cli_drain_find(node, "movesPort");
}

/* Lists under `name` the apps whose member `harm` is true. Returns whether there are any. */
static bool write_harmed(struct jw *w, const char *name, yyjson_val *nodes, const char *harm)
{
	yyjson_val *node, *app;
	size_t i, n, j, m;
	bool any = false;
	jw_arr(w, name);
	yyjson_arr_foreach(nodes, i, n, node) {
		yyjson_arr_foreach(json_at(node, "apps"), j, m, app) {
			if (!json_bool(app, harm, false))
				continue;
			jw_str(w, NULL, json_str(app, "id", ""));
			any = true;
		}
	}
	jw_end(w);
	return any;
}

/* Prints the preview and writes the request that accepts it. Returns whether to ask first. */
static bool show_preview(const struct cli *c, yyjson_val *nodes, struct buf *request)
{
	struct jw w = jw_start(request);
	yyjson_val *node;
	size_t i, n;
	bool harm = false;
	jw_obj(&w, NULL);
	jw_arr(&w, "nodes");
	yyjson_arr_foreach(nodes, i, n, node)
		jw_str(&w, NULL, json_str(node, "ip", ""));
	jw_end(&w);
	yyjson_arr_foreach(nodes, i, n, node)
		harm |= show_node(node);
	harm |= write_harmed(&w, "accept", nodes, "downtime");
	harm |= write_harmed(&w, "acceptFewer", nodes, "blocked");
	jw_int(&w, "noticeSeconds", c->flags.interval_us / SEC);
	jw_end(&w);
	return harm;
}

/* Returns whether a node is known to be impaired, so that it may not stand in for another one. */
static bool show_impaired(struct cli *c)
{
	AUTO_ANSWER struct answer a = { 0 };
	yyjson_val *p;
	size_t i, n;
	bool any = false;
	(void)client_get(c, "/dcos/v1/problems", &a, &(struct err){ 0 }); /* then none is known */
	yyjson_arr_foreach(json_at(answer_json(&a), "problems"), i, n, p) {
		const char *code = json_str(p, "code", "");
		if (!cstr_eq(code, "component-down") && !cstr_eq(code, "reboot-stopped"))
			continue;
		printf("Warning: %s: %s\n", json_str(p, "object", ""), json_str(p, "cause", ""));
		any = true;
	}
	return any;
}

static int cmd_reboot(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer preview = { 0 }, started = { 0 };
	AUTO_BUF struct buf request = BUF_INIT;
	if (c->flags.all == (c->argc > 0))
		return err_set(e, E_USAGE, "name the nodes to reboot, or give --all");
	int rc = ask_preview(c, &preview, e);
	if (rc != 0)
		return rc;
	yyjson_val *nodes = json_at(answer_json(&preview), "nodes");
	bool harm = show_preview(c, nodes, &request);
	harm |= show_impaired(c);
	for (size_t i = 0; !c->flags.force && i < yyjson_arr_size(nodes); i++)
		if (cli_drain_check_paths(yyjson_arr_get(nodes, i), e) != 0)
			return e->code;
	if (c->flags.dry_run)
		return 0;
	rc = harm ? cli_confirm(c, "Not everything can keep running. Reboot anyway?", e) : 1;
	if (rc <= 0)
		return rc < 0 ? rc : err_set(e, E_CONFLICT, "nothing was rebooted");

	rc = client_call(c, POST, PATH, buf_cstr(&request), NULL, &started, e);
	if (rc != 0)
		return rc;
	puts("The masters continue without this terminal; `dcos node reboot status` shows how "
	     "far.");
	(void)fflush(stdout);
	return c->flags.wait ? follow(c, yyjson_arr_size(nodes), e) : 0;
}

/* clang-format off */
#define FLAG_FOLLOW_REBOOTS \
	{ "wait",    FLAG_BOOL, FLAG_AT(wait),    "false", 0, 0, NULL, "show progress until the last node is back" }, FLAG_TIMEOUT
static const struct flag reboot_flags[] = {
	{ "all",     FLAG_BOOL, FLAG_AT(all),     "false", 0, 0, NULL, "every node, the leading master last" },
	{ "dry-run", FLAG_BOOL, FLAG_AT(dry_run), "false", 0, 0, NULL, "only show what would move and what cannot" },
	{ "force",   FLAG_BOOL, FLAG_AT(force),   "false", 0, 0, NULL, "also move apps that write to a path of their node" },
	{ "notice",  FLAG_DURATION, FLAG_AT(interval_us), "10s", 10 * SEC, 5 * MINUTE, NULL, "time for load balancers to drop an edge" },
	FLAG_FOLLOW_REBOOTS, FLAG_YES, FLAG_END,
};
static const struct flag status_flags[] = { FLAG_FOLLOW_REBOOTS, FLAG_JSON, FLAG_END };
const struct command reboot_commands[] = {
	/* words                args           min max    flags         fn          help */
	{ "node reboot",        "[<node>...]", 0,  10000, reboot_flags, cmd_reboot, "Drain, reboot and reactivate nodes, one at a time" },
	{ "node reboot cancel", "",            0,  0,     NULL,         cmd_cancel, "Reboot no further nodes" },
	{ "node reboot status", "",            0,  0,     status_flags, cmd_status, "Show how far the reboots have come" },
	CMD_END,
};
/* clang-format on */
