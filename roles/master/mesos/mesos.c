/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The Mesos master's lifecycle: it loads its model from the store on becoming leader, and frees it
 * on losing leadership. turn.c feeds the model and executes its acts. This file also answers
 * queries from other subsystems.
 */
#include "roles/master/mesos/mesos.h"

#include "gen/version.h"
#include "net/base/log.h"
#include "net/base/rnd.h"
#include "net/base/time.h"
#include "net/limits.h"
#include "roles/master/mesos/model/maintenance.h"
#include "roles/master/mesos/mesos_int.h"
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/frameworks.h"
#include "roles/master/mesos/model/offers.h"
#include "roles/master/mesos/model/operations.h"
#include "roles/master/mesos/model/publish.h"
#include "roles/master/mesos/model/quota.h"
#include "roles/master/mesos/model/registry.h"
#include "roles/master/mesos/model/tasks.h"
#include "roles/master/mesos/task_cache.h"
#include "roles/master/quorum/leadership.h"
#include "roles/master/quorum/quorum.h"
#include "roles/mesos/v1_shapes.h"
#include "store/disk.h"

#define READ_ROWS 200                      /* registry rows per turn; takes milliseconds */
#define READ_AHEAD_PAUSE_US (20 * MSEC)    /* between those turns on a follower */
#define BURST_CHANGE_US 200                /* between changes of the view in a burst */

/* ---- following ---- */

/* In a burst of launches, a task would be decoded for each of its states, and delay replication. */
static bool in_burst(struct mesos *ms, uint64_t seq)
{
	int64_t now_us = loop_now_us(ms->loop);
	bool burst = seq - ms->looked.seq > (uint64_t)(now_us - ms->looked.us) / BURST_CHANGE_US;
	ms->looked.seq = seq;
	ms->looked.us = now_us;
	return burst;
}

static void on_read_ahead(struct loop_timer *t)
{
	struct mesos *ms = container_of(t, struct mesos, read_ahead);
	AUTO_TXN struct kv_txn *state = NULL;
	AUTO_TXN struct kv_txn *view = NULL;
	bool more = false;
	if (!ms->tasks)
		ms->tasks = task_cache_new();
	if (store_read(ms->master->store, &state, NULL) == 0 && view_begin(ms->master->node.view, &view, NULL) == 0) {
		task_cache_follow(ms->tasks, view);
		more = !in_burst(ms, view_version_in(view).seq) && task_cache_fill(ms->tasks, state, view, READ_ROWS);
	}
	loop_timer_start_lazy(ms->loop, t, more ? READ_AHEAD_PAUSE_US : SEC, on_read_ahead);
}

static void read_ahead_start(struct mesos *ms)
{
	if (!ms->master->config.only)
		loop_timer_start_lazy(ms->loop, &ms->read_ahead, SEC, on_read_ahead);
}

/* ---- leading ---- */

static int read_some(struct mesos *ms, struct err *e)
{
	AUTO_TXN struct kv_txn *state = NULL;
	AUTO_TXN struct kv_txn *view = NULL;
	int rc = store_read(ms->master->store, &state, e);
	if (rc == 0)
		rc = view_begin(ms->master->node.view, &view, e);
	return rc == 0 ? registry_load(ms->coming, state, view, &ms->read, READ_ROWS, e) : rc;
}

static void on_read_more(struct loop_timer *t)
{
	struct mesos *ms = container_of(t, struct mesos, read_more);
	struct err e = { 0 };
	ms->coming->now_us = loop_now_us(ms->loop);
	ms->coming->unix_us = loop_unix_us(ms->loop);
	if (read_some(ms, &e) != 0) {
		err_wrap(&e, "read the registry in '%s'", ms->master->node.config->state_dir);
		exit(node_die("master", &e));      /* let another master take over */
	}
	if (!registry_loaded(&ms->read)) {
		loop_timer_start(ms->loop, t, 0, on_read_more);
		return;
	}
	task_cache_free(MOVE(ms->tasks));
	ms->read.tasks = NULL;
	timing_add(&ms->fetch, time_now_us() - ms->read_since_us);
	ms->ready(ms->ready_arg);
}

void mesos_prepare(struct mesos *ms, void (*ready)(void *arg), void *arg)
{
	const struct master *m = ms->master;
	struct model_config c = {
		.master_id = m->id, .ip = m->node.ip, .hostname = m->node.hostname, .version = MESOS_VERSION,
		.port = m->config.mesos_port, .ping_timeout_us = m->config.agent_ping_timeout_us,
		.ping_misses_max = m->config.max_agent_ping_timeouts, .offer_timeout_us = m->config.offer_timeout_us,
		.reregister_rate = leadership_return_rate(m), .digests_pass = m->config.agent_reregister_rate == 0,
		.removal_pause_us = m->config.agent_removal_pause_us,
		.min_allocatable = m->config.min_allocatable, .region = m->config.region, .missing_max = m->config.missing_max,
	};
	if (identity_derive(&ms->master->node, IDENTITY_CLUSTER, "launches", c.seal_key, &(struct err){ 0 }) != 0)
		rnd_bytes(c.seal_key, sizeof(c.seal_key));       /* then only this leader accepts its seals */
	uint64_t seed;
	assert(!ms->model && !ms->coming);
	ms->coming = xcalloc(1, sizeof(*ms->coming));
	model_init(ms->coming, &c);
	rnd_bytes(&seed, sizeof(seed));
	allocator_random(ms->coming->alloc, m->config.random_roles, m->config.random_frameworks, seed);
	ms->read_since_us = time_now_us();
	ms->read = (struct registry_cursor)REGISTRY_CURSOR_INIT;
	ms->read.tasks = ms->tasks;
	loop_timer_stop(&ms->read_ahead);
	ms->ready = ready;
	ms->ready_arg = arg;
	on_read_more(&ms->read_more);
}

static void prepare_stop(struct mesos *ms)
{
	loop_timer_stop(&ms->read_more);
	buf_fini(&ms->read.from);
	if (ms->coming)
		model_fini(ms->coming);
	free(MOVE(ms->coming));
}

/* Reloads the whitelist. An unreadable file changes nothing: a partial list would stop offers. */
static void on_whitelist(struct loop_timer *t)
{
	struct mesos *ms = container_of(t, struct mesos, whitelist);
	AUTO_BUF struct buf hosts = BUF_INIT;
	struct err e = { 0 };
	if (disk_read_file(&disk_real, ms->master->config.whitelist, LIMIT_WHITELIST_BYTES, &hosts, &e) == 0)
		rules_whitelist(mesos_enter(ms), buf_view(&hosts));
	else
		LOG(WARN, "cannot read the whitelist; keeping the last one", "reason=%s", e.text);
	loop_timer_start_lazy(ms->loop, t, 5 * SEC, on_whitelist);
}

static void start_leading(struct mesos *ms)
{
	assert(ms->coming && registry_loaded(&ms->read));
	ms->model = MOVE(ms->coming);
	(void)mesos_enter(ms);
	agents_recovery_start(ms->model);
	history_read_start(ms);
	quota_recovery_start(ms->model);
	if (ms->master->config.whitelist)
		on_whitelist(&ms->whitelist);
	mesos_masters_changed(ms);
}

static void stop_leading(struct mesos *ms)
{
	operator_stream_stop(ms);
	machine_ask_stop(ms);
	history_read_stop(ms);
	loop_timer_stop(&ms->whitelist);
	turn_stop(ms);
}

void mesos_lead(struct mesos *ms, bool leads)
{
	if (!leads) {
		prepare_stop(ms);
		read_ahead_start(ms);
	}
	if (leads == (ms->model != NULL))
		return;
	if (leads)
		start_leading(ms);
	else
		stop_leading(ms);
}

/* ---- lifetime ---- */

static double length(const struct list *l)
{
	double n = 0;
	list_each(l, it)
		n++;
	return n;
}

static size_t voters(struct quorum *q)
{
	struct quorum_master all[STORE_MEMBERS_MAX];
	size_t count = quorum_masters(q, all), n = 0;
	for (size_t i = 0; i < count; i++)
		n += all[i].voter;
	return n;
}

static void refresh_metrics(void *arg)
{
	struct mesos *ms = arg;
	if (ms->model) {
		publish_metrics(ms->model);
		ms->metrics = ms->model->metrics;
	}
	ms->metrics.queued_changes = ms->metrics.queued_dispatches = length(&ms->proposals);
	ms->metrics.queued_messages = (double)drivers_waiting(ms->drivers);
	ms->metrics.queued_http_requests = (double)ms->rates.waiting - ms->metrics.queued_messages;
	ms->metrics.operator_followers = length(&ms->followers);
	ms->metrics.http_cache_hits = (double)documents_shared(ms->documents);
	ms->metrics.registry_bytes = (double)store_bytes(ms->master->store);
	ms->metrics.tasks_read_ahead = (double)task_cache_count(ms->tasks);
	ms->metrics.ensemble_size = (double)voters(ms->master->quorum);
	ms->metrics.log_recovered = ms->metrics.ensemble_size > 0;
	ms->metrics.elected = ms->model != NULL;
	ms->metrics.uptime_secs = (double)(loop_unix_us(ms->loop) - ms->master->node.started_unix_us) / 1e6;
}

static void more_metrics(void *arg, metric_fn *fn, void *fn_arg)
{
	struct mesos *ms = arg;
	if (ms->model)
		counts_each(ms->model, fn, fn_arg);
	timing_tell(&ms->allocation, "allocator/mesos/allocation_run_ms",
		    "duration of an allocator run, including sending its offers", fn, fn_arg);
	timing_tell(&ms->latency, "allocator/mesos/allocation_run_latency_ms",
		    "delay from a change to the allocator run", fn, fn_arg);
	timing_tell(&ms->fetch, "registrar/state_fetch_ms",
		    "time to load the state on becoming leader", fn, fn_arg);
	timing_tell(&ms->store, "registrar/state_store_ms",
		    "time until a majority of masters has a change", fn, fn_arg);
	system_load_tell(fn, fn_arg);
}

struct mesos *mesos_new(struct master *m)
{
	struct mesos *ms = xcalloc(1, sizeof(*ms));
	ms->master = m;
	ms->loop = m->node.loop;
	ms->spare = (struct outbox)OUTBOX_INIT;
	list_init(&ms->conns);
	list_init(&ms->scheds);
	list_init(&ms->dead_conns);
	list_init(&ms->dead_scheds);
	list_init(&ms->proposals);
	list_init(&ms->held);
	list_init(&ms->late);
	list_init(&ms->large_calls);
	list_init(&ms->awaits);
	list_init(&ms->followers);
	list_init(&ms->asks);
	ms->documents = documents_new(ms);
	registry_register(m->store);
	read_ahead_start(ms);
	metrics_add(&m->node.metrics, (struct metric_set){ master_metric_rows, master_metric_count, &ms->metrics, refresh_metrics, ms, more_metrics });
	return ms;
}

void mesos_free(struct mesos *ms)
{
	if (!ms)
		return;
	mesos_lead(ms, false);
	loop_timer_stop(&ms->read_ahead);
	task_cache_free(ms->tasks);
	drivers_free(ms->drivers);
	turn_free(ms);
	if (documents_free(ms->documents))
		acls_free(ms->acls);
	log_toggle_stop(&ms->log);
	credentials_fini(&ms->credentials);
	rates_fini(&ms->rates);
	free(ms);
}

int mesos_sorter(const char *name, bool *out_random, struct err *e)
{
	*out_random = strcmp(name, "random") == 0;
	return *out_random || strcmp(name, "drf") == 0 ? 0 : err_set(e, E_USAGE, "unknown sorter '%s' (expected drf or random)", name);
}

int mesos_read_rates(struct mesos *ms, struct err *e)
{
	const char *given = ms->master->config.rate_limits;
	AUTO_BUF struct buf text = BUF_INIT;
	bool json = given && str_starts(str_trim(str_of(given)), STR("{"));
	int rc = 0;
	if (!given)
		return 0;
	if (json)
		buf_puts(&text, given);
	else
		rc = disk_read_file(&disk_real, cstr_starts(given, "file://") ? given + strlen("file://") : given, MIB, &text, e);
	if (rc == 0)
		rc = rates_parse(buf_view(&text), &ms->rates, e);
	return rc == 0 ? 0 : err_wrap(e, "--rate-limits");
}

/* ---- queries ---- */

static const struct task *task_named(struct mesos *ms, const char *framework_id, const char *task_id)
{
	const struct framework *f = ms->model ? frameworks_find(ms->model, framework_id) : NULL;
	return f ? tasks_find(f, task_id) : NULL;
}

bool mesos_task_visible(struct mesos *ms, const char *framework_id, const char *task_id)
{
	const struct task *t = task_named(ms, framework_id, task_id);
	return t && t->visible;
}

struct str mesos_task_info(struct mesos *ms, const char *framework_id, const char *task_id)
{
	const struct task *t = task_named(ms, framework_id, task_id);
	return t ? blob_view(&t->info) : STR("");
}

void mesos_each_agent(struct mesos *ms, bool (*fn)(void *arg, const mesos_v1_AgentInfo *info, const struct resources *total,
						     const struct resources *free), void *arg)
{
	bool more = true;
	if (!ms->model)
		return;
	list_each(&ms->model->agent_list, it) {
		const struct agent *a = list_entry(it, struct agent, link);
		struct resource_set left;
		struct resources total = { 0 }, free_part = { 0 };
		if (!more)
			break;
		if (a->sm.state != AGENT_ACTIVE)
			continue;
		allocator_agent_free(ms->model->alloc, a->slot, &left);
		resource_set_total(&left, &free_part);
		resource_set_total(&a->offered, &free_part);
		resource_set_total(allocator_agent_total(ms->model->alloc, a->slot), &total);
		more = fn(arg, a->info, &total, &free_part);
		resource_set_fini(&left);
		resources_fini(&total);
		resources_fini(&free_part);
	}
}

static struct unreachable_agent unreachable_of(const struct agent *a)
{
	return (struct unreachable_agent){ .id = a->id, .name = a->node ? a->node : a->info->hostname, .ip = a->ip, .since_us = a->unreachable_us };
}

bool mesos_unreachable(struct mesos *ms, const char *agent_id, struct unreachable_agent *out)
{
	const struct agent *a = ms && ms->model ? agents_find(ms->model, agent_id) : NULL;
	if (!a || a->sm.state != AGENT_UNREACHABLE || a->going)
		return false;
	*out = unreachable_of(a);
	return true;
}

void mesos_each_unreachable(struct mesos *ms, void (*fn)(void *arg, const struct unreachable_agent *a), void *arg)
{
	if (!ms || !ms->model)
		return;
	list_each(&ms->model->agent_list, it) {
		const struct agent *a = list_entry(it, struct agent, link);
		struct unreachable_agent row = unreachable_of(a);
		if (a->sm.state == AGENT_UNREACHABLE && !a->going)
			fn(arg, &row);
	}
}

bool mesos_agent_address(struct mesos *ms, const char *agent_id, const char **out_host, const char **out_ip)
{
	const struct agent *a = ms->model ? agents_find(ms->model, agent_id) : NULL;
	if (!a || !a->info || !a->info->hostname || !a->ip[0])
		return false;
	*out_host = a->info->hostname;
	*out_ip = a->ip;
	return true;
}

void mesos_agent_use(struct mesos *ms, const char *agent_id, int64_t *out_cpus, int64_t *out_mem, int64_t *out_cpus_used, int64_t *out_mem_used)
{
	const struct agent *a = ms->model ? agents_find(ms->model, agent_id) : NULL;
	struct resources total = { 0 }, unused = { 0 };
	struct resource_set left = { 0 };
	if (a && a->slot != ALLOC_NONE) {
		resource_set_total(allocator_agent_total(ms->model->alloc, a->slot), &total);
		allocator_agent_free(ms->model->alloc, a->slot, &left);
		resource_set_total(&left, &unused);
		resource_set_total(&a->offered, &unused);
	}
	*out_cpus = total.cpus_milli;
	*out_mem = total.mem_milli;
	*out_cpus_used = total.cpus_milli - unused.cpus_milli;
	*out_mem_used = total.mem_milli - unused.mem_milli;
	resource_set_fini(&left);
	resources_fini(&total);
	resources_fini(&unused);
}

bool mesos_agent_spare(struct mesos *ms, const char *agent_id, struct resources *out)
{
	return mesos_agent_usable(ms, agent_id, (const char *[]){ "*" }, 1, out);
}

bool mesos_agent_usable(struct mesos *ms, const char *agent_id, const char *const *roles,
			size_t role_count, struct resources *out)
{
	const struct agent *a = ms->model ? agents_find(ms->model, agent_id) : NULL;
	struct resource_set left = { 0 };
	*out = (struct resources){ 0 };
	if (!a || a->sm.state != AGENT_ACTIVE || a->slot == ALLOC_NONE)
		return false;
	allocator_agent_free(ms->model->alloc, a->slot, &left);
	resource_set_add(&left, &a->offered);
	for (size_t i = 0; i < role_count; i++) {
		const struct resources *free_ = resource_set_find(&left, roles[i]);
		if (free_)
			resources_add(out, free_);
	}
	resource_set_fini(&left);
	return true;
}

struct resources mesos_quota_left(struct mesos *ms, const char *role)
{
	return ms->model ? quota_left(ms->model, role) : (struct resources){ 0 };
}

/* Looks the address up in the view, on a master that does not lead. */
static bool agent_addr_of_view(struct mesos *ms, const char *agent_id, struct sock_addr *out)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	AUTO_TXN struct kv_txn *txn = NULL;
	dcos_ViewAgent row;
	struct str value;
	struct err e;
	return agent_id[0] && view_begin(ms->master->node.view, &txn, &e) == 0 &&
	       view_get(txn, dcos_ViewTable_VIEW_AGENT, str_of(agent_id), &value, &e) == 0 &&
	       pb_read(&arena, dcos_ViewAgent_fields, value, &row, &e) == 0 && row.ip && !row.from_backup && row.port <= UINT16_MAX &&
	       sock_addr_parse(out, row.ip, (uint16_t)row.port, &e) == 0;
}

bool mesos_agent_addr(struct mesos *ms, const char *agent_id, struct sock_addr *out)
{
	struct err e;
	if (!ms->model)
		return agent_addr_of_view(ms, agent_id, out);
	const struct agent *a = agents_find(ms->model, agent_id);
	return a && !a->from_backup && a->port <= UINT16_MAX && sock_addr_parse(out, a->ip, (uint16_t)a->port, &e) == 0;
}
