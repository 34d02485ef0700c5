/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The session of a built-in framework, Marathon or Metronome, with the Mesos master in the same
 * process. It subscribes with the stored id, sends calls and reconciles tasks.
 *
 *   away --subscribe--> SUBSCRIBED event --id stored--> registered --closed--> away, for a second
 */
#pragma once

#include "roles/master/mesos/mesos.h"
#include "roles/master/mesos/model/drain_policy.h"

struct sched_client;
struct task_questions;

struct sched_client_kind {
	const char *name;
	enum drain_policy drain;
	int64_t first_reconcile_us; /* after it has registered */
	mesos_v1_FrameworkInfo *(*info)(struct sched_client *c, struct arena *a);
	/* Stores c->id, then calls sched_client_id_stored. */
	void (*store_id)(struct sched_client *c);
	void (*registered)(struct sched_client *c, bool again);
	/* Gets all events but SUBSCRIBED and ERROR. */
	void (*event)(struct sched_client *c, const mesos_v1_scheduler_Event *ev);
	/* Calls sched_client_ask_about for all tasks that have not ended, or the unconfirmed ones. */
	void (*list_tasks)(struct sched_client *c, bool all, struct task_questions *q);

	/* These may be NULL. */
	bool (*launching)(struct sched_client *c); /* the master does not know all tasks yet */
	void (*visible)(struct sched_client *c, const char *task_id); /* see struct sched_sink */
	void (*closed)(struct sched_client *c);
};

/* In its owner's storage; zeroed, it is stopped. */
struct sched_client {
	const struct sched_client_kind *kind; /* NULL: stopped */
	struct master *master;                /* borrowed */
	char *id;            /* the owner loads and frees it; NULL: never subscribed */
	struct sched *sched; /* NULL: away */
	bool registered;
	bool id_unstored; /* the next leader would not know the id */
	size_t asked[2];  /* tasks so far in this round, of the unconfirmed ones and of all */
	struct loop_timer retry, reconcile;
};

void sched_client_start(struct sched_client *c, struct master *m,
			const struct sched_client_kind *kind);
void sched_client_stop(struct sched_client *c);
void sched_client_id_stored(struct sched_client *c, const struct err *e);

/* Returns what both frameworks tell the master. The caller adds its roles. */
mesos_v1_FrameworkInfo *sched_client_info(const struct sched_client *c, struct arena *a,
					  bool region_aware);
/* The strings are borrowed until list_tasks' caller returns. */
void sched_client_ask_about(struct task_questions *q, char *task_id, char *agent_id);

/* A refusal is logged. */
int sched_client_call(struct sched_client *c, mesos_v1_scheduler_Call *call);
/* The owner repeats it until the task has ended. agent_id may be NULL or empty. */
void sched_client_kill(struct sched_client *c, const char *task_id, const char *agent_id);
/* A negative grace_us means the task's own. */
void sched_client_kill_within(struct sched_client *c, const char *task_id, const char *agent_id,
			      int64_t grace_us);
/* Copies what acknowledges an update, for when that has been stored. */
mesos_v1_scheduler_Call_Acknowledge *sched_client_ack_of(struct arena *a,
							 const mesos_v1_TaskStatus *s);
/* stored: the outcome, or NULL if nothing had to be stored. After a failure the update comes again. */
void sched_client_ack(struct sched_client *c, mesos_v1_scheduler_Call_Acknowledge *ack,
		      const struct err *stored);
