/* SPDX-License-Identifier: Apache-2.0 */
/* What follows from a merged project as a whole: implied values, profiles, and references. */
#pragma once

#include "roles/compose/compose.h"

/*
 * Moves the services that are not wanted to c->inactive, and checks the others. Wanted are those
 * without a profile, those with one of `profiles`, and those that are `named`. Both are lists.
 */
void compose_model_select(struct compose *c, const struct dom *profiles, const struct dom *named);
/* Adds to the list `names` the services that they depend on, directly or not. */
void compose_model_add_needed(const struct compose *c, struct dom *names);
/* A copy of the model to print: sorted, and with $$ for $, so that it can be read again. */
struct dom *compose_model_printable(const struct compose *c);
/* Reads a pull_policy of daily, weekly or every_DURATION. False: the service has another. */
bool compose_model_pull_period(const struct dom *service, int64_t *out_us);
