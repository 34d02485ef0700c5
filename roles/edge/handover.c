/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/edge/handover.h"

#include <errno.h>
#include <poll.h>

union handover_control {
	struct cmsghdr head;
	char room[CMSG_SPACE(sizeof(int))];
};

static void send_fd(int to, uint16_t port, int fd)
{
	union handover_control control = { .room = { 0 } };
	struct iovec one = { .iov_base = &port, .iov_len = sizeof(port) };
	struct msghdr m = { .msg_iov = &one, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof(control) };
	control.head.cmsg_level = SOL_SOCKET;
	control.head.cmsg_type = SCM_RIGHTS;
	control.head.cmsg_len = CMSG_LEN(sizeof(fd));
	memcpy(CMSG_DATA(&control.head), &fd, sizeof(fd));
	(void)sendmsg(to, &m, MSG_NOSIGNAL);     /* on failure the asker sees the end of file */
}

/* Returns false at the end of file. *out_fd is -1 if no descriptor came. */
static bool receive_fd(int from, uint16_t *out_port, int *out_fd)
{
	union handover_control control;
	uint16_t port = 0;
	struct iovec one = { .iov_base = &port, .iov_len = sizeof(port) };
	struct msghdr m = { .msg_iov = &one, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof(control) };
	ssize_t n;
	do
		n = recvmsg(from, &m, MSG_CMSG_CLOEXEC);
	while (n < 0 && errno == EINTR);
	const struct cmsghdr *c = n > 0 ? CMSG_FIRSTHDR(&m) : NULL;
	*out_port = port;
	*out_fd = -1;
	if (c && c->cmsg_type == SCM_RIGHTS)
		memcpy(out_fd, CMSG_DATA(c), sizeof(*out_fd));
	return n > 0;
}

static void on_line(struct loop_fd *w, int events UNUSED)
{
	struct edge_handover *h = loop_fd_arg(w);
	AUTO_FD int asker = -1;
	uint16_t port;
	if (!receive_fd(h->own, &port, &asker)) {
		loop_fd_free(MOVE(h->watch));
		h->retire(h);
		return;
	}
	int fd = h->listener(h, port);
	if (fd >= 0)
		send_fd(asker, port, fd);
}

void edge_handover_start(struct edge_handover *h, struct loop *l)
{
	h->watch = loop_fd_new(l, h->own, LOOP_READ, on_line, h);
}

void edge_handover_fini(struct edge_handover *h)
{
	loop_fd_free(MOVE(h->watch));
	if (h->own >= 0)
		(void)close(MOVE_FD(h->own));
	if (h->predecessor >= 0)
		(void)close(MOVE_FD(h->predecessor));
}

int edge_handover_take(const struct edge_handover *h, const struct sock_addr *a)
{
	AUTO_FD int fd = -1;
	struct sock_addr bound;
	uint16_t port;
	int pair[2];
	if (h->predecessor < 0 || socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0)
		return -1;
	send_fd(h->predecessor, sock_addr_port(a), pair[1]);
	(void)close(pair[1]);
	(void)receive_fd(pair[0], &port, &fd);
	(void)close(pair[0]);
	bool same = fd >= 0 && sock_local_addr(fd, &bound, NULL) == 0 && sock_addr_ip4(&bound) == sock_addr_ip4(a);
	return same ? MOVE_FD(fd) : -1;
}

void edge_handover_ready(const struct edge_handover *h) { (void)send(h->own, "+", 1, MSG_NOSIGNAL); }

bool edge_handover_over(const struct edge_handover *h)
{
	struct pollfd line = { .fd = h->own, .events = POLLRDHUP };
	return poll(&line, 1, 0) > 0;
}
