/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A pack: a file with the blocks that one copy has added.
 *
 *   its id, u64 | the blocks, without padding | a table with a struct block_row for each
 *
 * A later copy shares a pack without reading it only while the file has the time `made_s`. So any
 * write ends the sharing, and so does a reader that finds damage, for all copies at once.
 */
#pragma once

#include "net/base/buf.h"
#include "net/base/err.h"

#define BLOCK_BYTES           4096
#define BLOCK_PACK_BYTES_MAX  ((uint32_t)(8 * MIB)) /* of data */
#define BLOCK_PACK_ROWS_MAX   32768
#define BLOCK_PACK_DATA_AT    8
#define BLOCK_PACK_PREFIX     "pack-"
#define BLOCK_PACK_NEW_PREFIX "new-" /* until it is on the disk, and was read back */

/* What an index says about a pack. */
struct block_pack {
	uint64_t id; /* random */
	uint8_t table_sum[16];
	uint32_t data_bytes, row_count;
	int64_t made_s;
};

struct block_row {
	uint8_t hash[16]; /* the beginning of the block's SHA-256 */
	uint16_t bytes;
};

struct block_pack_name {
	char text[24];
};

static inline uint32_t block_pack_rows_for(uint32_t bytes)
{
	return bytes / BLOCK_BYTES + (bytes % BLOCK_BYTES != 0);
}

struct block_pack_name block_pack_name(const char *prefix, uint64_t id);
bool block_pack_parse_name(const char *prefix, const char *name, uint64_t *out_id);
bool block_pack_is_plausible(const struct block_pack *p);
int64_t block_pack_file_bytes(const struct block_pack *p);
struct block_row block_pack_row(struct str block);

/* Opens a regular file of a copy for reading. Returns -1 with errno set. */
int block_pack_open_file(int dir, const char *name);
/* Returns false unless all `len` bytes are there. */
bool block_pack_read_at(int fd, void *out, size_t len, int64_t at);
/* A bad sector costs only its own page, which becomes zeros. */
void block_pack_read_or_zero(int fd, uint8_t *out, size_t len, int64_t at);
/* Replaces `out` by the pack's table, and returns whether that is intact. */
bool block_pack_read_table(int fd, const struct block_pack *p, struct buf *out);
/* Replaces `out` by the whole file as the disk has it. What cannot be read becomes zeros. */
void block_pack_read(int fd, const struct block_pack *p, struct buf *out);
bool block_pack_has_table(const struct block_pack *p, struct str table);
bool block_pack_is_intact(const struct block_pack *p, struct str file);

bool block_pack_is_trusted(int fd, const struct block_pack *p);
void block_pack_trust(int fd, const struct block_pack *p);
void block_pack_distrust(int fd);
