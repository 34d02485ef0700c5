/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/foreground.h"

#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "net/base/spawn.h"
#include "roles/install/supervisor.h"
#include "roles/node/machine/boot.h"

#define LOOK_US (20 * MSEC)

static pid_t supervisor;

int foreground_check(const struct settings *s, struct err *e)
{
	enum machine_kind before;
	if (!s->start)
		return err_set(e, E_USAGE, "--all-roles starts the roles; leave --no-start out");
	if (machine_installed(&before) && !machine_is_foreground())
		return err_set(e, E_CONFLICT,
			       "this machine is installed as %s, so its roles start at boot; see "
			       "`dcos-node services`",
			       machine_kind_name(before));
	if (supervisor_ask(GET, "/services", NULL, NULL) != E_CLOSED)
		return err_set(e, E_BUSY,
			       "this machine's roles already run; stop them with `dcos-node "
			       "services stop`, then repeat this command");
	return 0;
}

int foreground_choose(const struct settings *s, struct err *e)
{
	if (s->all_roles)
		return file_write_text(FOREGROUND_MARK, 0644, "", e);
	if (!s->names_kind || !machine_is_foreground())
		return 0;
	const int rc = services_stop(e);
	return rc == 0 ? file_remove_tree(FOREGROUND_MARK, e) : rc;
}

/* The command may be anywhere in its set-up, which the next start completes. */
static void on_stop_signal(int signo UNUSED)
{
	(void)kill(supervisor, SIGTERM);
	(void)waitpid(supervisor, NULL, 0);
	_exit(0);
}

[[noreturn]] static void become_supervisor(void)
{
	(void)setsid(); /* the terminal's signals go to the command alone */
	(void)prctl(PR_SET_PDEATHSIG, SIGTERM);
	(void)execl(EXECUTABLE, "dcos-node", "services", "run", (char *)NULL);
	_exit(127);
}

int foreground_start(struct err *e)
{
	const pid_t pid = fork();
	if (pid < 0)
		return err_sys(e, "start the supervisor");
	if (pid == 0)
		become_supervisor();
	for (; supervisor_ask(GET, "/services", NULL, NULL) != 0; (void)usleep(LOOK_US))
		if (waitpid(pid, NULL, WNOHANG) != 0)
			return err_set(e, E_IO,
				       "the supervisor did not start; see the lines above");
	supervisor = pid;
	(void)signal(SIGTERM, on_stop_signal);
	(void)signal(SIGINT, on_stop_signal);
	if (signal(SIGHUP, on_stop_signal) == SIG_IGN) /* nohup */
		(void)signal(SIGHUP, SIG_IGN);
	return 0;
}

bool foreground_has_started(void)
{
	return supervisor > 0;
}

int foreground_wait(struct err *e)
{
	machine_unlock();
	(void)fflush(stdout);
	if (spawn_wait(supervisor) != 0)
		return err_set(
			e, E_IO,
			"the supervisor has died, and the roles with it; repeat this command");
	return 0;
}
