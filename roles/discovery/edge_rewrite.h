/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Redirects and rewrites by regular expressions (net/pattern.h), as Traefik's redirectregex and
 * replacepathregex. Pure. A rule is one line:
 *
 *   REDIRECT_REGEX   REGEX REPLACEMENT [permanent]   for the URL; the first that changes it wins
 *   REWRITE_PATH     REGEX REPLACEMENT               for the path as written, without the query
 */
#pragma once

#include "net/base/buf.h"
#include "net/base/err.h"

/* Check a label's value. E_INVALID, E_TOOBIG. */
int edge_redirects_check(struct str rules, struct err *e);
int edge_rewrite_check(struct str rule, struct err *e);

enum edge_change { EDGE_UNCHANGED, EDGE_CHANGED, EDGE_CHANGED_FOR_GOOD, EDGE_TOO_LONG };

/* Write where `url` redirects to. The rules have been checked. */
enum edge_change edge_redirects_apply(const char *rules, struct str url, struct buf *out);
/* Write the new path. *out_fixed is the length of its start that does not depend on `path`. */
enum edge_change edge_rewrite_apply(const char *rule, struct str path, struct buf *out,
				    size_t *out_fixed);
