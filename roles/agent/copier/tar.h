/* SPDX-License-Identifier: Apache-2.0 */
/* Converts directory trees to and from tar archives (pax), with attributes and holes. */
#pragma once

#include "roles/agent/copier/writer.h"

/*
 * In a packed archive, the data of a file of this size or more begins at a block of the disk. Two
 * archives can then share the blocks that the file has in both (same_file.h).
 */
#define TAR_ALIGNED_BYTES (64 * KIB)
#define TAR_BLOCK_BYTES   ((size_t)4096)

typedef int tar_write_fn(void *arg, struct str bytes, struct err *e);
/* *out is valid until the next call, and empty at the end. */
typedef int tar_read_fn(void *arg, struct str *out, struct err *e);

/* Nothing may change the tree meanwhile. */
int tar_pack(const char *root, tar_write_fn *fn, void *arg, struct err *e);
/*
 * Also takes gzip and zstd. Unless the archive is `own`, devices are refused, and attributes that
 * only root can set are dropped.
 */
int tar_unpack(struct tree_writer *w, bool own, tar_read_fn *fn, void *arg, struct err *e);
