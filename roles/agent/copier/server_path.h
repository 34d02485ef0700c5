/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A named volume whose files lie at a path that an administrator has chosen. `home`, the work
 * directory's "volumes", has two symlinks for it:
 *
 *   paths/NAME   to that path
 *   tops/NAME    to the directory that has its stages and its trash. That link outlives the volume,
 *                so that the trash is still emptied
 *
 * A restore replaces the path by a rename. So the top is `home` if both are on one file system,
 * and otherwise SERVER_PATH_TOP at the root of the path's file system.
 *
 * Backups and restores also name paths that are no volumes (volume.ServerPath). Those get only a top.
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/err.h"

#define SERVER_PATH_TOP ".dcos-volumes"

struct server_path {
	char *path, *top; /* NULL for any other volume */
};

struct server_path server_path_find(struct arena *a, const char *home, const char *dir);
char *server_path_top(struct arena *a, const char *home, const char *dir); /* or NULL */
char **server_path_dirs(struct arena *a, const char *home);                /* and a final NULL */
char **server_path_tops(struct arena *a, const char *home, size_t *out_count);

struct server_path_wish {
	const char *home, *state_dir, *dir, *path;
	char *const *stores; /* of backups */
	size_t store_count;
};

int server_path_include(struct arena *a, const struct server_path_wish *wish, struct err *e);
/* Follows symlinks, and checks that the path is absent or a directory, with no files of the cluster. */
int server_path_resolve(struct arena *a, const struct server_path_wish *wish, char **out_path,
			struct err *e);
/* Creates the resolved path if need be, and gives it a top. */
int server_path_prepare(struct arena *a, const struct server_path_wish *wish, const char *path,
			struct err *e);
/* Whether a rename of the path would move its own files, and nothing else. */
int server_path_check(struct arena *a, const char *path, struct err *e);
/* Leaves the files alone. */
int server_path_forget(struct arena *a, const char *home, const char *dir, struct err *e);
