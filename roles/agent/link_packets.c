/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/link_packets.h"

#include <errno.h>
#include <net/if.h>
#include <netinet/ip.h>
#include <netinet/ip_icmp.h>
#include <sys/ioctl.h>

#include "net/base/str.h"
#include "roles/discovery/overlay.h"

#define FULL_PINGS  4 /* so that a link which merely loses packets passes */
#define ECHO_ID     0xdc05
#define REPLIES_MAX 64

struct echo_packet {
	struct icmphdr head;
	uint8_t zeros[OVERLAY_MTU];
};

/* `bytes` includes the IP header. A failure shows as a missing answer. */
static void send_ping(int fd, size_t bytes)
{
	/* The checksum is the complement of the sum of all words, and only two are not zero. */
	const uint16_t sum = (ICMP_ECHO << 8) + ECHO_ID;
	const struct echo_packet ping = { .head = { .type = ICMP_ECHO,
						    .checksum = htons((uint16_t)~sum),
						    .un.echo.id = htons(ECHO_ID) } };
	(void)send(fd, &ping, MIN(bytes, (size_t)OVERLAY_MTU) - sizeof(struct iphdr), 0);
}

static int send_pings(const char *device, const struct sock_addr *to)
{
	AUTO_FD int fd = socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_ICMP);
	struct ifreq link = { 0 };
	if (fd < 0 || !str_put(link.ifr_name, sizeof(link.ifr_name), str_of(device)) ||
	    ioctl(fd, SIOCGIFMTU, &link) != 0 ||
	    setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, device, (socklen_t)strlen(device)) != 0 ||
	    connect(fd, &to->sa, to->len) != 0)
		return -1;
	for (int i = 0; i < FULL_PINGS; i++)
		send_ping(fd, (size_t)link.ifr_mtu);
	/* Last, or a firewall that limits pings would seem to drop only the full ones. */
	send_ping(fd, sizeof(struct iphdr) + sizeof(struct icmphdr));
	return MOVE_FD(fd);
}

/* VXLAN and WireGuard both ignore an empty datagram. */
static int knock(const struct sock_addr *node)
{
	AUTO_FD int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct sock_addr to = *node;
	to.in.sin_port = htons(OVERLAY_PORT);
	if (fd < 0 || connect(fd, &to.sa, to.len) != 0 || send(fd, "", 0, 0) != 0)
		return -1;
	return MOVE_FD(fd);
}

void link_packets_send(struct link_packets *p, const char *device,
		       const struct sock_addr *tunnel_end, const struct sock_addr *node)
{
	assert(!p->is_open);
	p->is_open = true;
	p->port_fd = node ? knock(node) : -1; /* first, as a kernel sends only a few refusals */
	p->echo_fd = send_pings(device, tunnel_end);
}

/* The socket gets all ICMP from the peer, also its own pings. */
static void read_echoes(int fd, struct link_answers *out)
{
	struct {
		struct iphdr ip;
		struct icmphdr icmp;
	} reply;
	for (int i = 0; i < REPLIES_MAX; i++) {
		const ssize_t bytes = recv(fd, &reply, sizeof(reply), MSG_TRUNC);
		if (bytes < 0 && errno == EAGAIN)
			return;
		if (bytes < (ssize_t)sizeof(reply) || reply.ip.ihl != sizeof(reply.ip) / 4 ||
		    reply.icmp.type != ICMP_ECHOREPLY || reply.icmp.un.echo.id != htons(ECHO_ID))
			continue;
		out->small |= bytes == sizeof(reply);
		out->full |= bytes > (ssize_t)sizeof(reply);
	}
}

struct link_answers link_packets_take(struct link_packets *p)
{
	struct link_answers answers = { 0 };
	char byte;
	if (!p->is_open)
		return answers;
	AUTO_FD int echo_fd = p->echo_fd, port_fd = p->port_fd;
	*p = (struct link_packets){ 0 };
	if (echo_fd >= 0)
		read_echoes(echo_fd, &answers);
	answers.has_no_tunnel =
		port_fd >= 0 && recv(port_fd, &byte, 1, 0) < 0 && errno == ECONNREFUSED;
	return answers;
}
