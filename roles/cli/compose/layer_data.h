/* SPDX-License-Identifier: Apache-2.0 */
/* SQLite databases in a container's own files, which end with that container. */
#pragma once

#include "roles/cli/compose/instances.h"

/* The path of one that the instance has written, or NULL. A timeout or a refusal sets `why`. */
const char *layer_data_find(struct project *p, const struct service_instance *one, struct err *why);
/*
 * Call before a release. For each such database that the release would delete, this fills a new
 * volume at that path; or refuses, in a strict project; or warns and puts the files in the trash.
 */
int layer_data_guard(struct project *p, const struct dom *order, struct err *e);
