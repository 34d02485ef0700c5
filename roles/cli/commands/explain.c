/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos explain`: why an app or job waits, a task ended, or a framework gets no offers. With
 * --since, shows past events from the logs of all nodes.
 */
#include <stdio.h>
#include <unistd.h>

#include "roles/cli/cli.h"
#include "roles/cli/commands/node_find.h"
#include "roles/cli/names.h"
#include "roles/cli/tasks.h"
#include "roles/mesos/group_network.h"

#define EXPLAIN "/dcos/v1/explain?id="

static void print_rules(bool is_service, yyjson_val *rules)
{
	yyjson_arr_iter it;
	yyjson_val *r;
	if (yyjson_arr_size(rules) == 0)
		return;
	struct table *t = table_new(is_service ? "<RULE|<NEEDS|<MOST FREE|REFUSED BY|SERVERS" : "<RULE|<NEEDS|<MOST FREE|REFUSED BY|AGENTS");
	yyjson_arr_iter_init(rules, &it);
	while ((r = yyjson_arr_iter_next(&it))) {
		AUTO_FREE char *refused = xasprintf("%lld", (long long)json_int(r, "refused", 0));
		AUTO_FREE char *agents = xasprintf("%lld", (long long)json_int(r, "agents", 0));
		table_add(t, (const char *[]){ json_str(r, "rule", ""), json_str(r, "needs", ""), json_str(r, "best", ""), refused, agents });
	}
	puts("");
	table_print(t);
	table_free(t);
}

static void print_offers(yyjson_val *rules)
{
	yyjson_arr_iter it;
	yyjson_val *r;
	if (yyjson_arr_size(rules) == 0)
		return;
	struct table *t = table_new("AGENTS|<NOT OFFERED TO ROLE|<BECAUSE|<FOR EXAMPLE");
	yyjson_arr_iter_init(rules, &it);
	while ((r = yyjson_arr_iter_next(&it))) {
		AUTO_FREE char *agents = xasprintf("%lld", (long long)json_int(r, "agents", 0));
		table_add(t, (const char *[]){ agents, json_str(r, "role", ""), json_str(r, "because", ""), json_str(r, "example", "") });
	}
	puts("");
	table_print(t);
	table_free(t);
}

static void print_timeline(yyjson_val *events)
{
	yyjson_arr_iter it;
	yyjson_val *ev;
	if (yyjson_arr_size(events) == 0)
		return;
	puts("");
	yyjson_arr_iter_init(events, &it);
	while ((ev = yyjson_arr_iter_next(&it)))
		printf("%s  %s\n", json_str(ev, "time", ""), json_str(ev, "event", ""));
}

static void print_apps(yyjson_val *apps)
{
	yyjson_val *app;
	size_t i, n;
	if (yyjson_arr_size(apps) == 0)
		return;
	struct table *t = table_new("<APP|RUNNING|<WAITS FOR");
	yyjson_arr_foreach(apps, i, n, app) {
		AUTO_FREE char *running = xasprintf("%lld/%lld",
						    (long long)json_int(app, "running", 0),
						    (long long)json_int(app, "instances", 0));
		table_add(t, (const char *[]){ json_str(app, "id", ""), running,
					       json_str(app, "waitingFor", "") });
	}
	puts("");
	table_print(t);
	table_free(t);
}

static void print_node(yyjson_val *slaves, const struct machine *m)
{
	yyjson_val *agent;
	size_t i, n;
	if (!m->agent_id || m->lost) {
		printf("node %s: %s\n\n", m->ip, m->lost ? "it does not answer" : "a master");
		return;
	}
	yyjson_arr_foreach(slaves, i, n, agent) {
		if (!cstr_eq(json_str(agent, "id", ""), m->agent_id))
			continue;
		const char *how = !json_bool(agent, "active", true) ? "its agent is disconnected"
				  : json_bool(agent, "suspect", false) ? "it does not answer"
				  : json_bool(agent, "deactivated", false)
					  ? "it gets no new tasks until `dcos node reactivate`"
					  : "an agent that takes tasks";
		printf("node %s: %s; %g of %g cpus and %.0f of %.0f MB are taken\n\n", m->ip, how, json_num(agent, "used_resources.cpus", 0),
		       json_num(agent, "resources.cpus", 0), json_num(agent, "used_resources.mem", 0), json_num(agent, "resources.mem", 0));
	}
}

/* Prints a node's state and its events of the last hour. Returns false if no node has that name. */
static bool explain_node(struct cli *c, struct err *e)
{
	AUTO_MACHINE struct machine m = { 0 };
	AUTO_ANSWER struct answer a = { 0 };
	struct err none = { 0 };
	if (machine_find(c, c->args[0], &m, &none) != 0)
		return false;
	if (client_get(c, "/mesos/slaves", &a, e) != 0)
		return true;
	if (!c->flags.json)
		print_node(json_at(answer_json(&a), "slaves"), &m);
	c->flags.since = xstrdup("1h");
	(void)cli_events(c, e);
	return true;
}

/* Returns the only app ID that ends in /name ("/shop/web" for "web"), or NULL. Caller frees. */
static char *app_that_ends_in(struct cli *c, const char *name)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_BUF struct buf path = BUF_INIT;
	AUTO_FREE char *end = xasprintf("/%s", name);
	struct err none = { 0 };
	const char *found = NULL;
	yyjson_val *app;
	size_t i, n, count = 0;
	buf_puts(&path, "/service/marathon/v2/apps?id=");
	url_encode(&path, str_of(end));
	if (client_get(c, buf_cstr(&path), &a, &none) != 0)
		return NULL;
	yyjson_arr_foreach(json_at(answer_json(&a), "apps"), i, n, app)
		if (str_ends(str_of(json_str(app, "id", "")), str_of(end))) {
			found = json_str(app, "id", "");
			count++;
		}
	return count == 1 ? xstrdup(found) : NULL;
}

static void print_edge_failures(yyjson_val *failures)
{
	yyjson_val *f;
	size_t i, n;
	if (yyjson_arr_size(failures) == 0)
		return;
	struct table *t = table_new("<FAILED AT THE EDGE|REQUESTS|STATUS|<LAST|<REASON");
	yyjson_arr_foreach(failures, i, n, f) {
		const char *detail = json_str(f, "detail", "");
		AUTO_FREE char *count = xasprintf("%lld", (long long)json_int(f, "count", 0));
		AUTO_FREE char *status = xasprintf("%lld", (long long)json_int(f, "status", 0));
		AUTO_FREE char *reason = xasprintf("%s%s%s%s", json_str(f, "reason", ""), detail[0] ? " (" : "", detail, detail[0] ? ")" : "");
		table_add(t, (const char *[]){ json_str(f, "app", ""), count, cstr_eq(status, "0") ? "-" : status, json_str(f, "last", ""), reason });
	}
	puts("");
	table_print(t);
	table_free(t);
}

/* NULL if `id` is no app or group. */
static yyjson_val *get_edge_failures(struct cli *c, const char *id, struct answer *a)
{
	AUTO_FREE char *path = xasprintf("/dcos/v1/edge-failures%s", id);
	return id[0] == '/' && client_get(c, path, a, &(struct err){ 0 }) == 0 ? answer_json(a) : NULL;
}

static void print_json_with(yyjson_val *explanation, yyjson_val *failures)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_mut_doc *doc = json_new_in(&a);
	yyjson_mut_val *root = yyjson_val_mut_copy(doc, explanation);
	if (yyjson_arr_size(failures) > 0)
		(void)yyjson_mut_obj_add_val(doc, root, "edgeFailures", yyjson_val_mut_copy(doc, failures));
	AUTO_JSON yyjson_doc *whole = yyjson_mut_val_imut_copy(root, NULL);
	print_json(yyjson_doc_get_root(whole));
}

static int explain(struct cli *c, const char *name, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_BUF struct buf path = BUF_INIT;
	buf_puts(&path, EXPLAIN);
	url_encode(&path, str_of(name));
	buf_puts(&path, names_are_ids() || c->flags.json ? "" : "&words=compose");
	int rc = client_get(c, buf_cstr(&path), &a, e);
	if (rc != 0)
		return rc;
	AUTO_ANSWER struct answer of_edges = { 0 };
	yyjson_val *v = answer_json(&a), *failures = get_edge_failures(c, json_str(v, "id", ""), &of_edges);
	if (c->flags.json) {
		print_json_with(v, failures);
		return 0;
	}
	const char *service = cstr_eq(json_str(v, "kind", ""), "app") ? json_str(v, "name", NULL) : NULL;
	printf("%s %s: ", service ? "service" : json_str(v, "kind", ""), service ? service : json_str(v, "id", ""));
	printf("%s\n", json_str(v, "summary", ""));
	if (json_at(v, "trouble"))
		printf("the masters cannot make changes: %s\n", json_str(v, "trouble", ""));
	if (json_at(v, "failing"))
		printf("fails: %s\n", json_str(v, "waitingFor", json_str(v, "failing", "")));
	else if (json_at(v, "waitingFor"))
		printf("waits for: %s\n", json_str(v, "waitingFor", ""));
	if (json_at(v, "failedTask"))
		printf("output of the last failed task: dcos task log --completed %s stderr\n",
		       json_str(v, "failedTask", ""));
	if (json_at(v, "failedTask"))
		cli_task_last_words(c, json_str(v, "failedTask", ""));
	if (json_at(v, "waiting.failedCheck") && json_at(v, "waiting.task")) {
		printf("output of the unhealthy task: dcos task log %s stderr\n", json_str(v, "waiting.task", ""));
		cli_task_last_words(c, json_str(v, "waiting.task", ""));
	}
	if (json_at(v, "smallestChange"))
		printf("smallest change: %s\n", json_str(v, "smallestChange", ""));
	print_apps(json_at(v, "apps"));
	if (!json_at(v, "failing"))              /* it found a node, and failed there */
		print_rules(service, json_at(v, "rules"));
	if (!service || yyjson_arr_size(json_at(v, "rules")) == 0)
		print_offers(json_at(v, "offers"));
	print_edge_failures(failures);
	print_timeline(json_at(v, "timeline"));
	return 0;
}

/* `dcos status` prints "shop/my_db" for /shop/my-db. */
static char *app_called(struct cli *c, const char *name)
{
	AUTO_FREE char *id = names_to_id(name);
	char *app = app_that_ends_in(c, name);
	return app || !id ? app : app_that_ends_in(c, id + 1);
}

/* As without --since, "web" also names the only app whose ID ends in /web. */
static int explain_events(struct cli *c, struct err *e)
{
	char *name = c->argc > 0 ? c->args[0] : NULL;
	AUTO_FREE char *app = name && name[0] != '/' ? app_called(c, name) : NULL;
	AUTO_MACHINE struct machine m = { 0 };
	if (!app || machine_find(c, name, &m, &(struct err){ 0 }) == 0)
		return cli_events(c, e);
	AUTO_FREE char *both = xasprintf("%s,%s", name, app);
	c->args[0] = both;
	int rc = cli_events(c, e);
	c->args[0] = name;
	return rc;
}

static int cmd_explain(struct cli *c, struct err *e)
{
	struct err of_node = { 0 };
	if (c->flags.since && c->argc > 0 && !c->flags.json && isatty(STDERR_FILENO))
		(void)fputs("For a project's slow and failing periods, run `dcos compose explain`\n", stderr);
	if (c->flags.since || c->flags.until)
		return explain_events(c, e);
	if (c->argc == 0)
		return err_set(e, E_USAGE, "name an app, a task, a framework or a job; `dcos explain --since 1h` shows what happened in the cluster");
	int rc = explain(c, c->args[0], e);
	if (rc != E_NOTFOUND && rc != E_DENIED)      /* a tenant of /shop is denied "web" as /web */
		return rc;
	if (rc == E_NOTFOUND && explain_node(c, &of_node)) {
		*e = of_node;
		return e->code;
	}
	AUTO_FREE char *app = app_called(c, c->args[0]);
	if (!app)
		return rc;
	*e = (struct err){ 0 };
	return explain(c, app, e);
}

static const struct flag explain_flags[] = {
	{ "since", FLAG_STRING, FLAG_AT(since), NULL, 0, 0, NULL, "show events since this time, such as 1h; of the cluster if no name is given" },
	{ "until", FLAG_STRING, FLAG_AT(until), NULL, 0, 0, NULL, "show events up to this time" },
	{ "lines", FLAG_STRING, FLAG_AT(lines), NULL, 0, 0, NULL, "show at most the last N events (default 1000)" },
	FLAG_JSON, FLAG_END,
};
const struct command explain_commands[] = {
	/* words     args                                  min max flags          fn           help */
	{ "explain", "[<app|task|framework|job|node>]",    0,  1,  explain_flags, cmd_explain, "Explain why something waits or ended; --since shows events" },
	CMD_END,
};
