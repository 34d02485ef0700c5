/* SPDX-License-Identifier: Apache-2.0 */
/* Publishes the masters as view rows: one leader, and its followers. */
#include "net/base/log.h"
#include "roles/master/mesos/mesos_int.h"
#include "roles/master/quorum/quorum.h"
#include "roles/node/machine/public_ip.h"

static void put_master(struct master *m, dcos_ViewMaster *v)
{
	AUTO_BUF struct buf row = BUF_INIT;
	struct quorum_master all[STORE_MEMBERS_MAX];
	struct err e = { 0 };
	size_t count = quorum_masters(m->quorum, all);
	v->trouble = NULL;
	v->has_all_upgraded = true;
	v->all_upgraded = true;                  /* otherwise nodes of 0.6.0 would leave TLS out */
	for (size_t i = 0; i < count; i++) {
		if (strcmp(all[i].host, v->ip) != 0)
			continue;
		if (all[i].name[0])
			v->node = all[i].name;
		if (all[i].trouble[0])
			v->trouble = all[i].trouble;
		if (all[i].connected && !all[i].self)
			v->public_ip = all[i].public_ip[0] ? all[i].public_ip : NULL;
	}
	if (pb_write(dcos_ViewMaster_fields, v, &row, &e) == 0)
		view_put(m->node.view, dcos_ViewTable_VIEW_MASTER, str_of(v->ip), buf_view(&row));
}

/* State for publishing the other masters as followers and removing former masters' rows. */
struct other_masters {
	struct mesos *ms;
	const dcos_Leader *all;        /* the current masters; empty if not known yet */
	struct map have;               /* by ip */
};

static bool is_master(const dcos_Leader *all, struct str ip)
{
	for (size_t i = 0; i < all->masters_count; i++)
		if (str_eq_c(ip, all->masters[i].ip))
			return true;
	return all->masters_count == 0;
}

static bool look_at_other(void *arg, struct str key, struct str value)
{
	struct other_masters *o = arg;
	struct view *view = o->ms->master->node.view;
	AUTO_ARENA struct arena arena = ARENA_INIT;
	dcos_ViewMaster v;
	struct err e;
	if (str_eq_c(key, o->ms->master->node.ip))
		return true;
	if (pb_read(&arena, dcos_ViewMaster_fields, value, &v, &e) != 0 || !v.ip || !is_master(o->all, key)) {
		view_del(view, dcos_ViewTable_VIEW_MASTER, key);
		return true;
	}
	v.leader = v.has_elected_us = false;
	put_master(o->ms->master, &v);
	(void)map_put(&o->have, key, o);
	return true;
}

static void add_other(struct other_masters *o, const dcos_MasterAddress *a)
{
	struct master *m = o->ms->master;
	dcos_ViewMaster v = { .ip = a->ip, .has_leader = true, .has_rpc_port = true, .rpc_port = a->rpc_port, .hostname = a->ip,
			      .cluster = m->node.config->cluster };
	if (a->ip && strcmp(a->ip, m->node.ip) != 0 && !map_find_c(&o->have, a->ip))
		put_master(m, &v);
}

static void publish_self(struct master *m)
{
	char public_ip[INET_ADDRSTRLEN];
	dcos_ViewMaster v = {
		.ip = m->node.ip, .id = m->id, .has_leader = true, .leader = true, .has_port = true, .port = m->config.mesos_port,
		.node = m->node.name, .hostname = m->node.hostname, .cluster = m->node.config->cluster,
		.has_start_us = true, .start_us = m->node.started_unix_us, .has_elected_us = true, .elected_us = m->elected_unix_us,
		.has_rpc_port = true, .rpc_port = m->config.rpc_port,
		.cluster_id = (char *)store_cluster_id(m->store),
		.public_ip = public_ip_read(&m->node, public_ip),
	};
	put_master(m, &v);
}

/* Writes all rows in one transaction, so that the view always shows exactly one leader. */
void mesos_masters_changed(struct mesos *ms)
{
	struct master *m = ms->master;
	AUTO_ARENA struct arena arena = ARENA_INIT;
	AUTO_TXN struct kv_txn *txn = NULL;
	dcos_Leader all = { 0 };
	struct other_masters o = { .ms = ms, .all = &all };
	struct err e = { 0 };
	if (!ms->model)
		return;
	quorum_addresses(m->quorum, &arena, &all);
	if (view_begin(m->node.view, &txn, &e) != 0 || view_each(txn, dcos_ViewTable_VIEW_MASTER, look_at_other, &o, &e) != 0)
		LOG(WARN, "cannot read the masters from the view", "reason=%s", e.text);
	for (size_t i = 0; i < all.masters_count; i++)
		add_other(&o, &all.masters[i]);
	publish_self(m);
	map_fini(&o.have);
}
