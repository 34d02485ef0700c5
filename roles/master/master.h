/* SPDX-License-Identifier: Apache-2.0 */
/*
 * State shared by the master's subsystems. Each subsystem has its own directory and one small
 * header.
 */
#pragma once

#include "roles/node/node.h"
#include "store/kv.h"
#include "store/state.h"

struct mesos;
struct marathon;
struct metronome;
struct history_service;
struct adminrouter;
struct backups;
struct leadership;
struct quorum;
struct listeners;
struct keyval;
struct secret_store;
struct builds;
struct cosmos;
struct page;
struct projects;
struct zookeeper;
struct exhibitor;
struct iam;
struct overlay;
struct reboot;
struct upgrade;
struct cluster_status;

/* Settings of the ZooKeeper server (zookeeper/). The comments give the names in zoo.cfg. */
struct zookeeper_config {
	uint16_t port, tls_port;               /* clientPort, secureClientPort */
	int64_t tick_us;                       /* tickTime */
	int64_t min_session_us, max_session_us;        /* 0: 2 and 20 ticks */
	int64_t max_connections;               /* maxClientCnxns */
	int64_t max_buffer_bytes;              /* jute.maxbuffer */
	char *super_digest, *words;            /* 4lw.commands.whitelist */
	bool enforce_quota, read_only;
};

struct master_config {
	struct node_config common;     /* first */
	uint16_t mesos_port, metronome_port, marathon_port, adminrouter_port, adminrouter_tls_port, rpc_port, exhibitor_port;
	uint16_t marathon_tls_port, metronome_tls_port;
	char *exhibitor_password;
	char *tls_cert, *tls_key;
	bool https_only;
	char *security, *safeguards;
	char *acme_names, *acme_directory, *acme_contact, *acme_ca, *acme_dns_hook;
	char *edge_dir, *adminrouter_ip, *allowed_networks;
	bool tls_old_clients;
	int64_t agent_ping_timeout_us;
	int64_t max_agent_ping_timeouts;
	int64_t offer_timeout_us;
	int64_t replace_lost_us;
	int64_t agent_reregister_rate;
	char *min_allocatable, *whitelist;
	char *domain, *region;            /* region: parsed from domain, or NULL */
	char *overlay_networks, *overlay_encryption, *private_range;
	bool overlay_isolation;
	char *agent_removal_rate_limit;
	int64_t agent_removal_pause_us;   /* parsed from the flag above */
	int64_t compare_us;
	char *recovery_agent_removal_limit, *role_sorter, *framework_sorter;
	double missing_max;               /* parsed from the flags above */
	bool random_roles, random_frameworks;
	char *credentials, *acls, *rate_limits;
	char *mesos_role, *new_group_enforce_role;
	bool enforces_role;               /* parsed from new_group_enforce_role */
	bool instance_task_ids;
	struct zookeeper_config zookeeper;
	char *only;                       /* "zookeeper"; NULL: everything */
	bool authenticate_frameworks, authenticate_http_frameworks, authenticate_http_readonly, authenticate_http_readwrite, match_peer_ip;
};

struct master {
	struct node node;
	struct master_config config;
	struct store *store;
	struct mesos *mesos;
	struct marathon *marathon;
	struct metronome *metronome;
	struct history_service *history;
	struct adminrouter *adminrouter;
	struct leadership *lead;
	struct backups *backups;
	struct storage *storage;
	struct volume_index *volumes;  /* part of `storage`; NULL in simulations */
	struct quorum *quorum;
	struct keyval *keyval;
	struct secret_store *secret_store;
	struct domains *domains;
	struct builds *builds;
	struct cosmos *cosmos;
	struct page *page;
	struct projects *projects;
	struct zookeeper *zookeeper;
	struct exhibitor *exhibitor;
	struct iam *iam;
	struct overlay *overlay;
	struct reboot *reboot;
	struct cluster_status *status;
	char id[37];                   /* uuid of this process; prefix of agent and framework ids */
	bool leads;
	int64_t elected_unix_us;
	char **argv;                   /* original command line; borrowed */
	struct listeners *listeners;   /* master.c */
	void (*masters_changed)(struct master *m);     /* a master joined, left or moved */
	void (*node_signed)(struct master *m, const char *cert_pem, const struct rpc_peer *joining);     /* may be NULL */
	struct upgrade *upgrade;
	struct git *git;
	struct claim_board *claims;    /* NULL in simulations */
};

/* The tables of the replicated state, one list per subsystem. All lists end with NULL. */
extern const struct kv_table *const *const master_tables[];
