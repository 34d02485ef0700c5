/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tests one more instance of an app against every agent: how many reject it and why, and the
 * smallest change to the app that would make it fit. Valid only in the loop iteration that made it.
 */
#pragma once

#include "roles/master/marathon/scheduler/match.h"

/* The agent that needs the fewest and smallest changes to take an instance. */
struct nearest {
	const mesos_v1_AgentInfo *agent; /* borrowed; NULL: there is no agent */
	unsigned why;                    /* 1 << enum reject */
	double cost;
	int64_t cpus, mem, disk, gpus;   /* free there, thousandths */
	/* a port that the app requires and that is not free there; 0: none */
	uint32_t missing_port;
	bool crowded;                    /* it would have the resources if no other task ran there */
};

/* A fixed port of the app that is unavailable on an agent. */
struct taken_port {
	uint32_t port;                   /* 0: none */
	bool offered;                    /* the agent has it, but a task uses it */
	const char *agent_id;            /* borrowed; NULL: not known */
};

/* During a replacement: the first old instance whose end may make room for a new one. */
struct old_one {
	const struct instance *instance; /* borrowed; NULL: none */
	const char *host;
	int64_t cpus, mem, disk, gpus;   /* free there, thousandths */
};

struct survey {
	const struct app *app;
	int64_t agents, suitable, short_of[REJECT_COUNT];
	/* Marathon's funnel: each stage sees only what passed the earlier ones */
	int64_t rejected[REJECT_COUNT], passed[REJECT_COUNT];
	/* most free on any agent of an accepted role */
	int64_t most_cpus, most_mem, most_disk, most_gpus;
	int64_t without[32];             /* per constraint: agents that only it rejects */
	uint32_t known;                  /* bit per constraint: some rejected agent has the attribute */
	struct nearest nearest;
	struct old_one old;
	struct taken_port taken_port;    /* on the first agent rejected for a port */
	bool bound;                      /* only agents with the app's volumes qualify */
	bool yields;                  /* it is a copy, and would fit but for kept_room.h */
};

struct place place_of_agent(const struct app *app, struct arena *a, const mesos_v1_AgentInfo *info);
struct survey survey(const struct app *app);
/* Also tells `each` the reasons of every agent, as match_agent returns them. */
typedef void survey_fn(void *arg, const mesos_v1_AgentInfo *info, const struct resources *free_, unsigned why);
struct survey survey_each(const struct app *app, survey_fn *each, void *arg);
/* Whether a list of apps may survey one more without delaying other clients. */
bool survey_is_affordable(struct marathon *ma);
bool survey_fits_turn(size_t apps, size_t agents);
void survey_enter_fork(void);      /* in which more are affordable */
/*
 * Returns the first reason in Marathon's order, or REJECT_COUNT. The role counts only if it rules
 * out all agents.
 */
enum reject survey_first_reason(const struct survey *s);
/*
 * Suggests a change, such as "with 2 cpus instead of 99 it fits on a1", or shrinking other apps on
 * a full cluster. Adds nothing if no change would help.
 */
struct causes;
void survey_suggest(const struct survey *s, struct causes *out);
/* Writes the member `change`: the cpus and mem of that change, if it lowers them. */
struct jw;
void survey_write_change(const struct survey *s, struct jw *w);
