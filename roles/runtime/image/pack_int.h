/* SPDX-License-Identifier: Apache-2.0 */
/* Shared by pack.c, which writes archives, and pack_walk.c, which walks a layer's files. */
#pragma once

#include <archive.h>

#include "net/tls/tls.h"
#include "roles/runtime/image/pack.h"

/* Copies `size` bytes from fd as the current entry's data. digest may be NULL. */
int pack_data(struct archive *a, int fd, const char *path, int64_t size, struct digest *digest, struct err *e);
/* Adds everything below t->dir to the archive, sorted by name. */
int pack_walk(const struct pack_tree *t, struct archive *to, struct err *e);
