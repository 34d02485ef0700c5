/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The web UI's files: a bundle made by dist/scripts/page-bundle and embedded in the executable. They are
 * stored and sent gzipped, and decompressed for clients that do not accept gzip.
 */
#pragma once

#include "net/http/http.h"

struct assets;
/* Content-Security-Policy hashes ("'sha256-…'") of index.html's inline script and style. */
struct assets_inline { struct str script, style; };
/* Borrows the bundle. A malformed bundle is a build error and fails an assertion. */
struct assets *assets_new(struct str bundle);
void assets_free(struct assets *as);             /* NULL ok */
const struct assets_inline *assets_inline(const struct assets *as);
/*
 * Replies with a file, 304 or 404. `version` comes from the URL. The file is marked immutable only
 * if the version is ours: during an upgrade, one master's page may request files from another.
 */
void assets_reply(const struct assets *as, struct http_req *r, struct str version, struct str name);
