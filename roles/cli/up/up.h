/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A local cluster, shared by `up`, `status` and `down`: the plan, its isolation, and the supervisor
 * that keeps its processes running.
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/err.h"
#include "net/base/flag.h"
#include "net/http/http.h"
#include "net/loop/loop.h"

enum node_kind { NODE_HOST, NODE_MASTER, NODE_AGENT, NODE_PUBLIC_AGENT };

#define PLAN_AGENTS_MAX 100
#define SUBNET_DEFAULT "192.168.65.0/24"

struct up_config {
	char *config;
	char *state_dir;
	char *cluster;
	char *subnet;          /* "192.168.65.0/24" */
	char *bridge;
	char *cgroup;          /* the cluster's path in each hierarchy */
	char *vip_cgroup;      /* cgroup2 path of host programs that use VIPs */
	char *data_plane;      /* for every lb; NULL: each decides */
	char *image_dir;
	char *upstream;        /* FLAG_LIST: external resolvers; default: /etc/resolv.conf */
	char *role_flags;      /* FLAG_LIST: "ROLE.FLAG=VALUE" for every process of that role */
	char *node_resources;  /* FLAG_LIST: "NODE=RESOURCES" of an agent */
	char *machines;        /* VagrantConfig.yaml; see machines_file.c */
	uint8_t host_parts[NODE_PUBLIC_AGENT + 1][PLAN_AGENTS_MAX];    /* of its addresses; 0: the usual one */
	char *node;            /* only restart this node of a running cluster */
	char *log_level;
	int64_t stop_timeout_us;
	int64_t masters, agents, public_agents;   /* masters 0: as before, or 1 for a new cluster */
	bool detach;
	bool resolv_conf;
	bool uplink;           /* give nodes access to this machine's networks */
	bool isolate;          /* false without root: no namespaces, no VIPs */
	pid_t pid;             /* the supervisor, in the host's network; 0: unknown */
	int64_t disk_bytes;    /* size of the state directory's file system; 0: unknown */
};
extern const struct flag up_flags[];
extern const struct flag *const up_flag_tables[];
/* Take the nodes, their addresses and their resources from a VagrantConfig.yaml. */
int up_read_machines(struct up_config *c, struct err *e);
/* Fills in defaults that depend on other flags or the user. Makes state_dir absolute. */
int up_fill_defaults(struct up_config *c, struct err *e);
/*
 * Returns the local cluster's state directory (heap): $DCOS_UP_STATE_DIR, that of the only running
 * cluster, or the default. NULL for a user without a home directory.
 */
char *up_state_dir(void);
void up_config_free(struct up_config *c);

#define PLAN_MASTERS_MAX 7
#define PLAN_PROCS_MAX 5
#define PLAN_ARGS_MAX 64

/* The command line of one process. */
struct plan_proc {
	const char *role;                 /* "agent" */
	const char *argv[PLAN_ARGS_MAX];  /* NULL-terminated */
};

struct plan_node {
	enum node_kind kind;
	const char *name;                 /* "m1" "a1" "p1" "host" */
	const char *dir;                  /* its state directory */
	uint32_t ip4;                     /* host byte order */
	const char *ip;
	const char *netns;                /* path of its pinned network namespace; NULL: the caller's */
	const char *veth;                 /* the host's end of its link */
	const char *url;                  /* a master's Admin Router */
	struct plan_proc procs[PLAN_PROCS_MAX];
	size_t proc_count;
};

struct plan {
	const struct up_config *config;
	struct plan_node *nodes;
	size_t node_count;
	uint32_t net4, bridge4;           /* host byte order */
	int prefix;
	const char *bpf_dir;              /* bpffs of this cluster */
	const struct plan_node *masters;  /* within `nodes`; the first founds the cluster */
	size_t master_count;
	const char *token_file, *master_token_file;
};

/* Writes a resolv.conf's name servers, one per line, omitting own_ip4 and a node's own. No I/O. */
void plan_upstreams(struct str resolv_conf, uint32_t own_ip4, struct buf *out);
/* Computes nodes, addresses and command lines in the arena. Borrows c. E_USAGE, E_INVALID. */
int cluster_plan_make(struct arena *a, const struct up_config *c, struct plan *out, struct err *e);

/* ---- isolation (isolate.c): idempotent, so that a killed cluster can be resumed ---- */
int isolate_up(const struct plan *p, struct err *e);
/* Restores the uplink's packet rules if a firewall has flushed them. Returns false if there are none to keep. */
bool isolate_keep_uplink(const struct plan *p);
/* After the agents have ended: gives the tasks their grace periods, within --stop-timeout. Blocks. */
void isolate_stop_tasks(const struct plan *p);
/* Kills all processes and removes what isolate_up created. */
int isolate_down(const struct plan *p, struct err *e);
/* Kills one node's processes and tasks. */
int isolate_kill_node(const struct plan *p, const struct plan_node *n, struct err *e);
/* Lists the node's cgroup.procs files (NULL-terminated, in the arena). Write "0" to join. */
void isolate_cgroup_files(struct arena *a, const struct plan *p, const struct plan_node *n, const char **out, size_t max);

/* ---- the machine's name servers (names.c) ---- */
/* Returns the upstreams `given` (may be NULL) and the machine's (heap), or NULL if it adds none. */
char *machine_upstreams(const struct plan *p, const char *given);
int resolv_conf_check(const struct plan *p, struct err *e);      /* whether the cluster may point it */
int resolv_conf_point(const struct plan *p, struct err *e);      /* no-op while it points to a cluster */
int resolv_conf_restore(const struct plan *p, struct err *e);    /* no-op unless it points to this one */
/* Restores the copy that a killed cluster of an earlier version has left in the state directory. */
int resolv_conf_restore_old(const struct plan *p, struct err *e);

/* ---- supervisor (supervise.c) ---- */
struct cluster_supervisor;
/* Calls `ready` once all roles are ready, except for a failing minority of masters. */
struct cluster_supervisor *supervisor_start(struct loop *l, const struct plan *p, void (*ready)(void *arg), void *arg);
/*
 * Sends all roles SIGTERM, then SIGKILL after a grace period, and calls done. Tasks keep running.
 */
void supervisor_stop(struct cluster_supervisor *s, void (*done)(void *arg), void *arg);
/* Stops one node's roles and does not restart them. E_NOTFOUND. */
int supervisor_stop_node(struct cluster_supervisor *s, const char *node, struct err *e);
/* Starts a node's stopped roles. E_NOTFOUND. */
int supervisor_start_node(struct cluster_supervisor *s, const char *node, struct err *e);
/* Whether the host's name server runs or starts, and does not hang. */
bool supervisor_dns_runs(const struct cluster_supervisor *s);
void supervisor_restart_dns(struct cluster_supervisor *s);       /* with the plan's current arguments */
void supervisor_free(struct cluster_supervisor *s);
/*
 * {"cluster","url","isolated","ready","total","supervisor_pid","masters":[{"node","ip","url"}…],
 *  "processes":[{"node","role","ip","pid","state","restarts","note","since"}…]}
 */
void supervisor_status(struct cluster_supervisor *s, struct buf *out);
/* Writes the roles that are not ready as one line. */
void supervisor_waiting_for(struct cluster_supervisor *s, struct buf *out);
/* Writes why roles are not ready, according to their logs, one per line. */
void supervisor_reasons(struct cluster_supervisor *s, struct buf *out);
/* Whether a crash-looping role prevents the cluster from starting. `out` explains which and why. */
bool supervisor_failure(const struct cluster_supervisor *s, struct buf *out);
size_t supervisor_ready_count(const struct cluster_supervisor *s, size_t *out_total);

/* ---- control (control.c): a unix socket in the state directory ---- */
#define CONTROL_SOCKET "control"
struct control_events {
	void (*down)(void *arg);                                             /* stops the cluster */
	int (*node_down)(void *arg, const char *node, struct err *e);        /* kills one node */
	int (*node_up)(void *arg, const char *node, struct err *e);          /* restarts one node */
};
int control_listen(struct loop *l, const char *state_dir, struct cluster_supervisor *s, const struct control_events *ev, void *arg,
		   struct http_server **out, struct err *e);
/* Writes the state directories of clusters running in this network namespace, one per line. */
void control_running(struct buf *out);
/* Returns E_NOTFOUND with a message that names another running cluster, if there is one. */
int control_none(const char *state_dir, struct err *e);
/* Sends a blocking request to the supervisor. Caller frees *out_body. E_NOTFOUND if none runs. */
int control_request(const char *state_dir, enum http_method method, const char *path, char **out_body, struct err *e);
