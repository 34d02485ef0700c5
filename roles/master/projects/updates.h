/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The leader's work between releases: automatic updates (update_rules.h), checks of images, the
 * reports of trials, the schemas after a cancelled release, and the removal of a copy that a trial
 * or proof has left. That removal needs no login that has outlasted the trial, unless the copy is in
 * an unusual place. For such a copy, the record keeps its maker's login as `trialToken`.
 */
#pragma once

#include "roles/compose/release/record.h"
#include "roles/master/master.h"
#include "roles/master/problems/problems.h"
#include "roles/master/projects/project_ops.h"

struct project_slot;
struct project_updates;

struct project_updates *updates_new(struct projects *ps);
void updates_free(struct project_updates *u); /* after updates_stop */
void updates_load(struct project_updates *u); /* on the leader; may be repeated */
void updates_stop(struct project_updates *u);
/* The project's record has been stored, or with NULL removed. */
void updates_note(struct project_updates *u, const char *id, const struct project_record *record);
void updates_find_problems(struct master *m, struct problem_list *l);
void updates_find_news(struct master *m, struct problem_list *l); /* problems/news.h */

/* These answer r, whose user may update the project. `record` may be NULL. */
void updates_reply(struct project_updates *u, struct http_req *r,
		   const struct project_record *record);
void updates_change(struct project_slot *s, struct http_req *r, yyjson_val *body);

/* Starts a person's trial, whose report the project's record then keeps. Saves the slot. */
int updates_try(struct project_slot *s, struct project_op_order order, struct project_op **out,
		struct err *e);
