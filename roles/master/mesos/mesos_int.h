/* SPDX-License-Identifier: Apache-2.0 */
/* Declarations shared by the I/O files of this folder. */
#pragma once

#include "proto/mesos_operator.pb.h"
#include "net/base/timing.h"
#include "roles/mesos/jsonp.h"
#include "roles/node/access/access.h"
#include "roles/node/log_toggle.h"
#include "roles/mesos/credentials.h"
#include "roles/master/mesos/model/model.h"
#include "roles/master/mesos/model/rates.h"
#include "roles/master/mesos/model/registry.h"

struct mesos {
	struct master *master;              /* borrowed */
	struct loop *loop;
	struct model *model;                /* NULL: this master does not lead */
	struct model *coming;               /* the next `model` while it loads; see mesos_prepare */
	struct task_cache *tasks;           /* owned; NULL while this master leads */
	struct loop_timer read_ahead;
	struct { uint64_t seq; int64_t us; } looked;    /* the view's version at the last read_ahead */
	struct registry_cursor read;
	int64_t read_since_us;
	struct loop_timer read_more;
	void (*ready)(void *arg);
	void *ready_arg;
	void (*drain_changed)(void *arg);   /* mesos_on_drain */
	void *drain_arg;
	struct loop_defer flush;
	struct outbox spare;                /* the last turn's emptied outbox, for reuse */
	struct loop_timer timer;
	struct loop_timer past;             /* loads the next history rows */
	char *history_key;                     /* the last history key loaded; NULL: none */
	struct loop_timer whitelist;        /* reloads the whitelist file */
	struct list conns, scheds;          /* live struct agent_conn and struct sched */
	struct list dead_conns, dead_scheds;/* freed after a flush: acts may refer to them */
	struct list proposals;
	struct list held;                   /* turn.c: messages to agents that wait for held_timer */
	struct loop_timer held_timer;
	struct list late;                   /* turn.c: connections whose status updates wait for late_timer */
	struct loop_timer late_timer;
	int64_t turn_us;                    /* the loop time of the turn that has taken so many updates: */
	size_t turn_updates;
	int64_t offers_due_us;              /* they are put off until then at most */
	struct list large_calls;            /* sched_api.c: the queue of v1_read_large */
	struct list awaits;                 /* struct await, owned: see ACT_VIEW_AWAIT */
	struct master_metrics metrics;      /* as of the last refresh */
	struct drivers *drivers;            /* libprocess.c; owned */
	struct credentials credentials;     /* for drivers and HTTP */
	struct acls *acls;                  /* owned; NULL: none */
	struct rates rates;
	struct timing allocation, latency, fetch, store;    /* allocator runs and their delay; state loads and writes */
	struct documents *documents;
	struct log_toggle log;
	struct list asks;                   /* ask.c: probes in progress */
	struct map asked;                   /* the same, by agent ID */
	struct list followers;              /* operator_stream.c: subscribers of /api/v1 events */
};

struct leader_info;
struct jw;

/* ---- turn.c ---- */
/*
 * Call before each event for the model: sets its clocks and schedules a flush. Only while leading.
 */
struct model *mesos_enter(struct mesos *ms);
/*
 * Flushes the model and the view now, not at the end of the turn. Call from a loop callback, while
 * leading.
 */
void mesos_settle(struct mesos *ms);
/* Like mesos_subscribe, with a full SUBSCRIBE call. A newer session always wins. */
struct sched *mesos_subscribe_call(struct mesos *ms, const mesos_v1_scheduler_Call_Subscribe *call, struct sched_sink sink, struct err *e);
/* Like mesos_call, with the permissions of `who`. */
int mesos_call_as(struct mesos *ms, struct sched *s, const struct subject *who,
		  const mesos_v1_scheduler_Call *call, struct err *e);

struct rpc_peer *turn_peer(const struct conn *c);      /* of an agent; NULL: closed */
/* Stops leading: closes all sessions and connections, fails waiting requests, frees the model. */
void turn_stop(struct mesos *ms);
void turn_free(struct mesos *ms);

/* ask.c */
/*
 * Probes the agent's machine and calls agents_answered if it replies. peer: its connection or NULL.
 */
void machine_ask(struct mesos *ms, const struct rpc_peer *peer, struct str agent_id);
void machine_ask_stop(struct mesos *ms);

/* http_auth.c */
/* Returns NULL if there is no access control, as in tests. */
const struct access_door *mesos_door(const struct mesos *ms);
/* access_permits_action for a request whose arg is struct mesos. */
bool mesos_permits(struct http_req *r, enum mesos_action action, const char *object);
/* Returns r's authenticated principal, in its arena. NULL if none, or if the route needs none. */
const char *http_auth_principal(const struct mesos *ms, struct http_req *r);
/* Like http_auth_principal, even if the route needs no authentication. */
const char *http_auth_known(void *ms, struct http_req *r);

/* libprocess.c; NULL ok */
void drivers_free(struct drivers *ds);
size_t drivers_waiting(const struct drivers *ds);                                 /* calls delayed by rate limits */

/* documents.c; see api/documents.h */
struct documents *documents_new(struct mesos *ms);
bool documents_free(struct documents *ds);                 /* false: a worker still renders; keep its inputs */
uint64_t documents_shared(const struct documents *ds);     /* requests served from a shared rendering */

/* operator_api.c: POST /api/v1 */
void operator_api_call(struct http_req *r);
/* operator_changes.c */
/* Returns a waiter that answers r with `status` on success, or with the error. */
struct pending *operator_wait(struct http_req *r, int status);
/* fails a waiter whose change never started */
void operator_refuse(struct pending *p, const struct err *e);
void operator_operate(struct mesos *ms, struct http_req *r, const char *agent_id, const mesos_v1_Offer_Operation *op);
void operator_teardown_of(struct mesos *ms, struct http_req *r, const char *framework_id);
/* operator_files.c */
void operator_files_browse(struct http_req *r);
void operator_files_read(struct http_req *r);
void operator_files_download(struct http_req *r);
void operator_files_debug(struct http_req *r);
/* operator_roles.c */
void operator_roles_v0(struct http_req *r);
void operator_weights_v0(struct http_req *r);
void operator_put_weights_v0(struct http_req *r);
void operator_quota_v0(struct http_req *r);
void operator_post_quota_v0(struct http_req *r);
void operator_delete_quota_v0(struct http_req *r);
/* operator_stream.c: sends a mesos.v1.master.Event to all subscribers; closes their streams */
void operator_stream_event(struct mesos *ms, struct str event);
void operator_stream_stop(struct mesos *ms);

/* sched_api.c: POST /api/v1/scheduler */
void sched_api_call(struct http_req *r);

/* history_read.c: loads past tasks last, while the model is already serving */
void history_read_start(struct mesos *ms);
void history_read_stop(struct mesos *ms);

/* registry_json.c: GET /registrar(1)/registry */
void registry_get(struct http_req *r);

/* maintenance_api.c */
void maintenance_get_schedule(struct http_req *r);
void maintenance_post_schedule(struct http_req *r);
void maintenance_get_status(struct http_req *r);
void maintenance_post_down(struct http_req *r);
void maintenance_post_up(struct http_req *r);

/* replies.c */
/* Whether this master leads. If not, r was answered with a redirect to the leader or 503. */
bool mesos_leads_or_redirect(struct mesos *ms, struct http_req *r);
void redirect_to_leader(struct http_req *r, const struct leader_info *leader, struct str target);

/* flags.c */
size_t endpoints_flags(struct mesos *ms, struct arena *arena, mesos_v1_Flag **out);      /* sorted by name */
void endpoints_flags_json(struct mesos *ms, struct buf *out);                     /* {"name":"text",...} */

/* system_load.c */
void system_load_tell(metric_fn *fn, void *arg);
