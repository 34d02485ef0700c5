/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes and prunes the files of series.h and tally_file.h on a worker, one batch at a time, so
 * that a slow disk does not stall the loop. A tally that cannot be written waits in memory for the
 * next batch: the history must also tell of the time in which the disk was full.
 */
#pragma once

#include "net/loop/loop.h"
#include "roles/log/metrics/series.h"
#include "roles/node/metrics/tally.h"

struct recorder_trouble {
	struct err err; /* of the last write that failed */
	size_t lost;    /* samples and tallies that were given up */
};

struct recorder *recorder_new(struct loop *l);
void recorder_free(struct recorder *r); /* NULL ok. Drops what has not been written */

/* These functions copy their arguments. Missing directories are created. */
void recorder_add_sample(struct recorder *r, const char *path, const struct series_head *head,
			 const struct series_sample *s);
void recorder_add_tally(struct recorder *r, const char *path, const struct app_tally *t);
void recorder_prune(struct recorder *r, const char *dir, int64_t max_bytes);

/* Returns what has gone wrong since the last call. */
struct recorder_trouble recorder_take_trouble(struct recorder *r);
