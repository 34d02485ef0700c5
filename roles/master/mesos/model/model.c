/* SPDX-License-Identifier: Apache-2.0 */
/* The model's lifetime, its timers, and the end of a turn. */
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/agents_int.h"
#include "roles/master/mesos/model/frameworks.h"
#include "roles/master/mesos/model/history.h"
#include "roles/master/mesos/model/maintenance.h"
#include "roles/master/mesos/model/offers.h"
#include "roles/master/mesos/model/publish.h"
#include "roles/master/mesos/model/quota.h"
#include "roles/master/mesos/model/tasks.h"

#include "net/limits.h"

/* ---- lifetime ---- */

void model_init(struct model *m, const struct model_config *config)
{
	*m = (struct model){ .config = *config, .out = OUTBOX_INIT, .alloc = allocator_new(), .awaits = 1,
			      .last_removal_us = INT64_MIN / 2 };
	struct list *heads[] = { &m->agent_list, &m->framework_list, &m->completed_list, &m->pending, &m->launching,
				 &m->dirty_agents, &m->dirty_holdings, &m->dirty_frameworks, &m->dirty_tasks, &m->loaded_tasks,
				 &m->awaiting, &m->lingering, &m->answering,
				 &m->gone_list, &m->removals, &m->drain_looks, &m->maintenance.looks,
				 &m->history.tasks, &m->history.frameworks };
	for (size_t i = 0; i < ARRAY_LEN(heads); i++)
		list_init(heads[i]);
	rules_of_operator(m);
	allocator_ask(m->alloc, frameworks_want, m);
	allocator_batch(m->alloc, OFFERS_AT_ONCE);
	if (m->config.framework_tasks_max == 0)
		m->config.framework_tasks_max = LIMIT_FRAMEWORK_TASKS;
}

static void free_offers(struct model *m)
{
	list_each_safe(&m->framework_list, it)
		offers_drop_of_framework(m, list_entry(it, struct framework, link));
}

void model_stop(struct model *m)
{
	for (struct list *it; (it = list_pop(&m->pending)); ) {
		struct pending *p = list_entry(it, struct pending, link);
		p->drop(p);
	}
}

void model_fini(struct model *m)
{
	model_stop(m);
	free_offers(m);
	maintenance_fini(m);
	list_each_safe(&m->framework_list, it)
		frameworks_free(m, list_entry(it, struct framework, link));
	list_each_safe(&m->completed_list, it)
		frameworks_free(m, list_entry(it, struct framework, link));
	list_each_safe(&m->agent_list, it)
		agents_free(m, list_entry(it, struct agent, link));
	for (size_t i = 0; i < m->ended_count; i++)
		free(m->ended[i]);
	free(m->ended);
	free(m->agent_of);
	free(m->framework_of);
	agent_gone_fini(m);
	history_fini(m);
	map_fini(&m->agents);
	map_fini(&m->agents_at);
	quota_fini(m);
	map_fini(&m->whitelist);
	map_fini(&m->drain_policies);
	weights_fini(m);
	map_fini(&m->frameworks);
	map_fini(&m->offers);
	heap_fini(&m->deadlines);
	allocator_free(m->alloc);
	outbox_fini(&m->out);
}

/* ---- time ---- */

void model_tick(struct model *m)
{
	for (struct heap_node *due; (due = heap_pop_due(&m->deadlines, m->now_us));) {
		struct deadline *d = container_of(due, struct deadline, node);
		d->fn(d, m);
	}
}

int64_t model_due_us(const struct model *m)
{
	if (!list_empty(&m->loaded_tasks) || m->puts_offers_off || m->holdings_wait)
		return m->now_us;
	return MIN(heap_due_us(&m->deadlines), quota_waits(m) ? INT64_MAX : allocator_due_us(m->alloc));
}

/* A dropped connection is open until the turn ends, so an agent may have registered on it since. */
static void forget_dropped(struct model *m)
{
	for (size_t i = 0; i < m->out.count; i++)
		if (m->out.v[i].kind == ACT_DROP)
			agents_gone(m, m->out.v[i].to);
}

void model_flush(struct model *m)
{
	forget_dropped(m);
	agents_drain_flush(m);
	reconcile_more(m);
	const uint64_t offers_before = m->offers_made;
	if (!quota_waits(m) && !m->puts_offers_off)
		offers_make(m);
	m->holdings_wait = m->offers_made - offers_before >= OFFERS_AT_ONCE;
	inverse_flush(m);
	tasks_propose(m);
	history_flush(m);
	publish_flush(m);
	if (m->awaits_more)
		outbox_put(&m->out, (struct act){ .kind = ACT_VIEW_AWAIT, .number = m->awaits++ });
	m->awaits_more = false;
}
