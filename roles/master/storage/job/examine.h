/* SPDX-License-Identifier: Apache-2.0 */
/* Has an agent look for the databases in a volume's files, and check them. */
#pragma once

#include "roles/master/storage/job/job.h"

job_fn examine_volume;
/* Says what was checked in a staged backup. Fails only if its PostgreSQL does not recover. */
int examine_stage(struct volume_job *j, const volume_Volume *saved, struct job_node node,
		  char *stage);
