/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A restore point is a copy of each of some volumes in their nodes' trash, under one name. The
 * trash bounds its age. A copy is a snapshot of btrfs or a stored copy; the old files of an upgrade
 * and a replayed database stay trees. A restore takes the first of these ways that is open, and a dry
 * run prepares it while the services still run:
 *
 *   a stored copy   the volume is changed in place, if that is quick or there is no room for all of it
 *   a snapshot      a writable snapshot of it takes the volumes' place
 *   any copy        the dry run restores all files, and the restore renames them
 *
 * Each operation can be repeated, since a new leader plans a release again.
 */
#pragma once

#include "roles/master/storage/job/shelf.h"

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
/* The ids in the schedule's store, for a copy to build on. NULL unless it is on that node and answers. */
char **point_list_backups_beside(struct volume_job *j, struct job_node node, struct shelf *out);
/*
 * Returns whether the agent changes `v` in place into the stored `copy`; see roles/agent/copier/patch.c.
 * A session with `prepares` comes first. The second belongs into r->patches, for point_finish.
 */
bool point_open_patch(struct volume_job *j, const struct replacement *r, const volume_Volume *v,
		      const volume_Volume *copy, bool prepares, struct remote_copier *out);
int point_finish(struct volume_job *j, struct replacement *r);
