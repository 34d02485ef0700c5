/* SPDX-License-Identifier: Apache-2.0 */
#include "net/linux/sock_reset.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/lib/test.h"

struct pair {
	int client, server;
	uint16_t port;
};

static uint16_t doomed_port;

static bool has_doomed_port(const struct sock_reset *r UNUSED, const struct tcp_ends *ends,
			    bool unread UNUSED)
{
	const struct tcp_end *peer = &ends->peer;
	return peer->port == doomed_port && IN6_IS_ADDR_V4MAPPED(&peer->ip) &&
	       peer->ip.s6_addr32[3] == htonl(INADDR_LOOPBACK);
}

/* With AF_INET6 the client uses a mapped address, as Java does. */
static struct pair connected(int family)
{
	struct sockaddr_in at = { .sin_family = AF_INET, .sin_addr = { htonl(INADDR_LOOPBACK) } };
	socklen_t len = sizeof(at);
	const int listener = socket(AF_INET, SOCK_STREAM, 0);
	EQ_INT(bind(listener, (struct sockaddr *)&at, len), 0);
	EQ_INT(listen(listener, 1), 0);
	EQ_INT(getsockname(listener, (struct sockaddr *)&at, &len), 0);
	const struct sockaddr_in6 mapped = {
		.sin6_family = AF_INET6,
		.sin6_port = at.sin_port,
		.sin6_addr.s6_addr32 = { 0, 0, htonl(0xffff), at.sin_addr.s_addr },
	};
	struct pair p = { .client = socket(family, SOCK_STREAM, 0), .port = ntohs(at.sin_port) };
	if (family == AF_INET)
		EQ_INT(connect(p.client, (struct sockaddr *)&at, len), 0);
	else
		EQ_INT(connect(p.client, (const struct sockaddr *)&mapped, sizeof(mapped)), 0);
	p.server = accept(listener, NULL, NULL);
	return p;
}

static size_t reset_port(uint16_t port, bool only_by_process)
{
	struct sock_reset r = { .chooses = has_doomed_port, .only_by_process = only_by_process };
	struct err e = { 0 };
	doomed_port = port;
	EQ_INT(sock_reset_in_network(&r, NULL, &e), 0);
	sock_reset_in_process(&r, getpid());
	EQ_INT(map_count(&r.pending), 0);
	map_fini(&r.pending);
	return r.ended;
}

TEST(sock_reset, an_idle_connection_fails_and_others_go_on_with_or_without_the_kernels_help)
{
	for (int way = 0; way < 4; way++) {
		const int family = way & 1 ? AF_INET6 : AF_INET;
		const struct pair doomed = connected(family), other = connected(family);
		struct pollfd waiting = { .fd = doomed.client, .events = POLLIN };
		char byte;
		EQ_INT(reset_port(doomed.port, way & 2), 1);
		EQ_INT(poll(&waiting, 1, 0), 1);
		EQ_INT(read(doomed.client, &byte, 1), -1);
		TRUE(errno == ECONNRESET || errno == ECONNABORTED);
		EQ_INT(write(other.server, "x", 1), 1);
		EQ_INT(read(other.client, &byte, 1), 1);
	}
}

TEST(sock_reset, the_last_bytes_of_a_peer_that_has_closed_stay_readable)
{
	const struct pair p = connected(AF_INET);
	struct pollfd closing = { .fd = p.client, .events = POLLRDHUP };
	char text[8] = "";
	EQ_INT(write(p.server, "bye", 3), 3);
	EQ_INT(close(p.server), 0);
	EQ_INT(poll(&closing, 1, -1), 1);
	EQ_INT(reset_port(p.port, false), 0);
	EQ_INT(read(p.client, text, sizeof(text)), 3);
	EQ_INT(read(p.client, text, sizeof(text)), 0);
}
