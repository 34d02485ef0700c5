/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A simulated Mesos cluster: masters that lead one after the other, each with the product's own model (roles/master/mesos/model/model.h)
 * and the registry's own commands on its own tables; machines and schedulers are small and keep to the protocols. Time, networks and
 * faults are drawn from one seed. One process a seed: what it allocates goes with it.
 *
 *   machine <== line ==> model of the leader <== talk ==> scheduler       messages come in order, later, or never when it breaks
 */
#pragma once

#include "net/base/rnd.h"
#include "roles/master/mesos/model/model.h"
#include "store/kv.h"
#include "tests/sim/sim.h"

#define MACHINES 5
#define SCHEDULERS 4
#define JOBS_MAX 4096                /* of one scheduler, over a whole run */

struct cluster;

struct happening {
	int64_t at_us;
	uint64_t number;                 /* of two at the same time the first made is first */
	void (*fn)(struct cluster *c, struct happening *h);
	void *to;
	int64_t n;
	struct buf bytes;
};

/* A connection between a machine and the master that leads in `reign`. Each end hears later that the other has closed it. */
struct line {
	struct conn conn;                /* first: the model's */
	struct machine *machine;
	uint64_t reign, ping;            /* ping: number of the one that is not answered; 0: none */
	bool master_open, machine_open;
	int64_t arrives_us[2];           /* of the last message to the master, to the machine */
};

/* A status update that is not acknowledged. */
struct word {
	struct list link;
	uint8_t uuid[16];
	mesos_v1_TaskState state;
};

/* A task on a machine. */
struct chore {
	struct list link;                /* machine.chores */
	char *framework_id, *id;
	struct blob info, framework;     /* mesos.v1.TaskInfo, FrameworkInfo */
	struct resource_set used;
	struct list words;               /* oldest first */
	struct word latest;              /* has_latest: the newest, also when it was acknowledged */
	bool has_latest, ended;
	int64_t since_us, resend_us;
};

struct machine {
	struct cluster *cluster;
	int n;
	char id[96];
	struct line *line;               /* NULL: none */
	bool down, registered, by_list;
	bool off;                        /* with down: the whole machine */
	bool drained, unwanted;          /* an operator had it drained, marked it gone */
	int64_t cut_until_us;            /* nothing passes before */
	int64_t heard_us;                /* from its master */
	uint64_t calls;                  /* number of its registration under way */
	struct list chores;
	struct resource_set total;       /* with what operations have made of it */
	struct blob operations[64];      /* carried out, not acknowledged */
};

/* A scheduler's session with the master that leads in `reign`. */
struct talk {
	struct sched *sched;             /* the model's */
	struct scheduler *scheduler;
	uint64_t reign;
	bool master_open, scheduler_open;
	int64_t arrives_us[2];
};

/* A task as its scheduler knows it. */
struct job {
	char id[24];
	char agent_id[96];
	mesos_v1_TaskState state;
	bool told;                       /* has heard of it at all */
	bool kill;                       /* wants it killed */
	bool ended;                      /* acknowledged an end that its machine told */
	uint8_t end[16];                 /* the uuid of that */
	bool started;                    /* a machine has it, or had */
	bool written_off;                /* the master said that it never ran, or does not run any more */
};

struct scheduler {
	struct cluster *cluster;
	int n;
	char id[96];                     /* "": not subscribed yet */
	const char *role;
	bool aware;                      /* PARTITION_AWARE */
	bool eager;                      /* takes all it is offered, for tasks that end soon */
	bool gone;                       /* for good */
	bool subscribed;
	struct talk *talk;               /* NULL: none */
	struct job *jobs;
	size_t job_count, wanted;        /* so many at once */
	int volumes;                     /* it has asked for so many */
};

struct cluster {
	uint64_t seed;
	struct rnd rnd;
	int64_t now_us, latency_us;      /* latency: most messages take no longer */
	struct happening **heap;
	size_t heap_count, heap_cap;
	uint64_t happened;
	struct buf story;
	bool calm;                       /* no faults any more */
	struct model *m;                 /* NULL: nobody leads */
	uint64_t reign;
	char master_id[16];
	struct kv *state, *view;         /* what a majority has; what followers have been shown */
	struct list proposals, shown;
	int64_t committed_us;            /* the last of the proposals is, then */
	struct machine machines[MACHINES];
	struct scheduler schedulers[SCHEDULERS];
	struct map launched;             /* "framework id/task id" of all that ever were on a machine */
	struct chaos_figures figures;
};

/* ---- mesos_cluster.c: time, what happened, connections, leaders ---- */

void cluster_open(struct cluster *c, uint64_t seed);
void cluster_say(struct cluster *c, const char *fmt, ...) PRINTF(2, 3);
[[noreturn]] void cluster_fail(struct cluster *c, const char *fmt, ...) PRINTF(2, 3);
#define CLUSTER_MUST(c, holds) ((holds) ? (void)0 : cluster_fail((c), "%s:%d: %s does not hold", __FILE__, __LINE__, #holds))
static inline uint64_t below(struct cluster *c, uint64_t n) { return rnd_below(&c->rnd, n); }
/* The caller may fill in `n` and `bytes`. */
struct happening *cluster_after(struct cluster *c, int64_t us, void (*fn)(struct cluster *c, struct happening *h), void *to);
void cluster_run(struct cluster *c, int64_t us);
struct model *cluster_enter(struct cluster *c);      /* before it is told something; somebody leads */
/* The model has been told something: let it act. */
void cluster_turn(struct cluster *c);
void cluster_lead(struct cluster *c);                /* a new leader, when there is none */
void cluster_depose(struct cluster *c);              /* … dies, in the middle of what it does */

void line_open(struct machine *a);                   /* a.line stays NULL when nobody can be reached */
void line_close(struct machine *a);                  /* by the machine */
void line_to_master(struct line *l, dcos_Method method, const pb_msgdesc_t *fields, const void *msg);
void talk_open(struct scheduler *s, const mesos_v1_FrameworkInfo *info);
void talk_close(struct scheduler *s);
void talk_call(struct scheduler *s, mesos_v1_scheduler_Call *call);

/* ---- mesos_machine.c ---- */
void sim_machine_start(struct machine *a);               /* its agent process */
void sim_machine_stop(struct machine *a, bool reboot);   /* tasks go on, unless the whole machine went down */
void machine_replace(struct machine *a);             /* by an empty one at its address */
void machine_line_ended(struct machine *a);
void machine_message(struct machine *a, dcos_Method method, struct str payload);
/* The answer to the registration with that number. */
void machine_registered(struct machine *a, uint64_t call, struct str reply, const struct err *e);
struct chore *machine_chore(const struct machine *a, const char *framework_id, const char *id);

/* ---- mesos_scheduler.c ---- */
void scheduler_start(struct scheduler *s);           /* subscribe, now and whenever the session ends */
void scheduler_session_ended(struct scheduler *s);
void scheduler_event(struct scheduler *s, struct str payload);
void scheduler_leave(struct scheduler *s);           /* for ever */
struct scheduler *scheduler_find(struct cluster *c, const char *framework_id);      /* NULL: not one of them */
bool scheduler_lives(const struct job *j);          /* as far as it knows */
struct job *scheduler_job(const struct scheduler *s, const char *id);

/* ---- mesos_chaos.c ---- */
void cluster_check(struct cluster *c);               /* what holds at any time */
void mesos_run(uint64_t seed, struct chaos_figures *out);    /* cluster_fail when something is wrong */

/* ---- mesos_lost.c ---- */
void lost_run(uint64_t seed, struct chaos_figures *out);     /* machines stop answering; ends the process when something is wrong */
