/* SPDX-License-Identifier: Apache-2.0 */
/* The name server with clients by UDP and TCP, over real sockets. */
#include "net/limits.h"
#include "roles/dns/dns.h"
#include "roles/dns/forward.h"
#include "tests/lib/dns_upstream.h"

struct server {
	struct loop *loop;
	struct dns dns;
	struct upstream upstream;
	uint16_t port;
};

/* Answers on a port of its own, forwards to one upstream. */
static struct server *server_new(int64_t timeout_us, bool only_ours)
{
	struct server *s = xcalloc(1, sizeof(*s));
	struct sock_addr a = net_local(0);
	dcos_ViewMaster m = { .ip = "10.0.0.1", .has_leader = true, .leader = true };
	s->loop = s->dns.node.loop = loop_new();
	upstream_open(&s->upstream);
	s->dns.forwarder = forwarder_new(s->loop, timeout_us);
	EQ_INT(forwarder_add(s->dns.forwarder, s->upstream.text, NULL), 0);
	records_init(&s->dns.names.records, 0x0a000001, 1);
	records_put_master(&s->dns.names.records, STR("m"), &m);
	s->dns.ready = true;                        /* there is no view to catch up with */
	do {                                        /* a port free for UDP and TCP */
		int fd;
		EQ_INT(sock_listen(&a, SOCK_STREAM, &fd, NULL), 0);
		struct sock_addr got;
		EQ_INT(sock_local_addr(fd, &got, NULL), 0);
		s->port = sock_addr_port(&got);
		(void)close(fd);
	} while (dns_listen(&s->dns, "127.0.0.1", s->port, only_ours, NULL) != 0);
	return s;
}

static void server_free(struct server *s)
{
	dns_listeners_close(&s->dns);
	forwarder_free(s->dns.forwarder);
	records_fini(&s->dns.names.records);
	upstream_close(&s->upstream);
	loop_free(s->loop);
	free(s);
}

static int client_udp(const struct server *s, const uint8_t *q, size_t n)
{
	struct sock_addr to = net_local(s->port);
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	TRUE(connect(fd, &to.sa, to.len) == 0);
	EQ_INT(send(fd, q, n, 0), n);
	return fd;
}

TEST(dns_listen, names_of_the_cluster_are_answered_others_forwarded_over_udp)
{
	struct server *s = server_new(FORWARD_TIMEOUT_US, false);
	uint8_t q[300], msg[DNS_UDP_MAX];
	struct sock_addr from;
	ssize_t got = -1;
	int fd = client_udp(s, q, question(q, "leader.mesos"));
	UNTIL(s->loop, (got = recv(fd, msg, sizeof(msg), 0)) > 0);
	EQ_INT(msg[7], 1);
	EQ_INT(msg[3] & 15, DNS_NOERROR);
	EQ_MEM(msg + got - 4, ((uint8_t[]){ 10, 0, 0, 1 }), 4);
	FALSE(upstream_asked(&s->upstream));
	size_t n = question(q, "example.com");
	EQ_INT(send(fd, q, n, 0), n);
	EQ_INT(upstream_question(s->loop, &s->upstream, msg, &from), n);
	upstream_answer(&s->upstream, msg, n, &from, 0x02);                  /* cut: passed on, the client comes again by TCP */
	UNTIL(s->loop, recv(fd, msg, sizeof(msg), 0) > 0);
	TRUE(dns_is_cut(msg, n));
	EQ_INT(msg[0] << 8 | msg[1], 0x1234);
	(void)close(fd);
	server_free(s);
}

TEST(dns_listen, a_server_that_is_its_own_upstream_does_not_ask_itself)
{
	struct server *s = server_new(FORWARD_TIMEOUT_US, false);
	uint8_t q[300], msg[DNS_UDP_MAX];
	struct sock_addr from;
	size_t n = question(q, "example.com");
	char own[32];
	(void)snprintf(own, sizeof(own), "127.0.0.2:%u", s->port);
	EQ_INT(forwarder_add(s->dns.forwarder, own, NULL), 0);
	EQ_INT(dns_listen(&s->dns, "127.0.0.2", s->port, false, NULL), 0);
	AUTO_FD int fd = client_udp(s, q, n);
	EQ_INT(upstream_question(s->loop, &s->upstream, msg, &from), n);
	net_turn(s->loop);
	net_turn(s->loop);
	FALSE(upstream_asked(&s->upstream));
	server_free(s);
}

TEST(dns_listen, an_answer_without_compression_has_the_letters_of_the_client)
{
	static const uint8_t ttl_and_address[] = { 0, 0, 0, 60, 0, 4, 192, 0, 2, 1 };
	struct server *s = server_new(FORWARD_TIMEOUT_US, false);
	uint8_t q[300], msg[DNS_UDP_MAX];
	struct sock_addr from;
	const size_t n = question(q, "a-name-with-many-letters.example.com"), asked = n - DNS_HEADER;
	AUTO_FD int fd = client_udp(s, q, n);
	EQ_INT(upstream_question(s->loop, &s->upstream, msg, &from), n);
	memcpy(msg + n, msg + DNS_HEADER, asked);
	memcpy(msg + n + asked, ttl_and_address, sizeof(ttl_and_address));
	msg[7] = 1;
	upstream_answer(&s->upstream, msg, n + asked + sizeof(ttl_and_address), &from, 0);
	UNTIL(s->loop, recv(fd, msg, sizeof(msg), 0) > 0);
	EQ_MEM(msg + n, q + DNS_HEADER, asked);
	server_free(s);
}

TEST(dns_listen, in_a_burst_each_client_gets_its_own_answer)
{
	struct server *s = server_new(FORWARD_TIMEOUT_US, false);
	uint8_t q[300], msg[DNS_UDP_MAX];
	int fds[5 * DNS_UDP_BATCH + 1];
	for (size_t i = 0; i < ARRAY_LEN(fds); i++) {
		size_t n = dns_query_write(q, sizeof(q), (uint16_t)i, "leader.mesos", DNS_A);
		fds[i] = client_udp(s, q, i % 3 == 0 ? DNS_HEADER - 1 : n);      /* every third gets no answer */
	}
	for (size_t i = 0; i < ARRAY_LEN(fds); i++) {
		if (i % 3 != 0) {
			UNTIL(s->loop, recv(fds[i], msg, sizeof(msg), 0) > 0);
			EQ_INT(msg[1], i);
			EQ_INT(msg[7], 1);
		}
		EQ_INT(recv(fds[i], msg, sizeof(msg), 0), -1);
		(void)close(fds[i]);
	}
	server_free(s);
}

TEST(dns_listen, no_answer_in_time_is_servfail)
{
	struct server *s = server_new(20 * MSEC, false);
	uint8_t q[300], msg[DNS_UDP_MAX];
	int fd = client_udp(s, q, question(q, "example.com"));
	UNTIL(s->loop, recv(fd, msg, sizeof(msg), 0) > 0);
	EQ_INT(msg[3] & 15, DNS_SERVFAIL);
	(void)close(fd);
	server_free(s);
}

TEST(dns_listen, a_client_over_the_rate_limit_is_sent_to_tcp)
{
	struct server *s = server_new(FORWARD_TIMEOUT_US, false);
	uint8_t q[300], msg[DNS_UDP_MAX];
	size_t n = question(q, "leader.mesos");
	s->dns.config.rate_limit = 2;
	int fd = client_udp(s, q, n);
	for (int i = 0; i < 2; i++)
		EQ_INT(send(fd, q, n, 0), n);
	for (int i = 0; i < 3; i++) {
		UNTIL(s->loop, recv(fd, msg, sizeof(msg), 0) > 0);
		EQ_INT(dns_is_cut(msg, n), i == 2);
		EQ_INT(msg[7], i < 2);
	}
	(void)close(fd);
	server_free(s);
}

TEST(dns_listen, one_client_cannot_take_all_places_for_forwarded_queries)
{
	struct server *s = server_new(MINUTE, false);
	uint8_t q[300], msg[DNS_UDP_MAX];
	struct sock_addr from;
	size_t n = question(q, "example.com");
	int fd = client_udp(s, q, n);
	for (int i = 0; i < LIMIT_DNS_FORWARDS * 3 / 4; i++) {
		EQ_INT(upstream_question(s->loop, &s->upstream, msg, &from), n);
		EQ_INT(send(fd, q, n, 0), n);
	}
	n = question(q, "leader.mesos");             /* its answer shows that all queries were read */
	EQ_INT(send(fd, q, n, 0), n);
	UNTIL(s->loop, recv(fd, msg, sizeof(msg), 0) > 0);
	FALSE(upstream_asked(&s->upstream));
	n = question(q, "example.org");              /* it fails, or the oldest one does */
	EQ_INT(send(fd, q, n, 0), n);
	UNTIL(s->loop, recv(fd, msg, sizeof(msg), 0) > 0);
	EQ_INT(msg[3] & 15, DNS_SERVFAIL);
	(void)close(fd);
	server_free(s);
}

/* Fill `places` with queries for a silent zone. Two lookups of another name must get through. */
static void resolves_beside_dead_zone(int places, bool by_client)
{
	struct server *s = server_new(10 * MINUTE, false);
	struct upstream dead;
	struct asked waiting = { 0 };
	uint8_t q[300], msg[DNS_UDP_MAX];
	struct sock_addr from;
	upstream_open(&dead);
	AUTO_FREE char *text = xasprintf("corp=%s", dead.text);
	EQ_INT(forwarder_add(s->dns.forwarder, text, NULL), 0);
	size_t n = question(q, "db.corp");
	AUTO_FD int fd = client_udp(s, q, n);
	for (int i = 1; i < places; i++) {
		EQ_INT(upstream_question(s->loop, &dead, msg, &from), n);
		if (by_client)
			EQ_INT(send(fd, q, n, 0), n);
		else
			(void)forward_start(s->dns.forwarder, q, n, false, on_done, &waiting);
	}
	EQ_INT(upstream_question(s->loop, &dead, msg, &from), n);
	n = question(q, "example.com");
	AUTO_FD int other = client_udp(s, q, n);
	UNTIL(s->loop, upstream_asked(&s->upstream) ||
		       (recv(other, msg, sizeof(msg), 0) > 0 && send(other, q, n, 0) < 0));
	UNTIL(s->loop, recv(fd, msg, sizeof(msg), 0) > 0);      /* the oldest has given way */
	EQ_INT(msg[3] & 15, DNS_SERVFAIL);
	q[0]++;
	AUTO_FD int second = client_udp(s, q, n);
	AUTO_FD int last = client_udp(s, msg, question(msg, "leader.mesos"));
	UNTIL(s->loop, recv(last, msg, sizeof(msg), 0) > 0);
	EQ_INT(upstream_question(s->loop, &s->upstream, msg, &from), n);
	upstream_answer(&s->upstream, msg, n, &from, 0);
	UNTIL(s->loop, recv(second, msg, sizeof(msg), 0) > 0);
	EQ_INT(msg[3] & 15, DNS_NOERROR);
	EQ_MEM(msg, q, 2);
	EQ_MEM(msg + DNS_HEADER, q + DNS_HEADER, n - DNS_HEADER);
	upstream_close(&dead);
	server_free(s);
}

TEST(dns_listen, a_dead_zone_does_not_keep_all_places)
{
	resolves_beside_dead_zone(LIMIT_DNS_FORWARDS, false);
}

TEST(dns_listen, a_dead_zone_does_not_keep_all_places_of_a_client)
{
	resolves_beside_dead_zone(LIMIT_DNS_FORWARDS * 3 / 4, true);
}

static void forward_many(struct server *s, const char *name, struct asked *a)
{
	uint8_t q[300];
	for (int i = 0; i < LIMIT_DNS_FORWARDS; i++) {
		AUTO_FREE char *numbered = xasprintf("%d.%s", i, name);
		(void)forward_start(s->dns.forwarder, q, question(q, numbered), false, on_done, a);
	}
}

/* Fill all places with slow queries, and return how many give way to as many for `name`. */
static int slow_queries_ended_by(const char *name)
{
	struct server *s = server_new(10 * MINUTE, false);
	struct asked early = { 0 }, late = { 0 }, turn = { 0 };
	uint8_t q[300];
	forward_many(s, "slow.example", &early);
	int64_t slow_us = loop_now_us(s->loop) + 250 * MSEC;
	UNTIL(s->loop, loop_now_us(s->loop) >= slow_us);
	forward_many(s, name, &late);
	(void)forward_join(s->dns.forwarder, q, question(q, "none.example"), on_done, &turn);
	UNTIL(s->loop, turn.calls == 1);             /* it fails in the same turn as those that gave way */
	server_free(s);
	return early.calls;
}

TEST(dns_listen, retries_do_not_end_slow_queries)
{
	EQ_INT(slow_queries_ended_by("slow.example"), 0);
}

TEST(dns_listen, a_quarter_of_slow_queries_outlast_any_number_of_new_ones)
{
	EQ_INT(slow_queries_ended_by("new.example"), LIMIT_DNS_FORWARDS * 3 / 4);
}

TEST(dns_listen, queries_that_share_a_place_are_bounded_and_end_with_it)
{
	struct server *s = server_new(10 * MINUTE, false);
	struct asked first = { 0 }, others = { 0 };
	uint8_t q[300];
	size_t n = question(q, "example.com");
	struct forward *w = forward_start(s->dns.forwarder, q, n, false, on_done, &first);
	for (int i = 0; i <= 4 * LIMIT_DNS_FORWARDS; i++)
		(void)forward_join(s->dns.forwarder, q, n, on_done, &others);
	UNTIL(s->loop, others.calls > 0);
	EQ_INT(others.calls, 1);
	forward_cancel(w);
	UNTIL(s->loop, others.calls == 4 * LIMIT_DNS_FORWARDS + 1);
	FALSE(others.answered);
	server_free(s);
}

TEST(dns_listen, a_cached_answer_too_large_for_udp_is_truncated_when_upstreams_fail)
{
	struct server *s = server_new(FORWARD_TIMEOUT_US, false);
	uint8_t q[DNS_UDP_MAX], msg[DNS_UDP_MAX];
	struct sock_addr from;
	struct dns_query seen;
	struct dns_writer w;
	size_t n = question(q, "example.com");
	AUTO_FD int fd = client_udp(s, q, n);
	EQ_INT(upstream_question(s->loop, &s->upstream, q, &from), n);
	EQ_INT(dns_query_parse(q, n, &seen, NULL), 0);
	dns_answer_begin(&w, msg, sizeof(msg), &seen);
	for (uint32_t i = 0; i < 40; i++)
		TRUE(dns_put_a(&w, DNS_ANSWER, "example.com", 1, i));
	size_t len = dns_answer_end(&w, &seen, false, true, DNS_NOERROR);
	EQ_INT(sendto(s->upstream.udp, msg, len, 0, &from.sa, from.len), len);
	UNTIL(s->loop, recv(fd, msg, sizeof(msg), 0) > 0);
	(void)close(MOVE_FD(s->upstream.udp));
	EQ_INT(send(fd, q, n, 0), n);
	UNTIL(s->loop, recv(fd, msg, sizeof(msg), 0) > 0);
	EQ_INT(msg[3] & 15, DNS_NOERROR);
	TRUE(dns_is_cut(msg, n));
	server_free(s);
}

TEST(dns_listen, mesos_dns_refuses_what_is_not_its_own)
{
	struct server *s = server_new(FORWARD_TIMEOUT_US, true);
	uint8_t q[300], msg[DNS_UDP_MAX];
	int fd = client_udp(s, q, question(q, "example.com"));
	UNTIL(s->loop, recv(fd, msg, sizeof(msg), 0) > 0);
	EQ_INT(msg[3] & 15, DNS_REFUSED);
	FALSE(upstream_asked(&s->upstream));
	(void)close(fd);
	server_free(s);
}

TEST(dns_listen, an_answer_gets_no_answer)
{
	struct server *s = server_new(FORWARD_TIMEOUT_US, false);
	uint8_t q[300], msg[DNS_UDP_MAX];
	size_t n = question(q, "leader.mesos");
	q[2] |= 0x80;
	int fd = client_udp(s, q, n);
	q[2] &= 0x7f;
	EQ_INT(send(fd, q, n, 0), n);
	UNTIL(s->loop, recv(fd, msg, sizeof(msg), 0) > 0);
	net_turn(s->loop);
	EQ_INT(recv(fd, msg, sizeof(msg), 0), -1);
	(void)close(fd);
	server_free(s);
}

/* ---- TCP ---- */

static void tcp_send(struct peer *p, const char *name)
{
	uint8_t q[302];
	size_t n = question(q + 2, name);
	q[0] = (uint8_t)(n >> 8);
	q[1] = (uint8_t)n;
	peer_send_n(p, q, n + 2);
}

/* The i-th message that came: its rcode, or -1 when it is not there yet. */
static int tcp_rcode(const struct peer *p, int i)
{
	size_t at = 0;
	for (;; i--) {
		if (p->got.len - at < 2)
			return -1;
		size_t n = (size_t)p->got.data[at] << 8 | p->got.data[at + 1];
		if (p->got.len - at - 2 < n)
			return -1;
		if (i == 0)
			return p->got.data[at + 2 + 3] & 15;
		at += 2 + n;
	}
}

/* The upstream takes the connection that the forwarder makes, and answers its question. */
static void upstream_serve_tcp(struct server *s)
{
	uint8_t msg[512];
	int fd = -1;
	ssize_t n = -1;
	UNTIL(s->loop, (fd = accept4(s->upstream.tcp, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC)) >= 0);
	UNTIL(s->loop, (n = recv(fd, msg, sizeof(msg), 0)) > 0);
	msg[4] |= 0x80;
	EQ_INT(send(fd, msg, (size_t)n, 0), n);
	(void)close(fd);
}

TEST(dns_listen, questions_of_one_connection_are_answered_in_their_order)
{
	struct server *s = server_new(FORWARD_TIMEOUT_US, false);
	struct peer *p = peer_new(s->loop, s->port);
	tcp_send(p, "nobody.mesos");
	tcp_send(p, "example.com");
	tcp_send(p, "leader.mesos");
	UNTIL(s->loop, tcp_rcode(p, 0) == DNS_NXDOMAIN);
	net_turn(s->loop);
	EQ_INT(tcp_rcode(p, 1), -1);                /* waits for upstream, and the third for it */
	upstream_serve_tcp(s);
	UNTIL(s->loop, tcp_rcode(p, 2) == DNS_NOERROR);
	EQ_INT(tcp_rcode(p, 1), DNS_NOERROR);
	peer_free(p);
	server_free(s);
}

TEST(dns_listen, who_ends_its_side_after_asking_gets_the_answers)
{
	struct server *s = server_new(FORWARD_TIMEOUT_US, false);
	struct peer *p = peer_new(s->loop, s->port);
	tcp_send(p, "leader.mesos");
	tcp_send(p, "example.com");
	TRUE(shutdown(p->fd, SHUT_WR) == 0);
	upstream_serve_tcp(s);
	UNTIL(s->loop, p->ended);
	EQ_INT(tcp_rcode(p, 0), DNS_NOERROR);
	EQ_INT(tcp_rcode(p, 1), DNS_NOERROR);
	peer_free(p);
	server_free(s);
}

TEST(dns_listen, an_asker_that_leaves_while_upstream_thinks_leaves_nothing_behind)
{
	struct server *s = server_new(FORWARD_TIMEOUT_US, false);
	struct peer *p = peer_new(s->loop, s->port);
	struct linger at_once = { .l_onoff = 1 };
	int fd = -1;
	tcp_send(p, "example.com");
	UNTIL(s->loop, (fd = accept4(s->upstream.tcp, NULL, NULL, SOCK_CLOEXEC)) >= 0);
	TRUE(setsockopt(p->fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once)) == 0);
	peer_free(p);
	UNTIL(s->loop, s->dns.listeners[0].tcp_count == 0);
	(void)close(fd);
	server_free(s);
}

TEST(dns_listen, who_takes_no_answers_is_not_read_from_without_end)
{
	struct server *s = server_new(FORWARD_TIMEOUT_US, false);
	struct peer *p = peer_new(s->loop, s->port);
	static uint8_t batch[8192];
	size_t len = 0, sent = 0;
	while (len + 302 < sizeof(batch)) {
		size_t n = question(batch + len + 2, "_leader._tcp.mesos");
		batch[len + 1] = (uint8_t)n;
		len += n + 2;
	}
	peer_read(p, false);
	for (size_t idle = 0, at = 0; idle < 20 && sent < 64 * MIB;) {
		ssize_t n = send(p->fd, batch + at, len - at, MSG_DONTWAIT);
		idle = n > 0 ? 0 : idle + 1;
		at = n > 0 ? (at + (size_t)n) % len : at;
		sent += n > 0 ? (size_t)n : 0;
		net_turn(s->loop);
	}
	TRUE(sent < 64 * MIB);
	peer_free(p);
	server_free(s);
}

TEST(dns_listen, names_of_another_cluster_are_forwarded)
{
	struct server *s = server_new(FORWARD_TIMEOUT_US, false);
	uint8_t q[300], msg[DNS_UDP_MAX];
	struct sock_addr from;
	(void)str_put(s->dns.names.records.cluster_key, sizeof(s->dns.names.records.cluster_key), STR("k3y"));
	int fd = client_udp(s, q, question(q, "leader.dcos.k3y.dcos.directory"));
	UNTIL(s->loop, recv(fd, msg, sizeof(msg), 0) > 0);
	EQ_INT(msg[7], 1);
	size_t n = question(q, "leader.dcos.xk3y.dcos.directory");
	EQ_INT(send(fd, q, n, 0), n);
	EQ_INT(upstream_question(s->loop, &s->upstream, msg, &from), n);
	(void)close(fd);
	server_free(s);
}

/* Ask many questions, with a receive buffer that holds few of the answers. */
static struct peer *ask_many(struct server *s, int count)
{
	const int room = 4096;
	struct peer *p = peer_new(s->loop, s->port);
	AUTO_BUF struct buf all = BUF_INIT;
	uint8_t q[302] = { 0 };
	q[1] = (uint8_t)question(q + 2, "_leader._tcp.mesos");
	TRUE(setsockopt(p->fd, SOL_SOCKET, SO_RCVBUF, &room, sizeof(room)) == 0);
	peer_read(p, false);
	for (int i = 0; i < count; i++)
		(void)buf_append(&all, q, q[1] + 2u);
	peer_send_n(p, all.data, all.len);
	return p;
}

TEST(dns_listen, a_reader_that_stalls_is_cut_off)
{
	struct server *s = server_new(FORWARD_TIMEOUT_US, false);
	s->dns.listeners[0].tcp_idle_us = 100 * MSEC;
	struct peer *p = ask_many(s, 1000);
	UNTIL(s->loop, s->dns.listeners[0].tcp_count == 1);
	UNTIL(s->loop, s->dns.listeners[0].tcp_count == 0);
	peer_free(p);
	server_free(s);
}

TEST(dns_listen, a_connection_is_idle_only_after_its_last_answer)
{
	struct server *s = server_new(MINUTE, false);
	s->dns.listeners[0].tcp_idle_us = 100 * MSEC;
	struct peer *p = peer_new(s->loop, s->port);
	tcp_send(p, "example.com");
	for (int64_t end_us = time_now_us() + 300 * MSEC; time_now_us() < end_us;)
		net_turn(s->loop);
	FALSE(p->ended);
	upstream_serve_tcp(s);
	UNTIL(s->loop, p->ended);
	EQ_INT(tcp_rcode(p, 0), DNS_NOERROR);
	peer_free(p);
	server_free(s);
}

TEST(dns_listen, a_message_shorter_than_a_header_ends_the_connection)
{
	struct server *s = server_new(FORWARD_TIMEOUT_US, false);
	struct peer *p = peer_new(s->loop, s->port);
	peer_send_n(p, "\0\3abc", 5);
	UNTIL(s->loop, p->ended);
	EQ_INT(p->got.len, 0);
	peer_free(p);
	server_free(s);
}
