/* SPDX-License-Identifier: Apache-2.0 */
/* Starts a command that changes this machine, outside the sandbox and the lifetime of this role. */
#pragma once

#include "net/loop/loop.h"

#define UNCONFINED_WORDS_MAX 48

/*
 * Runs argv[0] as root, through systemd-run if there is systemd. The command survives a restart of
 * this role. Its output goes to fd, which the caller keeps.
 */
int unconfined_start(struct loop *l, struct child *c, const char *const argv[], int fd,
		     void (*exited)(struct child *c, int wait_status), struct err *e);
