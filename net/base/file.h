/* SPDX-License-Identifier: Apache-2.0 */
/* Small files that are read and written as a whole. */
#pragma once

#include "net/base/err.h"
#include "net/base/str.h"

#define FILE_READ_MAX (1 * MIB)

/*
 * Replace the file atomically and durably: readers see the old or the new contents, even after a
 * power failure.
 */
int file_write(const char *path, int mode, struct str text, struct err *e);
int file_write_text(const char *path, int mode, const char *text, struct err *e);
/*
 * Like file_write without fsync, for data that can be recreated. `next` is the temporary file's
 * name.
 */
int file_replace(const char *next, const char *path, int mode, struct str text, struct err *e);
/*
 * Write all of `bytes`, waiting for room if `fd` is non-blocking. Returns 0, or -1 with errno set:
 * unlike a short write, it tells why a disk took only a part.
 */
int file_write_all(int fd, struct str bytes);
/* Read a whole file as a NUL-terminated string that the caller frees. E_TOOBIG at FILE_READ_MAX. */
int file_read(const char *path, char **out, struct err *e);
/* Sync the directory that contains `path`, to make its entries durable. */
int file_sync_parent(const char *path);
/*
 * Remove a file or directory tree, tolerating a missing path and concurrent removals. E_BUSY:
 * something is mounted below it.
 */
int file_remove_tree(const char *path, struct err *e);
/* Search PATH for a program as a shell would. Returns a heap string, or NULL. */
char *file_program(const char *name);
/*
 * The user's home directory: $HOME or, if unset (containers, services), from /etc/passwd. Returns a
 * heap string, or NULL.
 */
char *file_home(void);
