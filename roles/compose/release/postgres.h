/* SPDX-License-Identifier: Apache-2.0 */
/* See postgres.c. */
#pragma once

#include "roles/compose/release/plan.h"

/* Adds a step for each PostgreSQL with a new image, which compares that image with the files. */
void postgres_add_checks(struct release_plan *p);
