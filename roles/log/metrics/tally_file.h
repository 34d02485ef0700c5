/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Stores one service's tallies in a sparse file of at most 2 MB: its figures and its worst path by
 * the minute for two days, and with all paths by the hour for 31 days. As in series.h, a row's
 * offset follows from its time, so a crash needs no recovery.
 */
#pragma once

#include "roles/node/metrics/tally.h"

struct tally_window {
	int64_t from_sec, until_sec;
	int64_t step_sec; /* whole minutes; whole hours if the minutes do not reach back to from_sec */
	int64_t born_sec; /* a row with any earlier measurement is left out */
};

/* Cuts the times to what is kept, and chooses a step that gives about `points` at most. */
struct tally_window tally_file_window(int64_t from_sec, int64_t until_sec, int64_t points,
				      int64_t now_sec);
/* Merges t into the rows of t->first_sec, creating the file if needed. */
int tally_file_add(const char *path, const struct app_tally *t, struct err *e);
/*
 * Writes with tally_write each step that has figures, with its minutes' worst paths. Then one tally
 * without a time has the paths of all hours that the window touches. A missing file has nothing.
 */
void tally_file_read(const char *path, const char *app, const struct tally_window *win,
		     struct jw *w);
