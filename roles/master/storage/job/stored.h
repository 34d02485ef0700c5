/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the stored copies of backups and restore points; see roles/agent/copier/stored.c. */
#pragma once

#include "roles/master/storage/job/job.h"

struct stored_target {
	struct remote_copier begun; /* has the copy's node, and its path in `first` */
	volume_Piece done;          /* once it is whole: its sha256, bytes and new_bytes */
};

bool stored_is_copy_file(const char *file); /* of a backup; else it is a tar archive */

/*
 * `ask` says where the copy goes and what it may build on; the restore points of `v`, which may be
 * NULL, are added. E_UNSUPPORTED: that node or a master runs the release before this one.
 */
int stored_begin(struct volume_job *j, struct job_node node, volume_Ask ask, const volume_Volume *v,
		 struct stored_target *out);
/* Fills and ends one target for each volume, as of one instant. The targets are on one node. */
int stored_save(struct volume_job *j, const struct volume_list *volumes,
		struct stored_target *targets, int64_t *out_frozen_us);
/* Fills and ends the target with the next tar archive of a session. */
int stored_take_archive(struct stored_target *t, struct remote_copier *archive);
/* The same, if that session writes into the target by itself. */
int stored_await(struct stored_target *t, struct remote_copier *writer);
/* Fills and ends a target, begun for RECORDS, with the registry's blobs. *out_lacking: as in blobs.h. */
int stored_save_images(struct volume_job *j, struct stored_target *t, struct err *out_lacking);
