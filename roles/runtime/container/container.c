/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A container's first process from fork to exec, see container.h. A failed step writes one error
 * message to the report pipe.
 */
#include "roles/runtime/container/container.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/close_range.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "net/base/file.h"
#include "net/base/read_whole.h"
#include "net/base/str.h"
#include "net/protobuf/pb_util.h"
#include "roles/discovery/edge_bundle.h"
#include "roles/runtime/container/apparmor.h"
#include "roles/runtime/container/init.h"
#include "roles/runtime/container/kernel.h"
#include "roles/runtime/container/mountfd.h"
#include "roles/runtime/container/reaper.h"
#include "roles/runtime/container/rights.h"
#include "roles/runtime/container/tools.h"
#include "roles/runtime/container/users.h"

#define ETC_FILE_MAX (4 * MIB)       /* images are untrusted */
#define RAMFS 0x858458f6             /* RAMFS_MAGIC */
#define KEPT_FD 3                    /* first number of the fds kept until exec */
/* at clone; the cgroup namespace comes later */
#define NAMESPACES (CLONE_NEWPID | CLONE_NEWNS | CLONE_NEWUTS | CLONE_NEWIPC)

/* ---- setup steps ---- */

static void reset_signals(void)
{
	sigset_t none;
	(void)sigemptyset(&none);
	for (int s = 1; s < NSIG; s++)
		(void)signal(s, SIG_DFL);     /* fails only for signals that cannot be changed */
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
}

static int set_stdio(int out_fd, int err_fd, struct err *e)
{
	AUTO_FD int null_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
	if (null_fd < 0 || dup2(null_fd, STDIN_FILENO) < 0 || dup2(out_fd, STDOUT_FILENO) < 0 || dup2(err_fd, STDERR_FILENO) < 0)
		return err_sys(e, "set up standard input and output");
	return 0;
}

static int enter_workdir(const char *dir, struct err *e)
{
	if (chdir(dir) == 0)
		return 0;
	if (errno != ENOENT || mkdir(dir, 0755) != 0 || chdir(dir) != 0)
		return err_sys(e, "enter working directory '%s'", dir);
	return 0;
}

/* Reads a regular file; a FIFO would block forever. A missing file reads as empty. */
static int read_etc(const char *path, struct buf *out, struct err *e)
{
	struct stat st;
	AUTO_FD int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &st) != 0 || !S_ISREG(st.st_mode))
		return 0;
	out->max = ETC_FILE_MAX;
	if (read_whole(fd, out) == 0)
		return 0;
	if (errno != EFBIG)
		return err_sys(e, "read '%s' in the image", path);
	return err_set(e, E_TOOBIG, "'%s' in the image is larger than %lld MB", path,
		       ETC_FILE_MAX / MIB);
}

/* Looks up the user and groups in the current root file system. */
static int find_who(const char *user, const dcos_ContainerRights *rights, struct who *out, struct err *e)
{
	AUTO_BUF struct buf passwd = BUF_INIT, group = BUF_INIT;
	int rc = read_etc("/etc/passwd", &passwd, e);
	if (rc == 0)
		rc = read_etc("/etc/group", &group, e);
	if (rc == 0)
		rc = who_find(buf_view(&passwd), buf_view(&group), user, out, e);
	for (size_t i = 0; rights && i < rights->groups_count && rc == 0; i++)
		rc = who_add_group(buf_view(&group), rights->groups[i], out, e);
	return rc;
}

/* Makes the task's user the owner of a secret file, which root created. */
static int give_secret(int fd, const char *path, uint32_t root, const struct who *who, struct err *e)
{
	struct statfs fs;
	if (fd < 0 || fstatfs(fd, &fs) != 0 || fs.f_type != RAMFS ||       /* a volume may be mounted over it */
	    fchownat(fd, "", users_outside(root, who->uid), users_outside(root, who->gid), AT_EMPTY_PATH) != 0)
		return err_sys(e, "make the task's user the owner of '%s'", path);
	return mountfd_change(fd, MOUNTFD_READ_ONLY, e);
}

/* Changes the owner of a root-owned volume directory, but not of its contents. */
static int give_dir(int fd, const char *path, uint32_t root, const struct who *who, struct err *e)
{
	struct stat st;
	if (fd < 0 || fstat(fd, &st) != 0)
		return err_sys(e, "open volume '%s'", path);
	if (!S_ISDIR(st.st_mode) || st.st_uid != users_outside(root, 0) || who->uid == 0)
		return 0;
	return fchownat(fd, "", users_outside(root, who->uid), users_outside(root, who->gid), AT_EMPTY_PATH) != 0
		? err_sys(e, "make the task's user the owner of volume '%s'", path) : 0;
}

/* The built-in edge starts as root to keep the right to bind ports, and then changes its user. */
static bool becomes_edge_user(const dcos_ContainerSpec *s)
{
	for (size_t i = 0; s->program && i < s->env_count; i++)
		if (cstr_eq(s->env[i], EDGE_UNPRIVILEGED_ENV "=true"))
			return true;
	return false;
}

/* Sets the owner of secrets and volumes. Done here because it needs the container's /etc/passwd. */
static int give_mounts(const dcos_ContainerSpec *s, struct err *e)
{
	struct who who = { .home = "/" };
	uint32_t root = s->rights ? s->rights->users : 0;
	bool any = false;
	for (size_t i = 0; i < s->mounts_count; i++)
		any |= s->mounts[i].secret || s->mounts[i].give || s->mounts[i].files;
	int rc = any && s->user ? find_who(s->user, s->rights, &who, e) : 0;
	if (who.uid == 0 && becomes_edge_user(s))
		who.uid = who.gid = EDGE_USER_ID;
	for (size_t i = 0; i < s->mounts_count && any && rc == 0; i++) {
		const dcos_ContainerMount *m = &s->mounts[i];
		AUTO_FD int fd = mounts_open_target(s, m);
		const struct who owner = { .uid = m->has_uid ? m->uid : who.uid, .gid = m->has_gid ? m->gid : who.gid };
		if (m->secret)
			rc = give_secret(fd, m->target, root, &owner, e);
		else if (m->files && !m->source && m->read_only)
			rc = mountfd_change(fd, MOUNTFD_READ_ONLY, e);
		else if (m->give && !m->read_only)
			rc = give_dir(fd, m->target, root, &who, e);
	}
	return rc;
}

/*
 * Switches to the task's user. users_fd: the user namespace, or -1. Before entering it, sets the
 * owners of files outside it and the limits that only the host's root may raise.
 */
static int become(const char *user, const dcos_ContainerRights *rights, int users_fd, struct who *out, struct err *e)
{
	uint32_t root = rights ? rights->users : 0;
	int rc = find_who(user, rights, out, e);
	uid_t uid = users_outside(root, out->uid);
	gid_t gid = users_outside(root, out->gid);
	if (rc == 0 && (fchown(STDOUT_FILENO, uid, gid) != 0 || fchown(STDERR_FILENO, uid, gid) != 0))
		rc = err_sys(e, "change the owner of standard output to user %u", (unsigned)out->uid);     /* so it can open /dev/stdout */
	if (rc == 0)
		rc = rights_limits(rights, e);
	if (rc == 0 && users_fd >= 0 && setns(users_fd, CLONE_NEWUSER) != 0)
		rc = err_sys(e, "enter the container's user namespace");
	return rc != 0 ? rc : rights_become(rights, out, e);
}

/* Renumbers the given descriptors (-1: none) from KEPT_FD upward and closes all others. */
static int keep_only(int *const fds[], int count, struct err *e)
{
	for (int i = 0; i < count; i++)
		*fds[i] = *fds[i] >= 0 ? fcntl(*fds[i], F_DUPFD_CLOEXEC, KEPT_FD + count) : -1;
	(void)syscall(SYS_close_range, KEPT_FD, KEPT_FD + count - 1, 0);     /* an unused slot may hold an old descriptor */
	for (int i = 0; i < count; i++)
		*fds[i] = *fds[i] >= 0 ? dup3(*fds[i], KEPT_FD + i, O_CLOEXEC) : -1;
	return syscall(SYS_close_range, KEPT_FD + count, ~0U, 0) != 0
		       ? err_sys(e, "close file descriptors before starting the container")
		       : 0;
}

static void env_default(char **env, const char *name, const char *value)
{
	size_t length = strlen(name), at = 0;
	while (env[at] && (strncmp(env[at], name, length) != 0 || env[at][length] != '='))
		at++;
	if (!env[at])
		env[at] = xasprintf("%s=%s", name, value);
}

/* Reports why execvp failed. ENOENT is misleading in two frequent cases. */
static int cannot_run(const char *program, struct err *e)
{
	int failure = errno;
	const char *hint = NULL;
	if (failure == ENOENT && strchr(program, '/') && access(program, F_OK) == 0)
		hint = "the file exists, but its interpreter does not: check its #! line and "
		       "line ends, or the C library that it was built for";
	else if (failure == ENOENT && strchr(program, ' '))
		hint = "give the program and each of its arguments as separate strings";
	errno = failure;
	if (!hint)
		return err_sys(e, "run '%s'", program);
	return err_set(e, E_NOTFOUND, "run '%s': %s (%s)", program, strerror(failure), hint);
}

/* Executes the command. Sets environ first, so that execvp searches the container's PATH. */
static int run(char *const *words, size_t word_count, char *const *variables, size_t variable_count, const char *home, bool on_terminal,
	       struct err *e)
{
	char **argv = xcalloc(word_count + 1, sizeof(*argv));
	char **env = xcalloc(variable_count + 3, sizeof(*env));
	for (size_t i = 0; i < word_count; i++)
		argv[i] = words[i];
	for (size_t i = 0; i < variable_count; i++)
		env[i] = variables[i];
	env_default(env, "HOME", home);
	if (on_terminal)
		env_default(env, "TERM", "xterm");       /* as in Docker; clear, top and less need it */
	environ = env;
	(void)execvp(argv[0], argv);
	return cannot_run(argv[0], e);
}

/*
 * Final setup of every container process. Closes our descriptors, so that no path below
 * /proc/self/fd leads outside (CVE-2024-21626), then sets the working directory, user, parent-death
 * signal and seccomp filter.
 * user       NULL: keep the supervisor's user
 * report_fd  stays open until the exec
 */
static int settle(const char *user, const char *workdir, const dcos_ContainerRights *rights, int *users_fd, int *report_fd, struct who *out,
		  struct err *e)
{
	int rc = keep_only((int *const[]){ report_fd, users_fd }, 2, e);
	if (rc == 0)
		rc = enter_workdir(workdir, e);
	if (rc == 0 && user)
		rc = become(user, rights, *users_fd, out, e);
	if (rc == 0 && prctl(PR_SET_PDEATHSIG, SIGKILL) != 0)    /* after changing the user, which clears it */
		rc = err_sys(e, "set the container's parent-death signal");
	return rc != 0 ? rc : rights_filter(rights, e);
}

/* ---- the child ---- */

/* Sets up the root, network and host name. *users_fd: the user namespace, to be entered last. */
static int set_up_root(const dcos_ContainerSpec *s, const struct cgroup_host *h, int *users_fd, struct err *e)
{
	int root_fd;
	int rc = s->rights && s->rights->users ? users_make(s->rights->users, users_fd, e) : 0;
	if (rc == 0)
		rc = mounts_root(s, *users_fd, &root_fd, e);
	if (rc == 0)
		rc = container_network(s, *users_fd, e);
	bool own_name = s->hostname && !(s->host_namespaces & CLONE_NEWUTS);
	if (rc == 0 && own_name && sethostname(s->hostname, strlen(s->hostname)) != 0)
		rc = err_sys(e, "set host name '%s'", s->hostname);
	if (rc == 0 && root_fd >= 0 && unshare(CLONE_NEWCGROUP) != 0)
		rc = err_sys(e, "create the container's cgroup namespace");
	if (rc != 0)
		return rc;
	return root_fd >= 0 ? mounts_image(s, h, root_fd, *users_fd, e) : mounts_host(s, e);
}

/* A mount can be cloned only from inside its namespace, so this goes there and back. */
static int copy_parent_shm(const struct container_join *join, struct mountfd *out, struct err *e)
{
	AUTO_FD int home = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);
	if (home < 0 || setns(join->pid_fd, CLONE_NEWNS) != 0)
		return err_sys(e, "enter the mount namespace of the parent container");
	int rc = mountfd_copy(AT_FDCWD, "/dev/shm", 0, -1, out, e);
	return setns(home, CLONE_NEWNS) == 0 ? rc : err_sys(e, "return from the parent container");
}

static int put_shm(struct mountfd *shm, struct err *e)
{
	AUTO_FD int fd = open("/dev/shm", O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	return fd < 0 ? err_sys(e, "open '/dev/shm'") : mountfd_put(shm, fd, "/dev/shm", e);
}

/* The parent's /dev/shm is mounted last, because the other steps keep temporary files there. */
static int set_up_files(const dcos_ContainerSpec *s, const struct cgroup_host *h,
			const struct container_join *join, int *users_fd, struct err *e)
{
	AUTO_MOUNTFD struct mountfd shm = MOUNTFD_NONE;
	int rc = s->shm_bytes == SHM_OF_PARENT ? copy_parent_shm(join, &shm, e) : 0;
	if (rc == 0)
		rc = set_up_root(s, h, users_fd, e);
	if (rc == 0)
		rc = give_mounts(s, e);
	return rc == 0 && shm.fd >= 0 ? put_shm(&shm, e) : rc;
}

/* Forks, and returns in the child. The parent stays behind as its init. */
static int run_below(int stop_signal, struct err *e)
{
	sigset_t stop, before;
	(void)sigemptyset(&stop);
	(void)sigaddset(&stop, stop_signal);
	(void)sigprocmask(SIG_BLOCK, &stop, &before);
	pid_t pid = fork();
	if (pid == 0)
		(void)sigprocmask(SIG_SETMASK, &before, NULL);
	if (pid <= 0)
		return pid == 0 ? 0 : err_sys(e, "fork");
	init_reap(pid, stop_signal);
}

/* Reads the spec until EOF. Exits if it is empty, since there is nothing to run. */
static int read_spec(int fd, struct buf *out, struct err *e)
{
	if (read_whole(fd, out) != 0)
		return err_sys(e, "read the container's spec");
	if (out->len == 0)
		_exit(0);
	return 0;
}

static int child_steps(const dcos_ContainerSpec *s, const struct cgroup_host *h, const struct container_join *join, int *report_fd, struct err *e)
{
	struct who who = { .home = "/" };
	int users_fd = -1;
	if (s->cgroup)
		apparmor_enter_at_exec();
	int rc = rights_score(s->rights, e);
	if (rc == 0)
		rc = container_enter(join, e);
	if (rc == 0 && s->cgroup && !join->session)
		rc = set_up_files(s, h, join, &users_fd, e);
	if (rc == 0)
		rc = container_stdio(s, *report_fd, e);
	if (rc == 0 && join->session && s->rights && s->rights->users)
		/* the pidfd gives access to the parent's user namespace */
		users_fd = join->pid_fd;
	if (rc == 0)
		rc = settle(s->user, s->workdir, s->rights, &users_fd, report_fd, &who, e);
	if (rc == 0 && s->holds)
		init_hold();
	if (rc == 0 && join->session && s->cgroup && s->argv_count > 0 && cstr_eq(s->argv[0], TOOLS_PROGRAM))
		tools_run(s);        /* a tool starts no process, so it needs no reaper */
	if (rc == 0 && join->session && s->cgroup)
		reaper_fork(REAPER_OF_SESSION, s->session ? REAPER_KILLS_LEFTOVERS : REAPER_SPARES_LEFTOVERS);
	if (rc == 0 && s->tty && ioctl(STDIN_FILENO, TIOCSCTTY, 0) != 0)
		rc = err_sys(e, "set the container's controlling terminal");
	if (rc == 0 && s->init && !join->session)
		rc = run_below(s->has_stop_signal ? s->stop_signal : SIGTERM, e);
	return rc != 0 ? rc : run(s->argv, s->argv_count, s->env, s->env_count, who.home, s->tty != NULL, e);
}

enum { PIPE_SPEC, PIPE_STDOUT, PIPE_STDERR, PIPE_REPORT, PIPES };

[[noreturn]] static void child_main(const struct cgroup_host *h, const char *cgroup, const struct container_join *join, int pipes[PIPES][2])
{
	int spec_fd = pipes[PIPE_SPEC][0], report_fd = pipes[PIPE_REPORT][1];
	struct err e = { 0 };
	struct arena a = ARENA_INIT;
	struct buf bytes = BUF_INIT;
	dcos_ContainerSpec spec;
	reset_signals();
	(void)setsid();
	(void)umask(022);
	if (join->session)
		(void)prctl(PR_SET_NAME, REAPER_OF_SESSION);     /* before reaper_kill_group can find it in the cgroup */
	int rc = set_stdio(pipes[PIPE_STDOUT][1], pipes[PIPE_STDERR][1], &e);
	if (rc == 0 && cgroup)
		/* open no device until the spec arrives: its allowlist is being written */
		rc = cgroup_join(h, cgroup, &e);
	if (rc == 0)
		rc = read_spec(spec_fd, &bytes, &e);
	if (rc == 0)
		rc = pb_read(&a, dcos_ContainerSpec_fields, buf_view(&bytes), &spec, &e);
	if (rc == 0)
		(void)child_steps(&spec, h, join, &report_fd, &e);
	(void)!write(report_fd, e.text, strlen(e.text));    /* nowhere to report a failure */
	_exit(127);
}

static void close_pipes(int pipes[PIPES][2])
{
	for (int i = 0; i < PIPES; i++)
		for (int end = 0; end < 2; end++)
			if (pipes[i][end] >= 0)
				(void)close(MOVE_FD(pipes[i][end]));
}

static int open_pipes(int pipes[PIPES][2], struct err *e)
{
	for (int i = 0; i < PIPES; i++)
		pipes[i][0] = pipes[i][1] = -1;
	for (int i = 0; i < PIPES; i++) {
		bool talks = i == PIPE_REPORT;           /* a socket, so it can pass descriptors */
		if ((talks ? socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pipes[i]) : pipe2(pipes[i], O_CLOEXEC)) != 0) {
			int rc = err_sys(e, "open a pipe");
			close_pipes(pipes);
			return rc;
		}
	}
	return 0;
}

int container_seed(const struct cgroup_host *h, const char *cgroup, const struct container_join *join, struct container_seed *out,
		   struct err *e)
{
	int pipes[PIPES][2];
	if (cgroup)
		apparmor_load();
	int rc = open_pipes(pipes, e);
	if (rc != 0)
		return rc;
	pid_t pid = container_fork(join, cgroup ? NAMESPACES : 0);
	if (pid == 0) {
		(void)close(pipes[PIPE_SPEC][1]);    /* otherwise it would never see EOF */
		child_main(h, cgroup, join, pipes);
	}
	rc = pid < 0 ? err_sys(e, "create the container's namespaces") : 0;
	if (rc == 0)
		*out = (struct container_seed){
			.pid = pid, .spec_fd = MOVE_FD(pipes[PIPE_SPEC][1]), .report_fd = MOVE_FD(pipes[PIPE_REPORT][0]),
			.output_fds = { MOVE_FD(pipes[PIPE_STDOUT][0]), MOVE_FD(pipes[PIPE_STDERR][0]) },
		};
	close_pipes(pipes);
	return rc;
}

int container_run(struct container_seed *seed, struct str spec, struct err *e)
{
	int rc = 0;
	if (file_write_all(seed->spec_fd, spec) != 0)
		rc = err_sys(e, "send the spec to the container's first process");
	(void)close(seed->spec_fd);
	seed->spec_fd = -1;
	return rc;
}

/* ---- additional processes ---- */

/* Enters all namespaces except the user namespace, which is entered later through pid_fd. */
static int enter_namespaces(pid_t first, int *pid_fd, struct err *e)
{
	*pid_fd = (int)syscall(SYS_pidfd_open, first, 0);
	if (*pid_fd < 0 || setns(*pid_fd, NAMESPACES | CLONE_NEWNET | CLONE_NEWCGROUP) != 0)
		return err_sys(e, "enter the container's namespaces");
	return 0;
}

static int exec_steps(const struct container_place *place, const dcos_ContainerCheck *what, int pid_fd, int *out_fd, struct err *e)
{
	struct who who = { .home = "/" };
	int users_fd = place->rights && place->rights->users ? pid_fd : -1;
	reset_signals();
	int rc = set_stdio(*out_fd, *out_fd, e);
	if (rc == 0)
		rc = settle(place->user, place->workdir, place->rights, &users_fd, out_fd, &who, e);
	if (rc != 0)
		return rc;
	reaper_fork(REAPER_OF_CHECK, REAPER_SPARES_LEFTOVERS);
	if (place->cgroup && what->argv_count > 1 && cstr_eq(what->argv[0], TOOLS_PROGRAM) && cstr_eq(what->argv[1], "front-page"))
		tools_run(&(dcos_ContainerSpec){ .argv = what->argv, .argv_count = what->argv_count });
	return run(what->argv, what->argv_count, what->env, what->env_count, who.home, false, e);
}

/*
 * setns moves only children into a PID namespace, so this forks again and relays the exit status.
 */
[[noreturn]] static void exec_main(const struct container_place *place, const dcos_ContainerCheck *what, int out_fd)
{
	struct err e = { 0 };
	int pid_fd = -1;
	(void)setsid();
	(void)umask(022);
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (place->cgroup)
		apparmor_enter_at_exec();
	int rc = place->cgroup ? cgroup_join(place->cgroups, place->cgroup, &e) : 0;
	if (rc == 0)
		rc = rights_score(place->rights, &e);
	if (rc == 0 && place->cgroup)
		rc = enter_namespaces(place->pid, &pid_fd, &e);
	pid_t pid = rc == 0 ? fork() : -1;
	if (pid < 0 && rc == 0)
		rc = err_sys(&e, "fork");
	if (pid == 0)
		rc = exec_steps(place, what, pid_fd, &out_fd, &e);
	if (rc != 0) {
		(void)!write(out_fd, e.text, strlen(e.text));    /* nowhere to report a failure */
		_exit(127);
	}
	/* A cancelled check may linger, and must not hold the supervisor's sockets and locks. */
	(void)syscall(SYS_close_range, KEPT_FD, ~0U, 0);
	reaper_relay(pid);
}

int container_exec(const struct container_place *place, const dcos_ContainerCheck *what, pid_t *out_pid, int *out_fd, struct err *e)
{
	int out[2];
	if (pipe2(out, O_CLOEXEC) != 0)
		return err_sys(e, "open a pipe");
	sigset_t before;
	reaper_block_signals(&before);
	pid_t pid = fork();
	if (pid == 0)
		exec_main(place, what, out[1]);
	int rc = pid < 0 ? err_sys(e, "fork") : 0;
	(void)sigprocmask(SIG_SETMASK, &before, NULL);
	(void)close(out[1]);
	if (rc != 0) {
		(void)close(out[0]);
		return rc;
	}
	(void)fcntl(out[0], F_SETFL, O_NONBLOCK);    /* cannot fail on our own pipe */
	*out_pid = pid;
	*out_fd = out[0];
	return 0;
}
