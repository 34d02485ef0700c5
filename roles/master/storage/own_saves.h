/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the leader orders between two backups, if the schedule has a repository: a copy of the
 * cluster's state after a release, and room on a store whose disk is filling.
 */
#pragma once

#include "roles/master/problems/problems.h"

struct storage;

/* Times are of the loop. */
struct own_saves {
	char job[37];        /* the id of the operation that saves the releases; empty: none */
	uint64_t sum;        /* of the releases; see volume.SavedReleases */
	int64_t sum_unix_us; /* when that was first seen */
	int64_t changed_us;  /* since when releases are unsaved; 0: they are saved */
	int64_t after_us;
	uint32_t failures; /* in a row */
	struct err error;  /* of the last failure */
	int64_t good_us;   /* as in the status at that failure */
	int64_t room_after_us;
};

void own_saves_tick(struct storage *s);
void own_saves_find_problems(const struct own_saves *o, struct problem_list *l);
