/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The agent's state: one struct agent per process, which owns everything else.
 *
 * The agent has containers, tasks and executors (containers.h, tasks.h, executors.h). A command
 * task has a container of its own, a framework's executor has one for all its tasks, and a
 * container that was launched through the operator API has neither. Images, URIs and networks are
 * prepared by processes of their own, which end with the agent.
 */
#pragma once

#include "net/base/list.h"
#include "net/base/map.h"
#include "net/base/timing.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "proto/container.pb.h"
#include "proto/records.pb.h"
#include "roles/runtime/container/cgroup.h"
#include "roles/runtime/image/image.h"
#include "roles/agent/metrics.h"
#include "roles/runtime/runtime.h"
#include "roles/node/masters/leader_client.h"
#include "roles/node/log_toggle.h"
#include "roles/node/node.h"
#include "roles/mesos/task.h"
#include "store/kv.h"

struct agent_config {
	struct node_config common;
	uint16_t port;
	char *work_dir, *run_dir, *image_dir, *store_dir;
	char *attributes, *domain, *resources, *oversubscribed, *default_role, *default_user, *executor_env;
	char *dns;                       /* FLAG_LIST of nameservers for containers */
	char *withheld_ports, *host_ports_from, *public_host_ports;
	bool public, isolate, cfs, favor_moves, limit_swap, protect_host;
	int64_t registration_timeout_us, reregistration_timeout_us, recovery_timeout_us, shutdown_grace_us;
	int64_t session_timeout_us;
	int64_t gc_delay_us, disk_watch_us, gc_sandboxes;
	double gc_headroom;
	bool enforce_disk;
	int64_t disk_usage_us;           /* minimum interval between sandbox measurements */
	int64_t log_bytes, log_files;    /* log rotation, per task stream */
	int64_t old_logs_us, old_logs_bytes;     /* see old_logs.h */
	int64_t fetch_cache_bytes;
	char *ca_bundle, *hadoop_home;
	char *acls, *http_credentials;
	bool authenticate_http_readonly, authenticate_http_readwrite;
	char *docker_config, *registry_netns, *own_registry;
	char *seccomp_dir, *seccomp_profile;
	bool container_users;            /* one user namespace per container, if possible */
	char *network_config_dir, *network_plugins_dir;  /* CNI */
	char *insecure_registries, *registry_mirrors;    /* FLAG_LIST */
	bool share_layers;
	char *image_gc;                  /* JSON */
	char *volume_plugins_dir;
	char *gpu_devices;               /* indexes or paths; NULL: derive from resources */
};
extern const struct flag agent_flags[];

struct checkpoint;
struct fetch_cache;
struct files;
struct gc;
struct image_gc;
struct layer_share;
struct operations;
struct statsd;
struct build_caches;
struct disk_usage;

struct agent {
	struct agent_config config;
	struct node node;
	struct agent_metrics metrics;
	struct timing docker_pull, mesos_pull;      /* image pull times by container type */
	struct arena arena;              /* info */
	mesos_v1_AgentInfo info;         /* id is NULL until a master assigns one */
	char boot_id[64];
	char *self;                      /* path of this executable */
	struct image_strings gpus;       /* device paths, see gpus.h */
	char **gpu_owners;               /* last container id per GPU; NULL: none */
	struct image_strings executor_env;   /* "NAME=value" for every task */
	struct cgroup_host cgroups;
	struct runtime_host runtime;
	struct checkpoint *checkpoint;
	struct acls *acls;               /* owned; NULL: none */
	struct credentials *credentials; /* owned; NULL: none */
	const struct access_door *door;  /* API access control; NULL in tests */
	struct gc *gc;
	struct image_gc *image_gc;
	struct layer_share *layer_share;
	struct fetch_cache *fetch_cache;
	struct operations *operations;   /* reservations and volumes */
	struct volume_reporter *volume_reporter;     /* NULL until recovery is done */
	struct pool_tender *pools;
	struct loop_timer trial_room;    /* see trial_room.h */
	struct disk_pulse *pulse;        /* NULL until a volume here is protected */
	struct map permits;              /* see interim.h */
	struct cut_off *cut_off;         /* likewise */
	struct kept_layers *layers;      /* NULL in tests */
	struct layer_watch *layer_watch; /* NULL until recovery is done */
	struct map pulls;                /* session id -> struct early_pull, see pulls.h */
	struct map copiers;              /* session id -> struct copier_child, see copiers.h */
	struct map expected_volumes;     /* dirs of Docker volumes that a launch must not create */
	struct files *files;             /* clients tailing files; created on first use */
	struct build_caches *build_caches;
	struct disk_usage *usage;             /* disk usage of sandboxes */
	struct statsd *statsd;           /* task metrics; NULL until recovery is done */

	struct leader_client *leader;
	struct rpc_call register_call, leave_call;
	struct loop_timer register_retry, ping_silence, ending;
	int64_t ending_us;               /* deadline for the last tasks after AGENT_SHUTDOWN or SIGUSR1 */
	uint64_t firewall_shape;         /* at the last look of network.c */
	bool forwarded, guards_forwarding;
	struct mapped_ports *mapped_ports;   /* owned; NULL: they are open to all */
	bool leaving;                    /* SIGUSR1 or SIGUSR2 received: refuse new launches */
	bool returns;                    /* SIGUSR2: its machine goes down, and it stays a member */
	int64_t ping_timeout_us;
	bool by_list;                    /* register with the full task list (on request, or if we have no id) */
	bool registered;                 /* with the connected master */
	bool ready_told;

	struct rpc_server *supervisors;  /* unix socket */
	char *supervisor_socket;
	struct http_server *http;
	struct http_routes routes;
	struct log_toggle log;

	struct list tasks;               /* struct task by link: tasks known to schedulers */
	struct map by_key;               /* "framework id/task id" -> struct task */
	struct map by_container;         /* container id -> struct container */
	struct map executors;            /* "framework id/executor id" -> struct executor */
	struct list external;            /* struct external: external volumes, see external.h */
	bool external_stepping;
	struct list exits;               /* executor exits not yet reported to a master */
	struct loop_defer beginning_again;       /* relaunches executors that never started */
	struct list opening;             /* tasks waiting for their ports to open, by opening_link */
	struct loop_timer opening_look;
	struct loop_timer rules_look;        /* for packet rules that a firewall has flushed */
	struct nft_watch *group_rules;       /* owned; may be NULL */
	uint64_t rules_newest;               /* the highest handle of their tables at the last look */
	size_t rules_tables;                 /* and how many there were */
	struct list completed;           /* struct done_task, newest last */
	size_t completed_count;
	size_t nested_count;             /* containers launched through the API */
	struct list ended_sessions;      /* struct nested, oldest first */
	size_t ended_session_count;
	int peer_checks;                 /* in progress, see peer.h */
	int orphans_ending;              /* orphan destroy operations in progress */
};

/* ---- components started by agent.c ---- */
void measure_start(struct agent *a);             /* measure.c: register the metrics */
int recover_all(struct agent *a, struct err *e); /* recover.c */
void register_start(struct agent *a);            /* register.c */
void register_save_agent(struct agent *a);
extern const struct route files_routes[], agent_routes[];        /* api/files.c, api/http_api.c */
