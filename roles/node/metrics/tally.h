/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a service has done in some time: requests, latency, resources, and its worst paths. A tally
 * has a fixed size, and tallies of several workers, nodes or minutes merge into one. Pure.
 *
 * Edges and agents post tallies to their node's log role, which adds its own samples and stores
 * them (roles/log/metrics/tally_file.h).
 */
#pragma once

#include "net/json.h"

#define TALLY_PATH          "/v0/history/tallies"
#define TALLY_PROJECTS_PATH "/v0/history/projects"

/* Files store these by position, so add new rows at the end. A MEAN is per sample. */
/* clang-format off */
#define TALLY_FIGURES(X) \
	X(REQUESTS,     "requests",    SUM) \
	X(ERRORS,       "errors",      SUM)  /* a status of 500 or more, or waited for in vain */ \
	X(SAMPLES,      "samples",     SUM)  /* one for each container, every 10 s */ \
	X(STARTS,       "starts",      SUM)  /* of containers */ \
	X(OOM_KILLS,    "oomKills",    SUM) \
	X(CPUS,         "cpus",        MEAN) \
	X(THROTTLED,    "throttled",   MEAN) /* share of the CPU limit's periods */ \
	X(MEMORY,       "memory",      MEAN) \
	X(MEMORY_PEAK,  "memoryPeak",  PEAK) \
	X(MEMORY_LIMIT, "memoryLimit", PEAK) \
	X(SERVER_CPU,   "serverCpu",   MEAN) /* busy share of the container's machine */ \
	X(SERVER_DISK,  "serverDisk",  PEAK) /* used share */ \
	X(VOLUME_BYTES, "volumeBytes", PEAK) /* in all volumes of one container */ \
	X(SERVER_MEMORY, "serverMemory", PEAK) /* used share */ \
	X(FAILING,      "failingSeconds", SUM) /* by the leader's verdict */ \
	X(SERVER_OFF,   "serverOffSeconds", SUM) /* from this time on, so they may outlast a step */
#define TALLY_ENUM(name, ...) FIGURE_##name,
enum tally_figure { TALLY_FIGURES(TALLY_ENUM) FIGURE_COUNT };
/* clang-format on */

#define TALLY_SLOTS   16
#define TALLY_BUCKETS 64 /* four for each doubling, from 1 ms to a minute */
#define TALLY_PATHS   10

struct tally_figures {
	float of[TALLY_SLOTS];
	float latency[TALLY_BUCKETS]; /* numbers of requests */
};

struct tally_path {
	char name[64]; /* "GET /orders/:id" */
	float requests, errors, wait_ms;
};

/* Starts as zeros. */
struct app_tally {
	uint32_t first_sec; /* of its earliest measurement, since 1970; 0: it is empty */
	struct tally_figures figures;
	/* A path that displaces another is counted from then on. */
	struct tally_path paths[TALLY_PATHS];
};

/* The path is kept without its query, and with ":id" for what looks like an id or a token. */
void tally_count_request(struct app_tally *t, struct str method, struct str target, bool failed,
			 int64_t wait_us);
void tally_merge(struct app_tally *into, const struct app_tally *t);
void tally_merge_figures(struct tally_figures *into, const struct tally_figures *f);
void tally_sort_paths(struct app_tally *t); /* the worst first */
/* The latency that this share of the requests stayed below, within 10 %. 0 without requests. */
double tally_percentile_ms(const struct tally_figures *f, double share);

/* Between roles: one object. tally_read returns the app, borrowed from `row`. */
void tally_write(struct jw *w, const char *app, const struct app_tally *t);
const char *tally_read(yyjson_val *row, struct app_tally *out);

/* For clients: members of the open object, with means and percentiles. Zeros are left out. */
void tally_show_figures(struct jw *w, const struct tally_figures *f);
void tally_show_paths(struct jw *w, const struct app_tally *t); /* the worst first */
