/* SPDX-License-Identifier: Apache-2.0 */
/* Loads and translates a project that has no directory, only the files that a client has sent. */
#pragma once

#include "net/json.h"

/*
 * in:  {files: {"compose.yaml": TEXT, ".env": TEXT}, name, group, domains, profiles}, and what the
 *      cluster's API lists as {apps, volumes, quotas}, and the number of `agents`. A file may also
 *      be {base64}, or null for a directory, which precedes its files; "." says
 *      that they come from a whole folder.
 * out: {notes, read, listed}, and without errors {group, managedBy, definition}. `read` and `listed`
 *      name the files and trees that it has looked for, so that the sender can add those.
 */
void compose_pasted(yyjson_val *in, struct buf *out);
