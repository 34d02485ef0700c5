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

/* A tar stream that takes the place of the contents of one directory. */
struct tar_graft {
	const char *path; /* of the directory: "." or "./a/b" */
	tar_read_fn *read;
	int (*end)(void *arg, struct err *e); /* says whether the stream is whole */
	void *arg;
	const char *edited; /* a small file in the stream, whose text passes through `edit` */
	void (*edit)(struct str text, struct buf *out);
};
/* The stream may come from anybody: its files get the directory's owner, and no privileges. */
int tar_pack_grafted(const char *root, const struct tar_graft *graft, tar_write_fn *fn, void *arg,
		     struct err *e);
/*
 * Also takes gzip and zstd. Unless the archive is `own`, devices are refused, and attributes that
 * only root can set are dropped.
 */
int tar_unpack(struct tree_writer *w, bool own, tar_read_fn *fn, void *arg, struct err *e);
