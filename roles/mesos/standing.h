/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rules by which a node that is cut off from the masters steps aside. Pure.
 *
 * An agent that is out of touch with the leader asks every master, at port 443 of its private and
 * public addresses (roles/agent/cut_off.c). The leader answers once a majority has confirmed that
 * it still leads (roles/master/storage/fence.c). Only an answer has any effect:
 *
 *   answer                                   the agent
 *   none, or the leader has not lost it      runs on
 *   it is out, and other servers do better   closes its edge, for STANDING_LEASE_US at a time
 *   without `lb` it has lost track of a site   closes its edge likewise, if the server that it asked has an `lb`
 *   its overlay reaches less than that server's   closes its edge likewise
 *   a volume is given to another node        stops the containers that use the volume
 *
 * So an outage of the masters closes no edge, and a server closes only for one that serves better.
 * Each question also reports what the agent has done, which a restore waits for.
 */
#pragma once

#include "net/base/base.h"

#define STANDING_PATH     "/dcos/v1/standing"
#define STANDING_LEASE_US (10 * SEC)

/* ---- the agent; times are monotonic ---- */

struct standing {
	int64_t touch_us;       /* when it was last in touch with the leader, or started */
	int64_t asked_us;       /* of the newest question that was answered */
	int64_t aside_until_us; /* 0: it has not stepped aside */
};

void standing_in_touch(struct standing *s, int64_t now_us);
/* Answers may arrive late and out of order. Returns false if this one is outdated. */
bool standing_answered(struct standing *s, int64_t asked_us, bool out, bool yield);
bool standing_is_aside(const struct standing *s, int64_t now_us);

/* ---- the leader ---- */

struct standing_app {
	const char *id; /* "/shop/web" */
	bool is_site, has_data;
	bool here, there; /* it runs on the node that is cut off; on the rest of the cluster */
};

/*
 * Whether the node's visitors are better off elsewhere. A site is taken to need all apps of its
 * top-level group. An app that runs on neither side is broken or stopped, and counts for nothing.
 */
bool standing_should_yield(const struct standing_app *apps, size_t count);
/*
 * How well a server serves the sites, if `here` are the apps that its overlay reaches, and `there`
 * all that run. Servers compare this one number, so the best of them never yields.
 */
unsigned standing_score(const struct standing_app *apps, size_t count);
