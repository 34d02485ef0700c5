/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When the cluster begins to seal the values of Compose services (secrets/definitions.h). 0.6.0 cannot
 * read them, so only a user's release of files begins that, and never a restart, update or copy.
 */
#pragma once

#include "roles/compose/release/plan.h"

struct master;

/* Adds a warning to a plan that ends the way back. */
void sealing_announce(struct master *m, struct release_plan *plan);
/* Call it before the plan's first step. */
void sealing_begin(struct master *m, const struct release_plan *plan);
