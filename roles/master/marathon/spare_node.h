/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds apps that would not survive their node, because no other node can get their image: a
 * registry login or a loaded image may exist on one machine only.
 *
 * An app whose instances all run on one node is checked a minute after it has settled. Up to
 * SPARE_NODES_ASKED other nodes that it could run on are asked, until one has the image or finds
 * it in its registry. Nothing is pulled. The leader asks for one app at a time. A good result holds
 * for a day, and a bad one for a minute.
 */
#pragma once

#include "roles/master/master.h"
#include "roles/master/problems/problems.h"

/* All zero is an empty one. */
struct spare_nodes {
	struct map checks; /* app id -> struct spare_check, owned */
};

/* Call every few seconds while this master leads. */
void spare_nodes_step(struct spare_nodes *s, struct master *m);
void spare_nodes_find_problems(const struct spare_nodes *s, struct problem_list *l);
void spare_nodes_fini(struct spare_nodes *s);
