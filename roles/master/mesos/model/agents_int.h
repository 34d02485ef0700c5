/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Declarations shared by the agents*.c files. Each file calls only those listed above it:
 *
 *   agents.c            one agent: state, registry, allocator, removal
 *   agents_health.c     pings, and reconnection timeouts
 *   agents_lost.c       machines that stop answering
 *   agents_life.c       drain, deactivate, mark gone
 *   agents_register.c   registration
 */
#pragma once

#include "roles/master/mesos/model/model.h"

/* An agent's description, from the registry or from the agent itself. */
struct agent_facts {
	const mesos_v1_AgentInfo *info;
	const char *id, *ip, *node, *version;
	uint32_t port;
	const char *key;                     /* see struct conn */
};

/* An agent that an operator marked gone; in model.gone. */
struct gone {
	struct list link;
	char *id;
	int64_t since_us;
};

/* ---- agents.c ---- */
struct agent *agent_new(struct model *m, const char *id, enum agent_state state);
void agent_move(struct model *m, struct agent *a, enum agent_state to);
void agent_record(struct model *m, const struct agent_facts *f, int64_t registered_us, int64_t unreachable_us, struct pending *p);
/* Copies `f` into the agent. Call maintenance_agent afterwards: the address may have changed. */
void agent_set_facts(struct model *m, struct agent *a, const struct agent_facts *f);
/* Sets the agent's resources in the allocator, and rescinds its offers if they changed. */
void agent_set_total(struct model *m, struct agent *a, const struct resource_set *total);
/* Closes the agent's connection. The agent notices and registers again. */
void agent_drop_conn(struct model *m, struct agent *a);
/* Enables or disables offers of the agent, according to its state and operator commands. */
void agent_activity(struct model *m, struct agent *a);
/* Drops the agent's offers, allocator slot and connection, and notifies frameworks. */
void agent_detach(struct model *m, struct agent *a);
/* Frees an agent whose tasks have already ended. */
void agent_forget(struct model *m, struct agent *a);
/*
 * Removes an agent permanently: its machine is down, another agent has its address, or it has been
 * unreachable for too long.
 */
void agent_remove(struct model *m, struct agent *a, const char *message);
void agent_send_shutdown(struct model *m, struct conn *conn, const char *message);
/* Ends a new leader's recovery once no agent is in state RECOVERED. */
void agent_recovery_check(struct model *m);
/* Deletes the agent's replicated drain, deactivation or gone record. */
void agent_life_erase(struct model *m, const char *id);

/* ---- agents_health.c ---- */
/* Starts pinging a connected agent. */
void agent_watch(struct model *m, struct agent *a);
/* Gives a disconnected agent patience_us to register again. */
void agent_await(struct model *m, struct agent *a, int64_t patience_us);
/* Moves an agent to DISCONNECTED after its connection closed or went silent. */
void agent_cut(struct model *m, struct agent *a);
int64_t agent_patience_us(const struct model *m);
/* Takes the agent off the removal queue: it is back, or is removed for another reason. */
void agent_removal_cancel(struct model *m, struct agent *a);

/* ---- agents_lost.c ---- */
/*
 * Sets the suspect and lost marks that the view shows for an agent and its tasks. lost_us 0: not
 * lost.
 */
void agent_mark(struct model *m, struct agent *a, bool suspect, int64_t lost_us);

/* ---- agents_life.c ---- */
/* Resumes draining after an agent has reconnected. */
void agent_life_resume(struct model *m, struct agent *a);
/* Forgets the oldest agents that were marked gone. */
void agent_gone_trim(struct model *m);
void agent_gone_fini(struct model *m);
