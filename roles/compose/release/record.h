/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The record of a project, as the masters store it:
 *
 *     id, name, isNew
 *     clone       {of, domain, domains} if it is one (translate/clone.c)
 *     last        the number of its newest release
 *     releases    oldest first
 *     parts       id -> {sum, bytes}: larger documents, stored by themselves and shared by releases
 *     digests     image name -> the digest for which that name stands in this project
 *     pulled      image name -> NAME@DIGEST: found by `pull`, for the next `up`
 *     pulledAt    image name -> the time of its last `pull`, for `pull_policy: daily`
 *
 * A release has number, kind, via, state, created, ended, user, author, commit, message, restores,
 * changed, reason, failedTasks, services (plan.h), rollout (rollout.h), and the ids of its parts.
 * `replaced` lists the apps whose containers it replaces; `withdrawn` is when its rollback began.
 * A release that has a `result` has changed what runs; the newest such release is the standing one.
 */
#pragma once

#include "net/dom.h"
#include "net/json.h"

#define RELEASE_WAITING   "waiting" /* for its turn */
#define RELEASE_DEPLOYING "deploying"
#define RELEASE_CANCELLED "cancelled" /* the other outcomes are those of rollout.h */

struct dom *project_record_new(struct arena *a, const char *id, const char *name);
/* Adds a release with the next number. */
struct dom *project_record_add(struct dom *record, const char *kind, const char *state);
int64_t project_record_number(const struct dom *release); /* 0 for NULL */

/* These return NULL if there is no such release. */
struct dom *project_record_find(const struct dom *record, int64_t number);
struct dom *project_record_standing(const struct dom *record);
struct dom *project_record_standing_before(const struct dom *record, int64_t number);
struct dom *project_record_first_pending(const struct dom *record);
/* The release to which a rollback returns if the user names none. */
struct dom *project_record_previous(const struct dom *record);

bool project_record_is_pending(const struct dom *release);
size_t project_record_count_pending(const struct dom *record);
/* Whether the release has run services, whose definitions are stored. */
bool project_record_can_restore(const struct dom *release);
/* What a list of projects shows of it: {id, name, cloneOf, current, newest}. */
void project_record_write_brief(const struct dom *record, struct buf *out);
/* After a failure: describes the services that have gone back, or are gone, as they are in `result`. */
void project_record_correct(const struct dom *record, struct dom *release, yyjson_val *result);
/* Notes the digests of a release that has ended, and forgets the pulls that it has used. */
void project_record_settle_images(struct dom *record, const struct dom *release);
/*
 * Drops the oldest releases until at most `count` are left and their parts have at most `bytes`.
 * Pending releases, the standing one and the last good one always stay.
 * Returns the parts that nothing needs any more: a map like `parts`.
 */
struct dom *project_record_trim(struct dom *record, size_t count, int64_t bytes);
