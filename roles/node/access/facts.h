/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A sorted set of small keys and values, of which the access policy consists. Changes are staged,
 * and readers see none of them before facts_commit. Equal sets have equal sums, by which a copy
 * knows that it is complete. Pure.
 */
#pragma once

#include "net/base/buf.h"
#include "net/base/map.h"

#define FACT_KEY_BYTES 511               /* facts become rows of the view */

struct fact_row {
	struct str key, value;       /* NUL-terminated, in `bytes`; value.p NULL: a staged removal */
	uint64_t hash;               /* 0 for a removal */
	char bytes[];
};

/* All zero: empty. */
struct fact_set {
	struct fact_row **rows;          /* sorted by key */
	size_t count;
	struct map staged;           /* key -> struct fact_row; only what differs from `rows` */
	uint64_t sum;                /* of the hashes, as they will be after the commit */
};

void facts_fini(struct fact_set *f);
/* The index of the first fact whose key is not below `key`. */
size_t facts_seek(const struct fact_set *f, struct str key);
/* The fact at this index if there is one and its key starts with `prefix`, else NULL. */
const struct fact_row *facts_at(const struct fact_set *f, size_t index, struct str prefix);
const struct fact_row *facts_find(const struct fact_set *f, struct str key);

void facts_stage(struct fact_set *f, struct str key, struct str value);     /* value.p NULL: remove */
/* Stage the removal of everything, including what is staged. */
void facts_stage_clear(struct fact_set *f);
/* Stage in the empty set `to` what `from` will hold after its commit. */
void facts_stage_copy(struct fact_set *to, const struct fact_set *from);
void facts_commit(struct fact_set *f);

/* A list of facts in a buffer. */
void facts_list_add(struct buf *list, struct str key, struct str value);
/* Stage the step from one list to the next. That is cheap if they differ in one place. */
void facts_stage_lists(struct fact_set *f, struct str before, struct str after);
