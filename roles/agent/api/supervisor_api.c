/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The agent's end of the supervisor connections: a root-only unix socket in the state directory. A
 * supervisor names its container on each connect, and that container becomes the peer's user
 * pointer. Messages are named after those of Mesos' command executor, which supervisors replace.
 */
#include "roles/agent/api/supervisor_api.h"

#include <signal.h>
#include <sys/stat.h>

#include "net/base/log.h"
#include "net/base/time.h"
#include "roles/agent/nested/attach.h"

static void on_not_back(struct loop_timer *timer)
{
	struct container *c = container_of(timer, struct container, deadline);
	if (c->peer || c->terminal)
		return;
	LOG(WARN, "supervisor did not come back", "container=%s pid=%d", c->id, (int)c->supervisor_pid);
	char waited[32];
	time_duration(c->agent->config.reregistration_timeout_us, waited);
	(void)kill(c->supervisor_pid, SIGKILL);
	container_lost(c, mesos_v1_TaskStatus_Reason_REASON_EXECUTOR_REREGISTRATION_TIMEOUT,
		       arena_printf(&c->arena, "Executor did not reregister within %s", waited));
}

void supervisor_expect(struct container *c)
{
	struct agent *a = c->agent;
	assert(c->supervisor_pid > 0);
	loop_timer_start(a->node.loop, &c->deadline, a->config.reregistration_timeout_us, on_not_back);
}

static void bind_peer(struct container *c, struct rpc_peer *p)
{
	if (c->peer && c->peer != p)
		rpc_peer_set_user(c->peer, NULL);    /* detach the stale connection */
	c->peer = p;
	rpc_peer_set_user(p, c);
	loop_timer_stop(&c->deadline);
}

/*
 * Return the container that a supervisor names, or NULL if it is unknown or its launch was aborted.
 */
static struct container *expected(struct agent *a, const dcos_ExecutorRegister *msg)
{
	struct container *c = msg->container_id ? container_find(a, msg->container_id) : NULL;
	return c && c->phase != CONTAINER_PREPARING && c->phase != CONTAINER_DESTROYING ? c : NULL;
}

static bool never_began(const struct container *c, const dcos_ExecutorRegister *msg)
{
	return c->recovered && msg->task_pid == 0 && c->state == mesos_v1_TaskState_TASK_STARTING && !c->terminal;
}

static void take_back(struct container *c, const dcos_ExecutorRegister *msg)
{
	c->first_pid = msg->first_pid;
	attach_again(c);
	if (msg->task_pid > 0)           /* -1: it has already exited */
		c->program_pid = msg->task_pid;
	if (never_began(c, msg)) {
		rpc_send(c->peer, dcos_Method_EXECUTOR_SHUTDOWN, STR(""));
		container_never_began(c);
		return;
	}
	if (c->phase == CONTAINER_LAUNCHED && c->spec && msg->task_pid == 0)
		container_tell_supervisor(c);   /* resend; lost with the old connection */
	if (c->phase == CONTAINER_LAUNCHED && c->kill_wanted)
		container_kill(c, NULL);     /* the kill may have been lost too */
	container_step(c);
}

static void on_register(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct agent *a = rpc_peer_arg(p);
	AUTO_ARENA struct arena arena = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	dcos_ExecutorRegister msg;
	struct err e = { 0 };
	if (!req)
		return;
	if (pb_read(&arena, dcos_ExecutorRegister_fields, payload, &msg, &e) != 0) {
		rpc_fail(req, &e);
		return;
	}
	struct container *c = expected(a, &msg);
	dcos_ExecutorRegistered reply = { .has_known = true, .known = c != NULL };
	(void)pb_write(dcos_ExecutorRegistered_fields, &reply, &out, &e);    /* one bool: cannot fail */
	if (!c)
		LOG(WARN, "supervisor is not known", "container=%s", msg.container_id ? msg.container_id : "");
	else
		bind_peer(c, p);
	rpc_reply(req, buf_view(&out));
	if (c)
		take_back(c, &msg);
}

static void on_update(struct rpc_peer *p, struct rpc_req *req UNUSED, struct str payload)
{
	struct container *c = rpc_peer_user(p);
	AUTO_ARENA struct arena arena = ARENA_INIT;
	dcos_TaskUpdate msg;
	struct err e = { 0 };
	int rc = pb_read(&arena, dcos_TaskUpdate_fields, payload, &msg, &e);
	if (rc == 0 && c)
		rc = container_take_update(c, &msg, &e);
	if (rc != 0)
		LOG(WARN, "update of a supervisor not taken", "reason=%s", e.text);
}

static void on_output(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct container *c = rpc_peer_user(p);
	if (c && !c->terminal)
		attach_take_output(c, req, payload);
	else if (req)
		rpc_reply(req, STR(""));
}

/* The connection closed. If the supervisor is still alive, it reconnects by itself. */
static void on_closed(struct rpc_peer *p, const struct err *e UNUSED)
{
	struct container *c = rpc_peer_user(p);
	if (!c || c->peer != p)
		return;
	c->peer = NULL;
	if (c->phase == CONTAINER_LAUNCHED)
		supervisor_expect(c);
}

static const struct rpc_method methods[] = {
	{ dcos_Method_EXECUTOR_OUTPUT,   "executor-output",   on_output,   "rpc:container" },
	{ dcos_Method_EXECUTOR_REGISTER, "executor-register", on_register, "rpc:container" },
	{ dcos_Method_EXECUTOR_UPDATE,   "executor-update",   on_update,   "rpc:container" },
};
static const struct rpc_handlers handlers = { .methods = methods, .count = ARRAY_LEN(methods), .closed = on_closed };

int supervisors_listen(struct agent *a, struct err *e)
{
	struct sock_addr at;
	int rc = node_mkdirs(a->config.run_dir, 0700, e);
	a->supervisor_socket = xasprintf("%s/executors.sock", a->config.run_dir);
	if (rc == 0)
		rc = sock_addr_parse(&at, a->supervisor_socket, 0, e);
	if (rc == 0)
		rc = rpc_listen(a->node.loop, &at, NULL, &handlers, a, &a->supervisors, e);
	if (rc == 0 && chmod(a->supervisor_socket, 0600) != 0)
		rc = err_sys(e, "protect '%s'", a->supervisor_socket);
	return rc != 0 ? err_wrap(e, "listen for supervisors") : 0;
}
