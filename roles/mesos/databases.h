/* SPDX-License-Identifier: Apache-2.0 */
/* The kinds of database that the cluster recognises: by their files and processes, never by an image's name. */
#pragma once

#include "net/base/str.h"

#define DATABASE_ROWS_COUNTED                                                                      \
	"1000" /* of each table, so that one large log does not outweigh the others */
#define SQLITE_MAGIC "SQLite format 3"

enum engine_id { ENGINE_POSTGRES, ENGINE_MYSQL, ENGINE_SQLITE, ENGINE_REDIS, ENGINE_COUNT };

struct database_engine {
	const char *name;
	const char *marker; /* the end of the path of a file that each such database has; or NULL */
	const char *servers[2];
	/* Shell scripts for the server's container, or NULL: */
	const char *flush; /* saves what is only in memory; gets the service's arguments */
	const char *count; /* prints "TABLES-WITH-ROWS ROWS NAME" for each database */
};

extern const struct database_engine database_engines[ENGINE_COUNT];

/* Both return NULL if there is no such kind. */
const struct database_engine *databases_by_file(const char *path);
const struct database_engine *databases_by_command(struct str command);

struct database_size {
	int64_t filled, rows; /* filled: the tables with rows */
};

/* A migration may merge tables or clear a few, so only the loss of most data counts. */
bool databases_have_vanished(struct database_size before, struct database_size now);
