/* SPDX-License-Identifier: Apache-2.0 */
/* Tasks and their status updates, see tasks.h. */
#include "roles/agent/tasks.h"

#include "net/base/log.h"
#include "net/base/rnd.h"
#include "net/limits.h"
#include "net/tls/seal.h"
#include "roles/agent/checkpoint.h"
#include "roles/mesos/logged.h"
#include "roles/node/access/permissions.h"
#include "roles/node/metrics/tally_send.h"
#include "roles/runtime/command.h"
#include "roles/agent/external.h"
#include "roles/agent/gc.h"
#include "roles/agent/nested/parent.h"
#include "roles/agent/sandbox.h"
#include "roles/agent/trial_room.h"
#include "roles/agent/volume_report.h"
#include "roles/mesos/task_status.h"
#include "roles/node/access/acls.h"

#define RESEND_MIN_US (10 * SEC)             /* as in Mesos: 10 s, doubling up to 10 min */
#define RESEND_MAX_US (10 * MINUTE)
#define UPDATES_KEPT 8                       /* per task; beyond that, old check results are dropped */
#define EXECUTOR_UPDATES_KEPT 128            /* higher for custom executors, whose updates may carry data */
#define UNWRITTEN UINT64_MAX                 /* status_update.seq before the write */

struct status_update {
	struct list link;
	uint8_t uuid[16];
	mesos_v1_TaskState state;
	struct buf status;               /* mesos.v1.TaskStatus */
	uint64_t seq;                    /* the checkpoint write that contains it */
	bool reported;                   /* by a supervisor or executor, which keeps it until it is on disk */
	bool confirmed;                  /* acknowledged to the executor */
	bool sent;
	bool acknowledged;               /* by the scheduler, before it was on disk */
};

static const struct container_events events;

/* ---- creation and lookup ---- */

struct task *task_find(const struct agent *a, const char *framework_id, const char *task_id)
{
	AUTO_FREE char *key = xasprintf("%s/%s", framework_id ? framework_id : "", task_id ? task_id : "");
	return map_find_c(&a->by_key, key);
}

struct task *task_of_container(const struct container *c) { return c->events == &events ? c->owner : NULL; }

/* Whether the task gets its own container instead of running in its executor's. */
static bool has_container(const mesos_v1_TaskInfo *info) { return !info || !info->executor || executor_is_default(info->executor); }

static struct task *task_alloc(struct agent *a)
{
	struct task *t = xcalloc(1, sizeof(*t));
	*t = (struct task){ .agent = a, .arena = ARENA_INIT_LASTING, .secrets = ARENA_INIT, .created_unix_us = loop_unix_us(a->node.loop),
			    .state = mesos_v1_TaskState_TASK_STAGING, .resend_us = RESEND_MIN_US, .latest = BUF_INIT, .history = BUF_INIT };
	list_init(&t->updates);
	return t;
}

static void use_container(struct task *t, struct container *c)
{
	assert(!t->container && c->owner == t);
	t->container = c;
	t->framework = c->framework;
	t->info = c->info;
	t->framework_id = c->framework_id;
	t->task_id = c->task_id;
	t->executor_id = c->executor_id;
	t->container_id = c->id;
	t->sandbox = c->sandbox;
	t->created_unix_us = c->created_unix_us;
}

static int copy(struct task *t, const mesos_v1_FrameworkInfo *framework, const mesos_v1_TaskInfo *info, const char *container_id,
		const char *sandbox, struct err *e)
{
	t->framework = framework;
	t->info = info;
	int rc = container_copy_info(&t->arena, &t->secrets, &t->framework, &t->info, &t->whole, e);
	if (rc != 0)
		return rc;
	t->framework_id = t->framework->id->value;
	t->task_id = t->info->task_id->value;
	t->executor_id = t->info->executor->executor_id->value;
	t->container_id = arena_strdup(&t->arena, container_id);
	AUTO_FREE char *usual = sandbox_path(t->agent, t->framework_id, t->executor_id, container_id);
	t->sandbox = arena_strdup(&t->arena, sandbox ? sandbox : usual);
	return 0;
}

static void enlist(struct task *t)
{
	t->key = arena_printf(&t->arena, "%s/%s", t->framework_id, t->task_id);
	list_push(&t->agent->tasks, &t->link);
	(void)map_put_c(&t->agent->by_key, t->key, t);
}

bool task_release_id(struct task *t)
{
	if (!(t->container ? t->container->removing : t->removing))
		return false;
	(void)map_remove_c(&t->agent->by_key, t->key);
	t->key = arena_printf(&t->arena, "/%s/%s", t->container_id, t->task_id);
	(void)map_put_c(&t->agent->by_key, t->key, t); /* the map also counts the tasks */
	return true;
}

static void discard(struct task *t)
{
	arena_fini(&t->secrets);
	arena_fini(&t->arena);
	free(t);
}

struct task *task_new(struct agent *a, const mesos_v1_FrameworkInfo *framework, const mesos_v1_TaskInfo *info, const char *container_id,
		      const char *sandbox, struct err *e)
{
	struct task *t = task_alloc(a);
	struct container *c = has_container(info) ? container_new(a, framework, info, container_id, sandbox, &events, t, e) : NULL;
	if (has_container(info) ? !c : copy(t, framework, info, container_id, sandbox, e) != 0) {
		discard(t);
		return NULL;
	}
	if (c)
		use_container(t, c);
	enlist(t);
	return t;
}

void task_keep_seal(struct task *t, const char *seal) { t->seal = seal ? arena_strdup(&t->arena, seal) : NULL; }

static void update_free(struct status_update *u)
{
	list_remove(&u->link);
	buf_fini(&u->status);
	free(u);
}

/* Frees the task but not its container. */
static void task_free(struct task *t)
{
	while (!list_empty(&t->updates))
		update_free(list_entry(t->updates.next, struct status_update, link));
	loop_timer_stop(&t->deadline);
	loop_timer_stop(&t->resend);
	list_remove(&t->opening_link);
	list_remove(&t->executor_link);
	(void)map_remove_c(&t->agent->by_key, t->key);
	list_remove(&t->link);
	buf_fini(&t->latest);
	buf_fini(&t->history);
	discard(t);
}

void task_handed_on(struct task *t)
{
	t->whole = NULL;
	arena_fini(&t->secrets);
}

bool task_is_queued(const struct task *t) { return t->container ? t->container->phase == CONTAINER_PREPARING : !t->given && !t->terminal; }

uint64_t task_on_disk(const struct task *t) { return t->container ? t->container->on_disk : t->on_disk; }

/* ---- checkpoint row ---- */

static int copy_status(struct arena *a, const struct buf *bytes, mesos_v1_TaskStatus *out, struct err *e)
{
	return pb_read(a, mesos_v1_TaskStatus_fields, buf_view(bytes), out, e);
}

static int fill_row(const struct task *t, struct arena *a, rec_CheckpointTask *row, struct err *e)
{
	size_t count = 0;
	int rc = 0;
	list_each(&t->updates, it)
		count++;
	row->seal = t->seal;
	row->unacknowledged = arena_array(a, mesos_v1_TaskStatus, count + 1);
	list_each(&t->updates, it)
		if (rc == 0)
			rc = copy_status(a, &list_entry(it, struct status_update, link)->status, &row->unacknowledged[row->unacknowledged_count++], e);
	if (rc == 0 && t->latest.len > 0) {
		row->latest = arena_new(a, mesos_v1_TaskStatus);
		rc = copy_status(a, &t->latest, row->latest, e);
	}
	if (rc == 0 && t->history.len > 0) {
		row->past = arena_new(a, rec_TaskPast);
		rc = pb_read(a, rec_TaskPast_fields, buf_view(&t->history), row->past, e);
	}
	return rc;
}

static void mark_written(struct task *t, uint64_t seq)
{
	assert(seq > 0 && seq != UNWRITTEN);
	list_each(&t->updates, it) {
		struct status_update *u = list_entry(it, struct status_update, link);
		u->seq = u->seq == UNWRITTEN ? seq : u->seq;
	}
}

/*
 * Encrypts the TaskInfo with its secret values, which a queued task needs when its executor
 * subscribes, even after an agent restart. Uses this node's key and binds the result to the row.
 */
static int seal_whole(const struct task *t, const char *key, struct arena *a, pb_bytes_array_t **out, struct err *e)
{
	AUTO_BUF struct buf plain = BUF_INIT, sealed = BUF_INIT;
	uint8_t by[SEAL_KEY_BYTES];
	if (t->given || t->terminal || !t->whole)
		return 0;
	int rc = identity_derive(&t->agent->node, IDENTITY_NODE, "secrets of tasks", by, e);
	if (rc == 0)
		rc = pb_write(mesos_v1_TaskInfo_fields, t->whole, &plain, e);
	if (rc == 0)
		rc = seal_write_by_key(by, str_of(key), buf_view(&plain), &sealed, e);
	if (rc == 0)
		*out = pb_bytes_put(a, buf_view(&sealed));
	return rc;
}

int task_unseal(struct agent *a, struct arena *arena, struct str key, rec_CheckpointTask *row, struct err *e)
{
	AUTO_BUF struct buf plain = BUF_INIT;
	uint8_t by[SEAL_KEY_BYTES];
	if (!row->sealed)
		return 0;
	int rc = identity_derive(&a->node, IDENTITY_NODE, "secrets of tasks", by, e);
	if (rc == 0)
		rc = seal_open_by_key(by, key, pb_bytes_view(row->sealed), &plain, e);
	row->task = arena_new(arena, mesos_v1_TaskInfo);
	return rc == 0 ? pb_read(arena, mesos_v1_TaskInfo_fields, buf_view(&plain), row->task, e) : rc;
}

/* Returns the row key of a task without a container: the executor's container id plus task id. */
static char *row_key(const struct task *t) { return xasprintf("%s/%s", t->container_id, t->task_id); }

static void on_saved(void *arg, uint64_t seq)
{
	struct task *t = arg;
	assert(seq > t->on_disk);
	t->on_disk = seq;
	task_step(t);
}

uint64_t task_save(struct task *t)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e = { 0 };
	if (t->container)
		return container_save(t->container);
	if (t->removing)
		return 0;
	rec_CheckpointTask row = {
		.framework_id = t->framework_id, .framework = (mesos_v1_FrameworkInfo *)t->framework,
		.task = (mesos_v1_TaskInfo *)t->info, .container_id = t->container_id, .sandbox = t->sandbox,
		.has_kill_requested = true, .kill_requested = t->kill_wanted, .has_unix_us = true, .unix_us = t->created_unix_us,
		.has_terminal = true, .terminal = t->terminal,
	};
	AUTO_FREE char *key = row_key(t);
	int rc = fill_row(t, &a, &row, &e);
	if (rc == 0)
		rc = seal_whole(t, key, &a, &row.sealed, &e);
	if (rc != 0) {
		LOG(ERROR, "cannot encode a task's checkpoint", "row=%s reason=%s", key, e.text);
		return 0;
	}
	uint64_t seq = checkpoint_write_task(t->agent->checkpoint, key, &row, str_n(NULL, 0), on_saved, t);
	if (seq > 0)
		mark_written(t, seq);
	return seq;
}

uint64_t task_move(struct task *t, const struct container *to)
{
	AUTO_FREE char *old = row_key(t);
	assert(!t->container);
	(void)checkpoint_write(t->agent->checkpoint, &checkpoint_task_table, old, NULL, NULL, NULL);
	t->container_id = arena_strdup(&t->arena, to->id);
	t->sandbox = arena_strdup(&t->arena, to->sandbox);
	return task_save(t);
}

/* ---- queueing updates ---- */

static void count_end(struct agent *a, mesos_v1_TaskState s)
{
	switch (s) {
	case mesos_v1_TaskState_TASK_FAILED: a->metrics.tasks_failed++; break;
	case mesos_v1_TaskState_TASK_FINISHED: a->metrics.tasks_finished++; break;
	case mesos_v1_TaskState_TASK_KILLED: a->metrics.tasks_killed++; break;
	case mesos_v1_TaskState_TASK_GONE: a->metrics.tasks_gone++; break;
	default: a->metrics.tasks_lost++; break;
	}
}

static struct status_update *find_update(struct task *t, const uint8_t *uuid, size_t len)
{
	list_each(&t->updates, it) {
		struct status_update *u = list_entry(it, struct status_update, link);
		if (len == sizeof(u->uuid) && memcmp(u->uuid, uuid, len) == 0)
			return u;
	}
	return NULL;
}

/* Acknowledges an update to the executor. A task's own container acknowledges its supervisor. */
static void confirm(struct task *t, struct status_update *u)
{
	u->confirmed = t->container || (t->executor && t->executor_calls->acknowledge(t, u->uuid));
}

/*
 * Bounds the queue while no master takes updates: a new check result supersedes the previous one.
 * The sender may drop the older one, since it keeps the newer one until that is on disk.
 */
static void drop_outdated(struct task *t, const mesos_v1_TaskStatus *s)
{
	size_t count = 0, kept = t->container ? UPDATES_KEPT : EXECUTOR_UPDATES_KEPT;
	list_each(&t->updates, it)
		count++;
	struct status_update *last = count > 0 ? list_entry(t->updates.prev, struct status_update, link) : NULL;
	if (count < kept || s->state != mesos_v1_TaskState_TASK_RUNNING || last->state != s->state || !last->reported)
		return;
	confirm(t, last);
	update_free(last);
}

mesos_v1_TaskStatus *task_statuses(struct arena *arena, const struct buf *history, const struct buf *latest, pb_size_t *out_count)
{
	rec_TaskPast before;
	struct err e = { 0 };
	int rc = pb_read(arena, rec_TaskPast_fields, buf_view(history), &before, &e);
	assert(rc == 0);       /* we encoded it ourselves */
	mesos_v1_TaskStatus *rows = arena_array(arena, mesos_v1_TaskStatus, before.statuses_count + 1u);
	for (*out_count = 0; *out_count < before.statuses_count; ++*out_count)
		rows[*out_count] = before.statuses[*out_count];
	if (latest->len > 0 && copy_status(arena, latest, &rows[*out_count], &e) == 0)
		rows[(*out_count)++].data = NULL;
	return rows;
}

/* Moves the latest status into the history when the state changes. */
static void keep_latest(struct task *t)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	rec_TaskPast past;
	struct err e = { 0 };
	past.statuses = task_statuses(&a, &t->history, &t->latest, &past.statuses_count);
	if (past.statuses_count == LIMIT_STATUSES) {
		past.statuses++;
		past.statuses_count--;
	}
	buf_reset(&t->history);
	(void)pb_write(rec_TaskPast_fields, &past, &t->history, &e);     /* on failure the history starts over */
}

#define SAME_KILL_US (5 * MINUTE)        /* health checks may take this long to end a task after a kill */

/* The log role samples only running containers, so it would miss the kill that ends one. */
static void tally_oom_kill(const struct task *t, const mesos_v1_TaskResourceLimitation *used)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *app = permission_app_of_task(&a, str_of(t->task_id));
	struct app_tally kill = { .first_sec = (uint32_t)(loop_unix_us(t->agent->node.loop) / SEC), .figures.of[FIGURE_OOM_KILLS] = 1 };
	if (used && used->resources_count > 0 && used->resources[0].scalar)
		kill.figures.of[FIGURE_MEMORY_PEAK] = (float)(used->resources[0].scalar->value * MIB);
	bool was_sampled = t->container && t->container->sample.oom_kills > 0 &&
			   loop_now_us(t->agent->node.loop) - t->container->sample.oom_us < SAME_KILL_US;
	if (app && !was_sampled && cstr_eq(t->framework->name, "marathon"))
		tally_send(&t->agent->node, app, &kill);
}

/* It would also miss a container that ends between two samples. Only projects have a history. */
static void tally_start(const struct task *t)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *app = permission_app_of_task(&a, str_of(t->task_id));
	const struct app_tally start = { .first_sec = (uint32_t)(loop_unix_us(t->agent->node.loop) / SEC), .figures.of[FIGURE_STARTS] = 1 };
	if (app && strchr(app + 1, '/') && cstr_eq(t->framework->name, "marathon"))
		tally_send(&t->agent->node, app, &start);
}

/* Queues a status update. Returns false if a terminal update was already queued. */
static bool queue(struct task *t, const mesos_v1_TaskStatus *s, bool reported)
{
	struct err e = { 0 };
	if (t->terminal)
		return false;
	assert(!t->removing);            /* the row is removed only after the end */
	if (reported)
		drop_outdated(t, s);
	struct status_update *u = xcalloc(1, sizeof(*u));
	*u = (struct status_update){ .state = s->state, .status = BUF_INIT, .reported = reported, .seq = UNWRITTEN };
	assert(s->uuid && s->uuid->size == sizeof(u->uuid));
	memcpy(u->uuid, s->uuid->bytes, sizeof(u->uuid));
	if (pb_write(mesos_v1_TaskStatus_fields, s, &u->status, &e) != 0) {
		LOG(ERROR, "cannot encode a status update", "task=%s reason=%s", t->task_id, e.text);
		buf_fini(&u->status);
		free(u);
		return false;
	}
	list_push(&t->updates, &u->link);
	if (t->latest.len > 0 && t->state != s->state)
		keep_latest(t);
	buf_reset(&t->latest);
	buf_str(&t->latest, buf_view(&u->status));
	if (s->state == mesos_v1_TaskState_TASK_RUNNING && t->state != s->state) {
		opening_watch(t);
		tally_start(t);
		trial_room_watch(t->agent, t->info);
	}
	t->state = s->state;
	t->terminal = task_state_terminal(s->state);
	if (t->terminal) {
		count_end(t->agent, s->state);
		volume_report_space(t->agent);
	}
	if (t->terminal && s->has_reason && s->reason == mesos_v1_TaskStatus_Reason_REASON_CONTAINER_LIMITATION_MEMORY)
		tally_oom_kill(t, s->limitation);
	LOG(INFO, LOGGED_TASK_STATE, "task=%s state=%s%s%.*s%s", t->task_id, task_state_name(s->state), s->message ? " message=" : "",
	    s->message ? (int)strcspn(s->message, "\n") : 0, s->message ? s->message : "",
	    !s->has_healthy ? "" : s->healthy ? " healthy=true" : " healthy=false");
	return true;
}

static bool framework_can(const struct task *t, mesos_v1_FrameworkInfo_Capability_Type c)
{
	for (size_t i = 0; i < t->framework->capabilities_count; i++)
		if (t->framework->capabilities[i].has_type && t->framework->capabilities[i].type == c)
			return true;
	return false;
}

/* TASK_LOST for frameworks without PARTITION_AWARE. */
static mesos_v1_TaskState state_for(const struct task *t, mesos_v1_TaskState state)
{
	bool is_new = state == mesos_v1_TaskState_TASK_DROPPED || state == mesos_v1_TaskState_TASK_GONE;
	return is_new && !framework_can(t, mesos_v1_FrameworkInfo_Capability_Type_PARTITION_AWARE) ? mesos_v1_TaskState_TASK_LOST : state;
}

/* Adds the agent id, executor id and container status. */
static void complete(const struct task *t, struct arena *a, mesos_v1_TaskStatus *s)
{
	s->agent_id = t->agent->info.id;
	s->executor_id = arena_new(a, mesos_v1_ExecutorID);
	s->executor_id->value = t->executor_id;
	s->container_status = container_status(a, t->agent, t->container_id);
}

/* Queues an agent-generated status with the state, reason, message and limitation of `what`. */
static void report(struct task *t, const mesos_v1_TaskStatus *what)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	uint8_t uuid[16];
	mesos_v1_TaskID id = { .value = t->task_id };
	rnd_bytes(uuid, sizeof(uuid));
	mesos_v1_TaskStatus s = {
		.task_id = &id, .state = state_for(t, what->state), .message = what->message, .has_source = true,
		.source = mesos_v1_TaskStatus_Source_SOURCE_AGENT,
		.has_reason = what->has_reason, .reason = what->reason, .limitation = what->limitation,
		.has_timestamp = true, .timestamp = (double)loop_unix_us(t->agent->node.loop) / 1e6,
		.uuid = pb_bytes_put(&a, str_n((const char *)uuid, sizeof(uuid))),
	};
	complete(t, &a, &s);
	if (queue(t, &s, false))
		(void)task_save(t);
}

void task_refuse(struct task *t, mesos_v1_TaskState state, mesos_v1_TaskStatus_Reason reason, const char *message)
{
	assert(task_state_terminal(state));
	if (t->container)
		(void)container_say(t->container, state, true, reason, message);
	else
		report(t, &(mesos_v1_TaskStatus){ .state = state, .has_reason = true, .reason = reason, .message = (char *)message });
}

void task_end_like(struct task *t, const mesos_v1_TaskStatus *of_container)
{
	if (t->container)
		(void)container_say(t->container, of_container->state, of_container->has_reason, of_container->reason, of_container->message);
	else
		report(t, of_container);
}

void task_refuse_leaving(struct task *t)
{
	task_refuse(t, mesos_v1_TaskState_TASK_DROPPED, mesos_v1_TaskStatus_Reason_REASON_AGENT_DRAINING,
		    "Task was received while agent was already draining");
}

struct run_check {
	const struct acls *acls;
	const char *principal;
};

static bool may_run_as(void *arg, const char *user)
{
	const struct run_check *c = arg;
	return acls_allow(c->acls, c->principal, ACTION_RUN_TASK, user);
}

static const char *refused_user(const struct agent *a, const mesos_v1_FrameworkInfo *f, const mesos_v1_TaskInfo *task)
{
	return task_refused_user(f, task, may_run_as, &(struct run_check){ a->acls, f->principal });
}

bool task_is_allowed(const struct agent *a, const mesos_v1_FrameworkInfo *f, const mesos_v1_TaskInfo *task)
{
	return !refused_user(a, f, task);
}

void task_refuse_unauthorized(struct task *t)
{
	AUTO_FREE char *why = xasprintf("Not authorized: the agent's --acls do not allow run_tasks for '%s'",
					refused_user(t->agent, t->framework, t->info));
	task_refuse(t, mesos_v1_TaskState_TASK_ERROR, mesos_v1_TaskStatus_Reason_REASON_TASK_UNAUTHORIZED, why);
}

/* An update that cannot be sent would hold back all later ones. */
static void drop_oversized_data(const struct task *t, mesos_v1_TaskStatus *s)
{
	if (!s->data || s->data->size <= (size_t)TASK_STATUS_DATA_BYTES)
		return;
	LOG(WARN, "dropped the data of a status update", "task=%s bytes=%zu limit=%d", t->task_id,
	    (size_t)s->data->size, TASK_STATUS_DATA_BYTES);
	s->data = NULL;
}

int task_take_update(struct task *t, const mesos_v1_TaskStatus *s, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	assert(!t->container && t->executor);
	if (!s->uuid || s->uuid->size != 16) {
		t->agent->metrics.invalid_updates++;
		return err_set(e, E_MALFORMED, "an executor's update has no uuid");
	}
	struct status_update *known = find_update(t, s->uuid->bytes, s->uuid->size);
	if (known) {
		known->confirmed = false;        /* a retry: our acknowledgement was lost */
		task_step(t);
		return 0;
	}
	mesos_v1_TaskStatus copy = *s;
	t->agent->metrics.valid_updates++;
	complete(t, &a, &copy);
	drop_oversized_data(t, &copy);
	task_status_trim(&a, &copy);
	if (queue(t, &copy, true)) {
		(void)task_save(t);
		task_step(t);
	} else {
		(void)t->executor_calls->acknowledge(t, s->uuid->bytes);      /* the task has ended */
	}
	return 0;
}

/* ---- container callbacks ---- */

static void on_describe(const struct container *c, dcos_ContainerSpec *s, struct command_input *in)
{
	const struct task *t = c->owner;
	in->member = c->info->executor != NULL;
	s->tells_killing = framework_can(t, mesos_v1_FrameworkInfo_Capability_Type_TASK_KILLING_STATE);
	if (in->member)
		return;
	s->cpus_milli += EXECUTOR_CPUS_MILLI;
	s->mem_bytes += EXECUTOR_MEM_BYTES;
}

static int on_name_sandbox(const struct container *c, struct err *e)
{
	return c->info->executor ? nested_link(c, e) : sandbox_link_latest(c, e);
}

/* Reports progress only if no update is pending; progress is not worth queueing. */
static void on_progress(struct container *c, const char *text)
{
	struct task *t = c->owner;
	if (list_empty(&t->updates))
		report(t, &(mesos_v1_TaskStatus){ .state = mesos_v1_TaskState_TASK_STAGING, .message = (char *)text });
}

static void on_status(struct container *c, const mesos_v1_TaskStatus *s, bool of_supervisor)
{
	struct task *t = c->owner;
	mesos_v1_TaskStatus mine = *s;
	if (find_update(t, s->uuid->bytes, s->uuid->size))
		return;                          /* duplicate: the supervisor missed our ack */
	mine.state = state_for(t, s->state);
	(void)queue(t, &mine, of_supervisor);
	if (t->executor)
		t->executor_calls->status(t);
}

static int on_save(const struct container *c, struct arena *a, rec_CheckpointTask *row, struct err *e) { return fill_row(c->owner, a, row, e); }
static void on_container_saved(struct container *c, uint64_t seq) { mark_written(c->owner, seq); }

/* ---- termination ---- */

void completed_add(struct agent *a, const struct done_task *what)
{
	struct done_task *d = xcalloc(1, sizeof(*d));
	*d = *what;
	list_push(&a->completed, &d->link);
	if (++a->completed_count <= COMPLETED_MAX)
		return;
	struct done_task *old = list_entry(list_pop(&a->completed), struct done_task, link);
	a->completed_count--;
	assert(a->completed_count == COMPLETED_MAX);
	buf_fini(&old->latest);
	buf_fini(&old->history);
	arena_fini(&old->arena);
	free(old);
}

/* Moves the task to the history, which takes over `from`, the arena with its strings. */
static void remember(struct task *t, struct arena *from)
{
	assert(list_empty(&t->updates));         /* the terminal update was acknowledged */
	completed_add(t->agent, &(struct done_task){
		.arena = *from, .framework = t->framework, .info = t->info, .framework_id = t->framework_id, .task_id = t->task_id,
		.executor_id = t->executor_id, .container_id = t->container_id, .sandbox = t->sandbox, .state = t->state, .latest = t->latest,
		.history = t->history,
	});
	t->latest = t->history = (struct buf)BUF_INIT;
	*from = (struct arena)ARENA_INIT;
}

static void on_container_removed(struct container *c)
{
	struct task *t = c->owner;
	if (!c->info->executor)                  /* otherwise it is inside the executor's sandbox */
		gc_later(c->agent->gc, c->sandbox);
	remember(t, &c->arena);
	task_free(t);
}

static void on_removed(void *arg, uint64_t seq UNUSED)
{
	struct task *t = arg;
	assert(t->removing);
	remember(t, &t->arena);
	task_free(t);
}

void task_kill(struct task *t, const int64_t *grace_us)
{
	if (t->container)
		container_kill(t->container, grace_us);
	else if (t->executor && !t->terminal)
		t->executor_calls->kill(t, grace_us);
}

/* ---- sending updates to the master ---- */

/* Whether the task has ended, but its scheduler must not yet give its volumes to another task. */
static bool end_is_withheld(const struct task *t)
{
	if (!t->terminal || !t->container || list_empty(&t->updates))
		return false;
	const struct status_update *end = list_entry(t->updates.prev, struct status_update, link);
	return !end->acknowledged && !external_released(t->container, container_step_later);
}

mesos_v1_TaskStatus *task_status_for_master(struct arena *arena, const struct task *t)
{
	struct err e = { 0 };
	if (end_is_withheld(t)) {
		pb_size_t count;
		mesos_v1_TaskStatus *rows = task_statuses(arena, &t->history, &t->latest, &count);
		return count > 1 ? &rows[count - 2] : NULL;
	}
	mesos_v1_TaskStatus *s = arena_new(arena, mesos_v1_TaskStatus);
	return t->latest.len > 0 && copy_status(arena, &t->latest, s, &e) == 0 ? s : NULL;
}

static void on_resend(struct loop_timer *timer)
{
	struct task *t = container_of(timer, struct task, resend);
	if (!list_empty(&t->updates))
		list_entry(t->updates.next, struct status_update, link)->sent = false;
	t->resend_us = MIN(t->resend_us * 2, RESEND_MAX_US);
	task_step(t);
}

static void send_head(struct task *t, struct status_update *u)
{
	assert(t->updates.next == &u->link && !u->acknowledged);
	assert(!u->sent);
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	mesos_v1_TaskStatus status;
	struct rpc_peer *master = leader_peer(t->agent->leader);
	assert(master && t->agent->registered);
	mesos_v1_TaskState latest = end_is_withheld(t) ? u->state : t->state;
	dcos_TaskUpdate msg = { .framework_id = t->framework_id, .status = &status, .has_latest_state = true,
				.latest_state = (int32_t)latest, .container_id = t->container_id, .sandbox = t->sandbox };
	if (copy_status(&a, &u->status, &status, &e) != 0 || pb_write(dcos_TaskUpdate_fields, &msg, &out, &e) != 0) {
		LOG(ERROR, "update cannot be sent", "task=%s reason=%s", t->task_id, e.text);
		return;
	}
	rpc_send(master, dcos_Method_TASK_UPDATE, buf_view(&out));
	u->sent = true;
	loop_timer_start_lazy(t->agent->node.loop, &t->resend, t->resend_us, on_resend);
}

void tasks_resend_all(struct agent *a)
{
	list_each_safe(&a->tasks, it) {
		struct task *t = list_entry(it, struct task, link);
		list_each(&t->updates, u)
			list_entry(u, struct status_update, link)->sent = false;
		t->resend_us = RESEND_MIN_US;
		task_step(t);
	}
}

void task_acknowledged(struct task *t, const uint8_t *uuid, size_t len)
{
	struct status_update *u = find_update(t, uuid, len);
	if (!u || t->updates.next != &u->link) {
		LOG(DEBUG, "ignoring an unexpected acknowledgement", "task=%s", t->task_id);
		return;
	}
	u->acknowledged = true;
	task_step(t);
}

/*
 * Whether the update can be sent now. It must be on disk, unless it is non-terminal and its sender
 * keeps it: the sender repeats it to a restarted agent, so a lost write loses nothing.
 */
static bool may_send(struct task *t, const struct status_update *u)
{
	bool terminal = task_state_terminal(u->state);
	if (terminal && t->container && !container_gone(t->container))
		return false;
	return !u->sent && !u->acknowledged && (u->seq <= task_on_disk(t) || (u->reported && !terminal)) && t->agent->registered &&
	       leader_peer(t->agent->leader);
}

/* ---- the step function ---- */

static void step_confirm(struct task *t)
{
	list_each(&t->updates, it) {
		struct status_update *u = list_entry(it, struct status_update, link);
		if (u->reported && !u->confirmed && u->seq <= t->on_disk)
			confirm(t, u);
	}
}

/* Asserts the invariants that hold between events. */
static void check(const struct task *t)
{
	assert(t->container ? t->container->owner == t && !t->whole : t->info->executor != NULL);
	assert(!t->executor || (t->executor_calls && list_linked(&t->executor_link)));
	assert(!t->removing || (t->terminal && list_empty(&t->updates)));
	assert(!t->open || !list_linked(&t->opening_link));
	assert(!t->kill_has_grace || t->kill_wanted);
	assert(t->resend_us >= RESEND_MIN_US && t->resend_us <= RESEND_MAX_US);
}

static void step_executor(struct task *t)
{
	check(t);
	if (t->executor)
		t->executor_calls->step(t);
}

/* Returns whether all updates are acknowledged. */
static bool step_updates(struct task *t)
{
	while (!list_empty(&t->updates)) {
		struct status_update *u = list_entry(t->updates.next, struct status_update, link);
		if (!u->acknowledged || u->seq > task_on_disk(t)) {
			if (may_send(t, u))
				send_head(t, u);
			return false;
		}
		update_free(u);
		t->resend_us = RESEND_MIN_US;
		loop_timer_stop(&t->resend);
		/* otherwise the row is about to be removed */
		if (!(t->terminal && list_empty(&t->updates)))
			(void)task_save(t);
	}
	return true;
}

static bool on_container_step(struct container *c)
{
	struct task *t = c->owner;
	step_executor(t);
	return step_updates(t);
}

void task_step(struct task *t)
{
	if (t->container) {
		container_step(t->container);
		return;
	}
	step_executor(t);
	step_confirm(t);
	if (!step_updates(t) || !t->terminal || t->removing)
		return;
	AUTO_FREE char *key = row_key(t);
	t->removing = true;
	(void)checkpoint_write(t->agent->checkpoint, &checkpoint_task_table, key, NULL, on_removed, t);
}

static const struct container_events events = {
	.describe = on_describe, .name_sandbox = on_name_sandbox, .progress = on_progress, .status = on_status, .save = on_save,
	.saved = on_container_saved, .step = on_container_step, .removed = on_container_removed,
};

/* ---- recovery ---- */

static int restore_update(struct task *t, const mesos_v1_TaskStatus *s, struct err *e)
{
	if (!s->uuid || s->uuid->size != 16)
		return err_set(e, E_CORRUPT, "an update has no uuid");
	struct status_update *u = xcalloc(1, sizeof(*u));
	*u = (struct status_update){ .state = s->state, .status = BUF_INIT, .confirmed = true,
				     .reported = s->has_source && s->source == mesos_v1_TaskStatus_Source_SOURCE_EXECUTOR };
	memcpy(u->uuid, s->uuid->bytes, sizeof(u->uuid));
	list_push(&t->updates, &u->link);
	return pb_write(mesos_v1_TaskStatus_fields, s, &u->status, e);
}

static int restore_statuses(struct task *t, const rec_CheckpointTask *row, struct err *e)
{
	int rc = 0;
	if (row->latest) {
		t->state = row->latest->state;
		/* do not wait for its ports again */
		t->open = t->state == mesos_v1_TaskState_TASK_RUNNING;
		rc = pb_write(mesos_v1_TaskStatus_fields, row->latest, &t->latest, e);
	}
	if (rc == 0 && row->past)
		rc = pb_write(rec_TaskPast_fields, row->past, &t->history, e);
	for (size_t i = 0; i < row->unacknowledged_count && rc == 0; i++)
		rc = restore_update(t, &row->unacknowledged[i], e);
	return rc;
}

int task_restore(struct agent *a, const rec_CheckpointTask *row, struct err *e)
{
	struct task *t = task_alloc(a);
	struct container *c = has_container(row->task) ? container_restore(a, row, &events, t, e) : NULL;
	if (has_container(row->task) ? !c : copy(t, row->framework, row->task, row->container_id ? row->container_id : "", row->sandbox, e) != 0) {
		discard(t);
		return e->code;
	}
	if (c)
		use_container(t, c);
	t->created_unix_us = row->unix_us;
	task_keep_seal(t, row->seal);
	t->kill_wanted = row->kill_requested;
	t->terminal = row->terminal;
	t->given = true;
	enlist(t);
	return restore_statuses(t, row, e);
}
