/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Standard input and terminal of a container that clients can attach to, see container.h. The first
 * process opens the terminal in the container's own /dev/pts, so that programs can find it by name,
 * and passes the master end to the supervisor over the report socket. Messages without a descriptor
 * on that socket are error texts.
 */
#include "roles/runtime/container/container.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#ifndef TIOCGPTPEER
#define TIOCGPTPEER _IO('T', 0x41)
#endif

union stdio_control {
	struct cmsghdr head;
	char room[CMSG_SPACE(sizeof(int))];
};

static int pass(int report_fd, int fd, struct err *e)
{
	union stdio_control control = { .room = { 0 } };
	struct iovec one = { .iov_base = "+", .iov_len = 1 };
	struct msghdr msg = { .msg_iov = &one, .msg_iovlen = 1, .msg_control = control.room, .msg_controllen = sizeof(control.room) };
	struct cmsghdr *c = CMSG_FIRSTHDR(&msg);
	c->cmsg_level = SOL_SOCKET;
	c->cmsg_type = SCM_RIGHTS;
	c->cmsg_len = CMSG_LEN(sizeof(int));
	memcpy(CMSG_DATA(c), &fd, sizeof(fd));
	return sendmsg(report_fd, &msg, 0) < 0
		       ? err_sys(e, "pass the container's standard input to its supervisor")
		       : 0;
}

ssize_t container_report(int report_fd, char *text, size_t size, int *out_fd)
{
	union stdio_control control;
	struct iovec one = { .iov_base = text, .iov_len = size };
	struct msghdr msg = { .msg_iov = &one, .msg_iovlen = 1, .msg_control = control.room, .msg_controllen = sizeof(control.room) };
	ssize_t n = recvmsg(report_fd, &msg, MSG_CMSG_CLOEXEC);
	const struct cmsghdr *c = n > 0 ? CMSG_FIRSTHDR(&msg) : NULL;
	*out_fd = -1;
	if (c && c->cmsg_type == SCM_RIGHTS)
		memcpy(out_fd, CMSG_DATA(c), sizeof(*out_fd));
	return n;
}

/* Opens a terminal. Uses TIOCGPTPEER, not a path: a running container's /dev is untrusted. */
static int open_terminal(const dcos_ContainerTty *tty, int report_fd, struct err *e)
{
	struct winsize size = { .ws_row = (unsigned short)MIN(tty->rows, 0xffffu), .ws_col = (unsigned short)MIN(tty->columns, 0xffffu) };
	int unlocked = 0;
	AUTO_FD int own = open("/dev/ptmx", O_RDWR | O_NOCTTY | O_CLOEXEC | O_NONBLOCK);
	if (own < 0 || ioctl(own, TIOCSPTLCK, &unlocked) != 0)
		return err_sys(e, "open a terminal through the container's /dev/ptmx");
	AUTO_FD int end = ioctl(own, TIOCGPTPEER, O_RDWR | O_NOCTTY | O_CLOEXEC);
	if (end < 0 || ioctl(end, TIOCSWINSZ, &size) != 0)
		return err_sys(e, "set the size of the container's terminal");
	if (dup2(end, STDIN_FILENO) < 0 || dup2(end, STDOUT_FILENO) < 0 || dup2(end, STDERR_FILENO) < 0)
		return err_sys(e, "connect the program to its terminal");
	return pass(report_fd, own, e);
}

static int open_input(int report_fd, struct err *e)
{
	int ends[2];
	if (pipe2(ends, O_CLOEXEC) != 0)
		return err_sys(e, "open a pipe");
	AUTO_FD int in = ends[0];
	AUTO_FD int own = ends[1];
	if (dup2(in, STDIN_FILENO) < 0)
		return err_sys(e, "connect the program to its standard input");
	return pass(report_fd, own, e);
}

int container_stdio(const dcos_ContainerSpec *s, int report_fd, struct err *e)
{
	return s->tty ? open_terminal(s->tty, report_fd, e) : s->takes_input ? open_input(report_fd, e) : 0;
}
