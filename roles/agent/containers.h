/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The agent's containers. Each has a supervisor (supervisor/): a process outside the container that
 * outlives the agent. Each also has an owner: a task (tasks.h), an executor (executors.h) or an
 * operator API call (nested/nested.h). A container knows nothing about schedulers; it reports to
 * its owner through container_events.
 *
 *   PREPARING --supervisor started--> STARTING --on disk, supervisor connected--> LAUNCHED --terminal status--> ENDED
 *       |                                |           supervisor lost                 |                            ^
 *       |                                '------------> DESTROYING <-----------------'                            |
 *       |                                                   '-------------nothing is left of it-------------------|
 *       '--cannot be prepared, killed-----------------------------------------------------------------------------'
 *
 * Callbacks record facts; container_step acts on them. One checkpoint row holds a container and its
 * owner's additions. Commands: container_new, container_launch (launch.c: sandbox, URIs, network,
 * images, supervisor), container_kill. Statuses: container_take_update and container_say, which
 * call the owner's `status`.
 */
#pragma once

#include "net/base/list.h"
#include "net/rpc.h"
#include "proto/cluster.pb.h"
#include "proto/container.pb.h"
#include "proto/records.pb.h"
#include "roles/agent/agent.h"
#include "roles/agent/host/destroy.h"
#include "roles/runtime/container/sample.h"

struct attach;
struct command_input;
struct container;
struct fetch;
struct image;
struct host_job;
struct network;

enum container_phase { CONTAINER_PREPARING, CONTAINER_STARTING, CONTAINER_LAUNCHED, CONTAINER_DESTROYING, CONTAINER_ENDED };

/* Callbacks to a container's owner. They may be NULL unless noted otherwise. */
struct container_events {
	bool of_executor;               /* the owner is a struct executor */
	/* Sets the limits and the identity used in the environment. Never NULL. */
	void (*describe)(const struct container *c, dcos_ContainerSpec *s, struct command_input *in);
	/* Called once the sandbox exists, to create its symlinks and aliases. */
	int (*name_sandbox)(const struct container *c, struct err *e);
	/* Reports the progress of image pulls and URI fetches. */
	void (*progress)(struct container *c, const char *text);
	/*
	 * Reports a new status. state, latest and phase are already updated; the row is written
	 * afterwards. Never NULL.
	 */
	void (*status)(struct container *c, const mesos_v1_TaskStatus *s, bool of_supervisor);
	/* save adds to the row before it is written; saved receives the write's sequence number. */
	int (*save)(const struct container *c, struct arena *a, rec_CheckpointTask *row, struct err *e);
	void (*saved)(struct container *c, uint64_t seq);
	/*
	 * Called when a write or the network teardown has finished. Returns whether the container
	 * may be removed once it has ended.
	 */
	bool (*step)(struct container *c);
	/*
	 * The agent restarted before the program started, so it never will. A terminal status
	 * follows.
	 */
	void (*never_began)(struct container *c);
	/* The parent container has ended, so this one must end too. */
	void (*orphaned)(struct container *c);
	/* The container is removed: free the owner, which may take over the arena. Never NULL. */
	void (*removed)(struct container *c);
};

struct container {
	struct agent *agent;
	const struct container_events *events;
	void *owner;
	struct arena arena;              /* framework, info and the strings below */
	const mesos_v1_FrameworkInfo *framework;
	const mesos_v1_TaskInfo *info;   /* what it runs, as a task, without secret values */
	const mesos_v1_TaskInfo *whole;  /* with secret values until the supervisor has them, or NULL; see container_info */
	struct buf encoded_info;         /* info never changes, and every checkpoint contains it */
	char *id, *framework_id, *task_id, *executor_id, *sandbox;
	int64_t created_unix_us;
	enum container_phase phase;
	bool session;                    /* extra process tree in the parent container */

	/* launch.c */
	struct arena spec_arena;
	dcos_ContainerSpec *spec;        /* kept until the supervisor's first update after the launch */
	struct fetch *fetch;             /* URI download; NULL: done */
	struct network *network;         /* owned; NULL: host network */
	struct image *images;            /* the root image, then one per volume */
	size_t image_count;              /* number of images that are ready */
	struct host_job *image_job;           /* pulls and unpacks the next image */
	int64_t image_since_us;          /* start time of image_job */
	int64_t image_told_us;           /* time of the last progress report */

	/* set while waiting for external volumes, see external.h */
	void (*volumes_ready)(struct container *c, const struct err *e);

	/* Supervisor */
	struct child supervisor;
	pid_t supervisor_pid;
	int64_t supervisor_ticks;        /* start time, to detect PID reuse */
	struct rpc_peer *peer;           /* NULL while disconnected */
	struct loop_timer deadline;      /* for the supervisor to (re)connect */
	pid_t first_pid;                 /* the container's init; valid while connected */
	int32_t program_pid;
	uint64_t started_seq;            /* write that must be on disk before the launch */
	bool told;                       /* EXECUTOR_LAUNCH was sent */
	bool recovered;                  /* restored from the checkpoint */

	/* Termination */
	bool kill_wanted, kill_has_grace;
	int64_t kill_grace_us;
	struct destroy_op destroy;
	const char *end_message;         /* for the terminal status after DESTROYING */
	mesos_v1_TaskStatus_Reason end_reason;

	/* Reported status */
	mesos_v1_TaskState state;
	struct buf latest;               /* mesos.v1.TaskStatus */
	bool terminal;
	int wait_status;                 /* of the first process; -1: unknown */
	struct list acks;                /* struct container_ack: supervisor updates not yet on disk */
	uint64_t on_disk;                /* newest write known to be on disk */
	bool removing;                   /* its row is being removed */
	struct loop_defer stepping;

	struct attach *attach;           /* attached clients; created on first use, see nested/attach.h */
	struct list waiters;             /* requests waiting for the exit, see nested/wait.h */
	int64_t disk_bytes, disk_us;     /* sandbox size and time of measurement (0: never), see usage.c */
	bool disk_wanted;
	struct container_sample sample;
};

/* ---- containers.c ---- */
/*
 * Creates a container from copies of the arguments. sandbox NULL: the default path. It stays
 * PREPARING until container_launch. Returns NULL on E_MALFORMED, E_TOOBIG or E_CONFLICT (duplicate
 * id).
 */
struct container *container_new(struct agent *a, const mesos_v1_FrameworkInfo *framework, const mesos_v1_TaskInfo *info, const char *id,
				const char *sandbox, const struct container_events *events, void *owner, struct err *e);
/* Restores a container from its checkpoint row. Errors as for container_new. */
struct container *container_restore(struct agent *a, const rec_CheckpointTask *row, const struct container_events *events, void *owner,
				    struct err *e);
void container_free(struct container *c);        /* does not free the owner */
static inline struct container *container_find(const struct agent *a, const char *id) { return map_find_c(&a->by_container, id); }
/* The value of a label of its task: "" if the label has none, NULL without that label. */
const char *container_label(const struct container *c, const char *key);
/* Returns the TaskInfo with secret values. Use only for the launch and for the supervisor. */
static inline const mesos_v1_TaskInfo *container_info(const struct container *c) { return c->whole ? c->whole : c->info; }
/* Whether it is a resumable session (roles/mesos/resume.h). Its info's data is the client's key. */
static inline bool container_resumable(const struct container *c)
{
	return c->session && c->info->data;
}
/* Advances the state machine as far as possible. */
void container_step(struct container *c);
void container_step_later(struct container *c);
/* Writes the row; container_step runs once it is on disk. Returns the sequence number or 0. */
uint64_t container_save(struct container *c);
/*
 * Reports a status generated by the agent; only the first terminal one counts. Returns the same as
 * container_save. message is not retained.
 */
uint64_t container_say(struct container *c, mesos_v1_TaskState state, bool has_reason, mesos_v1_TaskStatus_Reason reason, const char *message);
void container_tell_supervisor(struct container *c);     /* send EXECUTOR_LAUNCH */
/* Handles a supervisor's status update and acknowledges it once it is on disk. E_MALFORMED. */
int container_take_update(struct container *c, const dcos_TaskUpdate *u, struct err *e);
void container_fail(struct container *c, const struct err *e);       /* reports a launch failure */
/*
 * Handles a lost supervisor: destroys what is left of the container, then reports reason and
 * message. message must be a literal or live in the container's arena.
 */
void container_lost(struct container *c, mesos_v1_TaskStatus_Reason reason, const char *message);
/* Ends a container whose supervisor had not received the spec when the agent restarted. */
void container_never_began(struct container *c);
/* grace_us NULL: use the task's grace period. */
void container_kill(struct container *c, const int64_t *grace_us);
/* sandbox exceeds its limit */
void container_kill_for_disk(struct container *c, int64_t bytes, int64_t limit_bytes);
/*
 * Whether nothing runs and the ports and address are free. Starts the network teardown if needed.
 */
bool container_gone(struct container *c);
/*
 * Builds the status for schedulers and operators in the arena. Unknown containers get only an id.
 */
mesos_v1_ContainerStatus *container_status(struct arena *arena, const struct agent *a, const char *id);
/*
 * Replaces *framework and *info by copies in the arena, *info without secret values. *whole is a
 * copy with the values, allocated in `secrets`, or NULL. E_MALFORMED, E_TOOBIG.
 */
int container_copy_info(struct arena *arena, struct arena *secrets, const mesos_v1_FrameworkInfo **framework, const mesos_v1_TaskInfo **info,
			const mesos_v1_TaskInfo **whole, struct err *e);

/* ---- launch.c ---- */
void container_launch(struct container *c);      /* prepares it, then starts its supervisor */
void launch_start(struct container *c);          /* starts the supervisor once the spec is complete */
/* adds to the limits */
void launch_add_resources(dcos_ContainerSpec *s, const mesos_v1_Resource *rows, size_t count);
/* field 22 of /proc/PID/stat; returns 0 if the process is alive */
int launch_start_ticks(pid_t pid, int64_t *out);
