/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's part of `dcos backup prove`: it runs that command weekly, and shows the verdicts. */
#pragma once

#include "net/loop/loop.h"
#include "roles/master/problems/problems.h"

struct master;
struct volume_list;

/* Zeroed at first. */
struct weekly_proofs {
	struct child command;
	bool running;
	int64_t begun_us; /* the loop time of the last command's start; 0: none */
};

/* Call regularly, while backups are scheduled. */
void proofs_start_due(struct weekly_proofs *w, struct master *m);
/* Begins the proof of one project, whose verdict is stored like a weekly one. E_NOTFOUND, E_CONFLICT. */
int proofs_start_now(struct weekly_proofs *w, struct master *m, const char *project, struct err *e);
/* The command removes its copy and ends. The next leader repeats the batch. */
void proofs_stop(struct weekly_proofs *w);

/* Call regularly. While weekly proofs are on, each project with volumes has a PROOFS_KEY_SINCE. */
void proofs_follow_projects(struct master *m, const struct volume_list *volumes);
void proofs_find_problems(struct master *m, struct problem_list *l);
/* Adds the member `proofs`, from projects to their last verdicts, if there are any. */
void proofs_write(struct master *m, struct jw *w);
