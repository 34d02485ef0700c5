/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Relays bytes between a client and a server, for services in mode tcp and for upgraded connections
 * (WebSocket).
 *
 *   CONNECT --a server accepts--> PASS --both ends have ended--> gone
 *
 * An EOF is forwarded after the pending bytes, and the other direction stays open. An error on one
 * side resets the other after the bytes that came before it, as on a direct connection.
 */
#include "net/limits.h"
#include "net/stream_end.h"
#include "roles/edge/conn_int.h"

#define TRIES 4

struct edge_relay {
	struct list link;                /* in edge.relays */
	struct edge *edge;
	struct edge_svc *svc;            /* holds a reference */
	struct edge_server *server;      /* begun; NULL: none yet */
	struct edge_front *front;        /* holds a reference; NULL for a tunnel */
	struct edge_client from;         /* the client */
	struct edge_server *tried[TRIES];/* hold no reference: compared only */
	size_t tries;
	struct stream *ends[2];          /* client, server; owned; NULL: closed */
	bool connected;
	uint64_t moved_bytes, moved_seen_bytes;
	int64_t moved_us;                /* when a check last saw progress */
	struct loop_timer timer;
};

/* For a side that does not read. */
static int64_t relay_patience_us(const struct edge_relay *r)
{
	return r->svc->rules.tunnel_us > 0 ? r->svc->rules.tunnel_us : r->edge->times.tunnel_us;
}

static bool has_no_timeout(const struct edge_relay *r)
{
	return r->svc->rules.tunnel_us == 0 && edge_rules_are_modern(&r->svc->rules);
}

/* For silence in both directions. */
static int64_t relay_timeout_us(const struct edge_relay *r) { return has_no_timeout(r) ? EDGE_NO_TIMEOUT_US : relay_patience_us(r); }

static void relay_set_end(struct edge_relay *r, size_t i, struct stream *s)
{
	r->ends[i] = s;
	stream_guard_end(s);
	stream_set_patience(s, relay_patience_us(r));
	if (has_no_timeout(r) && (i == 0 || r->front))       /* a tunnel's server is probed already */
		edge_probe_peer(stream_fd(s));
}

static void relay_free(struct edge_relay *r)
{
	struct edge *e = r->edge;
	stream_break_off(MOVE(r->ends[0]));
	stream_break_off(MOVE(r->ends[1]));
	loop_timer_stop(&r->timer);
	list_remove(&r->link);
	if (r->server)
		edge_server_end(MOVE(r->server), false);
	edge_svc_unref(r->svc);
	if (r->front)
		edge_front_unref(r->front);
	free(r);
	e->counts->connections--;
	edge_accept_again(e);
}

static size_t index_of(const struct edge_relay *r, const struct stream *s) { return s == r->ends[1]; }

static void relay_move(struct edge_relay *r, size_t from)
{
	struct stream *to = r->ends[1 - from];
	struct buf *in = stream_in(r->ends[from]);
	uint64_t *bytes = from == 0 ? &r->svc->counts->bytes_in : &r->svc->counts->bytes_out;
	*bytes += in->len;
	r->moved_bytes += in->len;
	stream_write(to, in->data, in->len);
	buf_drop(in, in->len);
}

static void relay_on_data(struct stream *s)
{
	struct edge_relay *r = stream_arg(s);
	size_t from = index_of(r, s);
	if (!r->connected)
		return;                  /* early data waits in the buffer */
	assert(r->ends[1 - from]);
	relay_move(r, from);
	stream_pause(s, stream_full(r->ends[1 - from]));
}

static void relay_on_drained(struct stream *s)
{
	struct edge_relay *r = stream_arg(s);
	struct stream *from = r->ends[1 - index_of(r, s)];
	r->moved_bytes++;
	if (from)
		stream_pause(from, false);
}

static void relay_on_eof(struct stream *s)
{
	struct edge_relay *r = stream_arg(s);
	struct stream *to = r->ends[1 - index_of(r, s)];
	if (to && r->connected)
		stream_shutdown(to);
	else
		relay_free(r);
}

static bool relay_connect(struct edge_relay *r);

/* Handle a fully closed side: shut down the other side. */
static void relay_side_over(struct edge_relay *r, size_t over)
{
	struct stream *to = r->ends[1 - over];
	if (to)
		stream_shutdown(to);
	stream_free(MOVE(r->ends[over]));
	if (!to)
		relay_free(r);
}

static void relay_on_closed(struct stream *s, const struct err *e)
{
	struct edge_relay *r = stream_arg(s);
	size_t which = index_of(r, s);
	if (r->connected && r->ends[1 - which])
		relay_move(r, which);
	if (r->connected && e->code == 0) {
		relay_side_over(r, which);
		return;
	}
	if (which == 1 && !r->connected) {
		struct edge_server *failed = MOVE(r->server);
		stream_free(MOVE(r->ends[1]));
		failed->counts->connect_errors++;
		r->svc->counts->connect_errors++;
		edge_server_failed(failed, loop_now_us(r->edge->loop));
		edge_server_end(failed, false);
		if (relay_connect(r)) {
			r->svc->counts->redispatches++;
			return;
		}
		edge_app_log_failure(r->svc, &r->from, edge_svc_why_none(r->svc, r->tries));
	}
	relay_free(r);
}

static void relay_on_opened(struct stream *s)
{
	struct edge_relay *r = stream_arg(s);
	if (s != r->ends[1] || r->connected)
		return;                  /* the client's TLS handshake finished, or this is a detour */
	r->connected = true;
	edge_server_worked(r->server);
	if (r->svc->rules.send_proxy) {
		char line[EDGE_PROXY_LINE_MAX];
		stream_write(s, line, edge_proxy_line(line, &r->from));
	}
	stream_pause(r->ends[0], false);
}

static const struct stream_events relay_events = {
	.opened = relay_on_opened, .data = relay_on_data, .drained = relay_on_drained, .eof = relay_on_eof, .closed = relay_on_closed,
};

/* Apps trust private addresses, and a relay adds no header that names the visitor. A PROXY line does. */
static struct stream *connect_as_visitor(struct edge_relay *r, struct edge_server *s)
{
	const struct edge *e = r->edge;
	const bool is_private = e->visitors.ip4 != 0 && s->addr.sa.sa_family == AF_INET &&
				private_range_overlaps(e->visitors.range, sock_addr_ip4(&s->addr), 32);
	if (!is_private || r->svc->rules.send_proxy || edge_back_tls(s))
		return edge_back_connect(s, &relay_events, r);
	return stream_connect_from(e->loop, e->visitors.ip4, &s->addr, e->times.connect_us, &relay_events, r);
}

/* Connect to the next server. Returns false if none is left to try. */
static bool relay_connect(struct edge_relay *r)
{
	if (r->tries == TRIES)
		return false;
	struct edge_server *s = edge_pick_for(r->svc, edge_client_id(&r->from), r->tried, r->tries, loop_now_us(r->edge->loop));
	if (!s)
		return false;
	r->tried[r->tries++] = s;
	r->server = s;
	edge_server_begin(s, false, loop_now_us(r->edge->loop));
	relay_set_end(r, 1, connect_as_visitor(r, s));
	return true;
}

static bool is_delivering(struct stream *end) { return end && stream_undelivered(end) > 0; }

static void relay_on_timer(struct loop_timer *t)
{
	struct edge_relay *r = container_of(t, struct edge_relay, timer);
	int64_t now_us = loop_now_us(r->edge->loop);
	if (r->moved_bytes != r->moved_seen_bytes || is_delivering(r->ends[0]) || is_delivering(r->ends[1]))
		r->moved_us = now_us;
	if (now_us - r->moved_us >= relay_timeout_us(r)) {
		edge_app_log_failure(r->svc, &r->from, "the connection was silent for too long; allow more by the label BACKEND_HEAD='timeout tunnel 8h'");
		relay_free(r);
		return;
	}
	r->moved_seen_bytes = r->moved_bytes;
	loop_timer_start_lazy(r->edge->loop, &r->timer, relay_timeout_us(r) / EDGE_LOOKS, relay_on_timer);
}

static struct edge_relay *relay_new(struct edge *e, struct edge_svc *svc)
{
	struct edge_relay *r = xcalloc(1, sizeof(*r));
	*r = (struct edge_relay){ .edge = e, .svc = svc, .moved_us = loop_now_us(e->loop) };
	edge_svc_ref(svc);
	list_push(&e->relays, &r->link);
	e->counts->connections++;
	loop_timer_start_lazy(e->loop, &r->timer, relay_timeout_us(r) / EDGE_LOOKS, relay_on_timer);
	return r;
}

void edge_relay_accept(struct edge_front *f, struct edge_svc *svc, int fd, const struct edge_client *peer)
{
	if (!edge_client_allowed(peer, &svc->rules) || !edge_guard_rate(svc, edge_client_id(peer), loop_now_us(f->edge->loop))) {
		svc->counts->refused++;
		edge_app_log_failure(svc, peer, "the client's address is not allowed, or is over the rate limit");
		(void)close(fd);
		return;
	}
	struct edge_relay *r = relay_new(f->edge, svc);
	r->front = f;
	f->refs++;
	r->from = *peer;
	relay_set_end(r, 0, stream_accepted(f->edge->loop, fd, svc->rules.passes_tls ? NULL : f->tls, &relay_events, r));
	stream_pause(r->ends[0], true);
	if (relay_connect(r))
		return;
	svc->counts->refused++;
	edge_app_log_failure(svc, peer, edge_svc_why_none(svc, 0));
	relay_free(r);
}

void edge_relay_tunnel(struct edge_server *s, const struct edge_client *peer, struct stream *client, struct stream *server)
{
	struct edge_relay *r = relay_new(s->svc->edge, s->svc);
	r->from = *peer;
	r->server = s;
	r->connected = true;
	relay_set_end(r, 0, client);
	relay_set_end(r, 1, server);
	edge_server_tunnel(s);
	for (size_t i = 0; i < 2; i++)
		stream_set(r->ends[i], &relay_events, r);
	for (size_t i = 0; i < 2; i++) {
		relay_move(r, i);        /* data that arrived with the HTTP heads */
		stream_pause(r->ends[i], stream_full(r->ends[1 - i]));
	}
}

void edge_relay_detour(struct edge_front *f, int fd, const struct sock_addr *to, struct str first)
{
	/* The other edge applies the site's rules and timeouts, and counts its traffic. */
	static struct edge_counts uncounted;
	static struct edge_svc unknown = { .refs = 1, .app = "", .counts = &uncounted, .rules.defaults = EDGE_LIKE_CADDY };
	struct edge *e = unknown.edge = f->edge;
	struct edge_relay *r = relay_new(e, &unknown);
	r->front = f;
	f->refs++;
	r->connected = true;
	relay_set_end(r, 0, stream_accepted(e->loop, fd, NULL, &relay_events, r));
	relay_set_end(r, 1, stream_connect(e->loop, to, NULL, NULL, e->times.connect_us, &relay_events, r));
	stream_write(r->ends[1], first.p, first.len);
}

void edge_relay_close_all(struct edge *e)
{
	list_each_safe(&e->relays, it)
		relay_free(list_entry(it, struct edge_relay, link));
}
