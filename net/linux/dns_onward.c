/* SPDX-License-Identifier: Apache-2.0 */
#include "net/linux/dns_onward.h"

#include <linux/if_ether.h>
#include <netinet/ip.h>
#include <netinet/udp.h>
#include <poll.h>
#include <stdio.h>
#include <strings.h>

#include "net/base/rnd.h"
#include "net/base/time.h"
#include "net/dns_wire.h"

#define WATCH_US          SEC
#define RECURSION_DESIRED 0x01 /* in the third byte of a message */

/* Whether an IPv4 packet asks a name server for the name in `query`, which ends with a zero byte. */
static bool repeats_question(struct str packet, struct str query, struct sock_addr *out_server)
{
	struct iphdr ip;
	struct udphdr udp;
	if (packet.len < sizeof(ip))
		return false;
	memcpy(&ip, packet.p, sizeof(ip));
	const size_t udp_at = 4 * (size_t)ip.ihl, message_at = udp_at + sizeof(udp);
	if (ip.version != 4 || ip.protocol != IPPROTO_UDP || packet.len < message_at + query.len)
		return false;
	memcpy(&udp, packet.p + udp_at, sizeof(udp));
	const char *message = packet.p + message_at;
	if (ntohs(udp.dest) != 53 || !(message[2] & RECURSION_DESIRED) ||
	    strncasecmp(message + DNS_HEADER, query.p + DNS_HEADER, query.len - DNS_HEADER) != 0)
		return false;
	*out_server = (struct sock_addr){
		.in = { .sin_family = AF_INET, .sin_port = udp.dest, .sin_addr = { ip.daddr } },
		.len = sizeof(struct sockaddr_in),
	};
	return true;
}

bool dns_onward_find(const struct sock_addr *server, struct sock_addr *out)
{
	AUTO_FD int tap = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, htons(ETH_P_ALL));
	AUTO_FD int fd = socket(server->sa.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	uint8_t query[DNS_UDP_MIN];
	char name[48], packet[DNS_UDP_MIN];
	unsigned long long nonce;
	rnd_bytes(&nonce, sizeof(nonce));
	(void)snprintf(name, sizeof(name), "dcos-onward-%llx.example", nonce);
	const size_t len = dns_query_write(query, sizeof(query), 1, name, DNS_A);
	if (tap < 0 || fd < 0 || sendto(fd, query, len, MSG_NOSIGNAL, &server->sa, server->len) < 0)
		return false;
	for (int64_t end_us = time_now_us() + WATCH_US, left_us;
	     (left_us = end_us - time_now_us()) > 0;) {
		(void)poll(&(struct pollfd){ .fd = tap, .events = POLLIN }, 1,
			   (int)(left_us / MSEC));
		const ssize_t n = recv(tap, packet, sizeof(packet), MSG_DONTWAIT);
		struct sock_addr next;
		if (n > 0 &&
		    repeats_question(str_n(packet, (size_t)n), str_n((const char *)query, len),
				     &next) &&
		    sock_addr_ip4(&next) != sock_addr_ip4(server)) {
			*out = next;
			return true;
		}
	}
	return false;
}
