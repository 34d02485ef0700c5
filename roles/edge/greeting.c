/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides who serves an accepted connection. Where that depends on its first bytes, they are read
 * by peeking, so the socket can still go to TLS or to another process.
 *
 *   PROXY, if a balancer sends that --> NAME, if that matters --> a connection or a relay
 *                                         |--one of the cluster's--> PASS to Admin Router
 *                                         `--a site without an instance--> a detour, if there is one
 */
#include <errno.h>

#include "net/base/log.h"
#include "net/sock_pass.h"
#include "roles/discovery/edge_aside.h"
#include "roles/edge/detour.h"
#include "roles/edge/hello.h"

#define PROXY_PATIENCE_US (3 * SEC)
#define PASS_AGAIN_US     (20 * MSEC) /* while Admin Router's queue is full */
#define WARN_AGAIN_US     (60 * SEC)
#define PEEK_BYTES        (17 * KIB) /* a whole TLS record */

enum greeting_state { GREETING_PROXY, GREETING_NAME, GREETING_PASS };

struct greeting {
	struct list link;         /* in edge.greetings */
	struct edge_front *front; /* holds a reference */
	enum greeting_state state;
	int fd; /* owned; -1: handed on */
	struct edge_client client;
	bool detoured; /* it comes from another server's edge */
	size_t seen;   /* bytes that were too few */
	int64_t since_us;
	struct loop_fd *watch;
	struct loop_timer timer;
};

static void greeting_step(struct greeting *g);

static void note_destination(const struct edge_front *f, int fd, struct edge_client *client)
{
	struct sock_addr own;
	if (client->to_port == 0 && sock_local_addr(fd, &own, NULL) == 0) {
		client->to = edge_client_of(&own).ip;
		client->to_port = f->port;
	}
}

/* Takes ownership of `fd`. `svc` is NULL if each request finds its own. */
static void serve(struct edge_front *f, struct edge_svc *svc, int fd, struct edge_client client)
{
	note_destination(f, fd, &client);
	if (svc && !svc->http)
		edge_relay_accept(f, svc, fd, &client);
	else
		edge_conn_new(f, fd, &client);
}

static void greeting_free(struct greeting *g)
{
	struct edge *e = g->front->edge;
	loop_fd_free(g->watch);
	if (g->fd >= 0)
		(void)close(g->fd);
	loop_timer_stop(&g->timer);
	list_remove(&g->link);
	edge_front_unref(g->front);
	free(g);
	e->counts->connections--;
	edge_accept_again(e);
}

static void greeting_on_bytes(struct loop_fd *w, int events UNUSED)
{
	greeting_step(loop_fd_arg(w));
}
static void greeting_on_pause(struct loop_timer *t)
{
	greeting_step(container_of(t, struct greeting, timer));
}
static void greeting_on_late(struct loop_timer *t)
{
	greeting_free(container_of(t, struct greeting, timer));
}

/* Report the socket as readable only when it holds more than `seen` bytes. */
static void set_seen(struct greeting *g, size_t seen)
{
	const int bytes = (int)seen + 1;
	if (seen != g->seen)
		(void)setsockopt(g->fd, SOL_SOCKET, SO_RCVLOWAT, &bytes, sizeof(bytes));
	g->seen = seen;
}

/* The next owner finds the socket as it was accepted. */
static void stop_watching(struct greeting *g)
{
	set_seen(g, 0);
	loop_fd_free(MOVE(g->watch));
}

static void greeting_serve(struct greeting *g, struct edge_svc *svc)
{
	stop_watching(g);
	/* a closed front does not follow new certificates */
	if (!g->front->tls || list_linked(&g->front->link))
		serve(g->front, svc, MOVE_FD(g->fd), g->client);
	greeting_free(g);
}

static bool needs_name(const struct edge_front *f)
{
	return f->kind == FRONT_VHOST &&
	       (f->edge->router_fd >= 0 || (f->tls && f->edge->table.passes_tls));
}

static void await_name(struct greeting *g)
{
	const struct edge *e = g->front->edge;
	g->state = GREETING_NAME;
	loop_timer_start_lazy(e->loop, &g->timer, e->times.head_us, greeting_on_late);
}

/* If the master is down, the edge answers, and says so. */
static void pass(struct greeting *g)
{
	const struct edge *e = g->front->edge;
	g->state = GREETING_PASS;
	stop_watching(g);
	if (sock_pass(e->router_fd, &e->router, g->fd, STR("+")))
		greeting_free(g);
	else if (errno == EAGAIN && loop_now_us(e->loop) < g->since_us + e->times.head_us)
		loop_timer_start(e->loop, &g->timer, PASS_AGAIN_US, greeting_on_pause);
	else if (
		g->front->tls) /* clients try another master, but not after a foreign certificate */
		greeting_free(g);
	else
		greeting_serve(g, NULL);
}

static void warn_of_sender(const struct greeting *g)
{
	static int64_t quiet_until_us;
	const int64_t now_us = loop_now_us(g->front->edge->loop);
	char sender[INET6_ADDRSTRLEN];
	if (now_us < quiet_until_us)
		return;
	quiet_until_us = now_us + WARN_AGAIN_US;
	edge_client_text(&g->client, sender);
	LOG(WARN, "PROXY line ignored; if the sender is your balancer, add it to trusted-proxies",
	    "sender=%s port=%u", sender, g->front->port);
}

/*
 * The connection of a sender that nobody has named is still served, so a forgotten name does not
 * close the sites. Its own address must not open a site either, as it may forward anybody.
 */
static void take_claim(struct greeting *g, const struct edge_client *claimed)
{
	const struct edge_front *f = g->front;
	const struct edge_proxies *senders =
		f->svc && f->svc->rules.proxies.given ? &f->svc->rules.proxies : &f->edge->proxies;
	if (!senders->given || senders->implied)
		senders = &f->edge->of_node;
	if (edge_proxies_have(senders, &g->client.ip)) {
		g->client = *claimed;
		return;
	}
	warn_of_sender(g);
	g->client.unknown = true;
}

/* Like read_name, returns false if more bytes are needed; else g may be gone. */
static bool read_proxy(struct greeting *g, uint8_t *bytes, size_t len)
{
	struct edge_client claimed = g->client;
	const int taken = edge_proxy_parse(bytes, len, &claimed);
	if (taken == 0)
		return false;
	if (taken > 0)
		take_claim(g, &claimed);
	set_seen(g, 0);
	if (taken < 0 || recv(g->fd, bytes, (size_t)taken, MSG_DONTWAIT) != taken)
		greeting_free(g);
	else if (needs_name(g->front))
		await_name(g);
	else
		greeting_serve(g, g->front->svc);
	return true;
}

static bool is_for_router(const struct edge *e, struct str name, struct str target)
{
	char text[256];
	struct str host;
	const enum edge_owner owner = edge_bundle_owner(&e->bundle, name);
	if (e->router_fd < 0 || owner == EDGE_OWNER_APPS || edge_is_ready_path(target))
		return false;
	return owner == EDGE_OWNER_CLUSTER || !edge_host(name, text, sizeof(text), &host) ||
	       !map_find(&e->table.by_host, host);
}

static struct edge_svc *passthrough_for(const struct edge *e, struct str name)
{
	char text[256];
	struct str host;
	const struct edge_route *r = edge_host(name, text, sizeof(text), &host)
					     ? edge_table_route(&e->table, host, STR("/"))
					     : NULL;
	return r && r->service->rules.passes_tls ? edge_svc_of(r) : NULL;
}

static bool can_serve(const struct edge_route *r, struct str path UNUSED)
{
	const struct edge_svc *s = edge_svc_of(r);
	for (const struct edge_backend *b = r->service->backends; b; b = b->next)
		if (b->up && !b->draining && !b->lost)
			return true;
	return loop_now_us(s->edge->loop) < s->replaced_until_us;
}

/* TLS hides the path, so without a leader the app at / stands for the whole site. */
static bool find_detour(const struct edge *e, struct str name, struct str target,
			char server[SOCK_ADDR_TEXT])
{
	char text[256];
	struct str host;
	if (!e->detour[0] || !e->bundle.ticket_secret || edge_is_ready_path(target) ||
	    !edge_host(name, text, sizeof(text), &host))
		return false;
	const struct edge_route *root = edge_table_route(&e->table, host, STR("/"));
	if (root &&
	    edge_aside_find_app(e->master_dir, loop_now_us(e->loop), root->service->app, server))
		return true;
	return !edge_table_find(&e->table, host, can_serve) &&
	       str_put(server, SOCK_ADDR_TEXT, str_of(e->detour));
}

static void take_detour(struct greeting *g, const char *server)
{
	AUTO_BUF struct buf line = BUF_INIT;
	const struct edge *e = g->front->edge;
	struct sock_addr to;
	stop_watching(g);
	note_destination(g->front, g->fd, &g->client);
	edge_detour_write(e->ticket_secret, loop_unix_us(e->loop), &g->client, &line);
	if (sock_addr_parse(&to, server, g->front->port, NULL) == 0)
		edge_relay_detour(g->front, MOVE_FD(g->fd), &to, buf_view(&line));
	greeting_free(g);
}

static bool read_detour(struct greeting *g, uint8_t *bytes, size_t len)
{
	const struct edge *e = g->front->edge;
	const int taken = edge_detour_read(e->ticket_secret, loop_unix_us(e->loop),
					   str_n((const char *)bytes, len), &g->client);
	if (taken == 0)
		return false;
	g->detoured = true;
	set_seen(g, 0);
	if (taken < 0 || recv(g->fd, bytes, (size_t)taken, MSG_DONTWAIT) != taken)
		greeting_free(g);
	return true;
}

static bool read_name(struct greeting *g, struct str bytes)
{
	char server[SOCK_ADDR_TEXT];
	struct str name, target = STR("");
	const enum edge_hello hello = g->front->tls ? edge_hello_tls(bytes, &name)
						    : edge_hello_http(bytes, &name, &target);
	if (hello == EDGE_HELLO_MORE && bytes.len < PEEK_BYTES)
		return false;
	/* A detour ends here. Admin Router would take the visitor for the other server. */
	const bool may_leave = hello == EDGE_HELLO_READ && !g->detoured;
	if (may_leave && is_for_router(g->front->edge, name, target))
		pass(g);
	else if (may_leave && find_detour(g->front->edge, name, target, server))
		take_detour(g, server);
	else
		greeting_serve(g, hello == EDGE_HELLO_READ && g->front->tls
					  ? passthrough_for(g->front->edge, name)
					  : NULL);
	return true;
}

static bool read_next(struct greeting *g, uint8_t *bytes, size_t len)
{
	if (g->state == GREETING_PROXY)
		return read_proxy(g, bytes, len);
	if (bytes[0] == EDGE_DETOUR_MARK && !g->detoured && g->front->edge->bundle.ticket_secret)
		return read_detour(g, bytes, len);
	return read_name(g, str_n((const char *)bytes, len));
}

static void greeting_step(struct greeting *g)
{
	static uint8_t bytes[PEEK_BYTES];
	if (g->state == GREETING_PASS) {
		pass(g);
		return;
	}
	const ssize_t n = recv(g->fd, bytes, sizeof(bytes), MSG_PEEK | MSG_DONTWAIT);
	if (n < 0 && errno == EAGAIN)
		return;
	if (n <= (ssize_t)g->seen) /* readable without new bytes: the client has closed */
		greeting_free(g);
	else if (!read_next(g, bytes, (size_t)n))
		set_seen(g, (size_t)n);
}

void edge_greet(struct edge_front *f, int fd, const struct edge_client *peer)
{
	struct edge *e = f->edge;
	if (!f->accept_proxy && !needs_name(f)) {
		serve(f, f->svc, fd, *peer);
		return;
	}
	struct greeting *g = xmalloc(sizeof(*g));
	*g = (struct greeting){
		.front = f, .fd = fd, .client = *peer, .since_us = loop_now_us(e->loop)
	};
	f->refs++;
	e->counts->connections++;
	list_push(&e->greetings, &g->link);
	g->watch = loop_fd_new(e->loop, fd, LOOP_READ, greeting_on_bytes, g);
	if (f->accept_proxy)
		loop_timer_start_lazy(e->loop, &g->timer, PROXY_PATIENCE_US, greeting_on_late);
	else
		await_name(g);
}

bool edge_greetings_close(struct edge *e, int64_t before_us)
{
	const uint64_t count = e->counts->connections;
	list_each_safe(&e->greetings, it) {
		struct greeting *g = list_entry(it, struct greeting, link);
		if (g->since_us >= before_us)
			break;
		greeting_free(g);
	}
	return e->counts->connections < count;
}
