/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/traffic.h"

#define MINUTE_SEC 60.0

static int fewest_first(const void *a, const void *b)
{
	const double *x = a, *y = b;
	return (*x > *y) - (*x < *y);
}

struct period_traffic traffic_compare(struct arena *a, yyjson_val *history,
				      const struct period *period)
{
	yyjson_val *service = yyjson_obj_get(json_at(history, "services"), period->app);
	yyjson_val *points = json_at(service, "points"), *point;
	const int64_t step_sec = json_int(history, "step", 1);
	const int64_t first_sec = json_int(history, "created", 0);
	const int64_t last_sec = json_int(history, "until", 0);
	double *others = arena_array(a, double, yyjson_arr_size(points) + 1), during = 0;
	size_t i, n, count = 0;
	yyjson_arr_foreach(points, i, n, point) {
		const int64_t at_sec = json_int(point, "time", 0);
		if (at_sec + step_sec > period->from_sec && at_sec < period->until_sec)
			during += json_num(point, "requests", 0);
		else if (at_sec >= first_sec && at_sec + step_sec <= last_sec)
			others[count++] = json_num(point, "requests", 0);
	}
	qsort(others, count, sizeof(*others), fewest_first);
	const int64_t seconds = MIN(period->until_sec, last_sec) - MAX(period->from_sec, first_sec);
	return (struct period_traffic){
		.during = during * MINUTE_SEC / (double)MAX(seconds, (int64_t)1),
		.usual = count > 0 ? others[count / 2] * MINUTE_SEC / (double)step_sec : -1,
	};
}
