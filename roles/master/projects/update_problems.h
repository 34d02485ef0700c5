/* SPDX-License-Identifier: Apache-2.0 */
/* The problems that a project's record shows: failed migrations, and automatic updates. Pure. */
#pragma once

#include "roles/compose/release/record.h"
#include "roles/master/problems/problems.h"

bool update_problems_exist(const struct project_record *record, int64_t now_s);
void update_problems_add(struct problem_list *l, const struct project_record *record);
void update_problems_add_left_copy(struct problem_list *l, const struct project_record *copy);
