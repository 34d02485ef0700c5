/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "roles/master/master.h"
#include "roles/master/problems/problems.h"

/*
 * Finds sites whose instances all run on one agent, although a rebalance would spread them. Only
 * three agents or more promise to survive the loss of any one, so smaller clusters have none.
 */
void rebalance_find_problems(struct master *m, struct problem_list *l);
