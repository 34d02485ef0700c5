/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Snapshots without btrfs, of the volumes that follow a database. The standby's node takes them from
 * its mirror. Snapshots share their unchanged files as hard links, and are never written to.
 *
 *   volumes/earlier/ENTRY/backup-at-FROM-UNTIL/ENTRY   the files
 *                                             /about   their digest and size
 *
 * Whoever uses volumes/earlier/ENTRY locks it. Both functions block, but skip a locked directory.
 */
#pragma once

#include "net/base/err.h"

/*
 * `mirror` is a path that ends in ENTRY, and `digest` is that of its tree_scan. A snapshot from before
 * since_us is not prolonged, as the files may have changed and changed back while nobody looked.
 */
int tree_snapshots_take(const char *volumes, const char *mirror, const uint8_t digest[32],
			int64_t since_us, struct err *e);
/* Deletes those that are no longer due, and all on a filling disk. Returns whether it found any. */
bool tree_snapshots_thin(const char *volumes, int64_t unix_us, struct err *e);
