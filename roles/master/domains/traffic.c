/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The last hour of each app's requests, errors and latency, summed over all edges. It is only in
 * the leader's memory; for history, Prometheus reads the edges.
 */
#include "net/json.h"
#include "roles/master/domains/domains_int.h"
#include "roles/master/marathon/marathon.h"
#include "roles/master/marathon/model.h"
#include "roles/master/mesos/busy.h"
#include "roles/master/problems/site_health.h"
#include "roles/master/quorum/at_leader.h"

#define MINUTES 60

struct app_traffic {
	int64_t heard_us; /* loop time */
	struct site_visits visits;
	struct traffic_minute {
		int64_t minute; /* since 1970 */
		double answers, errors, wait_us;
	} minutes[MINUTES];
};

void domain_traffic_forget(struct domains *d, int64_t before_us)
{
	map_each(&d->traffic, entry)
		if (((const struct app_traffic *)entry->value)->heard_us < before_us)
			free(map_remove_c(&d->traffic, entry->key));
}

/* Visitors of a stopped app get 503, and that is no fault. */
static bool should_serve(const struct domains *d, const char *id)
{
	const struct app *app = app_find(d->master->marathon, id);
	return app && app->spec && app->spec->instances > 0;
}

static void add_report(struct domains *d, yyjson_val *row)
{
	struct loop *l = d->master->node.loop;
	const char *app = json_str(row, "app", "");
	const double answers = json_num(row, "answers", 0), errors = json_num(row, "errors", 0);
	const int64_t minute = loop_unix_us(l) / MINUTE;
	struct app_traffic *t = map_find_c(&d->traffic, app);
	if (app[0] != '/' || strlen(app) > LIMIT_KV_KEY_BYTES ||
	    (!t && map_count(&d->traffic) >= LIMIT_EDGE_PORT_ROUTES))
		return;
	if (!t) {
		t = xcalloc(1, sizeof(*t));
		(void)map_put_c(&d->traffic, app, t);
	}
	struct traffic_minute *m = &t->minutes[minute % MINUTES];
	if (m->minute != minute)
		*m = (struct traffic_minute){ .minute = minute };
	m->answers += answers;
	m->errors += errors;
	m->wait_us += json_num(row, "waitMicroseconds", 0);
	t->heard_us = loop_now_us(l);
	const double doubtful = json_num(row, "doubtful", 0);
	/* A visitor who was redirected to an error has not been served once and failed once. */
	const double in_vain = MIN(json_num(row, "redirects", 0), errors - doubtful);
	const struct visit_report report = { answers - in_vain,
					     errors,
					     doubtful,
					     json_num(row, "unanswered", 0),
					     json_num(row, "pages", 0),
					     json_num(row, "failedPages", 0) };
	if (should_serve(d, app))
		site_visits_note(&t->visits, report, t->heard_us);
	else
		t->visits = (struct site_visits){ 0 };
}

static void post_traffic(struct http_req *r)
{
	struct domains *d = r->arg;
	yyjson_val *rows, *row;
	struct err e;
	size_t i, n;
	if (json_parse_in(&r->arena, r->body, &rows, &e) != 0) {
		http_reply_err(r, &e);
		return;
	}
	domain_traffic_forget(d, loop_now_us(r->loop) - MINUTES * MINUTE);
	domain_failures_forget(d, loop_unix_us(r->loop) - HOUR);
	yyjson_arr_foreach(rows, i, n, row)
		if (json_at(row, "task"))
			mesos_task_busy(d->master->mesos, str_of(json_str(row, "task", "")),
					json_bool(row, "busy", false));
		else if (json_at(row, "failure"))
			domain_failures_add(d, row);
		else
			add_report(d, row);
	http_reply(r, 204, NULL, STR(""));
}

/* From the first minute with traffic to the current one. */
static void write_minutes(struct jw *w, const struct app_traffic *t, int64_t now)
{
	bool began = false;
	for (int64_t minute = MAX(now - MINUTES + 1, 0); minute <= now; minute++) {
		struct traffic_minute m = t->minutes[minute % MINUTES];
		if (m.minute != minute)
			m = (struct traffic_minute){ 0 };
		began |= m.answers > 0;
		if (!began)
			continue;
		jw_obj(w, NULL);
		jw_int(w, "time", minute * (MINUTE / SEC));
		jw_num(w, "requests", m.answers);
		jw_num(w, "errors", m.errors);
		jw_num(w, "meanMilliseconds", m.answers > 0 ? m.wait_us / m.answers / MSEC : 0);
		jw_end(w);
	}
}

void domain_traffic_get(struct http_req *r)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	const struct domains *d = r->arg;
	if (!at_leader(d->master, r, domain_traffic_get))
		return;
	const char *app = arena_printf(&r->arena, "/" STR_FMT, STR_ARG(r->params[0]));
	const struct app_traffic *t = map_find_c(&d->traffic, app);
	jw_arr(&w, NULL);
	if (t && marathon_shows(d->master->marathon, r, app))
		write_minutes(&w, t, loop_unix_us(r->loop) / MINUTE);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

const struct site_visits *domains_visits(const struct domains *d, const char *app)
{
	const struct app_traffic *t = map_find_c(&d->traffic, app);
	return t && should_serve(d, app) ? &t->visits : NULL;
}

/* clang-format off */
const struct route domains_node_routes[] = {
	/* method  path                handler       permission        body max  help */
	{ POST,    "/dcos/v1/traffic", post_traffic, "traffic:report", 2 * MIB,  "For nodes: what their edges have served" },
	ROUTE_END,
};
/* clang-format on */
