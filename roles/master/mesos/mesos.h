/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The Mesos master: agents, frameworks, offers, tasks. There is one scheduler interface: the
 * built-in Marathon subscribes with a sink and makes the same calls as a framework on
 * /api/v1/scheduler.
 *
 * The master offers the agents' free resources to schedulers, which it calls frameworks, and each
 * answers with the tasks to launch. model/ and allocator/ are pure; turn.c carries their actions
 * out.
 *
 * A turn of the leader stays under 100 ms at any size (tests/e2e/masters/limits_cluster.sh). So a
 * turn takes a few hundred status updates and one batch of offers. A worker renders the large
 * documents (api/documents.h), and a fork writes other long answers (net/http/aside.h).
 *
 * A new leader starts warm: nodes are connected to it already (roles/node/masters/standby.h) and
 * register with a digest of their tasks, which it has decoded before (task_cache.h). Both only save
 * time.
 *
 * An update fails no request only if every node routes to the new task before the old one stops:
 *
 *   supervisor's check --> status --> view row (opening, healthy, draining) --> dns, lb, edge
 *   Marathon <-- visible <-- master <-- "in effect", one answer from each node <---'
 *
 * A task without checks is `opening` until its agent sees its ports listen. A kill waits for one
 * round of answers, at most a second, and for edges that still run requests (busy.h). A draining
 * row survives a change of leader.
 */
#pragma once

#include "net/http/http.h"
#include "net/rpc.h"
#include "proto/mesos.pb.h"
#include "proto/mesos_scheduler.pb.h"
#include "roles/master/master.h"
#include "roles/mesos/resources.h"

struct mesos;
struct sched;       /* one subscribed scheduler connection */

/*
 * Receives a scheduler's events, which are borrowed. `closed`: the session ended (failover,
 * teardown, lost leadership); its struct sched is invalid once the callback returns, as after
 * mesos_disconnect.
 */
struct sched_sink {
	void (*event)(void *arg, const mesos_v1_scheduler_Event *ev);
	void (*encoded)(void *arg, struct str ev);      /* optional; replaces `event` and gets protobuf bytes */
	void (*closed)(void *arg, const char *reason);
	void *arg;
	/* Optional. Called when mesos_task_visible becomes true, or the task's agent has moved. */
	void (*visible)(void *arg, const char *task_id);
	const char *pid;               /* a driver's "scheduler-1@10.0.0.5:40123", copied; or NULL */
};

/* Parses a rate such as "100/1mins" as the pause between agent removals. "0" or NULL: none. */
int mesos_removal_pause(const char *rate, int64_t *out_us, struct err *e);
/* Parses a percentage of agents, such as "20%", as a fraction. */
int mesos_missing_max(const char *percent, double *out, struct err *e);
/* "drf" or "random" */
int mesos_sorter(const char *name, bool *out_random, struct err *e);

/*
 * Validate flags at startup. Errors: E_USAGE. The caller owns *out, which is NULL without a domain.
 */
int rules_check_minimum(const char *text, struct err *e);
int rules_region(const char *domain, char **out, struct err *e);
extern const struct kv_table *const mesos_tables[];        /* of the replicated state */
/* Registers its tables and commands with m->store; call before store_start. */
struct mesos *mesos_new(struct master *m);
void mesos_free(struct mesos *ms);
/*
 * Called after this master is elected. Loads agents, frameworks and intents from the store, one
 * batch per turn, so that it keeps talking to the other masters. `ready` runs on the loop, possibly
 * at once, and may call mesos_lead; mesos_lead(ms, false) cancels it.
 */
void mesos_prepare(struct mesos *ms, void (*ready)(void *arg), void *arg);
/* Starts leading with the loaded model, or stops leading and closes all sessions. */
void mesos_lead(struct mesos *ms, bool leads);
/* Updates the masters' view rows after a membership or address change, if this master leads. */
void mesos_masters_changed(struct mesos *ms);

/*
 * Subscribes a scheduler. If info->id is NULL, the framework gets a new ID. Events (SUBSCRIBED
 * first) arrive in later turns, never during this call. Returns NULL with E_INVALID or E_NOTLEADER
 * on failure.
 */
struct sched *mesos_subscribe(struct mesos *ms, const mesos_v1_FrameworkInfo *info, bool force, struct sched_sink sink, struct err *e);
/* Ends a session whose connection closed. The framework stays for its failover_timeout. */
void mesos_disconnect(struct sched *s);
const char *sched_framework_id(const struct sched *s);
/* Handles any call except SUBSCRIBE. call->framework_id must be the session's. */
int mesos_call(struct mesos *ms, struct sched *s, const mesos_v1_scheduler_Call *call, struct err *e);

/* RPC methods of agents: AGENT_REGISTER, TASK_UPDATE … and the connection's end. */
extern const struct rpc_method mesos_rpc_methods[];
extern const size_t mesos_rpc_method_count;
struct mesos *mesos_of_peer(struct rpc_peer *p);   /* rpc arg is struct master * */
void mesos_agent_gone(struct mesos *ms, struct rpc_peer *p);

/* Routes: /api/v1/scheduler, /state, /tasks, /slaves, /frameworks, /version, /health, /redirect, /metrics/snapshot … served on 5050 and behind /mesos. */
extern const struct route mesos_routes[];          /* arg: struct mesos * */
/* Adds mesos_routes, with the authentication that the --authenticate-http-… flags require. */
void mesos_routes_add(struct http_routes *rs, struct mesos *ms);
/* Guard for struct http_routes: rejects unauthenticated requests where the route requires it. */
const struct route *http_auth_guard(void *ms, struct http_req *r);
/* Also accepts messages from libmesos drivers on these routes. */
void mesos_serve_drivers(struct mesos *ms, struct http_routes *rs);
/*
 * Call before serving. Fails if --credentials or --acls is unreadable, or required credentials are
 * missing.
 */
int mesos_read_credentials(struct mesos *ms, struct err *e);
/* Call before serving. Fails if --rate-limits is unreadable or invalid. */
int mesos_read_rates(struct mesos *ms, struct err *e);

/*
 * Whether the task is running and healthy, and every connected node routes its names and virtual
 * IPs to it (nodes that do not confirm are waited for up to a second). Becomes false again after a
 * failed check or a kill.
 */
bool mesos_task_visible(struct mesos *ms, const char *framework_id, const char *task_id);
/* Returns the task's encoded mesos.v1.TaskInfo (borrowed); empty if the task is unknown. */
struct str mesos_task_info(struct mesos *ms, const char *framework_id, const char *task_id);

/* Calls fn with each active agent's total and unallocated resources, to explain shortages. */
void mesos_each_agent(struct mesos *ms, bool (*fn)(void *arg, const mesos_v1_AgentInfo *info, const struct resources *total,
						     const struct resources *free), void *arg);
/*
 * An agent that is marked unreachable and has not returned or been marked gone. The strings are
 * borrowed from the agent. If ms is NULL, there are none.
 */
struct unreachable_agent { const char *id, *name, *ip; int64_t since_us; };
bool mesos_unreachable(struct mesos *ms, const char *agent_id, struct unreachable_agent *out);
void mesos_each_unreachable(struct mesos *ms, void (*fn)(void *arg, const struct unreachable_agent *a), void *arg);
/* Gets an agent's current host name and address, both borrowed. Returns false if it is unknown. */
bool mesos_agent_address(struct mesos *ms, const char *agent_id, const char **out_host, const char **out_ip);
/*
 * Gets an agent's total and used cpus and mem in thousandths, without offers; 0 if not connected.
 */
void mesos_agent_use(struct mesos *ms, const char *agent_id, int64_t *out_cpus, int64_t *out_mem, int64_t *out_cpus_used, int64_t *out_mem_used);
/*
 * Gets the agent's free unreserved resources, including offered ones. The caller releases *out.
 * Returns false, with *out empty, if the agent is not connected.
 */
bool mesos_agent_spare(struct mesos *ms, const char *agent_id, struct resources *out);
/* Likewise for these roles, which may include "*". Dynamic reservations are left out. */
bool mesos_agent_usable(struct mesos *ms, const char *agent_id, const char *const *roles,
			size_t role_count, struct resources *out);
/* Returns the scalars that a role's quota still allows; INT64_MAX: unlimited. */
struct resources mesos_quota_left(struct mesos *ms, const char *role);
struct jw;
/*
 * Writes an object that explains a task, or a framework by ID or name: summary, waitingFor,
 * timeline. Returns false if `id` is unknown.
 */
bool mesos_explain(struct mesos *ms, const char *id, struct arena *a, struct jw *w);
/*
 * Writes the member `offers`: how many agents each rule keeps from being offered to the framework.
 */
void mesos_explain_offers(struct mesos *ms, const char *framework_id, struct arena *a, struct jw *w);
/*
 * Returns why an agent cannot run tasks, as a phrase that follows "which" ("is drained: …"), or
 * NULL if it can. *out_host: its host name, or its ID if it is no longer known.
 */
const char *mesos_agent_trouble(struct mesos *ms, const char *agent_id, struct arena *a, const char **out_host);
/* Whether the agent does not answer, but is not lost because too many others are silent too. */
bool mesos_agent_in_outage(struct mesos *ms, const char *agent_id);
/* Gets the address of an agent's API, for proxies. Returns false if it is unknown. */
bool mesos_agent_addr(struct mesos *ms, const char *agent_id, struct sock_addr *out);
/*
 * Gets the connection of the agent with that address, borrowed for this turn. Errors: E_NOTLEADER,
 * E_BUSY (it is not connected), E_DENIED (there is no such agent).
 */
int mesos_agent_peer(struct mesos *ms, const char *ip, struct rpc_peer **out, struct err *e);
/* The id of the agent that has registered on p, borrowed for this turn, or NULL. */
const char *mesos_agent_id(struct rpc_peer *p);
