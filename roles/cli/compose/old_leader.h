/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A leader of 0.5.0 has no verdicts, and relies on its clients to ask sites from inside their
 * containers. With such a leader, releases, trials and proofs are judged by that version's rules.
 */
#pragma once

#include "roles/cli/compose/trial.h"

/* ---- old_leader.c ---- */

bool old_leader_keeps(const struct project *p);
/*
 * Returns a map from each site that answers below 500 to that status; NULL with another leader.
 * A strict project's request gets them as its member `answering`, and the leader guards only those.
 */
const struct dom *old_leader_ask_sites(struct project *p, struct dom *order);
/* Adds warnings of those sites that now answer only with 5xx. */
void old_leader_compare_sites(struct project *p, const struct dom *before, yyjson_val *plan);

/* ---- old_leader_trial.c ---- */

/* The next check is for the sites of the update, which may have moved to another port or service. */
void old_leader_expect_update(struct project_trial *t, bool has_disk);
/* As trial_check_services. `apps` are the original's, which the first call asks too. */
bool old_leader_check_copy(struct project_trial *t, const struct dom *apps);
/* Asks no site. */
bool old_leader_check_running(struct project_trial *t);
