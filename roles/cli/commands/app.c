/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos marathon app`. Columns and messages follow DC/OS' CLI. */
#include <stdio.h>

#include "roles/cli/marathon.h"
#include "roles/cli/progress.h"
#include "roles/cli/wide.h"

#define APPS "/v2/apps"
#define COLUMNS "<ID|MEM|CPUS|TASKS|HEALTH|DEPLOYMENT|WAITING|CONTAINER|~CMD"
#define TASKS_COLUMN 3            /* of the list */
#define HEALTH_COLUMN 4
#define WAITING_COLUMN 6
#define CMD_CHARS 35              /* longer commands are truncated in the list */

/* ---- one app ---- */

/* Sends a change and reports its deployment. */
static int app_change(struct cli *c, enum http_method method, const char *rest, const char *body, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = marathon_path(APPS, c->args[0], rest);
	int rc = client_call(c, method, path, body, NULL, &a, e);
	return rc == 0 ? tell_app_outcome(c, &a, c->args[0], e) : rc;
}

static int cmd_add(struct cli *c, struct err *e)
{
	static const int allow[] = { 409, 0 };
	AUTO_DEFINITION struct definition d = { 0 };
	AUTO_ANSWER struct answer a = { 0 };
	int rc = definition_read(c, c->argc == 1 ? c->args[0] : NULL, "application", &d, e);
	if (rc == 0)
		rc = client_call(c, POST, MARATHON APPS, d.text, allow, &a, e);
	if (rc != 0)
		return rc;
	yyjson_val *answer = answer_json(&a);
	if (a.status == 409 && json_at(answer, "deployments"))
		return err_set(e, E_CONFLICT,
			       "A deployment is changing this app. Wait for it, or stop it with "
			       "dcos marathon deployment stop %s",
			       json_str(answer, "deployments.0.id", "ID"));
	if (a.status == 409) {
		const char *id = json_str(yyjson_doc_get_root(d.doc), "id", "");
		return err_set(e, E_CONFLICT, "Application '/%s' already exists; change it with "
			       "`dcos marathon app update` or `dcos apply`", id + (id[0] == '/'));
	}
	print_edge_warnings(c, json_str(answer, "id", ""), d.text);
	return tell_app_outcome(c, &a, json_str(answer, "id", ""), e);
}

static bool has_persistent_volume(yyjson_val *app)
{
	yyjson_val *volume;
	size_t i, n;
	yyjson_arr_foreach(json_at(app, "container.volumes"), i, n, volume)
		if (yyjson_obj_get(volume, "persistent"))
			return true;
	return false;
}

static int cmd_remove(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 }, before = { 0 };
	struct err unknown;              /* ignored: the DELETE reports a missing app */
	bool data = app_get(c, &before, &unknown) == 0 && has_persistent_volume(json_at(answer_json(&before), "app"));
	AUTO_FREE char *path = marathon_path(APPS, c->args[0], marathon_force(c));
	int rc = client_call(c, DELETE, path, NULL, NULL, &a, e);
	if (rc == 0 && data)
		(void)fprintf(stderr, "The persistent volumes of '%s' are removed; `dcos volume list` shows those "
				      "that can be restored\n", c->args[0]);
	return rc == 0 ? wait_deployment(c, &a, e) : rc;
}

static int set_instances(struct cli *c, int64_t count, struct err *e)
{
	AUTO_FREE char *body = xasprintf("{\"instances\": %lld}", (long long)count);
	return app_change(c, PUT, marathon_force(c), body, e);
}

static int instances_of(struct cli *c, int64_t *out_count, char **out_id, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	int rc = app_get(c, &a, e);
	if (rc != 0)
		return rc;
	*out_count = json_int(answer_json(&a), "app.instances", 0);
	*out_id = xstrdup(json_str(answer_json(&a), "app.id", c->args[0]));
	return 0;
}

static int cmd_start(struct cli *c, struct err *e)
{
	AUTO_FREE char *id = NULL;
	int64_t now = 0, wanted = 1;
	if (c->argc > 1 && (!str_i64(str_of(c->args[1]), &wanted) || wanted <= 0))
		return err_set(e, E_USAGE, "the number of instances must be 1 or more, not '%s'", c->args[1]);
	int rc = instances_of(c, &now, &id, e);
	if (rc == 0 && now > 0)
		rc = err_set(e, E_CONFLICT, "Application '%s' already started: %lld instances. "
			     "Scale it with `dcos marathon app update %s instances=N`",
			     id, (long long)now, id);
	return rc == 0 ? set_instances(c, wanted, e) : rc;
}

static int cmd_stop(struct cli *c, struct err *e)
{
	AUTO_FREE char *id = NULL;
	int64_t now = 0;
	int rc = instances_of(c, &now, &id, e);
	if (rc == 0 && now == 0)
		rc = err_set(e, E_CONFLICT, "Application '%s' already stopped: 0 instances.", id);
	return rc == 0 ? set_instances(c, 0, e) : rc;
}

static int cmd_restart(struct cli *c, struct err *e)
{
	AUTO_FREE char *id = NULL;
	AUTO_FREE char *rest = xasprintf("/restart%s", marathon_force(c));
	int64_t now = 0;
	int rc = instances_of(c, &now, &id, e);
	if (rc == 0 && now == 0)
		rc = err_set(e, E_CONFLICT, "Unable to perform rolling restart of application \"%s\" because it has no running tasks", id);
	return rc == 0 ? app_change(c, POST, rest, NULL, e) : rc;
}

static int cmd_kill(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_BUF struct buf rest = BUF_INIT;
	buf_printf(&rest, "/tasks?scale=%s%s", c->flags.scale ? "true" : "false", c->flags.force ? "&force=true" : "");
	if (c->flags.host) {
		buf_puts(&rest, "&host=");
		url_encode(&rest, str_of(c->flags.host));
	}
	AUTO_FREE char *path = marathon_path(APPS, c->args[0], buf_cstr(&rest));
	int rc = client_call(c, DELETE, path, NULL, NULL, &a, e);
	if (rc != 0)
		return rc;
	print_killed(&a);
	yyjson_val *tasks = json_at(answer_json(&a), "tasks");
	if (tasks && yyjson_arr_size(tasks) == 0)
		return err_set(e, E_NOTFOUND, "no task of '%s' was running%s%s", c->args[0], c->flags.host ? " on " : "",
			       c->flags.host ? c->flags.host : "");
	return 0;
}

/* ---- versions, show ---- */

static int newest_first(const void *a, const void *b) { return strcmp(*(char *const *)b, *(char *const *)a); }

/* Loads the app's versions, newest first. The strings are borrowed from a's document. */
static int load_versions(struct cli *c, struct answer *a, const char ***out, size_t *out_count, struct err *e)
{
	AUTO_FREE char *path = marathon_path(APPS, c->args[0], "/versions?embed=verdicts");
	yyjson_arr_iter it;
	yyjson_val *v;
	size_t n = 0;
	int rc = client_get(c, path, a, e);
	if (rc != 0)
		return rc;
	yyjson_val *list = json_at(answer_json(a), "versions");
	const char **versions = xcalloc(yyjson_arr_size(list) + 1, sizeof(*versions));
	yyjson_arr_iter_init(list, &it);
	while ((v = yyjson_arr_iter_next(&it)))
		if (yyjson_is_str(v))
			versions[n++] = yyjson_get_str(v);
	qsort(versions, n, sizeof(*versions), newest_first);
	*out = versions;
	*out_count = n;
	return 0;
}

/* Appends "env.A=1, mem=64" for what differs below `field`. Definitions are only a few levels deep. */
static void write_changed(const char *field, yyjson_val *before, yyjson_val *after, struct buf *out)
{
	yyjson_val *key, *value;
	size_t i, n;
	if (yyjson_equals(before, after) || cstr_starts(field, "version"))
		return;
	if (!yyjson_is_obj(before) || !yyjson_is_obj(after)) {
		buf_printf(out, "%s%s%s", out->len > 0 ? ", " : "", field, after ? "=" : " removed");
		if (after)
			json_write(out, after, false);
		return;
	}
	for (int removed = 0; removed < 2; removed++) {
		yyjson_obj_foreach(removed ? before : after, i, n, key, value) {
			const char *name = yyjson_get_str(key);
			AUTO_FREE char *below = xasprintf("%s%s%s", field, *field ? "." : "", name);
			if (!removed || !yyjson_obj_get(after, name))
				write_changed(below, yyjson_obj_get(before, name), removed ? NULL : value, out);
		}
	}
}

static int get_version(struct cli *c, const char *version, struct answer *out, struct err *e)
{
	AUTO_FREE char *rest = xasprintf("/versions/%s", version);
	AUTO_FREE char *path = marathon_path(APPS, c->args[0], rest);
	return client_get(c, path, out, e);
}

/* `versions` ends with NULL. */
static void print_verdicts(struct cli *c, yyjson_val *verdicts, const char *const *versions, size_t count)
{
	struct table *t = table_new("<VERSION|<VERDICT|~CHANGE");
	for (size_t i = 0; i < count; i++) {
		AUTO_ANSWER struct answer before = { 0 }, after = { 0 };
		AUTO_BUF struct buf change = BUF_INIT;
		struct err gone;
		if (versions[i + 1] && get_version(c, versions[i + 1], &before, &gone) == 0 && get_version(c, versions[i], &after, &gone) == 0)
			write_changed("", answer_json(&before), answer_json(&after), &change);
		table_add(t, (const char *[]){ versions[i], yyjson_get_str(yyjson_obj_get(verdicts, versions[i])), buf_cstr(&change) });
	}
	table_print(t);
	table_free(t);
}

/* Apps of one deployment have the same version. A rollback of one leaves the others as they are. */
static void name_companions(struct cli *c, const char *version)
{
	AUTO_ANSWER struct answer a = { 0 };
	const char *own = c->args[0] + (c->args[0][0] == '/');
	yyjson_val *app;
	size_t i, n;
	(void)client_get(c, MARATHON "/v2/apps", &a, &(struct err){ 0 });
	(void)fflush(stdout);
	yyjson_arr_foreach(json_at(answer_json(&a), "apps"), i, n, app) {
		const char *id = json_str(app, "id", "/");
		if (cstr_eq(json_str(app, "version", ""), version) && !cstr_eq(id + 1, own))
			(void)fprintf(stderr, "%s was deployed with it and stays; `dcos marathon app rollback %s` returns that too\n", id, id);
	}
}

static int cmd_rollback(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE const char **versions = NULL;
	size_t count;
	int rc = load_versions(c, &a, &versions, &count, e);
	if (rc != 0)
		return rc;
	const char *good = json_str(answer_json(&a), "lastGood", NULL);
	if (!good)
		return err_set(e, E_NOTFOUND, "no earlier version of '%s' is known to be good; choose one from `dcos marathon app "
			       "version list %s` and run `dcos marathon app update --force %s version=VERSION`", c->args[0], c->args[0], c->args[0]);
	if (cstr_eq(good, versions[0])) {
		printf("'%s' has already returned to its last good version\n", c->args[0]);
		return tell_app_outcome(c, &a, c->args[0], e);
	}
	AUTO_FREE char *body = xasprintf("{\"version\": \"%s\"}", good);
	AUTO_FREE char *path = marathon_path(APPS, c->args[0], "?force=true&dryRun=true");
	AUTO_ANSWER struct answer preview = { 0 };
	if (client_call(c, PUT, path, body, NULL, &preview, e) != 0)
		return e->code;
	printf("%s to the version of %s\n", c->flags.dry_run ? "Would return" : "Returning", good);
	(void)print_changes(json_at(answer_json(&preview), "changes"));
	name_companions(c, versions[0]);
	if (c->flags.dry_run)
		return 0;
	return app_change(c, PUT, "?force=true", body, e);
}

static int cmd_version_list(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE const char **versions = NULL;
	AUTO_BUF struct buf out = BUF_INIT;
	size_t count;
	int rc = load_versions(c, &a, &versions, &count, e);
	if (rc != 0)
		return rc;
	if (c->flags.max_count > 0)
		count = MIN(count, (size_t)c->flags.max_count);
	if (c->flags.long_form) {
		print_verdicts(c, json_at(answer_json(&a), "verdicts"), versions, count);
		return 0;
	}
	buf_puts(&out, "[");
	for (size_t i = 0; i < count; i++) {
		buf_puts(&out, i > 0 ? ",\n  " : "\n  ");
		buf_json_cstr(&out, versions[i]);
	}
	printf("%s%s]\n", buf_cstr(&out), count > 0 ? "\n" : "");
	return 0;
}

/* Resolves --app-version: a timestamp, or a relative version such as "-1". */
static int find_version(struct cli *c, char **out, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE const char **versions = NULL;
	int64_t back;
	size_t count;
	if (!str_i64(str_of(c->flags.app_version), &back)) {
		*out = xstrdup(c->flags.app_version);
		return 0;
	}
	if (back > 0)
		return err_set(e, E_USAGE, "Relative versions must be negative: %lld", (long long)back);
	int rc = load_versions(c, &a, &versions, &count, e);
	if (rc != 0)
		return rc;
	if (back <= -(int64_t)count)
		return err_set(e, E_NOTFOUND, "Application '%s' only has %zu version(s).", c->args[0], count);
	*out = xstrdup(versions[-back]);
	return 0;
}

/* Prints why the app is waiting, on stderr to keep stdout parseable. */
static void tell_waiting(const char *app_id, yyjson_val *told)
{
	AUTO_BUF struct buf why = BUF_INIT;
	waiting_text(app_id, told, &why);
	(void)fputs(buf_cstr(&why), stderr);
}

static int cmd_show(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *version = NULL;
	int rc = c->flags.app_version ? find_version(c, &version, e) : 0;
	if (rc == 0 && !version)
		rc = app_get(c, &a, e);
	if (rc == 0 && version)
		rc = get_version(c, version, &a, e);
	if (rc != 0)
		return rc;
	yyjson_val *root = answer_json(&a), *app = json_at(root, "app");
	print_json(app ? app : root);
	(void)fflush(stdout);
	tell_waiting(json_str(app, "id", ""), app);
	return 0;
}

/* ---- list ---- */

/* The deployments and launch queue that the list joins with the apps. */
struct app_listing {
	yyjson_val *deployments, *queue;
};

/* Writes the app's current actions: "scale", or "(start, scale)" for several. */
static void deployment_text(const struct app_listing *l, const char *app_id, struct buf *out)
{
	yyjson_arr_iter it, actions;
	yyjson_val *deployment, *action;
	size_t n = 0;
	AUTO_BUF struct buf words = BUF_INIT;
	yyjson_arr_iter_init(l->deployments, &it);
	while ((deployment = yyjson_arr_iter_next(&it))) {
		yyjson_arr_iter_init(json_at(deployment, "currentActions"), &actions);
		while ((action = yyjson_arr_iter_next(&actions)))
			if (strcmp(json_str(action, "app", ""), app_id) == 0)
				buf_printf(&words, "%s%s", n++ > 0 ? ", " : "", action_word(json_str(action, "action", "")));
	}
	buf_printf(out, n > 1 ? "(%s)" : "%s", buf_cstr(&words));
}

static void health_text(yyjson_val *app, struct buf *out)
{
	if (yyjson_arr_size(json_at(app, "healthChecks")) > 0)
		buf_printf(out, "%lld/%lld", (long long)json_int(app, "tasksHealthy", 0), (long long)json_int(app, "tasksRunning", 0));
}

static void command_text(yyjson_val *app, struct buf *out)
{
	yyjson_val *args = json_at(app, "args");
	const char *cmd = json_str(app, "cmd", NULL);
	AUTO_BUF struct buf text = BUF_INIT;
	if (cmd)
		buf_puts(&text, cmd);
	else if (yyjson_arr_size(args) > 0)
		json_write(&text, args, false);
	for (size_t i = 0; i < text.len; i++)
		if (text.data[i] < ' ')
			text.data[i] = ' ';       /* keep a multi-line command in one row */
	size_t cut = 0, chars = 0;
	while (cut < text.len && chars < CMD_CHARS) {
		cut++;
		while (cut < text.len && (text.data[cut] & 0xc0) == 0x80)
			cut++;
		chars++;
	}
	buf_str(out, str_n((const char *)text.data, cut));
	if (cut < text.len)
		buf_puts(out, "...");
}

static void add_row(struct table *t, const struct app_listing *l, yyjson_val *app)
{
	AUTO_BUF struct buf mem = BUF_INIT, cpus = BUF_INIT, tasks = BUF_INIT, health = BUF_INIT, deployment = BUF_INIT, cmd = BUF_INIT;
	const char *id = json_str(app, "id", "");
	buf_printf(&mem, "%.10g", json_num(app, "mem", 0));
	buf_printf(&cpus, "%.10g", json_num(app, "cpus", 0));
	buf_printf(&tasks, "%lld/%lld", (long long)json_int(app, "tasksRunning", 0),
		   (long long)json_int(app, "tasksWanted", json_int(app, "instances", 0)));
	health_text(app, &health);
	deployment_text(l, id, &deployment);
	command_text(app, &cmd);
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *waiting = json_bool(queue_find(l->queue, id), "delay.overdue", false) ? "True" : "False";
	table_add(t, (const char *[]){ id, buf_cstr(&mem), buf_cstr(&cpus), buf_cstr(&tasks), buf_cstr(&health), buf_cstr(&deployment),
				       waiting, json_str(app, "container.type", "mesos"), buf_cstr(&cmd),
				       json_str(app, "container.docker.image", ""), wide_app_address(&a, app),
				       wide_age_of_iso(&a, json_str(app, "versionInfo.lastConfigChangeAt", "")) });
}

/* Highlights an incomplete count such as "1/3". */
static enum colour count_colour(const char *cell)
{
	const char *slash = strchr(cell, '/');
	bool all = !slash || (strlen(slash + 1) == (size_t)(slash - cell) && strncmp(cell, slash + 1, (size_t)(slash - cell)) == 0);
	return all ? COLOUR_NONE : COLOUR_YELLOW;
}

static enum colour waiting_colour(const char *cell) { return strcmp(cell, "True") == 0 ? COLOUR_YELLOW : COLOUR_NONE; }

static int print_list(struct cli *c, yyjson_val *apps, struct err *e)
{
	AUTO_ANSWER struct answer deployments = { 0 };
	AUTO_ANSWER struct answer queue = { 0 };
	yyjson_arr_iter it;
	yyjson_val *app;
	int rc = client_get(c, MARATHON "/v2/deployments", &deployments, e);
	if (rc == 0)
		rc = client_get(c, MARATHON "/v2/queue", &queue, e);
	if (rc != 0)
		return rc;
	struct app_listing l = { .deployments = answer_json(&deployments), .queue = answer_json(&queue) };
	struct table *t = table_new(c->flags.wide ? COLUMNS "|<IMAGE|<ADDRESS|<AGE" : COLUMNS);
	table_colour(t, TASKS_COLUMN, count_colour);
	table_colour(t, HEALTH_COLUMN, count_colour);
	table_colour(t, WAITING_COLUMN, waiting_colour);
	yyjson_arr_iter_init(apps, &it);
	while ((app = yyjson_arr_iter_next(&it)))
		add_row(t, &l, app);
	table_sort(t, 0);
	table_print(t);
	table_free(t);
	(void)fflush(stdout);
	yyjson_arr_iter_init(apps, &it);
	while ((app = yyjson_arr_iter_next(&it)))
		tell_waiting(json_str(app, "id", ""), app);
	return 0;
}

static int cmd_list(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	yyjson_arr_iter it;
	yyjson_val *app;
	int rc = client_get(c, c->flags.json ? MARATHON APPS : MARATHON APPS "?embed=waiting", &a, e);
	if (rc != 0)
		return rc;
	yyjson_val *apps = json_at(answer_json(&a), "apps");
	if (c->flags.json) {
		print_json(apps);
		return 0;
	}
	if (!c->flags.quiet)
		return print_list(c, apps, e);
	yyjson_arr_iter_init(apps, &it);
	while ((app = yyjson_arr_iter_next(&it)))
		puts(json_str(app, "id", ""));
	return 0;
}

static const struct flag add_flags[] = { FLAG_WAIT, FLAG_END };
static const struct flag rollback_flags[] = {
	{ "dry-run", FLAG_BOOL, FLAG_AT(dry_run), "false", 0, 0, NULL, "only show what would change" }, FLAG_WAIT, FLAG_END,
};
static const struct flag change_flags[] = { FLAG_FORCE, FLAG_WAIT, FLAG_END };
static const struct flag kill_flags[] = {
	{ "scale", FLAG_BOOL, FLAG_AT(scale), "false", 0, 0, NULL, "also lower the number of instances" },
	{ "host", FLAG_STRING, FLAG_AT(host), NULL, 0, 0, NULL, "only tasks on this host" },
	FLAG_FORCE, FLAG_END,
};
static const struct flag diff_flags[] = { FLAG_JSON, FLAG_END };
static const struct flag rebalance_flags[] = {
	FLAG_JSON,
	{"wait", FLAG_BOOL, FLAG_AT(wait), "false", 0, 0, NULL,
	 "wait until the instances have moved"},
	FLAG_TIMEOUT,
	FLAG_END,
};
static const struct flag list_flags[] = {
	FLAG_JSON, FLAG_QUIET,
	{ "wide", FLAG_BOOL, FLAG_AT(wide), "false", 0, 0, NULL, "also show image, address and the age of the version" },
	FLAG_END,
};
static const struct flag show_flags[] = {
	{ "app-version", FLAG_STRING, FLAG_AT(app_version), NULL, 0, 0, NULL, "a version's timestamp, or -1 for the previous version" },
	FLAG_END,
};
static const struct flag version_flags[] = {
	{ "max-count", FLAG_INT, FLAG_AT(max_count), NULL, 1, 1000000, NULL, "list only the newest N versions" },
	{ "long", FLAG_BOOL, FLAG_AT(long_form), "false", 0, 0, NULL, "print a table that marks them as good or failed" },
	FLAG_END,
};
const struct command app_commands[] = {
	/* words                       args                     min max  flags          fn                help */
	{ "marathon app", "", 0, 0, NULL, NULL, "Manage apps" },
	{ "marathon app version", "", 0, 0, NULL, NULL, "Show the versions of an app" },
	{ "marathon app add",          "[<file|url>]",          0,  1,   add_flags,     cmd_add,          "Create an app from a file, a URL or stdin" },
	{ "marathon app diff",         "[<file|url>]",          0,  1,   diff_flags,    cmd_diff,         "Show what applying a definition would change" },
	{ "marathon app kill",         "<app-id>",              1,  1,   kill_flags,    cmd_kill,         "Kill an app's tasks; replaced unless --scale is given" },
	{ "marathon app list",         "",                      0,  0,   list_flags,    cmd_list,         "List apps and their running tasks" },
	{ "node rebalance",            "[<app-id>]",            0,  1,   rebalance_flags, cmd_rebalance,  "Spread instances over the nodes, as after a node has returned" },
	{ "marathon app rebalance",    "[<app-id>]",            0,  1,   rebalance_flags, cmd_rebalance,  "Move instances to agents that suit them better" },
	{ "marathon app remove",       "<app-id>",              1,  1,   change_flags,  cmd_remove,       "Destroy an app and its tasks" },
	{ "marathon app restart",      "<app-id>",              1,  1,   change_flags,  cmd_restart,      "Restart an app's tasks one after another" },
	{ "marathon app rollback",     "<app-id>",              1,  1,   rollback_flags, cmd_rollback,     "Return to the last version that worked" },
	{ "marathon app show",         "<app-id>",              1,  1,   show_flags,    cmd_show,         "Show an app as JSON" },
	{ "marathon app start",        "<app-id> [<instances>]", 1, 2,   change_flags,  cmd_start,        "Start a stopped app" },
	{ "marathon app stop",         "<app-id>",              1,  1,   change_flags,  cmd_stop,         "Scale an app to 0 instances" },
	{ "marathon app update",       "<app-id> [<name=value>...]", 1, 256, change_flags,cmd_app_update, "Change an app: instances=2, env.NAME=value, or JSON on stdin" },
	{ "marathon app version list", "<app-id>",              1,  1,   version_flags, cmd_version_list, "List an app's versions, newest first" },
	CMD_END,
};
