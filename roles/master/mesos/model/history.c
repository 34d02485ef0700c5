/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the most recently completed frameworks, and each framework's most recently ended tasks.
 * Unlike in Mesos, this history is replicated and survives leader changes and restarts. It is
 * written with the turn's other proposals, so it needs no extra sync. Nothing waits for these
 * writes; an entry that is lost with its leader is missing only from the history.
 *
 * A new leader loads past tasks last, a few at a time (history_read.c), oldest first.
 *
 * Ended tasks are kept small: fields that only the executor and the agent need are dropped, and so
 * are oversized ones.
 */
#include <inttypes.h>

#include "net/base/array.h"
#include "roles/master/mesos/model/history.h"
#include "roles/master/mesos/model/publish.h"
#include "roles/master/mesos/model/tasks.h"

#include "net/limits.h"

#define PAST_BYTES (1024 * 1024)               /* per proposal */

/* ---- shrinking ended tasks ---- */

static struct blob pack(const pb_msgdesc_t *fields, const void *msg)
{
	struct blob out = { 0 };
	struct err e = { 0 };
	int rc = blob_pack(&out, fields, msg, &e);
	assert(rc == 0);               /* a subset of a message that was packed before */
	return out;
}

/* Returns a CommandInfo with only the user, or NULL if there is no user. */
static mesos_v1_CommandInfo *user_of(struct arena *arena, const mesos_v1_CommandInfo *c)
{
	if (!c || !c->user)
		return NULL;
	mesos_v1_CommandInfo *out = arena_new(arena, mesos_v1_CommandInfo);
	out->user = c->user;
	return out;
}

static void shorten_info(struct blob *info)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_TaskInfo t;
	blob_task_outline(info, &arena, &t);
	t.check = NULL;
	t.dcos_health_checks_count = 0;
	if (t.executor) {
		mesos_v1_ExecutorInfo *x = arena_new(&arena, mesos_v1_ExecutorInfo);
		x->executor_id = t.executor->executor_id;
		x->name = t.executor->name;
		x->command = user_of(&arena, t.executor->command);
		t.executor = x;
	}
	struct blob kept = pack(mesos_v1_TaskInfo_fields, &t);
	if (kept.len > LIMIT_PAST_TASK_BYTES) {
		t.container = NULL;
		t.discovery = NULL;
		t.health_check = NULL;
		t.labels = NULL;
		blob_fini(&kept);
		kept = pack(mesos_v1_TaskInfo_fields, &t);
	}
	blob_fini(info);
	*info = kept;
}

static void shorten_status(struct blob *status)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_TaskStatus s;
	blob_unpack(status, &arena, mesos_v1_TaskStatus_fields, &s);
	s.uuid = NULL;
	s.check_status = NULL;
	s.dcos_check_results_count = 0;
	if (s.message && strlen(s.message) > LIMIT_PAST_MESSAGE_BYTES)
		s.message = arena_str(&arena, str_n(s.message, LIMIT_PAST_MESSAGE_BYTES));
	struct blob kept = pack(mesos_v1_TaskStatus_fields, &s);
	if (kept.len > LIMIT_PAST_TASK_BYTES) {
		s.labels = NULL;
		s.container_status = NULL;
		blob_fini(&kept);
		kept = pack(mesos_v1_TaskStatus_fields, &s);
	}
	blob_fini(status);
	*status = kept;
}

/* ---- recording ---- */

void history_task_ended(struct model *m, struct task *t)
{
	if (m->history.reign_us == 0)
		m->history.reign_us = m->unix_us;
	shorten_info(&t->info);
	for (size_t i = 0; i < t->status_count; i++)
		shorten_status(&t->statuses[i]);
	t->number = m->history.last = MAX(m->history.last + 1, (uint64_t)m->unix_us);
	list_push(&m->history.tasks, &t->history_link);
}

void history_framework_ended(struct model *m, struct framework *f) { list_push(&m->history.frameworks, &f->history_link); }

static void forget(struct model *m, char *key)
{
	struct task_history *h = &m->history;
	ARRAY_GROW(h->forgotten, h->forgotten_count, h->forgotten_cap, 16);
	h->forgotten[h->forgotten_count++] = key;
}

static char *key_of(const char *framework_id, uint64_t number) { return xasprintf("%s/%016" PRIx64, framework_id, number); }

/* A task that has not been written yet needs no removal. */
void history_task_forgotten(struct model *m, struct task *t)
{
	if (!list_linked(&t->history_link))
		forget(m, key_of(t->framework->id, t->number));
}

void history_framework_forgotten(struct model *m, struct framework *f) { forget(m, xasprintf("%s/", f->id)); }

/* ---- writing ---- */

static size_t add_task(struct model *m, struct arena *arena, const struct task *t, rec_PastTask *out)
{
	mesos_v1_TaskInfo *info = arena_new(arena, mesos_v1_TaskInfo);
	size_t bytes = t->info.len;
	blob_unpack(&t->info, arena, mesos_v1_TaskInfo_fields, info);
	*out = (rec_PastTask){
		.framework_id = t->framework->id, .task = info, .has_state = true, .state = (int32_t)t->state,
		.statuses = arena_array(arena, mesos_v1_TaskStatus, t->status_count), .container_id = t->container_id, .sandbox = t->sandbox,
		.has_updated_us = true, .updated_us = t->updated_us, .has_number = true, .number = t->number,
		.has_reign_us = true, .reign_us = m->history.reign_us,
	};
	for (size_t i = 0; i < t->status_count; i++) {
		blob_unpack(&t->statuses[i], arena, mesos_v1_TaskStatus_fields, &out->statuses[out->statuses_count++]);
		bytes += t->statuses[i].len;
	}
	return bytes;
}

static void add_framework(const struct framework *f, rec_PastFramework *out)
{
	*out = (rec_PastFramework){
		.info = f->info, .has_registered_us = true, .registered_us = f->registered_us,
		.has_reregistered_us = f->reregistered_us != 0, .reregistered_us = f->reregistered_us,
		.has_unregistered_us = true, .unregistered_us = f->unregistered_us,
	};
}

static size_t count(const struct list *l)
{
	size_t n = 0;
	for (const struct list *it = l->next; it != l; it = it->next)
		n++;
	return n;
}

static void propose_some(struct model *m)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct task_history *h = &m->history;
	size_t bytes = 0;
	rec_History msg = {
		.forgotten = h->forgotten, .forgotten_count = (pb_size_t)h->forgotten_count,
		.tasks = arena_array(&arena, rec_PastTask, count(&h->tasks)),
		.frameworks = arena_array(&arena, rec_PastFramework, count(&h->frameworks)),
	};
	for (struct list *it; (it = list_pop(&h->frameworks)); )
		add_framework(list_entry(it, struct framework, history_link), &msg.frameworks[msg.frameworks_count++]);
	while (!list_empty(&h->tasks) && bytes < PAST_BYTES)
		bytes += add_task(m, &arena, list_entry(list_pop(&h->tasks), struct task, history_link), &msg.tasks[msg.tasks_count++]);
	model_propose(m, rec_Op_OP_HISTORY, rec_History_fields, &msg, NULL);
	for (size_t i = 0; i < h->forgotten_count; i++)
		free(h->forgotten[i]);
	h->forgotten_count = 0;
}

void history_flush(struct model *m)
{
	struct task_history *h = &m->history;
	while (!list_empty(&h->tasks) || !list_empty(&h->frameworks) || h->forgotten_count > 0)
		propose_some(m);
}

void history_fini(struct model *m)
{
	for (size_t i = 0; i < m->history.forgotten_count; i++)
		free(m->history.forgotten[i]);
	free(m->history.forgotten);
}

/* ---- loading on a new leader ---- */

void history_trim(struct model *m, struct framework *f)
{
	while (f->completed_count > TASKS_COMPLETED_MAX) {
		struct task *oldest = list_entry(f->completed.next, struct task, completed_link);
		publish_task_gone(m, oldest);
		history_task_forgotten(m, oldest);
		tasks_free(m, oldest);
		f->completed_count--;
	}
}

static struct task *task_of(struct framework *f, const rec_PastTask *row)
{
	struct task *t = xcalloc(1, sizeof(*t));
	*t = (struct task){
		.id = xstrdup(row->task->task_id->value), .framework = f, .agent_id = xstrdup(row->task->agent_id->value),
		.executor_id = xstrdup(row->task->executor ? row->task->executor->executor_id->value : ""), .role = xstrdup("*"),
		.info = pack(mesos_v1_TaskInfo_fields, row->task), .state = (mesos_v1_TaskState)row->state, .kill_grace_us = -1,
		.statuses = xcalloc(row->statuses_count, sizeof(struct blob)), .status_count = row->statuses_count,
		.container_id = row->container_id ? xstrdup(row->container_id) : NULL, .sandbox = row->sandbox ? xstrdup(row->sandbox) : NULL,
		.updated_us = row->updated_us, .number = row->number, .completed = true, .launched = true,
	};
	for (size_t i = 0; i < row->statuses_count; i++)
		t->statuses[i] = pack(mesos_v1_TaskStatus_fields, &row->statuses[i]);
	return t;
}

/* Inserts by number: after the tasks loaded earlier, before those that ended under this leader. */
static void insert(struct framework *f, struct task *t)
{
	struct list *at = &f->completed;
	while (at->prev != &f->completed && list_entry(at->prev, struct task, completed_link)->number > t->number)
		at = at->prev;
	list_insert_before(at, &t->completed_link);
	f->completed_count++;
}

void history_load_task(struct model *m, const rec_PastTask *row)
{
	struct framework *f = row->framework_id ? frameworks_any(m, row->framework_id) : NULL;
	if (!row->framework_id || !row->task || row->reign_us == m->history.reign_us)
		return;                        /* same reign: it ended under this leader */
	if (!f || tasks_find(f, row->task->task_id->value)) {
		forget(m, key_of(row->framework_id, row->number));
		return;
	}
	struct task *t = task_of(f, row);
	m->history.last = MAX(m->history.last, t->number);
	insert(f, t);
	publish_task(m, t);
	history_trim(m, f);
}
