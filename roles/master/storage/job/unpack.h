/* SPDX-License-Identifier: Apache-2.0 */
/* Brings the files of one saved volume into a stage, for restore.c. */
#pragma once

#include "roles/master/storage/job/shelf.h"

/* Stages `copy`, which `b` holds, for r->volumes.rows[index]. A backup without an id is a snapshot. */
int unpack_saved(struct volume_job *j, const struct shelf *shelf, const volume_Backup *b,
		 const volume_Volume *copy, const struct replacement *r, size_t index,
		 struct remote_copier *out_stage);
