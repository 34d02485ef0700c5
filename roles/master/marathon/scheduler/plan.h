/* SPDX-License-Identifier: Apache-2.0 */
/* The actions of a deployment and their order, like Marathon's DeploymentPlan. Pure. */
#pragma once

#include "net/json.h"
#include "roles/master/marathon/definition/spec.h"

enum action_kind { ACTION_STOP, ACTION_START, ACTION_SCALE, ACTION_RESTART };     /* stored: append only */

struct action {
	char *app;          /* owned by the array's owner */
	int kind;
	uint32_t step;      /* from 0 */
	bool pod;
};
const char *action_name(const struct action *a);      /* "ScaleApplication", "ScalePod" */

/* One app in a change. */
struct app_change {
	const char *id;
	const struct spec *before;      /* NULL: it did not exist */
	const struct spec *after;       /* NULL: it is removed; equal to `before`: unchanged */
	const char *const *group_dependencies;      /* of its enclosing groups, in addition to its own */
	size_t group_dependency_count;
};

/*
 * Plans the steps: removed apps, new apps, then changed apps by dependency depth. Writes at most
 * two actions per change to `out`, with strings borrowed from the changes. *out_step_count is 0 if
 * nothing changes.
 */
size_t plan_make(const struct app_change *changes, size_t count, struct action *out, uint32_t *out_step_count);
/* Returns the index of the first action in that step or a later one. Actions are sorted by step. */
size_t plan_step_start(const struct action *actions, size_t count, uint32_t step);
/*
 * Writes one step as {"actions":[{"action":…,"app":…}]} ("pod" for a pod), as member `key` or, if
 * that is NULL, as an array element.
 */
void plan_write_step(struct jw *w, const char *key, const struct action *actions, size_t count, uint32_t step);
/* Whether the dependencies have a cycle. Writes one to *out: "/api -> /db -> /api". */
bool plan_circle(const struct app_change *apps, size_t count, struct buf *out);
