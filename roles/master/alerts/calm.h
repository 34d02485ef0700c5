/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The list of problems as a calm receiver sees it. Pure.
 *
 * All that an absent server causes is one problem, which also names the takeovers from that server.
 * It is a warning, unless one of its parts needs a person now. Whatever may heal by itself gets the
 * time to do so, and a site that stays down is always critical.
 */
#pragma once

#include "roles/master/alerts/ledger.h"

#define CALM_WAIT_US    MINUTE       /* for takeovers, restarts and reboots */
#define CALM_REBUILD_US (5 * MINUTE) /* for what the cluster builds again after a loss */

/* A second copy has taken over unplanned. */
struct calm_takeover {
	const char *volume, *from, *to;
	const char *lost; /* "nothing", or which writes */
	int64_t unix_us;
	const struct calm_takeover *next;
};

struct calm_facts {
	const struct problem_list *problems;
	const struct calm_takeover *takeovers;
	const struct alert_silence *silences;
};

/* `out` borrows from the facts; free it with problems_fini. What `l` has told stays as it is. */
void calm_list(struct problem_list *out, const struct calm_facts *f, const struct alert_receiver *r,
	       const struct alert_ledger *l);
