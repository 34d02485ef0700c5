/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The eBPF data plane on the real kernel: connects to VIPs from a cgroup of the test's own, in a network namespace of its own.
 * Without root the tests say that they were left out.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "net/linux/netlink.h"
#include "roles/lb/l4.h"
#include "tests/lib/net.h"

#define VIP 0x0b35098bu      /* 11.53.9.139 */

struct world {
	char cgroup[256], bpf[256];
	struct loop *loop;
	struct l4 *l4;
	struct in6_addr literal;     /* the VIP's address instead of VIP, unless all zeros */
};

/* Own network and mounts, own cgroup with this process in it, a bpffs. False: not root; as root each step has to work. */
static bool world_open(struct world *w)
{
	struct err e = { 0 };
	const char *root = access("/sys/fs/cgroup/unified/cgroup.procs", F_OK) == 0 ? "/sys/fs/cgroup/unified" : "/sys/fs/cgroup";
	char procs[300];
	if (geteuid() != 0) {
		printf("left out, needs root\n");
		return false;
	}
	EQ_INT(unshare(CLONE_NEWNET | CLONE_NEWNS), 0);
	EQ_INT(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL), 0);
	EQ_INT(nl_link_up("lo", &e), 0);
	EQ_INT(nl_route_unreachable(0x0b000000, 8, true, &e), 0);
	(void)snprintf(w->cgroup, sizeof(w->cgroup), "%s/dcos-unit-%d", root, (int)getpid());
	(void)snprintf(w->bpf, sizeof(w->bpf), "%s/bpf", test_dir());
	(void)snprintf(procs, sizeof(procs), "%s/cgroup.procs", w->cgroup);
	EQ_INT(mkdir(w->cgroup, 0755), 0);
	int fd = open(procs, O_WRONLY | O_CLOEXEC);
	TRUE(fd >= 0 && write(fd, "0", 1) == 1 && close(fd) == 0);
	(void)mkdir(w->bpf, 0700);
	EQ_INT(mount("bpf", w->bpf, "bpf", 0, NULL), 0);
	w->loop = loop_new();
	return true;
}

static void world_close(struct world *w)
{
	char procs[300];
	loop_free(w->loop);
	(void)umount2(w->bpf, MNT_DETACH);
	(void)snprintf(procs, sizeof(procs), "%.*s/cgroup.procs", (int)(strrchr(w->cgroup, '/') - w->cgroup), w->cgroup);
	int fd = open(procs, O_WRONLY | O_CLOEXEC);
	(void)!write(fd, "0", 1);
	(void)close(fd);
	EQ_INT(rmdir(w->cgroup), 0);
}

static void l4_start(struct world *w)
{
	struct l4_config c = { .cgroup_dir = w->cgroup, .pin_dir = w->bpf };
	struct err e = { 0 };
	EQ_INT(l4_ebpf.open(w->loop, &c, &w->l4, &e), 0);
}

/* The table with one VIP of port 80 and these backend ports on loopback (0 ends them). */
static void apply(struct world *w, bool udp, const uint16_t *ports)
{
	struct vip_backend backends[8];
	struct vip vip = { .ip4 = VIP, .ip6 = w->literal, .port = 80, .udp = udp, .backends = backends };
	const struct vip_front front = vip_front(&vip);
	struct err e = { 0 };
	for (; ports && ports[vip.backend_count]; vip.backend_count++)
		backends[vip.backend_count] = (struct vip_backend){ .ip4 = INADDR_LOOPBACK, .port = ports[vip.backend_count] };
	if (ports)
		EQ_INT(l4_ebpf.set(w->l4, &vip, &e), 0);
	else
		l4_ebpf.remove(w->l4, &front);
	EQ_INT(l4_ebpf.settle(w->l4, &e), 0);
}

static int server(int type, uint16_t *port)
{
	struct sockaddr_in a = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t len = sizeof(a);
	int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0);
	TRUE(bind(fd, (struct sockaddr *)&a, sizeof(a)) == 0);
	TRUE(type == SOCK_DGRAM || listen(fd, 64) == 0);
	TRUE(getsockname(fd, (struct sockaddr *)&a, &len) == 0);
	*port = ntohs(a.sin_port);
	return fd;
}

static struct sockaddr_in vip_addr(void)
{
	return (struct sockaddr_in){ .sin_family = AF_INET, .sin_port = htons(80), .sin_addr.s_addr = htonl(VIP) };
}

/* errno of a connect to the VIP, 0 when it worked; *out_fd the socket. */
static int dial(int *out_fd)
{
	struct sockaddr_in a = vip_addr();
	*out_fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	return connect(*out_fd, (struct sockaddr *)&a, sizeof(a)) == 0 ? 0 : errno;
}

TEST(lb_ebpf, a_connection_to_the_vip_reaches_a_backend_that_sees_the_client_itself)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t port;
	int listener = server(SOCK_STREAM, &port), fd;
	struct sockaddr_in peer;
	socklen_t len = sizeof(peer);
	l4_start(&w);
	apply(&w, false, (uint16_t[]){ port, 0 });
	EQ_INT(dial(&fd), 0);
	TRUE(getpeername(fd, (struct sockaddr *)&peer, &len) == 0);
	EQ_INT(ntohl(peer.sin_addr.s_addr), VIP);
	EQ_INT(ntohs(peer.sin_port), 80);
	len = sizeof(peer);
	int accepted = accept(listener, (struct sockaddr *)&peer, &len);
	TRUE(accepted >= 0);
	EQ_INT(ntohl(peer.sin_addr.s_addr), INADDR_LOOPBACK);
	(void)close(accepted);
	(void)close(fd);
	(void)close(listener);
	l4_ebpf.close(w.l4);
	world_close(&w);
}

TEST(lb_ebpf, a_vip_without_backends_refuses_and_one_that_is_gone_leads_nowhere)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	int fd;
	l4_start(&w);
	apply(&w, false, (uint16_t[]){ 0 });
	EQ_INT(dial(&fd), ECONNREFUSED);
	(void)close(fd);
	apply(&w, false, NULL);
	int no = dial(&fd);
	TRUE(no == EHOSTUNREACH || no == ENETUNREACH);
	(void)close(fd);
	l4_ebpf.close(w.l4);
	world_close(&w);
}

TEST(lb_ebpf, connections_spread_over_the_backends)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t ports[4] = { 0 };
	int listeners[3], hits[3] = { 0 };
	for (int i = 0; i < 3; i++)
		listeners[i] = server(SOCK_STREAM, &ports[i]);
	l4_start(&w);
	apply(&w, false, ports);
	for (int i = 0; i < 60; i++) {
		int fd;
		EQ_INT(dial(&fd), 0);
		(void)close(fd);
	}
	for (int i = 0; i < 3; i++) {
		(void)fcntl(listeners[i], F_SETFL, O_NONBLOCK);
		for (int fd; (fd = accept(listeners[i], NULL, NULL)) >= 0; hits[i]++)
			(void)close(fd);
	}
	EQ_INT(hits[0] + hits[1] + hits[2], 60);
	for (int i = 0; i < 3; i++)
		TRUE(hits[i] > 0);     /* missed by 60 draws of three: less than once in 10^10 runs */
	l4_ebpf.close(w.l4);
	world_close(&w);
}

static bool accepted_one(int listener)
{
	int fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK);
	(void)close(fd);
	return fd >= 0;
}

/* A VIP of port 80 with these backends. */
static void apply_as(struct world *w, enum vip_choice choice, struct vip_backend *backends, size_t count)
{
	struct vip vip = { .ip4 = VIP, .port = 80, .backends = backends, .backend_count = count, .choice = choice };
	struct err e = { 0 };
	EQ_INT(l4_ebpf.set(w->l4, &vip, &e), 0);
	EQ_INT(l4_ebpf.settle(w->l4, &e), 0);
}

TEST(lb_ebpf, weights_a_client_of_its_own_and_fewest_connections)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t ports[2];
	int listeners[2] = { server(SOCK_STREAM, &ports[0]), server(SOCK_STREAM, &ports[1]) }, fds[40], accepted[2] = { 0 };
	struct vip_backend backends[2] = {
		{ .ip4 = INADDR_LOOPBACK, .port = ports[0] }, { .ip4 = INADDR_LOOPBACK, .port = ports[1], .weight = 3 },
	};
	struct l4_counts counts[2];
	for (int i = 0; i < 2; i++)
		(void)fcntl(listeners[i], F_SETFL, O_NONBLOCK);
	l4_start(&w);
	apply_as(&w, VIP_RANDOM, backends, 2);
	for (int i = 0; i < 40; i++)
		EQ_INT(dial(&fds[i]), 0);
	TRUE(!accepted_one(listeners[0]));           /* weight 0 beside others: none */
	TRUE(l4_ebpf.counts(w.l4, &backends[1], &counts[1]));
	EQ_INT(counts[1].connections, 40);
	EQ_INT(counts[1].open, 40);
	backends[0].weight = backends[1].weight = 1;
	apply_as(&w, VIP_LEAST, backends, 2);
	for (int i = 0; i < 20; i++) {
		int fd;
		EQ_INT(dial(&fd), 0);                /* some draws give the busy one twice */
		(void)close(fd);
	}
	TRUE(l4_ebpf.counts(w.l4, &backends[0], &counts[0]));
	TRUE(counts[0].connections > 5);             /* of 20 with 3 in 4 each: missed less than once in 10^6 runs */
	for (int i = 0; i < 40; i++)
		(void)close(fds[i]);
	apply_as(&w, VIP_CLIENT, backends, 2);
	while (accepted_one(listeners[0]) || accepted_one(listeners[1]))
		;
	for (int i = 0; i < 20; i++) {
		int fd;
		EQ_INT(dial(&fd), 0);
		(void)close(fd);
	}
	for (int i = 0; i < 2; i++)
		while (accepted_one(listeners[i]))
			accepted[i]++;
	EQ_INT(accepted[0] + accepted[1], 20);
	TRUE(accepted[0] == 0 || accepted[1] == 0);
	for (int i = 0; i < 2; i++)
		(void)close(listeners[i]);
	l4_ebpf.close(w.l4);
	world_close(&w);
}

/* So many of 20 connections to the VIP fail. */
static int failures(void)
{
	int failed = 0;
	for (int i = 0; i < 20; i++) {
		int fd, no = dial(&fd);
		TRUE(no == 0 || no == ECONNREFUSED);
		failed += no != 0;
		(void)close(fd);
	}
	return failed;
}

/* A server at this port of loopback. */
static int server_at(uint16_t port)
{
	struct sockaddr_in a = { .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	const int on = 1;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	TRUE(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) == 0);
	TRUE(bind(fd, (struct sockaddr *)&a, sizeof(a)) == 0 && listen(fd, 64) == 0);
	return fd;
}

TEST(lb_ebpf, a_backend_that_refuses_is_passed_over_until_it_accepts_again)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t ports[3] = { 0 };
	int alive = server(SOCK_STREAM, &ports[0]), dead = server(SOCK_STREAM, &ports[1]), fd;
	l4_start(&w);
	apply(&w, false, ports);
	(void)close(dead);
	TRUE(failures() + failures() == 1);      /* all 40 miss it once in 10^12 runs */
	dead = server_at(ports[1]);
	(void)fcntl(dead, F_SETFL, O_NONBLOCK);
	(void)fcntl(alive, F_SETFL, O_NONBLOCK);
	UNTIL(w.loop, accepted_one(dead));       /* lb's own trial … */
	int64_t since_us = time_now_us();
	do {                                     /* … and then clients again */
		net_turn(w.loop);
		EQ_INT(dial(&fd), 0);
		(void)close(fd);
	} while (accepted_one(alive) || !accepted_one(dead));
	TRUE(time_now_us() - since_us < 900 * MSEC);     /* not because the programs' own memory of it wears off */
	(void)close(alive);
	l4_ebpf.close(w.l4);
	world_close(&w);
}

TEST(lb_ebpf, a_heavy_backend_that_refuses_is_passed_over_too)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	struct vip_backend backends[2] = { { .ip4 = INADDR_LOOPBACK, .weight = 100 }, { .ip4 = INADDR_LOOPBACK, .weight = 1 } };
	int dead = server(SOCK_STREAM, &backends[0].port), alive = server(SOCK_STREAM, &backends[1].port);
	l4_start(&w);
	apply_as(&w, VIP_RANDOM, backends, 2);
	(void)close(dead);
	EQ_INT(failures(), 1);
	(void)close(alive);
	l4_ebpf.close(w.l4);
	world_close(&w);
}

TEST(lb_ebpf, when_all_backends_refuse_they_are_tried_all_the_same)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t ports[3] = { 0 };
	int one = server(SOCK_STREAM, &ports[0]), two = server(SOCK_STREAM, &ports[1]);
	l4_start(&w);
	apply(&w, false, ports);
	(void)close(one);
	(void)close(two);
	EQ_INT(failures(), 20);
	one = server_at(ports[0]);
	two = server_at(ports[1]);
	EQ_INT(failures(), 0);
	(void)close(one);
	(void)close(two);
	l4_ebpf.close(w.l4);
	world_close(&w);
}

TEST(lb_ebpf, pinned_programs_work_on_without_lb_and_a_new_lb_takes_them_over)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t one, two;
	int fd, first = server(SOCK_STREAM, &one), second = server(SOCK_STREAM, &two);
	l4_start(&w);
	apply(&w, false, (uint16_t[]){ one, 0 });
	l4_ebpf.close(w.l4);
	EQ_INT(dial(&fd), 0);
	(void)close(fd);
	l4_start(&w);
	EQ_INT(dial(&fd), 0);          /* the old programs, until the new table is in */
	(void)close(fd);
	apply(&w, false, (uint16_t[]){ two, 0 });
	EQ_INT(dial(&fd), 0);
	TRUE(accept(second, NULL, NULL) >= 0);
	(void)close(fd);
	(void)close(first);
	l4_ebpf.close(w.l4);
	world_close(&w);
}

TEST(lb_ebpf, datagrams_go_there_and_come_back_from_the_vip)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t port;
	int backend = server(SOCK_DGRAM, &port), fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct sockaddr_in to = vip_addr(), from;
	socklen_t len = sizeof(from);
	char text[8];
	l4_start(&w);
	apply(&w, true, (uint16_t[]){ port, 0 });
	TRUE(sendto(fd, "ping", 4, 0, (struct sockaddr *)&to, sizeof(to)) == 4);
	TRUE(recvfrom(backend, text, sizeof(text), 0, (struct sockaddr *)&from, &len) == 4);
	TRUE(sendto(backend, "pong", 4, 0, (struct sockaddr *)&from, len) == 4);
	len = sizeof(from);
	TRUE(recvfrom(fd, text, sizeof(text), 0, (struct sockaddr *)&from, &len) == 4);
	EQ_INT(ntohl(from.sin_addr.s_addr), VIP);
	EQ_INT(ntohs(from.sin_port), 80);
	(void)close(fd);
	(void)close(backend);
	l4_ebpf.close(w.l4);
	world_close(&w);
}

TEST(lb_ebpf, a_mapped_address_of_an_ipv6_socket_works_too)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t port;
	int listener = server(SOCK_STREAM, &port), fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct sockaddr_in6 to = { .sin6_family = AF_INET6, .sin6_port = htons(80) }, peer;
	socklen_t len = sizeof(peer);
	EQ_INT(inet_pton(AF_INET6, "::ffff:11.53.9.139", &to.sin6_addr), 1);
	l4_start(&w);
	apply(&w, false, (uint16_t[]){ port, 0 });
	EQ_INT(connect(fd, (struct sockaddr *)&to, sizeof(to)), 0);
	TRUE(getpeername(fd, (struct sockaddr *)&peer, &len) == 0);
	EQ_MEM(&peer.sin6_addr, &to.sin6_addr, sizeof(to.sin6_addr));
	EQ_INT(ntohs(peer.sin6_port), 80);
	(void)close(fd);
	(void)close(listener);
	l4_ebpf.close(w.l4);
	world_close(&w);
}

static void reach_by_ip6(struct world *w, int type)
{
	uint16_t port;
	int listener = server(type, &port), fd = socket(AF_INET6, type | SOCK_CLOEXEC, 0);
	struct sockaddr_in6 to = { .sin6_family = AF_INET6, .sin6_port = htons(80) }, peer;
	struct sockaddr_in client;
	socklen_t len = sizeof(peer), client_len = sizeof(client);
	char byte = 0;
	to.sin6_addr = w->literal;
	if (IN6_IS_ADDR_UNSPECIFIED(&w->literal))
		vip_ip6(VIP, to.sin6_addr.s6_addr);
	apply(w, type == SOCK_DGRAM, (uint16_t[]){ port, 0 });
	EQ_INT(connect(fd, (struct sockaddr *)&to, sizeof(to)), 0);
	TRUE(getpeername(fd, (struct sockaddr *)&peer, &len) == 0);
	EQ_MEM(&peer.sin6_addr, &to.sin6_addr, sizeof(to.sin6_addr));
	EQ_INT(ntohs(peer.sin6_port), 80);
	EQ_INT(write(fd, "x", 1), 1);
	if (type == SOCK_DGRAM) {
		EQ_INT(recvfrom(listener, &byte, 1, 0, (struct sockaddr *)&client, &client_len), 1);
		EQ_INT(sendto(listener, "y", 1, 0, (struct sockaddr *)&client, client_len), 1);
		len = sizeof(peer);
		EQ_INT(recvfrom(fd, &byte, 1, 0, (struct sockaddr *)&peer, &len), 1);
		EQ_MEM(&peer.sin6_addr, &to.sin6_addr, sizeof(to.sin6_addr));
	}
	(void)close(fd);
	(void)close(listener);
}

TEST(lb_ebpf, the_ipv6_address_of_a_vip_leads_to_its_backends_too)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	l4_start(&w);
	reach_by_ip6(&w, SOCK_STREAM);
	reach_by_ip6(&w, SOCK_DGRAM);
	EQ_INT(inet_pton(AF_INET6, "2001:db8:1:2:3:4:5:6", &w.literal), 1);
	reach_by_ip6(&w, SOCK_STREAM);
	reach_by_ip6(&w, SOCK_DGRAM);
	l4_ebpf.close(w.l4);
	world_close(&w);
}

static int server6(int type, uint16_t *port)
{
	struct sock_addr a;
	int fd;
	EQ_INT(sock_addr_parse(&a, "::1", 0, NULL), 0);
	EQ_INT(sock_listen(&a, type, &fd, NULL), 0);
	EQ_INT(sock_local_addr(fd, &a, NULL), 0);
	*port = sock_addr_port(&a);
	return fd;
}

static int socket_of_only_ip6(int type)
{
	const int on = 1;
	int fd = socket(AF_INET6, type | SOCK_CLOEXEC, 0);
	TRUE(setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof(on)) == 0);
	return fd;
}

TEST(lb_ebpf, an_ipv6_vip_leads_to_backends_that_listen_only_on_ipv6)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	struct vip_backend b[2] = { { .ip4 = INADDR_LOOPBACK, .ip6 = in6addr_loopback }, { .ip4 = INADDR_LOOPBACK, .ip6 = in6addr_loopback } };
	struct vip vip = { .ip4 = VIP, .six = true, .port = 80, .backends = b, .backend_count = 2 };
	struct sockaddr_in6 to = { .sin6_family = AF_INET6, .sin6_port = htons(80) }, peer;
	socklen_t len = sizeof(peer);
	struct l4_counts counts;
	int failed = 0;
	char byte;
	AUTO_FD int listener = server6(SOCK_STREAM, &b[0].port);
	(void)close(server6(SOCK_STREAM, &b[1].port));
	vip_ip6(VIP, to.sin6_addr.s6_addr);
	l4_start(&w);
	EQ_INT(l4_ebpf.set(w.l4, &vip, NULL), 0);
	EQ_INT(l4_ebpf.settle(w.l4, NULL), 0);
	for (int i = 0; i < 40; i++) {
		AUTO_FD int fd = socket_of_only_ip6(SOCK_STREAM);
		if (connect(fd, (struct sockaddr *)&to, sizeof(to)) != 0) {
			failed++;
			continue;
		}
		TRUE(getpeername(fd, (struct sockaddr *)&peer, &len) == 0);
		EQ_MEM(&peer, &to, sizeof(to));
	}
	EQ_INT(failed, 1);                       /* the closed one is then passed over */
	TRUE(l4_ebpf.counts(w.l4, &b[0], &counts));
	EQ_INT(counts.connections, 39);

	AUTO_FD int backend = server6(SOCK_DGRAM, &b[0].port);
	AUTO_FD int sender = socket_of_only_ip6(SOCK_DGRAM);
	vip.udp = true;
	vip.backend_count = 1;
	EQ_INT(l4_ebpf.set(w.l4, &vip, NULL), 0);
	EQ_INT(sendto(sender, "x", 1, 0, (struct sockaddr *)&to, sizeof(to)), 1);
	UNTIL(w.loop, recvfrom(backend, &byte, 1, 0, (struct sockaddr *)&peer, &len) == 1);
	EQ_INT(sendto(backend, "y", 1, 0, (struct sockaddr *)&peer, len), 1);
	EQ_INT(recvfrom(sender, &byte, 1, 0, (struct sockaddr *)&peer, &len), 1);
	EQ_MEM(&peer, &to, sizeof(to));
	apply(&w, true, NULL);
	EQ_INT(sendto(sender, "x", 1, 0, (struct sockaddr *)&to, sizeof(to)), -1);
	l4_ebpf.close(w.l4);
	world_close(&w);
}

TEST(lb_ebpf, datagrams_of_one_socket_stay_with_one_backend)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t ports[3] = { 0 };
	int backends[2], fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), got[2] = { 0 };
	struct sockaddr_in to = vip_addr();
	char text[8];
	for (int i = 0; i < 2; i++)
		backends[i] = server(SOCK_DGRAM, &ports[i]);
	l4_start(&w);
	apply(&w, true, ports);
	for (int i = 0; i < 20; i++)
		TRUE(sendto(fd, "ping", 4, 0, (struct sockaddr *)&to, sizeof(to)) == 4);
	for (int i = 0; i < 2; i++)
		while (recv(backends[i], text, sizeof(text), MSG_DONTWAIT) == 4)
			got[i]++;
	EQ_INT(got[0] + got[1], 20);
	TRUE(got[0] == 0 || got[1] == 0);
	(void)close(fd);
	l4_ebpf.close(w.l4);
	world_close(&w);
}

static bool hears_vip(int fd, int backend)
{
	struct sockaddr_in from;
	socklen_t len = sizeof(from);
	char text[8];
	TRUE(send(fd, "ping", 4, 0) == 4);
	TRUE(recvfrom(backend, text, sizeof(text), 0, (struct sockaddr *)&from, &len) == 4);
	TRUE(sendto(backend, "pong", 4, 0, (struct sockaddr *)&from, len) == 4);
	TRUE(recvfrom(fd, text, sizeof(text), 0, (struct sockaddr *)&from, &len) == 4);
	return ntohl(from.sin_addr.s_addr) == VIP;
}

TEST(lb_ebpf, a_connected_datagram_socket_hears_the_vip)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t port;
	int backend = server(SOCK_DGRAM, &port), fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct sockaddr_in to = vip_addr();
	l4_start(&w);
	apply(&w, true, (uint16_t[]){ port, 0 });
	EQ_INT(connect(fd, (struct sockaddr *)&to, sizeof(to)), 0);
	TRUE(hears_vip(fd, backend));
	for (int turn = 0; turn < 5; turn++)
		net_turn(w.loop);                        /* the ties get pinned */
	l4_ebpf.close(w.l4);
	l4_start(&w);
	apply(&w, true, (uint16_t[]){ port, 0 });
	UNTIL(w.loop, hears_vip(fd, backend));
	(void)close(fd);
	(void)close(backend);
	l4_ebpf.close(w.l4);
	world_close(&w);
}

static bool arrives(int fd, int backend)
{
	char byte;
	(void)send(fd, "x", 1, 0);               /* may report the refusal of the previous one */
	return recv(backend, &byte, 1, MSG_DONTWAIT) == 1;
}

static int connected_to(const char *ip, uint16_t port)
{
	struct sock_addr to;
	EQ_INT(sock_addr_parse(&to, ip, port, NULL), 0);
	int fd = socket(to.sa.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	EQ_INT(connect(fd, &to.sa, to.len), 0);
	return fd;
}

TEST(lb_ebpf, a_connected_datagram_socket_leaves_its_backend_when_that_leaves_the_vip)
{
	static const char *const addresses[] = { "11.53.9.139", "::ffff:11.53.9.139", "fd01:c::b35:98b" };
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t ports[4];
	int backends[4];
	for (int i = 0; i < 4; i++)
		backends[i] = server(SOCK_DGRAM, &ports[i]);
	l4_start(&w);
	for (size_t i = 0; i < ARRAY_LEN(addresses); i++) {
		apply(&w, true, (uint16_t[]){ ports[0], 0 });
		AUTO_FD int direct = connected_to("127.0.0.1", ports[0]);
		AUTO_FD int turned = connected_to("11.53.9.139", 80);
		AUTO_FD int fd = connected_to(addresses[i], 80);
		const struct sock_addr other = net_local(ports[3]);
		EQ_INT(connect(turned, &other.sa, other.len), 0);
		apply(&w, true, (uint16_t[]){ ports[1], 0 });
		UNTIL(w.loop, arrives(fd, backends[1]));
		while (recv(backends[0], &(char){ 0 }, 1, MSG_DONTWAIT) == 1)
			;
		TRUE(arrives(direct, backends[0]));
		TRUE(arrives(turned, backends[3]));

		l4_ebpf.close(w.l4);                     /* the next lb knows the socket too */
		l4_start(&w);
		apply(&w, true, (uint16_t[]){ ports[1], ports[2], 0 });
		for (int turn = 0; turn < 5; turn++) {
			net_turn(w.loop);
			TRUE(arrives(fd, backends[1]));
		}
		apply(&w, true, NULL);
		net_turn(w.loop);
		apply(&w, true, (uint16_t[]){ ports[2], 0 });
		UNTIL(w.loop, arrives(fd, backends[2]));
		while (recv(backends[1], &(char){ 0 }, 1, MSG_DONTWAIT) == 1)
			;
	}
	for (int i = 0; i < 4; i++)
		(void)close(backends[i]);
	l4_ebpf.close(w.l4);
	world_close(&w);
}

TEST(lb_ebpf, a_connected_datagram_socket_that_names_the_vip_sends_to_its_own_backend)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t ports[3] = { 0 };
	AUTO_FD int one = server(SOCK_DGRAM, &ports[0]);
	AUTO_FD int two = server(SOCK_DGRAM, &ports[1]);
	struct sockaddr_in to = vip_addr();
	char byte;
	l4_start(&w);
	for (int i = 0; i < 30; i++) {
		apply(&w, true, ports + i % 2);
		AUTO_FD int fd = connected_to("11.53.9.139", 80);
		apply(&w, true, ports);                  /* every second time a backend joins */
		int own = arrives(fd, one) ? one : two;
		TRUE(own == one || recv(two, &byte, 1, MSG_DONTWAIT) == 1);
		EQ_INT(sendto(fd, "x", 1, 0, (struct sockaddr *)&to, sizeof(to)), 1);
		EQ_INT(recv(own, &byte, 1, MSG_DONTWAIT), 1);
	}
	l4_ebpf.close(w.l4);
	world_close(&w);
}

TEST(lb_ebpf, a_datagram_socket_that_connected_before_the_vip_existed_reaches_it)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	uint16_t port;
	AUTO_FD int backend = server(SOCK_DGRAM, &port);
	EQ_INT(nl_addr_add("lo", VIP, 32, NULL), 0);     /* in place of a default route */
	l4_start(&w);
	apply(&w, false, NULL);
	AUTO_FD int four = connected_to("11.53.9.139", 80);
	AUTO_FD int six = connected_to("::ffff:11.53.9.139", 80);
	apply(&w, true, (uint16_t[]){ port, 0 });
	UNTIL(w.loop, arrives(four, backend));
	UNTIL(w.loop, arrives(six, backend));
	l4_ebpf.close(w.l4);
	world_close(&w);
}

static bool leads_nowhere(void)
{
	AUTO_FD int fd = -1;
	return dial(&fd) == EHOSTUNREACH;
}

TEST(lb_ebpf, unpinned_programs_make_way_for_the_proxy)
{
	struct world w = { 0 };
	if (!world_open(&w))
		return;
	l4_start(&w);
	apply(&w, false, (uint16_t[]){ 0 });
	l4_ebpf.close(w.l4);
	TRUE(!leads_nowhere());
	l4_ebpf_unpin(w.bpf);
	UNTIL(w.loop, leads_nowhere());
	world_close(&w);
}
