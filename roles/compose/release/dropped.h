/* SPDX-License-Identifier: Apache-2.0 */
/* What runs now and would be missing after a push: stored variables, sites, and its source. */
#pragma once

#include "roles/compose/release/plan.h"

/* Compares the plan's apps with those that run, and adds to its losses. */
void dropped_check(struct release_plan *p);
