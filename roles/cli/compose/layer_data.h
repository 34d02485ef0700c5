/* SPDX-License-Identifier: Apache-2.0 */
/* SQL databases in a container's own files, which end with that container. */
#pragma once

#include "roles/cli/compose/instances.h"

/* Lists the paths of those that the instance has written. A search that fails sets `why`. */
struct dom *layer_data_find(struct project *p, const struct service_instance *one, struct err *why);
/* Whether a release of this order needs the guard. */
bool layer_data_may_be_lost(const struct project *p, const struct dom *order);
/*
 * Call before a release, with the plan of its dry run. For each such database that the release would
 * delete, this fills a new volume at that path; or refuses, in a strict project; or warns and puts
 * the files in the trash.
 */
int layer_data_guard(struct project *p, const struct dom *order, yyjson_val *plan, struct err *e);
