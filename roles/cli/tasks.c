/* SPDX-License-Identifier: Apache-2.0 */
/* See tasks.h. Everything is read from the leading master's /state. */
#include "roles/cli/tasks.h"

#include <fnmatch.h>
#include <stdio.h>

#include "roles/mesos/task.h"

void cli_tasks_fini(struct tasks *t)
{
	answer_fini(&t->state);
	map_fini(&t->agents);
	free(t->rows);
	*t = (struct tasks){ 0 };
}

/* Whether the ID starts with the name. It has '_' for the slashes of apps and the dots of jobs. */
static bool starts_with_service(const char *task_id, struct str name)
{
	for (size_t i = 0; i < name.len; i++)
		if (task_id[i] != name.p[i] && !(task_id[i] == '_' && strchr("/.", name.p[i])))
			return false;
	return name.len > 0;
}

/*
 * Tasks of the app /shop/web and of the job shop.web are named shop_web.UUID; both names match
 * them. With a leading slash, a name must be the full ID of an app or group, so `dcos task exec
 * /redis` reaches no other redis.
 */
static bool is_of_service(const char *filter, const char *task_id)
{
	bool whole = *filter == '/';
	struct str name = str_from(str_of(filter), whole);
	name.len -= str_ends(name, STR("/"));
	if (!whole) {
		while (*task_id && !starts_with_service(task_id, name))
			task_id++;
		return *task_id != '\0';
	}
	AUTO_FREE char *app = cli_task_app_id(task_id);
	return starts_with_service(task_id, name) &&
	       (task_id[name.len] == '_' || strlen(app) == strlen("/") + name.len);
}

bool cli_task_matches(const char *filter, const char *id)
{
	return !filter || strstr(id, filter) || fnmatch(filter, id, 0) == 0 || is_of_service(filter, id);
}

void cli_task_state_letter(const char *state, char out[2])
{
	const char *last = strrchr(state, '_');
	out[0] = last ? last[1] : state[0];
	out[1] = '\0';
}

enum colour cli_task_state_colour(const char *state)
{
	static const struct { const char *letter, *name; enum colour c; } rows[] = {
		{ "R", "TASK_RUNNING", COLOUR_GREEN }, { "S", "TASK_STAGING", COLOUR_YELLOW }, { "S", "TASK_STARTING", COLOUR_YELLOW },
		{ "K", "TASK_KILLING", COLOUR_YELLOW }, { "F", "TASK_FAILED", COLOUR_RED }, { "E", "TASK_ERROR", COLOUR_RED },
		{ "L", "TASK_LOST", COLOUR_RED }, { "U", "TASK_UNREACHABLE", COLOUR_RED },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (strcmp(rows[i].letter, state) == 0 || strcmp(rows[i].name, state) == 0)
			return rows[i].c;
	return COLOUR_NONE;
}

/* Agents that have not registered with the present leader are in a list of their own. */
static void load_agents(struct tasks *t)
{
	static const char *const lists[] = { "slaves", "recovered_slaves" };
	yyjson_arr_iter it;
	yyjson_val *agent;
	for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
		yyjson_arr_iter_init(json_at(answer_json(&t->state), lists[i]), &it);
		while ((agent = yyjson_arr_iter_next(&it)))
			(void)map_put_c(&t->agents, json_str(agent, "id", ""), agent);
	}
}

/* Whether the filter matches the task's ID, or is its NAME in the task list. */
static bool is_selected(yyjson_val *task, const char *filter)
{
	return (filter && strcmp(json_str(task, "name", ""), filter) == 0) ||
	       cli_task_matches(filter, json_str(task, "id", ""));
}

static void add_list(struct tasks *t, yyjson_val *framework, const char *name, bool wanted, const char *filter)
{
	bool completed = strcmp(name, "completed_tasks") == 0;
	yyjson_arr_iter it;
	yyjson_val *task;
	yyjson_val *list = json_at(framework, name);
	if (wanted)
		t->rows = xrealloc(t->rows, (t->count + yyjson_arr_size(list) + 1) * sizeof(*t->rows));
	yyjson_arr_iter_init(list, &it);
	while ((task = yyjson_arr_iter_next(&it))) {
		const char *id = json_str(task, "id", ""), *agent_id = json_str(task, "slave_id", "");
		if (!is_selected(task, filter))
			continue;
		if (!wanted) {
			t->completed_matches += completed;
			continue;
		}
		t->rows[t->count++] = (struct task_ref){
			.task = task, .framework = framework, .id = id, .agent_id = agent_id, .agent = map_find_c(&t->agents, agent_id),
			.completed = completed,
		};
	}
}

static int by_name(const void *a, const void *b)
{
	const struct task_ref *x = a, *y = b;
	int c = strcmp(json_str(x->task, "name", ""), json_str(y->task, "name", ""));
	return c != 0 ? c : strcmp(x->id, y->id);
}

static const char *const framework_lists[] = { "frameworks", "completed_frameworks" };

yyjson_val *cli_tasks_find(const struct tasks *t, const char *id)
{
	static const char *const task_lists[] = { "tasks", "unreachable_tasks", "completed_tasks" };
	for (size_t i = 0; i < ARRAY_LEN(framework_lists) * ARRAY_LEN(task_lists); i++) {
		yyjson_arr_iter frameworks, tasks;
		yyjson_val *framework, *task;
		yyjson_arr_iter_init(json_at(answer_json(&t->state), framework_lists[i / ARRAY_LEN(task_lists)]), &frameworks);
		while ((framework = yyjson_arr_iter_next(&frameworks))) {
			yyjson_arr_iter_init(json_at(framework, task_lists[i % ARRAY_LEN(task_lists)]), &tasks);
			while ((task = yyjson_arr_iter_next(&tasks)))
				if (strcmp(json_str(task, "id", ""), id) == 0)
					return task;
		}
	}
	return NULL;
}

char *cli_task_app_id(const char *task_id)
{
	const char *instance = strstr(task_id, ".instance-"), *dot = strrchr(task_id, '.');
	const char *end = instance ? instance : dot ? dot : task_id + strlen(task_id);
	char *id = xasprintf("/%.*s", (int)(end - task_id), task_id);
	for (char *p = id; *p; p++)
		if (*p == '_')
			*p = '/';
	return id;
}

static int load(struct cli *c, const char *filter, bool running, bool completed, struct tasks *t, struct err *e)
{
	int rc = client_get(c, "/mesos/state", &t->state, e);
	if (rc != 0)
		return rc;
	load_agents(t);
	for (size_t i = 0; i < ARRAY_LEN(framework_lists); i++) {
		yyjson_arr_iter it;
		yyjson_val *framework;
		yyjson_arr_iter_init(json_at(answer_json(&t->state), framework_lists[i]), &it);
		while ((framework = yyjson_arr_iter_next(&it))) {
			add_list(t, framework, "tasks", running, filter);
			add_list(t, framework, "completed_tasks", completed, filter);
			if (running && completed)            /* their agents cannot be queried */
				add_list(t, framework, "unreachable_tasks", true, filter);
		}
	}
	if (t->count > 0)
		qsort(t->rows, t->count, sizeof(*t->rows), by_name);
	return 0;
}

int cli_tasks_load(struct cli *c, const char *filter, struct tasks *t, struct err *e)
{
	return load(c, filter, c->flags.all || !c->flags.completed, c->flags.all || c->flags.completed, t, e);
}

static bool has_ended(const struct task_ref *row)
{
	for (int s = _mesos_v1_TaskState_MIN; s <= _mesos_v1_TaskState_MAX; s++)
		if (task_state_terminal((mesos_v1_TaskState)s) &&
		    cstr_eq(task_state_name((mesos_v1_TaskState)s), json_str(row->task, "state", "")))
			return true;
	return false;
}

/* Mesos lists an ended task among the others until its last update is acknowledged. */
int cli_tasks_load_running(struct cli *c, const char *filter, struct tasks *t, struct err *e)
{
	const int rc = load(c, filter, true, false, t, e);
	size_t kept = 0;
	for (size_t i = 0; i < t->count; i++)
		if (!has_ended(&t->rows[i]))
			t->rows[kept++] = t->rows[i];
	t->count = kept;
	return rc;
}

int cli_tasks_load_all(struct cli *c, const char *filter, struct tasks *t, struct err *e)
{
	return load(c, filter, true, true, t, e);
}

static void report_unreachable(const struct tasks *t, const char *filter)
{
	yyjson_val *framework, *task;
	size_t i, n, j, m, count = 0;
	yyjson_arr_foreach(json_at(answer_json(&t->state), "frameworks"), i, n, framework)
		yyjson_arr_foreach(json_at(framework, "unreachable_tasks"), j, m, task)
			count += is_selected(task, filter);
	if (count > 0)
		(void)fprintf(stderr, "Skipping %zu unreachable task%s; see `dcos task --all`\n",
			      count, count == 1 ? "" : "s");
}

int cli_tasks_require(struct cli *c, const char *filter, struct tasks *t, struct err *e)
{
	int rc = cli_tasks_load(c, filter, t, e);
	size_t n = t->completed_matches;
	if (rc == 0 && !c->flags.all && !c->flags.completed)
		report_unreachable(t, filter);
	if (rc != 0 || t->count > 0)
		return rc;
	if (n == 0 || !filter)
		return err_set(e, E_NOTFOUND, "No matching tasks. Exiting.\n"
			       "`dcos task --all` lists the running and the ended tasks");
	return err_set(e, E_NOTFOUND, "No running tasks match ID [%s]; however, there %s %zu matching completed task%s. "
		       "Run with --completed to see these logs.", filter, n == 1 ? "is" : "are", n, n == 1 ? "" : "s");
}

char *cli_tasks_narrow(struct tasks *t, const char *filter)
{
	size_t len = filter ? strlen(filter) : 0, exact = 0;
	AUTO_FREE char *whole = len > 0 && *filter != '/' ? xasprintf("/%s", filter) : NULL;
	for (size_t i = 0; whole && i < t->count; i++)
		if (is_of_service(whole, t->rows[i].id) && t->rows[i].id[len] == '.')
			t->rows[exact++] = t->rows[i];
	if (exact == 0)
		return NULL;
	t->count = exact;
	return MOVE(whole);
}

yyjson_val *cli_task_container(const struct task_ref *t)
{
	yyjson_arr_iter it;
	yyjson_val *status, *id = NULL;
	yyjson_arr_iter_init(json_at(t->task, "statuses"), &it);
	while ((status = yyjson_arr_iter_next(&it)))
		id = json_at(status, "container_status.container_id") ? json_at(status, "container_status.container_id") : id;
	return id;
}

char *cli_task_sandbox_path(const struct task_ref *t, const char *file)
{
	const char *executor = json_str(t->task, "executor_id", "");
	bool in_group = json_at(cli_task_container(t), "parent") != NULL;
	return xasprintf("/frameworks/%s/executors/%s/runs/latest/%s%s%s%s", json_str(t->task, "framework_id", ""),
			 executor[0] ? executor : t->id, in_group ? "tasks/" : "", in_group ? t->id : "", in_group ? "/" : "", file);
}

char *cli_files_url(const char *agent_id, const char *verb, const char *path)
{
	AUTO_BUF struct buf url = BUF_INIT;
	buf_printf(&url, "/slave/%s/files/%s?path=", agent_id, verb);
	url_encode(&url, str_of(path));
	return buf_take(&url);
}
