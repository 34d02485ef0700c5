/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Rolls back failed deployments. Implemented in api/rollback.c, as it builds definitions the way
 * requests do.
 */
#pragma once

#include "roles/master/marathon/change.h"
#include "roles/master/marathon/model.h"
#include "roles/master/marathon/scheduler/decide.h"

/* Marks the deployment of the fault's app for a rollback, and words the reason. */
void rollback_blame(struct marathon *ma, const struct update_fault *fault);
/* The same for an instance that has ended. */
void rollback_fail(struct app *app, const char *task_id, const char *why);
void rollback_fail_deployment(struct marathon *ma, struct deployment *d, const struct deployment_cause *cause);
/* Starts the rollback of a blamed deployment. If that is impossible, the blame is dropped. */
void rollback_start(struct marathon *ma, struct deployment *d);
/* Adds to the change what restores the deployment's apps, except those changed since. */
int rollback_add(struct change *c, const struct deployment *d, struct err *e);
