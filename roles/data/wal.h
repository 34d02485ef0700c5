/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds one's way in PostgreSQL's write-ahead log (WAL), versions 13 to 18: the names of its files,
 * the history of timelines, and where its records end. It interprets no record but a commit's time.
 * Pure; all input may come from a tenant.
 *
 *   segment  a file of 16 MB by default, named by timeline and number, of pages of 8 KB
 *   page     magic:2 flags:2 timeline:4 address:8 rest:4 pad:4, and 16 more in a segment's first
 *   record   length:4 xid:4 previous:8 info:1 manager:1 pad:2 crc:4 data; aligned to 8; spans pages
 *
 * Specification: xlog_internal.h, xlogrecord.h and pg_control.h of PostgreSQL.
 */
#pragma once

#include "net/base/str.h"

#define WAL_PAGE_BYTES    8192
#define WAL_NAME_BYTES    32
#define WAL_CONTROL_BYTES 64 /* the part of global/pg_control that is read */

bool wal_is_segment_size(uint64_t bytes);
/* The name of the segment that holds the byte at `lsn`. */
void wal_segment_name(uint32_t timeline, uint64_t lsn, uint32_t segment_bytes,
		      char out[WAL_NAME_BYTES]);
/* Sets *out_lsn to the segment's first byte. False for any other name. */
bool wal_segment_parse(struct str name, uint32_t segment_bytes, uint32_t *out_timeline,
		       uint64_t *out_lsn);
void wal_history_name(uint32_t timeline, char out[WAL_NAME_BYTES]);
uint32_t wal_history_parse(struct str name); /* its timeline; 0 for any other name */

/* A timeline and its ancestors. `text` is its file NNNNNNNN.history; timeline 1 has none. */
struct wal_history {
	uint32_t timeline;
	struct str text;
};
/* The timeline that has written the byte at `lsn`. */
uint32_t wal_timeline_at(struct wal_history h, uint64_t lsn);
/* The timeline in the name of that byte's segment: the last one that has written to it. */
uint32_t wal_timeline_of_segment(struct wal_history h, uint64_t lsn, uint32_t segment_bytes);
/* Where an ancestor was left. False if it is none. */
bool wal_timeline_end(struct wal_history h, uint32_t ancestor, uint64_t *out_lsn);
/* Iterates over the ancestors, each with the text of its own file. Start with *offset 0. */
bool wal_history_next(struct wal_history h, size_t *offset, struct wal_history *out_ancestor);

struct wal_control {
	uint64_t system, checkpoint_lsn;
	int64_t written_unix_s;
	uint32_t timeline;
};
bool wal_control_parse(struct str file, struct wal_control *out);
/* The size of segments by the first page of any of them; 0 if that is no such page. */
uint32_t wal_segment_size(struct str page);

struct wal_reader {
	uint32_t segment_bytes;
	/* Reads the page at `lsn`, padded with zeros. False: there is none. */
	bool (*read)(void *arg, uint64_t lsn, uint8_t out[WAL_PAGE_BYTES]);
	void *arg;
	/* The scan stops before the first commit after this time that begins at or after this LSN. */
	int64_t until_unix_us;
	uint64_t until_from_lsn;
};
struct wal_end {
	uint64_t lsn;       /* after the last whole record */
	uint64_t wants_lsn; /* the missing page into which a further record continues; else `lsn` */
	int64_t commit_us;  /* the time of the last commit; 0: there was none */
	bool stopped;       /* by a later commit */
	/*
	 * After the last commit, or until_from_lsn. A return to a time must end here: DROP DATABASE
	 * logs the removal of its files before its commit.
	 */
	uint64_t settled_lsn;
};
/* Follows the records from the one at `lsn`, checking each one's CRC and link. */
struct wal_end wal_scan(const struct wal_reader *r, uint64_t lsn);
