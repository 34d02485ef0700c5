/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads a stored copy. Every block is compared with its hash. A damaged one becomes zeros, the rest of
 * the copy is read all the same, and the caller learns which files are affected. No later copy shares
 * a pack in which damage was found.
 */
#pragma once

#include "roles/trees/block_index.h"
#include "roles/trees/tar.h"

struct block_damage {
	struct buf paths; /* of the damaged files, each with its NUL; the caller frees it */
	size_t count;
};

/* E_CORRUPT with the first few paths, unless there is no damage. `name` is the copy's. */
int block_read_explain(const struct block_damage *d, const char *name, struct err *e);

/* File by file, from the directory `path`. The caller syncs the tree. */
int block_read_tree(const char *path, struct tree_writer *w, struct block_damage *d, struct err *e);
int block_read_tar(const char *path, tar_write_fn *fn, void *arg, struct block_damage *d,
		   struct err *e);

/* A copy that is in no directory. `fetch` opens one of its files. */
struct block_source {
	int (*fetch)(void *arg, const char *name, int *out_fd, struct err *e);
	void *arg;
};

/*
 * Emits the records of a part as part.h describes, and reads only its blocks. Damage ends it at once,
 * with E_CORRUPT. With `source` NULL, the copy is the directory `path`.
 */
int block_read_part(const char *path, const struct block_source *source, const volume_Part *part,
		    record_fn *emit, void *arg, struct err *e);

struct block_difference {
	int64_t written_bytes;
	int64_t busy_bytes; /* of the tree's files that differ, or that a further copy must read */
};

/*
 * Turns a tree into the copy `path`, and writes only what differs. `now` is the index of a copy of that
 * tree, which nothing has changed since. With w NULL, the difference is only measured.
 */
int block_read_difference(const char *path, const struct block_index *now, struct tree_writer *w,
			  struct block_difference *out, struct block_damage *d, struct err *e);

/*
 * Pack by pack, from a tar archive of that directory in the order of its names, as `restic dump`
 * writes it. That needs no room for the packs. With w NULL, the copy is only checked.
 */
int block_read_stream(tar_read_fn *fn, void *arg, struct tree_writer *w, struct block_damage *d,
		      uint8_t out_sum[32], struct err *e);
/* Checks the directory `path` as its disk has it. Damage to one of its two indexes is an error too. */
int block_read_check(const char *path, struct block_damage *d, uint8_t out_sum[32], struct err *e);
