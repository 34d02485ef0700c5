/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/lb/port_paths.h"

#include <arpa/inet.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/base/parse.h"
#include "roles/mesos/published.h"
#include "roles/runtime/network/config.h"
#include "roles/runtime/network/group_rules.h"

#define SHARED_FILE "shared-ports" /* in the state directory; lines such as "8080/tcp" */

struct port_targets {
	size_t count;
	struct vip_backend rows[];
};

static struct str key_of(const struct vip_front *at)
{
	return str_n((const char *)at, sizeof(*at));
}

static struct vip_front front_of(const struct map_entry *entry)
{
	struct vip_front at;
	memcpy(&at, entry->key, sizeof(at));
	return at;
}

static void note_change(struct port_paths *p, const struct vip_front *at)
{
	p->changed = true;
	if (at->udp)
		(void)map_put(&p->moved_udp, key_of(at), p);
}

/* ---- direct ports ---- */

/* Replies must return through this node's NAT, which only the cluster's own networks ensure. */
static bool is_behind_this_node(const struct port_paths *p, const struct vip_backend *b)
{
	char link[IFNAMSIZ];
	group_link_name(b->ip4, link);
	return b->node4 == p->node->ip4 && (cni_bridge_has(b->ip4) || if_nametoindex(link) != 0);
}

/* Only the proxy follows weights and other ways to choose. */
static bool is_balanced_plainly(const struct vip *v)
{
	for (size_t i = 1; i < v->backend_count; i++)
		if (v->backends[i].weight != v->backends[0].weight)
			return false;
	return v->choice == VIP_RANDOM;
}

/* NULL: none. */
static struct port_targets *targets_new(const struct port_paths *p, const struct vip *v)
{
	if (!v || !is_balanced_plainly(v))
		return NULL;
	AUTO_FREE struct port_targets *t =
		xcalloc(1, sizeof(*t) + v->backend_count * sizeof(*t->rows));
	for (size_t i = 0; i < v->backend_count; i++)
		if (is_behind_this_node(p, &v->backends[i]))
			t->rows[t->count++] = v->backends[i];
	return t->count > 0 ? MOVE(t) : NULL;
}

static bool same_targets(const struct port_targets *a, const struct port_targets *b)
{
	if (!a || !b)
		return a == b;
	return a->count == b->count && memcmp(a->rows, b->rows, a->count * sizeof(*a->rows)) == 0;
}

void port_paths_set(struct port_paths *p, const struct vip_front *at, const struct vip *v)
{
	const bool is_outward = vip_front_ip4(at) != 0 && vip_front_ip4(at) != INADDR_LOOPBACK;
	struct port_targets *now = is_outward ? targets_new(p, v) : NULL;
	AUTO_FREE struct port_targets *before =
		now ? map_put(&p->direct, key_of(at), now) : map_remove(&p->direct, key_of(at));
	if (!same_targets(before, now))
		note_change(p, at);
}

/* ---- shared ports ---- */

static void read_shared(struct port_paths *p)
{
	AUTO_FREE char *path = node_path(p->node, SHARED_FILE);
	AUTO_FREE char *text = NULL;
	(void)file_read(path, &text, NULL); /* most nodes have none */
	for (struct str rest = str_of(text), line; parse_item(&rest, &line);) {
		struct published_port port;
		if (!published_parse_number(line, &port))
			continue;
		const struct vip_front at = vip_front(
			&(struct vip){ .ip4 = p->node->ip4, .port = port.port, .udp = port.udp });
		(void)map_put(&p->shared, key_of(&at), p);
	}
}

static void write_shared(const struct port_paths *p)
{
	AUTO_FREE char *path = node_path(p->node, SHARED_FILE);
	AUTO_BUF struct buf text = BUF_INIT;
	struct err e;
	map_each(&p->shared, entry) {
		const struct vip_front at = front_of(entry);
		buf_printf(&text, "%u/%s\n", at.port, at.udp ? "udp" : "tcp");
	}
	if (file_write(path, 0644, buf_view(&text), &e) != 0)
		LOG(ERROR, "a shared port may be open after a reboot", "reason=\"%s\"", e.text);
}

void port_paths_share(struct port_paths *p, const struct vip_front *at)
{
	assert(vip_front_ip4(at) == p->node->ip4);
	if (map_put(&p->shared, key_of(at), p))
		return;
	LOG(INFO, "only nodes and tasks reach the component on this port from now on", "port=%u",
	    at->port);
	write_shared(p);
	note_change(p, at);
	port_paths_settle(p);
}

bool port_paths_shares(const struct port_paths *p, const struct vip_front *at)
{
	return map_find(&p->shared, key_of(at));
}

/* ---- UDP flows ---- */

/* The kernel keeps a flow's target for as long as its client sends, even if the target is gone. */
struct udp_sweep {
	struct work work;
	struct map targets; /* struct vip_front -> struct port_targets, owned */
};

static bool is_astray(void *arg, const struct rules_diverted *flow)
{
	const struct vip_front at =
		vip_front(&(struct vip){ .ip4 = ntohl(flow->asked.sin_addr.s_addr),
					 .port = ntohs(flow->asked.sin_port),
					 .udp = true });
	const struct port_targets *t = map_find(arg, key_of(&at));
	for (size_t i = 0; t && i < t->count; i++)
		if (t->rows[i].ip4 == ntohl(flow->server.sin_addr.s_addr))
			return false;
	return t != NULL;
}

static void sweep(struct work *w)
{
	rules_forget_udp(is_astray, &container_of(w, struct udp_sweep, work)->targets);
}

static void on_swept(struct work *w)
{
	struct udp_sweep *s = container_of(w, struct udp_sweep, work);
	map_each(&s->targets, entry)
		free(entry->value);
	map_fini(&s->targets);
	free(s);
}

static void sweep_moved_udp(struct port_paths *p)
{
	struct udp_sweep *s = xcalloc(1, sizeof(*s));
	map_each(&p->moved_udp, entry) {
		const struct str key = str_n(entry->key, entry->key_len);
		const struct port_targets none = { 0 }, *found = map_find(&p->direct, key);
		const struct port_targets *t = found ? found : &none;
		const size_t size = sizeof(*t) + t->count * sizeof(*t->rows);
		(void)map_put(&s->targets, key, memcpy(xmalloc(size), t, size));
	}
	map_clear(&p->moved_udp);
	work_submit(p->node->loop, &s->work, sweep, on_swept);
}

/* ---- the rules ---- */

static void begin_with_shields(struct port_paths *p)
{
	port_rules_begin(&p->rules);
	if (map_count(&p->shared) == 0)
		return;
	map_each(&p->shared, entry) {
		const struct vip_front at = front_of(entry);
		port_rules_shield(&p->rules, &at);
	}
	map_each(&p->nodes->by_ip, entry) {
		uint32_t ip4;
		memcpy(&ip4, entry->key, sizeof(ip4));
		port_rules_add_node(&p->rules, ip4);
	}
}

static void lead_all(struct port_paths *p)
{
	map_each(&p->direct, entry) {
		const struct vip_front at = front_of(entry);
		const struct port_targets *t = entry->value;
		port_rules_lead(&p->rules, &at, t->rows, t->count);
	}
	map_each(&p->shared, entry) {
		const struct vip_front at = front_of(entry);
		const struct vip_backend proxy = { .ip4 = PORT_RULES_SPARE_ADDRESS,
						   .port = at.port };
		if (!map_find(&p->direct, key_of(&at)))
			port_rules_lead(&p->rules, &at, &proxy, 1);
	}
}

void port_paths_settle(struct port_paths *p)
{
	const size_t node_count = map_count(&p->nodes->by_ip); /* it never shrinks */
	if (!p->changed && (node_count == p->node_count || map_count(&p->shared) == 0))
		return;
	p->changed = false;
	p->node_count = node_count;
	begin_with_shields(p);
	lead_all(p);
	port_rules_apply(&p->rules);
	if (map_count(&p->moved_udp) > 0)
		sweep_moved_udp(p);
}

void port_paths_init(struct port_paths *p, struct node *n, const struct node_ports *nodes)
{
	*p = (struct port_paths){ .node = n, .nodes = nodes, .changed = true };
	port_rules_init(&p->rules, n->loop);
	read_shared(p);
	/* After a boot the view may take long. Rules of an earlier lb know the nodes, so they stay. */
	if (map_count(&p->shared) > 0 && !port_rules_exist()) {
		begin_with_shields(p);
		port_rules_apply(&p->rules);
	}
}

/* Nobody would correct the targets: the next lb may be of a release that does not know them. */
void port_paths_fini(struct port_paths *p)
{
	if (p->rules.needed) {
		begin_with_shields(p);
		port_rules_apply(&p->rules);
	}
	port_rules_fini(&p->rules);
	map_each(&p->direct, entry)
		free(entry->value);
	map_fini(&p->direct);
	map_fini(&p->shared);
	map_fini(&p->moved_udp);
}
