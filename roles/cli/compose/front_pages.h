/* SPDX-License-Identifier: Apache-2.0 */
/* Compares what a site without a health check answers to GET / before and after a release. */
#pragma once

#include "roles/cli/compose/project_int.h"

/*
 * Returns a map from each site that answers below 500 to that status; or NULL. A strict project's
 * request gets them as its member `answering` (release/site_check.h).
 */
const struct dom *front_pages_before(struct project *p, struct dom *order);
/* Warns of those sites that now answer only with 5xx. The cause may be a service behind them. */
void front_pages_after(struct project *p, const struct dom *before, yyjson_val *plan);
