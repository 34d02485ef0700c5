/* SPDX-License-Identifier: Apache-2.0 */
/* The steps of a trial or proof that look at the data. They return as those of trial.h do. */
#pragma once

#include "roles/cli/compose/trial.h"
#include "roles/compose/release/data_list.h"

#define TRIAL_DATA_ADVICE                                                                          \
	"keep that data in a volume of the project, or list its path in the service's "            \
	"label " DATA_LIST_LABEL

/* All data of a project that has been surveyed. */
const struct data_entry *trial_data_list(struct project *p);
/*
 * Counts what the copy holds. `out` maps each SERVICE/DATABASE, and each volume with its SQLite
 * databases, to {filled, rows, files}. A volume or service that could not be counted has `unchecked`,
 * and a volume with a damaged database has `damage`.
 */
bool trial_data_count(struct project_trial *t, struct dom *out);
/* Reports `now`, and fails on new damage, or if a database of `before` has mostly vanished. */
bool trial_data_compare(struct project_trial *t, const struct dom *before, const struct dom *now,
			const char *when, const char *advice);
