/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A file in the state directory by which `dns` tells the other roles why outside names fail.
 * It is empty while they resolve, and missing on a node that never had an uplink.
 */
#pragma once

#include "net/base/file.h"
#include "roles/node/node.h"

#define OUTSIDE_NAMES_FILE "outside-names"

/* Returns the file's text, which the caller frees, or NULL. */
static inline char *outside_names_trouble(const struct node *n)
{
	AUTO_FREE char *path = node_path(n, OUTSIDE_NAMES_FILE);
	char *text = NULL;
	return file_read(path, &text, NULL) == 0 ? text : NULL;
}
