/* SPDX-License-Identifier: Apache-2.0 */
/* Merges an image's layers into one writable tree: with overlayfs, or else by copying. */
#pragma once

#include "net/base/err.h"

struct tree {
	char *const *layers;     /* lowest first; borrowed */
	size_t count;            /* at least 1 */
	const char *dir;         /* changes go to dir/upper; created if missing */
	bool forgets;            /* changes are disposable: skip all syncs (overlayfs `volatile`) */
};

/*
 * Mounts the tree on dir/root and changes the working directory. E_TOOBIG (too many layers),
 * E_NOSPACE, E_IO.
 */
int tree_mount(const struct tree *t, struct err *e);
/*
 * Whether overlayfs below `dir` works on idmapped layers. Linux before 5.19 has idmapped mounts but
 * no overlayfs on them, so each container would copy its image. Probes in a child process with its
 * own mount namespace.
 */
bool tree_takes_users(const char *dir, int users_fd);
