/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/periods.h"

#include "net/base/array.h"

#define FAILING_SHARE  0.02
#define SLOW_FACTOR    3
#define NEVER_SLOW_MS  200
#define ALWAYS_SLOW_MS 1000
#define SLOW_SHARE     0.05 /* of the requests are beyond the 95th percentile */
#define KILL_HARM      100
#define PAUSE_STEPS    3 /* the same trouble goes on after so many good steps */

static int ascending(const void *a, const void *b)
{
	const double *x = a, *y = b;
	return (*x > *y) - (*x < *y);
}

static double usual_latency_ms(struct arena *a, yyjson_val *points)
{
	double *all = arena_array(a, double, yyjson_arr_size(points) + 1);
	yyjson_val *point;
	size_t i, n, count = 0;
	yyjson_arr_foreach(points, i, n, point)
		if (json_at(point, "p95"))
			all[count++] = json_num(point, "p95", 0);
	qsort(all, count, sizeof(*all), ascending);
	return count > 0 ? all[(count - 1) / 2] : 0;
}

static unsigned troubles_of(yyjson_val *point, double usual_ms)
{
	const double ms = json_num(point, "p95", 0);
	unsigned troubles = 0;
	if (json_num(point, "errors", 0) > FAILING_SHARE * json_num(point, "requests", 0))
		troubles |= PERIOD_FAILING;
	if (ms > ALWAYS_SLOW_MS || (ms > NEVER_SLOW_MS && ms > SLOW_FACTOR * usual_ms))
		troubles |= PERIOD_SLOW;
	if (json_num(point, "oomKills", 0) > 0)
		troubles |= PERIOD_OOM;
	if (json_num(point, "failingSeconds", 0) > 0)
		troubles |= PERIOD_DOWN;
	if (json_num(point, "serverOffSeconds", 0) > 0)
		troubles |= PERIOD_SERVER_OFF;
	return troubles;
}

static double harm_of(yyjson_val *point, unsigned troubles)
{
	const double slow = 1 + SLOW_SHARE * json_num(point, "requests", 0);
	const double down_sec =
		json_num(point, "failingSeconds", 0) + json_num(point, "serverOffSeconds", 0);
	return down_sec + json_num(point, "errors", 0) +
	       KILL_HARM * json_num(point, "oomKills", 0) + (troubles & PERIOD_SLOW ? slow : 0);
}

static void add_service(struct periods *all, struct arena *a, const char *app, yyjson_val *points,
			int64_t step_sec)
{
	const double usual_ms = usual_latency_ms(a, points);
	struct period *last = NULL;
	unsigned last_troubles = 0;
	yyjson_val *point;
	size_t i, n;
	yyjson_arr_foreach(points, i, n, point) {
		const unsigned troubles = troubles_of(point, usual_ms);
		const int64_t at_sec = json_int(point, "time", 0);
		if (troubles == 0)
			continue;
		const int64_t pause_sec =
			last && last_troubles == troubles ? PAUSE_STEPS * step_sec : 0;
		if (!last || at_sec > last->until_sec + pause_sec) {
			ARRAY_GROW_IN(a, all->rows, all->count, all->cap, 16);
			last = &all->rows[all->count++];
			*last = (struct period){ .app = app,
						 .from_sec = at_sec,
						 .usual_ms = usual_ms };
		}
		const int64_t off_sec = (int64_t)json_num(point, "serverOffSeconds", 0);
		last->until_sec = MAX(last->until_sec, at_sec + step_sec + off_sec);
		last->troubles |= troubles;
		last->harm += harm_of(point, troubles);
		last_troubles = troubles;
	}
}

static int oldest_first(const void *a, const void *b)
{
	const struct period *x = a, *y = b;
	return x->from_sec == y->from_sec  ? strcmp(x->app, y->app)
	       : x->from_sec < y->from_sec ? -1
					   : 1;
}

static int worst_first(const void *a, const void *b)
{
	const struct period *x = a, *y = b;
	const int order = ascending(&y->harm, &x->harm);
	return order != 0 ? order : -oldest_first(a, b);
}

void periods_keep_worst(struct periods *all, size_t most)
{
	if (all->count <= most)
		return;
	qsort(all->rows, all->count, sizeof(*all->rows), worst_first);
	all->count = most;
	qsort(all->rows, all->count, sizeof(*all->rows), oldest_first);
}

struct periods periods_find(struct arena *a, yyjson_val *history)
{
	struct periods all = { 0 };
	yyjson_val *app, *service;
	size_t i, n;
	yyjson_obj_foreach(json_at(history, "services"), i, n, app, service)
		add_service(&all, a, yyjson_get_str(app), json_at(service, "points"),
			    json_int(history, "step", 0));
	if (all.count > 0)
		qsort(all.rows, all.count, sizeof(*all.rows), oldest_first);
	return all;
}
