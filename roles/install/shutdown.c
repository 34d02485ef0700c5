/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Stops the tasks of a machine that goes down. They live outside all units, so that they survive
 * restarts of the services; init would reach them only after the network and the disks.
 */
#include "roles/install/install.h"

#include <signal.h>

#include "net/base/time.h"
#include "roles/node/presence.h"

#define LOOK_US (100 * MSEC)
#define EDGE_US (40 * SEC)

bool shutdown_has_begun(void)
{
	const char *const argv[] = { "systemctl", "is-system-running", NULL };
	AUTO_BUF struct buf said = BUF_INIT;
	(void)program_run(argv, STR(""), &said, NULL); /* fails unless the state is "running" */
	return cstr_starts(buf_cstr(&said), "stopping");
}

static bool agent_works(void)
{
	struct presence p = presence_of(STATE_DIR, "agent");
	return p.alive && !p.hangs;
}

/* Grace periods may be longer than a unit's time to stop. systemd gives a shutdown 30 minutes. */
static void ask_for_time(void)
{
	struct loop *loop = loop_new();
	struct notify systemd = { 0 };
	notify_start(&systemd, loop);
	notify_send(&systemd, "EXTEND_TIMEOUT_USEC=1500000000");
	notify_stop(&systemd);
	loop_free(loop);
}

/* systemd is stopping it. It finishes its requests while the tasks still answer. */
static void wait_for_edge(void)
{
	const char *const argv[] = { "systemctl", "show",      "--value", "-p",
				     "MainPID",   "dcos-edge", NULL };
	AUTO_BUF struct buf said = BUF_INIT;
	if (!machine_uses_systemd() || !shutdown_has_begun() ||
	    program_run(argv, STR(""), &said, NULL) != 0)
		return;
	long pid = strtol(buf_cstr(&said), NULL, 10);
	int64_t end_us = time_now_us() + EDGE_US;
	while (pid > 0 && kill((pid_t)pid, 0) == 0 && time_now_us() < end_us)
		(void)usleep((useconds_t)LOOK_US);
}

int shutdown_tasks(struct err *e)
{
	const char *const argv[] = { "/proc/self/exe", "agent-cleanup", "--graceful", NULL };
	pid_t agent = presence_of(STATE_DIR, "agent").pid;
	ask_for_time();
	wait_for_edge();
	if (agent > 0 && kill(agent, SIGUSR2) == 0)
		while (agent_works())
			(void)usleep((useconds_t)LOOK_US);
	/* Without a working agent, the supervisors are told directly. */
	int status = program_run(argv, STR(""), NULL, e);
	return status <= 0 ? status : err_set(e, E_IO, "cannot stop some tasks; see above");
}
