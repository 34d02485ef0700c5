/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Many agents in one process, without machines below them:
 *
 *   agents STATE-DIR TOKEN-FILE IP:PORT,IP:PORT… FIRST COUNT     agents FIRST to FIRST+COUNT-1, until killed
 *
 * Each has a connection of its own to the leading master (all share the certificate that STATE-DIR gets by the token), registers, answers pings, and runs a
 * task at once: STARTING, and RUNNING when that is acknowledged. It comes back to a new leader by its standby connection and a digest,
 * as a real agent does, but does not follow the view or dial a dead leader again. Prints
 * "registered UNIX-MS TASKS" whenever all of them are, and "lost UNIX-MS" when the first one is not any more.
 * With EMULATED_DISK set, they also offer a disk for persistent volumes.
 */
#include <stdio.h>

#include "net/base/log.h"
#include "net/base/rnd.h"
#include "net/base/time.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/node/access/callers.h"
#include "roles/node/masters/leader_client.h"
#include "roles/node/masters/standby.h"
#include "roles/node/known_masters.h"
#include "roles/mesos/task_digest.h"
#include "store/features.h"

#define HANDSHAKES_MAX 256         /* at a time: the others wait here, not in the master's queue of connections */
#define PATIENCE_US (30 * SEC)     /* with the standby connections */
#define CPUS 1000
#define MEM_MB 1000000
#define DISK_MB 1000000

struct emu;

struct task {
	char *id, *framework_id;
	char container_id[37];
	mesos_v1_TaskState state;      /* of the last update */
	uint8_t uuid[16];              /* … and its uuid */
	bool acknowledged;
	struct str launch;             /* dcos.TaskLaunch, for lists; owned */
};

struct emu {
	size_t number;
	char *id;                      /* NULL: never registered */
	struct rpc_peer *peer;
	struct sock_addr at;           /* of that master */
	struct standbys *standbys;
	struct rpc_call call, ask;
	struct loop_timer retry;
	struct list waiting;           /* all.waiting: to be connected */
	bool registered, by_list;
	struct map tasks;              /* "framework id/task id" */
};

static struct {
	struct node node;
	struct leader_client *leader;
	struct sock_addr at;           /* the one that leads */
	bool led;
	struct sock_addr masters[KNOWN_MASTERS_MAX];
	size_t master_count;
	struct emu *v;
	size_t count, registered, handshakes, tasks;
	struct list waiting;
	struct rnd rnd;
} all;

static void say(const char *what)
{
	(void)printf("%s %lld %zu\n", what, (long long)(time_unix_us() / MSEC), all.tasks);
	(void)fflush(stdout);
}

static void die(const char *what, const struct err *e)
{
	(void)fprintf(stderr, "agents: %s: %s\n", what, e->text);
	exit(1);
}

static void send_to(struct rpc_peer *p, dcos_Method method, const pb_msgdesc_t *fields, const void *msg)
{
	static struct buf out = BUF_INIT;
	struct err e = { 0 };
	buf_reset(&out);
	if (pb_write(fields, msg, &out, &e) != 0)
		die("encode", &e);
	rpc_send(p, method, buf_view(&out));
}

/* ---- tasks ---- */

static struct task *task_find(const struct emu *a, const char *framework_id, const char *task_id)
{
	AUTO_FREE char *key = xasprintf("%s/%s", framework_id, task_id);
	return map_find_c(&a->tasks, key);
}

static void status_of(const struct emu *a, const struct task *t, struct arena *arena, mesos_v1_TaskStatus *out)
{
	*out = (mesos_v1_TaskStatus){
		.task_id = arena_new(arena, mesos_v1_TaskID), .state = t->state, .agent_id = arena_new(arena, mesos_v1_AgentID),
		.has_timestamp = true, .timestamp = (double)time_unix_us() / 1e6, .has_source = true,
		.source = mesos_v1_TaskStatus_Source_SOURCE_EXECUTOR, .uuid = pb_bytes_put(arena, str_n((const char *)t->uuid, sizeof(t->uuid))),
	};
	out->task_id->value = t->id;
	out->agent_id->value = a->id;
}

static void tell(struct emu *a, const struct task *t)
{
	static struct arena arena = ARENA_INIT;        /* its memory stays for the next one */
	mesos_v1_TaskStatus s;
	char sandbox[128];
	arena_reset(&arena);
	status_of(a, t, &arena, &s);
	(void)snprintf(sandbox, sizeof(sandbox), "/var/lib/dcos/agent/sandboxes/%s", t->container_id);
	dcos_TaskUpdate msg = { .framework_id = t->framework_id, .status = &s, .has_latest_state = true, .latest_state = (int32_t)t->state,
				.container_id = (char *)t->container_id, .sandbox = sandbox };
	send_to(a->peer, dcos_Method_TASK_UPDATE, dcos_TaskUpdate_fields, &msg);
}

static void task_becomes(struct emu *a, struct task *t, mesos_v1_TaskState state)
{
	t->state = state;
	t->acknowledged = false;
	for (size_t i = 0; i < sizeof(t->uuid); i += sizeof(uint64_t))
		memcpy(&t->uuid[i], &(uint64_t){ rnd_u64(&all.rnd) }, sizeof(uint64_t));
	tell(a, t);
}

static void task_end(struct emu *a, struct task *t)
{
	AUTO_FREE char *key = xasprintf("%s/%s", t->framework_id, t->id);
	map_remove_c(&a->tasks, key);
	free(t->id);
	free(t->framework_id);
	free((char *)t->launch.p);
	free(t);
	all.tasks--;
}

static void on_launch(struct rpc_peer *p, struct rpc_req *req UNUSED, struct str payload)
{
	struct emu *a = rpc_peer_arg(p);
	static struct arena arena = ARENA_INIT;        /* its memory stays for the next one */
	dcos_TaskLaunch msg;
	struct err e = { 0 };
	arena_reset(&arena);
	if (pb_read(&arena, dcos_TaskLaunch_fields, payload, &msg, &e) != 0)
		die("launch", &e);
	struct task *t = xcalloc(1, sizeof(*t));
	t->id = xstrdup(msg.task->task_id->value);
	t->framework_id = xstrdup(msg.framework->id->value);
	t->launch = str_n(str_dup(payload), payload.len);
	(void)snprintf(t->container_id, sizeof(t->container_id), "%08x-0000-4000-8000-%012zx", (unsigned)a->number, all.tasks);
	AUTO_FREE char *key = xasprintf("%s/%s", t->framework_id, t->id);
	(void)map_put_c(&a->tasks, key, t);
	all.tasks++;
	task_becomes(a, t, mesos_v1_TaskState_TASK_STARTING);
}

static void on_kill(struct rpc_peer *p, struct rpc_req *req UNUSED, struct str payload)
{
	struct emu *a = rpc_peer_arg(p);
	static struct arena arena = ARENA_INIT;        /* its memory stays for the next one */
	dcos_TaskKill msg;
	struct err e = { 0 };
	arena_reset(&arena);
	if (pb_read(&arena, dcos_TaskKill_fields, payload, &msg, &e) != 0)
		die("kill", &e);
	struct task *t = task_find(a, msg.framework_id, msg.task_id);
	if (t)
		task_becomes(a, t, mesos_v1_TaskState_TASK_KILLED);
}

static void on_ack(struct rpc_peer *p, struct rpc_req *req UNUSED, struct str payload)
{
	struct emu *a = rpc_peer_arg(p);
	static struct arena arena = ARENA_INIT;        /* its memory stays for the next one */
	dcos_TaskUpdateAck msg;
	struct err e = { 0 };
	arena_reset(&arena);
	if (pb_read(&arena, dcos_TaskUpdateAck_fields, payload, &msg, &e) != 0)
		die("acknowledgement", &e);
	struct task *t = task_find(a, msg.framework_id, msg.task_id);
	if (!t || !str_eq(pb_bytes_view(msg.uuid), str_n((const char *)t->uuid, sizeof(t->uuid))))
		return;
	t->acknowledged = true;
	if (t->state == mesos_v1_TaskState_TASK_STARTING)
		task_becomes(a, t, mesos_v1_TaskState_TASK_RUNNING);
	else if (t->state == mesos_v1_TaskState_TASK_KILLED)
		task_end(a, t);
}

static void on_operation(struct rpc_peer *p, struct rpc_req *req UNUSED, struct str payload)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_Operation msg;
	struct err e = { 0 };
	if (pb_read(&arena, mesos_v1_Operation_fields, payload, &msg, &e) != 0)
		die("operation", &e);
	msg.latest_status->state = mesos_v1_OperationState_OPERATION_FINISHED;
	msg.latest_status->uuid = msg.uuid;
	send_to(p, dcos_Method_OPERATION_UPDATE, mesos_v1_Operation_fields, &msg);
}

static void on_operation_ack(struct rpc_peer *p UNUSED, struct rpc_req *req UNUSED, struct str payload UNUSED) { }

static void on_ping(struct rpc_peer *p UNUSED, struct rpc_req *req, struct str payload UNUSED)
{
	if (req)
		rpc_reply(req, STR(""));
}

/* ---- registration ---- */

static void fill_digest(const struct emu *a, struct arena *arena, dcos_AgentRegister *msg)
{
	struct task_digest d = { .count = 0 };
	map_each(&a->tasks, row) {
		const struct task *t = row->value;
		mesos_v1_TaskStatus s;
		status_of(a, t, arena, &s);
		task_digest_add(&d, t->framework_id, t->id, t->container_id, &s);
	}
	msg->digest = pb_bytes_put(arena, str_n((const char *)d.sum, sizeof(d.sum)));
	msg->has_task_count = true;
	msg->task_count = d.count;
}

static void fill_list(const struct emu *a, struct arena *arena, dcos_AgentRegister *msg)
{
	struct map seen = { 0 };
	struct err e = { 0 };
	msg->tasks = arena_array(arena, dcos_AgentTask, map_count(&a->tasks) + 1);
	msg->frameworks = arena_array(arena, mesos_v1_FrameworkInfo, map_count(&a->tasks) + 1);
	map_each(&a->tasks, row) {
		struct task *t = row->value;
		dcos_TaskLaunch launch;
		if (pb_read(arena, dcos_TaskLaunch_fields, t->launch, &launch, &e) != 0)
			die("launch", &e);
		dcos_AgentTask *to = &msg->tasks[msg->tasks_count++];
		*to = (dcos_AgentTask){ .task = launch.task, .framework_id = t->framework_id, .status = arena_new(arena, mesos_v1_TaskStatus),
					.container_id = t->container_id };
		status_of(a, t, arena, to->status);
		if (!map_put_c(&seen, t->framework_id, t))
			msg->frameworks[msg->frameworks_count++] = *launch.framework;
	}
	map_fini(&seen);
}

static void connect_later(struct emu *a);
static void register_now(struct emu *a);
static void on_retry(struct loop_timer *t) { register_now(container_of(t, struct emu, retry)); }

static void on_registered(struct rpc_call *c, struct str reply, const struct err *failure)
{
	struct emu *a = container_of(c, struct emu, call);
	AUTO_ARENA struct arena arena = ARENA_INIT;
	dcos_AgentRegistered msg = { .agent_id = NULL };
	struct err e = *failure;
	if (e.code == 0)
		(void)pb_read(&arena, dcos_AgentRegistered_fields, reply, &msg, &e);
	if (e.code == E_INVALID)
		die("registration", &e);
	if (e.code == E_NOTLEADER) {
		rpc_peer_close(MOVE(a->peer));
		connect_later(a);
		return;
	}
	if (e.code != 0 || msg.want_tasks || msg.come_in_us > 0) {
		a->by_list |= msg.want_tasks;
		loop_timer_start(all.node.loop, &a->retry, e.code != 0 ? 100 * MSEC : msg.come_in_us, on_retry);
		return;
	}
	if (!a->id)
		a->id = xstrdup(msg.agent_id);
	a->registered = true;
	map_each(&a->tasks, row)
		if (!((struct task *)row->value)->acknowledged)
			tell(a, row->value);
	if (++all.registered == all.count)
		say("registered");
}

static void register_now(struct emu *a)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	char ip[32], host[32];
	mesos_v1_Value_Scalar cpus = { CPUS }, mem = { MEM_MB }, disk = { DISK_MB };
	mesos_v1_Value_Range all_ports = { 1025, 32000 };
	mesos_v1_Value_Ranges ports = { 1, &all_ports };
	mesos_v1_Resource resources[] = {
		{ .name = "cpus", .type = mesos_v1_Value_Type_SCALAR, .scalar = &cpus },
		{ .name = "mem", .type = mesos_v1_Value_Type_SCALAR, .scalar = &mem },
		{ .name = "ports", .type = mesos_v1_Value_Type_RANGES, .ranges = &ports },
		{ .name = "disk", .type = mesos_v1_Value_Type_SCALAR, .scalar = &disk },
	};
	mesos_v1_AgentID id = { a->id };
	(void)snprintf(ip, sizeof(ip), "10.%zu.%zu.%zu", a->number >> 16 & 255, a->number >> 8 & 255, a->number & 255);
	(void)snprintf(host, sizeof(host), "agent-%zu", a->number);
	mesos_v1_AgentInfo info = { .hostname = host, .id = a->id ? &id : NULL, .resources = resources,
				    .resources_count = ARRAY_LEN(resources) - !getenv("EMULATED_DISK") };
	dcos_AgentRegister msg = { .info = &info, .version = "1.8.1", .has_feature_level = true, .feature_level = FEATURE_LEVEL,
				   .ip = ip, .has_port = true, .port = 5051, .node = host,
				   .has_tells_open = true, .tells_open = false };
	if (a->by_list || !a->id)
		fill_list(a, &arena, &msg);
	else
		fill_digest(a, &arena, &msg);
	if (pb_write(dcos_AgentRegister_fields, &msg, &out, &e) != 0)
		die("registration", &e);
	rpc_call_start(a->peer, &a->call, dcos_Method_AGENT_REGISTER, buf_view(&out), 0, on_registered);
}

/* ---- connections ---- */

static void connect_some(void);

static void connect_later(struct emu *a)
{
	if (!list_linked(&a->waiting))
		list_push(&all.waiting, &a->waiting);
	connect_some();
}

static void on_deposed(struct rpc_call *c UNUSED, struct str reply UNUSED, const struct err *e UNUSED) { }

static void go_up(struct emu *a)
{
	AUTO_BUF struct buf out = BUF_INIT;
	char ip[SOCK_ADDR_TEXT];
	sock_addr_host(&a->at, ip);
	dcos_LeaderAsk q = { .has_wait = true, .wait = true, .ip = ip, .has_rpc_port = true, .rpc_port = sock_addr_port(&a->at) };
	(void)pb_write(dcos_LeaderAsk_fields, &q, &out, NULL);
	rpc_call_start(a->peer, &a->ask, dcos_Method_WHO_LEADS, buf_view(&out), 0, on_deposed);
	standbys_set(a->standbys, all.masters, all.master_count, &a->at, (int64_t)(all.v[0].number + all.count) * MSEC);
	rpc_peer_set_user(a->peer, a);     /* marks: its handshake is over */
	a->by_list = false;
	register_now(a);
}

static void go_down(struct emu *a)
{
	all.handshakes -= a->peer && !rpc_peer_user(a->peer);
	rpc_peer_close(MOVE(a->peer));
	loop_timer_stop(&a->retry);
	list_remove(&a->waiting);
	if (a->registered && all.registered-- == all.count)
		say("lost");
	a->registered = false;
}

static void on_open(struct rpc_peer *p)
{
	all.handshakes--;
	go_up(rpc_peer_arg(p));
	connect_some();
}

static void on_impatient(struct loop_timer *t) { connect_later(container_of(t, struct emu, retry)); }

static void on_closed(struct rpc_peer *p, const struct err *e UNUSED)
{
	struct emu *a = rpc_peer_arg(p);
	go_down(a);
	loop_timer_start(all.node.loop, &a->retry, standbys_reach(a->standbys, NULL) ? PATIENCE_US : 0, on_impatient);
}

static const struct rpc_method methods[] = {
	{ .number = dcos_Method_AGENT_PING,      .name = "agent-ping",      .fn = on_ping, .permission = "rpc:agent" },
	{ .number = dcos_Method_TASK_LAUNCH,     .name = "task-launch",     .fn = on_launch, .permission = "rpc:agent" },
	{ .number = dcos_Method_TASK_KILL,       .name = "task-kill",       .fn = on_kill, .permission = "rpc:agent" },
	{ .number = dcos_Method_TASK_UPDATE_ACK, .name = "task-update-ack", .fn = on_ack, .permission = "rpc:agent" },
	{ .number = dcos_Method_OPERATION_APPLY, .name = "operation-apply", .fn = on_operation, .permission = "rpc:agent" },
	{ .number = dcos_Method_OPERATION_ACK,   .name = "operation-ack",   .fn = on_operation_ack, .permission = "rpc:agent" },
};
static const struct rpc_handlers handlers = { .methods = methods, .count = ARRAY_LEN(methods), .opened = on_open, .closed = on_closed };

static void on_standby(void *arg, const struct sock_addr *at, const dcos_Leader *answer)
{
	struct emu *a = arg;
	if (!answer->self)
		return;
	go_down(a);
	a->at = *at;
	a->peer = standbys_take(a->standbys, at, &handlers, a);
	go_up(a);
}

static void connect_some(void)
{
	while (all.led && all.handshakes < HANDSHAKES_MAX && !list_empty(&all.waiting)) {
		struct emu *a = list_entry(list_pop(&all.waiting), struct emu, waiting);
		all.handshakes++;
		a->at = all.at;
		a->peer = rpc_connect(all.node.loop, &all.at, all.node.identity.client, &handlers, a);
	}
}

static void on_up(void *arg UNUSED, struct rpc_peer *p)
{
	rpc_peer_addr(p, &all.at);
	all.led = true;
	all.master_count = known_masters_file(&all.node, all.masters);
	connect_some();
}

static void on_down(void *arg UNUSED) { all.led = false; }

/* ---- */

static void on_joined(struct node *n)
{
	static const struct leader_events events = { .up = on_up, .down = on_down };
	all.leader = leader_start(n, NULL, 0, &events, NULL);
}

int main(int argc, char **argv)
{
	if (argc != 6) {
		(void)fputs("usage: agents STATE-DIR TOKEN-FILE IP:PORT,IP:PORT... FIRST COUNT\n", stderr);
		return 2;
	}
	AUTO_FREE char *masters = xstrdup(argv[3]);
	for (char *c = masters; (c = strchr(c, ',')); )
		*c = '\n';
	struct node_config config = { .state_dir = argv[1], .masters = masters, .join_token_file = argv[2] };
	node_raise_descriptor_limit();
	rpc_authorize_by(callers_authorize);
	all.node = (struct node){ .role = "agents", .config = &config, .loop = loop_new(), .name = "emulated" };
	list_init(&all.waiting);
	rnd_seed_os(&all.rnd);
	all.count = strtoul(argv[5], NULL, 10);
	all.v = xcalloc(all.count, sizeof(*all.v));
	for (size_t i = 0; i < all.count; i++) {
		all.v[i].number = strtoul(argv[4], NULL, 10) + i;
		all.v[i].standbys = standbys_new(&all.node, on_standby, &all.v[i]);
		connect_later(&all.v[i]);
	}
	identity_start(&all.node, on_joined);
	loop_run(all.node.loop);
	return 0;
}
