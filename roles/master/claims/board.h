/* SPDX-License-Identifier: Apache-2.0 */
/*
 * All claims of a leader. No I/O. Work asks until it holds its claim, and ends that claim when it
 * ends itself. A claim that waits holds nobody up. Times are of any steady clock.
 */
#pragma once

#include "net/base/arena.h"
#include "roles/master/claims/rules.h"

struct claim_board {
	struct list claims; /* owned, with their texts; oldest first */
};

/* The loop may end the current claim, but no other. */
#define claim_each(board, c)                                                                       \
	for (struct claim *c = board_next(board, NULL), *c##_next;                                 \
	     c && (c##_next = board_next(board, c), true); c = c##_next)

struct claim_board *board_new(void);
void board_free(struct claim_board *b); /* NULL ok */
struct claim *board_next(const struct claim_board *b, const struct claim *after);
struct claim *board_find(const struct claim_board *b, const char *project, const char *work);

/* The claim for which `wanted` has to wait, or NULL. Without a project, `wanted` meets all claims. */
const struct claim *board_obstacle(const struct claim_board *b, const struct claim *wanted,
				   int64_t now_us);
/* Enters or updates a copy of `wanted`. Returns its obstacle, or NULL once the claim is held. */
const struct claim *board_ask(struct claim_board *b, const struct claim *wanted, int64_t now_us);
/* The same without asking, for work that is in this state already. */
struct claim *board_put(struct claim_board *b, const struct claim *wanted, enum claim_state state,
			int64_t now_us);
void board_end(struct claim_board *b, struct claim *c); /* NULL ok */
/* A person has stopped `app`, or with NULL has closed sites. `title` says which. */
void board_halt(struct claim_board *b, const char *project, const char *title, const char *app);

/* "a backup of /shop by ann; `dcos …` cancels that" */
const char *board_describe(struct arena *a, const struct claim *c);
