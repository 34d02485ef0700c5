/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Local containers (`dcos-node container`), which need no agent, cluster or daemon. Each has a
 * directory with:
 *   container   dcos.StandaloneContainer, replaced atomically
 *   log         its output, one JSON object per line: {"log": …, "stream": …, "time": …}; log.1 is older
 *   lock        held by its monitor, the process that waits for it to exit
 *   root/       its writable layer
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/buf.h"
#include "net/base/err.h"
#include "net/json.h"
#include "proto/container.pb.h"
#include "roles/runtime/cli/words.h"

struct local_container {
	struct arena arena;
	char *dir;                       /* arena */
	dcos_StandaloneContainer row;    /* arena */
	bool running;                    /* its monitor is alive */
};

struct local_dirs {
	const char *containers;                /* one subdirectory per container */
	const char *volumes;                   /* named volumes */
};

/* ---- state.c ---- */
/*
 * Saves a new container. Its row must have id and name, and its directory must be named after the
 * id. E_CONFLICT: the name is taken.
 */
int local_make(struct local_container *c, const char *containers, struct err *e);
int local_write(const struct local_container *c, struct err *e);
/* Finds a container by name, id or id prefix. E_NOTFOUND, E_CONFLICT (ambiguous prefix). */
int local_find(const char *containers, const char *given, struct local_container *c, struct err *e);
/* Lists all containers, newest first. The caller frees each entry and the array. */
size_t local_list(const char *containers, struct local_container **out);
void local_free(struct local_container *c);
int local_remove(const struct local_container *c, struct err *e);      /* E_BUSY: it is running */
void local_hide(struct local_container *c);                            /* frees its name and hides it until removal */
/* Release the lock. It keeps the exit code for local_wait, as --rm leaves no other file. */
void local_unlock(int lock_fd, int exit_code);
/* Wait until it has exited. Returns the exit code of a --rm container, otherwise -1. */
int local_wait(const struct local_container *c);
bool local_runs(const struct local_container *c);                      /* whether its monitor is alive */
/* Takes the monitor lock, which lasts until *out_fd is closed. E_BUSY: it already has a monitor. */
int local_lock(const struct local_container *c, int *out_fd, struct err *e);
char *local_cgroup(struct arena *a, const char *id);

/* ---- monitor.c ---- */
/* Runs the container in the foreground and returns its exit code. Sets e if it could not start. */
int local_run(struct local_container *c, struct err *e);
/* Starts the container with a background monitor that outlives this process. */
int local_start(struct local_container *c, struct err *e);
/* Sends signo, then SIGKILL after grace_us. Returns once the monitor has recorded the exit. */
int local_stop(struct local_container *c, int signo, int64_t grace_us, struct err *e);
/* Stops and starts it, and keeps it in between despite --rm. */
int local_restart(struct local_container *c, int signo, int64_t grace_us, struct err *e);
/* The process that signals are meant for; 0 if it has exited or waits for a restart. */
pid_t local_program(const struct local_container *c);

/* ---- network.c ---- */
/* Sets up the container's network before it starts and records it in the spec. */
int local_join(struct local_container *c, struct err *e);

/* ---- network_leave.c ---- */
#define LOCAL_BRIDGE "dcos-hand0"
/* Tears down the container's network, even if it is incomplete or already gone. */
void local_leave(const struct local_container *c);
char *local_run_dir(void);               /* directory for network records */

/* ---- ports.c ---- */
/* Parses a `--publish` value into row->ports. Pure. E_USAGE, E_TOOBIG, E_UNSUPPORTED. */
int ports_publish(struct arena *a, const char *given, dcos_StandaloneContainer *row, struct err *e);
/* Allocates a free host port for each published port. E_CONFLICT. */
int ports_claim(dcos_StandaloneContainer *row, struct err *e);
void ports_list(const struct local_container *c, struct buf *out);            /* "0.0.0.0:8080->80/tcp, …" */
/* Writes Docker's port map, keyed by container port. wished: as requested, not as allocated. */
void ports_put(struct jw *w, const char *key, const struct local_container *c, bool wished);
int show_ports(const struct local_dirs *dirs, int argc, char **argv, struct err *e);

/* ---- run.c ---- */
extern const struct word run_words[];
/* Parses `docker run` arguments from argv[1] on and creates the container without starting it. */
int run_make(const struct local_dirs *dirs, int argc, char **argv, struct local_container *out, bool *out_detach, struct err *e);

/* ---- exec.c ---- */
extern const struct word exec_words[];
int local_exec(const struct local_dirs *dirs, int argc, char **argv, int *out_code, struct err *e);

/* ---- copy.c ---- */
/* `docker cp`: copies between the host and a running or stopped container. */
int local_copy(const struct local_dirs *dirs, int argc, char **argv, struct err *e);

/* ---- use.c ---- */
extern const struct word stats_words[];
int show_processes(const struct local_dirs *dirs, int argc, char **argv, struct err *e);      /* `docker top` */
int show_stats(const struct local_dirs *dirs, int argc, char **argv, struct err *e);

/* ---- show.c ---- */
extern const struct word inspect_words[], list_words[], log_words[];
int show_list(const struct local_dirs *dirs, int argc, char **argv, struct err *e);
int show_inspect(const struct local_dirs *dirs, int argc, char **argv, struct err *e);
int show_log(const struct local_dirs *dirs, int argc, char **argv, struct err *e);
/* Prints the container's new output until it exits. */
void show_follow(const struct local_container *c);
