/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/network/firewall_probe.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/rtnetlink.h>
#include <poll.h>
#include <sched.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "net/base/file.h"
#include "net/linux/firewall.h"
#include "net/linux/netlink.h"
#include "net/linux/nl_msg.h"
#include "net/linux/uplink.h"
#include "net/linux/way.h"
#include "roles/node/machine/program_output.h"
#include "roles/runtime/network/docker_policy.h"

#define ANSWER_MS     700 /* the kernel delivers at once, so this is only for dropped packets */
#define TURN_TRIES    100 /* to wait for another process's test */
#define TURN_US       (100 * MSEC)
#define CARRIER_TRIES 1000
#define CARRIER_US    (5 * MSEC)
#define OPERSTATE_UP  6 /* IF_OPER_UP; IFF_RUNNING also covers "unknown" */
#define PREFIX        30
#define IP_HEAD_BYTES 20 /* the test's packets have no options */
#define OWN_NETNS     "/proc/thread-self/ns/net"
#define FAR_END       "eth0"
#define NAMES_PORT    53
#define WORLDS_PORT   443

/* A namespace and its link. The addresses are of 192.0.2.0/24, which is for documentation. */
struct probe_side {
	const char *link;
	uint32_t near_ip4, far_ip4;
	int netns_fd;
};

/* The agent's own rules forward packets to links that are named like a container's. */
#define INTERNET  ((struct probe_side){ "vethdcosprobe", 0xc00002f9, 0xc00002fa, -1 })
#define CONTAINER ((struct probe_side){ "m-probe", 0xc00002fd, 0xc00002fe, -1 })

struct firewall_probe {
	int home_fd;
	struct probe_side internet, container;
};

/* ---- the namespaces ---- */

static void enter(int netns_fd)
{
	const int rc = setns(netns_fd, CLONE_NEWNET);
	assert(rc == 0); /* this process has made or been in each of them */
}

static int configure_far_end(const struct probe_side *s, struct err *e)
{
	if (nl_addr_add(FAR_END, s->far_ip4, PREFIX, e) != 0 || nl_link_up(FAR_END, e) != 0)
		return e->code;
	return nl_route_add(0, 0, s->near_ip4, FAR_END, e);
}

static void note_state(void *is_up, const struct nlmsghdr *h)
{
	const size_t head = NLMSG_LENGTH(sizeof(struct ifinfomsg));
	const struct str state =
		nl_find((const char *)h + head, h->nlmsg_len - head, IFLA_OPERSTATE);
	*(bool *)is_up = state.len == 1 && state.p[0] == OPERSTATE_UP;
}

/* The kernel may take a second to notice the far end, and drops packets until then. */
static int await_carrier(const char *link, struct err *e)
{
	for (int i = 0; i < CARRIER_TRIES; i++, (void)usleep((useconds_t)CARRIER_US)) {
		NL_MSG(m, 128);
		bool is_up = false;
		(void)nl_begin(&m, RTM_GETLINK, NLM_F_ACK, sizeof(struct ifinfomsg));
		nl_put_text(&m, IFLA_IFNAME, link);
		if (nl_dump(NETLINK_ROUTE, &m, note_state, &is_up) == 0 && is_up)
			return 0;
	}
	return err_set(e, E_TIMEOUT, "the link '%s' does not come up", link);
}

/* Forwarding is switched on for this link alone: the machine's setting stays. */
static int configure_near_end(const struct probe_side *s, struct err *e)
{
	AUTO_FREE char *path = xasprintf("/proc/sys/net/ipv4/conf/%s/forwarding", s->link);
	AUTO_FD int fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0 || file_write_all(fd, STR("1")) != 0)
		return err_sys(e, "write '%s'", path);
	if (await_carrier(s->link, e) != 0)
		return e->code;
	return nl_addr_add(s->link, s->near_ip4, PREFIX, e);
}

static int side_open(const struct firewall_probe *p, struct probe_side *s, struct err *e)
{
	/* A fixed address, because udev would replace a random one in the middle of the test. */
	const uint8_t mac[6] = { 0x02, 0, 0xc0, 0, 0x02, (uint8_t)s->near_ip4 };
	if (unshare(CLONE_NEWNET) != 0)
		return err_sys(e, "create a network namespace");
	s->netns_fd = open(OWN_NETNS, O_RDONLY | O_CLOEXEC);
	enter(p->home_fd);
	if (s->netns_fd < 0)
		return err_sys(e, "open a network namespace");
	if (nl_link_del(s->link, e) != 0 || /* of a killed test; the kernel removes it lazily */
	    nl_veth_add_mac(s->link, mac, FAR_END, s->netns_fd, e) != 0 ||
	    nl_link_up(s->link, e) != 0)
		return e->code;
	enter(s->netns_fd);
	const int rc = configure_far_end(s, e);
	enter(p->home_fd);
	return rc != 0 ? rc : configure_near_end(s, e);
}

static void side_close(struct probe_side *s)
{
	if (s->netns_fd < 0)
		return;
	(void)nl_link_del(s->link, &(struct err){ 0 }); /* else it goes with its namespace */
	(void)close(MOVE_FD(s->netns_fd));
}

/* ---- connections ---- */

static int socket_in(const struct firewall_probe *p, int netns_fd, int type, int protocol)
{
	enter(netns_fd);
	const int fd = socket(AF_INET, type | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol);
	enter(p->home_fd);
	return fd;
}

static struct sockaddr_in address_of(uint32_t ip4, uint16_t port)
{
	return (struct sockaddr_in){ .sin_family = AF_INET,
				     .sin_port = htons(port),
				     .sin_addr.s_addr = htonl(ip4) };
}

static bool connects(const struct firewall_probe *p, const struct probe_side *from, uint32_t ip4,
		     uint16_t port)
{
	const struct sockaddr_in to = address_of(ip4, port);
	AUTO_FD int fd = socket_in(p, from->netns_fd, SOCK_STREAM, 0);
	int failure = 0;
	socklen_t len = sizeof(failure);
	if (connect(fd, (const struct sockaddr *)&to, sizeof(to)) != 0 && errno != EINPROGRESS)
		return false;
	return poll(&(struct pollfd){ fd, POLLOUT, 0 }, 1, ANSWER_MS) == 1 &&
	       getsockopt(fd, SOL_SOCKET, SO_ERROR, &failure, &len) == 0 && failure == 0;
}

/*
 * A port without a listener refuses as a firewall does. But only packets that have passed the
 * firewall reach a raw socket.
 */
static bool reaches_machine(const struct firewall_probe *p, const struct probe_side *from,
			    uint32_t ip4, uint16_t port)
{
	AUTO_FD int raw = socket_in(p, p->home_fd, SOCK_RAW, IPPROTO_TCP);
	const struct sockaddr_in sender = address_of(from->far_ip4, 0), own = address_of(ip4, 0);
	struct sockaddr_in heard = { 0 };
	socklen_t len = sizeof(heard);
	uint8_t packet[IP_HEAD_BYTES + 4]; /* up to the port */
	/* Both only filter. Without bind, connect would choose the link's address as the local one. */
	(void)bind(raw, (const struct sockaddr *)&own, sizeof(own));
	(void)connect(raw, (const struct sockaddr *)&sender, sizeof(sender));
	if (connects(p, from, ip4, port))
		return true;
	/* The end of an earlier connection to another port may arrive too. */
	while (recvfrom(raw, packet, sizeof(packet), 0, (struct sockaddr *)&heard, &len) >= 0)
		if (heard.sin_addr.s_addr == sender.sin_addr.s_addr &&
		    (packet[IP_HEAD_BYTES + 2] << 8 | packet[IP_HEAD_BYTES + 3]) == port)
			return true;
	return false;
}

static bool reaches_internet(const struct firewall_probe *p)
{
	const struct sockaddr_in at = address_of(p->internet.far_ip4, WORLDS_PORT);
	AUTO_FD int server = socket_in(p, p->internet.netns_fd, SOCK_STREAM, 0);
	char chain[64];
	if (bind(server, (const struct sockaddr *)&at, sizeof(at)) != 0 || listen(server, 2) != 0)
		return false;
	if (connects(p, &p->container, p->internet.far_ip4, WORLDS_PORT))
		return true;
	if (!firewall_drops(FIREWALL_FORWARD, chain))
		return false;
	/* Beside Docker, the agent adds these rules for each of its bridges. */
	docker_policy_admit(p->container.link, false);
	const bool admitted = connects(p, &p->container, p->internet.far_ip4, WORLDS_PORT);
	docker_policy_forget(p->container.link);
	return admitted;
}

/* The address on the way to the internet. Nothing is sent. */
static uint32_t find_outer_address(const struct firewall_probe *p)
{
	struct sockaddr_in own = address_of(ANYWHERE, WORLDS_PORT);
	socklen_t len = sizeof(own);
	AUTO_FD int fd = socket_in(p, p->home_fd, SOCK_DGRAM, 0);
	if (connect(fd, (struct sockaddr *)&own, len) != 0 ||
	    getsockname(fd, (struct sockaddr *)&own, &len) != 0)
		return p->internet.near_ip4;
	return ntohl(own.sin_addr.s_addr);
}

/* firewalld puts the test's link into its default zone, which says nothing about another one. */
static bool uplink_has_own_zone(void)
{
	static const char compare[] = "zone=$(firewall-cmd --get-zone-of-interface=\"$0\") && "
				      "[ \"$zone\" != \"$(firewall-cmd --get-default-zone)\" ]";
	AUTO_FREE char *uplink = uplink_name();
	AUTO_BUF struct buf ignored = { .max = 4 * KIB };
	char *const argv[] = { "sh", "-c", (char *)compare, uplink, NULL };
	int status = -1;
	return uplink &&
	       program_output(argv, NULL, 20 * SEC, &ignored, &status, &(struct err){ 0 }) == 0 &&
	       status == 0;
}

static bool admits_visitors(const struct firewall_probe *p)
{
	const uint32_t ip4 = find_outer_address(p);
	return (reaches_machine(p, &p->internet, ip4, 80) &&
		reaches_machine(p, &p->internet, ip4, 443)) ||
	       uplink_has_own_zone();
}

/* ---- the test ---- */

/* All tests use the same links. An abstract address is a lock for one network namespace. */
static int wait_for_turn(int fd, struct err *e)
{
	const struct sockaddr_un name = { AF_UNIX, "\0dcos-firewall-probe" };
	for (int i = 0; i < TURN_TRIES; i++, (void)usleep((useconds_t)TURN_US))
		if (bind(fd, (const struct sockaddr *)&name, sizeof(name)) == 0)
			return 0;
	return err_sys(e, "wait for another test of the firewall");
}

int firewall_probe(bool visitors, struct firewall_verdict *out, struct err *e)
{
	AUTO_FD int lock = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	AUTO_FD int home = open(OWN_NETNS, O_RDONLY | O_CLOEXEC);
	struct firewall_probe p = { .home_fd = home, .internet = INTERNET, .container = CONTAINER };
	/* Without this right, the process could not return from a new namespace. */
	if (home < 0 || setns(home, CLONE_NEWNET) != 0)
		return err_sys(e, "enter network namespaces");
	int rc = wait_for_turn(lock, e);
	if (rc == 0)
		rc = side_open(&p, &p.internet, e);
	if (rc == 0)
		rc = side_open(&p, &p.container, e);
	if (rc == 0) {
		out->visitors = visitors && !admits_visitors(&p);
		out->to_machine =
			!reaches_machine(&p, &p.container, p.container.near_ip4, NAMES_PORT);
		out->outward = !reaches_internet(&p);
	}
	side_close(&p.container);
	side_close(&p.internet);
	return rc;
}

const char *firewall_probe_text(const struct firewall_verdict *v)
{
#define VISITORS "visitors from ports 80 and 443"
	static const char *const texts[2][2][2] = {
		{ { NULL, "containers from the internet" },
		  { "containers from this machine",
		    "containers from this machine and the internet" } },
		{ { VISITORS, VISITORS ", and containers from the internet" },
		  { VISITORS ", and containers from this machine",
		    VISITORS ", and containers from this machine and the internet" } },
	};
	return texts[v->visitors][v->to_machine][v->outward];
}
