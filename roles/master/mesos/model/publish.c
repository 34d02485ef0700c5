/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes the model as view rows. changed.c records what changed in a turn, and each row is
 * written once at the turn's end. A name row is deleted when its task ends; task and framework rows
 * stay as long as their history is kept.
 */
#include <arpa/inet.h>

#include "net/limits.h"
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/check.h"
#include "roles/master/mesos/model/maintenance.h"
#include "roles/master/mesos/model/publish.h"
#include "roles/master/mesos/model/tasks.h"
#include "roles/node/access/permissions.h"

#define LOADED_AT_ONCE 200             /* loaded tasks written per turn; takes milliseconds */
#define TASK_ROW_BYTES (LIMIT_VIEW_ENTRY_BYTES - 16 * KIB)     /* statuses beyond it are left out; the rest is for ids */

/* ---- acts ---- */

/* `key` and `row` must already be in the outbox's arena. */
static void put(struct model *m, dcos_ViewTable table, struct str key, struct str row)
{
	outbox_put(&m->out, (struct act){ .kind = ACT_VIEW_PUT, .number = table, .key = key, .payload = row });
}

/* Keeps the row that the previous leader wrote. */
static void keep(struct model *m, dcos_ViewTable table, struct str key)
{
	outbox_put(&m->out, (struct act){ .kind = ACT_VIEW_KEEP, .number = table, .key = key });
}

/* ---- rows ---- */

static mesos_v1_Resource *rows_of(struct arena *arena, const struct resource_set *p,
				  pb_size_t *out_count)
{
	size_t count;
	mesos_v1_Resource *rows = resource_set_to_v1(arena, p, NULL, false, &count);
	*out_count = (pb_size_t)count;
	return rows;
}

void publish_agent_row(const struct model *m, const struct agent *a, struct arena *arena, dcos_ViewAgent *out)
{
	mesos_v1_AgentInfo *info = arena_new(arena, mesos_v1_AgentInfo);
	*info = *a->info;
	if (a->slot != ALLOC_NONE) {
		size_t count;
		info->resources = resource_set_to_endpoint(arena, allocator_agent_total(m->alloc, a->slot), &count);
		info->resources_count = (pb_size_t)count;
	}
	*out = (dcos_ViewAgent){
		.info = info, .ip = (char *)a->ip, .has_port = true, .port = a->port,
		.has_active = true, .active = agents_offered(a), .has_deactivated = true, .deactivated = a->life.deactivated,
		.drain = agents_drain_info(arena, a), .has_drain_us = a->life.drain_us != 0, .drain_us = a->life.drain_us,
		.has_registered_us = a->registered_us != 0, .registered_us = a->registered_us,
		.has_reregistered_us = a->reregistered_us != 0, .reregistered_us = a->reregistered_us,
		.node = (char *)a->node, .version = (char *)a->version, .key = (char *)a->key,
		.public_ip = a->public_ip[0] ? (char *)a->public_ip : NULL,
		.has_recovered = a->sm.state == AGENT_RECOVERED, .recovered = a->sm.state == AGENT_RECOVERED,
		.has_suspect = a->suspect, .suspect = a->suspect, .has_lost = a->lost_us != 0, .lost = a->lost_us != 0,
		.has_from_backup = a->from_backup, .from_backup = a->from_backup,
	};
}

static void write_agent(struct model *m, const struct agent *a)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	dcos_ViewAgent row;
	if (a->sm.state == AGENT_UNREACHABLE) {
		publish_agent_gone(m, a);
		return;
	}
	publish_agent_row(m, a, &arena, &row);
	put(m, dcos_ViewTable_VIEW_AGENT, outbox_text(&m->out, a->id), outbox_encode(&m->out, dcos_ViewAgent_fields, &row));
}

void publish_holding_row(const struct agent *a, struct arena *arena, dcos_ViewHolding *out)
{
	struct resource_set used = { 0 };
	size_t offers = 0;
	*out = (dcos_ViewHolding){ 0 };
	agents_used(a, &used);
	out->used = rows_of(arena, &used, &out->used_count);
	out->offered = rows_of(arena, &a->offered, &out->offered_count);
	out->inverse_offers = inverse_offers(arena, a, &out->inverse_offers_count);
	resource_set_fini(&used);
	list_each(&a->offers, it)
		offers++;
	out->offers = arena_array(arena, dcos_ViewOffer, offers);
	list_each(&a->offers, it) {
		const struct offer *o = list_entry(it, struct offer, agent_link);
		dcos_ViewOffer *row = &out->offers[out->offers_count++];
		*row = (dcos_ViewOffer){ .id = o->id, .framework_id = o->framework->id, .role = o->role };
		row->resources = rows_of(arena, &o->r, &row->resources_count);
	}
}

static void write_holding(struct model *m, const struct agent *a)
{
	struct arena arena = ARENA_INIT;
	dcos_ViewHolding row;
	if (a->sm.state == AGENT_UNREACHABLE)
		return;        /* deleted with the agent's row */
	publish_holding_row(a, &arena, &row);
	put(m, dcos_ViewTable_VIEW_HOLDING, outbox_text(&m->out, a->id), outbox_encode(&m->out, dcos_ViewHolding_fields, &row));
	arena_fini(&arena);
}

void publish_framework_row(const struct framework *f, struct arena *arena, dcos_ViewFramework *out)
{
	*out = (dcos_ViewFramework){
		.info = f->info, .has_active = true, .active = f->sm.state == FRAMEWORK_ACTIVE && !f->inactive, .pid = f->pid,
		.has_connected = true, .connected = f->session != NULL,
		.has_registered_us = true, .registered_us = f->registered_us,
		.has_reregistered_us = f->reregistered_us != 0, .reregistered_us = f->reregistered_us,
		.has_unregistered_us = f->unregistered_us != 0, .unregistered_us = f->unregistered_us,
		.constraints = (mesos_v1_scheduler_OfferConstraints *)constraints_message(f->constraints),
	};
	out->used = rows_of(arena, &f->used, &out->used_count);
	out->offered = rows_of(arena, &f->offered, &out->offered_count);
}

/*
 * Writes the scheduler's address for DNS. As in Mesos-DNS, that is the address of its driver, or
 * else its hostname. Host names other than this master's are not resolved.
 */
static void write_scheduler(struct model *m, struct framework *f)
{
	struct str address = str_of(f->pid);         /* "scheduler-1@10.0.0.1:4040" */
	const char *hostname = f->info->hostname;
	char ip[INET_ADDRSTRLEN];
	struct in_addr in;
	uint64_t port = 0;
	(void)str_cut(&address, '@');
	if (!address.p)
		address = str_of(cstr_eq(hostname, m->config.hostname) ? m->config.ip : hostname);
	bool was_named = f->named;
	f->named = f->unregistered_us == 0 && str_put(ip, sizeof(ip), str_cut(&address, ':')) &&
		   inet_pton(AF_INET, ip, &in) == 1;
	if (f->named) {
		dcos_ViewName row = { .framework = f->info->name, .scheduler_ip = ip };
		row.has_scheduler_port = address.p && str_u64(address, &port) && port <= UINT16_MAX;
		row.scheduler_port = (uint32_t)port;
		struct str key = outbox_text(&m->out, f->id);
		put(m, dcos_ViewTable_VIEW_NAME, key, outbox_encode(&m->out, dcos_ViewName_fields, &row));
	} else if (was_named) {
		outbox_put(&m->out, (struct act){ .kind = ACT_VIEW_DEL, .number = dcos_ViewTable_VIEW_NAME,
						  .key = outbox_text(&m->out, f->id) });
	}
}

static void write_framework(struct model *m, struct framework *f)
{
	struct arena arena = ARENA_INIT;
	dcos_ViewFramework row;
	publish_framework_row(f, &arena, &row);
	put(m, dcos_ViewTable_VIEW_FRAMEWORK, outbox_text(&m->out, f->id), outbox_encode(&m->out, dcos_ViewFramework_fields, &row));
	write_scheduler(m, f);
	arena_fini(&arena);
}

bool publish_has_ports(const dcos_ViewName *row) { return row->ports_count > 0 || row->group_networks_count > 0; }

void publish_serving(struct model *m, struct task *t, bool serving, bool has_ports)
{
	t->has_ports = has_ports;
	if (serving && !t->serving && t->has_ports)
		tasks_await(m, t);
	else if (serving && !t->serving)
		tasks_now_visible(m, t);
	t->serving = serving;
	t->visible = t->visible && serving;
}

/* Whether a task without checks is still waiting for its agent to report open ports. */
static bool opens(const struct task *t, const dcos_ViewName *row)
{
	uint16_t port;
	return t->opening && t->state == mesos_v1_TaskState_TASK_RUNNING && !row->has_healthy &&
	       task_published_ports(row, t->agent && t->agent->opens_vhosts, false, &port, 1) > 0;
}

static bool starts(const struct task *t)
{
	return t->state == mesos_v1_TaskState_TASK_STAGING || t->state == mesos_v1_TaskState_TASK_STARTING;
}

/*
 * The edge sends an app's requests to all tasks that name it. A definition can override
 * MARATHON_APP_ID, but not the id of its tasks.
 */
static void correct_app(struct arena *a, const mesos_v1_TaskInfo *info, dcos_ViewName *row)
{
	char *app = row->app_id || row->has_app_since_us ? permission_app_of_task(a, str_of(row->task_id)) : NULL;
	if (!app)
		return;
	bool in_pod = info->executor && info->executor->type == mesos_v1_ExecutorInfo_Type_DEFAULT;
	row->app_id = in_pod ? arena_printf(a, "%s/%s", app, info->name) : app;
}

static void write_name(struct model *m, struct task *t, struct str key, struct arena *arena)
{
	mesos_v1_TaskInfo info;
	mesos_v1_TaskStatus status, *latest = NULL;
	dcos_ViewName row;
	bool away = t->state == mesos_v1_TaskState_TASK_UNREACHABLE;
	size_t known = t->status_count - (away && t->status_count > 0 && t->last_status == t->state);
	if (t->completed || task_state_terminal(t->state)) {
		outbox_put(&m->out, (struct act){ .kind = ACT_VIEW_DEL, .number = dcos_ViewTable_VIEW_NAME, .key = key });
		return;
	}
	if (!t->agent || (starts(t) && !t->draining))
		return;      /* not started, or not yet confirmed: keep any existing row */
	blob_task_outline(&t->info, arena, &info);
	if (task_is_exposed(&info))
		blob_unpack(&t->info, arena, mesos_v1_TaskInfo_fields, &info);
	if (known > 0) {
		latest = &status;
		blob_unpack(&t->statuses[known - 1], arena, mesos_v1_TaskStatus_fields, latest);
	}
	task_view_name(arena, &info, t->framework->info->name, t->agent->ip, latest, t->draining, &row);
	correct_app(arena, &info, &row);
	/* keep the last reported state: it may be its service's only task */
	row.state = (int32_t)(away && latest ? latest->state : t->state);
	row.has_suspect = row.suspect = t->agent->suspect;
	row.has_lost = row.lost = t->agent->lost_us != 0;
	row.has_opening = row.opening = t->withheld || opens(t, &row);
	row.has_kill_grace_us = t->draining && t->kill_grace_us >= 0;
	row.kill_grace_us = t->kill_grace_us;
	publish_serving(m, t, task_takes_connections(&row), publish_has_ports(&row));
	put(m, dcos_ViewTable_VIEW_NAME, key, outbox_encode(&m->out, dcos_ViewName_fields, &row));
}

/* Returns the TaskInfo without `data`, which is large and only for executors. */
static mesos_v1_TaskInfo *shown_info(const struct task *t, struct arena *arena)
{
	mesos_v1_TaskInfo *info = arena_new(arena, mesos_v1_TaskInfo);
	blob_unpack(&t->info, arena, mesos_v1_TaskInfo_fields, info);
	info->data = NULL;
	if (info->executor)
		info->executor->data = NULL;
	return info;
}

void publish_task_row(const struct task *t, struct arena *arena, dcos_ViewTask *out)
{
	mesos_v1_TaskInfo *info = shown_info(t, arena);
	mesos_v1_TaskStatus *statuses = arena_array(arena, mesos_v1_TaskStatus, t->status_count);
	for (size_t i = 0; i < t->status_count; i++)
		blob_unpack(&t->statuses[i], arena, mesos_v1_TaskStatus_fields, &statuses[i]);
	*out = (dcos_ViewTask){
		.info = info, .framework_id = t->framework->id, .has_state = true, .state = (int32_t)t->state,
		.statuses = statuses, .statuses_count = (pb_size_t)t->status_count,
		.container_id = t->container_id, .sandbox = t->sandbox, .has_completed = t->completed, .completed = t->completed,
		.has_status_update_us = true, .status_update_us = t->updated_us,
	};
}

static bool may_have_data(const struct task *t)
{
	struct str rest = blob_view(&t->info), value;
	uint32_t tag;
	while (pb_next_field(&rest, &tag, &value))
		if (tag == mesos_v1_TaskInfo_data_tag || tag == mesos_v1_TaskInfo_executor_tag)
			return true;
	return false;
}

/* Encodes the same bytes as publish_task_row's message, but copies stored blobs directly. */
static struct str encode_task(struct model *m, const struct task *t, struct arena *arena)
{
	struct buf *out = outbox_begin(&m->out);
	if (may_have_data(t))
		part_write(out, dcos_ViewTask_fields, &(dcos_ViewTask){ .info = shown_info(t, arena) });
	else
		pb_put_encoded(out, dcos_ViewTask_info_tag, blob_view(&t->info));
	part_write(out, dcos_ViewTask_fields, &(dcos_ViewTask){
		.framework_id = t->framework->id, .has_state = true, .state = (int32_t)t->state });
	for (size_t i = 0; i < t->status_count; i++)
		if (out->len + blob_view(&t->statuses[i]).len <= TASK_ROW_BYTES)
			pb_put_encoded(out, dcos_ViewTask_statuses_tag, blob_view(&t->statuses[i]));
	part_write(out, dcos_ViewTask_fields, &(dcos_ViewTask){
		.container_id = t->container_id, .sandbox = t->sandbox, .has_completed = t->completed, .completed = t->completed,
		.has_status_update_us = true, .status_update_us = t->updated_us });
	return outbox_end(&m->out);
}

static void write_task(struct model *m, struct task *t, struct arena *arena)
{
	struct str key = publish_task_key(m, t);
	put(m, dcos_ViewTable_VIEW_TASK, key, encode_task(m, t, arena));
	write_name(m, t, key, arena);
	arena_reset(arena);
}

void publish_loaded_task(struct model *m, struct task *t, bool shown)
{
	list_remove(&t->dirty_link);
	list_push(&m->loaded_tasks, &t->dirty_link);
	t->shown = shown;
}

static void write_loaded(struct model *m, struct task *t, struct arena *arena)
{
	if (!t->shown) {
		write_task(m, t, arena);
		return;
	}
	struct str key = publish_task_key(m, t);
	keep(m, dcos_ViewTable_VIEW_TASK, key);
	keep(m, dcos_ViewTable_VIEW_NAME, key);
}

static void sweep(struct model *m)
{
	static const int tables[] = { dcos_ViewTable_VIEW_AGENT, dcos_ViewTable_VIEW_NAME, dcos_ViewTable_VIEW_FRAMEWORK,
				      dcos_ViewTable_VIEW_TASK, dcos_ViewTable_VIEW_HOLDING };
	for (size_t i = 0; i < ARRAY_LEN(tables); i++)
		outbox_put(&m->out, (struct act){ .kind = ACT_VIEW_SWEEP, .number = tables[i] });
	m->sweeps = false;
}

void publish_flush(struct model *m)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;        /* for one row */
	for (struct list *it; (it = list_pop(&m->dirty_agents)); ) {
		agent_check(m, list_entry(it, struct agent, dirty_link));
		write_agent(m, list_entry(it, struct agent, dirty_link));
	}
	for (struct list *it; !m->holdings_wait && (it = list_pop(&m->dirty_holdings)); )
		write_holding(m, list_entry(it, struct agent, held_link));
	for (struct list *it; (it = list_pop(&m->dirty_frameworks)); ) {
		framework_check(m, list_entry(it, struct framework, dirty_link));
		write_framework(m, list_entry(it, struct framework, dirty_link));
	}
	for (struct list *it; (it = list_pop(&m->dirty_tasks)); ) {
		task_check(list_entry(it, struct task, dirty_link));
		write_task(m, list_entry(it, struct task, dirty_link), &arena);
	}
	for (size_t n = 0; n < LOADED_AT_ONCE && !list_empty(&m->loaded_tasks); n++)
		write_loaded(m, list_entry(list_pop(&m->loaded_tasks), struct task, dirty_link), &arena);
	if (m->sweeps && list_empty(&m->loaded_tasks))
		sweep(m);
}

/* ---- metrics ---- */

#define ROW(type, name, field, unit, help) { METRIC_##type, name, offsetof(struct master_metrics, field), unit, help },
const struct metric master_metric_rows[] = { MASTER_METRICS(ROW) };
const size_t master_metric_count = ARRAY_LEN(master_metric_rows);
static_assert(sizeof(struct master_metrics) == ARRAY_LEN(master_metric_rows) * sizeof(double),
	      "one value per row");

static void set_amount(double *total, double *used, double *percent, int64_t total_milli, int64_t used_milli)
{
	*total = (double)total_milli / 1000.0;
	*used = (double)used_milli / 1000.0;
	*percent = total_milli > 0 ? (double)used_milli / (double)total_milli : 0;
}

/* Adds the revocable resources of `all` to `sum`. */
static void add_revocable(const struct resource_set *all, struct resources *sum)
{
	for (size_t i = 0; i < all->count; i++)
		if (all->v[i].kind && all->v[i].kind->revocable)
			resources_add(sum, &all->v[i].r);
}

static void count_agents(struct model *m, struct resources *total)
{
	struct master_metrics *x = &m->metrics;
	x->slaves_active = x->slaves_inactive = x->slaves_connected = x->slaves_disconnected = x->slaves_unreachable = 0;
	list_each(&m->agent_list, it) {
		const struct agent *a = list_entry(it, struct agent, link);
		bool active = a->sm.state == AGENT_ACTIVE;
		if (active)
			resource_set_total(allocator_agent_total(m->alloc, a->slot), total);
		x->slaves_active += agents_offered(a);
		x->slaves_connected += active;
		x->slaves_inactive += a->sm.state == AGENT_DISCONNECTED || (active && a->life.deactivated);
		x->slaves_disconnected += a->sm.state == AGENT_DISCONNECTED;
		x->slaves_unreachable += a->sm.state == AGENT_UNREACHABLE;
	}
}

static void count_frameworks(struct model *m, struct resources *used)
{
	struct master_metrics *x = &m->metrics;
	x->frameworks_active = x->frameworks_inactive = x->frameworks_connected = x->frameworks_disconnected = 0;
	list_each(&m->framework_list, it) {
		const struct framework *f = list_entry(it, struct framework, link);
		bool active = f->sm.state == FRAMEWORK_ACTIVE;
		resource_set_total(&f->used, used);
		x->frameworks_active += active;
		x->frameworks_inactive += !active;
		x->frameworks_connected += f->session != NULL;
		x->frameworks_disconnected += f->session == NULL;
	}
}

static void count_revocable(struct model *m)
{
	struct resources total = { 0 }, used = { 0 };
	struct master_metrics *x = &m->metrics;
	list_each(&m->agent_list, it) {
		const struct agent *a = list_entry(it, struct agent, link);
		if (a->sm.state == AGENT_ACTIVE)
			add_revocable(allocator_agent_total(m->alloc, a->slot), &total);
	}
	list_each(&m->framework_list, it)
		add_revocable(&list_entry(it, struct framework, link)->used, &used);
	set_amount(&x->cpus_revocable_total, &x->cpus_revocable_used, &x->cpus_revocable_percent, total.cpus_milli, used.cpus_milli);
	set_amount(&x->mem_revocable_total, &x->mem_revocable_used, &x->mem_revocable_percent, total.mem_milli, used.mem_milli);
	set_amount(&x->disk_revocable_total, &x->disk_revocable_used, &x->disk_revocable_percent, total.disk_milli, used.disk_milli);
	set_amount(&x->gpus_revocable_total, &x->gpus_revocable_used, &x->gpus_revocable_percent, total.gpus_milli, used.gpus_milli);
	resources_fini(&total);
	resources_fini(&used);
}

/* Sets the gauges of offered plus allocated resources. */
static void count_held(struct model *m, const struct resources *total, const struct resources *used)
{
	struct resources held = { 0 };
	struct master_metrics *x = &m->metrics;
	resources_copy(&held, used);
	list_each(&m->framework_list, it)
		resource_set_total(&list_entry(it, struct framework, link)->offered, &held);
	x->allocator_cpus = (double)total->cpus_milli / 1000.0;
	x->allocator_mem = (double)total->mem_milli / 1000.0;
	x->allocator_disk = (double)total->disk_milli / 1000.0;
	x->allocator_gpus = (double)total->gpus_milli / 1000.0;
	x->allocator_cpus_held = (double)held.cpus_milli / 1000.0;
	x->allocator_mem_held = (double)held.mem_milli / 1000.0;
	x->allocator_disk_held = (double)held.disk_milli / 1000.0;
	x->allocator_gpus_held = (double)held.gpus_milli / 1000.0;
	resources_fini(&held);
}

void publish_metrics(struct model *m)
{
	struct resources total = { 0 }, used = { 0 };
	struct master_metrics *x = &m->metrics;
	count_agents(m, &total);
	count_frameworks(m, &used);
	set_amount(&x->cpus_total, &x->cpus_used, &x->cpus_percent, total.cpus_milli, used.cpus_milli);
	set_amount(&x->mem_total, &x->mem_used, &x->mem_percent, total.mem_milli, used.mem_milli);
	set_amount(&x->disk_total, &x->disk_used, &x->disk_percent, total.disk_milli, used.disk_milli);
	set_amount(&x->gpus_total, &x->gpus_used, &x->gpus_percent, total.gpus_milli, used.gpus_milli);
	count_revocable(m);
	count_held(m, &total, &used);
	x->slave_shutdowns_scheduled = x->slave_unreachable_scheduled;
	x->slave_shutdowns_completed = x->slave_unreachable_completed;
	x->slave_shutdowns_canceled = x->slave_unreachable_canceled;
	x->outstanding_offers = (double)map_count(&m->offers);
	x->offer_filters = (double)allocator_filter_count(m->alloc);
	resources_fini(&total);
	resources_fini(&used);
}
