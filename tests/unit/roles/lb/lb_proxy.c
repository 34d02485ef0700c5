/* SPDX-License-Identifier: Apache-2.0 */
/* The proxy data plane with real sockets, in a network namespace of the test's own. Needs root; left out elsewhere. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sched.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "net/limits.h"
#include "net/linux/netlink.h"
#include "net/linux/nft.h"
#include "roles/lb/l4.h"
#include "roles/lb/l4_proxy_udp.h"
#include "tests/lib/net.h"

#define VIP 0x0b35098bu      /* 11.53.9.139 */

struct world {
	struct loop *loop;
	struct l4 *l4;
	struct in6_addr literal;     /* the VIP's address instead of VIP, unless all zeros */
	bool six;
	enum vip_choice choice;
	struct l4_reach reach;
};

static bool world_open(struct world *w)
{
	struct err e = { 0 };
	struct l4_config c = { .reach = &w->reach };
	if (geteuid() != 0) {
		printf("left out, needs root\n");
		return false;
	}
	EQ_INT(unshare(CLONE_NEWNET), 0);
	EQ_INT(nl_link_up("lo", &e), 0);
	w->loop = loop_new();
	EQ_INT(l4_proxy.open(w->loop, &c, &w->l4, &e), 0);
	return true;
}

static void world_close(struct world *w)
{
	l4_proxy.close(w->l4);
	loop_free(w->loop);
}

/* The table with one VIP of port 80 and these backend ports on loopback (0 ends them); NULL: an empty table. */
static void apply_proto(struct world *w, bool udp, const uint16_t *ports)
{
	struct vip_backend backends[8];
	struct vip vip = { .ip4 = VIP, .ip6 = w->literal, .six = w->six, .port = 80, .udp = udp, .choice = w->choice, .backends = backends };
	const struct vip_front front = vip_front(&vip);
	struct err e = { 0 };
	for (; ports && ports[vip.backend_count]; vip.backend_count++)
		backends[vip.backend_count] = (struct vip_backend){ .ip4 = INADDR_LOOPBACK, .port = ports[vip.backend_count] };
	if (ports)
		EQ_INT(l4_proxy.set(w->l4, &vip, &e), 0);
	else
		l4_proxy.remove(w->l4, &front);
	EQ_INT(l4_proxy.settle(w->l4, &e), 0);
}

static void apply(struct world *w, const uint16_t *ports) { apply_proto(w, false, ports); }

static int server_of(int type, uint16_t *port)
{
	struct sock_addr a = net_local(0);
	int fd;
	EQ_INT(sock_listen(&a, type, &fd, NULL), 0);
	EQ_INT(sock_local_addr(fd, &a, NULL), 0);
	*port = sock_addr_port(&a);
	return fd;
}

static int server(uint16_t *port) { return server_of(SOCK_STREAM, port); }

/* A connection to the VIP; *out_errno 0, or why there is none. */
static int dial(int *out_errno)
{
	struct sockaddr_in a = { .sin_family = AF_INET, .sin_port = htons(80), .sin_addr.s_addr = htonl(VIP) };
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	*out_errno = connect(fd, (struct sockaddr *)&a, sizeof(a)) == 0 ? 0 : errno;
	return fd;
}

static int serve(struct world *w, int listener)
{
	int fd = -1;
	UNTIL(w->loop, (fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK)) >= 0);
	return fd;
}

/* What recv says once it says something. */
static ssize_t receive(struct world *w, int fd, void *out, size_t max)
{
	ssize_t n = -1;
	UNTIL(w->loop, (n = recv(fd, out, max, MSG_DONTWAIT)) >= 0 || errno != EAGAIN);
	return n;
}

TEST(lb_proxy, an_end_is_passed_on_and_the_other_direction_lives_on)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t port;
	int listener = server(&port), no;
	static uint8_t chunk[65536];
	size_t total = 8 * MIB, sent = 0, got = 0;
	apply(&w, (uint16_t[]){ port, 0 });
	int client = dial(&no);
	EQ_INT(no, 0);
	EQ_INT(send(client, "hello", 5, 0), 5);
	TRUE(shutdown(client, SHUT_WR) == 0);
	int backend = serve(&w, listener);
	EQ_INT(receive(&w, backend, chunk, sizeof(chunk)), 5);
	EQ_INT(receive(&w, backend, chunk, sizeof(chunk)), 0);
	/* The answer is far larger than all buffers on the way, and its end comes right behind it. */
	while (got < total) {
		ssize_t n = sent < total ? send(backend, chunk, MIN(sizeof(chunk), total - sent), MSG_DONTWAIT) : -1;
		sent += n > 0 ? (size_t)n : 0;
		if (n > 0 && sent == total)
			(void)close(backend);
		net_turn(w.loop);
		n = recv(client, chunk, sizeof(chunk), MSG_DONTWAIT);
		TRUE(n != 0);
		got += n > 0 ? (size_t)n : 0;
	}
	EQ_INT(got, total);
	EQ_INT(receive(&w, client, chunk, sizeof(chunk)), 0);
	(void)close(client);
	(void)close(listener);
	world_close(&w);
}

TEST(lb_proxy, a_vip_without_backends_refuses_and_one_that_is_gone_has_no_address)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t port;
	int listener = server(&port), no;
	apply(&w, (uint16_t[]){ port, 0 });
	(void)close(dial(&no));
	EQ_INT(no, 0);
	apply(&w, (uint16_t[]){ 0 });
	(void)close(dial(&no));
	EQ_INT(no, ECONNREFUSED);
	apply(&w, (uint16_t[]){ port, 0 });
	(void)close(dial(&no));
	EQ_INT(no, 0);
	apply(&w, NULL);
	(void)close(dial(&no));
	EQ_INT(no, ENETUNREACH);
	(void)close(listener);
	world_close(&w);
}

TEST(lb_proxy, a_vip_shares_its_port_with_a_program_that_listens_on_all_addresses)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t port;
	struct sock_addr all;
	int listener = server(&port), no, edge;
	EQ_INT(sock_addr_parse(&all, "0.0.0.0", 80, NULL), 0);
	apply(&w, (uint16_t[]){ port, 0 });
	EQ_INT(sock_listen(&all, SOCK_STREAM, &edge, NULL), 0);
	apply(&w, (uint16_t[]){ 0 });
	(void)close(dial(&no));
	EQ_INT(no, ECONNREFUSED);
	apply(&w, (uint16_t[]){ port, 0 });
	int client = dial(&no);
	(void)close(serve(&w, listener));
	EQ_INT(accept(edge, NULL, NULL), -1);
	(void)close(client);
	(void)close(edge);
	(void)close(listener);
	world_close(&w);
}

TEST(lb_proxy, a_vip_does_not_take_a_port_of_the_machines_own_address)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	struct err e;
	struct sock_addr own;
	AUTO_FD int listener = -1;
	struct vip_backend backend = { .ip4 = INADDR_LOOPBACK, .port = 9 };
	const struct vip vip = { .ip4 = 0xc0000207, .port = 80, .backends = &backend, .backend_count = 1 };
	EQ_INT(nl_bridge_add("own", &e), 0);
	EQ_INT(nl_addr_add("own", vip.ip4, 24, &e), 0);
	EQ_INT(sock_addr_parse(&own, "192.0.2.7", 80, NULL), 0);
	EQ_INT(sock_listen(&own, SOCK_STREAM, &listener, NULL), 0);
	TRUE(l4_proxy.set(w.l4, &vip, &e) != 0);
	EQ_INT(l4_proxy.settle(w.l4, &e), 0);
	AUTO_FD int client = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	EQ_INT(connect(client, &own.sa, own.len), 0);
	(void)close(serve(&w, listener));
	world_close(&w);
}

TEST(lb_proxy, of_the_addresses_on_lo_only_the_proxys_own_are_removed)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	struct err e;
	struct l4 *next;
	char name[16];
	uint32_t mtu;
	const struct vip own = { .ip4 = 0xc0000207, .port = 80 }, label = { .ip4 = 0xc0000208, .port = 80 };
	const struct vip_front front = vip_front(&own);
	EQ_INT(nl_addr_add("lo", own.ip4, 32, &e), 0);
	EQ_INT(l4_proxy.set(w.l4, &own, &e), 0);
	EQ_INT(l4_proxy.set(w.l4, &label, &e), 0);
	l4_proxy.remove(w.l4, &front);
	EQ_INT(l4_proxy.open(w.loop, &(struct l4_config){ .reach = NULL }, &next, &e), 0);       /* as after a kill */
	EQ_INT(nl_link_of_addr(own.ip4, name, &mtu, &e), 0);
	EQ_INT(nl_link_of_addr(label.ip4, name, &mtu, &e), E_NOTFOUND);
	l4_proxy.close(next);
	world_close(&w);
}

TEST(lb_proxy, many_vips_lose_their_backends_in_few_transactions)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	struct err e;
	struct vip_backend backend = { .ip4 = INADDR_LOOPBACK, .port = 9 };
	struct vip vip = { .ip4 = VIP, .backends = &backend, .backend_count = 1 };
	uint32_t before, after;
	int no;
	for (vip.port = 600; vip.port >= 80; vip.port--)
		EQ_INT(l4_proxy.set(w.l4, &vip, &e), 0);
	EQ_INT(nft_generation(&before, &e), 0);
	vip.backend_count = 0;
	for (vip.port = 600; vip.port >= 80; vip.port--)
		EQ_INT(l4_proxy.set(w.l4, &vip, &e), 0);
	EQ_INT(l4_proxy.settle(w.l4, &e), 0);
	EQ_INT(nft_generation(&after, &e), 0);
	EQ_INT(after - before, 2);
	(void)close(dial(&no));
	EQ_INT(no, ECONNREFUSED);
	world_close(&w);
}

TEST(lb_proxy, a_dead_backend_is_passed_over)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t dead, alive;
	char byte;
	(void)close(server(&dead));
	int listener = server(&alive), no;
	apply(&w, (uint16_t[]){ dead, alive, 0 });
	for (int i = 0; i < 2; i++) {
		int client = dial(&no);
		EQ_INT(no, 0);
		EQ_INT(send(client, "x", 1, 0), 1);
		int backend = serve(&w, listener);
		EQ_INT(receive(&w, backend, &byte, 1), 1);
		(void)close(backend);
		(void)close(client);
	}
	(void)close(listener);
	world_close(&w);
}

TEST(lb_proxy, two_heavy_dead_backends_are_passed_over_too)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	struct vip_backend backends[3];
	int listeners[3], no;
	for (int i = 0; i < 3; i++) {
		backends[i] = (struct vip_backend){ .ip4 = INADDR_LOOPBACK, .weight = i < 2 ? 19 : 1 };
		listeners[i] = server(&backends[i].port);
	}
	(void)close(listeners[0]);
	(void)close(listeners[1]);
	const struct vip vip = { .ip4 = VIP, .port = 80, .backends = backends, .backend_count = 3 };
	struct err e;
	EQ_INT(l4_proxy.set(w.l4, &vip, &e), 0);
	EQ_INT(l4_proxy.settle(w.l4, &e), 0);
	for (int i = 0; i < 10; i++) {
		AUTO_FD int client = dial(&no);
		(void)close(serve(&w, listeners[2]));
	}
	(void)close(listeners[2]);
	world_close(&w);
}

TEST(lb_proxy, four_dead_backends_among_ten_equal_ones_and_one_of_weight_0_are_passed_over)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	struct vip_backend backends[11] = { [10] = { .ip4 = INADDR_LOOPBACK, .port = 1 } };
	int listeners[10], no;
	for (int i = 0; i < 10; i++) {
		backends[i] = (struct vip_backend){ .ip4 = INADDR_LOOPBACK, .weight = 1 };
		listeners[i] = server(&backends[i].port);
	}
	for (int i = 0; i < 10; i++)
		if (i != 4)
			(void)close(listeners[i]);
	const struct vip vip = { .ip4 = VIP, .port = 80, .backends = backends, .backend_count = 11 };
	struct err e;
	EQ_INT(l4_proxy.set(w.l4, &vip, &e), 0);
	EQ_INT(l4_proxy.settle(w.l4, &e), 0);
	AUTO_FD int client = dial(&no);
	(void)close(serve(&w, listeners[4]));
	(void)close(listeners[4]);
	world_close(&w);
}

TEST(lb_proxy, a_broken_side_breaks_the_other)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t dead, alive;
	char byte;
	const struct linger at_once = { .l_onoff = 1 };
	(void)close(server(&dead));
	int listener = server(&alive), no;
	apply(&w, (uint16_t[]){ dead, 0 });
	int client = dial(&no);
	EQ_INT(no, 0);
	EQ_INT(receive(&w, client, &byte, 1), -1);
	EQ_INT(errno, ECONNRESET);
	(void)close(client);
	apply(&w, (uint16_t[]){ alive, 0 });
	client = dial(&no);
	int backend = serve(&w, listener);
	TRUE(setsockopt(backend, SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once)) == 0);
	(void)close(backend);
	EQ_INT(receive(&w, client, &byte, 1), -1);
	EQ_INT(errno, ECONNRESET);
	(void)close(client);
	(void)close(listener);
	world_close(&w);
}

static struct l4_counts counts_of(struct world *w, uint16_t port)
{
	struct l4_counts c;
	TRUE(l4_proxy.counts(w->l4, &(struct vip_backend){ .ip4 = INADDR_LOOPBACK, .port = port }, &c));
	return c;
}

#define ANSWER_BYTES (256 * 1024)            /* more than a client that does not read takes */

/* Accept a connection and send an answer that then waits in the proxy. */
static int answer(struct world *w, int listener)
{
	static const uint8_t chunk[16384];
	int backend = serve(w, listener), unsent;
	for (size_t sent = 0; sent < ANSWER_BYTES; sent += sizeof(chunk)) {
		EQ_INT(send(backend, chunk, sizeof(chunk), 0), sizeof(chunk));
		UNTIL(w->loop, ioctl(backend, TIOCOUTQ, &unsent) == 0 && unsent == 0);
	}
	return backend;
}

/* Read to the end and return the number of bytes. `last` is what recv must return there. */
static size_t read_all(struct world *w, int client, ssize_t last)
{
	static uint8_t chunk[16384];
	size_t got = 0;
	ssize_t n;
	while ((n = receive(w, client, chunk, sizeof(chunk))) > 0)
		got += (size_t)n;
	EQ_INT(n, last);
	return got;
}

TEST(lb_proxy, a_slow_client_gets_its_answer_after_the_vip_is_gone)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t port;
	int no;
	AUTO_FD int listener = server(&port);
	apply(&w, (uint16_t[]){ port, 0 });
	AUTO_FD int client = dial(&no);
	(void)close(answer(&w, listener));
	apply(&w, NULL);
	(void)close(dial(&no));
	TRUE(no != 0);
	EQ_INT(read_all(&w, client, 0), ANSWER_BYTES);
	apply(&w, (uint16_t[]){ port, 0 });
	(void)close(dial(&no));
	EQ_INT(no, 0);
	world_close(&w);
}

TEST(lb_proxy, a_slow_client_learns_that_the_proxy_has_stopped)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t port;
	int no;
	AUTO_FD int listener = server(&port);
	apply(&w, (uint16_t[]){ port, 0 });
	AUTO_FD int client = dial(&no);
	AUTO_FD int backend = answer(&w, listener);
	world_close(&w);
	w.loop = loop_new();
	(void)read_all(&w, client, -1);
	loop_free(w.loop);
}

TEST(lb_proxy, a_reset_follows_the_bytes_that_came_before_it)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	const struct linger at_once = { .l_onoff = 1 };
	uint16_t port;
	int no;
	AUTO_FD int listener = server(&port);
	apply(&w, (uint16_t[]){ port, 0 });
	AUTO_FD int client = dial(&no);
	int backend = answer(&w, listener);
	TRUE(setsockopt(backend, SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once)) == 0);
	(void)close(backend);
	UNTIL(w.loop, counts_of(&w, port).open == 0);
	EQ_INT(read_all(&w, client, -1), ANSWER_BYTES);
	world_close(&w);
}

TEST(lb_proxy, connections_outlive_the_vip_they_came_by)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t port;
	char byte;
	int listener = server(&port), no;
	apply(&w, (uint16_t[]){ port, 0 });
	int client = dial(&no), backend = serve(&w, listener);
	apply(&w, (uint16_t[]){ 0 });
	EQ_INT(send(client, "x", 1, 0), 1);
	EQ_INT(receive(&w, backend, &byte, 1), 1);
	(void)close(backend);
	EQ_INT(receive(&w, client, &byte, 1), 0);
	(void)close(client);
	(void)close(listener);
	world_close(&w);
}

TEST(lb_proxy, connections_and_failures_are_counted_across_changes_of_the_table)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t dead, alive;
	int no, clients[4];
	AUTO_FD int listener = server(&alive);
	(void)close(server(&dead));
	apply(&w, (uint16_t[]){ dead, alive, 0 });
	for (int i = 0; i < 4; i++)
		clients[i] = dial(&no);              /* at once: no retry may come back to the dead one */
	UNTIL(w.loop, counts_of(&w, alive).open == 4);
	EQ_INT(counts_of(&w, dead).failures, 2);
	EQ_INT(counts_of(&w, dead).connections, 0);
	apply(&w, (uint16_t[]){ 0 });
	apply(&w, (uint16_t[]){ alive, 0 });
	EQ_INT(counts_of(&w, dead).failures, 0);
	for (int i = 0; i < 4; i++) {
		(void)close(clients[i]);
		(void)close(serve(&w, listener));
	}
	UNTIL(w.loop, counts_of(&w, alive).open == 0);
	EQ_INT(counts_of(&w, alive).connections, 4);
	world_close(&w);
}

TEST(lb_proxy, leastconn_prefers_the_backend_with_fewer_connections)
{
	struct world w = { .choice = VIP_LEAST };
	if (!world_open(&w))
		return;
	uint16_t busy, calm;
	int no, clients[120];
	AUTO_FD int first = server(&busy);
	AUTO_FD int second = server(&calm);
	for (int i = 0; i < 120; i++) {
		apply(&w, (uint16_t[]){ busy, i < 60 ? 0 : calm, 0 });
		clients[i] = dial(&no);
		UNTIL(w.loop, counts_of(&w, busy).open + counts_of(&w, calm).open == i + 1);
	}
	TRUE(counts_of(&w, calm).open > 31);         /* in turn it would get 30; fails once in 10^7 runs */
	for (int i = 0; i < 120; i++)
		(void)close(clients[i]);
	world_close(&w);
}

/* ---- UDP ---- */

/* A connected datagram socket: a refusal shows as an error. */
static int udp_client(void)
{
	struct sockaddr_in a = { .sin_family = AF_INET, .sin_port = htons(80), .sin_addr.s_addr = htonl(VIP) };
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	TRUE(connect(fd, (struct sockaddr *)&a, sizeof(a)) == 0);
	return fd;
}

/* The backend gets a datagram and answers it. */
static void udp_echo(struct world *w, int backend)
{
	char text[16];
	struct sock_addr from = { .len = sizeof(from.storage) };
	ssize_t n = -1;
	UNTIL(w->loop, (n = recvfrom(backend, text, sizeof(text), 0, &from.sa, &from.len)) > 0);
	EQ_INT(sendto(backend, text, (size_t)n, 0, &from.sa, from.len), n);
}

TEST(lb_proxy, datagrams_go_to_one_backend_and_answers_find_back)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t ports[3] = { 0 };
	int backends[2], clients[2];
	char text[16];
	for (int i = 0; i < 2; i++)
		backends[i] = server_of(SOCK_DGRAM, &ports[i]);
	apply_proto(&w, true, ports);
	for (int i = 0; i < 2; i++) {
		clients[i] = udp_client();
		for (int j = 0; j < 3; j++) {
			EQ_INT(send(clients[i], "ping", 4, 0), 4);
			udp_echo(&w, backends[i]);           /* in turn: the i-th client is the i-th backend's, each time */
			EQ_INT(receive(&w, clients[i], text, sizeof(text)), 4);
		}
	}
	apply_proto(&w, true, (uint16_t[]){ ports[1], 0 });
	EQ_INT(send(clients[0], "ping", 4, 0), 4);
	udp_echo(&w, backends[1]);                           /* its backend is gone: another one */
	EQ_INT(receive(&w, clients[0], text, sizeof(text)), 4);
	for (int i = 0; i < 2; i++) {
		(void)close(clients[i]);
		(void)close(backends[i]);
	}
	world_close(&w);
}

TEST(lb_proxy, with_balance_source_all_datagrams_of_an_address_go_to_one_backend)
{
	struct world w = { .choice = VIP_CLIENT };
	if (!world_open(&w))
		return;
	uint16_t ports[3] = { 0 };
	int backends[2], clients[4], got[2] = { 0 };
	char byte;
	for (int i = 0; i < 2; i++)
		backends[i] = server_of(SOCK_DGRAM, &ports[i]);
	apply_proto(&w, true, ports);
	for (int i = 0; i < 4; i++) {
		int at = 0;
		clients[i] = udp_client();
		EQ_INT(send(clients[i], "x", 1, 0), 1);
		UNTIL(w.loop, recv(backends[at = 0], &byte, 1, 0) == 1 || recv(backends[at = 1], &byte, 1, 0) == 1);
		got[at]++;
	}
	TRUE(got[0] == 4 || got[1] == 4);
	for (int i = 0; i < 4; i++)
		(void)close(clients[i]);
	for (int i = 0; i < 2; i++)
		(void)close(backends[i]);
	world_close(&w);
}

TEST(lb_proxy, datagrams_to_a_vip_without_backends_are_refused)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	char byte;
	apply_proto(&w, true, (uint16_t[]){ 0 });
	int client = udp_client();
	EQ_INT(send(client, "x", 1, 0), 1);
	EQ_INT(receive(&w, client, &byte, 1), -1);
	EQ_INT(errno, ECONNREFUSED);
	(void)close(client);
	world_close(&w);
}

TEST(lb_proxy, of_too_many_datagram_clients_the_longest_silent_one_is_forgotten)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	struct vip_backend b = { .ip4 = INADDR_LOOPBACK };
	struct sock_addr vip = net_local(0);
	size_t flows = LIMIT_VIP_FLOWS - 1;                  /* others of the process have the rest */
	int fd, backend = server_of(SOCK_DGRAM, &b.port), clients[2];
	EQ_INT(sock_listen(&vip, SOCK_DGRAM, &fd, NULL), 0);
	EQ_INT(sock_local_addr(fd, &vip, NULL), 0);
	struct udp_relay *r = udp_relay_new(w.loop, fd, &flows, NULL, NULL);
	udp_relay_set(r, &b, 1, VIP_RANDOM);
	for (int i = 0; i < 2; i++) {
		char text[16];
		clients[i] = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
		TRUE(connect(clients[i], &vip.sa, vip.len) == 0);
		EQ_INT(send(clients[i], "ping", 4, 0), 4);
		udp_echo(&w, backend);
		EQ_INT(receive(&w, clients[i], text, sizeof(text)), 4);
		EQ_INT(flows, LIMIT_VIP_FLOWS);
	}
	udp_relay_free(r);
	EQ_INT(flows, LIMIT_VIP_FLOWS - 1);
	for (int i = 0; i < 2; i++)
		(void)close(clients[i]);
	(void)close(backend);
	world_close(&w);
}

/* ---- IPv6 ---- */

/* Connect a socket that takes only IPv6. Returns -1 on failure. */
static int dial6(const char *ip, int type)
{
	struct sock_addr a;
	const int on = 1;
	AUTO_FD int fd = socket(AF_INET6, type | SOCK_CLOEXEC, 0);
	EQ_INT(sock_addr_parse(&a, ip, 80, NULL), 0);
	TRUE(setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof(on)) == 0);
	return connect(fd, &a.sa, a.len) == 0 ? MOVE_FD(fd) : -1;
}

static void reach_by_ip6(struct world *w, const char *ip)
{
	uint16_t tcp_port, udp_port;
	char text[16];
	AUTO_FD int listener = server(&tcp_port);
	AUTO_FD int udp_backend = server_of(SOCK_DGRAM, &udp_port);
	AUTO_FD int client = -1;
	apply_proto(w, false, (uint16_t[]){ tcp_port, 0 });
	apply_proto(w, true, (uint16_t[]){ udp_port, 0 });
	UNTIL(w->loop, client >= 0 || (client = dial6(ip, SOCK_STREAM)) >= 0);      /* the kernel adds the route a moment later */
	EQ_INT(send(client, "x", 1, 0), 1);
	AUTO_FD int backend = serve(w, listener);
	EQ_INT(receive(w, backend, text, sizeof(text)), 1);
	AUTO_FD int sender = dial6(ip, SOCK_DGRAM);
	EQ_INT(send(sender, "ping", 4, 0), 4);
	udp_echo(w, udp_backend);
	EQ_INT(receive(w, sender, text, sizeof(text)), 4);
	apply_proto(w, false, NULL);
	apply_proto(w, true, NULL);
	EQ_INT(dial6(ip, SOCK_STREAM), -1);
}

TEST(lb_proxy, ipv6_addresses_of_names_and_of_labels_lead_to_the_backends)
{
	struct world w = { .six = true };
	if (!world_open(&w))
		return;
	reach_by_ip6(&w, "fd01:c::b35:98b");
	EQ_INT(inet_pton(AF_INET6, "2001:db8::7", &w.literal), 1);
	reach_by_ip6(&w, "2001:db8::7");
	world_close(&w);
	EQ_INT(dial6("fd01:c::b35:98b", SOCK_DGRAM), -1);
	EQ_INT(dial6("2001:db8::7", SOCK_DGRAM), -1);
}

TEST(lb_proxy, an_ipv6_address_of_the_machine_outlives_a_label_that_names_it)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	AUTO_FD int fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct { struct in6_addr ip; uint32_t prefix; int index; } own = { .prefix = 128, .index = 1 };
	EQ_INT(inet_pton(AF_INET6, "2001:db8::9", &own.ip), 1);
	EQ_INT(ioctl(fd, SIOCSIFADDR, &own), 0);
	w.literal = own.ip;
	apply(&w, (uint16_t[]){ 0 });
	apply(&w, NULL);
	EQ_INT(ioctl(fd, SIOCDIFADDR, &own), 0);
	world_close(&w);
}

TEST(lb_proxy, a_backend_that_listens_on_one_of_its_addresses_is_reached_by_both_of_the_vip)
{
	static const char *const hosts[] = { "127.0.0.1", "::1" };
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	struct vip_backend b = { .ip4 = INADDR_LOOPBACK, .ip6 = in6addr_loopback };
	struct vip vip = { .ip4 = VIP, .six = true, .port = 80, .backends = &b, .backend_count = 1 };
	struct sock_addr a;
	char text[16];
	for (size_t i = 0; i < ARRAY_LEN(hosts); i++) {
		AUTO_FD int listener = -1;
		AUTO_FD int six = -1;
		int no;
		b.port = (uint16_t)(8000 + i);
		EQ_INT(sock_addr_parse(&a, hosts[i], b.port, NULL), 0);
		EQ_INT(sock_listen(&a, SOCK_STREAM, &listener, NULL), 0);
		EQ_INT(l4_proxy.set(w.l4, &vip, NULL), 0);
		UNTIL(w.loop, six >= 0 || (six = dial6("fd01:c::b35:98b", SOCK_STREAM)) >= 0);
		AUTO_FD int four = dial(&no);
		(void)close(serve(&w, listener));
		(void)close(serve(&w, listener));
	}
	AUTO_FD int backend = -1;
	EQ_INT(sock_listen(&a, SOCK_DGRAM, &backend, NULL), 0);
	vip.udp = true;
	EQ_INT(l4_proxy.set(w.l4, &vip, NULL), 0);
	AUTO_FD int sender = dial6("fd01:c::b35:98b", SOCK_DGRAM);
	EQ_INT(send(sender, "ping", 4, 0), 4);
	udp_echo(&w, backend);
	EQ_INT(receive(&w, sender, text, sizeof(text)), 4);
	world_close(&w);
}

TEST(lb_proxy, a_client_reaches_only_backends_of_its_own_networks)
{
	/* A client on this machine has the address of the VIP. */
	static const struct overlay_network networks[] = {
		{ "clients", 0x0b000000, 8, 24, { "dcos6", { 0xfd, 0x01, 0, 0x0b }, 64, 80 } }, { "backends", 0x7f000000, 8, 24, { .prefix = 0 } },
	};
	struct world w = { .reach = { networks, ARRAY_LEN(networks) } };
	if (!world_open(&w))
		return;
	char *ips[] = { "11.53.9.139", "127.0.0.9" }, text[16];
	uint16_t tcp_port, udp_port;
	struct sock_addr a;
	int no;
	AUTO_FD int listener = server(&tcp_port);
	AUTO_FD int backend = server_of(SOCK_DGRAM, &udp_port);
	AUTO_FD int sender = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	apply_proto(&w, false, (uint16_t[]){ tcp_port, 0 });
	apply_proto(&w, true, (uint16_t[]){ udp_port, 0 });
	EQ_INT(sock_addr_parse(&a, ips[0], 80, NULL), 0);
	EQ_INT(sendto(sender, "no", 2, 0, &a.sa, a.len), 2);
	AUTO_FD int refused = dial(&no);
	EQ_INT(receive(&w, refused, text, sizeof(text)), -1);
	l4_reach_put(&w.reach, STR("t"), &(dcos_ViewName){ .container_ips = ips, .container_ips_count = 2 });
	EQ_INT(sendto(sender, "yes", 3, 0, &a.sa, a.len), 3);
	EQ_INT(receive(&w, backend, text, sizeof(text)), 3);
	AUTO_FD int allowed = dial(&no);
	(void)close(serve(&w, listener));
	EQ_INT(sock_addr_parse(&a, "fd01:b::2:0:b00:282", 80, NULL), 0);
	TRUE(l4_reach_allows(&w.reach, &a, VIP) && !l4_reach_allows(&w.reach, &a, INADDR_LOOPBACK));
	EQ_INT(sock_addr_parse(&a, "192.0.2.1", 80, NULL), 0);
	TRUE(l4_reach_allows(&w.reach, &a, INADDR_LOOPBACK));
	world_close(&w);
	l4_reach_fini(&w.reach);
}

TEST(lb_proxy, a_node_without_ipv6_serves_the_ipv4_address)
{
	struct world w = { .six = true };
	if (!world_open(&w))
		return;
	uint16_t port;
	int no;
	AUTO_FD int listener = server(&port);
	AUTO_FD int off = open("/proc/sys/net/ipv6/conf/lo/disable_ipv6", O_WRONLY | O_CLOEXEC);
	EQ_INT(write(off, "1", 1), 1);
	apply(&w, (uint16_t[]){ port, 0 });
	(void)close(dial(&no));
	EQ_INT(no, 0);
	world_close(&w);
}
