/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Begins and ends a stored copy, on the node that keeps it.
 *
 *   begin                     block_save.h                 end
 *   PATH.partial/basis        + new-ID, index       -->    PATH/index, index.spare, pack-ID
 *                pack-ID
 *
 * The links come first, so the earlier copy may be deleted at any time. The rename comes last, after
 * everything is on the disk and was read back, so a copy is whole or absent.
 *
 * The basis is all that the saver needs to know of the earlier copy, also on another node:
 *
 *   the length of an index, u64 | that index, with only the shared packs | the table of each
 *
 * A pack is not shared if it is damaged or mostly unused. The saver then finds its blocks missing,
 * and takes them from the volume again. That is all of repair and of compaction.
 */
#pragma once

#include "roles/trees/block_index.h"

#define BLOCK_BASIS_FILE     "basis"
#define BLOCK_PARTIAL_ENDING ".partial"

/* What a new copy takes from an earlier one without reading it. */
struct block_trust {
	int64_t for_us;    /* after the last complete reading; then no file and no pack */
	bool checks_packs; /* no pack at any time */
};

/* Builds on the newest of the `earlier` copies that it can share with. Any of them may be missing. */
int block_dir_begin(const char *path, char *const *earlier, size_t count, int64_t unix_us,
		    struct block_trust trust, bool *out_found_damage, struct err *e);
/* Like block_dir_begin, but it shares every pack that is trusted, and reads none. */
int block_dir_continue(const char *path, char *earlier, int64_t unix_us, struct err *e);
/* Returns PATH.partial as an open directory, or -1. */
int block_dir_open_begun(const char *path, struct err *e);
/* Reads the index in a basis. *out_tables_at: where its tables begin. */
int block_dir_read_basis(int fd, struct block_index *out, int64_t *out_tables_at, struct err *e);
/* Stores one of the files that a saver on another node has written. Other names are refused. */
int block_dir_receive(int dir, const char *name, struct str bytes, struct err *e);

struct block_summary {
	uint8_t sum[32];   /* of the index */
	int64_t bytes;     /* of the files */
	int64_t new_bytes; /* the room that it does not share */
};

int block_dir_end(const char *path, struct block_summary *out, struct err *e);
