/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/discovery/records_view.h"

#include "net/base/log.h"
#include "net/protobuf/pb_util.h"

static int put_master(struct records *r, struct arena *a, struct str key, struct str value, struct err *e)
{
	dcos_ViewMaster m;
	int rc = value.p ? pb_read(a, dcos_ViewMaster_fields, value, &m, e) : 0;
	records_put_master(r, key, value.p && rc == 0 ? &m : NULL);
	return rc;
}

static int put_agent(struct records *r, struct arena *a, struct str key, struct str value, struct err *e)
{
	dcos_ViewAgent agent;
	int rc = value.p ? pb_read(a, dcos_ViewAgent_fields, value, &agent, e) : 0;
	records_put_agent(r, key, value.p && rc == 0 ? &agent : NULL);
	return rc;
}

static int put_task(struct records_view *v, struct arena *a, struct str key, struct str value, struct err *e)
{
	dcos_ViewName t;
	int rc = value.p ? pb_read(a, dcos_ViewName_fields, value, &t, e) : 0;
	const dcos_ViewName *row = value.p && rc == 0 ? &t : NULL;
	records_put_task(&v->records, key, row);
	(void)group_tasks_put(&v->groups, key, row, loop_now_us(v->rows.loop));
	return rc;
}

static void on_row(struct view_rows *rows, int table, struct str key, struct str value)
{
	struct records_view *v = container_of(rows, struct records_view, rows);
	struct records *r = &v->records;
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e = { 0 };
	if (table == dcos_ViewTable_VIEW_OVERLAY) {
		if (str_eq_c(key, OVERLAY_NETWORKS_KEY))
			v->groups.range = private_range_in_row(value);
		return;
	}
	int rc = table == dcos_ViewTable_VIEW_MASTER ? put_master(r, &a, key, value, &e)
		 : table == dcos_ViewTable_VIEW_AGENT ? put_agent(r, &a, key, value, &e) : put_task(v, &a, key, value, &e);
	if (rc != 0)
		LOG(WARN, "skipped a row of the view", "table=%d key=" STR_FMT " reason=%s", table, STR_ARG(key), e.text);
}

static void on_settled(struct view_rows *rows)
{
	struct records_view *v = container_of(rows, struct records_view, rows);
	/* A serial far ahead of the clock would make secondaries ignore the zone after our restart. */
	v->records.serial = MAX(v->records.serial + v->copied, (uint32_t)(loop_unix_us(rows->loop) / SEC));
	v->copied = false;
	if (v->settled)
		v->settled(v);
}

void records_view_start(struct records_view *v, struct node *n, const char *role, void (*settled)(struct records_view *v))
{
	static const int tables[] = { dcos_ViewTable_VIEW_MASTER, dcos_ViewTable_VIEW_AGENT, dcos_ViewTable_VIEW_NAME, dcos_ViewTable_VIEW_OVERLAY, 0 };
	v->settled = settled;
	v->groups = (struct group_tasks){ .node_ip = n->ip };
	v->rows = (struct view_rows){ .loop = n->loop, .view = n->view, .tables = tables, .row = on_row, .settled = on_settled };
	records_init(&v->records, n->ip4, (uint32_t)(loop_unix_us(n->loop) / SEC));
	view_rows_start(&v->rows, role);
}

void records_view_stop(struct records_view *v)
{
	if (!v->rows.loop)
		return;
	view_rows_stop(&v->rows);
	records_fini(&v->records);
	group_tasks_fini(&v->groups);
}
