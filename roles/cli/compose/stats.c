/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos compose stats`: what the instances use, from two readings of their agents' counters. */
#include "roles/cli/compose/instances.h"
#include "roles/cli/compose/rows.h"
#include "roles/cli/tasks.h"

#define FIELDS   "BlockIO CPUPerc Container ID MemPerc MemUsage Name NetIO PIDs"
#define HEADINGS "<NAME|<CPU %|<MEM USAGE / LIMIT|<MEM %|<NET I/O|<BLOCK I/O|<PIDS"
#define COLUMNS  "Name|CPUPerc|MemUsage|MemPerc|NetIO|BlockIO|PIDs"
#define EVERY_US SEC

/* Docker prints memory as 1.234MiB, and traffic as 1.23MB. */
static const char *size_text(struct arena *a, double bytes, bool binary)
{
	static const char *const units[][2] = {
		{ "B", "B" }, { "kB", "KiB" }, { "MB", "MiB" }, { "GB", "GiB" }, { "TB", "TiB" },
	};
	const double step = binary ? 1024 : 1000;
	size_t unit = 0;
	for (; bytes >= step && unit + 1 < ARRAY_LEN(units); unit++)
		bytes /= step;
	return arena_printf(a, "%.*g%s", binary ? 4 : 3, bytes, units[unit][binary]);
}

static double cpu_seconds(yyjson_val *usage)
{
	return json_num(usage, "cpus_user_time_secs", 0) +
	       json_num(usage, "cpus_system_time_secs", 0);
}

/* The counters of the instances at one time. */
struct stats_reading {
	struct arena arena;
	struct map agents; /* id -> its list of containers; NULL if it did not answer */
	struct map tasks;  /* id -> its row of that list */
};

static void reading_fini(struct stats_reading *r)
{
	map_fini(&r->agents);
	map_fini(&r->tasks);
	arena_fini(&r->arena);
}

static void read_agent(struct cli *c, const struct service_instance *on, struct stats_reading *r)
{
	AUTO_ANSWER struct answer a = { 0 };
	const char *agent = arena_strdup(&r->arena, json_str(on->task, "slaveId", ""));
	struct err why = { 0 };
	yyjson_val *list = NULL, *row;
	size_t i, n;
	if (map_find_c(&r->agents, agent))
		return;
	(void)map_put_c(&r->agents, agent, r);
	if (client_get(c, arena_printf(&r->arena, "/slave/%s/monitor/statistics", agent), &a,
		       &why) != 0 ||
	    json_parse_in(&r->arena, str_n(a.body, a.len), &list, &why) != 0) {
		if (!c->interrupted)
			(void)fprintf(stderr, "Warning: no figures from %s: %s\n",
				      json_str(on->task, "host", agent), why.text);
		c->exit_code = !c->interrupted;
		return;
	}
	yyjson_arr_foreach(list, i, n, row)
		(void)map_put_c(&r->tasks, json_str(row, "executor_id", ""), row);
}

static void add_row(struct project *p, struct dom *rows, const struct service_instance *instance,
		    yyjson_val *earlier, yyjson_val *latest, double node_bytes)
{
	yyjson_val *before = json_at(earlier, "statistics"), *now = json_at(latest, "statistics");
	struct arena *a = rows->arena;
	struct dom *row = dom_open(rows, NULL, DOM_MAP);
	const double seconds = json_num(now, "timestamp", 0) - json_num(before, "timestamp", 0);
	const double cpus =
		before && seconds > 0 ? (cpu_seconds(now) - cpu_seconds(before)) / seconds : 0;
	const double used = json_num(now, "mem_total_bytes", 0) -
			    json_num(now, "mem_cache_bytes", 0) +
			    json_num(latest, "mem_shared_bytes", 0);
	double limit = json_num(now, "mem_limit_bytes", 0);
	if (node_bytes > 0 && (limit <= 0 || limit > node_bytes))
		limit = node_bytes;
	dom_put_text(row, "BlockIO", "--");
	dom_put_text(row, "CPUPerc", arena_printf(a, "%.2f%%", 100 * MAX(cpus, 0.0)));
	dom_put_text(row, "Container", instance->task_id);
	dom_put_text(row, "ID", instance->task_id);
	dom_put_text(row, "MemPerc",
		     arena_printf(a, "%.2f%%", limit > 0 ? 100 * MAX(used, 0.0) / limit : 0));
	dom_put_text(row, "MemUsage",
		     arena_printf(a, "%s / %s", size_text(a, MAX(used, 0.0), true),
				  size_text(a, limit, true)));
	dom_put_text(row, "Name", instances_name(p, instance));
	dom_put_text(row, "NetIO",
		     arena_printf(a, "%s / %s",
				  size_text(a, json_num(now, "net_rx_bytes", 0), false),
				  size_text(a, json_num(now, "net_tx_bytes", 0), false)));
	dom_put_text(row, "PIDs", arena_printf(a, "%lld", (long long)json_int(now, "threads", 0)));
}

/* The memory that an instance's node offers; 0 if the user may not know. */
static double memory_of_node(const struct tasks *cluster, const struct service_instance *instance)
{
	yyjson_val *agent = map_find_c(&cluster->agents, json_str(instance->task, "slaveId", ""));
	return json_num(agent, "resources.mem", 0) * MIB;
}

static void print_rows(struct project *p, const struct tasks *cluster,
		       const struct stats_reading *before, struct stats_reading *now)
{
	struct dom *rows = dom_new(&now->arena, DOM_LIST);
	for (const struct service_instance *one = instances_running(p); one; one = one->next)
		if (map_find_c(&now->tasks, one->task_id))
			add_row(p, rows, one, map_find_c(&before->tasks, one->task_id),
				map_find_c(&now->tasks, one->task_id),
				memory_of_node(cluster, one));
	if (!p->cli->flags.compose.no_stream && isatty(STDOUT_FILENO))
		(void)fwrite("\033[2J\033[H", 1, strlen("\033[2J\033[H"), stdout);
	if (rows_print_formatted(p->cli, FIELDS, rows))
		return;
	if (p->prints_ids)
		rows_print_table(rows, "~CONTAINER ID|" HEADINGS, "ID|" COLUMNS);
	else
		rows_print_table(rows, HEADINGS, COLUMNS);
}

/* Replaces *last by a new reading, and prints the difference unless it is the first. */
static int take_reading(struct cli *c, const struct tasks *cluster, struct stats_reading *last,
			bool prints, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	struct stats_reading now = { .arena = ARENA_INIT };
	if (project_open_running(&p, c, NEEDS_NAME, c->argc, e) != 0)
		return e->code;
	for (const struct service_instance *one = instances_running(&p); one; one = one->next)
		read_agent(c, one, &now);
	if (prints && !c->interrupted)
		print_rows(&p, cluster, last, &now);
	reading_fini(last);
	*last = now;
	return fflush(stdout) != 0 ? err_sys(e, "print the figures") : 0;
}

int compose_cmd_stats(struct cli *c, struct err *e)
{
	__attribute__((cleanup(reading_fini))) struct stats_reading last = { .arena = ARENA_INIT };
	AUTO_TASKS struct tasks cluster = { 0 };
	if (rows_check_format(c, FIELDS, e) != 0 || cli_tasks_load(c, NULL, &cluster, e) != 0 ||
	    take_reading(c, &cluster, &last, false, e) != 0)
		return e->code;
	client_catch_interrupt(c);
	do {
		client_pause(c, EVERY_US);
		if (!c->interrupted && take_reading(c, &cluster, &last, true, e) != 0)
			return c->interrupted ? 0 : e->code;
	} while (!c->interrupted && !c->flags.compose.no_stream);
	return 0;
}
