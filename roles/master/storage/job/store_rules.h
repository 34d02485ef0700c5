/* SPDX-License-Identifier: Apache-2.0 */
/* How backups are named, and which copies give way when room is short. Pure. */
#pragma once

#include "net/base/arena.h"
#include "roles/master/storage/job/select.h"

/*
 * The id of a backup that is made now. Ids alone order backups, so it follows `newest`, which may be
 * NULL, even if the clock has jumped.
 */
char *store_rules_next_id(struct arena *a, int64_t unix_us, const char *newest);
char *store_rules_id_at(struct arena *a, int64_t unix_us);

/* In the order in which they go. */
enum copy_worth {
	COPY_UNFINISHED, /* what a failed backup has left */
	COPY_OFF_SITE,   /* the repository has it too */
	COPY_NEWEST,     /* likewise, but a restore would begin with it */
	COPY_ONLY,
};

enum shortage {
	SHORTAGE_LITTLE, /* the disk is filling */
	SHORTAGE_DIRE,   /* the next backup does not fit */
};

struct stored_copy {
	const char *id;
	enum copy_worth worth;
	int64_t bytes;
};

/* Sorts the copies by worth, and then oldest first. Returns how many of them may go. */
size_t store_rules_give_way(struct stored_copy *copies, size_t count, enum shortage shortage);

/* ---- backups that are nowhere else ---- */

struct store_disk {
	int64_t free_bytes, total_bytes;
	int64_t coming_bytes; /* of the next backup */
	bool keep_is_asked;   /* so backups yield only to a disk that is filling */
	uint64_t device;
	bool spares; /* old copies may be needed now, so they yield only until the next one fits */
};

/* The free room that backups leave to production and builds. */
int64_t store_rules_floor(const struct store_disk *d);

/*
 * Backups share their blocks, so freed[i] is what deleting the oldest i + 1 would free. Returns how many
 * of the oldest go. None goes for nothing: not for a trifle, nor for a backup that still would not fit.
 */
size_t store_rules_count_going(const struct store_disk *d, const int64_t *freed, size_t count);

/* Whether backups[index], of all newest first, has the last base before one of the volume's points. */
bool store_rules_serves_point(const volume_Backup *backups, size_t index,
			      const volume_Volume *live);

/*
 * Whether backups[index] must stay, apart from proofs. The backups are finished and newest first.
 * That holds for the last whole backup, and for the last backup and the last base backup of each
 * volume that is in use or may have been removed within a week, and for the base of a restore point.
 */
bool store_rules_is_needed(const volume_Backup *backups, size_t index,
			   const struct volume_list *live, int64_t unix_us);
/* If `saved` is a path of a project that is down, returns the path's anchor; else NULL. */
const volume_Volume *store_rules_find_resting(const struct volume_list *live,
					      const volume_Volume *saved);
