/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos compose config`, `ps` and `ls`. Their JSON has the names of Docker's. */
#include <stdio.h>

#include "net/base/file.h"
#include "net/base/time.h"
#include "net/yaml_dom.h"
#include "roles/cli/compose/instances.h"
#include "roles/cli/compose/rows.h"
#include "roles/cli/compose/written.h"
#include "roles/cli/wording.h"
#include "roles/compose/load/model.h"
#include "roles/compose/release/wording.h"
#include "roles/terminal/amounts.h"

static void print_unique(struct dom *lines)
{
	dom_sort(lines);
	dom_each(lines, line)
		if (!line->next || !cstr_eq(line->text, line->next->text))
			puts(line->text);
}

/* ---- config ---- */

static void print_names(struct project *p)
{
	const struct cli_flags *f = &p->cli->flags;
	struct dom *names = dom_new(&p->compose.arena, DOM_LIST);
	const struct dom *const all[] = { p->services, p->compose.inactive };
	dom_each(f->compose.services  ? p->services
		 : f->compose.volumes ? dom_find(p->compose.model, "volumes")
				      : NULL,
		 entry)
		dom_put_text(names, NULL, entry->key);
	dom_each(f->compose.images ? p->services : NULL, service)
		dom_put_text(names, NULL,
			     dom_text(service, "image",
				      arena_printf(names->arena, "%s-%s", p->name, service->key)));
	for (size_t i = 0; f->compose.list_profiles && i < ARRAY_LEN(all); i++)
		dom_each(all[i], service)
			dom_each(dom_find(service, "profiles"), profile)
				dom_put_text(names, NULL, profile->text);
	print_unique(names);
}

static int write_pretty(const struct dom *t, struct buf *out, struct err *e)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	const char *text = project_json(t);
	if (json_parse(text, strlen(text), &doc, e) != 0)
		return e->code;
	json_write(out, yyjson_doc_get_root(doc), true);
	buf_putc(out, '\n');
	return 0;
}

static int write_group(struct project *p, struct buf *out, struct err *e)
{
	struct dom *images = dom_new(&p->compose.arena, DOM_MAP);
	dom_each(p->services, service)
		if (dom_find(service, "build"))
			dom_put_text(
				images, compose_image_name(&p->compose, service),
				arena_printf(images->arena, COMPOSE_REGISTRY "%s:latest",
					     compose_id(&p->compose, p->to.group, service->key)));
	p->to.images = images;
	const struct dom *group = compose_translate(&p->compose, &p->to);
	return project_report(p, e) != 0 ? e->code : write_pretty(group, out, e);
}

static int write_config(struct project *p, const char *format, struct buf *out, struct err *e)
{
	if (cstr_eq(format, "marathon"))
		return write_group(p, out, e);
	if (cstr_eq(format, "json"))
		return write_pretty(compose_model_printable(&p->compose), out, e);
	if (format && !cstr_eq(format, "yaml"))
		return err_set(e, E_USAGE, "--format takes yaml, json or marathon, not '%s'",
			       format);
	yaml_dom_write(compose_model_printable(&p->compose), out);
	return 0;
}

int compose_cmd_config(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	AUTO_BUF struct buf text = BUF_INIT;
	const struct cli_flags *f = &c->flags;
	if (project_open(&p, c, NEEDS_FILES_ALONE, c->argc, e) != 0)
		return e->code;
	compose_model_add_needed(&p.compose, p.named);
	dom_each(p.services, service)
		if (c->argc > 0 && !dom_lists(p.named, service->key))
			dom_remove(p.services, service);
	if (f->compose.services || f->compose.volumes || f->compose.images ||
	    f->compose.list_profiles) {
		print_names(&p);
		return 0;
	}
	if (write_config(&p, f->format, &text, e) != 0)
		return e->code;
	if (f->output)
		return file_write(f->output, 0600, buf_view(&text), e);
	if (!f->quiet)
		(void)fputs(buf_cstr(&text), stdout);
	return 0;
}

/* ---- ps and ls ---- */

#define PS_FIELDS                                                                                  \
	"ExitCode Health ID Image Name Names Node Ports Project Publishers Service State Status"

static void add_publisher(struct dom *list, yyjson_val *mapping, const char *address, double port)
{
	struct dom *row = dom_open(list, NULL, DOM_MAP);
	dom_put_text(row, "URL", address);
	dom_put_number(row, "TargetPort", json_num(mapping, "containerPort", 0));
	dom_put_number(row, "PublishedPort", port);
	dom_put_text(row, "Protocol", json_str(mapping, "protocol", "tcp"));
}

/* `where` is "8000", "127.0.0.1:8000" or "[::1]:8000". */
static void add_published(struct dom *list, yyjson_val *mapping, struct str where)
{
	const ssize_t colon = str_rfind(where, ':');
	struct str address = colon < 0 ? STR("0.0.0.0") : str_head(where, (size_t)colon);
	double port = 0;
	if (str_starts(address, STR("[")) && str_ends(address, STR("]")))
		address = str_n(address.p + 1, address.len - 2);
	(void)str_f64(str_from(where, (size_t)(colon + 1)), &port); /* the master has checked it */
	add_publisher(list, mapping, arena_str(list->arena, address), port);
}

struct dom *project_publishers(struct project *p, yyjson_val *app, yyjson_val *task)
{
	struct dom *list = dom_new(&p->compose.arena, DOM_LIST);
	yyjson_val *mapping, *where;
	size_t i, n, k, m, random = 0;
	yyjson_arr_foreach(json_at(app, "container.portMappings"), i, n, mapping) {
		const unsigned before = list->count;
		yyjson_arr_foreach(json_at(mapping, "publish"), k, m, where)
			add_published(list, mapping, str_of(yyjson_get_str(where)));
		if (json_at(mapping, "hostPort")) /* a random port is open on this node alone */
			add_publisher(
				list, mapping, json_str(task, "host", ""),
				yyjson_get_num(yyjson_arr_get(json_at(task, "ports"), random++)));
		if (list->count == before)
			add_publisher(list, mapping, "", 0);
	}
	return list;
}

static const char *ports_text(struct arena *a, yyjson_val *app, yyjson_val *task)
{
	AUTO_BUF struct buf out = BUF_INIT;
	yyjson_val *mapping, *where;
	size_t i, n, k, m, random = 0;
	yyjson_arr_foreach(json_at(app, "container.portMappings"), i, n, mapping) {
		const char *inner =
			arena_printf(a, "%lld/%s", (long long)json_int(mapping, "containerPort", 0),
				     json_str(mapping, "protocol", "tcp"));
		const char *site =
			json_str(app, arena_printf(a, "labels.HAPROXY_%zu_VHOST", i), NULL);
		size_t before = out.len;
		if (site)
			buf_printf(&out, ", %s->%s", site, inner);
		yyjson_arr_foreach(json_at(mapping, "publish"), k, m, where)
			buf_printf(&out, ", %s->%s", yyjson_get_str(where), inner);
		if (json_at(mapping, "hostPort"))
			buf_printf(&out, ", %s:%d->%s", json_str(task, "host", ""),
				   yyjson_get_int(yyjson_arr_get(json_at(task, "ports"), random++)),
				   inner);
		if (out.len == before)
			buf_printf(&out, ", %s", inner);
	}
	return out.len > 0 ? arena_strdup(a, buf_cstr(&out) + strlen(", ")) : "";
}

static struct dom *add_row(const struct project *p, struct dom *rows, yyjson_val *app,
			   const char *state, const char *status)
{
	const struct cli_flags *f = &p->cli->flags;
	struct dom *row = dom_new(rows->arena, DOM_MAP);
	bool finished = cstr_eq(state, "exited") && json_int(app, "ended.exitCode", 0) == 0;
	dom_put_text(row, "Name", json_str(app, "id", ""));
	dom_put_text(row, "Names", json_str(app, "id", ""));
	dom_put_text(row, "Project", p->name);
	dom_put_text(row, "Service", project_service_of(p, app));
	dom_put_text(row, "Image", json_str(app, "container.docker.image", ""));
	dom_put_text(row, "State", state);
	dom_put_text(row, "Status", status);
	dom_put_number(row, "ExitCode",
		       cstr_eq(state, "exited") ? (double)json_int(app, "ended.exitCode", 0) : 0);
	const char *wanted = f->compose.filter ? f->compose.filter : f->compose.status;
	if (wanted ? strstr(wanted, state) != NULL : f->all || !finished)
		dom_put(rows, NULL, row);
	return row;
}

/* An instance is healthy only if all its checks pass. */
static const char *health_of(yyjson_val *app, yyjson_val *task)
{
	const size_t checks = yyjson_arr_size(json_at(app, "healthChecks"));
	yyjson_val *result;
	size_t i, n, passed = 0;
	yyjson_arr_foreach(json_at(task, "healthCheckResults"), i, n, result) {
		if (json_bool(result, "alive", false))
			passed++;
		else if (checks > 0 && json_int(result, "consecutiveFailures", 0) > 0)
			return "unhealthy";
	}
	if (passed < checks)
		return "starting";
	/* The image may have no check. */
	return checks == 0 || json_at(app, "healthChecks.0.command.image") ? "" : "healthy";
}

/*
 * Finds the definition from which a task was launched; NULL if Marathon has dropped it.
 * `known` maps the app's versions to definitions, which live in the project's arena.
 */
static int find_definition(struct project *p, yyjson_val *app, const char *version,
			   struct map *known, yyjson_val **out, struct err *e)
{
	static const int allow[] = { 404, 0 };
	AUTO_ANSWER struct answer old = { 0 };
	*out = cstr_eq(version, json_str(app, "version", "")) ? app : map_find_c(known, version);
	if (*out)
		return 0;
	AUTO_FREE char *versions = marathon_path("/v2/apps", json_str(app, "id", ""), "/versions");
	AUTO_FREE char *path = client_path(versions, version, "");
	if (client_call(p->cli, GET, path, NULL, allow, &old, e) != 0)
		return e->code;
	bool only_scaled =
		strcmp(version, json_str(app, "versionInfo.lastConfigChangeAt", "")) >= 0;
	if (old.status == 404)
		*out = only_scaled ? app : NULL;
	else if (json_parse_in(&p->compose.arena, str_n(old.body, old.len), out, e) != 0)
		return e->code;
	(void)map_put_c(known, version, *out);
	return 0;
}

static void add_task(struct project *p, struct dom *rows, yyjson_val *app, yyjson_val *task,
		     yyjson_val *definition)
{
	struct arena *a = rows->arena;
	const char *state = json_str(task, "state", ""), *health = health_of(definition, task);
	int64_t started_us = time_unix_us();
	struct dom *row;
	(void)time_parse_iso(str_of(json_str(task, "startedAt", "")), &started_us);
	const char *age = amounts_age(a, MAX(time_unix_us() - started_us, (int64_t)0));
	if (cstr_eq(state, "TASK_RUNNING"))
		row = add_row(p, rows, app, "running",
			      health[0] ? arena_printf(a, "Up %s (%s)", age, health)
					: arena_printf(a, "Up %s", age));
	else if (cstr_eq(state, "TASK_STAGING") || cstr_eq(state, "TASK_STARTING"))
		row = add_row(p, rows, app, "created", "Starting");
	else if (cstr_eq(state, "TASK_KILLING"))
		row = add_row(p, rows, app, "removing", "Stopping");
	else
		row = add_row(p, rows, app, "dead", "Unreachable");
	dom_put_text(row, "ID", json_str(task, "id", ""));
	dom_put_text(row, "Image", json_str(definition, "container.docker.image", ""));
	dom_put_text(row, "Health", health);
	dom_put_text(row, "Node", json_str(task, "host", ""));
	dom_put_text(row, "Ports", ports_text(a, definition, task));
	dom_put(row, "Publishers", project_publishers(p, definition, task));
}

/* The job of the service /shop/report is shop.report. False if the user may not read that job. */
static bool has_active_run(struct project *p, yyjson_val *app)
{
	AUTO_ANSWER struct answer a = { 0 };
	char *job = arena_strdup(&p->compose.arena, json_str(app, "id", "/") + 1);
	for (char *slash = job; (slash = strchr(slash, '/'));)
		*slash = '.';
	AUTO_FREE char *path = client_path("/service/metronome/v1/jobs", job, "/runs");
	return client_get(p->cli, path, &a, &(struct err){ 0 }) == 0 &&
	       yyjson_arr_size(answer_json(&a)) > 0;
}

static int add_app(struct project *p, struct dom *rows, yyjson_val *app, struct err *e)
{
	__attribute__((cleanup(map_fini))) struct map known = { 0 };
	int64_t instances = json_int(app, "instances", 0);
	yyjson_val *task, *definition;
	size_t i, n;
	yyjson_arr_foreach(json_at(app, "tasks"), i, n, task) {
		const char *version = json_str(task, "version", "");
		if (find_definition(p, app, version, &known, &definition, e) != 0)
			return e->code;
		add_task(p, rows, app, task, definition);
	}
	if ((int64_t)n < json_int(app, "tasksWanted", instances))
		add_row(p, rows, app, json_at(app, "failing") ? "restarting" : "created",
			cli_cause(p->cli, rows->arena, app, "Waiting"));
	else if (json_at(app, "ended"))
		dom_put_text(add_row(p, rows, app, "exited",
				     arena_printf(rows->arena, "Exited (%lld)",
						  (long long)json_int(app, "ended.exitCode", 0))),
			     "ID", json_str(app, "ended.taskId", NULL));
	else if (members_is_scheduled(app))
		add_row(p, rows, app, "created",
			arena_printf(rows->arena, "%s (%s)",
				     has_active_run(p, app) ? "Running" : "Scheduled",
				     json_str(app, "labels." COMPOSE_SCHEDULE_LABEL, "")));
	else if (n == 0)
		add_row(p, rows, app, "exited", "Stopped");
	return 0;
}

/* Scripts count the columns, so APP is left out only on a terminal. */
static void print_instances(struct project *p, const struct dom *rows)
{
	dom_each(rows, row) {
		const char *full = dom_text(row, "Image", "");
		struct str image = str_of(p->prints_ids ? full : wording_image(full));
		dom_put_text(row, "Image", arena_str(row->arena, str_cut(&image, '@')));
	}
	if (!p->prints_ids)
		rows_print_table(rows, "<SERVICE|~IMAGE|<SERVER|~STATUS|~PORTS",
				 "Service|Image|Node|Status|Ports");
	else
		rows_print_table(rows, "<SERVICE|<APP|~IMAGE|<NODE|~STATUS|~PORTS",
				 "Service|Name|Image|Node|Status|Ports");
	written_print_notices(p);
}

/* Marathon lists only what the user may read. */
static void warn_if_hidden(struct project *p)
{
	if (yyjson_arr_size(p->to.apps) == 0 &&
	    project_ask_stored(p, false, &(struct err){ 0 }) == 0 && p->stored.status == 403)
		(void)fprintf(
			stderr,
			"Warning: this login may not read %s, so its services are not listed\n",
			p->to.group);
}

int compose_cmd_ps(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	yyjson_val *app;
	size_t i, n;
	if (c->flags.compose.filter && !cstr_starts(c->flags.compose.filter, "status="))
		return err_set(e, E_USAGE, "--filter takes only status=STATE, not '%s'",
			       c->flags.compose.filter);
	if (rows_check_format(c, PS_FIELDS, e) != 0 ||
	    project_open_running(&p, c, NEEDS_NAME, c->argc, e) != 0)
		return e->code;
	struct dom *rows = dom_new(&p.compose.arena, DOM_LIST);
	yyjson_arr_foreach(p.to.apps, i, n, app)
		if (project_selects(&p, app) && add_app(&p, rows, app, e) != 0)
			return e->code;
	if (c->flags.quiet || c->flags.compose.services)
		rows_print_column(rows, c->flags.quiet ? "ID" : "Service");
	else if (!rows_print_formatted(c, PS_FIELDS, rows))
		print_instances(&p, rows);
	warn_if_hidden(&p);
	return 0;
}

static void count_app(struct dom *projects, yyjson_val *app)
{
	struct str id = str_of(json_str(app, "id", "/"));
	const char *group = arena_str(projects->arena,
				      str_head(id, (size_t)MAX(str_rfind(id, '/'), (ssize_t)0)));
	struct dom *row = projects->first;
	while (row && !cstr_eq(dom_text(row, "Group", ""), group))
		row = row->next;
	row = row ? row : dom_open(projects, NULL, DOM_MAP);
	dom_put_text(row, "Name", json_str(app, "labels." COMPOSE_PROJECT_LABEL, ""));
	dom_put_text(row, "Group", group);
	dom_put_number(row, "Running",
		       dom_number(row, "Running", 0) + json_num(app, "tasksRunning", 0));
	dom_put_number(row, "Wanted",
		       dom_number(row, "Wanted", 0) +
			       json_num(app, "tasksWanted", json_num(app, "instances", 0)));
}

int compose_cmd_ls(struct cli *c, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_ANSWER struct answer apps = { 0 };
	struct dom *projects = dom_new(&a, DOM_LIST);
	yyjson_val *app;
	size_t i, n;
	if (rows_check_format(c, NULL, e) != 0 ||
	    client_get(c, MARATHON "/v2/apps?label=" COMPOSE_PROJECT_LABEL, &apps, e) != 0)
		return e->code;
	yyjson_arr_foreach(json_at(answer_json(&apps), "apps"), i, n, app)
		count_app(projects, app);
	struct table *t = table_new("<NAME|<GROUP|<RUNNING");
	dom_each(projects, row)
		table_add(t, (const char *[]){
				     dom_text(row, "Name", ""), dom_text(row, "Group", ""),
				     arena_printf(&a, "%s of %s", dom_text(row, "Running", ""),
						  dom_text(row, "Wanted", "")) });
	if (c->flags.quiet)
		rows_print_column(projects, "Name");
	else if (c->flags.json)
		puts(project_json(projects));
	else
		table_print(t);
	table_free(t);
	return 0;
}
