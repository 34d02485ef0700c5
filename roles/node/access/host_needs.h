/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The permissions below "dcos:host" that a task needs because it reaches beyond its container and
 * its app. Marathon and Metronome ask when a definition is written, the agent when a user opens a
 * terminal. The input is the TaskInfo, so the rule sees exactly what the agent will run. Pure.
 */
#pragma once

#include "net/base/arena.h"
#include "proto/mesos.pb.h"

#define PERMISSION_HOST "dcos:host"
#define PERMISSION_HOST_ROOT PERMISSION_HOST ":user:root"
/* The only Linux user that a task without an image may use without a permission. */
#define HOST_SAFE_USER "nobody"

/* A task with this label has limits on processes, disk and logs (roles/agent/tenant_limits.h). */
#define HOST_LIMITS_LABEL "DCOS_TENANT_LIMITS"
#define PERMISSION_HOST_RESOURCES PERMISSION_HOST ":resources"

/* The kind of definition, which decides how a refusal names the field. */
enum host_form { HOST_APP, HOST_POD, HOST_JOB, HOST_FORMS };

struct host_need {
	const char *rid;             /* needs the action `full` */
	const char *reason;          /* names the field, with choices (mesos/words.h); contains no user text */
	struct host_need *next;
};

/* A list in the arena; NULL: the task needs none. A task without a user runs as root. */
struct host_need *host_needs(struct arena *a, const mesos_v1_TaskInfo *task, enum host_form form);
bool host_has_limits(const mesos_v1_Labels *labels);         /* NULL ok */
bool host_has_image(const mesos_v1_TaskInfo *task);
/* The "NAME:PORT" that a label of a port, or of the whole task, asks for; NULL: it is no VIP. */
const char *host_vip_of_label(const char *key, const char *value, bool of_port);
