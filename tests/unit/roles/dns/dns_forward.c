/* SPDX-License-Identifier: Apache-2.0 */
/* Names that are not ours, over real sockets: upstreams that answer, fail, lie and keep silent. */
#include <errno.h>
#include <poll.h>
#include <stdio.h>

#include "net/dns_wire.h"
#include "net/limits.h"
#include "net/stream.h"
#include "net/tls/tls.h"
#include "roles/dns/forward.h"
#include "tests/lib/dns_upstream.h"

TEST(dns_forward, two_upstreams_race_and_the_first_answer_counts)
{
	struct loop *l = loop_new();
	struct forwarder *f = forwarder_new(l, FORWARD_TIMEOUT_US);
	struct upstream u[2];
	struct asked a = { 0 };
	uint8_t q[300], seen[2][DNS_UDP_MAX];
	struct sock_addr from[2];
	size_t n = question(q, "example.com");
	for (int i = 0; i < 2; i++) {
		upstream_open(&u[i]);
		EQ_INT(forwarder_add(f, u[i].text, NULL), 0);
	}
	(void)forward_start(f, q, n, false, on_done, &a);
	for (int i = 0; i < 2; i++)
		EQ_INT(upstream_question(l, &u[i], seen[i], &from[i]), n);
	EQ_INT(a.calls, 0);
	upstream_answer(&u[1], seen[1], n, &from[1], 0);
	UNTIL(l, a.calls == 1);
	TRUE(a.answered);
	EQ_INT(a.answer[0] << 8 | a.answer[1], 0x1234);
	upstream_answer(&u[0], seen[0], n, &from[0], 0);
	net_turn(l);
	EQ_INT(a.calls, 1);
	forwarder_free(f);
	for (int i = 0; i < 2; i++)
		upstream_close(&u[i]);
	loop_free(l);
}

TEST(dns_forward, answers_of_others_are_not_believed)
{
	struct loop *l = loop_new();
	struct forwarder *f = forwarder_new(l, FORWARD_TIMEOUT_US);
	struct upstream u;
	struct asked a = { 0 };
	uint8_t q[300], seen[DNS_UDP_MAX];
	struct sock_addr from;
	size_t n = question(q, "example.com");
	upstream_open(&u);
	EQ_INT(forwarder_add(f, u.text, NULL), 0);
	(void)forward_start(f, q, n, false, on_done, &a);
	EQ_INT(upstream_question(l, &u, seen, &from), n);
	seen[1]++;                                  /* another id */
	upstream_answer(&u, seen, n, &from, 0);
	seen[1]--;
	seen[13]++;                                 /* another name */
	upstream_answer(&u, seen, n, &from, 0);
	seen[13]--;
	net_turn(l);
	EQ_INT(a.calls, 0);
	upstream_answer(&u, seen, n, &from, 0);
	UNTIL(l, a.calls == 1);
	forwarder_free(f);
	upstream_close(&u);
	loop_free(l);
}

/* A forged answer: right except for the id and the case of the letters. */
static void guess_answer(struct upstream *u, const uint8_t *question, size_t len, const struct sock_addr *to, struct rnd *rnd)
{
	uint8_t msg[DNS_UDP_MAX];
	memcpy(msg, question, len);
	uint64_t letters = rnd_u64(rnd);
	msg[0] = (uint8_t)letters;
	msg[1] = (uint8_t)(letters >> 8);
	for (size_t i = DNS_HEADER; i < len - 4; i++)
		if ((msg[i] | 0x20) >= 'a' && (msg[i] | 0x20) <= 'z')
			msg[i] = (uint8_t)((msg[i] | 0x20) ^ (letters >> (i + 4) & 1) << 5);
	msg[2] |= 0x80;
	EQ_INT(sendto(u->udp, msg, len, 0, &to->sa, to->len), len);
}

#define TRUE_ONE 4             /* a flag (AA) that guesses do not have */

/* By UDP, and by TCP where a guess had the right id. */
static void upstream_answer_either(struct loop *l, struct upstream *u, const uint8_t *question, size_t len, const struct sock_addr *to, const struct asked *a)
{
	uint8_t msg[512];
	ssize_t n = -1;
	int fd = -1;
	while (a->calls == 0 && fd < 0) {        /* one may be lost among so many guesses */
		upstream_answer(u, question, len, to, TRUE_ONE);
		net_turn(l);
		fd = accept4(u->tcp, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
	}
	if (fd < 0)
		return;
	UNTIL(l, (n = recv(fd, msg, sizeof(msg), 0)) > 0);
	msg[4] |= 0x80 | TRUE_ONE;
	EQ_INT(send(fd, msg, (size_t)n, 0), n);
	UNTIL(l, a->calls == 1);
	(void)close(fd);
}

TEST(dns_forward, none_of_many_guessed_answers_is_believed)
{
	struct loop *l = loop_new();
	struct forwarder *f = forwarder_new(l, FORWARD_TIMEOUT_US);
	struct upstream u;
	struct rnd rnd;
	uint8_t q[300], seen[DNS_UDP_MAX];
	struct sock_addr from;
	upstream_open(&u);
	rnd_seed(&rnd, test_seed());
	EQ_INT(forwarder_add(f, u.text, NULL), 0);
	for (size_t round = 0; round < test_rounds(10); round++) {
		struct asked a = { 0 };
		char name[64];
		(void)snprintf(name, sizeof(name), "a-name-with-many-letters-%zu.example.com", round);
		size_t n = question(q, name);
		(void)forward_start(f, q, n, false, on_done, &a);
		EQ_INT(upstream_question(l, &u, seen, &from), n);
		for (int guess = 0; guess < 2000; guess++) {
			guess_answer(&u, seen, n, &from, &rnd);
			if (guess % 100 == 0)
				net_turn(l);
		}
		EQ_INT(a.calls, 0);
		upstream_answer_either(l, &u, seen, n, &from, &a);
		TRUE(a.answered && (a.answer[2] & TRUE_ONE));
	}
	forwarder_free(f);
	upstream_close(&u);
	loop_free(l);
}

TEST(dns_forward, an_upstream_that_refuses_makes_way_for_the_next_at_once)
{
	struct loop *l = loop_new();
	struct forwarder *f = forwarder_new(l, FORWARD_TIMEOUT_US);
	struct upstream u[3];
	struct asked a = { 0 };
	uint8_t q[300], seen[DNS_UDP_MAX];
	struct sock_addr from;
	size_t n = question(q, "example.com");
	for (int i = 0; i < 3; i++) {
		upstream_open(&u[i]);
		EQ_INT(forwarder_add(f, u[i].text, NULL), 0);
	}
	upstream_close(&u[0]);
	upstream_close(&u[1]);
	(void)forward_start(f, q, n, false, on_done, &a);
	EQ_INT(upstream_question(l, &u[2], seen, &from), n);
	upstream_answer(&u[2], seen, n, &from, 0);
	UNTIL(l, a.calls == 1);
	TRUE(a.answered);
	forwarder_free(f);
	upstream_close(&u[2]);
	loop_free(l);
}

TEST(dns_forward, an_error_counts_only_when_no_upstream_has_an_answer)
{
	static const enum dns_rcode rows[][3] = {       /* first, second, what the client gets */
		{ DNS_SERVFAIL, DNS_NOERROR, DNS_NOERROR }, { DNS_REFUSED, DNS_NXDOMAIN, DNS_NXDOMAIN },
		{ DNS_FORMERR, DNS_FORMERR, DNS_FORMERR },
	};
	struct loop *l = loop_new();
	struct forwarder *f = forwarder_new(l, FORWARD_TIMEOUT_US);
	struct upstream u[2];
	uint8_t q[300], seen[DNS_UDP_MAX];
	struct sock_addr from;
	size_t n = question(q, "example.com");
	for (int i = 0; i < 2; i++) {
		upstream_open(&u[i]);
		EQ_INT(forwarder_add(f, u[i].text, NULL), 0);
	}
	for (size_t row = 0; row < ARRAY_LEN(rows); row++) {
		struct asked a = { 0 };
		(void)forward_start(f, q, n, false, on_done, &a);
		for (int i = 0; i < 2; i++) {
			EQ_INT(upstream_question(l, &u[i], seen, &from), n);
			seen[3] = (uint8_t)rows[row][i];
			upstream_answer(&u[i], seen, n, &from, 0);
			net_turn(l);
		}
		UNTIL(l, a.calls == 1);
		TRUE(a.answered);
		EQ_INT(a.answer[3] & 15, rows[row][2]);
	}
	forwarder_free(f);
	for (int i = 0; i < 2; i++)
		upstream_close(&u[i]);
	loop_free(l);
}

TEST(dns_forward, upstreams_that_failed_lately_are_asked_last)
{
	struct loop *l = loop_new();
	struct forwarder *f = forwarder_new(l, 20 * MSEC);
	struct upstream u[4];
	struct asked a = { 0 };
	uint8_t q[300];
	size_t n = question(q, "example.com");
	for (int i = 0; i < 4; i++) {
		upstream_open(&u[i]);
		EQ_INT(forwarder_add(f, u[i].text, NULL), 0);
	}
	(void)forward_start(f, q, n, false, on_done, &a);
	UNTIL(l, a.calls == 1);                     /* nobody answers */
	FALSE(a.answered);
	TRUE(upstream_asked(&u[0]) && upstream_asked(&u[1]));
	FALSE(upstream_asked(&u[2]) || upstream_asked(&u[3]));
	struct forward *w = forward_start(f, q, n, false, on_done, &a);
	UNTIL(l, upstream_asked(&u[2]) && upstream_asked(&u[3]));
	forward_cancel(w);
	EQ_INT(a.calls, 1);
	forwarder_free(f);
	for (int i = 0; i < 4; i++)
		upstream_close(&u[i]);
	loop_free(l);
}

static void upstream_answer_address(struct upstream *u, const uint8_t *question, size_t len, const struct sock_addr *to, uint32_t ttl)
{
	uint8_t msg[DNS_UDP_MIN];
	struct dns_query q;
	struct dns_writer w;
	EQ_INT(dns_query_parse(question, len, &q, NULL), 0);
	dns_answer_begin(&w, msg, sizeof(msg), &q);
	TRUE(dns_put_a(&w, DNS_ANSWER, q.name.text, ttl, ttl));      /* the address tells the answers apart */
	len = dns_answer_end(&w, &q, false, true, DNS_NOERROR);
	EQ_INT(sendto(u->udp, msg, len, 0, &to->sa, to->len), len);
}

TEST(dns_forward, silence_brings_a_third_upstream_then_a_stale_answer_and_the_refresh_goes_on)
{
	struct loop *l = loop_new();
	struct forwarder *f = forwarder_new(l, 60 * SEC);
	struct upstream u[3];
	struct asked a = { 0 };
	uint8_t q[300], seen[DNS_UDP_MAX], known[DNS_UDP_MAX];
	struct sock_addr from;
	size_t n = question(q, "example.com"), len;
	for (int i = 0; i < 3; i++) {
		upstream_open(&u[i]);
		EQ_INT(forwarder_add(f, u[i].text, NULL), 0);
	}
	(void)forward_start(f, q, n, false, on_done, &a);        /* asks 0 and 1 */
	EQ_INT(upstream_question(l, &u[0], seen, &from), n);
	upstream_answer_address(&u[0], seen, n, &from, 1);
	UNTIL(l, a.calls == 1);
	(void)forward_start(f, q, n, false, on_done, &a);        /* asks 1 and 2 */
	FALSE(upstream_asked(&u[0]));
	EQ_INT(upstream_question(l, &u[0], seen, &from), n);
	UNTIL(l, a.calls == 2);
	TRUE(a.answered);
	EQ_INT(a.answer[a.len - 1], 1);
	upstream_answer_address(&u[0], seen, n, &from, 99);
	UNTIL(l, (len = forward_known(f, q, n, known, sizeof(known))) > 0 && known[len - 1] == 99);
	EQ_INT(a.calls, 2);
	forwarder_free(f);
	for (int i = 0; i < 3; i++)
		upstream_close(&u[i]);
	loop_free(l);
}

TEST(dns_forward, without_upstreams_and_over_the_limit_there_is_no_answer_in_the_next_turn)
{
	struct loop *l = loop_new();
	struct forwarder *f = forwarder_new(l, HOUR); /* no question may end by its timeout */
	struct upstream u;
	struct asked a = { 0 }, waiting = { 0 };
	uint8_t q[300];
	size_t n = question(q, "example.com");
	(void)forward_start(f, q, n, false, on_done, &a);
	EQ_INT(a.calls, 0);
	UNTIL(l, a.calls == 1);
	FALSE(a.answered);
	upstream_open(&u);
	EQ_INT(forwarder_add(f, u.text, NULL), 0);
	for (int i = 0; i < LIMIT_DNS_FORWARDS; i++)
		(void)forward_start(f, q, n, false, on_done, &waiting);
	(void)forward_start(f, q, question(q, "example.org"), false, on_done, &a);
	UNTIL(l, a.calls == 2);
	FALSE(a.answered);
	EQ_INT(waiting.calls, 0);
	forwarder_free(f);
	upstream_close(&u);
	loop_free(l);
}

static void asked_for(struct loop *l, struct forwarder *f, const char *name, struct upstream *yes, struct upstream *no)
{
	struct asked a = { 0 };
	uint8_t q[300], seen[DNS_UDP_MAX];
	struct sock_addr from;
	size_t n = question(q, name);
	(void)forward_start(f, q, n, false, on_done, &a);
	EQ_INT(upstream_question(l, yes, seen, &from), n);
	if (upstream_asked(no))
		FAIL("%s is asked of the wrong upstream", name);
	upstream_answer(yes, seen, n, &from, 0);
	UNTIL(l, a.calls == 1);
	TRUE(a.answered);
}

TEST(dns_forward, an_upstream_of_a_zone_is_asked_for_its_names_and_no_others)
{
	struct loop *l = loop_new();
	struct forwarder *f = forwarder_new(l, FORWARD_TIMEOUT_US);
	struct upstream corp, all;
	char text[64];
	struct err e = { 0 };
	upstream_open(&corp);
	upstream_open(&all);
	(void)snprintf(text, sizeof(text), "Corp.Example.=%s", corp.text);
	EQ_INT(forwarder_add(f, text, NULL), 0);
	EQ_INT(forwarder_add(f, all.text, NULL), 0);
	asked_for(l, f, "db.corp.example", &corp, &all);
	asked_for(l, f, "CORP.example", &corp, &all);
	asked_for(l, f, "xcorp.example", &all, &corp);
	asked_for(l, f, "example", &all, &corp);
	(void)snprintf(text, sizeof(text), "*.star.example=%s", corp.text);
	EQ_INT(forwarder_add(f, text, NULL), 0);
	asked_for(l, f, "db.star.example", &corp, &all);
	(void)snprintf(text, sizeof(text), ".dot.example=%s", corp.text);
	EQ_INT(forwarder_add(f, text, NULL), 0);
	asked_for(l, f, "db.dot.example", &corp, &all);
	EQ_INT(forwarder_add(f, "=127.0.0.1", &e), E_INVALID);
	EQ_INT(forwarder_add(f, "corp=nowhere", &e), E_INVALID);
	forwarder_free(f);
	upstream_close(&corp);
	upstream_close(&all);
	loop_free(l);
}

TEST(dns_forward, an_upstream_may_have_an_ipv6_address)
{
	struct upstream six = { .tcp = -1 }, none = { .udp = -1 };
	struct sock_addr a;
	EQ_INT(sock_addr_parse(&a, "::1", 0, NULL), 0);
	if (sock_listen(&a, SOCK_DGRAM, &six.udp, NULL) != 0) {
		printf("left out, needs IPv6\n");
		return;
	}
	struct loop *l = loop_new();
	struct forwarder *f = forwarder_new(l, FORWARD_TIMEOUT_US);
	EQ_INT(sock_local_addr(six.udp, &a, NULL), 0);
	(void)snprintf(six.text, sizeof(six.text), "[::1]:%u", sock_addr_port(&a));
	EQ_INT(forwarder_add(f, six.text, NULL), 0);
	asked_for(l, f, "example.com", &six, &none);
	forwarder_free(f);
	upstream_close(&six);
	loop_free(l);
}

/* ---- DNS over TLS ---- */

static void tls_question(struct stream *s)
{
	struct buf *in = stream_in(s);
	if (in->len < 2 || in->len < 2u + in->data[1])
		return;
	in->data[4] |= 0x80;                        /* an answer without records */
	stream_write(s, in->data, in->len);
	buf_drop(in, in->len);
}
static void tls_over(struct stream *s UNUSED, const struct err *e UNUSED) { }

/* Make the contexts of a server named dns.example and of a client that trusts it. */
static void tls_pair(struct tls_ctx **server, struct tls_ctx **client)
{
	AUTO_FREE char *ca = NULL, *ca_key = NULL, *key = NULL, *csr = NULL, *cert = NULL;
	struct err e;
	EQ_INT(pki_ca_new("test CA", &ca, &ca_key, &e), 0);
	EQ_INT(pki_key_new(&key, &e), 0);
	EQ_INT(pki_csr_new(key, "dns.example", &csr, &e), 0);
	EQ_INT(pki_sign(ca, ca_key, csr, "dns.example", "dns.example", 30, &cert, &e), 0);
	EQ_INT(tls_ctx_new(&(struct tls_config){ .server = true, .cert_pem = cert, .key_pem = key }, server, &e), 0);
	EQ_INT(tls_ctx_new(&(struct tls_config){ .verify = TLS_VERIFY_REQUIRED, .ca_pem = ca }, client, &e), 0);
}

static void tls_keep(struct stream *s UNUSED) { }

/* Accept a connection and wait until `bytes` of queries are in its input buffer. */
static struct stream *tls_accept(struct loop *l, struct upstream *u, struct tls_ctx *tls, size_t bytes)
{
	static const struct stream_events ev = { .data = tls_keep, .closed = tls_over };
	int fd = -1;
	UNTIL(l, (fd = accept4(u->tcp, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC)) >= 0);
	struct stream *s = stream_accepted(l, fd, tls, &ev, NULL);
	UNTIL(l, stream_in(s)->len == bytes);
	return s;
}

/* Answer the connection's query number i. Each query has `size` bytes with its length. */
static void tls_answer(struct stream *s, size_t i, size_t size)
{
	uint8_t *msg = stream_in(s)->data + i * size;
	msg[4] |= 0x80;
	stream_write(s, msg, size);
}

TEST(dns_forward, queries_share_one_tls_connection_and_survive_its_end)
{
	struct loop *l = loop_new();
	struct forwarder *f = forwarder_new(l, MINUTE);
	struct upstream u;
	struct tls_ctx *server_tls, *client_tls;
	struct asked a[4] = { 0 };
	uint8_t q[300];
	upstream_open(&u);
	tls_pair(&server_tls, &client_tls);
	AUTO_FREE char *text = xasprintf("tls://%s#dns.example", u.text);
	EQ_INT(forwarder_add(f, text, NULL), 0);
	forwarder_set_tls(f, client_tls);
	const size_t size = 2 + question(q, "0.example");
	struct forward *cancelled = forward_start(f, q, size - 2, false, on_done, &a[0]);
	(void)forward_start(f, q, question(q, "1.example"), false, on_done, &a[1]);
	(void)forward_start(f, q, question(q, "2.example"), true, on_done, &a[2]);
	struct stream *s = tls_accept(l, &u, server_tls, 3 * size);
	forward_cancel(cancelled);
	tls_answer(s, 0, size);
	tls_answer(s, 2, size);
	UNTIL(l, a[2].answered);
	EQ_INT(a[0].calls + a[1].calls, 0);
	(void)forward_start(f, q, question(q, "3.example"), false, on_done, &a[3]);
	UNTIL(l, stream_in(s)->len == 4 * size);
	stream_free(s);
	s = tls_accept(l, &u, server_tls, 2 * size);
	tls_answer(s, 0, size);
	UNTIL(l, a[1].answered);
	EQ_INT(a[1].answer[0] << 8 | a[1].answer[1], 0x1234);
	stream_free(s);
	stream_free(tls_accept(l, &u, server_tls, size));    /* no answer here: no further attempt */
	UNTIL(l, a[3].calls == 1);
	FALSE(a[3].answered);
	forwarder_free(f);
	tls_ctx_free(server_tls);
	tls_ctx_free(client_tls);
	upstream_close(&u);
	loop_free(l);
}

TEST(dns_forward, an_upstream_by_tls_is_verified_by_its_name)
{
	static const struct stream_events ev = { .data = tls_question, .closed = tls_over };
	struct loop *l = loop_new();
	struct upstream u;
	struct tls_ctx *server_tls, *client_tls;
	struct err e;
	upstream_open(&u);
	tls_pair(&server_tls, &client_tls);
	for (int right = 0; right < 2; right++) {
		struct forwarder *f = forwarder_new(l, FORWARD_TIMEOUT_US);
		struct asked a = { 0 };
		uint8_t q[300];
		char text[64];
		size_t n = question(q, "example.com");
		int fd = -1;
		(void)snprintf(text, sizeof(text), "tls://%s#%s", u.text, right ? "dns.example" : "other.example");
		EQ_INT(forwarder_add(f, text, &e), 0);
		TRUE(forwarder_wants_tls(f));
		forwarder_set_tls(f, client_tls);
		(void)forward_start(f, q, n, false, on_done, &a);
		UNTIL(l, (fd = accept4(u.tcp, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC)) >= 0);
		struct stream *s = stream_accepted(l, fd, server_tls, &ev, NULL);
		UNTIL(l, a.calls == 1);
		EQ_INT(a.answered, right);
		stream_free(s);
		forwarder_free(f);
	}
	tls_ctx_free(server_tls);
	tls_ctx_free(client_tls);
	upstream_close(&u);
	loop_free(l);
}

TEST(dns_forward, a_long_answer_by_tcp_is_truncated_for_a_udp_client)
{
	struct loop *l = loop_new();
	struct forwarder *f = forwarder_new(l, FORWARD_TIMEOUT_US);
	struct upstream u;
	struct asked a = { 0 };
	uint8_t q[300], seen[DNS_UDP_MAX], msg[2 + 2000] = { 0 };
	struct sock_addr from;
	size_t n = question(q, "example.com");
	int fd = -1;
	upstream_open(&u);
	EQ_INT(forwarder_add(f, u.text, NULL), 0);
	(void)forward_start(f, q, n, false, on_done, &a);
	EQ_INT(upstream_question(l, &u, seen, &from), n);
	seen[DNS_HEADER + 1] ^= 0x20;               /* another case: the forwarder asks again by TCP */
	upstream_answer(&u, seen, n, &from, 0);
	UNTIL(l, (fd = accept4(u.tcp, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC)) >= 0);
	UNTIL(l, recv(fd, msg, sizeof(msg), 0) > 0);
	msg[0] = 2000 >> 8;
	msg[1] = 2000 & 255;
	msg[4] |= 0x80;
	EQ_INT(send(fd, msg, sizeof(msg), 0), sizeof(msg));
	UNTIL(l, a.calls == 1);
	TRUE(a.len <= DNS_UDP_MIN && dns_is_cut(a.answer, a.len));
	EQ_MEM(a.answer + DNS_HEADER, q + DNS_HEADER, n - DNS_HEADER);
	(void)close(fd);
	forwarder_free(f);
	upstream_close(&u);
	loop_free(l);
}
