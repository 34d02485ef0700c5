/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides each step of the keeper of a second copy. Pure. The copy is asynchronous, so:
 *
 *   1. Only a whole copy takes over, and only after the record has claimed it. A claim holds the users
 *      back and ends the renewal of their lease.
 *   2. Writers that cannot be told to stop are outwaited: the copy counts only once their lease is over.
 *   3. Without a person, a copy takes over only if the writers are under a lease, and the copy is
 *      recent and of the present files.
 *   4. While the volumes can be read, nothing is lost unless a person has accepted that.
 *   5. A copy that is ahead of the volumes is never overwritten or given up.
 */
#pragma once

#include "roles/data/volume_names.h"

#define COPY_OUTWAIT_US (VOLUME_LEASE_US + 5 * SEC) /* for slow clocks, and for the kill */
#define COPY_RECENT_US  (10 * MINUTE)
#define COPY_AWAY_US    (5 * MINUTE) /* then the copy is built on another node */

enum copy_wish { WISH_NONE, WISH_LOSSLESS, WISH_AT_A_LOSS };

struct copy_facts {
	bool ending, leased, claimed; /* by the record */
	enum copy_wish wish;
	bool locked, held;   /* by another job */
	bool may_restart;    /* no restart of the users has failed just now */
	bool failing;        /* the last round or restart */
	bool is_due;         /* the next round */
	int64_t unleased_us; /* since the last lease has begun */
	struct {
		bool connected, leaving;
		bool ready;     /* all can be read, on one node */
		bool unsettled; /* they are not on btrfs yet, or their writers not under the lease */
		bool some_moved, all_moved; /* to the claimed copy's node */
	} volumes;
	struct {
		bool wanted, placed; /* placed: on another node of the cluster */
		bool connected, leaving;
		int64_t away_us;     /* absent or leaving */
		bool whole;          /* it has an instant of all volumes */
		bool current, ahead; /* current: no restore or move has replaced the files since */
		int64_t age_us;
	} copy;
};

enum copy_step {
	COPY_WAIT,
	COPY_ASK,    /* wait for a person */
	COPY_SETTLE, /* restart the users on btrfs and under the lease */
	COPY_PLACE,  /* choose a node for the copy, or none */
	COPY_SEND,
	COPY_SWITCH, /* stop the users, send, claim and finish */
	COPY_CLAIM,
	COPY_FINISH,
	COPY_UNCLAIM,
	COPY_REFUSE,   /* the wish */
	COPY_DISSOLVE, /* leave btrfs, and delete the record */
};

enum copy_step copy_rules_decide(const struct copy_facts *f);
