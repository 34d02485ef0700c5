/* SPDX-License-Identifier: Apache-2.0 */
/* What a project's current release was made from. */
#pragma once

#include "net/json.h"
#include "roles/master/projects/projects.h"

/* As in compose/load/source_inputs.h, in the arena. NULL if the release has no files, or many. */
yyjson_val *projects_inputs(struct projects *ps, const char *id, struct arena *a);
