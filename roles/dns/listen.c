/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Serves DNS queries over UDP and TCP. Names in the cluster's zones are answered at once, and the
 * rest are forwarded. A TCP connection (RFC 7766: two length bytes before each message) may carry
 * many queries. They are answered in order, with one forwarded at a time, and reading pauses while
 * the client does not read its answers.
 */
#include <errno.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include "net/dns_wire.h"
#include "net/stream_end.h"
#include "roles/dns/audience.h"
#include "roles/dns/dns.h"
#include "roles/dns/forward.h"
#include "roles/dns/group_names.h"
#include "roles/dns/upstream_watch.h"
#include "roles/node/machine/versions.h"

#define BATCHES_PER_TURN 4
#define ACCEPT_RETRY_US (100 * MSEC)
#define HELD_LOOK_US (10 * MSEC)
#define HELD_MAX_US (2 * SEC)                                 /* the client has asked again by then */
#define CLIENT_FORWARDS_MAX (LIMIT_DNS_FORWARDS * 3 / 4)      /* one client leaves room for the others */
#define TRUNCATED 0x02                                        /* TC, in the third byte of a message */

enum verdict { VERDICT_ANSWER, VERDICT_FORWARD, VERDICT_SILENCE };

/* Whether the name is below dcos.directory, but not below this cluster's KEY.dcos.directory. */
static bool of_other_cluster(const struct records *r, const char *name)
{
	const struct str zone = STR(".dcos.directory"), all = str_of(name);
	if (!r->cluster_key[0] || !str_ends(all, zone))
		return false;
	const struct str head = str_head(all, all.len - zone.len);
	return !str_eq_c(str_from(head, (size_t)(str_rfind(head, '.') + 1)), r->cluster_key);
}

/* Try to answer without an upstream. The answer or error reply is in d->out[0 … *out_len). */
static enum verdict answer_here(const struct dns_listener *l, enum audience may, uint32_t from4,
				const uint8_t *msg, size_t len, bool tcp, size_t *out_len)
{
	struct dns *d = l->dns;
	struct dns_query q;
	if (dns_is_response(msg, len))
		return VERDICT_SILENCE;      /* answering a reply could cause a loop */
	if (!d->ready)
		view_rows_catch_up(&d->names.rows);     /* or early queries fail */
	if (dns_query_parse(msg, len, &q, NULL) != 0)
		*out_len = dns_error_write(d->out, sizeof(d->out), msg, len, DNS_FORMERR);
	else if (q.opcode != 0 || q.question_count != 1)
		*out_len = dns_error_write(d->out, sizeof(d->out), msg, len, DNS_NOTIMP);
	else if (q.edns_version > 0)
		*out_len = dns_error_write(d->out, sizeof(d->out), msg, len, DNS_BADVERS);
	else if (upstream_watch_catches(d->upstreams, q.name.text) || q.type == DNS_AXFR || q.type == DNS_IXFR ||
		 may == AUDIENCE_NOTHING)
		*out_len = dns_error_write(d->out, sizeof(d->out), msg, len, DNS_REFUSED);
	else if ((*out_len = group_names_answer(d, from4, &q, tcp ? sizeof(d->out) : q.udp_size)) > 0)
		return VERDICT_ANSWER;
	else if (!d->ready && records_ours(q.name.text) && !records_resolve(&d->names.records, q.name.text))
		*out_len = dns_error_write(d->out, sizeof(d->out), msg, len, DNS_SERVFAIL);     /* clients would cache NXDOMAIN */
	else if (records_ours(q.name.text) && !of_other_cluster(&d->names.records, q.name.text))
		*out_len = records_answer(&d->names.records, &q, (uint32_t)rnd_below(&d->order, INT32_MAX),
					  l->only_ours ? UINT32_MAX : RECORDS_TTL_OUTWARD, d->out, tcp ? sizeof(d->out) : q.udp_size);
	else if (l->only_ours || may != AUDIENCE_ALL_NAMES)
		*out_len = dns_error_write(d->out, sizeof(d->out), msg, len, DNS_REFUSED);
	else if ((*out_len = forward_known(d->forwarder, msg, len, d->out, tcp ? sizeof(d->out) : q.udp_size)) == 0)
		return VERDICT_FORWARD;
	return VERDICT_ANSWER;
}

/* ---- UDP ---- */

/* A query that is being forwarded. Owned by the listener's list. */
struct udp_asker {
	struct dns_listener *listener;
	struct dns_client *client;       /* NULL: the query takes none of its places */
	struct sock_addr from;
	struct forward *forward;
	struct list link;
	size_t query_len;
	uint8_t query[];
};

static void udp_send(struct dns_listener *l, const uint8_t *msg, size_t len, const struct sock_addr *to)
{
	(void)sendto(l->udp_fd, msg, len, 0, &to->sa, to->len);   /* on failure the client retries */
}

static void udp_asker_free(struct udp_asker *u)
{
	if (u->client)
		u->client->forwarded--;
	list_remove(&u->link);
	free(u);
}

static void udp_forwarded(void *arg, const uint8_t *answer, size_t len)
{
	struct udp_asker *u = arg;
	uint8_t failure[DNS_UDP_MIN];
	if (!answer) {
		len = dns_error_write(failure, sizeof(failure), u->query, u->query_len, DNS_SERVFAIL);
		answer = failure;
	}
	udp_send(u->listener, answer, len, &u->from);
	udp_asker_free(u);
}

static struct dns_client *client_of(struct dns *d, const struct sock_addr *from)
{
	uint64_t hash = from->sa.sa_family == AF_INET6 ? map_hash(&from->in6.sin6_addr, sizeof(from->in6.sin6_addr))
						       : map_hash(&from->in.sin_addr, sizeof(from->in.sin_addr));
	return &d->clients[hash % DNS_CLIENTS];
}

/* Whether the client is within its rate limit. Allows bursts of one second's worth of queries. */
static bool within_rate(struct dns *d, const struct sock_addr *from)
{
	if (d->config.rate_limit == 0)
		return true;
	struct dns_client *c = client_of(d, from);
	int64_t now_us = loop_now_us(d->node.loop), due_us = MAX(c->due_us, now_us);
	if (due_us - now_us >= SEC)
		return false;
	c->due_us = due_us + SEC / d->config.rate_limit;
	return true;
}

/*
 * Write an empty, truncated answer: real clients retry over TCP, and spoofed queries gain no
 * amplification.
 */
static enum verdict answer_truncated(struct dns *d, const uint8_t *msg, size_t len, size_t *out_len)
{
	*out_len = dns_is_response(msg, len) ? 0 : dns_error_write(d->out, DNS_UDP_MIN, msg, len, DNS_NOERROR);
	d->out[2] |= TRUNCATED;
	return *out_len > 0 ? VERDICT_ANSWER : VERDICT_SILENCE;
}

/* Whether the client may forward another query, if need be in place of a slow one of its own. */
static bool client_has_room(struct dns_listener *l, const struct dns_client *client,
			    const uint8_t *msg, size_t len)
{
	if (client->forwarded < CLIENT_FORWARDS_MAX)
		return true;
	if (forward_is_pending(l->dns->forwarder, msg, len))
		return false;
	list_each(&l->udp_askers, it) {
		struct udp_asker *u = list_entry(it, struct udp_asker, link);
		if (u->client == client && forward_give_way(u->forward))
			return true;
	}
	return false;
}

static void udp_forward(struct dns_listener *l, const uint8_t *msg, size_t len, const struct sock_addr *from)
{
	struct dns_client *client = client_of(l->dns, from);
	if (client_has_room(l, client, msg, len))
		client->forwarded++;
	else
		client = NULL;
	struct udp_asker *u = xmalloc(sizeof(*u) + len);
	*u = (struct udp_asker){ .listener = l, .client = client, .from = *from, .query_len = len };
	memcpy(u->query, msg, len);
	list_push(&l->udp_askers, &u->link);
	u->forward = client ? forward_start(l->dns->forwarder, msg, len, false, udp_forwarded, u)
			    : forward_join(l->dns->forwarder, msg, len, udp_forwarded, u);
}

/* Handle one datagram. If it is answered at once, replace it with the answer and return true. */
static bool udp_serve(struct dns_listener *l, struct iovec *io, const struct sock_addr *from)
{
	struct dns *d = l->dns;
	size_t len = 0;
	if (io->iov_len < DNS_HEADER)
		return false;
	enum verdict v = within_rate(d, from) ? answer_here(l, audience_of(l, from), sock_addr_ip4(from), io->iov_base, io->iov_len, false, &len)
					      : answer_truncated(d, io->iov_base, io->iov_len, &len);
	if (v == VERDICT_FORWARD)
		udp_forward(l, io->iov_base, io->iov_len, from);
	if (v != VERDICT_ANSWER)
		return false;
	assert(len <= DNS_UDP_MAX);
	memcpy(io->iov_base, d->out, len);
	io->iov_len = len;
	return true;
}

struct held_query {
	struct dns_listener *listener;
	struct sock_addr from;
	struct list link;
	struct loop_timer look;
	int64_t until_us;
	size_t len;
	uint8_t bytes[DNS_UDP_MAX];
};

static void held_free(struct held_query *h)
{
	h->listener->held_count--;
	loop_timer_stop(&h->look);
	list_remove(&h->link);
	free(h);
}

static void held_on_look(struct loop_timer *t)
{
	struct held_query *h = container_of(t, struct held_query, look);
	struct dns *d = h->listener->dns;
	struct iovec io = { h->bytes, h->len };
	const bool early = group_names_too_early(d, sock_addr_ip4(&h->from));
	if (!early && udp_serve(h->listener, &io, &h->from))
		udp_send(h->listener, h->bytes, io.iov_len, &h->from);
	if (early && loop_now_us(d->node.loop) < h->until_us)
		loop_timer_start(d->node.loop, t, HELD_LOOK_US, held_on_look);
	else
		held_free(h);
}

static void udp_hold(struct dns_listener *l, const struct iovec *io, const struct sock_addr *from)
{
	if (l->held_count == LIMIT_DNS_HELD)
		return;
	struct held_query *h = xcalloc(1, sizeof(*h));
	h->listener = l;
	h->from = *from;
	h->until_us = loop_now_us(l->dns->node.loop) + HELD_MAX_US;
	h->len = io->iov_len;
	memcpy(h->bytes, io->iov_base, h->len);
	list_push(&l->held, &h->link);
	l->held_count++;
	loop_timer_start(l->dns->node.loop, &h->look, HELD_LOOK_US, held_on_look);
}

/* musl's sendmmsg makes a system call for each message. One that cannot be sent is skipped. */
static void udp_send_all(int fd, struct mmsghdr *msgs, int count)
{
	for (long at = 0; at < count; ) {
		long sent = syscall(SYS_sendmmsg, fd, msgs + at, count - at, 0);
		at += MAX(sent, 1L);
	}
}

/* Serve the datagrams of one system call, and return their number. */
static int udp_serve_batch(struct dns_listener *l)
{
	struct sock_addr from[DNS_UDP_BATCH];
	struct iovec io[DNS_UDP_BATCH];
	struct mmsghdr msgs[DNS_UDP_BATCH];
	int answers = 0;
	for (int i = 0; i < DNS_UDP_BATCH; i++) {
		io[i] = (struct iovec){ l->dns->in[i], DNS_UDP_MAX };
		msgs[i] = (struct mmsghdr){
			.msg_hdr = { .msg_name = &from[i].sa, .msg_namelen = sizeof(from[i].storage), .msg_iov = &io[i], .msg_iovlen = 1 },
		};
	}
	int count = recvmmsg(l->udp_fd, msgs, DNS_UDP_BATCH, 0, NULL);
	for (int i = 0; i < count; i++) {
		from[i].len = msgs[i].msg_hdr.msg_namelen;
		io[i].iov_len = msgs[i].msg_len;
		if (!l->outward && group_names_too_early(l->dns, sock_addr_ip4(&from[i])))
			udp_hold(l, &io[i], &from[i]);
		else if (udp_serve(l, &io[i], &from[i]))
			msgs[answers++] = msgs[i];
	}
	udp_send_all(l->udp_fd, msgs, answers);
	return count;
}

static void udp_ready(struct loop_fd *watch, int events UNUSED)
{
	for (int i = 0; i < BATCHES_PER_TURN; i++)
		if (udp_serve_batch(loop_fd_arg(watch)) < DNS_UDP_BATCH)
			return;
}

/* ---- TCP ---- */

/*
 * A connection, owned by the listener's list. A forwarded query stays at the front of the input
 * buffer until it is answered.
 */
struct tcp_asker {
	struct dns_listener *listener;
	struct stream *stream;
	struct forward *forward;     /* NULL: none */
	bool ended;                  /* the client has closed its side */
	bool may_copy;               /* zone transfers are allowed */
	enum audience audience;
	uint32_t from4;
	struct loop_timer idle;
	struct list link;
};

static void tcp_free(struct tcp_asker *t)
{
	if (t->forward)
		forward_cancel(t->forward);
	loop_timer_stop(&t->idle);
	stream_free(t->stream);
	list_remove(&t->link);
	t->listener->tcp_count--;
	free(t);
}

/* A connection with answers outstanding is not idle (RFC 7766, 3). Its stream cuts a stalled reader. */
static void tcp_on_idle(struct loop_timer *timer)
{
	struct tcp_asker *t = container_of(timer, struct tcp_asker, idle);
	if (t->forward || stream_undelivered(t->stream) > 0)
		loop_timer_start_lazy(stream_loop(t->stream), timer, t->listener->tcp_idle_us, tcp_on_idle);
	else
		tcp_free(t);
}

static void tcp_reply(struct tcp_asker *t, const uint8_t *msg, size_t len)
{
	uint8_t prefix[2] = { (uint8_t)(len >> 8), (uint8_t)len };
	stream_write(t->stream, prefix, sizeof(prefix));
	stream_write(t->stream, msg, len);
}

/* Get the first query in the input buffer. Returns false if it is incomplete. */
static bool tcp_first(const struct tcp_asker *t, const uint8_t **out_msg, size_t *out_len)
{
	const struct buf *in = stream_in(t->stream);
	size_t len = in->len < 2 ? 0 : (size_t)in->data[0] << 8 | in->data[1];
	if (in->len < 2 || in->len - 2 < len)
		return false;
	*out_msg = in->data + 2;
	*out_len = len;
	return true;
}

static void tcp_drop_first(struct tcp_asker *t, size_t len) { buf_drop(stream_in(t->stream), 2 + len); }

static void send_part(void *arg, const uint8_t *msg, size_t len) { tcp_reply(arg, msg, len); }

/*
 * Serve a zone transfer; IXFR gets the full zone, because we keep no history. Returns false for
 * other queries and for refused transfers.
 */
static bool tcp_transfer(struct tcp_asker *t, const uint8_t *msg, size_t len)
{
	struct dns *d = t->listener->dns;
	struct dns_query q;
	if (!d->ready || !t->may_copy || dns_is_response(msg, len) || dns_query_parse(msg, len, &q, NULL) != 0 || (q.type != DNS_AXFR && q.type != DNS_IXFR))
		return false;
	d->names.copied = true;
	return records_transfer(&d->names.records, &q, d->out, sizeof(d->out), send_part, t);
}

static void tcp_step(struct tcp_asker *t);

static void tcp_forwarded(void *arg, const uint8_t *answer, size_t len)
{
	struct tcp_asker *t = arg;
	const uint8_t *query = NULL;
	size_t query_len = 0;
	uint8_t failure[DNS_UDP_MIN];
	bool there = tcp_first(t, &query, &query_len);
	assert(there);
	t->forward = NULL;
	if (!answer) {
		len = dns_error_write(failure, sizeof(failure), query, query_len, DNS_SERVFAIL);
		answer = failure;
	}
	tcp_reply(t, answer, len);
	tcp_drop_first(t, query_len);
	tcp_step(t);
}

/* Process as many queries as possible. May free `t`. */
static void tcp_step(struct tcp_asker *t)
{
	struct dns *d = t->listener->dns;
	const uint8_t *msg = NULL;
	size_t n = 0, len = 0;
	bool whole;
	while ((whole = tcp_first(t, &msg, &n)) && !t->forward && !stream_full(t->stream)) {
		if (n < DNS_HEADER) {
			tcp_free(t);
			return;
		}
		enum verdict v = tcp_transfer(t, msg, n) ? VERDICT_SILENCE : answer_here(t->listener, t->audience, t->from4, msg, n, true, &len);
		if (v == VERDICT_FORWARD) {
			t->forward = forward_start(d->forwarder, msg, n, true, tcp_forwarded, t);
			continue;
		}
		if (v == VERDICT_ANSWER)
			tcp_reply(t, d->out, len);
		tcp_drop_first(t, n);
	}
	if (t->ended && !whole) {
		stream_close_after_flush(MOVE(t->stream));
		tcp_free(t);
		return;
	}
	stream_pause(t->stream, stream_in(t->stream)->len > LIMIT_DNS_TCP_BYTES);
}

static void tcp_data(struct stream *s)
{
	struct tcp_asker *t = stream_arg(s);
	loop_timer_start_lazy(stream_loop(s), &t->idle, t->listener->tcp_idle_us, tcp_on_idle);
	tcp_step(t);
}

static void tcp_drained(struct stream *s) { tcp_step(stream_arg(s)); }

static void tcp_eof(struct stream *s)
{
	struct tcp_asker *t = stream_arg(s);
	t->ended = true;
	tcp_step(t);
}

static void tcp_closed(struct stream *s, const struct err *e)
{
	(void)e;
	tcp_free(stream_arg(s));
}

static bool may_copy(const struct dns *d, const struct sock_addr *from)
{
	struct str rest = str_of(d->config.transfer_to ? d->config.transfer_to : "");
	char host[SOCK_ADDR_TEXT];
	sock_addr_host(from, host);
	while (rest.p)
		if (str_eq_c(str_cut(&rest, '\n'), host))
			return true;
	return false;
}

static void tcp_on_retry(struct loop_timer *t)
{
	loop_fd_set(container_of(t, struct dns_listener, tcp_retry)->tcp_watch, LOOP_READ);
}

static void tcp_ready(struct loop_fd *watch, int events)
{
	static const struct stream_events ev = { .data = tcp_data, .drained = tcp_drained, .eof = tcp_eof, .closed = tcp_closed };
	struct dns_listener *l = loop_fd_arg(watch);
	struct loop *loop = l->dns->node.loop;
	(void)events;
	struct sock_addr from = { .len = sizeof(from.storage) };
	int fd = accept4(l->tcp_fd, &from.sa, &from.len, SOCK_NONBLOCK | SOCK_CLOEXEC);
	if (fd < 0 && errno != EAGAIN && errno != ECONNABORTED) {    /* out of descriptors or memory */
		loop_fd_set(watch, 0);
		loop_timer_start(loop, &l->tcp_retry, ACCEPT_RETRY_US, tcp_on_retry);
	}
	if (fd < 0)
		return;
	if (l->tcp_count >= LIMIT_DNS_TCP_CONNECTIONS) {
		(void)close(fd);
		return;
	}
	struct tcp_asker *t = xcalloc(1, sizeof(*t));
	t->listener = l;
	t->audience = audience_of(l, &from);
	t->from4 = sock_addr_ip4(&from);
	t->may_copy = may_copy(l->dns, &from);
	t->stream = stream_accepted(loop, fd, NULL, &ev, t);
	stream_set_patience(t->stream, l->tcp_idle_us);
	list_push(&l->tcp_askers, &t->link);
	l->tcp_count++;
	loop_timer_start_lazy(loop, &t->idle, l->tcp_idle_us, tcp_on_idle);
}

/* ---- listening ---- */

/* During an upgrade the installer keeps the old socket open; see roles/install/name_ports.h. */
static int udp_listen(const struct sock_addr *a, int *out_fd, struct err *e)
{
	const int on = 1, off = 0;
	int rc = sock_listen(a, SOCK_DGRAM, out_fd, e);
	if (rc != E_BUSY || !versions_switching())
		return rc;
	AUTO_FD int fd = socket(a->sa.sa_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) != 0 ||
	    bind(fd, &a->sa, a->len) != 0)
		return rc;
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &off, sizeof(off));    /* keep others out */
	*out_fd = MOVE_FD(fd);
	*e = (struct err){ 0 };
	return 0;
}

int dns_listen(struct dns *d, const char *ip, uint16_t port, bool only_ours, struct err *e)
{
	struct sock_addr a;
	AUTO_FD int udp_fd = -1;
	AUTO_FD int tcp_fd = -1;
	if (d->listener_count == ARRAY_LEN(d->listeners))
		return err_set(e, E_TOOBIG, "more than %zu addresses to listen on", ARRAY_LEN(d->listeners));
	int rc = sock_addr_parse(&a, ip, port, e);
	if (rc == 0)
		rc = udp_listen(&a, &udp_fd, e);
	if (rc == 0)
		rc = sock_listen(&a, SOCK_STREAM, &tcp_fd, e);
	if (rc != 0)
		return rc;
	struct dns_listener *l = &d->listeners[d->listener_count++];
	*l = (struct dns_listener){ .dns = d, .udp_fd = MOVE_FD(udp_fd), .tcp_fd = MOVE_FD(tcp_fd), .only_ours = only_ours };
	l->tcp_idle_us = LIMIT_DNS_TCP_IDLE_US;
	forwarder_exclude(d->forwarder, &a);
	list_init(&l->udp_askers);
	list_init(&l->held);
	list_init(&l->tcp_askers);
	l->udp_watch = loop_fd_new(d->node.loop, l->udp_fd, LOOP_READ, udp_ready, l);
	l->tcp_watch = loop_fd_new(d->node.loop, l->tcp_fd, LOOP_READ, tcp_ready, l);
	return 0;
}

static void listener_close(struct dns_listener *l)
{
	list_each_safe(&l->udp_askers, it) {
		struct udp_asker *u = list_entry(it, struct udp_asker, link);
		forward_cancel(u->forward);
		udp_asker_free(u);
	}
	list_each_safe(&l->held, it)
		held_free(list_entry(it, struct held_query, link));
	list_each_safe(&l->tcp_askers, it)
		tcp_free(list_entry(it, struct tcp_asker, link));
	loop_fd_free(l->udp_watch);
	loop_timer_stop(&l->tcp_retry);
	loop_fd_free(l->tcp_watch);
	(void)close(l->udp_fd);
	(void)close(l->tcp_fd);
}

void dns_listeners_close(struct dns *d)
{
	for (size_t i = 0; i < d->listener_count; i++)
		listener_close(&d->listeners[i]);
	d->listener_count = 0;
}
