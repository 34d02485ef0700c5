/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/roster.h"

#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"

static void forget_nodes(struct roster *r)
{
	map_each(&r->nodes, it) {
		struct roster_node *n = it->value;
		map_fini(&n->keys);
		free(n);
	}
	map_clear(&r->nodes);
	map_clear(&r->keys);
}

void roster_fini(struct roster *r)
{
	forget_nodes(r);
	map_fini(&r->nodes);
	map_fini(&r->keys);
	*r = (struct roster){ .complete = false };
}

static struct roster_node *node_at(struct roster *r, const char *ip)
{
	struct roster_node *n = map_find_c(&r->nodes, ip);
	if (!n) {
		n = xcalloc(1, sizeof(*n));
		(void)map_put_c(&r->nodes, ip, n);
	}
	return n;
}

static bool add_master(void *roster, struct str key UNUSED, struct str value)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct roster *r = roster;
	dcos_ViewMaster row;
	if (pb_read(&a, dcos_ViewMaster_fields, value, &row, NULL) != 0 || !row.ip)
		return true;
	node_at(r, row.ip)->is_master = true;
	return true;
}

static bool add_agent(void *roster, struct str key UNUSED, struct str value)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct roster *r = roster;
	dcos_ViewAgent row;
	if (pb_read(&a, dcos_ViewAgent_fields, value, &row, NULL) != 0 || !row.ip ||
	    row.from_backup)
		return true;
	struct roster_node *n = node_at(roster, row.ip);
	n->agent_presumed_up = !row.suspect && !row.lost;
	n->agent_connected = n->agent_presumed_up && !row.recovered;
	if (row.key && row.key[0]) {
		(void)map_put_c(&n->keys, row.key, n);
		(void)map_put_c(&r->keys, row.key, n);
	}
	return true;
}

static void roster_on_change(void *arg, int table, struct str key, struct str value)
{
	struct roster *r = arg;
	if (table != dcos_ViewTable_VIEW_MASTER && table != dcos_ViewTable_VIEW_AGENT)
		return;
	if (!value.p)
		r->complete = false; /* a removal does not tell the address */
	else if (table == dcos_ViewTable_VIEW_MASTER)
		(void)add_master(r, key, value);
	else
		(void)add_agent(r, key, value);
}

static void catch_up(struct roster *r, struct view *v)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e;
	if (!v || view_begin(v, &txn, &e) != 0)
		return;
	if (r->complete && view_changes(txn, r->seen, roster_on_change, r, &r->seen, &e) != 0)
		r->complete = false;
	if (r->complete)
		return;
	forget_nodes(r);
	r->seen = view_version_in(txn);
	r->complete = view_each(txn, dcos_ViewTable_VIEW_MASTER, add_master, r, &e) == 0 &&
		      view_each(txn, dcos_ViewTable_VIEW_AGENT, add_agent, r, &e) == 0;
}

const struct roster_node *roster_recall(const struct roster *r, const char *ip)
{
	return map_find_c(&r->nodes, ip);
}

const struct roster_node *roster_find(struct roster *r, struct view *v, const char *ip)
{
	catch_up(r, v);
	return roster_recall(r, ip);
}

bool roster_has_key(struct roster *r, struct view *v, const char *key)
{
	catch_up(r, v);
	return map_find_c(&r->keys, key) != NULL;
}
