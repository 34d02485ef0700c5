/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The leading master's state: agents, frameworks, offers and tasks. Pure: events enter through the
 * functions of agents.h, frameworks.h, offers.h and tasks.h, and actions are queued in `out`. The
 * caller sets now_us and unix_us before each event. turn.c does the I/O. Private to
 * roles/master/mesos.
 *
 * Ownership: the model owns agents, frameworks, sessions and offers; a framework owns its tasks. A
 * task is in its agent's list as long as both exist. Changes are replicated before they become
 * visible: agents, framework IDs and launches wait for the store's reply as a `struct pending`.
 */
#pragma once

#include <netinet/in.h>

#include "net/base/arena.h"
#include "net/base/list.h"
#include "net/base/map.h"
#include "net/base/sm.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "proto/mesos.pb.h"
#include "proto/mesos_operator.pb.h"
#include "proto/mesos_quota.pb.h"
#include "proto/mesos_scheduler.pb.h"
#include "proto/records.pb.h"
#include "roles/master/mesos/allocator/allocator.h"
#include "roles/master/mesos/model/constraints.h"
#include "roles/master/mesos/model/deadline.h"
#include "roles/master/mesos/mesos.h"
#include "roles/master/mesos/model/drain_policy.h"
#include "roles/master/mesos/model/metrics.h"
#include "roles/master/mesos/model/outbox.h"
#include "roles/mesos/resource_set.h"
#include "roles/mesos/task.h"
#include "roles/mesos/task_digest.h"

#define FRAMEWORKS_COMPLETED_MAX 50            /* kept to refuse their IDs and list them, as in Mesos */
#define TASKS_COMPLETED_MAX 1000               /* per framework */
#define AGENT_REREGISTER_TIMEOUT_US (10 * MINUTE)
#define REGISTRY_GC_US (15 * MINUTE)           /* interval of the scan for old unreachable agents */
#define REGISTRY_AGENT_AGE_US (2 * WEEK)       /* then it is removed; Mesos' registry_max_agent_age */
#define HEARTBEAT_US (15 * SEC)
#define DRAIN_BUSY_US (10 * SEC)               /* for requests that edges still run; Docker's time for a stop */
#define DRAIN_LINGER_US (100 * MSEC)           /* lets last-moment connections get a reply */
#define REFUSE_DEFAULT_US (5 * SEC)
#define REFUSE_FLOOR_US (100 * MSEC)           /* shortest decline; stops schedulers from spinning */

struct model;
struct subject;

/* One encoded message on the heap. */
struct blob {
	uint8_t *p;
	size_t len;
};
void blob_fini(struct blob *b);
/* replaces *out; E_MALFORMED if incomplete */
int blob_pack(struct blob *out, const pb_msgdesc_t *fields, const void *msg, struct err *e);
void blob_put(struct blob *out, struct str bytes);
/* Decodes a blob that we encoded ourselves; asserts success. */
void blob_unpack(const struct blob *b, struct arena *a, const pb_msgdesc_t *fields, void *out_msg);
/* Decodes a TaskInfo without most of its bytes: `data`, and all of its command but the user. */
void blob_task_outline(const struct blob *b, struct arena *a, mesos_v1_TaskInfo *out);
static inline struct str blob_view(const struct blob *b) { return str_n((const char *)b->p, b->len); }

/* A proposal whose result is awaited. `done` frees it. */
struct pending {
	struct list link;                      /* in model.pending */
	struct model *model;
	void (*done)(struct pending *p, struct str reply, const struct err *e);
	void (*drop)(struct pending *p);       /* on model stop: fail the waiter and free */
};

/* The model's part of an agent's connection; turn.c embeds it. */
struct conn {
	struct agent *agent;                   /* the registered agent, or NULL */
	char key[RPC_FINGERPRINT];             /* of the node's certificate, or "master" for any master's */
	bool own_id_only;                      /* it registers only with its own key; unknown tasks need a seal */
};

enum agent_state {
	AGENT_RECOVERED,       /* in the registry, not yet re-registered */
	AGENT_ACTIVE,
	AGENT_DISCONNECTED,    /* connection broke; may reconnect until `due` */
	AGENT_UNREACHABLE,     /* its tasks are UNREACHABLE or LOST until it returns */
};

/* An agent's drain and deactivation state, set by operators; replicated. */
struct agent_life {
	bool deactivated;                      /* not offered */
	mesos_v1_DrainState drain;             /* UNKNOWN: not draining */
	int64_t grace_us;                      /* drain: cap on a task's grace period; -1: none */
	bool mark_gone;                        /* mark the agent gone after draining */
	bool bounded;                          /* the drain also stops tasks that cannot be replaced */
	int64_t drain_us;                      /* wall time when draining began */
};

struct agent {
	struct sm sm;                          /* enum agent_state */
	struct list link;                      /* model.agent_list */
	char *id;
	struct arena arena;                    /* of `info` and the strings below */
	mesos_v1_AgentInfo *info;              /* with id */
	const char *ip, *node, *version, *key; /* key: conn.key */
	char public_ip[INET_ADDRSTRLEN];       /* as of its last registration; "": none */
	uint32_t port;
	uint32_t slot;                         /* allocator's handle; ALLOC_NONE while RECOVERED or UNREACHABLE */
	struct conn *conn;                     /* set while ACTIVE */
	struct list tasks, offers;             /* task.agent_link, offer.agent_link */
	struct list operations;                /* operations.c: sent there, not acknowledged */
	struct list idle;                      /* executors without a task, see executors.c */
	struct resource_set offered;
	int64_t registered_us, reregistered_us, unreachable_us;    /* wall clock; 0: never */
	struct deadline due;                   /* next ping, or the reconnection timeout */
	int64_t missed_pings;
	int64_t asked_us, heard_us;            /* ping sent because another machine claims its ID; last pong */
	int64_t answered_us;                   /* last reply of its machine: agents_lost.c */
	bool from_backup;                      /* see ../from_backup.h */
	bool suspect;                          /* not connected, or silent: new connections prefer other agents' tasks */
	int64_t lost_us;                       /* wall time when it was declared lost, or 0 */
	bool changing;                         /* a proposal about it is in flight */
	bool going;                            /* that proposal marks it gone */
	bool leaving;                          /* it announced its shutdown (SIGUSR1) */
	uint32_t feature_level;                /* of its release; 0: not registered with this leader yet */
	bool tells_open, opens_vhosts;         /* sends TASK_OPEN; also for ports behind an edge */
	int64_t turn_us;                       /* its rate-limited re-registration time; 0: unassigned */
	struct agent_life life, wanted;        /* as recorded; as last proposed */
	struct deadline drained;               /* ends the wait for acknowledgements when draining */
	struct deadline patience;              /* ends the time that a drain gives jobs */
	int64_t notice_us;                     /* mesos_set_notice */
	struct { int64_t until_us; char *witness, *cause; } avoided;      /* mesos_avoid; owned */
	int64_t reactivated_us;          /* wall clock; 0: not under this leader */
	struct list removal_link;              /* model.removals: queued to be marked unreachable */
	const mesos_v1_Unavailability *unavailability;    /* in model.maintenance; NULL if not scheduled */
	struct list inverse;                   /* struct inverse, owned: one per asked framework */
	struct list inverse_look;              /* model.maintenance.looks */
	struct list drain_look;                /* model.drain_looks */
	struct list dirty_link, held_link;     /* model.dirty_agents, dirty_holdings */
};

enum framework_state {
	FRAMEWORK_RECOVERED,   /* known from the registry or from an agent, not subscribed yet */
	FRAMEWORK_ACTIVE,
	FRAMEWORK_DISCONNECTED,
	FRAMEWORK_COMPLETED,
};

/* Per-framework counters, indexed by enum value. counts.c exports them as metrics. */
struct framework_counts {
	uint32_t calls[_mesos_v1_scheduler_Call_Type_ARRAYSIZE], events[_mesos_v1_scheduler_Event_Type_ARRAYSIZE];
	uint32_t active[_mesos_v1_TaskState_ARRAYSIZE], ended[_mesos_v1_TaskState_ARRAYSIZE];
	uint32_t offers_sent, offers_accepted, offers_declined, offers_rescinded;
	uint32_t received;                     /* calls, including refused and queued ones */
};
typedef uint32_t task_ends[_mesos_v1_TaskState_ARRAYSIZE][_mesos_v1_TaskStatus_Source_ARRAYSIZE][_mesos_v1_TaskStatus_Reason_ARRAYSIZE];

struct framework {
	struct framework_counts counts;
	struct sm sm;                          /* enum framework_state */
	struct list link;                      /* model.framework_list or model.completed_list */
	char *id;
	struct arena arena;                    /* of `info` and `roles` */
	mesos_v1_FrameworkInfo *info;          /* with id */
	const char **roles;
	size_t role_count;
	uint32_t capabilities;                 /* bits: 1 << mesos.v1.FrameworkInfo.Capability.Type */
	uint32_t slot;                         /* allocator's handle; ALLOC_NONE when completed */
	struct sched *session;                 /* NULL: not connected */
	struct constraints *constraints;       /* NULL: every agent matches */
	bool named;                            /* VIEW_NAME has a row for its scheduler */
	char *pid;                             /* of its driver, kept after a disconnect; or NULL */
	bool inactive;                         /* connected, but wants no offers: frameworks_deactivate */
	struct map tasks;                      /* id -> struct task: live, terminal but not acknowledged, unreachable */
	struct map operations;                 /* operation ID -> operation that it wants feedback on */
	struct list completed;                 /* task.completed_link, oldest first */
	size_t completed_count;
	struct list offers;                    /* offer.framework_link */
	size_t fresh_offers;                   /* the last of `offers`, not sent yet */
	struct resource_set used, offered;     /* scalars only, over all agents */
	int64_t registered_us, reregistered_us, unregistered_us;
	struct deadline failover;
	struct list history_link;                 /* model.history.frameworks */
	struct list dirty_link;
};

static inline bool framework_can(const struct framework *f, mesos_v1_FrameworkInfo_Capability_Type c)
{
	return (f->capabilities & (1u << c)) != 0;
}
static inline bool framework_partition_aware(const struct framework *f)
{
	return framework_can(f, mesos_v1_FrameworkInfo_Capability_Type_PARTITION_AWARE);
}

struct offer {
	char *id;
	struct framework *framework;
	struct agent *agent;
	char *role;
	struct resource_set r;
	struct list framework_link, agent_link;
	struct deadline timeout;
};

struct task {
	char *id;
	struct framework *framework;           /* owner */
	struct agent *agent;                   /* NULL once the agent is removed */
	char *agent_id, *executor_id;          /* executor_id "" for command tasks */
	char *role;                            /* the role its resources are allocated to */
	struct blob info;                      /* mesos.v1.TaskInfo, without secret values */
	struct blob whole;                     /* with secret values, until launch; empty if none */
	/* mesos.v1.TaskStatus without data; the latest of each run of one state */
	struct blob *statuses;
	size_t status_count;
	mesos_v1_TaskState last_status;        /* state of the last of `statuses` */
	mesos_v1_TaskState state;              /* newest known, maybe ahead of the last status forwarded */
	uint8_t uuid[16];                      /* of the last update that needs an acknowledgement */
	bool has_uuid;
	bool terminal_forwarded;               /* the last update was terminal: its acknowledgement ends the task */
	struct resource_set used, executor_used; /* one task of each executor holds executor_used */
	bool holds;                            /* used + executor_used are allocated */
	bool launched;                         /* recorded and sent */
	bool names_secrets;                    /* references secrets, resolved at launch */
	bool grouped;                          /* in a task group; its agent waits for all members */
	bool kill_requested, draining;
	int64_t kill_grace_us;                 /* -1: the task's own */
	bool has_ports;                        /* clients could connect to it */
	bool opening;                          /* launched; its agent will report when its ports are open */
	bool withheld;                         /* its scheduler keeps clients away (withhold.h) */
	bool serving;                          /* its view row admits new connections */
	bool visible;                          /* that row is in effect on all nodes */
	bool shown;                            /* loaded, and its view rows are up to date */
	/* the ACT_VIEW_AWAIT its row waits for; 0: none; AWAIT_LINGER: in model.lingering */
	int await;
	int64_t linger_us;                     /* end of lingering */
	int64_t busy_until_us;                 /* while draining: lingering may be extended until then */
	uint32_t busy_edges;                   /* see ../busy.h */
	bool completed;
	uint64_t seen;                         /* number of the last registration that reported it */
	uint64_t number;                       /* once completed: increasing sequence number */
	char *container_id, *sandbox;
	int64_t updated_us;                    /* wall clock */
	struct list agent_link, completed_link, launch_link, dirty_link, await_link;
	struct list history_link;                 /* model.history.tasks */
};

#define AWAIT_LINGER (-1)

/* Whether the task is waiting to be killed until no new connections are routed to it. */
static inline bool task_drains(const struct task *t) { return t->draining && t->await != 0; }

/*
 * A scheduler's session. frameworks_subscribe creates it; turn.c frees it after
 * frameworks_disconnect or its ACT_CLOSE.
 */
struct sched {
	struct model *model;
	struct framework *framework;           /* NULL until subscribed */
	struct pending *pending;               /* subscription in progress */
	struct sched_sink sink;
	const struct subject *caller;          /* of the call that is being handled; NULL: it may do everything */
	char framework_id[256];                /* "" until known */
	struct blob info;                      /* mesos.v1.FrameworkInfo as sent */
	char **suppressed;
	size_t suppressed_count;
	struct constraints *constraints;
	struct list answers;                   /* struct reconcile, owned: partly answered RECONCILE calls */
	struct list answers_link;              /* model.answering */
	bool full;                             /* send buffer is full; set by sched_api.c */
	bool revoked;                          /* access control ends it; set before mesos_disconnect */
	struct mesos *owner;                   /* turn.c's */
	bool ended;                            /* gets no more events */
	struct list link;                      /* turn.c's */
};

/* The guarantee and limit of a role, including its subroles. */
struct quota {
	struct blob config;                    /* mesos.v1.quota.QuotaConfig */
	struct resources guarantee, limit;     /* as allocator_quota_set takes them */
};

struct model_config {
	const char *master_id, *ip, *hostname, *version;    /* borrowed */
	uint16_t port;
	int64_t ping_timeout_us, ping_misses_max, offer_timeout_us;
	int64_t reregister_rate;               /* re-registrations per second; 0: unlimited */
	bool digests_pass;                     /* that rate spares agents whose digest matches */
	size_t framework_tasks_max;            /* 0: LIMIT_FRAMEWORK_TASKS */
	const char *min_allocatable;           /* minimum offer, "cpus:0.01;mem:32|ports:1"; NULL: default. Borrowed */
	const char *region;                    /* the masters'; NULL: none. Borrowed */
	int64_t removal_pause_us;              /* between agents marked unreachable; 0: none */
	double missing_max;                    /* largest fraction of agents to remove if they miss a new leader; 0: all */
	uint8_t seal_key[32];                  /* launch_seal.h */
};

/* The maintenance schedule: maintenance.c. */
struct maintenance {
	struct arena arena;                    /* holds `row` and the values of `machines` */
	rec_Maintenance *row;                  /* as recorded; NULL if never set */
	struct map machines;                   /* "hostname ip" -> struct maintenance_machine, of the schedule */
	bool changing;                         /* a proposal about it is in flight */
	struct deadline evict;
	struct map inverse;                    /* id -> struct inverse: open inverse offers */
	struct list looks;                     /* agent.inverse_look: may need new inverse offers */
};

/* Tasks and frameworks that ended this turn, to be written by history.c. */
struct task_history {
	struct list tasks, frameworks;         /* history_link */
	char **forgotten;                      /* task keys to delete; "ID/": a whole framework */
	size_t forgotten_count, forgotten_cap;
	uint64_t last;                         /* task.number */
	int64_t reign_us;                      /* wall time of this leader's first ended task, or 0 */
};

struct model {
	struct model_config config;
	int64_t now_us, unix_us;               /* of the event that is being handled */
	struct outbox out;
	struct allocator *alloc;
	struct heap deadlines;
	struct map agents, frameworks, offers; /* by id */
	struct map whitelist;                  /* host names of the agents to offer, if has_whitelist */
	bool has_whitelist;
	struct map quotas;                     /* role -> struct quota, owned */
	struct map weights;                    /* role -> double, owned */
	size_t recovered_max;                  /* if more recovered agents are missing, none is removed */
	size_t quota_missing_max;              /* offers wait for quota while more recovered agents are missing */
	struct map agents_at;                  /* "ip:port" -> agent that is not UNREACHABLE */
	struct list agent_list, framework_list, completed_list;
	struct map gone;                       /* id -> struct gone: agents marked gone */
	struct list gone_list;                 /* the same, oldest first */
	struct list removals;                  /* agent.removal_link */
	struct list drain_looks;               /* agent.drain_look: may have finished draining */
	struct map drain_policies;             /* framework id -> enum drain_policy */
	struct deadline removal;
	int64_t last_removal_us, missing_told_us;
	struct deadline look;                  /* agents_lost.c */
	int64_t looked_us, silent_told_us;
	bool too_many_silent;                  /* too many agents are silent to declare any lost */
	struct maintenance maintenance;
	struct task_history history;
	size_t completed_count;
	struct agent **agent_of;               /* allocator's handle -> agent */
	struct framework **framework_of;
	size_t agent_of_count, framework_of_count;
	struct list pending;                   /* struct pending */
	struct list launching;                 /* task.launch_link: accepted this turn, not yet proposed */
	char **ended;                          /* keys of intents to delete with the next proposal */
	size_t ended_count, ended_cap;
	uint64_t offers_made, operations_made, registrations;
	struct list awaiting;                  /* task.await_link, by task.await */
	int awaits;                            /* number of the next ACT_VIEW_AWAIT */
	bool awaits_more;                      /* a task waits for that next one */
	struct list answering;                 /* sched.answers_link */
	struct deadline answer_more;
	struct list lingering;                 /* task.await_link: drained, to be killed at task.linger_us */
	struct deadline linger;
	struct list dirty_agents, dirty_holdings, dirty_frameworks, dirty_tasks;   /* view rows to write */
	struct list loaded_tasks;              /* task.dirty_link: loaded rows, written a batch per turn */
	bool sweeps;                           /* once all rows are written, drop those of earlier leaders */
	struct deadline recovery, gc;
	int64_t last_turn_us;                  /* the latest agent.turn_us assigned */
	bool recovering;                       /* agents of the registry may still re-register */
	bool puts_offers_off;                  /* set by the caller of model_flush, when its turn has been long */
	bool holdings_wait;                    /* for the next flush: Marathon answers a batch of offers before that */
	size_t recovered_count;                /* agents in AGENT_RECOVERED */
	task_ends ends;                        /* ended tasks by state, source and reason */
	bool followed;                         /* the operator API's event stream has subscribers */
	struct master_metrics metrics;
};

static inline enum drain_policy framework_drain_policy(const struct model *m, const struct framework *f)
{
	return (enum drain_policy)(uintptr_t)map_find_c(&m->drain_policies, f->id);
}

/* ---- model.c ---- */
void model_init(struct model *m, const struct model_config *config);
/* Drops all proposals; their waiters get ACT_FAIL. */
void model_stop(struct model *m);
void model_fini(struct model *m);
/* Runs the deadlines that are due. */
void model_tick(struct model *m);
int64_t model_due_us(const struct model *m);
/* Ends a turn: makes offers, proposes launches, writes view rows. The outbox is then complete. */
void model_flush(struct model *m);

/* ---- acts.c ---- */
/* Proposes a command. p->done runs later, through model_proposed. */
void model_propose(struct model *m, rec_Op op, const pb_msgdesc_t *fields, const void *msg, struct pending *p);
/* Proposes an idempotent command without a waiter, and retries it on timeout. */
void model_propose_retrying(struct model *m, rec_Op op, const pb_msgdesc_t *fields, const void *msg);
/* payload: from outbox_end */
void model_propose_encoded(struct model *m, rec_Op op, struct str payload, struct pending *p);
void model_proposed(struct pending *p, struct str reply, const struct err *e);
void model_send(struct model *m, struct agent *a, dcos_Method method, const pb_msgdesc_t *fields, const void *msg);   /* no-op unless connected */
void model_send_encoded(struct model *m, struct agent *a, dcos_Method method, struct str payload);
void model_event(struct model *m, struct framework *f, const mesos_v1_scheduler_Event *ev);                    /* no-op unless connected */
void model_reply(struct model *m, void *req, const pb_msgdesc_t *fields, const void *msg);    /* req may be NULL */
void model_fail(struct model *m, void *req, const struct err *e);

/* ---- find.c: by id; NULL: unknown ---- */
struct agent *agents_find(const struct model *m, const char *id);
mesos_v1_AgentID *agents_id(struct arena *a, const char *id);
struct framework *frameworks_any(const struct model *m, const char *id);          /* completed ones too */
/* Returns the framework unless it is unknown or completed. */
struct framework *frameworks_find(const struct model *m, const char *id);
bool frameworks_completed(const struct model *m, const char *id);
struct task *tasks_find(const struct framework *f, const char *id);
const char *tasks_allocation_role(const mesos_v1_Resource *rows, size_t count);    /* or NULL */
/* Returns the role that the resources are allocated to, or else the framework's first role. */
const char *tasks_role(const struct framework *f, const mesos_v1_Resource *rows, size_t count);

/* ---- counts.c ---- */
/* metrics by framework, role and cause of a task's end */
void counts_each(const struct model *m, metric_fn *fn, void *arg);
