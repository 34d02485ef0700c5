/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/commands/status.h"

#include <stdio.h>

#include "roles/cli/commands/safeguards.h"
#include "roles/cli/names.h"
#include "roles/cli/protect.h"
#include "roles/cli/wide.h"
#include "roles/compose/release/wording.h"
#include "roles/terminal/remedies.h"
#include "roles/terminal/term.h"

#define SETTLING_PAUSE_US (250 * MSEC)

static enum colour colour_of(const char *severity)
{
	if (cstr_eq(severity, "critical"))
		return COLOUR_RED;
	return cstr_eq(severity, "warning") ? COLOUR_YELLOW : COLOUR_DIM;
}

static void print_problem(yyjson_val *p)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf remedies = BUF_INIT;
	bool coloured = term_coloured(STDOUT_FILENO);
	const char *severity = json_str(p, "severity", "");
	const char *object = json_str(p, "object", ""), *name = json_str(p, "name", object);
	AUTO_FREE char *padded = xasprintf("%-10s", severity);
	term_print(stdout, coloured, colour_of(severity), padded);
	term_print(stdout, coloured, COLOUR_BOLD, name);
	printf("  %s", json_str(p, "code", ""));
	printf(" for %s", wide_age_of_iso(&a, json_str(p, "since", "")));
	puts(json_bool(p, "planned", false) ? " (planned work)" : "");
	remedies_print(&remedies, 10, wording_explain(&a, object, name, json_str(p, "remedy", "")),
		       json_at(p, "remedies"));
	const char *advice = buf_cstr(&remedies);
	if (cstr_eq(json_str(p, "kind", ""), "job"))
		advice = wording_job(&a, object, name, advice);
	printf("%10s%s\n%s\n", "", json_str(p, "cause", ""), advice);
}

static void print_proofs(yyjson_val *proofs)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *project, *proof;
	size_t i, n;
	yyjson_obj_foreach(proofs, i, n, project, proof)
		printf("Last proof of the backups of %s: %s, %s ago%s%s\n%s",
		       yyjson_get_str(project), json_str(proof, "verdict", ""),
		       wide_age_of_iso(&a, json_str(proof, "time", "")),
		       json_at(proof, "unread") ? "; " : "", json_str(proof, "unread", ""),
		       i + 1 == n ? "\n" : "");
}

static void print_work(yyjson_val *all)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *w;
	size_t i, n;
	yyjson_arr_foreach(all, i, n, w) {
		const char *state = json_str(w, "state", ""), *user = json_str(w, "user", NULL);
		const char *age = wide_age_of_iso(&a, json_str(w, "since", ""));
		printf("%-12s%s: %s%s%s", state, json_str(w, "project", "cluster"),
		       json_str(w, "title", ""), user ? " by " : "", user ? user : "");
		if (cstr_eq(state, "interrupted"))
			printf(", %s ago, when the leading master changed; repeat its command",
			       age);
		else
			printf(", for %s", age);
		if (json_str(w, "waitsFor", NULL))
			printf(", behind %s", json_str(w, "waitsFor", ""));
		if (json_bool(w, "stoppedServices", false))
			printf("; services are stopped meanwhile");
		if (json_str(w, "cancel", NULL))
			printf("\n%12sto cancel: %s", "", json_str(w, "cancel", ""));
		puts(i + 1 == n ? "\n" : "");
	}
}

static int print_if_lost(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	const int rc = client_get(c, "/dcos/v1/if-lost", &a, e);
	if (rc != 0)
		return rc;
	yyjson_val *outcomes = json_at(answer_json(&a), "outcomes"), *o;
	if (c->flags.json) {
		print_json(outcomes);
		return 0;
	}
	const char *previous = "";
	size_t i, n;
	yyjson_arr_foreach(outcomes, i, n, o) {
		const char *node = json_str(o, "node", "");
		const bool warns = json_bool(o, "breaksPromise", false);
		if (!cstr_eq(node, previous))
			printf("%sIf %s is lost:\n", i > 0 ? "\n" : "", node);
		printf("  %-20s  %s%s\n", json_str(o, "object", ""), warns ? "WARNING: " : "",
		       json_str(o, "message", ""));
		c->exit_code |= warns;
		previous = node;
	}
	return 0;
}

/* A new leader says for at most 35 seconds that its list is settling. */
static int fetch_problems(struct cli *c, struct answer *a, struct err *e)
{
	const bool for_scripts = c->flags.json || names_are_ids();
	const char *path = for_scripts ? PROBLEMS_PATH : PROBLEMS_PATH "?words=compose";
	while (client_call(c, GET, path, NULL, NULL, a, e) == 0) {
		const char *worst = json_str(answer_json(a), "problems.0.severity", "notice");
		if (!json_bool(answer_json(a), "settling", false) || !cstr_eq(worst, "notice"))
			return 0;
		answer_fini(a);
		*a = (struct answer){ 0 };
		client_pause(c, SETTLING_PAUSE_US);
	}
	return e->code;
}

static int cmd_status(struct cli *c, struct err *e)
{
	if (c->flags.if_lost)
		return print_if_lost(c, e);
	AUTO_ANSWER struct answer a = { 0 };
	const int rc = fetch_problems(c, &a, e);
	if (rc != 0)
		return rc;

	yyjson_val *problems = json_at(answer_json(&a), "problems"), *p;
	size_t i, n, serious = 0;
	yyjson_arr_foreach(problems, i, n, p) {
		serious += !cstr_eq(json_str(p, "severity", ""), "notice");
		if (!c->flags.json)
			print_problem(p);
	}
	if (!c->flags.json) {
		print_work(json_at(answer_json(&a), "work"));
		print_proofs(json_at(answer_json(&a), "proofs"));
		cli_protect_print_all(c);
		safeguards_print_pointer(c);
	}
	if (c->flags.json)
		print_json(problems);
	else if (serious == 0)
		puts("No problems.");
	else
		printf("%zu problem%s.\n", serious, serious == 1 ? "" : "s");
	c->exit_code = serious > 0 && !c->flags.json;
	return 0;
}

/* only: an app's id, or NULL */
static void add_deployment(struct table *t, yyjson_val *d, const char *only)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *app;
	size_t i, n;
	yyjson_arr_foreach(json_at(d, "apps"), i, n, app) {
		const char *id = json_str(app, "id", "/");
		long long count = json_int(app, "instances", -1);
		const char *row[] = {
			json_str(d, "version", ""),
			id,
			count < 0 ? "removed" : arena_printf(&a, "%lld", count),
			json_str(app, "image", ""),
			json_str(d, "outcome", ""),
			json_str(app, "cause", json_str(d, "cause", "")),
		};
		if (!only || cstr_eq(id + 1, only + (only[0] == '/')))
			table_add(t, row);
	}
}

static int cmd_history(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	yyjson_val *d;
	size_t i, n;
	if (c->flags.json && c->argc > 0)
		return err_set(e, E_USAGE, "--json prints all deployments; leave out the app");
	int rc = client_get(c, "/dcos/v1/deployments", &a, e);
	if (rc == 0 && c->flags.json)
		print_json(answer_json(&a));
	if (rc != 0 || c->flags.json)
		return rc;
	struct table *t = table_new("<VERSION|<APP|INSTANCES|<IMAGE|<OUTCOME|<CAUSE");
	yyjson_arr_foreach(answer_json(&a), i, n, d)
		add_deployment(t, d, c->argc > 0 ? c->args[0] : NULL);
	table_print(t);
	table_free(t);
	return 0;
}

static const struct flag status_flags[] = {
	{ "if-lost", FLAG_BOOL, FLAG_AT(if_lost), "false", 0, 0, NULL,
	  "show what the loss of each node would stop or lose" },
	FLAG_JSON,
	FLAG_END,
};
static const struct flag json_flags[] = { FLAG_JSON, FLAG_END };
const struct command status_commands[] = {
	{ "status", "", 0, 0, status_flags, cmd_status, "Show what is wrong, and what to do" },
	{ "safeguards", "", 0, 0, json_flags, safeguards_cmd_list,
	  "List each protection with its state, cost and command" },
	{ "safeguards on", "[<safeguard>...]", 0, 32, safeguards_on_flags, safeguards_cmd_on,
	  "Switch the protections on, for existing and future projects" },
	{ "safeguards off", "[<safeguard>...]", 0, 32, safeguards_off_flags, safeguards_cmd_off,
	  "Switch them off, or let one project opt out" },
	{ "marathon deployment history", "[<app-id>]", 0, 1, json_flags, cmd_history,
	  "List the deployments that have ended, newest first" },
	CMD_END,
};
