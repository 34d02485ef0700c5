/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The dcos-diagnostics health API, for the components of this node and of all nodes. Any node can
 * answer for the cluster: it polls the others on demand, a bounded number at a time, and caches
 * their reports for a minute (?cache=0 polls again).
 *
 *   IDLE --request, cache stale--> ASKING --all replied or timed out (3 s)--> IDLE, send replies
 */
#include "gen/version.h"
#include "net/base/array.h"
#include "net/base/file.h"
#include "net/base/time.h"
#include "net/limits.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/log/health/fan_out.h"
#include "roles/log/log_int.h"
#include "roles/node/keeper.h"

#define FRESH_US (60 * SEC)
#define NODE_TIMEOUT_US (3 * SEC)
#define ID_EVERY_US (2 * SEC)
#define PATH "/system/health/v1"

enum { HEALTHY, UNHEALTHY };

/* The health report of one node. */
struct node_report {
	char *ip, *role;               /* role: from the view, until the node reports it */
	char *mesos_id;                /* ID of its master or agent; NULL if unknown */
	bool leader;
	yyjson_doc *doc;               /* owned; NULL while the node is polled */
};

struct health_waiter {
	struct list link;
	struct http_req *r;
	void (*answer)(struct http_req *r, const struct health_service *h);
};

struct health_service {
	struct logs *lg;
	struct list waiting;
	struct node_report *nodes;
	size_t count;
	struct fan_out poll;
	int64_t asked_us;              /* loop time; 0: never */
	int64_t asked_unix_us;
	struct loop_timer id_timer;
};

static void report_fini(struct node_report *n)
{
	yyjson_doc_free(n->doc);
	free(n->ip);
	free(n->role);
	free(n->mesos_id);
}

/* ---- listing nodes ---- */

static bool is_master(const char *role) { return strcmp(role, "master") == 0; }

struct report_list { struct node_report *rows; size_t count, cap; struct arena arena; };

static void list_node(struct report_list *l, const char *ip, const char *role, const char *mesos_id, bool leader)
{
	if (!ip)
		return;
	for (size_t i = 0; i < l->count && !is_master(role); i++)
		if (strcmp(l->rows[i].ip, ip) == 0)
			return;                /* a master that is an agent too */
	ARRAY_GROW(l->rows, l->count, l->cap, 64);
	l->rows[l->count++] = (struct node_report){ .ip = xstrdup(ip), .role = xstrdup(role), .mesos_id = mesos_id ? xstrdup(mesos_id) : NULL,
					       .leader = leader };
}

static bool on_master(void *arg, struct str key, struct str value)
{
	struct report_list *l = arg;
	dcos_ViewMaster m;
	(void)key;
	arena_reset(&l->arena);
	if (pb_read(&l->arena, dcos_ViewMaster_fields, value, &m, NULL) == 0)
		list_node(l, m.ip, "master", m.id, m.has_leader && m.leader);
	return true;
}

static bool is_public(const mesos_v1_AgentInfo *info)
{
	for (size_t i = 0; info && i < info->attributes_count; i++)
		if (cstr_eq(info->attributes[i].name, "public_ip"))
			return info->attributes[i].text && cstr_eq(info->attributes[i].text->value, "true");
	return false;
}

static bool on_agent(void *arg, struct str key, struct str value)
{
	struct report_list *l = arg;
	dcos_ViewAgent a;
	(void)key;
	arena_reset(&l->arena);
	if (pb_read(&l->arena, dcos_ViewAgent_fields, value, &a, NULL) == 0 && !a.from_backup)
		list_node(l, a.ip, is_public(a.info) ? "agent_public" : "agent", a.info && a.info->id ? a.info->id->value : NULL, false);
	return true;
}

/* Lists all nodes, masters first, so that an agent on a master's machine is skipped. */
static struct report_list list_nodes(const struct logs *lg)
{
	struct report_list l = { .arena = ARENA_INIT };
	AUTO_TXN struct kv_txn *txn = NULL;
	if (view_begin(lg->node.view, &txn, NULL) == 0) {
		(void)view_each(txn, dcos_ViewTable_VIEW_MASTER, on_master, &l, NULL);
		(void)view_each(txn, dcos_ViewTable_VIEW_AGENT, on_agent, &l, NULL);
	}
	arena_fini(&l.arena);
	return l;
}

/* ---- this node ---- */

struct own { struct jw *w; const char *role, *mesos_id; };

/* Returns the unit as this node names it: `units` uses the names of private agents. */
static const struct unit *named_here(const struct unit *u, const char *node_role)
{
	for (const struct unit *other = units; other->id && strcmp(node_role, "agent_public") == 0; other++)
		if (other->instead_of && strcmp(other->instead_of, u->id) == 0)
			return other;
	return u;
}

static void out_unit(void *arg, const struct unit *u, bool healthy, const char *output)
{
	const struct own *own = arg;
	const struct unit *here = named_here(u, own->role);
	struct jw *w = own->w;
	jw_obj(w, NULL);
	jw_str(w, "id", here->id);
	jw_int(w, "health", healthy ? HEALTHY : UNHEALTHY);
	jw_str(w, "output", output);
	jw_str(w, "description", here->description);
	jw_str(w, "help", "");
	jw_str(w, "name", here->name);
	jw_end(w);
}

/* role: "master", "agent", "agent_public" */
static struct own find_own(const struct logs *lg, struct arena *a)
{
	struct report_list l = list_nodes(lg);
	struct own own = { .role = "agent", .mesos_id = "" };
	for (size_t i = 0; i < l.count; i++) {
		if (strcmp(l.rows[i].ip, lg->node.ip) == 0) {
			own.role = arena_strdup(a, l.rows[i].role);
			own.mesos_id = arena_strdup(a, l.rows[i].mesos_id ? l.rows[i].mesos_id : "");
		}
		report_fini(&l.rows[i]);
	}
	free(l.rows);
	return own;
}

const char *health_own_id(const struct logs *lg, struct arena *a) { return find_own(lg, a).mesos_id; }

struct cluster_id {
	struct arena *arena;
	const char *id;
};

static bool on_cluster_id(void *arg, struct str key UNUSED, struct str value)
{
	struct cluster_id *c = arg;
	dcos_ViewMaster m;
	if (pb_read(c->arena, dcos_ViewMaster_fields, value, &m, NULL) == 0 && m.cluster_id)
		c->id = m.cluster_id;
	return !c->id[0];
}

const char *health_cluster_id(const struct logs *lg, struct arena *a)
{
	struct cluster_id c = { a, "" };
	AUTO_TXN struct kv_txn *txn = NULL;
	if (view_begin(lg->node.view, &txn, NULL) == 0)
		(void)view_each(txn, dcos_ViewTable_VIEW_MASTER, on_cluster_id, &c, NULL);
	return c.id;
}

void health_each_node(const struct logs *lg, void (*fn)(void *arg, const char *ip, const char *role, const char *agent_id), void *arg)
{
	struct report_list l = list_nodes(lg);
	for (size_t i = 0; i < l.count; i++) {
		fn(arg, l.rows[i].ip, l.rows[i].role, is_master(l.rows[i].role) ? NULL : l.rows[i].mesos_id);
		report_fini(&l.rows[i]);
	}
	free(l.rows);
}

static void get_node(struct http_req *r)
{
	struct logs *lg = r->arg;
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	struct own own = find_own(lg, &r->arena);
	own.w = &w;
	jw_obj(&w, NULL);
	jw_arr(&w, "units");
	units_each(lg, out_unit, &own);
	jw_end(&w);
	jw_str(&w, "hostname", lg->node.hostname);
	jw_str(&w, "ip", lg->node.ip);
	jw_str(&w, "dcos_version", "1.13.0");
	jw_str(&w, "node_role", own.role);
	jw_str(&w, "mesos_id", own.mesos_id);
	jw_str(&w, "dcos_diagnostics_version", DCOS_NODE_VERSION);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

/* ---- polling other nodes ---- */

static void forget(struct health_service *h)
{
	fan_out_cancel(&h->poll);
	for (size_t i = 0; i < h->count; i++)
		report_fini(&h->nodes[i]);
	free(MOVE(h->nodes));
	h->count = 0;
}

static void answer_waiting(struct fan_out *f)
{
	struct health_service *h = container_of(f, struct health_service, poll);
	struct list *it;
	h->asked_us = loop_now_us(h->lg->node.loop);
	h->asked_unix_us = loop_unix_us(h->lg->node.loop);
	while ((it = list_pop(&h->waiting))) {
		struct health_waiter *wt = list_entry(it, struct health_waiter, link);
		wt->r->gone = NULL;
		wt->answer(wt->r, h);
		free(wt);
	}
}

/* Stands in for the report of a node that does not answer: all units of its role are unhealthy. */
static void assume_unhealthy(struct node_report *n)
{
	AUTO_BUF struct buf text = BUF_INIT;
	struct jw w = jw_start(&text);
	struct own own = { .w = &w, .role = n->role };
	jw_obj(&w, NULL);
	jw_arr(&w, "units");
	for (const struct unit *u = units; u->id; u++)
		if (is_master(n->role) ? u->on_masters : u->on_agents)
			out_unit(&own, u, false, "the node does not answer");
	jw_end(&w);
	jw_end(&w);
	(void)json_parse(buf_cstr(&text), text.len, &n->doc, NULL);
}

static const char *address_of(struct fan_out *f, size_t node)
{
	return container_of(f, struct health_service, poll)->nodes[node].ip;
}

static void on_report(struct fan_out *f, size_t node, int status, struct str body)
{
	struct node_report *n = &container_of(f, struct health_service, poll)->nodes[node];
	if (status == 200)
		(void)json_parse(body.p, body.len, &n->doc, NULL);
	if (!n->doc)
		assume_unhealthy(n);
}

static void ask_all(struct health_service *h)
{
	struct report_list l = list_nodes(h->lg);
	forget(h);
	h->nodes = l.rows;
	h->count = l.count;
	h->poll = (struct fan_out){
		.logs = h->lg, .method = GET, .path = PATH, .timeout_us = NODE_TIMEOUT_US, .count = h->count,
		.address = address_of, .answered = on_report, .done = answer_waiting,
	};
	fan_out_start(&h->poll);
}

static void waiting_gone(struct http_req *r)
{
	struct health_waiter *wt = r->user;
	list_remove(&wt->link);
	free(wt);
}

/* Calls `answer` with the reports of all nodes, from the cache or after polling. */
static void with_reports(struct http_req *r, void (*answer)(struct http_req *r, const struct health_service *h))
{
	struct health_service *h = ((struct logs *)r->arg)->health;
	bool idle = h->poll.open == 0;
	if (idle && h->asked_us > 0 && loop_now_us(r->loop) < h->asked_us + FRESH_US && !str_eq(http_query(r, "cache"), STR("0"))) {
		answer(r, h);
		return;
	}
	struct health_waiter *wt = xcalloc(1, sizeof(*wt));
	*wt = (struct health_waiter){ .r = r, .answer = answer };
	r->user = wt;
	r->gone = waiting_gone;
	list_push(&h->waiting, &wt->link);
	if (idle)
		ask_all(h);
}

/* ---- replies from the reports ---- */

static const char *role_of(const struct node_report *n) { return json_str(yyjson_doc_get_root(n->doc), "node_role", n->role); }
static yyjson_val *units_of(const struct node_report *n) { return json_at(yyjson_doc_get_root(n->doc), "units"); }

static int64_t health_of_node(const struct node_report *n)
{
	int64_t worst = HEALTHY;
	yyjson_val *u;
	size_t i, count;
	yyjson_arr_foreach(units_of(n), i, count, u)
		worst = MAX(worst, json_int(u, "health", UNHEALTHY));
	return worst;
}

static yyjson_val *find_unit(const struct node_report *n, const char *id)
{
	yyjson_val *u;
	size_t i, count;
	yyjson_arr_foreach(units_of(n), i, count, u)
		if (strcmp(json_str(u, "id", ""), id) == 0)
			return u;
	return NULL;
}

static const struct node_report *find_node(const struct health_service *h, struct str ip)
{
	for (size_t i = 0; i < h->count; i++)
		if (str_eq_c(ip, h->nodes[i].ip))
			return &h->nodes[i];
	return NULL;
}

/* Returns a unit's worst health on any node, or -1 if no node has the unit. */
static int64_t health_of_unit(const struct health_service *h, const char *id)
{
	int64_t worst = -1;
	for (size_t i = 0; i < h->count; i++) {
		yyjson_val *u = find_unit(&h->nodes[i], id);
		if (u)
			worst = MAX(worst, json_int(u, "health", UNHEALTHY));
	}
	return worst;
}

static void not_found(struct http_req *r, struct str what) { http_reply_message(r, 404, STR_FMT " not found", STR_ARG(what)); }

static void out_cluster_unit(struct jw *w, const struct unit *u, int64_t health)
{
	jw_obj(w, NULL);
	jw_str(w, "id", u->id);
	jw_str(w, "name", u->name);
	jw_int(w, "health", health);
	jw_str(w, "description", u->description);
	jw_end(w);
}

static void out_node(struct jw *w, const struct node_report *n, int64_t health)
{
	jw_obj(w, NULL);
	jw_str(w, "host_ip", n->ip);
	jw_int(w, "health", health);
	jw_str(w, "role", role_of(n));
	jw_end(w);
}

static const struct unit *unit_asked(struct http_req *r, const struct health_service *h, size_t param)
{
	const char *id = arena_str(&r->arena, r->params[param]);
	for (const struct unit *u = units; u->id; u++)
		if (strcmp(u->id, id) == 0 && health_of_unit(h, id) >= 0)
			return u;
	not_found(r, r->params[param]);
	return NULL;
}

static void answer_units(struct http_req *r, const struct health_service *h)
{
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_arr(&w, "units");
	for (const struct unit *u = units; u->id; u++) {
		int64_t health = health_of_unit(h, u->id);
		if (health >= 0)
			out_cluster_unit(&w, u, health);
	}
	jw_end(&w);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void answer_unit(struct http_req *r, const struct health_service *h)
{
	const struct unit *u = unit_asked(r, h, 0);
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!u)
		return;
	out_cluster_unit(&w, u, health_of_unit(h, u->id));
	http_reply_json(r, 200, &out);
}

static void answer_unit_nodes(struct http_req *r, const struct health_service *h)
{
	const struct unit *u = unit_asked(r, h, 0);
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!u)
		return;
	jw_obj(&w, NULL);
	jw_arr(&w, "nodes");
	for (size_t i = 0; i < h->count; i++) {
		yyjson_val *row = find_unit(&h->nodes[i], u->id);
		if (row)
			out_node(&w, &h->nodes[i], json_int(row, "health", UNHEALTHY));
	}
	jw_end(&w);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

/* Finds the unit and node that two path parameters name. NULL: an error reply was sent. */
static yyjson_val *pair_asked(struct http_req *r, const struct health_service *h, size_t unit_param, size_t node_param, const struct node_report **out_node)
{
	const struct node_report *n = find_node(h, r->params[node_param]);
	yyjson_val *u = n ? find_unit(n, arena_str(&r->arena, r->params[unit_param])) : NULL;
	if (!u)
		not_found(r, r->params[n ? unit_param : node_param]);
	*out_node = n;
	return u;
}

static void out_output(struct jw *w, struct arena *a, const struct node_report *n, yyjson_val *u)
{
	jw_str(w, "output", json_str(u, "output", ""));
	jw_str(w, "help", arena_printf(a, "Run `dcos node doctor %s` to check the node, and "
				       "`dcos log search --component %s` to read the log.",
				       n->ip, json_str(u, "id", "")));
}

static void answer_unit_node(struct http_req *r, const struct health_service *h)
{
	const struct node_report *n;
	yyjson_val *u = pair_asked(r, h, 0, 1, &n);
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!u)
		return;
	jw_obj(&w, NULL);
	jw_str(&w, "host_ip", n->ip);
	jw_int(&w, "health", json_int(u, "health", UNHEALTHY));
	jw_str(&w, "role", role_of(n));
	out_output(&w, &r->arena, n, u);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void answer_node_unit(struct http_req *r, const struct health_service *h)
{
	const struct node_report *n;
	yyjson_val *u = pair_asked(r, h, 1, 0, &n);
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!u)
		return;
	jw_obj(&w, NULL);
	jw_str(&w, "id", json_str(u, "id", ""));
	jw_int(&w, "health", json_int(u, "health", UNHEALTHY));
	out_output(&w, &r->arena, n, u);
	jw_str(&w, "description", json_str(u, "description", ""));
	jw_str(&w, "name", json_str(u, "name", ""));
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void answer_nodes(struct http_req *r, const struct health_service *h)
{
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_arr(&w, "nodes");
	for (size_t i = 0; i < h->count; i++)
		out_node(&w, &h->nodes[i], health_of_node(&h->nodes[i]));
	jw_end(&w);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void answer_node(struct http_req *r, const struct health_service *h)
{
	const struct node_report *n = find_node(h, r->params[0]);
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!n) {
		not_found(r, r->params[0]);
		return;
	}
	out_node(&w, n, health_of_node(n));
	http_reply_json(r, 200, &out);
}

static void answer_node_units(struct http_req *r, const struct health_service *h)
{
	const struct node_report *n = find_node(h, r->params[0]);
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	yyjson_val *u;
	size_t i, count;
	if (!n) {
		not_found(r, r->params[0]);
		return;
	}
	jw_obj(&w, NULL);
	jw_arr(&w, "units");
	yyjson_arr_foreach(units_of(n), i, count, u) {
		jw_obj(&w, NULL);
		jw_str(&w, "id", json_str(u, "id", ""));
		jw_str(&w, "name", json_str(u, "name", ""));
		jw_int(&w, "health", json_int(u, "health", UNHEALTHY));
		jw_str(&w, "description", json_str(u, "description", ""));
		jw_end(&w);
	}
	jw_end(&w);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

/* Opens a dcos-diagnostics Unit object, without its nodes; the caller closes it. */
static void begin_report_unit(struct jw *w, const char *key, const struct health_service *h, yyjson_val *u, int64_t health)
{
	jw_obj(w, key);
	jw_str(w, "UnitName", json_str(u, "id", ""));
	jw_int(w, "Health", health);
	jw_str(w, "Title", json_str(u, "description", ""));
	jw_time(w, "Timestamp", h->asked_unix_us);
	jw_str(w, "PrettyName", json_str(u, "name", ""));
}

/*
 * Opens a dcos-diagnostics Node object, without its units; the caller closes it. only: the unit
 * whose output to include, or NULL for all.
 */
static void begin_report_node(struct jw *w, const char *key, const struct node_report *n, int64_t health, yyjson_val *only)
{
	yyjson_val *u;
	size_t i, count;
	jw_obj(w, key);
	jw_bool(w, "Leader", n->leader);
	jw_str(w, "Role", role_of(n));
	jw_str(w, "IP", n->ip);
	jw_str(w, "Host", json_str(yyjson_doc_get_root(n->doc), "hostname", n->ip));
	jw_int(w, "Health", health);
	jw_obj(w, "Output");
	yyjson_arr_foreach(units_of(n), i, count, u)
		if (!only || only == u)
			jw_str(w, json_str(u, "id", ""), json_str(u, "output", ""));
	jw_end(w);
	jw_str(w, "MesosID", n->mesos_id ? n->mesos_id : "");
}

static void answer_report(struct http_req *r, const struct health_service *h)
{
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_obj(&w, "Units");
	for (const struct unit *u = units; u->id; u++) {
		yyjson_val *any = NULL;
		for (size_t i = 0; i < h->count && !any; i++)
			any = find_unit(&h->nodes[i], u->id);
		if (!any)
			continue;
		begin_report_unit(&w, u->id, h, any, health_of_unit(h, u->id));
		jw_arr(&w, "Nodes");
		for (size_t i = 0; i < h->count; i++) {
			yyjson_val *row = find_unit(&h->nodes[i], u->id);
			if (!row)
				continue;
			begin_report_node(&w, NULL, &h->nodes[i], json_int(row, "health", UNHEALTHY), row);
			jw_end(&w);
		}
		jw_end(&w);
		jw_end(&w);
	}
	jw_end(&w);
	jw_obj(&w, "Nodes");
	for (size_t i = 0; i < h->count; i++) {
		const struct node_report *n = &h->nodes[i];
		yyjson_val *u;
		size_t k, count;
		begin_report_node(&w, n->ip, n, health_of_node(n), NULL);
		jw_arr(&w, "Units");
		yyjson_arr_foreach(units_of(n), k, count, u) {
			begin_report_unit(&w, NULL, h, u, json_int(u, "health", UNHEALTHY));
			jw_end(&w);
		}
		jw_end(&w);
		jw_end(&w);
	}
	jw_end(&w);
	jw_time(&w, "UpdatedTime", h->asked_unix_us);
	jw_end(&w);
	if (str_ends(r->path, STR("/download")))
		http_set_header(r, "Content-Disposition", "attachment; filename=health-report.json");
	http_reply_json(r, 200, &out);
}

#define ASK(name) static void get_##name(struct http_req *r) { with_reports(r, answer_##name); }
ASK(units)
ASK(unit)
ASK(unit_nodes)
ASK(unit_node)
ASK(nodes)
ASK(node_units)
ASK(node_unit)
ASK(report)
static void get_one_node(struct http_req *r) { with_reports(r, answer_node); }

const struct route health_routes[] = {
	/* method path                             handler         permission     body help */
	{ GET, PATH,                               get_node,       "health:read", 0,   "Health of this node's components" },
	{ GET, PATH "/units",                      get_units,      "health:read", 0,   "Components of the cluster. ?cache=0" },
	{ GET, PATH "/units/{unit}",               get_unit,       "health:read", 0,   "Health of one component" },
	{ GET, PATH "/units/{unit}/nodes",         get_unit_nodes, "health:read", 0,   "Nodes that run a component" },
	{ GET, PATH "/units/{unit}/nodes/{ip}",    get_unit_node,  "health:read", 0,   "Health of a component on one node" },
	{ GET, PATH "/nodes",                      get_nodes,      "health:read", 0,   "Nodes of the cluster" },
	{ GET, PATH "/nodes/{ip}",                 get_one_node,   "health:read", 0,   "Health of one node" },
	{ GET, PATH "/nodes/{ip}/units",           get_node_units, "health:read", 0,   "Its components" },
	{ GET, PATH "/nodes/{ip}/units/{unit}",    get_node_unit,  "health:read", 0,   "Health of one component of a node" },
	{ GET, PATH "/report",                     get_report,     "health:read", 0,   "Full health report" },
	{ GET, PATH "/report/download",            get_report,     "health:read", 0,   "Full health report, as a download" },
	ROUTE_END,
};

/* Write the file cluster-id, which scripts for DC/OS read, once the view has the id. */
static void on_id_timer(struct loop_timer *t)
{
	const struct logs *lg = container_of(t, struct health_service, id_timer)->lg;
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *path = node_path(&lg->node, "cluster-id");
	const char *id = health_cluster_id(lg, &a);
	if (!id[0] || keeper_write(path, 0644, str_of(arena_printf(&a, "%s\n", id)), &(struct err){ 0 }) != 0)
		loop_timer_start_lazy(lg->node.loop, t, ID_EVERY_US, on_id_timer);
}

struct health_service *health_new(struct logs *lg)
{
	struct health_service *h = xcalloc(1, sizeof(*h));
	h->lg = lg;
	list_init(&h->waiting);
	loop_timer_start(lg->node.loop, &h->id_timer, 0, on_id_timer);
	return h;
}

void health_free(struct health_service *h)
{
	if (!h)
		return;
	loop_timer_stop(&h->id_timer);
	forget(h);
	list_each_safe(&h->waiting, it) {
		struct health_waiter *wt = list_entry(it, struct health_waiter, link);
		wt->r->gone = NULL;
		free(wt);
	}
	free(h);
}
