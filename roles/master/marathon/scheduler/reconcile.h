/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides the next actions for an app from its desired and actual state. Pure and stateless, so it
 * can be called at any time, also after a failover. Once its actions are carried out, another call
 * yields no new ones.
 */
#pragma once

#include "proto/mesos.pb.h"
#include "roles/master/marathon/definition/spec.h"

struct app;

/* One task of a pod's instance. Strings in the instance's arena. */
struct member {
	char *name, *task_id;
	size_t first_check, check_count;   /* range in the instance's checks */
	mesos_v1_TaskState state;
	int64_t since_us;                  /* wall clock: when it entered `state` */
	char *message;                     /* heap: message of its last update, or NULL */
};

/* Whether an instance has to stop at once, without waiting for a replacement. */
enum eviction {
	EVICT_NOT,
	EVICT_STOP,                    /* its drain waits no longer, or its volume is moved or restored */
	EVICT_FORGET,                  /* the same, and its end is not awaited: its agent is away */
};

/*
 * An instance that is being launched, is running, or is not known to have ended. Strings are owned.
 */
struct instance {
	struct app *app;               /* borrowed, outlives it */
	struct instance *next_on_agent;        /* see marathon.on_agents */
	char *task_id, *version, *agent_id, *host, *agent_ip;
	char *reservation;             /* id of its reservation, if it has persistent volumes; else NULL */
	char *role;                    /* the role its resources are allocated to */
	bool role_enforced;            /* its group enforces a role; valid only during the launch */
	bool replaces;                 /* an old instance serves until this one does; likewise */
	uint16_t awaited_port;         /* see decide_awaited_port; likewise */
	bool watches_data;             /* see decide_watches_data; likewise */
	bool is_writer;                /* it is counted in its app's `writers` */
	char *config;                  /* its version's lastConfigChangeAt, which scaling does not change */
	uint32_t *ports;               /* one agent port per app port; 0: it needs none */
	size_t port_count;
	char **ips;                    /* container IPs if it has its own network; in `arena` */
	size_t ip_count;
	mesos_v1_Attribute *attributes;    /* of the agent, for constraints; in `arena` */
	size_t attribute_count;
	struct arena arena;
	mesos_v1_TaskState state;
	bool agent_removed;            /* while UNREACHABLE: Mesos has removed its agent; else it may return soon */
	char *placement;               /* why it was placed there; NULL in old records */
	uint64_t secrets_index;        /* its secrets are at least as new as this log index; 0: unknown */
	/* wall clock; started 0: never ran; since: entered `state` */
	int64_t staged_us, started_us, since_us;
	mesos_v1_CheckResult *checks;  /* one per health check of its version; `cause` is on the heap */
	size_t check_count;
	bool check_reads_readiness;    /* TaskInfo.check is its readiness check, not its `check` */
	bool awaits_readiness;         /* it has not passed its readiness check yet */
	uint32_t readiness_status;     /* the last HTTP status of that check; 0: none seen */
	mesos_v1_CheckInfo_Type check_type;     /* of the last result of `check`; UNKNOWN: none seen by this master */
	int64_t check_value;           /* its exit code, HTTP status or success */
	char *message;                 /* heap: message of its last update, or NULL */
	int64_t visible_us;            /* wall clock: when this master saw it become `visible` */
	bool visible;                  /* ready, and reachable by DNS and VIP on every node; each leader rechecks */
	enum { ADMISSION_OPEN, ADMISSION_GRANTED, ADMISSION_REFUSED } admission;     /* see ../admission.h */
	bool is_withheld;              /* from clients; likewise */
	bool has_answered;             /* the leader's probe, so its program has started */
	struct member *members;        /* a pod's tasks, as the pod itself has none; in `arena` */
	size_t member_count;
	rec_InstanceMember *member_records;
	bool unconfirmed;              /* an earlier leader may not have sent its launch */
	bool leaving;                  /* its agent is drained, so it counts as old (departure.h) */
	int64_t forced_us;             /* wall time since that drain may stop it unreplaced; 0: no */
	enum eviction eviction;
	bool killing;                  /* a kill was requested */
	int64_t kill_sent_us;          /* loop time; 0: not sent by this master yet */
};

/* The first thing that an unfinished app waits for. The cause is a row of mesos/cause_table.h. */
#define WAIT_TABLE(X) \
	/* name         reason         cause */ \
	X(WAIT_NOTHING, "",            DUE_COUNT) \
	X(WAIT_TURN,    "EarlierStep", DUE_EARLIER_STEP) \
	X(WAIT_VOLUME,  "Volume",      DUE_EXTERNAL_VOLUME) \
	X(WAIT_NEEDED,  "Dependency",  DUE_DEPENDENCY) \
	X(WAIT_IMAGE,   "Image",       DUE_IMAGE) \
	X(WAIT_LAUNCH,  "Launch",      DUE_LAUNCH) \
	X(WAIT_RUNNING, "Running",     DUE_RUNNING) \
	X(WAIT_HEALTH,  "Health",      DUE_HEALTH) \
	X(WAIT_READY,   "Readiness",   DUE_READINESS) \
	X(WAIT_VISIBLE, "Visibility",  DUE_VISIBILITY) \
	X(WAIT_TRIAL,   "Observation", DUE_OBSERVATION) \
	X(WAIT_OLD,     "Replacement", DUE_REPLACEMENT) \
	X(WAIT_FINISH,  "Completion",  DUE_COMPLETION) \
	X(WAIT_END,     "Termination", DUE_TERMINATION)
#define WAIT_ENUM(name, reason, cause) name,
enum wait { WAIT_TABLE(WAIT_ENUM) WAIT_COUNT };

struct reconcile_in {
	const struct spec *spec;               /* NULL: the app is being removed */
	struct instance *const *instances;     /* all of the app's instances */
	size_t count;
	bool hold;                             /* its deployment step has not started; change nothing */
	bool observes;                         /* a canary or blue/green update is being deployed */
	int64_t fallback_count;                /* instances of the good version that is being replaced; 0: none */
	int64_t restore_pause_us;              /* until then the old version fails too, so it is not restored */
	bool fails;                            /* instances of the current version fail */
	int64_t check_failed_us;               /* as in struct app */
	int64_t unix_us;
	int64_t lost_grace_us;                 /* minimum wait before replacing an instance on a lost machine, which may return */
	bool volume_held;                      /* a task of another app still has one of its exclusive volumes */
	int64_t unfinished, unfinished_of;     /* so many of its tasks have yet to end successfully */
	/* Asked once for each instance that is due to stop; false: it serves on for now. NULL: all may. */
	bool (*may_stop)(void *arg, const struct instance *i);
	void *arg;
};

struct reconcile_out {
	struct instance **kill;        /* the caller's array, with room for in->count */
	size_t kill_count;
	struct instance **expunge;     /* unreachable for too long; sized like `kill` */
	size_t expunge_count;
	int64_t spared;                /* instances that are due to stop, but may not yet */
	int64_t launch;                /* instances to launch, including those waiting for offers */
	int64_t restore;               /* the same, of the version that is being replaced */
	bool done;                     /* the actual state equals the desired state */
	int64_t wake_us;               /* when to call again (wall clock); 0: only on a change */
	enum wait waits;               /* WAIT_NOTHING: done */
	int64_t waiting, waiting_of;   /* `waiting` out of `waiting_of` instances */
};

void reconcile(const struct reconcile_in *in, struct reconcile_out *out);

/*
 * Bounds of a rolling upgrade: the minimum of healthy instances and the maximum of all instances.
 */
int64_t reconcile_health_floor(const struct spec *s);
int64_t reconcile_ceiling(const struct spec *s);

/* Whether it runs the current configuration, which may be one restored by a rollback. */
static inline bool instance_current(const struct instance *i, const struct spec *s)
{
	return strcmp(i->config, s->last_config_change_at) == 0;
}
/* Whether it needs no replacement. */
static inline bool instance_stays(const struct instance *i, const struct spec *s) { return instance_current(i, s) && !i->leaving; }
static inline bool instance_running(const struct instance *i) { return i->state == mesos_v1_TaskState_TASK_RUNNING; }
/* Whether every health check's last result was good. True if it has none. */
static inline bool instance_healthy(const struct instance *i)
{
	for (size_t k = 0; k < i->check_count; k++)
		if (!i->checks[k].healthy)
			return false;
	return true;
}
/* Whether it is running, healthy, past its readiness check and not being killed. */
static inline bool instance_ready(const struct instance *i)
{
	return instance_running(i) && instance_healthy(i) && !i->awaits_readiness && !i->killing;
}
/* Whether it runs and has been ready, although a check may be failing now. */
bool instance_has_served(const struct instance *i);
/* Returns when the readySeconds of a running instance end. */
int64_t instance_ready_by_us(const struct instance *i, const struct spec *s);
/*
 * Whether a deployment goes on although the instance has not become healthy within readySeconds,
 * because the app's check had failed before the instance was launched.
 */
bool instance_is_excused(const struct instance *i, const struct spec *s, int64_t check_failed_us, int64_t unix_us);
