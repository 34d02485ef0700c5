/* SPDX-License-Identifier: Apache-2.0 */
/* The container lifecycle, see containers.h. */
#include "roles/agent/containers.h"

#include "net/base/log.h"
#include "net/base/rnd.h"
#include "roles/agent/checkpoint.h"
#include "roles/mesos/task_cause.h"
#include "roles/runtime/container/ids.h"
#include "roles/agent/external.h"
#include "roles/agent/fetch/fetch.h"
#include "roles/agent/gc.h"
#include "roles/agent/host/job.h"
#include "roles/agent/kept_layers.h"
#include "roles/agent/nested/attach.h"
#include "roles/agent/nested/wait.h"
#include "roles/agent/network.h"
#include "roles/agent/operations.h"
#include "roles/agent/sandbox.h"
#include "roles/agent/statsd.h"
#include "roles/agent/supervisor_calls.h"
#include "roles/mesos/secrets.h"
#include "roles/mesos/task.h"

/*
 * A pending acknowledgement. The supervisor resends its update until we have it on disk and ack it.
 */
struct container_ack {
	struct list link;
	uint8_t uuid[16];
	uint64_t seq;                    /* the write that contains the update */
};

/* ---- creation and lookup ---- */

int container_copy_info(struct arena *arena, struct arena *secrets, const mesos_v1_FrameworkInfo **framework, const mesos_v1_TaskInfo **info,
			const mesos_v1_TaskInfo **whole, struct err *e)
{
	*whole = NULL;
	if (!*framework || !(*framework)->id || !*info || !(*info)->task_id)
		return err_set(e, E_MALFORMED, "the launch request has no framework id or no task id");
	bool secret = secrets_in(mesos_v1_TaskInfo_fields, *info);
	if (secret && !(*whole = PB_DUP(secrets, mesos_v1_TaskInfo, *info, e)))
		return e->code;
	*framework = PB_DUP(arena, mesos_v1_FrameworkInfo, *framework, e);
	*info = *framework ? SECRETS_HIDDEN(arena, mesos_v1_TaskInfo, *info, e) : NULL;
	return *info ? 0 : e->code;
}

struct container *container_new(struct agent *a, const mesos_v1_FrameworkInfo *framework, const mesos_v1_TaskInfo *info, const char *id,
				const char *sandbox, const struct container_events *events, void *owner, struct err *e)
{
	if (container_find(a, id)) {
		(void)err_set(e, E_CONFLICT, "container '%s' already exists", id);
		return NULL;
	}
	assert(events->describe && events->status && events->removed);
	struct container *c = xcalloc(1, sizeof(*c));
	*c = (struct container){
		.agent = a, .events = events, .owner = owner, .arena = ARENA_INIT_LASTING, .spec_arena = ARENA_INIT, .framework = framework,
		.info = info, .created_unix_us = loop_unix_us(a->node.loop), .state = mesos_v1_TaskState_TASK_STAGING, .latest = BUF_INIT,
		.wait_status = -1, .encoded_info = BUF_INIT,
	};
	if (container_copy_info(&c->arena, &c->spec_arena, &c->framework, &c->info, &c->whole, e) != 0) {
		arena_fini(&c->spec_arena);
		arena_fini(&c->arena);
		free(c);
		return NULL;
	}
	c->framework_id = c->framework->id->value;
	c->task_id = c->info->task_id->value;
	c->executor_id = c->info->executor ? c->info->executor->executor_id->value : c->task_id;
	c->id = arena_strdup(&c->arena, id);
	AUTO_FREE char *usual = sandbox_path(a, c->framework_id, c->executor_id, id);
	c->sandbox = arena_strdup(&c->arena, sandbox ? sandbox : usual);
	list_init(&c->acks);
	list_init(&c->waiters);
	(void)map_put_c(&a->by_container, c->id, c);
	return c;
}

struct container *container_restore(struct agent *a, const rec_CheckpointTask *row, const struct container_events *events, void *owner,
				    struct err *e)
{
	struct container *c = container_new(a, row->framework, row->task, row->container_id ? row->container_id : "", row->sandbox, events, owner, e);
	if (!c)
		return NULL;
	c->recovered = c->told = true;
	c->supervisor_pid = row->executor_pid;
	c->supervisor_ticks = row->executor_start_ticks;
	c->program_pid = row->task_pid;
	c->kill_wanted = row->kill_requested;
	c->wait_status = row->has_wait_status ? row->wait_status : -1;
	c->created_unix_us = row->unix_us;
	c->terminal = row->terminal;
	c->phase = c->terminal ? CONTAINER_ENDED : CONTAINER_LAUNCHED;
	if (row->latest) {
		c->state = row->latest->state;
		(void)pb_write(mesos_v1_TaskStatus_fields, row->latest, &c->latest, e);      /* just decoded: cannot fail */
	}
	network_recall(c);
	return c;
}

static void ack_free(struct container_ack *k)
{
	list_remove(&k->link);
	free(k);
}

const char *container_label(const struct container *c, const char *key)
{
	const mesos_v1_Labels *all = c->info->labels;
	for (size_t i = 0; all && i < all->labels_count; i++)
		if (cstr_eq(all->labels[i].key, key))
			return all->labels[i].value ? all->labels[i].value : "";
	return NULL;
}

void container_free(struct container *c)
{
	while (!list_empty(&c->acks))
		ack_free(list_entry(c->acks.next, struct container_ack, link));
	job_cancel(c->image_job);
	fetch_cancel(c->fetch);
	network_free(c->network);
	destroy_cancel(&c->destroy);
	child_forget(&c->supervisor);
	loop_timer_stop(&c->deadline);
	loop_defer_cancel(&c->stepping);
	if (c->peer)
		rpc_peer_set_user(c->peer, NULL);
	attach_free(c);
	wait_answer_all(c);
	(void)map_remove_c(&c->agent->by_container, c->id);
	buf_fini(&c->latest);
	buf_fini(&c->encoded_info);
	arena_fini(&c->spec_arena);
	arena_fini(&c->arena);
	free(c);
}

static void set_phase(struct container *c, enum container_phase next)
{
	assert(next > c->phase);         /* phases only move forward */
	c->phase = next;
}

/* Asserts the invariants that hold between events. */
static void check(const struct container *c)
{
	assert(c->phase != CONTAINER_PREPARING || (!c->peer && !c->told && c->supervisor_pid == 0));
	assert(c->phase != CONTAINER_STARTING || (c->spec && !c->told && c->supervisor_pid > 0));
	assert(!c->terminal || c->phase >= CONTAINER_DESTROYING);
	assert(c->terminal || c->phase != CONTAINER_ENDED);
	assert(!c->removing || c->phase == CONTAINER_ENDED);
	assert(container_find(c->agent, c->id) == c);
	assert(c->phase != CONTAINER_DESTROYING || c->end_message);
	assert(!c->session || container_resumable(c) || c->on_disk == 0);
	assert(!c->kill_has_grace || c->kill_wanted);
	/* a restarted agent must know all that runs */
	assert(c->phase != CONTAINER_LAUNCHED || c->on_disk >= c->started_seq);
	assert(!c->session || container_id_parent(c->id) > 0);
}

/* ---- checkpoint row ---- */

static void on_saved(void *arg, uint64_t seq)
{
	struct container *c = arg;
	assert(seq > c->on_disk);
	c->on_disk = seq;
	container_step(c);
}

uint64_t container_save(struct container *c)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e = { 0 };
	if (c->removing)
		return 0;
	if (c->session && !container_resumable(c)) {
		container_step_later(c);
		return 0;
	}
	rec_CheckpointTask row = {
		.framework_id = c->framework_id, .framework = (mesos_v1_FrameworkInfo *)c->framework,
		.container_id = c->id, .sandbox = c->sandbox,
		.has_executor_pid = true, .executor_pid = (int32_t)c->supervisor_pid,
		.has_executor_start_ticks = true, .executor_start_ticks = c->supervisor_ticks,
		.has_task_pid = true, .task_pid = c->program_pid, .has_kill_requested = true, .kill_requested = c->kill_wanted,
		.has_unix_us = true, .unix_us = c->created_unix_us, .has_terminal = true, .terminal = c->terminal,
	};
	int rc = c->encoded_info.len > 0 ? 0 : pb_write(mesos_v1_TaskInfo_fields, c->info, &c->encoded_info, &e);
	if (rc == 0 && c->latest.len > 0) {
		row.latest = arena_new(&a, mesos_v1_TaskStatus);
		rc = pb_read(&a, mesos_v1_TaskStatus_fields, buf_view(&c->latest), row.latest, &e);
	}
	if (rc == 0 && c->events->save)
		rc = c->events->save(c, &a, &row, &e);
	if (rc != 0) {
		LOG(ERROR, "cannot encode a container's checkpoint", "container=%s reason=%s", c->id, e.text);
		return 0;
	}
	uint64_t seq = checkpoint_write_task(c->agent->checkpoint, c->id, &row, buf_view(&c->encoded_info),
					     on_saved, c);
	if (seq == 0)
		return 0;
	assert(seq > c->on_disk);
	list_each(&c->acks, it) {
		struct container_ack *k = list_entry(it, struct container_ack, link);
		k->seq = k->seq ? k->seq : seq;
	}
	if (c->events->saved)
		c->events->saved(c, seq);
	return seq;
}

/* ---- status reporting ---- */

mesos_v1_ContainerStatus *container_status(struct arena *arena, const struct agent *a, const char *id)
{
	mesos_v1_ContainerStatus *s = arena_new(arena, mesos_v1_ContainerStatus);
	const struct container *c = container_find(a, id);
	s->container_id = container_id_read(arena, id);
	network_status(arena, a, c, s);
	s->has_executor_pid = c && c->supervisor_pid > 0;
	s->executor_pid = c ? (uint32_t)c->supervisor_pid : 0;
	return s;
}

/* Ends the nested containers that API calls launched in this one. */
static void end_inner(struct container *c)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct agent *a = c->agent;
	struct container **rows = arena_array(&arena, struct container *, a->nested_count + 1);
	size_t n = 0;
	assert(c->terminal);
	if (a->nested_count == 0)
		return;
	map_each(&a->by_container, row) {
		struct container *inner = row->value;
		size_t parent = container_id_parent(inner->id);
		if (inner->events->orphaned && parent > 0 && str_eq_c(str_n(inner->id, parent), c->id))
			rows[n++] = inner;
	}
	assert(n <= a->nested_count);
	for (size_t i = 0; i < n; i++)
		rows[i]->events->orphaned(rows[i]);
}

/* Records a status. Returns false if a terminal status was already reported. */
static bool take_status(struct container *c, struct arena *a, mesos_v1_TaskStatus *s, bool of_supervisor)
{
	struct err e = { 0 };
	if (c->terminal)
		return false;
	assert(!c->removing);            /* the row is removed only after the end */
	s->agent_id = c->agent->info.id;
	s->executor_id = arena_new(a, mesos_v1_ExecutorID);
	s->executor_id->value = c->executor_id;
	s->container_status = container_status(a, c->agent, c->id);
	buf_reset(&c->latest);
	if (pb_write(mesos_v1_TaskStatus_fields, s, &c->latest, &e) != 0)
		LOG(ERROR, "cannot encode a container's status", "container=%s reason=%s", c->id, e.text);
	c->state = s->state;
	c->terminal = task_state_terminal(s->state);
	if (c->terminal && c->phase < CONTAINER_DESTROYING)
		set_phase(c, CONTAINER_ENDED);
	LOG(DEBUG, "container state", "container=%s state=%s", c->id, task_state_name(s->state));
	kept_layers_note_status(c, s);
	c->events->status(c, s, of_supervisor);
	if (!c->terminal)
		return true;
	job_cancel(MOVE(c->image_job));          /* it may still have been PREPARING */
	fetch_cancel(MOVE(c->fetch));
	attach_end(c);
	wait_answer_all(c);
	end_inner(c);
	return true;
}

uint64_t container_say(struct container *c, mesos_v1_TaskState state, bool has_reason, mesos_v1_TaskStatus_Reason reason, const char *message)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	uint8_t uuid[16];
	mesos_v1_TaskID id = { .value = c->task_id };
	rnd_bytes(uuid, sizeof(uuid));
	bool of_executor = state == mesos_v1_TaskState_TASK_STARTING;    /* in Mesos the executor reports this one */
	mesos_v1_TaskStatus s = {
		.task_id = &id, .state = state, .message = (char *)message, .has_source = true,
		.source = of_executor ? mesos_v1_TaskStatus_Source_SOURCE_EXECUTOR : mesos_v1_TaskStatus_Source_SOURCE_AGENT,
		.has_reason = has_reason, .reason = reason,
		.has_timestamp = true, .timestamp = (double)loop_unix_us(c->agent->node.loop) / 1e6,
		.uuid = pb_bytes_put(&a, str_n((const char *)uuid, sizeof(uuid))),
	};
	return take_status(c, &a, &s, false) ? container_save(c) : 0;
}

/* ---- status updates from the supervisor ---- */

static void step_acks(struct container *c)
{
	list_each_safe(&c->acks, it) {
		struct container_ack *k = list_entry(it, struct container_ack, link);
		if (!c->peer || k->seq > c->on_disk)
			continue;
		supervisor_acknowledge(c, k->uuid);
		ack_free(k);
	}
}

static bool is_awaited(const struct container *c, const uint8_t uuid[16])
{
	list_each(&c->acks, it)
		if (memcmp(list_entry(it, struct container_ack, link)->uuid, uuid, 16) == 0)
			return true;
	return false;
}

/* Frees the spec and its secrets once the supervisor has received them. */
static void drop_spec(struct container *c)
{
	assert(c->told);
	c->whole = NULL;
	c->spec = NULL;
	arena_fini(&c->spec_arena);
}

int container_take_update(struct container *c, const dcos_TaskUpdate *u, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const mesos_v1_TaskStatus *s = u->status;
	if (!s || !s->uuid || s->uuid->size != 16 || !s->task_id || !cstr_eq(s->task_id->value, c->task_id)) {
		c->agent->metrics.invalid_updates++;
		return err_set(e, E_MALFORMED,
			       "a supervisor's update is malformed or belongs to another "
			       "container");
	}
	if (c->told && c->spec)
		drop_spec(c);
	if (is_awaited(c, s->uuid->bytes))
		return 0;                        /* duplicate of an update being written */
	c->agent->metrics.valid_updates++;
	if (u->has_wait_status)
		c->wait_status = u->wait_status;
	mesos_v1_TaskStatus copy = *s;
	if (!take_status(c, &a, &copy, true)) {
		supervisor_acknowledge(c, s->uuid->bytes);
		return 0;
	}
	struct container_ack *k = xcalloc(1, sizeof(*k));
	memcpy(k->uuid, s->uuid->bytes, sizeof(k->uuid));
	list_push(&c->acks, &k->link);
	(void)container_save(c);
	container_step(c);
	return 0;
}

/* ---- termination ---- */

void container_fail(struct container *c, const struct err *e)
{
	AUTO_FREE char *message = xasprintf(SAYS_LAUNCH_FAILED "%s", e->text);
	c->agent->metrics.launch_errors++;
	(void)container_say(c, mesos_v1_TaskState_TASK_FAILED, true, mesos_v1_TaskStatus_Reason_REASON_CONTAINER_LAUNCH_FAILED, message);
}

/* TASK_DROPPED if the container never ran, TASK_GONE if its supervisor did not reconnect. */
static mesos_v1_TaskState state_of_lost(const struct container *c)
{
	if (c->kill_wanted)
		return mesos_v1_TaskState_TASK_KILLED;
	if (c->end_reason == mesos_v1_TaskStatus_Reason_REASON_AGENT_RESTARTED)
		return mesos_v1_TaskState_TASK_DROPPED;
	if (c->end_reason == mesos_v1_TaskStatus_Reason_REASON_EXECUTOR_REREGISTRATION_TIMEOUT)
		return mesos_v1_TaskState_TASK_GONE;
	return mesos_v1_TaskState_TASK_FAILED;
}

static void on_destroyed(struct destroy_op *op)
{
	struct container *c = op->owner;
	assert(c->phase == CONTAINER_DESTROYING && c->end_message);
	set_phase(c, CONTAINER_ENDED);
	if (c->terminal)                         /* the supervisor's final update arrived after all */
		container_step(c);
	else
		(void)container_say(c, state_of_lost(c), true, c->end_reason, c->end_message);
}

void container_lost(struct container *c, mesos_v1_TaskStatus_Reason reason, const char *message)
{
	if (c->phase >= CONTAINER_DESTROYING)
		return;
	loop_timer_stop(&c->deadline);
	set_phase(c, CONTAINER_DESTROYING);
	c->end_reason = reason;
	c->end_message = message;
	c->destroy.owner = c;
	destroy_start(&c->destroy, c->agent, c->id, on_destroyed);
}

void container_never_began(struct container *c)
{
	assert(c->recovered && !c->terminal);
	if (c->events->never_began)
		c->events->never_began(c);
	container_lost(c, mesos_v1_TaskStatus_Reason_REASON_AGENT_RESTARTED, "Task launched during agent restart");
}

static void say_never_ran(struct container *c)
{
	(void)container_say(c, mesos_v1_TaskState_TASK_KILLED, true, mesos_v1_TaskStatus_Reason_REASON_TASK_KILLED_DURING_LAUNCH,
			    "Killed before delivery to the executor");
}

void container_kill(struct container *c, const int64_t *grace_us)
{
	bool first = !c->kill_wanted;
	if (c->terminal)
		return;
	c->kill_wanted = true;
	if (grace_us) {
		c->kill_has_grace = true;
		c->kill_grace_us = *grace_us;
	}
	if (c->phase == CONTAINER_PREPARING) {
		say_never_ran(c);
		assert(c->terminal);
		return;
	}
	if (first)
		(void)container_save(c);
	if (c->peer && c->told)
		supervisor_kill(c, &(dcos_TaskKill){ .framework_id = c->framework_id, .task_id = c->task_id,
						     .has_grace_us = c->kill_has_grace, .grace_us = c->kill_grace_us });
	else
		container_step(c);               /* the kill is sent when the supervisor connects */
}

/* Not checkpointed: a restarted agent measures the sandbox again. */
void container_kill_for_disk(struct container *c, int64_t bytes, int64_t limit_bytes)
{
	assert(limit_bytes > 0 && bytes > limit_bytes);
	if (c->peer && c->told && !c->terminal)
		supervisor_kill(c, &(dcos_TaskKill){ .framework_id = c->framework_id, .task_id = c->task_id, .has_grace_us = true,
						     .has_disk_bytes = true, .disk_bytes = bytes,
						     .has_disk_limit_bytes = true, .disk_limit_bytes = limit_bytes });
}

bool container_gone(struct container *c)
{
	return c->phase == CONTAINER_ENDED && network_over(c, container_step) &&
	       external_released(c, container_step_later);
}

/* ---- the step function ---- */

void container_tell_supervisor(struct container *c)
{
	struct err e = { 0 };
	if (supervisor_launch(c, &e) != 0)
		container_fail(c, &e);
}

/*
 * Once the supervisor is connected and the row is on disk, sends the spec, or a shutdown if killed.
 */
static void step_launch(struct container *c)
{
	if (c->phase != CONTAINER_STARTING || !c->peer || c->on_disk < c->started_seq || !operations_settled(c->agent))
		return;
	set_phase(c, CONTAINER_LAUNCHED);
	if (!c->kill_wanted) {
		container_tell_supervisor(c);
		return;
	}
	rpc_send(c->peer, dcos_Method_EXECUTOR_SHUTDOWN, STR(""));
	say_never_ran(c);
}

static void on_removed(void *arg, uint64_t seq UNUSED)
{
	struct container *c = arg;
	AUTO_FREE char *writable = sandbox_writable(c->agent, c->id);
	assert(c->removing && c->terminal);
	assert(!c->fetch && !c->image_job && list_empty(&c->waiters));
	if (!kept_layers_find(c->agent, c->id))
		gc_now(c->agent->gc, writable);
	statsd_close(c->agent->statsd, c->id);
	c->events->removed(c);
	container_free(c);
}

void container_step(struct container *c)
{
	check(c);
	step_launch(c);
	step_acks(c);
	if (c->phase == CONTAINER_ENDED)
		external_step(c->agent);
	bool gone = container_gone(c);
	bool done = !c->events->step || c->events->step(c);
	if (c->removing || !gone || !done)
		return;
	c->removing = true;
	(void)checkpoint_write(c->agent->checkpoint, &checkpoint_task_table, c->id, NULL, on_removed, c);
}

static void on_step(struct loop_defer *d) { container_step(container_of(d, struct container, stepping)); }

void container_step_later(struct container *c) { loop_defer(c->agent->node.loop, &c->stepping, on_step); }
