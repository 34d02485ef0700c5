/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The recovery file: all that a bare server needs to find and open the backups off site. It has
 * lines NAME='VALUE', so a shell can read it for restic too. A later line replaces an earlier one.
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/buf.h"
#include "net/base/err.h"

#define RECOVERY_PATH          "/dcos/v1/backups/recovery"
#define RECOVERY_FILE_PATH     RECOVERY_PATH "-file"
#define RECOVERY_FILE_COMMAND  "dcos backup recovery-file"
/* The time of the last restore, once an administrator has said that the old servers are gone. */
#define RECOVERY_KEY_CONFIRMED "dcos/proofs/old-servers-gone"
/* Of `dcos-node restore` and `dcos backup recover`: the cluster is back, but not all of it. */
#define RECOVERY_EXIT_PARTIAL  3

struct recovery_file {
	char *cluster_id, *passphrase;
	char **env; /* restic's variables as NAME=VALUE, with the repository and its password */
	size_t env_count;
};

/* The address with *** for its password, as in "rest:https://me:***@host/". NULL stays NULL. */
char *recovery_file_masked(struct arena *a, const char *repository);
/* A schedule has the masked address in clear, and the whole one among its secrets. */
const char *recovery_file_repository(struct arena *a, const char *shown, const char *sealed);
/* `variables` are the user's, and may replace the repository or its password. */
struct recovery_file recovery_file_make(struct arena *a, const char *repository,
					const char *passphrase, char *const *variables,
					size_t count);
const char *recovery_file_value(const struct recovery_file *f, const char *name); /* or NULL */
/* A sentence about what a bare server needs besides the file, or NULL. */
const char *recovery_file_lacks(struct arena *a, const struct recovery_file *f);
void recovery_file_write(const struct recovery_file *f, struct buf *out);
/* E_INVALID names the line or the missing variable. */
int recovery_file_parse(struct arena *a, struct str text, struct recovery_file *out, struct err *e);
int recovery_file_read(struct arena *a, const char *path, struct recovery_file *out, struct err *e);
/* Whether `path` is meant as such a file, and not as a backup. It may still be invalid. */
bool recovery_file_is_at(const char *path);
