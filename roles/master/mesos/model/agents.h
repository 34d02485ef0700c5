/* SPDX-License-Identifier: Apache-2.0 */
/* Agents: registration, pings, loss, and operator commands. */
#pragma once

#include "roles/master/mesos/model/model.h"

/* ---- agents.c ---- */
void agents_free(struct model *m, struct agent *a);

/* ---- agents_register.c ---- */
void agents_load(struct model *m, const rec_Agent *row);                          /* from the registry, while recovering */
void agents_recovery_start(struct model *m);
void agents_register(struct model *m, struct conn *conn, void *req, struct str payload); /* dcos.AgentRegister */
void agents_resources(struct model *m, struct agent *a, struct str payload);      /* dcos.AgentResources */
void agents_gone(struct model *m, struct conn *conn);                             /* the connection ended */

/* ---- agents_health.c ---- */
void agents_pong(struct model *m, struct agent *a, bool answered);

/* ---- agents_lost.c ---- */
void agents_look_start(struct model *m);                                          /* call after agents_load */
void agents_answered(struct agent *a, int64_t when_us);                           /* its machine replied to ACT_ASK at when_us */
void agents_lose(struct model *m, struct agent *a);                               /* although its machine answers */
bool agents_mass_loss(const struct model *m);                                     /* see mesos_mass_loss */

/* ---- agents_life.c: operator commands ---- */
/*
 * p completes once the change is replicated and applied here; it may be NULL. A non-zero result is
 * a refusal with Mesos' text, and p is not used. Errors: E_USAGE (400), E_CONFLICT (409),
 * E_NOTFOUND (404), E_BUSY (503, retry).
 */
/*
 * Rescinds the agent's offers, and ends its tasks by the drain_policy of their frameworks. The
 * agent is then DRAINED until agents_reactivate. bounded: see struct agent_life.
 */
int agents_drain(struct model *m, struct agent *a, const mesos_v1_DrainConfig *config, bool bounded, struct pending *p, struct err *e);
/* Stops offers; tasks keep running. */
int agents_deactivate(struct model *m, const char *id, struct pending *p, struct err *e);
void agents_resume(struct model *m, struct agent *a, struct pending *p);     /* reactivates in any state */
int agents_reactivate(struct model *m, const char *id, struct pending *p, struct err *e);
/*
 * Removes the agent permanently. Its tasks become GONE_BY_OPERATOR or LOST, and it is shut down if
 * it returns. Idempotent.
 */
int agents_mark_gone(struct model *m, const char *id, struct pending *p, struct err *e);
void agents_load_life(struct model *m, const rec_AgentLife *row);                 /* call after agents_load */
void agents_leave(struct model *m, struct agent *a, struct str payload);          /* dcos.AgentLeave; may free a */
/* At the end of a turn, finds the draining agents that have no tasks left. */
void agents_drain_flush(struct model *m);

/* ---- agents_read.c ---- */
static inline bool agents_offered(const struct agent *a) { return a->sm.state == AGENT_ACTIVE && !a->life.deactivated && !a->leaving; }
/* adds what its tasks and idle executors use */
void agents_used(const struct agent *a, struct resource_set *out);
size_t agents_live_tasks(const struct model *m, const struct agent *a, enum drain_policy policy);
int64_t agents_gone_us(const struct model *m, const char *id);                    /* wall time it was marked gone, or 0 */
mesos_v1_DrainInfo *agents_drain_info(struct arena *arena, const struct agent *a);    /* NULL: not draining */
/* Adjusts a task update for its framework while the agent drains. */
void agents_drain_reason(const struct model *m, const struct agent *a, const struct framework *f, dcos_TaskUpdate *u);
