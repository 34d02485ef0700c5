/* SPDX-License-Identifier: Apache-2.0 */
/* Health of instances, from their checks' results. */
#pragma once

#include "roles/master/marathon/model.h"

/* ---- health.c ---- */
enum health { HEALTH_UNKNOWN, HEALTH_BAD, HEALTH_GOOD };     /* unknown: no check, or none with a result */
enum health health_of(const struct instance *i);
/*
 * Whether the check's last result was a failure. For Marathon's own check types this includes the
 * grace period, because Marathon shows them from the first result on.
 */
bool health_check_failed(const struct instance *i, size_t check);
/* Whether a terminal update means that the executor killed the task for failed health checks. */
bool health_killed(const struct instance *i, const mesos_v1_TaskStatus *s);
bool health_ever_good(const struct instance *i);             /* each of its checks succeeded once */
struct causes;
/* Adds the first check that has not succeeded. */
void health_explain(struct causes *out, const struct instance *i);

/* ---- health_take.c ---- */
/*
 * Applies an update's check results and sends events. Returns true if the instance must be stored.
 */
/* m is NULL unless it is a pod */
bool health_take(struct instance *i, const struct member *m, const mesos_v1_TaskStatus *s);
