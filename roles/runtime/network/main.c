/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos-node agent-network`: reads a dcos.NetworkJob from stdin and writes the result to stdout, or
 * one line to stderr on failure.
 */
#include <signal.h>
#include <stdio.h>

#include "net/limits.h"
#include "roles/runtime/network/attach.h"
#include "roles/runtime/host/read.h"
#include "roles/roles.h"

int agent_network_main(int argc UNUSED, char **argv UNUSED)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf bytes = BUF_INIT, out = BUF_INIT;
	dcos_NetworkJob job;
	struct err e = { 0 };
	(void)signal(SIGPIPE, SIG_IGN);
	int rc = read_fd(STDIN_FILENO, "the job", LIMIT_TASK_INFO_BYTES * 2, &bytes, &e);
	if (rc == 0)
		rc = pb_read(&a, dcos_NetworkJob_fields, buf_view(&bytes), &job, &e);
	if (rc == 0)
		rc = network_do(&job, &out, &e);
	if (rc != 0) {
		(void)fprintf(stderr, "%s\n", e.text);
		return err_exit(rc);
	}
	return fwrite(out.data, 1, out.len, stdout) == out.len && fflush(stdout) == 0 ? 0 : 1;
}
