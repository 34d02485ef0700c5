/* SPDX-License-Identifier: Apache-2.0 */
/* Peers come from sock_diag(7), because getpeername reports a virtual IP in place of its backend. */
#include "net/linux/sock_reset.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "net/base/array.h"
#include "net/linux/netlink.h"
#include "net/linux/nl_msg.h"

/* The states in which a program may still wait for its peer. */
#define WAITING_STATES                                                                             \
	(1u << TCP_SYN_SENT | 1u << TCP_ESTABLISHED | 1u << TCP_FIN_WAIT1 | 1u << TCP_FIN_WAIT2)

/* They are ended after the dump, which would otherwise skip sockets. */
struct chosen_sockets {
	const struct sock_reset *reset;
	struct inet_diag_msg *rows;
	size_t count, cap;
};

struct tcp_end sock_reset_end4(uint32_t ip4, uint16_t port)
{
	return (struct tcp_end){ .ip.s6_addr32 = { 0, 0, htonl(0xffff), ip4 },
				 .port = ntohs(port) };
}

static struct tcp_end end_of(uint8_t family, const uint32_t ip[4], uint16_t port)
{
	struct tcp_end end = sock_reset_end4(ip[0], port);
	if (family == AF_INET6)
		memcpy(&end.ip, ip, sizeof(end.ip));
	return end;
}

static void choose_socket(void *arg, const struct nlmsghdr *h)
{
	struct chosen_sockets *c = arg;
	const struct inet_diag_msg *m = NLMSG_DATA(h);
	if (h->nlmsg_len < NLMSG_LENGTH(sizeof(*m)))
		return;
	const struct tcp_ends ends = { end_of(m->idiag_family, m->id.idiag_src, m->id.idiag_sport),
				       end_of(m->idiag_family, m->id.idiag_dst,
					      m->id.idiag_dport) };
	if (!c->reset->chooses(c->reset, &ends, m->idiag_rqueue > 0))
		return;
	ARRAY_GROW(c->rows, c->count, c->cap, 16);
	c->rows[c->count++] = *m;
}

/* Returns 0 or -errno. */
static int choose_in_family(struct chosen_sockets *c, uint8_t family)
{
	NL_MSG(m, 256);
	struct inet_diag_req_v2 *req = nl_begin(&m, SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, sizeof(*req));
	*req = (struct inet_diag_req_v2){ .sdiag_family = family,
					  .sdiag_protocol = IPPROTO_TCP,
					  .idiag_states = WAITING_STATES };
	return nl_dump(NETLINK_SOCK_DIAG, &m, choose_socket, c);
}

static bool destroy(const struct inet_diag_msg *socket)
{
	NL_MSG(m, 256);
	struct inet_diag_req_v2 *req = nl_begin(&m, SOCK_DESTROY, NLM_F_ACK, sizeof(*req));
	*req = (struct inet_diag_req_v2){ .sdiag_family = socket->idiag_family,
					  .sdiag_protocol = IPPROTO_TCP,
					  .id = socket->id };
	const int rc = nl_ask(NETLINK_SOCK_DIAG, &m);
	return rc == 0 || rc == -ENOENT; /* ENOENT: it has just ended by itself */
}

static int reset_here(void *arg, struct err *e)
{
	struct sock_reset *r = arg;
	struct chosen_sockets c = { .reset = r };
	const int rc = choose_in_family(&c, AF_INET);
	(void)choose_in_family(&c, AF_INET6); /* the kernel may lack IPv6 */
	for (size_t i = 0; i < c.count; i++) {
		AUTO_FREE char *name = xasprintf("socket:[%u]", c.rows[i].idiag_inode);
		if (!r->only_by_process && destroy(&c.rows[i]))
			r->ended++;
		else if (c.rows[i].idiag_inode != 0) /* else no process has it */
			(void)map_put_c(&r->pending, name, r);
	}
	free(c.rows);
	errno = -rc;
	return rc == 0 ? 0 : err_sys(e, "list TCP connections");
}

int sock_reset_in_network(struct sock_reset *r, const char *netns, struct err *e)
{
	return netns ? netns_run(netns, reset_here, r, e) : reset_here(r, e);
}

/* Some kernels refuse to disconnect a socket on which a thread waits. It then gets an EOF. */
static bool disconnect(int fd)
{
	const struct sockaddr nowhere = { .sa_family = AF_UNSPEC };
	return connect(fd, &nowhere, sizeof(nowhere)) == 0 || shutdown(fd, SHUT_RDWR) == 0;
}

/* Whether the descriptor is a pending socket. Writes its key to `name`. */
static bool is_pending(const struct sock_reset *r, int dir_fd, const char *path, char name[32])
{
	const ssize_t len = readlinkat(dir_fd, path, name, 31);
	name[len > 0 ? len : 0] = '\0';
	return map_find_c(&r->pending, name) != NULL;
}

static void reset_borrowed(struct sock_reset *r, int pid_fd, uint64_t number)
{
	char name[32];
	AUTO_FD int fd = (int)syscall(SYS_pidfd_getfd, pid_fd, number, 0);
	AUTO_FREE char *path = xasprintf("/proc/self/fd/%d", fd);
	/* The process may have given the number to another socket meanwhile. */
	if (!is_pending(r, AT_FDCWD, path, name) || !disconnect(fd))
		return;
	(void)map_remove_c(&r->pending, name);
	r->ended++;
}

void sock_reset_in_process(struct sock_reset *r, int pid)
{
	if (map_count(&r->pending) == 0)
		return;
	AUTO_FREE char *fds = xasprintf("/proc/%d/fd", pid);
	AUTO_FD int pid_fd = (int)syscall(SYS_pidfd_open, pid, 0);
	DIR *dir = opendir(fds);
	if (!dir)
		return;
	for (const struct dirent *entry; (entry = readdir(dir));) {
		char name[32];
		uint64_t number;
		if (str_u64(str_of(entry->d_name), &number) &&
		    is_pending(r, dirfd(dir), entry->d_name, name))
			reset_borrowed(r, pid_fd, number);
	}
	(void)closedir(dir);
}
