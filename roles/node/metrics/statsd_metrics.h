/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Parses and aggregates the statsd lines of one task. Pure.
 * https://github.com/statsd/statsd/blob/master/docs/metric_types.md
 */
#pragma once

#include "net/base/map.h"
#include "net/json.h"

struct statsd_line {
	struct str name;                 /* "requests" */
	struct str text;                 /* the value as sent */
	double value;                    /* … as a number; 0 for sets */
	bool relative;                   /* gauge delta: "+3", "-3" */
	char kind;                       /* c counter, g gauge, s set, m time in ms, h histogram */
	double rate;                     /* sample rate */
	struct str tags;                 /* "path:/,code:200", as in DogStatsD; may be empty */
};

/*
 * A metric counts toward the limits with its size as JSON, which is near its size in memory. The
 * node's limit spares the first LIMIT_STATSD_METRICS of a container, so no task starves another.
 */
#define STATSD_VALUE_BYTES 100           /* of each value, besides its name and tags */

struct statsd_metrics {
	struct map rows;                 /* "name|#tags" -> struct statsd_metric */
	size_t bytes;
	size_t *node_bytes;              /* borrowed: the sum for all containers; may be NULL */
	uint64_t refused;                /* lines that were malformed or over a limit */
	uint64_t dropped;                /* datagrams that found the socket's queue full */
};
void statsd_take(struct statsd_metrics *m, struct str datagram);
void statsd_fini(struct statsd_metrics *m);
/* Writes array elements: {"name", "value", "unit", "counts" (is monotonic), "tags": {…}}. */
void statsd_write(const struct statsd_metrics *m, struct jw *w);
