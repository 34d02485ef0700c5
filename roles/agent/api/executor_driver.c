/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Handles messages to the actor slave(1). libmesos executors subscribe this way; executors.c treats
 * them like HTTP executors. Scheduler drivers also post framework messages here.
 *
 *   RegisterExecutorMessage --> ExecutorRegisteredMessage, RunTaskMessage …
 *   after an agent restart: ReconnectExecutorMessage to the saved pid
 *       --> ReregisterExecutorMessage --> ExecutorReregisteredMessage …
 *
 * A driver has no token. Where proof is needed, the executor's container must listen on the address
 * in the pid, to which all events go. The sender's messages wait while a worker thread checks that.
 *
 * Source: Mesos' src/exec/exec.cpp (the driver) and the handlers of src/slave/slave.cpp.
 */
#include "net/base/log.h"
#include "net/http/libprocess.h"
#include "proto/mesos_v0.pb.h"
#include "roles/agent/executors.h"
#include "roles/agent/network.h"
#include "roles/agent/peer.h"
#include "roles/mesos/task_status.h"
#include "roles/node/access/access.h"

#define ACTOR "slave(1)"
#define INTERNAL "mesos.internal."
#define HELD_MAX 4096                          /* messages that wait for proofs */
#define HELD_BYTES_MAX (64 * MIB)

struct driver_inbox {
	struct libprocess_inbox inbox;
	struct agent *agent;
	struct list proofs;                    /* in progress */
	size_t held, held_bytes;
};

/* The check whether a container listens on the address of a pid. */
struct driver_proof {
	struct work work;
	struct list link;                      /* in driver_inbox.proofs */
	struct driver_inbox *in;
	struct arena arena;
	struct upid pid;
	const char *container_id, *cgroup, *netns;
	struct list held;                      /* struct driver_held, the registration first */
	struct err result;
};

struct driver_held {
	struct list link;
	struct str name, body;
};

struct driver_message {
	struct agent *a;
	struct driver_inbox *in;
	const struct libprocess_message *m;
	const struct driver_proof *proof;      /* that it has waited for, or NULL */
	struct arena arena;
};

/* The driver of a connected executor. */
struct executor_driver {
	struct executor *x;
	struct upid pid;
	struct libprocess_link *link;
	bool again;                            /* reregistering after an agent restart */
};

/* ---- events out ---- */

static void tell(struct executor_driver *d, const char *name, const pb_msgdesc_t *fields, const void *msg)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e;
	int rc = pb_write(fields, msg, &out, &e);
	assert(rc == 0);                       /* events are always complete */
	libprocess_send(d->link, name, buf_view(&out));
}
#define TELL(d, M, ...) tell((d), INTERNAL #M, mesos_internal_##M##_fields, &(mesos_internal_##M){ __VA_ARGS__ })

static void tell_subscribed(struct executor_driver *d, const mesos_v1_executor_Event_Subscribed *ev)
{
	if (d->again)
		TELL(d, ExecutorReregisteredMessage, ev->agent_info->id, ev->agent_info);
	else
		TELL(d, ExecutorRegisteredMessage, ev->executor_info, ev->framework_info->id, ev->framework_info, ev->agent_info->id, ev->agent_info);
}

static void send_event(struct executor *x, const mesos_v1_executor_Event *ev)
{
	struct executor_driver *d = x->driver;
	const struct container *c = x->container;
	mesos_v1_AgentID *agent = c->agent->info.id;
	mesos_v1_FrameworkID *framework = c->framework->id;
	mesos_v1_ExecutorID executor = { c->executor_id };
	switch (ev->type) {
	case mesos_v1_executor_Event_Type_SUBSCRIBED:
		tell_subscribed(d, ev->subscribed);
		return;
	case mesos_v1_executor_Event_Type_LAUNCH:
		TELL(d, RunTaskMessage, framework, (mesos_v1_FrameworkInfo *)c->framework, "", ev->launch->task);
		return;
	case mesos_v1_executor_Event_Type_KILL:
		TELL(d, KillTaskMessage, framework, ev->kill->task_id, ev->kill->kill_policy);
		return;
	case mesos_v1_executor_Event_Type_ACKNOWLEDGED:
		TELL(d, StatusUpdateAcknowledgementMessage, agent, framework, ev->acknowledged->task_id, ev->acknowledged->uuid);
		return;
	case mesos_v1_executor_Event_Type_MESSAGE:
		TELL(d, FrameworkToExecutorMessage, agent, framework, &executor, ev->message->data);
		return;
	case mesos_v1_executor_Event_Type_SHUTDOWN:
		libprocess_send(d->link, INTERNAL "ShutdownExecutorMessage", STR(""));
		return;
	default:
		return;                        /* drivers support no other events */
	}
}

/* ---- proofs ---- */

static bool receive(struct driver_inbox *in, const struct libprocess_message *m, const struct driver_proof *proof);

static struct driver_proof *proof_of(const struct driver_inbox *in, const struct upid *pid)
{
	list_each(&in->proofs, it) {
		struct driver_proof *k = list_entry(it, struct driver_proof, link);
		if (cstr_eq(k->pid.text, pid->text))
			return k;
	}
	return NULL;
}

static bool has_room(const struct driver_inbox *in, const struct libprocess_message *m)
{
	if (in->held < HELD_MAX && in->held_bytes + m->body.len <= HELD_BYTES_MAX)
		return true;
	LOG(WARN, "dropped a driver's message: too many wait for a check of their sender", "pid=%s", m->from.text);
	return false;
}

static void hold(struct driver_proof *k, const struct libprocess_message *m)
{
	struct driver_held *h = arena_new(&k->arena, struct driver_held);
	h->name = str_n(arena_str(&k->arena, m->name), m->name.len);
	h->body = str_n(arena_str(&k->arena, m->body), m->body.len);
	list_push(&k->held, &h->link);
	k->in->held++;
	k->in->held_bytes += h->body.len;
}

static void examine(struct work *w)
{
	struct driver_proof *k = container_of(w, struct driver_proof, work);
	(void)peer_listens(k->in->agent, k->cgroup, k->netns, &k->pid.at, &k->result);
}

static void on_examined(struct work *w)
{
	struct driver_proof *k = container_of(w, struct driver_proof, work);
	list_remove(&k->link);
	list_each(&k->held, it) {
		const struct driver_held *h = list_entry(it, struct driver_held, link);
		struct libprocess_message m = { .from = k->pid, .to = STR(ACTOR), .name = h->name, .body = h->body };
		k->in->held--;
		k->in->held_bytes -= h->body.len;
		(void)receive(k->in, &m, k);
	}
	arena_fini(&k->arena);
	free(k);
}

static void start_proof(const struct driver_message *p, const struct container *c, const char *cgroup)
{
	if (!has_room(p->in, p->m))
		return;
	struct driver_proof *k = xcalloc(1, sizeof(*k));
	*k = (struct driver_proof){ .in = p->in, .arena = ARENA_INIT, .pid = p->m->from };
	k->container_id = arena_strdup(&k->arena, c->id);
	k->cgroup = arena_strdup(&k->arena, cgroup);
	k->netns = arena_strdup(&k->arena, network_namespace(c));
	list_init(&k->held);
	list_push(&p->in->proofs, &k->link);
	hold(k, p->m);
	work_submit(p->a->node.loop, &k->work, examine, on_examined);
}

/* ---- connecting and disconnecting ---- */

static void hang_up(struct executor *x)
{
	struct executor_driver *d = MOVE(x->driver);
	assert(d && x->stream);
	x->stream = NULL;
	libprocess_unlink(d->link);
	free(d);
}

static const struct executor_stream stream = { .send = send_event, .hang_up = hang_up };

static void on_opened(void *arg) { (void)arg; }

static void on_exited(void *arg, const struct err *why)
{
	struct executor *x = ((struct executor_driver *)arg)->x;
	(void)why;                             /* the disconnect and its outcome are logged elsewhere */
	hang_up(x);
	executor_lost_stream(x);
}
static const struct libprocess_link_events link_events = { on_opened, on_exited };

static char *self_of(const struct agent *a) { return xasprintf(ACTOR "@%s:%u", a->node.ip, a->config.port); }

/* Save the driver's pid, to ask it to reconnect after an agent restart. */
static void remember(struct executor *x, const struct upid *pid)
{
	if (cstr_eq(x->driver_pid, pid->text))
		return;
	free(x->driver_pid);
	x->driver_pid = xstrdup(pid->text);
	(void)container_save(x->container);
}

/* No driver can take the place of the first that was accepted. */
static bool is_stranger(const struct executor *x, const struct upid *pid)
{
	return executor_needs_proof(x) &&
	       (x->driver_pid ? !cstr_eq(x->driver_pid, pid->text) : x->stream || x->given);
}

static void refuse(struct agent *a, const struct upid *pid, const char *framework_id, const char *executor_id, const char *why)
{
	AUTO_FREE char *self = self_of(a);
	LOG(WARN, "executor is not known and has to end", "pid=%s framework=%s executor=%s reason=%s", pid->text, framework_id, executor_id, why);
	libprocess_post(a->node.loop, self, pid, INTERNAL "ShutdownExecutorMessage", STR(""));
}

/* Whether the sender may subscribe now. If not, it has been refused or its message waits. */
static bool admit(const struct driver_message *p, const struct executor *x)
{
	const struct container *c = x->container;
	AUTO_FREE char *cgroup = container_cgroup(p->a, c->id);
	if (!cgroup || !executor_needs_proof(x))
		return true;
	/* The cluster may turn out not to be strict, and a refusal would end a running executor. */
	if (cstr_eq(x->driver_pid, p->m->from.text) && !access_policy(p->a->door->access))
		return true;
	if (!p->proof || !cstr_eq(p->proof->container_id, c->id))
		start_proof(p, c, cgroup);
	else if (p->proof->result.code != 0)
		refuse(p->a, &p->m->from, c->framework_id, c->executor_id, p->proof->result.text);
	else
		return true;
	return false;
}

static void subscribe(const struct driver_message *p, const char *framework_id, const char *executor_id,
		      const mesos_v1_executor_Call_Subscribe *call, bool again)
{
	struct agent *a = p->a;
	const struct upid *pid = &p->m->from;
	struct executor *x = executor_find_custom(a, framework_id, executor_id);
	AUTO_FREE char *self = self_of(a);
	if (!x || is_stranger(x, pid)) {
		refuse(a, pid, framework_id, executor_id, x ? "another client came first" : "no such executor has started");
		return;
	}
	if (!admit(p, x))
		return;
	executor_hang_up(x);                     /* close any stale connection */
	assert(!x->driver && !x->subscription);
	struct executor_driver *d = xcalloc(1, sizeof(*d));
	*d = (struct executor_driver){ .x = x, .pid = *pid, .again = again };
	d->link = libprocess_link_new(a->node.loop, self, pid, &link_events, d);
	x->driver = d;
	x->stream = &stream;
	remember(x, pid);
	executor_subscribe(x, call);
}

/* ---- messages in ---- */

/* Return the executor if its driver sent this message, otherwise NULL. */
static struct executor *sender(const struct driver_message *p, const mesos_v1_FrameworkID *framework, const mesos_v1_ExecutorID *executor)
{
	struct executor *x = framework && executor ? executor_find(p->a, framework->value, executor->value) : NULL;
	return x && x->driver && strcmp(x->driver->pid.text, p->m->from.text) == 0 ? x : NULL;
}

/* Convert an update to the status of an HTTP executor; NULL if it has no valid uuid or state. */
static mesos_v1_TaskStatus *status_of(const mesos_internal_StatusUpdate *u)
{
	mesos_v1_TaskStatus *s = u->status;
	s->uuid = s->uuid ? s->uuid : u->uuid;
	s->has_source = true;
	s->source = mesos_v1_TaskStatus_Source_SOURCE_EXECUTOR;
	return s->uuid && s->uuid->size == 16 && task_status_known(s) ? s : NULL;
}

static void on_register(struct driver_message *p, void *msg)
{
	const mesos_internal_RegisterExecutorMessage *r = msg;
	subscribe(p, r->framework_id->value, r->executor_id->value, &(mesos_v1_executor_Call_Subscribe){ 0 }, false);
}

static void on_reregister(struct driver_message *p, void *msg)
{
	const mesos_internal_ReregisterExecutorMessage *r = msg;
	mesos_v1_executor_Call_Subscribe call = {
		.unacknowledged_tasks = r->tasks, .unacknowledged_tasks_count = r->tasks_count,
		.unacknowledged_updates = arena_array(&p->arena, mesos_v1_executor_Call_Update, r->updates_count),
	};
	for (size_t i = 0; i < r->updates_count; i++) {
		mesos_v1_TaskStatus *s = status_of(&r->updates[i]);
		if (s)
			call.unacknowledged_updates[call.unacknowledged_updates_count++].status = s;
	}
	subscribe(p, r->framework_id->value, r->executor_id->value, &call, true);
}

static void on_update(struct driver_message *p, void *msg)
{
	const mesos_internal_StatusUpdate *u = ((mesos_internal_StatusUpdateMessage *)msg)->update;
	struct executor *x = sender(p, u->framework_id, u->executor_id);
	mesos_v1_TaskStatus *s = status_of(u);
	if (x && s)
		executor_take_update(x, s);
}

static void on_to_framework(struct driver_message *p, void *msg)
{
	const mesos_internal_FrameworkToExecutorMessage *r = msg;
	struct executor *x = sender(p, r->framework_id, r->executor_id);
	if (x)
		executor_pass_message(x, r->data);
}

/*
 * A message from a scheduler's driver, or from anybody. In a strict cluster, drivers send theirs
 * through the master. An executor with a driver takes messages from anybody on its own port too.
 */
static void on_to_executor(struct driver_message *p, void *msg)
{
	const mesos_internal_FrameworkToExecutorMessage *r = msg;
	const struct executor *x = executor_find(p->a, r->framework_id->value, r->executor_id->value);
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e;
	if (x && !x->driver && executor_needs_proof(x)) {
		LOG(WARN, "dropped a message that did not pass the master; restart its scheduler", "pid=%s executor=%s",
		    p->m->from.text, x->container->executor_id);
		return;
	}
	dcos_FrameworkMessage same = { .framework_id = r->framework_id->value, .agent_id = r->slave_id->value,
				       .executor_id = r->executor_id->value, .data = r->data };
	if (pb_write(dcos_FrameworkMessage_fields, &same, &out, &e) == 0)
		executor_message(p->a, buf_view(&out));
}

#define ROW(name, M, fn) { INTERNAL name, mesos_internal_##M##_fields, sizeof(mesos_internal_##M), fn }
static const struct {
	const char *name;
	const pb_msgdesc_t *fields;
	size_t size;
	void (*fn)(struct driver_message *p, void *msg);
} messages[] = {
	ROW("ExecutorToFrameworkMessage", FrameworkToExecutorMessage, on_to_framework),
	ROW("FrameworkToExecutorMessage", FrameworkToExecutorMessage, on_to_executor),
	ROW("RegisterExecutorMessage",    RegisterExecutorMessage,    on_register),
	ROW("ReregisterExecutorMessage",  ReregisterExecutorMessage,  on_reregister),
	ROW("StatusUpdateMessage",        StatusUpdateMessage,        on_update),
};

static bool receive(struct driver_inbox *in, const struct libprocess_message *m, const struct driver_proof *proof)
{
	struct driver_message p = { .a = in->agent, .in = in, .m = m, .proof = proof, .arena = ARENA_INIT };
	struct err e;
	size_t i = 0;
	while (i < ARRAY_LEN(messages) && !str_eq_c(m->name, messages[i].name))
		i++;
	if (i == ARRAY_LEN(messages) || !str_eq(m->to, STR(ACTOR)))
		return false;
	struct driver_proof *pending = proof_of(in, &m->from);
	if (pending) {                         /* drivers do not resend updates that follow a registration */
		if (has_room(in, m))
			hold(pending, m);
		return true;
	}
	void *msg = arena_alloc(&p.arena, messages[i].size);
	if (pb_read(&p.arena, messages[i].fields, m->body, msg, &e) == 0)
		messages[i].fn(&p, msg);
	arena_fini(&p.arena);
	return true;
}

static bool on_message(void *arg, const struct libprocess_message *m) { return receive(arg, m, NULL); }

/* ---- lifecycle ---- */

void driver_serve(struct agent *a)
{
	struct driver_inbox *in = xcalloc(1, sizeof(*in));           /* lives as long as the agent */
	*in = (struct driver_inbox){ .inbox = { .message = on_message, .arg = in }, .agent = a };
	list_init(&in->proofs);
	libprocess_serve(&in->inbox, &a->routes);
}

void driver_call_back(struct agent *a)
{
	AUTO_BUF struct buf out = BUF_INIT;
	AUTO_FREE char *self = self_of(a);
	mesos_internal_ReconnectExecutorMessage msg = { a->info.id };
	struct upid pid;
	struct err e;
	if (!a->info.id || pb_write(mesos_internal_ReconnectExecutorMessage_fields, &msg, &out, &e) != 0)
		return;                        /* without an id it never ran anything */
	map_each(&a->executors, row) {
		const struct executor *x = row->value;
		if (x->driver_pid && upid_parse(str_of(x->driver_pid), &pid))
			libprocess_post(a->node.loop, self, &pid, INTERNAL "ReconnectExecutorMessage", buf_view(&out));
	}
}
