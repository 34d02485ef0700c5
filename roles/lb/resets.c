/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/lb/resets.h"

#include <ifaddrs.h>
#include <unistd.h>

#include "net/base/log.h"
#include "roles/runtime/network/rules.h"

#define REPEAT_US (6 * SEC) /* longer than clients keep the names of tasks */

static uint32_t ip4_of(const struct sockaddr *a)
{
	return ((const struct sockaddr_in *)(const void *)a)->sin_addr.s_addr;
}

/* Every node's bridge has the same addresses, so here such an address is another container's. */
static bool is_on_own_bridge(const struct resets *r, const struct in6_addr *ip)
{
	bool on_bridge = false;
	for (const struct ifaddrs *i = r->interfaces; i && IN6_IS_ADDR_V4MAPPED(ip);
	     i = i->ifa_next) {
		if (!i->ifa_addr || i->ifa_addr->sa_family != AF_INET || !i->ifa_netmask)
			continue;
		const uint32_t own = ip4_of(i->ifa_addr);
		if (((own ^ ip->s6_addr32[3]) & ip4_of(i->ifa_netmask)) != 0)
			continue;
		if (ntohl(own) == r->node4)
			return false;
		on_bridge = true;
	}
	return on_bridge;
}

static struct str key_of(const struct tcp_ends *ends)
{
	return str_n((const char *)ends, sizeof(*ends));
}

static struct tcp_end end_of(const struct sockaddr_in *a)
{
	return sock_reset_end4(a->sin_addr.s_addr, a->sin_port);
}

static void note_peer(struct resets *r, const struct sockaddr_in *own,
		      const struct sockaddr_in *shown, const struct sockaddr_in *real)
{
	const struct tcp_ends ends = { end_of(own), end_of(shown) };
	const struct tcp_end peer = end_of(real);
	if (!given_up_has(&r->given_up, &peer, false))
		return;
	struct tcp_end *kept = xmalloc(sizeof(*kept));
	*kept = peer;
	free(map_put(&r->diverted, key_of(&ends), kept));
}

/* In a group's network each side may see the other app's address, and never the container's. */
static void note_diverted(void *arg, const struct rules_diverted *flow)
{
	note_peer(arg, &flow->client, &flow->asked, &flow->server);
	note_peer(arg, &flow->server, &flow->seen, &flow->client);
}

static void forget_diverted(struct resets *r)
{
	map_each(&r->diverted, entry)
		free(entry->value);
	map_fini(&r->diverted);
}

static bool resets_choose(const struct sock_reset *s, const struct tcp_ends *ends, bool unread)
{
	const struct resets *r = container_of(s, struct resets, sockets);
	const struct tcp_end *server = map_find(&r->diverted, key_of(ends));
	const struct tcp_end *peer = server ? server : &ends->peer;
	return given_up_has(&r->given_up, peer, unread) && !is_on_own_bridge(r, &peer->ip);
}

/* Whether this sweep sees the namespace at `path` for the first time. */
static bool is_new_network(struct resets *r, const char *path)
{
	char name[32] = "";
	return readlink(path, name, sizeof(name) - 1) > 0 && !map_put_c(&r->networks, name, r);
}

static void reset_own_network(struct resets *r)
{
	struct err e = { 0 };
	(void)is_new_network(r, "/proc/self/ns/net");
	if (sock_reset_in_network(&r->sockets, NULL, &e) != 0)
		LOG(WARN, "cannot end connections to tasks that were given up", "reason=\"%s\"",
		    e.text);
}

static void resets_on_process(struct l4_sweep *s, int pid)
{
	struct resets *r = container_of(s, struct resets, sweep);
	AUTO_FREE char *netns = xasprintf("/proc/%d/ns/net", pid);
	if (!r->own_network && is_new_network(r, netns) &&
	    sock_reset_in_network(&r->sockets, netns, &(struct err){ 0 }) != 0)
		map_clear(&r->networks); /* the process has ended; try its neighbours */
	sock_reset_in_process(&r->sockets, pid);
}

static void resets_on_swept(struct l4_sweep *s)
{
	struct resets *r = container_of(s, struct resets, sweep);
	map_clear(&r->networks);
	if (s->due || r->given_up.news)
		return;
	if (r->sockets.ended > 0)
		LOG(INFO, "ended connections to tasks that were given up", "connections=%zu",
		    r->sockets.ended);
	if (map_count(&r->sockets.pending) > 0)
		LOG(WARN, "connections to tasks that were given up may hang",
		    "connections=%zu next=\"%s\"", map_count(&r->sockets.pending),
		    "use Linux 5.6 or later, or a kernel with CONFIG_INET_DIAG_DESTROY");
	r->sockets.ended = 0;
	map_clear(&r->sockets.pending);
	forget_diverted(r);
	given_up_forget_peers(&r->given_up);
}

void resets_prepare(struct resets *r)
{
	given_up_settle(&r->given_up, loop_unix_us(r->sweep.loop));
	if (!r->given_up.news)
		return;
	if (r->interfaces)
		freeifaddrs(MOVE(r->interfaces));
	if (getifaddrs(&r->interfaces) != 0)
		r->interfaces = NULL;
	rules_each_diverted(note_diverted, r);
}

static void resets_on_repeat(struct loop_timer *t)
{
	struct resets *r = container_of(t, struct resets, repeat);
	given_up_repeat(&r->given_up, loop_unix_us(r->sweep.loop));
	resets_prepare(r);
	resets_settle(r);
}

void resets_settle(struct resets *r)
{
	if (!r->given_up.news)
		return;
	r->given_up.news = false;
	if (map_count(&r->given_up.lingering) > 0 && !loop_timer_active(&r->repeat))
		loop_timer_start(r->sweep.loop, &r->repeat, REPEAT_US, resets_on_repeat);
	reset_own_network(r);
	l4_sweep_start(&r->sweep);
}

void resets_init(struct resets *r, struct loop *l, const char *cgroup_dir, uint32_t node4,
		 bool own_network)
{
	*r = (struct resets){ .sockets.chooses = resets_choose,
			      .cgroup_dir = xstrdup(cgroup_dir),
			      .node4 = node4,
			      .own_network = own_network };
	r->sweep = (struct l4_sweep){ .loop = l,
				      .cgroup_dir = r->cgroup_dir,
				      .visit = resets_on_process,
				      .done = resets_on_swept };
}

void resets_fini(struct resets *r)
{
	loop_timer_stop(&r->repeat);
	l4_sweep_stop(&r->sweep);
	given_up_fini(&r->given_up);
	map_fini(&r->sockets.pending);
	map_fini(&r->networks);
	forget_diverted(r);
	if (r->interfaces)
		freeifaddrs(r->interfaces);
	free(r->cgroup_dir);
}
