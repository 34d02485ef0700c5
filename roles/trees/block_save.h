/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Fills a begun copy, in passes. Each pass describes the whole tree. It compares every block with the
 * one at the same place of the same file in the pass before, or at first in the basis, and writes only
 * those that differ. The last pass becomes the index.
 *
 * A pass over a directory skips a file by the rules of roles/trees/scan.c.
 */
#pragma once

#include "roles/trees/block_dir.h"

struct block_save;

/* E_NOSPACE unless the disk of `dir` may take `bytes` more. */
typedef int block_room_fn(const void *arg, int dir, int64_t bytes, struct err *e);

/* `dir` has a basis, and stays the caller's. Returns NULL after an error. */
struct block_save *block_save_new(int dir, block_room_fn *room, const void *arg, struct err *e);
void block_save_free(struct block_save *s);
bool block_save_is_first(const struct block_save *s); /* it has no blocks to share yet */

struct block_pass {
	const char *root;
	int64_t as_of_us; /* of a snapshot: a time just before it was taken; 0: the tree is live */
	/*
	 * Tasks wait for this pass, so it waits for no disk. Where the file system can, it clones
	 * large files into this directory, and leaves reading them to block_save_end_pass.
	 */
	const char *clones;
	/* A known file that has just changed stays as it was, since the next pass must read it anyway. */
	bool skips_young;
};

/* A pass is one call of block_save_tree, or any number of records, and then its end. */
int block_save_tree(struct block_save *s, struct block_pass pass, struct err *e);
/*
 * Takes an ENTRY, or DATA in the order of their offsets. An entry with `patch` stands for the whole
 * file of that path in the basis.
 */
int block_save_record(void *save, const volume_Record *r, struct err *e);
bool block_save_has_whole(const struct block_save *s,
			  const char *path); /* so it can be a `patch` */
int block_save_end_pass(struct block_save *s, struct err *e);

/* Writes the last pack and the index, and removes the basis. Only block_save_free may follow. */
int block_save_finish(struct block_save *s, struct err *e);
