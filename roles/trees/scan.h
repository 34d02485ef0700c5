/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Describes a directory tree in passes. The first yields all of it, each further one what has
 * changed since. The result is exact if nothing writes during the last pass.
 */
#pragma once

#include "net/base/map.h"
#include "net/tls/aead.h"
#include "roles/trees/walk.h"

#define SCAN_BLOCK_BYTES (128 * KIB)

typedef int record_fn(void *arg, const volume_Record *r, struct err *e);

struct tree_scan {
	const char *root; /* borrowed */
	record_fn *emit;  /* NULL: only compute the digest */
	/* Optional: gives the entry just emitted all data of `fd`. The digest then means nothing. */
	bool (*share)(void *arg, int fd);
	void *arg;
	/* Optional, and faster: AEAD_KEY_BYTES of a secret. Only digests of one key compare. */
	const uint8_t *key;
	bool own;           /* the tree changes only by the records given to tree_scan_note */
	bool skips_young;   /* as in struct block_pass; never in the last pass */
	uint8_t digest[32]; /* of names, contents and metadata, as of the last pass */

	struct scanned_file *files; /* owned; a list in the order of the walk */
	struct map written;         /* since the last pass: paths, and "PATH/INDEX" for blocks */
};

int tree_scan_pass(struct tree_scan *s, bool last, struct err *e);
/* Makes the next pass of an `own` tree read back what `r` has written to `path`. */
void tree_scan_note(struct tree_scan *s, const char *path, const volume_Record *r);
/* Appends what the last pass has found. */
void tree_scan_export(const struct tree_scan *s, struct buf *out);
/* Before the first pass: makes that yield only what such a tree lacks. Both scans need the same key. */
int tree_scan_import(struct tree_scan *s, struct str exported, struct err *e);
void tree_scan_fini(struct tree_scan *s);

/* The conditions under which a file may be skipped later; see scan.c. Call the first before reading. */
bool scan_settle(const struct walk_entry *entry, int64_t unix_us);
bool scan_is_young(const struct stat *st, int64_t unix_us); /* so it cannot be settled now */
bool scan_is_old(const struct stat *st, int64_t unix_us);
bool scan_has_reliable_ctime(const char *path);
int64_t scan_ctime_ns(const struct stat *st);
