/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Apps, groups and deployments as plain data. model.h owns and changes them. The code in this folder
 * only reads them and never follows `ma`, so the simulator can build them without a master.
 */
#pragma once

#include "net/base/list.h"
#include "net/base/map.h"
#include "roles/master/marathon/scheduler/match.h"
#include "roles/master/marathon/scheduler/plan.h"
#include "roles/master/marathon/scheduler/strikes.h"

struct app_timer;
struct marathon;

/* clang-format off */
struct failure {                    /* owned strings; task_id NULL: none */
	char *task_id, *host, *agent_id, *message, *version;
	int state;
	int64_t unix_us;
	unsigned times;                     /* consecutive failures seen by this master */
	bool outdated;                      /* this master saw its configuration replaced */
	int64_t mended_us;                  /* app_mended_us once that has passed, else 0 */
};

/* Offer statistics since the app began to wait. */
struct launch_stats {
	int64_t since_us;                       /* wall clock; 0: not waiting */
	int64_t processed, unused, last_used_us, last_unused_us;
	int64_t rejected[REJECT_COUNT];
};

/* An app's last good version. That version keeps serving until the new version has proven itself. */
struct fallback {
	struct spec *spec;                      /* owned; NULL: none */
	bool loaded;
	int64_t to_launch;
	struct strikes strikes;
	int64_t pause_until_us;                 /* wall clock; after one that ended young */
};

struct app {
	struct marathon *ma;                    /* borrowed */
	char *id;
	struct spec *spec;                      /* owned; NULL: removed, but instances remain to be killed */
	struct instance **instances;            /* the array and the instances are owned */
	size_t instance_count, instance_cap;
	struct deployment *deployment;          /* borrowed; NULL: none */
	uint32_t deployment_step;               /* the last one with an action for this app */
	const char *original_version;           /* borrowed from `deployment`, and valid only with it; NULL: a new app */
	bool volumes_given_up;                  /* since its removal; those restored later stay */
	bool changing;                          /* a change of it is being stored */
	struct list dirty;                      /* in ma->dirty: needs reconciling */
	struct list queued;                     /* in ma->queue: it or its fallback has to_launch > 0 */
	int64_t to_launch;                      /* instances that wait for an offer */
	int64_t delay_us, delay_until_us;       /* backoff; until is loop time, as it is not stored */
	struct { int64_t count, since_us, last_us; } vain;       /* instances in a row that ended young; wall clock of the first launch */
	bool delayed;                           /* it was backing off when last reconciled */
	struct app_timer *wake;                 /* owned; when to decide about it again */
	bool done;                              /* result of the last reconcile */
	enum wait waits;
	int64_t waiting, waiting_of;
	struct launch_stats stats;
	struct failure failure;
	struct strikes strikes;                 /* of the current configuration */
	struct fallback fallback;
	char *left_agent;                       /* the last one that a drain made it leave, or NULL */
	int64_t files_awaited_us;               /* loop time since which it awaits the offer of the agent with its files; 0: not so */
	int64_t volume_stop_us;                 /* wall clock of a stop for a move or restore, until it is done */
	bool finished;                          /* the last instance to end had no error */
	bool has_run;                           /* this leader has seen its configuration run */
	int64_t writers;                        /* those runs, less the ones that provably left its volumes unchanged */
	uint16_t open_port;                     /* on which its last ready instance listened, without a check of its own; 0: none */
	uint16_t closed_port;                   /* was open before a restart, and is not open again yet; 0: none */
	int64_t check_failed_us;                /* wall clock; since then its check is no verdict on an update (app_note_check); 0: it is */
	bool needs_admission;                   /* of the new instances in an update (../admission.h) */
	int64_t cut_short_us;                   /* wall clock: the start of the last instance that was killed before it came up */
	int64_t cut_young_us;                   /* likewise, of one that had no check to say whether it had come up */
	bool released;                          /* from its deployment's order, before its step (order.h) */
	rec_Ends ends;                          /* owned strings; config NULL: none (ends.h) */
	int64_t nodes;                          /* with everyNode: how many should have an instance */
};

/* An explicitly created group. Owned strings. See ../groups.c. */
struct group {
	char *id;
	bool enforce_role;
	char **dependencies;                    /* ids of groups */
	size_t dependency_count;
};

struct original { char *id, *version; };        /* owned; version NULL: the app did not exist */

struct deployment {
	struct list link;                       /* in ma->deployments, oldest first */
	char *id, *version;
	int64_t unix_us;
	struct action *actions;                 /* by step */
	size_t action_count;
	uint32_t step, step_count;              /* step: the current one, from 0 */
	struct original *originals;
	size_t original_count;
	bool announced, ending;                 /* the step's event was sent; its end is being stored */
	char *blame;                            /* why it must be rolled back, or NULL */
	struct deployment_cause *cause;         /* owned: what `blame` puts into words */
	int64_t blamed_us;                      /* loop time */
	bool for_good;                          /* the rollback failed and is not retried */
	bool is_held;                           /* its last step must not end (../admission.h) */
	int64_t complete_us;                    /* loop time since which only that keeps it; 0: not so */
	bool has_waiters;                       /* some app waits for others rather than for its step */
	bool has_grace;                         /* its kills use grace_s; not stored, so only under this leader */
	int64_t grace_s;
	bool marked;                            /* scratch flag for change.c */
};

/* clang-format on */

/* What the decisions know about the cluster. Everything is borrowed. */
struct cluster_facts {
	const struct map *apps;   /* id -> struct app */
	const struct map *groups; /* id -> struct group */
	const struct map
		*pulls; /* pulls_key -> struct pull_status; NULL: this master cannot pull */
	int64_t now_us; /* loop time */
	int64_t unix_us;
	int64_t elected_us;    /* wall clock: since when this master leads */
	int64_t lost_grace_us; /* least wait before an instance on a lost machine is replaced */
	/* Looks up whether an agent is connected and answers. Changes nothing. */
	bool (*agent_answers)(void *arg, const char *agent_id);
	void *arg;
};

static inline const struct app *facts_app(const struct cluster_facts *f, const char *id)
{
	return map_find_c(f->apps, id);
}

/* Returns how many tasks of the current configuration have ended and are not replaced. */
int64_t app_ended(const struct app *app);
/* Whether one of those tasks has failed. */
bool app_has_failed(const struct app *app);
/* Returns how many tasks should run now. */
int64_t app_wanted(const struct app *app);
/* Gives the app to the deployment until the end of `step`. */
void deployment_lock_app(struct deployment *d, struct app *app, uint32_t step);
/* Sets original_version in the apps that the deployment has just locked. */
void deployment_note_originals(const struct deployment *d, const struct map *apps);
/* Returns the version that the app's deployment replaces by a newer configuration, or NULL. */
const char *app_replaced_version(const struct app *app);
/*
 * With readySeconds: returns the instance of the current version that has run longest without
 * becoming ready. Otherwise NULL.
 */
const struct instance *app_longest_unready(const struct app *app, int64_t unix_us);
/* Whether a health check fails because the image lacks the check's program. */
bool instance_lacks_checker(const struct instance *i);
/*
 * Call after each update of an instance. It notes when no instance is ready and a check fails that
 * has passed before, or whose program is missing. Such a check does not block the next update.
 */
void app_note_check(struct app *app, const struct instance *i, int64_t unix_us);
