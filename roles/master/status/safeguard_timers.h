/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Begins the safeguards that work by a timer: at once in a new cluster, and in an upgraded one a day
 * after all its nodes run this release, so that the upgrade alone changes nothing and can be reverted.
 */
#pragma once

#include "roles/master/master.h"
#include "roles/master/problems/problems.h"

/* Zeroed when a master begins to lead. */
struct safeguard_timers {
	bool has_waited; /* so the projects have been noted without the timers */
	bool is_done;
};

/* Call on the leader every few seconds. */
void safeguard_timers_step(struct safeguard_timers *t, struct master *m);
/* Adds notices of what will begin, and of what a command has switched off. */
void safeguard_timers_find_problems(struct master *m, struct problem_list *l);
