/* SPDX-License-Identifier: Apache-2.0 */
/* When the weekly proofs of backups are due, and what their verdicts mean for the cluster's problems. */
#pragma once

#include "roles/master/problems/problems.h"

struct master;
struct volume_list;

/* Whether the week's next batch may begin. begun_us: the loop time of the last one's start, or 0. */
bool proofs_are_due(struct master *m, int64_t begun_us);

/* Call regularly. While weekly proofs are on, each project with volumes has a PROOFS_KEY_SINCE. */
void proofs_follow_projects(struct master *m, const struct volume_list *volumes);
void proofs_find_problems(struct master *m, struct problem_list *l);
/* Adds the member `proofs`, from projects to their last verdicts, if there are any. */
void proofs_write(struct master *m, struct jw *w);
