/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps every command that enters a container away from the container's PID 1. PostgreSQL, for
 * one, takes any killed child for a crashed backend, and ends all sessions.
 *
 *   a health check:        supervisor --> relay --> reaper --> command --> its children
 *   exec, keepers, dumps:  supervisor or copier --> reaper --> command --> its children
 *                                                 | the container's PID namespace
 *
 * The kernel looks for a subreaper only in the orphan's own namespace, so the reaper runs inside.
 * A reaper must not get SIGKILL, because PID 1 would inherit its children. At REAPER_CANCEL, or
 * when its parent dies, the reaper kills and reaps all that the command has started.
 * The reaper passes other signals on to the command, and ends with the command's wait status.
 */
#pragma once

#include <signal.h>

#include "roles/runtime/container/cgroup.h"

#define REAPER_CANCEL (SIGRTMAX - 1) /* ends a process that has not become a reaper yet */

/* The names under which `ps` lists a reaper. */
#define REAPER_OF_CHECK   "dcos-check"
#define REAPER_OF_SESSION "dcos-exec"

/* What happens to the processes that a command leaves in the background. */
enum reaper_leftovers {
	REAPER_KILLS_LEFTOVERS,
	REAPER_SPARES_LEFTOVERS, /* as in Docker, unless the command was killed or has timed out */
};

/* Blocks all signals. Call before forking the relay, so that no cancellation is missed. */
void reaper_block_signals(sigset_t *out_before);
/* Passes signals on to the child, and exits with the status that a shell would report for it. */
[[noreturn]] void reaper_relay(pid_t child);
/*
 * Returns in a new child, which leads a session, and stays behind as its reaper. Where the
 * container may not fork, it returns in the caller.
 */
void reaper_fork(const char *name, enum reaper_leftovers leftovers);
/*
 * Like cgroup_kill, for a group that may be a session's: a reaper in it is cancelled, not killed.
 * The caller waits, and calls again until the group is empty.
 */
void reaper_kill_group(const struct cgroup_host *h, const char *cgroup);
