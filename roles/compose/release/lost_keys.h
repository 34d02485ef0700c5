/* SPDX-License-Identifier: Apache-2.0 */
/* Losses that only the files of the standing release show: values that no user sees changing. */
#pragma once

#include "roles/compose/release/plan.h"

/* Loads those files with their variables. Files that do not load leave c->model NULL. */
void lost_keys_load_standing(const struct release_plan *p, struct compose *c,
			     struct compose_source *files);
/*
 * Reports the variables of a missing `env_file`, and a new password that its database may not have.
 * p->new_passwords maps SERVICE.VARIABLE to {service, user, new}. The driver may have those tried,
 * and plans again with the answers in the order's `databaseLogins`.
 */
void lost_keys_check(struct release_plan *p);
