/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The Mesos master's replicated tables (agents, frameworks, launch intents, counters, quotas,
 * weights) and the commands that change them.
 */
#pragma once

#include "store/state.h"

extern const struct kv_table registry_agents;       /* id -> rec.Agent */
extern const struct kv_table registry_agents_life;  /* id -> rec.AgentLife; no row: default state */
extern const struct kv_table registry_maintenance;  /* "all" -> rec.Maintenance */
extern const struct kv_table registry_past_tasks;   /* "framework id/number" -> rec.PastTask */
extern const struct kv_table registry_past_frameworks;   /* id -> rec.PastFramework */
extern const struct kv_table registry_frameworks;   /* id -> rec.Framework */
extern const struct kv_table registry_intents;      /* "framework id/task id" -> rec.Intent */
extern const struct kv_table registry_quotas;       /* role -> mesos.v1.quota.QuotaConfig */
extern const struct kv_table registry_weights;      /* role -> mesos.v1.WeightInfo */

extern const struct op_row registry_ops[];          /* on mesos_tables */
extern const size_t registry_op_count;

struct model;
/* The progress of loading the registry. */
struct registry_cursor {
	size_t table;
	struct buf from;            /* key of the next row; empty: the first */
	struct task_cache *tasks;   /* borrowed; may be NULL */
};
#define REGISTRY_CURSOR_INIT { .from = BUF_INIT }
/*
 * Loads the next `rows` rows into a fresh model. The registry must not change until
 * registry_loaded. `view`: the view as the previous leader left it. An unreadable row is an error,
 * because a partial registry would lose tasks.
 */
int registry_load(struct model *m, struct kv_txn *state, struct kv_txn *view, struct registry_cursor *at, size_t rows, struct err *e);
bool registry_loaded(const struct registry_cursor *at);
/* Registers the tables and commands. Call before store_start. */
void registry_register(struct store *s);
