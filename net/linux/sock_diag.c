/* SPDX-License-Identifier: Apache-2.0 */
/* See sock_diag.h. Sockets are dumped for each address family; the kernel filters by port. */
#include "net/linux/sock_diag.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "net/linux/netlink.h"
#include "net/linux/nl_msg.h"

#define SILENT_PEER_TRIES 3                     /* unanswered retransmissions or probes */

struct socket_search {
	uint32_t states;                        /* a bit for each TCP state */
	uint16_t port;                          /* 0: any */
	bool (*fits)(const struct inet_diag_msg *m, uint16_t port);
	bool found;
	uint16_t first_port;                    /* of those that fit */
	bool has_other_ports;
};

static void on_socket(void *arg, const struct nlmsghdr *h)
{
	struct socket_search *s = arg;
	const struct inet_diag_msg *m = NLMSG_DATA(h);
	if (h->nlmsg_len < NLMSG_LENGTH(sizeof(*m)) || !s->fits(m, s->port))
		return;
	s->first_port = s->found ? s->first_port : ntohs(m->id.idiag_sport);
	s->has_other_ports |= s->first_port != ntohs(m->id.idiag_sport);
	s->found = true;
}

static int look(void *arg, struct err *e)
{
	static const uint8_t families[] = { AF_INET, AF_INET6 };
	struct socket_search *s = arg;
	for (size_t i = 0; i < ARRAY_LEN(families) && !(s->found && s->port != 0); i++) {
		NL_MSG(m, 256);
		struct inet_diag_req_v2 *req = nl_begin(&m, SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, sizeof(*req));
		*req = (struct inet_diag_req_v2){ .sdiag_family = families[i], .sdiag_protocol = IPPROTO_TCP,
						  .idiag_states = s->states, .id.idiag_sport = htons(s->port) };
		int rc = nl_dump(NETLINK_SOCK_DIAG, &m, on_socket, s);
		if (rc != 0 && rc != -EINTR) {          /* the next check sees concurrent changes */
			errno = -rc;
			return err_sys(e, "list the sockets of port %u", s->port);
		}
	}
	return 0;
}

static bool has_port(const struct inet_diag_msg *m, uint16_t port) { return m->id.idiag_sport == htons(port); }

int sock_listens(const char *netns, uint16_t port, bool *out, struct err *e)
{
	struct socket_search s = { .states = 1u << TCP_LISTEN, .port = port, .fits = has_port };
	int rc = netns ? netns_run(netns, look, &s, e) : look(&s, e);
	*out = s.found;
	return rc;
}

static bool is_beyond_loopback(const struct inet_diag_msg *m, uint16_t port UNUSED)
{
	const uint32_t *ip = m->id.idiag_src;
	const bool is_mapped = m->idiag_family == AF_INET6 && ip[2] == htonl(0xffff);
	if (m->idiag_family == AF_INET || is_mapped)
		return ntohl(ip[is_mapped ? 3 : 0]) >> IN_CLASSA_NSHIFT != IN_LOOPBACKNET;
	return memcmp(ip, &in6addr_loopback, sizeof(in6addr_loopback)) != 0;
}

uint16_t sock_only_listening_port(const char *netns)
{
	struct socket_search s = { .states = 1u << TCP_LISTEN, .fits = is_beyond_loopback };
	struct err e;
	return netns_run(netns, look, &s, &e) == 0 && !s.has_other_ports ? s.first_port : 0;
}

/* A socket that no process has open has no inode. Its FIN counts as one byte. */
static bool delivers(const struct inet_diag_msg *m, uint16_t port UNUSED)
{
	return m->idiag_inode == 0 && m->idiag_wqueue > 1 && m->idiag_retrans < SILENT_PEER_TRIES;
}

bool sock_any_delivers(const char *netns)
{
	struct socket_search s = { .states = 1u << TCP_FIN_WAIT1 | 1u << TCP_CLOSING | 1u << TCP_LAST_ACK, .fits = delivers };
	struct err e;
	return netns_run(netns, look, &s, &e) == 0 && s.found;
}

struct socket_lookup {
	uint8_t state;
	uint32_t inode, user;
};

static void on_match(void *arg, const struct nlmsghdr *h)
{
	struct socket_lookup *l = arg;
	const struct inet_diag_msg *m = NLMSG_DATA(h);
	if (h->nlmsg_len >= NLMSG_LENGTH(sizeof(*m)) && m->idiag_state == l->state)
		*l = (struct socket_lookup){ l->state, m->idiag_inode, m->idiag_uid };
}

/* Without such a connection, the kernel falls back to the listener that would accept it. */
static int look_up(const char *netns, const struct sock_addr *local, const struct sock_addr *remote,
		   struct socket_lookup *l, struct err *e)
{
	assert(local->sa.sa_family == AF_INET && remote->sa.sa_family == AF_INET);
	NL_MSG(m, 256);
	struct inet_diag_req_v2 *req = nl_begin(&m, SOCK_DIAG_BY_FAMILY, NLM_F_ACK, sizeof(*req));
	*req = (struct inet_diag_req_v2){
		.sdiag_family = AF_INET, .sdiag_protocol = IPPROTO_TCP,
		.id.idiag_src = { local->in.sin_addr.s_addr }, .id.idiag_sport = local->in.sin_port,
		.id.idiag_dst = { remote->in.sin_addr.s_addr }, .id.idiag_dport = remote->in.sin_port,
		.id.idiag_cookie = { INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE },
	};
	int home = -1;
	int rc = netns ? netns_enter(netns, &home, e) : 0;
	if (rc != 0)
		return rc;
	rc = nl_dump(NETLINK_SOCK_DIAG, &m, on_match, l);
	if (home >= 0)
		netns_leave(home);
	errno = -rc;
	return rc == 0 || rc == -ENOENT ? 0 : err_sys(e, "look up the socket of an address");
}

int sock_inode(const char *netns, const struct sock_addr *local, const struct sock_addr *remote,
	       uint32_t *out, struct err *e)
{
	struct socket_lookup l = { .state = TCP_ESTABLISHED };
	int rc = look_up(netns, local, remote, &l, e);
	*out = l.inode;
	return rc;
}

int64_t sock_peer_user(const struct sock_addr *own, const struct sock_addr *peer)
{
	struct socket_lookup l = { .state = TCP_ESTABLISHED };
	struct err e;
	bool ip4 = own->sa.sa_family == AF_INET && peer->sa.sa_family == AF_INET;
	return ip4 && look_up(NULL, peer, own, &l, &e) == 0 && l.inode != 0 ? (int64_t)l.user : -1;
}

int sock_listener_inode(const char *netns, const struct sock_addr *at, uint32_t *out, struct err *e)
{
	const struct sock_addr nobody = { .in.sin_family = AF_INET };
	struct socket_lookup l = { .state = TCP_LISTEN };
	int rc = look_up(netns, at, &nobody, &l, e);
	*out = l.inode;
	return rc;
}
