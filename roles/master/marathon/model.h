/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Marathon's in-memory model: the contents of the store's tables, plus state that is lost with
 * the leader (backoff, offers, waiting clients). Each file has its own header and calls only the
 * files below it in this list:
 *
 *   api/          requests -> changes: api/api_int.h
 *   session.c     the scheduler's side of mesos.h: subscribe, updates
 *   step.c        once per loop iteration: asks scheduler/decide.h about dirty apps and deployments, and acts
 *   drain.c       marks instances that must leave their agent; drain_plan.c looks for room
 *   change.c      one request's change of apps: conflicts, deployment, one replicated command, then the model
 *   offers.c      offers -> instances, replicated before they are launched
 *   api/events*.c, api/out*.c   events and replies; waiting.c, failing.c, survey.c: diagnostics
 *   kill.c        killing tasks
 *   records.c     tables, commands, loading
 *   model.c       apps, instances, deployments; groups.c, reservations.c, roles.c: the rest of the model
 *   calls.c       calls to the master
 */
#pragma once

#include "net/json.h"
#include "net/protobuf/pb_util.h"
#include "roles/master/marathon/definition/app.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/marathon/marathon.h"
#include "roles/master/marathon/scheduler/match.h"
#include "roles/master/marathon/event_history.h"
#include "roles/master/marathon/scheduler/state.h"
#include "roles/master/marathon/survey.h"
#include "roles/master/mesos/mesos.h"
#include "roles/master/sched_client/sched_client.h"
#include "roles/mesos/task.h"

#define SERVICE_PORT_MIN 10000      /* --local_port_min */
#define SERVICE_PORT_MAX 20000      /* --local_port_max, not included */
#define STORE_TIMEOUT_US HOUR       /* long, so that a slow disk cannot leave the outcome unknown */

struct app_timer {
	struct loop_timer timer;
	struct app *app;                        /* its owner */
};

/* Resources on one agent that an instance with persistent volumes keeps between its tasks (reservations.c). Owned strings. */
struct reservation {
	char *id, *app_id, *agent_id, *role;    /* role: the role it is reserved for */
	bool proven, given_up;
	int64_t used_us;                        /* loop time its last instance was removed; 0: not under this leader */
};

/* The names follow Marathon 1.7. */
#define MARATHON_METRICS(X) \
	/* type         name                                          field              unit           meaning */ \
	X(METRIC_GAUGE,   "marathon.apps.active.gauge",                 apps,              "apps",        "apps that are defined") \
	X(METRIC_GAUGE,   "marathon.pods.active.gauge",                 pods,              "pods",        "pods that are defined") \
	X(METRIC_GAUGE,   "marathon.deployments.active.gauge",          deployments,       "deployments", "deployments in progress") \
	X(METRIC_COUNTER, "marathon.deployments.counter",               deployments_begun, "deployments", "deployments begun") \
	X(METRIC_GAUGE,   "marathon.instances.running.gauge",           running,           "instances",   "instances in TASK_RUNNING") \
	X(METRIC_GAUGE,   "marathon.instances.staged.gauge",            staged,            "instances",   "instances launched but not running yet") \
	X(METRIC_GAUGE,   "marathon.instances.inflight-kills.gauge",    killing,           "instances",   "instances being killed") \
	X(METRIC_COUNTER, "marathon.tasks.launched.counter",            launched,          "tasks",       "tasks launched") \
	X(METRIC_COUNTER, "marathon.mesos.offers.incoming.counter",     offers,            "offers",      "offers received") \
	X(METRIC_COUNTER, "marathon.mesos.offers.declined.counter",     offers_declined,   "offers",      "offers declined") \
	X(METRIC_COUNTER, "marathon.mesos.calls.revive.counter",        revives,           "calls",       "REVIVE calls sent") \
	X(METRIC_COUNTER, "marathon.mesos.calls.suppress.counter",      suppresses,        "calls",       "SUPPRESS calls sent")
struct marathon_metrics { MARATHON_METRICS(METRIC_FIELD) };

struct group_quota;

struct marathon {
	struct master *master;                  /* borrowed, as are loop and store */
	struct loop *loop;
	struct store *store;
	bool leads, loaded;
	struct map apps;                        /* id -> struct app, owned */
	struct app **by_id;                     /* the apps sorted by id; NULL: must be rebuilt */
	struct map instances;                   /* task id -> struct instance, owned */
	struct map on_agents;                   /* agent id -> the first of its instances */
	struct map reservations;                /* id -> struct reservation, owned */
	struct map reservation_users;           /* id -> number of instances, which is never 0 */
	struct map groups;                      /* id -> struct group, owned */
	struct map roles;                       /* name -> struct marathon_role, owned: roles.c */
	bool roles_changed;                     /* since they were last sent to the master */
	struct list deployments, dirty, queue;
	struct ended_deployment *outcomes;      /* see outcomes.h */
	char cancelled[64][37];                 /* ids of the last cancelled deployments; a ring */
	size_t cancelled_count;                 /* ever */
	/* Adds what the runs of a group's jobs take of its quota. Metronome, which depends on us, sets it. */
	void (*add_runs)(const struct metronome *me, const char *group, struct group_quota *used);
	/* Hears of each app that a user stops or removes. The projects, which depend on us, set it. */
	void (*on_halt)(struct master *m, const char *id, bool has_finished);
	/* Whether a Compose project has the default `reach`. The projects set this too. */
	bool (*reaches_all)(const struct master *m, const char *project);
	struct list changes, launches, acks;    /* being stored */
	struct change *stored_changes;          /* a large one and those after it in the log: they reach the model in the next turn */
	struct list parked;                     /* requests that wait for a change of the same app */
	/* number of definitions that use each port */
	uint16_t service_ports[SERVICE_PORT_MAX - SERVICE_PORT_MIN];
	struct map published;                   /* uint32_t port -> the same number for published ports */
	int64_t last_version_us;
	struct warnings *warnings;              /* warnings.c; NULL: must be rebuilt */
	struct uuid1 uuid;
	struct loop_defer step;
	struct list bodies;                  /* large request bodies; a worker parses the first */
	struct map pulls;                       /* see pull_ahead.h */
	struct loop_timer step_later;           /* the next step of a large deployment */
	int64_t put_off_us;                     /* loop time since a large dirty app waits for a short turn; 0: it does not */
	bool deployment_has_ended;              /* since the last step */
	struct loop_timer end_retry;            /* deployments whose end could not be stored */

	/* session.c */
	struct sched_client client;
	struct propose id_propose;

	struct marathon_metrics metrics;

	struct deployment_log *deployment_log;  /* NULL until it is needed */

	/* drain.c */
	struct loop_timer drain_look;
	size_t leaving_agents;

	/* survey.c */
	int64_t surveyed_us, surveyed_agents;   /* a turn of the loop, and the agents tested in it */

	/* events.c */
	struct list subscribers;
	struct loop_timer heartbeat;
	/* a client has subscribed under this leader and may reconnect for missed events */
	bool events_wanted;
	struct event_history history;

	/* live.c */
	const struct marathon_listener *listener;     /* NULL: no listener */
	void *listener_arg;
};

void model_clear(struct marathon *ma);
struct cluster_facts model_facts(struct marathon *ma);       /* valid for this turn */

void step_soon(struct marathon *ma);                         /* runs step.c at the end of this loop iteration */
void step_next_turn(struct marathon *ma);                    /* instead, after other clients were served */
void live_app_changed(const struct app *app);                /* may precede the change: the page reads it later */
void live_deployments_changed(struct marathon *ma);
struct app *app_find(struct marathon *ma, const char *id);
struct app *app_get_or_new(struct marathon *ma, const char *id);
/* sorted; valid until an app is added or removed */
struct app *const *apps_by_id(struct marathon *ma, size_t *out_count);
/* takes s; counts service ports; NULL: removed */
void app_set_spec(struct app *app, struct spec *s);
void app_touch(struct app *app);                             /* reconciles it in this loop iteration */
void app_release(struct app *app);                           /* frees it if nothing refers to it */
void app_delay(struct app *app);                             /* a launch failed: back off */
void app_drop_fallback(struct app *app);
void app_delay_reset(struct app *app);
void app_set_failure(struct app *app, const rec_TaskFailure *f);
void app_set_ends(struct app *app, const rec_Ends *ends);    /* copies; it may point into the app's own */
rec_TaskFailure app_failure_record(struct app *app);         /* with its ends; borrows from app */
struct instance *instance_new(struct app *app, const rec_Instance *r);     /* added to the model */
#define instance_each_on(ma, agent_id, i) \
	for (struct instance *i = map_find_c(&(ma)->on_agents, agent_id); i; i = i->next_on_agent)
void instance_set_ips(struct instance *i, char *const *ips, size_t count);
/* copies `seen` */
void instance_set_check(struct instance *i, size_t k, const mesos_v1_CheckResult *seen);
void instance_remove(struct instance *i);                    /* removes it from the model and frees it */
rec_Instance instance_record(const struct instance *i);      /* borrows from i */
struct deployment *deployment_new(const rec_Deployment *r);
void deployment_free(struct deployment *d);                  /* NULL ok */
/* whether a later change has replaced the app or is removing it */
bool deployment_lost_app(const struct deployment *d, const struct app *app);
/* adds it to the model and locks its apps */
void deployment_add(struct marathon *ma, struct deployment *d);
/* removes it from the model and frees it */
void deployment_drop(struct marathon *ma, struct deployment *d);
struct deployment *deployment_find(struct marathon *ma, const char *id);
void apps_clear(struct marathon *ma);                        /* with instances and deployments */
int64_t version_now_us(struct marathon *ma);                 /* wall clock in whole ms, later than all versions */
void service_ports_count(struct marathon *ma, const struct spec *s, int by);
/* Whether Marathon considers the task ended, which includes TASK_UNKNOWN. */
static inline bool task_ended(mesos_v1_TaskState s) { return task_state_terminal(s) || s == mesos_v1_TaskState_TASK_UNKNOWN; }

static inline bool app_wants_offers(const struct app *app)
{
	return app->spec && app->to_launch > 0 && app->delay_until_us <= loop_now_us(app->ma->loop);
}
