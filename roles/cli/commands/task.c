/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos task`: lists tasks and the files in their sandboxes. Logs are in log.c. */
#include <stdio.h>
#include <time.h>

#include "net/limits.h"
#include "roles/cli/tasks.h"
#include "roles/cli/wide.h"

#define STATE_COLUMN 3

/* ---- task, task list ---- */

/* `dcos task` has the columns of DC/OS 1.8, and `dcos task list` those of 2.x. */
static const char columns_1[] = "<NAME|<HOST|USER|STATE|<ID", columns_2[] = "<NAME|<HOST|USER|STATE|<ID|<AGENT ID|<REGION|<ZONE";

#define COUNT_1 5
#define COUNT_2 8
#define WIDE_COLUMNS "|<HEALTH|<AGE|<IMAGE"

static void fill_wide(struct arena *a, yyjson_val *task, const char *out[3])
{
	yyjson_val *healthy = json_at(yyjson_arr_get_last(json_at(task, "statuses")), "healthy");
	out[0] = !healthy ? "" : yyjson_is_true(healthy) ? "healthy" : "unhealthy";
	out[1] = wide_age(a, (int64_t)json_num(task, "statuses.0.timestamp", 0) * SEC);
	out[2] = json_str(task, "container.docker.image", json_str(task, "container.mesos.image.docker.name", ""));
}

static void print_table(const struct tasks *t, bool more, bool wide)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct table *table = table_new(arena_printf(&a, "%s%s", more ? columns_2 : columns_1, wide ? WIDE_COLUMNS : ""));
	table_colour(table, STATE_COLUMN, cli_task_state_colour);
	for (size_t i = 0; i < t->count; i++) {
		const struct task_ref *r = &t->rows[i];
		const char *state = json_str(r->task, "state", "?");
		yyjson_val *domain = json_at(r->agent, "domain.fault_domain");
		const char *user = json_str(r->task, "user", "");
		if (!user[0])
			user = json_str(r->framework, "user", NULL);
		char letter[2];
		cli_task_state_letter(state, letter);
		const char *cells[COUNT_2 + 3] = { json_str(r->task, "name", ""), json_str(r->agent, "hostname", NULL),
						   user, more ? state : letter, r->id, r->agent_id,
						   json_str(domain, "region.name", NULL), json_str(domain, "zone.name", NULL) };
		if (wide)
			fill_wide(&a, r->task, cells + (more ? COUNT_2 : COUNT_1));
		table_add(table, cells);
	}
	table_print(table);
	table_free(table);
}

/* Keeps only the tasks on this agent. */
static void only_of_agent(struct tasks *t, const char *agent_id)
{
	size_t n = 0;
	for (size_t i = 0; i < t->count; i++)
		if (strcmp(t->rows[i].agent_id, agent_id) == 0)
			t->rows[n++] = t->rows[i];
	t->count = n;
}

/*
 * Loads the tasks in progress, and the unreachable ones of agents that are listed as lost. The
 * master keeps such tasks for weeks after it has removed the agent; only --all shows them then.
 */
static int load_with_lost(struct cli *c, const char *filter, struct tasks *t, struct err *e)
{
	size_t n = 0;
	int rc = cli_tasks_load_all(c, filter, t, e);
	for (size_t i = 0; i < t->count; i++) {
		const struct task_ref *r = &t->rows[i];
		if (!r->completed && (r->agent || !cstr_eq(json_str(r->task, "state", ""), "TASK_UNREACHABLE")))
			t->rows[n++] = *r;
	}
	t->count = n;
	return rc;
}

static int list(struct cli *c, bool more, struct err *e)
{
	AUTO_TASKS struct tasks t = { 0 };
	const char *filter = c->argc == 1 ? c->args[0] : NULL;
	bool chosen = c->flags.all || c->flags.completed;
	int rc = chosen ? cli_tasks_load(c, filter, &t, e) : load_with_lost(c, filter, &t, e);
	if (rc != 0)
		return rc;
	if (t.count == 0 && filter && !c->flags.json)
		return err_set(e, E_NOTFOUND, "Cannot find a task with ID containing \"%s\"", filter);
	if (c->flags.agent_id)
		only_of_agent(&t, c->flags.agent_id);
	if (!c->flags.json && !c->flags.quiet) {
		print_table(&t, more, c->flags.wide);
		return 0;
	}
	struct json_list out = JSON_LIST_INIT;
	for (size_t i = 0; i < t.count; i++) {
		if (c->flags.json)
			json_list_add(&out, t.rows[i].task);
		else
			puts(t.rows[i].id);
	}
	if (c->flags.json)
		json_list_print(&out);
	buf_fini(&out.out);
	return 0;
}

static int cmd_task(struct cli *c, struct err *e) { return list(c, false, e); }
static int cmd_list(struct cli *c, struct err *e) { return list(c, true, e); }

/* ---- task ls ---- */

/* "Sep 23 14:12" */
static void date_text(double unix_seconds, char out[32])
{
	time_t when = (time_t)unix_seconds;
	struct tm tm;
	if (!localtime_r(&when, &tm) || strftime(out, 32, "%b %d %H:%M", &tm) == 0)
		out[0] = '\0';
}

static void print_long(yyjson_val *entry, const char *name)
{
	char date[32];
	date_text(json_num(entry, "mtime", 0), date);
	printf("%s %3lld %s %s %9lld %s %s\n", json_str(entry, "mode", ""), (long long)json_int(entry, "nlink", 0), json_str(entry, "uid", ""),
	       json_str(entry, "gid", ""), (long long)json_int(entry, "size", 0), date, name);
}

static int list_sandbox(struct cli *c, const struct task_ref *t, const char *below, bool header, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *dir = cli_task_sandbox_path(t, below);
	AUTO_FREE char *url = cli_files_url(t->agent_id, "browse", dir);
	yyjson_arr_iter it;
	yyjson_val *entry;
	bool first = true;
	int rc = client_get(c, url, &a, e);
	if (rc == E_NOTFOUND)
		return err_set(e, E_NOTFOUND, "Cannot access [%s]: No such file or directory", below[0] ? below : ".");
	if (rc != 0)
		return rc;
	if (header)
		printf("===> %s <===\n", t->id);
	yyjson_arr_iter_init(answer_json(&a), &it);
	while ((entry = yyjson_arr_iter_next(&it))) {
		const char *full = json_str(entry, "path", ""), *slash = strrchr(full, '/');
		const char *name = slash ? slash + 1 : full;
		if (c->flags.long_form)
			print_long(entry, name);
		else
			printf("%s%s", first ? "" : "  ", name);
		first = false;
	}
	if (!c->flags.long_form)
		puts("");
	if (yyjson_arr_size(answer_json(&a)) >= LIMIT_FILES_BROWSE)
		(void)fprintf(stderr,
			      "Warning: the directory has more entries; only %d are listed\n",
			      LIMIT_FILES_BROWSE);
	return 0;
}

static int cmd_ls(struct cli *c, struct err *e)
{
	AUTO_TASKS struct tasks t = { 0 };
	int rc = cli_tasks_require(c, c->argc > 0 ? c->args[0] : NULL, &t, e);
	for (size_t i = 0; i < t.count && rc == 0; i++)
		rc = list_sandbox(c, &t.rows[i], c->argc > 1 ? c->args[1] : "", t.count > 1, e);
	return rc;
}

static const struct flag list_flags[] = {
	FLAG_JSON,
	FLAG_QUIET,
	FLAG_ALL,
	FLAG_COMPLETED,
	{ "wide", FLAG_BOOL, FLAG_AT(wide), "false", 0, 0, NULL, "also show health, age and image" },
	{ "agent-id", FLAG_STRING, FLAG_AT(agent_id), NULL, 0, 0, NULL, "list only the tasks on this agent" },
	FLAG_END,
};
static const struct flag ls_flags[] = {
	FLAG_ALL,
	FLAG_COMPLETED,
	{ "long", FLAG_BOOL, FLAG_AT(long_form), "false", 0, 0, NULL, "show mode, links, owner and size" },
	FLAG_END,
};
const struct command task_commands[] = {
	/* words       args                 min max flags       fn        help */
	{ "task",      "[<filter>]",        0,  1,  list_flags, cmd_task, "List and inspect the tasks of the cluster" },
	{ "task list", "[<filter>]",        0,  1,  list_flags, cmd_list, "List tasks with more columns" },
	{ "task ls",   "[<task>] [<path>]", 0,  2,  ls_flags,   cmd_ls,   "List files in a task's sandbox" },
	CMD_END,
};
