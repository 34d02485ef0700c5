/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Child processes. Each exit is detected through a pidfd and only that pid is reaped, so libraries
 * and tests may have their own children, and a process may have several loops. Between fork and
 * exec the child does not allocate; it reports failures over a close-on-exec pipe, and child_start
 * returns them.
 */
#include "net/loop/loop_int.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/mount.h>
#include <sched.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#define CHILD_STACK_BYTES ((size_t)(64 * KIB))      /* from fork to exec */

#ifndef CLOSE_RANGE_CLOEXEC
#define CLOSE_RANGE_CLOEXEC (1u << 2)
#endif

/* Outlives its struct child after child_forget, if we still have to reap the process. */
struct child_watch {
	struct list link;            /* loop's child_watches */
	struct child *child;         /* borrowed; NULL once forgotten */
	struct loop_fd *fd_watch;
	int pid_fd;
	pid_t pid;
	bool ours;                   /* our child: reap it */
};

static void child_watch_free(struct child_watch *w)
{
	if (!w)
		return;
	list_remove(&w->link);
	loop_fd_free(w->fd_watch);
	(void)close(w->pid_fd);
	free(w);
}

static void child_on_exit(struct loop_fd *fd_watch, int events UNUSED)
{
	struct child_watch *w = loop_fd_arg(fd_watch);
	struct child *c = w->child;
	int status = -1;
	if (w->ours) {
		pid_t got = waitpid(w->pid, &status, WNOHANG);
		if (got == 0 || (got == -1 && errno == EINTR))
			return;
		if (got == -1)
			status = -1;                    /* already reaped elsewhere */
	}
	child_watch_free(w);
	if (!c)
		return;
	c->pid = 0;
	c->watch = NULL;
	c->exited(c, status);
}

static int child_watch_start(struct loop *l, struct child *c, pid_t pid, bool ours,
			     void (*exited)(struct child *c, int wait_status), struct err *e)
{
	int pid_fd = (int)syscall(SYS_pidfd_open, pid, 0);      /* always close-on-exec */
	if (pid_fd == -1)
		return errno == ESRCH ? err_set(e, E_NOTFOUND, "watch process %d: it does not exist", pid)
				      : err_sys(e, "watch process %d", pid);
	struct child_watch *w = xcalloc(1, sizeof *w);
	w->child = c;
	w->pid_fd = pid_fd;
	w->pid = pid;
	w->ours = ours;
	w->fd_watch = loop_fd_new(l, pid_fd, LOOP_READ, child_on_exit, w);
	list_push(&l->child_watches, &w->link);
	c->pid = pid;
	c->loop = l;
	c->exited = exited;
	c->watch = w;
	return 0;
}

int child_adopt(struct loop *l, struct child *c, pid_t pid, void (*exited)(struct child *c, int wait_status), struct err *e)
{
	return child_watch_start(l, c, pid, true, exited, e);
}

int child_watch(struct loop *l, struct child *c, pid_t pid, void (*exited)(struct child *c, int wait_status), struct err *e)
{
	return child_watch_start(l, c, pid, false, exited, e);
}

void child_forget(struct child *c)
{
	struct child_watch *w = c->watch;
	if (!w)
		return;
	c->watch = NULL;
	c->pid = 0;
	w->child = NULL;
	if (!w->ours)
		child_watch_free(w);
}

void child_watches_free(struct loop *l)
{
	list_each_safe(&l->child_watches, it) {
		struct child_watch *w = list_entry(it, struct child_watch, link);
		if (w->child) {
			w->child->watch = NULL;
			w->child->pid = 0;
		}
		child_watch_free(w);
	}
}

/* ---- From fork to exec ---- */

enum child_step { STEP_CGROUP, STEP_NETNS, STEP_MNTNS, STEP_STDIO, STEP_KEEP, STEP_EXEC };
struct child_failure { int step, error; size_t index; };

[[noreturn]] static void child_fail(int report_fd, enum child_step step, size_t index)
{
	struct child_failure f = { .step = (int)step, .error = errno, .index = index };
	(void)!write(report_fd, &f, sizeof f);       /* a failure cannot be reported */
	_exit(127);
}

static bool child_join_cgroup(const char *procs_path)
{
	int fd = open(procs_path, O_WRONLY | O_CLOEXEC);
	if (fd == -1)
		return false;
	bool ok = write(fd, "0", 1) == 1;
	int error = errno;
	(void)close(fd);
	errno = error;
	return ok;
}

/* The sources may include 0, 1 and 2, so duplicate all of them before calling dup2. */
static bool child_set_stdio(const struct child_spec *spec)
{
	const int from[3] = { spec->stdin_fd, spec->stdout_fd, spec->stderr_fd };
	int copy[3];
	for (int i = 0; i < 3; i++) {
		int null_fd = from[i] >= 0 ? -1 : open("/dev/null", O_RDWR | O_CLOEXEC);
		copy[i] = fcntl(from[i] >= 0 ? from[i] : null_fd, F_DUPFD_CLOEXEC, 3);
		if (copy[i] == -1)
			return false;
	}
	for (int i = 0; i < 3; i++)
		if (dup2(copy[i], i) == -1)
			return false;
	return true;
}

struct child_plan {
	const struct child_spec *spec;
	char *const *envp;
	pid_t parent;
	int exe_fd, report_fd;
};

static int child_run(void *arg)
{
	const struct child_plan *p = arg;
	const struct child_spec *spec = p->spec;
	int report_fd = p->report_fd;
	/*
	 * Use the raw system call: libc reserves some signals, and our parent may have ignored
	 * those too. An all-zero action is SIG_DFL. It fails harmlessly for SIGKILL and SIGSTOP.
	 */
	static const struct { unsigned long words[4]; } by_default;
	for (int signo = 1; signo < NSIG; signo++)
		(void)syscall(SYS_rt_sigaction, signo, &by_default, NULL, 8);
	sigset_t none;
	sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);

	if (spec->new_session)
		(void)setsid();                      /* cannot fail: a new child is not a group leader */
	for (size_t i = 0; i < ARRAY_LEN(spec->cgroup_procs) && spec->cgroup_procs[i]; i++)
		if (!child_join_cgroup(spec->cgroup_procs[i]))
			child_fail(report_fd, STEP_CGROUP, i);
	if (spec->netns_fd >= 0 && setns(spec->netns_fd, CLONE_NEWNET) == -1)
		child_fail(report_fd, STEP_NETNS, 0);
	if (!child_set_stdio(spec))                  /* before setns, to use the caller's /dev/null */
		child_fail(report_fd, STEP_STDIO, 0);
	if (spec->mntns_fd >= 0 && setns(spec->mntns_fd, CLONE_NEWNS) == -1)
		child_fail(report_fd, STEP_MNTNS, 0);

	/* Old kernels lack this flag; then only descriptors opened without O_CLOEXEC leak. */
	(void)syscall(SYS_close_range, 3, ~0u, CLOSE_RANGE_CLOEXEC);
	for (size_t i = 0; i < spec->keep_fd_count; i++)
		if (fcntl(spec->keep_fds[i], F_SETFD, 0) == -1)
			child_fail(report_fd, STEP_KEEP, i);
	if (spec->pdeathsig) {
		(void)prctl(PR_SET_PDEATHSIG, spec->pdeathsig, 0, 0, 0);
		if (getppid() != p->parent)
			_exit(127);                  /* the parent died before the prctl */
	}
	if (p->exe_fd >= 0)
		(void)syscall(SYS_execveat, p->exe_fd, "", spec->argv, p->envp, AT_EMPTY_PATH);
	else
		(void)execve(spec->path, spec->argv, p->envp);
	child_fail(report_fd, STEP_EXEC, 0);
}

static int child_failed(const struct child_spec *spec, const struct child_failure *f, struct err *e)
{
	const char *program = spec->path ? spec->path : spec->argv[0];
	errno = f->error;
	switch (f->step) {
	case STEP_CGROUP:
		return err_sys(e, "start '%s': join the cgroup of '%s'", program, spec->cgroup_procs[f->index]);
	case STEP_NETNS:
		return err_sys(e, "start '%s': enter the network namespace", program);
	case STEP_MNTNS:
		return err_sys(e, "start '%s': enter the mount namespace", program);
	case STEP_STDIO:
		return err_sys(e, "start '%s': set up standard input and output", program);
	case STEP_KEEP:
		return err_sys(e, "start '%s': keep descriptor %d open", program, spec->keep_fds[f->index]);
	default:
		return err_sys(e, "start '%s'", program);
	}
}

/* Block until the child's exec has succeeded or failed. */
static int child_await_exec(const struct child_spec *spec, int report_fd, struct err *e)
{
	struct child_failure f;
	ssize_t n;
	do
		n = read(report_fd, &f, sizeof f);
	while (n == -1 && errno == EINTR);
	return n == (ssize_t)sizeof f ? child_failed(spec, &f, e) : 0;
}

/*
 * Open this program's executable. If sealed, open it through a private read-only mount (needs Linux
 * 5.12 and privileges), so that access to /proc/PID/exe cannot be used to overwrite it
 * (CVE-2019-5736). The descriptor is cached, because releasing such a mount makes the kernel wait
 * for all CPUs.
 */
static int self_fd(bool sealed)
{
	static int kept[2] = { -1, -1 };
	struct mount_attr read_only = { .attr_set = MOUNT_ATTR_RDONLY };
	if (kept[sealed] >= 0)
		return kept[sealed];
	AUTO_FD int fd = open("/proc/self/exe", O_PATH | O_CLOEXEC);
	AUTO_FD int copy = sealed ? (int)syscall(SYS_open_tree, fd, "", OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_EMPTY_PATH) : -1;
	if (copy >= 0 && syscall(SYS_mount_setattr, copy, "", AT_EMPTY_PATH, &read_only, sizeof(read_only)) == 0)
		kept[sealed] = MOVE_FD(copy);
	else
		kept[sealed] = MOVE_FD(fd);
	return kept[sealed];
}

void child_seal(char *const argv[])
{
	struct statvfs at;
	if (statvfs("/proc/self/exe", &at) != 0 || (at.f_flag & ST_RDONLY))
		return;
	int fd = self_fd(true);
	if (fstatvfs(fd, &at) != 0 || !(at.f_flag & ST_RDONLY))
		return;
	(void)fcntl(fd, F_SETFD, 0);                 /* keep the mount until the container has ended */
	(void)syscall(SYS_execveat, fd, "", argv, environ, AT_EMPTY_PATH);
	(void)fcntl(fd, F_SETFD, FD_CLOEXEC);        /* exec failed: continue unsealed */
}

/*
 * Start the child as posix_spawn does: it shares our memory, has its own stack, and we wait for its
 * exec. Forking a large process is slow, and so are the copy-on-write faults afterwards.
 */
static pid_t child_fork(const struct child_spec *spec, int exe_fd, int report_fd)
{
	struct child_plan plan = {
		.spec = spec, .envp = spec->envp ? spec->envp : environ, .parent = getpid(), .exe_fd = exe_fd, .report_fd = report_fd,
	};
	AUTO_FREE char *stack = xmalloc(CHILD_STACK_BYTES);
	return clone(child_run, stack + CHILD_STACK_BYTES, CLONE_VM | CLONE_VFORK | SIGCHLD, &plan);
}

void child_leave_behind(void (*fn)(const void *arg), const void *arg)
{
	(void)fflush(NULL);                          /* or both processes would flush the buffers */
	pid_t pid = fork();
	if (pid > 0)
		return;
	if (pid == 0) {
		(void)setsid();
		for (int fd = 0; fd <= STDERR_FILENO; fd++)
			(void)close(fd);
	}
	fn(arg);
	if (pid == 0)
		_exit(0);
}

int child_start(struct loop *l, struct child *c, const struct child_spec *spec,
		void (*exited)(struct child *c, int wait_status), struct err *e)
{
	int exe_fd = -1;
	AUTO_FD int report_in = -1;
	AUTO_FD int report_out = -1;
	int report[2];
	assert(!c->watch);
	assert(spec->argv && spec->argv[0]);
	if (!spec->path && (exe_fd = self_fd(spec->sealed)) == -1)
		return err_sys(e, "open this program's own executable, /proc/self/exe");
	if (pipe2(report, O_CLOEXEC) == -1)
		return err_sys(e, "start '%s': make a pipe", spec->argv[0]);
	report_in = report[0];
	report_out = report[1];

	/*
	 * Block signals: until the child has reset its handlers, a signal there would wake our
	 * loop.
	 */
	sigset_t all, before;
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	pid_t pid = child_fork(spec, exe_fd, report_out);
	int fork_error = errno;
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (pid == -1) {
		errno = fork_error;
		return err_sys(e, "start '%s': fork", spec->argv[0]);
	}

	(void)close(MOVE_FD(report_out));
	int rc = child_await_exec(spec, report_in, e);
	if (rc == 0)
		rc = child_watch_start(l, c, pid, true, exited, e);
	if (rc != 0) {
		(void)kill(pid, SIGKILL);
		(void)waitpid(pid, NULL, 0);
	}
	return rc;
}
