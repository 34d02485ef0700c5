/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos marathon`, except apps, pods and groups: deployments, launch queue, tasks and leader. */
#include <stdio.h>
#include <time.h>

#include "roles/cli/marathon.h"
#include "roles/cli/progress.h"

#define DEPLOYMENTS "/v2/deployments"

static int print_answer(struct cli *c, const char *path, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	int rc = client_get(c, path, &a, e);
	if (rc == 0 && answer_json(&a))
		print_json(answer_json(&a));
	return rc;
}

/* ---- the service ---- */

static int cmd_about(struct cli *c, struct err *e) { return print_answer(c, MARATHON "/v2/info", e); }

static int cmd_ping(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	int rc = client_get(c, MARATHON "/ping", &a, e);
	if (rc != 0)
		return rc;
	struct str word = str_trim(str_n(a.body, a.len));
	if (word.len > 0 && word.p[0] == '"')
		word = str_n(word.p + 1, word.len - 2);
	printf("Marathon ping response[1x]: \"" STR_FMT "\"\n", STR_ARG(word));
	return 0;
}

static int cmd_plugin_list(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	yyjson_val *plugin;
	size_t i, n;
	if (c->flags.json)
		return print_answer(c, MARATHON "/v2/plugins", e);
	int rc = client_get(c, MARATHON "/v2/plugins", &a, e);
	if (rc != 0)
		return rc;
	struct table *t = table_new("<ID|<IMPLEMENTATION");
	yyjson_arr_foreach(json_at(answer_json(&a), "plugins"), i, n, plugin)
		table_add(t, (const char *[]){ json_str(plugin, "id", ""),
					       json_str(plugin, "implementation", "") });
	table_print(t);
	table_free(t);
	return 0;
}

static int cmd_leader(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	int rc = client_get(c, MARATHON "/v2/leader", &a, e);
	if (rc == 0 && c->flags.json)
		print_json(answer_json(&a));
	else if (rc == 0)
		puts(json_str(answer_json(&a), "leader", ""));
	return rc;
}

static int cmd_leader_delete(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	int rc = client_call(c, DELETE, MARATHON "/v2/leader", NULL, NULL, &a, e);
	if (rc == 0)
		puts(json_str(answer_json(&a), "message", "Leadership abdicated"));
	return rc;
}

/* ---- deployments ---- */

static bool names(yyjson_val *ids, const char *app_id)
{
	yyjson_arr_iter it;
	yyjson_val *id;
	yyjson_arr_iter_init(ids, &it);
	while ((id = yyjson_arr_iter_next(&it)))
		if (yyjson_is_str(id) && strcmp(yyjson_get_str(id) + 1, app_id + (app_id[0] == '/')) == 0)
			return true;
	return false;
}

static bool concerns(yyjson_val *deployment, const char *id)
{
	return !id || names(json_at(deployment, "affectedApps"), id) || names(json_at(deployment, "affectedPods"), id);
}

static void join(yyjson_val *list, const char *field, struct buf *out)
{
	yyjson_arr_iter it;
	yyjson_val *v;
	yyjson_arr_iter_init(list, &it);
	while ((v = yyjson_arr_iter_next(&it))) {
		const char *text = field ? action_word(json_str(v, field, "")) : yyjson_get_str(v);
		buf_printf(out, "%s%s", out->len > 0 ? ", " : "", text ? text : "");
	}
}

static void add_deployment(struct table *t, yyjson_val *d)
{
	AUTO_BUF struct buf apps = BUF_INIT, pods = BUF_INIT, actions = BUF_INIT, progress = BUF_INIT;
	yyjson_val *steps = json_at(d, "steps");
	join(json_at(d, "affectedApps"), NULL, &apps);
	join(json_at(d, "affectedPods"), NULL, &pods);
	join(json_at(d, "currentActions"), "action", &actions);
	buf_printf(&progress, "%lld/%lld", (long long)json_int(d, "currentStep", 1) - 1,
		   (long long)json_int(d, "totalSteps", (int64_t)yyjson_arr_size(steps)));
	table_add(t, (const char *[]){ apps.len ? buf_cstr(&apps) : "-", pods.len ? buf_cstr(&pods) : "-", buf_cstr(&actions),
				       buf_cstr(&progress), json_str(d, "id", "") });
}

static void print_ids(yyjson_val *list)
{
	yyjson_arr_iter it;
	yyjson_val *v;
	yyjson_arr_iter_init(list, &it);
	while ((v = yyjson_arr_iter_next(&it)))
		puts(json_str(v, "id", ""));
}

static int cmd_deployment_list(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	const char *app = c->argc == 1 ? c->args[0] : NULL;
	yyjson_arr_iter it;
	yyjson_val *d;
	int rc = client_get(c, MARATHON DEPLOYMENTS, &a, e);
	if (rc != 0)
		return rc;
	struct table *t = table_new("<APP|POD|ACTION|PROGRESS|<ID");
	struct json_list list = JSON_LIST_INIT;
	yyjson_arr_iter_init(answer_json(&a), &it);
	while ((d = yyjson_arr_iter_next(&it))) {
		if (!concerns(d, app))
			continue;
		if (c->flags.quiet)
			puts(json_str(d, "id", ""));
		json_list_add(&list, d);
		add_deployment(t, d);
	}
	if (c->flags.json)
		json_list_print(&list);
	else if (list.count == 0)
		rc = err_set(e, E_NOTFOUND, app ? "There are no deployments for '%s'" : "There are no deployments", app);
	else if (!c->flags.quiet)
		table_print(t);
	table_free(t);
	buf_fini(&list.out);
	return rc;
}

/* Finds a deployment's ID by itself or by an app or pod that it changes. Caller frees *out. */
static int find_deployment(struct cli *c, char **out, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	const char *name = c->args[0];
	yyjson_val *d, *found = NULL;
	size_t i, n, count = 0;
	int rc = client_get(c, MARATHON DEPLOYMENTS, &a, e);
	yyjson_arr_foreach(answer_json(&a), i, n, d) {
		if (strcmp(json_str(d, "id", ""), name) != 0 && !concerns(d, name))
			continue;
		found = d;
		count++;
	}
	if (rc != 0)
		return rc;
	if (count > 1)
		return err_set(e, E_CONFLICT,
			       "%zu deployments are changing '%s'; `dcos marathon deployment list` "
			       "shows their IDs",
			       count, name);
	if (!found)
		return err_set(e, E_NOTFOUND,
			       "no active deployment has the ID or app '%s'; `dcos marathon "
			       "deployment list` shows them",
			       name);
	*out = xstrdup(json_str(found, "id", ""));
	return 0;
}

static int cmd_deployment_rollback(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *id = NULL;
	int rc = find_deployment(c, &id, e);
	AUTO_FREE char *path = rc == 0 ? marathon_path(DEPLOYMENTS, id, "") : NULL;
	if (rc == 0)
		rc = client_call(c, DELETE, path, NULL, NULL, &a, e);
	if (rc == 0 && answer_json(&a)) {
		print_json(answer_json(&a));
		print_ignored_fields(answer_json(&a));
		(void)fflush(stdout);
	}
	return rc == 0 ? wait_deployment(c, &a, e) : rc;
}

static int cmd_deployment_stop(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *id = NULL;
	int rc = find_deployment(c, &id, e);
	AUTO_FREE char *path = rc == 0 ? marathon_path(DEPLOYMENTS, id, "?force=true") : NULL;
	return rc == 0 ? client_call(c, DELETE, path, NULL, NULL, &a, e) : rc;
}

/* Prints the deployment once. Sets *out_over if it is no longer listed. */
static int watch_once(struct cli *c, const char *id, bool *out_over, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	char when[64];
	time_t now = time(NULL);
	int rc = client_get(c, MARATHON DEPLOYMENTS, &a, e);
	if (rc != 0)
		return rc;
	yyjson_val *d = cli_deployment_find(answer_json(&a), id);
	*out_over = !d;
	if (!d)
		return 0;
	(void)strftime(when, sizeof(when), "%a %b %e %H:%M:%S %Y", localtime(&now));
	printf("Deployment update time: %s \n", when);
	print_json(d);
	(void)fflush(stdout);
	return 0;
}

/* Shows a progress line on a terminal; otherwise prints the deployment's JSON at each poll. */
static int cmd_deployment_watch(struct cli *c, struct err *e)
{
	AUTO_FREE char *found = NULL;
	bool over = false;
	int rc = find_deployment(c, &found, e);
	if (rc == E_NOTFOUND)           /* not an error: it may just have ended */
		(void)fprintf(stderr, "%s\n", e->text);
	else if (rc != 0)
		return rc;
	const char *id = found ? found : c->args[0];
	if (isatty(STDOUT_FILENO) && !c->flags.json && c->flags.max_count == 0)
		return cli_deployment_wait(c, id, e);
	client_begin_wait(c, INT64_MAX);
	for (int64_t n = 0; !c->interrupted && (c->flags.max_count == 0 || n < c->flags.max_count); n++) {
		rc = watch_once(c, id, &over, e);
		if (c->interrupted)
			return 0;
		if (rc != 0 || over)
			return rc;
		client_pause(c, c->flags.interval_us);
	}
	return 0;
}

/* ---- the launch queue ---- */

static int cmd_delay_reset(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = marathon_path("/v2/queue", c->args[0], "/delay");
	return client_call(c, DELETE, path, NULL, NULL, &a, e);
}

/* ---- tasks ---- */

static bool healthy(yyjson_val *task)
{
	yyjson_arr_iter it;
	yyjson_val *result;
	yyjson_arr_iter_init(json_at(task, "healthCheckResults"), &it);
	while ((result = yyjson_arr_iter_next(&it)))
		if (!json_bool(result, "alive", false))
			return false;
	return !cstr_eq(json_str(task, "state", ""), "TASK_UNREACHABLE");
}

static int cmd_task_list(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = c->argc == 1 ? marathon_path("/v2/apps", c->args[0], "/tasks") : xstrdup(MARATHON "/v2/tasks");
	yyjson_arr_iter it;
	yyjson_val *task;
	int rc = client_get(c, path, &a, e);
	if (rc != 0)
		return rc;
	yyjson_val *tasks = json_at(answer_json(&a), "tasks");
	if (c->flags.json || c->flags.quiet) {
		if (c->flags.json)
			print_json(tasks);
		else
			print_ids(tasks);
		return 0;
	}
	struct table *t = table_new("<APP|HEALTHY|STARTED|HOST|<ID");
	yyjson_arr_iter_init(tasks, &it);
	while ((task = yyjson_arr_iter_next(&it)))
		table_add(t, (const char *[]){ json_str(task, "appId", ""), healthy(task) ? "True" : "False",
					       json_str(task, "startedAt", NULL), json_str(task, "host", NULL), json_str(task, "id", "") });
	table_sort(t, 0);
	table_print(t);
	table_free(t);
	return 0;
}

/* Finds the task args[0]; *out is borrowed from a's document. E_NOTFOUND. */
static int find_task(struct cli *c, struct answer *a, yyjson_val **out, struct err *e)
{
	yyjson_arr_iter it;
	yyjson_val *task;
	int rc = client_get(c, MARATHON "/v2/tasks", a, e);
	if (rc != 0)
		return rc;
	yyjson_arr_iter_init(json_at(answer_json(a), "tasks"), &it);
	while ((task = yyjson_arr_iter_next(&it)))
		if (strcmp(json_str(task, "id", ""), c->args[0]) == 0) {
			*out = task;
			return 0;
		}
	return err_set(e, E_NOTFOUND, "Task '%s' does not exist", c->args[0]);
}

static int cmd_task_show(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	yyjson_val *task;
	int rc = find_task(c, &a, &task, e);
	if (rc == 0)
		print_json(task);
	return rc;
}

static int cmd_task_stop(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer tasks = { 0 };
	AUTO_ANSWER struct answer a = { 0 };
	yyjson_val *task;
	int rc = find_task(c, &tasks, &task, e);
	if (rc != 0)
		return rc;
	AUTO_BUF struct buf rest = BUF_INIT;
	buf_puts(&rest, "/tasks/");
	url_encode(&rest, str_of(c->args[0]));
	buf_puts(&rest, c->flags.wipe ? "?wipe=true" : "");
	AUTO_FREE char *path = marathon_path("/v2/apps", json_str(task, "appId", ""), buf_cstr(&rest));
	rc = client_call(c, DELETE, path, NULL, NULL, &a, e);
	if (rc != 0)
		return rc;
	yyjson_val *root = answer_json(&a), *stopped = json_at(root, "task");
	print_json(stopped ? stopped : root);
	return 0;
}

static int cmd_task_kill(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_BUF struct buf body = BUF_INIT;
	AUTO_FREE char *path = xasprintf(MARATHON "/v2/tasks/delete?scale=%s&wipe=%s", c->flags.scale ? "true" : "false",
					 c->flags.wipe ? "true" : "false");
	struct jw w = jw_start(&body);
	jw_obj(&w, NULL);
	jw_arr(&w, "ids");
	for (int i = 0; i < c->argc; i++)
		jw_str(&w, NULL, c->args[i]);
	jw_end(&w);
	jw_end(&w);
	int rc = client_call(c, POST, path, buf_cstr(&body), NULL, &a, e);
	if (rc != 0)
		return rc;
	yyjson_val *tasks = json_at(answer_json(&a), "tasks");
	if (tasks && yyjson_arr_size(tasks) == 0)
		return err_set(e, E_NOTFOUND,
			       "no such task is running; `dcos marathon task list` shows the "
			       "tasks");
	if (c->flags.json)
		print_json(answer_json(&a));
	else
		print_killed(&a);
	return 0;
}

static const struct flag deployment_flags[] = { FLAG_JSON, FLAG_QUIET, FLAG_END };
static const struct flag json_flags[] = { FLAG_JSON, FLAG_END };
static const struct flag rollback_flags[] = { FLAG_WAIT, FLAG_END };
static const struct flag watch_flags[] = {
	FLAG_JSON,
	{ "max-count", FLAG_INT, FLAG_AT(max_count), NULL, 1, 1000000, NULL, "stop after this many updates" },
	{ "interval", FLAG_DURATION, FLAG_AT(interval_us), "1", 1000, DAY, NULL, "seconds between updates" },
	FLAG_END,
};
static const struct flag ping_flags[] = {
	{ "once", FLAG_BOOL, FLAG_AT(leader), "false", 0, 0, NULL, "ping once (the default)" },
	FLAG_END,
};
static const struct flag stop_flags[] = {
	{ "wipe", FLAG_BOOL, FLAG_AT(wipe), "false", 0, 0, NULL, "also delete its reservations and volumes" },
	FLAG_END,
};
static const struct flag kill_flags[] = {
	FLAG_JSON,
	{ "scale", FLAG_BOOL, FLAG_AT(scale), "false", 0, 0, NULL, "also lower the number of instances" },
	{ "wipe", FLAG_BOOL, FLAG_AT(wipe), "false", 0, 0, NULL, "also delete their reservations and volumes" },
	FLAG_END,
};
const struct command marathon_commands[] = {
	/* words                          args             min max  flags             fn                       help */
	{ "marathon", "", 0, 0, NULL, NULL, "Manage apps, pods, groups and deployments" },
	{ "marathon delay", "", 0, 0, NULL, NULL, "Manage launch delays after failures" },
	{ "marathon deployment", "", 0, 0, NULL, NULL, "Manage active deployments" },
	{ "marathon leader", "", 0, 0, NULL, NULL, "Show or change the leading Marathon" },
	{ "marathon task", "", 0, 0, NULL, NULL, "Manage the tasks of apps" },
	{ "marathon about",               "",              0,  0,   NULL,             cmd_about,               "Show Marathon's version and settings" },
	{ "marathon delay reset",         "<app-id>",      1,  1,   NULL,             cmd_delay_reset,         "Reset an app's launch delay and retry now" },
	{ "marathon deployment list",     "[<app-id>]",    0,  1,   deployment_flags, cmd_deployment_list,     "List active deployments" },
	{ "marathon deployment rollback", "<deployment-id>", 1,  1,   rollback_flags,   cmd_deployment_rollback, "Roll back a deployment, given its ID or an app ID" },
	{ "marathon deployment stop",     "<deployment-id>", 1,  1,   NULL,             cmd_deployment_stop,     "Stop a deployment, given its ID or an app ID; no rollback" },
	{ "marathon deployment watch",    "<deployment-id>", 1,  1,   watch_flags,      cmd_deployment_watch,    "Follow a deployment, given its ID or an app ID" },
	{ "marathon leader delete",       "",              0,  0,   NULL,             cmd_leader_delete,       "Make the leading master step down" },
	{ "marathon leader show",         "",              0,  0,   json_flags,       cmd_leader,              "Show the leading master" },
	{ "marathon ping",                "",              0,  0,   ping_flags,       cmd_ping,                "Check that Marathon responds" },
	{ "marathon plugin", "", 0, 0, NULL, NULL, "Show Marathon's plugins" },
	{ "marathon plugin list",         "",              0,  0,   json_flags,       cmd_plugin_list,         "List Marathon's plugins" },
	{ "marathon task kill",           "<task-id>...",  1,  256, kill_flags,       cmd_task_kill,           "Kill tasks by ID" },
	{ "marathon task list",           "[<app-id>]",    0,  1,   deployment_flags, cmd_task_list,           "List the tasks of apps" },
	{ "marathon task show",           "<task-id>",     1,  1,   NULL,             cmd_task_show,           "Show a task as JSON" },
	{ "marathon task stop",           "<task-id>",     1,  1,   stop_flags,       cmd_task_stop,           "Kill a task" },
	CMD_END,
};
