/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sends one file or directory of a project's data to the client, from a backup or a restore point.
 * It takes no lock and no claim, and writes nothing. The user names the path in one of two ways:
 *
 *   SERVICE:/path   as that service sees it today
 *   VOLUME/path     by the volume's name, with or without the project's group, or by a server's path
 */
#pragma once

#include "roles/master/storage/job/job.h"

job_fn browse_send;

struct browse_place {
	const volume_Volume *volume; /* NULL: none of the volumes has the path */
	char *path;                  /* in that volume: "." or "./a/b" */
};

struct browse_mounts {
	const volume_Mount *rows;
	size_t count;
};

/* Where the user's `word` lies among a project's saved volumes. Pure. */
struct browse_place browse_find(struct arena *a, const char *project, struct browse_mounts mounts,
				const struct volume_list *saved, const char *word);
