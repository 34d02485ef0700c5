/* SPDX-License-Identifier: Apache-2.0 */
/* The file whose first line encrypts the cluster's keys in its backups. Both functions block. */
#pragma once

#include "net/base/err.h"

/* In a master's state directory, for the backups that begin without a command. */
#define BACKUP_PASSPHRASE_FILE    "backup-passphrase"
/* After that name: an empty file, which says that `install` has given its user a copy. */
#define BACKUP_PASSPHRASE_TOLD    ".told"
#define BACKUP_PASSPHRASE_OF_ROOT "/root/dcos-passphrase" /* that copy */

/* Writes a random passphrase that only the file's owner can read. */
int backup_passphrase_make(const char *path, struct err *e);
/* Reads the passphrase, after making one if the file is missing. The caller frees *out. */
int backup_passphrase_open(const char *path, char **out, struct err *e);
