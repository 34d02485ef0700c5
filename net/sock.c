/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Listening and connecting sockets, and name lookup on a worker thread. The worker has its own
 * heap-allocated job, so cancelling a lookup releases the caller's storage at once, even while
 * getaddrinfo is running.
 */
#include "net/sock.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <stdio.h>

#include "net/budget.h"
#include "net/failed_addresses.h"
#include "net/loop/queues.h"

#define LISTEN_BACKLOG 1024

static int sock_new(const struct sock_addr *a, int type, int *out_fd, struct err *e)
{
	int fd = socket(a->sa.sa_family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd == -1)
		return err_sys(e, "make a socket");
	*out_fd = fd;
	return 0;
}

/* Remove a socket file on which no process is listening. */
static bool sock_unlink_stale(const struct sock_addr *a, int type)
{
	AUTO_FD int fd = socket(AF_UNIX, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	return fd >= 0 && connect(fd, &a->sa, a->len) == -1 && errno == ECONNREFUSED && unlink(a->un.sun_path) == 0;
}

int sock_listen(const struct sock_addr *a, int type, int *out_fd, struct err *e)
{
	AUTO_FD int fd = -1;
	char text[SOCK_ADDR_TEXT];
	const int on = 1;
	sock_addr_text(a, text);
	if (sock_new(a, type, &fd, e) != 0)
		return err_wrap(e, "listen on %s", text);
	if (type == SOCK_STREAM && a->sa.sa_family != AF_UNIX)
		(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);     /* only avoids a wait after a restart */
	int rc = bind(fd, &a->sa, a->len);
	if (rc == -1 && errno == EADDRINUSE && a->sa.sa_family == AF_UNIX && sock_unlink_stale(a, type))
		rc = bind(fd, &a->sa, a->len);
	if (rc == -1 && errno == EADDRINUSE)
		return err_set(e, E_BUSY, "listen on %s: the address is in use by another process", text);
	if (rc == -1)
		return err_sys(e, "bind to %s", text);
	if (type == SOCK_STREAM && listen(fd, LISTEN_BACKLOG) == -1)
		return err_sys(e, "listen on %s", text);
	*out_fd = MOVE_FD(fd);
	return 0;
}

int sock_local_addr(int fd, struct sock_addr *out, struct err *e)
{
	struct sock_addr a = { .len = sizeof a.storage };
	if (getsockname(fd, &a.sa, &a.len) == -1)
		return err_sys(e, "local address of a socket");
	*out = a;
	return 0;
}

int sock_peer_addr(int fd, struct sock_addr *out, struct err *e)
{
	struct sock_addr a = { .len = sizeof a.storage };
	if (getpeername(fd, &a.sa, &a.len) == -1)
		return err_sys(e, "peer address of a socket");
	*out = a;
	return 0;
}

int sock_bind_source(int fd, uint32_t ip4, struct err *e)
{
	const struct sockaddr_in own = { .sin_family = AF_INET, .sin_addr = { htonl(ip4) } };
	const int on = 1;
	(void)setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof on);       /* it only saves ports */
	return bind(fd, (const struct sockaddr *)&own, sizeof own) == 0 ? 0 : err_sys(e, "choose the source address");
}

int sock_connect(const struct sock_addr *a, int *out_fd, struct err *e) { return sock_connect_from(0, a, out_fd, e); }

int sock_connect_from(uint32_t from4, const struct sock_addr *a, int *out_fd, struct err *e)
{
	AUTO_FD int fd = -1;
	char text[SOCK_ADDR_TEXT];
	sock_addr_text(a, text);
	if (sock_new(a, SOCK_STREAM, &fd, e) != 0 || (from4 != 0 && sock_bind_source(fd, from4, e) != 0))
		return err_wrap(e, "connect to %s", text);
	/* Before the handshake: a window cannot be taken back, and the kernel would grow it to megabytes. */
	const int window = (int)budget_share(BUDGET_SOURCES);
	if (budget_is_limited())
		(void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &window, sizeof window);
	if (connect(fd, &a->sa, a->len) == -1 && errno != EINPROGRESS)
		return err_sys(e, "connect to %s", text);
	*out_fd = MOVE_FD(fd);
	return 0;
}

void sock_keepalive(int fd)
{
	const int on = 1, idle_s = 5, interval_s = 1, count = 3;
	(void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);           /* may fail on a Unix socket */
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof idle_s);
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval_s, sizeof interval_s);
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &count, sizeof count);
}

void sock_probe_often(int fd)
{
	const int on = 1, second = 1, count = 127;     /* the kernel's maximum: two minutes */
	(void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);           /* may fail on a Unix socket */
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &second, sizeof second);
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &second, sizeof second);
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &count, sizeof count);
}

int64_t sock_silence_us(int fd)
{
	struct tcp_info info = { .tcpi_state = 0 };
	socklen_t len = sizeof(info);
	if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) != 0 || info.tcpi_state != TCP_ESTABLISHED)
		return INT64_MAX;
	return (int64_t)MIN(info.tcpi_last_ack_recv, info.tcpi_last_data_recv) * MSEC;
}

/* ---- Look-up ---- */

struct sock_lookup_job {
	struct work work;
	struct sock_lookup *op;      /* borrowed; NULL once cancelled */
	char host[256];
	uint16_t port;
	struct sock_addr addr;
	struct err err;
};

/* Connecting a UDP socket sends nothing. */
static bool has_route(const struct addrinfo *ai)
{
	AUTO_FD int fd = socket(ai->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	return fd < 0 || connect(fd, ai->ai_addr, ai->ai_addrlen) == 0;
}

static struct sock_addr with_port(const struct addrinfo *ai, uint16_t port)
{
	struct sock_addr a = { .len = ai->ai_addrlen };
	memcpy(&a.storage, ai->ai_addr, ai->ai_addrlen);
	if (ai->ai_family == AF_INET)
		a.in.sin_port = htons(port);
	else
		a.in6.sin6_port = htons(port);
	return a;
}

int sock_lookup_wait(const char *host, uint16_t port, struct sock_addr *out, struct err *e)
{
	const struct addrinfo hints = { .ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM };
	struct addrinfo *list = NULL;
	int rc = getaddrinfo(host, NULL, &hints, &list);
	if (rc != 0)
		return err_set(e, E_NOTFOUND, "look up '%s': %s", host, rc == EAI_AGAIN ? "no name server answers" : gai_strerror(rc));
	assert(list);                           /* guaranteed if rc is 0 */
	const struct addrinfo *best = list;
	for (const struct addrinfo *ai = list; ai; ai = ai->ai_next)
		if (ai->ai_family == AF_INET && (list->ai_family == AF_INET || has_route(ai))) {         /* prefer IPv4 */
			best = ai;
			break;
		}
	*out = with_port(best, port);
	for (const struct addrinfo *ai = list; ai; ai = ai->ai_next) {
		struct sock_addr other = with_port(ai, port);
		if (failed_addresses_when(&other) < failed_addresses_when(out) && has_route(ai))
			*out = other;
	}
	freeaddrinfo(list);
	return 0;
}

static void sock_lookup_work(struct work *w)
{
	struct sock_lookup_job *job = container_of(w, struct sock_lookup_job, work);
	(void)sock_lookup_wait(job->host, job->port, &job->addr, &job->err);       /* done looks at err */
}

static void sock_lookup_on_work(struct work *w)
{
	struct sock_lookup_job *job = container_of(w, struct sock_lookup_job, work);
	struct sock_lookup *op = job->op;
	if (op) {
		op->job = NULL;
		op->addr = job->addr;
		op->err = job->err;
	}
	free(job);
	if (op)
		op->done(op);
}

static void sock_lookup_on_defer(struct loop_defer *d)
{
	struct sock_lookup *op = container_of(d, struct sock_lookup, defer);
	op->done(op);
}

void sock_lookup_start(struct loop *l, struct sock_lookup *op, const char *host, uint16_t port,
		       void (*done)(struct sock_lookup *op))
{
	*op = (struct sock_lookup){ .loop = l, .port = port, .done = done };
	if (!str_put(op->host, sizeof op->host, str_of(host))) {
		(void)err_set(&op->err, E_NOTFOUND, "look up a name of %zu characters: at most 255 are allowed", strlen(host));
		loop_defer(l, &op->defer, sock_lookup_on_defer);
		return;
	}
	struct err not_literal;
	if (sock_addr_parse(&op->addr, host, port, &not_literal) == 0) {
		loop_defer(l, &op->defer, sock_lookup_on_defer);
		return;
	}
	struct sock_lookup_job *job = op->job = xcalloc(1, sizeof *job);
	job->op = op;
	job->port = port;
	memcpy(job->host, op->host, sizeof job->host);
	work_submit_to(WORK_LOOKUPS, l, &job->work, sock_lookup_work, sock_lookup_on_work);
}

void sock_lookup_cancel(struct sock_lookup *op)
{
	loop_defer_cancel(&op->defer);
	struct sock_lookup_job *job = MOVE(op->job);
	if (!job)
		return;
	job->op = NULL;
	if (work_cancel(&job->work))
		free(job);
}
