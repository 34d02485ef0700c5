/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Installs this executable on a machine, in the directory layout of DC/OS:
 *
 *   /opt/mesosphere/packages/dcos-node--VERSION-DIGEST/bin/dcos-node    installed versions (packages.c, roles/node/machine/versions.h)
 *   /opt/mesosphere/active/dcos-node                                   symlink to the active version
 *   /opt/mesosphere/bin/                                               dcos, dcos-node, detect_ip …
 *   /opt/mesosphere/etc/ROLE.conf                                      settings, written by `install`
 *   /var/lib/dcos/ROLE.env                                             operator's settings, kept by upgrades
 *   /etc/mesosphere/roles/{master,slave,slave_public,edge}             the parts of this machine
 *   /etc/systemd/system/dcos-*.service, dcos.target.wants/             one unit per role (services.c, machine.c)
 *
 * The parts of a machine are master, agent and edge. A server has all three, and its roles share
 * the master's identity and view.
 */
#pragma once

#include "net/base/buf.h"
#include "net/base/err.h"
#include "net/base/file.h"
#include "roles/node/log_reason.h"
#include "roles/node/machine/versions.h"

#define PROXY_ENV    CONF_DIR "/proxy.env"
#define ROLES_DIR    "/etc/mesosphere/roles"
#define STATE_DIR    "/var/lib/dcos"
#define TOKEN_FILE   STATE_DIR "/join-token"
#define WORK_DIR     "/var/lib/mesos/slave"
#define UNIT_DIR     "/etc/systemd/system"
#define NO_CLUSTERS_DIR RUN_DIR "/no-clusters"    /* as DCOS_DIR: `dcos` uses the local cluster */

/* The function of a machine in the cluster: a set of parts. Only a master combines with others. */
enum machine_kind {
	MACHINE_MASTER = 1, MACHINE_AGENT = 2, MACHINE_PUBLIC_AGENT = 4, MACHINE_EDGE = 8,
	MACHINE_SERVER = MACHINE_MASTER | MACHINE_AGENT | MACHINE_EDGE,
};
#define MACHINE_AGENTS (MACHINE_AGENT | MACHINE_PUBLIC_AGENT)
#define MACHINE_EVERY  (MACHINE_MASTER | MACHINE_AGENTS)
static inline bool has_master(enum machine_kind k) { return k & MACHINE_MASTER; }
static inline bool has_agent(enum machine_kind k) { return k & MACHINE_AGENTS; }
static inline bool has_edge(enum machine_kind k) { return k & MACHINE_EDGE; }
const char *machine_kind_word(enum machine_kind k);       /* of `install`: "server" "master" "agent" */
const char *machine_kind_name(enum machine_kind k);       /* "a master" "an agent" "a public agent" */
const char *machine_kind_marker(enum machine_kind k);     /* DC/OS' word for it: "master" "slave" "slave_public" */

/* ---- files.c ---- */
int file_copy(const char *from, const char *to, int mode, struct err *e);
int link_replace(const char *target, const char *path, struct err *e);      /* atomic */
char *text_to_unix(char *text);                           /* drops a byte order mark and the CR of CRLF, in place */
/* Read a text file that the operator names, through text_to_unix. "-" is standard input. */
int file_read_given(const char *path, char **out, struct err *e);

/* ---- lock.c ---- */
/*
 * Wait until no other command changes this machine, and keep others out until this process ends.
 * E_BUSY after services_patience().
 */
int machine_lock(struct err *e);
void machine_unlock(void);
#define MACHINE_LOCKED "DCOS_INSTALL_LOCKED"              /* set for a step of the lock's holder */

/* ---- shell_files.c ---- */
int shell_files_write(struct err *e);
bool shell_files_is_default(const char *path);            /* not replaced by the operator's script */
int shell_files_link_log(enum machine_kind k, struct err *e);
void shell_files_remove_links(void);                      /* those in /usr/local/bin */

/* ---- program.c ---- */
/*
 * Run a program and wait for it. argv[0] is looked up in PATH. Its stdin is `input` (inherited if
 * input.p is NULL), its stdout goes to `out` (inherited if NULL), and stderr is inherited. Returns
 * the exit status (128 + N for signal N), or a negative code if it could not be started.
 */
int program_run(const char *const argv[], struct str input, struct buf *out, struct err *e);
/* Run `dcos` with root's configured clusters hidden, so that it uses the local one. */
int program_run_dcos(const char *const argv[], struct buf *out, struct err *e);
int program_ask_dcos(const char *const argv[], struct err *e);   /* the same, with our standard input */
/* Run `dcos-node install` quietly with the saved settings. The caller holds the machine's lock. */
int program_reinstall(bool start, struct err *e);
/* Split a command without quotes at its spaces. */
const char **program_words(struct arena *a, const char *line);

/* ---- services.c: which processes a machine runs; pure ---- */
struct service {
	const char *unit;        /* "dcos-mesos-master" */
	const char *role;        /* subcommand of this executable */
	const char *flags;       /* extra lines for its config file */
	unsigned kinds;          /* kinds of machine that run it */
	const char *env_files;   /* operator's files besides /var/lib/dcos/ROLE.env, space-separated */
	const char *limits;      /* systemd sandboxing directives */
	const char *description;
};
extern const struct service services[];                  /* ends with .unit = NULL */
bool service_runs_on(const struct service *s, enum machine_kind k);
/* The edge is no role of a node: it has no identity, and replaces its processes by itself. */
static inline bool service_is_edge(const struct service *s) { return s->kinds == MACHINE_EDGE; }
/* The arguments after the executable, space-separated. The caller frees them. */
char *service_arguments(const struct service *s);
/* The first line of a unit. Every version recognizes the units of the others by it. */
#define KEPT_LINE "An earlier cluster is kept: its data is still in " STATE_DIR    /* begins a line */
#define UNIT_MARK "# Written by dcos-node; change it with `systemctl edit`.\n"
void service_unit_text(const struct service *s, struct buf *out);
#define TASKS_UNIT "dcos-tasks"
void service_tasks_text(struct buf *out);                /* it has no process */
void service_target_text(struct buf *out);               /* dcos.target */

/* ---- packages.c ---- */
#define PACKAGE_DIGEST_MAX 65
/*
 * Install an executable beside the other versions. *out_id is "dcos-node--0.4.0-3fa…" and depends
 * only on the file.
 */
int package_add(const char *given, char out_id[PACKAGE_ID_MAX], struct err *e);
/* Download and install URL/dcos-node. E_INVALID if its digest does not match the id. */
int package_fetch(const char *url, const char *id, struct err *e);
/* The same, but `id` may also be a whole SHA-256. The file is run only after that check. */
int package_download(const char *url, const char *id, char out_id[PACKAGE_ID_MAX], struct err *e);
/* Delete an inactive version. E_NOTFOUND, E_CONFLICT. */
int package_remove(const char *id, struct err *e);
/* SHA-256 of a file in hexadecimal. */
int package_digest(const char *file, char out[PACKAGE_DIGEST_MAX], struct err *e);
/* Find the undamaged installed version with this SHA-256. */
bool package_find(const char digest[PACKAGE_DIGEST_MAX], char out_id[PACKAGE_ID_MAX]);
/* Verify the executable against the digest in its id. E_INVALID on a mismatch. */
int package_check(const char *id, struct err *e);
int package_activate(const char *id, struct err *e);     /* E_NOTFOUND lists the installed ids */
bool package_active(char out_id[PACKAGE_ID_MAX]);
bool package_previous(char out_id[PACKAGE_ID_MAX]);      /* the target of `rollback` */
/*
 * The target of a rollback is marked first, so that a repeated rollback does not roll forward.
 * Activating another version removes the mark.
 */
#define REVERTED_LINK ACTIVE_DIR "/.reverted"
int package_mark_reverted(const char *id, struct err *e);
bool package_reverted(const char *id);

/* ---- upgrade.c ---- */
/*
 * Activate a version and restart the services one by one; roll back if they do not become ready.
 * E_BUSY if another process is switching versions.
 */
int version_switch(const char *id, struct err *e);
int version_roll_back(struct err *e);                     /* switch to the previous version */

/* ---- edges.c ---- */
#define EDGE_WARNING "warning: the edge"
/* Wait until the edges serve with the active version. Prints a line with EDGE_WARNING if one does not. */
void edges_wait(void);
/* The processes of this server's own edge that accept connections. */
struct edge_processes {
	uint64_t pids[128];
	size_t count;
	bool ready;              /* it took clients */
	int64_t log_bytes;       /* size of the edge's log when they were found */
};
void edge_processes_find(struct edge_processes *out);
/*
 * Wait until they have handed their ports to successors, which are as ready as they were.
 * E_TIMEOUT, after printing what the edge has logged.
 */
int edge_processes_wait(const struct edge_processes *old, struct err *e);

/* ---- update.c ---- */
/*
 * Write the units of this version and restart its services one by one. Other versions run it as
 * `services update` once they have activated this one: only it knows its services.
 */
int services_update(struct err *e);

/* ---- certificate.c ---- */
/*
 * Renew this machine's certificate if it has expired or expires within a month. A master signs its
 * own; an agent's roles rejoin with their token. *out_renewed means that the services must be
 * restarted.
 */
int certificate_renew(enum machine_kind k, const char *address, bool *out_renewed, struct err *e);

/* ---- machine.c: this machine's services, under systemd or else our supervisor ---- */
bool machine_installed(enum machine_kind *out);
bool machine_is_foreground(void);
bool machine_uses_systemd(void);
bool machine_has_original(void);                          /* DC/OS itself is installed */
/*
 * Write the systemd units and, on machines without systemd, an init script. Units that only another
 * version has are stopped and removed.
 */
int machine_write_services(enum machine_kind k, struct err *e);
int machine_remove_services(struct err *e);
int services_start(struct err *e);                        /* does not wait until they are ready */
int services_stop(struct err *e);                         /* tasks keep running; OK if already stopped */
/* Until services_start. Stops all if it cannot stop one, as under an older supervisor. */
int service_stop(const char *unit, struct err *e);
int service_restart(const struct service *s, struct err *e);
/*
 * A mark that the services run with outdated settings or an outdated version. It lets a repeated
 * command finish the restarts of an interrupted one. A reboot removes it.
 */
void services_mark_outdated(bool outdated);
bool services_outdated(void);
void service_mark_outdated(const struct service *s, bool outdated);      /* the same for one */
bool service_outdated(const struct service *s);
bool machine_runs_tasks(void);
int machine_end_tasks(struct err *e);
/* Stop all tasks and remove the DNS addresses and virtual IPs. Stop the services first. */
int machine_clean(struct err *e);

/* ---- shutdown.c ---- */
/* Stop this machine's tasks with their grace periods, and wait. Its agent stays in the cluster. */
int shutdown_tasks(struct err *e);
bool shutdown_has_begun(void);                            /* systemd is taking the machine down */

/* ---- states.c ---- */
/* Whether the cluster has removed this machine. It can rejoin only as a new node. */
bool machine_removed(void);
bool machine_agent_removed(void);                         /* a master beside it may still be a member */
int machine_forget_removed(struct err *e);

struct service_state {
	const struct service *service;
	bool ready;
	char state[24];          /* "ready" "starting" "stopped" "backoff" …, or systemd's state */
	char note[128];
	/*
	 * Why it is not ready, or is ready but cannot work. The remedy follows "; ". "" if healthy.
	 */
	struct log_reason why;
	bool hopeless;           /* needs an operator */
	int64_t pid, restarts;
};
#define SERVICES_MAX 10
int services_states(struct service_state out[SERVICES_MAX], size_t *out_count, struct err *e);
/* Set `why` for masters and agents that do not respond. Takes 10 seconds if one hangs. */
void services_find_hanging(struct service_state *states, size_t count);
/* Return the readiness timeout: one minute, or DCOS_READY_SECONDS. */
int64_t services_patience(void);
/* Wait until all services are ready. E_TIMEOUT names the unready ones and their logs. */
int services_wait_ready(int64_t timeout_us, struct err *e);
