/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The tasks that schedulers know. Command tasks and tasks of Mesos' default executor have their own
 * container, whose supervisor reports their status. A custom executor's tasks run in that
 * executor's container, and the executor reports their status.
 *
 * Each task has one ordered stream of status updates. A task exists from TASK_LAUNCH until its
 * terminal update is acknowledged and its checkpoint row is removed; then it becomes history for
 * /state. task_step takes a task and its updates from each state to the next:
 *
 *   task:   QUEUED --on disk, executor runs--> GIVEN --terminal status--> TERMINAL --all acknowledged--> REMOVING
 *           (a command task has no executor and starts at GIVEN; QUEUED may also end at once)
 *   update: WRITTEN --on disk, or kept by its sender--> SENT, retried with backoff --acknowledged by the scheduler--> dropped
 *
 * A terminal update is held back until the container is fully gone, so that its ports and address
 * are free when the scheduler receives it.
 */
#pragma once

#include "roles/agent/containers.h"

struct executor;
struct task;

/* Callbacks from a task to its executor. */
struct executor_calls {
	void (*step)(struct task *t);    /* a write is on disk; the task may be ready */
	void (*status)(struct task *t);  /* the task's own supervisor reported a status */
	void (*kill)(struct task *t, const int64_t *grace_us);       /* only for tasks without a container */
	/*
	 * Acknowledges an update that is on disk. False: the executor has no stream; retry later.
	 */
	bool (*acknowledge)(const struct task *t, const uint8_t uuid[16]);
};

#define OPENING_PORTS_MAX 8              /* ports per task to wait for */

struct task {
	struct list link;                /* in agent.tasks */
	struct agent *agent;
	struct container *container;     /* NULL: runs in its executor's container */
	struct executor *executor;       /* custom or default; NULL: command task, or the executor is gone */
	const struct executor_calls *executor_calls; /* set together with executor */
	struct list executor_link;       /* in executor.tasks */
	struct arena arena;              /* the strings below, unless the container owns them */
	const mesos_v1_FrameworkInfo *framework;
	const mesos_v1_TaskInfo *info;   /* without secret values: stored and shown */
	char *key;                       /* "framework id/task id" */
	char *framework_id, *task_id, *executor_id, *container_id, *sandbox;
	int64_t created_unix_us;
	char *seal;                      /* in `arena`; proves the launch to a master; may be NULL */

	/* Tasks with an executor */
	struct arena secrets;
	const mesos_v1_TaskInfo *whole;  /* with secret values until delivery; NULL: none, or the task has a container */
	bool given;                      /* delivered; default executor: container launched */
	uint64_t queued_seq;             /* write that must be on disk before delivery */
	struct loop_timer deadline;      /* for the rest of its group to arrive */
	bool kill_wanted, kill_has_grace;        /* without a container: sent to the executor */
	int64_t kill_grace_us;

	/* Status update stream */
	struct list updates;             /* struct status_update: not acknowledged by the scheduler, oldest first */
	struct buf latest;               /* newest status, encoded */
	struct buf history;              /* rec.TaskPast: earlier statuses */
	mesos_v1_TaskState state;        /* of the newest status */
	bool terminal;
	uint64_t on_disk;                /* newest write on disk, unless the container has the row */
	struct loop_timer resend;
	int64_t resend_us;
	bool removing;                   /* its row is being removed */

	/* opening.c */
	bool open;                       /* ready for connections */
	struct list opening_link;
	int64_t opening_since_us;
	uint16_t opening_ports[OPENING_PORTS_MAX];
	size_t opening_port_count;
};

/* A completed task or executor. */
struct done_task {
	struct list link;
	struct arena arena;
	const mesos_v1_FrameworkInfo *framework;
	const mesos_v1_TaskInfo *info;
	char *framework_id, *task_id, *executor_id, *container_id, *sandbox;
	bool of_executor;                /* an executor rather than a task */
	mesos_v1_TaskState state;
	struct buf latest, history;
};
#define COMPLETED_MAX 200                /* kept for /state; Mesos keeps 150 executors per framework */

/*
 * Mesos adds an allowance for its command executor to a command task's limits
 * (Slave::getExecutorInfo), although the executor uses little of it. Apps with tight memory limits
 * rely on the extra room.
 */
#define EXECUTOR_CPUS_MILLI 100
#define EXECUTOR_MEM_BYTES (32 * MIB)

/* ---- tasks.c ---- */
/*
 * Creates a task from copies of the arguments without starting it. sandbox NULL: the default path.
 * Returns NULL on E_MALFORMED or E_TOOBIG.
 */
struct task *task_new(struct agent *a, const mesos_v1_FrameworkInfo *framework, const mesos_v1_TaskInfo *info, const char *container_id,
		      const char *sandbox, struct err *e);
struct task *task_find(const struct agent *a, const char *framework_id, const char *task_id);
/* Hides an ended task from task_find while its row is being removed. False if it is not so far. */
bool task_release_id(struct task *t);
struct task *task_of_container(const struct container *c);   /* NULL: not a task's container */
static inline bool executor_is_default(const mesos_v1_ExecutorInfo *x) { return x && x->has_type && x->type == mesos_v1_ExecutorInfo_Type_DEFAULT; }
static inline const mesos_v1_TaskInfo *task_whole(const struct task *t) { return t->whole ? t->whole : t->info; }
void task_handed_on(struct task *t);     /* frees the secret values after delivery */
bool task_is_queued(const struct task *t);       /* nothing has been started for it yet */
uint64_t task_on_disk(const struct task *t);     /* newest write of its row known to be on disk */
void task_step(struct task *t);          /* advances the state machine */
uint64_t task_save(struct task *t);      /* like container_save */
/* Moves the task and its row to another executor's container. Returns the same as task_save. */
uint64_t task_move(struct task *t, const struct container *to);
/*
 * Ends the task with a status from the agent. If the task has a container, nothing may be running
 * in it. Frameworks without PARTITION_AWARE get TASK_LOST instead of the newer states.
 */
void task_refuse(struct task *t, mesos_v1_TaskState state, mesos_v1_TaskStatus_Reason reason, const char *message);
/* Ends the task with the state, reason, message and limitation of its executor's container. */
void task_end_like(struct task *t, const mesos_v1_TaskStatus *of_container);
void task_refuse_leaving(struct task *t);        /* because the agent is shutting down */
/* Whether this agent's --acls let the framework run the task as its user; and the refusal if not. */
bool task_is_allowed(const struct agent *a, const mesos_v1_FrameworkInfo *f, const mesos_v1_TaskInfo *task);
void task_refuse_unauthorized(struct task *t);
/* Handles a status update from a custom executor. Drops duplicates. E_MALFORMED. */
int task_take_update(struct task *t, const mesos_v1_TaskStatus *s, struct err *e);
void task_acknowledged(struct task *t, const uint8_t *uuid, size_t len);     /* by its scheduler */
void task_kill(struct task *t, const int64_t *grace_us);
/*
 * Returns the newest status, or NULL if there is none. While an ended task's exclusive volumes are
 * being unmounted, returns the status before its end.
 */
mesos_v1_TaskStatus *task_status_for_master(struct arena *arena, const struct task *t);
void tasks_resend_all(struct agent *a);  /* call after (re)registering */
/*
 * Returns a task's statuses in the arena, oldest first, without `data`. Of consecutive statuses
 * with the same state only the last is kept.
 */
mesos_v1_TaskStatus *task_statuses(struct arena *arena, const struct buf *history, const struct buf *latest, pb_size_t *out_count);
/* takes ownership of the arena and the buffers */
void completed_add(struct agent *a, const struct done_task *what);

/* Restores a task from its checkpoint row. executors_find_tasks links it to its executor. */
int task_restore(struct agent *a, const rec_CheckpointTask *row, struct err *e);
/*
 * Replaces row->task by the sealed copy with secret values, if there is one. key: the row's key.
 * E_DENIED if another node sealed it.
 */
int task_unseal(struct agent *a, struct arena *arena, struct str key, rec_CheckpointTask *row, struct err *e);

/* ---- task_launch.c ---- */
void task_launch(struct agent *a, struct str payload);       /* TASK_LAUNCH, for tasks with and without an executor */

/* ---- opening.c ---- */
void opening_watch(struct task *t);      /* waits for a running task's ports to open */
void task_keep_seal(struct task *t, const char *seal);      /* copied; may be NULL */
