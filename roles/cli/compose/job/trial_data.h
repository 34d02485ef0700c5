/* SPDX-License-Identifier: Apache-2.0 */
/* The steps of a trial or proof that look at the data. They return as those of trial.h do. */
#pragma once

#include "roles/cli/compose/job/trial.h"
#include "roles/compose/release/data_list.h"

#define TRIAL_DATA_ADVICE                                                                          \
	"keep that data in a volume of the project, or list its path in the service's "            \
	"label " DATA_LIST_LABEL

/* All data of a project that has been surveyed. */
const struct data_entry *trial_data_list(struct project *p);
/*
 * Counts what the copy or the original holds. `out` maps each SERVICE/DATABASE, and each volume with
 * its SQLite databases, to {filled, rows, files, bytes}. `sqlite` in a volume has each file's figures. A
 * single database also has its `sample`. A volume or service that could not be counted has `unchecked`.
 * A volume has `damage` if a database is damaged, or if a database of `before` (may be NULL) has
 * become another kind of file.
 */
bool trial_data_count(struct project_trial *t, struct project *p, const struct dom *before,
		      struct dom *out);
bool trial_data_has_volume(const struct dom *counted, const char *name); /* in any group */
/*
 * Stops if a database without a count in `before` lacks most of the original's rows. A copy that
 * `is_old` may have any number of rows but none.
 */
bool trial_data_compare_with_original(struct project_trial *t, const struct dom *before,
				      const struct dom *now, bool is_old, const char *advice);
/* The end of a verdict, which names the parts that were not counted or not read; or "". */
const char *trial_data_unchecked(const struct dom *now);
/* Stops if a SQL database was found, but not counted. `instead` is the command that accepts that. */
bool trial_data_require_counts(struct project_trial *t, const struct dom *now, const char *instead);
/* Reports `now`, and fails on new damage, or if most rows or files of `before` have vanished. */
bool trial_data_compare(struct project_trial *t, const struct dom *before, const struct dom *now,
			const char *when, const char *advice);
