/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The lb role: derives virtual IPs from the tasks in this node's view and keeps the data plane in
 * sync with them. It uses eBPF if the kernel supports it and the proxy otherwise; the choice is
 * made at startup and shown by `status`.
 */
#include "roles/lb/lb.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <strings.h>

#include "gen/version.h"
#include "net/base/log.h"
#include "net/base/prometheus.h"
#include "net/http/parts.h"
#include "net/json.h"
#include "net/protobuf/pb_util.h"
#include "roles/discovery/edge_ports.h"
#include "roles/lb/admission.h"
#include "roles/lb/edge_feed.h"
#include "roles/lb/edge_gate.h"
#include "roles/lb/group_guard.h"
#include "roles/lb/l4.h"
#include "roles/lb/node_ports.h"
#include "roles/lb/publisher.h"
#include "roles/lb/resets.h"
#include "roles/lb/tunnel.h"
#include "roles/lb/tunnel_ports.h"
#include "roles/node/access/access.h"
#include "roles/node/localhost.h"
#include "roles/node/masters/leader_client.h"
#include "roles/discovery/records_api.h"
#include "roles/discovery/records_view.h"
#include "roles/discovery/zones.h"
#include "roles/roles.h"

struct lb_config {
	struct node_config common;      /* first */
	uint16_t http_port;
	char *pin_dir, *vip_cgroup, *data_plane;
	bool vips, overlay, vip_own_network, admit_members;
	char *encrypt_ports, *direct_ports, *trusted_proxies;
};

#define AT(field) offsetof(struct lb_config, field)
static const struct flag lb_flags[] = {
	/* name         type         field            default              min max    env                 help */
	{ "http-port",  FLAG_PORT,   AT(http_port),   "62080",             1,  65535, "DCOS_LB_HTTP_PORT", FLAG_UNDER("Virtual IPs") "HTTP API" },
	{ "vips",       FLAG_BOOL,   AT(vips),        "true",              0,  0,     NULL,               "enable virtual IPs on this node" },
	{ "overlay",    FLAG_BOOL,   AT(overlay),     "true",              0,  0,     "DCOS_LB_OVERLAY",  "connect container networks to those of other nodes" },
	{ "encrypt-ports", FLAG_STRING, AT(encrypt_ports), "on",           0,  0,     "DCOS_LB_ENCRYPT_PORTS", "an encrypted overlay carries host ports too" },
	{ "direct-ports", FLAG_STRING, AT(direct_ports), NULL,             0,  0,     "DCOS_LB_DIRECT_PORTS", "more ports that stay outside it, the same on all nodes" },
	{ "trusted-proxies", FLAG_STRING, AT(trusted_proxies), NULL,       0,  0,     NULL,               "senders of PROXY lines, for this node's edges that name none" },
	{ "admit-members", FLAG_BOOL, AT(admit_members), "false",          0,  0,     NULL,               "open an installed machine's firewall to each node" },
	{ "pin-dir",    FLAG_STRING, AT(pin_dir),     "/sys/fs/bpf/dcos",  0,  0,     "DCOS_LB_PIN_DIR",  "bpffs directory, so that virtual IPs outlive lb" },
	{ "vip-cgroup", FLAG_STRING, AT(vip_cgroup),  "/",                 0,  0,     "DCOS_LB_VIP_CGROUP", "cgroup2 path of the programs that may use virtual IPs" },
	{ "vip-own-network", FLAG_BOOL, AT(vip_own_network), "false",      0,  0,     NULL,               "limit virtual IPs to lb's own network namespace" },
	{ "data-plane", FLAG_STRING, AT(data_plane),  NULL,                0,  0,     "DCOS_LB_DATA_PLANE", "eBPF or proxy; default: eBPF if available" },
	FLAG_END,
};
static const struct flag *const flag_tables[] = { node_flags, lb_flags, NULL };

#define LB_METRICS(X) \
	/* type     name                   field      unit        meaning */ \
	X(GAUGE, "l4lb/vips",              vips,      "vips",     "virtual IPs: name or address, port and protocol") \
	X(GAUGE, "l4lb/backends",          backends,  "backends", "backends that accept new connections, counted once per virtual IP") \
	X(GAUGE, "l4lb/backends_draining", draining,  "backends", "draining backends, which get no new connections") \
	X(GAUGE, "l4lb/backends_failing",  failing,   "backends", "backends skipped because a connection from this node failed")
struct lb_metrics { LB_METRICS(METRIC_FIELD) };
#define METRIC_ROW(type, name, field, unit, help) { METRIC_##type, name, offsetof(struct lb_metrics, field), unit, help },
static const struct metric lb_metric_rows[] = { LB_METRICS(METRIC_ROW) };

static const struct l4_type *const planes[] = { &l4_ebpf, &l4_proxy };

#define OWED_MAX 16

/* A pending confirmation that the view is applied: report `round` once the edges reach `seq`. */
struct owed { uint64_t round, seq; };

struct lb {
	struct node node;
	struct lb_config config;
	struct vips vips;
	struct zones zones;
	struct node_ports node_ports;
	struct l4_reach reach;
	struct resets resets;
	struct view_rows rows;
	bool known;                     /* the view contains a master */
	bool behind;                    /* some virtual IPs are outdated; set all again */
	bool has_ip6;                   /* the overlay carries IPv6 from this node */
	struct records_view names;      /* started by the first request for names */
	const struct l4_type *plane;    /* NULL: none */
	struct l4 *l4;
	struct group_guard *groups;
	struct lb_admission *admission; /* NULL: the firewall has fixed ranges */
	struct publisher *publisher;
	struct edge_feed *edges;
	struct edge_ports *edge_ports;
	struct tunnel *tunnel;          /* NULL: the overlay is disabled */
	struct owed owed[OWED_MAX];     /* oldest first */
	size_t owed_count;
	struct http_routes routes;
	struct http_server *http, *local;
	struct lb_metrics metrics;
	bool ready;
};

/* ---- the table ---- */

static void on_row(struct view_rows *r, int table, struct str key, struct str value)
{
	struct lb *lb = container_of(r, struct lb, rows);
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e = { 0 };
	dcos_ViewName t;
	group_guard_node(lb->groups, table, value);
	admission_put_row(lb->admission, table, key, value);
	if (table == dcos_ViewTable_VIEW_MASTER || table == dcos_ViewTable_VIEW_AGENT)
		lb->behind |= node_ports_put(&lb->node_ports, table, value);
	if (table == dcos_ViewTable_VIEW_MASTER) {
		lb->known = true;
		publisher_put_master(lb->publisher);
		return;
	}
	if (table == dcos_ViewTable_VIEW_AGENT) {
		lb->behind |= zones_put(&lb->zones, key, value);
		edge_feed_agent(lb->edges, value);
		dcos_ViewAgent agent;
		if (!value.p)
			given_up_remove_agent(&lb->resets.given_up, key);
		else if (pb_read(&a, dcos_ViewAgent_fields, value, &agent, &e) != 0)
			return;
		else if (cstr_eq(agent.ip, lb->node.ip))
			given_up_put_own_agent(&lb->resets.given_up, &agent);
		else
			given_up_put_agent(&lb->resets.given_up, key, &agent);
		return;
	}
	if (table == dcos_ViewTable_VIEW_OVERLAY) {
		if (str_eq_c(key, OVERLAY_NETWORKS_KEY))
			group_guard_range(lb->groups, private_range_in_row(value));
		if (str_eq_c(key, OVERLAY_SHARED_KEY))
			publisher_put_shared(lb->publisher, value);
		else if (lb->tunnel)
			tunnel_row(lb->tunnel, key, value);
		return;
	}
	bool there = value.p && pb_read(&a, dcos_ViewName_fields, value, &t, &e) == 0;
	if (value.p && !there)
		LOG(WARN, "skipped a row of the view", "task=" STR_FMT " reason=%s", STR_ARG(key), e.text);
	group_guard_task(lb->groups, key, there ? &t : NULL);
	vips_put(&lb->vips, key, there ? &t : NULL);
	l4_reach_put(&lb->reach, key, there && cstr_eq(t.agent_ip, lb->node.ip) ? &t : NULL);
	publisher_put(lb->publisher, key, there ? &t : NULL);
	edge_feed_row(lb->edges, key, value, there ? &t : NULL);
	if (!there || !cstr_eq(t.agent_ip, lb->node.ip))
		given_up_put_task(&lb->resets.given_up, key, there ? &t : NULL);
}

static void tell_ready(struct lb *lb)
{
	AUTO_FREE char *note = lb->plane ? xasprintf("VIPs by %s", lb->plane->name) : xstrdup("no VIPs");
	if (lb->ready)
		return;
	lb->ready = true;
	node_ready_note(&lb->node, note);
}

/* ---- applying the table ---- */

struct lb_update {
	struct lb *lb;
	struct err e;                   /* the first error */
};

static void on_vip_left(void *arg, const struct vip_front *front)
{
	struct lb *lb = ((struct lb_update *)arg)->lb;
	lb->plane->remove(lb->l4, front);
}

static bool is_near(const struct lb *lb, const struct vip_backend *b, enum vip_locality locality)
{
	return locality == VIP_NODE ? b->node4 == lb->node.ip4 : zones_same(&lb->zones, b->node4, lb->node.ip4);
}

/*
 * Return the virtual IP with only the nearest backends for its locality; those of weight 0
 * count only if all have it. `out` must be as large as v->backends.
 */
static struct vip nearest(const struct lb *lb, const struct vip *v, struct vip_backend *out)
{
	struct vip near = *v;
	near.backend_count = 0;
	near.backends = out;
	bool all_zero = true;
	for (size_t i = 0; i < v->backend_count; i++)
		all_zero &= v->backends[i].weight == 0;
	for (int locality = v->locality; locality > VIP_ANYWHERE && near.backend_count == 0; locality--)
		for (size_t i = 0; i < v->backend_count; i++)
			if ((all_zero || v->backends[i].weight > 0) && is_near(lb, &v->backends[i], (enum vip_locality)locality))
				out[near.backend_count++] = v->backends[i];
	return near.backend_count > 0 ? near : *v;
}

static const char *ip_text(uint32_t ip4, char out[INET_ADDRSTRLEN])
{
	struct in_addr in = { htonl(ip4) };
	return inet_ntop(AF_INET, &in, out, INET_ADDRSTRLEN);
}

/* Why this node must not install the virtual IP, or NULL. eBPF takes one port of an address, the proxy all of them. */
static const char *why_skipped(const struct lb *lb, const struct vip *v)
{
	if (node_ports_is_taken(&lb->node_ports, v))
		return "a component of the cluster listens there; give the label a name or another address";
	if (lb->plane == &l4_proxy && v->ip4 != lb->node.ip4 && node_ports_is_node(&lb->node_ports, v->ip4))
		return "another node has this address, so only that node can serve it";
	return NULL;
}

/* Remove a virtual IP that this node must not have: its address may have become a node's since it was installed. */
static bool skip(struct lb *lb, const struct vip *v)
{
	char ip[INET_ADDRSTRLEN];
	const struct vip_front front = vip_front(v);
	const char *why = why_skipped(lb, v);
	if (!why)
		return false;
	LOG(WARN, "skipped a virtual IP", "vip=%s:%u reason=\"%s\"", ip_text(v->ip4, ip), v->port, why);
	lb->plane->remove(lb->l4, &front);
	return true;
}

/* Install one virtual IP. A failure does not stop the others. */
static void on_vip_set(void *arg, const struct vip *v)
{
	struct lb_update *a = arg;
	struct err e = { 0 };
	if (skip(a->lb, v))
		return;
	AUTO_FREE struct vip_backend *own = v->locality != VIP_ANYWHERE ? xcalloc(v->backend_count, sizeof(*own)) : NULL;
	struct vip here = nearest(a->lb, v, own);
	here.without_ip6 = !a->lb->has_ip6;
	if (a->lb->plane->set(a->lb->l4, &here, &e) == 0)
		return;
	a->lb->behind = true;
	if (a->e.code == 0)
		a->e = e;
}

static void apply_vips(struct lb *lb)
{
	static const struct vip_events ev = { .left = on_vip_left, .set = on_vip_set };
	struct lb_update a = { .lb = lb };
	bool again = lb->behind || lb->has_ip6 != tunnel_has_ip6(lb->tunnel);
	lb->has_ip6 = tunnel_has_ip6(lb->tunnel);
	lb->behind = false;
	vips_settle(&lb->vips, &ev, &a);
	if (again) {
		map_each(&lb->vips.by_key, entry)
			on_vip_set(&a, entry->value);
	}
	bool active = lb->plane->settle(lb->l4, &a.e) == 0;
	if (!active || lb->behind)
		LOG(ERROR, "cannot apply the virtual IPs", "reason=%s", a.e.text);
	if (active)
		tell_ready(lb);          /* one label whose port is busy must not hold up the node's start */
}

/* Apply the view. Until it contains a master, keep whatever the previous lb pinned. */
static void on_settled(struct view_rows *r)
{
	struct lb *lb = container_of(r, struct lb, rows);
	if (!lb->known)
		return;
	admission_settle(lb->admission);
	resets_prepare(&lb->resets);
	publisher_settle(lb->publisher);
	if (lb->plane != &l4_proxy)
		group_guard_settle(lb->groups, NULL);
	edge_feed_visitor_source(lb->edges, tunnel_edge_source(lb->tunnel));
	edge_feed_end(lb->edges, r->seen);
	if (lb->tunnel) {
		tunnel_settle(lb->tunnel);
		lb->reach.network_count = tunnel_isolated(lb->tunnel, &lb->reach.networks);
	}
	if (lb->plane) {
		apply_vips(lb);
	} else {
		vips_settle(&lb->vips, &(struct vip_events){ .set = NULL }, NULL);
		tell_ready(lb);
	}
	if (lb->plane == &l4_proxy)
		group_guard_settle(lb->groups, &lb->vips);
	resets_settle(&lb->resets);
}

/* Confirm pending rounds once the edges have caught up or are no longer waited for. */
static void on_edges(void *arg)
{
	struct lb *lb = arg;
	uint64_t applied = edge_feed_applied(lb->edges).seq, round = 0;
	size_t done = 0;
	for (; done < lb->owed_count && lb->owed[done].seq <= applied; done++)
		round = lb->owed[done].round;
	if (done == 0)
		return;
	lb->owed_count -= done;
	memmove(lb->owed, lb->owed + done, lb->owed_count * sizeof(*lb->owed));
	view_applied(&lb->rows.applier, round);
}

/* The virtual IPs match the view. Defer the confirmation until the edges do too. */
static void on_applied(struct view_rows *r, uint64_t round)
{
	struct lb *lb = container_of(r, struct lb, rows);
	if (lb->owed_count == OWED_MAX)
		lb->owed_count--;                /* the new round also confirms the last one */
	lb->owed[lb->owed_count++] = (struct owed){ round, r->seen.seq };
	on_edges(lb);
}

/* ---- HTTP: dcos-net's API ---- */

/* "1.2.3.4" or "[fd01::1]" */
static const char *address_text(struct arena *a, const struct vip *v)
{
	char ip[INET6_ADDRSTRLEN];
	if (IN6_IS_ADDR_UNSPECIFIED(&v->ip6))
		return arena_strdup(a, ip_text(v->ip4, ip));
	return arena_printf(a, "[%s]", inet_ntop(AF_INET6, &v->ip6, ip, sizeof(ip)));
}

static void get_vips(struct http_req *r)
{
	struct lb *lb = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	char ip[INET_ADDRSTRLEN];
	jw_arr(&w, NULL);
	size_t count;
	AUTO_FREE struct vip **all = vips_sorted(&lb->vips, &count);
	for (size_t i = 0; i < count; i++) {
		const struct vip *v = all[i];
		jw_obj(&w, NULL);
		jw_str(&w, "vip", v->name ? arena_printf(&r->arena, "%s.l4lb.thisdcos.directory:%u", v->name, v->port)
					  : arena_printf(&r->arena, "%s:%u", address_text(&r->arena, v), v->port));
		jw_str(&w, "protocol", v->udp ? "udp" : "tcp");
		jw_arr(&w, "backend");
		for (size_t j = 0; j < v->backend_count; j++) {
			jw_obj(&w, NULL);
			jw_str(&w, "ip", ip_text(v->backends[j].ip4, ip));
			jw_int(&w, "port", v->backends[j].port);
			jw_end(&w);
		}
		jw_end(&w);
		if (v->draining_count > 0)
			/* our extension; dcos-net has no such state */
			jw_int(&w, "draining", (int64_t)v->draining_count);
		const char *why = why_skipped(lb, v);
		if (why)
			jw_str(&w, "skipped", why);
		jw_end(&w);
	}
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void put_backend(struct http_req *r, struct jw *w, const struct vip *v, const struct vip_backend *b)
{
	struct lb *lb = r->arg;
	char ip[INET6_ADDRSTRLEN];
	struct l4_counts c;
	jw_obj(w, NULL);
	jw_str(w, "vip", v->name ? v->name : address_text(&r->arena, v));
	jw_int(w, "vip_port", v->port);
	jw_str(w, "protocol", v->udp ? "udp" : "tcp");
	jw_str(w, "ip", ip_text(b->ip4, ip));
	if (vip_backend_has_ip6(b))
		jw_str(w, "ip6", inet_ntop(AF_INET6, &b->ip6, ip, sizeof(ip)));
	jw_int(w, "port", b->port);
	jw_int(w, "weight", b->weight);
	if (!v->udp && lb->plane && lb->plane->counts(lb->l4, b, &c)) {
		jw_int(w, "connections", (int64_t)c.connections);
		jw_int(w, "failures", (int64_t)c.failures);
		jw_int(w, "open", c.open);
	}
	jw_end(w);
}

/*
 * Our extension; dcos-net has no counters. A backend shared by virtual IPs shows the same counts in
 * each.
 */
static void get_backends(struct http_req *r)
{
	struct lb *lb = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	size_t count;
	AUTO_FREE struct vip **all = vips_sorted(&lb->vips, &count);
	jw_arr(&w, NULL);
	for (size_t i = 0; i < count; i++)
		for (size_t j = 0; j < all[i]->backend_count; j++)
			put_backend(r, &w, all[i], &all[i]->backends[j]);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void refresh_metrics(void *arg)
{
	struct lb *lb = arg;
	lb->metrics = (struct lb_metrics){ .failing = lb->plane ? (double)lb->plane->failing(lb->l4) : 0 };
	map_each(&lb->vips.by_key, entry) {
		const struct vip *v = entry->value;
		lb->metrics.vips++;
		lb->metrics.backends += (double)v->backend_count;
		lb->metrics.draining += (double)v->draining_count;
	}
}

static void get_metrics(struct http_req *r)
{
	struct lb *lb = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	metrics_prometheus(&lb->node.metrics, &out);
	http_reply(r, 200, PROMETHEUS_TYPE, buf_view(&out));
}

static void get_version(struct http_req *r)
{
	struct lb *lb = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_str(&w, "Service", "dcos-net");
	jw_str(&w, "Version", DCOS_NODE_VERSION);
	jw_str(&w, "DataPlane", lb->plane ? lb->plane->name : "none");
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

struct retry { struct loop_timer timer; struct http_req *req; };

static void on_retry(struct loop_timer *t)
{
	struct http_req *r = container_of(t, struct retry, timer)->req;
	r->route->fn(r);
}

/*
 * Return the DNS records. Only the HTTP API needs them, so they are built on first use. Returns
 * NULL while they are not up to date; the request's handler then runs again later.
 */
static const struct records *names(struct http_req *r)
{
	struct lb *lb = r->arg;
	if (!lb->names.rows.loop)
		records_view_start(&lb->names, &lb->node, NULL, NULL);
	if (!view_rows_deliver_some(&lb->names.rows))
		return &lb->names.records;
	struct retry *later = r->user ? r->user : arena_new(&r->arena, struct retry);
	later->req = r;
	r->user = later;
	loop_timer_start(r->loop, &later->timer, MSEC, on_retry);
	return NULL;
}

static void get_hosts(struct http_req *r)
{
	const struct records *all = names(r);
	if (all)
		records_reply_hosts(r, all, RECORDS_DCOS_NET);
}

static void get_services(struct http_req *r)
{
	const struct records *all = names(r);
	if (all)
		records_reply_services(r, all, RECORDS_DCOS_NET);
}

/* The records may change between the parts, so the listing keeps a copy of their names. */
struct listing {
	const struct records *records;
	char **names;
	size_t count, next;
	struct jw w;
};

static bool list_next_name(void *arg, struct buf *out)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct listing *l = arg;
	l->w.out = out;
	if (l->next == 0)
		jw_arr(&l->w, NULL);
	if (l->next == l->count) {
		jw_end(&l->w);
		return false;
	}
	const struct record_set *set = map_find_c(&l->records->names, l->names[l->next++]);
	for (uint32_t i = 0; set && i < set->count; i++) {
		jw_obj(&l->w, NULL);
		jw_str(&l->w, "name", arena_printf(&a, "%s.", set->name));
		jw_str(&l->w, "host", record_text(&a, set->records[i]));
		jw_str(&l->w, "rtype", record_type_name(set->records[i]));
		jw_end(&l->w);
	}
	return true;
}

static void get_records(struct http_req *r)
{
	const struct records *all = names(r);
	if (!all)
		return;
	struct listing *l = arena_new(&r->arena, struct listing);
	l->records = all;
	l->w = jw_start(NULL);
	l->names = arena_array(&r->arena, char *, map_count(&l->records->names) + 1);
	map_each(&l->records->names, entry)
		l->names[l->count++] = arena_str(&r->arena, str_n(entry->key, entry->key_len));
	http_reply_parts(r, "application/json", list_next_name, l);
}

/* ---- HTTP: nodes ---- */

struct node_listing {
	struct jw *w;
	int64_t updated_us;
	int table;
	struct map listed;              /* addresses; a machine may be both master and agent */
};

static void put_node(struct node_listing *n, const char *ip, const char *public_ip,
		     const char *hostname)
{
	if (!ip || map_put_c(&n->listed, ip, n))
		return;
	jw_obj(n->w, NULL);
	jw_str(n->w, "private_ip", ip);
	jw_arr(n->w, "public_ips");
	jw_str(n->w, NULL, public_ip ? public_ip : ip);  /* DC/OS' CLI crashes on an empty list */
	jw_end(n->w);
	jw_str(n->w, "hostname", hostname ? hostname : ip);
	jw_time(n->w, "updated", n->updated_us);
	jw_end(n->w);
}

static bool put_node_row(void *arg, struct str key, struct str value)
{
	struct node_listing *n = arg;
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewMaster m;
	dcos_ViewAgent g;
	(void)key;
	if (n->table == dcos_ViewTable_VIEW_MASTER && pb_read(&a, dcos_ViewMaster_fields, value, &m, NULL) == 0)
		put_node(n, m.ip, m.public_ip, m.hostname);
	else if (n->table == dcos_ViewTable_VIEW_AGENT && pb_read(&a, dcos_ViewAgent_fields, value, &g, NULL) == 0)
		put_node(n, g.ip, g.public_ip, g.info ? g.info->hostname : NULL);
	return true;
}

static int put_nodes(struct lb *lb, struct jw *w, struct err *e)
{
	static const int tables[] = { dcos_ViewTable_VIEW_MASTER, dcos_ViewTable_VIEW_AGENT };
	AUTO_TXN struct kv_txn *txn = NULL;
	struct node_listing n = { .w = w, .updated_us = loop_unix_us(lb->node.loop) };
	int rc = view_begin(lb->node.view, &txn, e);
	for (size_t i = 0; i < ARRAY_LEN(tables) && rc == 0; i++) {
		n.table = tables[i];
		rc = view_each(txn, tables[i], put_node_row, &n, e);
	}
	map_fini(&n.listed);
	return rc;
}

static void get_nodes(struct http_req *r)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	struct err e = { 0 };
	jw_arr(&w, NULL);
	int rc = put_nodes(r->arg, &w, &e);
	jw_end(&w);
	if (rc == 0)
		http_reply_json(r, 200, &out);
	else
		http_reply_err(r, &e);
}

const struct route lb_routes[] = {
	/* method path                    handler       permission   body help */
	{ GET, "/v1/vips",                get_vips,     "names:read", 0, "Virtual IPs and their backends" },
	{ GET, "/v1/backends",            get_backends, "names:read", 0, "Backends of virtual IPs with this node's connections to them" },
	{ GET, "/v1/hosts/{host}",        get_hosts,    "names:read", 0, "Addresses of a name" },
	{ GET, "/v1/services/{service}",  get_services, "names:read", 0, "SRV records of a name, with addresses" },
	{ GET, "/v1/records",             get_records,  "names:read", 0, "All names of the cluster" },
	{ GET, "/v1/nodes",               get_nodes,    "names:read", 0, "Nodes of the cluster" },
	{ GET, "/v1/version",             get_version,  "names:read", 0, "Service, version, data plane" },
	{ GET, "/v1/metrics",             get_metrics,  "names:read", 0, "Metrics in Prometheus' text format" },
	{ GET, "/v1/metrics/{registry}",  get_metrics,  "names:read", 0, "The same, for any registry of dcos-net" },
	{ GET, "/metrics",                get_metrics,  "names:read", 0, "The same" },
	ROUTE_END,
};

/* ---- start ---- */

/*
 * Return the directory of a cgroup2 path: below /sys/fs/cgroup/unified on hybrid systems, else
 * below /sys/fs/cgroup.
 */
static char *cgroup_dir(const char *path)
{
	const char *root = access("/sys/fs/cgroup/unified/cgroup.procs", F_OK) == 0 ? "/sys/fs/cgroup/unified" : "/sys/fs/cgroup";
	return xasprintf("%s%s", root, strcmp(path, "/") == 0 ? "" : path);
}

static int open_plane(struct lb *lb, struct err *e)
{
	AUTO_FREE char *dir = cgroup_dir(lb->config.vip_cgroup);
	struct l4_config c = {
		.cgroup_dir = dir, .pin_dir = lb->config.pin_dir, .own_network = lb->config.vip_own_network, .reach = &lb->reach,
		.node4 = lb->node.ip4,
	};
	const char *want = lb->config.data_plane;
	for (size_t i = 0; i < ARRAY_LEN(planes); i++) {
		if (want && strcasecmp(want, planes[i]->name) != 0)
			continue;
		int rc = planes[i]->open(lb->node.loop, &c, &lb->l4, e);
		if (rc == 0) {
			lb->plane = planes[i];
			if (lb->plane != &l4_ebpf)
				l4_ebpf_unpin(c.pin_dir);
			LOG(INFO, "data plane", "type=%s cgroup=%s", lb->plane->name, dir);
			return 0;
		}
		if (rc != E_UNSUPPORTED || want)
			return rc;
		LOG(WARN, "data plane not usable", "type=%s reason=%s", planes[i]->name, e->text);
	}
	return want ? err_set(e, E_USAGE, "--data-plane must be eBPF or proxy, not '%s'", want) : 0;
}

static int start(struct lb *lb, struct err *e)
{
	static const int tables[] = { dcos_ViewTable_VIEW_MASTER, dcos_ViewTable_VIEW_AGENT, dcos_ViewTable_VIEW_NAME, dcos_ViewTable_VIEW_OVERLAY, 0 };
	AUTO_FREE char *cgroup = cgroup_dir(lb->config.vip_cgroup);
	struct sock_addr a;
	resets_init(&lb->resets, lb->node.loop, cgroup, lb->node.ip4, lb->config.vip_own_network);
	vips_init(&lb->vips);
	lb->vips.node4 = lb->node.ip4;
	int rc = node_open_view(&lb->node, e);
	if (rc == 0 && lb->config.vips)
		rc = open_plane(lb, e);
	if (rc == 0)
		rc = sock_addr_parse(&a, lb->node.ip, lb->config.http_port, e);
	lb->tunnel = lb->config.overlay ? tunnel_new(&lb->node) : NULL;
	if (rc == 0)
		rc = tunnel_ports_check_flags(lb->config.encrypt_ports, lb->config.direct_ports, e);
	if (lb->tunnel)
		tunnel_encrypt_ports(lb->tunnel, lb->config.encrypt_ports, lb->config.direct_ports);
	lb->groups = group_guard_new(&lb->node);
	lb->admission = lb->config.admit_members ? admission_new(&lb->node) : NULL;
	lb->edges = edge_feed_new(lb->node.loop, lb->node.ip, on_edges, lb);
	edge_feed_name_proxies(lb->edges, lb->config.trusted_proxies);
	lb->publisher = publisher_new(&lb->node, &lb->node_ports, lb->tunnel, lb->groups);
	lb->edge_ports = edge_ports_new(lb->node.loop);
	http_routes_add(&lb->routes, lb_routes, lb);
	metrics_add(&lb->node.metrics, (struct metric_set){ lb_metric_rows, ARRAY_LEN(lb_metric_rows), &lb->metrics, refresh_metrics, lb, NULL });
	http_routes_add(&lb->routes, edge_feed_routes, lb->edges);
	lb->routes.gate = edge_gate;
	lb->routes.gate_arg = &lb->routes;
	if (rc == 0)
		access_attach(&lb->node, &lb->routes, "dcos-net");
	if (rc == 0)
		rc = http_listen(lb->node.loop, &a, NULL, &lb->routes, &lb->http, e);
	if (rc != 0)
		return rc;
	lb->local = localhost_listen(&lb->node, lb->config.http_port, &lb->routes);
	lb->rows = (struct view_rows){
		.loop = lb->node.loop, .view = lb->node.view, .tables = tables, .row = on_row, .settled = on_settled, .applied = on_applied,
	};
	view_rows_start(&lb->rows, "lb");
	if (node_master_count(&lb->node) > 0)
		view_follower_start(&lb->node);
	return 0;
}

static void stop(struct lb *lb)
{
	view_rows_stop(&lb->rows);
	records_view_stop(&lb->names);
	view_follower_stop(&lb->node);
	group_guard_free(lb->groups);
	admission_free(lb->admission);
	publisher_free(lb->publisher);
	edge_feed_free(lb->edges);
	edge_ports_free(lb->edge_ports);
	tunnel_free(lb->tunnel);
	http_server_free(lb->local);
	http_server_free(lb->http);
	if (lb->plane)
		lb->plane->close(lb->l4);
	vips_fini(&lb->vips);
	l4_reach_fini(&lb->reach);
	resets_fini(&lb->resets);
	zones_fini(&lb->zones);
	node_ports_fini(&lb->node_ports);
}

int lb_main(int argc, char **argv)
{
	struct lb *lb = xcalloc(1, sizeof(*lb));
	struct err e = { 0 };
	int code;
	if (node_init(&lb->node, "lb", flag_tables, &lb->config, argc, argv,
		      "Balances this node's connections to virtual IPs across the tasks that serve them.\n"
		      "With --edge it balances external traffic, like Marathon-LB; see `lb --edge --help`.", &code)) {
		if (start(lb, &e) != 0)
			exit(node_die("lb", &e));
		code = node_run(&lb->node);
		stop(lb);
		node_fini(&lb->node);
	} else if (code == 0 && tunnel_ports_check_flags(lb->config.encrypt_ports, lb->config.direct_ports, &e) != 0) {
		code = node_die("lb", &e);       /* for `install`: see NODE_ONLY_CHECK */
	}
	flag_free(flag_tables, &lb->config);
	free(lb);
	return code;
}
