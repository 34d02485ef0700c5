/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides the next step for a PostgreSQL primary and its standby. Pure; tests/sim/failover.c runs it
 * under faults. Safety needs no clock: a promoted standby confirms nothing, so the commits of the old
 * primary wait for ever. The rules:
 *
 *   1. Only a standby that is recorded as in sync is promoted. If its server has restarted since,
 *      its disk may have gone back, so it must be compared with the primary first.
 *   2. A primary stops waiting for its standby only after the record says that it is not in sync.
 *      "In sync" is recorded only once the primary waits and the standby has caught up.
 *   3. After its agent was away, a primary starts only once it has been compared with its standby.
 *   4. Whenever a standby's word stops counting, the epoch grows. The primary waits for a name with
 *      the epoch, so no former standby can confirm a commit, and no late order can release it.
 *   5. A planned switchover stops the primary first, and promotes only a standby that has all its log.
 *
 *   none --BUILD--> following --DEMAND, MARK, SYNC--> in sync --PROMOTE--> promoted --INSTALL-->
 *     ^                 ^-----------UNSYNC--------------'                               FINISH --> none
 *     `----DROP---------'
 */
#pragma once

#include "net/base/base.h"
#include "roles/master/storage/job/reasons.h"

#define FAILOVER_VOTERS     3            /* with fewer, nobody could record a standby's loss */
#define FAILOVER_SILENT_US  (3 * SEC)    /* commits wait this long for a standby that is not lost */
#define FAILOVER_RETURN_US  (15 * SEC)   /* for the other copy's agent, after both were away */
#define FAILOVER_STALLED_US (25 * SEC)   /* for a primary that shows no work */
#define FAILOVER_STARVED_US (6 * SEC)    /* for a primary whose server has run out of a supply */
#define FAILOVER_REPEAT_US  HOUR         /* a cause that returns so soon follows the database */
#define FAILOVER_REBUILD_US (5 * MINUTE) /* for a standby's node, which may be rebooting */

/* Two copies of one database lie on one line of timelines, so their ends can be compared. */
struct failover_end {
	uint32_t timeline; /* 0: unknown */
	uint64_t lsn;
};

struct failover_record {
	uint64_t epoch;
	bool has_standby, in_sync;
	uint64_t standby_run;
	struct failover_end promoted; /* known from PROMOTE until FINISH or DROP */
};

struct failover_copy {
	enum takeover_reason lost;    /* why it cannot run where it is, if so */
	enum takeover_reason leaving; /* DRAIN or UPDATE, if so */
	enum takeover_reason lacks; /* NO_BYTES to NO_MEMORY, if its machine has run out of that */
	bool answers;               /* its server runs */
	uint64_t run;               /* of that server */
	struct failover_end end;    /* of its log; the standby's is read before the primary's */
};

struct failover_facts {
	struct failover_copy primary, standby;
	bool connected;  /* the primary's agent is */
	bool admitted;   /* it has been so since the primary was last known to have every commit */
	bool locked;     /* another job works on the volume */
	bool moved;      /* the volume's home is the promoted standby's node */
	bool locked_out; /* the primary runs, but refuses the keeper; waits_for is from its files */
	bool wants_standby, wants_sync;
	bool standby_useless; /* it can never catch up */
	bool standby_stays;   /* its node is drained, and there is no node for a successor */

	bool unresponsive;  /* the primary should run, but neither answers nor refuses the keeper */
	int64_t stalled_us; /* for so long, the standby has seen it complete no write either */
	bool hung_lately;   /* that has caused a takeover within FAILOVER_REPEAT_US */

	int64_t starved_us; /* for so long, its machine has lacked a supply and probes have failed */
	bool starved_lately; /* the same lack has caused a takeover within FAILOVER_REPEAT_US */
	bool cut_off; /* the primary's overlay is, and that has not moved it within FAILOVER_REPEAT_US */
	bool switch_failed; /* a moment ago */

	/* By the primary's server: */
	uint64_t waits_for; /* the epoch of the standby that commits wait for; 0: none */
	bool streams;       /* the standby of the record's epoch is connected */
	bool confirms;      /* commits wait for that connection */
	bool near;          /* it would catch up within a moment */

	/* The primary's log after the last MARK of this epoch and this run of the standby; 0: none. */
	uint64_t mark_lsn, replayed_lsn;
	int64_t silent_us; /* for which the running primary has had no confirmation that is due */
	int64_t away_us;   /* for which the standby's end has been unknown */
};

enum failover_step {
	FAILOVER_WAIT,
	FAILOVER_ASK,    /* wait, and tell the operator to choose a copy */
	FAILOVER_ADMIT,  /* let the primary start */
	FAILOVER_BUILD,  /* copy the primary, then record the standby */
	FAILOVER_DEMAND, /* make the primary wait for this epoch, unless it waits for a later one */
	FAILOVER_MARK,   /* make sure that all its processes know that, then note its log's end */
	FAILOVER_SYNC,   /* record it */
	FAILOVER_UNSYNC, /* record it */
	FAILOVER_RELEASE, /* stop the primary's waiting, unless it waits for this epoch or a later one */
	FAILOVER_DROP,    /* record that there is no standby; its files go to the trash */
	FAILOVER_PROMOTE, /* promote this run of the standby's server, then record its end */
	FAILOVER_INSTALL, /* stop both, and make the standby's files the volume */
	FAILOVER_FINISH,  /* record that there is no standby */
	FAILOVER_SWITCH,  /* stop the primary; with failover_may_switch, PROMOTE and INSTALL */
	FAILOVER_DISTRUST, /* never decided: record that the roles come from a backup of the masters */
};

struct failover_decision {
	enum failover_step step;
	enum takeover_reason reason;   /* of PROMOTE, SWITCH and ASK */
	enum takeover_reason obstacle; /* of ASK, unless the reason says it all */
};

struct failover_decision failover_decide(const struct failover_record *r,
					 const struct failover_facts *f);
/* The record after a step. For PROMOTE, f->standby.end is the end after the promotion. */
struct failover_record failover_apply(struct failover_record r, enum failover_step step,
				      const struct failover_facts *f);
/* Whether the standby has all the log of a primary that was stopped. */
bool failover_may_switch(struct failover_end stopped, struct failover_end standby);
