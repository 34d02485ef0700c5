/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Predicts what happens to an app whose instances must leave an agent, and decides when they are
 * marked `leaving`. From then on reconcile.h treats them as in any update. Pure.
 *
 * Instances that can be replaced go first. The others, such as a database or the node's edge, serve
 * until nothing else is left: the replacements may need them, and their downtime should be short.
 */
#pragma once

#include "roles/master/marathon/scheduler/reconcile.h"

#define DEPARTURE_NOTICE_US (10 * SEC) /* for balancers in front of an instance with fixed ports */

/* clang-format off */
#define FATE_TABLE(X) \
	/* name           code        words */ \
	X(FATE_ENDS,     "ends",     "runs on every [node|server]; stops last") \
	X(FATE_MOVES,     "moves",    "moves to another [node|server]") \
	X(FATE_RESTARTS,  "restarts", "stops first and starts on another [node|server]: it has an exclusive volume or a minimumHealthCapacity of 0") \
	X(FATE_WAITS,     "waits",    "stops and waits for the [node|server], which has its volume") \
	X(FATE_SWITCHES,  "switches", "switches over to its standby on another [node|server]") \
	X(FATE_PAUSES,    "pauses",   "is a standby; its database goes on without it") \
	X(FATE_NO_ROOM,   "no-room",  "cannot be replaced: no other [node|server] has room for it") \
	X(FATE_FAILS,     "fails",    "cannot be replaced: its new instances fail or wait for a deployment")
#define FATE_ENUM(name, ...) name,
enum fate { FATE_TABLE(FATE_ENUM) };
/* clang-format on */

struct departure {
	const struct spec *spec;
	int64_t here, ready_here;           /* instances on the agent that are not being killed */
	int64_t elsewhere, ready_elsewhere; /* those that stay on other agents */
	int64_t room;                       /* for how many of departure_needs there is room */
	int64_t forced_us;                  /* of those here; 0: the drain is not forced */
	bool fails;                         /* new instances cannot become ready now */
	bool switches; /* its volume's keeper takes it to a standby elsewhere */
	bool is_standby;
};

/* An agent that is drained, or whose maintenance window is near. Times are wall clock. */
struct drain_facts {
	int64_t unix_us;
	int64_t elected_us; /* since when this master leads */
	int64_t since_us;   /* when the agent began to be emptied */
	int64_t notice_us;  /* after that, the machine stays up at least this long */
	int64_t grace_us;   /* the drain's max_grace_period; -1: none */
	bool bounded; /* Mesos' plain DRAIN_AGENT: all apps count as forced, and grace_us limits waits */
	bool draining; /* false: it only has a maintenance window */
	bool connected;
	bool busy; /* tasks are finishing there, or an app on it holds the others */
};

enum departure_move {
	DEPARTURE_STAYS,
	DEPARTURE_LEAVES,  /* the instances stop when the app's upgradeStrategy allows */
	DEPARTURE_EVICTED, /* they stop now */
};

/* Whether the app's data keeps its instances on their agents. */
bool departure_is_bound(const struct spec *s);
void departure_count(struct departure *d, struct instance *const *all, size_t count,
		     const char *agent_id);
int64_t departure_needs(const struct departure *d); /* replacements that are still to be placed */

enum fate departure_fate(const struct departure *d);
int64_t departure_remaining(const struct departure *d); /* ready instances afterwards */
/* Whether the app would fall below its minimum or have nowhere to run, which needs force. */
bool departure_is_blocked(const struct departure *d);
bool departure_has_downtime(const struct departure *d);
/* Whether replacements can start or are starting. */
bool departure_goes_first(const struct departure *d);
/* Whether instances without a replacement must go on serving, as the drain cannot end yet. */
bool departure_holds_others(const struct departure *d);
/* drain_us: the age of the drain. last: nothing on the agent holds others. */
bool departure_is_due(const struct departure *d, int64_t drain_us, bool last);
/* Decides about an app's instances on the agent. host_data: they would leave files behind. */
enum departure_move departure_decide(const struct drain_facts *f, const struct departure *d,
				     bool host_data);
/* Whether tasks that run only once have had their time to finish. */
bool departure_evicts_runs(const struct drain_facts *f);
