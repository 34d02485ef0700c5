/* SPDX-License-Identifier: Apache-2.0 */
/* The rules of a service's project, for Marathon, which cannot open the project's sealed record. */
#pragma once

#include "roles/compose/translate/rules.h"
#include "roles/master/marathon/model.h"

#define PROJECT_BEGAN_KEYS  "dcos/projects/began"   /* and the group; a version, as in rules.h */
#define PROJECT_RECORD_KEYS "dcos/projects/records" /* likewise; each project has one */

/* Every rule holds for an app outside a project. */
bool project_rule_holds(const struct app *app, enum compose_rule rule);
/* Grows with each change of the project's record, as by a release. 0: the app is in no project. */
uint64_t project_revision_of(const struct app *app);
