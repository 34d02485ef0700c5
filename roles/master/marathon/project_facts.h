/* SPDX-License-Identifier: Apache-2.0 */
/* Facts about a service's project, for Marathon, which cannot open the project's sealed record. */
#pragma once

#include "roles/master/marathon/model.h"

#define PROJECT_RECORD_KEYS "dcos/projects/records" /* and the group; each project has one */

/* Grows with each change of the project's record, as by a release. 0: the app is in no project. */
uint64_t project_revision_of(const struct app *app);
