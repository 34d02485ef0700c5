/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets another part of the leader judge the new instances of an update. Until an instance is
 * admitted, it does not count as visible, so its deployment waits. Meanwhile the instance gets
 * clients only if no other instance serves. Nothing of this is stored.
 */
#pragma once

#include "roles/master/marathon/model.h"

/* Whether the app is being updated, other than by an automatic rollback. */
bool admission_applies(const struct app *app);
void admission_require(struct app *app, bool is_required);
bool admission_is_due(const struct instance *i);
void admission_grant(struct instance *i);
/* Rolls the deployment back. Without upgradeStrategy.rollback, the app is stuck instead. */
void admission_refuse(struct instance *i, const char *why);
/* Keeps clients from the instances that wait, or lets them in. Call it when the app has changed. */
void admission_route(struct app *app);

/* A deployment that is held does all its work, but can still be rolled back. */
void admission_hold_deployment(struct marathon *ma, struct deployment *d, bool is_held);
/* Ask when its current step is done. */
bool admission_delays_end(struct marathon *ma, struct deployment *d);
/* Rolls it back, because it has broken another app. */
void admission_refuse_deployment(struct deployment *d, const struct app *broken, const char *why);
