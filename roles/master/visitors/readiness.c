/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/visitors/readiness.h"

#include <limits.h>

bool readiness_is_known(const struct readiness *r)
{
	return r->rounds >= READINESS_ROUNDS;
}

bool readiness_blames_leader(const struct readiness *r)
{
	return r->deaf_rounds == READINESS_ROUNDS;
}

bool readiness_is_dead(const struct edge_readiness *edge)
{
	return edge->silent_rounds >= READINESS_ROUNDS;
}

static void judge(const struct readiness *r, struct edge_readiness *edge, enum edge_answer answer)
{
	const bool ready = answer == EDGE_IS_READY;
	edge->silent_rounds = answer == EDGE_IS_SILENT ? edge->silent_rounds + 1 : 0;
	edge->contrary_rounds = ready != edge->ready ? edge->contrary_rounds + 1 : 0;
	if (edge->contrary_rounds == READINESS_ROUNDS || (ready && !readiness_is_known(r))) {
		edge->ready = ready;
		edge->contrary_rounds = 0;
	}
	assert(!edge->ready || !readiness_is_dead(edge));
}

static enum edge_answer answer_of(const struct edge_readiness *edge, bool hears_public)
{
	const bool public_counts =
		edge->at_public != EDGE_IS_SILENT || (hears_public && !edge->is_leader);
	return public_counts ? edge->at_public : edge->at_private;
}

void readiness_end_round(struct readiness *r, struct edge_readiness *const *edges, size_t count)
{
	size_t public = 0, private = 0;
	for (size_t i = 0; i < count; i++) {
		public += !edges[i]->is_leader && edges[i]->at_public != EDGE_IS_SILENT;
		private += !edges[i]->is_leader && edges[i]->at_private != EDGE_IS_SILENT;
	}
	unsigned least_missed = UINT_MAX;
	for (size_t i = 0; i < count; i++)
		if (answer_of(edges[i], public > 0) == EDGE_IS_READY)
			least_missed = MIN(least_missed, edges[i]->missed);
	for (size_t i = 0; i < count; i++) {
		const enum edge_answer answer = answer_of(edges[i], public > 0);
		const bool is_worse = answer == EDGE_IS_READY && edges[i]->missed > least_missed;
		judge(r, edges[i], is_worse ? EDGE_IS_UNREADY : answer);
	}
	r->has_heard_public |= public > 0;
	r->deaf_rounds = r->has_heard_public && public == 0 && private > 1 ? r->deaf_rounds + 1 : 0;
	r->rounds++;
}
