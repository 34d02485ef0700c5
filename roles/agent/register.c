/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The agent's connection to the leading master. On each connection it registers with a digest of
 * its tasks, or with the full list if the master's view differs. It then handles launches, kills
 * and pings, and reconnects if the master goes silent.
 */

#include <pb_encode.h>
#include <signal.h>

#include "gen/version.h"
#include "net/base/log.h"
#include "roles/agent/checkpoint.h"
#include "roles/agent/copiers.h"
#include "roles/agent/disk_pulse.h"
#include "roles/agent/executors.h"
#include "roles/agent/interim.h"
#include "roles/agent/operations.h"
#include "roles/agent/peer.h"
#include "roles/agent/secret_files.h"
#include "roles/agent/volume_asks.h"
#include "roles/agent/volume_report.h"
#include "roles/mesos/stopping.h"
#include "roles/mesos/task_digest.h"
#include "roles/node/machine/boot.h"
#include "roles/node/machine/public_ip.h"
#include "roles/node/machine/switch.h"
#include "roles/node/identity/clone.h"
#include "roles/node/identity/removed.h"
#include "roles/node/presence.h"
#include "roles/runtime/command.h"
#include "store/features.h"

#define REGISTER_TIMEOUT_US (30 * SEC)
#define COME_IN_MAX_US (5 * MINUTE)    /* cap on the delay that a master may request */
#define RETRY_US (500 * MSEC)
#define SILENCE_DEFAULT_US (75 * SEC)
#define ENDING_LOOK_US (100 * MSEC)
#define ENDING_MAX_US (60 * SEC)
#define LEAVE_TIMEOUT_US (5 * SEC)

static void register_now(struct agent *a);
static void follow(struct agent *a);
static void announce_leaving(struct agent *a);

/* ---- checkpoint row ---- */

void register_save_agent(struct agent *a)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	rec_CheckpointAgent row = { .agent_id = a->info.id ? a->info.id->value : NULL, .info = &a->info, .boot_id = a->boot_id };
	if (pb_write(rec_CheckpointAgent_fields, &row, &out, &e) != 0)
		LOG(ERROR, "cannot encode the agent's checkpoint", "reason=%s", e.text);
	else
		(void)checkpoint_write(a->checkpoint, &checkpoint_agent_table, "agent", &out, NULL, NULL);
}

/* ---- registration ---- */

/* All tasks must fit into one frame, so the data of tasks and statuses stays out: the master does not use it. */
static void fill_task(struct arena *arena, struct task *t, dcos_AgentTask *out)
{
	*out = (dcos_AgentTask){ .task = arena_new(arena, mesos_v1_TaskInfo), .framework_id = t->framework_id,
				 .container_id = t->container_id, .sandbox = t->sandbox, .seal = t->seal };
	*out->task = *t->info;
	out->task->data = NULL;
	out->status = task_status_for_master(arena, t);
	if (out->status)
		out->status->data = NULL;
}

/* Adds each task's framework to the message, without duplicates. */
static void fill_frameworks(struct agent *a, struct arena *arena, dcos_AgentRegister *msg)
{
	struct map seen = { 0 };
	msg->frameworks = arena_array(arena, mesos_v1_FrameworkInfo, map_count(&a->by_key) + 1);
	list_each(&a->tasks, it) {
		struct task *t = list_entry(it, struct task, link);
		if (!map_put_c(&seen, t->framework_id, t))
			msg->frameworks[msg->frameworks_count++] = *t->framework;
	}
	map_fini(&seen);
}

static void fill_digest(struct agent *a, struct arena *arena, dcos_AgentRegister *msg)
{
	struct task_digest d = { .count = 0 };
	list_each(&a->tasks, it) {
		struct task *t = list_entry(it, struct task, link);
		dcos_AgentTask row;
		fill_task(arena, t, &row);
		task_digest_add(&d, t->framework_id, t->task_id, t->container_id, row.status);
	}
	msg->digest = pb_bytes_put(arena, str_n((const char *)d.sum, sizeof(d.sum)));
	msg->has_task_count = true;
	msg->task_count = d.count;
}

static void fill_opening(struct agent *a, struct arena *arena, dcos_AgentRegister *msg)
{
	msg->has_tells_open = msg->tells_open = true;
	msg->has_opens_vhosts = msg->opens_vhosts = true;
	msg->opening = arena_array(arena, char *, map_count(&a->by_key) + 1);
	list_each(&a->tasks, it) {
		struct task *t = list_entry(it, struct task, link);
		if (!t->open && !t->terminal)
			msg->opening[msg->opening_count++] = t->key;
	}
}

/* Lists executors separately, because they may run without a task. */
static void fill_executors(struct agent *a, struct arena *arena, dcos_AgentRegister *msg)
{
	msg->executors = arena_array(arena, char *, map_count(&a->executors) + 1);
	msg->brought = arena_array(arena, dcos_AgentExecutor, map_count(&a->executors) + 1);
	map_each(&a->executors, row) {
		const struct executor *x = row->value;
		msg->executors[msg->executors_count++] = x->key;
		msg->brought[msg->brought_count++] = (dcos_AgentExecutor){ x->container->framework_id, x->container->executor_id,
									   x->info->resources_count, x->info->resources };
	}
}

static void fill(struct agent *a, struct arena *arena, dcos_AgentRegister *msg)
{
	*msg = (dcos_AgentRegister){
		.info = &a->info, .version = DCOS_NODE_VERSION, .ip = a->node.ip, .has_port = true, .port = a->config.port,
		.boot_id = a->boot_id, .node = a->node.name,
		.has_feature_level = true, .feature_level = FEATURE_LEVEL,
		.public_ip = public_ip_read(&a->node, arena_alloc(arena, INET_ADDRSTRLEN)),
	};
	fill_opening(a, arena, msg);
	operations_fill(a, arena, msg);
	fill_executors(a, arena, msg);
	if (!a->by_list) {
		fill_digest(a, arena, msg);
		return;
	}
	msg->tasks = arena_array(arena, dcos_AgentTask, map_count(&a->by_key) + 1);
	msg->executor_ids = arena_array(arena, char *, map_count(&a->by_key) + 1);
	list_each(&a->tasks, it) {
		struct task *t = list_entry(it, struct task, link);
		fill_task(arena, t, &msg->tasks[msg->tasks_count++]);
		if (!t->terminal)
			msg->executor_ids[msg->executor_ids_count++] = t->executor_id;
	}
	fill_frameworks(a, arena, msg);
}

static void on_retry(struct loop_timer *t) { register_now(container_of(t, struct agent, register_retry)); }

static void on_silence(struct loop_timer *t)
{
	struct agent *a = container_of(t, struct agent, ping_silence);
	LOG(WARN, "no ping from the master, reconnecting", "after_s=%lld", (long long)(a->ping_timeout_us / SEC));
	rpc_call_cancel(&a->register_call);
	a->registered = false;
	copiers_close(a, NULL, NULL);
	leader_stop(a->leader);
	follow(a);
}

static void heard_master(struct agent *a)
{
	loop_timer_start_lazy(a->node.loop, &a->ping_silence, a->ping_timeout_us, on_silence);
}

static void accept_id(struct agent *a, const char *id)
{
	if (a->info.id)
		return;
	a->info.id = arena_new(&a->arena, mesos_v1_AgentID);
	a->info.id->value = arena_strdup(&a->arena, id);
	register_save_agent(a);
}

static void on_registered(struct rpc_call *c, struct str reply, const struct err *failure)
{
	struct agent *a = container_of(c, struct agent, register_call);
	AUTO_ARENA struct arena arena = ARENA_INIT;
	dcos_AgentRegistered msg = { .agent_id = NULL };
	struct err e = *failure;
	if (e.code == 0)
		(void)pb_read(&arena, dcos_AgentRegistered_fields, reply, &msg, &e);
	if (e.code == 0 && (!msg.agent_id || !msg.agent_id[0]))
		(void)err_set(&e, E_MALFORMED, "the master's reply has no agent id");
	if (e.code == E_CONFLICT && clone_is_elsewhere(&a->node)) {
		(void)err_set(&e, E_CONFLICT, "a clone of this machine runs under its id; switch off the machine that `dcos node list` shows with the id %s",
			      a->info.id ? a->info.id->value : "");
	} else if (e.code == E_CONFLICT) {       /* the original runs under this agent's id */
		LOG(ERROR, "this agent stays idle", "reason=%s", e.text);
		clone_note(&a->node, e.text);
		leader_stop(a->leader);
		follow(a);
		return;
	}
	if (e.code != 0) {
		LOG(WARN, "not registered yet", "reason=%s", e.text);
		loop_timer_start(a->node.loop, &a->register_retry, RETRY_US, on_retry);
		return;
	}
	if (a->info.id && !cstr_eq(a->info.id->value, msg.agent_id)) {
		LOG(ERROR, "the master knows this agent by another id", "own=%s master=%s", a->info.id->value, msg.agent_id);
		loop_stop(a->node.loop);
		return;
	}
	accept_id(a, msg.agent_id);
	if (msg.want_tasks || msg.come_in_us > 0) {
		int64_t wait_us = MIN(MAX(msg.come_in_us, (int64_t)0), COME_IN_MAX_US);
		a->by_list |= msg.want_tasks;
		/* jitter: agents get the same delay */
		wait_us += (int64_t)rnd_below(loop_rnd(a->node.loop), (uint64_t)wait_us / 8 + 1);
		loop_timer_start(a->node.loop, &a->register_retry, wait_us, on_retry);
		return;
	}
	(void)removed_note(&a->node, false);
	clone_note_address(&a->node);
	LOG(INFO, "registered", "agent=%s tasks=%zu", msg.agent_id, map_count(&a->by_key));
	a->registered = true;
	a->ping_timeout_us = msg.has_ping_timeout_us && msg.ping_timeout_us > 0 ? msg.ping_timeout_us : SILENCE_DEFAULT_US;
	heard_master(a);
	if (!a->ready_told) {
		node_ready(&a->node);
		secret_files_start(a);
	}
	a->ready_told = true;
	for (size_t i = 0; i < msg.unknown_tasks_count; i++) {
		struct task *t = task_find(a, msg.unknown_tasks[i].framework_id, msg.unknown_tasks[i].task_id);
		if (t)
			task_kill(t, msg.unknown_tasks[i].has_grace_us ? &msg.unknown_tasks[i].grace_us : NULL);
	}
	for (size_t i = 0; i < msg.gone_frameworks_count; i++)
		executors_end_all(a, msg.gone_frameworks[i]);
	executors_tell_exits(a);
	tasks_resend_all(a);
	operations_resend(a);
	disk_pulse_note_registration(a);
	volume_report_send(a);
	if (a->leaving)
		announce_leaving(a);
}

/*
 * A network that drops large packets would let a short registration through again and again, so
 * the node would never count as lost. Masters skip this field, as no message has its number.
 */
static void add_padding(struct buf *out)
{
	enum { FIELD = 2047, FULL_PACKET_BYTES = 9000 };
	static const pb_byte_t zeros[FULL_PACKET_BYTES];
	pb_byte_t head[8];
	pb_ostream_t stream = pb_ostream_from_buffer(head, sizeof(head));
	if (!pb_encode_tag(&stream, PB_WT_STRING, FIELD) || !pb_encode_varint(&stream, sizeof(zeros)))
		return;
	buf_str(out, str_n((const char *)head, stream.bytes_written));
	buf_str(out, str_n((const char *)zeros, sizeof(zeros)));
}

static void register_now(struct agent *a)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	dcos_AgentRegister msg;
	struct err e = { 0 };
	struct rpc_peer *p = leader_peer(a->leader);
	if (!p)
		return;
	if (disk_pulse_keeps_out(a) || !interim_yield(a)) {
		loop_timer_start(a->node.loop, &a->register_retry, RETRY_US, on_retry);
		return;
	}
	fill(a, &arena, &msg);
	if (pb_write(dcos_AgentRegister_fields, &msg, &out, &e) != 0) {
		LOG(ERROR, "cannot encode the registration", "reason=%s", e.text);
		return;
	}
	add_padding(&out);
	rpc_call_start(p, &a->register_call, dcos_Method_AGENT_REGISTER, buf_view(&out), REGISTER_TIMEOUT_US, on_registered);
}

static void on_up(void *arg, struct rpc_peer *p UNUSED)
{
	struct agent *a = arg;
	a->registered = false;
	a->by_list = !a->info.id;
	loop_timer_stop(&a->register_retry);
	register_now(a);
}

static void on_down(void *arg)
{
	struct agent *a = arg;
	a->registered = false;
	rpc_call_cancel(&a->register_call);
	loop_timer_stop(&a->register_retry);
	loop_timer_stop(&a->ping_silence);
	copiers_close(a, NULL, NULL);
}

/* ---- calls from the master ---- */

static void on_ping(struct rpc_peer *p, struct rpc_req *req, struct str payload UNUSED)
{
	heard_master(leader_arg(p));
	if (req)
		rpc_reply(req, STR(""));
}

static void on_launch(struct rpc_peer *p, struct rpc_req *req UNUSED, struct str payload)
{
	struct agent *a = leader_arg(p);
	if (a->registered)
		task_launch(a, payload);
	else
		LOG(WARN, "launch before registration ignored", "bytes=%zu", payload.len);
}

/* Answers a kill for an unknown task with TASK_LOST, or its scheduler would wait forever. */
static void report_unknown(struct rpc_peer *p, const dcos_TaskKill *kill)
{
	struct agent *a = leader_arg(p);
	AUTO_ARENA struct arena arena = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	uint8_t uuid[16];
	struct err e = { 0 };
	mesos_v1_TaskID id = { .value = kill->task_id };
	rnd_bytes(uuid, sizeof(uuid));
	mesos_v1_TaskStatus s = {
		.task_id = &id, .state = mesos_v1_TaskState_TASK_LOST, .message = "Attempted to kill an unknown task",
		.agent_id = a->info.id, .has_source = true, .source = mesos_v1_TaskStatus_Source_SOURCE_AGENT, .has_reason = true,
		.reason = mesos_v1_TaskStatus_Reason_REASON_EXECUTOR_TERMINATED, .has_timestamp = true,
		.timestamp = (double)loop_unix_us(a->node.loop) / 1e6, .uuid = pb_bytes_put(&arena, str_n((const char *)uuid, 16)),
	};
	dcos_TaskUpdate msg = { .framework_id = kill->framework_id, .status = &s };
	if (pb_write(dcos_TaskUpdate_fields, &msg, &out, &e) == 0)
		rpc_send(p, dcos_Method_TASK_UPDATE, buf_view(&out));
}

static void on_kill(struct rpc_peer *p, struct rpc_req *req UNUSED, struct str payload)
{
	struct agent *a = leader_arg(p);
	AUTO_ARENA struct arena arena = ARENA_INIT;
	dcos_TaskKill msg;
	struct err e = { 0 };
	if (pb_read(&arena, dcos_TaskKill_fields, payload, &msg, &e) != 0 || !msg.task_id || !msg.framework_id) {
		LOG(WARN, "kill cannot be read", "reason=%s", e.text);
		return;
	}
	struct task *t = task_find(a, msg.framework_id, msg.task_id);
	LOG(INFO, "kill", "task=%s reason=%s known=%d", msg.task_id, msg.reason ? msg.reason : "", t != NULL);
	if (t)
		task_kill(t, msg.has_grace_us ? &msg.grace_us : NULL);
	else
		report_unknown(p, &msg);
}

static void on_ack(struct rpc_peer *p, struct rpc_req *req UNUSED, struct str payload)
{
	struct agent *a = leader_arg(p);
	AUTO_ARENA struct arena arena = ARENA_INIT;
	dcos_TaskUpdateAck msg;
	struct err e = { 0 };
	if (pb_read(&arena, dcos_TaskUpdateAck_fields, payload, &msg, &e) != 0 || !msg.uuid)
		return;
	struct task *t = task_find(a, msg.framework_id, msg.task_id);
	if (t)
		task_acknowledged(t, msg.uuid->bytes, msg.uuid->size);
}

/* Ends a framework's executors and tasks (NULL: all). Command executors exit with their tasks. */
static void end_tasks(struct agent *a, const char *framework_id)
{
	executors_end_all(a, framework_id);
	list_each_safe(&a->tasks, it) {
		struct task *t = list_entry(it, struct task, link);
		if (!t->info->executor && (!framework_id || strcmp(t->framework_id, framework_id) == 0))
			task_kill(t, NULL);
	}
}

static void on_framework_shutdown(struct rpc_peer *p, struct rpc_req *req UNUSED, struct str payload)
{
	struct agent *a = leader_arg(p);
	AUTO_ARENA struct arena arena = ARENA_INIT;
	dcos_FrameworkShutdown msg;
	struct err e = { 0 };
	if (pb_read(&arena, dcos_FrameworkShutdown_fields, payload, &msg, &e) == 0 && msg.framework_id)
		end_tasks(a, msg.framework_id);
}

static void on_framework_message(struct rpc_peer *p, struct rpc_req *req UNUSED, struct str payload)
{
	executor_message(leader_arg(p), payload);
}

static void on_executor_end(struct rpc_peer *p, struct rpc_req *req UNUSED, struct str payload)
{
	executor_end(leader_arg(p), payload);
}

/* ---- agent shutdown ---- */

static void on_left(struct rpc_call *c, struct str reply UNUSED, const struct err *failure)
{
	struct agent *a = container_of(c, struct agent, leave_call);
	if (failure->code != 0)
		LOG(WARN, "cannot tell the master that this agent has left", "reason=%s", failure->text);
	loop_stop(a->node.loop);
}

static void on_leaving(struct rpc_call *c UNUSED, struct str reply UNUSED, const struct err *failure UNUSED) { }

/* Sends AGENT_LEAVE if a master is connected. Always calls done. */
static void tell_leave(struct agent *a, bool left, void (*done)(struct rpc_call *c, struct str reply, const struct err *failure))
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { .code = E_IO, .text = "not connected to a master" };
	struct rpc_peer *p = a->registered ? leader_peer(a->leader) : NULL;
	dcos_AgentLeave msg = { .has_left = true, .left = left };
	rpc_call_cancel(&a->leave_call);
	if (p && pb_write(dcos_AgentLeave_fields, &msg, &out, &e) == 0)
		rpc_call_start(p, &a->leave_call, dcos_Method_AGENT_LEAVE, buf_view(&out), LEAVE_TIMEOUT_US, done);
	else
		done(&a->leave_call, STR(""), &e);
}

/* The master stops offering this agent until it registers again. */
static void announce_leaving(struct agent *a) { tell_leave(a, false, on_leaving); }

/* Counts executors and live tasks. With `all`, also counts ended but unacknowledged tasks. */
static size_t count_left(const struct agent *a, bool all)
{
	size_t left = map_count(&a->executors) + interim_count(a);
	list_each(&a->tasks, it)
		left += all || !list_entry(it, struct task, link)->terminal;
	return left;
}

/*
 * Stops the agent once its tasks have ended or the deadline has passed. After SIGUSR1 it also waits
 * for the final updates to be acknowledged, if a master is connected.
 */
static void on_ending(struct loop_timer *t)
{
	struct agent *a = container_of(t, struct agent, ending);
	if (a->returns && count_left(a, false) == 0)     /* the masters may be going down too */
		a->ending_us = MIN(a->ending_us, loop_now_us(a->node.loop) + LEAVE_TIMEOUT_US);
	const bool awaits_tasks = count_left(a, a->leaving && a->registered) > 0 && loop_now_us(a->node.loop) < a->ending_us;
	if (awaits_tasks || (a->returns && copiers_owe_round(a) && loop_now_us(a->node.loop) < a->ending_us + ENDING_MAX_US))
		loop_timer_start(a->node.loop, &a->ending, ENDING_LOOK_US, on_ending);
	else if (a->returns)
		presence_end(&a->node);          /* the shutdown waits for that; an exit would cause a restart */
	else if (a->leaving)
		tell_leave(a, true, on_left);
	else
		loop_stop(a->node.loop);
}

static void begin_ending(struct agent *a)
{
	int64_t grace_us = 0;
	list_each(&a->tasks, it) {
		const mesos_v1_TaskInfo *info = list_entry(it, struct task, link)->info;
		grace_us = MAX(grace_us, stopping_delay_us(info) + stopping_grace_us(info));
	}
	end_tasks(a, NULL);
	a->ending_us = loop_now_us(a->node.loop) + (a->returns ? grace_us : 0) + ENDING_MAX_US;
	loop_timer_start(a->node.loop, &a->ending, ENDING_LOOK_US, on_ending);
}

/*
 * SIGUSR1, as in Mesos: leaves the cluster and kills all tasks, so that they restart elsewhere.
 * SIGUSR2, at shutdown: the same, but it keeps its place, reservations and volumes.
 */
static void on_leave_signal(struct loop *l UNUSED, int signo, void *arg)
{
	struct agent *a = arg;
	if (a->leaving)
		return;
	a->returns = signo == SIGUSR2;
	if (a->returns)
		LOG(INFO, "the machine goes down, stopping all tasks", "tasks=%zu", map_count(&a->by_key));
	else
		LOG(WARN, "leaving the cluster, killing all tasks", "tasks=%zu", map_count(&a->by_key));
	a->leaving = true;
	announce_leaving(a);
	begin_ending(a);
}

static void on_agent_shutdown(struct rpc_peer *p, struct rpc_req *req UNUSED, struct str payload)
{
	struct agent *a = leader_arg(p);
	AUTO_ARENA struct arena arena = ARENA_INIT;
	dcos_AgentShutdown msg;
	struct err e = { 0 };
	if (pb_read(&arena, dcos_AgentShutdown_fields, payload, &msg, &e) != 0)
		return;
	bool gone = cstr_eq(msg.message, "Agent has been marked gone");       /* Mesos' wording */
	bool known = gone && removed_note(&a->node, true);
	if (!known)
		LOG(ERROR, "the master shut down this agent", "message=%s", msg.message ? msg.message : "");
	/* A gone agent with nothing to stop keeps running, to avoid a restart loop. */
	if (!gone || a->ready_told || count_left(a, false) > 0)
		begin_ending(a);
}

static void on_boot(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct agent *a = leader_arg(p);
	boot_serve(&a->node, req, payload);
}

static void on_switch(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct agent *a = leader_arg(p);
	switch_serve(&a->node, req, payload);
}

static const struct rpc_method methods[] = {
	{ dcos_Method_AGENT_PING,         "agent-ping",         on_ping,                    "rpc:agent" },
	{ dcos_Method_TASK_LAUNCH,        "task-launch",        on_launch,                  "rpc:agent" },
	{ dcos_Method_TASK_KILL,          "task-kill",          on_kill,                    "rpc:agent" },
	{ dcos_Method_TASK_UPDATE_ACK,    "task-update-ack",    on_ack,                     "rpc:agent" },
	{ dcos_Method_FRAMEWORK_SHUTDOWN, "framework-shutdown", on_framework_shutdown,      "rpc:agent" },
	{ dcos_Method_OPERATION_APPLY,    "operation-apply",    operations_on_apply,        "rpc:agent" },
	{ dcos_Method_OPERATION_ACK,      "operation-ack",      operations_on_ack,          "rpc:agent" },
	{ dcos_Method_FRAMEWORK_MESSAGE,  "framework-message",  on_framework_message,       "rpc:agent" },
	{ dcos_Method_EXECUTOR_END,       "executor-end",       on_executor_end,            "rpc:agent" },
	{ dcos_Method_AGENT_SHUTDOWN,     "agent-shutdown",     on_agent_shutdown,          "rpc:agent" },
	{ dcos_Method_MACHINE_BOOT,       "machine-boot",       on_boot,                    "rpc:agent" },
	{ dcos_Method_MACHINE_SWITCH,     "machine-switch",     on_switch,                  "rpc:agent" },
	{ dcos_Method_VOLUME_ASK,         "volume-ask",         volume_asks_serve,          "rpc:agent" },
	{ dcos_Method_SERVICE_CONNECTION, "service-connection", peer_on_service_connection, "rpc:agent" },
};

static void follow(struct agent *a)
{
	static const struct leader_events events = { .up = on_up, .down = on_down };
	a->leader = leader_start(&a->node, methods, ARRAY_LEN(methods), &events, a);
}

void register_start(struct agent *a)
{
	loop_signal(a->node.loop, SIGUSR1, on_leave_signal, a);
	loop_signal(a->node.loop, SIGUSR2, on_leave_signal, a);
	a->ping_timeout_us = SILENCE_DEFAULT_US;
	follow(a);
}
