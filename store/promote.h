/* SPDX-License-Identifier: Apache-2.0 */
/* Moves single votes when servers retire: learners are otherwise promoted in pairs. */
#pragma once

#include "store/state.h"

/* Makes a learner a voter. Leader only. E_INVALID: the learner is silent, or has not caught up. */
void store_member_promote(struct store *s, uint64_t id, int64_t timeout_us, struct propose *p,
			  void (*done)(struct propose *p, struct str reply, const struct err *e));
/* Makes another voter a learner. Leader only. */
void store_member_demote(struct store *s, uint64_t id, int64_t timeout_us, struct propose *p,
			 void (*done)(struct propose *p, struct str reply, const struct err *e));
