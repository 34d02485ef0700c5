/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/piped.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/wait.h>

/* The parent's loop has caught or blocked these signals. */
static void end_with_signals(void)
{
	static const int signals[] = { SIGINT, SIGTERM, SIGHUP, SIGCHLD };
	sigset_t none;
	(void)sigemptyset(&none);
	for (size_t i = 0; i < ARRAY_LEN(signals); i++)
		(void)signal(signals[i], SIG_DFL);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
}

int piped_start(struct piped *p, piped_fn *fn, const void *arg, bool writes, struct err *e)
{
	int ends[2];
	if (pipe2(ends, O_CLOEXEC) != 0)
		return err_sys(e, "open a pipe");
	AUTO_FD int theirs = ends[writes], ours = ends[!writes];
	struct err *shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE,
				  MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (shared == MAP_FAILED)
		return err_sys(e, "share memory with a process");
	(void)fflush(stdout);
	pid_t pid = fork();
	if (pid == 0) {
		(void)close(ours);
		end_with_signals();
		_exit(fn(arg, theirs, shared) != 0);
	}
	if (pid < 0) {
		(void)err_sys(e, "start a process");
		(void)munmap(shared, sizeof(*shared));
		return e->code;
	}
	*p = (struct piped){ pid, MOVE_FD(ours), shared };
	return 0;
}

int piped_wait(struct piped *p, struct err *e)
{
	int status = -1;
	(void)close(MOVE_FD(p->fd));
	while (waitpid(p->pid, &status, 0) < 0 && errno == EINTR)
		;
	const struct err theirs = *p->err;
	(void)munmap(MOVE(p->err), sizeof(theirs));
	if (theirs.code != 0)
		return err_set(e, theirs.code, "%s", theirs.text);
	return status == 0 ? 0 : err_set(e, E_CLOSED, "the copy was interrupted");
}

int piped_first_cause(const struct err *sender, const struct err *receiver, struct err *e)
{
	bool follows = sender->code == 0 || (sender->code == E_CLOSED && receiver->code != 0);
	*e = follows ? *receiver : *sender;
	return e->code;
}
