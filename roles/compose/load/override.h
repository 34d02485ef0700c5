/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Edits a Compose file as it is written, with its short forms and variables. `c` only takes notes
 * and lends its arena, in which all documents must be.
 */
#pragma once

#include "roles/compose/compose.h"

/* Afterwards `file` alone has the effect of both. `more` is used up. */
void override_merge(struct compose *c, struct dom *file, struct dom *more);
/* Writes a line of changes.h into the file. `is_whole`: no other file comes before it. */
void override_set(struct compose *c, struct dom *file, bool is_whole, const char *key,
		  const char *value);
/* What `a` has and `b` lacks or has otherwise; NULL if there is nothing. */
struct dom *override_difference(const struct dom *a, const struct dom *b);
/* Removes the keys and list items of `part`, and the maps and lists that become empty. */
void override_subtract(struct dom *file, const struct dom *part);
