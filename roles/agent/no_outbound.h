/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the tasks of a rehearsal (roles/node/rehearsal.h) from opening connections to other
 * machines. They still reach each other and this machine, and answer visitors. The agent's own
 * pulls and downloads pass.
 *
 * Table inet dcos-rehearsal:
 *   chain forward  rejects new flows that do not lead to a container
 *   chain output   the same for sockets in the tasks' cgroup: those of tasks in the host's network
 *
 * The table stays while the agent is down, as the tasks do.
 */
#pragma once

#include "roles/agent/agent.h"

struct no_outbound;

/* Call before any task starts. *out is NULL unless the cluster is a rehearsal. */
int no_outbound_start(const struct agent *a, struct no_outbound **out, struct err *e);
void no_outbound_free(struct no_outbound *n); /* NULL ok */
