/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the periods of a project's history in which a service was slow or failing. Pure. */
#pragma once

#include "net/json.h"

enum period_trouble {
	PERIOD_FAILING = 1,
	PERIOD_SLOW = 2,
	PERIOD_OOM = 4,
	PERIOD_DOWN = 8,
	PERIOD_SERVER_OFF = 16
};

struct period {
	const char *app; /* borrowed from the history */
	int64_t from_sec, until_sec;
	unsigned troubles;
	double usual_ms; /* the median of the service's 95th percentiles */
	double harm;     /* its failed and slow requests, roughly */
};

struct periods {
	struct period *rows; /* oldest first */
	size_t count, cap;
};

/* `history` is the answer of /dcos/v1/compose/history/ID. */
struct periods periods_find(struct arena *a, yyjson_val *history);
/* Keeps the `most` periods that did the most harm. */
void periods_keep_worst(struct periods *all, size_t most);
