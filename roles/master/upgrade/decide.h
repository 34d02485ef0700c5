/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The next step in the upgrade of one node. Pure and stateless, so a new leader simply continues.
 *
 *   CHECK --safe--> SWITCH --the node reports success--> RECOVER --runs the target--> next node
 *
 * A phase that takes too long stops the whole plan, and what it waited for is the reason.
 */
#pragma once

#include "net/base/base.h"
#include "proto/upgrade.pb.h"
#include "roles/master/reboot/voters.h"

struct upgrade_facts {
	upgrade_Phase phase;
	int64_t phase_us; /* time in this phase */

	struct voter_facts master;
	bool agent_away;

	bool answered, busy, runs_target; /* from its answer to MACHINE_SWITCH */
	const char *refusal;              /* why it cannot switch, or NULL */
};

enum upgrade_act { UPGRADE_WAIT, UPGRADE_ORDER, UPGRADE_NEXT_NODE, UPGRADE_STOP };

struct upgrade_decision {
	enum upgrade_act act;
	const char *why; /* for UPGRADE_WAIT and UPGRADE_STOP */
};

struct upgrade_decision upgrade_decide(const struct upgrade_facts *f);
