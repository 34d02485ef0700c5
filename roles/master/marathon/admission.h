/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets another part of the leader judge the new instances of an update. Until an instance is
 * admitted, it does not count as visible, so its deployment waits. Meanwhile the instance gets
 * clients only if no other instance serves. Nothing of this is stored.
 */
#pragma once

#include "roles/master/marathon/model.h"

void admission_require(struct app *app, bool is_required);
bool admission_is_due(const struct instance *i);
void admission_grant(struct instance *i);
/* Rolls the deployment back. Without upgradeStrategy.rollback, the app is stuck instead. */
void admission_refuse(struct instance *i, const char *why);
/* Keeps clients from the instances that wait, or lets them in. Call it when the app has changed. */
void admission_route(struct app *app);
