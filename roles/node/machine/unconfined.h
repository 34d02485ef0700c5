/* SPDX-License-Identifier: Apache-2.0 */
/* Starts a command that changes this machine, outside the sandbox and the lifetime of this role. */
#pragma once

#include "net/http/http.h"

#define UNCONFINED_WORDS_MAX 48

/*
 * Runs argv[0] as root, through systemd-run if there is systemd. The command survives a restart of
 * this role. Its output goes to the regular file fd, which the caller keeps.
 */
int unconfined_start(struct loop *l, struct child *c, const char *const argv[], int fd,
		     void (*exited)(struct child *c, int wait_status), struct err *e);

/* `said` is the start of the command's output without its last newlines, in r's arena. */
typedef void unconfined_reply(struct http_req *r, bool succeeded, struct str said);
/*
 * Runs the command for a request, and calls `reply` once, unless the client has left by then.
 * input_fd may be -1; the caller keeps it.
 */
void unconfined_serve(struct http_req *r, const char *const argv[], int input_fd,
		      unconfined_reply *reply);
