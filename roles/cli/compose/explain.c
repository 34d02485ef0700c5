/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/explain.h"

#include <stdio.h>

#include "net/base/array.h"
#include "net/base/time.h"
#include "roles/cli/commands/node_round.h"
#include "roles/cli/compose/periods.h"
#include "roles/cli/compose/traffic.h"
#include "roles/compose/release/spans.h"
#include "roles/terminal/amounts.h"

#define FINEST         "points=1440"
#define PERIODS_SHOWN  10
#define RELEASES_SHOWN 10
#define BY_MINUTE_SEC  (47 * HOUR / SEC) /* older figures may be kept only by the hour */
#define EVENTS_SHOWN   12
#define FULL_SHARE     0.9
#define LEAD_SEC       120 /* major events so long before a period are shown with it */

/* Shares that are worth a line from `least` on. */
static const struct {
	const char *figure;
	double least;
	const char *before, *after;
} shortages[] = {
	{ "throttled", 0.1, "the CPU limit slowed the service", "of the time" },
	{ "serverCpu", 0.8, "the server's CPUs were", "busy" },
	{ "serverMemory", FULL_SHARE, "the server's memory was up to", "used" },
	{ "serverDisk", FULL_SHARE, "the server's disk was",
	  "full; `dcos node disk NODE` shows its parts" },
};

static int ask_history(struct project *p, int64_t from_sec, int64_t until_sec, const char *options,
		       yyjson_val **out, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path =
		client_path(COMPOSE_API "/history", p->to.group,
			    arena_printf(&p->facts, "?since=%lld&until=%lld&%s",
					 (long long)from_sec, (long long)until_sec, options));
	if (client_get(p->cli, path, &a, e) != 0)
		return e->code;
	return json_parse_in(&p->facts, str_n(a.body, a.len), out, e);
}

/* ---- words ---- */

static const char *time_text(struct project *p, int64_t sec)
{
	char iso[32];
	time_iso(sec * SEC, iso);
	return arena_printf(&p->facts, "%.19sZ", iso);
}

static const char *service_name(const struct project *p, const char *app)
{
	const struct dom *name = dom_find(p->names, app);
	return name ? name->text : app + str_rfind(str_of(app), '/') + 1;
}

static const char *count_text(struct project *p, yyjson_val *v, const char *key)
{
	return arena_printf(&p->facts, "%.0f", json_num(v, key, 0));
}

static const char *span_text(struct project *p, yyjson_val *v, const char *key)
{
	return amounts_age(&p->facts, (int64_t)json_num(v, key, 0) * SEC);
}

static const char *latency_text(struct project *p, double ms)
{
	if (ms >= 1000)
		return arena_printf(&p->facts, "%.1f s", ms / 1000);
	return ms > 0 ? arena_printf(&p->facts, "%.0f ms", ms) : "";
}

static const char *peak_text(struct project *p, yyjson_val *figures)
{
	const int64_t peak = (int64_t)json_num(figures, "memoryPeak", 0);
	const int64_t limit = (int64_t)json_num(figures, "memoryLimit", 0);
	const char *text = peak > 0 ? amounts_bytes(&p->facts, peak) : "";
	return peak > 0 && limit > 0
		       ? arena_printf(&p->facts, "%s of %s", text, amounts_bytes(&p->facts, limit))
		       : text;
}

/* ---- tables ---- */

static void end_table(struct table *t, size_t rows)
{
	if (rows > 0) {
		puts("");
		table_print(t);
	}
	table_free(t);
}

static void print_services(struct project *p, yyjson_val *history)
{
	struct table *t = table_new("<SERVICE|REQUESTS|ERRORS|MEDIAN|P95|CPUS|MEMORY "
				    "PEAK|STARTS|OOM KILLS|VOLUMES PEAK");
	yyjson_val *app, *service;
	size_t i, n;
	yyjson_obj_foreach(json_at(history, "services"), i, n, app, service) {
		yyjson_val *f = json_at(service, "total");
		const int64_t stored = (int64_t)json_num(f, "volumeBytes", 0);
		table_add(t, (const char *[]){
				     service_name(p, yyjson_get_str(app)),
				     count_text(p, f, "requests"), count_text(p, f, "errors"),
				     latency_text(p, json_num(f, "p50", 0)),
				     latency_text(p, json_num(f, "p95", 0)),
				     arena_printf(&p->facts, "%.2f", json_num(f, "cpus", 0)),
				     peak_text(p, f), count_text(p, f, "starts"),
				     count_text(p, f, "oomKills"),
				     stored > 0 ? amounts_bytes(&p->facts, stored) : "" });
	}
	end_table(t, n);
}

static void print_paths(struct project *p, yyjson_val *history)
{
	struct table *t = table_new("<SERVICE|~WORST PATHS, BY WHOLE HOURS|REQUESTS|ERRORS|MEAN");
	yyjson_val *app, *service, *path;
	size_t i, n, rows = 0;
	yyjson_obj_foreach(json_at(history, "services"), i, n, app, service)
		for (size_t k = 0; (path = yyjson_arr_get(json_at(service, "paths"), k));
		     k++, rows++)
			table_add(t,
				  (const char *[]){
					  service_name(p, yyjson_get_str(app)),
					  json_str(path, "path", ""),
					  count_text(p, path, "requests"),
					  count_text(p, path, "errors"),
					  latency_text(p, json_num(path, "meanMilliseconds", 0)) });
	end_table(t, rows);
}

/* Returns the number of rows added: one for each service that had requests. */
static size_t add_release(struct table *t, struct project *p, const char *name, int64_t from_sec,
			  int64_t until_sec, struct err *e)
{
	yyjson_val *history = NULL, *app, *service;
	size_t i, n, rows = 0;
	if (from_sec >= until_sec || e->code != 0 ||
	    ask_history(p, from_sec, until_sec, FINEST, &history, e) != 0)
		return 0;
	yyjson_obj_foreach(json_at(history, "services"), i, n, app, service) {
		yyjson_val *f = json_at(service, "total");
		if (!json_at(f, "requests"))
			continue;
		table_add(t, (const char *[]){ name, time_text(p, from_sec),
					       service_name(p, yyjson_get_str(app)),
					       count_text(p, f, "requests"),
					       count_text(p, f, "errors"),
					       latency_text(p, json_num(f, "p95", 0)) });
		rows++;
	}
	return rows;
}

/* The step in which a release begins has its own row, or a correction would inherit the errors. */
static int print_releases(struct project *p, yyjson_val *history, struct err *e)
{
	const struct release_spans all =
		spans_read(&p->facts, json_at(answer_json(&p->stored), "releases"));
	const int64_t since = json_int(history, "since", 0), until = json_int(history, "until", 0);
	struct table *t = table_new("<RELEASE|<FROM|<SERVICE|REQUESTS|ERRORS|P95");
	size_t rows = 0;
	for (size_t i = all.count, shown = 0; i-- > 0 && shown < RELEASES_SHOWN;) {
		const long long number = all.rows[i].number;
		const int64_t began = all.rows[i].began_us / SEC;
		const bool is_old = MAX(began, since) < time_unix_us() / SEC - BY_MINUTE_SEC;
		const int64_t step = (is_old ? HOUR : MINUTE) / SEC, first = began - began % step;
		const int64_t alone = number > 1 ? first + step : first;
		const int64_t to = MIN(all.rows[i].left_us / SEC / step * step, until);
		rows += add_release(t, p, arena_printf(&p->facts, "%lld", number),
				    MAX(alone, since), to, e);
		rows += add_release(t, p, arena_printf(&p->facts, "change to %lld", number),
				    MAX(first, since), MIN(alone, to), e);
		shown += MAX(first, since) < to;
	}
	end_table(t, rows);
	if (rows > 0 && all.count > RELEASES_SHOWN)
		printf("At most %d releases are shown; for earlier ones, run `%s explain --until "
		       "TIME`.\n",
		       RELEASES_SHOWN, project_command(p));
	return e->code;
}

/* ---- events ---- */

/* Each line begins with its time, so lines sort as text. */
struct period_events {
	const char **lines;
	size_t count, cap;
};

static void add_event(struct project *p, struct period_events *all, const char *time,
		      const char *text)
{
	ARRAY_GROW_IN(&p->facts, all->lines, all->count, all->cap, 32);
	all->lines[all->count++] =
		arena_printf(&p->facts, "%s  %s", time, cli_reword(p->cli, text));
}

static int by_text(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Backups, builds, runs and takeovers are major. Other events count only from the period's start. */
static void sort_event(struct project *p, struct period_events *major, struct period_events *minor,
		       yyjson_val *line, int64_t start_sec)
{
	const char *time = json_str(line, "time", "");
	int64_t at_us;
	if (json_at(line, "kind"))
		add_event(p, major, time, json_str(line, "event", ""));
	else if (time_parse_iso(str_of(time), &at_us) && at_us >= start_sec * SEC)
		add_event(p, minor, time, json_str(line, "event", ""));
}

static void add_logged_events(struct project *p, struct period_events *major,
			      struct period_events *minor, int64_t from_sec,
			      const struct period *period)
{
	struct node_round round;
	yyjson_val *line;
	size_t i, n;
	(void)node_round_init(&round, p->cli, &(struct err){ 0 }); /* lists the masters at least */
	for (const struct round_node *node = round.nodes; node < round.nodes + round.node_count;
	     node++)
		if (!node->lost && !node->on_master)
			(void)node_round_ask(
				&round, node,
				arena_printf(&p->facts,
					     "%s/logs/v2/"
					     "events?name=%s&limit=1000&since=%lld&until=%lld",
					     node->api, p->to.group, (long long)from_sec,
					     (long long)period->until_sec));
	node_round_wait(&round);
	for (size_t k = 0; k < round.question_count; k++) {
		const struct round_question *q = round.questions[k];
		if (!q->doc)
			printf("  the events of %s are missing: %s\n", q->node, q->stream.err.text);
		yyjson_arr_foreach(json_at(yyjson_doc_get_root(q->doc), "lines"), i, n, line)
			sort_event(p, major, minor, line, period->from_sec);
	}
	node_round_fini(&round);
}

static void add_release_events(struct project *p, struct period_events *all, int64_t from_sec,
			       int64_t until_sec)
{
	yyjson_val *release;
	size_t i, n;
	yyjson_arr_foreach(json_at(answer_json(&p->stored), "releases"), i, n, release) {
		const char *created = json_str(release, "created", "");
		int64_t at_us;
		if (time_parse_iso(str_of(created), &at_us) && at_us >= from_sec * SEC &&
		    at_us < until_sec * SEC)
			add_event(p, all, created,
				  arena_printf(&p->facts, "release %s begins; its outcome: %s",
					       count_text(p, release, "number"),
					       json_str(release, "state", "")));
	}
}

/* Adds the earliest events of `from`, while `all` has room. */
static void add_earliest(struct project *p, struct period_events *all, struct period_events *from)
{
	if (from->count > 0)
		qsort(from->lines, from->count, sizeof(*from->lines), by_text);
	for (size_t i = 0; i < from->count && all->count < EVENTS_SHOWN; i++) {
		ARRAY_GROW_IN(&p->facts, all->lines, all->count, all->cap, 32);
		all->lines[all->count++] = from->lines[i];
	}
}

static void print_events(struct project *p, int64_t from_sec, const struct period *period)
{
	const int64_t until_sec = period->until_sec;
	struct period_events all = { 0 }, major = { 0 }, minor = { 0 };
	add_logged_events(p, &major, &minor, from_sec, period);
	add_earliest(p, &all, &major);
	add_earliest(p, &all, &minor);
	add_release_events(p, &all, from_sec, until_sec);
	if (all.count > 0)
		qsort(all.lines, all.count, sizeof(*all.lines), by_text);
	for (size_t i = 0; i < all.count; i++)
		printf("  %s\n", all.lines[i]);
	if (major.count + minor.count > EVENTS_SHOWN)
		printf("  more events: dcos explain %s --since %s --until %s\n", p->to.group,
		       time_text(p, from_sec), time_text(p, until_sec));
}

/* ---- periods ---- */

/* If the period fills most of the time shown, the median is the period's own figure. */
static void print_slowness(struct project *p, double ms, double usual_ms)
{
	printf("  slow: the 95th percentile was %s", latency_text(p, ms));
	if (2 * usual_ms < ms)
		printf("; it is usually %s", latency_text(p, usual_ms));
	puts("");
}

static void print_troubles(struct project *p, const struct period *period, yyjson_val *f)
{
	if (period->troubles & PERIOD_SERVER_OFF)
		printf("  failing: a server of the service was off for %s\n",
		       span_text(p, f, "serverOffSeconds"));
	if (period->troubles & PERIOD_DOWN)
		printf("  failing: for %s, instances were missing, crashed or failed the probe "
		       "(starts: %s)\n",
		       span_text(p, f, "failingSeconds"), count_text(p, f, "starts"));
	if (period->troubles & PERIOD_FAILING)
		printf("  failing: %s of %s requests ended with a status of 500 or more, or got no "
		       "answer\n",
		       count_text(p, f, "errors"), count_text(p, f, "requests"));
	if (period->troubles & PERIOD_SLOW)
		print_slowness(p, json_num(f, "p95", 0), period->usual_ms);
	if (period->troubles & PERIOD_OOM)
		printf("  processes killed for memory: %s; the peak was %s\n",
		       count_text(p, f, "oomKills"), peak_text(p, f));
	for (size_t i = 0; i < ARRAY_LEN(shortages); i++) {
		const double share = json_num(f, shortages[i].figure, 0);
		if (share >= shortages[i].least)
			printf("  %s %.0f %% %s\n", shortages[i].before, 100 * share,
			       shortages[i].after);
	}
}

static void print_volumes(struct project *p, yyjson_val *f)
{
	const int64_t stored = (int64_t)json_num(f, "volumeBytes", 0);
	if (stored > 0 && json_num(f, "serverDisk", 0) >= FULL_SHARE)
		printf("  the service's own volumes held %s\n", amounts_bytes(&p->facts, stored));
}

static void print_neighbours(yyjson_val *history)
{
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(json_at(history, "neighbours"), i, n, row)
		printf("  the busiest neighbour on %s was %s, with %.2f CPUs\n",
		       json_str(row, "server", ""), json_str(row, "app", ""),
		       json_num(row, "cpus", 0));
}

static void print_traffic(struct period_traffic t)
{
	if (t.during <= 0 && t.usual <= 0)
		return;
	printf("  traffic: %.*f requests a minute", t.during < 10, t.during);
	if (t.usual >= 0)
		printf("; it is usually %.*f", t.usual < 10, t.usual);
	puts("");
}

static int print_period(struct project *p, yyjson_val *whole, const struct period *period,
			struct err *e)
{
	yyjson_val *history = NULL;
	if (ask_history(p, period->from_sec, period->until_sec, FINEST "&neighbours=true", &history,
			e) != 0)
		return e->code;
	yyjson_val *service = yyjson_obj_get(json_at(history, "services"), period->app);
	const int64_t created_sec = json_int(history, "created", 0);
	const char *from = time_text(p, MAX(period->from_sec, created_sec)),
		   *until = time_text(p, period->until_sec);
	printf("\n%s from %s to %s\n", service_name(p, period->app), from, until);
	print_troubles(p, period, json_at(service, "total"));
	print_traffic(traffic_compare(&p->facts, whole, period));
	print_volumes(p, json_at(service, "total"));
	if (period->troubles & PERIOD_SLOW)
		print_neighbours(history);
	const char *exact = json_str(service, "worstPath", NULL);
	const char *path = exact ? exact : json_str(service, "paths.0.path", NULL);
	if (path && period->troubles & (PERIOD_FAILING | PERIOD_SLOW))
		printf("  the slowest or most failing path%s was %s\n",
		       exact ? "" : " of those hours", path);
	print_events(p, MAX(period->from_sec - LEAD_SEC, created_sec), period);
	printf("  logs: %s logs --since %s --until %s\n", project_command(p), from, until);
	return 0;
}

static int print_periods(struct project *p, yyjson_val *history, struct err *e)
{
	struct periods all = periods_find(&p->facts, history);
	if (all.count == 0)
		puts("\nNo slow or failing period was measured, and no kill for memory.");
	if (all.count > PERIODS_SHOWN)
		printf("\nThese are the %d worst of %zu periods. For the others, narrow --since "
		       "and --until.\n",
		       PERIODS_SHOWN, all.count);
	periods_keep_worst(&all, PERIODS_SHOWN);
	for (size_t i = 0; i < all.count && !p->cli->interrupted; i++)
		if (print_period(p, history, &all.rows[i], e) != 0)
			return e->code;
	return 0;
}

/* ---- the commands ---- */

static void print_missing(yyjson_val *history)
{
	yyjson_val *server;
	size_t i, n;
	yyjson_arr_foreach(json_at(history, "missing"), i, n, server)
		printf("The figures of %s are missing: that server does not answer.\n",
		       yyjson_get_str(server));
}

/* Returns false after saying why there may be no requests. */
static bool check_requests(yyjson_val *history)
{
	yyjson_val *app, *service;
	size_t i, n;
	yyjson_obj_foreach(json_at(history, "services"), i, n, app, service)
		if (json_at(service, "total.requests"))
			return true;
	puts("\nNo request for a domain of the project was measured. The edge cannot see requests\n"
	     "to a published port, or to a service that ends TLS itself.");
	return false;
}

int project_print_traffic(struct project *p, struct err *e)
{
	yyjson_val *history = NULL;
	if (ask_history(p, 0, time_unix_us() / SEC + 1, "points=1", &history, e) != 0)
		return e->code;
	print_missing(history);
	return check_requests(history) ? print_releases(p, history, e) : 0;
}

static int read_times(const struct cli_flags *f, int64_t *from_us, int64_t *until_us, struct err *e)
{
	const int64_t now_us = time_unix_us();
	*until_us = now_us;
	const bool has_end = !f->until || time_parse_when(str_of(f->until), now_us, until_us);
	*from_us = *until_us - DAY;
	if (!has_end || (f->since && !time_parse_when(str_of(f->since), now_us, from_us)))
		return err_set(e, E_USAGE,
			       "--since and --until take a time such as 2026-01-31T12:00:00, or an "
			       "age such as 12h");
	return *from_us < *until_us ? 0
				    : err_set(e, E_USAGE, "--since must be earlier than --until");
}

int compose_cmd_explain(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	yyjson_val *history = NULL;
	int64_t from_us, until_us;
	if (read_times(&c->flags, &from_us, &until_us, e) != 0 ||
	    project_open_stored(&p, c, false, e) != 0 || project_fetch(&p, e) != 0 ||
	    ask_history(&p, MAX(from_us / SEC, (int64_t)0), (until_us + SEC - 1) / SEC, FINEST,
			&history, e) != 0)
		return e->code;
	if (c->flags.json) {
		print_json(history);
		return 0;
	}
	printf("%s from %s to %s\n", p.name, time_text(&p, json_int(history, "since", 0)),
	       time_text(&p, json_int(history, "until", 0)));
	print_missing(history);
	if (yyjson_obj_size(json_at(history, "services")) == 0) {
		puts("Nothing was measured in that time. A new service has figures after 20 "
		     "seconds.");
		return 0;
	}
	print_services(&p, history);
	if (check_requests(history))
		print_paths(&p, history);
	return print_releases(&p, history, e) != 0 ? e->code : print_periods(&p, history, e);
}
