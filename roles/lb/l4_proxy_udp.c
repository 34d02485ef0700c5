/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/lb/l4_proxy_udp.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include "net/base/list.h"
#include "net/base/map.h"
#include "net/limits.h"
#include "net/sock.h"
#include "roles/lb/l4_addr.h"
#include "roles/lb/l4_proxy_pool.h"

#define FLOW_IDLE_US (60 * SEC)
#define LOOK_US (15 * SEC)          /* interval of the sweep for idle flows */
#define DATAGRAM_MAX 65536
#define PER_TURN 64

/* One client; owned by the relay's list. */
struct udp_flow {
	struct list link;                /* least recently used first */
	struct udp_relay *relay;
	struct sock_addr client, to;
	struct vip_backend backend;
	uint32_t alias4;                 /* the backend may also answer from this address; 0: no */
	int fd;                          /* connected to the backend, unless that has an alias */
	struct loop_fd *watch;
	int64_t used_us;
};

struct udp_relay {
	struct loop *loop;
	int fd;
	struct loop_fd *watch;
	struct vip_backend *backends;    /* owned array */
	size_t backend_count, next;
	enum vip_choice choice;
	struct map by_client;            /* socket address bytes -> struct udp_flow */
	struct list flows;
	size_t *flow_count;
	const struct l4_reach *reach;
	const struct tunnel *visitors;
	struct loop_timer idle;
	uint8_t datagram[DATAGRAM_MAX];
};

/* ---- flows ---- */

static struct str client_key(const struct sock_addr *client) { return str_n((const char *)&client->sa, client->len); }

static void flow_free(struct udp_flow *f)
{
	(void)map_remove(&f->relay->by_client, client_key(&f->client));
	list_remove(&f->link);
	loop_fd_free(f->watch);
	(void)close(f->fd);
	(*f->relay->flow_count)--;
	free(f);
}

static void flow_used(struct udp_flow *f)
{
	f->used_us = loop_now_us(f->relay->loop);
	list_remove(&f->link);
	list_push(&f->relay->flows, &f->link);
}

static void relay_on_idle(struct loop_timer *t)
{
	struct udp_relay *r = container_of(t, struct udp_relay, idle);
	int64_t now = loop_now_us(r->loop);
	list_each_safe(&r->flows, it) {
		struct udp_flow *f = list_entry(it, struct udp_flow, link);
		if (now - f->used_us < FLOW_IDLE_US)
			break;
		flow_free(f);
	}
	if (!list_empty(&r->flows))
		loop_timer_start_lazy(r->loop, t, LOOK_US, relay_on_idle);
}

static bool is_backend(const struct udp_flow *f, const struct sock_addr *sender)
{
	const uint32_t ip4 = sock_addr_ip4(sender);
	return sock_addr_port(sender) == f->backend.port && (ip4 == f->backend.ip4 || ip4 == f->alias4);
}

/* Backend to client. */
static void flow_ready(struct loop_fd *watch, int events)
{
	struct udp_flow *f = loop_fd_arg(watch);
	struct udp_relay *r = f->relay;
	(void)events;
	for (int i = 0; i < PER_TURN; i++) {
		struct sock_addr sender = { .len = sizeof(sender.storage) };
		ssize_t n = recvfrom(f->fd, r->datagram, sizeof(r->datagram), 0, &sender.sa, &sender.len);
		if (n < 0)
			return;            /* drained, or refused; the client gets no reply */
		if (f->alias4 != 0 && !is_backend(f, &sender))
			continue;
		flow_used(f);
		(void)sendto(r->fd, r->datagram, (size_t)n, 0, &f->client.sa, f->client.len);
	}
}

/* Returns the socket of a flow that has its client and backend, or -1. */
static int flow_open(struct udp_flow *f)
{
	const struct l4_addr backend = l4_addr_of(&f->backend, f->client.sa.sa_family == AF_INET6);
	f->to = l4_addr_sock(&backend);
	const uint32_t from4 = tunnel_visitor_source(f->relay->visitors, &f->client, sock_addr_ip4(&f->to));
	AUTO_FD int fd = socket(f->to.sa.sa_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0 || (from4 != 0 && sock_bind_source(fd, from4, &(struct err){ 0 }) != 0))
		return -1;
	f->alias4 = from4 != 0 ? tunnel_reply_source(f->relay->visitors, f->backend.ip4) : 0;
	return f->alias4 != 0 || connect(fd, &f->to.sa, f->to.len) == 0 ? MOVE_FD(fd) : -1;
}

/* Create a flow, evicting the least recently used one at the limit. Returns NULL on failure. */
static struct udp_flow *flow_new(struct udp_relay *r, const struct sock_addr *client)
{
	if (*r->flow_count >= LIMIT_VIP_FLOWS && !list_empty(&r->flows))
		flow_free(list_entry(r->flows.next, struct udp_flow, link));
	if (*r->flow_count >= LIMIT_VIP_FLOWS)
		return NULL;
	size_t draw = r->choice == VIP_CLIENT ? proxy_client_hash(client) : r->next++;
	struct vip_backend backend = r->backends[draw % r->backend_count];
	if (!l4_reach_allows(r->reach, client, backend.ip4))
		return NULL;
	struct udp_flow *f = xcalloc(1, sizeof(*f));
	*f = (struct udp_flow){ .relay = r, .client = *client, .backend = backend };
	f->fd = flow_open(f);
	if (f->fd < 0) {
		free(f);
		return NULL;
	}
	f->watch = loop_fd_new(r->loop, f->fd, LOOP_READ, flow_ready, f);
	list_push(&r->flows, &f->link);
	(void)map_put(&r->by_client, client_key(client), f);
	(*r->flow_count)++;
	if (!loop_timer_active(&r->idle))
		loop_timer_start_lazy(r->loop, &r->idle, LOOK_US, relay_on_idle);
	return f;
}

/* Client to backend. */
static void relay_ready(struct loop_fd *watch, int events)
{
	struct udp_relay *r = loop_fd_arg(watch);
	(void)events;
	for (int i = 0; i < PER_TURN; i++) {
		struct sock_addr client = { .len = sizeof(client.storage) };
		ssize_t n = recvfrom(r->fd, r->datagram, sizeof(r->datagram), 0, &client.sa, &client.len);
		if (n < 0)
			return;
		struct udp_flow *f = map_find(&r->by_client, client_key(&client));
		if (!f)
			f = flow_new(r, &client);
		if (!f)
			continue;
		flow_used(f);
		(void)sendto(f->fd, r->datagram, (size_t)n, 0, f->alias4 != 0 ? &f->to.sa : NULL, f->to.len);      /* UDP may be lost */
	}
}

/* ---- the relay ---- */

struct udp_relay *udp_relay_new(struct loop *l, int fd, size_t *flow_count, const struct l4_reach *reach,
				const struct tunnel *visitors)
{
	struct udp_relay *r = xcalloc(1, sizeof(*r));
	r->loop = l;
	r->fd = fd;
	r->flow_count = flow_count;
	r->reach = reach;
	r->visitors = visitors;
	list_init(&r->flows);
	r->watch = loop_fd_new(l, fd, LOOP_READ, relay_ready, r);
	return r;
}

static bool has_backend(const struct udp_relay *r, const struct vip_backend *b)
{
	for (size_t i = 0; i < r->backend_count; i++)
		if (r->backends[i].ip4 == b->ip4 && r->backends[i].port == b->port)
			return true;
	return false;
}

void udp_relay_set(struct udp_relay *r, const struct vip_backend *backends, size_t count, enum vip_choice choice)
{
	assert(count > 0);
	free(r->backends);
	r->backends = xcalloc(count, sizeof(*backends));
	memcpy(r->backends, backends, count * sizeof(*backends));
	r->backend_count = count;
	r->choice = choice;
	list_each_safe(&r->flows, it) {
		struct udp_flow *f = list_entry(it, struct udp_flow, link);
		if (!has_backend(r, &f->backend))
			flow_free(f);
	}
}

void udp_relay_free(struct udp_relay *r)
{
	if (!r)
		return;
	list_each_safe(&r->flows, it)
		flow_free(list_entry(it, struct udp_flow, link));
	map_fini(&r->by_client);
	loop_timer_stop(&r->idle);
	loop_fd_free(r->watch);
	(void)close(r->fd);
	free(r->backends);
	free(r);
}
