/* SPDX-License-Identifier: Apache-2.0 */
/* What `down --purge` does beyond the project's own services and volumes. */
#pragma once

#include "roles/cli/compose/job/work.h"

/* Prints as much of that as the user may read. Call it while the services still exist. */
void leftovers_tell(struct project_work *w, struct project *p);
void leftovers_tell_tokens(struct project_work *w, struct project *p);
