/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Loads a new leader's model: the registry's tables in dependency order, plus task states from the
 * view.
 */
#include "net/base/log.h"
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/frameworks.h"
#include "roles/master/mesos/model/maintenance.h"
#include "roles/master/mesos/model/quota.h"
#include "roles/master/mesos/model/registry.h"
#include "roles/master/mesos/task_cache.h"

/*
 * State for the store's callbacks. An unreadable row stops the load: a partial registry would lose
 * tasks.
 */
struct registry_loading {
	struct model *model;
	struct kv_txn *view;
	struct arena arena;          /* for one row */
	struct err err;
	struct registry_cursor *at;
	size_t left;                 /* rows that may be read in this turn */
};

static bool load_framework(void *arg, struct str key, struct str value)
{
	struct registry_loading *l = arg;
	rec_Framework row;
	if (pb_read(&l->arena, rec_Framework_fields, value, &row, &l->err) == 0)
		frameworks_load(l->model, &row);
	else
		err_wrap(&l->err, "framework '" STR_FMT "'", STR_ARG(key));
	arena_fini(&l->arena);
	return l->err.code == 0;
}

static bool load_agent(void *arg, struct str key, struct str value)
{
	struct registry_loading *l = arg;
	rec_Agent row;
	if (pb_read(&l->arena, rec_Agent_fields, value, &row, &l->err) == 0)
		agents_load(l->model, &row);
	else
		err_wrap(&l->err, "agent '" STR_FMT "'", STR_ARG(key));
	arena_fini(&l->arena);
	return l->err.code == 0;
}

static bool load_agent_life(void *arg, struct str key, struct str value)
{
	struct registry_loading *l = arg;
	rec_AgentLife row;
	if (pb_read(&l->arena, rec_AgentLife_fields, value, &row, &l->err) == 0)
		agents_load_life(l->model, &row);
	else
		err_wrap(&l->err, "drain state of agent '" STR_FMT "'", STR_ARG(key));
	arena_fini(&l->arena);
	return l->err.code == 0;
}

static bool load_maintenance(void *arg, struct str key, struct str value)
{
	struct registry_loading *l = arg;
	rec_Maintenance row;
	(void)key;
	if (pb_read(&l->arena, rec_Maintenance_fields, value, &row, &l->err) == 0)
		maintenance_load(l->model, &row);
	else
		err_wrap(&l->err, "the maintenance schedule");
	arena_fini(&l->arena);
	return l->err.code == 0;
}

/* Unreadable history is skipped: it must not prevent leading. */
static bool load_past_framework(void *arg, struct str key, struct str value)
{
	struct registry_loading *l = arg;
	rec_PastFramework row;
	struct err e = { 0 };
	if (pb_read(&l->arena, rec_PastFramework_fields, value, &row, &e) == 0)
		frameworks_load_past(l->model, &row);
	else
		LOG(WARN, "past framework not readable", "key=" STR_FMT " reason=%s", STR_ARG(key), e.text);
	arena_fini(&l->arena);
	return true;
}

static bool load_intent(void *arg, struct str key, struct str value)
{
	struct registry_loading *l = arg;
	struct stored_task task = { 0 };
	if (task_cache_take(l->at->tasks, l->view, key, value, &task, &l->err) == 0)
		stored_task_load(&task, l->model, key);
	else
		err_wrap(&l->err, "launch '" STR_FMT "'", STR_ARG(key));
	stored_task_fini(&task);
	return l->err.code == 0;
}

static bool load_quota(void *arg, struct str key, struct str value)
{
	struct registry_loading *l = arg;
	mesos_v1_quota_QuotaConfig row;
	if (pb_read(&l->arena, mesos_v1_quota_QuotaConfig_fields, value, &row, &l->err) == 0)
		quota_load(l->model, &row);
	else
		err_wrap(&l->err, "quota of '" STR_FMT "'", STR_ARG(key));
	arena_fini(&l->arena);
	return l->err.code == 0;
}

static bool load_weight(void *arg, struct str key, struct str value)
{
	struct registry_loading *l = arg;
	mesos_v1_WeightInfo row;
	if (pb_read(&l->arena, mesos_v1_WeightInfo_fields, value, &row, &l->err) == 0)
		weights_load(l->model, &row);
	else
		err_wrap(&l->err, "weight of '" STR_FMT "'", STR_ARG(key));
	arena_fini(&l->arena);
	return l->err.code == 0;
}

static const struct { const struct kv_table *table; bool (*fn)(void *arg, struct str key, struct str value); } tables[] = {
	{ &registry_frameworks, load_framework },
	{ &registry_agents, load_agent },
	{ &registry_agents_life, load_agent_life },
	{ &registry_intents, load_intent },
	{ &registry_maintenance, load_maintenance },
	{ &registry_past_frameworks, load_past_framework },
	{ &registry_quotas, load_quota },
	{ &registry_weights, load_weight },
};

static bool load_row(void *arg, struct str key, struct str value)
{
	struct registry_loading *l = arg;
	if (l->left-- == 0) {
		(void)buf_str(&l->at->from, key);
		return false;
	}
	return tables[l->at->table].fn(l, key, value);
}

int registry_load(struct model *m, struct kv_txn *state, struct kv_txn *view, struct registry_cursor *at, size_t rows, struct err *e)
{
	struct registry_loading l = { .model = m, .view = view, .arena = ARENA_INIT, .at = at, .left = rows };
	int rc = 0;
	if (at->tasks)
		task_cache_follow(at->tasks, view);
	while (rc == 0 && l.err.code == 0 && at->table < ARRAY_LEN(tables)) {
		AUTO_BUF struct buf from = at->from;
		at->from = (struct buf)BUF_INIT;
		rc = kv_each(state, tables[at->table].table, buf_view(&from), load_row, &l, e);
		if (at->from.len > 0)
			break;
		at->table++;
	}
	if (rc == 0 && l.err.code != 0)
		*e = l.err;
	return rc == 0 ? l.err.code : rc;
}

bool registry_loaded(const struct registry_cursor *at) { return at->table == ARRAY_LEN(tables); }
