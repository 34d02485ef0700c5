/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Serves /registrar(1)/registry, the replicated state as Mesos' Registry. With 50,000 agents it has
 * many megabytes, so it is streamed a few rows per turn, at the client's pace. Each turn reads the
 * current state. Source: Mesos' registrar.cpp and registry.proto.
 */
#include "net/json.h"
#include "net/protobuf/pb_json.h"
#include "roles/master/mesos/mesos_int.h"
#include "roles/master/mesos/model/frameworks.h"
#include "roles/master/mesos/model/registry.h"

#define ROWS 50                          /* per turn */

struct registry_telling {                         /* in the request's arena */
	struct loop_timer timer;
	struct mesos *ms;
	struct http_req *req;
	size_t section;                  /* index into sections[] */
	struct buf last;                 /* key of the last row read */
	bool begun;                      /* the section has a row */
	size_t rows;                     /* read in this turn */
	struct buf out;
	struct kv_txn *txn;              /* of this turn */
};

/* ---- rows: each adds elements to its section's list, or nothing ---- */

static void put(struct registry_telling *t, const char *key, const struct pb_json_type *type, const void *msg, const char *more)
{
	size_t before = t->out.len;
	buf_printf(&t->out, "%s%s%s%s", t->begun ? "," : "", key ? "{\"" : "", key ? key : "", key ? "\":" : "");
	if (pb_json_write(&t->out, type, msg) != 0) {
		t->out.len = before;
		return;
	}
	buf_printf(&t->out, "%s%s", more, key ? "}" : "");
	t->begun = true;
}

/* Returns an agent's drain and deactivation state as JSON members, each with a leading comma. */
static const char *said_of(struct registry_telling *t, struct arena *a, const char *id)
{
	AUTO_BUF struct buf drain = BUF_INIT;
	rec_AgentLife life;
	struct str value;
	struct err e;
	if (kv_get(t->txn, &registry_agents_life, str_of(id), &value, &e) != 0 || pb_read(a, rec_AgentLife_fields, value, &life, &e) != 0)
		return "";
	if (!life.drain || pb_json_write(&drain, &mesos_v1_DrainInfo_json, life.drain) != 0)
		return life.deactivated ? ",\"deactivated\":true" : "";
	return arena_printf(a, ",\"drain_info\":%s,\"deactivated\":true", buf_cstr(&drain));
}

static void put_time(struct registry_telling *t, struct arena *a, const char *id, int64_t us, const char *more)
{
	mesos_v1_AgentID agent = { (char *)id };
	put(t, "id", &mesos_v1_AgentID_json, &agent, arena_printf(a, ",\"timestamp\":{\"nanoseconds\":%lld}%s", (long long)us * 1000, more));
}

static void put_agent(struct registry_telling *t, struct arena *a, struct str value)
{
	rec_Agent row;
	struct err e;
	if (pb_read(a, rec_Agent_fields, value, &row, &e) == 0 && !row.has_unreachable_us)
		put(t, "info", &mesos_v1_AgentInfo_json, row.info, said_of(t, a, row.id));
}

static void put_unreachable(struct registry_telling *t, struct arena *a, struct str value)
{
	rec_Agent row;
	struct err e;
	AUTO_BUF struct buf host = BUF_INIT;
	if (pb_read(a, rec_Agent_fields, value, &row, &e) != 0 || !row.has_unreachable_us)
		return;
	struct jw w = jw_start(&host);
	jw_str(&w, NULL, row.info->hostname);
	/* "hostname" and "pid" are our extensions: no other document names an unreachable agent. */
	put_time(t, a, row.id, row.unreachable_us,
		 arena_printf(a, ",\"hostname\":%s,\"pid\":\"slave(1)@%s:%u\"%s", buf_cstr(&host),
			      row.ip ? row.ip : "", row.port, said_of(t, a, row.id)));
}

static void put_gone(struct registry_telling *t, struct arena *a, struct str value)
{
	rec_AgentLife row;
	struct err e;
	if (pb_read(a, rec_AgentLife_fields, value, &row, &e) == 0 && row.has_gone_us)
		put_time(t, a, row.id, row.gone_us, "");
}

static bool is_down(const rec_Maintenance *row, const mesos_v1_MachineID *id)
{
	for (size_t i = 0; i < row->down_count; i++)
		if (cstr_eq(row->down[i].hostname, id->hostname) && cstr_eq(row->down[i].ip, id->ip))
			return true;
	return false;
}

static void put_machines(struct registry_telling *t, struct arena *a, struct str value)
{
	rec_Maintenance row;
	struct err e;
	if (pb_read(a, rec_Maintenance_fields, value, &row, &e) != 0 || !row.schedule)
		return;
	for (size_t i = 0; i < row.schedule->windows_count; i++) {
		mesos_v1_maintenance_Window *w = &row.schedule->windows[i];
		for (size_t k = 0; k < w->machine_ids_count; k++) {
			mesos_v1_MachineInfo info = {
				.id = &w->machine_ids[k], .unavailability = w->unavailability, .has_mode = true,
				.mode = is_down(&row, &w->machine_ids[k]) ? mesos_v1_MachineInfo_Mode_DOWN : mesos_v1_MachineInfo_Mode_DRAINING,
			};
			put(t, "info", &mesos_v1_MachineInfo_json, &info, "");
		}
	}
}

static void put_schedule(struct registry_telling *t, struct arena *a, struct str value)
{
	rec_Maintenance row;
	struct err e;
	if (pb_read(a, rec_Maintenance_fields, value, &row, &e) == 0 && row.schedule)
		put(t, NULL, &mesos_v1_maintenance_Schedule_json, row.schedule, "");
}

static void put_weight(struct registry_telling *t, struct arena *a, struct str value)
{
	mesos_v1_WeightInfo row;
	struct err e;
	if (pb_read(a, mesos_v1_WeightInfo_fields, value, &row, &e) == 0)
		put(t, "info", &mesos_v1_WeightInfo_json, &row, "");
}

static void put_quota(struct registry_telling *t, struct arena *a, struct str value)
{
	mesos_v1_quota_QuotaConfig row;
	struct err e;
	if (pb_read(a, mesos_v1_quota_QuotaConfig_fields, value, &row, &e) == 0)
		put(t, NULL, &mesos_v1_quota_QuotaConfig_json, &row, "");
}

static const struct {
	const char *begin, *end;
	const struct kv_table *table;
	void (*fn)(struct registry_telling *t, struct arena *a, struct str value);
} sections[] = {
	{ "\"slaves\":{\"slaves\":[",        "]}", &registry_agents,      put_agent },
	{ ",\"unreachable\":{\"slaves\":[",  "]}", &registry_agents,      put_unreachable },
	{ ",\"gone\":{\"slaves\":[",         "]}", &registry_agents_life, put_gone },
	{ ",\"machines\":{\"machines\":[",   "]}", &registry_maintenance, put_machines },
	{ ",\"schedules\":[",                "]",  &registry_maintenance, put_schedule },
	{ ",\"weights\":[",                  "]",  &registry_weights,     put_weight },
	{ ",\"quota_configs\":[",            "]",  &registry_quotas,      put_quota },
};

/* ---- streaming ---- */

static bool look(void *arg, struct str key, struct str value)
{
	struct registry_telling *t = arg;
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (t->last.len > 0 && str_eq(buf_view(&t->last), key))
		return true;
	sections[t->section].fn(t, &a, value);
	buf_reset(&t->last);
	buf_str(&t->last, key);
	return ++t->rows < ROWS;
}

static void end(struct registry_telling *t)
{
	loop_timer_stop(&t->timer);
	buf_fini(&t->last);
	buf_fini(&t->out);
}

static void on_gone(struct http_req *r) { end(r->user); }

static void on_turn(struct loop_timer *timer)
{
	struct registry_telling *t = container_of(timer, struct registry_telling, timer);
	struct http_req *r = t->req;
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	int rc = store_read(t->ms->master->store, &txn, &e);
	t->txn = txn;
	t->rows = 0;
	while (rc == 0 && t->rows < ROWS && t->section < ARRAY_LEN(sections)) {
		if (t->last.len == 0)
			buf_puts(&t->out, sections[t->section].begin);
		rc = kv_each(txn, sections[t->section].table, buf_view(&t->last), look, t, &e);
		if (rc != 0 || t->rows == ROWS)
			break;
		buf_puts(&t->out, sections[t->section++].end);
		buf_reset(&t->last);
		t->begun = false;
	}
	if (rc != 0) {                   /* a partial document must not look complete */
		r->gone = r->drained = NULL;
		end(t);
		http_stream_abort(r);
		return;
	}
	bool over = t->section == ARRAY_LEN(sections);
	if (over)
		buf_puts(&t->out, "}");
	bool room = http_stream_write(r, t->out.data, t->out.len);
	buf_reset(&t->out);
	if (over) {
		r->gone = r->drained = NULL;
		end(t);
		http_stream_end(r);
	} else if (room) {
		loop_timer_start(t->ms->loop, &t->timer, 0, on_turn);
	}
}

static void on_drained(struct http_req *r)
{
	struct registry_telling *t = r->user;
	loop_timer_start(t->ms->loop, &t->timer, 0, on_turn);
}

void registry_get(struct http_req *r)
{
	struct mesos *ms = r->arg;
	struct registry_telling *t = arena_new(&r->arena, struct registry_telling);
	if (!mesos_leads_or_redirect(ms, r) || !mesos_permits(r, ACTION_VIEW_ROLE, NULL))
		return;
	*t = (struct registry_telling){ .ms = ms, .req = r, .last = BUF_INIT, .out = BUF_INIT };
	buf_puts(&t->out, "{\"master\":{\"info\":");
	(void)pb_json_write(&t->out, &mesos_v1_MasterInfo_json, model_master_info(ms->model, &r->arena));     /* small */
	buf_puts(&t->out, "},");
	r->user = t;
	r->gone = on_gone;
	r->drained = on_drained;
	http_stream_start(r, 200, "application/json", -1);
	loop_timer_start(ms->loop, &t->timer, 0, on_turn);
}
