/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A restore point is a copy of each of some volumes in their nodes' trash, under one name. The
 * trash bounds its age. A copy is a snapshot of btrfs or a stored copy; the old files of an upgrade
 * and a replayed database stay trees. A dry run of a restore makes the files ready, so that the restore
 * itself only renames them.
 *
 * Each operation can be repeated, since a new leader plans a release again.
 */
#pragma once

#include "roles/master/storage/job/job.h"

job_fn point_save, point_restore, pg_upgrade_volume, pg_upgrade_check_image;
/* Like replace_run_all, but the new files join the operation's point, and nothing stops. */
int point_keep_all(struct volume_job *j, struct replacement *all, size_t count);
/* The copy of this volume in the operation's point, or NULL. */
const volume_Volume *point_find_copy(const struct volume_job *j, const char *name);
/* The named volume that `word` means, whose files must be readable. */
int point_find_volume(struct volume_job *j, const char *word, volume_Volume *out);
/* Adds the present size of the files to *bytes; a listed size may be minutes old. */
int point_measure(struct volume_job *j, const volume_Volume *v, int64_t *bytes);
int point_check_room(struct volume_job *j, struct job_node node, int64_t bytes);
