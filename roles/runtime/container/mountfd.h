/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Detached mounts held by descriptor. A mount gets all its attributes first and is then attached to
 * a descriptor of the mount point, so no path is resolved between check and mount (CVE-2021-30465
 * and similar). Requires Linux 5.6; before 5.12, a clone's attributes are set after attaching it.
 */
#pragma once

#include "net/base/err.h"

enum {
	MOUNTFD_READ_ONLY = 1, MOUNTFD_NO_SUID = 2, MOUNTFD_NO_DEV = 4, MOUNTFD_NO_EXEC = 8,       /* the kernel's values */
	MOUNTFD_QUIET = MOUNTFD_NO_SUID | MOUNTFD_NO_DEV | MOUNTFD_NO_EXEC,
};

struct mountfd {
	int fd;                          /* owned; the mount's root, attached or not */
	unsigned late;                   /* attributes to set after attaching */
};
#define MOUNTFD_NONE { .fd = -1 }
#define AUTO_MOUNTFD __attribute__((cleanup(mountfd_close)))
void mountfd_close(struct mountfd *t);

/* Creates a new file system. options: "mode=755,size=64k", or NULL. */
int mountfd_new(const char *type, unsigned attributes, const char *options, struct mountfd *out, struct err *e);
/*
 * Clones a mount tree, like a recursive bind mount.
 * at, path   as for openat(2); an empty path means `at` itself
 * users_fd   user namespace for an idmapped mount; -1: no mapping
 */
int mountfd_copy(int at, const char *path, unsigned attributes, int users_fd, struct mountfd *out, struct err *e);
/* Whether the file system at `path` supports idmapped mounts, whatever is mounted below it. */
bool mountfd_takes_users(const char *path, int users_fd);
/* Attaches the mount at place_fd. what: names it in errors. */
int mountfd_put(struct mountfd *t, int place_fd, const char *what, struct err *e);
/* Sets the options of the file system at `path` ("nsdelegate,favordynmods"); clears the others. */
int mountfd_options(const char *path, const char *options, struct err *e);
/* Sets attributes of the mount at fd, not recursively. */
int mountfd_change(int fd, unsigned attributes, struct err *e);
