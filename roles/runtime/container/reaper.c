/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/container/reaper.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/auxv.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "net/base/str.h"
#include "roles/mesos/capability.h"
#include "roles/runtime/container/rights.h"

#define OPEN_FDS  8   /* more than a process holds when it enters a container */
#define TIMED_OUT 124 /* the status of timeout(1) */
#define SIGNALLED 128 /* a shell's status for a signal starts here */

void reaper_block_signals(sigset_t *out_before)
{
	sigset_t all;
	(void)sigfillset(&all);
	(void)sigprocmask(SIG_BLOCK, &all, out_before);
}

/* Returns the wait status of `child`, which gets the signal `on_cancel` at a cancellation. */
static int await_child(pid_t child, int on_cancel)
{
	sigset_t all;
	(void)sigfillset(&all);
	for (;;) {
		int status = 0;
		const pid_t ended = waitpid(-1, &status, WNOHANG);
		if (ended == child)
			return status;
		if (ended < 0)
			_exit(EXIT_FAILURE); /* a seccomp filter forbids the wait */
		const int signo = ended == 0 ? sigwaitinfo(&all, NULL) : SIGCHLD;
		if (signo > 0 && signo != SIGCHLD)
			(void)kill(child, signo == REAPER_CANCEL ? on_cancel : signo);
	}
}

[[noreturn]] static void exit_like(int status)
{
	_exit(WIFEXITED(status) ? WEXITSTATUS(status) : SIGNALLED + WTERMSIG(status));
}

[[noreturn]] void reaper_relay(pid_t child)
{
	exit_like(await_child(child, REAPER_CANCEL));
}

/* Returns 0 if there is none. The kernel confirms the number, as /proc is the container's. */
static pid_t first_child(void)
{
	char text[16] = "";
	AUTO_FD int fd = open("/proc/thread-self/children", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0 || read(fd, text, sizeof(text) - 1) <= 0)
		return 0;
	const pid_t pid = (pid_t)strtol(text, NULL, 10);
	siginfo_t info;
	return waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) == 0 ? pid : 0;
}

static bool a_child_ends_soon(void)
{
	sigset_t ended;
	(void)sigemptyset(&ended);
	(void)sigaddset(&ended, SIGCHLD);
	return sigtimedwait(&ended, NULL, &(struct timespec){ .tv_sec = 1 }) == SIGCHLD;
}

/*
 * `su` and `timeout` leave the group. Such processes become our children as their parents die.
 * A child that we may not kill, as after `sudo` in a privileged container, is not awaited.
 */
static void kill_descendants(pid_t group)
{
	(void)kill(-group, SIGKILL);
	for (pid_t ended; (ended = waitpid(-1, NULL, WNOHANG)) >= 0;) {
		const pid_t child = first_child();
		if (child > 0 && kill(child, SIGKILL) == 0)
			(void)waitpid(child, NULL, 0);
		else if (ended == 0 && !a_child_ends_soon())
			return;
	}
}

static void die_of(int signo)
{
	sigset_t only;
	(void)sigemptyset(&only);
	(void)sigaddset(&only, signo);
	(void)kill(getpid(), signo);
	(void)sigprocmask(SIG_UNBLOCK, &only, NULL);
}

[[noreturn]] static void reap(pid_t command, enum reaper_leftovers leftovers)
{
	/* No exec takes the capabilities and descriptors away. The command may change its user. */
	(void)rights_keep_only(CAPABILITY(KILL));
	for (int fd = 0; fd < OPEN_FDS; fd++)
		(void)close(fd);

	const int status = await_child(command, SIGKILL);
	if (leftovers == REAPER_KILLS_LEFTOVERS || WIFSIGNALED(status) ||
	    WEXITSTATUS(status) == TIMED_OUT || WEXITSTATUS(status) > SIGNALLED)
		kill_descendants(command);
	while (waitpid(-1, NULL, WNOHANG) > 0)
		;
	if (WIFSIGNALED(status))
		die_of(WTERMSIG(status));
	exit_like(status);
}

/* A check such as `pgrep -f node` must not pass because it finds dcos-node. */
static void replace_command_line(const char *name)
{
	/* The kernel puts the arguments, the variables and the executable's path in a row. */
	const uintptr_t end = getauxval(AT_EXECFN), start = (uintptr_t)program_invocation_name;
	if (end > start)
		(void)strncpy(program_invocation_name, name, end - start - 1); /* and pads */
	(void)prctl(PR_SET_NAME, name);
}

void reaper_fork(const char *name, enum reaper_leftovers leftovers)
{
	sigset_t before;
	reaper_block_signals(&before);
	(void)prctl(PR_SET_DUMPABLE, 0); /* the container must not read the supervisor's memory */
	(void)prctl(PR_SET_CHILD_SUBREAPER, 1);
	(void)prctl(PR_SET_PDEATHSIG, REAPER_CANCEL);
	replace_command_line(name);
	const pid_t command = fork();
	if (command > 0)
		reap(command, leftovers);

	(void)setsid();
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	(void)sigprocmask(SIG_SETMASK, &before, NULL);
}

static bool is_reaper_of_session(pid_t pid)
{
	AUTO_FREE char *path = xasprintf("/proc/%d/comm", (int)pid);
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	char name[32] = "";
	return fd >= 0 && read(fd, name, sizeof(name) - 1) > 0 &&
	       cstr_eq(name, REAPER_OF_SESSION "\n");
}

void reaper_kill_group(const struct cgroup_host *h, const char *cgroup)
{
	AUTO_FREE pid_t *pids = NULL;
	const size_t count = cgroup_pids(h, cgroup, &pids);
	bool has_reaper = false;
	for (size_t i = 0; i < count; i++) {
		const bool is_reaper = is_reaper_of_session(pids[i]);
		(void)kill(pids[i], is_reaper ? REAPER_CANCEL : SIGKILL); /* it may have ended */
		if (is_reaper)
			(void)kill(pids[i], SIGCONT);
		has_reaper |= is_reaper;
	}
	if (!has_reaper)
		cgroup_kill(h, cgroup);
}
