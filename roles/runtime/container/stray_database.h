/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the SQL databases that would end with a container. */
#pragma once

#include "net/base/buf.h"

/* Ends the path of a database that is a whole directory, such as PostgreSQL's. */
#define STRAY_DATABASE_DIRECTORY "/*"

/*
 * Appends a line with the path of each database that was written since then, outside of mounts and
 * caches; only the first few. `root` is the container's root directory, or its writable layer.
 * Follows no link.
 */
void stray_database_find(const char *root, int64_t since_unix_us, struct buf *out);
