/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads a directory tree that a container may be changing. No symlink is followed, whatever is
 * renamed meanwhile. Entries come in the order of their names; sockets are left out.
 */
#pragma once

#include <sys/stat.h>

#include "net/protobuf/pb_util.h"
#include "proto/volume.pb.h"

struct walk_entry {
	volume_Record record;
	struct stat st;
	int fd; /* of a directory or regular file that is not known; else -1 */
};

typedef int walk_fn(void *arg, struct walk_entry *entry, struct err *e);
/* Returns true if a regular file need not be opened. Its record then lacks the attributes. */
typedef bool walk_known_fn(void *arg, const char *path, const struct stat *st);
/* The order in which paths are visited, like strcmp. */
int walk_order(const char *a, const char *b);
/* `known` may be NULL. */
int walk_tree(const char *root, walk_known_fn *known, walk_fn *fn, void *arg, struct err *e);
/*
 * The same for the file or directory `part`, which is "." or "./a/b", and becomes ".". With
 * `is_shallow`, only a directory's own entries follow. If there is no such part, nothing is visited.
 */
int walk_part(const char *root, const char *part, bool is_shallow, walk_fn *fn, void *arg,
	      struct err *e);
/* Sets out->attributes, without the SELinux label, which belongs to the machine. */
int walk_attributes(struct arena *a, int fd, volume_Record *out, struct err *e);
