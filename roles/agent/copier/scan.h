/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Describes a directory tree in passes. The first yields all of it, each further one what has
 * changed since. The result is exact if nothing writes during the last pass.
 */
#pragma once

#include "net/base/map.h"
#include "roles/agent/copier/walk.h"

#define SCAN_BLOCK_BYTES (128 * KIB)

typedef int record_fn(void *arg, const volume_Record *r, struct err *e);

struct tree_scan {
	const char *root; /* borrowed */
	record_fn *emit;  /* NULL: only compute the digest */
	void *arg;
	uint8_t digest[32]; /* of names, contents and metadata, as of the last pass */

	struct map files; /* path -> struct scanned_file, owned */
	unsigned pass;
};

int tree_scan_pass(struct tree_scan *s, bool last, struct err *e);
void tree_scan_fini(struct tree_scan *s);
