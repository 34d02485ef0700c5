/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Containers launched through the operator API: nested, session or standalone. No scheduler knows
 * them. An ended one is kept for WAIT calls until it is removed or its parent is gone. A session
 * belongs to the connection that launched it and is not checkpointed. A resumable session
 * (roles/mesos/resume.h) is checkpointed, and is removed as soon as it has ended.
 */
#pragma once

#include "proto/mesos_agent.pb.h"
#include "roles/agent/containers.h"
#include "roles/agent/nested/attach.h"

struct nested {
	struct container *container;     /* outlives this struct */
	bool unwanted;                   /* remove it once it has ended */
	bool no_files;                   /* delete its sandbox on removal */
	struct http_req *launcher;       /* request to answer once it runs; NULL: answered */
	struct attach_form form;         /* session: format of the response */
	struct rpc_call place;           /* session: request for the parent's settings */
	struct list ended_link;          /* ended session: in agent.ended_sessions */
};

struct nested_launch {
	const mesos_v1_ContainerID *id;  /* checked */
	const mesos_v1_CommandInfo *command;
	const mesos_v1_ContainerInfo *container;
	const mesos_v1_Resource *resources;
	pb_size_t resources_count;
	bool session;
};

/*
 * Launches a container. Responds 200 once it runs, 202 if it already exists, or 400. A session's
 * response streams its output.
 */
void nested_launch(struct http_req *r, const struct nested_launch *what);
/* POST /api/v1: dispatches a container call. */
void nested_call(struct http_req *r, const mesos_v1_agent_Call *msg);
struct nested *nested_of(const struct container *c);         /* NULL: not launched through the API */
/* from its checkpoint row */
int nested_restore(struct agent *a, const rec_CheckpointTask *row, struct err *e);
