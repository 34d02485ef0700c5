/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The copy off site of a database's log. restic reads all snapshots and indexes of a repository for
 * most commands, and an append-only repository forgets none. So the log leaves in rounds of a day:
 *
 *   the repository   one snapshot of the whole history, with the history's id as its tag
 *   its tail         a small repository inside it, with a snapshot of the newer files for each minute
 *
 * The whole snapshot has POSTGRES_TAIL_FILE, a line "NAME PASSWORD ROUND". So whoever can read the
 * repository can read the tail. The tail's snapshots have the tags ROUND and their number. The first is
 * made before the whole one, so a reader that finds none knows that something is missing.
 *
 * A new round empties the tail. If the repository refuses that, a later round begins another tail.
 * Where no tail can be made, and in 0.6.0, each snapshot is a whole one without that file.
 */
#pragma once

#include "roles/agent/copier/copier.h"
#include "roles/data/wal.h"

struct log_tail {
	char name[32]; /* "": there is none */
	char password[33], round[17];
};

/* What one upload leaves to the next. After all zeros, a round begins. */
struct log_round {
	char history[80];
	int64_t begun_us;
	uint32_t count;            /* of the tail's snapshots */
	char from[WAL_NAME_BYTES]; /* the first segment that the whole snapshot may lack parts of */
	struct log_tail tail;
	bool forgets; /* earlier whole snapshots have yet to be deleted */
};

/* ask->path: the history's directory in the store; ask->tag: its id. */
int restic_log_upload(const char *store, const volume_Ask *ask, struct log_round *r, struct err *e);
int restic_log_forget(const char *store, const volume_Ask *ask, struct err *e);
/* Into work->stage. If only the tail fails, its file stays there, and *out_lack says why. */
int restic_log_fetch(const volume_Ask *work, struct err *out_lack, struct err *e);
