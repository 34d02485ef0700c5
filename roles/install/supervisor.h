/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the services of a machine without systemd running, and answers on a unix socket in /run/dcos. */
#pragma once

#include "net/base/err.h"
#include "net/http/http.h"

#define SUPERVISOR_SOCKET RUN_DIR "/supervisor.sock"

/* Run the supervisor in this process until `stop`. Returns the exit code. */
int supervisor_run(struct err *e);
/*
 * Send a request to the running supervisor. The caller frees *out_body; out_body may be NULL.
 * E_CLOSED if no supervisor is running.
 */
int supervisor_ask(enum http_method method, const char *path, char **out_body, struct err *e);
/* Whether a role accepts a connection on this port but stays silent for 10 seconds. */
bool role_hangs(const char *ip, uint16_t port);
/* Whether a supervisor runs with exactly the services that this version has for the machine. */
bool supervisor_fits(enum machine_kind k);
/* Whether a server's edge has its routes. It reports to no supervisor. */
bool edge_is_healthy(void);
/* Whether it also has its certificates and has opened ports 80 and 443, and is not drained. */
bool edge_takes_clients(void);
