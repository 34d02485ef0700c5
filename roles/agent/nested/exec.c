/* SPDX-License-Identifier: Apache-2.0 */
/* Builds a session's spec from its parent's settings, see exec.h. */
#include "roles/agent/nested/exec.h"

#include "roles/agent/checks.h"
#include "roles/agent/nested/nested.h"
#include "roles/agent/nested/parent.h"
#include "roles/mesos/resume.h"

#define PLACE_TIMEOUT_US (10 * SEC)

/*
 * Whether `user` is the parent's, whose ids are already resolved, possibly by getent (host_user.h).
 * An image or a parameter of Docker may have chosen another user, and needs no getent.
 */
static bool is_parents_user(const struct container *c, const char *user)
{
	const struct container *parent = nested_parent(c);
	const mesos_v1_CommandInfo *command = parent->info->command;
	const char *own = command && command->user ? command->user : parent->framework->user;
	const mesos_v1_ContainerInfo *container = parent->info->container;
	bool has_image = container && (container->docker || (container->mesos && container->mesos->image));
	return !has_image && own && strcmp(own, user) == 0;
}

static int build_spec(struct container *c, struct str place, struct err *e)
{
	struct arena *arena = &c->spec_arena;
	const mesos_v1_CommandInfo *command = c->info->command;
	const mesos_v1_ContainerInfo *container = c->info->container;
	dcos_ContainerSpec *s = arena_new(arena, dcos_ContainerSpec);
	dcos_ContainerCheck run = { .argv = NULL };
	AUTO_FREE char *cgroup = container_cgroup(c->agent, c->id);
	int rc = pb_read(arena, dcos_ContainerSpec_fields, place, s, e);
	if (rc == 0)
		rc = checks_command(arena, command, s, &run, e);
	if (rc != 0)
		return rc;
	s->container_id = c->id;
	s->framework_id = c->framework_id;
	s->task_id = c->task_id;
	s->cgroup = arena_strdup(arena, cgroup);
	s->argv = run.argv;
	s->argv_count = run.argv_count;
	s->env = run.env;
	s->env_count = run.env_count;
	s->has_session = s->session = s->has_grace_us = true;
	s->grace_us = 0;
	s->has_resume_us = container_resumable(c);
	s->resume_us = attach_is_detached(c) ? RESUME_NO_CLIENT : c->agent->config.session_timeout_us;
	s->has_tells_killing = s->has_yields = false;
	s->tells_killing = s->yields = false;
	if (command->user && command->user[0] && cgroup && !is_parents_user(c, command->user))
		s->user = command->user;
	nested_spec(c, s);
	nested_stdio(&c->spec_arena, container, s);
	s->has_takes_input = s->takes_input = !s->tty && !attach_is_detached(c);
	c->spec = s;
	return 0;
}

static void on_place(struct rpc_call *call, struct str reply, const struct err *failure)
{
	struct nested *n = container_of(call, struct nested, place);
	struct container *c = n->container;
	struct err e = *failure;
	if (c->phase != CONTAINER_PREPARING)
		return;                          /* killed meanwhile */
	if (e.code == 0 && nested_ready(nested_parent(c), c->id, &e) == 0)
		(void)build_spec(c, reply, &e);
	if (e.code != 0)
		container_fail(c, &e);
	else
		launch_start(c);
}

void exec_start(struct nested *session, const struct container *parent)
{
	assert(session->container->session);
	if (!container_resumable(session->container))    /* else its supervisor keeps the output */
		attach_expect(session->container);
	rpc_call_start(parent->peer, &session->place, dcos_Method_EXECUTOR_PLACE, STR(""), PLACE_TIMEOUT_US, on_place);
}
