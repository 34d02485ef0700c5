/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which processes of an image get its stop signal. Images are made for Docker, which signals only
 * the first: PostgreSQL and Celery stop their children in an order of their own. But a process
 * without a handler passes nothing on, and a shell runs its trap only when its child has ended.
 */
#pragma once

#include <sys/types.h>

/* Drops those below a process that handles `signo`, other than `init`. Returns how many are left. */
size_t recipients_choose(pid_t *pids, size_t count, pid_t init, int signo);
/* The program below our init: its first child, or else init itself. */
pid_t recipients_below_init(pid_t init);
/* Whether the signal would end the process, if it were not the first of its namespace. */
bool recipients_would_die(pid_t pid, int signo);

struct cgroup_host;
/* Kills all processes of a container. cgroup: NULL without isolation. first: 0 if it has ended. */
void recipients_kill(const struct cgroup_host *h, const char *cgroup, pid_t first, bool is_session);
