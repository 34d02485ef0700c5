/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides which edges should get visitors. In each round the leader asks every edge whether it is
 * ready, at its public and at its private address. Pure.
 *
 * Silence at a public address counts only while the leader hears another node at such an address.
 * Otherwise the cause may be NAT without a way back, or the leader's own link, and the private
 * address decides.
 *
 * An edge is not ready either while its overlay misses more of the sites than a ready edge's does.
 */
#pragma once

#include "net/base/base.h"

#define READINESS_ROUNDS 3 /* in a row change a verdict; so many precede the first verdict */

enum edge_answer { EDGE_IS_SILENT, EDGE_IS_UNREADY, EDGE_IS_READY };

struct edge_readiness {
	bool is_leader;
	enum edge_answer at_public, at_private; /* in this round */
	unsigned missed;                        /* see storage_score_missed */
	bool ready;
	unsigned contrary_rounds, silent_rounds;
};

/* All zero at first. */
struct readiness {
	unsigned rounds;
	bool has_heard_public;
	unsigned deaf_rounds; /* since then, several edges have answered, but only privately */
};

void readiness_end_round(struct readiness *r, struct edge_readiness *const *edges, size_t count);
bool readiness_is_known(const struct readiness *r);
/* Whether the leader has lost the public network, so that another master should take over. */
bool readiness_blames_leader(const struct readiness *r);
/* A draining edge is not ready, but still serves. A dead edge does not answer. */
bool readiness_is_dead(const struct edge_readiness *edge);
