/* SPDX-License-Identifier: Apache-2.0 */
/* What other verbs need of stored.c, the copier's side of the stored copies in roles/trees/block_index.h. */
#pragma once

#include "roles/agent/copier/copier.h"
#include "roles/trees/tar.h"

struct piped_archive {
	int fd;
	char *chunk; /* of LIMIT_VOLUME_PIECE_BYTES */
};
tar_read_fn stored_read_piped;
/* Reads to the end, since an archive may have padding after its last entry. */
int stored_drain(tar_read_fn *fn, void *arg, struct err *e);

bool stored_is_copy(const char *path); /* in a backup store, by its name */
/* Sends the copy as a tar archive of its files. */
int stored_send(struct copier_channel *c, const volume_Ask *work, const char *path, struct err *e);
/* Reads all of the copy work->path, also off site, and gives the checksum of its index. */
int stored_check(const volume_Ask *work, uint8_t out_sum[32], struct err *e);
/*
 * Writes what it can read of the newest stored copy among work->copies and the sources, or else of the
 * first source. Returns false if there is none.
 */
bool stored_restore_newest(const volume_Ask *work, struct tree_writer *w);
/* Fills the begun copy work->copies[0] from the tar archive that `produce` writes. */
typedef int stored_producer(void *arg, tar_write_fn *write, void *write_arg, struct err *e);
int stored_fill(const volume_Ask *work, stored_producer *produce, void *arg, struct err *e);
/* Likewise makes work->stage a tree of that archive's files, which takes about `bytes`. */
int stored_extract(const volume_Ask *work, int64_t bytes, stored_producer *produce, void *arg,
		   struct err *e);
/* Likewise serves PUT with those bytes, and answers with their number and checksum; in backups.c. */
int copier_put_produced(struct copier_channel *c, const volume_Ask *work, stored_producer *produce,
			void *arg, struct err *e);
