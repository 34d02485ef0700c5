/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The next step in the reboot of one node. Pure and stateless, so a new leader simply continues.
 *
 *   CHECK --safe--> DRAIN --empty, apps serve--> BOOT --new boot, connected--> RECOVER --> next node
 *
 * A phase that takes too long stops the whole plan, and what it waited for is the reason.
 */
#pragma once

#include "net/base/arena.h"
#include "proto/reboot.pb.h"
#include "roles/master/reboot/voters.h"

#define REBOOT_NOTICE_US     (10 * SEC) /* for balancers to drop an edge, and to take it back */
#define REBOOT_NOTICE_MAX_US (5 * MINUTE)

struct reboot_facts {
	reboot_Phase phase;
	int64_t phase_us;  /* time in this phase */
	int64_t notice_us; /* counts if it exceeds REBOOT_NOTICE_US */

	struct voter_facts master;

	bool agent_away, agent_occupied, agent_deactivated; /* occupied: not drained */
	bool boot_known, rebooted;
	bool inhibited;      /* one of its programs forbids shutdowns */
	const char *trouble; /* of one of its services, or NULL */
	int64_t troubled_us; /* how much of phase_us passed until they all worked */
	const char *refusal; /* why it cannot reboot, or NULL */

	const char *harmed_app; /* would suffer, and nobody has accepted that; or NULL */
	const char *moving_app; /* is still on the node; or NULL */
	const char *short_app;  /* has fewer serving instances than this phase needs; or NULL */
	bool awaited;           /* an app is down until the node is back */
};

enum reboot_act { REBOOT_WAIT, REBOOT_HAND_OVER, REBOOT_ADVANCE, REBOOT_STOP };

struct reboot_decision {
	enum reboot_act act;
	const char *why; /* constant or in the arena; NULL for REBOOT_ADVANCE */
};

struct reboot_decision reboot_decide(const struct reboot_facts *f, struct arena *a);
