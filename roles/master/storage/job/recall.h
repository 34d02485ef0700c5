/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the snapshots to which a restore returns protected volumes that have no saved log. */
#pragma once

#include "roles/master/storage/job/job.h"

struct recalled_volume {
	volume_Backup backup;         /* has no id, and only this volume */
	struct remote_copier archive; /* keeps the snapshot until it is read */
	struct recalled_volume *next;
};

/* Looks on every node for a snapshot of the operation's time, and adds the newest to *all. */
int recall_volume(struct volume_job *j, const volume_Volume *v, struct recalled_volume **all);
/* The snapshot of the one volume that `word` means, or NULL. */
struct recalled_volume *recall_find(struct volume_job *j, struct recalled_volume *all,
				    const char *word);
