/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a node keeps about the second copy of one group of volumes, in volumes/copies/ID. No task can
 * mount it. One copier at a time has it open.
 *
 *   on the copy's node     head             the newest whole protect.Instant, written after its files
 *                          holders/NAME     a link that holds a pool, or without btrfs a tree of entries
 *                          promoted/ENTRY   the volumes to be, during a takeover or beside a standby
 *   on the volumes' node   serial           of the last instant sent; it reveals a disk that went back
 *                          converted/ENTRY  the volumes to be, and after SWAP their old files
 */
#pragma once

#include "roles/agent/copier/pool.h"

#define COPY_DIRS      "copies"
#define COPY_HOLDERS   "holders"
#define COPY_PROMOTED  "promoted"
#define COPY_CONVERTED "converted"

struct copy_dir {
	struct arena *arena; /* for results */
	const char *path;
};

bool copy_dir_is_name(const char *name); /* of a copy, a snapshot or a holder */
struct copy_dir copy_dir_at(struct arena *a, const char *volumes, const char *id);
char *copy_dir_path(const struct copy_dir *d, const char *part,
		    const char *name); /* name may be NULL */
/* Creates the directory, and locks it until this process and its children have ended. */
int copy_dir_open(struct arena *a, const volume_Ask *work, struct copy_dir *out, struct err *e);

/* NULL if there is no whole copy. */
protect_Instant *copy_dir_head(const struct copy_dir *d);
protect_Instant *copy_dir_last_head(const struct copy_dir *d); /* even if its pool is not mounted */
int copy_dir_set_head(const struct copy_dir *d, const protect_Instant *head, struct err *e);
uint64_t copy_dir_serial(const struct copy_dir *d);
int copy_dir_set_serial(const struct copy_dir *d, uint64_t serial, struct err *e);
bool copy_dir_is_promoted(const struct copy_dir *d);
/* Each volume must be a directory: another node has sent it, and a symlink would be followed. */
int copy_dir_check_entries(struct arena *a, const char *tree, const protect_Instant *head,
			   struct err *e);

/* Empties a part, but for the entry `kept`, which may be NULL. */
int copy_dir_clear(const struct copy_dir *d, const char *part, const char *kept, struct err *e);
int copy_dir_reset(const struct copy_dir *d, struct err *e); /* leaves only the serial */
void copy_dir_unlink_pools(const struct copy_dir *d);        /* before the directory is deleted */
