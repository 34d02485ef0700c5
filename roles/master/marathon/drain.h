/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Moves instances off agents that are being drained or are due for maintenance. The same plan that
 * operators see beforehand is made again and again to carry it out, so it need not be stored.
 */
#pragma once

#include "roles/master/marathon/marathon.h"
#include "roles/master/marathon/scheduler/departure.h"

/* ---- drain_plan.c ---- */

struct drain_instance {
	struct drain_instance *next;
	struct instance *instance;
};

struct drain_row {
	struct app *app;
	struct departure is;
	struct drain_instance *here; /* all of the app's on the agent */
};

/* The apps on one agent, sorted by id. In an arena, and valid for this turn. */
struct drain_plan {
	const char *agent_id;
	struct drain_row *rows;
	size_t count, cap;
	size_t runs;    /* instances that drain_awaits; they have no row */
	bool finishing; /* an instance without a volume is in its grace period there */
};

/* Whether its tasks get time to finish, like those of jobs, instead of being replaced. */
bool drain_awaits(const struct spec *s);
struct drain_plan drain_plan_of(struct marathon *ma, struct arena *a, const char *agent_id);
enum drain_case {
	DRAIN_TOGETHER,  /* the agents share the room */
	DRAIN_EACH,      /* each has all of it */
	DRAIN_EACH_LOST, /* the same, but only apps that run nowhere else get `room` */
};
/* Fills the plans of a map from agent id to struct drain_plan. */
void drain_plan_all(struct marathon *ma, struct arena *a, const struct map *plans,
		    enum drain_case which);
bool drain_plan_all_is_long(const struct marathon *ma); /* too long for one turn of the loop */
/* A path of the host whose files a moved instance would miss, or NULL. */
const char *drain_host_data(struct arena *a, const struct spec *s);
/* Writes the members `apps`, `jobs` and `otherTasks`. */
void drain_plan_write(struct jw *w, struct marathon *ma, const struct drain_plan *p);
/* Whether `count` instances of the app serve, or all that it wants now. */
bool drain_app_serves(struct marathon *ma, const char *app_id, int64_t count);
int64_t drain_serving(const struct app *app);

/* ---- drain.c ---- */

void drain_begin(struct marathon *ma);
void drain_end(struct marathon *ma);
/*
 * Lets a drain stop the instances of this row although the app falls below its minimum. Holds until
 * the drain ends.
 */
void drain_force(const struct drain_row *row, bool on);
