/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/edge/handover.h"

#include <poll.h>

#include "net/sock_pass.h"

/* On failure the asker sees the end of file. */
static void send_fd(int to, uint16_t port, int fd)
{
	(void)sock_pass(to, NULL, fd, str_n((const char *)&port, sizeof(port)));
}

/* Returns false at the end of file. *out_fd is -1 if no descriptor came. */
static bool receive_fd(int from, uint16_t *out_port, int *out_fd)
{
	*out_port = 0;
	return sock_pass_receive(from, out_port, sizeof(*out_port), out_fd) > 0;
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
