/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the problems of the masters. */
#pragma once

#include "roles/master/master.h"
#include "roles/master/problems/problems.h"

void quorum_find_problems(struct master *m, struct problem_list *l);
