/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "roles/master/master.h"
#include "roles/master/problems/problems.h"

/*
 * Finds sites whose instances all run on one agent, although a rebalance would spread them. Only
 * three agents or more promise to survive the loss of any one, so smaller clusters have none,
 * unless they rebalance by themselves.
 */
void rebalance_find_problems(struct master *m, struct problem_list *l);

/* All zero is an empty one. */
struct rebalancer {
	struct map moves; /* app id -> the loop time of its last move, an owned int64_t */
};
/* Call every few seconds while this master leads: spreads those sites that are rebalanced (apart.h). */
void rebalancer_step(struct rebalancer *r, struct master *m, struct problem_list *l);
void rebalancer_fini(struct rebalancer *r);
