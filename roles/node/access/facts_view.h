/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Carries the facts of the access policy through the view: one row of VIEW_ACCESS for each, and a
 * row with their sum. Rows reach a node in pieces, so it commits them only when they add up.
 */
#pragma once

#include "roles/node/access/facts.h"
#include "store/view.h"

/* On the leader, before facts_commit: publish what is staged. */
void facts_publish_staged(const struct fact_set *f, struct view *v);
/* In a new term: publish all facts, and remove the table's other rows. Nothing may be staged. */
void facts_publish_all(const struct fact_set *f, struct view *v);
/*
 * Stage what changed in the view after *seen, and advance it. Returns whether the facts are now
 * as the leader had them at some moment.
 */
bool facts_follow(struct fact_set *f, struct view *v, struct view_version *seen);
/* Whether the view has a policy, and another one than these facts. */
bool facts_differ_from_view(const struct fact_set *f, struct view *v);
