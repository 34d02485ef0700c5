/* SPDX-License-Identifier: Apache-2.0 */
/* Translates an app's health, readiness and generic checks into TaskInfo. Pure. */
#pragma once

#include <yyjson.h>

#include "roles/master/marathon/scheduler/reconcile.h"

/* app: canonical definition of s; in: has its ports. Sets health_check, dcos_health_checks and check of `out`, in the arena. */
void task_checks(struct arena *a, const struct spec *s, yyjson_val *app, const struct instance *in, mesos_v1_TaskInfo *out);
