/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Leads visitors away from dead servers: calls the administrator's hooks with the addresses of the
 * ready edges, and names a dead address that DNS still has. Without a hook or a lost node, only
 * servers are probed, and less often. DNS is asked only while an edge is dead.
 */
#pragma once

#include "roles/master/problems/problems.h"
#include "roles/master/visitors/edges.h"
#include "roles/master/visitors/site_records.h"

/* All zero at first, but for `master`. */
struct visitors {
	struct master *master; /* borrowed */
	struct public_edges edges;
	struct site_records records;
	int64_t routine_due_us;
	struct map hooks; /* see hooks.h; empty unless this master leads */
};

/* On every master, every two seconds. */
void visitors_step(struct visitors *v, struct problem_list *problems);
/* Call after the finder of lost nodes. */
void visitors_find_problems(const struct visitors *v, struct problem_list *l);
/* This master no longer leads. */
void visitors_stop(struct visitors *v);
void visitors_fini(struct visitors *v);

extern const struct route address_hook_routes[]; /* arg: struct visitors * */
