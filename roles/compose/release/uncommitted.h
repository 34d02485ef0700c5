/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Changes that `up` has deployed although no commit has them. The rows of their services have
 * `uncommitted`. The release's variables have `uncommitted: {by, files: {path: SHA-256}}`, because
 * readers see a row, and could guess a password from a file's sum. No files: all were outside of git.
 */
#pragma once

#include "roles/compose/release/plan.h"

#define UNCOMMITTED_FILES_MAX ((size_t)100) /* these stand for the rest */

/* For a release with new files: warns of the changes that it replaces, and notes its own. */
void uncommitted_check(struct release_plan *p);
/* For a release that builds on the stored files. */
void uncommitted_keep(struct release_plan *p);
