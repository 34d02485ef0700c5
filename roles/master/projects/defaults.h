/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's part of a project's own defaults (roles/compose/release/kept_defaults.h). */
#pragma once

#include "roles/master/problems/problems.h"
#include "roles/master/projects/projects_int.h"

/* On the leader: whether the project with this id has the default `reach`. */
bool defaults_reach_all(const struct master *m, const char *id);
void defaults_find_problems(struct master *m, struct problem_list *l);
