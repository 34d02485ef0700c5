/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lists Prometheus scrape targets in the format of its HTTP service discovery (http_sd_configs):
 * each node once, and tasks that serve their own metrics. As in DC/OS, the label
 * DCOS_METRICS_FORMAT=prometheus marks a port, or marks a task whose DCOS_METRICS_PORT_INDEX
 * or DCOS_METRICS_PORT_NAME selects the port.
 */
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/log/log_int.h"

#define LABEL_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

struct target_listing {
	const struct logs *lg;
	struct arena arena;
	struct jw w;
	const char *cluster;             /* the cluster name that the masters publish */
	struct map nodes;                /* by address: a master that is an agent too is scraped once */
};

static void out_target(struct target_listing *l, const char *host, unsigned port)
{
	jw_obj(&l->w, NULL);
	jw_arr(&l->w, "targets");
	jw_str(&l->w, NULL, arena_printf(&l->arena, "%s:%u", host, port));
	jw_end(&l->w);
	jw_obj(&l->w, "labels");
}

static void out_node(struct target_listing *l, const char *ip, const char *role)
{
	if (!ip || map_put_c(&l->nodes, ip, l))
		return;
	out_target(l, ip, l->lg->config.metrics_port);
	jw_str(&l->w, "dcos_role", role);
	jw_str(&l->w, "dcos_cluster_name", l->cluster ? l->cluster : l->lg->config.common.cluster);
	jw_end(&l->w);
	jw_end(&l->w);
}

static bool on_master(void *arg, struct str key UNUSED, struct str value)
{
	struct target_listing *l = arg;
	dcos_ViewMaster m;
	if (pb_read(&l->arena, dcos_ViewMaster_fields, value, &m, NULL) != 0)
		return true;
	l->cluster = m.cluster;
	out_node(l, m.ip, "master");
	return true;
}

static bool on_agent(void *arg, struct str key UNUSED, struct str value)
{
	struct target_listing *l = arg;
	dcos_ViewAgent a;
	if (pb_read(&l->arena, dcos_ViewAgent_fields, value, &a, NULL) == 0 && !a.from_backup)
		out_node(l, a.ip, "agent");
	return true;
}

static const char *label(const mesos_v1_Label *rows, size_t count, const char *key)
{
	for (size_t i = 0; i < count; i++)
		if (cstr_eq(rows[i].key, key))
			return rows[i].value ? rows[i].value : "";
	return NULL;
}

/* ---- tasks ---- */

static bool has_format(const mesos_v1_Label *rows, size_t count)
{
	return cstr_eq(label(rows, count, "DCOS_METRICS_FORMAT"), "prometheus");
}

static const char *host_of(const dcos_ViewName *t, const dcos_ViewPort *p)
{
	return p->inside && t->container_ips_count > 0 ? t->container_ips[0] : t->agent_ip;
}

/* Whether the task's labels select this port. Without an index or a name, they select the first. */
static bool is_selected(const dcos_ViewName *t, size_t port)
{
	const char *number = label(t->labels, t->labels_count, "DCOS_METRICS_PORT_INDEX");
	const char *name = label(t->labels, t->labels_count, "DCOS_METRICS_PORT_NAME");
	uint64_t index = 0;
	if (!number && name)
		return cstr_eq(t->ports[port].name, name);
	return (!number || str_u64(str_of(number), &index)) && index == port;
}

/* Returns the path and query at which a port serves metrics, or NULL if it serves none. */
static const char *endpoint_of(const dcos_ViewName *t, size_t port)
{
	const dcos_ViewPort *p = &t->ports[port];
	const char *path = label(p->labels, p->labels_count, "DCOS_METRICS_ENDPOINT");
	bool marked = has_format(p->labels, p->labels_count) ||
		      (has_format(t->labels, t->labels_count) && is_selected(t, port));
	if (!marked || t->state != (int32_t)mesos_v1_TaskState_TASK_RUNNING || !host_of(t, p) ||
	    p->number == 0)
		return NULL;
	path = path ? path : label(t->labels, t->labels_count, "DCOS_METRICS_ENDPOINT");
	return path && path[0] ? path : "/metrics";
}

/* Prometheus would escape a '?' in the path; it takes each parameter as a label. */
static void out_endpoint(struct target_listing *l, struct str rest)
{
	jw_strn(&l->w, "__metrics_path__", str_cut(&rest, '?'));
	while (rest.len > 0) {
		struct str value = str_cut(&rest, '&'), name = str_cut(&value, '=');
		const char *key = arena_printf(&l->arena, "__param_" STR_FMT, STR_ARG(name));
		/* One invalid name would make it refuse the whole list. */
		if (!key[strspn(key, LABEL_CHARACTERS)] && value.p && url_decode(&l->arena, value, true, &value))
			jw_strn(&l->w, key, value);
	}
}

static bool on_task(void *arg, struct str key UNUSED, struct str value)
{
	struct target_listing *l = arg;
	dcos_ViewName t;
	if (pb_read(&l->arena, dcos_ViewName_fields, value, &t, NULL) != 0)
		return true;
	for (size_t i = 0; i < t.ports_count; i++) {
		const char *endpoint = endpoint_of(&t, i);
		if (!endpoint)
			continue;
		out_target(l, host_of(&t, &t.ports[i]), t.ports[i].number);
		out_endpoint(l, str_of(endpoint));
		jw_str(&l->w, "task_id", t.task_id ? t.task_id : "");
		jw_str(&l->w, "task_name", t.name ? t.name : "");
		jw_str(&l->w, "framework_name", t.framework ? t.framework : "");
		jw_end(&l->w);
		jw_end(&l->w);
	}
	return true;
}

struct target_search { const char *task_id, *own_ip; char *url; };

static bool find_url(void *arg, struct str key UNUSED, struct str value)
{
	struct target_search *s = arg;
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewName t;
	if (!memmem(value.p, value.len, s->task_id, strlen(s->task_id)) ||       /* faster than decoding */
	    pb_read(&a, dcos_ViewName_fields, value, &t, NULL) != 0 ||
	    !cstr_eq(t.task_id, s->task_id) || !cstr_eq(t.agent_ip, s->own_ip))
		return true;
	for (size_t i = 0; i < t.ports_count && !s->url; i++) {
		const char *endpoint = endpoint_of(&t, i);
		if (endpoint)
			s->url = xasprintf("http://%s:%u/%s", host_of(&t, &t.ports[i]), t.ports[i].number,
					   endpoint + (endpoint[0] == '/'));
	}
	return false;
}

char *targets_url_of(const struct logs *lg, const char *task_id)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct target_search s = { task_id, lg->node.ip, NULL };
	if (task_id && view_begin(lg->node.view, &txn, NULL) == 0)
		(void)view_each(txn, dcos_ViewTable_VIEW_NAME, find_url, &s, NULL);
	return s.url;
}

void targets_get(struct http_req *r)
{
	struct logs *lg = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	AUTO_TXN struct kv_txn *txn = NULL;
	struct target_listing l = { .lg = lg, .arena = ARENA_INIT, .w = jw_start(&out) };
	jw_arr(&l.w, NULL);
	if (view_begin(lg->node.view, &txn, NULL) == 0) {
		(void)view_each(txn, dcos_ViewTable_VIEW_MASTER, on_master, &l, NULL);
		(void)view_each(txn, dcos_ViewTable_VIEW_AGENT, on_agent, &l, NULL);
		(void)view_each(txn, dcos_ViewTable_VIEW_NAME, on_task, &l, NULL);
	}
	jw_end(&l.w);
	map_fini(&l.nodes);
	arena_fini(&l.arena);
	http_reply_json(r, 200, &out);
}
