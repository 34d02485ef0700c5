/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds out whether a primary does its clients' work. The keeper's own session is old and local, so
 * the standby probes like a client: a new connection over the network, full packets both ways, and
 * a new file in the data directory. A probe that fails may be the standby's fault, so it counts only
 * together with a fact about the primary:
 *
 *   stalled   it is silent towards the keeper too, and sends no WAL. A refusal, as in crash
 *             recovery, is an answer.
 *   starved   its machine has run out of a supply.
 *   cut off   its machine's overlay reaches fewer nodes than the standby's.
 */
#pragma once

#include "roles/master/storage/job/postgres.h"

/* Starts as all zeros, and lasts across a keeper's rounds. */
struct pg_stall {
	int64_t looked_us, stalled_us;
	uint64_t standby_lsn; /* when the stall began */

	bool commits_wait; /* set by the keeper; a probe would then delay their release */
	int64_t probe_after_us;
	unsigned failed_probes;   /* in a row */
	struct err failure;       /* of the last of those */
	int64_t failed_us;        /* when the last probe has failed; 0: never */
	int64_t starved_since_us; /* of the first such probe during a shortage; 0: there is none */
	int64_t starved_until_us; /* of the last */
};

/*
 * Sets the facts about hangs and shortages, after those about both copies. If the primary takes no
 * new session, this closes the old one, and the primary no longer answers.
 */
void pg_stall_gather(struct volume_job *j, struct pg_stall *s, const struct volume_watch *w,
		     struct pg_console *primary, struct failover_facts *f);
/* Why the primary has taken no new connection for about a minute, or NULL. */
const char *pg_stall_refusal(const struct pg_stall *s);
/* Whether probes have failed lately, so that the standby has had no fair chance to follow. */
bool pg_stall_hinders_standby(const struct pg_stall *s);
