/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/container/users.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <sys/fsuid.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#define STACK_BYTES 8192

uint32_t users_outside(uint32_t root, uint32_t id)
{
	if (root == 0)
		return id;
	return id < USERS_OWN ? root + id : USERS_SHARED + (id - USERS_OWN);
}

/*
 * The helper process that holds a new namespace. It shares our memory and descriptors and opens
 * /proc/self for us, because we see different PIDs than /proc does.
 */
struct namespace_init {
	int pipe[2];
	int dir_fd;
};

[[noreturn]] static int first_main(void *arg)
{
	struct namespace_init *f = arg;
	f->dir_fd = open("/proc/self", O_PATH | O_DIRECTORY | O_CLOEXEC);
	(void)!write(f->pipe[1], "", 1);
	for (;;)
		(void)pause();
}

static int write_map(int dir_fd, const char *name, uint32_t root, struct err *e)
{
	char text[128];
	int n = snprintf(text, sizeof(text), "0 %u %u\n%u %u %u\n", root, USERS_OWN, USERS_OWN, USERS_SHARED, UINT32_MAX - USERS_SHARED - USERS_OWN);
	AUTO_FD int fd = openat(dir_fd, name, O_WRONLY | O_CLOEXEC);
	return fd < 0 || write(fd, text, (size_t)n) != n
		       ? err_sys(e, "write '%s' of the container's user namespace", name)
		       : 0;
}

static int read_first(struct namespace_init *f, uint32_t root, int *out_fd, struct err *e)
{
	char c;
	if (read(f->pipe[0], &c, 1) != 1 || f->dir_fd < 0)
		return err_set(e, E_IO, "the helper process for the container's user namespace does not respond");
	AUTO_FD int dir_fd = f->dir_fd;
	int rc = write_map(dir_fd, "uid_map", root, e);
	if (rc == 0)
		rc = write_map(dir_fd, "gid_map", root, e);
	int fd = rc == 0 ? openat(dir_fd, "ns/user", O_RDONLY | O_CLOEXEC) : -1;
	if (rc == 0 && fd < 0)
		rc = err_sys(e, "open the container's user namespace");
	if (rc == 0)
		*out_fd = fd;
	return rc;
}

int users_make(uint32_t root, int *out_fd, struct err *e)
{
	static char stack[STACK_BYTES] __attribute__((aligned(16)));
	struct namespace_init f = { .dir_fd = -1 };
	if (pipe2(f.pipe, O_CLOEXEC) != 0)
		return err_sys(e, "open a pipe");
	pid_t pid = clone(first_main, stack + sizeof(stack), CLONE_VM | CLONE_FILES | CLONE_NEWUSER | SIGCHLD, &f);
	int rc = pid < 0 ? err_sys(e, "create a user namespace") : read_first(&f, root, out_fd, e);
	if (pid > 0) {
		(void)kill(pid, SIGKILL);
		(void)waitpid(pid, NULL, 0);
	}
	(void)close(f.pipe[0]);
	(void)close(f.pipe[1]);
	return rc;
}

struct map_writer {
	int users_fd, fd;
	const char *text;
	int failure;                     /* errno */
};

static int writer_main(void *arg)
{
	struct map_writer *w = arg;
	w->failure = setns(w->users_fd, CLONE_NEWUSER) != 0 || write(w->fd, w->text, strlen(w->text)) < 0 ? errno : 0;
	_exit(0);
}

int users_write(int users_fd, int fd, const char *text)
{
	static char stack[STACK_BYTES] __attribute__((aligned(16)));
	struct map_writer w = { .users_fd = users_fd, .fd = fd, .text = text };
	pid_t pid = clone(writer_main, stack + sizeof(stack), CLONE_VM | CLONE_VFORK | SIGCHLD, &w);
	if (pid < 0)
		return -1;
	(void)waitpid(pid, NULL, 0);
	errno = w.failure;
	return w.failure == 0 ? 0 : -1;
}

/* Changing the fsuid from 0 clears the effective file capabilities, so this restores them. */
int users_own_files(uint32_t root, struct err *e)
{
	struct __user_cap_header_struct header = { .version = _LINUX_CAPABILITY_VERSION_3 };
	struct __user_cap_data_struct data[2];
	if (syscall(SYS_capget, &header, data) != 0)
		return err_sys(e, "read capabilities");
	(void)setfsgid(root);
	(void)setfsuid(root);
	return syscall(SYS_capset, &header, data) != 0 ? err_sys(e, "keep capabilities") : 0;
}
