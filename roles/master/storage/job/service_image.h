/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the image that can open the database in a backup's volume, in a sealed container. */
#pragma once

#include "roles/master/storage/job/job.h"

/*
 * Does as remote_open, with the image of each service that mounts the volume `saved`, until one
 * succeeds. E_UNSUPPORTED if none does; the job's error is then that of the likeliest service.
 */
int service_image_open(struct volume_job *j, const volume_Volume *saved, struct job_node node,
		       volume_Ask ask, struct remote_copier *out);
