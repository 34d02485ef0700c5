/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The data plane for kernels without eBPF cgroup hooks. It adds each VIP's address to lo, listens
 * on it, and relays bytes to and from a backend (UDP: l4_proxy_udp.c). It does not listen on a VIP
 * without backends, so connections to that are refused. For TCP over IPv4 it listens on a free port
 * instead of the VIP's, where the kernel can divert connections (l4_divert.h).
 *
 * TCP half-close is preserved: an EOF is forwarded after the pending bytes, and the other direction
 * stays open. An error on one side resets the other after the bytes that came before it, as it
 * would without a proxy. Neither could reach a client without the VIP's address, so that stays on lo
 * for the connections of a VIP that has been removed.
 */
#include <errno.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <sys/socket.h>

#include "net/base/log.h"
#include "net/limits.h"
#include "net/linux/netlink.h"
#include "net/stream_end.h"
#include "roles/discovery/vip_leftovers.h"
#include "roles/lb/l4.h"
#include "roles/lb/l4_addr.h"
#include "roles/lb/l4_divert.h"
#include "roles/lb/l4_proxy_pool.h"
#include "roles/lb/l4_proxy_udp.h"

#define DEVICE "lo"
#define CONNECT_TIMEOUT_US (2 * SEC)
#define TRIES_MIN 2             /* the table may change between attempts */
#define TRIES_MAX 8
#define ACCEPT_RETRY_US (100 * MSEC)
#define REFUSING_PORT 1         /* nothing listens on it */
#define LOOK_US (5 * SEC)       /* a firewall that reloads may flush our rules */
#define LINGER_US LIMIT_HTTP_STALL_US    /* the kernel may hold bytes of a connection that has ended */
#define KEEPALIVE_S 60          /* idle time before keepalive probes */

/* One address of a VIP; owned by the map of fronts. */
struct front {
	struct l4 *l4;
	struct vip_front at;
	int fd;                         /* TCP; -1: no backends, not listening */
	struct loop_fd *watch;
	struct loop_timer retry;        /* resumes accepting */
	struct udp_relay *relay;        /* UDP; owned; NULL: no backends, not listening */
	struct proxy_pool pool;
	size_t pass_count;
	int64_t needed_us;              /* the address is needed until then */
	bool weighted;                  /* the backends in its pool have different weights */
	bool left;                      /* the VIP has been removed */
	uint16_t diverted;              /* the port that the kernel leads its connections to; 0: none */
	bool diverts;                   /* it listens on a free port */
	bool has_address;               /* the address is on lo, or is the machine's own */
	bool warned;                    /* its failure has been logged */
};

/*
 * A proxied connection.  CONNECTING --a backend accepts--> PASSING --one side fully closed--> ENDING --the other too--> gone
 * Owned by the list of passes.
 */
struct pass {
	struct list link;
	struct l4 *l4;
	struct stream *client, *backend; /* owned; NULL: that side is closed */
	struct sock_addr from;          /* the client */
	struct front *front;            /* outlives its passes */
	struct proxy_backend *to;       /* holds a reference */
	size_t slot;                    /* of `to` in the front's pool */
	int tries;
	bool other_family;              /* `to` is being tried by the IP version that the client did not use */
	bool connected;                 /* the client is not read until then */
};

struct l4 {
	struct loop *loop;
	struct map fronts;              /* struct vip_front bytes -> struct front */
	struct map backends;            /* struct l4_addr bytes -> struct proxy_backend */
	struct list passes;
	size_t pass_count, flow_count;
	const struct l4_reach *reach;
	const struct tunnel *visitors;  /* as in l4_config */
	bool diverts;                   /* the kernel can divert connections */
	bool own_addresses;             /* as in l4_config */
	struct l4_diversions diversions;
	struct loop_timer look;
};

static struct str key_of(const struct vip_front *at) { return str_n((const char *)at, sizeof(*at)); }

static struct front *front_find(struct l4 *l4, const struct vip_front *at) { return map_find(&l4->fronts, key_of(at)); }

static bool is_named(const struct vip_front *at)
{
	return (vip_front_ip4(at) ^ VIP_NAMED_FIRST) >> (32 - VIP_NAMED_PREFIX) == 0 || vip_ip6_is_named(&at->ip);
}

/* ---- bytes ---- */

/* A peer may pause as long as it likes, until the other one is gone. */
static void side_break_off(struct stream *s)
{
	if (s)
		stream_set_patience(s, LIMIT_HTTP_STALL_US);
	stream_break_off(s);
}

static void pass_leave_backend(struct pass *p)
{
	if (p->connected)
		p->to->counts.open--;
	else
		p->to->connecting--;
	proxy_backend_unref(MOVE(p->to));
}

static void pass_free(struct pass *p)
{
	struct front *f = p->front;
	f->pass_count--;
	if (!f->left || is_named(&f->at))
		f->needed_us = loop_now_us(p->l4->loop) + LINGER_US;
	pass_leave_backend(p);
	side_break_off(p->client);
	side_break_off(p->backend);
	list_remove(&p->link);
	p->l4->pass_count--;
	free(p);
}

/* Reset the connections of a front, or all for NULL, while their address can still tell the clients. */
static void passes_cut(struct l4 *l4, const struct front *f)
{
	list_each_safe(&l4->passes, it) {
		struct pass *p = list_entry(it, struct pass, link);
		if (f && p->front != f)
			continue;
		if (p->client)
			stream_guard_end(p->client);
		stream_free(MOVE(p->client));
		pass_free(p);
	}
}

static struct stream *other(const struct pass *p, const struct stream *s) { return s == p->client ? p->backend : p->client; }

static void move_bytes(struct stream *from, struct stream *to)
{
	struct buf *in = stream_in(from);
	stream_write(to, in->data, in->len);
	buf_drop(in, in->len);
}

static void pass_on_data(struct stream *s)
{
	struct stream *to = other(stream_arg(s), s);
	assert(to);                     /* a side is freed only after both directions end */
	move_bytes(s, to);
	stream_pause(s, stream_full(to));
}

static void pass_on_drained(struct stream *s)
{
	struct stream *from = other(stream_arg(s), s);
	if (from)
		stream_pause(from, false);
}

static void pass_on_eof(struct stream *s)
{
	struct stream *to = other(stream_arg(s), s);
	assert(to);
	stream_shutdown(to);
}

static void pass_on_opened(struct stream *s)
{
	struct pass *p = stream_arg(s);
	p->connected = true;
	p->to->connecting--;
	p->to->counts.connections++;
	p->to->counts.open++;
	stream_pause(p->client, false);
}

static void dial(struct pass *p);
static void connect_backend(struct pass *p, const struct proxy_pool *pool, size_t slot);

/*
 * Handle a failed attempt. A connection gets one per backend, within the limits. A backend with two
 * addresses is tried at both, because the client is connected and will not try the other itself.
 */
static void pass_try_another(struct pass *p)
{
	const struct front *f = p->front;
	size_t count = f->pool.count;
	stream_free(MOVE(p->backend));
	if (!p->other_family && memcmp(&p->to->addr, &p->to->addr6, sizeof(p->to->addr)) != 0) {
		p->other_family = true;
		dial(p);
		return;
	}
	p->to->counts.failures++;
	if (count == 0 || ++p->tries >= (int)MIN(MAX(count, (size_t)TRIES_MIN), (size_t)TRIES_MAX)) {
		pass_free(p);
		return;
	}
	/* Heavy backends fill the last slots alone, so go on with the first ones, which all differ. */
	size_t after = f->weighted && count > TRIES_MAX && p->tries == TRIES_MAX / 2 ? count - 1 : p->slot;
	size_t slot = proxy_pool_after(&f->pool, after, p->to);
	pass_leave_backend(p);
	connect_backend(p, &f->pool, slot);
}

/* Handle a fully closed side: shut down the other side. */
static void pass_side_over(struct pass *p, struct stream *s)
{
	struct stream *to = other(p, s);
	if (!to) {
		stream_free(s == p->client ? MOVE(p->client) : MOVE(p->backend));
		pass_free(p);
		return;
	}
	stream_shutdown(to);
	stream_free(s == p->client ? MOVE(p->client) : MOVE(p->backend));
}

static void pass_on_closed(struct stream *s, const struct err *e)
{
	struct pass *p = stream_arg(s);
	if (p->connected && other(p, s))
		move_bytes(s, other(p, s));
	if (p->connected && e->code == 0)
		pass_side_over(p, s);
	else if (s == p->backend && !p->connected)
		pass_try_another(p);
	else
		pass_free(p);
}

static const struct stream_events pass_events = {
	.opened = pass_on_opened, .data = pass_on_data, .drained = pass_on_drained, .eof = pass_on_eof, .closed = pass_on_closed,
};

/* Notice a peer that vanishes, and let the peer notice if this process does. */
static void side_guard(struct stream *s)
{
	const int on = 1, idle_s = KEEPALIVE_S;
	stream_guard_end(s);
	/* neither call can fail on TCP */
	(void)setsockopt(stream_fd(s), SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
	(void)setsockopt(stream_fd(s), IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof(idle_s));
}

static void dial(struct pass *p)
{
	bool six = IN6_IS_ADDR_V4MAPPED(&p->front->at.ip) ? p->other_family : !p->other_family;
	const struct sock_addr to = l4_addr_sock(six ? &p->to->addr6 : &p->to->addr);
	const uint32_t from4 = tunnel_visitor_source(p->l4->visitors, &p->from, sock_addr_ip4(&to));
	p->backend = stream_connect_from(p->l4->loop, from4, &to, CONNECT_TIMEOUT_US, &pass_events, p);
	side_guard(p->backend);
}

/* Frees the pass if the backend is in a network that the client may not reach. */
static void connect_backend(struct pass *p, const struct proxy_pool *pool, size_t slot)
{
	p->to = pool->slots[slot];
	p->to->refs++;
	p->to->connecting++;
	p->slot = slot;
	p->other_family = false;
	if (l4_reach_allows(p->l4->reach, &p->from, ntohl(p->to->addr.ip[3])))
		dial(p);
	else
		pass_free(p);
}

static void front_on_retry(struct loop_timer *t) { loop_fd_set(container_of(t, struct front, retry)->watch, LOOP_READ); }

static void front_on_accept(struct loop_fd *watch, int events)
{
	struct front *f = loop_fd_arg(watch);
	struct l4 *l4 = f->l4;
	(void)events;
	struct sock_addr from = { .len = sizeof(from.storage) };
	int fd = accept4(f->fd, &from.sa, &from.len, SOCK_NONBLOCK | SOCK_CLOEXEC);
	if (fd < 0 && errno != EAGAIN && errno != ECONNABORTED) {    /* out of descriptors or memory */
		loop_fd_set(watch, 0);
		loop_timer_start(l4->loop, &f->retry, ACCEPT_RETRY_US, front_on_retry);
	}
	if (fd < 0)
		return;
	if (l4->pass_count >= LIMIT_VIP_CONNECTIONS) {
		(void)close(fd);
		return;
	}
	struct pass *p = xcalloc(1, sizeof(*p));
	*p = (struct pass){ .l4 = l4, .from = from, .front = f };
	list_push(&l4->passes, &p->link);
	f->pass_count++;
	l4->pass_count++;
	p->client = stream_accepted(l4->loop, fd, NULL, &pass_events, p);
	stream_pause(p->client, true);
	side_guard(p->client);
	connect_backend(p, &f->pool, proxy_pool_pick(&f->pool, &from, loop_rnd(l4->loop)));
}

/* ---- the table ---- */

static void front_unlisten(struct front *f)
{
	udp_relay_free(MOVE(f->relay));
	loop_timer_stop(&f->retry);
	loop_fd_free(MOVE(f->watch));
	if (f->fd >= 0)
		(void)close(MOVE_FD(f->fd));
}

static struct sock_addr address_of(const struct vip_front *at)
{
	struct l4_addr a = { .port = htons(at->port) };
	memcpy(a.ip, &at->ip, sizeof(a.ip));
	return l4_addr_sock(&a);
}

/* Whether the machine has this IPv4 address for other purposes. */
static bool is_of_machine(const struct vip_front *at)
{
	const uint32_t ip4 = vip_front_ip4(at);
	struct ifaddrs *all = NULL;
	bool found = ip4 >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
	if (ip4 == 0 || is_named(at) || getifaddrs(&all) != 0)
		return found;
	for (const struct ifaddrs *a = all; a; a = a->ifa_next) {
		const struct sockaddr_in *in = (const struct sockaddr_in *)a->ifa_addr;
		found |= in && in->sin_family == AF_INET && in->sin_addr.s_addr == htonl(ip4) && !cstr_eq(a->ifa_name, VIP_ALIAS);
	}
	freeifaddrs(all);
	return found;
}

static void front_divert(struct front *f, uint16_t port)
{
	if (port != f->diverted)
		l4_divert(&f->l4->diversions, &f->at, f->diverted, port);
	f->diverted = port;
}

/* Restore the diversions if they are not those of the fronts. */
static void restore_diversions(struct l4 *l4)
{
	struct err e;
	l4_divert_flush(&l4->diversions);
	if (l4_divert_is_intact(&l4->diversions))
		return;
	bool failed = l4_divert_reset(&l4->diversions, true, &e) != 0;
	LOG(WARN, "the packet rules of virtual IPs were lost", "restored=%s", failed ? e.text : "yes");
	map_each(&l4->fronts, entry) {
		struct front *f = entry->value;
		uint16_t port = f->diverted;
		f->diverted = 0;
		front_divert(f, port);
	}
}

static int front_listen(struct front *f, struct err *e)
{
	struct sock_addr a = address_of(&f->at);
	AUTO_FD int fd = -1;
	if (f->diverts)
		a.in.sin_port = 0;
	int rc = sock_listen(&a, f->at.udp ? SOCK_DGRAM : SOCK_STREAM, &fd, e);
	if (rc != 0)
		return rc;
	if (f->at.udp) {
		f->relay = udp_relay_new(f->l4->loop, MOVE_FD(fd), &f->l4->flow_count, f->l4->reach, f->l4->visitors);
		return 0;
	}
	f->fd = MOVE_FD(fd);
	f->watch = loop_fd_new(f->l4->loop, f->fd, LOOP_READ, front_on_accept, f);
	return 0;
}

static struct front *front_for(struct l4 *l4, const struct vip_front *at)
{
	struct front *f = front_find(l4, at);
	if (f)
		return f;
	f = xcalloc(1, sizeof(*f));
	*f = (struct front){ .l4 = l4, .at = *at, .fd = -1, .has_address = l4->own_addresses || is_of_machine(at) };
	/* A label must not take the connections that reach the machine's own servers. */
	f->diverts = l4->diverts && !at->udp && IN6_IS_ADDR_V4MAPPED(&at->ip) && !f->has_address;
	(void)map_put(&l4->fronts, key_of(at), f);
	return f;
}

static int add_address(const struct vip_front *at, struct err *e)
{
	return IN6_IS_ADDR_V4MAPPED(&at->ip) ? nl_addr_add(VIP_ALIAS, vip_front_ip4(at), 32, e)
					     : nl_addr6_add(DEVICE, at->ip.s6_addr, 128, e);
}

static int front_set(struct front *f, const struct vip *v, struct err *e)
{
	size_t count;
	AUTO_FREE struct vip_backend *slots = vip_slots(v, &count);
	proxy_pool_set(&f->pool, &f->l4->backends, slots, count);
	f->pool.choice = v->choice;
	f->left = f->weighted = false;
	for (size_t i = 1; i < count; i++)
		f->weighted |= slots[i].weight != slots[0].weight;
	if (count == 0)
		front_unlisten(f);
	int rc = f->has_address ? 0 : add_address(&f->at, e);
	f->has_address = rc == 0;
	if (rc == 0 && count > 0 && f->fd < 0 && !f->relay)
		rc = front_listen(f, e);
	if (f->relay)
		udp_relay_set(f->relay, slots, count, v->choice);
	struct sock_addr own;
	if (f->diverts)
		front_divert(f, f->fd >= 0 && sock_local_addr(f->fd, &own, e) == 0 ? sock_addr_port(&own) : REFUSING_PORT);
	return rc;
}

/* A node without IPv6 still serves all other VIPs, so a failure is only logged. */
static void front_set6(struct front *f, const struct vip *v)
{
	struct err e;
	bool failed = front_set(f, v, &e) != 0;
	if (failed && !f->warned)
		LOG(WARN, "an IPv6 virtual IP does not work on this node", "reason=%s", e.text);
	f->warned = failed;
}

/* Remove the address from lo, unless another VIP port still uses it or it is the machine's own. */
static void drop_address(struct l4 *l4, const struct vip_front *at)
{
	struct err e = { 0 };
	map_each(&l4->fronts, entry) {
		struct front *f = entry->value;
		if (memcmp(&f->at.ip, &at->ip, sizeof(at->ip)) == 0)
			return;
	}
	if (!IN6_IS_ADDR_V4MAPPED(&at->ip) && !is_named(at) && vip_leftovers_is_foreign6(&at->ip))
		return;
	int rc = IN6_IS_ADDR_V4MAPPED(&at->ip) ? nl_addr_del(VIP_ALIAS, vip_front_ip4(at), 32, &e)
					       : nl_addr6_del(DEVICE, at->ip.s6_addr, 128, &e);
	if (rc != 0)
		LOG(WARN, "cannot remove the address of a VIP", "reason=%s", e.text);
}

static void front_free(struct front *f)
{
	if (f->pass_count > 0)
		passes_cut(f->l4, f);
	(void)map_remove(&f->l4->fronts, key_of(&f->at));
	front_unlisten(f);
	proxy_pool_fini(&f->pool);
	if (!f->l4->own_addresses)
		drop_address(f->l4, &f->at);
	front_divert(f, 0);
	free(f);
}

/* The address of a name waits for its last connection. Any other may hide a machine, so it waits only a while. */
static bool is_needed(const struct front *f)
{
	return !f->left || loop_now_us(f->l4->loop) < f->needed_us || (f->pass_count > 0 && is_named(&f->at));
}

static void front_remove(struct l4 *l4, struct vip_front at)
{
	struct front *f = front_find(l4, &at);
	if (!f || f->left)
		return;
	f->left = true;
	if (f->pass_count > 0)
		f->needed_us = loop_now_us(l4->loop) + LINGER_US;
	if (!is_needed(f)) {
		front_free(f);
		return;
	}
	front_unlisten(f);
	proxy_pool_fini(&f->pool);
	if (f->diverts)
		front_divert(f, REFUSING_PORT);
}

static void on_look(struct loop_timer *t)
{
	struct l4 *l4 = container_of(t, struct l4, look);
	loop_timer_start_lazy(l4->loop, t, LOOK_US, on_look);
	map_each(&l4->fronts, entry)
		if (!is_needed(entry->value))
			front_free(entry->value);
	if (l4->diverts)
		restore_diversions(l4);
}

/* Give the name at this IPv4 address its IPv6 address too. v NULL removes that. */
static void set_name6(struct l4 *l4, struct vip_front at, const struct vip *v)
{
	if (!vip_front_to_ip6(&at))
		return;
	if (v)
		front_set6(front_for(l4, &at), v);
	else
		front_remove(l4, at);
}

static int proxy_set(struct l4 *l4, const struct vip *v, struct err *e)
{
	const struct vip_front at = vip_front(v);
	if (!IN6_IS_ADDR_V4MAPPED(&at.ip)) {
		front_set6(front_for(l4, &at), v);
		return 0;
	}
	set_name6(l4, at, v->six ? v : NULL);
	return front_set(front_for(l4, &at), v, e);
}

static void proxy_remove(struct l4 *l4, const struct vip_front *at)
{
	set_name6(l4, *at, NULL);
	front_remove(l4, *at);
}

static int proxy_settle(struct l4 *l4, struct err *e UNUSED)
{
	l4_divert_flush(&l4->diversions);
	return 0;
}

static int proxy_open(struct loop *l, const struct l4_config *c, struct l4 **out, struct err *e)
{
	if (!c->own_addresses && geteuid() != 0)
		return err_set(e, E_UNSUPPORTED, "virtual IPs need root");
	int rc = c->own_addresses ? 0 : vip_leftovers_drop_addresses(e);
	if (rc != 0)
		return rc;
	struct l4 *l4 = xcalloc(1, sizeof(*l4));
	l4->loop = l;
	l4->reach = c->reach;
	l4->visitors = c->visitors;
	list_init(&l4->passes);
	struct err why;
	l4->own_addresses = c->own_addresses;
	l4->diverts = !c->own_addresses && l4_divert_reset(&l4->diversions, true, &why) == 0;
	loop_timer_start_lazy(l, &l4->look, LOOK_US, on_look);
	if (!l4->diverts && !c->own_addresses)
		LOG(WARN, "virtual IPs cannot share a port with programs of this node", "reason=%s", why.text);
	*out = l4;
	return 0;
}

static void proxy_close(struct l4 *l4)
{
	passes_cut(l4, NULL);
	map_each(&l4->fronts, entry) {
		struct front *f = entry->value;
		f->diverted = 0;                 /* all go at once */
		front_free(f);
	}
	struct err e;
	loop_timer_stop(&l4->look);
	if (!l4->own_addresses)
		(void)l4_divert_reset(&l4->diversions, false, &e);
	map_fini(&l4->fronts);
	map_fini(&l4->backends);
	free(l4);
}

/* The proxy does not track failing backends; each connection retries on its own. */
static size_t proxy_failing(const struct l4 *l4)
{
	(void)l4;
	return 0;
}

static bool proxy_counts(const struct l4 *l4, const struct vip_backend *b, struct l4_counts *out)
{
	const struct proxy_backend *known = proxy_backend_find(&l4->backends, b);
	*out = known ? known->counts : (struct l4_counts){ 0 };
	return true;
}

const struct l4_type l4_proxy = { "proxy", proxy_open, proxy_set, proxy_remove, proxy_settle, proxy_failing, proxy_counts, proxy_close };
