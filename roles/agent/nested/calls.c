/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The operator API's container calls. Most have an older *_NESTED_* form that predates standalone
 * containers; both forms share a handler. Status codes, their precedence and the messages follow
 * Mesos (src/slave/http.cpp, validation.cpp).
 */
#include <signal.h>

#include "roles/runtime/container/ids.h"
#include "roles/agent/nested/nested.h"
#include "roles/agent/nested/read.h"
#include "roles/agent/nested/wait.h"

struct container_call {
	struct http_req *r;
	const mesos_v1_agent_Call *msg;
	struct agent *agent;
	const char *id;
	struct container *container;     /* NULL: unknown id */
};

static void not_found(struct container_call *q) { http_reply_text(q->r, 404, "Container %s cannot be found", q->id); }

static void launch(struct container_call *q)
{
	const mesos_v1_agent_Call_LaunchContainer *m = q->msg->launch_container;
	nested_launch(q->r, &(struct nested_launch){
		.id = m->container_id, .command = m->command, .container = m->container, .resources = m->resources,
		.resources_count = m->resources_count,
	});
}

static void launch_nested(struct container_call *q)
{
	const mesos_v1_agent_Call_LaunchNestedContainer *m = q->msg->launch_nested_container;
	nested_launch(q->r, &(struct nested_launch){ .id = m->container_id, .command = m->command, .container = m->container });
}

static void launch_session(struct container_call *q)
{
	const mesos_v1_agent_Call_LaunchNestedContainerSession *m = q->msg->launch_nested_container_session;
	nested_launch(q->r, &(struct nested_launch){ .id = m->container_id, .command = m->command, .container = m->container, .session = true });
}

static void wait_end(struct container_call *q)
{
	if (q->container)
		wait_for(q->r, q->container, q->msg->type == mesos_v1_agent_Call_Type_WAIT_NESTED_CONTAINER);
	else
		not_found(q);
}

/* Sends a signal through the supervisor. Without one, kills the container instead. */
static void send_signal(struct container *c, int signo)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	int64_t no_grace = 0;
	dcos_ContainerSignal msg = { .has_signal = true, .signal = signo };
	(void)pb_write(dcos_ContainerSignal_fields, &msg, &out, &e);         /* one number: cannot fail */
	if (c->peer && c->told)
		rpc_send(c->peer, dcos_Method_EXECUTOR_SIGNAL, buf_view(&out));
	else
		container_kill(c, &no_grace);
}

static void end(struct container_call *q)
{
	const mesos_v1_agent_Call_KillContainer *now = q->msg->kill_container;
	const mesos_v1_agent_Call_KillNestedContainer *old = q->msg->kill_nested_container;
	bool has = now ? now->has_signal : old->has_signal;
	int signo = !has ? SIGKILL : now ? now->signal : old->signal;
	if (!q->container || q->container->terminal) {
		http_reply_text(q->r, 404, "Container '%s' cannot be found (or is already killed)", q->id);
		return;
	}
	if (signo < 1 || signo >= NSIG) {
		http_reply_text(q->r, 400, "Invalid signal %d", signo);
		return;
	}
	send_signal(q->container, signo);
	http_reply(q->r, 200, NULL, STR(""));
}

/* Removes an ended container. An unknown one counts as already removed. */
static void forget(struct container_call *q)
{
	struct container *c = q->container;
	struct nested *n = c ? nested_of(c) : NULL;
	if (c && !(n && c->terminal)) {
		http_reply_text(q->r, 500, "Container %s has not terminated yet", q->id);
		return;
	}
	if (n) {
		n->unwanted = true;
		n->no_files = !c->session;
		container_step(c);
	}
	http_reply(q->r, 200, NULL, STR(""));
}

static void attach(struct container_call *q)
{
	struct attach_form form;
	if (!q->container || q->container->terminal)
		not_found(q);
	else if (!attach_possible(q->container))
		http_reply_text(q->r, 500, "I/O switchboard server was disabled for this container");
	else if (attach_choose_form(q->r, &form))
		attach_reader(q->r, q->container, &form, NULL);
}

static void attach_input(struct container_call *q)
{
	http_reply_text(q->r, 415, "Expecting 'Content-Type' to be application/recordio for ATTACH_CONTAINER_INPUT");
}

static const struct {
	mesos_v1_agent_Call_Type type;
	void (*fn)(struct container_call *q);
} rows[] = {
	{ mesos_v1_agent_Call_Type_LAUNCH_NESTED_CONTAINER,         launch_nested },
	{ mesos_v1_agent_Call_Type_LAUNCH_NESTED_CONTAINER_SESSION, launch_session },
	{ mesos_v1_agent_Call_Type_WAIT_NESTED_CONTAINER,           wait_end },
	{ mesos_v1_agent_Call_Type_KILL_NESTED_CONTAINER,           end },
	{ mesos_v1_agent_Call_Type_REMOVE_NESTED_CONTAINER,         forget },
	{ mesos_v1_agent_Call_Type_LAUNCH_CONTAINER,                launch },
	{ mesos_v1_agent_Call_Type_WAIT_CONTAINER,                  wait_end },
	{ mesos_v1_agent_Call_Type_KILL_CONTAINER,                  end },
	{ mesos_v1_agent_Call_Type_REMOVE_CONTAINER,                forget },
	{ mesos_v1_agent_Call_Type_ATTACH_CONTAINER_OUTPUT,         attach },
	{ mesos_v1_agent_Call_Type_ATTACH_CONTAINER_INPUT,          attach_input },
};

void nested_call(struct http_req *r, const mesos_v1_agent_Call *msg)
{
	struct container_call q = { .r = r, .msg = msg, .agent = r->arg };
	const mesos_v1_ContainerID *id;
	struct err e = { 0 };
	if (read_container(msg, &id, &e) != 0) {
		http_reply_text(r, 400, "Failed to validate agent::Call: %s", e.text);
		return;
	}
	q.id = container_id_text(&r->arena, id);
	q.container = container_find(q.agent, q.id);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (rows[i].type == msg->type)
			rows[i].fn(&q);
}
