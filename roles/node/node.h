/* SPDX-License-Identifier: Apache-2.0 */
/*
 * State of one process of a node: loop, common flags, metrics, identity and view. Every
 * long-running role calls node_init and then node_run. There are no globals, so a test may hold
 * several.
 */
#pragma once

#include "net/base/flag.h"
#include "net/base/metrics.h"
#include "net/http/http.h"
#include "net/loop/loop.h"
#include "net/rpc.h"
#include "net/tls/tls.h"
#include "roles/node/notify.h"
#include "store/view.h"

#define RPC_PORT_MASTER 5060
#define NODE_FLAGS_FILE "%s.conf"  /* of a role, in the state directory; see kept_flags.h */

/* Flags that every role takes; embedded as the first member `common` of each role's config. */
struct node_config {
	char *config;              /* file */
	char *state_dir;           /* of this node, /var/lib/dcos */
	char *ip;                  /* own address; detected when NULL */
	char *hostname;            /* NULL: the ip, as DC/OS sets it */
	char *node;                /* name of the node in the cluster; NULL: host name */
	char *cluster;             /* display name of the cluster */
	char *masters;             /* FLAG_LIST: "ip[:rpc port]", one per line (agents, dns, lb, log) */
	char *join_token_file;     /* needed only at the first start */
	char *cgroup;              /* our root in every cgroup hierarchy, e.g. "/dcos/<cluster>/<node>"; NULL: "/dcos" */
	char *log_level;
	char *audit;
	char *plain_http;          /* FLAG_LIST: address ranges */
	char *open_to;             /* FLAG_LIST: address ranges; see access/strangers.h */
	char *own_user;            /* of dns, log and registry; NULL: as the machine was installed */
};
extern const struct flag node_flags[];

/* Which decisions of access control are logged. Refusals and logins always are. */
enum audit_level { AUDIT_USERS, AUDIT_REFUSALS, AUDIT_ALL };

struct view_follower;
struct master_names;

struct identity {
	char *cert_pem, *key_pem, *ca_pem;
	char *cert_file;             /* path of cert_pem, for tls_config */
	struct tls_ctx *server;      /* RPC: TLS 1.3, client certificate optional (rpc.c refuses methods without one) */
	struct tls_ctx *client;      /* RPC: TLS 1.3, own certificate, CA required */
	char name[128];              /* common name: "node/<name>", "master/<name>" */
	char fingerprint[RPC_FINGERPRINT];   /* SHA-256 of the own public key, hex */
	char *token;                 /* node_token.c; NULL: not created yet */
	int64_t token_until_us;      /* wall clock */
};

struct node {
	const char *role;            /* "agent" */
	struct node_config *config;  /* borrowed: the role's config starts with it */
	struct loop *loop;
	struct metrics metrics;
	struct identity identity;
	struct view *view;
	struct http_peers *peers;        /* borrowed from its access control; NULL: none */
	struct view_follower *follower;  /* roles/node/masters/leader_client.c; NULL: none */
	struct master_names *names;      /* resolver for --masters; NULL if unneeded or in a command */
	struct notify notify;            /* to systemd */
	int presence_fd;                 /* presence.c; 0: none */
	struct loop_timer heartbeat;     /* presence.c */
	enum audit_level audit;
	bool rehearsal;                  /* rehearsal.h */
	uint32_t ip4;                /* own address, host byte order */
	char ip[64];
	char hostname[256];
	char name[128];
	int64_t started_unix_us;
};

/*
 * Parse the flags, handle --help and --version, and set up logging and the loop.
 *   tables  NULL-terminated, including the common flags: { node_flags, agent_flags, NULL }
 *   config  must begin with a struct node_config
 * Returns false if the process should exit with *exit_code. Config strings live until node_fini.
 */
bool node_init(struct node *n, const char *role, const struct flag *const *tables, void *config, int argc, char **argv,
	       const char *help_intro, int *exit_code);
/*
 * If this variable is set, a role only validates its flags and config file. `install` uses it
 * before changing them.
 */
#define NODE_ONLY_CHECK "DCOS_ONLY_CHECK"
/*
 * Like node_init for short-lived commands with arguments; creates and resolves nothing. argv is
 * permuted so that the arguments start at *argi.
 */
bool node_command_init(struct node *n, const char *role, const struct flag *const *tables, void *config, int argc, char **argv,
		       const char *words, const char *help_intro, int *argi, int *exit_code);
/* Find name and address of this machine, as node_init does. */
int node_find_names(struct node *n, struct err *e);
/* Raise the descriptor limit to its maximum, for connections and tasks. node_init calls this. */
void node_raise_descriptor_limit(void);
/* Open <state_dir>/view. */
int node_open_view(struct node *n, struct err *e);
/* Run the loop until SIGTERM or SIGINT. Returns the exit code. */
int node_run(struct node *n);
/* Re-exec this process with the same arguments. Returns only on failure. */
int node_start_again(const struct node *n, char **argv, struct err *e);
void node_fini(struct node *n);
/*
 * Report readiness to systemd, or to the supervisor of `up`, which reads "ready\n" from
 * DCOS_READY_FD.
 */
void node_ready(struct node *n);
/* Like node_ready, with a one-line note that `status` shows, such as "vips by eBPF". */
void node_ready_note(struct node *n, const char *note);
/* mkdir -p with mode; E_IO. */
int node_mkdirs(const char *path, int mode, struct err *e);
/* Return a path below the state directory. The caller frees it. */
char *node_path(const struct node *n, const char *fmt, ...) PRINTF(2, 3);
/*
 * Get the number of --masters, and the RPC address of one (index modulo the count). E_NOTFOUND if
 * its name has not resolved yet.
 */
size_t node_master_count(const struct node *n);
int node_master_addr(const struct node *n, size_t index, struct sock_addr *out, struct err *e);
/* Print "dcos-node ROLE: sentence" on stderr; returns err_exit(e->code). */
int node_die(const char *role, const struct err *e);

/* ---- identity (roles/node/identity/identity.c; identity_join.c) ---- */
struct join_token;
typedef struct _dcos_JoinRequest dcos_JoinRequest;

bool identity_exists(struct node *n);              /* whether there is a certificate */
/* Load a master's identity, first creating the cluster's CA and its certificate if needed. */
int identity_master(struct node *n, struct err *e);
void identity_fini(struct identity *id);
/* Create and load a master identity from an existing CA and node token. */
int identity_adopt(struct node *n, const char *ca_pem, const char *ca_key_pem, const char *token, struct err *e);
/*
 * identity_founds: whether this master has yet to create its cluster's state. identity_founded:
 * record that the state exists.
 */
bool identity_founds(struct node *n);
void identity_founded(struct node *n);
/* Read the node token, "dcos1.<sha256 of CA>.<secret>". The caller frees it. */
int identity_token(struct node *n, char **out, struct err *e);
/* Generate a master token. It is valid only once its digest is in the replicated state. */
int identity_new_master_token(struct node *n, struct join_token *out, struct err *e);
/* Read identity/master-token. E_NOTFOUND if this master offers none. */
int identity_offered_token(struct node *n, struct join_token *out, struct err *e);
int identity_offer_token(struct node *n, const struct join_token *t, struct err *e);
/*
 * Derive a key from the node's own key, or from the CA key, which all masters share. Anyone with
 * the source key already has its full power, so this exposes nothing more.
 */
#define IDENTITY_NODE "key.pem"
#define IDENTITY_CLUSTER "ca.key"
int identity_derive(struct node *n, const char *from, const char *purpose, uint8_t out[32], struct err *e);
/*
 * Whether name has 1 to 63 letters, digits, '-', '_' or '.'; false for NULL. Names appear in
 * certificates, paths and logs.
 */
bool identity_name_ok(const char *name);

/*
 * Helpers for serving JOIN. identity_sign issues a certificate for "<prefix><in->node>" and the
 * connection's source address. The address that the node claims is ignored. Behind NAT or on
 * loopback the two differ, which is harmless because peers are identified by key and common name.
 */
int identity_sign(struct node *n, struct rpc_peer *p, const char *prefix, const dcos_JoinRequest *in, char **out_cert, struct err *e);
void identity_refuse_join(struct rpc_req *req, struct rpc_peer *p, const dcos_JoinRequest *in, const struct err *e);   /* closes p */
void identity_accept_join(struct node *n, struct rpc_req *req, struct rpc_peer *p, const dcos_JoinRequest *in, const char *cert_pem);
/* Send the CA key and the node token to an admitted master. */
void identity_serve_secrets(struct node *n, struct rpc_req *req);

/*
 * Load <state_dir>/identity, or join through a master with the token, retrying until it succeeds.
 * done runs on the loop. The processes of a node coordinate through a lock file.
 */
void identity_start(struct node *n, void (*done)(struct node *n));
/* Like identity_start, for an additional master with a master token. */
void identity_start_master(struct node *n, void (*done)(struct node *n));
