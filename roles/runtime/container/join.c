/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Nested containers, see container.h. A nested container shares its parent's network, UTS and IPC
 * namespaces and has its own mount and PID namespaces; a session shares everything. The parent is
 * identified by its first process. That PID may have been reused, so it is trusted only if it is in
 * the parent's cgroup while a pidfd pins it.
 */
#include "roles/runtime/container/container.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#define SHARED (CLONE_NEWNET | CLONE_NEWUTS | CLONE_NEWIPC)

char *container_around(const char *cgroup)
{
	AUTO_FREE char *copy = xstrdup(cgroup);
	return xstrdup(dirname(dirname(copy)));
}

static bool is_member(const struct cgroup_host *h, const char *cgroup, pid_t pid)
{
	AUTO_FREE pid_t *pids = NULL;
	size_t n = cgroup_pids(h, cgroup, &pids);
	for (size_t i = 0; i < n; i++)
		if (pids[i] == pid)
			return true;
	return false;
}

int container_join_open(const struct cgroup_host *h, const char *cgroup, pid_t first, struct container_join *out, struct err *e)
{
	AUTO_FREE char *around = container_around(cgroup);
	AUTO_FD int fd = (int)syscall(SYS_pidfd_open, first, 0);
	struct pollfd ended = { .fd = fd, .events = POLLIN };
	bool there = fd >= 0 && is_member(h, around, first);
	if (!there || poll(&ended, 1, 0) != 0)
		return err_set(e, E_NOTFOUND, "the parent container has ended");
	out->pid_fd = MOVE_FD(fd);
	return 0;
}

static pid_t fork_into(unsigned long namespaces)
{
	return (pid_t)syscall(SYS_clone, namespaces | SIGCHLD, NULL, NULL, NULL, 0);
}

pid_t container_fork(const struct container_join *join, unsigned long namespaces)
{
	if (join->pid_fd < 0)
		return fork_into(namespaces & ~(unsigned long)join->host);
	if (!join->session)
		return fork_into(namespaces & ~(unsigned long)SHARED);
	AUTO_FD int home = open("/proc/self/ns/pid", O_RDONLY | O_CLOEXEC);
	if (home < 0 || setns(join->pid_fd, CLONE_NEWPID) != 0)
		return -1;
	pid_t pid = fork_into(0);
	if (pid != 0)
		(void)setns(home, CLONE_NEWPID);     /* affects only our later children */
	return pid;
}

int container_enter(const struct container_join *join, struct err *e)
{
	if (join->pid_fd < 0)
		return 0;
	(void)prctl(PR_SET_DUMPABLE, 0);             /* until exec: no ptrace or /proc/PID/exe access from inside */
	if (setns(join->pid_fd, join->session ? SHARED | CLONE_NEWNS | CLONE_NEWCGROUP : SHARED) != 0)
		return err_sys(e, "enter the namespaces of the parent container");
	return 0;
}
