/* SPDX-License-Identifier: Apache-2.0 */
/* What the masters' majority means for the restart of one node, in reboots and in upgrades. */
#pragma once

#include "net/base/base.h"

struct quorum;

struct voter_facts {
	size_t voters, other_sound_voters;
	bool votes, leads;
	bool unsound; /* the node's master is down or cannot write */
};

/* Call on the leader. */
struct voter_facts voter_facts_of(struct quorum *q, const char *ip);

/* With fewer than three voters, the masters pause whenever one of them is down. */
static inline bool reboot_keeps_majority(size_t voters)
{
	return voters >= 3;
}

/* Whether the restart would end a majority that a restart of this cluster normally keeps. */
static inline bool restart_risks_majority(const struct voter_facts *f)
{
	return f->votes && reboot_keeps_majority(f->voters) &&
	       2 * f->other_sound_voters <= f->voters;
}
