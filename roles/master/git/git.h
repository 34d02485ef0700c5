/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Deployment from git: pushes, followed repositories and previews (dist/docs/git-api.md). The leader
 * keeps a record for each project and starts the jobs that do the work (job/job.h). Only records
 * are replicated; a new leader gets the commits from the next push, or from the forge.
 *
 * A commit is deployed by the same `dcos compose up` that a user would type, so git adds no second
 * way to deploy. Each look at a followed repository compares its branches with the record, and does
 * one task (model/agenda.h). So a lost webhook, a burst of commits and a change of leader need no
 * code of their own.
 *
 * Marathon's dry run checks the rights of the production file's editors beside those of the pusher.
 */
#pragma once

#include "net/http/http.h"
#include "roles/master/master.h"
#include "roles/master/problems/problems.h"

#define GIT_HOOKS_PATH "/dcos/v1/git/hooks"

struct git;

struct git *git_new(struct master *m);    /* after projects_new */
void git_free(struct git *g);             /* NULL ok */
void git_lead(struct git *g, bool leads); /* likewise */
void git_find_problems(struct master *m, struct problem_list *l);

extern const struct route git_routes[]; /* arg: struct git */
