/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos compose up --try`: the trial of an update. `order` is the request for its release. */
#pragma once

#include "roles/cli/compose/job/trial.h"

bool try_update_is_wanted(const struct project *p, const struct dom *order);
/* Prints the report. Fails unless the update has passed; `order` then names the tried digests. */
int try_update(struct project *p, struct dom *order, struct err *e);

struct trial_outcome {
	enum trial_verdict verdict;
	const char *reason; /* unless it has passed */
};
/*
 * The same for a project of deployed_load_order. Only a trial that cannot begin is an error.
 * With `must_count`, a SQL database that cannot be counted ends the trial unjudged.
 */
int try_update_stored(struct project *p, struct dom *order, bool must_count,
		      struct trial_outcome *out, struct err *e);
