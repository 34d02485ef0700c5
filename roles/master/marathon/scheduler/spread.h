/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses the agent for an app's next instance: the region, then the zone, then the agent with the
 * fewest instances of the app, and among equals the least loaded agent. A GROUP_BY field ranks
 * before all of these, so GROUP_BY needs no number. Pure.
 *
 * In the original, Mesos shuffles its offers and Marathon takes the first that fits, so instances
 * spread only by chance or when agents fill up.
 */
#pragma once

#include "roles/master/marathon/scheduler/match.h"
#include "roles/master/marathon/scheduler/strikes.h"

/* A candidate agent and its usage. */
struct spot {
	struct place at;
	const char *agent_id;
	int64_t cpus, mem;              /* the agent's totals in thousandths; 0: unknown */
	int64_t cpus_used, mem_used;    /* by tasks, including those just placed */
	bool avoided;                   /* by all apps: it comes last */
};
/* Returns the higher of the agent's cpus and mem usage, from 0 to 1000. */
int64_t spot_load(const struct spot *s);

/* The spots of one round, shared by all apps. In the arena; the spots are borrowed. */
struct spots;
struct spots *spots_new(struct arena *a, const struct spot *all, size_t count);
void spots_fini(struct spots *s);
/* An app's instance counts per region, zone and agent. In the arena. */
struct spread;
struct spread *spread_new(struct arena *a, const struct spots *spots, const struct spec *s, struct placed placed);
/* Ranks agents lower on which the app has failed. Call it before the first choice. */
void spread_mind(struct spread *sp, const struct strikes *s, int64_t now_us);
/* Returns the best spot that was not refused, or -1. */
ssize_t spread_next(const struct spread *sp);
/* Lists all unrefused spots in the arena, best first. For when the best one does not fit. */
size_t spread_order(struct arena *a, struct spread *sp, uint32_t **out);
void spread_refuse(struct spread *sp, size_t spot);      /* the app does not fit there in this round */
void spread_take(struct spread *sp, size_t spot);        /* counts one more instance there */
void spread_leave(struct spread *sp, size_t spot);       /* counts one less */
/* Whether `spot` is so much better than `than` that an instance on `than` should move. */
bool spread_better(const struct spread *sp, size_t spot, size_t than);
/* Explains why the spot was chosen, for people. Call it before spread_take. */
char *spread_reason(struct arena *a, const struct spread *sp, size_t spot);
