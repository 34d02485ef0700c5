/* SPDX-License-Identifier: Apache-2.0 */
/* The backups of a store, as saved.c reads them for itself and for restore.c. */
#pragma once

#include "roles/master/storage/job/recall.h"
#include "roles/master/storage/job/shelf.h"

struct saved_backups {
	struct shelf shelf;
	volume_Backup *rows; /* newest first */
	size_t count, damaged;
	struct volume_list *unreadable;    /* saved volumes that the others must not wait for */
	struct recalled_volume *snapshots; /* for a restore to a time */
};

/* Whether the operation is a step of `dcos backup recover`. */
static inline bool saved_is_recovery(const struct volume_job *j)
{
	return j->operation->abandon && j->recovered_us != 0;
}

/*
 * Reads the backup that the operation names, or all finished ones. Fails if there is none, or if the
 * newest is damaged; a recovery then goes on with the others.
 */
int saved_need(struct volume_job *j, struct saved_backups *out);
/* Those of the volumes that belong to the operation's project, as far as its user may read them. */
struct volume_list saved_of_project(struct volume_job *j, const struct volume_list *volumes);
/* What to do if the store lacks a backup: `usual`, unless the schedule has had another store. */
const char *saved_advise_store(const struct shelf *shelf, const char *usual);
/* Has the leader add a warning for each project whose code may not fit the volume as of that time. */
void saved_warn_of_code(struct volume_job *j, volume_Volume v, int64_t unix_us, bool has_writer);
/* The cluster makes a base backup by itself, also of a new, empty database. `base` is a row of `all`. */
void saved_warn_of_own_base(const struct saved_backups *all, const volume_Backup *base,
			    const volume_Volume *v);
