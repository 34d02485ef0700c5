/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A leader for team.c. The product's code derives, plans and records each release of the project
 * /shop. The driver and Marathon are modelled, and deploy at once; projects.c has the slow part.
 */
#pragma once

#include "roles/compose/release/record.h"

#define TEAM_PARTS_MAX 256

struct team_leader {
	struct arena *arena;
	struct project_record *record;
	yyjson_val *parts[TEAM_PARTS_MAX]; /* a part's id is its index */
	unsigned part_count;
	struct dom *apps;           /* id -> definition, of those that run */
	const char *notes, *losses; /* of the last plan, as JSON */
};

/* Returns false for a refusal. A broken release is rolled back. */
bool team_leader_release(struct team_leader *l, const struct dom *order, bool is_broken);
/* The next leader has only what was stored. */
void team_leader_change(struct team_leader *l);
yyjson_val *team_leader_part(const struct team_leader *l, const struct release *release,
			     enum release_part_role role);
