/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides what to deploy or remove next. Pure. It works on a project's record:
 *
 *     id, secret     the project's group, and the secret of its webhooks
 *     settings       settings.h
 *     logins         follow, previews: deploy tokens
 *     wishes         times: production, previews, force (deploy again), apply (also while a commit waits),
 *                    domains, source (were set), remove.ID; onlyAccepts: `force` stands for --yes
 *     logs           the id of the project or a preview -> the end of its last output
 *     editors        the users who have changed the production file since an administrator saved it
 *     level          the feature level of the release that has made or converted the record
 *     forgotten      the record goes with its last preview
 *     state          written by the job that has the project's turn, and by git_agenda_follow:
 *       deployments    the id of the project or a preview -> its row in dist/docs/git-api.md
 *       passed         branch -> the commit that gets no preview
 *       hosts          a preview's name -> when that was first used, within the last week
 *       waiting        branch -> why it has no preview yet
 *       source         {whole, files, profiles}: what the last push to production has used
 *       advice         {commit, time, effects, command, settings}: the edits that its plan has tried
 *       force          {wish, commit}: that wish is for a commit that had to wait for its checks
 *       domains        the wish of that name that has been deployed
 *
 * A wish concerns the rows that began before it, so nobody has to take it back.
 */
#pragma once

#include "net/dom.h"

#define GIT_DEPLOYING "deploying"
#define GIT_SUCCEEDED "succeeded"
#define GIT_FAILED    "failed"
#define GIT_REMOVING  "removing"

#define GIT_PREVIEWS_SUFFIX "-previews" /* makes their group of the project's id */

/* What the followed repository has now. */
struct git_heads {
	const char *branch, *commit; /* of production; commit NULL: there is no such branch */
	struct dom *others; /* branch -> commit, of those that deserve a preview; NULL: unknown */
};

enum git_deed { GIT_REST, GIT_DEPLOY, GIT_REMOVE };

struct git_task {
	enum git_deed deed;
	const char *project, *branch, *commit;
	const char *host;     /* NULL: production */
	const char *lacks;    /* the running commit, if `commit` does not contain it; or NULL */
	bool forces, accepts; /* as --force and --yes of `up` */
	bool is_repeated;     /* by another login than the pusher's, to apply new settings */
};

/* Also brings `passed`, `hosts` and `waiting` up to date. */
struct git_task git_agenda_next(struct dom *record, const struct git_heads *heads, int64_t unix_us);
/* The task that deploys a preview, or removes it if commit is NULL. */
struct git_task git_agenda_preview(const struct dom *record, const char *branch,
				   const char *commit);
/* Why that preview cannot be deployed now, or NULL. */
const char *git_agenda_obstacle(struct dom *record, const struct git_task *t, int64_t unix_us);

struct dom *git_agenda_row(const struct dom *record, const char *project); /* or NULL */
size_t git_agenda_count_previews(const struct dom *record);
/* Notes that a task begins, and returns its row. */
struct dom *git_agenda_begin(struct dom *record, const struct git_task *t, int64_t unix_us);
/* failure NULL: the task has succeeded. */
void git_agenda_end(struct dom *record, const struct git_task *t, const char *failure);

struct project_record;
/* Whether the row's release has yet to end. It does so without a job. */
bool git_agenda_awaits_release(const struct dom *row);
/* Whether git_agenda_follow can no longer change the row. */
bool git_agenda_is_settled(const struct dom *row);
/*
 * Finds the release that the row's commit has become, and takes the row's state from that release.
 * The row keeps only a failure that came before any release. `project` may be NULL.
 */
void git_agenda_follow(struct dom *row, const struct project_record *project);

/* Whether a user has asked to apply the settings since production's last deployment began. */
bool git_agenda_must_apply(const struct dom *record);
/* The last wish to force is only for this commit, unless that wish has a commit already. */
void git_agenda_bind_force(struct dom *record, const char *commit);
void git_agenda_put_time(struct dom *parent, const char *key, int64_t unix_us);
