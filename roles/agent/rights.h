/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a client may do on this agent, by its grants and by --acls. Operators may send all calls; the
 * users of an app may read the files of its tasks and run commands in their containers.
 */
#pragma once

#include "proto/mesos_agent.pb.h"
#include "roles/agent/agent.h"
#include "roles/node/access/mesos_actions.h"

/* For requests whose arg is the agent. False: r has been answered. */
bool rights_permit_call(struct http_req *r, const mesos_v1_agent_Call *call);
bool rights_permit_action(struct http_req *r, enum mesos_action action, const char *object);
/* What a new terminal in the container needs, now and for as long as r lasts. */
bool rights_permit_terminal(struct http_req *r, const char *container_id);
/* Only asks --acls: the route's permission has asked for the grants. */
bool rights_permit_path(struct http_req *r, struct str path);
/* What the files of a persistent volume in that sandbox need, now and for as long as r lasts. */
bool rights_permit_volumes(struct http_req *r, struct str path);
/* End r when its client loses the grants for a terminal in this container. */
void rights_recheck_container(struct http_req *r, struct str container_id);

/* These answer nothing. */
bool rights_see_container(struct http_req *r, const char *container_id);       /* to write to its input */
bool rights_see_volumes(struct http_req *r, struct str path);
/* Whether the client may see what roles/mesos/hidden.h hides, which a terminal in the task shows too. */
bool rights_see_values(struct http_req *r, const char *executor_id);
bool rights_see_flags(struct http_req *r);
bool rights_see_action(struct http_req *r, enum mesos_action action, const char *object);
/* By grants. task: one of the executor's. */
bool rights_see_executor(struct http_req *r, const mesos_v1_FrameworkInfo *f, const char *executor_id,
			 const mesos_v1_TaskInfo *task);
bool rights_see_framework(struct http_req *r, const mesos_v1_FrameworkInfo *f);
