/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The releases that have just ended, in the form of problems, so that a receiver's ledger tells each
 * one once. They are no problems: `status` does not list them, and they have no end. Pure.
 */
#pragma once

#include "roles/master/problems/problems.h"

#define NEWS_LAST_US (10 * MINUTE) /* long enough for an election */

struct project_record;

enum news_code { NEWS_RELEASE_FAILED, NEWS_RELEASE_DEPLOYED, NEWS_CODES };
extern const struct problem_rule news_rules[NEWS_CODES];

bool news_has_rule(const struct problem_rule *rule);
/* When the project's last release has ended, by the wall clock; 0: none has. */
int64_t news_last_us(const struct project_record *record);
/* Whether receivers hear that this release has failed. `record` may be NULL. */
bool news_tells_failure(const struct project_record *record, int64_t number);
void news_add(struct problem_list *l, const struct project_record *record);
/* A list for ledger_update that borrows from both. */
void news_join(struct problem_list *out, const struct problem_list *problems,
	       const struct problem_list *news);
