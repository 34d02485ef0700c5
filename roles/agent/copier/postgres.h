/* SPDX-License-Identifier: Apache-2.0 */
/* A protected PostgreSQL, for files.c: its programs (postgres.c) and its log (postgres_log.c). */
#pragma once

#include "roles/agent/copier/inside.h"

/* Starts the image's psql as the superuser of the server that runs on the data directory `dir`. */
int postgres_console_start(struct inside_program *psql, const volume_Ask *work, int dir,
			   struct err *e);
/* Appends what a script prints. Any error in it ends psql. */
int postgres_console_query(struct inside_program *psql, struct str script, struct buf *out,
			   struct err *e);

/* Reads the end of the log from the files. E_CORRUPT. */
int postgres_log_end(int dir, protect_Position *out, struct err *e);
/*
 * Prepares a base backup with its later log, which should reach `ask->head`, for a recovery that
 * ends at ask->until_us: removes the log after that time. *out_commit_us: of the last commit before.
 */
int postgres_log_cut(int dir, const volume_Ask *ask, int64_t *out_commit_us, struct err *e);
