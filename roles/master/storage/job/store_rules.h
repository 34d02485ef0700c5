/* SPDX-License-Identifier: Apache-2.0 */
/* How backups are named, and which copies give way when room is short. Pure. */
#pragma once

#include "net/base/arena.h"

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
