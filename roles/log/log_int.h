/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Declarations shared by the files of the log role.
 *
 *   log.c           flags, component logs
 *   rotation.c      rotation of component logs
 *   node_agent.c    requests to this node's agent
 *   journal.c       logs as entries and live streams; log_reader.c reads the lines
 *   machine.c       machine metrics
 *   metrics.c       dcos-metrics API and the Prometheus scrape; families.c formats it,
 *                   exposition.c reads what tasks serve
 *   procstat.c      metrics of the roles' processes
 *   node_statsd.c   the statsd listener on localhost
 *   task_logs.c     dcos-log API for tasks
 *   agent_router.c  the same APIs under the paths of DC/OS agents
 *   targets.c       service discovery for Prometheus
 *   units.c         this node's components as units
 *   health.c        dcos-diagnostics health API, for this node and the cluster
 *   usage.c         usage history of the machine and its containers; series.c stores it,
 *                   shortage.c reports shortages
 *   tallies.c       history of services; tally_file.c stores it, project_history.c merges it
 *   node_facts.c    this node's part of a diagnostics bundle
 *   bundles.c       diagnostics bundles of the cluster; zip.c writes the archive
 *   other_masters.c requests for the bundles that other masters keep
 *   checks_api.c    the operator's custom checks
 *   log_forward.c   forwarding logs to a collector; collector_watch.c finds one among the tasks
 *   search.c        log search by text, level and time; log_files.c finds the files, scan.c
 *                   parses lines, log_times.c dates them, events.c turns them into events
 */
#pragma once

#include "net/http/http.h"
#include "net/json.h"
#include "roles/log/edge_watch.h"
#include "roles/log/metrics/families.h"
#include "roles/log/metrics/machine.h"
#include "roles/log/metrics/procstat.h"
#include "roles/node/masters/problem_report.h"
#include "roles/node/node.h"

struct log_config {
	struct node_config common;      /* first */
	uint16_t http_port, metrics_port, router_port, agent_port, statsd_port;
	char *forward_url, *forward_headers, *forward_ca, *checks_file;
	int64_t rotate_bytes, rotate_files, rotate_age_us, rotate_every_us, metrics_bytes;
};

struct collector_watch;
struct log_forward;
struct log_rotation;
struct health_service;
struct journal;
struct bundles;

struct logs {
	struct node node;
	struct log_config config;
	struct http_routes routes, scrape_routes;
	struct http_server *http, *scrape;
	struct journal *journal;
	struct bundles *bundles;
	struct log_forward *forward;                     /* NULL: no forwarding */
	struct collector_watch *collector;               /* NULL: only --forward counts */
	struct log_rotation *rotation;
	struct cpu_times cpu_read, cpu_scraped;      /* baseline of CPU shares, set by usage.c */
	/* container metrics as of measured_us (loop clock; 0: never) */
	struct families measured;
	int64_t measured_us;
	int64_t scraped_until_us;                    /* until then, another scrape is expected */
	struct procstat procstat;
	struct health_service *health;
	struct problem_report problems;
	struct edge_watch edge;
	struct tls_ctx *tls;         /* owned; NULL until the node has joined */
	struct view_watch joined;
	struct agent_router *router;
	struct usage_sampler *usage;
	struct recorder *recorder;
	struct node_statsd *statsd;                  /* NULL: no listener */
	char *work_dir, *agent_id;                   /* of this node's agent; NULL if unknown or none */
	int searches;                                /* in progress */
	struct doctor *doctor;                       /* checks_api.c: the run in progress, or NULL */
};

extern const struct route metrics_routes[], scrape_routes[], health_routes[], usage_routes[], search_routes[], task_log_routes[], node_facts_routes[],
			  bundle_routes[], checks_routes[], log_routes[];      /* arg: struct logs */

/* ---- node_agent.c ---- */
/*
 * Returns the node's Authorization header for a request to one of its roles. NULL while that role
 * is not running here, because a task could listen on its port and steal the token.
 */
const char *logs_own_header(struct logs *lg, const char *role, struct arena *a);
/*
 * Sends a request to this node's agent or master with the node's credentials. If the node has none,
 * the connection is refused, which is cheap.
 */
struct http_call *logs_ask_agent(struct logs *lg, const char *path,
				 void (*done)(struct http_call *c, const struct http_answer *a, const struct err *e), void *arg);
struct http_call *logs_ask_master(struct logs *lg, const char *path,
				  void (*done)(struct http_call *c, const struct http_answer *a, const struct err *e), void *arg);
/* takes the ID and work directory from /state */
void logs_learn_agent(struct logs *lg, const struct http_answer *state);

/* ---- log_files.c ---- */
/* Call fn for each file NAME.log of the state directory. */
void logs_each(struct logs *lg, void (*fn)(struct logs *lg, const char *file, void *arg), void *arg);

/* ---- rotation.c ---- */
struct log_rotation *log_rotation_start(struct logs *lg);
void log_rotation_stop(struct log_rotation *r);

/* ---- units.c ---- */
struct unit {
	const char *id;                /* "dcos-mesos-master.service" */
	const char *name, *description;
	const char *role;              /* the role that implements it: "master" */
	bool on_masters, on_agents;
	const char *instead_of;        /* ID of the unit it replaces on public agents, or NULL */
};
extern const struct unit units[];                /* ended by .id = NULL */
const char *unit_of_role(const char *role);      /* a role's main unit; the role name if it has none */
/* whether this node is a master, an agent */
void units_where(const struct logs *lg, bool *master, bool *agent);
/* Calls fn with the health of each unit of this node. `output` describes the problem, or is "". */
void units_each(const struct logs *lg, void (*fn)(void *arg, const struct unit *u, bool healthy, const char *output), void *arg);
/* Reports the roles that are down, except those that the leader misses by itself. */
void units_find_problems(struct logs *lg);

/* ---- health.c ---- */
struct health_service *health_new(struct logs *lg);
void health_free(struct health_service *h);                      /* NULL ok */
const char *health_own_id(const struct logs *lg, struct arena *a);      /* ID of this node's master or agent; "" if unknown */
/* The cluster's ID, in the arena; "" if unknown. */
const char *health_cluster_id(const struct logs *lg, struct arena *a);
/* Calls fn for each node. role: "master", "agent" or "agent_public"; agent_id: NULL for masters. */
void health_each_node(const struct logs *lg, void (*fn)(void *arg, const char *ip, const char *role, const char *agent_id), void *arg);

/* ---- agent_router.c ---- */
extern const struct router_mode agent_router_mode;
struct agent_router *agent_router_new(struct logs *lg, uint16_t port);       /* port 0: do not listen */
void agent_router_take_tls(struct agent_router *ar, struct tls_ctx *tls);
yyjson_val *agent_router_traffic(const struct agent_router *ar, struct arena *a);
void agent_router_free(struct agent_router *ar);         /* NULL ok */

/* ---- metrics.c ---- */
#define AGENT_CONTAINERS "/containers?names=true"
void metrics_measured(struct logs *lg, yyjson_val *containers);      /* caches the agent's /containers for scrapes */

/* ---- node_statsd.c ---- */
/* Returns NULL if the port is 0, or if it is in use, which is logged. The others accept NULL. */
struct node_statsd *node_statsd_new(struct loop *l, uint16_t port);
/* Returns an array of what statsd_write() writes. */
yyjson_val *node_statsd_metrics(const struct node_statsd *s, struct arena *a);
void node_statsd_free(struct node_statsd *s);

/* ---- targets.c ---- */
void targets_get(struct http_req *r);                    /* handler that lists Prometheus scrape targets */
/* Returns the first URL (heap) at which a task of this node serves metrics. NULL: none, or no ID. */
char *targets_url_of(const struct logs *lg, const char *task_id);

/* ---- usage.c ---- */
struct usage_sampler *usage_new(struct logs *lg);
/* Reports the running containers that have lately lost a process for lack of memory. */
void usage_find_problems(const struct usage_sampler *u);
void usage_free(struct usage_sampler *u);                        /* NULL ok */

/* ---- other_masters.c ---- */
#define CLIENT_HEADERS 3
/* Copies the headers with the client's credentials to the arena. `out` must be all NULL. */
void logs_client_headers(struct http_req *r, struct arena *a, char *out[CLIENT_HEADERS]);
struct master_reply {
	const char *ip;
	int status;                    /* 0: no answer */
	yyjson_val *json;              /* NULL unless the status is 200 */
};
typedef void master_replies_fn(struct http_req *r, const struct master_reply *rows, size_t count);
/*
 * Sends r's method and `path` to the other masters, and calls `then` with their replies. There are
 * none if r has ?local=true or this node is an agent.
 */
void other_masters_ask(struct http_req *r, const char *path, master_replies_fn *then);
/* Streams the reply of one master. r must have no body. */
void other_master_proxy(struct http_req *r, const char *ip, const char *path);

/* ---- bundles.c ---- */
struct bundles *bundles_new(struct logs *lg);
void bundles_free(struct bundles *b);                    /* NULL ok */
