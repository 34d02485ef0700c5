/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the problems of access control. */
#pragma once

#include "roles/master/master.h"
#include "roles/master/problems/problems.h"

void iam_find_problems(struct master *m, struct problem_list *l);
