/* SPDX-License-Identifier: Apache-2.0 */
/* The schedule of one project's backups; see ../project_backups.h. */
#pragma once

#include "roles/master/storage/job/select.h"

#define OWN_SCHEDULE_KEYS "dcos/volumes/project-schedules" /* and its id: a volume.ProjectBackups */

struct volume_job;

bool own_schedule_has_volumes(const struct volume_list *all, const char *project);
/* E_NOTFOUND unless the operation's project has a volume. */
int own_schedule_check_project(struct volume_job *j);
int own_schedule_set(struct volume_job *j); /* or pauses it */
/* Notes in `status` how the project's backup, which began at that time, has ended. */
void own_schedule_note(struct volume_job *j, int64_t unix_us, struct err *outcome,
		       volume_Status *status);
