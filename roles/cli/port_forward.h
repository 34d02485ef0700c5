/* SPDX-License-Identifier: Apache-2.0 */
/* Listens on this machine and carries each connection to a task, through Admin Router. */
#pragma once

#include "roles/cli/tasks.h"

/* ports: "PORT", "LOCAL:PORT", "LOCAL:" or NULL; without PORT, the task's first. Ends at Ctrl-C. */
int port_forward_run(struct cli *c, const struct task_ref *task, const char *ports, struct err *e);
