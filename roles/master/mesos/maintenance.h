/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the built-in frameworks and reboots know about agents that are drained, scheduled for
 * maintenance or half broken. On a master that does not lead, there are no agents.
 */
#pragma once

#include "roles/master/mesos/mesos.h"
#include "roles/master/mesos/model/drain_policy.h"

/* Holds while this master leads. Call before agents reconnect. A NULL id is ignored. */
void mesos_drain_policy(struct mesos *ms, const char *framework_id, enum drain_policy policy);
/* Sets the one function that runs when a drain has begun or ended. */
void mesos_on_drain(struct mesos *ms, void (*fn)(void *arg), void *arg);

/* Strings are borrowed for this turn. */
struct agent_standing {
	const char *id, *host, *ip, *public_ip;
	bool connected, deactivated, draining, drained;
	bool bounded;           /* its drain has to end even if tasks cannot be replaced */
	bool scheduled;         /* for maintenance, so Mesos refuses to drain it */
	bool in_window;         /* its maintenance window is open or about to open */
	bool avoided;           /* tasks that start elsewhere have failed there */
	int64_t reactivated_us; /* wall clock; earlier failures no longer count */
	int64_t since_us;       /* wall clock: when it became draining or in_window */
	int64_t notice_us;      /* after that, the machine stays up at least this long */
	int64_t grace_us;       /* its drain's max_grace_period; -1: none */
};
/* Returns false, with *out zeroed, for an unknown agent. */
bool mesos_standing(struct mesos *ms, const char *agent_id, struct agent_standing *out);
size_t mesos_agent_count(const struct mesos *ms);
/* Whether there are more agents than a scheduler is offered at once. */
bool mesos_offers_in_batches(const struct mesos *ms);
void mesos_each_standing(struct mesos *ms, void (*fn)(void *arg, const struct agent_standing *s),
			 void *arg);
/*
 * Returns the feature level of the agent's release (store/features.h). Returns 0 if the agent is
 * unknown, or has not registered with this leader yet.
 */
uint32_t mesos_agent_level(const struct mesos *ms, const char *agent_id);
/* Counts the agent's live tasks whose framework has this policy. */
size_t mesos_agent_tasks(struct mesos *ms, const char *agent_id, enum drain_policy policy);
/* Whether a small cluster lacks so many agents that a large one would declare none of them lost. */
bool mesos_mass_loss(struct mesos *ms);

/* Starts an unbounded drain, or reactivates the agent. Does nothing if that change is under way. */
int mesos_set_drained(struct mesos *ms, const char *agent_id, bool drained, struct err *e);
void mesos_set_notice(struct mesos *ms, const char *agent_id, int64_t notice_us);

/* Avoids the agent for a while because a task of `witness`, an app or job, cannot start there. */
void mesos_avoid(struct mesos *ms, const char *agent_id, const char *witness, const char *cause,
		 int64_t for_us);
void mesos_avoid_end(struct mesos *ms, const char *agent_id, const char *witness);
