/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A container's first process when that is not its program. It is a fork of the supervisor that
 * only waits, so it unmaps all that it inherited except code, its stack frame and its command line.
 * An exec of a small program would do the same, but needs a file in the container.
 */
#pragma once

#include <sys/types.h>

/*
 * Reaps orphans and exits with the program's status. It need not forward signals: they are sent to
 * the processes below it. After stop_signal, which the caller has blocked, it waits for all of
 * them, since a shell dies before the program it started.
 */
[[noreturn]] void init_reap(pid_t program, int stop_signal);
/* Runs no program; just waits for SIGTERM. */
[[noreturn]] void init_hold(void);
