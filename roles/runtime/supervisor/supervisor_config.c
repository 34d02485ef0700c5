/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/supervisor/supervisor_config.h"

#include <stdio.h>

#include "net/base/flag.h"
#include "net/base/log.h"

/* clang-format off */
#define AT(field) offsetof(struct supervisor_config, field)
static const struct flag executor_flags[] = {
	/* name              type           field                     default  min max           env   help */
	{ "socket",          FLAG_STRING,   AT(socket),               NULL,    0, 0,             NULL, "the agent's socket for executors" },
	{ "container-id",    FLAG_STRING,   AT(container_id),         NULL,    0, 0,             NULL, "id of the container to supervise" },
	{ "cgroup",          FLAG_STRING,   AT(cgroup),               NULL,    0, 0,             NULL, "the container's cgroup (default: no isolation)" },
	{ "own-cgroup",      FLAG_STRING,   AT(own_cgroup),           NULL,    0, 0,             NULL, "cgroup of the executor itself" },
	{ "join",            FLAG_INT,      AT(join),                 "0",     0, INT32_MAX,     NULL, "PID of the first process of the parent container" },
	{ "session",         FLAG_BOOL,     AT(session),              "false", 0, 0,             NULL, "with --join: run as a session in the parent" },
	{ "host-namespaces", FLAG_INT,      AT(host_namespaces),      "0",     0, INT32_MAX,     NULL, "namespaces shared with the host, as CLONE_ bits" },
	{ "launch-timeout",  FLAG_DURATION, AT(launch_timeout_us),    "1mins", SEC, DAY,         NULL, "exit if no launch arrives within this time" },
	{ "recovery-timeout", FLAG_DURATION, AT(recovery_timeout_us), "24hrs", SEC, 52 * WEEK,   NULL, "kill the task after this long without an agent" },
	{ "lease",           FLAG_STRING,   AT(lease),                NULL,    0, 0,             NULL, "kill the task when the lease in this file expires" },
	{ "log-level",       FLAG_STRING,   AT(log_level),            "info",  0, 0,             NULL, "error, warn, info or debug" },
	FLAG_END,
};
static const struct flag *const executor_tables[] = { executor_flags, NULL };
/* clang-format on */

int supervisor_config_parse(struct supervisor_config *c, int argc, char **argv)
{
	struct err e = { 0 };
	enum log_level level;
	int argi;
	if (flag_parse(executor_tables, c, argc - 1, argv + 1, false, &argi, &e) == 0 &&
	    (!c->socket || !c->container_id))
		(void)err_set(&e, E_USAGE,
			      "--socket and --container-id are required; this is an internal "
			      "command of the agent");
	if (e.code == 0 && !log_level_parse(c->log_level, &level))
		(void)err_set(&e, E_USAGE,
			      "--log-level: expected error, warn, info or debug, got '%s'",
			      c->log_level);
	if (e.code != 0) {
		(void)fprintf(stderr, "dcos-node executor: %s\n", e.text);
		return err_exit(e.code);
	}
	log_set_level(level);
	log_set_name("executor");
	return 0;
}
