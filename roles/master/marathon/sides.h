/* SPDX-License-Identifier: Apache-2.0 */
/* Which apps run on each side of a cut between one agent and the rest of the cluster. Leader only. */
#pragma once

#include "roles/master/marathon/marathon.h"

/* Applies standing_should_yield (roles/mesos/standing.h) to an agent that says it runs these apps. */
bool marathon_sides_favour_others(struct marathon *ma, const char *agent_id, char *const *app_ids,
				  size_t count);
/* Applies standing_score to a server whose overlay does not reach this set of addresses. */
unsigned marathon_sides_score(struct marathon *ma, const struct map *unreached);
/* Whether another app of this app's group serves only on that agent. */
bool marathon_sides_has_lone_neighbour(struct marathon *ma, const char *app_id,
				       const char *agent_id);
/* Whether some site is served only by instances that have become ready within the last age_us. */
bool marathon_sides_site_is_newer(struct marathon *ma, int64_t age_us);
