/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tells receivers when problems begin and end. A message is recorded after the receiver has taken
 * it, so the death of a leader may repeat one, but loses none.
 */
#pragma once

#include "net/http/http.h"
#include "roles/master/master.h"
#include "roles/master/problems/problems.h"

struct alerts;
struct alerts *alerts_new(struct master *m);
/* For a master without a leader: keeps its ledgers in files, and sends no heartbeats. */
struct alerts *alerts_new_local(struct master *m);
void alerts_free(struct alerts *al);
/* Every few seconds: sends what is due. */
void alerts_step(struct alerts *al, const struct problem_list *problems);
/* Whether a receiver may have yet to hear that a problem has ended. */
bool alerts_are_open(const struct alerts *al);
/* This master no longer leads. */
void alerts_stop(struct alerts *al);
/* Counts the heartbeats, or else the receivers that hear of the whole cluster. */
struct alert_coverage {
	size_t count, working, calm;
};
struct alert_coverage alerts_coverage(struct alerts *al, bool of_heartbeats);
/* Adds the receivers that cannot be reached. */
void alerts_find_problems(const struct alerts *al, struct problem_list *l);

extern const struct route alert_routes[]; /* arg: struct alerts * */
