/* SPDX-License-Identifier: Apache-2.0 */
/* See postgres.c. */
#pragma once

#include "roles/compose/release/plan.h"

/* Where the official image with the app's tag keeps its data without PGDATA. */
const char *postgres_usual_directory(const struct dom *app);
/* Adds a step for each PostgreSQL with a new image, which compares that image with the files. */
void postgres_add_checks(struct release_plan *p);
