/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The index of a stored copy: one directory tree, as of one instant. Backups and restore points are
 * made of such copies. dist/docs/backups-format.md is the specification.
 *
 *   NAME.copy/index, index.spare   every entry of the tree, and where its blocks are
 *             pack-ID              blocks and their hashes; see block_pack.h
 *
 * A pack never changes. A copy shares the packs of an earlier one as hard links, so each directory is
 * whole by itself, and the file system frees a pack with the last copy that needs it.
 *
 * block_dir.h begins and ends a copy, block_save.h fills it, and block_read.h reads it. This file only
 * converts an index to bytes and back.
 */
#pragma once

#include "net/protobuf/pb_util.h"
#include "proto/volume.pb.h"
#include "roles/trees/block_pack.h"

#define BLOCK_INDEX_FILE "index"
#define BLOCK_SPARE_FILE "index.spare"

typedef int block_sink(void *arg, struct str bytes, struct err *e);

/* Blocks that follow each other in a file and in a pack. What no extent covers is a hole. */
struct block_extent {
	int64_t at; /* in the file */
	uint32_t bytes;
	uint32_t pack;   /* its number in the index */
	uint32_t offset; /* in that pack's data */
	uint32_t row;    /* of the first block, in that pack's table */
};

enum block_file_flag {
	BLOCK_FILE_SETTLED = 1, /* it cannot change without getting another inode or ctime */
	BLOCK_FILE_LACKING = 2, /* only in a basis: some of its extents were left out */
};

struct block_file_head {
	uint64_t inode;
	int64_t ctime_ns;
	uint64_t flags;
	uint32_t record_bytes, extent_count;
};

/* An entry of any type. Small, and in one allocation, because there may be millions. */
struct block_file {
	struct block_file_head head;
	int64_t size;
	bool has_data;                 /* a regular file, and not a further name of one */
	bool is_kept;                  /* for block_save.c */
	struct block_extent extents[]; /* in order; then the encoded record, and the path */
};

/* A zeroed index is empty. It owns its arrays and files. */
struct block_index {
	int64_t saved_us;
	int64_t read_us; /* when every file and pack was last read, and none taken on trust */
	struct block_pack *packs;
	size_t pack_count, pack_cap;
	struct block_file **files; /* a directory comes before its entries */
	size_t file_count, file_cap;
	uint8_t sum[32]; /* of the bytes that it was parsed from */
};

#define AUTO_BLOCK_INDEX __attribute__((cleanup(block_index_fini)))
void block_index_fini(struct block_index *x);

/* `head` gives the number of extents. NULL after an error. */
struct block_file *block_index_file_new(const volume_Record *r, struct block_file_head head,
					const struct block_extent *extents, struct err *e);
const char *block_index_path(const struct block_file *f);
int block_index_record(const struct block_file *f, struct arena *a, volume_Record *out,
		       struct err *e);
bool block_index_same_record(const struct block_file *a, const struct block_file *b);
void block_index_add(struct block_index *x, struct block_file *f); /* takes f */

/* Returns how many bytes of each pack the files use. The caller frees that array. */
int64_t *block_index_usage(const struct block_index *x);
int64_t block_index_bytes(const struct block_index *x); /* of all files, without their holes */
/* Drops the other packs and their extents. A file that loses one is then LACKING. */
void block_index_keep_packs(struct block_index *x, const bool *stays);

int block_index_write(const struct block_index *x, block_sink *sink, void *arg, struct err *e);
/* The bytes may come from anybody. E_CORRUPT, E_NEWER. After an error, *out is empty. */
int block_index_parse(struct str bytes, struct block_index *out, struct err *e);
/* The time of the copy `dir`, unchecked, and without reading all of its index; 0: unknown. */
int64_t block_index_peek_us(int dir);
/* Parses the file `name` in `dir`. */
int block_index_load(int dir, const char *name, struct block_index *out, struct err *e);
/* The index of the copy `dir`, or else its spare. */
int block_index_open(int dir, struct block_index *out, struct err *e);
