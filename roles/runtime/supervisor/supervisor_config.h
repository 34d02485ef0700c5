/* SPDX-License-Identifier: Apache-2.0 */
/* The command line of a supervisor. */
#pragma once

#include "net/base/base.h"

struct supervisor_config {
	char *socket, *container_id, *cgroup, *own_cgroup, *lease, *log_level;
	int64_t launch_timeout_us, recovery_timeout_us;
	int64_t join, host_namespaces;
	bool session;
};

/* Also sets up the log. Returns an exit status, after printing any error. */
int supervisor_config_parse(struct supervisor_config *c, int argc, char **argv);
